/* feed_catalog.c - the details of a feed's hold are: TTL, scan pending, then (ID, label) pairs. */
#include "feed_catalog.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "codec.h"
#include "mvcc_timestamp.h"
#include "sql_access.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_store.h"
#include "sql_history.h"
#include "sql_holds.h"
#include "sql_lexer.h"
#include "txn_history.h"

static enum status add_table(struct sql_catalog_view *view, const struct ast_relation *name,
                             struct arena *arena, struct feed_definition *feed,
                             struct sql_error *error) {
    const struct sql_table *table;
    enum status status = sql_catalog_read_relation(view, name, false, &table, error);
    if (status == STATUS_INVALID) sql_error_locate(error, name->position);
    TRY(status);
    const struct sql_object *object = &table->object;
    if (object->kind != AST_TABLE)
        return sql_error_set_at(error, name->position, SQLSTATE_WRONG_OBJECT_TYPE,
                                "\"%s\" is not a table", name->name);
    for (size_t i = 0; i < feed->table_count; i++)
        if (feed->tables[i].id == object->id) return STATUS_OK;
    feed->tables[feed->table_count++] =
        (struct feed_table){object->id, sql_quote_qualified(arena, object->schema, object->name),
                            arena_strdup(arena, object->schema), arena_strdup(arena, object->name)};
    return STATUS_OK;
}

static int compare_ids(const void *a, const void *b) {
    const struct feed_table *first = a, *second = b;
    return (first->id > second->id) - (first->id < second->id);
}

/* A driver may have opened the session's transaction long ago, so this uses a new one. It is
 * historical, which leaves the node's descriptor cache and cached plans alone. */
enum status feed_resolve_tables(struct sql_context *context, const struct ast_feed *statement,
                                struct arena *arena, struct feed_definition *out,
                                struct sql_error *error) {
    if (statement->table_count > FEED_TABLES_MAX)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a feed can have at most %d tables", FEED_TABLES_MAX);
    *out = (struct feed_definition){
        .tables = ARENA_ARRAY(arena, struct feed_table, statement->table_count)};
    TRY(sql_history_now(context, &out->progress.held, error));
    struct txn *txn =
        txn_begin_at(context->server->options.txns, &context->request, out->progress.held);
    struct sql_catalog_pins pins = {0};
    struct sql_catalog_view view = context->catalog;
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
    return status == STATUS_OK ? feed_check_access(context, out, error) : status;
}

bool feed_table_is_renamed(const struct feed_table *wanted, const struct sql_table *table) {
    return wanted->name != NULL && (strcmp(wanted->schema, table->object.schema) != 0 ||
                                    strcmp(wanted->name, table->object.name) != 0);
}

/* A feed without a name looks its tables up whenever it resumes. If a name has passed to another
 * table, the consumer would apply the changes of one table to its copy of the other. */
static enum status check_name(const struct feed_table *wanted, const struct sql_table *table,
                              struct txn *txn, struct sql_error *error) {
    if (!feed_table_is_renamed(wanted, table)) return STATUS_OK;
    struct sql_catalog_view view = {.txn = txn, .database_id = table->object.database_id};
    struct sql_catalog_name other;
    enum status status = sql_catalog_read_name(&view, wanted->schema, wanted->name, &other, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    (void)sql_error_set(error, SQLSTATE_UNDEFINED_TABLE,
                        "table %s was replaced by another table of that name", wanted->label);
    sql_error_hint(error, "Start a new feed with an initial scan.");
    return STATUS_INVALID;
}

static enum status refuse_missing(const struct feed_table *table, const struct txn *txn,
                                  struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "table %s does not exist at %s",
                        table->label, mvcc_timestamp_format(txn_read_timestamp(txn)).text);
    sql_error_detail(error, "It was dropped, or it was created after the feed's cursor.");
    return STATUS_INVALID;
}

struct slice feed_descriptor_key(uint64_t table_id, struct arena *arena) {
    struct buf key = BUF_INIT;
    sql_catalog_descriptor_key(&key, table_id);
    struct slice copy = arena_dup_slice(arena, buf_slice(&key));
    buf_deinit(&key);
    return copy;
}

