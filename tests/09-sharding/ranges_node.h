/* ranges_node.h - a node that holds ranges of plain keys (plain_commands.h): for simulated
 * clusters.
 *
 * It has what a group_node has, with ranges.h in the place of the one replica, and a router of its
 * own, so that each node is a gateway to all keys. */
#ifndef CAIRN_RANGES_NODE_H
#define CAIRN_RANGES_NODE_H

#include "env_sim.h"
#include "kv_router.h"
#include "plain_ranges.h"
#include "ranges.h"

struct ranges_node_options {
    uint64_t node_id;
    const char *address;
    const char *const *join;
    size_t join_count;
    const struct slice *borders;
    size_t border_count;
    uint64_t flush_log_bytes, keep_log_bytes; /* replica.h */
    uint64_t holder_count; /* nodes with higher ids are born without ranges; 0: none is */
    bool sleeps;           /* idle groups do */
};

/* Commands beside those for plain keys: a transaction keeps its latch on the key of a PlainRequest,
 * and is decided. */
enum { NODE_HOLD = 0x9F1, NODE_LET_GO = 0x9F2 };

struct ranges_node;

/* For sim_add; the options are a struct ranges_node_options. */
extern const struct node_ops ranges_node_ops;

/* Until it stops, the node splits the ranges that grow beyond this size. Once it has a kv. */
void ranges_node_split_above(struct ranges_node *node, uint64_t size_bytes);

/* The first two are NULL until the cluster is formed. */
struct kv *ranges_node_kv(const struct ranges_node *node);
struct ranges *ranges_node_ranges(const struct ranges_node *node);
struct engine *ranges_node_engine(const struct ranges_node *node);
/* Snapshots that it has taken in since its start. */
uint64_t ranges_node_snapshots(const struct ranges_node *node);

#endif
