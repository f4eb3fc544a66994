/* test_sql_large_scans.c - large scans and the targets of writes are filtered at the ranges, with
 * the same answers and the same conflicts as at the gateway. */
#include <stdio.h>
#include <string.h>

#include "co.h"
#include "harness.h"
#include "mem.h"
#include "session_fixture.h"
#include "sql_session_internal.h"

enum { PAGES_OF_ROWS = 12 }; /* of the table */

static const char *const levels[] = {"READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"};

static void fill(struct client *client) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, kind int, n int); CREATE TABLE u (id int)");
    assert_answer("INSERT 0 12000\n", client,
                  "INSERT INTO t SELECT g, g % 3000, 0 FROM generate_series(1, 12000) g");
    run(client, "ANALYZE t");
}

static void begin(struct client *client, const char *level) {
    char text[64];
    snprintf(text, sizeof(text), "BEGIN ISOLATION LEVEL %s", level);
    assert_answer("BEGIN\n", client, text);
}

/* Executes the statement. */
static bool runs_at_ranges(struct client *client, const char *statement) {
    char text[300];
    snprintf(text, sizeof(text), "EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF) %s", statement);
    const char *plan = run(client, text);
    assert_null(strstr(plan, "ERROR"));
    return strstr(plan, "(at the ranges)") != NULL;
}

static uint64_t count_commands(struct client *client, const char *statement) {
    struct metrics *metrics = sql_solo_metrics(client->fixture->solo);
    const struct counter *commands = metrics_counter(metrics, "cairn_store_commands_total", "");
    uint64_t before = commands->value;
    assert_null(strstr(run(client, statement), "ERROR"));
    return commands->value - before;
}

/* ---- queries --------------------------------------------------------------------------------- */

static void assert_pushed_down_and_right(struct client *client, const char *query) {
    if (!runs_at_ranges(client, query)) fail_msg("%s\nruns at the gateway", query);
    char *there = mem_strdup(run(client, query));
    run(client, "SET enable_range_pushdown = off");
    assert_string_equal(run(client, query), there);
    run(client, "RESET enable_range_pushdown");
    mem_free(there);
}

SQL_TEST("4", 0, a_large_scan_drops_rows_and_columns_at_the_ranges_whatever_its_bounds) {
    static const char *const queries[] = {
        "SELECT * FROM t WHERE id > 100 AND kind = 777",
        "SELECT id FROM t WHERE id < 11000 AND kind % 100 = 0 ORDER BY id DESC",
        "SELECT id FROM t WHERE (id < 600 OR id BETWEEN 700 AND 1400 OR id > 1500) AND kind < 900",
        "SELECT count(DISTINCT kind) FROM t",
        "SELECT kind FROM t",
        "SELECT id FROM t WHERE id > 9 AND kind = 5 AND random() < 2",
    };
    fill(client);
    for (size_t i = 0; i + 1 < ARRAY_LEN(queries); i++)
        assert_pushed_down_and_right(client, queries[i]);
    assert_false(runs_at_ranges(client, queries[ARRAY_LEN(queries) - 1]));
    assert_false(runs_at_ranges(client, "SELECT * FROM t WHERE id > 100"));
}

/* Read-ahead has begun before the first row, and what it has asked for are rows. */
SQL_TEST("4", 0, a_large_scan_may_begin_with_many_deleted_rows) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    run(client, "INSERT INTO t SELECT g, g FROM generate_series(1, 28000) g");
    run(client, "ANALYZE t");
    run(client, "DELETE FROM t WHERE id <= 20000");
    assert_pushed_down_and_right(client, "SELECT id FROM t WHERE id > 5 AND v % 500 = 0");
}

SQL_TEST("4", 0, a_large_scan_of_hash_shards_is_filtered_at_the_ranges) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int) WITH (hash_shards = 4)");
    run(client, "INSERT INTO t SELECT g, g FROM generate_series(1, 8000) g");
    run(client, "ANALYZE t");
    assert_pushed_down_and_right(client, "SELECT id FROM t WHERE id > 5 AND v % 9 = 0 ORDER BY v");
    assert_true(runs_at_ranges(client, "UPDATE t SET v = 0 WHERE v % 1000 = 0"));
    assert_answer("count\n8\nSELECT 1\n", client, "SELECT count(*) FROM t WHERE v = 0");
}

