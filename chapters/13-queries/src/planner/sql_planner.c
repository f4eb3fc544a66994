/* sql_planner.c - plans a query: what stands on top of the joins, from grouping to LIMIT.
 *
 * The stack of a query, from below: joins and filters, AGGREGATE, FILTER (HAVING), PROJECT (the
 * select list and what is only sorted by), DISTINCT, SORT, LIMIT, PROJECT (the visible columns).
 * Whatever would do nothing is left out. */
#include "sql_planner.h"

#include "expect.h"
#include "sql_planner_internal.h"

enum { BLOCK_NODES = 200 }; /* planning even a small block is as much work as so many nodes */

/* ---- nodes ---------------------------------------------------------------------------------- */

struct sql_plan *planner_node(struct planner *planner, enum sql_plan_kind kind,
                              struct sql_plan *left, struct sql_plan *right) {
    struct sql_plan *plan = ARENA_NEW(planner->arena, struct sql_plan);
    plan->kind = kind;
    plan->left = left;
    plan->right = right;
    if (left != NULL) plan->depth = left->depth;
    if (right != NULL && right->depth > plan->depth) plan->depth = right->depth;
    plan->depth++;
    return plan;
}

/* Gives a node the columns of its left input. */
static void same_columns(struct sql_plan *plan) {
    plan->columns = plan->left->columns;
    plan->column_count = plan->left->column_count;
}

struct sql_plan *planner_filter(struct planner *planner, struct sql_plan *input,
                                struct sql_expr *condition) {
    if (condition == NULL) return input;
    if (input->kind == SQL_PLAN_SCAN && input->scan.filter == NULL) {
        input->scan.filter = condition;
        planner_estimate(input);
        return input;
    }
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_FILTER, input, NULL);
    plan->filter = condition;
    same_columns(plan);
    planner_estimate(plan);
    return plan;
}

struct sql_plan *planner_distinct(struct planner *planner, struct sql_plan *input) {
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_DISTINCT, input, NULL);
    same_columns(plan);
    planner_estimate(plan);
    return plan;
}

struct sql_plan *planner_sort(struct planner *planner, struct sql_plan *input,
                              const struct sql_sort_key *keys, uint32_t count) {
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_SORT, input, NULL);
    plan->sort = (struct sql_plan_sort){.keys = keys, .key_count = count};
    same_columns(plan);
    planner_estimate(plan);
    return plan;
}

struct sql_plan *planner_copy_plan(struct planner *planner, const struct sql_plan *plan) {
    if (!plan) return NULL;
    struct sql_plan *copy = arena_dup(planner->arena, plan, sizeof(*plan));
    (void)planner_step(planner, 4);
    copy->left = planner_copy_plan(planner, plan->left);
    copy->right = planner_copy_plan(planner, plan->right);
    return copy;
}

/* ---- what is wanted ------------------------------------------------------------------------- */

static bool is_always(const struct sql_expr *expr) {
    return expr->kind == SQL_EXPR_CONST && !expr->constant.is_null && expr->constant.boolean;
}

/* Which columns the part above the joins uses. */
static void need_above(struct planner *planner) {
    const struct bound_select *select = planner->select;
    for (uint32_t i = 0; i < select->output_count; i++) {
        if (select->outputs[i].expr != NULL) planner_need(planner, select->outputs[i].expr);
    }
    for (uint32_t i = 0; i < select->group_count; i++)
        planner_need(planner, select->groups[i]);
    if (select->having != NULL) planner_need(planner, select->having);
    for (uint32_t i = 0; i < select->relation_count; i++) {
        const struct bound_select *subquery = select->relations[i].subquery;
        for (uint32_t j = 0; subquery != NULL && j < subquery->outer_count; j++)
            planner_need(planner, subquery->outer[j].value);
    }
    for (uint32_t i = 0; i < select->relation_count; i++) {
        if (!(select->sorted_inputs >> i & 1)) continue;
        const struct bound_select *sorted = select->relations[i].subquery;
        for (uint32_t j = 0; j < sorted->order_count; j++)
            planner->needed[i][sorted->order[j].column] = true;
    }
}

