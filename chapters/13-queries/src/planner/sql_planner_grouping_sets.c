/* sql_planner_grouping_sets.c - computes all grouping sets with one ordinary aggregation.
 *
 * An EXPAND node repeats each row for every set, with NULL for the keys that the set omits, and the
 * set's number becomes one more key. Keys, filters and arguments are computed below the EXPAND, so
 * that each is evaluated once per row, and sum(a) sees `a` even where the key `a` is NULL.
 *
 * Every aggregate gets a FILTER. It drops the row of NULLs that EXPAND makes of an empty input. */
#include "sql_planner_internal.h"

/* A key can be NULL where an equal expression is not. So an output that GROUP BY names keeps its
 * own key, and a constant key replaces no other constant. */
int planner_group_key(const struct bound_select *select, struct pace *pace,
                      const struct sql_expr *expr) {
    int found = -1;
    for (uint32_t i = 0; i < select->group_count; i++) {
        if (!sql_expr_equal_at(pace, select->groups[i], expr)) continue;
        if (!select->sets || select->groups[i]->position == expr->position) return (int)i;
        if (found < 0 && expr->kind != SQL_EXPR_CONST) found = (int)i;
    }
    return found;
}

/* Has the binder added argument `i`, where PostgreSQL has no such node? These are the comparisons
 * within CASE x WHEN and (a, b) < (c, d), and the casts that spare an operator for mixed types. */
static bool is_added(const struct sql_expr *parent, uint32_t i) {
    const struct sql_expr *arg = parent->args[i];
    if (parent->kind == SQL_EXPR_AND || parent->kind == SQL_EXPR_OR)
        return parent->has_pair && arg->position == parent->position;
    if (parent->kind == SQL_EXPR_CASE)
        return parent->has_pair || (parent->has_operand && i % 2 == 0 && i + 1 < parent->arg_count);
    if (arg->kind != SQL_EXPR_CAST || arg->cast.context != SQL_CAST_IMPLICIT) return false;
    enum sql_type from = arg->args[0]->type;
    bool widens = from == SQL_DATE || from == SQL_TIMESTAMP || from == SQL_FLOAT4 ||
                  sql_type_is_integer(arg->type);
    return widens && sql_expr_operator(parent);
}

static bool has_grouped_arguments(const struct bound_select *select, struct pace *pace,
                                  const struct sql_expr *expr) {
    for (uint32_t i = 0; i < expr->arg_count && expr->kind != SQL_EXPR_AGGREGATE; i++)
        if (planner_group_key(select, pace, expr->args[i]) < 0 &&
            !has_grouped_arguments(select, pace, expr->args[i]))
            return false;
    return expr->kind != SQL_EXPR_COLUMN;
}

/* A key replaces only what the query wrote, unless nothing else could compute it. */
int planner_argument_key(const struct bound_select *select, struct pace *pace,
                         const struct sql_expr *parent, uint32_t i) {
    int key = planner_group_key(select, pace, parent->args[i]);
    bool computed = key >= 0 && select->sets && is_added(parent, i) &&
                    has_grouped_arguments(select, pace, parent->args[i]);
    return computed ? -1 : key;
}

/* Appends a column to a node whose columns were all added here, and returns a reference to it. */
static struct sql_expr *add_column(struct planner *planner, struct sql_plan *plan,
                                   struct sql_plan_column column) {
    struct sql_plan_column *columns = (struct sql_plan_column *)plan->columns;
    (void)planner_step(planner, 4);
    plan->columns = ARENA_GROW(planner->arena, columns, plan->column_count);
    columns[plan->column_count] = column;
    return planner_column(planner, plan, plan->column_count++);
}

struct sql_expr *planner_add_output(struct planner *planner, struct sql_plan *project,
                                    struct sql_expr *expr) {
    struct sql_plan_column column = {.type = {expr->type, expr->typmod}};
    if (expr->kind == SQL_EXPR_COLUMN) column = project->left->columns[expr->column.index];
    ARENA_GROW(planner->arena, project->project.exprs, project->column_count);
    project->project.exprs[project->column_count] = expr;
    return add_column(planner, project, column);
}

/* CASE WHEN filter THEN value END: an argument may fail for the rows that FILTER drops. */
static struct sql_expr *guarded(struct sql_build *build, struct sql_expr *filter,
                                struct sql_expr *value) {
    struct sql_expr *args[] = {filter, value,
                               sql_build_const(build, sql_datum_null(value->type), 0)};
    struct sql_expr expr = {
        .kind = SQL_EXPR_CASE, .type = value->type, .typmod = -1, .arg_count = 3};
    expr.args = arena_dup(build->arena, args, sizeof(args));
    return arena_dup(build->arena, &expr, sizeof(expr));
}