SQL_TEST("4", 0, spans_that_are_small_in_each_shard_share_their_requests) {
    const char *query = "SELECT id FROM t WHERE g IN (0, 2, 4, 6, 8, 10, 12, 14, 16, 18, 20, 22, "
                        "24, 26, 28, 30) AND id % 1000 = 0";
    run(client, "CREATE TABLE t (g int, id int, PRIMARY KEY (g, id)) WITH (hash_shards = 16)");
    run(client, "INSERT INTO t SELECT i % 20 * 2, i FROM generate_series(1, 10000) i");
    run(client, "ANALYZE t");
    assert_in_range(count_commands(client, query), 16, 100);
}

SQL_TEST("4", 0, a_scan_that_ends_in_its_first_page_sends_no_program) {
    fill(client);
    assert_false(runs_at_ranges(client, "SELECT id FROM t WHERE id > 9 AND kind > 20 LIMIT 3"));
    const char *tail = "SELECT id FROM t WHERE id > (SELECT 11990) AND kind = 0";
    assert_false(runs_at_ranges(client, tail));
    assert_answer("id\n12000\nSELECT 1\n", client, tail);
    assert_int_equal(1, count_commands(client, tail));
}

/* Each reads up to the row 2500, and the row 5000 lies within a page of results from there. */
SQL_TEST("4", 2, a_scan_that_stops_early_conflicts_with_no_more_rows_than_at_the_gateway) {
    static const char *const reads[] = {
        "SELECT id FROM t WHERE id > 9 AND kind = 2500 LIMIT 1",
        "SELECT EXISTS (SELECT FROM t WHERE id > 9 AND kind = 2500)",
        "WITH w AS MATERIALIZED (SELECT id FROM t WHERE id > 9 AND kind = 2500) TABLE w LIMIT 1",
        "DECLARE c CURSOR FOR SELECT id FROM t WHERE id > 9 AND kind = 2500; FETCH c",
    };
    struct client other;
    client_open(&other, client->fixture);
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(reads); i++) {
        run(client, "BEGIN");
        assert_null(strstr(run(client, reads[i]), "ERROR"));
        assert_answer("UPDATE 1\n", &other, "UPDATE t SET n = n + 1 WHERE id = 5000");
        assert_answer("INSERT 0 1\nCOMMIT\n", client, "INSERT INTO u VALUES (1); COMMIT");
    }
    run(client, "BEGIN");
    assert_true(runs_at_ranges(client, "SELECT id FROM t WHERE id > 9 AND kind = 2500"));
    run(&other, "UPDATE t SET n = n + 1 WHERE id = 5000");
    run(client, "INSERT INTO u VALUES (1)");
    assert_fails("40001", client, "COMMIT");
    client_close(&other);
}

SQL_TEST("4", 0, a_scan_under_a_limit_is_pushed_down_where_reads_are_not_validated) {
    const char *query = "SELECT id FROM t WHERE id > 9 AND n = 0 OFFSET 3000";
    fill(client);
    assert_true(runs_at_ranges(client, query));
    run(client, "BEGIN READ ONLY");
    assert_true(runs_at_ranges(client, query));
    run(client, "COMMIT; BEGIN ISOLATION LEVEL READ COMMITTED");
    assert_true(runs_at_ranges(client, query));
    run(client, "COMMIT");
}

struct search {
    struct client *client;
    bool done;
};

static void find_nothing_slowly(void *arg) {
    struct search *search = arg;
    assert_answer("id\nSELECT 0\n", search->client,
                  "SELECT id FROM t WHERE md5(repeat(id::text, 1000)) = ''");
    search->done = true;
}