enum status planner_init(const struct planner *around, const struct bound_select *select,
                         struct planner **out) {
    struct arena *arena = around->arena;
    struct planner *planner = *out = ARENA_NEW(arena, struct planner);
    *planner = (struct planner){
        .arena = arena, .error = around->error, .planning = around->planning, .select = select};
    if (select->relation_count > PLANNER_RELATIONS_MAX) {
        return sql_error_set(planner->error, SQLSTATE_STATEMENT_TOO_COMPLEX,
                             "a query joins at most %d tables", PLANNER_RELATIONS_MAX);
    }
    planner->relation_total = ARENA_NEW(arena, uint32_t);
    *planner->relation_total = select->relation_count;
    for (uint32_t i = 0; i < select->relation_count; i++) {
        planner->needed[i] = ARENA_ARRAY(arena, bool, select->relations[i].column_count + 1);
    }
    need_above(planner);
    return STATUS_OK;
}

struct planner *planner_below(const struct planner *planner) {
    struct planner *below = arena_dup(planner->arena, planner, sizeof(*planner));
    below->conjuncts = NULL;
    below->conjunct_count = 0;
    below->never = false;
    return below;
}

struct planner *planner_fork(const struct planner *planner, uint32_t relation,
                             const struct bound_select *select) {
    struct planner *fork = planner_below(planner);
    size_t size_bytes = sizeof(bool) * select->relations[relation].column_count;
    fork->select = select;
    fork->needed[relation] = arena_dup(planner->arena, planner->needed[relation], size_bytes);
    return fork;
}

struct bound_from planner_copy_from(struct arena *arena, struct bound_from from) {
    struct bound_join **joins = from.joins;
    for (uint32_t i = 0; i < from.join_count; i++) {
        ARENA_GROW(arena, from.joins, i);
        from.joins[i] = arena_dup(arena, joins[i], sizeof(*joins[i]));
        from.joins[i]->left = planner_copy_from(arena, joins[i]->left);
        from.joins[i]->right = planner_copy_from(arena, joins[i]->right);
    }
    return from;
}

/* ---- VALUES --------------------------------------------------------------------------------- */

void planner_outputs(struct planner *planner, const struct bound_select *select,
                     struct sql_plan *plan, uint32_t count) {
    struct sql_plan_column *columns =
        ARENA_ARRAY(planner->arena, struct sql_plan_column, count + 1);
    for (uint32_t i = 0; i < count; i++) {
        const struct bound_column *column = &select->outputs[i].column;
        columns[i] = (struct sql_plan_column){.type = column->type, .name = column->name};
    }
    plan->columns = columns;
    plan->column_count = count;
}

static struct sql_plan *plan_values(struct planner *planner) {
    const struct bound_select *select = planner->select;
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_VALUES, NULL, NULL);
    planner_outputs(planner, planner->select, plan, select->output_count);
    for (size_t i = 0; i < select->row_count; i++) {
        for (uint32_t j = 0; j < select->output_count; j++) {
            struct sql_expr **value = &select->rows[i][j];
            if ((*value)->kind != SQL_EXPR_CONST) *value = sql_expr_fold(planner->arena, *value);
        }
    }
    plan->values.rows = select->rows;
    plan->values.row_count = select->row_count;
    planner_estimate(plan);
    return plan;
}

/* ---- grouping ------------------------------------------------------------------------------- */

/* The aggregates of outputs and HAVING, each once. */
struct aggregates {
    struct sql_expr **items;
    uint32_t count;
};

bool planner_same_call(const struct planner *planner, const struct sql_expr *a,
                       const struct sql_expr *b) {
    return planner_same(planner, a, b) && (a->position == b->position || !sql_expr_is_volatile(a));
}

