/* sql_binder_match.h - comparing bound expressions that contain subqueries.
 *
 * To sql_expr_equal a subquery equals only itself. GROUP BY, ORDER BY and DISTINCT must also
 * recognize one that is written a second time. */
#ifndef CAIRN_SQL_BINDER_MATCH_H
#define CAIRN_SQL_BINDER_MATCH_H

#include "sql_binder.h"

/* Are two expressions of one block equal, with subqueries compared by their structure? False also
 * if the statement is cancelled meanwhile, or if their queries nest more than 200 deep. */
bool bound_exprs_match(struct pace *pace, const struct sql_expr *a, const struct sql_expr *b);

#endif
