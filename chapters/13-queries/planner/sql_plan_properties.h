/* sql_plan_properties.h - what a plan depends on and what it promises.
 *
 * Both are derived from the finished subtree, so no rewrite has to keep a flag up to date. Whatever
 * caches rows, runs a plan twice or relies on an order asks here. Results live in `arena`, at whose
 * pace the functions may suspend the coroutine. */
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
/* Those of all parts of a query that several read. Call it once the query is planned. */
struct sql_plan_dependencies sql_shared_dependencies(struct arena *arena,
                                                     const struct sql_shared *query);

struct sql_plan_order {
    bool promised;             /* by a sort or an ordered scan, and kept since */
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

struct bound_select;
/* Also verifies that the plan reads only the outer values that `query` is asked with, and promises
 * an order if `query` has one. `query` is NULL for a statement that writes. */
enum status sql_plan_check_query(struct arena *arena, const struct sql_plan *plan,
                                 const struct bound_select *query,
                                 struct sql_error *error) MUST_CHECK;

#endif
