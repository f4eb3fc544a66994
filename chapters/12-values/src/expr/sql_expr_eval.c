/* sql_expr_eval.c - evaluating expressions a batch at a time: states, dispatch, calls and casts.
 *
 * The interpreter walks the tree once per batch, not once per row (MonetDB/X100: Boncz, Zukowski,
 * Nes, CIDR 2005). Nodes that decide what else is evaluated are in sql_expr_logic.c,
 * sql_expr_case.c and sql_expr_arms.c. */
#include "sql_expect.h"
#include "sql_expr_internal.h"

/* ---- states --------------------------------------------------------------------------------- */

struct sql_expr_state *sql_expr_state_new(struct arena *arena, const struct sql_expr *expr) {
    enum { STEPS_A_NODE = 300 };
    pace_give_way(arena_pace(arena), STEPS_A_NODE);
    struct sql_expr_state *state = ARENA_NEW(arena, struct sql_expr_state);
    state->expr = expr;
    state->arena = arena;
    state->args = ARENA_ARRAY(arena, struct sql_expr_state *, expr->arg_count + 1);
    state->inputs = ARENA_ARRAY(arena, const struct sql_column *, expr->arg_count + 1);
    state->values = ARENA_ARRAY(arena, struct sql_datum, expr->arg_count + 1);
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        state->args[i] = sql_expr_state_new(arena, expr->args[i]);
    }
    sql_share_operand(state);
    return state;
}

/* Room for `rows` rows: small statements should not pay for a thousand. */
static uint32_t capacity_for(uint32_t rows) {
    uint32_t capacity = 1;
    while (capacity < rows)
        capacity *= 4;
    return capacity < SQL_BATCH_ROWS ? capacity : SQL_BATCH_ROWS;
}

struct sql_column *sql_evaluate_into(struct sql_expr_state *state,
                                     const struct sql_evaluation *evaluation) {
    if (state->capacity < evaluation->row_count) {
        state->capacity = capacity_for(evaluation->row_count);
        sql_column_init(&state->column, state->arena, state->expr->type, state->capacity);
        state->rows = ARENA_ARRAY(state->arena, uint16_t, state->capacity);
        state->matched = ARENA_ARRAY(state->arena, uint16_t, state->capacity);
    }
    state->column.constant = false;
    state->column.may_be_null = false;
    return &state->column;
}

/* ---- leaves --------------------------------------------------------------------------------- */

static enum status evaluate_constant(struct sql_expr_state *state,
                                     struct sql_evaluation *evaluation,
                                     const struct sql_column **out) {
    const struct sql_expr *expr = state->expr;
    if (!state->ready) {
        const struct sql_datum *value = &expr->constant;
        if (expr->kind == SQL_EXPR_PARAM) {
            SQL_EXPECT(expr->param < evaluation->context->param_count, evaluation->error);
            value = &evaluation->context->params[expr->param];
            SQL_EXPECT(value->type == expr->type || value->is_null, evaluation->error);
        }
        struct sql_datum typed = *value;
        typed.type = expr->type;
        sql_column_init_constant(&state->column, state->arena, &typed);
        state->ready = true;
    }
    *out = &state->column;
    return STATUS_OK;
}

/* Another value each time that the query is asked. */
static enum status evaluate_outer(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                                  const struct sql_column **out) {
    struct sql_datum value = evaluation->context->subqueries->values[state->expr->outer];
    if (state->capacity == 0) {
        state->capacity = 1;
        sql_column_init(&state->column, state->arena, state->expr->type, 1);
    }
    state->column.constant = false;
    state->column.may_be_null = false;
    sql_column_set(&state->column, 0, &value);
    state->column.constant = true;
    *out = &state->column;
    return STATUS_OK;
}

/* ---- queries -------------------------------------------------------------------------------- */

static bool all_constant(const struct sql_column *const *columns, uint32_t count) {
    for (uint32_t i = 0; i < count; i++) {
        if (!columns[i]->constant) return false;
    }
    return true;
}

