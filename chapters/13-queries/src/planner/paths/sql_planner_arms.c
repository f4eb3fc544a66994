/* sql_planner_arms.c - an OR whose arms have an index each.
 *
 *   WHERE id = 5 OR name = 'flint'      the rows with id = 5, then those with name = 'flint' of
 *                                       which id = 5 is not true
 *
 * No row comes twice, so that nothing has to be remembered (Oracle's "OR expansion"; PostgreSQL
 * unites bitmaps instead). All arms must read one snapshot, or a row that another transaction
 * moves between them could be missed. For UPDATE and DELETE, sql_run.c sees to that. */
#include "sql_planner_internal.h"

enum { ARMS_MAX = 64 }; /* each arm tests all earlier ones, so planning is quadratic */

/* (arm 0 OR ... OR arm count - 1) IS NOT TRUE */
static struct sql_expr *none_of(struct arena *arena, const struct sql_expr *either,
                                uint32_t count) {
    struct sql_expr *first = arena_dup(arena, either, sizeof(*either));
    struct sql_expr *test = ARENA_NEW(arena, struct sql_expr);
    first->arg_count = count;
    *test = (struct sql_expr){
        .kind = SQL_EXPR_IS_TRUE, .type = SQL_BOOL, .typmod = -1, .negated = true, .arg_count = 1};
    test->args = count > 1 ? arena_dup(arena, &first, sizeof(first)) : either->args;
    return test;
}

/* The scan for the conjuncts of `planner`. Its filter tests them in their order, as the OR would:
 * an arm may fail for the rows of an earlier one. */
static struct planned scan_arm(struct planner *planner, uint32_t relation) {
    struct planned out = planner_scan(planner, relation, planner->writes && relation == 0);
    struct sql_expr **list =
        ARENA_ARRAY(planner->arena, struct sql_expr *, planner->conjunct_count);
    uint32_t count = 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        if (!conjunct->used) list[count++] = planner_remap(planner, conjunct->expr, &out);
    }
    out.plan = planner_filter(planner, out.plan, planner_and(planner, list, count));
    return out;
}

/* What the one scan had as bounds holds for each arm. All have the same columns. */
static struct planned scan_arms(struct planner *planner, uint32_t relation,
                                const struct sql_expr *either) {
    struct bound_select *unordered = arena_dup(planner->arena, planner->select, sizeof(*unordered));
    struct planned all = {0};
    unordered->order_count = 0;
    for (uint32_t arm = 0; arm < either->arg_count; arm++) {
        struct planner *own = planner_fork(planner, relation, unordered);
        (void)planner_step(planner, planner->conjunct_count / 8);
        for (uint32_t i = 0; i < planner->conjunct_count; i++) {
            const struct conjunct *conjunct = &planner->conjuncts[i];
            if (!conjunct->used || conjunct->relations != (relation_set)1 << relation) continue;
            planner_add_conjunct(own, conjunct->expr);
            planner_need(own, conjunct->expr);
        }
        if (arm > 0) planner_add_conjunct(own, none_of(planner->arena, either, arm));
        planner_add_folded(own, either->args[arm]);
        struct sql_plan *before = all.plan;
        all = scan_arm(own, relation);
        all.plan = planner_append(planner, before, all.plan);
    }
    return all;
}

void planner_try_arms(struct planner *planner, uint32_t relation, struct planned *scan) {
    if (!planner_may(planner, SQL_SWITCH_BITMAPSCAN)) return;
    if (scan->sorted && !planner_may(planner, SQL_SWITCH_SORT)) return;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        struct conjunct *conjunct = &planner->conjuncts[i];
        struct sql_expr *either = conjunct->expr;
        if (conjunct->used || conjunct->relations != scan->relations) continue;
        if (either->kind != SQL_EXPR_OR || either->arg_count > ARMS_MAX) continue;
        if (!planner_step(planner, conjunct->size)) return;
        if (!planner_may_copy(either)) continue;
        struct planned arms = scan_arms(planner, relation, either);
        struct sql_expr *filter = planner_remap(planner, either, scan);
        if (!planner_worth_arms(arms.plan, scan, filter, planner->select)) continue;
        scan->plan->scan.filter = filter;
        arms.one_scan = arena_dup(planner->arena, scan, sizeof(*scan));
        conjunct->used = true;
        *scan = arms;
        return;
    }
}

struct planned planner_without_arms(struct planner *planner, struct planned input) {
    bool filtered = input.plan->kind == SQL_PLAN_FILTER;
    if (!input.one_scan || (filtered ? input.plan->left : input.plan)->kind != SQL_PLAN_APPEND)
        return input;
    struct planned out = *input.one_scan;
    out.plan = arena_dup(planner->arena, out.plan, sizeof(*out.plan));
    struct sql_expr *parts[2] = {out.plan->scan.filter};
    if (filtered)
        parts[1] = planner_remap(planner, planner_unmap(planner, input.plan->filter, &input), &out);
    out.plan->scan.filter = planner_and(planner, parts, filtered ? 2 : 1);
    out.plan->rows = input.plan->rows;
    return out;
}
