/* feed_catalog.c - the details of a feed's hold are: TTL, scan pending, then (ID, label) pairs. */
#include "feed_catalog.h"

#include <inttypes.h>
#include <stdlib.h>

#include "codec.h"
#include "sql_access.h"
#include "sql_history.h"
#include "sql_holds.h"
#include "sql_lexer.h"
#include "sql_transaction.h"
#include "txn_history.h"

static enum status add_table(struct sql_catalog_view *view, const struct ast_relation *name,
                             struct arena *arena, struct feed_definition *feed,
                             struct sql_error *error) {
    const struct sql_table *table = NULL;
    enum status status = sql_catalog_view_read(view, name->schema, name->name, &table, error);
    if (status == STATUS_NOT_FOUND)
        return sql_error_set_at(error, name->position, SQLSTATE_UNDEFINED_TABLE,
                                "relation \"%s\" does not exist", name->name);
    TRY(status);
    if (table->kind != AST_TABLE)
        return sql_error_set_at(error, name->position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "\"%s\" is not a table", name->name);
    for (size_t i = 0; i < feed->table_count; i++)
        if (feed->tables[i].id == table->id) return STATUS_OK;
    feed->tables[feed->table_count++] =
        (struct feed_table){table->id, sql_quote_qualified(arena, table->schema, table->name)};
    return STATUS_OK;
}

static int compare_ids(const void *a, const void *b) {
    const struct feed_table *first = a, *second = b;
    return (first->id > second->id) - (first->id < second->id);
}

/* A driver may have opened the session's transaction long ago, so this uses a new one. It is
 * historical, which leaves the node's descriptor cache and cached plans alone. */
enum status feed_resolve_tables(struct sql_session *session, const struct ast_feed *statement,
                                struct arena *arena, struct feed_definition *out,
                                struct sql_error *error) {
    if (statement->table_count > FEED_TABLES_MAX)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a feed can have at most %d tables", FEED_TABLES_MAX);
    *out = (struct feed_definition){
        .tables = ARENA_ARRAY(arena, struct feed_table, statement->table_count)};
    TRY(sql_history_now(session, &out->progress.held, error));
    struct txn *txn =
        txn_begin_at(session->server->options.txns, &session->request, out->progress.held);
    struct sql_catalog_pins pins = {0};
    struct sql_catalog_view view = session->catalog;
    view.used = (struct sql_catalog_pins){0};
    view.pins = &pins;
    sql_catalog_view_begin(&view, txn);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < statement->table_count && status == STATUS_OK; i++)
        status = add_table(&view, &statement->tables[i], arena, out, error);
    sql_catalog_view_end(&view);
    sql_catalog_pins_release(&pins);
    txn_free(txn);
    qsort(out->tables, out->table_count, sizeof(*out->tables), compare_ids);
    return status == STATUS_OK ? feed_check_access(session, out, error) : status;
}

enum status feed_check_access(struct sql_session *session, const struct feed_definition *feed,
                              struct sql_error *error) {
    for (size_t i = 0; i < feed->table_count; i++)
        TRY(sql_access_check_read(session, feed->tables[i].id, feed->tables[i].label, error));
    return STATUS_OK;
}

const char *feed_hold_name(const struct sql_session *session, const char *name,
                           struct arena *arena) {
    return arena_printf(arena, SQL_FEED_HOLD_PREFIX "%s", session->catalog.database_id, name);
}

enum status feed_load(struct sql_session *session, const char *name, struct arena *arena,
                      struct feed_definition *out, struct sql_error *error) {
    struct sql_hold hold;
    struct error cause;
    *out = (struct feed_definition){0};
    enum status status = sql_hold_get(sql_transaction(session),
                                      feed_hold_name(session, name, arena), arena, &hold, &cause);
    if (status == STATUS_NOT_FOUND) {
        (void)sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "feed \"%s\" does not exist", name);
        return status;
    }
    if (status != STATUS_OK) return sql_error_from(error, &cause);
    struct reader reader = reader_of(hold.details);
    out->progress = (struct feed_progress){
        .held = hold.timestamp, .expiry = hold.expiry, .ttl = get_u64le(&reader)};
    out->progress.scan_pending = get_u8(&reader) != 0;
    do {
        ARENA_GROW(arena, out->tables, out->table_count);
        struct feed_table *table = &out->tables[out->table_count++];
        table->id = get_varint(&reader);
        table->label = arena_string(arena, get_bytes(&reader));
    } while (reader_ok(&reader) && reader.len > 0);
    if (reader_ok(&reader) && hold.timestamp != 0) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "feed \"%s\" is malformed", name);
}

enum status feed_store(struct sql_session *session, const char *name,
                       const struct feed_definition *feed, struct arena *arena,
                       struct sql_error *error) {
    struct buf details = BUF_INIT;
    put_u64le(&details, feed->progress.ttl);
    put_u8(&details, feed->progress.scan_pending);
    for (size_t i = 0; i < feed->table_count; i++) {
        put_varint(&details, feed->tables[i].id);
        put_bytes(&details, slice_of_string(feed->tables[i].label));
    }
    struct sql_hold hold = {.name = feed_hold_name(session, name, arena),
                            .timestamp = feed->progress.held,
                            .expiry = feed->progress.expiry,
                            .details = buf_slice(&details)};
    struct error cause;
    enum status status = sql_hold_put(sql_transaction(session), &hold, &cause);
    buf_deinit(&details);
    return status == STATUS_OK ? status : sql_error_from(error, &cause);
}
