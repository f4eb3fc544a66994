/* test_sql_plan_shapes.c - how many requests and rows a query takes.
 * tests/sql/scripts/queries/plan_shapes.sql compares the answers of such queries with
 * PostgreSQL's. */
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "query_checks.h"
#include "sql_segment_tree.h"
#include "sql_session_internal.h"

static void fill(struct client *client) {
    query_succeeds(client,
                   "CREATE TABLE t (id int PRIMARY KEY, k int, v int); CREATE INDEX ON t (k);"
                   "INSERT INTO t SELECT i, i / 4, i % 100 FROM generate_series(0, 5999) i");
    query_succeeds(client, "ANALYZE t");
}

static uint64_t increase(struct client *client, const char *metric, const char *query,
                         const char *rows) {
    const uint64_t *value =
        &metrics_counter(sql_solo_metrics(client->fixture->solo), metric, "")->value;
    query_succeeds(client, query); /* fills the catalog cache */
    uint64_t before = *value;
    query_returns(client, query, rows);
    return *value - before;
}

static uint64_t requests(struct client *client, const char *query, const char *rows) {
    return increase(client, "cairn_store_commands_total", query, rows);
}

/* No operator yields more than `most` rows, and none but a filter is pushed down. */
static void expect_few_rows(struct client *client, long most, const char *query) {
    char *explain = mem_printf("EXPLAIN (ANALYZE, COSTS off, TIMING off) %s", query);
    const char *plan = run(client, explain);
    mem_free(explain);
    if (!strstr(plan, "rows=") || strstr(plan, "Aggregate (at the"))
        fail_msg("%s\n%s", query, plan);
    for (const char *at = plan; (at = strstr(at, "rows=")); at++) {
        long loops = strtol(strstr(at, "loops=") + strlen("loops="), NULL, 10);
        if (strtol(at + strlen("rows="), NULL, 10) * loops > most) fail_msg("%s\n%s", query, plan);
    }
}

SQL_TEST("8", 0, one_request_carries_many_spans) {
    const char *list = "SELECT count(*) FROM t WHERE k IN (1, 30, 500, 900)";
    const char *ranges = "SELECT count(*) FROM t WHERE k BETWEEN 5 AND 6 OR k = 90 OR k > 1498";
    const char *join = "SELECT count(*) FROM t a JOIN t b ON b.k = a.id * 7 WHERE a.id < 20";
    fill(client);
    assert_int_equal(1, requests(client, list, "16"));
    assert_int_equal(1, requests(client, ranges, "16"));
    assert_int_equal(2, requests(client, join, "80"));
}

/* One request for the outer rows, then one for each 4, 16, 64 and 256 different keys. */
SQL_TEST("8", 0, a_correlated_subquery_reads_for_many_outer_rows_at_a_time) {
    const char *entries =
        "SELECT sum((SELECT count(*) FROM t WHERE k = a.id)) FROM t a WHERE id < 300";
    const char *rows = "SELECT sum((SELECT sum(v) FROM t WHERE k = a.id)) FROM t a WHERE id < 300";
    const char *points = "SELECT sum((SELECT v FROM t WHERE id = a.id)) FROM t a WHERE id < 300";
    const char *repeats =
        "SELECT sum((SELECT count(*) FROM t WHERE k = a.k)) FROM t a WHERE id < 300";
    fill(client);
    assert_int_equal(1 + 4, requests(client, entries, "1200"));
    assert_int_equal(1 + 2 * 4, requests(client, rows, "59400"));
    assert_int_equal(1 + 4, requests(client, points, "14850"));
    assert_int_equal(1 + 3, requests(client, repeats, "1200"));
}

SQL_TEST("8", 0, a_correlated_subquery_does_not_prefetch_what_it_may_not_need) {
    const char *first =
        "SELECT sum((SELECT id FROM t WHERE k = a.id LIMIT 1)) FROM t a WHERE id < 20";
    fill(client);
    assert_int_equal(1 + 20, requests(client, first, "760"));
}

