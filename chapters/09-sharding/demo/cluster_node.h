/* cluster_node.h - one node of a sharded cluster. Later chapters build their nodes on it.
 *
 * group_node.h opens the files and the port, and clock_node.h adds the timestamp oracle. This layer
 * adds the ranges, a router to their leaders, and the services that list, split, merge and move
 * ranges. Every node starts with a replica of every range. What a range stores is left to the
 * assembly: this chapter's is in plain_ranges.h.
 *
 * A later chapter embeds the previous chapter's node as the first member of its own. Its `start`
 * calls the previous `start` first, and its `stop` calls the previous `stop` last.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_CLUSTER_NODE_H
#define CAIRN_CLUSTER_NODE_H

#include "group_node.h"
#include "range_service.h"
#include "ticket.h"

/* What a chapter puts on a cluster_node. */
struct node_assembly {
    size_t size_bytes; /* of the chapter's node struct, which is allocated zero-filled */
    /* Called when the cluster has formed; must call cluster_node_start. An error is fatal. */
    enum status (*start)(void *node, struct error *error);
    /* Ends what `start` added. The ranges already refuse commands. May be NULL. */
    void (*stop)(void *node);
};

/* What the ranges store; the first three are as in ranges_options. */
struct range_contents {
    const struct range_layout *layout;
    const struct range_machine *machine;
    void *machine_arg;
    /* Gives each range's machine the router, also after a split. May be NULL. */
    void (*serve)(void *range_machine, struct kv *router);
};

struct cluster_node {
    const struct node_assembly *assembly;
    const struct group_node_parts *parts;
    struct ticket_clock *timestamps;
    /* Set by cluster_node_start: */
    struct range_contents contents;
    struct tasks *tasks; /* all background work */
    struct ranges *ranges;
    struct kv *router;
    struct range_service service;
};

/* For an assembly's `start`. A new cluster has one range. Fails as ranges_open does. */
enum status cluster_node_start(struct cluster_node *node, const struct range_contents *contents,
                               struct error *error) MUST_CHECK;

/* Returns the options for a range's store; for use in a range_machine's `open`. */
struct store_options cluster_node_store_options(const struct cluster_node *node,
                                                const struct range_descriptor *range);

/* For clock_node.c. Allocates the assembly's node and calls its `start`. The arguments outlive the
 * node. *out must be stopped and freed even after an error. */
enum status cluster_node_open(const struct node_assembly *assembly,
                              const struct group_node_parts *parts, struct ticket_clock *timestamps,
                              struct cluster_node **out, struct error *error) MUST_CHECK;
/* Call cluster_node_stop before the RPC server and the replicas are freed, and cluster_node_free
 * afterwards. Both accept NULL. */
void cluster_node_stop(struct cluster_node *node);
void cluster_node_free(struct cluster_node *node);

#endif
