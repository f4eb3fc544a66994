/* sql_roles.c - see sql_roles.h. */
#include "sql_roles.h"

#include <stdio.h>
#include <strings.h>

#include "sql_text.h"

/* No role has this OID, so a session that acts as it has no privileges. */
enum { DROPPED_ROLE = 1 };

static void copy_name(char out[SQL_NAME_MAX + 1], const char *name) {
    int len = (int)sql_text_fit(SQL_NAME, slice_of_string(name)).len;
    snprintf(out, SQL_NAME_MAX + 1, "%.*s", len, name);
}

void sql_roles_log_in(struct sql_context *context, uint32_t role) {
    context->identity.login_role = role;
    sql_roles_settings_changed(context, NULL, NULL);
}

/* ---- names ----------------------------------------------------------------------------------- */

static const RoleDescriptor *find_named(const struct sql_context *context, const char *name) {
    const struct sql_identity *identity = &context->identity;
    if (!identity->globals) return NULL;
    const RoleDescriptor *role = sql_role_by_name(identity->globals, name);
    if (role || strcmp(name, context->user) != 0) return role;
    return sql_role_by_oid(identity->globals, identity->login_role);
}

enum status sql_role_find(const struct sql_context *context, const char *name,
                          const RoleDescriptor **out, struct sql_error *error) {
    const struct sql_identity *identity = &context->identity;
    if (strcmp(name, "current_user") == 0 || strcmp(name, "current_role") == 0)
        *out = sql_role_by_oid(identity->globals, identity->role);
    else if (strcmp(name, "session_user") == 0)
        *out = sql_role_by_oid(identity->globals, identity->session_role);
    else
        *out = find_named(context, name);
    if (*out) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT, "role \"%s\" does not exist", name);
    return STATUS_INVALID;
}

bool sql_role_stands_for_administrator(const struct sql_context *context, const char *name) {
    const struct sql_server_options *options = &context->server->options;
    if (options->authenticates) return false;
    return !options->owner_name || strcmp(name, options->owner_name) == 0 ||
           strcmp(name, "root") == 0 || strcmp(name, "postgres") == 0;
}

enum status sql_role_find_user(const struct sql_context *context, const char *name,
                               const RoleDescriptor **out, struct sql_error *error) {
    enum status status = sql_role_find(context, name, out, error);
    if (status == STATUS_OK || !sql_role_stands_for_administrator(context, name)) return status;
    sql_error_clear(error);
    *out = sql_role_by_oid(context->identity.globals, SQL_ROLE_ADMINISTRATOR);
    return STATUS_OK;
}

const char *sql_role_name(const struct sql_context *context, uint32_t oid) {
    const RoleDescriptor *role = sql_role_by_oid(context->identity.globals, oid);
    if (oid == SQL_ROLE_ADMINISTRATOR && find_named(context, context->user) == role)
        return context->user;
    return role ? role->name : NULL;
}

/* ---- attributes and membership --------------------------------------------------------------- */

static bool has_attribute(const struct sql_context *context, uint32_t oid, uint32_t attribute) {
    if (oid == SQL_ROLE_ADMINISTRATOR) return true;
    const RoleDescriptor *role = sql_role_by_oid(context->identity.globals, oid);
    return role && (role->attributes & (attribute | SQL_SUPERUSER));
}

bool sql_role_has(const struct sql_context *context, enum sql_role_attribute attribute) {
    return has_attribute(context, context->identity.role, attribute);
}

const struct sql_role_set *sql_roles_in_session(const struct sql_context *context, uint32_t role,
                                                bool inherited, struct arena *arena) {
    const struct sql_globals *globals = context->identity.globals;
    return sql_roles_of(globals, role, inherited,
                        sql_database_by_id(globals, context->catalog.database_id), arena);
}

const struct sql_role_set *sql_roles_current(struct sql_context *context) {
    static const struct sql_role_set administrator = {.superuser = true};
    struct sql_identity *identity = &context->identity;
    struct sql_current_roles *current = &identity->current;
    if (identity->role == SQL_ROLE_ADMINISTRATOR) return &administrator;
    if (!current->roles || current->role != identity->role ||
        current->version != identity->globals->version) {
        arena_reset(&current->arena);
        current->version = identity->globals->version;
        current->role = identity->role;
        current->roles = sql_roles_in_session(context, identity->role, true, &current->arena);
    }
    return current->roles;
}

bool sql_role_is_member(const struct sql_context *context, uint32_t member, uint32_t role) {
    struct arena arena;
    if (member == role || member == SQL_ROLE_ADMINISTRATOR) return true;
    arena_init(&arena, 0);
    bool is_member = sql_roles_include(sql_roles_in_session(context, member, false, &arena), role);
    arena_deinit(&arena);
    return is_member;
}

/* ---- SET ROLE -------------------------------------------------------------------------------- */

enum status sql_roles_check_setting(const struct sql_context *context, const char *setting,
                                    const char *value, struct sql_error *error) {
    const struct sql_identity *identity = &context->identity;
    bool is_role = strcmp(setting, "role") == 0;
    if (is_role && strcmp(value, "none") == 0) return STATUS_OK;
    const RoleDescriptor *role = find_named(context, value);
    if (!role)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "role \"%s\" does not exist",
                             value);
    bool allowed = is_role ? sql_role_is_member(context, identity->session_role, role->oid)
                           : role->oid == identity->login_role ||
                                 has_attribute(context, identity->login_role, SQL_SUPERUSER);
    if (allowed) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "permission denied to set %s \"%s\"",
                         is_role ? "role" : "session authorization", value);
}

/* ROLLBACK and RESET restore a name, which may belong to another role by then: check it again. */
static uint32_t role_of_setting(const struct sql_context *context, const char *setting,
                                const char *value) {
    struct sql_error ignored;
    const RoleDescriptor *role = find_named(context, value);
    return role && sql_roles_check_setting(context, setting, value, &ignored) == STATUS_OK
               ? role->oid
               : DROPPED_ROLE;
}

void sql_roles_settings_changed(struct sql_context *context, const char *authorization,
                                const char *role) {
    struct sql_identity *identity = &context->identity;
    bool has_role = role && strcmp(role, "none") != 0;
    identity->session_role = authorization
                                 ? role_of_setting(context, "session_authorization", authorization)
                                 : identity->login_role;
    identity->role = has_role ? role_of_setting(context, "role", role) : identity->session_role;
    copy_name(identity->session_name, authorization ? authorization : context->user);
    copy_name(identity->name, has_role ? role : identity->session_name);
    identity->has_user_schema = false; /* until sql_access_find_user_schema */
}

enum status sql_settings_check_privilege(const struct sql_context *context, const char *name,
                                         struct sql_error *error) {
    bool restricted = strcasecmp(name, "log_min_duration_statement") == 0 ||
                      strcasecmp(name, "session_replication_role") == 0;
    if (!restricted || sql_role_has(context, SQL_SUPERUSER)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "permission denied to set parameter \"%s\"", name);
}

bool sql_settings_is_role(const char *name) {
    return strcasecmp(name, "role") == 0 || strcasecmp(name, "session_authorization") == 0;
}
