/* routine_overload.h - lists the stored functions of a name, and decides which owners' functions a
 * call may use. */
#ifndef CAIRN_ROUTINE_OVERLOAD_H
#define CAIRN_ROUTINE_OVERLOAD_H

#include "sql_context.h"
#include "sql_overload.h"

extern const struct sql_overload_ops routine_overloads;

/* False if no call in the expression has the name of a stored function. Usually sends no request,
 * but may suspend. */
bool routine_may_be_overloaded(struct sql_context *context, struct arena *arena,
                               const struct ast_expr *expr);
/* Does the search path put a schema before pg_catalog? Then any call may mean a stored function. */
bool routine_path_hides_catalog(const struct sql_context *context);

#endif
