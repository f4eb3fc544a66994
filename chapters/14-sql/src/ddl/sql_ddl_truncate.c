/* sql_ddl_truncate.c - TRUNCATE: the table gets other storage, and no row is looked at. */
#include "row_codec.h"
#include "sql_access.h"
#include "sql_binder.h"
#include "sql_catalog_internal.h"
#include "sql_catalog_store.h"
#include "sql_ddl_internal.h"
#include "sql_placement.h"
#include "sql_plugin.h"
#include "sql_sequences.h"
#include "sql_triggers.h"

struct truncation {
    struct ddl *ddl;
    const struct sql_table **tables;
    size_t count;
};

static bool is_listed(const struct truncation *truncation, uint64_t id) {
    for (size_t i = 0; i < truncation->count; i++) {
        if (truncation->tables[i]->object.id == id) return true;
    }
    return false;
}

static void add_table(struct truncation *truncation, const struct sql_table *table) {
    if (is_listed(truncation, table->object.id)) return;
    ARENA_GROW(truncation->ddl->arena, truncation->tables, truncation->count);
    truncation->tables[truncation->count++] = table;
}

/* Tables whose rows refer to these must be emptied with them. The list may grow. */
static enum status add_referrers(struct truncation *truncation, const struct sql_table *table,
                                 bool cascade) {
    struct ddl *ddl = truncation->ddl;
    for (uint32_t i = 0; i < table->referrer_count; i++) {
        const struct sql_table *child;
        if (is_listed(truncation, table->referrers[i])) continue;
        TRY(sql_catalog_view_read_id(ddl->catalog, table->referrers[i], &child, ddl->error));
        if (!cascade) {
            (void)sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "cannot truncate a table referenced in a foreign key constraint");
            sql_error_detail(ddl->error, "Table \"%s\" references \"%s\".", child->object.name,
                             table->object.name);
            sql_error_hint(ddl->error,
                           "Truncate table \"%s\" at the same time, or use TRUNCATE ... CASCADE.",
                           child->object.name);
            return STATUS_UNSUPPORTED;
        }
        ddl_notice(ddl, "00000", "truncate cascades to table \"%s\"", child->object.name);
        add_table(truncation, child);
    }
    return STATUS_OK;
}

/* A sequence lies outside the catalog, where a full disk accepts a small write only together with a
 * deletion. The key just below its row never has a value. */
static enum status use_reserve_for(struct ddl *ddl, const struct sql_table *sequence) {
    struct buf key = BUF_INIT;
    struct error lower;
    row_key_prefix(&key, sequence->object.id, SQL_PRIMARY_INDEX_ID);
    enum status status = txn_delete(ddl->catalog->txn, buf_slice(&key), &lower);
    buf_deinit(&key);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(ddl->error, &lower);
}

static enum status restart_sequences(struct truncation *truncation) {
    struct ddl *ddl = truncation->ddl;
    static const struct ast_sequence_options restart = {.restart = {.written = true, .none = true}};
    struct sql_catalog_objects all;
    /* Once the sequences are locked, a writer that calls nextval could not finish. */
    TRY(ddl->context->upcalls->lock.fenced_writers(ddl->context, ddl->error));
    struct sql_catalog_ids ids = {.items = ARENA_ARRAY(ddl->arena, uint64_t, truncation->count)};
    for (; ids.count < truncation->count; ids.count++)
        ids.items[ids.count] = truncation->tables[ids.count]->object.id;
    TRY(ddl_search_dependents(ddl, ids, &all));
    for (size_t i = 0; i < truncation->count; i++)
        TRY(ddl_watch(ddl, truncation->tables[i]->object.id));
    for (size_t i = 0; i < all.count; i++) {
        if (all.items[i]->kind != AST_SEQUENCE) continue;
        const struct sql_table *table = sql_object_table(all.items[i]);
        if (!is_listed(truncation, table->owner_id)) continue;
        if (!sql_roles_include(sql_roles_current(ddl->context), sql_acl_owner(&table->object.acl)))
            return sql_error_set(ddl->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                                 "must be owner of sequence %s", table->object.name);
        TRY(sql_sequence_alter(ddl->context, table->object.id, &restart, ddl->error));
        TRY(use_reserve_for(ddl, table));
    }
    return STATUS_OK;
}

