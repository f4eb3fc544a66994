/* raft_hasten.h - an earlier election, for a shell that knows that the leader is gone. Pure. */
#ifndef CAIRN_RAFT_HASTEN_H
#define CAIRN_RAFT_HASTEN_H

#include "raft.h"

/* Moves a follower's election deadline forward to `at_ns`, but not before its promise to the leader
 * has run out, on which leases rest. The election begins with a pre-vote, like any other. No effect
 * if it sleeps, or has given up on its leader already: an election may be under way then. The next
 * raft_finish reports the new deadline. */
void raft_hasten_election(struct raft *raft, uint64_t at_ns);

#endif
