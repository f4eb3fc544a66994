/* sql_exec_row.c - operators that pass rows on one batch at a time: result, values, filter,
 * project, limit. */
#include "sql_exec_internal.h"

static uint32_t smaller(uint32_t a, uint64_t b) { return a < b ? a : (uint32_t)b; }

/* ---- result ---------------------------------------------------------------------------------- */

struct result_state {
    bool done;
};

static enum status result_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    node->state = ARENA_NEW(&node->exec->arena, struct result_state);
    return STATUS_OK;
}

static enum status result_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    (void)error;
    struct result_state *state = node->state;
    *out = state->done ? NULL : &node->batch;
    state->done = true;
    sql_batch_set_rows(&node->batch, 1);
    return STATUS_OK;
}

static void result_rescan(struct sql_node *node) {
    ((struct result_state *)node->state)->done = false;
}

const struct sql_node_ops sql_exec_result = {result_init, result_next, result_rescan, NULL};

/* ---- values ---------------------------------------------------------------------------------- */

struct values_state {
    size_t next_row;
};

static enum status values_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan *plan = node->plan;
    node->state = ARENA_NEW(&node->exec->arena, struct values_state);
    uint32_t capacity = smaller(SQL_BATCH_ROWS, plan->values.row_count);
    sql_batch_init(&node->batch, &node->exec->arena, sql_exec_types(node->exec, plan),
                   plan->column_count, capacity > 0 ? capacity : 1);
    return STATUS_OK;
}

/* A default stands in all rows: they ask for its values together (nextval). */
static bool is_shared(struct sql_expr ***rows, uint32_t count, uint32_t column) {
    const struct sql_expr *first = rows[0][column];
    if (count == 1 || first->kind == SQL_EXPR_CONST) return false;
    for (uint32_t row = 1; row < count; row++) {
        if (rows[row][column] != first) return false;
    }
    return true;
}

static enum status values_shared(struct sql_node *node, const struct sql_expr *expr, uint32_t count,
                                 uint32_t column, struct sql_error *error) {
    const struct sql_batch all = {.row_count = count, .selection = {NULL, count}};
    const struct sql_column *values;
    struct sql_expr_state *state = sql_expr_state_new(&node->scratch, expr);
    TRY(sql_expr_eval(state, &node->context, &all, &values, error));
    for (uint32_t row = 0; row < count; row++)
        sql_column_copy(&node->batch.columns[column], row, values, row, NULL);
    return STATUS_OK;
}

static enum status values_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    struct values_state *state = node->state;
    const struct sql_plan *plan = node->plan;
    uint32_t count = smaller(sql_exec_batch_rows(node), plan->values.row_count - state->next_row);
    struct sql_expr ***rows = plan->values.rows + state->next_row;
    state->next_row += count;
    arena_reset(&node->scratch);
    bool *shared = ARENA_ARRAY(&node->scratch, bool, plan->column_count);
    for (uint32_t c = 0; c < plan->column_count && count > 0; c++) {
        shared[c] = is_shared(rows, count, c);
        if (shared[c]) TRY(values_shared(node, rows[0][c], count, c, error));
    }
    for (uint32_t row = 0; row < count; row++) {
        struct sql_expr **exprs = rows[row];
        for (uint32_t c = 0; c < plan->column_count; c++) {
            struct sql_datum value;
            if (shared[c]) continue;
            TRY(sql_expr_eval_datum(exprs[c], &node->context, &value, error));
            sql_column_set(&node->batch.columns[c], row, &value);
        }
        TRY(sql_exec_pause(node, 1, error));
    }
    TRY(sql_exec_check_memory(node, error));
    sql_batch_set_rows(&node->batch, count);
    *out = count > 0 ? &node->batch : NULL;
    return STATUS_OK;
}

static void values_rescan(struct sql_node *node) {
    ((struct values_state *)node->state)->next_row = 0;
}

const struct sql_node_ops sql_exec_values = {values_init, values_next, values_rescan, NULL};

/* ---- receive --------------------------------------------------------------------------------- */

static void no_progress(struct sql_node *node) { (void)node; }

static enum status receive_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    sql_batch_init(&node->batch, &node->exec->arena, sql_exec_types(node->exec, node->plan),
                   node->plan->column_count, SQL_BATCH_ROWS);
    return STATUS_OK;
}

static enum status receive_next(struct sql_node *node, struct sql_batch **out,
                                struct sql_error *error) {
    const struct sql_row_source *source = node->exec->source;
    arena_reset(&node->scratch);
    TRY(source->receive(source->context, &node->scratch, &node->batch, error));
    *out = sql_batch_rows(&node->batch) > 0 ? &node->batch : NULL;
    return sql_exec_pause(node, sql_batch_rows(&node->batch), error);
}

const struct sql_node_ops sql_exec_receive = {receive_init, receive_next, no_progress, NULL};

/* ---- filter ---------------------------------------------------------------------------------- */

static enum status filter_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    node->state = sql_expr_state_new(&node->exec->arena, node->plan->filter);
    return STATUS_OK;
}

static enum status filter_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    do {
        struct sql_batch *input;
        *out = NULL;
        TRY(sql_exec_pull(node, node->left, &input, error));
        if (input == NULL) return STATUS_OK;
        node->batch = *input;
        TRY(sql_exec_narrow(node, node->state, error));
        TRY(sql_exec_check_memory(node, error));
    } while (node->batch.selection.count == 0);
    *out = &node->batch;
    return STATUS_OK;
}

const struct sql_node_ops sql_exec_filter = {filter_init, filter_next, no_progress, NULL};

/* ---- project --------------------------------------------------------------------------------- */

