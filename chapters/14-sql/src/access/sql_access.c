/* sql_access.c - privileges on tables, schemas and databases. */
#include "sql_access.h"

#include "mvcc_timestamp.h"
#include "sql_catalog_codec.h"
#include "sql_catalog_expiry.h"
#include "sql_catalog_store.h"
#include "sql_parts.h"
#include "sql_path.h"
#include "sql_rights.h"
#include "sql_routine.h"
#include "txn_history.h"

static enum status deny(const char *kind, const char *name, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE, "permission denied for %s %s",
                         kind, name);
}

static const DatabaseDescriptor *current_database(const struct sql_context *context) {
    return sql_database_by_id(context->identity.globals, context->catalog.database_id);
}

static enum status deny_object(const struct sql_object *object, struct sql_error *error) {
    return deny(sql_object_noun(object), sql_object_name(object), error);
}

/* ---- the snapshot and the present ------------------------------------------------------------ */

/* Must the transaction go by its own view of the object, because it has changed that or a grant? */
static bool has_own_view(const struct sql_context *context, uint64_t id) {
    return context->txn && context->catalog.changed &&
           (context->identity.changed_globals || sql_catalog_was_written(&context->catalog, id, 0));
}

/* May a grant, an owner or a role have changed since the snapshot? A transaction that changes them
 * itself has moved to the present (sql_globals.h). */
static bool snapshot_lags(const struct sql_context *context) {
    const struct sql_globals *globals = context->identity.globals;
    if (!context->txn || !globals || globals->version == 0 || context->identity.changed_globals)
        return false;
    hlc_timestamp snapshot = txn_read_timestamp(context->txn);
    return snapshot != 0 && snapshot < globals->seen_at && !txn_is_historical(context->txn);
}

struct versions {
    struct sql_object_rights then, now;
};

/* The rights of the current role; or, unless `view` is NULL, of that view's owner at each time. */
static enum status find_versions(struct sql_context *context, uint64_t id,
                                 const struct versions *view, struct versions *out,
                                 struct sql_error *error) {
    struct sql_rights_key key = {id, view ? view->then.owner : context->identity.role,
                                 SQL_AT_SNAPSHOT};
    TRY(sql_rights_find(context, key, 0, &out->then, error));
    bool is_uncommitted = out->then.version == 0 && has_own_view(context, id);
    key.moment = is_uncommitted ? SQL_IN_TRANSACTION : SQL_AT_PRESENT;
    if (view && view->now.version != 0) key.role = view->now.owner;
    TRY(sql_rights_find(context, key, 0, &out->now, error));
    if (is_uncommitted) out->then = out->now;
    return STATUS_OK;
}

static bool has_changed(const struct versions *object) {
    return object->then.version != 0 && object->then.definition != object->now.definition;
}

static enum status refuse_changed(const char *name, struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "could not serialize access: privileges and the definition of \"%s\" have "
                        "changed since the transaction's snapshot",
                        name);
    return STATUS_CONFLICT;
}

/* The present allows a use. `is_new`: the snapshot does not. `changed`: the name of an object in
 * use that has changed in between, or NULL. A new grant on a function or a table also opens what
 * their code reads as another role. */
static enum status admit(struct sql_context *context, bool is_new, const char *changed,
                         struct sql_error *error) {
    is_new |= context->borrowed_roles > 0 && context->identity.uses_new_grant;
    if (is_new && changed) return refuse_changed(changed, error);
    context->identity.uses_new_grant |= is_new;
    return STATUS_OK;
}

enum status sql_access_confirm(struct sql_context *context, const struct sql_object *object,
                               uint32_t privileges, struct sql_error *error) {
    struct versions rights;
    if (!snapshot_lags(context) || sql_role_has(context, SQL_SUPERUSER)) return STATUS_OK;
    TRY(find_versions(context, object->id, NULL, &rights, error));
    if (rights.now.version == 0) return refuse_changed(object->name, error);
    if (!rights.now.uses_schema) return deny("schema", object->schema, error);
    if (!(rights.now.held & privileges)) return deny_object(object, error);
    return admit(context, !rights.then.uses_schema || !(rights.then.held & privileges),
                 has_changed(&rights) ? object->name : NULL, error);
}

/* ---- schemas and databases ------------------------------------------------------------------- */

