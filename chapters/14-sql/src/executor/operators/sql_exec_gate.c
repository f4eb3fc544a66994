/* sql_exec_gate.c - see the header. */
#include "sql_exec_gate.h"

struct gate_state {
    bool is_tested, is_open;
};

static enum status gate_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    node->state = ARENA_NEW(&node->exec->arena, struct gate_state);
    return STATUS_OK;
}

static enum status gate_next(struct sql_node *node, struct sql_batch **out,
                             struct sql_error *error) {
    struct gate_state *state = node->state;
    *out = NULL;
    if (!state->is_tested) {
        struct sql_datum truth;
        arena_reset(&node->scratch);
        TRY(sql_expr_eval_datum(node->plan->filter, &node->context, &truth, error));
        *state = (struct gate_state){.is_tested = true, .is_open = !truth.is_null && truth.boolean};
    }
    return state->is_open ? sql_exec_next_of(node->left, out, error) : STATUS_OK;
}

static void gate_rescan(struct sql_node *node) {
    ((struct gate_state *)node->state)->is_tested = false;
}

const struct sql_node_ops sql_exec_gate = {gate_init, gate_next, gate_rescan, NULL};