/* Asks once for each row; once for all if all are asked with the same values. */
static enum status evaluate_subquery(struct sql_expr_state *state,
                                     struct sql_evaluation *evaluation, struct sql_selection rows,
                                     const struct sql_column **out) {
    struct sql_subqueries *subqueries = evaluation->context->subqueries;
    const struct sql_expr *expr = state->expr;
    for (uint32_t a = 0; a < expr->arg_count; a++)
        TRY(sql_evaluate(state->args[a], evaluation, rows, &state->inputs[a]));
    struct sql_column *column = sql_evaluate_into(state, evaluation);
    *out = column;
    bool once = rows.count > 0 && all_constant(state->inputs, expr->arg_count);
    if (once) rows = (struct sql_selection){NULL, 1};
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t row = sql_selected(rows, i);
        struct sql_datum result = {.type = expr->type};
        for (uint32_t a = 0; a < expr->arg_count; a++)
            state->values[a] = sql_column_get(state->inputs[a], row);
        subqueries->questions = (struct sql_questions){state->inputs, rows, i};
        TRY(subqueries->ask(subqueries, expr, state->values, evaluation->context->arena, &result,
                            evaluation->error));
        sql_column_set(column, row, &result);
    }
    column->constant = once;
    return STATUS_OK;
}

/* ---- calls ---------------------------------------------------------------------------------- */

/* Marks rows with a NULL argument and leaves the others in state->rows. */
static struct sql_selection skip_nulls(struct sql_expr_state *state, struct sql_selection rows,
                                       uint32_t arg_count) {
    bool possible = false;
    for (uint32_t i = 0; i < arg_count; i++)
        possible |= state->inputs[i]->may_be_null;
    if (!possible) return rows;
    uint32_t count = 0;
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t row = sql_selected(rows, i);
        bool null = false;
        for (uint32_t a = 0; a < arg_count; a++)
            null |= sql_column_is_null(state->inputs[a], row);
        state->column.nulls[row] = null;
        if (!null) state->rows[count++] = (uint16_t)row;
    }
    state->column.may_be_null = count < rows.count;
    return (struct sql_selection){state->rows, count};
}

/* Work that was stopped has any result, and any error. */
static enum status unless_stopped(const struct sql_evaluation *evaluation, enum status status) {
    const struct pace *pace = arena_pace(evaluation->context->arena);
    return pace_stopped(pace) ? sql_pace_check(pace, evaluation->error) : status;
}

/* Before each row, or the results of a batch could take a thousand times the budget. */
static enum status check_memory(const struct sql_evaluation *evaluation) {
    const struct arena *arena = evaluation->context->arena;
    return arena->over_budget ? sql_arena_check(arena, evaluation->error) : STATUS_OK;
}

static enum status call_scalar(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                               struct sql_selection rows) {
    const struct sql_expr *expr = state->expr;
    struct pace *pace = arena_pace(evaluation->context->arena);
    evaluation->context->kept = NULL;
    evaluation->context->locale = expr->call.locale;
    evaluation->context->answers = expr->call.answers;
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t row = sql_selected(rows, i);
        uint64_t steps = 1; /* functions that do more than look at their arguments count it */
        for (uint32_t a = 0; a < expr->arg_count; a++) {
            state->values[a] = sql_column_get(state->inputs[a], row);
            steps += sql_datum_steps(&state->values[a]);
        }
        if (!pace_step(pace, steps)) break;
        TRY(check_memory(evaluation));
        struct sql_datum result = {.type = expr->type};
        TRY(expr->call.function->scalar(evaluation->context, state->values, expr->arg_count,
                                        &result, evaluation->error));
        sql_column_set(&state->column, row, &result);
    }
    return STATUS_OK;
}

