/* follower_routing.h - the gateway's side of follower reads.
 *
 * It chooses the replica for each read. A leader does not see the reads that its followers serve,
 * so the gateway also sends it CLOSE_DEMAND (closer.h), in the background and at most once in two
 * seconds for each range. On the loop; nothing suspends. */
#ifndef CAIRN_FOLLOWER_ROUTING_H
#define CAIRN_FOLLOWER_ROUTING_H

#include "kv_ranges.h"
#include "node_directory.h"
#include "task.h"

/* The node sets all fields but the last, before the first follower read. */
struct follower_routing {
    struct env *env;
    uint64_t node_id;
    const struct node_directory *directory; /* includes this node */
    struct kv *kv;
    struct kv_ranges *ranges;
    struct range_demand *demands;
};

/* The result is zero-filled, and belongs to `tasks`. */
struct follower_routing *follower_routing_new(struct tasks *tasks);
/* For kv_router_options.nearest; `arg` is the follower_routing. Returns the ID of the node that
 * should serve the read, or 0 for the leader. */
uint64_t follower_routing_choose(void *arg, const struct kv_route *route, struct slice key);

#endif
