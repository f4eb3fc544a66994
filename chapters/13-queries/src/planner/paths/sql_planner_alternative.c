/* sql_planner_alternative.c - a second plan for a correlated join that scans for each outer row.
 *
 *   WHERE t.b OR EXISTS (SELECT FROM u JOIN v ON v.id = u.v WHERE u.x = t.a)
 *
 * Under OR this cannot be a semi-join. The second plan joins u and v once, without the correlated
 * conditions, and keeps the result in a hash table on u.x (sql_planner_steady.c). The number of
 * outer rows is unknown here, so the executor chooses between the two (sql_exec_shared.c). */
#include "sql_planner_internal.h"

/* Can the correlated conditions be tested after all joins? Not if an outer join has one. */
static bool can_postpone(const struct bound_from *from, bool top) {
    bool can = true;
    for (uint32_t i = 0; i < from->conjunct_count && can && !top; i++)
        can = !planner_has_outer(from->conjuncts[i]);
    for (uint32_t i = 0; i < from->join_count && can; i++) {
        const struct bound_join *join = from->joins[i];
        can = can_postpone(&join->left, false) && can_postpone(&join->right, false);
        for (uint32_t c = 0; c < join->on_count && can; c++)
            can = !planner_has_outer(join->on[c]);
    }
    return can;
}

static bool has_join(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->from.conjunct_count; i++)
        if (planner_can_unnest(select->from.conjuncts[i])) return true;
    return select->relation_count > 1;
}

bool planner_may_alternate(const struct planner *around, const struct bound_select *select) {
    return select->correlated && !select->fickle && select->lock_count == 0 && has_join(select) &&
           can_postpone(&select->from, true) && planner_may(around, SQL_SWITCH_ALTERNATIVES);
}

/* Does the plan read the same rows for every outer row? Rows that are kept and found by their
 * keys do not count. */
static bool repeats_scan(struct arena *arena, const struct sql_plan *plan) {
    if (!plan) return false;
    if (plan->kind == SQL_PLAN_SHARED) return plan->shared.keys.count == 0;
    if (plan->kind == SQL_PLAN_CHOICE) return false;
    if (plan->kind != SQL_PLAN_SCAN)
        return repeats_scan(arena, plan->left) || repeats_scan(arena, plan->right);
    struct sql_plan bounds = *plan;
    bounds.scan.filter = NULL;
    return !plan->scan.lookup && !plan->scan.points &&
           sql_plan_dependencies(arena, &bounds).outer_count == 0;
}

/* The columns that the planner needs, in an order that does not depend on the order of joins. */
static struct planned project_needed(struct planner *planner, const struct planned *input) {
    struct planned out = {.plan = planner_node(planner, SQL_PLAN_PROJECT, input->plan, NULL),
                          .relations = input->relations};
    for (uint32_t r = 0; r < planner->select->relation_count; r++) {
        for (uint32_t c = 0; c < planner->select->relations[r].column_count; c++) {
            if (!planner->needed[r][c]) continue;
            struct sql_expr column = {.kind = SQL_EXPR_COLUMN,
                                      .column = {.index = c, .relation = r}};
            uint32_t index = planner_remap(planner, &column, input)->column.index;
            ARENA_GROW(planner->arena, out.layout, out.plan->column_count);
            out.layout[out.plan->column_count] = (struct layout_column){r, c};
            planner_add_output(planner, out.plan, planner_column(planner, input->plan, index));
        }
    }
    planner_estimate(out.plan);
    return out;
}

/* The hashed join of the uncorrelated conditions, filtered by the others. No plan if none of them
 * is an equality, or if the join itself depends on the outer row. */
static enum status plan_hashed(const struct planner *around, struct bound_select *select,
                               struct planned *out) {
    struct arena *arena = around->arena;
    struct planner *join = NULL, *hash = NULL;
    struct bound_from *from = &select->from, written = *from;
    struct sql_expr **tests = ARENA_ARRAY(arena, struct sql_expr *, from->conjunct_count + 1);
    uint32_t test_count = 0;
    TRY(planner_init(around, select, &join));
    TRY(planner_init(around, select, &hash));
    from->conjuncts = ARENA_ARRAY(arena, struct sql_expr *, written.conjunct_count + 1);
    for (uint32_t i = 0; i < written.conjunct_count; i++) {
        struct sql_expr *conjunct = from->conjuncts[i - test_count] = written.conjuncts[i];
        if (!planner_has_outer(conjunct)) continue;
        conjunct = tests[test_count++] = sql_expr_fold(arena, conjunct);
        planner_add_conjunct(hash, conjunct);
        planner_need(hash, conjunct);
        planner_need(join, conjunct);
    }
    from->conjunct_count -= test_count;
    if (test_count == 0) return STATUS_OK;
    TRY(planner_joins(join, from, out));
    TRY(planner_check(arena, around->error));
    if (!sql_plan_is_repeatable(sql_plan_dependencies(arena, out->plan))) {
        out->plan = NULL;
        return STATUS_OK;
    }
    *out = project_needed(hash, out);
    planner_keep(hash, out);
    struct sql_plan_shared *shared = &out->plan->shared;
    /* Other conditions could tell equal values apart, such as 1.0 and 1.00. */
    shared->query->all = !select->tests_exists || shared->keys.count < hash->conjunct_count ||
                         !planner_keys_are_columns(&shared->keys);
    for (uint32_t i = 0; i < test_count; i++)
        tests[i] = planner_remap(hash, tests[i], out);
    out->plan = planner_filter(hash, out->plan, planner_conjunction(hash, tests, test_count));
    if (shared->keys.count == 0) out->plan = NULL;
    return STATUS_OK;
}

enum status planner_add_alternative(const struct planner *around, const struct bound_select *select,
                                    struct planned *input) {
    struct arena *arena = around->arena;
    bool uses_order = select->order_count > 0 || input->sorted_keys > 0 || select->limit;
    if ((uses_order && sql_plan_order(arena, input->plan).promised) ||
        !repeats_scan(arena, input->plan) || sql_plan_dependencies(arena, input->plan).is_volatile)
        return STATUS_OK;
    struct bound_select *copy = arena_dup(arena, select, sizeof(*select));
    copy->from = planner_copy_from(arena, select->from);
    copy->correlated = false;
    copy->limit = NULL;
    struct planned hashed = {0};
    TRY(plan_hashed(around, copy, &hashed));
    if (!hashed.plan) return STATUS_OK;
    struct planner *planner = NULL;
    TRY(planner_init(around, copy, &planner));
    *input = project_needed(planner, input);
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_ALTERNATIVE, input->plan,
                                         project_needed(planner, &hashed).plan);
    plan->columns = input->plan->columns;
    plan->column_count = input->plan->column_count;
    planner_estimate(plan);
    input->plan = plan;
    return STATUS_OK;
}