static void collect_aggregates(struct planner *planner, struct sql_expr *expr,
                               struct aggregates *list) {
    if (!planner_step(planner, 1)) return;
    if (expr->kind != SQL_EXPR_AGGREGATE) {
        for (uint32_t i = 0; i < expr->arg_count; i++) {
            collect_aggregates(planner, expr->args[i], list);
        }
        return;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        if (planner_same_call(planner, list->items[i], expr)) return;
    }
    ARENA_GROW(planner->arena, list->items, list->count);
    list->items[list->count++] = expr;
}

static struct aggregates aggregates_of(struct planner *planner) {
    const struct bound_select *select = planner->select;
    struct aggregates aggregates = {0};
    if (!select->grouped) return aggregates;
    for (uint32_t i = 0; i < select->output_count; i++)
        collect_aggregates(planner, select->outputs[i].expr, &aggregates);
    if (select->having) collect_aggregates(planner, select->having, &aggregates);
    return aggregates;
}

/* What stands above the grouping, over the columns of the AGGREGATE node. `key`: the group that
 * the expression stands for, or -1. */
static struct sql_expr *over_aggregate(struct planner *planner, const struct sql_expr *expr,
                                       int key, const struct aggregates *aggregates,
                                       const struct sql_plan *plan) {
    if (!planner_step(planner, 1)) return sql_expr_copy(planner->arena, expr);
    if (key >= 0) return planner_column(planner, plan, (uint32_t)key);
    for (uint32_t i = 0; i < aggregates->count && expr->kind == SQL_EXPR_AGGREGATE; i++) {
        if (!planner_same_call(planner, aggregates->items[i], expr)) continue;
        return planner_column(planner, plan, plan->aggregate.group_count + i);
    }
    (void)EXPECTED(expr->kind != SQL_EXPR_COLUMN && expr->kind != SQL_EXPR_AGGREGATE);
    struct sql_expr *copy = arena_dup(planner->arena, expr, sizeof(*expr));
    copy->args = ARENA_ARRAY(planner->arena, struct sql_expr *, expr->arg_count + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        key = planner_argument_key(planner->select, arena_pace(planner->arena), expr, i);
        copy->args[i] = over_aggregate(planner, expr->args[i], key, aggregates, plan);
    }
    return copy;
}

static struct sql_expr *above_groups(struct planner *planner, const struct sql_expr *expr,
                                     const struct aggregates *aggregates,
                                     const struct sql_plan *plan) {
    int key = planner_group_key(planner->select, arena_pace(planner->arena), expr);
    return over_aggregate(planner, expr, key, aggregates, plan);
}

static struct sql_plan *aggregate_node(struct planner *planner, const struct planned *input,
                                       const struct aggregates *aggregates) {
    const struct bound_select *select = planner->select;
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_AGGREGATE, input->plan, NULL);
    struct sql_plan_aggregate *node = &plan->aggregate;
    uint32_t count = select->group_count + aggregates->count;
    struct sql_plan_column *columns =
        ARENA_ARRAY(planner->arena, struct sql_plan_column, count + 1);
    node->groups = ARENA_ARRAY(planner->arena, struct sql_expr *, select->group_count + 1);
    node->aggregates = ARENA_ARRAY(planner->arena, struct sql_expr *, aggregates->count + 1);
    node->group_count = select->group_count;
    node->aggregate_count = aggregates->count;
    if (select->group_count > 0)
        node->presorted = planner_presorted(planner, input, input->sorted_keys);
    for (uint32_t i = 0; i < count; i++) {
        bool group = i < select->group_count;
        const struct sql_expr *bound =
            group ? select->groups[i] : aggregates->items[i - select->group_count];
        struct sql_expr *expr = sql_expr_fold(planner->arena, planner_remap(planner, bound, input));
        columns[i] = (struct sql_plan_column){.type = {bound->type, bound->typmod}};
        if (group) {
            node->groups[i] = expr;
        } else {
            node->aggregates[i - select->group_count] = expr;
        }
        if (expr->kind == SQL_EXPR_COLUMN) columns[i] = input->plan->columns[expr->column.index];
    }
    plan->columns = columns;
    plan->column_count = count;
    if (select->sorted_inputs) planner_order_groups(planner, input, plan);
    plan->left = planner_output_rows(planner, plan->left, node->groups, node->group_count);
    plan->depth = plan->left->depth + 1;
    if (select->sets) planner_expand_sets(planner, plan, aggregates->items);
    planner_estimate(plan);
    return plan;
}

