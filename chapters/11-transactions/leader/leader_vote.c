/* leader_vote.c - what a range does in the two phases of a commit over several: it votes, and later
 * it does what all votes together have decided. The commands around them are in leader_prepare.c.
 *
 * A vote is a promise. Others act on it without asking again, so it goes into the range's log
 * before anybody hears it, and it never changes: a copy of the PREPARE may still be on its way, and
 * whoever was told "no" must not see that one succeed. */
#include "leader_internal.h"

/* The first answer to a PREPARE. `crowded`: it would have had to wait for an older transaction, and
 * has no latches on its keys. The reply says COMMITTED at first. */
enum status leader_vote(struct evaluation *evaluation, const Cairn__TxnCommit *part, bool crowded,
                        Cairn__TxnCommitReply *reply, struct error *error) {
    if (crowded)
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_CROWDED;
    else
        TRY(leader_validate(evaluation, part, reply, error));
    if (reply->outcome != CAIRN__TXN_OUTCOME__TXN_COMMITTED) {
        leader_record_write(evaluation, leader_txn_id(part->commit_id),
                            rpc_slice(part->participant), reply->outcome, 0);
        return STATUS_OK;
    }
    const struct leader_prepared *kept =
        leader_prepared_write(evaluation, part, evaluation->ticket);
    evaluation_stamps(evaluation, evaluation->ticket);
    evaluation_hold(evaluation, leader_id_of_part(part), LEADER_OWN_LATCHES, kept);
    reply->outcome = CAIRN__TXN_OUTCOME__TXN_PREPARED;
    reply->commit_timestamp = evaluation->ticket;
    return STATUS_OK;
}

/* A part that is prepared here has been decided: committed at `timestamp`, or aborted if that is 0.
 * The record goes in before the prepared part goes out, so that a PROBE finds one or the other. */
void leader_carry_out(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                      hlc_timestamp timestamp) {
    bool commits = timestamp != 0;
    if (commits) leader_write_all(evaluation, part, timestamp);
    leader_record_write(
        evaluation, leader_txn_id(part->commit_id), rpc_slice(part->participant),
        commits ? CAIRN__TXN_OUTCOME__TXN_COMMITTED : CAIRN__TXN_OUTCOME__TXN_ABANDONED, timestamp);
    leader_prepared_delete(evaluation, leader_id_of_part(part));
    evaluation_let_go(evaluation, leader_id_of_part(part));
}
