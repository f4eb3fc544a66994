/* txn_cluster.h - a server of `make run CH=11`: the node of 09-sharding, plus transactions.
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

/* The `start` and `stop` of txn_assembly; `arg` is a struct txn_cluster_node. All transactions must
 * be freed before the stop. */
enum status txn_cluster_start(void *arg, struct error *error) MUST_CHECK;
void txn_cluster_stop(void *arg);

extern const struct node_assembly txn_assembly;

#endif
