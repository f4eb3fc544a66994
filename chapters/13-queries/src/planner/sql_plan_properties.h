/* sql_plan_properties.h - the dependencies of a plan, and the sort order that it guarantees.
 *
 * Both are derived from the finished subtree, so no rewrite has to keep a flag up to date. Code
 * that caches rows, runs a plan twice or relies on an order uses these functions. Results live in
 * `arena`. The functions may yield, through the arena's pace (budget.h). */
#ifndef CAIRN_SQL_PLAN_PROPERTIES_H
#define CAIRN_SQL_PLAN_PROPERTIES_H

#include "sql_plan.h"

/* `input` is the plan whose output the columns of `expr` refer to. It is NULL if there may be no
 * columns, and the node itself for a node that writes. */
typedef void sql_plan_visitor(void *arg, struct sql_expr *expr, const struct sql_plan *input);
/* Visits every expression that this one node evaluates. */
void sql_plan_visit_exprs(const struct sql_plan *plan, sql_plan_visitor *visit, void *arg);

struct sql_plan_dependencies sql_plan_dependencies(struct arena *arena,
                                                   const struct sql_plan *plan);
/* Returns the dependencies of a query that has several readers, including those of its recursive
 * step. Call it once the query is planned. */
struct sql_plan_dependencies sql_shared_dependencies(struct arena *arena,
                                                     const struct sql_shared *query);

struct sql_plan_order {
    /* A sort or an ordered scan guarantees an order, and no node above destroys it. */
    bool promised;
    struct sql_sort_key *keys; /* its first keys, as far as they are columns of the output */
    uint32_t key_count;
};

struct sql_plan_order sql_plan_order(struct arena *arena, const struct sql_plan *plan);
/* Does the order begin with these keys? */
bool sql_plan_order_has(struct sql_plan_order order, const struct sql_sort_key *keys,
                        uint32_t count);

/* Verifies the invariants of sql_plan.h (sql_plan_check.c). XX000 if one is broken. */
enum status sql_plan_check(struct arena *arena, const struct sql_plan *plan,
                           struct sql_error *error) MUST_CHECK;

/* Verifies invariant 7. It is needed if a linguistic collation takes part in the statement, and
 * tests set the flag to have every statement checked. */
extern bool sql_plan_checks_all_collations;
enum status sql_plan_check_collations(struct arena *arena, const struct sql_plan *plan,
                                      struct sql_error *error) MUST_CHECK;

struct bound_select;
/* As sql_plan_check. Also verifies that the plan reads only the outer values that are passed to
 * `query`, and guarantees an order if `query` has one. `query` is NULL for a statement that
 * writes. */
enum status sql_plan_check_query(struct arena *arena, const struct sql_plan *plan,
                                 const struct bound_select *query,
                                 struct sql_error *error) MUST_CHECK;

#endif
