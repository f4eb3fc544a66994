/* sql_prefetch_steps.h - decides what to rehearse of a correlated query (sql_exec_prefetch.h).
 *
 * Pure. Results live in the arena, and borrow from the plan. */
#ifndef CAIRN_SQL_PREFETCH_STEPS_H
#define CAIRN_SQL_PREFETCH_STEPS_H

#include "sql_plan.h"

/* Steps are taken in order, each for all runs of the query in a window. */
struct sql_prefetch_step {
    /* Without `nested`: a scan, or a join that looks up rows, whose spans are to be read. Otherwise
     * the plan whose rows drive a nested query. Earlier steps have read what either needs. */
    const struct sql_plan *plan;
    struct sql_prefetch_step *next;

    const struct sql_plan *nested; /* the nested query; or NULL */
    struct sql_expr **asked;       /* its outer values, over the rows of `plan` */
    const uint32_t *slots;
    uint32_t slot_count;
    const struct sql_plan_limit *limit; /* that probably cuts these rows short; or NULL */
    struct sql_prefetch_step *steps;    /* of the nested query; at least one */

    struct sql_prefetch_step_state *state; /* for the caller */
};

/* NULL if nothing can be prefetched. */
struct sql_prefetch_step *sql_prefetch_steps(struct arena *arena, const struct sql_plan *query);

/* `exprs` are over the rows of `plan`. If it is a projection or an APPLY that only passes on the
 * columns that they read, returns the same expressions over its left input. Otherwise NULL. */
struct sql_expr **sql_prefetch_trace(struct arena *arena, const struct sql_plan *plan,
                                     struct sql_expr **exprs, uint32_t count);

#endif
