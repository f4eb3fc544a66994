/* sql_exec_lateral.c - what is computed anew for each row: the plan behind LATERAL, a lookup,
 * and functions that return rows. */
#include "sql_exec_prefetch.h"
#include "sql_prefetch_steps.h"

/* ---- apply ----------------------------------------------------------------------------------- */

/* Where an APPLY finds the rows that it will ask for next. The one below it yields a single left
 * row at a time, so of several LATERAL joins in a row, all look at the left rows of the first. */
struct lookahead {
    struct sql_prefetch *prefetch;    /* NULL: nothing is prefetched */
    const struct apply_state *first;  /* NULL: its own left rows */
    struct sql_expr **asked;          /* over the left rows of `first`: columns, or constants */
    const struct sql_column **values; /* room for those */
    uint64_t demand;                  /* when it last asked */
    uint64_t fruitless;               /* runs since the demand last changed */
};

struct apply_state {
    struct sql_expr_state **asked;
    const struct sql_column **values; /* what is asked with, for the left rows at hand */
    struct sql_expr_state *condition; /* NULL: none */
    enum sql_type *types;
    struct sql_batch *left; /* the left rows at hand; NULL: get more */
    uint32_t left_next;     /* in its selection */
    uint32_t left_asked;    /* the same, of the row that was asked for last */
    bool asking;            /* the right rows of that row are being read */
    bool met;               /* it has met one */
    struct sql_batch alone; /* a left row that comes out by itself */
    struct lookahead lookahead;
};

static bool are_plain(struct sql_expr *const *exprs, uint32_t count) {
    for (uint32_t i = 0; i < count; i++)
        if (exprs[i]->kind != SQL_EXPR_COLUMN && exprs[i]->kind != SQL_EXPR_OUTER) return false;
    return true;
}

static void init_lookahead(struct sql_node *node, struct lookahead *lookahead) {
    const struct sql_plan_join *join = &node->plan->join;
    struct arena *arena = &node->exec->arena;
    if (join->looked_up > 0) return;
    lookahead->prefetch =
        sql_prefetch_new(node->exec, node->plan->right, join->slots, join->asked_count);
    if (!lookahead->prefetch || !are_plain(join->asked, join->asked_count)) return;
    lookahead->values = ARENA_ARRAY(arena, const struct sql_column *, join->asked_count);
    struct sql_expr **asked = join->asked;
    for (const struct sql_node *below = node->left;
         (asked = sql_prefetch_trace(arena, below->plan, asked, join->asked_count));
         below = below->left) {
        if (below->plan->kind != SQL_PLAN_APPLY) continue;
        lookahead->first = below->state;
        lookahead->asked = asked;
    }
}

/* Under a LIMIT, it reads only for the rows that are still wanted, unless many yield nothing. */
static enum status prefetch(struct sql_node *node, struct sql_error *error) {
    struct apply_state *state = node->state;
    struct lookahead *lookahead = &state->lookahead;
    if (!lookahead->prefetch) return STATUS_OK;
    const struct apply_state *first = lookahead->first ? lookahead->first : state;
    uint64_t demand = sql_exec_likely_demand(node);
    lookahead->fruitless = demand == lookahead->demand ? lookahead->fruitless + 1 : 0;
    lookahead->demand = demand;
    for (uint32_t i = 0; lookahead->first && i < node->plan->join.asked_count; i++) {
        const struct sql_expr *asked = lookahead->asked[i];
        lookahead->values[i] =
            asked->kind == SQL_EXPR_COLUMN ? &first->left->columns[asked->column.index] : NULL;
    }
    struct sql_outer_rows outer = {.values = lookahead->first ? lookahead->values : state->values,
                                   .rows = first->left->selection,
                                   .current = first->left_asked,
                                   .demand = demand > lookahead->fruitless ? demand
                                                                           : lookahead->fruitless};
    return sql_prefetch_before_run(lookahead->prefetch, &outer, error);
}

