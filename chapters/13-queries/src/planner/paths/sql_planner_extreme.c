/* sql_planner_extreme.c - min() and max() from the ends of an index.
 *
 * max(x) is the x of the first row of ORDER BY x DESC NULLS LAST, and an index may give that row at
 * once (PostgreSQL's planagg.c). If each aggregate of a block can have its row so, these few rows
 * take the place of the table. The aggregates run over them as they would over all: each finds its
 * own extreme among them, and the others' rows do no harm. */
#include <math.h>

#include "sql_planner_internal.h"

static bool is_extreme(const struct sql_expr *call) {
    const char *name = call->aggregate.aggregate->name;
    return (strcmp(name, "min") == 0 || strcmp(name, "max") == 0) && call->arg_count == 1 &&
           !call->aggregate.filter;
}

static bool may_apply(const struct bound_select *select, struct sql_expr **calls, uint32_t count) {
    bool may = count > 0 && select->group_count == 0 && select->relation_count == 1 &&
               select->relations[0].kind == BOUND_TABLE;
    for (uint32_t i = 0; i < count && may; i++)
        may = is_extreme(calls[i]);
    for (uint32_t i = 0; i < select->from.conjunct_count && may; i++)
        may = planner_may_copy(select->from.conjuncts[i]);
    return may;
}

/* SELECT x FROM ... WHERE ... ORDER BY x LIMIT 1 */
static struct bound_select *first_row_query(struct planner *planner, const struct sql_expr *call) {
    struct bound_select *query = ARENA_NEW(planner->arena, struct bound_select);
    *query = (struct bound_select){.relations = planner->select->relations,
                                   .relation_count = 1,
                                   .from = planner->select->from,
                                   .outputs = ARENA_NEW(planner->arena, struct bound_output),
                                   .output_count = 1,
                                   .order = ARENA_NEW(planner->arena, struct sql_sort_key),
                                   .order_count = 1,
                                   .limit = planner_row_count(planner, 1)};
    query->outputs->expr = call->args[0];
    query->order->descending = strcmp(call->aggregate.aggregate->name, "max") == 0;
    query->order->bytewise = call->bytewise;
    return query;
}

enum status planner_extremes(struct planner *planner, struct sql_expr **calls, uint32_t count,
                             struct planned *out) {
    struct planned all = {0};
    if (!may_apply(planner->select, calls, count) || !planner_may(planner, SQL_SWITCH_MINMAX))
        return STATUS_OK;
    /* The scans are appended, so each has all columns that any of them needs. */
    struct planner *common = planner_fork(planner, 0, planner->select);
    for (uint32_t i = 0; i < planner->select->from.conjunct_count; i++)
        planner_need(common, planner->select->from.conjuncts[i]);
    for (uint32_t i = 0; i < count; i++) {
        struct bound_select *query = first_row_query(planner, calls[i]);
        struct planner *own = planner_fork(common, 0, query);
        struct planned first = {0};
        own->skips_nulls = true;
        TRY(planner_joins(own, &query->from, &first));
        if (!first.sorted || first.plan->kind != SQL_PLAN_SCAN ||
            !planner_stops_early(first.plan, query))
            return STATUS_OK;
        first.plan = planner_append(planner, all.plan, planner_limit(own, first.plan, first.plan));
        all = first;
    }
    *out = all;
    out->sorted = false;
    return STATUS_OK;
}

/* What the scans that have a filter cost if no row passes it. `hint`: makes them start small. */
static double cost_to_end(struct sql_plan *plan, struct sql_expr *hint) {
    if (!plan) return 0;
    if (plan->kind != SQL_PLAN_SCAN)
        return cost_to_end(plan->left, hint) + cost_to_end(plan->right, hint);
    if (hint) plan->scan.limit = hint;
    return plan->scan.filter ? plan->cost : 0;
}

enum status planner_guard_extremes(struct planner *planner, struct sql_plan *extremes,
                                   struct planned *whole, struct page_estimate *out) {
    struct bound_from from = planner->select->from;
    double to_end = cost_to_end(extremes, NULL);
    if (to_end == 0) return STATUS_OK;
    TRY(planner_joins(planner, &from, whole));
    /* The scans run for each outer row, whereas cached rows are read once. */
    const struct sql_plan *rows =
        whole->plan->kind == SQL_PLAN_FILTER ? whole->plan->left : whole->plan;
    bool is_cached = rows->kind == SQL_PLAN_SHARED;
    if (!is_cached && planner->select->relations[0].table->rows == 0) return STATUS_OK;
    out->fallback = planner_bound_gamble(whole->plan, is_cached ? INFINITY : to_end);
    out->cost = whole->plan->cost;
    if (out->fallback.budget > 0) (void)cost_to_end(extremes, planner_row_count(planner, 1));
    return STATUS_OK;
}

struct sql_plan *planner_defer_cache(struct planner *planner, struct sql_plan *plan) {
    enum { SCAN_COST_MIN = 10 }; /* about 1,000 rows */
    if (plan->kind != SQL_PLAN_AGGREGATE || plan->left->kind != SQL_PLAN_FILTER ||
        plan->left->left->kind != SQL_PLAN_SHARED ||
        !may_apply(planner->select, plan->aggregate.aggregates, plan->aggregate.aggregate_count))
        return plan;
    const struct sql_plan *scan = plan->left->left->shared.query->first;
    if (scan->kind != SQL_PLAN_SCAN || scan->scan.index != &scan->scan.table->indexes[0] ||
        scan->cost < SCAN_COST_MIN || sql_plan_dependencies(planner->arena, plan).is_volatile ||
        !planner_may(planner, SQL_SWITCH_ALTERNATIVES))
        return plan;
    struct sql_plan *direct = arena_dup(planner->arena, plan, sizeof(*plan));
    direct->left = arena_dup(planner->arena, plan->left, sizeof(*plan));
    direct->left->left = arena_dup(planner->arena, scan, sizeof(*scan));
    struct sql_plan *both = planner_node(planner, SQL_PLAN_ALTERNATIVE, direct, plan);
    both->columns = plan->columns;
    both->column_count = plan->column_count;
    planner_estimate(both);
    return both;
}