SQL_TEST("4", 0, work_at_the_ranges_does_not_count_against_the_time_to_find_a_leader) {
    struct env *env = client->fixture->env;
    struct metrics *metrics = sql_solo_metrics(client->fixture->solo);
    const struct counter *commands = metrics_counter(metrics, "cairn_store_commands_total", "");
    struct search search = {.client = client};
    uint64_t before_last_page_ns = 0;
    fill(client);
    fixture_spawn(client->fixture, find_nothing_slowly, &search);
    while (!search.done) {
        uint64_t count = commands->value, now_ns = env_now_ns(env);
        assert_ok(co_sleep(env, NS_PER_MS), NULL);
        if (commands->value > count) before_last_page_ns = now_ns;
    }
    uint64_t deadline_ns = client->session->context.request.deadline_ns;
    assert_true(deadline_ns >= before_last_page_ns + 60 * NS_PER_S);
}

/* ---- writes ---------------------------------------------------------------------------------- */

SQL_TEST("4", 0, a_write_is_filtered_at_the_ranges_only_if_it_locks_late) {
    const char *update = "UPDATE t SET n = n + 1 WHERE kind = 2500";
    fill(client);
    assert_true(runs_at_ranges(client, update));
    assert_true(count_commands(client, update) < PAGES_OF_ROWS);
    for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
        begin(client, levels[i]);
        assert_int_equal(strcmp(levels[i], "SERIALIZABLE") != 0, runs_at_ranges(client, update));
        assert_false(runs_at_ranges(client, update)); /* the ranges lack its own writes */
        assert_answer("COMMIT\n", client, "COMMIT");
    }
    assert_answer("id|kind|n\n2500|2500|8\n5500|2500|8\n8500|2500|8\n11500|2500|8\nDELETE 4\n",
                  client, "DELETE FROM t WHERE n > 0 RETURNING *");
}

SQL_TEST("4", 0, a_pushed_down_update_does_not_meet_the_rows_that_it_moves) {
    fill(client);
    assert_true(runs_at_ranges(client, "UPDATE t SET id = id + 20000, n = n + 1 WHERE kind < 9"));
    assert_answer("count|max|max\n36|32000|1\nSELECT 1\n", client,
                  "SELECT count(*), max(id), max(n) FROM t WHERE n > 0");
}

struct waiter {
    struct client client;
    const char *level, *answer;
    bool done;
};

static void update_and_wait(void *arg) {
    struct waiter *waiter = arg;
    if (waiter->level) begin(&waiter->client, waiter->level);
    waiter->answer =
        run(&waiter->client, "UPDATE t SET n = n + 1 WHERE kind = 2500 RETURNING id, n");
    waiter->done = true;
}

/* While the update waits, one matching row changes, one ceases to match and one is deleted. */
static void race(struct client *client, const char *level, const char *expected) {
    struct metrics *metrics = sql_solo_metrics(client->fixture->solo);
    const struct counter *waits = metrics_counter(metrics, "cairn_store_lock_waits_total", "");
    struct waiter waiter = {.level = level};
    client_open(&waiter.client, client->fixture);
    run(client, "INSERT INTO t SELECT g, 2500, 0 FROM generate_series(2500, 11500, 3000) g "
                "ON CONFLICT (id) DO UPDATE SET kind = 2500, n = 0");
    run(client, "BEGIN; UPDATE t SET n = 10 WHERE id = 5500; UPDATE t SET kind = 1 WHERE id = 8500;"
                "DELETE FROM t WHERE id = 11500");
    uint64_t before = waits->value;
    fixture_spawn(client->fixture, update_and_wait, &waiter);
    while (waits->value == before && !waiter.done)
        assert_ok(co_sleep(client->fixture->env, NS_PER_MS), NULL);
    assert_false(waiter.done);
    assert_answer("COMMIT\n", client, "COMMIT");
    while (!waiter.done)
        assert_ok(co_sleep(client->fixture->env, NS_PER_MS), NULL);
    if (!strstr(waiter.answer, expected)) fail_msg("%s answers\n%s", level, waiter.answer);
    client_close(&waiter.client);
}

SQL_TEST("4", 2, a_pushed_down_update_tests_each_row_again_after_locking_it) {
    const char *latest = "2500|1\n5500|11\nUPDATE 2\n";
    fill(client);
    race(client, NULL, latest);
    race(client, "READ COMMITTED", latest);
    race(client, "REPEATABLE READ", latest); /* the first statement is repeated */
    race(client, "SERIALIZABLE", latest);
}
