/* replica_quarantine.h - keeps a replica whose data is known to be wrong from serving it.
 *
 * A quarantined replica stores entries and votes. It may also win an election, because it may have
 * the only complete log. It then brings a follower up to date and transfers the leadership.
 *
 * Invariants, unless an operator forces it to lead
 *  1. Its state machine is not told that it leads, and replica_is_readable is false.
 *  2. It sends no snapshot.
 *  3. No leader chooses it as the target of a transfer.
 *
 * The state is in memory: the owner sets it on each member after each start. On the loop. */
#ifndef CAIRN_REPLICA_QUARANTINE_H
#define CAIRN_REPLICA_QUARANTINE_H

#include "raft.h"

struct replica;

struct quarantine {
    uint64_t nodes[RAFT_MAX_VOTERS];
    size_t count;
    uint64_t forced_node, forced_term; /* that node is exempt in that term */
    uint64_t transfers;                /* attempts to give the leadership away */
};

/* Replaces the list of the group's quarantined members. */
void replica_set_quarantine(struct replica *replica, const uint64_t *nodes, size_t count);
bool replica_is_quarantined(const struct replica *replica, uint64_t node);
/* Exempts a member for one leadership. Both the leader and that member must be told. */
void replica_force_leader(struct replica *replica, uint64_t node);

/* ---- for the replica set --------------------------------------------------------------------- */

/* For a Raft leader: whether it may use its data in this term. If not, it starts a transfer. */
bool replica_serves_or_transfers(struct replica *replica);

#endif
