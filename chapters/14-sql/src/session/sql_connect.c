/* sql_connect.c - resolves a session's user and database, and applies their stored settings. */
#include <strings.h>

#include "sql_catalog_codec.h"
#include "sql_database.h"
#include "sql_roles.h"
#include "sql_session_internal.h"
#include "sql_settings.h"
#include "sql_statement_table.h"
#include "sql_text.h"

#define CONNECT_LIMIT_NS (1 * NS_PER_S)
#define AUTHENTICATED_LIMIT_NS (10 * NS_PER_S)

/* NULL: the session's user name is refused. */
static const RoleDescriptor *find_login_role(const struct sql_context *context,
                                             const struct sql_globals *globals) {
    const RoleDescriptor *role = sql_role_by_name(globals, context->user);
    if (role || !sql_role_stands_for_administrator(context, context->user)) return role;
    return sql_role_by_oid(globals, SQL_ROLE_ADMINISTRATOR);
}

static enum status refuse_user(const struct sql_context *context, struct sql_error *error) {
    (void)sql_error_set(error, "28000", "role \"%s\" does not exist", context->user);
    sql_error_hint(error, "Connect as user \"" SQL_ADMINISTRATOR "\", who can run CREATE USER.");
    return STATUS_INVALID;
}

/* A client that names no database asks for the one with its user's name. */
static enum status check_unknown_name(struct sql_session *session, struct sql_error *error) {
    struct sql_context *context = &session->context;
    bool refused = !sql_role_stands_for_administrator(context, context->database);
    if (!refused && context->identity.globals->version != 0) {
        struct txn *txn = txn_begin(context->server->options.txns, &context->request);
        enum status status = sql_globals_was_dropped(txn, context->database, &refused, error);
        txn_free(txn);
        TRY(status);
    }
    if (!refused) return STATUS_OK;
    enum status status = sql_database_refuse_missing(context->database, error);
    sql_error_hint(error, "Connect to the default database, \"" SQL_DEFAULT_DATABASE
                          "\". There, CREATE DATABASE makes a new, empty one.");
    return status;
}

static enum status check_connect(const struct sql_session *session, const RoleDescriptor *role,
                                 const DatabaseDescriptor *database, struct sql_error *error) {
    struct arena arena;
    if (!(role->attributes & SQL_LOGIN))
        return sql_error_set(error, "28000", "role \"%s\" is not permitted to log in", role->name);
    if (database->refuses_connections)
        return sql_error_set(error, "55000",
                             "database \"%s\" is not currently accepting connections",
                             session->context.database);
    arena_init(&arena, 0);
    struct sql_acl acl = sql_acl_unpack(database->acl, &arena);
    uint32_t held = sql_acl_held(
        &acl, AST_ON_DATABASE,
        sql_roles_of(session->context.identity.globals, role->oid, true, database, &arena));
    arena_deinit(&arena);
    if (held & SQL_PRIVILEGE_CONNECT) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                        "permission denied for database \"%s\"", session->context.database);
    sql_error_detail(error, "User does not have CONNECT privilege.");
    return STATUS_INVALID;
}

/* The zone was known when it was stored, but this node's tz database lacks it. In any other zone,
 * the session would read and write wrong times. */
static enum status refuse_zone(const char *zone, struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "this node does not know the role's or database's time zone \"%s\"", zone);
    sql_error_hint(error, "Install tzdata and tzdata-legacy and restart the node, or set TimeZone "
                          "when you connect, as in PGTZ=UTC psql.");
    return STATUS_INVALID;
}

/* A setting that has a value keeps it. One that is no longer valid causes a warning, except for the
 * time zone. */
static enum status apply_settings(struct sql_session *session, SettingDescriptor *const *settings,
                                  size_t count, uint32_t database_oid, struct sql_error *error) {
    for (size_t i = 0; i < count; i++) {
        struct sql_error warning = {0};
        if (settings[i]->database_oid != database_oid ||
            sql_settings_is_set(session, settings[i]->name))
            continue;
        if (sql_session_set(session, settings[i]->name, settings[i]->value, &warning) == STATUS_OK)
            continue;
        if (strcasecmp(settings[i]->name, "TimeZone") == 0)
            return refuse_zone(settings[i]->value, error);
        sql_notice(&session->context, SQL_WARNING, warning.sqlstate, warning.message);
    }
    return STATUS_OK;
}