enum status sql_evaluate_call(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                              struct sql_selection rows, const struct sql_column **out) {
    const struct sql_expr *expr = state->expr;
    const struct sql_function *function = expr->call.function;
    if (sql_expr_returns_rows(expr))
        return sql_error_set_at(evaluation->error, expr->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                                "set-valued function called in context that cannot accept a set");
    for (uint32_t i = 0; i < expr->arg_count; i++) {
        TRY(sql_evaluate(state->args[i], evaluation, rows, &state->inputs[i]));
    }
    struct sql_column *column = sql_evaluate_into(state, evaluation);
    *out = column;
    /* Constant arguments: one row stands for all. */
    bool once = function->volatility != SQL_VOLATILE && rows.count > 0 &&
                all_constant(state->inputs, expr->arg_count);
    if (once) rows = (struct sql_selection){NULL, 1};
    if (!function->not_strict) rows = skip_nulls(state, rows, expr->arg_count);
    (void)pace_step(arena_pace(evaluation->context->arena), rows.count);
    enum status status =
        function->vector == NULL
            ? call_scalar(state, evaluation, rows)
            : function->vector(evaluation->context, state->inputs, rows, column, evaluation->error);
    column->constant = once;
    return unless_stopped(evaluation, status);
}

/* ---- casts ---------------------------------------------------------------------------------- */

static enum status cast_rows(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                             struct sql_selection rows) {
    const struct sql_expr *expr = state->expr;
    const struct sql_cast *cast = expr->cast.cast;
    bool explicit_cast = expr->cast.context == SQL_CAST_EXPLICIT;
    struct arena *arena = evaluation->context->arena;
    for (uint32_t i = 0; i < rows.count; i++) {
        uint32_t row = sql_selected(rows, i);
        struct sql_datum from = sql_column_get(state->inputs[0], row);
        struct sql_datum result = from;
        if (!pace_step(arena_pace(arena), 1 + sql_datum_steps(&from))) break;
        TRY(check_memory(evaluation));
        result.type = expr->enumeration ? from.type : expr->type;
        if (expr->enumeration) {
            TRY(sql_cast_to_enum(evaluation->context, expr->enumeration, expr->type, &result,
                                 evaluation->error));
        } else if (cast != NULL && cast->function != NULL) {
            TRY(cast->function(evaluation->context, &from, &result, evaluation->error));
        }
        TRY(sql_datum_apply_typmod(arena, expr->typmod, explicit_cast, &result, evaluation->error));
        sql_column_set(&state->column, row, &result);
    }
    return STATUS_OK;
}

enum status sql_evaluate_cast(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                              struct sql_selection rows, const struct sql_column **out) {
    const struct sql_expr *expr = state->expr;
    const struct sql_cast *cast = expr->cast.cast;
    TRY(sql_evaluate(state->args[0], evaluation, rows, &state->inputs[0]));
    bool only_relabel = (cast == NULL || cast->function == NULL) && expr->typmod < 0;
    if (only_relabel) { /* the same values under another type */
        struct sql_column *alias = &state->column;
        *alias = *state->inputs[0];
        alias->type = expr->type;
        *out = alias;
        return STATUS_OK;
    }
    struct sql_column *column = sql_evaluate_into(state, evaluation);
    *out = column;
    bool once = rows.count > 0 && state->inputs[0]->constant;
    if (once) rows = (struct sql_selection){NULL, 1};
    rows = skip_nulls(state, rows, 1);
    enum status status = cast_rows(state, evaluation, rows);
    column->constant = once;
    return unless_stopped(evaluation, status);
}

/* ---- dispatch ------------------------------------------------------------------------------- */

