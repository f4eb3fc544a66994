/* join_check.c - see the header. It dials as a client: a node refuses the members of another
 * cluster, but tells a client its cluster ID in the handshake. */
#include "join_check.h"

#include <string.h>

#include "cairn_node_internal.h"

struct join_check {
    const struct cairn_node *node;
    struct rpc_context rpc;
    struct rpc_client *clients[RAFT_MAX_VOTERS]; /* NULL once it has answered */
};

static void on_state(void *arg, struct rpc_client *client, const struct rpc_identity *peer,
                     const struct error *reason) {
    struct join_check *check = arg;
    const struct cairn_node *node = check->node;
    (void)reason;
    if (peer == NULL) return;
    if (peer->cluster_id != 0 && peer->cluster_id != node->rpc.self.cluster_id)
        log_warn(env_log(node->env), "cluster",
                 "%s names %s, which is in another cluster and serves another database. To move "
                 "this node there, back up its data, and start it with a new directory and --join",
                 node->options.found ? "--found" : "--join", rpc_client_address(client));
    for (size_t i = 0; i < RAFT_MAX_VOTERS; i++)
        if (check->clients[i] == client) check->clients[i] = NULL;
    rpc_client_free(client);
}

static void dial_all(struct join_check *check) {
    const struct cairn_node *node = check->node;
    const struct cairn_node_options *flags = &node->options;
    struct rpc_client_options options = rpc_client_options_default();
    options.backoff_max_ns = 5 * NS_PER_S;
    options.on_state = on_state;
    options.on_state_arg = check;
    for (size_t i = 0; i < (flags->found ? flags->founder_count : flags->join_count); i++) {
        const char *address = flags->found ? flags->founders[i] : flags->join[i];
        char host[MEMBER_ADDRESS_MAX];
        uint16_t port;
        if (strcmp(address, node->address) != 0 &&
            address_parse(address, host, &port, NULL) == STATUS_OK)
            check->clients[i] = rpc_client_new(&check->rpc, host, port, &options);
    }
}

static void run_check(void *arg) {
    const struct cairn_node *node = arg;
    struct join_check check = {.node = node};
    rpc_context_init(&check.rpc, node->env, node->metrics);
    while (node->rpc.self.cluster_id == 0)
        if (!task_sleep(node->env, NS_PER_S)) return;
    dial_all(&check);
    (void)!task_sleep_until(node->env, UINT64_MAX); /* until the node stops */
    for (size_t i = 0; i < RAFT_MAX_VOTERS; i++)
        rpc_client_free(check.clients[i]);
}

void join_check_start(struct cairn_node *node) { task_start(node->tasks, run_check, node, NULL); }