/* The most specific settings come first. */
static enum status apply_defaults(struct sql_session *session, const RoleDescriptor *role,
                                  const DatabaseDescriptor *database, struct sql_error *error) {
    const DatabaseDescriptor *first = session->context.identity.globals->databases[0];
    TRY(apply_settings(session, role->settings, role->n_settings, sql_database_oid(database->id),
                       error));
    TRY(apply_settings(session, role->settings, role->n_settings, 0, error));
    TRY(apply_settings(session, database->settings, database->n_settings, 0, error));
    return apply_settings(session, first->all_role_settings, first->n_all_role_settings, 0, error);
}

static enum status resolve_names(struct sql_session *session, uint64_t max_age_ns,
                                 struct sql_error *error) {
    struct sql_context *context = &session->context;
    TRY(sql_globals_refresh(context, max_age_ns, error));
    const struct sql_globals *globals = context->identity.globals;
    TRY(sql_globals_check_restored(globals, error));
    const RoleDescriptor *role = find_login_role(context, globals);
    if (!role) return refuse_user(context, error);
    const DatabaseDescriptor *named = sql_database_by_name(globals, context->database);
    const DatabaseDescriptor *database = named ? named : globals->databases[0];
    if (!named) TRY(check_unknown_name(session, error));
    TRY(check_connect(session, role, database, error));

    context->identity.state = named ? SQL_CONNECTED : SQL_UNRECORDED;
    context->catalog.database_id = database->id;
    context->catalog.locale =
        (struct sql_locale){(enum sql_collation)database->collation, database->unicode};
    if (!sql_collation_is_icu(context->catalog.locale.collation))
        context->catalog.lc_collate = sql_collation_locale(context->catalog.locale.collation);
    context->identity.applies_defaults = true;
    sql_roles_log_in(context, role->oid);
    enum status status = apply_defaults(session, role, database, error);
    context->identity.applies_defaults = false;
    if (status != STATUS_OK) context->identity.state = SQL_UNRESOLVED; /* so no query may run */
    return status;
}

static bool is_unavailable(enum status status) {
    return status != STATUS_OK && status != STATUS_INVALID && status != STATUS_CORRUPT;
}

enum status sql_session_connect(struct sql_session *session, struct sql_error *error) {
    struct sql_context *context = &session->context;
    const struct sql_server *server = context->server;
    /* The administrator always exists, and must be able to examine a node that is cut off. */
    bool trusts = !server->options.authenticates ||
                  (sql_session_is_direct(session) && strcmp(context->user, SQL_ADMINISTRATOR) == 0);
    context->database[sql_text_fit(SQL_NAME, slice_of_string(context->database)).len] = '\0';
    context->identity.state = SQL_UNRESOLVED;
    context->request = request_init(
        env_deadline_ns(server->options.env, trusts ? CONNECT_LIMIT_NS : AUTHENTICATED_LIMIT_NS));
    enum status status = resolve_names(session, 0, error);
    /* During a restore, health checks succeed and all other statements are refused. */
    if (context->identity.globals && context->identity.globals->version == SQL_GLOBALS_RESTORING)
        return STATUS_OK;
    if (!trusts || !is_unavailable(status)) return status;
    /* A node that is cut off still accepts clients. An old snapshot serves for the names that it
     * knows; any other name may have become a role or a database since. */
    const struct sql_globals *old = server->globals.snapshot;
    if (old && find_login_role(context, old) && sql_database_by_name(old, context->database))
        status = resolve_names(session, UINT64_MAX, error);
    return is_unavailable(status) ? STATUS_OK : status;
}

/* What drivers and health checks send: SET, SHOW, SELECT 1. */
static bool needs_database(const struct ast_statement *statement) {
    static const char health_check[] = "select 1";
    if (statement->kind == AST_SET) return sql_settings_is_role(statement->variable->name);
    if (sql_statement_is(statement, SQL_NO_DATABASE)) return false;
    return statement->text.len != strlen(health_check) ||
           strncasecmp((const char *)statement->text.data, health_check, statement->text.len) != 0;
}

enum status sql_session_resolve(struct sql_session *session, const struct ast_statement *statement,
                                struct sql_error *error) {
    if (session->context.identity.state != SQL_UNRESOLVED || !needs_database(statement))
        return STATUS_OK;
    return resolve_names(session, 0, error);
}
