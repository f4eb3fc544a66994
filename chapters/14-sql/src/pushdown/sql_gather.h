/* sql_gather.h - the last step of planning: work that shrinks rows goes to where they are.
 * Pure.
 *
 * Invariants
 *  1. The answer is the same wherever the borders of the ranges lie.
 *  2. What runs at a range needs nothing but a row, and values or broadcast rows that the gateway
 *     sends with it.
 *  3. Work goes to the ranges when fewer rows (or, for a large scan, columns) travel for it,
 *     and only then. */
#ifndef CAIRN_SQL_GATHER_H
#define CAIRN_SQL_GATHER_H

#include "sql_binder.h"
#include "sql_plan.h"

/* The statement's plan, made anew where parts of it go below a GATHER; so are those of its
 * subqueries. */
struct sql_plan *sql_gather(struct arena *arena, const struct bound_statement *statement,
                            struct sql_plan *plan);

#endif
