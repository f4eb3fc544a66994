/* test_sql_plan_shapes.c - how many requests and rows a query takes.
 * plan_shapes.sql and plan_rules.sql in tests/database/sql/scripts/queries compare the answers of
 * such queries with PostgreSQL's. */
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

SQL_TEST("8", 0, a_correlated_subquery_with_a_limit_is_prefetched_too) {
    const char *first =
        "SELECT sum((SELECT id FROM t WHERE k = a.id LIMIT 1)) FROM t a WHERE id < 20";
    fill(client);
    assert_int_equal(1 + 2, requests(client, first, "760"));
}

SQL_TEST("8", 0, a_large_span_is_read_by_itself) {
    const char *query =
        "SELECT sum((SELECT count(*) FROM t WHERE k = a.id)) FROM t a WHERE id < 20";
    fill(client);
    query_succeeds(client, "INSERT INTO t SELECT i, 0 FROM generate_series(6000, 6599) i");
    assert_int_equal(1 + 2 + 1, requests(client, query, "680"));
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

/* ---- rules that spare a query most of its rows ----------------------------------------------- */

static bool plan_has(struct client *client, const char *part, const char *query) {
    char *explain = mem_printf("EXPLAIN (COSTS off) %s", query);
    query_succeeds(client, explain);
    mem_free(explain);
    return strstr((const char *)client->printer.out.data, part) != NULL;
}

SQL_TEST("8", 0, a_coalesce_with_a_constant_bounds_a_scan) {
    fill(client);
    assert_true(plan_has(client, "Cond: (k = 7)", "SELECT v FROM t WHERE k = coalesce(7, k)"));
    assert_true(plan_has(client, "Cond: (k = 7)", "SELECT v FROM t WHERE coalesce(NULL, k) = 7"));
}

SQL_TEST("8", 0, sort_keys_are_folded_before_an_index_is_chosen) {
    fill(client);
    expect_few_rows(client, 200, "SELECT v FROM t ORDER BY CASE WHEN 1 = 2 THEN v END, k LIMIT 5");
    expect_few_rows(client, 200, "SELECT v FROM t ORDER BY CASE 'k' WHEN 'k' THEN k END LIMIT 5");
    assert_false(plan_has(client, "Sort", "SELECT v FROM t ORDER BY 1 + 1, k DESC LIMIT 5"));
    assert_false(plan_has(client, "Sort", "SELECT v FROM t ORDER BY NULL::int LIMIT 5"));
    expect_few_rows(client, 200,
                    "SELECT k, count(*) FROM t GROUP BY k "
                    "ORDER BY CASE WHEN false THEN count(*) END, coalesce(NULL, k) LIMIT 5");
}

/* PostgreSQL 15 drops this key, and returns the rows unsorted. */
SQL_TEST("8", 0, a_constant_key_of_a_grouping_set_is_still_sorted_by) {
    fill(client);
    query_returns(client,
                  "SELECT 1 + 1 a, v FROM t WHERE id < 2 GROUP BY ROLLUP (a), v "
                  "ORDER BY a DESC, v",
                  "null|0 null|1 2|0 2|1");
}

SQL_TEST("8", 0, a_constant_is_carried_into_an_or) {
    fill(client);
    expect_few_rows(client, 10,
                    "SELECT * FROM t a, t b WHERE a.id = 77 AND (b.k = a.id OR b.id = a.id)");
    expect_few_rows(client, 10, "SELECT * FROM t a, t b WHERE a.id IN (b.k, b.id) AND a.id = 77");
    expect_few_rows(client, 10,
                    "SELECT * FROM t a LEFT JOIN t b ON b.k = a.id OR b.id = a.id WHERE a.id = 77");
    expect_few_rows(client, 10,
                    "SELECT * FROM t a, t b, t c "
                    "WHERE (b.k = a.id OR b.id = a.id) AND a.id = c.id AND c.id = 77::int8");
}

#define BOTH "(SELECT id, v FROM t UNION ALL SELECT k, id FROM t) s"

SQL_TEST("8", 0, a_join_with_a_union_stops_early_in_each_arm) {
    fill(client);
    expect_few_rows(client, 200,
                    "SELECT s.id, p.v FROM " BOTH
                    " JOIN t p ON p.id = s.v ORDER BY 1 DESC LIMIT 5");
    expect_few_rows(client, 200,
                    "SELECT s.id, p.v FROM " BOTH
                    " LEFT JOIN t p ON p.id = s.v ORDER BY s.id, s.v LIMIT 5 OFFSET 5");
}

SQL_TEST("8", 0, a_union_whose_arms_cannot_stop_early_is_joined_once) {
    fill(client);
    assert_false(plan_has(client, "->  Limit",
                          "SELECT p.v, s.v + p.k FROM " BOTH
                          " JOIN t p ON p.id = s.v ORDER BY 2 LIMIT 5"));
}

static uint64_t cursor_requests(struct client *client, const char *query, const char *fetch) {
    const uint64_t *value =
        &metrics_counter(sql_solo_metrics(client->fixture->solo), "cairn_store_commands_total", "")
             ->value;
    char *script = mem_printf("BEGIN; DECLARE c CURSOR FOR %s; FETCH %s c; COMMIT", query, fetch);
    query_succeeds(client, script); /* fills the catalog cache */
    uint64_t before = *value;
    query_succeeds(client, script);
    mem_free(script);
    return *value - before;
}

SQL_TEST("8", 0, a_sorted_cursor_reads_only_what_is_fetched) {
    const char *join = "SELECT a.id, b.v FROM t a JOIN t b ON b.id = a.k ORDER BY a.id";
    fill(client);
    assert_in_range(cursor_requests(client, join, "20"), 1, 3);
    assert_in_range(cursor_requests(client, "SELECT * FROM t ORDER BY k, v", "20"), 1, 3);
    assert_in_range(cursor_requests(client, join, "ALL"), 1, 30);
}

SQL_TEST("8", 0, a_cursor_does_not_take_a_request_for_each_row) {
    const char *many = "SELECT a.id, b.v FROM t a JOIN t b ON b.k = a.id ORDER BY a.id";
    fill(client);
    assert_in_range(cursor_requests(client, many, "ALL"), 1, 30);
}

SQL_TEST("8", 0, a_volatile_output_does_not_prevent_an_early_stop) {
    fill(client);
    query_succeeds(client, "CREATE SEQUENCE s");
    expect_few_rows(client, 200, "SELECT id, random() FROM t ORDER BY k DESC, v LIMIT 5");
    assert_true(plan_has(client, "Incremental", "SELECT random() FROM t ORDER BY k, v LIMIT 5"));
    expect_few_rows(
        client, 200,
        "SELECT nextval('s') FROM t a JOIN t b ON b.id = a.k ORDER BY a.k, b.v LIMIT 5");
}

SQL_TEST("8", 0, a_bound_on_row_number_limits_the_scan) {
    fill(client);
    expect_few_rows(client, 200,
                    "SELECT * FROM (SELECT v, row_number() OVER (ORDER BY id) n FROM t) s "
                    "WHERE n BETWEEN 21 AND 40");
    expect_few_rows(client, 200,
                    "WITH s AS (SELECT v, rank() OVER (ORDER BY k DESC) n FROM t ORDER BY k DESC) "
                    "SELECT * FROM s WHERE n = 5");
}

SQL_TEST("8", 0, an_unused_left_join_is_removed) {
    static const char *const queries[] = {
        "SELECT a.v FROM t a LEFT JOIN t b ON b.id = a.k",
        "SELECT count(*) FROM t a LEFT JOIN t b ON b.id = a.k LEFT JOIN t c ON c.id = b.v",
        "SELECT a.v FROM t b RIGHT JOIN t a ON b.id = a.k AND b.v > 3 WHERE true OR b.v = 1",
        "SELECT a.v FROM t a LEFT JOIN (t b LEFT JOIN t c ON c.id = b.v) ON b.id = a.k",
        "SELECT v FROM (SELECT a.v, b.k FROM t a LEFT JOIN t b ON b.id = a.k) s",
        "SELECT a.v FROM t a LEFT JOIN (SELECT k, sum(v) FROM t GROUP BY k) b ON b.k = a.id",
        "SELECT a.v FROM t a LEFT JOIN (SELECT DISTINCT ON (k) k, v FROM t) b ON b.k = a.id"};
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(queries); i++)
        if (plan_has(client, "Join", queries[i]) || plan_has(client, "Loop", queries[i]))
            fail_msg("%s\n%s", queries[i], client->printer.out.data);
    expect_few_rows(client, 1, "SELECT max(a.k) FROM t b RIGHT JOIN t a ON b.id = a.v");
}

