/* etcd_absent.c - replaces node_etcd.c in the browser build, which has no etcd API. */
#include "cairn_node_internal.h"

void node_etcd_open(struct cairn_node *node) { (void)node; }

void node_etcd_listen(struct cairn_node *node) { (void)node; }

void node_etcd_extend_store(void *arg, struct store *store) { (void)arg, (void)store; }

void node_etcd_attach(struct cairn_node *node) { (void)node; }

void node_etcd_look(const struct cairn_node *node, NodeStatus *status) { (void)node, (void)status; }

void node_etcd_disconnect(struct cairn_node *node) { (void)node; }

void node_etcd_close(struct cairn_node *node) { (void)node; }
