/* txn_cluster.h - this chapter's cluster mode: the node of 09-sharding, plus transactions.
 *
 * Its ranges hold versioned keys instead of plain ones, and every node has a transaction manager,
 * so any node can be the gateway of a transaction. */
#ifndef CAIRN_TXN_CLUSTER_H
#define CAIRN_TXN_CLUSTER_H

#include "cluster_node.h"
#include "data_range.h"
#include "txn.h"

struct txn_cluster_node {
    struct cluster_node base;
    /* A later chapter may set the optional members before txn_cluster_start. */
    struct data_range_parts range_parts;
    struct txn_manager *txns;
};

/* For a node_assembly's `start` and `stop`. All transactions must be freed before the stop. */
enum status txn_cluster_start(struct txn_cluster_node *node, struct error *error) MUST_CHECK;
void txn_cluster_stop(struct txn_cluster_node *node);

/* An assembly of this node and the remote prompt of txn_cluster_prompt.h. */
extern const struct node_assembly txn_assembly;

#endif
