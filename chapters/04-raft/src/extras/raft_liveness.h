/* raft_liveness.h - corrects what Raft concludes from heartbeats: a silent member may be alive, and
 * a member that answers may be making no progress.
 *
 * Nothing here affects safety: it changes no lease, read or vote. Pure. */
#ifndef CAIRN_RAFT_LIVENESS_H
#define CAIRN_RAFT_LIVENESS_H

#include "raft.h"

/* Reports that at `at_ns` the messages of `node` were delayed, not lost. A follower of that node
 * restarts its election timer from `at_ns`, and a leader counts the node as active for
 * check-quorum. Does nothing if the group is quiescent. The next raft_finish reports the new
 * deadline. */
void raft_excuse_silence(struct raft *raft, uint64_t node, uint64_t at_ns);

/* Records the followers' progress for raft_keeps_up. Call it after every raft_finish; otherwise
 * raft_keeps_up returns false. */
void raft_note_progress(struct raft *raft);
/* On a leader: whether follower `node` has the whole log, or within the last two seconds either had
 * the whole log or stored more entries. Answering heartbeats is not enough. */
bool raft_keeps_up(const struct raft *raft, uint64_t node, uint64_t now_ns);

/* Whether this leader has sent TIMEOUT_NOW, and so has no lease for the rest of its term. */
bool raft_has_forfeited_lease(const struct raft *raft);
/* The election timeout, including any extension. A leadership transfer that the target declines
 * takes this long to fail. */
uint64_t raft_election_timeout_ns(const struct raft *raft);

#endif
