/* sql_system_globals.h - databases, roles and privileges, for the other files of pg_catalog. */
#ifndef CAIRN_SQL_SYSTEM_GLOBALS_H
#define CAIRN_SQL_SYSTEM_GLOBALS_H

#include "sql_roles.h"
#include "sql_system_internal.h"

extern const struct system_schema system_globals, system_privileges;

/* Finds a database by name or by OID. Sets *out to NULL for an unknown OID. */
enum status system_find_database(struct sql_context *context, const struct sql_datum *named,
                                 struct arena *arena, const DatabaseDescriptor **out,
                                 struct sql_error *error) MUST_CHECK;
/* Answers SQL_ASK_PRIVILEGE and SQL_ASK_MEMBERSHIP, for has_table_privilege, pg_has_role and the
 * like. */
enum status system_has_privilege(struct sql_context *context, enum sql_question asked,
                                 const struct sql_datum *args, struct arena *arena,
                                 struct sql_datum *out, struct sql_error *error) MUST_CHECK;
enum status system_default_acl(struct sql_context *context, const struct sql_datum *args,
                               struct arena *arena, struct sql_datum *out,
                               struct sql_error *error) MUST_CHECK;

#endif