SQL_TEST("8", 0, a_join_with_side_effects_is_not_removed) {
    fill(client);
    query_succeeds(client, "CREATE SEQUENCE s; SELECT count(*) FROM t a LEFT JOIN "
                           "(SELECT v, nextval('s') FROM t GROUP BY v) b ON b.v = a.id");
    query_returns(client, "SELECT currval('s')", "100");
}

SQL_TEST("8", 0, a_removed_join_conflicts_with_no_writer_but_the_rows_that_were_read_do) {
    const char *begin = "BEGIN ISOLATION LEVEL SERIALIZABLE;"
                        "SELECT count(*) FROM line LEFT JOIN t ON t.id = line.p";
    struct client other;
    fill(client);
    fill_lines(client);
    query_succeeds(client, "CREATE TABLE total (n int)");
    client_open(&other, client->fixture);
    query_succeeds(client, begin);
    query_succeeds(&other, "DELETE FROM t WHERE id = 1");
    query_succeeds(client, "INSERT INTO total VALUES (5); COMMIT");
    query_succeeds(client, begin);
    query_succeeds(&other, "SELECT count(*) FROM total; DELETE FROM line WHERE p = 1");
    query_fails(client, "INSERT INTO total VALUES (5); COMMIT", "40001");
    client_close(&other);
}