/* The outputs, over the columns of what *plan becomes: grouped and filtered by HAVING if need
 * be. */
static struct sql_expr **plan_groups(struct planner *planner, const struct planned *input,
                                     struct sql_plan **plan) {
    const struct bound_select *select = planner->select;
    struct sql_expr **outputs =
        ARENA_ARRAY(planner->arena, struct sql_expr *, select->output_count + 1);
    struct aggregates aggregates = aggregates_of(planner);
    if (select->grouped) *plan = aggregate_node(planner, input, &aggregates);
    const struct sql_plan *groups = *plan;
    for (uint32_t i = 0; i < select->output_count; i++) {
        const struct sql_expr *expr = select->outputs[i].expr;
        outputs[i] = select->grouped ? above_groups(planner, expr, &aggregates, groups)
                                     : planner_remap(planner, expr, input);
        outputs[i] = sql_expr_fold(planner->arena, outputs[i]);
    }
    if (select->having != NULL) {
        struct sql_expr *having = above_groups(planner, select->having, &aggregates, groups);
        having = sql_expr_fold(planner->arena, having);
        if (!is_always(having)) *plan = planner_filter(planner, *plan, having);
    }
    return outputs;
}

/* ---- select list, order, limits ------------------------------------------------------------- */

static bool is_identity(struct sql_expr *const *exprs, uint32_t count,
                        const struct sql_plan *input) {
    if (count != input->column_count) return false;
    for (uint32_t i = 0; i < count; i++) {
        if (exprs[i]->kind != SQL_EXPR_COLUMN || exprs[i]->column.index != i) return false;
    }
    return true;
}

struct sql_plan *planner_project(struct planner *planner, struct sql_plan *input,
                                 struct sql_expr **exprs, uint32_t count) {
    if (is_identity(exprs, count, input)) return input;
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_PROJECT, input, NULL);
    plan->project.exprs = exprs;
    planner_outputs(planner, planner->select, plan, count);
    planner_estimate(plan);
    return plan;
}

/* The scan that the rows come from in order, if there is nothing but filters above it. */
static struct sql_plan *ordered_scan(const struct bound_select *select, struct sql_plan *plan) {
    if (select->grouped || select->distinct || select->windowed) return NULL;
    while (plan->kind == SQL_PLAN_FILTER)
        plan = plan->left;
    return plan->kind == SQL_PLAN_SCAN && select->relation_count == 1 ? plan : NULL;
}

static struct sql_plan *plan_sort(struct planner *planner, struct sql_plan *input,
                                  struct sql_sort_key *keys, bool limited) {
    const struct bound_select *select = planner->select;
    struct sql_plan *plan = planner_sort(planner, input, keys, select->order_count);
    if (limited && select->limit != NULL && !select->ties && !bound_limit_has_effects(select)) {
        plan->sort.limit = select->limit;
        plan->sort.offset = select->offset;
        planner_add_prefix(planner, plan);
    }
    return plan;
}

