/* sql_planner_again.c - plans a table a second time, when a join has more to say about it: further
 * conditions, or an order.
 *
 * The table becomes the only relation of a block of its own, and the choice of an index is made as
 * ever (sql_planner_access.c). The first plan is left as it is, for it may still be the cheaper
 * one; the second has the same columns. */
#include "sql_planner_internal.h"

void planner_note_scan(struct planner *planner, uint32_t relation, struct sql_plan *plan) {
    if (plan->kind != SQL_PLAN_SCAN) return;
    struct sql_expr **list =
        ARENA_ARRAY(planner->arena, struct sql_expr *, planner->conjunct_count + 1);
    uint32_t count = 0;
    for (uint32_t i = 0; i < planner->conjunct_count; i++) {
        const struct conjunct *conjunct = &planner->conjuncts[i];
        if (conjunct->used && conjunct->relations == (relation_set)1 << relation)
            list[count++] = conjunct->expr;
    }
    plan->scan.relation = &planner->select->relations[relation];
    plan->scan.bounded = planner_conjunction(planner, list, count);
}

struct sql_plan *planner_scan_below(struct sql_plan *plan) {
    if (plan->kind == SQL_PLAN_SCAN) {
        bool may = planner_may_repeat(plan->scan.filter) && planner_may_repeat(plan->scan.bounded);
        return may ? plan : NULL;
    }
    if (plan->kind == SQL_PLAN_DISTINCT && plan->distinct.key_count == 0)
        return planner_scan_below(plan->left);
    if (plan->kind != SQL_PLAN_PROJECT) return NULL;
    for (uint32_t i = 0; i < plan->column_count; i++)
        if (!planner_may_repeat(plan->project.exprs[i])) return NULL;
    return planner_scan_below(plan->left);
}

struct planner *planner_reopen(const struct planner *planner, const struct planned *input) {
    const struct sql_plan *old = planner_scan_below(input->plan);
    if (!old || !old->scan.relation) return NULL;
    struct planner *table = planner_below(planner);
    struct bound_select *select = ARENA_NEW(planner->arena, struct bound_select);
    select->relations = arena_dup(planner->arena, old->scan.relation, sizeof(*select->relations));
    select->relation_count = 1;
    table->select = select;
    table->loose = old->scan.skips_locked;
    table->needed[0] = ARENA_ARRAY(planner->arena, bool, select->relations->column_count + 1);
    for (uint32_t i = 0; i < old->column_count; i++)
        table->needed[0][old->scan.columns[i]] = true;
    return table;
}

/* `expr` is over the output of `plan`; without one, over the table's columns already. */
static struct sql_expr *lower(struct arena *arena, const struct sql_expr *expr,
                              const struct sql_plan *plan) {
    if (expr->kind == SQL_EXPR_COLUMN && plan && plan->kind != SQL_PLAN_SCAN) {
        if (plan->kind == SQL_PLAN_PROJECT) expr = plan->project.exprs[expr->column.index];
        return lower(arena, expr, plan->left);
    }
    struct sql_expr *copy = arena_dup(arena, expr, sizeof(*expr));
    if (expr->kind == SQL_EXPR_COLUMN) {
        copy->column.relation = 0;
        if (plan) copy->column.index = plan->scan.columns[expr->column.index];
    }
    copy->args = ARENA_ARRAY(arena, struct sql_expr *, expr->arg_count + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++)
        copy->args[i] = lower(arena, expr->args[i], plan);
    return copy;
}

struct sql_expr *planner_of_table(struct planner *table, const struct sql_expr *expr,
                                  const struct planned *input) {
    return lower(table->arena, planner_remap(table, expr, input), input->plan);
}

/* A list of values would multiply the places that each asking row has to be sought in. */
static bool is_list(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_IN || expr->kind == SQL_EXPR_OR ||
           expr->kind == SQL_EXPR_QUANTIFIED;
}

struct planned planner_scan_again(struct planner *table, const struct planned *input, bool asked) {
    const struct sql_plan *old = planner_scan_below(input->plan);
    uint32_t own = table->conjunct_count, count = 0;
    if (old->scan.bounded) planner_add_folded(table, lower(table->arena, old->scan.bounded, NULL));
    if (old->scan.filter) planner_add_folded(table, lower(table->arena, old->scan.filter, old));
    for (uint32_t i = own; i < table->conjunct_count; i++) {
        table->conjuncts[i].used = asked && is_list(table->conjuncts[i].expr);
        if (table->conjuncts[i].used) planner_need(table, table->conjuncts[i].expr);
    }
    struct planned out = planner_scan(table, 0, old->scan.for_write);
    out.plan->scan.clause = old->scan.clause;
    if (out.plan->kind != SQL_PLAN_SCAN) return (struct planned){0};
    struct sql_expr **list =
        ARENA_ARRAY(table->arena, struct sql_expr *, table->conjunct_count + 1);
    bool rechecks = old->scan.for_write || out.plan->scan.bounds.search_count > 0;
    for (uint32_t i = own; i < table->conjunct_count; i++) {
        const struct conjunct *conjunct = &table->conjuncts[i];
        if (!conjunct->used || (asked && is_list(conjunct->expr)) || rechecks)
            list[count++] = planner_remap(table, conjunct->expr, &out);
    }
    out.plan->scan.recheck = NULL; /* the filter has it all */
    /* What was a bound comes first: the others may fail for rows that it kept from them. */
    out.plan->scan.filter = planner_and(table, list, count);
    return out;
}

struct sql_plan *planner_replace_scan(struct planner *planner, const struct sql_plan *plan,
                                      struct sql_plan *scan) {
    bool last = plan->kind == SQL_PLAN_SCAN;
    if (last && scan->column_count == plan->column_count) {
        scan->columns = plan->columns;
        return scan;
    }
    struct sql_plan *copy = arena_dup(planner->arena, plan, sizeof(*plan));
    copy->left = last ? scan : planner_replace_scan(planner, plan->left, scan);
    copy->rows = scan->rows;
    copy->cost = scan->cost;
    if (!last) return copy;
    copy->kind = SQL_PLAN_PROJECT; /* drops what only the new filter needs */
    copy->project.exprs = ARENA_ARRAY(planner->arena, struct sql_expr *, plan->column_count + 1);
    for (uint32_t i = 0, at = 0; i < plan->column_count; i++) {
        while (scan->scan.columns[at] != plan->scan.columns[i])
            at++;
        copy->project.exprs[i] = planner_column(planner, scan, at);
    }
    return copy;
}

struct planned planner_unordered(const struct planner *planner, struct planned input) {
    bool may_sort = input.sorted && planner_may(planner, SQL_SWITCH_SORT);
    struct planner *table = may_sort ? planner_reopen(planner, &input) : NULL;
    struct sql_plan *scan = table ? planner_scan_again(table, &input, false).plan : NULL;
    if (!scan) return input;
    const struct sql_plan *old = planner_scan_below(input.plan);
    if (scan->scan.index == old->scan.index && !(old->scan.reverse && scan->cost < old->cost))
        return input;
    planner_note_scan(table, 0, scan);
    scan->rows = input.plan->rows;
    input.plan = planner_replace_scan(table, input.plan, scan);
    input.sorted = false;
    return input;
}
