/* test_sql_digest.c - parts of a plan that run where the rows are: nobody can tell from the
 * answer. */
#include <stdio.h>

#include "exec_fixture.h"
#include "session_fixture.h"
#include "sql_program.h"

/* A transaction that has written into the table computes everything itself. */
static void assert_same_anywhere(struct client *client, const char *query) {
    char *there = mem_strdup(run(client, query));
    run(client, "BEGIN; INSERT INTO t (id) VALUES (-1); DELETE FROM t WHERE id = -1");
    const char *here = run(client, query);
    if (strcmp(there, here) != 0) print_message("%s\n", query);
    assert_string_equal(here, there);
    run(client, "ROLLBACK");
    mem_free(there);
}

SQL_TEST("4", 0, the_same_comes_out_wherever_it_is_computed) {
    static const char *const queries[] = {
        "SELECT count(*), count(v), sum(v), min(v), max(v), avg(v), bool_and(v > 0) FROM t",
        "SELECT sum(v::bigint), avg(v::bigint), sum(v::numeric), avg(v / 3.0) FROM t",
        "SELECT sum(v::float8) FROM t",
        "SELECT count(*), sum(v), avg(v) FROM t WHERE v > 100",
        "SELECT v, count(*), avg(id) FROM t WHERE id % 3 = 0 GROUP BY v ORDER BY v",
        "SELECT v % 2 = 0, min(id::text) FROM t GROUP BY v % 2 = 0 ORDER BY 1",
        "SELECT count(*) FILTER (WHERE id < 70), sum(id) FILTER (WHERE v = 2) FROM t WHERE id > 5",
        "SELECT id FROM t WHERE v = 3 AND id BETWEEN 40 AND 90",
        "SELECT id FROM t WHERE v IN (1, 2) AND CASE WHEN id = 0 THEN false ELSE 100 / id > 9 END",
        "SELECT id FROM t WHERE nullif(v, 3) IS NULL AND id < 50 ORDER BY id DESC",
        "SELECT id, v FROM t ORDER BY v DESC, id LIMIT 4 OFFSET 3",
        "SELECT v || 'x' FROM t WHERE v IS DISTINCT FROM 1 ORDER BY v || 'x', id LIMIT 2",
        "SELECT count(*) FROM t WHERE v > (SELECT avg(v) FROM t)",
        "SELECT id, (SELECT count(*) FROM t b WHERE b.v = a.v AND b.id > 9) FROM t a WHERE id < 9",
        "SELECT count(DISTINCT v), string_agg(v::text, '') FROM t WHERE id < 20",
        ("WITH w AS (SELECT v, count(*) n FROM t GROUP BY v) SELECT a.v, b.n FROM w a JOIN w b "
         "ON a.v = b.v + 1 ORDER BY 1"),
        ("WITH RECURSIVE r AS (SELECT id FROM t WHERE v = 3 AND id < 60 UNION "
         "SELECT t.id FROM t, r WHERE t.id = r.id * 2 AND t.v > 0) SELECT id FROM r ORDER BY id"),
    };
    fill_thousands(client);
    run(client, "UPDATE t SET v = NULL WHERE id % 50 = 7");
    for (size_t i = 0; i < ARRAY_LEN(queries); i++)
        assert_same_anywhere(client, queries[i]);
}

/* A range that refused the program would go unnoticed otherwise: the rows travel instead. */
SQL_TEST("4", 0, thousands_of_rows_take_one_command) {
    const char *query = "SELECT avg(v), min(v::text), count(nullif(v, 3::bigint)) FROM t "
                        "WHERE v IN (1, 2) OR coalesce(v, id) IS DISTINCT FROM 5::bigint";
    struct metrics *metrics = sql_solo_metrics(client->fixture->solo);
    const struct counter *commands = metrics_counter(metrics, "cairn_store_commands_total", "");
    fill_thousands(client);
    assert_same_anywhere(client, query);
    uint64_t before = commands->value;
    run(client, query);
    assert_int_equal(1, commands->value - before);
}

SQL_TEST("4", 0, the_first_of_thousands_are_found_wherever_they_lie) {
    fill_thousands(client);
    run(client, "UPDATE t SET v = NULL WHERE id = 2500");
    assert_answer("id|v\n4998|0\n4991|0\n4984|0\nSELECT 3\n", client,
                  "SELECT * FROM t ORDER BY v, id DESC LIMIT 3");
    assert_answer("id|v\n2500|null\n6|6\n13|6\nSELECT 3\n", client,
                  "SELECT * FROM t ORDER BY v DESC, id LIMIT 3");
}

