/* sql_conflict.c - see sql_conflict.h. */
#include "sql_conflict.h"

#include "row_codec.h"
#include "sql_access.h"
#include "sql_catalog_store.h"
#include "sql_row_writer.h"
#include "sql_session_internal.h"

void sql_conflict_remember(struct sql_session *session) {
    buf_clear(&session->conflict_key);
    buf_append_slice(&session->conflict_key, txn_failed_key(session->context.txn));
}

/* Returns the ID of the key's table, or 0 if this node has no descriptor of it. */
static uint64_t print_conflict(const struct sql_context *context, struct slice key,
                               struct buf *out) {
    uint64_t storage_id;
    uint32_t index_id;
    if (!row_key_read_prefix(key, &storage_id, &index_id)) return 0;
    const struct sql_table *table = sql_catalog_cached_table(context->catalog.cache, storage_id);
    if (table == NULL) return 0;
    buf_append_string(out, "The conflict was on ");
    if (sql_print_entry_key(&context->clock, table, key, out)) buf_append_string(out, " of ");
    buf_printf(out, "table \"%s\".", table->object.name);
    return table->object.id;
}

void sql_conflict_describe(struct sql_session *session, struct sql_error *error) {
    struct sql_context *context = &session->context;
    if (strcmp(error->sqlstate, SQLSTATE_SERIALIZATION_FAILURE) != 0) return;
    if (error->cause != CAUSE_NONE || error->detail[0] != '\0') return;
    if (context->txn != NULL) sql_conflict_remember(session);
    struct buf detail = BUF_INIT;
    struct sql_error refusal = {0};
    uint64_t table_id = print_conflict(context, buf_slice(&session->conflict_key), &detail);
    if (table_id != 0 && sql_access_check_read(context, table_id, "", &refusal) == STATUS_OK)
        sql_error_detail(error, "%.*s", (int)detail.len, (const char *)detail.data);
    buf_deinit(&detail);
}