static enum status apply_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan *plan = node->plan;
    struct arena *arena = &node->exec->arena;
    struct apply_state *state = ARENA_NEW(arena, struct apply_state);
    node->state = state;
    state->asked = sql_exec_exprs(node->exec, plan->join.asked, plan->join.asked_count);
    state->values = ARENA_ARRAY(arena, const struct sql_column *, plan->join.asked_count + 1);
    state->types = sql_exec_types(node->exec, plan);
    if (plan->join.condition != NULL)
        state->condition = sql_expr_state_new(arena, plan->join.condition);
    sql_batch_init(&state->alone, arena, state->types, plan->column_count, 1);
    sql_exec_init_pairs(node, state->types);
    init_lookahead(node, &state->lookahead);
    return STATUS_OK;
}

static void apply_rescan(struct sql_node *node) {
    struct apply_state *state = node->state;
    state->left = NULL;
    state->asking = false;
    state->lookahead.demand = 0;
}

/* What the right side is asked with lives in node->memory until there are new left rows. */
static enum status pull_left(struct sql_node *node, struct sql_error *error) {
    struct apply_state *state = node->state;
    struct sql_eval_context context = node->context;
    context.arena = &node->memory;
    arena_reset(&node->memory);
    TRY(sql_exec_pull(node, node->left, &state->left, error));
    state->left_next = 0;
    for (uint32_t i = 0; state->left != NULL && i < node->plan->join.asked_count; i++)
        TRY(sql_expr_eval(state->asked[i], &context, state->left, &state->values[i], error));
    return STATUS_OK;
}

static enum status ask(struct sql_node *node, uint32_t row, struct sql_error *error) {
    struct apply_state *state = node->state;
    for (uint32_t i = 0; i < node->plan->join.asked_count; i++) {
        struct sql_datum value = sql_column_get(state->values[i], row);
        sql_exec_set_outer(node->exec, node->plan->join.slots[i], &value);
    }
    state->left_asked = state->left_next;
    state->asking = true;
    state->met = false;
    uint16_t one = (uint16_t)row;
    struct sql_batch *asking =
        &(struct sql_batch){.columns = state->left->columns, .selection = {&one, 1}};
    if (node->plan->join.looked_up > 0) return sql_exec_look_up(node->right, &asking, 1, error);
    sql_exec_rescan_node(node->right);
    return prefetch(node, error);
}

/* The next right rows for left row `row`; or the row alone, behind them, if it must come out. */
static enum status answer(struct sql_node *node, uint32_t row, struct sql_batch **out,
                          struct sql_error *error) {
    struct apply_state *state = node->state;
    enum sql_join_kind kind = node->plan->join.kind;
    bool pairs = kind == SQL_JOIN_INNER || kind == SQL_JOIN_LEFT;
    struct sql_batch *right = NULL;
    if (pairs || !state->met) TRY(sql_exec_pull(node, node->right, &right, error));
    if (right != NULL) {
        sql_exec_pair(node, state->left, row, right);
        if (state->condition != NULL) {
            TRY(sql_expr_filter(state->condition, &node->context, &node->batch, sql_exec_rows(node),
                                error));
        }
        state->met |= node->batch.selection.count > 0;
        if (pairs) *out = &node->batch;
        return sql_exec_check_memory(node, error);
    }
    state->asking = false;
    state->left_next++;
    if (kind == SQL_JOIN_INNER || state->met != (kind == SQL_JOIN_SEMI)) return STATUS_OK;
    for (uint32_t c = 0; c < node->plan->column_count; c++) {
        if (c < node->plan->left->column_count)
            sql_column_copy(&state->alone.columns[c], 0, &state->left->columns[c], row, NULL);
        else
            sql_column_set_null(&state->alone.columns[c], 0);
    }
    sql_batch_set_rows(&state->alone, 1);
    *out = &state->alone;
    return STATUS_OK;
}

