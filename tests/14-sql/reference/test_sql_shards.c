/* test_sql_shards.c - a table with hash shards answers as its twin without them does, and storage
 * parameters are checked and shown. Where the shards end up is a matter for tests/database/sim. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "session_fixture.h"
#include "sql_placement.h"

/* Each statement runs on plain.t and on sharded.t. */
static void expect_alike(struct client *client, const char *const *statements, size_t count) {
    for (size_t i = 0; i < count; i++) {
        run(client, "SET search_path = plain");
        char *expected = mem_strdup(run(client, statements[i]));
        if (strstr(expected, "ERROR") && !strstr(expected, "2350")) fail_msg("%s", expected);
        run(client, "SET search_path = sharded");
        if (strcmp(expected, run(client, statements[i])) != 0)
            fail_msg("another answer with shards: %s", statements[i]);
        mem_free(expected);
    }
}

#define EXPECT_ALIKE(client, ...)                                                                  \
    expect_alike((client), (const char *const[]){__VA_ARGS__},                                     \
                 sizeof((const char *const[]){__VA_ARGS__}) / sizeof(const char *))

/* With more rows in each shard than a page has. */
static void make_twins(struct client *client) {
    run(client, "CREATE SCHEMA plain; CREATE SCHEMA sharded;"
                "CREATE TABLE plain.t (a int, b text, v int, PRIMARY KEY (a, b));"
                "CREATE TABLE sharded.t (a int, b text, v int, PRIMARY KEY (a, b)) "
                "WITH (hash_shards = 3)");
    EXPECT_ALIKE(client,
                 "INSERT INTO t SELECT g / 4, 'b' || g % 4, g FROM generate_series(0, 1199) g");
}

SQL_TEST("1", 0, rows_of_all_shards_come_in_the_order_of_their_keys) {
    make_twins(client);
    EXPECT_ALIKE(client, "SELECT * FROM t ORDER BY a, b", "SELECT * FROM t ORDER BY a DESC, b DESC",
                 "SELECT * FROM t WHERE v % 7 = 0 ORDER BY a, b",
                 "SELECT * FROM t WHERE a > 17 AND a <= 280 ORDER BY a, b LIMIT 5 OFFSET 900",
                 "SELECT * FROM t WHERE a IN (3, 299, 8) AND b < 'b3' ORDER BY a DESC, b DESC",
                 "SELECT v FROM t WHERE a = 7 AND b IN ('b1', 'none', 'b2')",
                 ("BEGIN; DELETE FROM t WHERE a = 1; INSERT INTO t VALUES (1, 'new', 0);"
                  "SELECT * FROM t ORDER BY a, b LIMIT 9; SELECT count(*) FROM t; ROLLBACK"));
    assert_answer_has("Hash Shards: all 3", client, "EXPLAIN SELECT * FROM t WHERE a = 1");
    assert_null(strstr(run(client, "EXPLAIN SELECT * FROM t ORDER BY a LIMIT 1"), "Sort"));
}

SQL_TEST("1", 0, what_runs_where_the_rows_are_runs_in_every_shard) {
    make_twins(client);
    EXPECT_ALIKE(client, "SELECT count(*), min(a), max(a), sum(v) FROM t",
                 "SELECT b, count(*), sum(v) FROM t WHERE a >= 100 GROUP BY b ORDER BY b",
                 "SELECT sum(v) FROM t WHERE a IN (5, 6)",
                 "SELECT * FROM t ORDER BY v % 100, v LIMIT 20");
    assert_answer_has("Gather", client, "EXPLAIN SELECT count(*) FROM t");
}

SQL_TEST("1", 0, the_gateway_takes_over_in_all_shards_when_one_is_too_much_for_its_range) {
    make_twins(client);
    assert_answer("count|sum|sum\n1188|719334|211158000\nSELECT 1\n", client,
                  "SELECT count(*), sum(v), sum(octet_length(repeat(repeat('x', 1000), "
                  "CASE WHEN v BETWEEN 600 AND 629 THEN 7000 ELSE 1 END))) FROM t WHERE a > 2");
}

