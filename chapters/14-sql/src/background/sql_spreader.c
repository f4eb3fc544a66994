/* sql_spreader.c - from a hot key to its table, and that table's new descriptor. */
#include "sql_spreader.h"

#include <inttypes.h>

#include "mem.h"
#include "sql_catalog_store.h"
#include "sql_context.h"
#include "sql_path.h"
#include "sql_placement.h"
#include "sql_shards.h"
#include "txn_locks.h"
#include "txn_rows.h"

/* Shorter than the delay of deadlock detection, so that no client becomes a victim. */
#define LOCK_TIMEOUT_NS (500 * NS_PER_MS)
#define RECENT_NS (60 * NS_PER_S)
/* A table that cannot be spread stays hot, and each attempt lists the catalog. */
#define PAUSE_NS (30 * NS_PER_S)
enum { RECENT_ROWS_MIN = 2000, SHARDS_PER_NODE = 2 };

struct sql_spreader {
    struct co *co; /* NULL: no attempt is running */
    uint64_t storage_id, not_before_ns;
    uint8_t shards;
};

/* The row ID of the n-th row from the end of an unsharded table. NOT_FOUND: there are fewer. */
static enum status read_from_end(struct txn *txn, const struct sql_table *table, uint64_t n,
                                 unsigned flags, int64_t *rowid, struct sql_error *error) {
    struct buf start = BUF_INIT, end = BUF_INIT;
    struct error lower;
    sql_index_span(table, SQL_PRIMARY_INDEX_ID, &start, &end);
    struct txn_scan scan = {buf_slice(&start), buf_slice(&end), .reverse = true, .limit = n,
                            .flags = flags};
    struct txn_rows rows = txn_rows_open(txn, scan);
    for (; txn_rows_next(&rows, &lower); n--)
        *rowid = sql_rowid_of_key(rows.row->key);
    enum status status = txn_rows_close(&rows);
    buf_deinit(&start);
    buf_deinit(&end);
    if (status != STATUS_OK) return sql_error_from(error, &lower);
    return n == 0 ? STATUS_OK : STATUS_NOT_FOUND;
}

static bool can_be_spread(const struct sql_table *table, uint64_t storage_id) {
    return table->object.kind == AST_TABLE && sql_table_storage(table) == storage_id &&
           table->columns[table->key[0]].hidden && sql_table_shards(table) == 0 &&
           sql_path_temporary_node(table->object.schema) == 0;
}

/* Invariant 3. NOT_FOUND: the storage is not that of such a table. */
static enum status find_table(struct sql_context *context, struct arena *arena,
                              const struct sql_table **out, struct sql_error *error) {
    struct sql_server *server = context->server;
    struct sql_catalog_objects tables;
    struct txn *txn = sql_transaction(context);
    TRY(sql_catalog_read_cluster(&context->catalog, arena, &tables, error));
    for (size_t i = 0; i < tables.count; i++) {
        int64_t rowid = 0;
        const struct sql_table *table = sql_object_relation(tables.items[i]);
        if (!table || !can_be_spread(table, server->spreader->storage_id)) continue;
        *out = table;
        TRY(read_from_end(txn, *out, RECENT_ROWS_MIN, TXN_LOOSE, &rowid, error));
        return rowid >= sql_rowid_before(server, RECENT_NS) ? STATUS_OK : STATUS_NOT_FOUND;
    }
    return STATUS_NOT_FOUND;
}

/* CONFLICT if the table has changed since it was found. */
static enum status spread(struct sql_context *context, const struct sql_table *found,
                          struct sql_error *error) {
    struct txn *txn = sql_transaction(context);
    const struct sql_table *table;
    context->catalog.database_id = found->object.database_id;
    TRY(sql_catalog_view_read_id(&context->catalog, found->object.id, &table, error));
    if (table->object.version != found->object.version) return STATUS_CONFLICT;
    TRY(sql_lock_for_change(context, table, AST_LOCK_EXCLUSIVE, false, error));
    struct sql_table changed = *table;
    TRY(read_from_end(txn, table, 1, TXN_KEEP, &changed.spread_from, error));
    changed.spread_from++;
    changed.spread_shards = context->server->spreader->shards;
    TRY(sql_catalog_change_table(&context->catalog, &changed, error));
    TRY(sql_placement_check(txn, &changed, error));
    return context->upcalls->transaction.commit(context, error);
}

static void attempt(void *arg) {
    struct sql_server *server = arg;
    struct env *env = server->options.env;
    struct sql_context *context = server->upcalls->node.open(server);
    struct sql_catalog_pins pins = {0};
    struct sql_error error = {0};
    struct arena arena = {0};
    const struct sql_table *table = NULL;
    context->lock_timeout_ns = LOCK_TIMEOUT_NS;
    enum status status = find_table(context, &arena, &table, &error);
    context->upcalls->transaction.rollback(context); /* the listing must not be validated */
    context->catalog.pins = &pins;
    if (status == STATUS_OK) status = spread(context, table, &error);
    if (status == STATUS_OK)
        log_info(env_log(env), "sql", "spread a table over hash shards table=%" PRIu64 " shards=%u",
                 table->object.id, server->spreader->shards);
    else if (table && status != STATUS_NOT_FOUND)
        log_info(env_log(env), "sql", "could not spread a table table=%" PRIu64 " sqlstate=%s",
                 table->object.id, error.sqlstate);
    (void)context->upcalls->node.close(context, STATUS_OK, &error);
    sql_catalog_pins_release(&pins);
    arena_deinit(&arena);
    server->spreader->not_before_ns = env_deadline_ns(env, PAUSE_NS);
}

void sql_spreader_note_hot_key(struct sql_server *server, struct slice key, size_t nodes) {
    const struct sql_server_options *options = &server->options;
    uint64_t storage_id;
    uint32_t index_id;
    if (key.len != SQL_ROWID_KEY_BYTES || !row_key_read_prefix(key, &storage_id, &index_id) ||
        index_id != SQL_PRIMARY_INDEX_ID)
        return;
    if (!server->spreader) server->spreader = TASKS_NEW(options->tasks, struct sql_spreader, NULL);
    struct sql_spreader *spreader = server->spreader;
    bool pauses = env_now_ns(options->env) < spreader->not_before_ns;
    if (spreader->co || (pauses && spreader->storage_id == storage_id)) return;
    size_t shards = SHARDS_PER_NODE * nodes;
    spreader->storage_id = storage_id;
    spreader->shards = (uint8_t)(shards < ROW_SHARD_MARKERS ? shards : ROW_SHARD_MARKERS);
    task_start(options->tasks, attempt, server, &spreader->co);
}
