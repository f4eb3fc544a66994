/* cairn_node_drain.c - lets an operator move this node's SQL clients to other nodes.
 *
 * The state is kept in memory only. The registry's NODE_DRAINING is about leaderships: it outlasts
 * a restart, and an evacuated region keeps its clients. */
#include <inttypes.h>

#include "cairn_node_internal.h"

enum { REQUEST_MEMORY_BYTES = 1024 };

void cairn_node_set_drain(struct cairn_node *node, enum drain_cause cause) {
    if (node->drain == cause || node->drain == DRAIN_BEFORE_SHUTDOWN) return;
    node->drain = cause;
    if (cause == DRAIN_BEFORE_SHUTDOWN) node->range_service.not_ready = true;
    pg_server_set_draining(node->pg, cause != DRAIN_NONE);
    log_info(env_log(node->env), "node", "%s sessions=%zu",
             cause == DRAIN_NONE ? "accepting SQL clients again" : "draining SQL clients",
             pg_server_remaining_sessions(node->pg));
}

void cairn_node_look_at_drain(const struct cairn_node *node, NodeStatus *status) {
    if (node->drain == DRAIN_NONE) return;
    status->drain = pg_server_remaining_sessions(node->pg) > 0 ? NODE_STATUS__DRAIN__DRAINING
                                                               : NODE_STATUS__DRAIN__DRAINED;
}

static enum status apply_request(struct cairn_node *node, const DrainRequest *request,
                                 struct error *error) {
    if (request == NULL || (unsigned)request->action > DRAIN_REQUEST__ACTION__DISMISS)
        return error_set(error, STATUS_INVALID, "malformed drain request");
    if (request->node_id == 0 || request->node_id != cairn_node_id(node))
        return error_set(error, STATUS_INVALID, "this is not node %" PRIu64, request->node_id);
    bool resumes = request->action == DRAIN_REQUEST__ACTION__RESUME;
    cairn_node_set_drain(node, resumes ? DRAIN_NONE : DRAIN_BY_OPERATOR);
    if (request->action == DRAIN_REQUEST__ACTION__DISMISS) pg_server_dismiss(node->pg);
    return STATUS_OK;
}

void cairn_node_answer_drain(void *arg, struct rpc_call *call, struct slice payload) {
    struct cairn_node *node = arg;
    struct arena arena;
    struct error error;
    arena_init(&arena, REQUEST_MEMORY_BYTES);
    const DrainRequest *request =
        (DrainRequest *)rpc_unpack(&drain_request__descriptor, payload, &arena);
    if (apply_request(node, request, &error) == STATUS_OK) {
        DrainReply reply = DRAIN_REPLY__INIT;
        reply.sessions = pg_server_remaining_sessions(node->pg);
        rpc_reply_message(call, &reply.base);
    } else {
        rpc_reply_error(call, &error);
    }
    arena_deinit(&arena);
}
