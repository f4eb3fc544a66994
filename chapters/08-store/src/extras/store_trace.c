/* store_trace.c - the spans of a traced command: one for the command, and below it one for each
 * state in which it works or waits. */
#include "store_internal.h"
#include "trace.h"

/* In the other states an operation only waits for its turn on the loop. */
static const char *const state_spans[OPERATION_STATE_COUNT] = {
    [OPERATION_LATCHING] = "latch.wait",        [OPERATION_WATCHING] = "latch.wait",
    [OPERATION_LOCKING] = "lock.wait",          [OPERATION_DATING] = "timestamp.wait",
    [OPERATION_SETTLING] = "timestamp.wait",    [OPERATION_PROVING] = "raft.read_index",
    [OPERATION_CONFIRMING] = "raft.read_index", [OPERATION_EVALUATING] = "evaluate",
    [OPERATION_LANE] = "evaluate.worker",       [OPERATION_PROPOSED] = "raft.replicate",
};

void operation_trace_begin(struct operation *operation) {
    const struct store *store = operation->store;
    operation->trace.command = trace_begin_server(store->env, operation->request.trace_id,
                                                  operation->evaluation.command->name);
    trace_set_number(operation->trace.command, "cairn.range", store->options.range);
    trace_set_number(operation->trace.command, "cairn.request_bytes", operation->payload_bytes);
}

void operation_trace_state(struct operation *operation) {
    struct operation_trace *trace = &operation->trace;
    const char *name = state_spans[operation->state];
    trace_end(trace->state, STATUS_OK);
    trace->state = name != NULL ? trace_begin_child(trace->command, name) : NULL;
}

void operation_trace_proposal(struct operation *operation) {
    if (operation->proposal.refusal != STATUS_OK) return;
    trace_set_number(operation->trace.state, "cairn.entry_bytes", operation->proposal.payload.len);
    trace_follow_sync(operation->trace.state);
}

void operation_trace_end(struct operation *operation, enum status status) {
    trace_end(operation->trace.state, STATUS_OK);
    trace_set_number(operation->trace.command, "cairn.reply_bytes", operation->reply.len);
    trace_end(operation->trace.command, status);
    operation->trace = (struct operation_trace){0};
}
