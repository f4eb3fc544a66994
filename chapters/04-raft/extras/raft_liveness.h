/* raft_liveness.h - a member that is silent may be alive, and one that answers may be useless.
 *
 * Neither question affects safety: nothing here touches a lease, a read or a vote. Pure. */
#ifndef CAIRN_RAFT_LIVENESS_H
#define CAIRN_RAFT_LIVENESS_H

#include "raft.h"

/* The shell knows that at `at_ns` the messages of `node` were only delayed. A follower of that node
 * restarts its election timer from then, and a leader counts it as heard for check-quorum. No
 * effect on a group that sleeps. The next raft_finish reports the new deadline. */
void raft_excuse_silence(struct raft *raft, uint64_t node, uint64_t at_ns);

/* Call it after every raft_finish, or raft_keeps_up is false. */
void raft_note_progress(struct raft *raft);
/* On a leader: whether that follower has the whole log, or within the last two seconds had it or
 * stored more of it. One that answers heartbeats but takes no entries does not keep up. */
bool raft_keeps_up(const struct raft *raft, uint64_t node, uint64_t now_ns);

/* Whether this leader has sent TIMEOUT_NOW, and so has no lease for the rest of its term. */
bool raft_has_forfeited_lease(const struct raft *raft);
/* Including any extension. A transfer that is declined takes this long. */
uint64_t raft_election_timeout_ns(const struct raft *raft);

#endif
