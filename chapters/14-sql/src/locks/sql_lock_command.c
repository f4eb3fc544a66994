/* sql_lock_command.c - LOCK TABLE: names, privileges, views and the snapshot.
 *
 * The locks themselves are sql_table_locks.c. */
#include "sql_catalog_store.h"
#include "sql_globals.h"
#include "sql_system.h"
#include "sql_table_locks.h"
#include "sql_transaction.h"
#include "sql_utility.h"
#include "txn_history.h"
#include "txn_locks.h"

/* One attempt to lock what a name stands for. */
struct locker {
    struct sql_command *command;
    struct sql_catalog_view *view;
    bool excluded; /* as in sql_table_locks_request */
};

/* `view`: that reads the table, and whose owner's privileges count; NULL: the current role's
 * do. */
static enum status check_once(struct sql_command *command, const struct sql_table *table,
                              const struct sql_table *view) {
    struct sql_context *context = &command->session->context;
    enum ast_table_lock mode = command->statement->tables->mode;
    uint32_t privileges = SQL_PRIVILEGE_UPDATE | SQL_PRIVILEGE_DELETE | SQL_PRIVILEGE_TRUNCATE;
    if (mode == AST_LOCK_ROW_EXCLUSIVE) privileges |= SQL_PRIVILEGE_INSERT;
    if (mode == AST_LOCK_ACCESS_SHARE) privileges = SQL_PRIVILEGE_SELECT;
    if (!view) return sql_access_check_table(context, &table->object, privileges, command->error);
    const struct sql_role_set *owner =
        sql_roles_in_session(context, sql_acl_owner(&view->object.acl), true, command->arena);
    if (sql_acl_held(&table->object.acl, AST_ON_TABLE, owner) & privileges) return STATUS_OK;
    return sql_error_set(command->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "permission denied for %s %s", sql_kind(table->object.kind)->name,
                         table->object.name);
}

/* A role may just have been granted on another node. */
static enum status check_privilege(struct sql_command *command, const struct sql_table *table,
                                   const struct sql_table *view) {
    struct sql_context *context = &command->session->context;
    if (!view && context->identity.role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, command->error));
    enum status status = check_once(command, table, view);
    if (status != STATUS_INVALID) return status;
    sql_error_clear(command->error);
    TRY(sql_globals_refresh(context, 0, command->error));
    return check_once(command, table, view);
}

static enum status lock_one(struct locker *locker, const struct sql_table *table,
                            const struct sql_table *view) {
    struct sql_command *command = locker->command;
    const struct ast_tables *lock = command->statement->tables;
    TRY(check_privilege(command, table, view));
    TRY(sql_table_locks_request(command->session, table, lock->mode, lock->nowait,
                                &locker->excluded, command->error));
    txn_set_request(locker->view->txn, &command->session->context.request); /* a new deadline */
    return STATUS_OK;
}

/* Locks what the view reads, breadth first. Views may read each other, so each is visited once. */
static enum status lock_beneath(struct locker *locker, const struct sql_table *top) {
    struct arena *arena = locker->command->arena;
    struct sql_catalog_objects views = {0};
    ARENA_GROW(arena, views.items, views.count);
    views.items[views.count++] = &top->object;
    for (size_t v = 0; v < views.count; v++) {
        const struct sql_table *view = sql_object_table(views.items[v]);
        const struct sql_object *used;
        for (uint32_t u = 0; u < view->object.use_count; u++) {
            TRY(sql_catalog_view_read_object(locker->view, view->object.uses[u], &used,
                                             locker->command->error));
            if (sql_kind(used->kind)->is_lockable)
                TRY(lock_one(locker, sql_object_table(used), view->security_invoker ? NULL : view));
            bool visit = used->kind == AST_VIEW;
            for (size_t seen = 0; seen < views.count; seen++)
                visit &= views.items[seen]->id != used->id;
            if (!visit) continue;
            ARENA_GROW(arena, views.items, views.count);
            views.items[views.count++] = used;
        }
    }
    return STATUS_OK;
}