struct sql_plan *planner_sort_input(struct planner *planner, struct sql_plan *input,
                                    struct sql_expr *const *outputs, bool limited) {
    const struct bound_select *select = planner->select;
    uint32_t own = input->column_count;
    uint32_t count = own + select->order_count;
    struct sql_expr **exprs = ARENA_ARRAY(planner->arena, struct sql_expr *, count);
    struct sql_plan_column *columns = ARENA_ARRAY(planner->arena, struct sql_plan_column, count);
    struct sql_sort_key *keys = ARENA_ARRAY(planner->arena, struct sql_sort_key, count);
    for (uint32_t i = 0; i < own; i++) {
        exprs[i] = planner_column(planner, input, i);
        columns[i] = input->columns[i];
    }
    for (uint32_t i = 0; i < select->order_count; i++) {
        struct sql_expr *value = exprs[own + i] = outputs[select->order[i].column];
        columns[own + i].type = (struct sql_typed){value->type, value->typmod};
        if (value->kind == SQL_EXPR_COLUMN) columns[own + i] = input->columns[value->column.index];
        keys[i] = select->order[i];
        keys[i].column = own + i;
    }
    struct sql_plan *project = planner_node(planner, SQL_PLAN_PROJECT, input, NULL);
    project->project.exprs = exprs;
    project->columns = columns;
    project->column_count = count;
    planner_estimate(project);
    return plan_sort(planner, project, keys, limited);
}

static bool is_sort_key(const struct bound_select *select, uint32_t output) {
    for (uint32_t i = 0; i < select->order_count; i++)
        if (select->order[i].column == output) return true;
    return false;
}

/* A volatile output that is not sorted by is computed after the sort: nextval() numbers the rows in
 * the order in which they are given out. So is a subquery, which a LIMIT then spares most rows. */
static bool sorts_first(const struct bound_select *select) {
    if (select->order_count == 0 || select->distinct || select->distinct_on_count > 0) return false;
    for (uint32_t i = 0; i < select->visible_count; i++) {
        struct sql_expr *expr = select->outputs[i].expr;
        bool late = sql_expr_is_volatile(expr) || (select->limit && planner_has_query(expr));
        if (late && !is_sort_key(select, i)) return true;
    }
    return false;
}

/* So is a volatile output that returns a set, unless a key returns one too. Returns NULL if that
 * does not apply; otherwise replaces the keys in `outputs` by columns of the result. */
static struct sql_plan *plan_sort_before_rows(struct planner *planner, struct sql_plan *input,
                                              struct sql_expr **outputs, bool is_sorted) {
    const struct bound_select *select = planner->select;
    bool postpones = false;
    if (!sorts_first(select)) return NULL;
    for (uint32_t i = 0; i < select->output_count; i++) {
        if (!planner_has_rows(outputs[i])) continue;
        if (is_sort_key(select, i)) return NULL;
        postpones |= sql_expr_is_volatile(outputs[i]);
    }
    if (!postpones) return NULL;
    if (is_sorted) return input;
    struct sql_plan *plan = planner_sort_input(planner, input, outputs, false);
    for (uint32_t i = 0; i < select->order_count; i++)
        outputs[select->order[i].column] = planner_column(planner, plan, input->column_count + i);
    return plan;
}

/* The binder has wrapped the keys that need it (bind_collate_order). */
static struct sql_sort_key key_of_distinct_on(const struct bound_select *select, uint32_t i) {
    return (struct sql_sort_key){.column = select->distinct_on[i], .bytewise = true};
}

/* With ORDER BY, `input` is its sort. That may name only some of the keys: the others are added. */
static struct sql_plan *plan_distinct_on(struct planner *planner, struct sql_plan *input) {
    const struct bound_select *select = planner->select;
    uint32_t count = select->distinct_on_count, given = select->order_count;
    struct sql_expr **keys = ARENA_ARRAY(planner->arena, struct sql_expr *, count);
    struct sql_sort_key *order = ARENA_ARRAY(planner->arena, struct sql_sort_key, given + count);
    for (uint32_t i = 0; i < count; i++) {
        keys[i] = planner_column(planner, input, select->distinct_on[i]);
        order[given + i] = key_of_distinct_on(select, i);
    }
    if (given > 0 && given < count) {
        memcpy(order, select->order, given * sizeof(*order));
        input->sort = (struct sql_plan_sort){.keys = order, .key_count = given + count};
    }
    struct sql_plan *plan = planner_distinct(planner, input);
    plan->distinct =
        (struct sql_plan_distinct){.keys = keys, .key_count = count, .sorted = given > 0};
    if (given > 0) return plan;
    /* PostgreSQL's result is sorted by the keys even without ORDER BY, and programs rely on it. */
    plan = plan_sort(planner, plan, order, false);
    plan->sort.key_count = count;
    return plan;
}

