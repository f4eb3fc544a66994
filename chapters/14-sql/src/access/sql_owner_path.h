/* sql_owner_path.h - name resolution for code that implicitly runs as a table's owner, such as a
 * trigger that a cascade fires.
 *
 * A caller who controlled the search path could have any code run with the owner's privileges. So
 * the caller's path is replaced by the table's schema, the function's schema, the database's
 * configured path and public. Whatever the path, a lookup finds neither the caller's objects nor
 * other roles' temporary objects.
 *
 * PostgreSQL searches the caller's path. A name that means another object there fails with
 * 0A000. */
#ifndef CAIRN_SQL_OWNER_PATH_H
#define CAIRN_SQL_OWNER_PATH_H

#include "sql_context.h"

typedef enum status sql_owner_code(void *arg, struct sql_error *error);

/* Copies the schemas that PostgreSQL would search at this point. The list ends with NULL. */
const char *const *sql_owner_path_of_caller(const struct sql_context *context, struct arena *arena);
/* Calls `run` with the owner's search path. The current role must already have been switched from
 * `caller` to the owner; `caller_path` was taken before that. */
enum status sql_owner_path_run(struct sql_context *context, uint32_t caller,
                               const char *const *caller_path, const char *table_schema,
                               sql_owner_code *run, void *arg, struct sql_error *error) MUST_CHECK;
/* Calls `run`, which executes a function of this schema. Adds the schema to an owner's path, unless
 * the owner's code has set another path. */
enum status sql_owner_path_call(struct sql_context *context, const char *schema,
                                sql_owner_code *run, void *arg, struct sql_error *error) MUST_CHECK;

#endif
