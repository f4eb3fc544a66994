/* sql_access.c - privileges on tables, schemas and databases, and a session's cache of them. */
#include "sql_access.h"

#include "sql_catalog_codec.h"
#include "sql_catalog_expiry.h"
#include "sql_catalog_store.h"
#include "sql_parts.h"
#include "sql_path.h"
#include "sql_routine.h"
#include "txn_history.h"
#include "txn_locks.h"

enum { CACHE_SLOTS = 256 };

/* What the current role may do with a table or a sequence. */
struct sql_table_rights {
    uint64_t table_id, version;
    hlc_timestamp read_at;
    uint32_t held;
    bool uses_schema;
};

static enum status deny(const char *kind, const char *name, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE, "permission denied for %s %s",
                         kind, name);
}

static const DatabaseDescriptor *current_database(const struct sql_context *context) {
    return sql_database_by_id(context->identity.globals, context->catalog.database_id);
}

/* ---- schemas and databases ------------------------------------------------------------------- */

static enum status read_stored_schema_acl(struct sql_context *context, struct txn *txn,
                                          const char *schema, struct arena *arena,
                                          struct sql_acl *out, struct sql_error *error) {
    struct sql_catalog_view view = {.txn = txn, .database_id = context->catalog.database_id};
    struct sql_catalog_name name;
    struct sql_table descriptor = {0};
    TRY(sql_catalog_read_name(&view, "", schema, &name, error));
    TRY(sql_catalog_read_uncached(txn, name.table_id, arena, &descriptor, error));
    *out = descriptor.acl;
    return STATUS_OK;
}

static enum status read_schema_acl(struct sql_context *context, struct txn *txn, const char *schema,
                                   struct arena *arena, struct sql_acl *out,
                                   struct sql_error *error) {
    static const struct sql_grant usage = {SQL_ROLE_PUBLIC, SQL_ROLE_ADMINISTRATOR,
                                           SQL_PRIVILEGE_USAGE, 0};
    if (strcmp(schema, "public") == 0) {
        *out = sql_acl_of_public_schema(current_database(context), arena);
        return STATUS_OK;
    }
    if (schema[0] != '\0' && strcmp(schema, context->path.temporary) == 0) {
        static const struct sql_grant all = {SQL_ROLE_PUBLIC, SQL_ROLE_ADMINISTRATOR,
                                             SQL_PRIVILEGE_USAGE | SQL_PRIVILEGE_CREATE, 0};
        *out = (struct sql_acl){.is_explicit = true, .grants = &all, .grant_count = 1};
        return STATUS_OK;
    }
    *out = (struct sql_acl){0}; /* nobody may use the temporary schema of another session */
    if (sql_path_is_of_other_session(context, schema)) return STATUS_OK;
    *out = (struct sql_acl){.is_explicit = true, .grants = &usage, .grant_count = 1};
    enum status status = read_stored_schema_acl(context, txn, schema, arena, out, error);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

enum status sql_access_schema_acl(struct sql_context *context, const char *schema,
                                  struct arena *arena, struct sql_acl *out,
                                  struct sql_error *error) {
    return read_schema_acl(context, context->txn, schema, arena, out, error);
}

enum status sql_access_check_schema(struct sql_context *context, const struct sql_role_set *roles,
                                    const char *schema, uint32_t privilege,
                                    struct sql_error *error) {
    struct arena arena = {0};
    struct sql_acl acl;
    if (roles->superuser) return STATUS_OK;
    enum status status = sql_access_schema_acl(context, schema, &arena, &acl, error);
    if (status == STATUS_OK && !(sql_acl_held(&acl, AST_ON_SCHEMA, roles) & privilege))
        status = deny("schema", schema, error);
    arena_deinit(&arena);
    return status;
}

static enum status read_user_schema(struct sql_context *context, struct sql_error *error) {
    struct sql_identity *identity = &context->identity;
    bool is_private = identity->changed_globals || context->catalog.outdates == SQL_SCOPE_CLUSTER;
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, error));
    TRY(sql_catalog_poll(context->server, &context->request, SQL_GLOBALS_MAX_AGE_NS, error));
    const struct sql_role_set *roles = sql_roles_current(context);
    if (!is_private && sql_catalog_is_current(&context->catalog, identity->rights.user_schema_at))
        return STATUS_OK;

    struct txn *txn =
        is_private ? context->txn : txn_begin(context->server->options.txns, &context->request);
    struct arena arena = {0};
    struct sql_acl acl;
    enum status status = read_stored_schema_acl(context, txn, identity->name, &arena, &acl, error);
    identity->rights.has_user_schema =
        status == STATUS_OK && (sql_acl_held(&acl, AST_ON_SCHEMA, roles) & SQL_PRIVILEGE_USAGE);
    if (status == STATUS_NOT_FOUND) status = STATUS_OK;
    identity->rights.user_schema_at =
        is_private || status != STATUS_OK ? 0 : txn_read_timestamp(txn);
    if (!is_private) txn_free(txn);
    arena_deinit(&arena);
    return status;
}

