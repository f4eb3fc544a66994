/* sql_exec_sort.c - sort: hands all rows of its input to a sorter, and gives them out in order.
 *
 * An incremental sort has an input that is sorted by the first keys. It sorts a few runs of rows
 * that are equal in those keys at a time, so a LIMIT need not wait for the whole input. */
#include "sql_runs.h"
#include "sql_sorter.h"

struct sort_state {
    struct sql_sorter *sorter;
    struct sql_runs *runs; /* NULL unless it is incremental */
    bool loaded;
    bool has_more_runs;
    uint64_t wanted; /* rows that may still be given: what is above computes no others */
};

static enum status sort_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    const struct sql_plan *plan = node->plan;
    struct sort_state *state = ARENA_NEW(&node->exec->arena, struct sort_state);
    state->sorter = sql_sorter_new(node, sql_exec_types(node->exec, plan), plan->column_count,
                                   plan->sort.keys, plan->sort.key_count);
    state->runs = sql_runs_new(node, plan->sort.presorted);
    node->state = state;
    return STATUS_OK;
}

static enum status load_runs(struct sql_node *node, struct sql_error *error) {
    enum { ENOUGH_ROWS = 32 }; /* to be worth a sort */
    struct sort_state *state = node->state;
    for (uint64_t rows = 0;;) {
        struct sql_batch *input;
        TRY(sql_runs_pull(state->runs, &input, error));
        if (input) {
            rows += sql_batch_rows(input);
            TRY(sql_sorter_add(state->sorter, input, state->wanted, error));
            continue;
        }
        state->has_more_runs = sql_runs_next(state->runs);
        arena_reset(&node->memory);
        if (!state->has_more_runs || rows >= state->wanted || rows >= ENOUGH_ROWS) return STATUS_OK;
    }
}

static enum status sort_load(struct sql_node *node, struct sql_error *error) {
    struct sort_state *state = node->state;
    TRY(sql_exec_rows_wanted(node, node->plan->sort.limit, node->plan->sort.offset, &state->wanted,
                             error));
    if (state->runs) return load_runs(node, error);
    struct sql_node *prefix =
        node->plan->sort.has_prefix ? sql_exec_find_driver(node, SQL_PLAN_PREFIX) : NULL;
    for (uint64_t rows = 0;;) {
        struct sql_batch *input;
        if (prefix) sql_exec_prefix_want(prefix, rows < state->wanted ? state->wanted - rows : 0);
        TRY(sql_exec_pull(node, node->left, &input, error));
        if (!input) return STATUS_OK;
        rows += sql_batch_rows(input);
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
    if (!*out && state->wanted > 0 && state->has_more_runs) {
        sql_sorter_reset(state->sorter);
        TRY(load_runs(node, error));
        TRY(sql_sorter_next(state->sorter, out, error));
    }
    if (!*out) return STATUS_OK;
    if (sql_batch_rows(*out) > state->wanted) (*out)->selection.count = (uint32_t)state->wanted;
    state->wanted -= sql_batch_rows(*out);
    return STATUS_OK;
}

static void sort_reset(struct sql_node *node) {
    struct sort_state *state = node->state;
    sql_sorter_reset(state->sorter);
    if (state->runs) sql_runs_reset(state->runs);
    state->loaded = false;
}

const struct sql_node_ops sql_exec_sort = {sort_init, sort_next, sort_reset, sort_reset};
