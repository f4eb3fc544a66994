/* sql_ddl_on_commit.c - see sql_ddl_on_commit.h. */
#include "sql_ddl_on_commit.h"

#include "codec.h"
#include "mem.h"
#include "sql_ddl_global.h"

static struct sql_on_commit_table *find(const struct sql_on_commit *list, uint64_t table_id) {
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].id == table_id) return &list->items[i];
    }
    return NULL;
}

enum status ddl_set_on_commit(struct ddl *ddl, const struct sql_table *table,
                              enum ast_on_commit action) {
    struct sql_on_commit *list = &ddl->context->on_commit;
    if (action != AST_ON_COMMIT_DEFAULT && !ddl_is_temporary(&table->object))
        return sql_error_set(ddl->error, SQLSTATE_INVALID_TABLE_DEFINITION,
                             "ON COMMIT can only be used on temporary tables");
    if (action != AST_DELETE_ROWS && action != AST_DROP_TABLE) return STATUS_OK;
    MEM_GROW(list->items, list->count, list->capacity);
    list->items[list->count++] =
        (struct sql_on_commit_table){.id = table->object.id, .action = action, .created = true};
    return STATUS_OK;
}

void sql_on_commit_note_write(struct sql_context *context, uint64_t table_id) {
    struct sql_on_commit_table *item = find(&context->on_commit, table_id);
    if (item) item->written = true;
}

/* Rows that refer to the deleted ones must go too. */
static enum status check_referrers(struct ddl *ddl, const struct sql_table *table) {
    for (uint32_t i = 0; i < table->referrer_count; i++) {
        const struct sql_on_commit_table *item =
            find(&ddl->context->on_commit, table->referrers[i]);
        const struct sql_table *child;
        if (item && item->action == AST_DELETE_ROWS) continue;
        TRY(sql_catalog_view_read_id(ddl->catalog, table->referrers[i], &child, ddl->error));
        (void)sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "unsupported ON COMMIT and foreign key combination");
        sql_error_detail(ddl->error,
                         "Table \"%s\" references \"%s\", but they do not have the same ON COMMIT "
                         "setting.",
                         child->object.name, table->object.name);
        return STATUS_UNSUPPORTED;
    }
    return STATUS_OK;
}

/* The table was empty when the transaction began. A bulk load fills storage of its own. */
static bool may_have_rows(const struct txn *txn, const struct sql_table *table) {
    uint8_t start[sizeof(uint64_t)], end[sizeof(uint64_t)];
    store_u64be(start, sql_table_storage(table));
    store_u64be(end, sql_table_storage(table) + 1);
    return txn_owns(txn, slice_of(start, sizeof(start)), NULL) ||
           txn_has_written(txn, slice_of(start, sizeof(start)), slice_of(end, sizeof(end)));
}

static enum status act(struct ddl *ddl, struct sql_on_commit_table *item,
                       struct sql_catalog_ids *doomed) {
    const struct sql_table *table;
    enum status status = sql_catalog_view_read_id(ddl->catalog, item->id, &table, ddl->error);
    item->dropped = status == STATUS_NOT_FOUND || item->action == AST_DROP_TABLE;
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    if (item->action == AST_DROP_TABLE) {
        doomed->items[doomed->count++] = item->id;
        return STATUS_OK;
    }
    TRY(check_referrers(ddl, table));
    if (!may_have_rows(ddl->catalog->txn, table)) return STATUS_OK;
    return sql_catalog_new_storage(ddl->catalog, table, ddl->error);
}

static enum status act_on_all(struct ddl *ddl) {
    struct sql_on_commit *list = &ddl->context->on_commit;
    struct sql_catalog_ids doomed = {.items = ARENA_ARRAY(ddl->arena, uint64_t, list->count)};
    bool changed = ddl->catalog->changed;
    for (size_t i = 0; i < list->count; i++) {
        if (changed || list->items[i].written) TRY(act(ddl, &list->items[i], &doomed));
    }
    return doomed.count > 0 ? ddl_drop_quietly(ddl, doomed) : STATUS_OK;
}

enum status sql_on_commit_run(struct sql_context *context, struct sql_error *error) {
    if (context->on_commit.count == 0) return STATUS_OK;
    struct sql_catalog_pins pins = {0}, *outer = context->catalog.pins;
    struct arena arena;
    struct ddl ddl = {
        .context = context, .catalog = &context->catalog, .arena = &arena, .error = error};
    arena_init_from(&arena, &context->memory);
    context->catalog.pins = &pins;
    enum status status = act_on_all(&ddl);
    context->catalog.pins = outer;
    sql_catalog_pins_release(&pins);
    arena_deinit(&arena);
    return status;
}

void sql_on_commit_end(struct sql_context *context, bool committed) {
    struct sql_on_commit *list = &context->on_commit;
    size_t kept = 0;
    for (size_t i = 0; i < list->count; i++) {
        struct sql_on_commit_table item = list->items[i];
        if (committed ? item.dropped : item.created) continue;
        list->items[kept++] = (struct sql_on_commit_table){.id = item.id, .action = item.action};
    }
    list->count = kept;
}
