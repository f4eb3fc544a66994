/* sql_roles.h - a session's roles, and role names as that session understands them.
 *
 * Without authentication, a few user names that are not roles stand for the administrator, which
 * the session then sees under that name.
 *
 * Nothing here suspends. Lookups use context->identity.globals, which the caller has refreshed. */
#ifndef CAIRN_SQL_ROLES_H
#define CAIRN_SQL_ROLES_H

#include "sql_acl.h"

/* Makes `role` the session's role at login, under the session's user name. */
void sql_roles_log_in(struct sql_context *context, uint32_t role);

/* Finds a role by name; also accepts "current_user", "current_role" and "session_user". Fails with
 * 42704 if there is no such role. */
enum status sql_role_find(const struct sql_context *context, const char *name,
                          const RoleDescriptor **out, struct sql_error *error) MUST_CHECK;
/* Whether `name` means the administrator unless a role has it. Without authentication, those that
 * clients send by default do: the name of the node's Unix user, "root" and "postgres". */
bool sql_role_stands_for_administrator(const struct sql_context *context, const char *name);
/* Like sql_role_find, but such a name finds the administrator. */
enum status sql_role_find_user(const struct sql_context *context, const char *name,
                               const RoleDescriptor **out, struct sql_error *error) MUST_CHECK;
/* NULL if there is no such role. */
const char *sql_role_name(const struct sql_context *context, uint32_t oid);

/* The current role as an object or a job stores its owner: 0 stands for the administrator. */
static inline uint32_t sql_roles_stored_owner(const struct sql_context *context) {
    return context->identity.role == SQL_ROLE_ADMINISTRATOR ? 0 : context->identity.role;
}

/* Does the current role have the attribute, or is it a superuser? */
bool sql_role_has(const struct sql_context *context, enum sql_role_attribute attribute);
/* sql_roles_of, in the session's database. */
const struct sql_role_set *sql_roles_in_session(const struct sql_context *context, uint32_t role,
                                                bool inherited, struct arena *arena);
/* The roles whose privileges the session has. Valid until its role or its snapshot changes. */
const struct sql_role_set *sql_roles_current(struct sql_context *context);
/* May `member` SET ROLE to `role`? */
bool sql_role_is_member(const struct sql_context *context, uint32_t member, uint32_t role);

/* Checks a new value of the setting "role" or "session_authorization". Fails with 22023 if the role
 * does not exist, and with 42501 if the session may not switch to it. */
enum status sql_roles_check_setting(const struct sql_context *context, const char *setting,
                                    const char *value, struct sql_error *error) MUST_CHECK;
/* Applies the values of both settings, after either has changed. */
void sql_roles_settings_changed(struct sql_context *context, const char *authorization,
                                const char *role);

/* Fails with 42501 if only superusers may change the setting, and the session is not one. */
enum status sql_settings_check_privilege(const struct sql_context *context, const char *name,
                                         struct sql_error *error) MUST_CHECK;
/* Is `name` the setting "role" or "session_authorization"? */
bool sql_settings_is_role(const char *name);

#endif
