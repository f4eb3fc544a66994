/* sql_exec_sort.c - sort: hands all rows of its input to a sorter, and gives them out in order. */
#include "sql_sorter.h"

struct sort_state {
    struct sql_sorter *sorter;
    bool loaded;
    uint64_t wanted; /* rows that may still be given: what is above computes no others */
};

static enum status sort_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan *plan = node->plan;
    struct sort_state *state = ARENA_NEW(&node->exec->arena, struct sort_state);
    state->sorter = sql_sorter_new(node, sql_exec_types(node->exec, plan), plan->column_count,
                                   plan->sort.keys, plan->sort.key_count);
    node->state = state;
    return STATUS_OK;
}

static enum status sort_load(struct sql_node *node, struct sql_error *error) {
    struct sort_state *state = node->state;
    TRY(sql_exec_rows_wanted(node, node->plan->sort.limit, node->plan->sort.offset, &state->wanted,
                             error));
    for (;;) {
        struct sql_batch *input;
        TRY(sql_exec_pull(node, node->left, &input, error));
        if (!input) return STATUS_OK;
        TRY(sql_sorter_add(state->sorter, input, state->wanted, error));
    }
}

static enum status sort_next(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct sort_state *state = node->state;
    if (!state->loaded) TRY(sort_load(node, error));
    state->loaded = true;
    *out = NULL;
    if (state->wanted > 0) TRY(sql_sorter_next(state->sorter, out, error));
    if (!*out) return STATUS_OK;
    if (sql_batch_rows(*out) > state->wanted) (*out)->selection.count = (uint32_t)state->wanted;
    state->wanted -= sql_batch_rows(*out);
    return STATUS_OK;
}

static void sort_reset(struct sql_node *node) {
    struct sort_state *state = node->state;
    sql_sorter_reset(state->sorter);
    state->loaded = false;
}

const struct sql_node_ops sql_exec_sort = {sort_init, sort_next, sort_reset, sort_reset};