SQL_TEST("4", 0, explain_shows_what_runs_at_the_ranges) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    assert_answer("QUERY PLAN\nAggregate\n  ->  Gather from Ranges\n        ->  Aggregate\n"
                  "              ->  Seq Scan on t\n                    Filter: (v > 1)\nEXPLAIN\n",
                  client, "EXPLAIN (COSTS off) SELECT sum(v) FROM t WHERE v > 1");
    assert_answer("QUERY PLAN\nIndex Scan using t_pkey on t\n  Index Cond: (id = 1)\n"
                  "  Filter: (v > 1)\nEXPLAIN\n",
                  client, "EXPLAIN (COSTS off) SELECT * FROM t WHERE id = 1 AND v > 1");
}

SQL_TEST("4", 0, more_rows_than_a_page_takes_are_all_counted) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, s text)");
    for (int i = 0; i < 3; i++) /* a page has 8 MiB at most */
        run(client, "INSERT INTO t SELECT coalesce(max(id), 0) + 1, repeat('x', 6000000) FROM t");
    assert_answer("count|max\n3|6000000\nSELECT 1\n", client,
                  "SELECT count(*), max(length(s)) FROM t");
    assert_answer("id\n3\n1\nSELECT 2\n", client,
                  "SELECT id FROM t WHERE length(s) > 9 AND id <> 2 ORDER BY id DESC");
}

SQL_TEST("4", 0, no_row_is_lost_between_two_pages) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    run(client, "INSERT INTO t SELECT g, 1 FROM generate_series(1, 10000) g");
    assert_answer("count\n10000\nSELECT 1\n", client,
                  "SELECT count(DISTINCT id) FROM t WHERE v = 1");
}

SQL_TEST("4", 0, halves_come_back_in_key_order_however_the_keys_lie) {
    run(client, "CREATE TABLE t (id bigint PRIMARY KEY, s text)");
    run(client,
        "INSERT INTO t SELECT g::bigint * g * g + 5, 'x' FROM generate_series(-9000, 40000) g");
    const char *const orders[] = {"ASC", "DESC"};
    for (size_t i = 0; i < ARRAY_LEN(orders); i++) {
        char query[100];
        snprintf(query, sizeof(query), "SELECT id FROM t WHERE s = 'x' ORDER BY id %s", orders[i]);
        assert_same_anywhere(client, query);
    }
}

SQL_TEST("4", 0, the_gateway_takes_over_where_a_later_page_is_too_much_for_its_range) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, n int)");
    run(client, "INSERT INTO t SELECT g, 1 FROM generate_series(1, 40000) g");
    run(client, "UPDATE t SET n = 7000 WHERE id BETWEEN 39001 AND 39010");
    assert_answer("count|sum\n40000|109990000\nSELECT 1\n", client,
                  "SELECT count(*), sum(octet_length(repeat(repeat('x', 1000), n))) FROM t");
}

SQL_TEST("4", 0, an_error_where_the_rows_are_is_the_statements) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)");
    assert_answer("count\nERROR:  22012: division by zero\n", client,
                  "SELECT count(*) FROM t WHERE 1 / v = 1");
    assert_answer("sum\nERROR:  22003: integer out of range\n", client,
                  "SELECT sum(v + 2147483647 + id) FROM t");
}

SQL_TEST("4", 0, a_limit_that_cannot_be_is_refused_before_a_row_is_read) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 0)");
    assert_answer("v\nERROR:  2201W: LIMIT must not be negative\n", client,
                  "SELECT v FROM t ORDER BY v LIMIT 1 - 2");
    assert_answer("v\nSELECT 0\n", client, "SELECT v FROM t ORDER BY v LIMIT 0");
}

SQL_TEST("4", 0, a_statement_does_not_meet_the_rows_that_it_writes) {
    run(client, "CREATE TABLE t (a int, b int, v int, PRIMARY KEY (a, b))");
    run(client, "INSERT INTO t VALUES (1, 1, 5), (1, 2, 0), (2, 1, 5), (3, 1, 5)");
    assert_answer("INSERT 0 2\n", client,
                  "INSERT INTO t SELECT 2, a + 10, v FROM t WHERE a IN (1, 2) AND v > 0");
    assert_answer("INSERT 0 1\n", client, "INSERT INTO t SELECT 9, count(*), 0 FROM t WHERE v > 0");
    assert_answer("a|b\n2|11\n2|12\n9|5\nSELECT 3\n", client,
                  "SELECT a, b FROM t WHERE b > 2 AND v < 9");
}

