/* sql_database.h - databases as sessions use them.
 *
 * A database is a namespace: table ids are global, and names are stored under the database's id. A
 * client that names no database sends its user's name. If that stands for the administrator
 * (sql_roles.h) and no database has it, the client uses database 0. Once it has written there, the
 * name is recorded as an *alias* of database 0. CREATE DATABASE refuses an alias, because the new
 * database would hide that client's tables. Releases up to 0.11 recorded any name in this way.
 *
 * Functions that return a status may suspend. */
#ifndef CAIRN_SQL_DATABASE_H
#define CAIRN_SQL_DATABASE_H

#include "sql_globals.h"

enum { SQL_ALIASES_MAX = 100 };

/* Sets error 3D000, which says that the database does not exist, and returns its status. */
enum status sql_database_refuse_missing(const char *name, struct sql_error *error);
/* For the session of a job, whose user name and database id are set. Defaults and checks are then
 * evaluated with the privileges of `role`; 0 is the administrator. */
enum status sql_database_enter_job(struct sql_context *context, uint32_t role,
                                   struct sql_error *error) MUST_CHECK;
/* Call before a statement that writes rows or changes the catalog. Records the session's database
 * name as an alias if necessary. Makes DDL conflict with a concurrent DROP DATABASE, unless the DDL
 * `is_global` (on databases or roles). Fails with 3D000 if the database has been dropped, or if the
 * session's name for it has come to mean another. */
enum status sql_database_prepare_write(struct sql_context *context, bool is_ddl, bool is_global,
                                       struct sql_error *error) MUST_CHECK;
/* Finds a database in the session's snapshot of the globals. The name under which the session
 * connected finds the session's database. Fails with 3D000 if there is no such database. */
enum status sql_database_find(const struct sql_context *context, const char *name,
                              const DatabaseDescriptor **out, struct sql_error *error) MUST_CHECK;
/* As sql_database_find, for a change of the database. Fails with 0A000 for a template's name. */
enum status sql_database_find_to_change(const struct sql_context *context, const char *name,
                                        const DatabaseDescriptor **out,
                                        struct sql_error *error) MUST_CHECK;
/* Fails with 0A000 unless the first part of a three-part name is the current database. */
enum status sql_database_check_qualifier(const struct sql_context *context, const char *name,
                                         struct sql_error *error) MUST_CHECK;
/* Returns the database's name as this session sees it. A session in database 0 sees the name that
 * its client connected with. */
const char *sql_database_name(const struct sql_context *context,
                              const DatabaseDescriptor *database);
/* Drops the tables, and then the row, of each database that is marked as dropped. It takes many
 * transactions, and any node may repeat or continue it. */
enum status sql_database_purge(struct sql_server *server, struct sql_error *error) MUST_CHECK;

#endif
