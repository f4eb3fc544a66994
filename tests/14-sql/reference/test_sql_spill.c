/* test_sql_spill.c - sorts and hash tables beyond the statement's memory.
 * tests/database/sql/scripts/queries/spill.sql has more kinds of queries, and
 * tests/database/sim/transactions/test_sim_spill.c has the faults. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "session_fixture.h"
#include "sql_spill.h"

#define MANY "(SELECT g, g * 7919 % 30011 AS k FROM generate_series(1, 60000) g)"
#define SORT "SELECT g FROM " MANY " a ORDER BY k"

static const char *const large_queries[] = {
    SORT,
    "SELECT array_agg(k) FROM " MANY " a GROUP BY g % 500",
    "SELECT rank() OVER w, sum(g) OVER w FROM " MANY
    " a WINDOW w AS (PARTITION BY k % 99 ORDER BY k)",
    "SELECT count(DISTINCT k), sum(DISTINCT g / 2) FROM " MANY " a",
    "SELECT g FROM " MANY " a ORDER BY k % 3 LIMIT 20000 OFFSET 30000",
    "SELECT DISTINCT ON (k) g FROM " MANY " a ORDER BY k, g DESC",
    "SELECT sum(k) FROM (SELECT DISTINCT k FROM " MANY " a) x",
    "SELECT sum(k * n) FROM (SELECT k, sum(g) n FROM " MANY " a GROUP BY k) x",
    "SELECT count(*), sum(a.k # b.g) FROM " MANY " a FULL JOIN " MANY " b ON a.g = b.k",
    "SELECT count(*) FROM " MANY " a FULL JOIN " MANY " b ON a.g = nullif(b.g / 59999, 0)",
    "SELECT sum(k) FROM (SELECT k FROM " MANY " a EXCEPT ALL SELECT g FROM " MANY " b) x",
};

static struct sql_spill_space *space_of(struct client *client) {
    return sql_server_spill(sql_solo_server(client->fixture->solo));
}

static void assert_nothing_is_held(struct client *client) {
    assert_false(env_file_exists(client->fixture->env, space_of(client)->path));
    assert_int_equal(0, space_of(client)->used_bytes);
    assert_int_equal(0, space_of(client)->file_count);
    assert_int_equal(0, sql_session_memory(client->session)->used_bytes);
}

SQL_TEST("8", 0, a_statement_with_little_memory_gives_the_same_answer) {
    for (size_t i = 0; i < ARRAY_LEN(large_queries); i++) {
        run(client, "RESET statement_memory");
        char *expected = mem_strdup(run(client, large_queries[i]));
        assert_null(strstr(expected, "ERROR"));
        run(client, "SET statement_memory = '1MB'");
        const char *answer = run(client, large_queries[i]);
        if (strcmp(expected, answer) != 0) fail_msg("%s: %.300s", large_queries[i], answer);
        assert_nothing_is_held(client);
        mem_free(expected);
    }
}

SQL_TEST("8", 0, a_semi_join_keeps_one_row_of_each_key) {
    run(client, "SET statement_memory = '1MB'");
    assert_answer("g\n1\nSELECT 1\n", client,
                  "SELECT g FROM " MANY " a WHERE g IN (SELECT k % 2 FROM " MANY " b)");
}

SQL_TEST("8", 0, temporary_files_have_a_limit) {
    space_of(client)->limit_bytes = 100000;
    run(client, "SET statement_memory = '1MB'");
    for (size_t i = 0; i < ARRAY_LEN(large_queries); i++) {
        assert_answer_has("53400: temporary files exceed", client, large_queries[i]);
        assert_nothing_is_held(client);
    }
}

SQL_TEST("8", 0, blocks_that_were_read_are_used_again) {
    unsigned written_kb = 0;
    space_of(client)->limit_bytes = 1 << 20;
    run(client, "SET statement_memory = '1MB'; SET work_mem = '64kB'");
    const char *line = strstr(run(client, "EXPLAIN ANALYZE " SORT), "Spilled");
    assert_non_null(line);
    assert_int_equal(1, sscanf(line, "Spilled to Disk: %ukB", &written_kb));
    assert_true(written_kb > 1024);
}

static void cancel_when_spilling(void *arg) {
    struct client *client = arg;
    while (space_of(client)->used_bytes == 0)
        assert_status(STATUS_OK, co_yield());
    sql_session_cancel(client->session);
}

SQL_TEST("8", 0, a_cancelled_statement_gives_its_file_back) {
    run(client, "SET statement_memory = '1MB'");
    for (size_t i = 0; i < ARRAY_LEN(large_queries); i++) {
        fixture_spawn(client->fixture, cancel_when_spilling, client);
        assert_fails("57014", client, large_queries[i]);
        assert_nothing_is_held(client);
    }
}

SQL_TEST("8", 0, cursors_cannot_use_up_the_file_descriptors) {
    run(client, "SET work_mem = '64kB'; BEGIN");
    for (int i = 0; i <= SQL_SPILL_FILES_MAX; i++) {
        char script[200];
        snprintf(script, sizeof(script),
                 "DECLARE c%d NO SCROLL CURSOR FOR SELECT repeat('x', g) FROM generate_series(1, "
                 "600) g ORDER BY g",
                 i);
        assert_answer_has(i < SQL_SPILL_FILES_MAX ? "DECLARE CURSOR" : "53400: too many", client,
                          script);
    }
    run(client, "ROLLBACK");
    assert_nothing_is_held(client);
}
