/* test_sql_sorter_model.c - generated runs, against a stable sort. A row has a one-letter key and
 * its position in the input. Wide rows make a run end, and divide its tape into batches. */
#include "exec_fixture.h"
#include "property.h"
#include "session_fixture.h"
#include "sql_sorter.h"

enum { RUN_ROWS = 4, RUNS_MAX = 18, WIDE_BYTES = 66000 };

static const enum sql_type types[] = {SQL_INT4, SQL_INT4, SQL_TEXT};

struct sorting {
    struct exec_fixture f;
    struct sql_exec exec;
    struct sql_node node;
    struct sql_sorter *sorter;
    char keys[RUN_ROWS * (RUNS_MAX + 1)];
    int count;
};

static void open_sorting(struct sorting *s, struct client *client) {
    static const struct sql_sort_key by_key = {0};
    struct sql_spill_space *space = sql_server_spill(sql_solo_server(client->fixture->solo));
    *s = (struct sorting){.node.exec = &s->exec};
    exec_fixture_init(&s->f, 1, 0);
    s->exec = (struct sql_exec){
        .memory = &s->f.memory, .spill = {.space = space, .memory = &s->f.memory}, .work_bytes = 1};
    arena_init_from(&s->exec.arena, &s->f.memory);
    s->sorter = sql_sorter_new(&s->node, types, ARRAY_LEN(types), &by_key, 1);
}

static void close_sorting(struct sorting *s) {
    sql_sorter_reset(s->sorter);
    sql_spill_deinit(&s->exec.spill);
    arena_deinit(&s->exec.arena);
    exec_fixture_deinit(&s->f);
}

/* With `fills`, the first row is so wide that the rows become a run. */
static enum status add_rows(struct sorting *s, struct slice keys, bool fills) {
    static const char padding[WIDE_BYTES];
    struct sql_batch batch;
    note("%s %s", fills ? "a run of the keys" : "left in memory: the keys", quoted(keys));
    sql_batch_init(&batch, &s->f.arena, types, ARRAY_LEN(types), RUN_ROWS);
    sql_batch_set_rows(&batch, (uint32_t)keys.len);
    for (size_t row = 0; row < keys.len; row++) {
        batch.columns[0].integers[row] = keys.data[row];
        batch.columns[1].integers[row] = s->count;
        batch.columns[2].texts[row] = slice_of(padding, fills && row == 0 ? WIDE_BYTES : 1);
        s->keys[s->count++] = (char)keys.data[row];
    }
    return sql_sorter_add(s->sorter, &batch, UINT64_MAX, &s->f.error);
}

/* Compares the output unless the sorter fails. */
static enum status check_output(struct sorting *s) {
    const char *expected = "", *actual = "";
    struct sql_batch *batch;
    for (char key = '1'; key <= '4'; key++)
        for (int i = 0; i < s->count; i++)
            if (s->keys[i] == key)
                expected = arena_printf(&s->f.arena, "%s %c/%d", expected, key, i);
    do {
        TRY(sql_sorter_next(s->sorter, &batch, &s->f.error));
        for (uint32_t i = 0; batch && i < sql_batch_rows(batch); i++) {
            uint32_t row = sql_selected(batch->selection, i);
            actual = arena_printf(&s->f.arena, "%s %c/%d", actual,
                                  (char)sql_column_get(&batch->columns[0], row).integer,
                                  (int)sql_column_get(&batch->columns[1], row).integer);
        }
    } while (batch && strlen(actual) <= strlen(expected));
    assert_holds(strlen(actual) == strlen(expected) ? 2 : 1, strcmp(expected, actual) == 0,
                 "as key/input position, the output is%s\ninstead of%s", actual, expected);
    return STATUS_OK;
}

SQL_TEST("external-sort.2", 2, the_worked_trace_of_the_external_sort_lesson_holds) {
    struct sorting s;
    open_sorting(&s, client);
    assert_status(STATUS_OK, add_rows(&s, SLICE_LITERAL("14"), true));
    assert_status(STATUS_OK, add_rows(&s, SLICE_LITERAL("24"), true));
    assert_status(STATUS_OK, check_output(&s));
    close_sorting(&s);
}

SQL_TEST("external-sort.2", 0, merging_counts_as_work_and_notices_a_cancellation) {
    struct sorting s;
    struct sql_batch *batch;
    open_sorting(&s, client);
    for (int run = 0; run < 4; run++)
        assert_status(STATUS_OK, add_rows(&s, SLICE_LITERAL("1234"), true));
    assert_status(STATUS_OK, sql_sorter_next(s.sorter, &batch, &s.f.error));
    note("the statement is cancelled after the first batch of the output");
    s.f.pace.status = STATUS_CANCELLED;
    batch = NULL; /* it is set only if advance has let the merge go on */
    assert_status(STATUS_CANCELLED, sql_sorter_next(s.sorter, &batch, &s.f.error));
    assert_holds(0, !batch, "advance did not stop: each row must count as work (sql_exec_pause)");
    close_sorting(&s);
}

static void check_sort(struct client *client, size_t runs_min, size_t runs_max) {
    struct sorting s;
    open_sorting(&s, client);
    for (size_t run = 0; run < runs_min || draw_more(run, runs_max); run++) {
        struct slice keys = draw_slice(RUN_ROWS, "1234");
        assert_status(STATUS_OK, add_rows(&s, keys.len > 0 ? keys : SLICE_LITERAL("1"), true));
    }
    assert_status(STATUS_OK, add_rows(&s, draw_slice(RUN_ROWS, "1234"), false));
    bool disk_is_full = runs_min > 0 && draw_chance(25);
    if (disk_is_full) {
        note("from now on the temporary file cannot grow, so the sort may fail");
        s.exec.spill.space->limit_bytes = s.exec.spill.space->used_bytes;
    }
    enum status status = check_output(&s);
    assert_holds(1,
                 status == STATUS_OK || (disk_is_full && strcmp(s.f.error.sqlstate, "53400") == 0),
                 "the sort fails: %s", s.f.error.message);
    close_sorting(&s);
}

/* The rows that are left in memory become one more run. */
static void check_one_merge(struct client *client) { check_sort(client, 0, SQL_SPILL_WAYS - 1); }
static void check_passes(struct client *client) { check_sort(client, SQL_SPILL_WAYS, RUNS_MAX); }

PROPERTY_TEST("external-sort.2", 2, any_few_runs_are_merged_in_stable_order, 8) {
    fixture_test(check_one_merge);
}

PROPERTY_TEST("external-sort.3", 2, any_number_of_runs_is_merged_in_stable_order, 8) {
    fixture_test(check_passes);
}
