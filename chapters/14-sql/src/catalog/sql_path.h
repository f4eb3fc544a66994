/* sql_path.h - the search path: in which schemas a name without one is sought, and made.
 *
 * Each schema before the right one costs a statement a look at the catalog, unless it is prepared.
 * So the default path skips "$user" unless sql_access_find_user_schema has found that schema. */
#ifndef CAIRN_SQL_PATH_H
#define CAIRN_SQL_PATH_H

#include <stddef.h>

#include "sql_context.h"
#include "sql_error.h"

#define SQL_PATH_DEFAULT "\"$user\", public"

/* The setting has this value now: "$user", public. */
void sql_path_changed(struct sql_context *context, const char *value);
/* The current role has changed, or whether it has a schema of its own. */
void sql_path_follow_role(struct sql_context *context);
/* The path may name schemas that do not exist. Suspends. */
enum status sql_path_has_schema(struct sql_context *context, const char *name, bool *exists,
                                struct sql_error *error) MUST_CHECK;
/* Gives the session a schema of its own, which stands first in its path unless that names
 * pg_temp. */
void sql_path_make_temporary(struct sql_context *context);
/* Leaves that schema to the sweeper, as the end of the session does. This cannot be undone. */
void sql_path_discard_temporary(struct sql_context *context);
bool sql_path_is_of_other_session(const struct sql_context *context, const char *schema);
/* Is it that of a session which has ended, here or before this node has started? */
bool sql_path_is_abandoned(struct sql_context *const *contexts, unsigned node, const char *schema);
/* The node that its name tells of, if it is a temporary one; else 0. */
unsigned sql_path_temporary_node(const char *schema);
void sql_path_deinit(struct sql_context *context);

#endif