enum status sql_access_schema_acl(struct sql_context *context, const char *schema,
                                  struct arena *arena, struct sql_acl *out,
                                  struct sql_error *error) {
    return sql_rights_schema_acl(context, context->txn, context->identity.globals, schema, arena,
                                 out, error);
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

enum status sql_access_find_user_schema(struct sql_context *context, struct sql_error *error) {
    struct sql_identity *identity = &context->identity;
    if (identity->role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    bool is_private = identity->changed_globals || context->catalog.outdates == SQL_SCOPE_CLUSTER;
    struct sql_rights_key key = {SQL_USER_SCHEMA_ID, identity->role,
                                 is_private ? SQL_IN_TRANSACTION : SQL_AT_PRESENT};
    struct sql_object_rights schema;
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, error));
    TRY(sql_rights_find(context, key, 0, &schema, error));
    bool has_user_schema = schema.held & SQL_PRIVILEGE_USAGE;
    if (identity->has_user_schema == has_user_schema) return STATUS_OK;
    identity->has_user_schema = has_user_schema;
    sql_path_follow_role(context);
    return STATUS_OK;
}

enum status sql_access_check_session(const struct sql_context *context,
                                     const struct sql_object *object, struct sql_error *error) {
    if (!sql_path_is_of_other_session(context, object->schema)) return STATUS_OK;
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

enum status sql_access_check_table(struct sql_context *context, const struct sql_object *object,
                                   uint32_t privileges, struct sql_error *error) {
    if (snapshot_lags(context) && !sql_system_is(object))
        return sql_access_confirm(context, object, privileges, error);
    const struct sql_role_set *roles = sql_roles_current(context);
    TRY(sql_access_check_schema(context, roles, object->schema, SQL_PRIVILEGE_USAGE, error));
    if (sql_acl_held(&object->acl, sql_acl_target(object), roles) & privileges) return STATUS_OK;
    return deny_object(object, error);
}

/* ---- current grants -------------------------------------------------------------------------- */

/* The descriptor lives until the transaction ends. */
static enum status find_object(struct sql_context *context, uint64_t id,
                               const struct sql_object **out, struct sql_error *error) {
    struct sql_catalog_view *view = &context->catalog;
    struct sql_catalog_pins *pins = view->pins;
    view->pins = &view->used;
    enum status status = sql_catalog_view_find_object(view, id, out, error);
    view->pins = pins;
    return status;
}

/* The grants of a function or sequence are gone with it. A retry may find its successor, except for
 * a sequence that was named by OID, and that the transaction does not see either. */
static enum status refuse_dropped(struct sql_context *context, enum ast_relation_kind kind,
                                  uint64_t id, const char *name, struct sql_error *error) {
    const struct sql_object *object;
    sql_transaction(context);
    enum status status = find_object(context, id, &object, error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    if (status == STATUS_NOT_FOUND && kind == AST_SEQUENCE)
        return sql_error_set(error, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                             name);
    TRY(sql_catalog_poll(context->server, &context->request, 0, error)); /* expires cached plans */
    if (status == STATUS_OK) sql_catalog_forget(context->catalog.cache, object);
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "could not serialize access: %s \"%s\" was dropped concurrently",
                        sql_kind(kind)->name, name);
    sql_error_set_cause(error, CAUSE_SCHEMA_CHANGED, id);
    return STATUS_CONFLICT;
}

/* Before it refuses, it validates the globals, so that a GRANT works at once on every node. */
static enum status check_current(struct sql_context *context, enum ast_relation_kind kind,
                                 uint64_t id, const char *name, uint32_t privileges,
                                 struct sql_error *error) {
    bool by_id = kind != AST_TABLE; /* its name was resolved earlier, perhaps by another role */
    if (context->identity.role == SQL_ROLE_ADMINISTRATOR) return STATUS_OK;
    for (int attempt = 0; attempt < 2; attempt++) {
        struct sql_rights_key key = {id, context->identity.role, SQL_AT_PRESENT};
        struct sql_object_rights rights;
        if (by_id && has_own_view(context, id)) key.moment = SQL_IN_TRANSACTION;
        TRY(sql_globals_refresh(context, attempt == 0 ? SQL_GLOBALS_MAX_AGE_NS : 0, error));
        TRY(sql_rights_find(context, key, 0, &rights, error));
        if ((rights.held & privileges) && (by_id || rights.uses_schema)) return STATUS_OK;
        bool is_dropped = by_id && rights.version == 0 && key.moment == SQL_AT_PRESENT;
        if (is_dropped && attempt > 0 && !(context->txn && txn_is_historical(context->txn)))
            return refuse_dropped(context, kind, id, name, error);
    }
    return deny(sql_kind(kind)->name, name, error);
}

enum status sql_access_check_read(struct sql_context *context, uint64_t table_id, const char *name,
                                  struct sql_error *error) {
    return check_current(context, AST_TABLE, table_id, name, SQL_PRIVILEGE_SELECT, error);
}

bool sql_access_may_differ_at(struct sql_context *context, hlc_timestamp timestamp) {
    if (context->identity.role == SQL_ROLE_ADMINISTRATOR || sql_role_has(context, SQL_SUPERUSER))
        return false;
    const struct sql_globals *globals = context->identity.globals;
    return globals->version != 0 && (globals->seen_at == 0 || timestamp < globals->seen_at);
}

/* A grant does not open what was dropped, truncated or overwritten before it. */
enum status sql_access_check_past(struct sql_context *context, enum ast_relation_kind kind,
                                  uint64_t id, const char *name, hlc_timestamp timestamp,
                                  struct sql_error *error) {
    struct sql_rights_key key = {id, context->identity.role, SQL_AT_PRESENT};
    struct sql_object_rights rights;
    bool is_function = kind == AST_FUNCTION;
    if (!sql_access_may_differ_at(context, timestamp) ||
        sql_roles_include(sql_roles_current(context), SQL_ROLE_READ_ALL_DATA))
        return STATUS_OK;
    TRY(sql_rights_find(context, key, 0, &rights, error));
    if (rights.held & SQL_RIGHT_OF_OWNER) return STATUS_OK;
    TRY(sql_rights_read_at(context, id, timestamp, &rights, error));
    if (is_function ? rights.held & SQL_PRIVILEGE_EXECUTE
                    : rights.uses_schema && (rights.held & SQL_PRIVILEGE_SELECT))
        return STATUS_OK;
    (void)deny(sql_kind(kind)->name, name, error);
    sql_error_detail(error, "The role did not have the privilege at %s.",
                     mvcc_timestamp_format(timestamp).text);
    sql_error_hint(error, "Read at a time after the GRANT, or start a new feed.");
    return STATUS_INVALID;
}

enum status sql_access_check_sequence(struct sql_context *context, uint64_t id, const char *name,
                                      uint32_t privileges, struct sql_error *error) {
    return check_current(context, AST_SEQUENCE, id, name, privileges, error);
}

enum status sql_access_check_call(struct sql_context *context, const RoutineDescriptor *routine,
                                  struct sql_error *error) {
    struct versions rights;
    TRY(check_current(context, AST_FUNCTION, routine->id, routine->name, SQL_PRIVILEGE_EXECUTE,
                      error));
    if (!snapshot_lags(context) || sql_role_has(context, SQL_SUPERUSER)) return STATUS_OK;
    TRY(find_versions(context, routine->id, NULL, &rights, error));
    return admit(context, !(rights.then.held & SQL_PRIVILEGE_EXECUTE),
                 has_changed(&rights) ? routine->name : NULL, error);
}

enum status sql_access_check_calls(struct sql_context *context, const struct sql_expr *expr,
                                   struct sql_error *error) {
    if (!expr) return STATUS_OK;
    if (sql_expr_routine(expr)) TRY(sql_access_check_call(context, sql_expr_routine(expr), error));
    for (uint32_t i = 0; i < expr->arg_count; i++)
        TRY(sql_access_check_calls(context, expr->args[i], error));
    return STATUS_OK;
}

enum status sql_access_check_unchanged(struct sql_context *context, const struct sql_object *object,
                                       struct sql_error *error) {
    struct arena arena = {0};
    const struct sql_object *present;
    struct txn *txn = txn_begin(context->server->options.txns, &context->request);
    enum status status = sql_catalog_read_object(txn, object->id, &arena, &present, error);
    bool is_same = status == STATUS_OK && present->version == object->version;
    txn_free(txn);
    arena_deinit(&arena);
    if (status != STATUS_NOT_FOUND) TRY(status);
    if (is_same) return STATUS_OK;
    (void)deny_object(object, error);
    sql_error_detail(error, "It has changed since the time that is read.");
    return STATUS_INVALID;
}

/* The owner is not in the definition, of which tables hold copies. */
static enum status find_function_owner(struct sql_context *context, uint64_t id, uint32_t *owner,
                                       struct sql_error *error) {
    const struct sql_object *function;
    if (context->catalog.changed) { /* the view would bypass the cache, and read for each call */
        struct sql_rights_key key = {id, context->identity.role, SQL_IN_TRANSACTION};
        struct sql_object_rights rights;
        TRY(sql_rights_find(context, key, 0, &rights, error));
        *owner = rights.owner;
        return rights.version != 0 ? STATUS_OK : STATUS_NOT_FOUND;
    }
    TRY(find_object(context, id, &function, error));
    *owner = sql_acl_owner(&function->acl);
    if (!txn_is_historical(context->txn) || sql_roles_include(sql_roles_current(context), *owner))
        return STATUS_OK;
    return sql_access_check_unchanged(context, function, error);
}

enum status sql_access_find_definer(struct sql_context *context, const RoutineDescriptor *routine,
                                    uint32_t *owner, struct sql_error *error) {
    struct versions rights;
    sql_transaction(context);
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, error));
    enum status status = find_function_owner(context, routine->id, owner, error);
    if (status == STATUS_NOT_FOUND) return sql_error_from_status(error, STATUS_CONFLICT);
    if (status != STATUS_OK || !snapshot_lags(context)) return status;
    TRY(find_versions(context, routine->id, NULL, &rights, error));
    bool has_new_owner = rights.now.version != 0 && rights.now.owner != rights.then.owner;
    return has_new_owner ? refuse_changed(routine->name, error) : STATUS_OK;
}

