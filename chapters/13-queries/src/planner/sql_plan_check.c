/* sql_plan_check.c - verifies a finished plan against the invariants of sql_plan.h.
 *
 * Every plan is checked, so a fault of the planner ends one statement with XX000 instead of giving
 * a wrong answer or stopping the node. The check asks only what the executor relies on: it accepts
 * any correct plan, however slow. */
#include "sql_binder.h"
#include "sql_collated.h"
#include "sql_plan_properties.h"

enum { STEPS_A_NODE = 20 };

struct check {
    struct arena *arena;
    const struct sql_plan *node, *input; /* the expression at hand is of the one, over the other */
    const struct sql_expr *root;
    const char *broken; /* the first invariant that does not hold; or NULL */
};

static void require(struct check *check, bool holds, const char *otherwise) {
    if (!holds && !check->broken) check->broken = otherwise;
}

static bool has_column(const struct sql_plan *plan, uint32_t index, enum sql_type type) {
    return plan && index < plan->column_count &&
           sql_type_storage(plan->columns[index].type.type) == sql_type_storage(type);
}

static bool check_expr_node(void *arg, struct sql_expr *node) {
    struct check *check = arg;
    enum sql_plan_kind kind = check->node->kind;
    pace_give_way(arena_pace(check->arena), STEPS_A_NODE);
    if (node->kind == SQL_EXPR_COLUMN && !(check->input && sql_plan_writes(check->input->kind)))
        require(check, has_column(check->input, node->column.index, node->type),
                "an expression reads a column that its input lacks");
    if (node->kind == SQL_EXPR_AGGREGATE || node->kind == SQL_EXPR_WINDOW)
        require(check,
                node == check->root && (kind == SQL_PLAN_AGGREGATE || kind == SQL_PLAN_EXPAND ||
                                        kind == SQL_PLAN_WINDOW),
                "an aggregate or a window function is outside its operator");
    return true;
}

static void check_expr(void *arg, struct sql_expr *expr, const struct sql_plan *input) {
    struct check *check = arg;
    check->input = input;
    check->root = expr;
    (void)sql_expr_walk(expr, check_expr_node, check);
}

static bool relies_on_order(const struct sql_plan *plan) {
    if (plan->kind == SQL_PLAN_SORT) return plan->sort.presorted.count > 0;
    if (plan->kind == SQL_PLAN_AGGREGATE)
        return plan->aggregate.presorted.count > 0 || plan->aggregate.order_count > 0;
    if (plan->kind == SQL_PLAN_PREFIX) return true;
    if (plan->kind == SQL_PLAN_LIMIT) return plan->limit.tie_count > 0;
    return plan->kind == SQL_PLAN_DISTINCT &&
           (plan->distinct.sorted || plan->distinct.presorted.count > 0);
}

static void check_same_columns(struct check *check, const struct sql_plan *plan) {
    bool same = plan->left->column_count == plan->right->column_count;
    for (uint32_t i = 0; same && i < plan->left->column_count; i++)
        same = has_column(plan->right, i, plan->left->columns[i].type.type);
    require(check, same, "two inputs that stand for each other have different columns");
}

static void check_node(struct check *check, const struct sql_plan *plan) {
    if (!plan) return;
    struct arena *arena = check->arena;
    enum sql_plan_kind kind = plan->kind;
    check->node = plan;
    sql_plan_visit_exprs(plan, check_expr, check);
    if (relies_on_order(plan))
        require(check, sql_plan_order(arena, plan->left).promised,
                "an operator relies on an order that its input does not promise");
    if (kind == SQL_PLAN_HASH_JOIN || kind == SQL_PLAN_NESTED_LOOP || kind == SQL_PLAN_APPLY) {
        require(check, plan->column_count == plan->left->column_count + plan->right->column_count,
                "a join does not have the columns of both inputs");
        if (plan->join.reuses_right)
            require(check, sql_plan_is_repeatable(sql_plan_dependencies(arena, plan->right)),
                    "a join reuses rows that may change");
    }
    bool chooses =
        kind == SQL_PLAN_FALLBACK || kind == SQL_PLAN_ALTERNATIVE || kind == SQL_PLAN_CHOICE;
    if (chooses || kind == SQL_PLAN_APPEND || kind == SQL_PLAN_INTERSECT || kind == SQL_PLAN_EXCEPT)
        check_same_columns(check, plan);
    if (chooses)
        require(check, !sql_plan_dependencies(arena, plan->left).is_volatile,
                "a plan that may be abandoned is volatile");
    if (kind == SQL_PLAN_SHARED && !plan->shared.name) {
        require(check, sql_plan_dependencies(arena, plan->shared.query->first).outer_count == 0,
                "cached rows depend on an outer row");
        check_node(check, plan->shared.query->first);
    }
    check_node(check, plan->left);
    check_node(check, plan->right);
}

