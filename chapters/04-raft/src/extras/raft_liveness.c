/* raft_liveness.c - see the header. */
#include "raft_liveness.h"

#include "raft_internal.h"

#define PROGRESS_LIMIT_NS UINT64_C(2000000000)

void raft_excuse_silence(struct raft *raft, uint64_t node, uint64_t at_ns) {
    struct progress *peer = raft_quorum_peer(&raft->quorum, node);
    uint64_t earliest_ns = at_ns + raft->election_timeout_ns;
    if (raft_asleep(raft)) return;
    if (raft->role == RAFT_LEADER && peer != NULL && peer->heard_ns < at_ns) peer->heard_ns = at_ns;
    if (raft->role == RAFT_FOLLOWER && raft->leader == node &&
        raft->election_deadline_ns < earliest_ns)
        raft->election_deadline_ns =
            earliest_ns + prng_below(&raft->prng, raft->election_timeout_ns);
}

/* A follower's first answer in a term tells where its log ends, which is no progress. */
void raft_note_progress(struct raft *raft) {
    for (size_t i = 0; raft->role == RAFT_LEADER && i < raft->quorum.peer_count; i++) {
        struct progress *peer = &raft->quorum.peers[i];
        struct progress_trend *trend = &peer->trend;
        if (trend->term != raft->term) *trend = (struct progress_trend){.term = raft->term};
        bool has_advanced = trend->match > 0 && peer->match > trend->match;
        if (peer->match == raft_log_last(&raft->log))
            trend->keeps_up_until_ns = UINT64_MAX;
        else if (has_advanced || trend->keeps_up_until_ns == UINT64_MAX)
            trend->keeps_up_until_ns = raft->now_ns + PROGRESS_LIMIT_NS;
        trend->match = peer->match;
    }
}

bool raft_keeps_up(const struct raft *raft, uint64_t node, uint64_t now_ns) {
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        const struct progress *peer = &raft->quorum.peers[i];
        if (peer->node == node)
            return peer->trend.term == raft->term && now_ns < peer->trend.keeps_up_until_ns;
    }
    return false;
}

bool raft_has_forfeited_lease(const struct raft *raft) {
    return raft->role == RAFT_LEADER && raft->lease.given_up_term == raft->term;
}

uint64_t raft_election_timeout_ns(const struct raft *raft) { return raft->election_timeout_ns; }
