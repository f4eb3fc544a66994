/* sql_planner_guards.c - copies a block's guards (sql_guards.h) to the scans that need them.
 *
 * A condition without columns is tested with the block's first input. But a join may read another
 * input first, and a condition that has moved into a subquery has left its guard behind. */
#include "sql_guards.h"
#include "sql_planner_internal.h"

static bool has_conjunct(const struct sql_expr *filter, const struct sql_expr *conjunct) {
    if (!filter) return false;
    for (uint32_t i = 0; filter->kind == SQL_EXPR_AND && i < filter->arg_count; i++)
        if (has_conjunct(filter->args[i], conjunct)) return true;
    return sql_expr_equal(filter, conjunct);
}

/* The walk does not enter a shared query, whose rows other blocks may need. */
static void add_guard(struct planner *planner, struct sql_plan *plan, struct sql_expr *guard) {
    if (!plan || !planner_pass(planner)) return;
    if (sql_plan_shrinks_with(plan, plan->left)) add_guard(planner, plan->left, guard);
    if (sql_plan_shrinks_with(plan, plan->right)) add_guard(planner, plan->right, guard);
    if (plan->kind != SQL_PLAN_SCAN || !sql_scan_needs_guards(&plan->scan) ||
        has_conjunct(plan->scan.filter, guard))
        return;
    struct sql_expr *list[] = {sql_expr_copy(planner->arena, guard), plan->scan.filter};
    plan->scan.filter = planner_and(planner, list, plan->scan.filter ? 2 : 1);
}

static struct sql_plan *add_gate(struct planner *planner, struct sql_plan *plan,
                                 struct sql_expr *guards) {
    if (!planner_pass(planner) || !sql_plan_needs_gate(plan)) return plan;
    if (sql_plan_is_gate(plan) && sql_expr_equal(plan->filter, guards)) return plan;
    return planner_filter(planner, plan, sql_expr_copy(planner->arena, guards));
}

/* A guard with an outer value stays where it is: a join may keep an input for all outer rows. */
struct sql_plan *planner_spread_guards(struct planner *planner, struct sql_plan *plan) {
    struct sql_expr **guards = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->relations != 0 || !sql_is_guard(conjunct->expr) ||
            planner_has_outer(conjunct->expr))
            continue;
        ARENA_GROW(planner->arena, guards, count);
        guards[count++] = conjunct->expr;
    }
    for (uint32_t i = count; i-- > 0;)
        add_guard(planner, plan, guards[i]);
    return count > 0 ? add_gate(planner, plan, planner_and(planner, guards, count)) : plan;
}
