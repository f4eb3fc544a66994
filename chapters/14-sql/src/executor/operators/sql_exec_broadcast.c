/* sql_exec_broadcast.c - the right rows of a join that runs at the ranges.
 *
 * At a range the rows come with the program. At the gateway the GATHER has them collected first. If
 * the join then has to run at the gateway, it gets the collected rows and then the rest of the
 * input, so the input runs only once. */
#include "sql_exec_internal.h"
#include "sql_program.h"

struct broadcast_state {
    enum sql_type *types;
    struct sql_plan_broadcast rows;
    size_t next;                /* of rows.batches */
    struct sql_batch *overflow; /* the input's batch that did not fit; or NULL */
    bool input_ended;
};

static void broadcast_rescan(struct sql_node *node) {
    struct broadcast_state *state = node->state;
    arena_reset(&node->memory);
    *state = (struct broadcast_state){
        .types = state->types, .rows = node->plan->broadcast, .input_ended = !node->left};
}

static enum status broadcast_init(struct sql_node *node, struct sql_error *error) {
    (void)error;
    struct broadcast_state *state = ARENA_NEW(&node->exec->arena, struct broadcast_state);
    state->types = sql_exec_types(node->exec, node->plan);
    node->state = state;
    broadcast_rescan(node);
    return STATUS_OK;
}

static bool keep(struct sql_node *node, const struct sql_batch *batch,
                 struct sql_broadcast_room *room) {
    struct sql_plan_broadcast *rows = &((struct broadcast_state *)node->state)->rows;
    struct buf packed = BUF_INIT;
    bool fits = sql_batch_rows(batch) <= room->rows && sql_result_pack(batch, room->bytes, &packed);
    if (fits) {
        ARENA_GROW(&node->memory, rows->batches, rows->count);
        rows->batches[rows->count++] = arena_dup_slice(&node->memory, buf_slice(&packed));
        room->rows -= sql_batch_rows(batch);
        room->bytes -= packed.len;
    }
    buf_deinit(&packed);
    return fits;
}

enum status sql_exec_broadcast_collect(struct sql_node *node, struct sql_broadcast_room *room,
                                       const struct sql_plan_broadcast **out,
                                       struct sql_error *error) {
    struct broadcast_state *state = node->state;
    while (!state->input_ended && !state->overflow) {
        struct sql_batch *batch;
        TRY(sql_exec_pull(node, node->left, &batch, error));
        state->input_ended = !batch;
        if (batch && !keep(node, batch, room)) state->overflow = batch;
    }
    *out = state->overflow ? NULL : &state->rows;
    return sql_exec_check_memory(node, error);
}

static enum status broadcast_next(struct sql_node *node, struct sql_batch **out,
                                  struct sql_error *error) {
    struct broadcast_state *state = node->state;
    while (state->next < state->rows.count) {
        arena_reset(&node->scratch);
        sql_exec_make_room(node, state->types, SQL_BATCH_ROWS);
        TRY(sql_result_unpack(state->rows.batches[state->next++], &node->scratch, &node->batch,
                              error));
        *out = &node->batch;
        if (sql_batch_rows(*out) > 0) return STATUS_OK;
    }
    *out = state->overflow;
    state->overflow = NULL;
    return *out || state->input_ended ? STATUS_OK : sql_exec_pull(node, node->left, out, error);
}

const struct sql_node_ops sql_exec_broadcast = {broadcast_init, broadcast_next, broadcast_rescan,
                                                NULL};