static enum status apply_next(struct sql_node *node, struct sql_batch **out,
                              struct sql_error *error) {
    struct apply_state *state = node->state;
    *out = NULL;
    while (*out == NULL || (*out)->selection.count == 0) {
        *out = NULL;
        if (state->left == NULL || state->left_next == state->left->selection.count) {
            TRY(pull_left(node, error));
            if (state->left == NULL) return STATUS_OK;
        }
        uint32_t row = sql_selected(state->left->selection, state->left_next);
        if (!state->asking) TRY(ask(node, row, error));
        TRY(answer(node, row, out, error));
        TRY(sql_exec_pause(node, 1, error));
    }
    return STATUS_OK;
}

const struct sql_node_ops sql_exec_apply = {apply_init, apply_next, apply_rescan, NULL};

/* ---- functions that return rows -------------------------------------------------------------- */

/* One call on its way. */
struct function_call {
    const struct sql_expr *expr;
    struct sql_expr_state **args;
    const struct sql_column **columns; /* the arguments, for the input rows at hand */
    struct sql_datum *values;          /* for the row at hand */
    struct sql_rows rows;
    struct sql_datum *out; /* the row that it gave last */
    uint32_t column_count;
    bool ended;
};

struct rows_state {
    struct function_call *calls;
    enum sql_type *types;
    struct sql_batch *input; /* the rows at hand; NULL: get more */
    uint32_t input_next;     /* in its selection */
    bool calling;
    uint64_t number; /* rows given for that row */
};

static enum status rows_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan_functions *functions = &node->plan->functions;
    struct arena *arena = &node->exec->arena;
    struct rows_state *state = ARENA_NEW(arena, struct rows_state);
    node->state = state;
    state->types = sql_exec_types(node->exec, node->plan);
    state->calls = ARENA_ARRAY(arena, struct function_call, functions->count);
    node->batch.column_count = node->plan->column_count;
    for (uint32_t i = 0; i < functions->count; i++) {
        struct function_call *call = &state->calls[i];
        struct sql_expr *expr = functions->calls[i];
        bool rows = sql_expr_returns_rows(expr);
        uint32_t arg_count = rows ? expr->arg_count : 1; /* else its own value is all */
        call->expr = expr;
        call->args = sql_exec_exprs(node->exec, rows ? expr->args : &expr, arg_count);
        call->columns = ARENA_ARRAY(arena, const struct sql_column *, arg_count + 1);
        call->values = ARENA_ARRAY(arena, struct sql_datum, arg_count + 1);
        call->rows =
            (struct sql_rows){.args = call->values, .arg_count = arg_count, .arena = &node->memory};
        call->column_count =
            rows && expr->call.function->column_count > 0 ? expr->call.function->column_count : 1;
        call->out = ARENA_ARRAY(arena, struct sql_datum, call->column_count);
    }
    return STATUS_OK;
}

static void rows_rescan(struct sql_node *node) {
    struct rows_state *state = node->state;
    state->input = NULL;
    state->calling = false;
}

/* Arguments live in node->memory as long as the input rows do. */
static enum status pull_input(struct sql_node *node, struct sql_error *error) {
    struct rows_state *state = node->state;
    struct sql_eval_context context = node->context;
    context.arena = &node->memory;
    arena_reset(&node->memory);
    TRY(sql_exec_pull(node, node->left, &state->input, error));
    state->input_next = 0;
    for (uint32_t i = 0; state->input != NULL && i < node->plan->functions.count; i++) {
        struct function_call *call = &state->calls[i];
        for (uint32_t a = 0; a < call->rows.arg_count; a++)
            TRY(sql_expr_eval(call->args[a], &context, state->input, &call->columns[a], error));
    }
    return STATUS_OK;
}

