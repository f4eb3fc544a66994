/* test_sql_schema.c - what tables demand of their rows, and sequences, with several sessions at
 * work. What one session sees is compared with PostgreSQL's answers in tests/database/sql. */
#include <stdio.h>

#include "harness.h"
#include "session_fixture.h"

/* ---- sequences ------------------------------------------------------------------------------- */

SQL_TEST("1", 0, nextval_does_not_wait_for_a_transaction_that_has_used_the_sequence) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE SEQUENCE s");
    run(client, "BEGIN");
    assert_answer("nextval\n1\nSELECT 1\n", client, "SELECT nextval('s')");
    assert_answer("nextval\n2\nSELECT 1\n", &other, "SELECT nextval('s')");
    run(client, "ROLLBACK");
    assert_answer("nextval\n3\nSELECT 1\n", client, "SELECT nextval('s')");
    assert_answer("currval\n2\nSELECT 1\n", &other, "SELECT currval('s')");
    client_close(&other);
}

SQL_TEST("1", 0, what_a_transaction_does_to_a_sequence_is_undone_with_it) {
    run(client, "CREATE SEQUENCE s START 5");
    run(client, "SELECT nextval('s')");
    assert_answer("BEGIN\nALTER SEQUENCE\nnextval\n5\nSELECT 1\nROLLBACK\n", client,
                  "BEGIN; ALTER SEQUENCE s RESTART; SELECT nextval('s'); ROLLBACK");
    assert_answer("nextval\n6\nSELECT 1\n", client, "SELECT nextval('s')");
}

SQL_TEST("1", 0, values_that_a_session_keeps_are_nobody_elses) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE SEQUENCE s CACHE 3");
    assert_answer("nextval\n1\nSELECT 1\n", client, "SELECT nextval('s')");
    assert_answer("nextval\n4\nSELECT 1\n", &other, "SELECT nextval('s')");
    assert_answer("nextval\n2\nSELECT 1\n", client, "SELECT nextval('s')");
    client_close(&other);
}

SQL_TEST("1", 0, a_restart_discards_the_values_that_other_sessions_keep) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE SEQUENCE s CACHE 3");
    assert_answer("nextval\n1\nSELECT 1\n", client, "SELECT nextval('s')");
    run(&other, "ALTER SEQUENCE s RESTART");
    assert_answer("nextval\n1\nSELECT 1\n", &other, "SELECT nextval('s')");
    assert_answer("nextval\n4\nSELECT 1\n", client, "SELECT nextval('s')");
    client_close(&other);
}

enum { INSERTERS = 8, ROUNDS = 20, ROWS_A_ROUND = 3 };

struct inserter {
    struct fixture *fixture;
};

static void insert_rows(void *arg) {
    const struct inserter *inserter = arg;
    struct client client;
    client_open(&client, inserter->fixture);
    for (int i = 0; i < ROUNDS; i++)
        assert_answer("INSERT 0 3\n", &client, "INSERT INTO t (v) VALUES (1), (2), (3)");
    client_close(&client);
}

static void create_serial(void *arg) {
    const struct inserter *inserter = arg;
    struct client client;
    client_open(&client, inserter->fixture);
    run(&client, "CREATE TABLE t (id serial PRIMARY KEY, v int)");
    client_close(&client);
}

static void count_rows(void *arg) {
    const struct inserter *inserter = arg;
    struct client client;
    char expected[64];
    int rows = INSERTERS * ROUNDS * ROWS_A_ROUND;
    client_open(&client, inserter->fixture);
    snprintf(expected, sizeof expected, "min|max|count\n1|%d|%d\nSELECT 1\n", rows, rows);
    assert_answer(expected, &client, "SELECT min(id), max(id), count(*) FROM t");
    client_close(&client);
}

/* The key would refuse a value that was given out twice. */
TEST("1", 0, many_sessions_get_each_value_once) {
    struct fixture fixture;
    struct inserter inserter = {&fixture};
    fixture_start(&fixture);
    fixture_spawn(&fixture, create_serial, &inserter);
    fixture_run(&fixture);
    for (int i = 0; i < INSERTERS; i++)
        fixture_spawn(&fixture, insert_rows, &inserter);
    fixture_run(&fixture);
    fixture_spawn(&fixture, count_rows, &inserter);
    fixture_run(&fixture);
    fixture_stop(&fixture);
}

/* ---- foreign keys ---------------------------------------------------------------------------- */

