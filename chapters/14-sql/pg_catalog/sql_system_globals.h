/* sql_system_globals.h - databases, roles and privileges, for the other files of pg_catalog. */
#ifndef CAIRN_SQL_SYSTEM_GLOBALS_H
#define CAIRN_SQL_SYSTEM_GLOBALS_H

#include "sql_roles.h"
#include "sql_system_internal.h"

extern const struct system_schema system_globals;

/* Brings the session's snapshot of databases and roles up to date, once for each statement. */
enum status system_read_globals(struct sql_session *session, struct sql_error *error) MUST_CHECK;
/* An array literal such as {anna=arw/anna,=r/anna}; NULL if the default privileges apply. */
struct sql_datum system_acl_text(const struct sql_session *session, const struct sql_acl *acl,
                                 struct arena *arena);

#endif
