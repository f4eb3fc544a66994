/* node_join.h - how a node with an empty data directory gets into a cluster that is running.
 *
 * It asks any node of the cluster, as a client would. That one calls back, gets an id for it from
 * the first range (node_registry.h), and answers with the state that the newcomer is to keep: its
 * id, the cluster's, and some nodes to begin with.
 *
 * Invariants
 *  1. Joining never founds a cluster: while nobody answers, the node waits.
 *  2. The directory's instance id is durable before it asks (cluster_new). So a node that crashes
 *     while it joins gets the same id when it asks again.
 *  3. No id is spent on a node that the others could not reach: the data directory that asks must
 *     answer at the address that it gives. This catches a wrong address, but proves no right to
 *     join.
 *
 * On the loop; each request to join is served by a task. */
#ifndef CAIRN_NODE_JOIN_H
#define CAIRN_NODE_JOIN_H

#include "cluster.h"
#include "kv.h"
#include "places.h"
#include "task.h"

/* NodeRow -> NodeState. Number of the method of the node's RPC server; never reused.
 * 0x0922 is retired. */
enum { METHOD_NODE_JOIN = 0x0921 };

/* ---- the newcomer --------------------------------------------------------------------------- */

struct node_join;

struct node_join_options {
    struct rpc_context *rpc;
    struct cluster *cluster;      /* made with node id 0, and not started */
    const char *const *addresses; /* host:port; this node's own may be among them */
    size_t address_count;         /* at most RAFT_MAX_VOTERS */
    uint64_t wish;                /* for an id; 0: none */
    bool gateway;
    uint32_t min_feature_level; /* a node that supports less ends this one (env_fatal) */
};

/* Asks until it is taken in (cluster_adopt), or refused (env_fatal). */
struct node_join *node_join_start(const struct node_join_options *options);
void node_join_free(struct node_join *join); /* NULL is fine */

/* ---- the node that is asked ----------------------------------------------------------------- */

/* Embedded in its owner. */
struct node_join_service {
    struct rpc_context *rpc;
    struct kv *kv;
    struct cluster *cluster;
    struct places calling_back; /* the service's; zero at first */
};

void node_join_service_register(struct node_join_service *service, struct rpc_server *server,
                                struct tasks *tasks);

#endif
