/* raft_promise.c - what must survive a crash before which message may leave (Raft 5.1, Figure 2:
 * "updated on stable storage before responding"; Thesis 10.2.1).
 *
 * A vote promises that no other candidate of the term gets it. An answer to an append promises that
 * the entries are here. Both must hold after a power failure, so such a message is marked
 * after_persist: the shell sends it when what this and all earlier updates persist is durable.
 *
 * What a follower may claim. An answer that says "I have all up to m" lets the leader commit, so it
 * must not leave before m is durable. Two kinds keep to that:
 *   - The answer to an append that put entries into the log claims them all, and waits.
 *   - Any other answer (to a heartbeat, to a duplicate of entries that an earlier update is still
 *     writing) goes at once, so that the leader hears of us without waiting for a disk, and claims
 *     no more than is durable. If the entry there is of an older term, our term may not be durable
 *     itself; then this answer waits like the first kind.
 * A delayed answer may leave after a new leader has cut the log below m. It does no harm: it counts
 * as given when it was formed; had it completed a majority then, a voter of that majority would
 * have refused its vote to a leader that lacks m (Raft 5.4.3). */
#include <assert.h>

#include "raft_internal.h"

/* ---- term and vote -------------------------------------------------------------------------- */

/* Term and vote go into the update. */
static void persist_hard_state(struct raft *raft, struct raft_update *update) {
    struct raft_hard_state *old = &raft->durable.hard_state;
    assert(raft->term >= old->term);
    assert(raft->term > old->term || old->vote == 0 || old->vote == raft->vote); /* one vote */
    *old = (struct raft_hard_state){raft->term, raft->vote};
    update->hard_state = *old;
    update->hard_state_changed = true;
}

/* A vote given, and a question for votes: who asks has voted for itself. A refusal promises
 * nothing, nor does a pre-vote. */
static bool promises_vote(const struct raft_message *message) {
    return message->type == RAFT_MESSAGE_VOTE ||
           (message->type == RAFT_MESSAGE_VOTE_REPLY && !message->reject);
}

void raft_keep_promises(struct raft *raft, struct raft_update *update) {
    const struct raft_hard_state *old = &raft->durable.hard_state;
    if (raft->term != old->term || raft->vote != old->vote) persist_hard_state(raft, update);
    for (size_t i = 0; i < update->message_count; i++)
        if (promises_vote(&update->messages[i].message)) update->messages[i].after_persist = true;
}

static uint64_t nothing(const struct progress *peer) {
    (void)peer;
    return 0;
}

/* Others vote for a candidate only when its own vote is durable. The only voter has asked nobody:
 * after a crash it could lead the same term again, with other entries than its learners have. */
bool raft_may_forget_its_term(const struct raft *raft) {
    return !raft_log_has(&raft->log, raft->durable.index, raft->term) &&
           raft_quorum_reached(&raft->quorum, 1, nothing) == 1;
}

/* ---- entries -------------------------------------------------------------------------------- */

/* A report may name entries that were cut since, and even entries that were cut and then came back
 * from a later leader, of whose second writing it says nothing. The second kind is told by its
 * term: what was cut under the leader of a term is older than that term (term_floor), and each
 * leader ends its log with entries of its own, whose reports are then believed. */
enum status raft_on_persisted(struct raft *raft, const struct raft_event *event,
                              struct raft_update *update) {
    (void)update;
    if (event->term < raft->durable.term_floor) return STATUS_OK;
    if (!raft_log_has(&raft->log, event->index, event->term)) return STATUS_OK;
    if (event->index > raft->durable.index) raft->durable.index = event->index;
    raft_count_copies(raft);
    return STATUS_OK;
}

/* Answers of one turn to one leader that differ only in how much they accept become one. */
static struct raft_message *post_answer(struct raft *raft, const struct raft_message *message,
                                        bool after_persist, struct raft_update *update) {
    for (size_t i = update->message_count, tries = 0; i > 0 && tries < 2; i--, tries++) {
        struct raft_outgoing *earlier = &update->messages[i - 1];
        if (earlier->message.type == RAFT_MESSAGE_APPEND_REPLY && !earlier->message.reject &&
            earlier->message.to == message->from && earlier->message.term == raft->term &&
            earlier->after_persist == after_persist)
            return &earlier->message;
    }
    return after_persist
               ? raft_post_after_persist(raft, update, RAFT_MESSAGE_APPEND_REPLY, message->from)
               : raft_post(raft, update, RAFT_MESSAGE_APPEND_REPLY, message->from);
}

void raft_accept(struct raft *raft, const struct raft_message *message, uint64_t match,
                 struct raft_update *update) {
    bool stored = raft->stored.first <= raft->stored.last;
    bool term_durable = raft_log_has(&raft->log, raft->durable.index, raft->term);
    bool waits = stored || (!term_durable && match > 0);
    if (!waits && match > raft->durable.index) match = raft->durable.index;
    struct raft_message *reply = post_answer(raft, message, waits, update);
    reply->log_index = message->log_index;
    if (match > reply->match_index) reply->match_index = match;
}