SQL_TEST("8", 0, prefetching_ends_at_the_first_large_span) {
    const char *query =
        "SELECT sum((SELECT count(*) FROM t WHERE k = a.id)) FROM t a WHERE id < 20";
    fill(client);
    query_succeeds(client, "INSERT INTO t SELECT i, 0 FROM generate_series(6000, 6599) i");
    assert_int_equal(1 + 1 + 20, requests(client, query, "680"));
}

SQL_TEST("8", 0, only_a_large_scan_goes_to_another_thread) {
    const char *lane = "cairn_store_lane_evaluations_total";
    fill(client);
    query_succeeds(client, "PREPARE s AS SELECT sum(v) FROM t WHERE id BETWEEN $1 AND $2");
    assert_int_equal(0, increase(client, lane, "EXECUTE s (100, 199)", "4950"));
    assert_int_equal(1, increase(client, lane, "EXECUTE s (100, 1099)", "49500"));
}

static void fill_lines(struct client *client) {
    query_succeeds(client,
                   "CREATE TABLE line (p int, n int, v int, PRIMARY KEY (p, n));"
                   "INSERT INTO line VALUES (1, 1, 0), (2, 1, 0), (3, 1, 0), (3, 2, 0), (5, 1, 0)");
    /* the first reads after DDL also check the catalog */
    query_succeeds(client, "SELECT * FROM line");
}

SQL_TEST("8", 0, one_request_locks_many_spans_but_not_the_gaps) {
    fill_lines(client);
    client_stop_heartbeats(client);
    query_succeeds(client, "BEGIN");
    assert_int_equal(
        1, requests(client, "SELECT p FROM line WHERE p IN (1, 3, 5) FOR UPDATE", "1 3 3 5"));
    struct client other;
    client_open(&other, client->fixture);
    query_returns(&other, "SELECT p FROM line FOR UPDATE SKIP LOCKED", "2");
    query_succeeds(&other, "UPDATE line SET v = 1 WHERE p = 2; INSERT INTO line VALUES (4, 1, 0)");
    query_succeeds(client, "DELETE FROM line WHERE p IN (1, 5); COMMIT");
    query_returns(client, "SELECT p FROM line", "2 3 3 4");
    client_close(&other);
}

SQL_TEST("8", 0, a_long_list_of_spans_without_statistics_takes_one_request) {
    fill_lines(client);
    assert_int_equal(
        1, requests(
               client,
               "SELECT count(*) FROM line WHERE p = ANY (ARRAY(SELECT generate_series(1, 99, 2)))",
               "4"));
}

SQL_TEST("8", 0, tables_are_joined_on_an_equality_that_follows_from_two_others) {
    fill(client);
    expect_few_rows(
        client, 20,
        "SELECT * FROM t a, t b, t c WHERE a.v = b.v AND b.v = c.v AND a.k = 1 AND c.k = 2");
}

SQL_TEST("8", 0, a_join_on_an_or_of_ranges_uses_an_index) {
    fill(client);
    assert_answer_has(
        "Index Cond", client,
        "EXPLAIN SELECT b.k FROM t a JOIN t b ON b.k BETWEEN a.v AND a.v + 1 OR b.k = a.id");
}

SQL_TEST("8", 0, a_timestamp_bounds_an_index_of_dates) {
    query_succeeds(client, "CREATE TABLE d (day date PRIMARY KEY)");
    assert_answer_has("Index Cond", client,
                      "EXPLAIN SELECT * FROM d WHERE day > now() - interval '7 days'");
    assert_answer_has("Index Cond", client,
                      "EXPLAIN SELECT * FROM d WHERE day < date '2020-01-01' + interval '1 year'");
}

static void append_comparison(struct buf *out, struct prng *prng) {
    static const char *const operators[] = {"<", "<=", ">", ">=", "="};
    static const char *const values[] = {"1", "2", "3", "4", "5", "6", "NULL", "9999999999"};
    buf_printf(out, "k %s ", operators[prng_below(prng, ARRAY_LEN(operators))]);
    buf_append_string(out, values[prng_below(prng, ARRAY_LEN(values))]);
}

