/* raft_lease.c - reads without asking anybody (Thesis 6.4.1).
 *
 * Whoever answers a leader promises it to vote for nobody for one election timeout
 * (raft_pre_vote.c). A majority that answered a round of messages therefore lets no other leader
 * arise until one timeout after the round *began*: the answers left later than that, so the
 * promises last longer. Until then the leader has a lease, and its own commit index is the newest
 * there is.
 *
 * The promises run on the voters' clocks, the lease on ours. We give up an eighth of it, so that
 * it ends first even if our clock is slow and theirs are fast by a sixteenth each.
 *
 * Invariants
 *  1. A lease counts from the beginning of a round, never from an answer.
 *  2. Nobody leads in a newer term while a leader's lease lasts.
 *  3. A leader that asked another one to take over has no lease for the rest of its term. */
#include <string.h>

#include "raft_internal.h"

enum { MARGIN_DIVISOR = 8, ROUNDS_A_HEARTBEAT = 2 };

static bool may_hold_lease(const struct raft *raft) {
    return raft->leases && raft_leader_ready(raft) && raft->lease.given_up_term != raft->term;
}

/* How long a majority's promise can be relied on, from the moment at which we asked for it. */
static uint64_t lease_length_ns(const struct raft *raft) {
    return raft->election_timeout_ns - raft->election_timeout_ns / MARGIN_DIVISOR;
}

/* ---- rounds --------------------------------------------------------------------------------- */

static void note_round(struct raft_lease *lease, struct raft_lease_round round) {
    memmove(&lease->rounds[1], &lease->rounds[0], sizeof(lease->rounds) - sizeof(round));
    lease->rounds[0] = round;
}

/* When the newest round that we noted is no longer young we begin another, and the next append to
 * each follower carries it. Its number is always a new one, even if a read has just begun a round
 * (raft_read.c): no message carried it before `begun_ns`, in this leadership or in an earlier
 * one. */
static void keep_asking(struct raft *raft) {
    uint64_t age_ns = raft->now_ns - raft->lease.rounds[0].begun_ns;
    if (age_ns < raft->heartbeat_interval_ns / ROUNDS_A_HEARTBEAT) return;
    raft->reads.round++;
    note_round(&raft->lease, (struct raft_lease_round){raft->reads.round, raft->now_ns});
}

void raft_begin_lease_round(struct raft *raft) {
    if (may_hold_lease(raft)) keep_asking(raft);
}

/* ---- the lease ------------------------------------------------------------------------------ */

static uint64_t echoed_by(const struct progress *peer) { return peer->read_round; }

/* 0: no majority has answered any round that we remember. */
static uint64_t end_of_lease(const struct raft *raft) {
    uint64_t answered = raft_quorum_reached(&raft->quorum, raft->reads.round, echoed_by);
    for (size_t i = 0; i < RAFT_LEASE_ROUNDS; i++) {
        const struct raft_lease_round *round = &raft->lease.rounds[i];
        if (round->number > 0 && round->number <= answered)
            return round->begun_ns + lease_length_ns(raft);
    }
    return 0;
}

static uint64_t unpromised_ns(const struct raft *raft);

uint64_t raft_lease_end(const struct raft *raft) {
    uint64_t end_ns = may_hold_lease(raft) ? end_of_lease(raft) : 0;
    return end_ns > 0 ? end_ns - unpromised_ns(raft) : 0;
}

bool raft_read_by_lease(struct raft *raft, const struct raft_event *event,
                        struct raft_update *update) {
    if (raft->now_ns >= raft_lease_end(raft)) return false;
    raft_update_read(update, event->read_id, raft->commit);
    return true;
}

void raft_give_up_lease(struct raft *raft) { raft->lease.given_up_term = raft->term; }

/* ---- members with different timeouts -------------------------------------------------------- */

/* The part of a full lease that some member of the answering majority has not promised. */
static uint64_t unpromised_ns(const struct raft *raft) {
    uint32_t shortest_ms = raft->extension.timeout_ms;
    if (shortest_ms == 0) return 0;
    uint64_t answered = raft_quorum_reached(&raft->quorum, raft->reads.round, echoed_by);
    for (size_t i = 0; i < raft->quorum.peer_count; i++) {
        const struct progress *peer = &raft->quorum.peers[i];
        if (peer->read_round >= answered && peer->extension_ms < shortest_ms)
            shortest_ms = peer->extension_ms;
    }
    uint64_t missing_ns = (raft->extension.timeout_ms - shortest_ms) * UINT64_C(1000000);
    return missing_ns - missing_ns / MARGIN_DIVISOR;
}

void raft_stamp_extension(const struct raft *raft, struct raft_update *update) {
    if (raft->extension.promised_ms == 0 || raft->role != RAFT_FOLLOWER) return;
    for (size_t i = 0; i < update->message_count; i++) {
        struct raft_message *message = &update->messages[i].message;
        if (message->type == RAFT_MESSAGE_APPEND_REPLY && message->term == raft->term)
            message->extension_ms = raft->extension.promised_ms;
    }
}

void raft_extend_timeout(struct raft *raft, struct raft_extension extension) {
    uint64_t before_ns = raft_extension_ns(raft);
    raft->extension = extension;
    uint64_t after_ns = raft_extension_ns(raft);
    raft->election_timeout_ns = raft->election_timeout_ns - before_ns + after_ns;
    /* A candidate votes for itself, so its own election has to wait as well. */
    if (after_ns > before_ns && raft->election_deadline_ns != UINT64_MAX)
        raft->election_deadline_ns += after_ns - before_ns;
}
