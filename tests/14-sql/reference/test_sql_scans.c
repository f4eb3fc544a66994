/* test_sql_scans.c - everyday queries read few rows of a table, with statistics and without. That
 * their answers are right is the matter of tests/database/sql/scripts/queries/scans.sql. */
#include <stdio.h>
#include <string.h>

#include "harness.h"
#include "session_fixture.h"

/* 5,000 rows; `few` has ten values, `many` has 2,500, `rare` is NULL but once in a thousand. */
static void fill(struct client *client) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, few int, many int, at int, plain int, s text, "
                "rare int); CREATE INDEX by_few ON t (few, at); CREATE INDEX by_many ON t (many);"
                "CREATE INDEX by_at ON t (at); CREATE INDEX by_s ON t (s);"
                "CREATE INDEX by_rare ON t (rare)");
    assert_answer("INSERT 0 5000\n", client,
                  "INSERT INTO t SELECT i, i % 10, nullif(i / 2, 7), i, i, 'n' || i, "
                  "CASE WHEN i % 1000 = 0 THEN i END FROM generate_series(0, 4999) i");
}

static void expect(struct client *client, const char *query, const char *part) {
    char text[400];
    snprintf(text, sizeof(text), "EXPLAIN (ANALYZE, COSTS OFF, TIMING OFF) %s", query);
    assert_answer_has(part, client, text);
}

static void with_and_without_statistics(struct client *client, void (*check)(struct client *)) {
    fill(client);
    check(client);
    run(client, "ANALYZE t");
    check(client);
}

/* ---- the index of the order, or that of a condition ------------------------------------------ */

static void check_rare_rows(struct client *client) {
    expect(client, "SELECT * FROM t WHERE many = 13 ORDER BY id DESC LIMIT 1", "using by_many");
    expect(client, "SELECT * FROM t WHERE 13 = many ORDER BY at LIMIT 1", "using by_many");
    expect(client, "SELECT * FROM t WHERE many IN (13, 14) ORDER BY at LIMIT 1", "using by_many");
    expect(client, "SELECT * FROM t WHERE many = 1 OR many = 2 ORDER BY at LIMIT 1",
           "using by_many");
    expect(client, "SELECT (SELECT s FROM t WHERE many = x ORDER BY at LIMIT 1) FROM abs(13) x",
           "using by_many");
    expect(client, "SELECT * FROM t WHERE many = (SELECT 13) ORDER BY id LIMIT 1", "using by_many");
}

SQL_TEST("8", 0, rare_rows_are_not_sought_along_the_index_of_the_order) {
    with_and_without_statistics(client, check_rare_rows);
    expect(client, "SELECT * FROM t WHERE at BETWEEN 2500 AND 2510 ORDER BY id LIMIT 5",
           "using by_at");
}

static void check_common_rows(struct client *client) {
    expect(client, "SELECT * FROM t WHERE many > 13 ORDER BY at LIMIT 5", "using by_at");
    expect(client, "SELECT * FROM t ORDER BY at LIMIT (SELECT 5) OFFSET 5",
           "using by_at on t (actual rows=10 ");
}

SQL_TEST("8", 0, common_rows_are_sought_along_the_index_of_the_order) {
    with_and_without_statistics(client, check_common_rows);
}

/* ---- min and max ----------------------------------------------------------------------------- */

static void check_extremes(struct client *client) {
    expect(client, "SELECT coalesce(max(id), 0) FROM t",
           "Backward using t_pkey on t (actual rows=1 ");
    expect(client, "SELECT min(rare), max(rare) FROM t", "Scan using by_rare on t (actual rows=1 ");
    expect(client, "SELECT min(at), max(rare) FROM t",
           "Backward using by_rare on t (actual rows=1 ");
    expect(client, "SELECT max(at) FROM t WHERE few = 5",
           "Backward using by_few on t (actual rows=1 ");
    expect(client, "SELECT (SELECT max(at) FROM t WHERE at < x) FROM abs(4000) x",
           "Backward using by_at on t (actual rows=1 ");
    expect(client, "SELECT max(at) FROM t WHERE many = 13", "using by_many");
}

SQL_TEST("8", 0, min_and_max_read_one_entry_each) {
    with_and_without_statistics(client, check_extremes);
}

/* ---- bounds ---------------------------------------------------------------------------------- */

static void check_prefixes(struct client *client) {
    expect(client, "SELECT * FROM t WHERE s LIKE 'n123%'", "using by_s on t (actual rows=11 ");
    expect(client, "SELECT * FROM t WHERE s LIKE 'n123%' ORDER BY at LIMIT 1", "using by_s");
    expect(client, "SELECT * FROM t WHERE s LIKE 'n\\_1_2'",
           "((s >= 'n_1'::text) AND (s <= 'n_2'::text))");
    expect(client, "SELECT * FROM t WHERE s LIKE 'a\xC3\xBF%'", "(s <= 'b'::text)");
    expect(client, "SELECT * FROM t WHERE s LIKE '%123'", "Seq Scan");
}

SQL_TEST("8", 0, the_plain_beginning_of_a_pattern_bounds_a_scan) {
    with_and_without_statistics(client, check_prefixes);
}

SQL_TEST("8", 0, nulls_are_found_by_an_index_unless_they_are_known_to_be_common) {
    fill(client);
    expect(client, "SELECT * FROM t WHERE many IS NULL", "using by_many on t (actual rows=2 ");
    expect(client, "SELECT * FROM t WHERE rare IS NULL AND s = 'n7'", "using by_s");
    run(client, "ANALYZE t");
    expect(client, "SELECT * FROM t WHERE many IS NULL ORDER BY at LIMIT 1",
           "Cond: (many IS NULL)");
    expect(client, "SELECT * FROM t WHERE rare IS NULL", "Seq Scan");
}

static void check_pages(struct client *client) {
    const char *only_the_pair = "Rows Removed by Filter: 1\n";
    expect(client, "SELECT id FROM t WHERE (few, at) > (5, 4005) ORDER BY few, at LIMIT 5",
           only_the_pair);
    expect(client, "SELECT id FROM t WHERE (few, at) < (5, 15) ORDER BY few DESC, at DESC LIMIT 5",
           only_the_pair);
    expect(client,
           "SELECT id FROM t WHERE few > 5 OR (few = 5 AND at > 4005) ORDER BY few, at LIMIT 5",
           only_the_pair);
}

SQL_TEST("8", 0, a_page_begins_at_the_pair_where_the_last_one_ended) {
    with_and_without_statistics(client, check_pages);
}

/* ---- OR -------------------------------------------------------------------------------------- */

static void check_arms(struct client *client) {
    expect(client, "SELECT * FROM t WHERE id = 5 OR s = 'n7'", "Append (actual rows=2 ");
    expect(client, "SELECT * FROM t WHERE id = 7 OR s = 'n7' OR many = 3",
           "Append (actual rows=2 ");
    expect(client, "SELECT * FROM t WHERE id = 5 OR s = 'n7' ORDER BY at LIMIT 9", "Append");
    expect(client, "SELECT * FROM t WHERE id = 5 OR plain = 7", "Seq Scan");
    expect(client, "SELECT * FROM t WHERE id = 5 OR (s = 'n7' AND random() < 0.5)", "Seq Scan");
    expect(client, "UPDATE t SET plain = 0 WHERE id = 5 OR s = 'n7'", "Append");
}

SQL_TEST("8", 0, each_arm_of_an_or_is_read_by_its_own_index) {
    with_and_without_statistics(client, check_arms);
}