/* ---- queries --------------------------------------------------------------------------------- */

static enum status check_usage(struct sql_context *context, const struct sql_object *object,
                               struct sql_error *error) {
    struct sql_object_rights rights;
    if (strcmp(object->schema, "public") == 0)
        return sql_access_check_schema(context, sql_roles_current(context), "public",
                                       SQL_PRIVILEGE_USAGE, error);
    struct sql_rights_key key = {object->id, context->identity.role, SQL_AT_PRESENT};
    if (has_own_view(context, object->id)) key.moment = SQL_IN_TRANSACTION;
    TRY(sql_rights_find(context, key, object->version, &rights, error));
    return rights.uses_schema ? STATUS_OK : deny("schema", object->schema, error);
}

enum status sql_access_check_usage(struct sql_context *context, const struct sql_object *object,
                                   struct sql_error *error) {
    if (context->identity.role == SQL_ROLE_ADMINISTRATOR || sql_system_is(object)) return STATUS_OK;
    TRY(sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, error));
    enum status status = check_usage(context, object, error);
    if (status != STATUS_INVALID) return status;
    sql_error_clear(error); /* it may have just been granted on another node */
    TRY(sql_globals_refresh(context, 0, error));
    return check_usage(context, object, error);
}

/* The tables of a view are read with the privileges of the view's owner. */
static uint32_t held_as_planned(struct sql_context *context, const struct bound_access *access) {
    struct arena arena = {0};
    const struct sql_role_set *roles =
        access->view
            ? sql_roles_in_session(context, sql_acl_owner(&access->view->object.acl), true, &arena)
            : sql_roles_current(context);
    uint32_t held = sql_acl_held(&access->object->acl, sql_acl_target(access->object), roles);
    arena_deinit(&arena);
    return held;
}