/* With ORDER BY, DISTINCT ON chooses its rows before set-returning and volatile outputs are
 * computed, unless a key returns a set (PostgreSQL's make_sort_input_target). Returns NULL if that
 * does not apply; otherwise replaces the keys in `outputs` by columns of the result. */
static struct sql_plan *plan_distinct_on_first(struct planner *planner, struct sql_plan *input,
                                               struct sql_expr **outputs) {
    const struct bound_select *select = planner->select;
    uint32_t count = select->distinct_on_count, own = input->column_count;
    if (count == 0 || select->order_count == 0) return NULL;
    struct bound_select sorted = *select;
    sorted.order = ARENA_ARRAY(planner->arena, struct sql_sort_key, select->order_count + count);
    memcpy(sorted.order, select->order, select->order_count * sizeof(*sorted.order));
    for (uint32_t i = 0; i < count; i++)
        if (!is_sort_key(&sorted, select->distinct_on[i]))
            sorted.order[sorted.order_count++] = key_of_distinct_on(select, i);
    bool postpones = false;
    for (uint32_t i = 0; i < select->output_count; i++) {
        bool key = is_sort_key(&sorted, i), rows = planner_has_rows(outputs[i]);
        if (key && rows) return NULL;
        postpones |= !key && (rows || sql_expr_is_volatile(outputs[i]));
    }
    if (!postpones) return NULL;
    planner->select = &sorted;
    struct sql_plan *plan =
        planner_distinct(planner, planner_sort_input(planner, input, outputs, false));
    planner->select = select;
    struct sql_expr **keys = ARENA_ARRAY(planner->arena, struct sql_expr *, count);
    for (uint32_t i = 0; i < count; i++)
        keys[i] = planner_column(planner, plan, own + i);
    for (uint32_t i = 0; i < sorted.order_count; i++)
        outputs[sorted.order[i].column] = planner_column(planner, plan, own + i);
    plan->distinct = (struct sql_plan_distinct){.keys = keys, .key_count = count, .sorted = true};
    return plan;
}

struct sql_plan *planner_limit(struct planner *planner, struct sql_plan *input,
                               struct sql_plan *scan) {
    const struct bound_select *select = planner->select;
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_LIMIT, input, NULL);
    plan->limit = (struct sql_plan_limit){.limit = select->limit,
                                          .offset = select->offset,
                                          .ties = select->order,
                                          .tie_count = select->ties ? select->order_count : 0};
    if (scan != NULL && planner_may_hint(&scan->scan) && select->limit != NULL &&
        !bound_limit_has_effects(select)) {
        scan->scan.limit = select->limit;
        scan->scan.offset = select->offset;
    }
    same_columns(plan);
    planner_estimate(plan);
    return plan;
}

/* Takes away what was only sorted by. */
static struct sql_plan *plan_visible(struct planner *planner, struct sql_plan *input) {
    uint32_t count = planner->select->visible_count;
    struct sql_expr **exprs = ARENA_ARRAY(planner->arena, struct sql_expr *, count + 1);
    for (uint32_t i = 0; i < count; i++)
        exprs[i] = planner_column(planner, input, i);
    return planner_project(planner, input, exprs, count);
}

static void fold_limits(struct arena *arena, const struct bound_select *select,
                        struct bound_select *out) {
    *out = *select;
    if (select->limit != NULL) out->limit = sql_expr_fold(arena, select->limit);
    if (select->offset != NULL) out->offset = sql_expr_fold(arena, select->offset);
    bool no_limit =
        out->limit != NULL && out->limit->kind == SQL_EXPR_CONST && out->limit->constant.is_null;
    if (no_limit) out->limit = NULL;
}

