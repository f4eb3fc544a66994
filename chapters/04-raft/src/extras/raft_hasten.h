/* raft_hasten.h - starts an election early, when the caller knows that the leader is gone. Pure. */
#ifndef CAIRN_RAFT_HASTEN_H
#define CAIRN_RAFT_HASTEN_H

#include "raft.h"

/* Moves a follower's election deadline earlier, to `at_ns`, but never to less than one election
 * timeout after it last heard from the leader: the leader's lease relies on that. The election
 * begins with a pre-vote, like any other. Does nothing if the group is quiescent, or if the
 * follower has no leader, since an election may then be under way. The next raft_finish reports the
 * new deadline. */
void raft_hasten_election(struct raft *raft, uint64_t at_ns);

#endif
