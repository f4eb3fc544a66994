/* sql_ddl_grant.h - what GRANT shares with changes of owners and of default privileges.
 *
 * The caller has called sql_globals_begin_change. */
#ifndef CAIRN_SQL_DDL_GRANT_H
#define CAIRN_SQL_DDL_GRANT_H

#include "sql_ddl_global.h"

#define INVALID_GRANT "0LP01"

/* Anything that has an access control list. */
struct ddl_object {
    enum ast_grant_target target;
    const char *kind, *name;
    struct sql_acl acl;
    const struct sql_object *descriptor; /* NULL: a database, or its schema public */
    const DatabaseDescriptor *database;
};

struct ddl_object ddl_object_of(const struct sql_object *object);
struct ddl_object ddl_object_of_database(struct ddl *ddl, const DatabaseDescriptor *database);
/* Looks up the schema `name` and its access control list. Fails with 3F000 if the schema does not
 * exist, and with 42501 if it is a system schema. */
enum status ddl_find_schema(struct ddl *ddl, const char *name, struct ddl_object *out) MUST_CHECK;
/* Stores the object's access control list. If object->table is NULL, this reloads the session's
 * globals, and pointers into them become invalid. */
enum status ddl_save_object(struct ddl *ddl, const struct ddl_object *object) MUST_CHECK;

/* Sets *out to the privileges that the statement names, or for ALL to all that the object can have.
 * Fails with 42601 for an unknown privilege, and with 0LP01 for one that does not apply to this
 * kind of object. */
enum status ddl_requested_privileges(struct ddl *ddl, const struct ddl_object *object,
                                     uint32_t *out) MUST_CHECK;
/* Grants or revokes, as the statement says, for each of its grantees. */
enum status ddl_change_grantees(struct ddl *ddl, struct sql_grant grant,
                                struct sql_acl *acl) MUST_CHECK;

enum status ddl_alter_default_privileges(struct ddl *ddl) MUST_CHECK;
/* Removes the current database's default privileges for and to a role. */
enum status ddl_forget_role_defaults(struct ddl *ddl, uint32_t role) MUST_CHECK;

#endif
