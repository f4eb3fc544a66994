/* raft_hasten.c - see the header. */
#include "raft_hasten.h"

#include "raft_internal.h"

void raft_hasten_election(struct raft *raft, uint64_t at_ns) {
    if (raft->role != RAFT_FOLLOWER || raft->leader == 0 || raft_asleep(raft)) return;
    uint64_t promised_ns = raft->heard_ns + raft->election_timeout_ns;
    if (at_ns < promised_ns) at_ns = promised_ns;
    if (at_ns < raft->election_deadline_ns) raft->election_deadline_ns = at_ns;
}
