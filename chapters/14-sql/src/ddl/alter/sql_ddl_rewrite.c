/* sql_ddl_rewrite.c - ALTER TABLE where the rows have other keys or other values afterwards: they
 * are copied to new storage, which holds any number of them (sql_load.h).
 *
 * Only the copy knows the new storage. The functions that it calls find the old rows through the
 * catalog, and cannot change them (sql_load_check_write). */
#include "row_codec.h"
#include "sql_acl.h"
#include "sql_bulk.h"
#include "sql_catalog_store.h"
#include "sql_ddl_alter.h"
#include "sql_entry_sort.h"
#include "sql_inner.h"
#include "sql_placement.h"
#include "sql_retention.h"
#include "sql_row_version.h"
#include "sql_tree.h"
#include "sql_walk.h"

enum status alter_save(struct alter *alter, const struct sql_table *changed) {
    struct ddl *ddl = alter->ddl;
    TRY(sql_catalog_change_object(ddl->catalog, &changed->object, alter->writers, ddl->error));
    return sql_catalog_view_read_id(ddl->catalog, changed->object.id, &alter->table, ddl->error);
}

/* For the copy: a table that can be read and written, whose rules hold or are checked later. */
static void make_bare(struct sql_table *table) {
    table->check_count = table->foreign_key_count = table->referrer_count = 0;
    table->trigger_count = table->object.use_count = 0;
    table->object.kind = AST_TABLE;
    table->query = NULL;
    table->unpopulated = false;
}

static bool has_column(const struct sql_table *table, uint32_t id) {
    for (uint32_t i = 0; i < table->column_count; i++) {
        if (table->columns[i].id == id) return true;
    }
    return false;
}

/* Copies the rows in the order of the new key, so that each portion of the load goes to one range
 * and one seek checks it for duplicates. Without room for the sort, it copies them as they are. */
static enum status copy_in_key_order(struct alter *alter, struct ast_select *rows,
                                     struct sql_inner *inner) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *table = alter->table;
    rows->order_by = ARENA_ARRAY(ddl->arena, struct ast_order, table->key_count);
    rows->order_count = table->key_count;
    for (uint32_t k = 0; k < table->key_count; k++)
        rows->order_by[k].value = tree_column(ddl->arena, table->columns[table->key[k]].name);
    /* Only portions move the snapshot forward, and the first one comes after the sort. */
    sql_retention_keep(ddl->context->server, ddl->context->txn);
    enum status status = sql_inner_run(ddl->context, inner, ddl->error);
    if (inner->rows > 0 || !sql_entry_sort_lacks_room(status, ddl->error)) return status;
    rows->order_count = 0;
    return sql_inner_run(ddl->context, inner, ddl->error);
}

/* How the rows get into the new storage. */
struct row_copy {
    struct ast_expr *const *values; /* as for alter_rewrite */
    const bool *regenerated;        /* as for alter_regenerate; may be NULL */
    bool sorts;
};

/* Do the rows remain the same rows, with the same values in the columns that they had? */
static bool keeps_ctids(const struct alter *alter, const struct sql_table *old,
                        const struct row_copy *copy) {
    const struct sql_table *table = alter->table;
    if (copy->values || table->key_count != old->key_count) return false;
    for (uint32_t k = 0; k < table->key_count; k++)
        if (table->columns[table->key[k]].id != old->columns[old->key[k]].id) return false;
    return sql_row_versions_enabled(alter->ddl->context->server->options.features);
}

/* Makes the hidden key and the version ordinary columns, so that they are copied too. Their names
 * are not valid UTF-8, and therefore differ from those of all other columns. */
static const struct sql_table *show_ctid_columns(struct arena *arena,
                                                 const struct sql_table *table) {
    struct sql_table *shown = sql_table_with_version(arena, table);
    for (uint32_t i = 0; i < shown->column_count; i++) {
        struct sql_table_column *column = SQL_EDIT(struct sql_table_column, shown->columns[i]);
        if (column->hidden) column->name = arena_printf(arena, "\xFF%s", column->name);
        column->hidden = false;
    }
    return shown;
}

/* Columns that are new, and those that are computed, take their defaults. */
static enum status copy_rows(struct alter *alter, const struct sql_table *old,
                             const struct row_copy *copy) {
    struct ddl *ddl = alter->ddl;
    const struct sql_table *table = alter->table;
    struct ast_expr *const *values = copy->values;
    if (keeps_ctids(alter, old, copy)) {
        table = show_ctid_columns(ddl->arena, table);
        old = show_ctid_columns(ddl->arena, old);
    }
    struct ast_select *rows = tree_select(ddl->arena, 1, table->object.name);
    struct ast_insert insert = {.relation = tree_table(0), .source = rows};
    struct ast_statement statement = {.kind = AST_INSERT, .insert = &insert};
    struct sql_inner inner = {.arena = ddl->arena,
                              .statement = &statement,
                              .tables = {table, old},
                              .checks_privileges = values != NULL};
    /* the caller owns a type, and has not chosen to run the table's code */
    if (copy->regenerated) {
        inner.role = sql_acl_owner(&table->object.acl);
        inner.restricted = true;
    }
    insert.columns.items = ARENA_ARRAY(ddl->arena, const char *, table->column_count);
    insert.columns.positions = ARENA_ARRAY(ddl->arena, int, table->column_count);
    rows->targets = ARENA_ARRAY(ddl->arena, struct ast_target, table->column_count);
    for (uint32_t i = 0; i < table->column_count; i++) {
        const struct sql_table_column *column = &table->columns[i];
        if (column->hidden || column->generation == AST_STORED || !has_column(old, column->id))
            continue;
        insert.columns.items[insert.columns.count++] = column->name;
        rows->targets[rows->target_count++].value =
            values && values[i] ? values[i] : tree_column(ddl->arena, column->name);
    }
    enum status status = copy->sorts ? copy_in_key_order(alter, rows, &inner)
                                     : sql_inner_run(ddl->context, &inner, ddl->error);
    return alter_say_of_old(ddl->error, status);
}

