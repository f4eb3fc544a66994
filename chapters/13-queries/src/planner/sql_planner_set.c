/* sql_planner_set.c - UNION, INTERSECT, EXCEPT.
 *
 * a EXCEPT b EXCEPT c is what is left of a without all of b and c, so that one operator with two
 * inputs does for any number of queries. Long chains become a balanced tree: whoever walks it may
 * recurse. */
#include "sql_planner_internal.h"

static struct sql_plan *combine(struct planner *planner, enum sql_plan_kind kind, bool all,
                                struct sql_plan *left, struct sql_plan *right) {
    struct sql_plan *plan = planner_node(planner, kind, left, right);
    plan->columns = left->columns;
    plan->column_count = left->column_count;
    plan->all = all;
    planner_estimate(plan);
    return plan;
}

struct sql_plan *planner_append(struct planner *planner, struct sql_plan *left,
                                struct sql_plan *right) {
    return left ? combine(planner, SQL_PLAN_APPEND, true, left, right) : right;
}

static struct sql_plan *balance(struct planner *planner, enum sql_plan_kind kind, bool all,
                                struct sql_plan **plans, uint32_t count) {
    if (count == 1) return plans[0];
    uint32_t half = count / 2;
    return combine(planner, kind, all, balance(planner, kind, all, plans, half),
                   balance(planner, kind, all, plans + half, count - half));
}

enum status planner_set(struct planner *planner, const struct bound_set *set,
                        struct sql_plan **out) {
    bool all = set->all;
    struct sql_plan **plans = ARENA_ARRAY(planner->arena, struct sql_plan *, set->count);
    for (uint32_t i = 0; i < set->count; i++) {
        struct sql_plan *plan = NULL;
        const struct bound_select *query = set->queries[i];
        TRY(planner_query(planner, query, &plan));
        plans[i] = planner_project(planner, plan, set->values[i], query->visible_count);
    }
    if (set->kind == AST_EXCEPT) {
        struct sql_plan *others =
            balance(planner, SQL_PLAN_APPEND, true, plans + 1, set->count - 1);
        *out = combine(planner, SQL_PLAN_EXCEPT, all, plans[0], others);
    } else {
        enum sql_plan_kind kind = set->kind == AST_UNION ? SQL_PLAN_APPEND : SQL_PLAN_INTERSECT;
        *out = balance(planner, kind, all, plans, set->count);
    }
    if (!all) *out = planner_distinct(planner, *out);
    return STATUS_OK;
}