static enum status find_and_lock(struct locker *locker, const struct ast_relation *name) {
    struct sql_error *error = locker->command->error;
    const struct sql_table *table;
    TRY(sql_catalog_read_relation(locker->view, name, false, &table, error));
    if (!sql_kind(table->object.kind)->is_lockable) {
        (void)sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE, "cannot lock relation \"%s\"",
                            name->name);
        sql_error_detail(error, "This operation is not supported for sequences.");
        return STATUS_INVALID;
    }
    TRY(lock_one(locker, table, NULL));
    return table->object.kind == AST_VIEW ? lock_beneath(locker, table) : STATUS_OK;
}

/* Names are looked up in another transaction, so that this one takes no snapshot. But it may need
 * its own changes, and a dump wants the tables of the snapshot that it has. */
static bool uses_own_catalog(const struct sql_context *context, enum ast_table_lock mode) {
    return context->catalog.changed || txn_is_historical(context->txn) ||
           (mode == AST_LOCK_ACCESS_SHARE && txn_read_timestamp(context->txn) != 0);
}

static enum status lock_name(struct sql_command *command, const struct ast_relation *name,
                             bool *excluded) {
    struct sql_context *context = &command->session->context;
    struct sql_catalog_pins pins = {0};
    struct sql_catalog_view present = {.cache = context->catalog.cache,
                                       .path = context->catalog.path,
                                       .owner_path = context->catalog.owner_path,
                                       .caller_path = context->catalog.caller_path,
                                       .database_id = context->catalog.database_id};
    bool own = uses_own_catalog(context, command->statement->tables->mode);
    struct txn *txn = own ? NULL : txn_begin_beside(context->txn);
    struct locker locker = {.command = command, .view = own ? &context->catalog : &present};
    if (!own) sql_catalog_view_begin(&present, txn);
    locker.view->pins = &pins;
    enum status status = find_and_lock(&locker, name);
    locker.view->pins = NULL;
    sql_catalog_pins_release(&pins);
    if (!own) sql_catalog_view_end(&present);
    if (!own) txn_free(txn);
    *excluded = locker.excluded;
    return status;
}

/* The holder sees what was committed before it got the lock. Only an earlier query can stand
 * against that: at REPEATABLE READ, and for the weak modes. */
static enum status move_snapshot(struct sql_session *session, enum ast_table_lock mode,
                                 struct sql_error *error) {
    enum txn_isolation isolation = txn_isolation_level(session->context.txn);
    bool stays = isolation == TXN_SNAPSHOT ||
                 (isolation == TXN_SERIALIZABLE && mode <= AST_LOCK_ROW_EXCLUSIVE);
    return session->queried && stays ? STATUS_OK
                                     : sql_table_locks_catch_up(&session->context, error);
}

static enum status check_allowed(const struct sql_command *command) {
    struct sql_context *context = &command->session->context;
    if (!sql_command_is_in_block(command))
        return sql_error_set(command->error, SQLSTATE_NO_ACTIVE_TRANSACTION,
                             "LOCK TABLE can only be used in transaction blocks");
    if (command->statement->tables->mode <= AST_LOCK_ROW_EXCLUSIVE) return STATUS_OK;
    if (txn_is_historical(context->txn))
        return sql_modes_check_write(context, "LOCK TABLE", command->error);
    return STATUS_OK;
}

enum status sql_command_lock_table(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_tables *lock = command->statement->tables;
    TRY(check_allowed(command));
    for (size_t i = 0; i < lock->count; i++) {
        const struct ast_relation *name = &lock->items[i];
        if (sql_system_has_table(&session->context, name->schema, name->name)) {
            if (lock->mode == AST_LOCK_ACCESS_SHARE) continue;
            return sql_error_set(command->error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                                 "permission denied: \"%s\" is a system catalog", name->name);
        }
        /* Whoever had the table before may have given its name to another one. */
        for (bool excluded = true; excluded;) {
            TRY(lock_name(command, name, &excluded));
            if (excluded) TRY(move_snapshot(session, lock->mode, command->error));
        }
    }
    return STATUS_OK;
}