SQL_TEST("4", 2, what_was_counted_may_not_change_before_the_commit) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); CREATE TABLE u (n int PRIMARY KEY)");
    run(client, "BEGIN");
    assert_answer("count\n0\nSELECT 1\n", client, "SELECT count(*) FROM t WHERE v = 1");
    run(&other, "INSERT INTO t VALUES (1, 1)");
    assert_answer("count\n0\nSELECT 1\n", client, "SELECT count(*) FROM t WHERE v = 1");
    run(client, "INSERT INTO u VALUES (1)");
    assert_fails("40001", client, "COMMIT");
    client_close(&other);
}

/* ---- programs -------------------------------------------------------------------------------- */

/* (SELECT a FROM some table WHERE a > 5) LEFT JOIN some rows (b) ON a = b AND a > b */
static struct sql_plan *some_join(struct exec_fixture *f) {
    static const struct sql_table_column columns[] = {{.id = 1, .type = {SQL_INT4, -1}},
                                                      {.id = 2, .type = {SQL_INT4, -1}}};
    static const uint32_t key[] = {0}, output[] = {1};
    static const struct sql_table table = {
        .object.id = 101, .columns = columns, .column_count = 2, .key = key, .key_count = 1};
    enum sql_type types[] = {SQL_INT4, SQL_INT4};
    struct sql_plan *scan = hand_plan_new(f, SQL_PLAN_SCAN, NULL, types, 1);
    scan->scan = (struct sql_plan_scan){.table = &table, .columns = output};
    scan->scan.filter =
        hand_operator(f, ">", hand_column(f, 0, SQL_INT4), hand_integer(f, SQL_INT4, 5));
    struct sql_plan *join = hand_plan_new(f, SQL_PLAN_HASH_JOIN, scan, types, 2);
    struct sql_expr **keys = ARENA_ARRAY(&f->arena, struct sql_expr *, 2);
    keys[0] = hand_column(f, 0, SQL_INT4);
    keys[1] = hand_column(f, 0, SQL_INT4);
    join->right = hand_plan_new(f, SQL_PLAN_BROADCAST, NULL, types, 1);
    join->join = (struct sql_plan_join){
        .kind = SQL_JOIN_LEFT, .left_keys = keys, .right_keys = keys + 1, .key_count = 1};
    join->join.condition = hand_operator(f, ">", keys[0], hand_column(f, 1, SQL_INT4));
    return join;
}

/* `plan` has one join, whose one right row is 7. */
static void pack_with_rows(struct exec_fixture *f, const struct sql_plan *plan, struct buf *out) {
    struct sql_eval_context context = {.arena = &f->arena};
    struct sql_batch batch;
    struct buf packed = BUF_INIT;
    sql_batch_init(&batch, &f->arena, (enum sql_type[]){SQL_INT4}, 1, 1);
    sql_column_set(&batch.columns[0], 0, &hand_integer(f, SQL_INT4, 7)->constant);
    sql_batch_set_rows(&batch, 1);
    assert_true(sql_result_pack(&batch, SIZE_MAX, &packed));
    assert_status(STATUS_OK, sql_program_pack(plan, &context, out, &f->error));
    struct slice rows = buf_slice(&packed);
    sql_program_add_broadcast(&(struct sql_plan_broadcast){&rows, 1}, out);
    buf_deinit(&packed);
}

/* SELECT a + 1, count(*) FROM that join GROUP BY a + 1 */
static void pack_some_program(struct exec_fixture *f, struct buf *out) {
    enum sql_type types[] = {SQL_INT4, SQL_INT8};
    uint32_t oids[] = {sql_type_info(SQL_INT8)->oid};
    struct sql_plan *plan = hand_plan_new(f, SQL_PLAN_AGGREGATE, some_join(f), types, 2);
    struct sql_expr *count = ARENA_NEW(&f->arena, struct sql_expr);
    struct sql_expr **exprs = ARENA_ARRAY(&f->arena, struct sql_expr *, 2);
    *count = (struct sql_expr){.kind = SQL_EXPR_AGGREGATE, .type = SQL_INT8, .typmod = -1};
    count->aggregate.aggregate = sql_find_aggregate(SLICE_LITERAL("count"), oids, 1);
    exprs[0] = hand_operator(f, "+", hand_column(f, 0, SQL_INT4), hand_integer(f, SQL_INT4, 1));
    exprs[1] = count;
    plan->aggregate = (struct sql_plan_aggregate){
        .groups = exprs, .group_count = 1, .aggregates = exprs + 1, .aggregate_count = 1};
    pack_with_rows(f, plan, out);
}