static bool has_triggers(const struct truncation *truncation) {
    for (size_t i = 0; i < truncation->count; i++) {
        const struct sql_table *table = truncation->tables[i];
        for (uint32_t t = 0; t < table->trigger_count; t++)
            if (table->triggers[t]->events & SQL_ON_TRUNCATE) return true;
    }
    return false;
}

/* The tables count as in use, so that no trigger alters, drops or truncates them. */
static enum status fire_triggers(const struct truncation *truncation, bool before) {
    struct ddl *ddl = truncation->ddl;
    struct sql_context *context = ddl->context;
    const struct sql_trigger_ops *triggers = sql_plugins_triggers(context->server);
    if (!triggers)
        return sql_error_set(ddl->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "this node cannot run triggers");
    struct bound_access *used = ARENA_ARRAY(ddl->arena, struct bound_access, truncation->count);
    for (size_t i = 0; i < truncation->count; i++)
        used[i].object = &truncation->tables[i]->object;
    struct bound_statement bound = {.accesses = used, .access_count = (uint32_t)truncation->count};
    struct sql_running running = {context->running, &bound, txn_savepoint(context->txn)};
    enum status status = STATUS_OK;
    context->running = &running;
    for (size_t i = 0; i < truncation->count && status == STATUS_OK; i++)
        status = triggers->truncate(context, truncation->tables[i], before, ddl->error);
    context->running = running.outer;
    return status;
}

/* A trigger can still change a descriptor, by a GRANT or a foreign key that references it. */
static enum status fire_before(struct truncation *truncation) {
    struct ddl *ddl = truncation->ddl;
    TRY(fire_triggers(truncation, true));
    for (size_t i = 0; i < truncation->count; i++) {
        const struct sql_table **table = &truncation->tables[i];
        TRY(sql_catalog_view_read_id(ddl->catalog, (*table)->object.id, table, ddl->error));
        TRY(add_referrers(truncation, *table, false));
    }
    return STATUS_OK;
}

/* A full disk gives no new storage to a table that is empty already, which needs none. */
static enum status empty_table(struct ddl *ddl, struct sql_table table) {
    txn_savepoint_id start = txn_savepoint(ddl->catalog->txn);
    bool empty;
    TRY(sql_placement_forget_spread(ddl->catalog->txn, &table, ddl->error));
    enum status status = sql_catalog_new_storage(ddl->catalog, &table, ddl->error);
    if (status != STATUS_NO_SPACE) return status;
    TRY(catalog_storage_is_empty(ddl->catalog, &table, &empty, ddl->error));
    if (!empty) return status;
    txn_rollback_to(ddl->catalog->txn, start);
    sql_error_clear(ddl->error);
    return STATUS_OK;
}

enum status ddl_truncate(struct ddl *ddl) {
    const struct ast_truncate *statement = ddl->statement->truncate;
    struct truncation truncation = {.ddl = ddl};
    for (size_t i = 0; i < statement->relation_count; i++) {
        const struct sql_table *table;
        TRY(ddl_find_relation(ddl, &statement->relations[i], &table));
        if (table->object.kind != AST_TABLE)
            return ddl_refuse_kind(ddl, table->object.name, AST_TABLE);
        add_table(&truncation, table);
    }
    for (size_t i = 0; i < truncation.count; i++)
        TRY(add_referrers(&truncation, truncation.tables[i], statement->cascade));
    bool fires = has_triggers(&truncation);
    if (fires) ddl->alone = false; /* no writer may add rows that a trigger has not seen */
    for (size_t i = 0; i < truncation.count; i++) {
        const struct sql_table *table = truncation.tables[i];
        TRY(sql_access_check_table(ddl->context, &table->object, SQL_PRIVILEGE_TRUNCATE,
                                   ddl->error));
        TRY(sql_access_check_session(ddl->context, &table->object, ddl->error));
        TRY(ddl_lock(ddl, table, AST_LOCK_ACCESS_EXCLUSIVE));
        TRY(ddl_refuse_use(ddl, &table->object, "TRUNCATE"));
    }
    if (fires) TRY(fire_before(&truncation));
    for (size_t i = 0; i < truncation.count; i++)
        TRY(empty_table(ddl, *truncation.tables[i]));
    if (statement->restart) TRY(restart_sequences(&truncation));
    return fires ? fire_triggers(&truncation, false) : STATUS_OK;
}