/* Moves the expressions of the AGGREGATE into a projection that begins with the keys. */
static struct sql_plan *project_inputs(struct planner *planner, struct sql_plan *plan) {
    struct sql_plan_aggregate *node = &plan->aggregate;
    struct sql_build build = {.arena = planner->arena};
    struct sql_plan *filters = planner_node(planner, SQL_PLAN_PROJECT, plan->left, NULL);
    struct sql_plan *inputs = planner_node(planner, SQL_PLAN_PROJECT, filters, NULL);
    for (uint32_t i = 0; i < plan->left->column_count; i++)
        planner_add_output(planner, filters, planner_column(planner, plan->left, i));
    for (uint32_t i = 0; i < node->group_count; i++)
        node->groups[i] = planner_add_output(planner, inputs, node->groups[i]);
    struct sql_expr *present =
        planner_add_output(planner, inputs, sql_build_const(&build, sql_datum_bool(true), 0));
    for (uint32_t i = 0; i < node->aggregate_count; i++) {
        struct sql_expr *call = node->aggregates[i], *filter = call->aggregate.filter;
        if (bound_is_grouping(call)) continue;
        if (filter) filter = planner_add_output(planner, filters, filter);
        call->aggregate.filter = filter ? planner_add_output(planner, inputs, filter) : present;
        for (uint32_t a = 0; a < call->arg_count; a++) {
            struct sql_expr *arg = filter ? guarded(&build, filter, call->args[a]) : call->args[a];
            call->args[a] = planner_add_output(planner, inputs, arg);
        }
    }
    planner_estimate(filters);
    planner_estimate(inputs);
    return inputs;
}

/* EXPAND computes grouping(). Returns min() of that column, which is constant within a group. */
static struct sql_expr *plan_grouping_call(struct planner *planner, struct sql_plan *expand,
                                           const struct sql_expr *bound) {
    struct sql_expr *call = sql_expr_copy(planner->arena, bound);
    for (uint32_t a = 0; a < call->arg_count; a++) {
        uint32_t key = 0; /* the binder has checked that there is one */
        while (!planner_same(planner, planner->select->groups[key], call->args[a]))
            key++;
        call->args[a] = planner_column(planner, expand->left, key);
    }
    ARENA_GROW(planner->arena, expand->expand.calls, expand->expand.call_count);
    expand->expand.calls[expand->expand.call_count++] = call;
    uint32_t int4 = sql_type_info(SQL_INT4)->oid;
    struct sql_expr *min = sql_expr_copy(planner->arena, call);
    min->aggregate.aggregate =
        sql_find_aggregate(SLICE_LITERAL("min"), (uint32_t[]){int4, int4}, 2);
    min->args[0] = add_column(
        planner, expand, (struct sql_plan_column){.type = SQL_TYPED(SQL_INT4), .name = "grouping"});
    min->arg_count = 1;
    return min;
}

void planner_expand_sets(struct planner *planner, struct sql_plan *plan,
                         struct sql_expr *const *bound) {
    const struct sql_plan_column set_number = {.type = SQL_TYPED(SQL_INT4), .name = "grouping_set"};
    struct sql_plan_aggregate *node = &plan->aggregate;
    struct sql_plan *inputs = project_inputs(planner, plan);
    struct sql_plan *expand = planner_node(planner, SQL_PLAN_EXPAND, inputs, NULL);
    expand->expand.sets = planner->select->sets;
    planner_estimate(expand);
    expand->rows *= expand->expand.sets->count;
    for (uint32_t i = 0; i < inputs->column_count; i++)
        add_column(planner, expand, inputs->columns[i]);
    const struct sql_plan_column *columns = plan->columns;
    plan->column_count = 0;
    for (uint32_t i = 0; i < node->group_count; i++)
        add_column(planner, plan, *columns++);
    add_column(planner, plan, set_number);
    node->groups[node->group_count++] = add_column(planner, expand, set_number);
    for (uint32_t i = 0; i < node->aggregate_count; i++) {
        add_column(planner, plan, *columns++);
        if (bound_is_grouping(bound[i]))
            node->aggregates[i] = plan_grouping_call(planner, expand, bound[i]);
    }
    plan->left = expand;
    plan->depth = expand->depth + 1;
}
