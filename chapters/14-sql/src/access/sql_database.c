/* sql_database.c - finding a database, recording aliases, purging dropped databases. */
#include "sql_database.h"

#include "mem.h"
#include "sql_catalog_store.h"
#include "sql_holds.h"
#include "sql_roles.h"
#include "sql_task.h"

enum { PURGE_BATCH_TABLES = 64, ATTEMPTS_MAX = 10 };
#define TRANSACTION_LIMIT_NS (10 * NS_PER_S)

enum status sql_database_refuse_missing(const char *name, struct sql_error *error) {
    (void)sql_error_set(error, "3D000", "database \"%s\" does not exist", name);
    return STATUS_INVALID;
}

enum status sql_database_find(const struct sql_context *context, const char *name,
                              const DatabaseDescriptor **out, struct sql_error *error) {
    const struct sql_globals *globals = context->identity.globals;
    *out = sql_database_by_name(globals, name);
    if (!*out && strcmp(name, context->database) == 0)
        *out = sql_database_by_id(globals, context->catalog.database_id);
    return *out ? STATUS_OK : sql_database_refuse_missing(name, error);
}

enum status sql_database_find_to_change(const struct sql_context *context, const char *name,
                                        const DatabaseDescriptor **out, struct sql_error *error) {
    if (!sql_database_is_template(name)) return sql_database_find(context, name, out, error);
    (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "cannot change template database \"%s\"", name);
    sql_error_hint(
        error, "A new database inherits nothing. Make the change in each database that needs it.");
    return STATUS_UNSUPPORTED;
}

enum status sql_database_check_qualifier(const struct sql_context *context, const char *name,
                                         struct sql_error *error) {
    if (strcmp(name, context->database) == 0) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cross-database references are not supported");
}

const char *sql_database_name(const struct sql_context *context,
                              const DatabaseDescriptor *database) {
    if (database->id != 0 || context->catalog.database_id != 0) return database->name;
    const DatabaseDescriptor *named =
        sql_database_by_name(context->identity.globals, context->database);
    return !named || named->id == 0 ? context->database : database->name;
}

enum status sql_database_enter_job(struct sql_context *context, uint32_t role,
                                   struct sql_error *error) {
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, error));
    const DatabaseDescriptor *database =
        sql_database_by_id(context->identity.globals, context->catalog.database_id);
    mem_free(context->database);
    context->database = mem_strdup(database ? database->name : "");
    sql_roles_log_in(context, role != 0 ? role : SQL_ROLE_ADMINISTRATOR);
    return STATUS_OK;
}

/* ---- before a write -------------------------------------------------------------------------- */

static enum status add_alias(struct sql_context *context, struct txn *txn,
                             struct sql_error *error) {
    const struct sql_globals *globals = context->identity.globals;
    const DatabaseDescriptor *named = sql_database_by_name(globals, context->database);
    DatabaseDescriptor changed = *globals->databases[0];
    char *aliases[SQL_ALIASES_MAX];
    bool dropped;
    if (named && named->id != 0) {
        (void)sql_error_set(error, "3D000", "database \"%s\" was created after this session began",
                            context->database);
        sql_error_hint(error, "Connect again.");
        return STATUS_INVALID;
    }
    if (named || changed.n_aliases >= SQL_ALIASES_MAX) return STATUS_OK;
    TRY(sql_globals_was_dropped(txn, context->database, &dropped, error));
    if (dropped) return sql_database_refuse_missing(context->database, error);
    for (size_t i = 0; i < changed.n_aliases; i++)
        aliases[i] = changed.aliases[i];
    aliases[changed.n_aliases++] = context->database;
    changed.aliases = aliases;
    return sql_globals_put_database(txn, &changed, error);
}

/* In a transaction of its own, so that the client's does not hold the lock on the globals. */
static enum status store_default_database(struct sql_context *context, bool with_alias,
                                          struct sql_error *error) {
    enum status status = STATUS_CONFLICT;
    for (int i = 0; i < ATTEMPTS_MAX && status == STATUS_CONFLICT; i++) {
        struct txn *txn = txn_begin(context->server->options.txns, &context->request);
        status = sql_globals_lock(context->server, txn, &context->identity.globals, error);
        if (status == STATUS_OK && with_alias) status = add_alias(context, txn, error);
        if (status == STATUS_OK) status = sql_catalog_commit_beside(txn, error);
        txn_free(txn);
    }
    sql_globals_expire(context->server);
    if (status == STATUS_NO_SPACE) return STATUS_OK; /* DELETE and DROP work on a full disk */
    TRY(status);
    if (with_alias) context->identity.state = SQL_CONNECTED;
    if (context->catalog.database_id == 0)
        context->catalog.locale.unicode = context->identity.globals->databases[0]->unicode;
    return sql_globals_refresh(context, 0, error);
}

