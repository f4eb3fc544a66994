/* raft_transfer.c - a leader hands its leadership over (Thesis 3.10).
 *
 *   leader: takes no proposals, applies what it took, brings the heir's log up to its own, says
 *           TIMEOUT_NOW
 *   heir:   stands for election at once, without asking first; its VOTE says why
 *   others: vote, though they have promised their leader to wait: it wants this itself
 *
 * If the heir does not lead within an election timeout, the leader goes on as before.
 *
 * Invariants, after those of raft_lease.c
 *  4. TIMEOUT_NOW goes to a log that equals the leader's, so that the heir can win, and when the
 *     leader has applied its own, so that its clients have their answers. One whose state machine
 *     stands still does not wait for that forever: it has more need of an heir than others.
 *  5. A vote at the leader's wish is for the next term only: one that comes late elects nobody. */
#include "raft_internal.h"

/* ---- leader --------------------------------------------------------------------------------- */

uint64_t raft_heir(const struct raft *raft) {
    bool current = raft->role == RAFT_LEADER && raft->transfer.term == raft->term;
    return current ? raft->transfer.heir : 0;
}

enum status raft_on_transfer(struct raft *raft, const struct raft_event *event,
                             struct raft_update *update) {
    (void)update;
    if (raft->role != RAFT_LEADER) return STATUS_NOT_LEADER;
    if (!raft_quorum_peer(&raft->quorum, event->node)) return STATUS_INVALID;
    if (raft_heir(raft) != 0) return STATUS_BUSY;
    raft_tell(raft, RAFT_HANDS_OVER, event->node, 0, 0);
    raft->transfer = (struct raft_transfer){.heir = event->node,
                                            .term = raft->term,
                                            .give_up_ns = raft->now_ns + raft->election_timeout_ns};
    return STATUS_OK;
}

enum status raft_propose_unless_leaving(struct raft *raft, const struct raft_event *event,
                                        struct raft_update *update) {
    return raft_heir(raft) != 0 ? STATUS_NOT_LEADER : raft_on_propose(raft, event, update);
}

/* The heir has all that we have: time to say so. From here on it may win at any moment, whatever
 * others have promised us. */
static void ask_heir(struct raft *raft, struct raft_update *update) {
    raft_give_up_lease(raft);
    raft_post(raft, update, RAFT_MESSAGE_TIMEOUT_NOW, raft->transfer.heir);
    raft->transfer.asked = true;
}

static bool may_ask_heir(const struct raft *raft, const struct progress *heir) {
    uint64_t last = raft_log_last(&raft->log);
    bool stands_still = raft->now_ns + raft->election_timeout_ns / 2 >= raft->transfer.give_up_ns;
    return !raft->transfer.asked && heir->match == last && (raft->applied == last || stands_still);
}

void raft_hand_over(struct raft *raft, struct raft_update *update) {
    struct raft_transfer *transfer = &raft->transfer;
    if (raft_heir(raft) == 0) return;
    const struct progress *heir = raft_quorum_peer(&raft->quorum, transfer->heir);
    if (raft->now_ns >= transfer->give_up_ns) {
        raft_tell(raft, RAFT_STAYS, transfer->heir, 0, 0);
        transfer->heir = 0;
    } else if (may_ask_heir(raft, heir)) {
        ask_heir(raft, update);
    }
}

uint64_t raft_transfer_deadline(const struct raft *raft) {
    return raft_heir(raft) != 0 ? raft->transfer.give_up_ns : UINT64_MAX;
}

/* ---- heir ----------------------------------------------------------------------------------- */

enum status raft_on_timeout_now(struct raft *raft, const struct raft_message *message,
                                struct raft_update *update) {
    if (raft->role != RAFT_FOLLOWER || raft->leader != message->from || raft->install.index != 0)
        return STATUS_OK; /* late, or there is no log to stand on */
    raft_tell(raft, RAFT_IS_ASKED_TO_LEAD, message->from, 0, 0);
    size_t first = update->message_count;
    raft_stand(raft, update);
    for (size_t i = first; i < update->message_count; i++)
        update->messages[i].message.transfer = true;
    return STATUS_OK;
}

/* ---- others --------------------------------------------------------------------------------- */

/* We take the candidate's word for it. One that lies unseats a working leader, as it could by any
 * newer term, and before the leader's lease has ended: reads may then be out of date. Raft trusts
 * its members. */
bool raft_withholds_vote_unless_asked(struct raft *raft, const struct raft_message *message,
                                      struct raft_update *update) {
    return !message->transfer && raft_withholds_vote(raft, message, update);
}