/* An output and its collated sort key are two expressions. If computing the value twice could give
 * two results or run a query twice, a projection below them computes it once. */
static struct sql_plan *share_collated_keys(struct planner *planner, struct sql_plan *input,
                                            struct sql_expr **outputs) {
    const struct bound_select *select = planner->select;
    for (uint32_t k = select->visible_count; k < select->output_count; k++) {
        if (outputs[k]->type != SQL_COLLATED || outputs[k]->kind != SQL_EXPR_CALL) continue;
        struct sql_expr *value = outputs[k]->args[0];
        if (!sql_expr_is_volatile(value) && !planner_has_query(value)) continue;
        if (planner_has_rows(value)) continue;
        uint32_t own = input->column_count;
        struct sql_expr **exprs = ARENA_ARRAY(planner->arena, struct sql_expr *, own + 1);
        struct sql_plan_column *columns =
            ARENA_ARRAY(planner->arena, struct sql_plan_column, own + 1);
        for (uint32_t i = 0; i < own; i++) {
            exprs[i] = planner_column(planner, input, i);
            columns[i] = input->columns[i];
        }
        exprs[own] = value;
        columns[own].type = (struct sql_typed){value->type, value->typmod};
        input = planner_node(planner, SQL_PLAN_PROJECT, input, NULL);
        input->project.exprs = exprs;
        input->columns = columns;
        input->column_count = own + 1;
        planner_estimate(input);
        for (uint32_t i = 0; i < k; i++)
            if (planner_same_call(planner, outputs[i], value))
                outputs[i] = planner_column(planner, input, own);
        outputs[k]->args[0] = planner_column(planner, input, own);
    }
    return input;
}

static enum status plan_above_joins(struct planner *planner, struct planned input,
                                    struct sql_plan **out) {
    const struct bound_select *select = planner->select;
    struct sql_plan *plan = input.plan;
    struct sql_expr **outputs = plan_groups(planner, &input, &plan);
    TRY(planner_check(planner->arena, planner->error));
    plan = planner_defer_cache(planner, plan);
    if (select->windowed) plan = planner_windows(planner, plan, outputs, select->output_count);
    TRY(planner_check(planner->arena, planner->error));
    plan = share_collated_keys(planner, plan, outputs);
    if (!input.sorted) input.sorted = planner_has_order(planner, plan, outputs);
    struct sql_plan *chosen = plan_distinct_on_first(planner, plan, outputs);
    if (!chosen) chosen = plan_sort_before_rows(planner, plan, outputs, input.sorted);
    if (chosen) plan = chosen;
    struct sql_plan *many = planner_output_rows(planner, plan, outputs, select->output_count);
    input.sorted = chosen || (input.sorted && many == plan);
    plan = many == plan ? plan : share_collated_keys(planner, many, outputs);
    if (!input.sorted && sorts_first(select)) {
        uint32_t own = plan->column_count;
        plan = planner_sort_input(planner, plan, outputs, true);
        plan->sort.presorted = planner_presorted(planner, NULL, input.sorted_keys);
        for (uint32_t i = 0; i < input.sorted_keys; i++)
            plan->sort.presorted.columns[i] = own + i;
        for (uint32_t i = 0; i < select->order_count; i++)
            outputs[select->order[i].column] = planner_column(planner, plan, own + i);
        input.sorted = true;
    }
    struct sql_plan *scan = ordered_scan(select, plan);
    plan = planner_project(planner, plan, outputs, select->output_count);
    bool first_rows = select->distinct_on_count > 0; /* they are known in the order of ORDER BY */
    if (select->distinct && !first_rows) {
        plan = planner_distinct(planner, plan);
        plan->distinct.presorted = planner_presorted(planner, NULL, input.sorted_keys);
    }
    bool sorted = select->order_count == 0 || input.sorted;
    if (!sorted) {
        plan = plan_sort(planner, plan, select->order, !first_rows);
        plan->sort.presorted = planner_presorted(planner, NULL, input.sorted_keys);
    }
    if (first_rows && !chosen) plan = plan_distinct_on(planner, plan);
    if (select->limit != NULL || select->offset != NULL) {
        bool direct = sorted && scan != NULL && (plan == scan || plan->left == scan);
        plan = planner_limit(planner, plan, direct ? scan : NULL);
    }
    *out = plan_visible(planner, plan);
    return STATUS_OK;
}

