/* sql_custom_plan.h - decides whether an execution is planned with its parameters' values.
 *
 * A prepared statement caches a *generic* plan, which is correct for any values but rests on
 * guesses. Before each execution, that plan is weighed with the actual values (sql_plan_weight.h).
 * If it is cheap for them, it runs. Otherwise planning costs little by comparison, and the
 * execution gets a *custom* plan, in which the values are constants. A statement whose custom plans
 * keep turning out like the generic one goes back to it, and tries again now and then.
 *
 * Invariants
 *  1. A custom plan serves one execution. No value ever reaches the generic plan.
 *  2. Both plans use the same versions of the same objects, and read literals alike.
 *  3. A value causes no error here. If it cannot be planned with, the generic plan runs, and raises
 *     the error if it comes to evaluate the expression. */
#ifndef CAIRN_SQL_CUSTOM_PLAN_H
#define CAIRN_SQL_CUSTOM_PLAN_H

#include "sql_prepared.h"

struct sql_session;

/* The request's statement must be bound and authorized. If custom->prepared is NULL afterwards, run
 * `request`. Otherwise run `custom` and release its statement; a run that outlives the call holds
 * its own reference. May suspend. */
enum status sql_custom_plan(struct sql_session *session,
                            const struct sql_execution_request *request,
                            struct sql_execution_request *custom,
                            struct sql_error *error) MUST_CHECK;

#endif
