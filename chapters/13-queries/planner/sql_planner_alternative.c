/* sql_planner_alternative.c - a second plan for a correlated join that scans for each outer row.
 *
 *   WHERE t.b OR EXISTS (SELECT FROM u JOIN v ON v.id = u.v WHERE u.x = t.a)
 *
 * Under OR this cannot be a semi-join. The second plan joins u and v once, without the correlated
 * conditions, and keeps the result in a hash table on u.x (sql_planner_steady.c). The number of
 * outer rows is unknown here, so the executor chooses between the two (sql_exec_shared.c). */
#include "sql_planner_internal.h"

/* Planning consumes a FROM clause. These replace its parts by copies, and return false if it cannot
 * be planned twice, or if an outer join depends on the outer row. */
static bool copy_conditions(struct arena *arena, struct sql_expr ***list, uint32_t count,
                            bool top) {
    struct sql_expr **old = *list;
    for (uint32_t i = 0; i < count; i++) {
        if (!planner_may_copy(old[i]) || (!top && planner_has_outer(old[i]))) return false;
        ARENA_GROW(arena, *list, i);
        (*list)[i] = sql_expr_copy(arena, old[i]);
    }
    return true;
}

static bool copy_from(struct arena *arena, struct bound_from *from, bool top) {
    struct bound_from old = *from;
    for (uint32_t i = 0; i < old.relation_count; i++) {
        ARENA_GROW(arena, from->relations, i);
        from->relations[i] = old.relations[i];
    }
    for (uint32_t i = 0; i < old.join_count; i++) {
        ARENA_GROW(arena, from->joins, i);
        struct bound_join *join = from->joins[i] = arena_dup(arena, old.joins[i], sizeof(*join));
        if (!copy_from(arena, &join->left, false) || !copy_from(arena, &join->right, false) ||
            !copy_conditions(arena, &join->on, join->on_count, false))
            return false;
    }
    return copy_conditions(arena, &from->conjuncts, from->conjunct_count, top);
}

/* Does only the existence of a joined row matter? */
static bool is_plain_exists(const struct bound_select *select) {
    for (uint32_t i = 0; i < select->output_count; i++)
        if (planner_has_rows(select->outputs[i].expr)) return false;
    return select->tests_exists && !select->grouped && !select->offset;
}

struct bound_select *planner_prepare_alternative(struct arena *arena, struct bound_select *select) {
    if (!select->correlated || select->fickle || select->lock_count > 0 ||
        select->relation_count < 2)
        return NULL;
    for (uint32_t i = 0; i < select->relation_count; i++) {
        const struct bound_relation *relation = &select->relations[i];
        bool shared = relation->kind == BOUND_WITH && relation->with->references > 1;
        if (relation->kind != BOUND_TABLE && !(shared && planner_stands_alone(relation)))
            return NULL;
    }
    if (is_plain_exists(select)) {
        select->output_count = select->visible_count = 0;
        select->order_count = select->distinct_on_count = 0;
        select->distinct = select->windowed = false;
    }
    struct bound_select *copy = arena_dup(arena, select, sizeof(*select));
    copy->correlated = false;
    copy->limit = NULL;
    return copy_from(arena, &copy->from, true) ? copy : NULL;
}

/* Does the plan read the same rows for every outer row? */
static bool repeats_scan(const struct sql_plan *plan) {
    if (!plan) return false;
    if (plan->kind == SQL_PLAN_SCAN)
        return !plan->scan.lookup && !plan->scan.points && !planner_has_outer(plan->scan.bounded);
    return plan->kind == SQL_PLAN_SHARED || repeats_scan(plan->left) || repeats_scan(plan->right);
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
 * is an equality. */
static enum status plan_hashed(struct arena *arena, struct bound_select *select,
                               struct planned *out, struct sql_error *error) {
    struct planner *join = ARENA_NEW(arena, struct planner),
                   *hash = ARENA_NEW(arena, struct planner);
    struct bound_from *from = &select->from;
    struct sql_expr **tests = ARENA_ARRAY(arena, struct sql_expr *, from->conjunct_count + 1);
    uint32_t test_count = 0;
    TRY(planner_init(join, arena, select, error));
    TRY(planner_init(hash, arena, select, error));
    for (uint32_t i = 0; i < from->conjunct_count; i++) {
        struct sql_expr *conjunct = from->conjuncts[i - test_count] = from->conjuncts[i];
        if (!planner_has_outer(conjunct)) continue;
        conjunct = tests[test_count++] = sql_expr_fold(arena, conjunct);
        planner_add_conjunct(hash, conjunct);
        planner_need(hash, conjunct);
        planner_need(join, conjunct);
    }
    from->conjunct_count -= test_count;
    TRY(planner_joins(join, from, out));
    TRY(planner_check(arena, error));
    *out = project_needed(hash, out);
    planner_keep(hash, out);
    struct sql_plan_shared *shared = &out->plan->shared;
    /* Other conditions could tell equal values apart, such as 1.0 and 1.00. */
    shared->query->all = !is_plain_exists(select) || shared->keys.count < hash->conjunct_count;
    for (uint32_t i = 0; i < test_count; i++)
        tests[i] = planner_remap(hash, tests[i], out);
    out->plan = planner_filter(hash, out->plan, planner_conjunction(hash, tests, test_count));
    if (shared->keys.count == 0) out->plan = NULL;
    return STATUS_OK;
}

enum status planner_add_alternative(struct arena *arena, struct bound_select *copy,
                                    struct planned *input, struct sql_error *error) {
    struct planned hashed = {0};
    if (!copy || (input->sorted && copy->order_count > 0) || !repeats_scan(input->plan))
        return STATUS_OK;
    TRY(plan_hashed(arena, copy, &hashed, error));
    if (!hashed.plan) return STATUS_OK;
    struct planner *planner = ARENA_NEW(arena, struct planner);
    TRY(planner_init(planner, arena, copy, error));
    *input = project_needed(planner, input);
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_ALTERNATIVE, input->plan,
                                         project_needed(planner, &hashed).plan);
    plan->columns = input->plan->columns;
    plan->column_count = input->plan->column_count;
    planner_estimate(plan);
    input->plan = plan;
    return STATUS_OK;
}
