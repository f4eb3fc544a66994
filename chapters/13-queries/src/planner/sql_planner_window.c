/* sql_planner_window.c - functions OVER (...): each window sorts the rows its way and adds columns.
 *
 * A WINDOW node's input has all that its calls refer to as columns; its output is the input, and a
 * column for each call. */
#include "sql_planner_internal.h"

struct windows {
    struct sql_expr **calls; /* each once */
    uint32_t *columns;       /* where their results are, once `done` */
    bool *done;
    uint32_t count;
};

static void collect(struct planner *planner, struct sql_expr *expr, struct windows *list) {
    if (!planner_step(planner, 1)) return;
    if (expr->kind != SQL_EXPR_WINDOW) {
        for (uint32_t i = 0; i < expr->arg_count; i++)
            collect(planner, expr->args[i], list);
        return;
    }
    for (uint32_t i = 0; i < list->count; i++) {
        if (planner_same(planner, list->calls[i], expr)) return;
    }
    ARENA_GROW(planner->arena, list->calls, list->count);
    list->calls[list->count++] = expr;
}

/* Are the rows partitioned and ordered alike? The frames may differ. */
static bool same_order(const struct planner *planner, const struct sql_expr *a,
                       const struct sql_expr *b) {
    const struct sql_window *x = a->window.over, *y = b->window.over;
    if (x->partition_count != y->partition_count || x->order_count != y->order_count) return false;
    for (uint32_t i = 0; i < x->partition_count + x->order_count; i++) {
        if (!planner_same(planner, a->args[a->window.arg_count + i],
                          b->args[b->window.arg_count + i]))
            return false;
    }
    for (uint32_t i = 0; i < x->order_count; i++) {
        if (x->order[i].descending != y->order[i].descending ||
            x->order[i].nulls_first != y->order[i].nulls_first)
            return false;
    }
    return true;
}

/* The columns of a plan, with room for more. */
struct columns {
    struct sql_expr **exprs;
    struct sql_plan_column *types;
    uint32_t count;
};

static void add_column(struct planner *planner, struct columns *columns, struct sql_expr *expr,
                       struct sql_plan_column type) {
    (void)planner_step(planner, 4);
    ARENA_GROW(planner->arena, columns->exprs, columns->count);
    ARENA_GROW(planner->arena, columns->types, columns->count);
    columns->exprs[columns->count] = expr;
    columns->types[columns->count++] = type;
}

static struct columns columns_of(struct planner *planner, const struct sql_plan *plan) {
    struct columns columns = {0};
    for (uint32_t i = 0; i < plan->column_count; i++)
        add_column(planner, &columns, planner_column(planner, plan, i), plan->columns[i]);
    return columns;
}

static struct sql_plan *with_columns(struct planner *planner, enum sql_plan_kind kind,
                                     struct sql_plan *input, const struct columns *columns) {
    struct sql_plan *plan = planner_node(planner, kind, input, NULL);
    plan->columns = columns->types;
    plan->column_count = columns->count;
    return plan;
}

/* A copy of the call whose args are columns of what comes out of `columns`. */
static struct sql_expr *over_columns(struct planner *planner, const struct sql_expr *call,
                                     struct columns *columns) {
    struct sql_expr *copy = arena_dup(planner->arena, call, sizeof *call);
    copy->args = ARENA_ARRAY(planner->arena, struct sql_expr *, call->arg_count + 1);
    for (uint32_t i = 0; i < call->arg_count; i++) {
        struct sql_expr *arg = call->args[i];
        uint32_t at = 0;
        while (at < columns->count && !planner_same(planner, columns->exprs[at], arg))
            at++;
        if (at == columns->count)
            add_column(planner, columns, arg,
                       (struct sql_plan_column){.type = {arg->type, arg->typmod}});
        copy->args[i] = ARENA_NEW(planner->arena, struct sql_expr);
        *copy->args[i] = (struct sql_expr){
            .kind = SQL_EXPR_COLUMN, .type = arg->type, .typmod = arg->typmod, .column.index = at};
    }
    return copy;
}

