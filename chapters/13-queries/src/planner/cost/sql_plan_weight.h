/* sql_plan_weight.h - estimates what a finished plan costs for given values of its parameters.
 *
 * A plan that was made without the values has guessed how many rows meet `created >= $1`. Weighing
 * repeats only the estimates of its scans, with the values, and takes far less time than
 * planning. */
#ifndef CAIRN_SQL_PLAN_WEIGHT_H
#define CAIRN_SQL_PLAN_WEIGHT_H

#include "sql_planner.h"

struct sql_plan_weight {
    double cost;       /* of all scans, in the unit of sql_plan.cost; in doubt it is too high */
    double least_cost; /* of those scans that are sure to be read to their end */
    uint32_t scans;
    uint64_t shape; /* equal for plans with the same operators, indexes and kinds of bounds */
};

/* Covers `plan` and the statement's other plans, and changes none. It allocates from `scratch`, and
 * may suspend at that arena's pace. */
struct sql_plan_weight sql_plan_weigh(struct arena *scratch,
                                      const struct bound_statement *statement,
                                      const struct sql_plan *plan, const struct sql_datum *values);

#endif
