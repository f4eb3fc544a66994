/* sql_exec_fallback.c - tries a plan that is probably fast, and otherwise runs one that is safe.
 *
 * Both inputs compute the same query with its LIMIT. The left one stops early if matching rows come
 * soon, but is the slower one if they do not. Its rows are held back until it has ended. If its
 * scans spend their budget first, or its rows do not fit in memory, the right input runs
 * instead. */
#include "sql_exec_internal.h"

enum fallback_phase { FALLBACK_UNTRIED, FALLBACK_LEFT, FALLBACK_RIGHT };

struct fallback_state {
    enum fallback_phase phase;
    double budget; /* what is left of it */
    enum sql_type *types;
    struct sql_row_store store; /* the left rows */
    uint32_t next_chunk;
};

/* Subqueries are not charged: the right input shares their state, so they must not be
 * interrupted. */
static void charge_scans(struct sql_node *node, double *budget) {
    if (!node || node->plan->kind == SQL_PLAN_FALLBACK) return;
    if (node->plan->kind == SQL_PLAN_SCAN) sql_exec_scan_charge(node, budget);
    charge_scans(node->left, budget);
    charge_scans(node->right, budget);
}

static enum status fallback_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    struct fallback_state *state = ARENA_NEW(&node->exec->arena, struct fallback_state);
    state->types = sql_exec_types(node->exec, node->plan);
    charge_scans(node->left, &state->budget);
    node->state = state;
    return STATUS_OK;
}

static void keep_rows(struct sql_node *node, const struct sql_batch *input) {
    struct fallback_state *state = node->state;
    uint32_t count = node->plan->column_count;
    const struct sql_column **columns =
        ARENA_ARRAY(&node->scratch, const struct sql_column *, count + 1);
    for (uint32_t c = 0; c < count; c++)
        columns[c] = &input->columns[c];
    for (uint32_t i = 0; i < sql_batch_rows(input) && state->budget >= 0; i++) {
        (void)sql_row_store_append(&state->store, columns, count,
                                   sql_selected(input->selection, i));
        if (sql_exec_is_full(node, &node->memory)) state->budget = -1;
    }
}

static enum status try_left(struct sql_node *node, struct sql_error *error) {
    struct fallback_state *state = node->state;
    sql_row_store_init(&state->store, &node->memory, state->types, node->plan->column_count);
    state->phase = FALLBACK_LEFT;
    state->next_chunk = 0;
    for (state->budget = node->plan->budget; state->budget >= 0;) {
        struct sql_batch *input = NULL;
        enum status status = sql_exec_pull(node, node->left, &input, error);
        if (state->budget < 0) break;
        if (status != STATUS_OK || !input) return status;
        keep_rows(node, input);
    }
    sql_error_clear(error);
    sql_exec_rescan_node(node->left); /* closes its cursors and frees its rows */
    arena_reset(&node->memory);
    state->phase = FALLBACK_RIGHT;
    return STATUS_OK;
}

static enum status fallback_next(struct sql_node *node, struct sql_batch **out,
                                 struct sql_error *error) {
    struct fallback_state *state = node->state;
    if (state->phase == FALLBACK_UNTRIED) TRY(try_left(node, error));
    if (state->phase == FALLBACK_RIGHT) return sql_exec_next_of(node->right, out, error);
    *out = state->next_chunk < state->store.chunk_count ? state->store.chunks[state->next_chunk++]
                                                        : NULL;
    return STATUS_OK;
}

static void fallback_rescan(struct sql_node *node) {
    ((struct fallback_state *)node->state)->phase = FALLBACK_UNTRIED;
    arena_reset(&node->memory);
}

const struct sql_node_ops sql_exec_fallback = {fallback_init, fallback_next, fallback_rescan, NULL};