/* In the past a view may have had another query, which its present grants do not cover. So the
 * reader needs privileges of its own on the tables. */
static enum status held_now(struct sql_context *context, const struct bound_access *access,
                            uint32_t *held, struct sql_error *error) {
    struct sql_rights_key key = {access->object->id, context->identity.role, SQL_AT_PRESENT};
    struct sql_object_rights rights;
    TRY(sql_rights_find(context, key, 0, &rights, error));
    *held = rights.uses_schema || access->object->kind == AST_FUNCTION ? rights.held : 0;
    return STATUS_OK;
}

static enum status check_as_planned(struct sql_context *context, const struct bound_access *access,
                                    bool runs, struct sql_error *error) {
    if (sql_system_is(access->object)) return STATUS_OK;
    if (access->named) TRY(check_usage(context, access->object, error));
    if (!runs) return STATUS_OK;
    uint32_t held = held_as_planned(context, access);
    if (txn_is_historical(context->txn)) TRY(held_now(context, access, &held, error));
    if (access->privileges & ~held) return deny_object(access->object, error);
    context->identity.hides_rows |= !(held & SQL_PRIVILEGE_SELECT);
    if (!txn_is_historical(context->txn) ||
        !(access->privileges & (SQL_PRIVILEGE_SELECT | SQL_PRIVILEGE_EXECUTE)))
        return STATUS_OK;
    return sql_access_check_past(context, access->object->kind, access->object->id,
                                 sql_object_name(access->object), txn_read_timestamp(context->txn),
                                 error);
}

