/* cli_ask.c - see the header. */
#include "cli_ask.h"

#include "cairn_node.h"
#include "cli_target.h"

#define HEAD_START_NS (250 * NS_PER_MS)

static void on_answer(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    struct cli_ask *ask = arg;
    ask->answered = true;
    ask->status = status;
    if (status == STATUS_OK) {
        buf_append_slice(&ask->reply, reply);
    } else {
        ask->error = *error;
    }
    env_stop(ask->env);
}

void cli_tell_node(struct rpc_context *rpc, const char *host, uint16_t port, uint32_t method,
                   struct slice payload, uint64_t timeout_ns, struct cli_ask *ask) {
    struct rpc_client_options options = rpc_client_options_default();
    struct request request = request_init(env_now_ns(rpc->env) + timeout_ns);
    rpc->self.admin_tool = true;
    *ask = (struct cli_ask){.env = rpc->env, .client = rpc_client_new(rpc, host, port, &options)};
    rpc_call(ask->client, method, payload, &request, on_answer, ask);
}

void cli_ask_node(struct rpc_context *rpc, const char *host, uint16_t port, uint32_t method,
                  struct cli_ask *ask) {
    cli_tell_node(rpc, host, port, method, SLICE_EMPTY, CLI_ANSWER_TIMEOUT_NS, ask);
}

enum status cli_ask_await(struct cli_ask *ask, struct error *error) {
    while (!ask->answered)
        env_run(ask->env);
    const struct error *refusal = rpc_client_last_error(ask->client);
    if (ask->status == STATUS_UNAVAILABLE &&
        (refusal->status == STATUS_UNSUPPORTED || refusal->status == STATUS_BUSY))
        return error_set(error, STATUS_UNAVAILABLE, "%s", refusal->message);
    if (ask->status == STATUS_DEADLINE || ask->status == STATUS_UNAVAILABLE)
        return error_set(error, STATUS_UNAVAILABLE, "no node answers at %s",
                         rpc_client_address(ask->client));
    if (ask->status != STATUS_OK) *error = ask->error;
    return ask->status;
}

void cli_asks_deinit(struct cli_ask *asks, size_t count) {
    for (size_t i = 0; i < count; i++) {
        if (asks[i].client != NULL) rpc_client_free(asks[i].client);
        buf_deinit(&asks[i].reply);
    }
}

/* ---- the nodes of a cluster ------------------------------------------------------------------ */

/* That of the first node to answer that is in a cluster, or else of any. NULL: none answers. */
static const NodeStatus *await_status(struct cli_ask *asks, size_t count, struct arena *arena) {
    for (;; env_run(asks[0].env)) {
        const NodeStatus *found = NULL;
        size_t answered = 0;
        for (size_t i = 0; i < count; i++) {
            answered += asks[i].answered;
            if (!asks[i].answered || asks[i].status != STATUS_OK) continue;
            found = (NodeStatus *)rpc_unpack(&node_status__descriptor, buf_slice(&asks[i].reply),
                                             arena);
            if (found && found->cluster_id != 0) return found;
        }
        if (answered == count) return found;
    }
}

static void list_nodes(const NodeStatus *status, struct arena *arena, struct cli_nodes *out) {
    size_t at = 0;
    out->cluster_id = status->cluster_id;
    out->count = status->n_peers + 1;
    out->items = ARENA_ARRAY(arena, struct cli_node, out->count);
    while (at < status->n_peers && status->peers[at]->node_id < status->node_id)
        at++;
    out->items[at] = (struct cli_node){status->node_id, status->address, status->gateway, false};
    for (size_t i = 0; i < status->n_peers; i++)
        out->items[i < at ? i : i + 1] = (struct cli_node){
            status->peers[i]->node_id, status->peers[i]->address, status->peers[i]->gateway, false};
}

/* The named port has priority. If it is slow, its neighbours are asked meanwhile, so that silent
 * nodes cost one timeout together. Returns the index of the answer that counts. */
static size_t ask_neighbours(struct rpc_context *rpc, const struct cli_options *options,
                             const struct cli_endpoints *nodes, struct cli_ask *asks) {
    struct error ignored;
    cli_pause_until(rpc->env, HEAD_START_NS, &asks[0].answered);
    for (size_t i = 1; i < nodes->count && !(asks[0].answered && asks[0].status == STATUS_OK); i++)
        cli_ask_node(rpc, options->host, nodes->items[i].port, METHOD_NODE_STATUS, &asks[i]);
    if (cli_ask_await(&asks[0], &ignored) == STATUS_OK) return 0;
    for (size_t i = 1; i < nodes->count; i++) {
        bool has_answered = cli_ask_await(&asks[i], &ignored) == STATUS_OK;
        if (asks[i].status != STATUS_DEADLINE &&
            cli_target_check(options, nodes->items[i].port, NULL) == STATUS_OK && has_answered)
            return i;
    }
    return 0;
}

enum status cli_find_nodes(struct rpc_context *rpc, const struct cli_options *options,
                           struct arena *arena, struct cli_nodes *out, struct error *error) {
    struct cli_ask asks[CLI_NODES_MAX] = {0};
    size_t count = 0, first = 0;
    struct cli_endpoints nodes;
    cli_endpoints_candidates(options, &nodes);
    for (const struct cli_endpoint *node = nodes.items; node < nodes.items + nodes.count; node++) {
        if (cli_target_check(options, node->port, count == 0 ? error : NULL) != STATUS_OK) continue;
        cli_ask_node(rpc, node->host, node->port, METHOD_NODE_STATUS, &asks[count++]);
        if (options->reach != CLI_REACH_SAME_CLUSTER) continue;
        if (node == nodes.items) first = ask_neighbours(rpc, options, &nodes, asks);
        break;
    }
    if (count == 0) return STATUS_UNAVAILABLE;
    const NodeStatus *answer = await_status(asks + first, count, arena);
    enum status status = answer ? STATUS_OK : cli_ask_await(&asks[0], error);
    if (answer) {
        list_nodes(answer, arena, out);
        for (size_t i = 0; i < first; i++)
            if (asks[i].status == STATUS_DEADLINE)
                cli_target_mark_silent(options, nodes.items[i].port, answer,
                                       nodes.items[first].port, out);
        rpc->self.cluster_id = answer->cluster_id;
    } else if (status == STATUS_OK) {
        status = error_set(error, STATUS_INVALID, "the node's answer is malformed");
    }
    cli_asks_deinit(asks, CLI_NODES_MAX);
    return status;
}
