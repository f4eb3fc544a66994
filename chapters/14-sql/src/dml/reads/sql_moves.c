/* sql_moves.c - the marker of a table in which a primary key has changed. */
#include "sql_moves.h"

#include "row_codec.h"
#include "txn_marker.h"

enum { MARKER_INDEX_ID = 0 };

static bool has_same_key(const struct sql_table *table, const struct sql_datum *old_row,
                         const struct sql_datum *new_row) {
    for (uint32_t k = 0; k < table->key_count; k++)
        if (!sql_datum_identical(&old_row[table->key[k]], &new_row[table->key[k]])) return false;
    return true;
}

enum status sql_moves_note(struct sql_context *context, const struct sql_table *table,
                           const struct sql_datum *old_row, const struct sql_datum *new_row,
                           struct sql_error *error) {
    if (has_same_key(table, old_row, new_row)) return STATUS_OK;
    struct buf prefix = BUF_INIT;
    struct error lower;
    row_key_prefix(&prefix, sql_table_storage(table), MARKER_INDEX_ID);
    enum status status = txn_put_marker(context->txn, buf_slice(&prefix), &lower);
    buf_deinit(&prefix);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

enum status sql_moves_check(struct sql_moves *moves, struct sql_context *context,
                            const struct sql_table *table, struct sql_error *error) {
    if (context->retry.may_have_missed_row || !txn_has_locked_newer(context->txn)) return STATUS_OK;
    if (table->columns[table->key[0]].hidden) return STATUS_OK; /* such a key never changes */
    if (moves->table_id != table->object.id) moves->until = 0;
    moves->table_id = table->object.id;
    struct buf prefix = BUF_INIT;
    struct error lower;
    row_key_prefix(&prefix, sql_table_storage(table), MARKER_INDEX_ID);
    bool found = false;
    enum status status =
        txn_find_marker(context->txn, buf_slice(&prefix), &moves->until, &found, &lower);
    if (found) sql_retry_note(&context->retry, SQL_EVENT_ROW_MISSED);
    buf_deinit(&prefix);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

enum status sql_moves_verdict(const struct sql_context *context, struct sql_error *error) {
    if (!context->retry.may_have_missed_row) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "could not serialize access due to concurrent update");
    sql_error_detail(error, "The statement may have missed a row, and could not be restarted.");
    return STATUS_CONFLICT;
}
