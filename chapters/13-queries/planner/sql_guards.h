/* sql_guards.h - conditions without columns, which protect the other conditions from bad input.
 *
 *     WHERE $1 ~ '^[0-9]+$' AND id = $1::int
 *
 * The cast must not run if the first condition, its guard, is false. PostgreSQL tests guards in a
 * node of their own, the One-Time Filter. Here they are conjuncts of a scan's filter, which runs
 * after the bounds. So a scan that computes such a value tests its guards once more, before it
 * evaluates anything else. Other scans do not pay for that. */
#ifndef CAIRN_SQL_GUARDS_H
#define CAIRN_SQL_GUARDS_H

#include "sql_plan.h"

/* Has the condition the same value for all rows, and no side effects? */
bool sql_is_guard(const struct sql_expr *condition);
/* Do the scan's bounds, or the conjuncts of its filter that are no guards, compute a value without
 * columns? That may fail. */
bool sql_scan_needs_guards(const struct sql_plan_scan *scan);
/* Tests the guards in the filter, if the scan needs that. Unless *passes, the scan has no rows.
 * Fails as evaluation does. */
enum status sql_scan_test_guards(const struct sql_plan_scan *scan, struct sql_eval_context *context,
                                 bool *passes, struct sql_error *error) MUST_CHECK;

#endif
