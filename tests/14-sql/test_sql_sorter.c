/* External sort. The rows are so wide that every batch of 1,024 becomes a run. */
#include <stdlib.h>

#include "exec_fixture.h"
#include "harness.h"
#include "mem.h"
#include "query_checks.h"
#include "sql_sorter.h"
#include "sql_spill.h"

/* Its last row fails, so it never gets to the merge. */
static const char unfinished_sort[] =
    "SELECT lpad(n::text, 200) FROM generate_series(1, 30000) n ORDER BY 1 / (30000 - n)";

static struct sql_spill_space *spill_space(struct client *client) {
    return sql_server_spill(sql_solo_server(client->fixture->solo));
}

SQL_TEST("external-sort.1", 3, writing_runs_frees_enough_memory_to_reach_the_last_row) {
    query_succeeds(client, "SET work_mem = '64kB'; SET statement_memory = '3MB'");
    query_fails(client, unfinished_sort, "division by zero");
}

SQL_TEST("external-sort.1", 0, a_failed_write_of_a_run_ends_the_statement) {
    query_succeeds(client, "SET work_mem = '64kB'");
    spill_space(client)->limit_bytes = 1;
    query_fails(client, unfinished_sort, "53400");
}

/* One wide row fills the sorter. It needs no sorting, so only write_run can notice the
 * cancellation. The spill space has no room, so a run that is written to its end fails, too. */
TEST("external-sort.1", 0, writing_a_run_yields_and_notices_a_cancellation) {
    static const char wide[80000];
    static const enum sql_type types[] = {SQL_TEXT};
    struct exec_fixture f;
    exec_fixture_init(&f, 1, 0);
    struct sql_spill_space space = {0};
    struct sql_exec exec = {
        .memory = &f.memory, .spill = {.space = &space, .memory = &f.memory}, .work_bytes = 1};
    arena_init_from(&exec.arena, &f.memory);
    struct sql_node node = {.exec = &exec};
    struct sql_sorter *sorter = sql_sorter_new(&node, types, 1, &(struct sql_sort_key){0}, 1);
    struct sql_datum value = {.type = SQL_TEXT, .text = slice_of(wide, sizeof(wide))};
    struct sql_batch batch;
    sql_batch_init(&batch, &f.arena, types, 1, 1);
    sql_batch_set_rows(&batch, 1);
    sql_column_set(&batch.columns[0], 0, &value);

    f.pace.status = STATUS_CANCELLED;
    if (sql_sorter_add(sorter, &batch, UINT64_MAX, &f.error) != STATUS_CANCELLED)
        fail_msg("the statement was cancelled, but write_run did not stop: each row that it writes "
                 "must count as work (sql_exec_pause)");
    sql_sorter_reset(sorter);
    sql_spill_deinit(&exec.spill);
    arena_deinit(&exec.arena);
    exec_fixture_deinit(&f);
}

/* Sorts the numbers from 0 to count - 1 by their remainders. */
static void expect_sorted(struct client *client, int count, int modulus) {
    char *query =
        mem_printf("SELECT lpad(n::text, 60) FROM generate_series(0, %d) n ORDER BY n %% %d",
                   count - 1, modulus);
    query_succeeds(client, "SET work_mem = '64kB'");
    const char *rest = query_rows(client, query);
    int position = 0;
    for (int key = 0; key < modulus; key++) {
        for (int n = key; n < count; n += modulus, position++) {
            char *end;
            long actual = strtol(rest, &end, 10);
            if (end == rest) fail_msg("%s\nreturns only %d of %d rows", query, position, count);
            if (actual != n)
                fail_msg("%s\nreturns %ld (key %ld) as row %d instead of %d (key %d)", query,
                         actual, actual % modulus, position + 1, n, key);
            rest = end;
        }
    }
    if (*rest != '\0') fail_msg("%s\nreturns more than %d rows", query, count);
    mem_free(query);
}

SQL_TEST("external-sort.2", 1, runs_that_end_one_after_another_lose_no_row) {
    expect_sorted(client, 3100, 3100);
}

SQL_TEST("external-sort.2", 1, the_last_run_may_be_empty) { expect_sorted(client, 2048, 2048); }

SQL_TEST("external-sort.2", 2, equal_rows_of_different_runs_keep_their_input_order) {
    expect_sorted(client, 3100, 7);
    expect_sorted(client, 7 * 1024 + 10, 1500);
}

SQL_TEST("external-sort.3", 1, a_run_that_is_left_over_in_a_pass_is_kept) {
    expect_sorted(client, 8 * 1024 + 10, 8 * 1024 + 10);
}

SQL_TEST("external-sort.3", 2, the_order_survives_several_passes) {
    expect_sorted(client, 66 * 1024, 1500);
}

SQL_TEST("external-sort.3", 3, only_open_runs_hold_buffers) {
    query_succeeds(client, "SET work_mem = '64kB'; SET statement_memory = '2MB'");
    query_returns(client,
                  "SELECT count(pad) FROM (SELECT lpad(n::text, 60) AS pad\n"
                  "FROM generate_series(1, 120000) n ORDER BY -n OFFSET 0) t",
                  "120000");
}
