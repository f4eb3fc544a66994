/* test_sql_migration.c - VALIDATE CONSTRAINT and REINDEX beside other sessions. The scripts in
 * tests/database/sql compare their results with PostgreSQL. */
#include "harness.h"
#include "query_checks.h"
#include "row_codec.h"
#include "sql_catalog_store.h"
#include "sql_session_internal.h"

static void create_table(struct client *client) {
    query_succeeds(client, "CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE, w int)");
    query_succeeds(client, "INSERT INTO t SELECT g, g, g % 2 FROM generate_series(1, 2000) g");
    query_succeeds(client, "CREATE INDEX by_w ON t (w)");
}

/* ---- VALIDATE CONSTRAINT --------------------------------------------------------------------- */

SQL_TEST("8", 0, validation_does_not_conflict_with_writers) {
    struct client writer;
    client_open(&writer, client->fixture);
    create_table(client);
    query_succeeds(client, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (0), (1)");
    query_succeeds(client, "ALTER TABLE t ADD CONSTRAINT c CHECK (w >= 0) NOT VALID, "
                           "ADD CONSTRAINT k FOREIGN KEY (w) REFERENCES p NOT VALID");
    query_succeeds(client, "BEGIN; ALTER TABLE t VALIDATE CONSTRAINT c");
    query_succeeds(client, "ALTER TABLE t VALIDATE CONSTRAINT k");
    query_succeeds(&writer, "INSERT INTO p VALUES (2); UPDATE t SET w = 2 WHERE id = 5");
    query_fails(&writer, "UPDATE t SET w = -1 WHERE id = 6", "23514");
    query_fails(&writer, "DELETE FROM p WHERE id = 2", "23503");
    query_succeeds(client, "COMMIT");
    query_returns(&writer, "SELECT count(*) FROM pg_constraint WHERE NOT convalidated", "0");
    client_close(&writer);
}

static void validate_own_constraint(struct client *client, const char *add) {
    struct client writer;
    client_open(&writer, client->fixture);
    query_succeeds(client, "BEGIN ISOLATION LEVEL READ COMMITTED");
    query_succeeds(client, add);
    query_succeeds(client, "ALTER TABLE t VALIDATE CONSTRAINT c");
    query_succeeds(&writer, "SET lock_timeout = 1");
    query_fails(&writer, "INSERT INTO t VALUES (0, 0, -1)", "55P03");
    query_succeeds(client, "ROLLBACK");
    client_close(&writer);
}

SQL_TEST("8", 0, validation_keeps_out_writers_who_cannot_know_the_constraint) {
    create_table(client);
    validate_own_constraint(client, "ALTER TABLE t ADD CONSTRAINT c CHECK (w >= 0) NOT VALID");
    query_succeeds(client, "ALTER TABLE t ADD CONSTRAINT c CHECK (w < 9) NOT VALID");
    validate_own_constraint(
        client, "ALTER TABLE t DROP CONSTRAINT c, ADD CONSTRAINT c CHECK (w >= 0) NOT VALID");
    query_succeeds(client, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (0), (1)");
    validate_own_constraint(client, "ALTER TABLE t DROP CONSTRAINT c, "
                                    "ADD CONSTRAINT c FOREIGN KEY (w) REFERENCES p NOT VALID");
}

/* ---- REINDEX --------------------------------------------------------------------------------- */

/* Deletes the first entry of the index on v, that of the smallest value. */
static void damage_index(struct client *client) {
    struct sql_context *context = &client->session->context;
    struct sql_catalog_pins pins = {0};
    struct buf start = BUF_INIT, end = BUF_INIT;
    const struct sql_table *table;
    const struct txn_row *rows;
    struct sql_error error;
    struct error lower;
    size_t count;
    query_succeeds(client, "BEGIN; SELECT 1 FROM t WHERE id = 1");
    context->catalog.pins = &pins;
    const struct sql_object *found;
    assert_ok(sql_catalog_view_read(&context->catalog, NULL, "t", &found, &error), NULL);
    table = sql_object_table(found);
    context->catalog.pins = NULL;
    row_key_prefix(&start, sql_table_storage(table), table->indexes[1].id);
    row_key_prefix(&end, sql_table_storage(table), table->indexes[1].id + 1);
    struct txn_scan scan = {.start = buf_slice(&start), .end = buf_slice(&end), .limit = 1};
    struct txn_cursor *cursor = txn_scan_open(context->txn, &scan);
    assert_ok(txn_scan_next(cursor, &rows, &count, &lower), &lower);
    assert_ok(txn_delete(context->txn, rows[0].key, &lower), &lower);
    txn_scan_close(cursor);
    buf_deinit(&start);
    buf_deinit(&end);
    sql_catalog_pins_release(&pins);
    query_succeeds(client, "COMMIT");
    query_returns(client, "SELECT count(*) FROM t WHERE v = 1", "0");
}

SQL_TEST("8", 0, reindex_restores_a_lost_entry) {
    static const char *const scripts[] = {"REINDEX INDEX t_v_key", "BEGIN; REINDEX TABLE t; COMMIT",
                                          "REINDEX SCHEMA public"};
    query_succeeds(client, "CREATE TABLE first (a int UNIQUE)");
    create_table(client);
    for (size_t i = 0; i < ARRAY_LEN(scripts); i++) {
        damage_index(client);
        query_succeeds(client, scripts[i]);
        query_returns(client, "SELECT id FROM t WHERE v = 1", "1");
    }
}

SQL_TEST("8", 0, reindex_keeps_the_original_if_it_finds_a_duplicate) {
    create_table(client);
    damage_index(client);
    query_succeeds(client, "INSERT INTO t VALUES (0, 1, 0)");
    query_fails(client, "REINDEX TABLE t", "could not create unique index \"t_v_key\"");
    query_fails(client, "INSERT INTO t VALUES (-1, 2, 0)", "23505");
    query_succeeds(client, "ALTER TABLE t ADD x int");
}

struct rebuild {
    struct client client;
    bool done;
};

static void run_reindex(void *arg) {
    struct rebuild *rebuild = arg;
    query_succeeds(&rebuild->client, "REINDEX TABLE t");
    rebuild->done = true;
}

SQL_TEST("8", 0, others_write_during_reindex_and_see_each_index_once) {
    struct rebuild rebuild = {0};
    create_table(client);
    client_open(&rebuild.client, client->fixture);
    fixture_spawn(client->fixture, run_reindex, &rebuild);
    while (!strstr(run(client, "SHOW JOBS"), "REINDEX t|256|running")) {
        assert_false(rebuild.done);
        assert_status(STATUS_OK, co_yield());
    }
    query_fails(client, "SELECT 1; DROP INDEX by_w", "is being altered");
    query_returns(client, "SELECT count(*) FROM pg_indexes WHERE tablename = 't'", "3");
    query_succeeds(client, "UPDATE t SET v = -v, w = 7 WHERE id IN (1, 2000)");
    query_fails(client, "INSERT INTO t VALUES (0, 1999, 0)", "t_v_key");
    while (!rebuild.done)
        assert_status(STATUS_OK, co_yield());
    client_close(&rebuild.client);
    query_returns(client, "SELECT id FROM t WHERE v < 3 ORDER BY v", "2000 1 2");
    query_returns(client, "SELECT id FROM t WHERE w = 7 ORDER BY id", "1 2000");
}

SQL_TEST("8", 0, an_index_never_gets_the_oid_of_another_object) {
    query_succeeds(client, "CREATE TABLE t (a int PRIMARY KEY, b int UNIQUE, c int UNIQUE "
                           "CHECK (c > 0))");
    for (int i = 0; i < 260; i++) {
        query_succeeds(client, "BEGIN; REINDEX INDEX t_c_key; COMMIT");
        query_returns(client,
                      "SELECT count(DISTINCT oid) FROM pg_constraint "
                      "WHERE conrelid = 't'::regclass AND oid <> conrelid",
                      "4");
    }
}