enum status sql_access_find_user_schema(struct sql_context *context, struct sql_error *error) {
    struct sql_identity *identity = &context->identity;
    if (identity->role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    TRY(read_user_schema(context, error));
    if (identity->has_user_schema == identity->rights.has_user_schema) return STATUS_OK;
    identity->has_user_schema = identity->rights.has_user_schema;
    sql_path_follow_role(context);
    return STATUS_OK;
}

enum status sql_access_check_session(const struct sql_context *context,
                                     const struct sql_table *table, struct sql_error *error) {
    if (!sql_path_is_of_other_session(context, table->schema)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cannot access temporary tables of other sessions");
}

enum status sql_access_check_database(struct sql_context *context, uint32_t privilege,
                                      struct sql_error *error) {
    struct arena arena = {0};
    if (sql_role_has(context, SQL_SUPERUSER)) return STATUS_OK;
    const DatabaseDescriptor *database = current_database(context);
    struct sql_acl acl = sql_acl_unpack(database ? database->acl : NULL, &arena);
    uint32_t held = sql_acl_held(&acl, AST_ON_DATABASE, sql_roles_current(context));
    arena_deinit(&arena);
    return held & privilege ? STATUS_OK : deny("database", context->database, error);
}

enum status sql_access_check_table(struct sql_context *context, const struct sql_table *table,
                                   uint32_t privileges, struct sql_error *error) {
    const struct sql_role_set *roles = sql_roles_current(context);
    TRY(sql_access_check_schema(context, roles, table->schema, SQL_PRIVILEGE_USAGE, error));
    if (sql_acl_held(&table->acl, sql_acl_target(table), roles) & privileges) return STATUS_OK;
    return deny(sql_kind(table->kind)->name, sql_object_name(table), error);
}

/* ---- current grants -------------------------------------------------------------------------- */

static enum status add_identity_right(struct txn *txn, const struct sql_table *sequence,
                                      const struct sql_role_set *roles, struct arena *arena,
                                      uint32_t *held, struct sql_error *error) {
    struct sql_table table = {0};
    enum status status = sql_catalog_read_uncached(txn, sequence->owner_id, arena, &table, error);
    if (status != STATUS_OK) return status == STATUS_NOT_FOUND ? STATUS_OK : status;
    const struct sql_table_column *column =
        sql_table_public_column(&table, sequence->owner_column_id);
    if (column && column->generation >= AST_IDENTITY && column->sequence_id == sequence->id &&
        (sql_acl_held(&table.acl, AST_ON_TABLE, roles) &
         (SQL_PRIVILEGE_INSERT | SQL_PRIVILEGE_UPDATE)))
        *held |= SQL_PRIVILEGE_INSERT;
    return STATUS_OK;
}

/* A table that has been dropped counts as the administrator's, without grants. */
static enum status read_rights(struct sql_context *context, struct txn *txn, struct arena *arena,
                               struct sql_table_rights *rights, struct sql_error *error) {
    const struct sql_role_set *roles = sql_roles_current(context);
    struct sql_table table = {.schema = ""};
    struct sql_acl schema;
    enum status status = sql_catalog_read_uncached(txn, rights->table_id, arena, &table, error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    TRY(read_schema_acl(context, txn, table.schema, arena, &schema, error));
    rights->version = table.version;
    rights->read_at = txn_read_timestamp(txn);
    rights->uses_schema = sql_acl_held(&schema, AST_ON_SCHEMA, roles) & SQL_PRIVILEGE_USAGE;
    rights->held = sql_acl_held(&table.acl, sql_acl_target(&table), roles);
    return table.owner_id != 0 ? add_identity_right(txn, &table, roles, arena, &rights->held, error)
                               : STATUS_OK;
}

/* Must the transaction go by its own view of the object, because it has changed that or a grant? */
static bool has_own_view(const struct sql_context *context, uint64_t id) {
    return context->txn && context->catalog.changed &&
           (context->identity.changed_globals || sql_catalog_was_written(&context->catalog, id, 0));
}

/* `own_changes`: see has_own_view. The result is at least as new as `version` of the descriptor. */
static enum status find_rights(struct sql_context *context, uint64_t table_id, uint64_t version,
                               bool own_changes, struct sql_table_rights *out,
                               struct sql_error *error) {
    TRY(sql_catalog_poll(context->server, &context->request, SQL_GLOBALS_MAX_AGE_NS, error));
    struct sql_rights *cache = &context->identity.rights;
    (void)sql_roles_current(context); /* empties a cache that is out of date */
    if (!cache->tables)
        cache->tables = ARENA_ARRAY(&cache->arena, struct sql_table_rights, CACHE_SLOTS);
    struct sql_table_rights *slot = &cache->tables[table_id % CACHE_SLOTS];
    bool is_private = own_changes && has_own_view(context, table_id);
    *out = *slot;
    if (!is_private && slot->table_id == table_id && slot->version >= version &&
        sql_catalog_is_current(&context->catalog, slot->read_at))
        return STATUS_OK;

    struct arena arena = {0};
    struct txn *txn =
        is_private ? context->txn : txn_begin(context->server->options.txns, &context->request);
    *out = (struct sql_table_rights){.table_id = table_id};
    enum status status = read_rights(context, txn, &arena, out, error);
    if (!is_private) txn_free(txn);
    if (!is_private && status == STATUS_OK) *slot = *out;
    arena_deinit(&arena);
    return status;
}

/* Before it refuses, it validates the globals, so that a GRANT works at once on every node. */
static enum status check_current(struct sql_context *context, enum ast_relation_kind kind,
                                 uint64_t id, const char *name, uint32_t privileges,
                                 struct sql_error *error) {
    bool by_id = kind != AST_TABLE; /* its name was resolved earlier, perhaps by another role */
    if (context->identity.role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    for (int attempt = 0; attempt < 2; attempt++) {
        struct sql_table_rights rights;
        TRY(sql_globals_refresh(context, attempt == 0 ? SQL_GLOBALS_MAX_AGE_NS : 0, error));
        TRY(find_rights(context, id, 0, by_id, &rights, error));
        if ((rights.held & privileges) && (by_id || rights.uses_schema)) return STATUS_OK;
    }
    return deny(sql_kind(kind)->name, name, error);
}

enum status sql_access_check_read(struct sql_context *context, uint64_t table_id, const char *name,
                                  struct sql_error *error) {
    return check_current(context, AST_TABLE, table_id, name, SQL_PRIVILEGE_SELECT, error);
}

enum status sql_access_check_sequence(struct sql_context *context, uint64_t id, const char *name,
                                      uint32_t privileges, struct sql_error *error) {
    return check_current(context, AST_SEQUENCE, id, name, privileges, error);
}

enum status sql_access_check_call(struct sql_context *context, const RoutineDescriptor *routine,
                                  struct sql_error *error) {
    return check_current(context, AST_FUNCTION, routine->id, routine->name, SQL_PRIVILEGE_EXECUTE,
                         error);
}

enum status sql_access_check_calls(struct sql_context *context, const struct sql_expr *expr,
                                   struct sql_error *error) {
    if (!expr) return STATUS_OK;
    if (sql_expr_routine(expr)) TRY(sql_access_check_call(context, sql_expr_routine(expr), error));
    for (uint32_t i = 0; i < expr->arg_count; i++)
        TRY(sql_access_check_calls(context, expr->args[i], error));
    return STATUS_OK;
}

static enum status read_present(struct sql_context *context, uint64_t id, struct arena *arena,
                                struct sql_table *out, struct sql_error *error) {
    struct txn *txn = txn_begin(context->server->options.txns, &context->request);
    enum status status = sql_catalog_read_uncached(txn, id, arena, out, error);
    txn_free(txn);
    return status;
}

enum status sql_access_check_unchanged(struct sql_context *context, const struct sql_table *object,
                                       struct sql_error *error) {
    struct arena arena = {0};
    struct sql_table present = {0};
    enum status status = read_present(context, object->id, &arena, &present, error);
    arena_deinit(&arena);
    if (status != STATUS_NOT_FOUND) TRY(status);
    if (status == STATUS_OK && present.version == object->version) return STATUS_OK;
    (void)deny(sql_kind(object->kind)->name, sql_object_name(object), error);
    sql_error_detail(error, "It has changed since the time that is read.");
    return STATUS_INVALID;
}

/* ---- queries --------------------------------------------------------------------------------- */

static enum status check_usage(struct sql_context *context, const struct sql_table *table,
                               struct sql_error *error) {
    struct sql_table_rights rights;
    if (strcmp(table->schema, "public") == 0)
        return sql_access_check_schema(context, sql_roles_current(context), "public",
                                       SQL_PRIVILEGE_USAGE, error);
    TRY(find_rights(context, table->id, table->version, true, &rights, error));
    return rights.uses_schema ? STATUS_OK : deny("schema", table->schema, error);
}

/* Above READ COMMITTED the plan's descriptors are as old as the snapshot. Every GRANT and REVOKE
 * since then has replaced the version of the globals. */
static bool may_miss_revoke(const struct sql_context *context, const struct sql_table *table) {
    return context->identity.globals->version != context->identity.version_at_begin &&
           txn_isolation_level(context->txn) != TXN_READ_COMMITTED &&
           !has_own_view(context, table->id);
}

/* The tables of a view are read with the privileges of the view's owner. */
static enum status held_as_planned(struct sql_context *context, const struct bound_access *access,
                                   uint32_t *held, struct sql_error *error) {
    const struct sql_table *table = access->table;
    struct sql_table present = {0};
    struct arena arena = {0};
    enum status status = STATUS_OK;
    if (may_miss_revoke(context, table)) {
        status = read_present(context, table->id, &arena, &present, error);
        if (status == STATUS_OK) table = &present;
    }
    const struct sql_role_set *roles =
        access->view
            ? sql_roles_in_session(context, sql_acl_owner(&access->view->acl), true, &arena)
            : sql_roles_current(context);
    *held = sql_acl_held(&table->acl, sql_acl_target(table), roles);
    arena_deinit(&arena);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status; /* the snapshot outlives a DROP */
}

/* In the past a view may have had another query, which its present grants do not cover. So the
 * reader needs privileges of its own on the tables. */
static enum status held_now(struct sql_context *context, const struct bound_access *access,
                            uint32_t *held, struct sql_error *error) {
    struct sql_table_rights rights;
    TRY(find_rights(context, access->table->id, 0, false, &rights, error));
    *held = rights.uses_schema || access->table->kind == AST_FUNCTION ? rights.held : 0;
    return STATUS_OK;
}

/* Whoever reads a view, its owner needs the privileges: the query could pass what it reads to
 * setval. */
static enum status check_view_owners(struct sql_context *context,
                                     const struct bound_statement *bound, uint64_t max_age_ns,
                                     struct sql_error *error) {
    for (uint32_t i = 0; i < bound->access_count; i++) {
        const struct bound_access *access = &bound->accesses[i];
        if (!access->view || sql_acl_owner(&access->view->acl) == SQL_ROLE_ADMINISTRATOR) continue;
        bool is_system = sql_system_is(access->table);
        if (is_system && !sql_access_is_secret(access->table)) continue;
        TRY(sql_globals_refresh(context, max_age_ns, error));
        const RoleDescriptor *owner =
            sql_role_by_oid(context->identity.globals, access->view->acl.owner);
        if (owner && (owner->attributes & SQL_SUPERUSER)) continue;
        uint32_t held = 0;
        if (!is_system) TRY(held_as_planned(context, access, &held, error));
        if (is_system || (access->privileges & ~held))
            return deny(sql_kind(access->table->kind)->name, sql_object_name(access->table), error);
    }
    return STATUS_OK;
}

bool sql_access_is_secret(const struct sql_table *system_table) {
    return strcmp(system_table->name, "pg_authid") == 0 ||
           strcmp(system_table->name, "pg_shadow") == 0;
}

enum status sql_access_check_query(struct sql_context *context, const struct bound_statement *bound,
                                   bool runs, struct sql_error *error) {
    bool borrows_past = context->borrowed_roles > 0 && txn_is_historical(context->txn);
    for (uint32_t i = 0; borrows_past && i < bound->access_count; i++) {
        const struct sql_table *object = bound->accesses[i].table;
        if (!sql_system_is(object) && (object->kind == AST_VIEW || object->kind == AST_FUNCTION))
            TRY(sql_access_check_unchanged(context, object, error));
    }
    for (uint32_t i = 0; runs && i < bound->access_count; i++)
        TRY(sql_access_check_session(context, bound->accesses[i].table, error));
    if (sql_role_has(context, SQL_SUPERUSER)) {
        /* A historical read changes nothing, and its view's owner may have been dropped. */
        if (!runs || txn_is_historical(context->txn)) return STATUS_OK;
        enum status status = check_view_owners(context, bound, SQL_GLOBALS_MAX_AGE_NS, error);
        if (status != STATUS_INVALID) return status;
        sql_error_clear(error);
        return check_view_owners(context, bound, 0, error);
    }
    for (uint32_t i = 0; i < bound->access_count; i++) {
        const struct bound_access *access = &bound->accesses[i];
        uint32_t held;
        if (sql_system_is(access->table)) continue;
        if (access->named) TRY(check_usage(context, access->table, error));
        if (!runs) continue;
        TRY((txn_is_historical(context->txn) ? held_now : held_as_planned)(context, access, &held,
                                                                           error));
        if (access->privileges & ~held)
            return deny(sql_kind(access->table->kind)->name, sql_object_name(access->table), error);
        context->identity.hides_rows |= !(held & SQL_PRIVILEGE_SELECT);
    }
    return STATUS_OK;
}

/* ---- other sessions -------------------------------------------------------------------------- */

bool sql_access_may_observe_all(struct sql_context *context) {
    const struct sql_role_set *roles = sql_roles_current(context);
    return sql_roles_include(roles, SQL_ROLE_MONITOR) ||
           sql_roles_include(roles, SQL_ROLE_READ_ALL_STATS);
}

bool sql_access_may_observe(struct sql_context *context, uint32_t role) {
    return sql_access_may_observe_all(context) ||
           sql_roles_include(sql_roles_current(context), role);
}

enum status sql_access_check_signal(struct sql_context *context, uint32_t role,
                                    struct sql_error *error) {
    const struct sql_role_set *roles = sql_roles_current(context);
    if (roles->superuser) return STATUS_OK;
    /* An unknown role may be a superuser that is newer than the snapshot. */
    const RoleDescriptor *target = sql_role_by_oid(context->identity.globals, role);
    if (!target || (target->attributes & SQL_SUPERUSER))
        return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                             "must be a superuser to signal a superuser's session");
    if (sql_roles_include(roles, role) || sql_roles_include(roles, SQL_ROLE_SIGNAL_BACKEND))
        return STATUS_OK;
    return sql_error_set(
        error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
        "must be a member of the role whose session is signaled, or of pg_signal_backend");
}
