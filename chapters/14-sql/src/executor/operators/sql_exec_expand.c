/* sql_exec_expand.c - repeats each batch for every grouping set. No value is copied: a key that the
 * set omits is replaced by a constant column. */
#include "sql_exec_internal.h"

struct expand_state {
    struct sql_batch *input; /* NULL at the end */
    uint32_t next_set;       /* for that batch */
    bool had_rows;
};

static void expand_rescan(struct sql_node *node) {
    struct expand_state *state = node->state;
    *state = (struct expand_state){0};
}

static enum status expand_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    node->state = ARENA_NEW(&node->exec->arena, struct expand_state);
    node->batch.column_count = node->plan->column_count;
    node->batch.columns =
        ARENA_ARRAY(&node->exec->arena, struct sql_column, node->plan->column_count);
    return STATUS_OK;
}

static void set_constant(struct sql_node *node, uint32_t column, struct sql_datum value) {
    sql_column_init_constant(&node->batch.columns[column], &node->scratch, &value);
}

/* Without `input`, the batch is one row of NULLs. */
static void fill_batch(struct sql_node *node, const struct sql_batch *input, uint32_t set) {
    const struct sql_plan_expand *plan = &node->plan->expand;
    uint32_t width = node->plan->left->column_count;
    arena_reset(&node->scratch);
    for (uint32_t c = 0; c < width; c++) {
        if (input && sql_grouping_set_has(plan->sets, set, c))
            node->batch.columns[c] = input->columns[c];
        else
            set_constant(node, c, sql_datum_null(node->plan->columns[c].type.type));
    }
    set_constant(node, width, sql_datum_int(SQL_INT4, set));
    for (uint32_t i = 0; i < plan->call_count; i++) {
        const struct sql_expr *call = plan->calls[i];
        int64_t omitted = 0;
        for (uint32_t a = 0; a < call->arg_count; a++)
            omitted =
                2 * omitted + !sql_grouping_set_has(plan->sets, set, call->args[a]->column.index);
        set_constant(node, width + 1 + i, sql_datum_int(SQL_INT4, omitted));
    }
    sql_batch_set_rows(&node->batch, input ? input->row_count : 1);
    if (input) node->batch.selection = input->selection;
}

static enum status expand_next(struct sql_node *node, struct sql_batch **out,
                               struct sql_error *error) {
    struct expand_state *state = node->state;
    const struct sql_grouping_sets *sets = node->plan->expand.sets;
    *out = NULL;
    if (state->input && state->next_set == sets->count) state->next_set = 0;
    if (state->next_set == 0) TRY(sql_exec_pull(node, node->left, &state->input, error));
    if (state->input) state->had_rows = true;
    while (!*out && state->next_set < sets->count) {
        uint32_t set = state->next_set++;
        bool has_keys = memchr(sets->members[set], true, sets->key_count) != NULL;
        if (!state->input && (state->had_rows || has_keys)) continue;
        fill_batch(node, state->input, set);
        *out = &node->batch;
    }
    return STATUS_OK;
}

const struct sql_node_ops sql_exec_expand = {expand_init, expand_next, expand_rescan, NULL};