/* A volatile plan cannot be abandoned half way, so it is not begun. */
static enum status add_fallback(struct planner *planner, struct page_estimate page,
                                struct planned whole, struct sql_plan **plan) {
    struct sql_plan *gamble = *plan;
    TRY(plan_above_joins(planner, whole, plan));
    if (sql_plan_dependencies(planner->arena, gamble).is_volatile) return STATUS_OK;
    *plan = planner_node(planner, SQL_PLAN_FALLBACK, gamble, *plan);
    same_columns(*plan);
    (*plan)->rows = (*plan)->right->rows;
    (*plan)->cost = page.cost;
    (*plan)->fallback = page.fallback;
    return STATUS_OK;
}

/* ---- a block -------------------------------------------------------------------------------- */

/* `second`: the block as it was before it was planned, if it may have an alternative; or NULL. */
static enum status plan_block(struct planner *planner, struct bound_from *from,
                              const struct bound_select *second, struct sql_plan **out) {
    struct planned input = {0}, whole = {0}, arms = {0};
    struct page_estimate page = {0};
    struct aggregates aggregates = aggregates_of(planner);
    TRY(planner_extremes(planner, aggregates.items, aggregates.count, &input));
    if (input.plan) TRY(planner_guard_extremes(planner, input.plan, &whole, &page));
    if (planner->select->windowed && !input.plan) TRY(planner_window_input(planner, &input));
    if (planner->select->fickle && !input.plan) TRY(planner_volatile_input(planner, &input));
    if (!input.plan) {
        TRY(planner_join_each_arm(planner, &arms));
        TRY(planner_joins(planner, from, &input));
        TRY(planner_check(planner->arena, planner->error));
        page = planner_choose_page(planner, &input, &whole);
        if (arms.plan && !page.wins && arms.plan->cost < input.plan->cost) input = arms;
        if (second)
            TRY(planner_add_alternative(planner, second,
                                        page.fallback.budget > 0 ? &whole : &input));
    }
    TRY(planner_check(planner->arena, planner->error));
    TRY(plan_above_joins(planner, input, out));
    return page.fallback.budget > 0 ? add_fallback(planner, page, whole, out) : STATUS_OK;
}

enum status planner_query(const struct planner *around, const struct bound_select *select,
                          struct sql_plan **out) {
    struct arena *arena = around->arena;
    TRY(sql_stack_check(around->error));
    TRY(planner_check(arena, around->error));
    struct bound_select *block = ARENA_NEW(arena, struct bound_select), *second = NULL;
    fold_limits(arena, select, block);
    if (planner_may(around, SQL_SWITCH_VIEW_MERGE)) TRY(planner_merge(arena, block, around->error));
    planner_fold_order(arena, block);
    planner_remove_joins(around, block);
    planner_inherit_order(arena, block);
    planner_sink_having(around, block);
    if (planner_may_alternate(around, block)) second = arena_dup(arena, block, sizeof(*block));
    block->from = planner_copy_from(arena, block->from);
    struct planner *planner = NULL;
    TRY(planner_init(around, block, &planner));
    (void)planner_step(planner, BLOCK_NODES);
    if (select->rows != NULL) {
        *out = plan_values(planner);
        return STATUS_OK;
    }
    if (block->lock_count > 0) return planner_locked(planner, &block->from, out);
    TRY(plan_block(planner, &block->from, second, out));
    return (*out)->depth <= SQL_PLAN_DEPTH_MAX ? STATUS_OK : sql_error_too_deep(around->error);
}
