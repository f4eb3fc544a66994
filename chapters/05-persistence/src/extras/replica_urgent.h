/* replica_urgent.h - elections that a client waits for go first.
 *
 * When a node dies, the sleeping groups that it led wake one after another (replica_sleep.c), and a
 * node that is behind rations their elections (replica_pace.c). An urgent group skips both queues.
 * Only the timing changes: pre-vote, promises and leases work as for any other election.
 *
 * On the loop; nothing suspends, and no callback runs inside. */
#ifndef CAIRN_REPLICA_URGENT_H
#define CAIRN_REPLICA_URGENT_H

#include "replica.h"

enum urgency {
    URGENCY_EXPECTED, /* a request is likely to come */
    URGENCY_WAITING   /* a request is waiting */
};

/* Makes the group urgent for a few election timeouts, if it has no leader. Returns whether the
 * group is now urgent and leaderless. The number of groups that become urgent in one heartbeat
 * interval is limited, so call again while the request waits. Cheap, and without effect, while
 * heartbeats arrive from the leader's node. */
bool replica_urge(struct replica *replica, enum urgency urgency);
bool replica_is_urgent(const struct replica *replica);

/* Embedded in the replica set. */
struct urgent_quota {
    unsigned used; /* groups that have become urgent in the interval that ends at refill_ns */
    uint64_t refill_ns;
};

#endif