static enum status verdict(const struct check *check, struct sql_error *error) {
    if (!check->broken) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INTERNAL_ERROR, "invalid plan: %s", check->broken);
}

enum status sql_plan_check(struct arena *arena, const struct sql_plan *plan,
                           struct sql_error *error) {
    struct check check = {.arena = arena};
    check_node(&check, plan);
    return verdict(&check, error);
}

/* ---- collations ----------------------------------------------------------------------------- */

bool sql_plan_checks_all_collations;

static void require_chosen(struct check *check, enum sql_type ordered, bool bytewise) {
    require(check, bytewise || !sql_collation_orders(ordered), "an ordering ignores the collation");
}

static void check_keys(struct check *check, struct sql_expr *const *keys,
                       const struct sql_window_order *order, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        require_chosen(check, keys[i]->type, order[i].bytewise);
}

static bool check_ordering(void *arg, struct sql_expr *node) {
    struct check *check = arg;
    pace_give_way(arena_pace(check->arena), STEPS_A_NODE);
    if (node->kind == SQL_EXPR_QUANTIFIED) node = node->quantified.test;
    if (sql_expr_ordered_args(node) > 0) require_chosen(check, node->args[0]->type, node->bytewise);
    if (node->kind == SQL_EXPR_WINDOW) {
        const struct sql_window *over = node->window.over;
        check_keys(check, node->args + node->window.arg_count + over->partition_count, over->order,
                   over->order_count);
    }
    if (node->kind != SQL_EXPR_AGGREGATE) return true;
    uint32_t own = node->arg_count - node->aggregate.order_count;
    check_keys(check, node->args + own, node->aggregate.order, node->aggregate.order_count);
    bool sorts = node->aggregate.distinct &&
                 !sql_aggregate_split(node->aggregate.aggregate, &(struct sql_aggregate_split){0});
    for (uint32_t i = 0; sorts && i < own; i++)
        require_chosen(check, node->args[i]->type, node->bytewise);
    return true;
}

static void check_orderings(void *check, struct sql_expr *expr, const struct sql_plan *input) {
    (void)input;
    (void)sql_expr_walk(expr, check_ordering, check);
}

static void check_collations(struct check *check, const struct sql_plan *plan) {
    if (!plan) return;
    sql_plan_visit_exprs(plan, check_orderings, check);
    if (plan->kind == SQL_PLAN_SCAN) check_orderings(check, plan->scan.bounded, NULL);
    for (uint32_t i = 0; plan->kind == SQL_PLAN_SORT && i < plan->sort.key_count; i++) {
        struct sql_sort_key key = plan->sort.keys[i];
        require_chosen(check, plan->left->columns[key.column].type.type, key.bytewise);
    }
    if (plan->kind == SQL_PLAN_SHARED && !plan->shared.name)
        check_collations(check, plan->shared.query->first);
    check_collations(check, plan->left);
    check_collations(check, plan->right);
}

enum status sql_plan_check_collations(struct arena *arena, const struct sql_plan *plan,
                                      struct sql_error *error) {
    struct check check = {.arena = arena};
    check_collations(&check, plan);
    return verdict(&check, error);
}

/* ---- whole queries -------------------------------------------------------------------------- */

static bool is_asked_with(const struct bound_select *query, struct sql_outer_value value) {
    for (uint32_t i = 0; query && !value.last_rows && i < query->outer_count; i++)
        if (query->outer[i].slot == value.slot) return true;
    return false;
}

enum status sql_plan_check_query(struct arena *arena, const struct sql_plan *plan,
                                 const struct bound_select *query, struct sql_error *error) {
    struct check check = {.arena = arena};
    check_node(&check, plan);
    struct sql_plan_dependencies needs = sql_plan_dependencies(arena, plan);
    for (uint32_t i = 0; i < needs.outer_count; i++)
        require(&check, is_asked_with(query, needs.outer[i]), "nothing supplies an outer value");
    if (query && query->order_count > 0)
        require(&check, sql_plan_order(arena, plan).promised, "nothing provides the ORDER BY");
    return verdict(&check, error);
}
