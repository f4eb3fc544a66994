/* sql_guards.h - conditions without columns, which protect the other conditions from bad input.
 *
 *     WHERE $1 ~ '^[0-9]+$' AND id = $1::int
 *
 * The cast must not run if the first condition, its guard, is false. PostgreSQL tests guards in a
 * node of their own, the One-Time Filter. Here they are conjuncts of a scan's filter, which runs
 * after the bounds. So a scan that computes such a value tests its guards once more, before it
 * evaluates anything else. Other scans do not pay for that.
 *
 * An empty scan does not always mean fewer rows above it: count(*) is then 0, and an anti join
 * keeps all its rows. What is computed from those may fail, or have side effects. Such a scan gets
 * no guards. A gate protects it instead: a filter that is tested before its input starts. */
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

/* If `input`, a child of `plan`, loses rows, does `plan` yield only rows that it had before? */
bool sql_plan_shrinks_with(const struct sql_plan *plan, const struct sql_plan *input);
/* Has the plan a scan that needs guards, but must not be emptied by them? */
bool sql_plan_needs_gate(const struct sql_plan *plan);
/* Is it a filter that consists of guards, above such a plan? */
bool sql_plan_is_gate(const struct sql_plan *plan);

#endif
