/* test_sql_broadcast.c - joins with a small table that run at the ranges.
 * tests/database/sql/reports.py compares random ones with PostgreSQL. */
#include <stdio.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "session_fixture.h"

/* t has 5,000 rows with v from 0 to 6; names has the keys 0 to 4. */
static void fill(struct client *client) {
    fill_thousands(client);
    run(client, "CREATE TABLE names (v int PRIMARY KEY, name text);"
                "INSERT INTO names SELECT i, 'n' || i FROM generate_series(0, 4) i");
    run(client, "ANALYZE");
}

static void expect_plan(struct client *client, const char *query, const char *part) {
    char text[600];
    snprintf(text, sizeof(text), "EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF) %s", query);
    assert_answer_has(part, client, text);
}

/* Its plan has `part`, and its answer is that of a join at the gateway. */
static void expect_same(struct client *client, const char *query, const char *part) {
    expect_plan(client, query, part);
    char *pushed = mem_strdup(run(client, query));
    assert_null(strstr(pushed, "ERROR"));
    run(client, "SET enable_broadcast_join = off");
    assert_answer(pushed, client, query);
    run(client, "RESET enable_broadcast_join");
    mem_free(pushed);
}

static const char COUNT_OF_JOIN[] = "SELECT count(*), max(name) FROM t JOIN names USING (v)";
static const char AT_THE_RANGES[] = "Broadcast (at the ranges)";

SQL_TEST("4", 0, each_kind_of_join_by_left_row_runs_at_the_ranges) {
    static const char *const cases[][2] = {
        {COUNT_OF_JOIN, "Hash Join (at the ranges)"},
        {"SELECT name, count(*) FROM t LEFT JOIN names USING (v) GROUP BY 1 ORDER BY 1",
         "Hash Left Join (at the ranges)"},
        {"SELECT sum(id) FROM t WHERE EXISTS (SELECT FROM names n WHERE n.v = t.v AND n.v < t.id)",
         "Hash Semi Join (at the ranges)"},
        {"SELECT sum(id) FROM t WHERE NOT EXISTS (SELECT FROM names n WHERE n.v = t.v)",
         "Hash Anti Join (at the ranges)"},
        {"SELECT count(*) FROM t WHERE v NOT IN (SELECT nullif(v, 2) FROM names)", AT_THE_RANGES},
        {"SELECT count(*) FROM t JOIN names n ON t.v > n.v", "Nested Loop (at the ranges)"},
        {"SELECT id, name FROM t JOIN names USING (v) ORDER BY name DESC, id % 100, id LIMIT 3",
         "Top-N Sort (at the ranges)"},
        {"SELECT a.name, b.name, count(*) FROM t JOIN names a USING (v) "
         "JOIN names b ON b.v = id % 3 GROUP BY 1, 2 ORDER BY 1, 2",
         "Gather from Ranges (actual rows=15 "},
        {"SELECT id FROM t JOIN names USING (v) WHERE name = 'n1' ORDER BY -id", AT_THE_RANGES},
        {"SELECT (SELECT count(*) FROM t JOIN names n USING (v) WHERE n.v < o) "
         "FROM generate_series(0, 3) o",
         "Seq Scan on t (at the ranges)"}};
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        expect_same(client, cases[i][0], cases[i][1]);
}

SQL_TEST("4", 0, a_join_stays_at_the_gateway_if_a_broadcast_would_send_more_rows) {
    static const char *const queries[] = {
        "SELECT * FROM t LEFT JOIN names USING (v)",
        "SELECT count(*) FROM t a JOIN t b ON a.id = b.id + 1",
        "SELECT count(*) FROM t JOIN names USING (v) WHERE id < 20",
        "SELECT count(*) FROM t FULL JOIN names USING (v)",
        "SELECT count(*) FROM t JOIN names n ON n.v = t.v + random()::int",
        "SELECT id FROM t WHERE v NOT IN (SELECT v FROM names) LIMIT 1"};
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(queries); i++) {
        char text[200];
        snprintf(text, sizeof(text), "EXPLAIN %s", queries[i]);
        const char *plan = run(client, text);
        if (strstr(plan, "Broadcast") || !strstr(plan, "Scan")) fail_msg("%s\n%s", text, plan);
    }
}

SQL_TEST("4", 0, values_of_every_storage_class_are_broadcast_unchanged) {
    fill(client);
    run(client, "CREATE TYPE mood AS ENUM ('sad', 'glad')");
    run(client,
        "CREATE TABLE kinds AS SELECT v, v / 3.0 AS n, (ARRAY['-0', 'NaN'])[v]::float8 AS f,"
        " v * interval '1 month 1 s' AS i, ARRAY[name, NULL] AS a, to_jsonb(name) AS j,"
        " v > 1 AS b, 'glad'::mood AS m, name::char(5) AS c, 0.1::real AS r FROM names;"
        "ANALYZE kinds");
    expect_same(client, "SELECT * FROM t JOIN kinds USING (v) ORDER BY id % 2500, id LIMIT 12",
                AT_THE_RANGES);
}