static enum status store_names(struct sql_context *context, bool is_ddl, bool is_global,
                               struct sql_error *error) {
    const struct sql_identity *identity = &context->identity;
    bool needs_alias = identity->state == SQL_UNRECORDED && !is_global;
    if (identity->changed_globals) {
        if (!needs_alias) return STATUS_OK;
        TRY(sql_globals_begin_change(context, error));
        return add_alias(context, context->txn, error);
    }
    /* The LC_CTYPE of database 0 must be stored before the first table id is drawn. */
    bool needs_row = is_ddl && (identity->globals->version == 0 ||
                                identity->globals->version == SQL_GLOBALS_RESTORING);
    return needs_alias || needs_row ? store_default_database(context, needs_alias, error)
                                    : STATUS_OK;
}

/* While a cluster is empty, an upgrade or a restore can change what "postgres" means. */
static enum status check_postgres(const struct sql_context *context, struct sql_error *error) {
    if (strcmp(context->database, SQL_POSTGRES_DATABASE) != 0 ||
        sql_database_by_name(context->identity.globals, context->database)->id ==
            context->catalog.database_id)
        return STATUS_OK;
    (void)sql_error_set(error, "3D000", "database \"%s\" was replaced after this session began",
                        context->database);
    sql_error_hint(error, "Connect again.");
    return STATUS_INVALID;
}

enum status sql_database_prepare_write(struct sql_context *context, bool is_ddl, bool is_global,
                                       struct sql_error *error) {
    uint64_t id = context->catalog.database_id;
    if (id != 0 && id != SQL_POSTGRES_DATABASE_ID && is_ddl && !is_global) {
        enum status status = sql_globals_keep_database(sql_transaction(context), id, error);
        return status == STATUS_NOT_FOUND ? sql_database_refuse_missing(context->database, error)
                                          : status;
    }
    if (context->identity.state == SQL_INTERNAL) return STATUS_OK;
    TRY(store_names(context, is_ddl, is_global, error));
    return check_postgres(context, error);
}

/* ---- purging --------------------------------------------------------------------------------- */

static enum status drop_feeds(const struct sql_catalog_view *view, struct arena *arena,
                              struct sql_error *error) {
    const char *prefix = arena_printf(arena, SQL_FEED_HOLD_PREFIX, view->database_id);
    struct sql_hold *holds = NULL;
    struct error lower;
    size_t count = 0;
    enum status status = sql_holds_list(view->txn, arena, &holds, &count, &lower);
    for (size_t i = 0; status == STATUS_OK && i < count; i++) {
        if (strncmp(holds[i].name, prefix, strlen(prefix)) == 0)
            status = sql_hold_delete(view->txn, holds[i].name, &lower);
    }
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* Drops some tables, or the database's row if none is left. */
static enum status purge_batch(struct sql_server *server, struct sql_catalog_view *view,
                               struct arena *arena, bool *done, struct sql_error *error) {
    struct sql_catalog_names names;
    TRY(sql_catalog_list_some(view, NULL, PURGE_BATCH_TABLES, arena, &names, error));
    for (size_t i = 0; i < names.count; i++) {
        const struct sql_catalog_listed *listed = &names.items[i];
        const struct sql_object *object;
        enum status status =
            sql_catalog_read_object(view->txn, listed->what.table_id, arena, &object, error);
        if (status == STATUS_OK) status = sql_catalog_drop_object(view, object, error);
        if (status != STATUS_NOT_FOUND) TRY(status);
        TRY(sql_catalog_write_name(view, listed->schema, listed->name, NULL, error));
    }
    if (names.count == 0) {
        struct sql_globals *globals = NULL;
        enum status status = sql_globals_lock(server, view->txn, &globals, error);
        sql_globals_release(globals);
        TRY(status);
        TRY(drop_feeds(view, arena, error));
        TRY(sql_globals_delete_database(view->txn, view->database_id, error));
    }
    TRY(sql_catalog_commit_beside(view->txn, error));
    *done = names.count == 0;
    return STATUS_OK;
}

static enum status purge_database(struct sql_server *server, uint64_t id, struct sql_error *error) {
    unsigned conflicts = 0;
    for (bool done = false; !done;) {
        struct sql_task task;
        sql_task_begin(&task, server, TRANSACTION_LIMIT_NS, PRIORITY_NORMAL);
        task.catalog.database_id = id;
        enum status status =
            sql_task_end(&task, purge_batch(server, &task.catalog, &task.arena, &done, error));
        if (status != STATUS_CONFLICT || ++conflicts == ATTEMPTS_MAX) TRY(status);
    }
    return STATUS_OK;
}

enum status sql_database_purge(struct sql_server *server, struct sql_error *error) {
    struct request request =
        request_init(env_deadline_ns(server->options.env, TRANSACTION_LIMIT_NS));
    struct sql_globals *globals = NULL;
    enum status status = sql_globals_get(server, &request, 0, &globals, error);
    for (size_t i = 0; status == STATUS_OK && i < globals->database_count; i++) {
        if (globals->databases[i]->dropped)
            status = purge_database(server, globals->databases[i]->id, error);
    }
    sql_globals_release(globals);
    return status;
}