TEST("4", 0, a_join_that_would_mislead_the_executor_is_refused) {
    enum { SOUND, KEY_OF_OTHER_SIDE, KEYS_OF_TWO_TYPES, FULL, NO_BOOLEAN, NO_KEY, NARROW, CASES };
    struct exec_fixture f;
    struct buf sent = BUF_INIT;
    exec_fixture_init(&f, 1, 0);
    for (int fault = SOUND; fault < CASES; fault++) {
        struct sql_plan *plan = some_join(&f);
        if (fault == KEY_OF_OTHER_SIDE) plan->join.left_keys[0] = hand_column(&f, 1, SQL_INT4);
        if (fault == KEYS_OF_TWO_TYPES) plan->join.right_keys[0] = hand_integer(&f, SQL_DATE, 1);
        if (fault == FULL) plan->join.kind = SQL_JOIN_FULL;
        if (fault == NO_BOOLEAN) plan->join.condition = plan->join.left_keys[0];
        if (fault == NO_KEY) plan->join.key_count = 0;
        if (fault == NARROW) plan->column_count = 1, plan->join.condition = NULL;
        buf_clear(&sent);
        pack_with_rows(&f, plan, &sent);
        assert_int_equal(fault == SOUND, sql_program_unpack(buf_slice(&sent), &f.arena) != NULL);
    }
    buf_deinit(&sent);
    exec_fixture_deinit(&f);
}

TEST("4", 0, a_program_arrives_as_it_was_sent) {
    struct exec_fixture f;
    struct buf sent = BUF_INIT, again = BUF_INIT;
    exec_fixture_init(&f, 1, 0);
    pack_some_program(&f, &sent);
    const struct sql_plan *plan = sql_program_unpack(buf_slice(&sent), &f.arena);
    assert_non_null(plan);
    pack_with_rows(&f, plan, &again);
    assert_slice_equal(buf_slice(&sent), buf_slice(&again));
    buf_deinit(&sent);
    buf_deinit(&again);
    exec_fixture_deinit(&f);
}

/* Nothing to read, for plans that should not run at all. */
static enum status empty_open(void *context, const struct sql_plan_scan *scan,
                              const struct sql_span *spans, size_t span_count, uint64_t rows_wanted,
                              void **cursor, struct sql_error *error) {
    (void)scan, (void)spans, (void)span_count, (void)rows_wanted, (void)error;
    *cursor = context;
    return STATUS_OK;
}

static enum status empty_next(void *cursor, uint32_t max_rows, struct sql_row_page *page,
                              struct sql_error *error) {
    (void)cursor, (void)max_rows, (void)error;
    *page = (struct sql_row_page){NULL, NULL, 0};
    return STATUS_OK;
}

static void empty_close(void *cursor) { (void)cursor; }

TEST("4", 0, a_damaged_program_is_refused_or_harmless) {
    static const struct sql_row_source source = {
        .scan_open = empty_open, .scan_next = empty_next, .scan_close = empty_close};
    struct exec_fixture f;
    struct buf sent = BUF_INIT, out = BUF_INIT;
    exec_fixture_init(&f, 1, 0);
    pack_some_program(&f, &sent);
    for (size_t i = 0; i < sent.len * 8; i++) {
        struct arena arena;
        arena_init(&arena, 0);
        sent.data[i / 8] ^= (uint8_t)(1 << i % 8);
        const struct sql_plan *plan = sql_program_unpack(buf_slice(&sent), &arena);
        struct sql_exec_options options = {.plan = plan, .source = &source, .memory = &f.memory};
        if (plan != NULL) (void)hand_run_with(&f, &options, &out);
        sent.data[i / 8] ^= (uint8_t)(1 << i % 8);
        arena_deinit(&arena);
    }
    for (size_t len = 1; len < sent.len; len++)
        (void)(sql_program_unpack(slice_of(sent.data, len), &f.arena) == NULL);
    buf_deinit(&sent);
    buf_deinit(&out);
    exec_fixture_deinit(&f);
}
