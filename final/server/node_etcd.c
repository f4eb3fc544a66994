/* node_etcd.c - connects the etcd API to the node. The browser build has etcd_absent.c instead. */
#include "cairn_node_internal.h"
#include "etcd_leader.h"
#include "etcd_server.h"

void node_etcd_open(struct cairn_node *node) {
    node->etcd = etcd_server_new(node->env, node->metrics);
}

void node_etcd_extend_store(void *arg, struct store *store) {
    const struct cairn_node *node = arg;
    struct etcd_leader_options options = {.env = node->env,
                                          .node_id = node->options.node_id,
                                          .quota_bytes = node->options.etcd_quota_bytes};
    etcd_leader_install(store, &options);
}

void node_etcd_attach(struct cairn_node *node) {
    struct etcd_server_sources sources = {.kv = node->router,
                                          .engine = node->engine,
                                          .cluster_id = log_store_node(node->log)->cluster_id,
                                          .node_id = node->options.node_id,
                                          .features = log_store_features(node->log),
                                          .ranges = node->ranges,
                                          .peers = node->peers,
                                          .roster = node->roster,
                                          .directory = gossip_directory(node->gossip),
                                          .rpc_server = node->rpc_server};
    etcd_server_attach(node->etcd, &sources);
}

void node_etcd_close(struct cairn_node *node) { etcd_server_free(node->etcd); }

const struct grpc_service *cairn_node_etcd(struct cairn_node *node) {
    return etcd_server_service(node->etcd);
}