static enum status rewrite(struct alter *alter, const struct sql_table *after,
                           const struct row_copy *copy) {
    struct ddl *ddl = alter->ddl;
    struct sql_table old = *alter->table;
    struct sql_table changed = *after;
    struct sql_table_column *columns =
        arena_dup(ddl->arena, after->columns, after->column_count * sizeof *columns);
    old.index_count = 1;
    make_bare(&old);
    TRY(sql_catalog_new_storage_id(ddl->catalog, &changed.storage_id, ddl->error));
    TRY(sql_placement_forget_spread(ddl->catalog->txn, &changed, ddl->error));
    for (uint32_t i = 0; i < after->column_count; i++) /* generated values are kept */
        if (has_column(&old, columns[i].id) && !(copy->regenerated && copy->regenerated[i]))
            columns[i].generation = AST_DEFAULTED;
    struct sql_table bare = changed;
    bare.columns = columns;
    make_bare(&bare);
    const struct sql_table *visible;
    TRY(sql_catalog_view_read_id(ddl->catalog, after->object.id, &visible, ddl->error));
    TRY(alter_save(alter, &bare)); /* reading it back binds its expressions */
    TRY(sql_catalog_change_object(ddl->catalog, &visible->object, alter->writers, ddl->error));
    txn_savepoint_id since = txn_savepoint(ddl->catalog->txn);
    TRY(copy_rows(alter, &old, copy));
    TRY(alter_check_unchanged(ddl, after, since));
    TRY(sql_catalog_drop_storage(ddl->catalog, &old.object, ddl->error));
    return alter_save(alter, &changed);
}

enum status alter_rewrite(struct alter *alter, const struct sql_table *after,
                          struct ast_expr *const *values) {
    return rewrite(alter, after, &(struct row_copy){.values = values});
}

enum status alter_regenerate(struct alter *alter, const bool *regenerated) {
    return rewrite(alter, alter->table, &(struct row_copy){.regenerated = regenerated});
}

/* ---- primary keys ---------------------------------------------------------------------------- */

/* Compares the new keys of neighbouring rows. */
struct order_probe {
    const struct sql_index *index;
    struct buf key, previous;
    uint32_t descents;
};

static enum status count_descents(void *arg, const struct sql_batch *rows,
                                  struct sql_error *error) {
    struct order_probe *probe = arg;
    (void)error;
    for (uint32_t i = 0; i < rows->row_count; i++) {
        buf_swap(&probe->key, &probe->previous);
        buf_clear(&probe->key);
        for (uint32_t k = 0; k < probe->index->column_count; k++) {
            struct sql_datum value =
                sql_column_get(&rows->columns[probe->index->columns[k].column], i);
            row_key_put(&probe->key, &value);
        }
        probe->descents += slice_compare(buf_slice(&probe->key), buf_slice(&probe->previous)) < 0;
    }
    return STATUS_OK;
}

/* Rows often arrive nearly in the order of their future key, and a sort would only cost. The first
 * rows decide: in random order, every second key is below the one before it. */
static enum status needs_sort(struct alter *alter, const struct sql_index *index, bool *sorts) {
    struct sql_context *context = alter->ddl->context;
    struct sql_walk walk = {.table = alter->table};
    struct order_probe probe = {.index = index};
    enum status status =
        sql_walk_rows(&walk, context->txn, TXN_LOOSE, SQL_BULK_ROWS_MIN, alter->ddl->arena->budget,
                      count_descents, &probe, alter->ddl->error);
    *sorts = !walk.done && probe.descents > SQL_BULK_ROWS_MIN / 4;
    buf_deinit(&probe.key);
    buf_deinit(&probe.previous);
    sql_walk_deinit(&walk);
    return status;
}

enum status alter_add_key(struct alter *alter, const struct sql_index *index) {
    struct ddl *ddl = alter->ddl;
    struct sql_table changed = *alter->table;
    uint32_t *key = ARENA_ARRAY(ddl->arena, uint32_t, index->column_count);
    for (uint32_t i = 0; i < index->column_count; i++)
        key[i] = index->columns[i].column;
    changed.column_count--; /* the hidden key is the last */
    changed.key = key;
    changed.key_count = index->column_count;
    changed.key_name = index->name;
    struct sql_index primary = {.id = SQL_PRIMARY_INDEX_ID, .name = index->name};
    TRY(sql_catalog_name_index(ddl->catalog, &changed, &primary, ddl->error));
    bool sorts;
    TRY(needs_sort(alter, index, &sorts));
    return rewrite(alter, &changed, &(struct row_copy){.sorts = sorts});
}
