/* cli_drain.c - see the header. */
#include "cli_drain.h"

#include <inttypes.h>
#include <stdio.h>

#include "cairn_node.h"
#include "cli_membership.h"
#include "cli_progress.h"
#include "cli_text.h"
#include "mem.h"

#define POLL_NS (100 * NS_PER_MS)
#define TRANSACTION_WAIT_NS (3 * NS_PER_S)

struct drained_node {
    uint64_t id; /* 0: it is skipped */
    struct cli_endpoint endpoint;
};

/* Gossip counts a removed node as alive for some seconds after it has stopped. */
static bool is_up(const Cairn__NodeSummary *member) {
    return member->alive && member->standing != NODE_REMOVED;
}

static struct drained_node find_node(const Cairn__NodeSummaries *all, uint64_t node_id) {
    const Cairn__NodeSummary *member = cli_find_member(all, node_id);
    struct drained_node node = {0};
    if (member != NULL && is_up(member) && cli_endpoint_parse(member->address, &node.endpoint))
        node.id = node_id;
    return node;
}

/* Returns how many sessions the node has left. */
static uint64_t send_request(struct cli_connection *connection, struct drained_node *node,
                             DrainRequest__Action action) {
    if (node->id == 0) return 0;
    DrainRequest message = DRAIN_REQUEST__INIT;
    message.node_id = node->id;
    message.action = action;
    struct cli_request request = {.method = METHOD_NODE_DRAIN,
                                  .timeout_ns = CLI_MEMBERS_TIMEOUT_NS,
                                  .reply_type = &drain_reply__descriptor,
                                  .message = &message.base};
    struct cli_reply reply;
    arena_reset(&connection->arena);
    enum status status = cli_call(connection, &node->endpoint, &request, &reply);
    if (reply.message != NULL) return ((const DrainReply *)reply.message)->sessions;
    cli_progress_hide();
    if (status != STATUS_UNSUPPORTED || reply.peer.node_id == 0)
        (void)fprintf(stderr, "cairn: warning: cannot %s the clients of node %" PRIu64 ": %s\n",
                      action == DRAIN_REQUEST__ACTION__RESUME ? "readmit" : "drain", node->id,
                      status == STATUS_OK ? "malformed reply" : connection->error.message);
    node->id = 0;
    return 0;
}

/* Repeats the request until no session is left, or for `limit_ns`. Returns how many are left. */
static uint64_t await_sessions(struct cli_connection *connection, struct drained_node *nodes,
                               size_t count, DrainRequest__Action action, uint64_t limit_ns) {
    uint64_t deadline_ns = env_deadline_ns(connection->env, limit_ns);
    for (;;) {
        uint64_t left = 0;
        for (size_t i = 0; i < count; i++)
            left += send_request(connection, &nodes[i], action);
        if (left == 0 || env_now_ns(connection->env) >= deadline_ns) return left;
        cli_progress_set("waiting for %" PRIu64 " SQL session%s to leave", left, cli_plural(left));
        cli_pause(connection->env, POLL_NS);
    }
}

static void drain_nodes(struct cli_connection *connection, struct drained_node *nodes, size_t count,
                        unsigned wait_s) {
    /* Most waits are too short to be worth a line. */
    uint64_t left = await_sessions(connection, nodes, count, DRAIN_REQUEST__ACTION__REFUSE,
                                   wait_s > 0 ? NS_PER_S : 0);
    if (left > 0 && wait_s > 1) {
        cli_progress_hide();
        (void)fprintf(stderr,
                      "cairn: waiting up to %u s for %" PRIu64
                      " SQL session%s to leave (--client-wait)\n",
                      wait_s, left, cli_plural(left));
        left = await_sessions(connection, nodes, count, DRAIN_REQUEST__ACTION__REFUSE,
                              (wait_s - 1) * NS_PER_S);
    }
    if (left > 0)
        left = await_sessions(connection, nodes, count, DRAIN_REQUEST__ACTION__DISMISS,
                              TRANSACTION_WAIT_NS);
    cli_progress_hide();
    if (left > 0)
        (void)fprintf(stderr, "cairn: warning: %" PRIu64 " SQL session%s still in a transaction\n",
                      left, left == 1 ? " is" : "s are");
}

void cli_drain_clients(struct cli_connection *connection, const uint64_t *node_ids, size_t count,
                       unsigned wait_s) {
    const Cairn__NodeSummaries *all = NULL;
    if (cli_fetch_members(connection, &all) != STATUS_OK) {
        (void)fprintf(stderr, "cairn: warning: cannot drain the clients: %s\n",
                      connection->error.message);
        return;
    }
    struct drained_node *nodes = mem_zalloc(count * sizeof(*nodes));
    size_t up = 0, drained = 0;
    for (size_t i = 0; i < all->n_nodes; i++)
        up += is_up(all->nodes[i]);
    for (size_t i = 0; i < count; i++) {
        nodes[i] = find_node(all, node_ids[i]);
        drained += nodes[i].id != 0;
    }
    cli_progress_begin(connection->env, "draining the clients", NULL, NULL);
    if (up > drained) drain_nodes(connection, nodes, count, wait_s);
    cli_progress_end();
    mem_free(nodes);
}

void cli_resume_clients(struct cli_connection *connection, uint64_t node_id) {
    const Cairn__NodeSummaries *all = NULL;
    struct error earlier = connection->error;
    if (cli_fetch_members(connection, &all) == STATUS_OK) {
        struct drained_node node = find_node(all, node_id);
        (void)send_request(connection, &node, DRAIN_REQUEST__ACTION__RESUME);
    }
    connection->error = earlier;
}

enum status cli_begin_removal(struct cli_connection *connection, const uint64_t *node_ids,
                              size_t count, unsigned client_wait_s) {
    for (size_t i = 0; i < count; i++)
        TRY(cli_check_standing(connection, node_ids[i], NODE_LEAVING));
    cli_drain_clients(connection, node_ids, count, client_wait_s);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < count; i++) {
        if (status == STATUS_OK) status = cli_set_standing(connection, node_ids[i], NODE_LEAVING);
        if (status != STATUS_OK) cli_resume_clients(connection, node_ids[i]);
    }
    return status;
}
