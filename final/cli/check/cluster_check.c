/* cluster_check.c - connects to the members, and runs both parts of the check. */
#include "cluster_check_internal.h"
#include "mem.h"
#include "redirect.h"

static struct rpc_client *connect_to(struct rpc_context *rpc, const struct cli_node *node) {
    struct rpc_client_options options = rpc_client_options_default();
    char host[RPC_ADDRESS_MAX];
    uint16_t port = 0;
    bool has_address = address_split(node->address, host, &port);
    options.node_id = node->id;
    return rpc_client_new(rpc, has_address ? host : NULL, port, &options);
}

struct check_totals cluster_check(const struct check_options *options) {
    const struct cli_nodes *nodes = options->nodes;
    struct check check = {.options = options, .env = options->rpc->env};
    uint64_t seed;
    env_random_bytes(check.env, &seed, sizeof(seed));
    prng_seed(&check.prng, seed);
    check.clients = mem_alloc(nodes->count * sizeof(struct rpc_client *));
    for (size_t i = 0; i < nodes->count; i++)
        check.clients[i] = connect_to(options->rpc, &nodes->items[i]);
    if (check_replicas(&check))
        check_indexes(&check);
    else
        check_report(&check, CHECK_UNCHECKED, "indexes: not checked: a range has no quorum");
    for (size_t i = 0; i < nodes->count; i++)
        rpc_client_free(check.clients[i]);
    mem_free(check.clients);
    return check.totals;
}