static enum status project_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan *plan = node->plan;
    node->state = sql_exec_exprs(node->exec, plan->project.exprs, plan->column_count);
    node->batch.column_count = plan->column_count;
    node->batch.columns =
        ARENA_ARRAY(&node->exec->arena, struct sql_column, plan->column_count + 1);
    return STATUS_OK;
}

static enum status project_next(struct sql_node *node, struct sql_batch **out,
                                struct sql_error *error) {
    struct sql_expr_state **states = (struct sql_expr_state **)node->state;
    struct sql_batch *input;
    *out = NULL;
    TRY(sql_exec_pull(node, node->left, &input, error));
    if (input == NULL) return STATUS_OK;
    for (uint32_t c = 0; c < node->plan->column_count; c++) {
        const struct sql_column *column;
        TRY(sql_expr_eval(states[c], &node->context, input, &column, error));
        node->batch.columns[c] = *column; /* the arrays are shared, not copied */
    }
    TRY(sql_exec_check_memory(node, error));
    node->batch.row_count = input->row_count;
    node->batch.selection = input->selection;
    *out = &node->batch;
    return STATUS_OK;
}

const struct sql_node_ops sql_exec_project = {project_init, project_next, no_progress, NULL};

/* ---- limit ----------------------------------------------------------------------------------- */

struct limit_state {
    bool known;                /* the expressions have been evaluated */
    uint64_t skip, left;       /* rows still to be passed over, and still to be given */
    bool ties;                 /* WITH TIES: none are left but those like the last one, */
    struct sql_row_store last; /* which is kept in node->memory */
};

static enum status limit_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    node->state = ARENA_NEW(&node->exec->arena, struct limit_state);
    return STATUS_OK;
}

/* Selects `count` rows of the input's selection from the `first` one on. */
static void select_part(struct sql_node *node, const struct sql_batch *input, uint32_t first,
                        uint32_t count) {
    node->batch = *input;
    uint16_t *rows = sql_exec_rows(node);
    for (uint32_t i = 0; i < count; i++) {
        rows[i] = (uint16_t)sql_selected(input->selection, first + i);
    }
    node->batch.selection = (struct sql_selection){rows, count};
}

/* WITH TIES: `count`, and once the limit is reached also the rows that are like the last one. */
static uint32_t count_with_ties(struct sql_node *node, const struct sql_batch *input,
                                uint32_t first, uint32_t count) {
    struct limit_state *state = node->state;
    const struct sql_plan_limit *limit = &node->plan->limit;
    if (limit->tie_count == 0 || state->left > 0) return count;
    uint32_t end = first + count;
    const struct sql_column **keys =
        ARENA_ARRAY(&node->scratch, const struct sql_column *, limit->tie_count);
    enum sql_type *types = ARENA_ARRAY(&node->scratch, enum sql_type, limit->tie_count);
    for (uint32_t i = 0; i < limit->tie_count; i++) {
        keys[i] = &input->columns[limit->ties[i].column];
        types[i] = keys[i]->type;
    }
    if (count > 0) {
        sql_row_store_init(&state->last, &node->memory, types, limit->tie_count);
        (void)sql_row_store_append(&state->last, keys, limit->tie_count,
                                   sql_selected(input->selection, end - 1));
    }
    while (end < input->selection.count &&
           sql_row_store_equals(&state->last, 0, 0, keys, limit->tie_count,
                                sql_selected(input->selection, end)))
        end++;
    state->ties = end == input->selection.count;
    return end - first;
}

/* The next rows of the input that OFFSET and LIMIT let through. */
static enum status limit_take(struct sql_node *node, struct limit_state *state,
                              struct sql_batch **out, struct sql_error *error) {
    *out = NULL;
    while (state->left > 0 || state->ties) {
        struct sql_batch *input;
        TRY(sql_exec_pull(node, node->left, &input, error));
        if (input == NULL) return STATUS_OK;
        uint32_t skipped = smaller(input->selection.count, state->skip);
        uint32_t count = smaller(input->selection.count - skipped, state->left);
        state->skip -= skipped;
        state->left -= count;
        count = count_with_ties(node, input, skipped, count);
        if (count == 0) continue;
        select_part(node, input, skipped, count);
        *out = &node->batch;
        return STATUS_OK;
    }
    return STATUS_OK;
}

/* A select list must not be computed for rows beyond the limit: it might fail there, or call
 * nextval. */
static void spare_projections(struct sql_node *node, const struct limit_state *state) {
    bool has_end = node->plan->limit.tie_count == 0 && state->left <= UINT64_MAX - state->skip;
    for (struct sql_node *below = node->left; below->ops == &sql_exec_project; below = below->left)
        below->input_max = has_end ? state->skip + state->left : 0;
}

static enum status limit_next(struct sql_node *node, struct sql_batch **out,
                              struct sql_error *error) {
    struct limit_state *state = node->state;
    const struct sql_plan_limit *limit = &node->plan->limit;
    if (!state->known) {
        TRY(sql_exec_count(node, limit->offset, "OFFSET", 0, &state->skip, error));
        TRY(sql_exec_count(node, limit->limit, "LIMIT", UINT64_MAX, &state->left, error));
        state->known = true;
        state->ties = false;
        spare_projections(node, state);
    }
    return limit_take(node, state, out, error);
}

uint64_t sql_exec_limit_demand(const struct sql_node *limit, uint64_t demand) {
    const struct limit_state *state = limit->state;
    uint64_t rows = state->left < demand ? state->left : demand;
    if (rows == 0) return 1; /* only the next row can tell whether there is another tie */
    return rows > SQL_ALL_ROWS - state->skip ? SQL_ALL_ROWS : rows + state->skip;
}

static void limit_rescan(struct sql_node *node) {
    ((struct limit_state *)node->state)->known = false;
}

const struct sql_node_ops sql_exec_limit = {limit_init, limit_next, limit_rescan, NULL};
