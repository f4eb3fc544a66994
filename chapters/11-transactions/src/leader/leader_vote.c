/* leader_vote.c - what a range does in the two phases of a commit over several: it votes, and later
 * it does what all votes together have decided. The rules are in two_phase.c, and the commands
 * around them in leader_prepare.c.
 *
 * A vote is a promise. Others act on it without asking again, so it goes into the range's log
 * before anybody hears it, and it never changes: a copy of the PREPARE may still be on its way, and
 * whoever was told "no" must not see that one succeed. */
#include "leader_participant.h"

static enum status answer_prepare(struct participant *participant, struct vote logged, bool crowded,
                                  Cairn__TxnCommitReply *reply) {
    hlc_timestamp now = participant->evaluation->ticket;
    struct vote vote = two_phase_answer_prepare(participant, logged, crowded, now);
    TRY(participant->status);
    participant_send_vote(participant, vote, reply);
    return STATUS_OK;
}

/* The first answer to a PREPARE. `crowded`: it would have had to wait for an older transaction, and
 * has no latches on its keys. The reply says COMMITTED at first. */
enum status leader_vote(struct evaluation *evaluation, const Cairn__TxnCommit *part, bool crowded,
                        Cairn__TxnCommitReply *reply, struct error *error) {
    struct participant participant = participant_of(evaluation, part, error);
    if (crowded) participant.rejection.outcome = CAIRN__TXN_OUTCOME__TXN_CROWDED;
    participant.has_reason = crowded;
    return answer_prepare(&participant, (struct vote){VOTE_MISSING, 0}, crowded, reply);
}

/* The answer to a duplicate. The reply holds what leader_find has found. */
enum status leader_repeat_vote(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                               Cairn__TxnCommitReply *reply, struct error *error) {
    if (!participant_has_vote(reply)) return STATUS_OK;
    struct participant participant = participant_of(evaluation, part, error);
    struct vote logged = participant_recall_vote(&participant, reply);
    return answer_prepare(&participant, logged, evaluation->crowded, reply);
}

/* A prepared part has been decided: committed at `timestamp`, or aborted if that is 0. */
void leader_carry_out(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                      hlc_timestamp timestamp) {
    struct participant participant = participant_of(evaluation, part, NULL);
    participant.logged = VOTE_YES;
    struct outcome outcome = {timestamp != 0 ? OUTCOME_COMMIT : OUTCOME_ABORT, timestamp};
    two_phase_on_decide(&participant, outcome);
}
