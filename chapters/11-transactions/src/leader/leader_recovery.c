/* leader_recovery.c - what a range owes to a transaction whose gateway, or whose leader, is gone: a
 * final answer to whoever asks, and the latches that its vote has promised.
 *
 * Both come from the range's own data, which Raft has replicated. Nothing here looks at a clock: a
 * timeout says when to ask, never what the answer is. */
#include "leader_participant.h"

/* The answer to a PROBE: what is on record of this participant. If nothing is, a refusal goes on
 * record now, and a PREPARE or a commit that comes later finds it there. */
enum status leader_testify(struct evaluation *evaluation, struct txn_id commit_id,
                           struct slice participant, Cairn__TxnCommitReply *reply,
                           struct error *error) {
    struct leader_prepared prepared;
    bool known;
    TRY(leader_find(evaluation, commit_id, participant, &prepared, &known, reply, error));
    if (known && !participant_has_vote(reply)) return STATUS_OK;
    struct participant asked = participant_named(evaluation, commit_id, participant);
    struct vote logged = {VOTE_MISSING, 0};
    if (known) logged = participant_recall_vote(&asked, reply);
    participant_send_vote(&asked, two_phase_on_probe(&asked, logged), reply);
    return STATUS_OK;
}

/* The latches that a prepared part had on its keys, for a new leader. There is room for one for
 * each read and each write. Returns how many there are. */
size_t leader_latches_of(const Cairn__TxnCommit *part, struct latch *latches) {
    size_t count = 0;
    for (size_t i = 0; i < part->n_reads; i++)
        latches[count++] =
            (struct latch){.span = leader_span_of(part->reads[i]), .access = SPAN_READ};
    for (size_t i = 0; i < part->n_writes; i++) {
        const Cairn__TxnWrite *write = part->writes[i];
        latches[count++] =
            (struct latch){.span = span_point(STORE_SPACE_DATA, rpc_slice(write->key)),
                           .access = write->skip ? SPAN_READ : SPAN_WRITE};
    }
    return count;
}