/* Judges the whole statement twice: at the snapshot, and at present. */
static enum status check_both_versions(struct sql_context *context,
                                       const struct bound_statement *bound, bool runs,
                                       struct sql_error *error) {
    const char *changed = NULL;
    bool is_new = false, view_changed = false;
    for (uint32_t i = 0; i < bound->access_count; i++) {
        const struct bound_access *access = &bound->accesses[i];
        const struct sql_object *object = access->object;
        uint32_t needed = runs ? access->privileges : 0;
        struct versions view, rights;
        if (sql_system_is(object)) continue;
        if (access->view) TRY(find_versions(context, access->view->object.id, NULL, &view, error));
        TRY(find_versions(context, object->id, access->view ? &view : NULL, &rights, error));
        /* The snapshot outlives a DROP. */
        if (rights.now.version == 0) rights.now.held = held_as_planned(context, access);
        /* The owner needs no grant to refresh a materialized view. */
        if (!object->acl.is_explicit && context->refreshing &&
            (rights.now.held & SQL_RIGHT_OF_OWNER))
            needed = 0;
        if (has_changed(&rights)) changed = sql_object_name(object);
        view_changed |= object->kind == AST_VIEW && has_changed(&rights);
        if (access->named && !rights.now.uses_schema) return deny("schema", object->schema, error);
        /* The present query of a view may not use the object at all. */
        if (needed & ~rights.now.held)
            return view_changed && !access->named ? refuse_changed(changed, error)
                                                  : deny_object(object, error);
        is_new |= (needed & ~rights.then.held) || (access->named && !rights.then.uses_schema);
        context->identity.hides_rows |=
            runs && !(rights.then.held & rights.now.held & SQL_PRIVILEGE_SELECT);
    }
    return admit(context, is_new, changed, error);
}

/* Whoever reads a view, its owner needs the privileges: the query could pass what it reads to
 * setval. */
static enum status check_view_owners(struct sql_context *context,
                                     const struct bound_statement *bound, uint64_t max_age_ns,
                                     struct sql_error *error) {
    bool needs_both = context->borrowed_roles > 0 && context->identity.uses_new_grant;
    for (uint32_t i = 0; i < bound->access_count; i++) {
        const struct bound_access *access = &bound->accesses[i];
        if (!access->view || sql_acl_owner(&access->view->object.acl) == SQL_ROLE_ADMINISTRATOR)
            continue;
        bool is_system = sql_system_is(access->object);
        if (is_system && !sql_access_is_secret(access->object)) continue;
        TRY(sql_globals_refresh(context, max_age_ns, error));
        const RoleDescriptor *owner =
            sql_role_by_oid(context->identity.globals, access->view->object.acl.owner);
        if (owner && (owner->attributes & SQL_SUPERUSER)) continue;
        if (!is_system && snapshot_lags(context))
            needs_both = true;
        else if (is_system || (access->privileges & ~held_as_planned(context, access)))
            return deny_object(access->object, error);
    }
    if (!needs_both || !snapshot_lags(context)) return STATUS_OK;
    return check_both_versions(context, bound, true, error);
}

bool sql_access_is_secret(const struct sql_object *system_table) {
    return strcmp(system_table->name, "pg_authid") == 0 ||
           strcmp(system_table->name, "pg_shadow") == 0;
}

enum status sql_access_check_query(struct sql_context *context, const struct bound_statement *bound,
                                   bool runs, struct sql_error *error) {
    bool borrows_past = context->borrowed_roles > 0 && txn_is_historical(context->txn);
    for (uint32_t i = 0; borrows_past && i < bound->access_count; i++) {
        const struct sql_object *object = bound->accesses[i].object;
        if (!sql_system_is(object) && (object->kind == AST_VIEW || object->kind == AST_FUNCTION))
            TRY(sql_access_check_unchanged(context, object, error));
    }
    for (uint32_t i = 0; runs && i < bound->access_count; i++)
        TRY(sql_access_check_session(context, bound->accesses[i].object, error));
    if (sql_role_has(context, SQL_SUPERUSER)) {
        /* A historical read changes nothing, and its view's owner may have been dropped. */
        if (!runs || txn_is_historical(context->txn)) return STATUS_OK;
        enum status status = check_view_owners(context, bound, SQL_GLOBALS_MAX_AGE_NS, error);
        if (status != STATUS_INVALID) return status;
        sql_error_clear(error);
        return check_view_owners(context, bound, 0, error);
    }
    /* Checking USAGE may reveal that the snapshot lags. */
    for (uint32_t i = 0; i < bound->access_count && !snapshot_lags(context); i++)
        TRY(check_as_planned(context, &bound->accesses[i], runs, error));
    return snapshot_lags(context) ? check_both_versions(context, bound, runs, error) : STATUS_OK;
}

/* ---- other sessions -------------------------------------------------------------------------- */

bool sql_access_may_observe_all(struct sql_context *context) {
    return sql_roles_include(sql_roles_current(context), SQL_ROLE_READ_ALL_STATS);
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
