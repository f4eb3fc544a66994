/* test_sql_row_writer.c - the row writer returns the failures of the layers below it. */
#include "sql_row_writer.h"

#include "harness.h"
#include "query_checks.h"
#include "sql_memory_catalog.h"
#include "sql_session_internal.h"

enum { COLUMN_ID, COLUMN_A, COLUMN_B, COLUMNS };

/* A writer in the client's open transaction, and a row for its table t (id, a, b). */
struct writer_fixture {
    struct sql_memory_catalog catalog;
    struct sql_row_writer writer;
    struct sql_datum row[COLUMNS];
    struct sql_error error;
};

static void open_writer(struct writer_fixture *f, struct client *client, const char *indexes,
                        bool may_check_at_commit) {
    *f = (struct writer_fixture){.row = {sql_datum_text(SQL_TEXT, SLICE_LITERAL("ada")),
                                         sql_datum_int(SQL_INT4, 1), sql_datum_int(SQL_INT4, 1)}};
    sql_memory_catalog_init(&f->catalog);
    const char *ddl = arena_printf(
        &f->catalog.arena, "CREATE TABLE t (id text PRIMARY KEY, a int, b int); %s", indexes);
    assert_ok(sql_memory_catalog_create(&f->catalog, slice_of_string(ddl), &f->error), NULL);
    query_succeeds(client, "BEGIN; SELECT 1");
    sql_row_writer_init(&f->writer, &f->catalog.arena, &client->session->context,
                        f->catalog.tables[0], may_check_at_commit);
}

static void close_writer(struct writer_fixture *f) {
    sql_row_writer_deinit(&f->writer);
    sql_memory_catalog_deinit(&f->catalog);
}

/* A queued entry fails only when it is flushed. */
static void expect_failed_write(struct client *client, uint32_t index, bool may_check_at_commit) {
    struct writer_fixture f;
    open_writer(&f, client, "CREATE INDEX i ON t (a)", may_check_at_commit);
    txn_rollback(f.writer.txn);
    enum status status = sql_row_writer_insert_entry(&f.writer, index, f.row, &f.error);
    if (status == STATUS_OK) status = sql_row_writer_flush(&f.writer, &f.error);
    if (status == STATUS_OK)
        fail_msg("the transaction has refused to write %s entry, but the insert returns STATUS_OK",
                 index == 0 ? "a unique" : "an ordinary");
    close_writer(&f);
}

SQL_TEST("index-entries.3", 0, an_insert_reports_an_ordinary_entry_that_cannot_be_written) {
    expect_failed_write(client, 1, true);
}

SQL_TEST("index-entries.3", 0, an_insert_reports_a_unique_entry_that_cannot_be_written) {
    expect_failed_write(client, 0, true);
}

/* In both tests the last index succeeds, so its status must not replace the failure. */
SQL_TEST("index-entries.4", 0, a_delete_reports_an_entry_that_cannot_be_computed) {
    struct writer_fixture f;
    open_writer(&f, client, "CREATE INDEX i ON t ((12 / a)); CREATE INDEX k ON t (b)", true);
    f.row[COLUMN_A] = sql_datum_int(SQL_INT4, 0);
    if (sql_row_writer_delete(&f.writer, f.row, &f.error) == STATUS_OK)
        fail_msg("sql_entry_make has failed for the second of three indexes, but the delete "
                 "returns STATUS_OK");
    assert_string_equal(SQLSTATE_DIVISION_BY_ZERO, f.error.sqlstate);
    close_writer(&f);
}

SQL_TEST("index-entries.4", 0, a_delete_reports_an_entry_that_cannot_be_removed) {
    struct writer_fixture f;
    open_writer(&f, client, "CREATE UNIQUE INDEX i ON t (a)", true);
    const char *too_long = arena_printf(&f.catalog.arena, "%*s", TXN_MAX_KEY_BYTES, "ada");
    f.row[COLUMN_ID] = sql_datum_text(SQL_TEXT, slice_of_string(too_long));
    if (sql_row_writer_delete(&f.writer, f.row, &f.error) == STATUS_OK)
        fail_msg("remove_entry must fail for the first of two indexes, but the delete returns "
                 "STATUS_OK");
    close_writer(&f);
}
