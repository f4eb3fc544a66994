/* sql_exec_set.c - UNION ALL, INTERSECT, EXCEPT and DISTINCT.
 *
 * INTERSECT and EXCEPT count the rows of the right input, each different one once, and ask for each
 * left row whether it is there. ALL takes one away each time, so that the left input's doubles go
 * as often as the right one has them. NULLs are alike.
 *
 * A full table still answers for the rows that it has; all others are left to a later pass. */
#include "sql_partitions.h"

/* ---- append ---------------------------------------------------------------------------------- */

struct append_state {
    bool left_ended;
};

static enum status append_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    node->state = ARENA_NEW(&node->exec->arena, struct append_state);
    return STATUS_OK;
}

static enum status append_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    struct append_state *state = node->state;
    if (!state->left_ended) {
        TRY(sql_exec_next_of(node->left, out, error));
        if (*out != NULL) return STATUS_OK;
        state->left_ended = true;
    }
    return sql_exec_next_of(node->right, out, error);
}

static void append_rescan(struct sql_node *node) {
    ((struct append_state *)node->state)->left_ended = false;
}

const struct sql_node_ops sql_exec_append = {append_init, append_next, append_rescan, NULL};

/* ---- intersect, except, distinct ------------------------------------------------------------- */

struct set_state {
    struct sql_partitions parts;
    struct sql_row_store store; /* the right rows, or those that DISTINCT saw; in node->memory */
    struct sql_row_index index;
    uint64_t *counts; /* by number: how often a right row is left */
    bool built;
};

static void set_clear(struct sql_node *node) {
    struct set_state *state = node->state;
    const struct sql_keyed_rows *left = &state->parts.sides[SQL_LEFT];
    arena_reset(&node->memory);
    sql_row_store_init(&state->store, &node->memory, left->key_types, left->key_count);
    sql_row_index_init(&state->index, &node->memory);
    state->counts = NULL;
    state->built = !node->right;
}

static void set_reset(struct sql_node *node) {
    sql_partitions_reset(&((struct set_state *)node->state)->parts);
    set_clear(node);
}

static enum status set_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    struct set_state *state = ARENA_NEW(&node->exec->arena, struct set_state);
    struct sql_plan_distinct on = {0};
    node->state = state;
    if (node->plan->kind == SQL_PLAN_DISTINCT)
        on = node->plan->distinct;
    else
        sql_partitions_init(&state->parts, node, SQL_RIGHT, NULL, 0, true);
    sql_partitions_init(&state->parts, node, SQL_LEFT, on.keys, on.key_count, on.key_count == 0);
    state->parts.runs = sql_runs_new(node, on.presorted);
    set_clear(node);
    return STATUS_OK;
}

static enum status build(struct sql_node *node, struct sql_error *error) {
    struct set_state *state = node->state;
    for (;;) {
        struct sql_batch *input;
        TRY(sql_partitions_pull(&state->parts, SQL_RIGHT, &input, error));
        if (input == NULL) break;
        for (uint32_t i = 0; i < input->selection.count; i++) {
            uint32_t number, fresh = state->store.row_count;
            TRY(sql_partitions_place(&state->parts, SQL_RIGHT, &state->store, &state->index,
                                     sql_selected(input->selection, i), &number, error));
            if (number == fresh) ARENA_GROW(&node->memory, state->counts, number);
            if (number != SQL_ROW_NONE) state->counts[number]++;
        }
        TRY(sql_partitions_check(&state->parts, error));
    }
    state->built = true;
    return STATUS_OK;
}

/* Selects the left rows that come out of INTERSECT or EXCEPT. */
static enum status probe(struct sql_node *node, struct sql_selection input,
                         struct sql_error *error) {
    struct set_state *state = node->state;
    const struct sql_column **keys = state->parts.sides[SQL_LEFT].keys;
    for (uint32_t i = 0; i < input.count; i++) {
        uint32_t row = sql_selected(input, i);
        uint32_t number = sql_row_set_find(&state->store, &state->index, keys, row);
        bool found = number != SQL_ROW_NONE && state->counts[number] > 0;
        if (found && node->plan->all) state->counts[number]--;
        if (number == SQL_ROW_NONE && state->parts.split)
            TRY(sql_partitions_defer(&state->parts, SQL_LEFT, row, error));
        else if (found == (node->plan->kind == SQL_PLAN_INTERSECT))
            node->rows[node->batch.selection.count++] = (uint16_t)row;
    }
    return sql_exec_check_memory(node, error);
}

/* Selects the rows that DISTINCT sees for the first time. Of sorted rows only the last can come
 * again, so they never spill, and keep their order. */
static enum status select_new(struct sql_node *node, struct sql_selection input,
                              struct sql_error *error) {
    struct set_state *state = node->state;
    uint32_t row = 0, number;
    for (uint32_t i = 0; i < input.count; i++) {
        uint32_t fresh = state->store.row_count;
        row = sql_selected(input, i);
        TRY(sql_partitions_place(&state->parts, SQL_LEFT, &state->store, &state->index, row,
                                 &number, error));
        if (number == fresh) node->rows[node->batch.selection.count++] = (uint16_t)row;
    }
    if (!node->plan->distinct.sorted) return sql_partitions_check(&state->parts, error);
    set_clear(node);
    return sql_partitions_place(&state->parts, SQL_LEFT, &state->store, &state->index, row, &number,
                                error);
}

static enum status set_next(struct sql_node *node, struct sql_batch **out,
                            struct sql_error *error) {
    struct set_state *state = node->state;
    for (;;) {
        if (!state->built) TRY(build(node, error));
        TRY(sql_partitions_pull(&state->parts, SQL_LEFT, out, error));
        if (!*out) {
            if (!sql_partitions_next(&state->parts)) return STATUS_OK;
            set_clear(node);
            continue;
        }
        struct sql_selection input = (*out)->selection;
        node->batch = **out;
        node->batch.selection = (struct sql_selection){sql_exec_rows(node), 0};
        TRY(node->right ? probe(node, input, error) : select_new(node, input, error));
        *out = &node->batch;
        if (sql_batch_rows(*out) > 0) return STATUS_OK;
    }
}

const struct sql_node_ops sql_exec_set = {set_init, set_next, set_reset, set_reset};