static uint64_t commands_of(struct client *client, const char *sql) {
    struct metrics *metrics = sql_solo_metrics(client->fixture->solo);
    const struct counter *commands = metrics_counter(metrics, "cairn_store_commands_total", "");
    run(client, sql); /* now the table is in the cache */
    uint64_t before = commands->value;
    run(client, sql);
    return commands->value - before;
}

SQL_TEST("1", 0, a_whole_key_is_looked_for_in_one_shard_and_a_part_of_it_in_all) {
    make_twins(client);
    assert_int_equal(1, commands_of(client, "SELECT v FROM t WHERE a = 7 AND b = 'b1'"));
    assert_int_equal(3, commands_of(client, "SELECT v FROM t WHERE a = 7"));
}

SQL_TEST("1", 0, indexes_locks_and_references_find_a_row_in_its_shard) {
    make_twins(client);
    EXPECT_ALIKE(
        client, "CREATE UNIQUE INDEX ON t (v)", "SELECT count(*) FROM t WHERE v > 5",
        "UPDATE t SET a = a + 1000 WHERE v BETWEEN 10 AND 40", "INSERT INTO t VALUES (0, 'b1', -1)",
        "INSERT INTO t VALUES (-1, '', 77) ON CONFLICT (v) DO UPDATE SET b = 'met'",
        "INSERT INTO t VALUES (0, 'b2', -2) ON CONFLICT (a, b) DO UPDATE SET v = -3",
        "SELECT * FROM t ORDER BY a, b LIMIT 12 FOR UPDATE SKIP LOCKED",
        "CREATE TABLE c (a int, b text, FOREIGN KEY (a, b) REFERENCES t ON DELETE CASCADE)",
        "INSERT INTO c VALUES (50, 'b0'), (51, 'b1'), (52, 'b2')",
        "INSERT INTO c VALUES (50, 'none')", "DELETE FROM t WHERE a = 51", "ANALYZE",
        "SELECT v FROM c JOIN t USING (a, b) ORDER BY v", "SELECT * FROM t ORDER BY a, b");
}

SQL_TEST("1", 0, changes_of_a_table_reach_the_rows_of_every_shard_and_keep_the_shards) {
    make_twins(client);
    EXPECT_ALIKE(client, "ALTER TABLE t ADD w int GENERATED ALWAYS AS (2 * v) STORED UNIQUE",
                 "SELECT count(w), sum(w) FROM t", "ALTER TABLE t ALTER a TYPE numeric",
                 "SELECT v FROM t WHERE a = 20.0 AND b = 'b1'",
                 "ALTER TABLE t DROP CONSTRAINT t_pkey", "UPDATE t SET b = 'x' WHERE w = 10",
                 "ALTER TABLE t ADD PRIMARY KEY (v)", "SELECT * FROM t ORDER BY v", "TRUNCATE t",
                 "INSERT INTO t VALUES (1, 'one', 1)", "SELECT * FROM t");
    assert_answer_has("Hash Shards: all 3", client, "EXPLAIN SELECT * FROM t");
}

SQL_TEST("1", 0, a_table_that_has_rows_can_get_shards_and_lose_them) {
    static const char look[] = "SELECT count(*), sum(v), (SELECT v FROM t WHERE id = 4000) FROM t";
    fill_thousands(client);
    char *expected = mem_strdup(run(client, look));
    run(client, "ALTER TABLE t SET (hash_shards = 4)");
    assert_answer_has("Hash Shards: all 4", client, "EXPLAIN SELECT * FROM t");
    assert_answer(expected, client, look);
    run(client, "ALTER TABLE t RESET (hash_shards)");
    assert_null(strstr(run(client, "EXPLAIN SELECT * FROM t"), "Hash Shards"));
    assert_answer(expected, client, look);
    mem_free(expected);
}