enum status feed_read_descriptors(const struct feed_definition *feed, struct txn *txn,
                                  struct arena *arena, struct sql_table **out,
                                  struct sql_error *error) {
    struct slice *keys = ARENA_ARRAY(arena, struct slice, feed->table_count);
    struct txn_value *values = ARENA_ARRAY(arena, struct txn_value, feed->table_count);
    struct sql_table *tables = *out = ARENA_ARRAY(arena, struct sql_table, feed->table_count);
    struct error cause;
    for (size_t i = 0; i < feed->table_count; i++)
        keys[i] = feed_descriptor_key(feed->tables[i].id, arena);
    if (txn_get_many(txn, keys, feed->table_count, TXN_LOOSE, arena, values, &cause) != STATUS_OK)
        return sql_error_from(error, &cause);
    for (size_t i = 0; i < feed->table_count; i++) {
        if (!values[i].found) return refuse_missing(&feed->tables[i], txn, error);
        TRY(sql_table_decode(values[i].value, arena, &tables[i], error));
        TRY(check_name(&feed->tables[i], &tables[i], txn, error));
    }
    return STATUS_OK;
}

enum status feed_check_access(struct sql_context *context, const struct feed_definition *feed,
                              struct sql_error *error) {
    for (size_t i = 0; i < feed->table_count; i++) {
        const char *label = feed->tables[i].label;
        char schema[SQL_NAME_MAX + 1]; /* a temporary one needs no quotes, and is never renamed */
        (void)snprintf(schema, sizeof schema, "%.*s", (int)strcspn(label, "."), label);
        TRY(sql_access_check_read(context, feed->tables[i].id, label, error));
        TRY(sql_access_check_session(context, &(struct sql_object){.schema = schema}, error));
    }
    return STATUS_OK;
}

static enum status check_access_at(struct sql_context *context, const struct feed_definition *feed,
                                   hlc_timestamp timestamp, struct sql_error *error) {
    sql_statement_go_on(context);
    for (size_t i = 0; i < feed->table_count; i++)
        TRY(sql_access_check_past(context, AST_TABLE, feed->tables[i].id, feed->tables[i].label,
                                  timestamp, error));
    return STATUS_OK;
}

/* Every change of a grant, an owner or a membership writes the version of the globals. */
enum status feed_check_past_access(struct sql_context *context, const struct feed_definition *feed,
                                   hlc_timestamp from, struct txn *txn, struct arena *arena,
                                   struct sql_error *error) {
    if (!sql_access_may_differ_at(context, from)) return STATUS_OK;
    TRY(check_access_at(context, feed, from, error));
    struct txn_changes changes = {.end = SQL_CATALOG_PREFIX(KEY_VERSION + 1),
                                  .after = from,
                                  .done = from == txn_read_timestamp(txn)};
    enum status status = STATUS_OK;
    buf_append_slice(&changes.start, SQL_CATALOG_PREFIX(KEY_VERSION));
    while (status == STATUS_OK && !changes.done) {
        const Cairn__KvChangesReply *page = NULL;
        struct error cause;
        txn_set_request(txn, &context->request);
        if (txn_changes_next(txn, &changes, arena, &page, &cause) != STATUS_OK)
            status = sql_error_from(error, &cause);
        for (size_t i = 0; status == STATUS_OK && i < page->n_changes; i++)
            status = check_access_at(context, feed, page->changes[i]->timestamp, error);
    }
    buf_deinit(&changes.start);
    return status;
}

const char *feed_hold_name(const struct sql_context *context, const char *name,
                           struct arena *arena) {
    return arena_printf(arena, SQL_FEED_HOLD_PREFIX "%s", context->catalog.database_id, name);
}

enum status feed_load(struct sql_context *context, const char *name, struct arena *arena,
                      struct feed_definition *out, struct sql_error *error) {
    struct sql_hold hold;
    struct error cause;
    *out = (struct feed_definition){0};
    enum status status = sql_hold_get(sql_transaction(context),
                                      feed_hold_name(context, name, arena), arena, &hold, &cause);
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
        *table = (struct feed_table){.id = get_varint(&reader)};
        table->label = arena_string(arena, get_bytes(&reader));
    } while (reader_ok(&reader) && reader.len > 0);
    if (reader_ok(&reader) && hold.timestamp != 0) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "feed \"%s\" is malformed", name);
}

enum status feed_store(struct sql_context *context, const char *name,
                       const struct feed_definition *feed, struct arena *arena,
                       struct sql_error *error) {
    struct buf details = BUF_INIT;
    put_u64le(&details, feed->progress.ttl);
    put_u8(&details, feed->progress.scan_pending);
    for (size_t i = 0; i < feed->table_count; i++) {
        put_varint(&details, feed->tables[i].id);
        put_bytes(&details, slice_of_string(feed->tables[i].label));
    }
    struct sql_hold hold = {.name = feed_hold_name(context, name, arena),
                            .timestamp = feed->progress.held,
                            .expiry = feed->progress.expiry,
                            .details = buf_slice(&details)};
    struct error cause;
    enum status status = sql_hold_put(sql_transaction(context), &hold, &cause);
    buf_deinit(&details);
    return status == STATUS_OK ? status : sql_error_from(error, &cause);
}
