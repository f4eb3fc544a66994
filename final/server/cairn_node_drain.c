/* cairn_node_drain.c - lets an operator move this node's SQL clients to other nodes.
 *
 * The state is kept in memory only. The registry's NODE_DRAINING is about leaderships: it outlasts
 * a restart, and an evacuated region keeps its clients. */
#include <inttypes.h>

#include "cairn_node_internal.h"

void cairn_node_set_draining(struct cairn_node *node, bool is_draining) {
    if (node->is_draining == is_draining || (node->is_stopping && !is_draining)) return;
    node->is_draining = node->range_service.is_draining = is_draining;
    pg_server_set_draining(node->pg, is_draining);
    log_info(env_log(node->env), "node", "%s sessions=%zu",
             is_draining ? "draining SQL clients" : "accepting SQL clients again",
             pg_server_remaining_sessions(node->pg));
}

void cairn_node_look_at_drain(const struct cairn_node *node, NodeStatus *status) {
    if (!node->is_draining) return;
    status->drain = pg_server_remaining_sessions(node->pg) > 0 ? NODE_STATUS__DRAIN__DRAINING
                                                               : NODE_STATUS__DRAIN__DRAINED;
}

enum status cairn_node_answer_drain(void *arg, struct rpc_job *job, struct error *error) {
    struct cairn_node *node = arg;
    const DrainRequest *request = job->message;
    DrainReply reply = DRAIN_REPLY__INIT;
    if ((unsigned)request->action > DRAIN_REQUEST__ACTION__DISMISS)
        return error_set(error, STATUS_INVALID, "malformed drain request");
    if (request->node_id == 0 || request->node_id != cairn_node_id(node))
        return error_set(error, STATUS_INVALID, "this is not node %" PRIu64, request->node_id);
    cairn_node_set_draining(node, request->action != DRAIN_REQUEST__ACTION__RESUME);
    if (request->action == DRAIN_REQUEST__ACTION__DISMISS) pg_server_dismiss(node->pg);
    reply.sessions = pg_server_remaining_sessions(node->pg);
    rpc_pack(&job->reply, &reply.base);
    return STATUS_OK;
}
