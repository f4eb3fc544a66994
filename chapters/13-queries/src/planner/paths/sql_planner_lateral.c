/* sql_planner_lateral.c - relations that are asked with values of others, and functions that return
 * rows.
 *
 * What LATERAL refers to must be joined before: the relation waits for it. Then an APPLY asks it
 * anew for each row. */
#include <assert.h>

#include "sql_planner_internal.h"

/* ---- waiting --------------------------------------------------------------------------------- */

bool planner_waits(const struct planned *input, relation_set others, relation_set joined) {
    for (uint32_t i = 0; i < input->outer_count; i++) {
        if ((planner_relations(input->outer[i].value) & others & ~joined) != 0) return true;
    }
    return false;
}

bool planner_asks(const struct planned *input, const struct planned *by) {
    for (uint32_t i = 0; i < input->outer_count; i++) {
        if ((planner_relations(input->outer[i].value) & by->relations) != 0) return true;
    }
    return false;
}

static void keep_outer(struct planner *planner, const struct planned *input,
                       const struct planned *known, struct planned *out) {
    for (uint32_t i = 0; i < input->outer_count; i++) {
        relation_set missing = planner_relations(input->outer[i].value);
        if (known != NULL && (missing & ~known->relations) == 0) continue;
        ARENA_GROW(planner->arena, out->outer, out->outer_count);
        out->outer[out->outer_count++] = input->outer[i];
    }
}

/* Those values that `left` has are handed over here; the others are still waited for. */
void planner_apply(struct planner *planner, const struct planned *left, const struct planned *right,
                   struct planned *out) {
    struct sql_plan_join *join = &out->plan->join;
    uint32_t *slots = ARENA_ARRAY(planner->arena, uint32_t, right->outer_count + 1);
    join->asked = ARENA_ARRAY(planner->arena, struct sql_expr *, right->outer_count + 1);
    for (uint32_t i = 0; i < right->outer_count; i++) {
        const struct bound_outer *outer = &right->outer[i];
        if ((planner_relations(outer->value) & ~left->relations) != 0) continue;
        slots[join->asked_count] = outer->slot;
        join->asked[join->asked_count++] = planner_remap(planner, outer->value, left);
    }
    join->slots = slots;
    keep_outer(planner, left, NULL, out);
    keep_outer(planner, right, left, out);
}

/* ---- functions that return rows -------------------------------------------------------------- */

static uint32_t columns_of(const struct sql_expr *call) {
    uint32_t count = sql_expr_returns_rows(call) ? call->call.function->column_count : 0;
    return count > 0 ? count : 1;
}

/* The columns of `input`, then those of the calls, then perhaps a number. */
static struct sql_plan *rows_node(struct planner *planner, struct sql_plan *input,
                                  struct sql_expr **calls, uint32_t count, bool ordinality) {
    struct sql_plan *plan = planner_node(planner, SQL_PLAN_ROWS, input, NULL);
    uint32_t total = input->column_count + ordinality;
    for (uint32_t i = 0; i < count; i++)
        total += columns_of(calls[i]);
    struct sql_plan_column *columns =
        ARENA_ARRAY(planner->arena, struct sql_plan_column, total + 1);
    for (uint32_t i = 0; i < input->column_count; i++)
        columns[plan->column_count++] = input->columns[i];
    for (uint32_t i = 0; i < count; i++) {
        for (uint32_t c = 0; c < columns_of(calls[i]); c++) {
            bool many = sql_expr_returns_rows(calls[i]) && calls[i]->call.function->columns != NULL;
            enum sql_type type = many ? calls[i]->call.function->columns[c].type : calls[i]->type;
            columns[plan->column_count++].type = SQL_TYPED(type);
        }
    }
    if (ordinality) columns[plan->column_count++].type = SQL_TYPED(SQL_INT8);
    plan->columns = columns;
    plan->functions = (struct sql_plan_functions){calls, count, ordinality};
    planner_estimate(plan);
    return plan;
}

struct sql_plan *planner_functions(struct planner *planner, const struct bound_relation *relation) {
    struct sql_plan *one = planner_node(planner, SQL_PLAN_RESULT, NULL, NULL);
    planner_estimate(one);
    return rows_node(planner, one, relation->calls, relation->call_count, relation->ordinality);
}

static struct sql_expr *column_at(struct planner *planner, uint32_t index, enum sql_type type) {
    struct sql_expr *column = ARENA_NEW(planner->arena, struct sql_expr);
    *column = (struct sql_expr){.kind = SQL_EXPR_COLUMN, .type = type, .typmod = -1};
    column->column.index = index;
    return column;
}

/* Replaces the last argument, which is the first of the function's columns, with all of them. */
static void pass_all_columns(struct planner *planner, struct sql_expr *expr,
                             const struct sql_function *function) {
    uint32_t last = expr->arg_count - 1, first = expr->args[last]->column.index;
    expr->arg_count = last + function->column_count;
    struct sql_expr **args = ARENA_ARRAY(planner->arena, struct sql_expr *, expr->arg_count);
    memcpy(args, expr->args, last * sizeof(*args));
    for (uint32_t c = 0; c < function->column_count; c++)
        args[last + c] = column_at(planner, first + c, function->columns[c].type);
    expr->args = args;
}

/* Puts the calls in `expr` that return rows into `calls`, and columns behind those of `input` in
 * their place. A call with several columns is always a last argument (sql_binder_fields.c). */
static struct sql_expr *take_calls(struct planner *planner, struct sql_expr *expr,
                                   const struct sql_plan *input, struct sql_expr ***calls,
                                   uint32_t *count) {
    const struct sql_expr *last = expr->arg_count > 0 ? expr->args[expr->arg_count - 1] : NULL;
    for (uint32_t i = 0; i < expr->arg_count; i++)
        expr->args[i] = take_calls(planner, expr->args[i], input, calls, count);
    if (last && sql_expr_returns_rows(last) && last->call.function->columns)
        pass_all_columns(planner, expr, last->call.function);
    if (!sql_expr_returns_rows(expr)) return expr;
    uint32_t at = 0, index = input->column_count;
    while (at < *count && !planner_same_call(planner, (*calls)[at], expr))
        index += columns_of((*calls)[at++]);
    if (at == *count) {
        ARENA_GROW(planner->arena, *calls, *count);
        (*calls)[(*count)++] = expr;
    }
    return column_at(planner, index, expr->type);
}

struct sql_plan *planner_output_rows(struct planner *planner, struct sql_plan *input,
                                     struct sql_expr **outputs, uint32_t output_count) {
    struct sql_expr **calls = NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; i < output_count; i++)
        outputs[i] = take_calls(planner, outputs[i], input, &calls, &count);
    return count == 0 ? input : rows_node(planner, input, calls, count, false);
}