SQL_TEST("8", 0, random_ors_of_ranges_find_the_rows_that_a_filter_finds) {
    static const char *const tables[] = {"up", "down", "sharded"};
    query_succeeds(
        client,
        "CREATE TABLE up (p int, k int); CREATE INDEX ON up (p, k);"
        "CREATE TABLE down (p int, k int); CREATE INDEX ON down (p DESC, k DESC);"
        "CREATE TABLE sharded (p int, k int, PRIMARY KEY (p, k)) WITH (hash_shards = 3);"
        "INSERT INTO up SELECT i / 9, nullif(i % 9, 8) FROM generate_series(0, 35) i;"
        "INSERT INTO down SELECT * FROM up; INSERT INTO sharded SELECT * FROM up WHERE k >= 0");
    struct prng prng;
    prng_seed(&prng, 1);
    for (int round = 0; round < 900; round++) {
        struct buf either = BUF_INIT;
        for (int arm = 0; arm < 3; arm++) {
            append_comparison(&either, &prng);
            if (prng_below(&prng, 2)) {
                buf_append_string(&either, " AND ");
                append_comparison(&either, &prng);
            }
            if (arm < 2) buf_append_string(&either, " OR ");
        }
        char queries[2][400];
        for (int i = 0; i < 2; i++)
            snprintf(queries[i], sizeof(queries[i]),
                     "SELECT p, k FROM %s WHERE p %s IN (1, 3) AND (%.*s) ORDER BY %s",
                     tables[round % 3], i == 0 ? "+ 0" : "", (int)either.len,
                     (const char *)either.data, round % 2 ? "p, k" : "p DESC, k DESC");
        char *expected = mem_printf("%s", query_rows(client, queries[0]));
        query_returns(client, queries[1], expected);
        mem_free(expected);
        buf_deinit(&either);
    }
}

SQL_TEST("8", 0, an_or_over_two_tables_filters_each_of_them) {
    fill(client);
    expect_few_rows(client, 120,
                    "SELECT * FROM t a JOIN t b USING (k) "
                    "WHERE a.v = 1 AND b.v = 2 OR a.v = 5 AND b.v = 6");
    query_returns(client,
                  "SELECT count(*) FROM t a JOIN t b USING (id) "
                  "WHERE b.v > 0 AND 100 / a.v = 50 OR b.v = 0 AND a.k = 0",
                  "61");
}

SQL_TEST("8", 0, exists_is_tested_where_it_is_cheapest) {
    fill(client);
    expect_few_rows(client, 20,
                    "SELECT * FROM t a JOIN t b ON b.k = a.v WHERE a.id = 7 "
                    "AND EXISTS (SELECT FROM t WHERE k = b.id) "
                    "AND NOT EXISTS (SELECT FROM t WHERE id = -b.v)");
    expect_few_rows(client, 20,
                    "SELECT * FROM t a JOIN t b ON b.k = a.v "
                    "WHERE EXISTS (SELECT FROM t WHERE k = 5 AND v = a.id)");
}

SQL_TEST("8", 0, grouping_under_a_limit_stops_early) {
    fill(client);
    expect_few_rows(client, 200, "SELECT k, sum(v) FROM t GROUP BY k ORDER BY k DESC LIMIT 5");
    expect_few_rows(client, 200, "SELECT k, v, count(*) FROM t GROUP BY k, v LIMIT 5");
    expect_few_rows(client, 200, "SELECT DISTINCT k FROM t ORDER BY k LIMIT 5");
    expect_few_rows(client, 200, "SELECT DISTINCT ON (k) * FROM t ORDER BY k, id LIMIT 5");
    expect_few_rows(client, 200,
                    "SELECT a.*, count(b.id) FROM t a LEFT JOIN t b ON b.k = a.id "
                    "GROUP BY a.id ORDER BY a.id LIMIT 5");
    expect_few_rows(client, 200,
                    "SELECT DISTINCT a.* FROM t a JOIN t b ON b.k = a.id ORDER BY a.id LIMIT 5");
}