/* Without the locks, whoever commits last has read what is no longer true. */
static void insert_beside_delete(struct client *client, const char *begin) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE p (id int PRIMARY KEY); CREATE TABLE c (p int REFERENCES p)");
    run(client, "INSERT INTO p VALUES (1), (2)");
    run(client, begin);
    assert_answer("INSERT 0 1\n", client, "INSERT INTO c VALUES (1)");
    client_lose_locks(client);
    assert_answer("DELETE 1\n", &other, "DELETE FROM p WHERE id = 1");
    assert_fails("40001", client, "COMMIT");
    assert_fails("23503", client, "INSERT INTO c VALUES (1)");
    run(client, begin);
    assert_answer("DELETE 1\n", client, "DELETE FROM p WHERE id = 2");
    client_lose_locks(client);
    assert_answer("INSERT 0 1\n", &other, "INSERT INTO c VALUES (2)");
    assert_fails("40001", client, "COMMIT");
    assert_fails("23503", client, "DELETE FROM p WHERE id = 2");
    client_close(&other);
}

SQL_TEST("2", 0, a_parent_is_not_deleted_while_a_child_is_inserted) {
    insert_beside_delete(client, "BEGIN");
}

SQL_TEST("2", 0, nor_is_it_at_read_committed) {
    insert_beside_delete(client, "BEGIN ISOLATION LEVEL READ COMMITTED");
}

SQL_TEST("2", 0, a_long_chain_of_cascades_needs_no_stack) {
    struct buf script = BUF_INIT;
    run(client, "CREATE TABLE s (id int PRIMARY KEY, up int REFERENCES s ON DELETE CASCADE)");
    buf_append_string(&script, "INSERT INTO s VALUES (0, NULL)");
    for (int i = 1; i < 300; i++)
        buf_printf(&script, ", (%d, %d)", i, i - 1);
    buf_append_byte(&script, 0);
    assert_answer("INSERT 0 300\n", client, (const char *)script.data);
    assert_answer("DELETE 1\n", client, "DELETE FROM s WHERE id = 0");
    assert_answer("count\n0\nSELECT 1\n", client, "SELECT count(*) FROM s");
    buf_deinit(&script);
}

/* ---- ALTER TABLE ----------------------------------------------------------------------------- */

SQL_TEST("3", 0, who_planned_with_the_old_columns_plans_anew) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
    assert_answer("id\n1\nSELECT 1\n", &other, "SELECT * FROM t");
    run(client, "ALTER TABLE t ADD v int DEFAULT 7 CHECK (v > 0)");
    assert_answer("id|v\n1|7\nSELECT 1\n", &other, "SELECT * FROM t");
    run(client, "ALTER TABLE t ADD CONSTRAINT odd CHECK (id % 2 = 1)");
    assert_fails("23514", &other, "INSERT INTO t VALUES (2)");
    client_close(&other);
}

/* ---- what is left out ------------------------------------------------------------------------ */

SQL_TEST("4", 0, what_postgresql_would_do_and_we_cannot_is_refused_by_name) {
    static const char *const statements[] = {
        "INSERT INTO v VALUES (1)",
        "REINDEX SYSTEM cairn",
        "ALTER TABLE t REPLICA IDENTITY FULL",
        "ALTER SCHEMA public RENAME TO r",
        "SET array_nulls = off",
        "SELECT * FROM json_populate_record(1, '{}')",
        "SELECT a FROM t GROUP BY DISTINCT a",
        "SELECT a FROM t TABLESAMPLE system (1)",
        "CREATE TYPE pair AS (a int, b int)",
        "CREATE TABLE k (o oid CHECK (o <> 'int'::regtype))",
    };
    (void)run(client, "CREATE TABLE t (a int, b int); CREATE VIEW v AS SELECT * FROM t");
    for (size_t i = 0; i < sizeof(statements) / sizeof(statements[0]); i++)
        assert_fails("0A000", client, statements[i]);
}

