/* sql_check_overloads.h - finds the indexes that queries may have to skip, for `cairn check`.
 *
 * An index computes a stored function with built-in functions alone. Elsewhere, a quoted body calls
 * an overload of such a function if that matches better, so the function gives another answer, and
 * the query does not use the index (sql_binder_routine.c). That depends on the session's search
 * path, so only the names are compared here. Never suspends. */
#ifndef CAIRN_SQL_CHECK_OVERLOADS_H
#define CAIRN_SQL_CHECK_OVERLOADS_H

#include "sql_catalog_store.h"

/* The descriptor, among `all`, of a stored function whose name a function of this index calls
 * without pg_catalog; or NULL. `arena` is for scratch memory. */
const struct sql_stored_function *sql_check_find_overload(const struct sql_table *table,
                                                          const struct sql_index *index,
                                                          struct sql_catalog_objects all,
                                                          struct arena *arena);

#endif