SQL_TEST("8", 0, the_rows_before_an_early_stop_are_validated) {
    static const char *const queries[] = {
        "SELECT * FROM (SELECT v, row_number() OVER (ORDER BY id) n FROM t) s WHERE n <= 5",
        "SELECT v, random() FROM t ORDER BY k, v LIMIT 5",
        "SELECT s.id FROM " BOTH " JOIN t p ON p.id = s.v ORDER BY 1 LIMIT 5",
        "DECLARE c CURSOR FOR SELECT * FROM t ORDER BY k, v; FETCH 5 c"};
    struct client other;
    fill(client);
    query_succeeds(client, "CREATE TABLE total (n int)");
    client_open(&other, client->fixture);
    for (size_t i = 0; i < ARRAY_LEN(queries); i++) {
        query_succeeds(client, "BEGIN ISOLATION LEVEL SERIALIZABLE");
        query_succeeds(client, queries[i]);
        query_succeeds(&other, "SELECT count(*) FROM total; INSERT INTO t VALUES (-1, -1, 0)");
        query_fails(client, "INSERT INTO total VALUES (5); COMMIT", "40001");
        query_succeeds(client, "ROLLBACK; DELETE FROM t WHERE id = -1");
    }
    client_close(&other);
}

SQL_TEST("8", 0, a_locked_query_keeps_its_joins_and_locks_only_its_first_rows) {
    struct client other;
    fill(client);
    client_open(&other, client->fixture);
    query_succeeds(client, "BEGIN; SELECT random() FROM t a LEFT JOIN t b ON b.id = a.k "
                           "ORDER BY 1 + 1, a.k, a.v LIMIT 2 FOR UPDATE OF a");
    query_returns(&other, "SELECT id FROM t WHERE id < 4 FOR UPDATE SKIP LOCKED", "2 3");
    query_succeeds(client, "COMMIT");
    client_close(&other);
}