SQL_TEST("4", 0, a_small_side_that_turns_out_large_is_joined_at_the_gateway_and_runs_once) {
    static const char *const sides[] = {
        "SELECT nextval('s') AS k, '' AS pad FROM generate_series(1, 25000)",
        "SELECT nextval('s') AS k, repeat('x', 300) AS pad FROM generate_series(1, 3000)"};
    static const char *const counts[] = {"\n25000\n", "\n3000\n"}, *const joined[] = {"\n4999|",
                                                                                      "\n3000|"};
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(sides); i++) {
        char query[300];
        snprintf(
            query, sizeof(query),
            "SELECT count(*), min(length(pad)) FROM t JOIN (%s) s ON -k = -id WHERE id + 0 <> 0",
            sides[i]);
        run(client, "DROP SEQUENCE IF EXISTS s; CREATE SEQUENCE s");
        assert_answer_has(joined[i], client, query);
        assert_answer_has(counts[i], client, "SELECT currval('s')");
        expect_plan(client, query, "Broadcast (actual rows=");
        expect_plan(client, query, "Seq Scan on t (at the ranges)");
    }
}

SQL_TEST("4", 0, a_join_sees_the_writes_of_its_transaction_on_either_side) {
    fill(client);
    run(client, "BEGIN; INSERT INTO names VALUES (5, 'z')");
    expect_plan(client, COUNT_OF_JOIN, AT_THE_RANGES);
    assert_answer_has("\n4286|z\n", client, COUNT_OF_JOIN);
    run(client, "INSERT INTO t VALUES (-1, 5)");
    expect_plan(client, COUNT_OF_JOIN, "Broadcast (actual rows=6 ");
    assert_answer_has("\n4287|z\n", client, COUNT_OF_JOIN);
    run(client, "ROLLBACK");
}

SQL_TEST("4", 2, neither_side_of_a_join_may_change_before_a_serializable_commit) {
    static const char *const writes[] = {"INSERT INTO names VALUES (6, 'new')",
                                         "UPDATE t SET v = 5 WHERE id = 0"};
    struct client other;
    client_open(&other, client->fixture);
    fill(client);
    run(client, "CREATE TABLE u (n int)");
    for (size_t i = 0; i < ARRAY_LEN(writes); i++) {
        run(client, "BEGIN");
        expect_plan(client, COUNT_OF_JOIN, AT_THE_RANGES);
        run(&other, writes[i]);
        run(client, "INSERT INTO u VALUES (1)");
        assert_fails("40001", client, "COMMIT");
    }
    client_close(&other);
}

SQL_TEST("4", 0, a_join_with_no_right_rows_reads_no_left_rows) {
    fill(client);
    expect_same(client, "SELECT count(*) FROM t JOIN names USING (v) WHERE name = 'none'",
                "Seq Scan on t (never executed)");
}

/* Computing these keys takes longer than a page may. */
SQL_TEST("4", 0, a_page_reads_rows_however_long_its_hash_table_took) {
    fill(client);
    expect_same(client,
                "SELECT count(*) FROM t JOIN generate_series(1, 900) i "
                "ON -id = 32 - length(md5(repeat('x', i + 20000))) - i",
                AT_THE_RANGES);
}

SQL_TEST("4", 0, the_gateway_takes_over_a_join_where_a_later_page_is_too_much_for_its_range) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); CREATE TABLE u (v int, n int);"
                "INSERT INTO u VALUES (1, 1), (2, 7000)");
    run(client, "INSERT INTO t SELECT g, 1 FROM generate_series(1, 40000) g");
    run(client, "UPDATE t SET v = 2 WHERE id BETWEEN 39001 AND 39010; ANALYZE");
    const char *query = "SELECT count(*), sum(octet_length(repeat(repeat('x', 1000), n))) "
                        "FROM t JOIN u USING (v) WHERE id % 2 < 2";
    assert_answer("count|sum\n40000|109990000\nSELECT 1\n", client, query);
    expect_plan(client, query, "Broadcast (actual rows=2 ");
}

SQL_TEST("4", 2, a_join_that_is_read_in_part_gains_no_serializable_conflicts) {
    struct client other;
    client_open(&other, client->fixture);
    fill(client);
    expect_plan(client, "SELECT id FROM t JOIN names USING (v) WHERE name = 'n1'", AT_THE_RANGES);
    run(client, "BEGIN;"
                "DECLARE c CURSOR FOR SELECT id FROM t JOIN names USING (v) WHERE name = 'n1'");
    assert_answer_has("FETCH 1", client, "FETCH c");
    run(&other, "UPDATE t SET v = v + 1 WHERE id = 4900");
    run(client, "INSERT INTO names VALUES (6, 'new')");
    assert_answer("COMMIT\n", client, "COMMIT");
    client_close(&other);
}

SQL_TEST("4", 0, a_subquery_with_side_effects_does_not_run_unless_a_row_needs_it) {
    static const char *const statements[] = {
        "SELECT count(*) FROM t JOIN names n ON n.v = t.v "
        "AND CASE WHEN t.id + n.v < 0 THEN t.id = (SELECT nextval('s')) ELSE true END",
        "UPDATE t SET v = 0 WHERE CASE WHEN v < 0 THEN v = (SELECT nextval('s')) END",
        "WITH w AS (SELECT nextval('s') AS n) "
        "SELECT id FROM t WHERE coalesce(v, (SELECT n FROM w)) < 0",
        "WITH w AS MATERIALIZED (SELECT nextval('s') AS n) "
        "SELECT id FROM t WHERE coalesce(v, (SELECT n FROM w)) < 0"};
    fill(client);
    for (size_t i = 0; i < ARRAY_LEN(statements); i++) {
        run(client, "DROP SEQUENCE IF EXISTS s; CREATE SEQUENCE s");
        assert_null(strstr(run(client, statements[i]), "ERROR"));
        assert_answer_has("\n1\n", client, "SELECT nextval('s')");
    }
}