static enum status evaluate_kind(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                                 struct sql_selection rows, const struct sql_column **out) {
    const struct sql_expr *expr = state->expr;
    /* Each node takes room for a batch when it is first evaluated. */
    if (state->arena->over_budget) TRY(sql_arena_check(state->arena, evaluation->error));
    if (expr->arg_count >= SQL_MANY_ARGS &&
        (expr->kind == SQL_EXPR_OR || expr->kind == SQL_EXPR_CASE))
        return sql_evaluate_many_arms(state, evaluation, rows, out);
    switch (expr->kind) {
    case SQL_EXPR_CONST:
    case SQL_EXPR_PARAM:
        return evaluate_constant(state, evaluation, out);
    case SQL_EXPR_OUTER:
        return evaluate_outer(state, evaluation, out);
    case SQL_EXPR_SUBQUERY:
        return evaluate_subquery(state, evaluation, rows, out);
    case SQL_EXPR_COLUMN:
        SQL_EXPECT(evaluation->batch != NULL &&
                       expr->column.index < evaluation->batch->column_count,
                   evaluation->error);
        *out = &evaluation->batch->columns[expr->column.index];
        return STATUS_OK;
    case SQL_EXPR_CALL:
        return sql_evaluate_call(state, evaluation, rows, out);
    case SQL_EXPR_CAST:
        return sql_evaluate_cast(state, evaluation, rows, out);
    case SQL_EXPR_AND:
    case SQL_EXPR_OR:
        return sql_evaluate_and_or(state, evaluation, rows, out);
    case SQL_EXPR_NOT:
        return sql_evaluate_not(state, evaluation, rows, out);
    case SQL_EXPR_IS_NULL:
    case SQL_EXPR_IS_TRUE:
    case SQL_EXPR_IS_FALSE:
        return sql_evaluate_test(state, evaluation, rows, out);
    case SQL_EXPR_DISTINCT:
        return sql_evaluate_distinct(state, evaluation, rows, out);
    case SQL_EXPR_CASE:
        return sql_evaluate_case(state, evaluation, rows, out);
    case SQL_EXPR_COALESCE:
        return sql_evaluate_coalesce(state, evaluation, rows, out);
    case SQL_EXPR_NULLIF:
        return sql_evaluate_nullif(state, evaluation, rows, out);
    case SQL_EXPR_GREATEST:
    case SQL_EXPR_LEAST:
        return sql_evaluate_extreme(state, evaluation, rows, out);
    case SQL_EXPR_IN:
        return sql_evaluate_in(state, evaluation, rows, out);
    case SQL_EXPR_QUANTIFIED:
        return sql_evaluate_quantified(state, evaluation, rows, out);
    case SQL_EXPR_WINDOW:
    case SQL_EXPR_AGGREGATE:
        break; /* an operator computes it; the plan refers to its column */
    }
    SQL_EXPECT(expr->kind != SQL_EXPR_AGGREGATE && expr->kind != SQL_EXPR_WINDOW,
               evaluation->error);
    return STATUS_INVALID;
}

enum status sql_evaluate(struct sql_expr_state *state, struct sql_evaluation *evaluation,
                         struct sql_selection rows, const struct sql_column **out) {
    if (state->original)
        state->result = state->original->result;
    else
        TRY(evaluate_kind(state, evaluation, rows, &state->result));
    *out = state->result;
    return STATUS_OK;
}

enum status sql_expr_eval(struct sql_expr_state *state, struct sql_eval_context *context,
                          const struct sql_batch *batch, const struct sql_column **out,
                          struct sql_error *error) {
    struct sql_evaluation evaluation = {context, batch, 1, error};
    struct sql_selection rows = {NULL, 1};
    if (batch != NULL) {
        evaluation.row_count = batch->row_count > 0 ? batch->row_count : 1;
        rows = batch->selection;
    }
    return sql_evaluate(state, &evaluation, rows, out);
}

enum status sql_expr_filter(struct sql_expr_state *state, struct sql_eval_context *context,
                            struct sql_batch *batch, uint16_t *rows, struct sql_error *error) {
    const struct sql_column *truth;
    TRY(sql_expr_eval(state, context, batch, &truth, error));
    uint32_t count = 0;
    for (uint32_t i = 0; i < batch->selection.count; i++) {
        uint32_t row = sql_selected(batch->selection, i);
        if (sql_column_is_true(truth, row)) rows[count++] = (uint16_t)row;
    }
    batch->selection = (struct sql_selection){rows, count};
    return STATUS_OK;
}

enum status sql_expr_eval_datum(const struct sql_expr *expr, struct sql_eval_context *context,
                                struct sql_datum *out, struct sql_error *error) {
    if (expr->kind == SQL_EXPR_CONST) {
        *out = expr->constant;
        return STATUS_OK;
    }
    const struct sql_column *column;
    struct sql_expr_state *state = sql_expr_state_new(context->arena, expr);
    TRY(sql_expr_eval(state, context, context->row, &column, error));
    *out = sql_column_get(column, 0);
    return STATUS_OK;
}