static struct sql_plan *sort_for(struct planner *planner, struct sql_plan *input,
                                 const struct sql_expr *call) {
    const struct sql_window *over = call->window.over;
    uint32_t count = over->partition_count + over->order_count;
    if (count == 0) return input;
    struct sql_sort_key *keys = ARENA_ARRAY(planner->arena, struct sql_sort_key, count);
    for (uint32_t i = 0; i < count; i++) {
        keys[i].column = call->args[call->window.arg_count + i]->column.index;
        keys[i].bytewise = true; /* partitions may come in any order */
        if (i < over->partition_count) continue;
        keys[i].bytewise = over->order[i - over->partition_count].bytewise;
        keys[i].descending = over->order[i - over->partition_count].descending;
        keys[i].nulls_first = over->order[i - over->partition_count].nulls_first;
    }
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_SORT, input, NULL);
    plan->sort = (struct sql_plan_sort){.keys = keys, .key_count = count};
    plan->columns = input->columns;
    plan->column_count = input->column_count;
    planner_estimate(plan);
    return plan;
}

/* All calls of one order, beginning with the first. */
static struct sql_plan *plan_window(struct planner *planner, struct sql_plan *input,
                                    struct windows *list, uint32_t first) {
    struct columns columns = columns_of(planner, input);
    struct sql_expr **calls = ARENA_ARRAY(planner->arena, struct sql_expr *, list->count);
    uint32_t *members = ARENA_ARRAY(planner->arena, uint32_t, list->count);
    uint32_t count = 0;
    for (uint32_t i = first; i < list->count; i++) {
        if (list->done[i] || !same_order(planner, list->calls[first], list->calls[i])) continue;
        members[count] = i;
        calls[count++] = over_columns(planner, list->calls[i], &columns);
    }
    if (columns.count > input->column_count) {
        input = with_columns(planner, SQL_PLAN_PROJECT, input, &columns);
        input->project.exprs = columns.exprs;
        planner_estimate(input);
    }
    input = sort_for(planner, input, calls[0]);
    columns = columns_of(planner, input);
    for (uint32_t i = 0; i < count; i++) {
        list->columns[members[i]] = columns.count;
        list->done[members[i]] = true;
        add_column(planner, &columns, calls[i],
                   (struct sql_plan_column){.type = {calls[i]->type, calls[i]->typmod}});
    }
    struct sql_plan *plan = with_columns(planner, SQL_PLAN_WINDOW, input, &columns);
    plan->window = (struct sql_plan_window){calls, count};
    planner_estimate(plan);
    return plan;
}

static struct sql_expr *above_windows(struct planner *planner, struct sql_expr *expr,
                                      const struct windows *list, const struct sql_plan *plan) {
    for (uint32_t i = 0; i < list->count && expr->kind == SQL_EXPR_WINDOW; i++) {
        if (planner_same(planner, list->calls[i], expr))
            return planner_column(planner, plan, list->columns[i]);
    }
    for (uint32_t i = 0; i < expr->arg_count; i++)
        expr->args[i] = above_windows(planner, expr->args[i], list, plan);
    return expr;
}

struct sql_plan *planner_windows(struct planner *planner, struct sql_plan *input,
                                 struct sql_expr **outputs, uint32_t count) {
    struct windows list = {0};
    for (uint32_t i = 0; i < count; i++)
        collect(planner, outputs[i], &list);
    list.columns = ARENA_ARRAY(planner->arena, uint32_t, list.count + 1);
    list.done = ARENA_ARRAY(planner->arena, bool, list.count + 1);
    for (uint32_t i = 0; i < list.count && planner_step(planner, list.count); i++) {
        if (input->depth > SQL_PLAN_DEPTH_MAX) break; /* the plan will be refused */
        if (!list.done[i]) input = plan_window(planner, input, &list, i);
    }
    for (uint32_t i = 0; i < count && planner_step(planner, 1); i++)
        outputs[i] = above_windows(planner, outputs[i], &list, input);
    return input;
}
