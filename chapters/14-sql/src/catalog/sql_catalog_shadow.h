/* sql_catalog_shadow.h - detects a new name that can take over the uses of another object.
 *
 * Other nodes find new names by polling (sql_catalog_expiry.h). That is soon enough for a name that
 * meant nothing before, because a failed lookup is not cached. But a new schema can join a search
 * path, a table can hide one in a later schema, and a function can be a better overload. Until its
 * next poll, a node would go on using the other object. So the commit of such a name is announced
 * to all nodes. Temporary objects concern only their own session. */
#ifndef CAIRN_SQL_CATALOG_SHADOW_H
#define CAIRN_SQL_CATALOG_SHADOW_H

#include "sql_context.h"

/* A list of the names that a transaction has added. NULL is the empty list. */
struct sql_new_name;

/* Adds a copy of the name to the view's list, unless it is temporary. `schema` is "" for the name
 * of a schema. Never suspends. */
void sql_new_names_add(struct sql_catalog_view *view, const char *schema, const char *name);
/* Empties the view's list, and returns it. The caller frees it. */
struct sql_new_name *sql_new_names_take(struct sql_catalog_view *view);
void sql_new_names_free(struct sql_new_name *names);

/* Call after the commit. Returns whether one of the names is a schema's, or is in use elsewhere in
 * its database or by a built-in function. Also true if that cannot be determined with a few reads.
 * Suspends. */
bool sql_new_names_may_shadow(struct sql_server *server, const struct sql_new_name *names);

#endif