/* Strict functions return no rows for a NULL. */
static void begin_calls(struct sql_node *node, uint32_t row) {
    struct rows_state *state = node->state;
    for (uint32_t i = 0; i < node->plan->functions.count; i++) {
        struct function_call *call = &state->calls[i];
        bool strict = sql_expr_returns_rows(call->expr) && !call->expr->call.function->not_strict;
        call->ended = false;
        call->rows.given = 0;
        call->rows.state = NULL;
        for (uint32_t a = 0; a < call->rows.arg_count; a++) {
            call->values[a] = sql_column_get(call->columns[a], row);
            call->ended |= strict && call->values[a].is_null;
        }
    }
    state->calling = true;
    state->number = 0;
}

static enum status next_row(struct sql_node *node, struct function_call *call,
                            struct sql_error *error) {
    bool more = call->rows.given == 0;
    for (uint32_t c = 0; c < call->column_count; c++)
        call->out[c] = sql_datum_null(call->expr->type);
    if (call->ended) return STATUS_OK;
    if (!sql_expr_returns_rows(call->expr)) {
        if (more) call->out[0] = call->values[0];
    } else {
        const struct sql_function *function = call->expr->call.function;
        for (uint32_t c = 0; c < call->column_count; c++) {
            call->out[c].is_null = false;
            if (function->columns != NULL) call->out[c].type = function->columns[c].type;
        }
        node->context.locale = call->expr->call.locale;
        node->context.answers = call->expr->call.answers;
        TRY(function->rows(&node->context, &call->rows, call->out, &more, error));
    }
    call->ended = !more;
    for (uint32_t c = 0; c < call->column_count && !more; c++)
        call->out[c].is_null = true;
    call->rows.given++;
    return STATUS_OK;
}

/* One row of all calls side by side; *more false: all are at their end. */
static enum status put_row(struct sql_node *node, uint32_t at, uint32_t row, bool *more,
                           struct sql_error *error) {
    struct rows_state *state = node->state;
    struct sql_column *columns = node->batch.columns;
    uint32_t column = node->plan->left->column_count;
    *more = false;
    for (uint32_t i = 0; i < node->plan->functions.count; i++) {
        struct function_call *call = &state->calls[i];
        TRY(next_row(node, call, error));
        *more |= !call->ended;
        for (uint32_t c = 0; c < call->column_count; c++)
            sql_column_set(&columns[column++], at, &call->out[c]);
    }
    struct sql_datum number = sql_datum_int(SQL_INT8, (int64_t)++state->number);
    if (node->plan->functions.ordinality) sql_column_set(&columns[column], at, &number);
    for (uint32_t c = 0; c < node->plan->left->column_count; c++)
        sql_column_copy(&columns[c], at, &state->input->columns[c], row, NULL);
    return STATUS_OK;
}

/* A batch holds rows of one batch of the input: it borrows from there. */
static enum status rows_next(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct rows_state *state = node->state;
    uint32_t count = 0;
    *out = NULL;
    sql_exec_make_room(node, state->types, SQL_BATCH_ROWS);
    while (count == 0) {
        if (state->input == NULL || state->input_next == state->input->selection.count) {
            TRY(pull_input(node, error));
            if (state->input == NULL) return STATUS_OK;
        }
        arena_reset(&node->scratch);
        while (count < SQL_BATCH_ROWS && state->input_next < state->input->selection.count) {
            uint32_t row = sql_selected(state->input->selection, state->input_next);
            if (!state->calling) begin_calls(node, row);
            TRY(put_row(node, count, row, &state->calling, error));
            if (state->calling)
                count++;
            else
                state->input_next++;
            TRY(sql_exec_pause(node, 1, error));
        }
        TRY(sql_exec_check_memory(node, error));
    }
    sql_batch_set_rows(&node->batch, count);
    *out = &node->batch;
    return STATUS_OK;
}

const struct sql_node_ops sql_exec_functions = {rows_init, rows_next, rows_rescan, NULL};
