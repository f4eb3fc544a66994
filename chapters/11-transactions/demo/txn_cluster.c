/* txn_cluster.c - wiring only: what transactions add to a cluster_node. */
#include "txn_cluster.h"

enum status txn_cluster_start(void *arg, struct error *error) {
    struct txn_cluster_node *node = arg;
    const struct group_node_parts *parts = node->base.parts;
    node->range_parts.env = parts->env;
    node->range_parts.engine = parts->engine;
    node->range_parts.tickets = node->base.timestamps;
    node->range_parts.metrics = parts->metrics;
    struct range_contents versioned = {.layout = &data_range_layout,
                                       .machine = &data_range_machine,
                                       .machine_arg = &node->range_parts,
                                       .serve = data_range_serve};
    TRY(cluster_node_start(&node->base, &versioned, error));
    struct txn_manager_options txns = {.kv = node->base.router,
                                       .env = parts->env,
                                       .tickets = node->base.timestamps,
                                       .metrics = parts->metrics};
    node->txns = txn_manager_new(&txns);
    return STATUS_OK;
}

void txn_cluster_stop(void *arg) {
    struct txn_cluster_node *node = arg;
    txn_manager_free(node->txns);
}

const struct node_assembly txn_assembly = {sizeof(struct txn_cluster_node), txn_cluster_start,
                                           txn_cluster_stop};