SQL_TEST("1", 0, a_table_without_a_column_to_copy_keeps_its_rows_when_it_gets_shards) {
    run(client, "CREATE TABLE t (a int GENERATED ALWAYS AS (7) STORED);"
                "INSERT INTO t DEFAULT VALUES; INSERT INTO t DEFAULT VALUES");
    assert_answer("ALTER TABLE\n", client, "ALTER TABLE t SET (hash_shards = 2)");
    assert_answer("a\n7\n7\nSELECT 2\n", client, "SELECT * FROM t");
}

/* ---- storage parameters ---------------------------------------------------------------------- */

static void expect_options(struct client *client, const char *options) {
    char answer[96];
    snprintf(answer, sizeof(answer), "o\n%s\nSELECT 1\n", options);
    assert_answer(answer, client,
                  "SELECT coalesce(reloptions::text, 'none') o FROM pg_class WHERE relname = 't'");
}

SQL_TEST("1", 0, storage_parameters_are_shown_as_they_were_set) {
    run(client,
        "CREATE TABLE t WITH (replicas = '5', fillfactor = 70, hash_shards = 16) AS SELECT 1");
    expect_options(client, "{hash_shards=16,replicas=5}");
    run(client, "BEGIN; ALTER TABLE t SET (replicas = 7); ROLLBACK");
    run(client, "ALTER TABLE t RESET (hash_shards)");
    expect_options(client, "{replicas=5}");
    run(client, "ALTER TABLE t RESET (replicas)");
    expect_options(client, "none");
}

SQL_TEST("1", 0, bad_storage_parameters_are_refused_with_the_reason) {
    static const char *const cases[][2] = {
        {"replicas = 4", "replicas must be odd: 4 survive no more failures than 3"},
        {"replicas = 1", "replicas must be an integer from 3 to 9"},
        {"replicas = -5", "replicas must be an integer from 3 to 9"},
        {"replicas = 'many'", "replicas must be an integer from 3 to 9"},
        {"replicas = 3, replicas = 5", "has been given another value"},
        {"hash_shards = 65", "hash_shards must be an integer from 2 to 64"},
        {"hash_shards = '99999999999999999999'", "hash_shards must be an integer from 2 to 64"},
        {"user_catalog_table = off", "this storage parameter is not supported: there are "
                                     "hash_shards, leader_region and replicas"}};
    char sql[96];
    run(client, "CREATE TABLE t (a int)");
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        snprintf(sql, sizeof(sql), "ALTER TABLE t SET (%s)", cases[i][0]);
        assert_answer_has(cases[i][1], client, sql);
    }
    expect_options(client, "none");
}

/* Or a few lines of SQL would make more Raft groups than the nodes have memory for. */
SQL_TEST("1", 0, all_tables_together_cannot_ask_for_ranges_without_end) {
    char sql[96];
    for (int i = 0; i < SQL_PLACEMENT_RANGES_MAX / 64; i++) {
        snprintf(sql, sizeof(sql), "CREATE TABLE t%d (a int) WITH (hash_shards = 64)", i);
        assert_answer("CREATE TABLE\n", client, sql);
    }
    assert_fails("54000", client, "CREATE TABLE t (a int) WITH (hash_shards = 2)");
    assert_fails("54000", client, "CREATE TABLE t WITH (replicas = 5) AS SELECT 1");
    assert_answer("CREATE TABLE\n", client, "CREATE TABLE t (a int)");
    assert_fails("54000", client, "ALTER TABLE t SET (hash_shards = 2)");
    assert_answer("TRUNCATE TABLE\n", client, "TRUNCATE t0");
    assert_answer("ALTER TABLE\n", client, "ALTER TABLE t0 SET (hash_shards = 62)");
    assert_answer("ALTER TABLE\n", client, "ALTER TABLE t SET (hash_shards = 2)");
}