SQL_TEST("8", 0, a_run_that_spills_keeps_its_place_in_the_order) {
    fill(client);
    query_succeeds(client, "UPDATE t SET k = 1 WHERE id >= 2000; SET work_mem = '64kB'");
    const char *query =
        "SELECT k FROM t GROUP BY k, id HAVING min(id) IN (0, 8, 5999) ORDER BY k LIMIT 3";
    query_returns(client, query, "0 1 2");
    char *explain = mem_printf("EXPLAIN ANALYZE %s", query);
    assert_answer_has("GroupAggregate", client, explain);
    assert_answer_has("Spilled to Disk", client, explain);
    mem_free(explain);
}

SQL_TEST("8", 0, a_left_join_looks_up_the_rows_of_a_join) {
    fill(client);
    expect_few_rows(client, 20,
                    "SELECT * FROM t a LEFT JOIN (t b JOIN t c ON c.id = b.v) "
                    "ON b.k = a.v WHERE a.k = 9");
    expect_few_rows(client, 20,
                    "SELECT * FROM t a LEFT JOIN (t b LEFT JOIN t c ON c.id = b.v) "
                    "ON b.k = a.v WHERE a.k = 9");
    expect_few_rows(client, 100,
                    "SELECT * FROM t a LEFT JOIN (t b JOIN t c ON c.id = b.v) "
                    "ON b.k = a.v ORDER BY a.id LIMIT 5");
}

static uint64_t rows_folded;

static enum status fold_count(struct sql_node *node, const struct sql_expr *call,
                              const struct sql_aggregate *function, void *state,
                              struct arena *memory, uint32_t first, uint32_t end,
                              struct sql_error *error) {
    (void)node, (void)call;
    for (; first < end; first++, rows_folded++)
        TRY(function->update(&state, NULL, (struct sql_selection){NULL, 1}, memory, error));
    return STATUS_OK;
}

TEST("8", 0, a_frame_of_any_length_folds_at_most_thirty_rows) {
    enum { ROWS = 70000, INT8_OID = 20 };
    struct sql_exec exec = {0};
    struct sql_node node = {.exec = &exec};
    struct sql_expr call = {.kind = SQL_EXPR_WINDOW, .type = SQL_INT8};
    struct sql_segment_source source = {&node, &call, ROWS, fold_count, &node.scratch};
    struct sql_segment_tree *tree;
    struct sql_error error;
    arena_init(&node.memory, 0);
    arena_init(&node.scratch, 0);
    call.window.aggregate = sql_find_aggregate(SLICE_LITERAL("count"), &(uint32_t){INT8_OID}, 1);
    assert_status(STATUS_OK, sql_segment_tree_build(&source, &tree, &error));
    for (int64_t first = 0, end = ROWS; first < end; first += 7, end -= 12) {
        struct sql_window_row at = {.frame = {{first, end}}, .piece_count = 1};
        struct sql_datum count;
        rows_folded = 0;
        assert_status(STATUS_OK, sql_segment_tree_query(tree, 0, &at, &count, &error));
        assert_int_equal(end - first, count.integer);
        assert_in_range(rows_folded, 0, 30);
    }
    arena_deinit(&node.memory);
    arena_deinit(&node.scratch);
}

/* From seed 1798546565 of fuzz.py. PostgreSQL 15 loses the row (see `guarded` in random_sql.py). */
SQL_TEST("8", 0, a_null_compared_with_an_empty_array_does_not_make_an_outer_join_inner) {
    query_succeeds(client, "CREATE TABLE empty (d int); CREATE TABLE one AS SELECT 7 AS a");
    query_returns(client,
                  "SELECT a FROM one LEFT JOIN empty ON true "
                  "WHERE (d = ANY (ARRAY(SELECT 1 FROM empty))) IS NOT NULL",
                  "7");
}
