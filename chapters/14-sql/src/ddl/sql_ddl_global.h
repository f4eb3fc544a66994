/* sql_ddl_global.h - statements on databases, roles and privileges, and what they share. */
#ifndef CAIRN_SQL_DDL_GLOBAL_H
#define CAIRN_SQL_DDL_GLOBAL_H

#include "sql_ddl_internal.h"
#include "sql_path.h"
#include "sql_roles.h"

/* Runs GRANT or REVOKE of role memberships. Call sql_globals_begin_change first. */
enum status ddl_grant_roles(struct ddl *ddl, const struct ast_grant *grant) MUST_CHECK;

/* Removes what the database's descriptor records about a dropped schema. A NULL `schema` means the
 * schema public. */
enum status ddl_forget_schema_grants(struct ddl *ddl, const struct sql_object *schema) MUST_CHECK;
/* Drops the permanent objects that the roles own. Fails with 2BP01 if other objects depend on them
 * and `cascade` is false. */
enum status ddl_drop_objects_of(struct ddl *ddl, const struct sql_role_set *owners,
                                bool public_schema, bool cascade) MUST_CHECK;

static inline bool ddl_is_temporary(const struct sql_object *object) {
    return sql_path_temporary_node(sql_object_schema(object)) != 0;
}

/* Both are permanent, or both are temporary objects of one session. */
static inline bool ddl_same_lifetime(const struct sql_object *a, const struct sql_object *b) {
    return (!ddl_is_temporary(a) && !ddl_is_temporary(b)) || strcmp(a->schema, b->schema) == 0;
}

/* Makes the transaction conflict with a DROP ROLE of a role that it stores a reference to. */
enum status ddl_keep_role(struct ddl *ddl, uint32_t role) MUST_CHECK;
/* Finds the role `name` as an object's new owner, and applies ddl_keep_role to it. Fails with 42704
 * if the role does not exist, and with 42501 if the current role is not a member of it. */
enum status ddl_find_new_owner(struct ddl *ddl, const char *name, uint32_t *out) MUST_CHECK;
/* Applies the statement's SET or RESET to a list of settings, which it replaces by a copy. */
enum status ddl_change_settings(struct ddl *ddl, uint32_t database_oid,
                                SettingDescriptor ***settings, size_t *count) MUST_CHECK;
/* Checks the value of CONNECTION LIMIT. Fails with 0A000 unless it is -1, which means no limit. */
enum status ddl_check_connection_limit(struct ddl *ddl, const char *value) MUST_CHECK;

#endif