SQL_TEST("4", 0, a_refusal_names_what_is_left_out) {
    static const struct {
        const char *statement, *named;
    } cases[] = {
        {"SELECT * FROM pg_catalog.pg_stats", "view pg_stats"},
        {"SELECT to_number('12', '9V9')", "\"V\""},
        {"EXPLAIN (FORMAT YAML) SELECT 1", "other than TEXT or JSON"},
        {"WITH RECURSIVE u AS (TABLE t), t AS (SELECT 1) TABLE u",
         "a later query of WITH RECURSIVE"},
        {"CREATE INDEX ON t ((at AT TIME ZONE 'Europe/Berlin'))", "AT TIME ZONE"},
        {"ALTER TABLE t ALTER a SET COMPRESSION pglz", "SET COMPRESSION"},
        {"ALTER INDEX t_pkey SET TABLESPACE x", "ALTER INDEX ... SET"},
        {"CREATE TABLE u (a int REFERENCES t MATCH FULL)", "MATCH FULL"},
        {"CREATE INDEX ON t (a) TABLESPACE x", "TABLESPACE"},
        {"UPDATE t SET b[1] = 1", "a part of a column"},
        {"SELECT (SELECT mode() WITHIN GROUP (ORDER BY b)) FROM t", "of an outer query"},
        {"SELECT (SELECT jsonb_each('{}'))", "the row that a function returns"},
        {"SELECT inet_client_addr()", "inet_client_addr"},
        {"SELECT a FROM t ORDER BY a USING OPERATOR(pg_catalog.>)", "ORDER BY USING OPERATOR"},
        {"SELECT * FROM t JOIN v USING (a) AS j", "an alias for JOIN USING"},
        {"SELECT max((a, b)) FROM t", "row expressions"},
        {"SELECT U&\"a\" FROM t", "U&"},
    };
    (void)run(client, "CREATE TABLE t (a int PRIMARY KEY, b int, at timestamptz);"
                      "CREATE VIEW v AS SELECT * FROM t; INSERT INTO t VALUES (1)");
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        assert_fails("0A000", client, cases[i].statement);
        assert_answer_has(cases[i].named, client, cases[i].statement);
    }
}

SQL_TEST("4", 0, children_are_not_gathered_under_one_key_when_their_parents_move_up) {
    (void)run(client, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1), (2);"
                      "CREATE TABLE c (id int REFERENCES p ON UPDATE CASCADE);"
                      "INSERT INTO c VALUES (1), (2)");
    assert_fails("0A000", client, "UPDATE p SET id = id + 1");
    assert_answer("UPDATE 2\n", client, "UPDATE p SET id = id - 1");
}

SQL_TEST("4", 0, cascade_drops_a_foreign_key_with_the_oldest_index_that_serves_it) {
    (void)run(
        client,
        "CREATE TABLE p (id int CONSTRAINT k UNIQUE); CREATE TABLE c (id int REFERENCES p (id))");
    (void)run(client, "CREATE UNIQUE INDEX i ON p (id)");
    (void)run(client, "CREATE UNIQUE INDEX j ON p (id)");
    assert_answer("DROP INDEX\n", client, "DROP INDEX j CASCADE");
    assert_fails("23503", client, "INSERT INTO c VALUES (1)");
    assert_answer_has("ALTER TABLE\n", client, "ALTER TABLE p DROP CONSTRAINT k CASCADE");
    assert_answer("INSERT 0 1\n", client, "INSERT INTO c VALUES (1)");
}

/* ---- temporary tables ------------------------------------------------------------------------ */

SQL_TEST("4", 0, a_temporary_table_is_its_sessions_and_goes_with_it) {
    struct client other;
    client_open(&other, client->fixture);
    assert_answer("CREATE TABLE\n", &other, "CREATE TEMP TABLE t (a int)");
    assert_answer("INSERT 0 1\n", &other, "INSERT INTO t VALUES (1)");
    assert_fails("42P01", client, "SELECT * FROM t");
    assert_non_null(strstr(run(client, "SHOW TABLES"), "|t\n"));
    client_close(&other);
    while (strstr(run(client, "SHOW TABLES"), "|t\n") != NULL) /* the test's limit ends it */
        assert_status(STATUS_OK, co_sleep(client->fixture->env, NS_PER_MS));
}

SQL_TEST("4", 0, a_default_is_dropped_with_its_temporary_sequence) {
    struct client other;
    client_open(&other, client->fixture);
    assert_answer("CREATE SEQUENCE\n", &other, "CREATE TEMP SEQUENCE s");
    assert_answer("CREATE TABLE\n", &other, "CREATE TEMP TABLE p (a int PRIMARY KEY)");
    assert_answer("CREATE TABLE\n", &other, "CREATE TEMP TABLE c (a int REFERENCES p)");
    assert_answer("CREATE TABLE\n", &other, "CREATE TABLE kept (a int DEFAULT nextval('s'))");
    assert_answer("INSERT 0 1\n", &other, "INSERT INTO kept DEFAULT VALUES");
    assert_fails("42P01", client, "SELECT nextval('s')");
    client_close(&other);
    while (strstr(run(client, "SHOW TABLES"), "|c\n") != NULL) /* bounded by the test's limit */
        assert_status(STATUS_OK, co_sleep(client->fixture->env, NS_PER_MS));

    assert_answer("INSERT 0 1\n", client, "INSERT INTO kept DEFAULT VALUES");
    assert_answer("DELETE 1\n", client, "DELETE FROM kept WHERE a IS NULL");
    assert_answer("DELETE 1\n", client, "DELETE FROM kept WHERE a = 1");
}
