/* leader_commit.c - one command commits a transaction: look up, validate, stamp, write.
 * The rules are in occ.c. This file calls them, and handles the message and the rare cases.
 *
 * Everything happens under latches on what was read and what is written, held until the batch is
 * applied: between the validation and the commit timestamp taking effect, nothing in these spans
 * moves. */
#include <assert.h>

#include "leader_batch.h"
#include "leader_participant.h"

/* Others may read what it has only read. What it writes is its alone. */
static void latch_keys(struct evaluation *evaluation, const Cairn__TxnCommit *part) {
    struct participant participant = participant_of(evaluation, part, NULL);
    occ_latch(&participant);
}

enum status leader_declare_part(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                struct error *error) {
    if (part->id == NULL || part->commit_id == NULL)
        return error_set(error, STATUS_INVALID, "a commit without an id");
    TRY(leader_check_reads(part->reads, part->n_reads, error));
    for (size_t i = 0; i < part->n_writes; i++) {
        TRY(mvcc_check_key(rpc_slice(part->writes[i]->key), error));
        TRY(mvcc_check_value(rpc_slice(part->writes[i]->value), error));
        if (i > 0 && slice_compare(rpc_slice(part->writes[i - 1]->key),
                                   rpc_slice(part->writes[i]->key)) >= 0)
            return error_set(error, STATUS_INVALID,
                             "writes that repeat a key, or are out of order");
    }
    TRY(leader_check_participant(rpc_slice(part->participant), error));
    evaluation->needs_ticket = true;
    leader_declare_record(evaluation, leader_txn_id(part->commit_id), rpc_slice(part->participant));
    latch_keys(evaluation, part);
    TRY(leader_declare_predicates(evaluation, part, error));
    return leader_fences_declare(evaluation, part, error);
}

enum status leader_commit_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_commit__descriptor, error));
    return leader_declare_part(evaluation, evaluation->decoded, error);
}

/* Keys that must be absent, against their newest versions: the latches keep these the newest. */
static enum status check_absent(struct evaluation *evaluation, const Cairn__TxnCommit *commit,
                                Cairn__TxnCommitReply *reply, struct error *error) {
    struct mvcc_points points;
    mvcc_points_init(&points, &evaluation->reader);
    enum status status = STATUS_OK;
    for (size_t i = 0; i < commit->n_writes && status == STATUS_OK; i++) {
        if (!commit->writes[i]->must_be_absent) continue;
        struct mvcc_version version;
        status =
            mvcc_points_read(&points, rpc_slice(commit->writes[i]->key), HLC_MAX, &version, error);
        if (!version.found) continue;
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_KEY_EXISTS;
        reply->key = commit->writes[i]->key;
        break;
    }
    mvcc_points_deinit(&points);
    return status;
}

/* CONFLICT in the reply, and the key, if something that it read has a newer version by now.
 * Otherwise the reply is left as it is. */
static enum status check_reads(struct evaluation *evaluation, const Cairn__TxnCommit *commit,
                               Cairn__TxnCommitReply *reply, struct error *error) {
    struct participant participant = participant_of(evaluation, commit, error);
    bool is_valid = occ_validate(&participant, commit->read_timestamp);
    TRY(participant.status);
    if (!is_valid) {
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_CONFLICT;
        reply->key = participant.rejection.key;
    }
    return STATUS_OK;
}

enum status leader_validate(struct evaluation *evaluation, const Cairn__TxnCommit *commit,
                            Cairn__TxnCommitReply *reply, struct error *error) {
    if (!leader_fences_hold(evaluation, commit)) {
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_OUTDATED;
        return STATUS_OK;
    }
    bool held;
    TRY(leader_check_claims(evaluation, commit->id, commit->claims, commit->n_claims, &held,
                            error));
    if (!held) {
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_LOCK_LOST;
        return STATUS_OK;
    }
    if (commit->n_reads > 0) TRY(check_reads(evaluation, commit, reply, error));
    if (commit->keeps_newer) TRY(leader_skip_superseded(evaluation, commit, reply, error));
    if (commit->n_predicates > 0) TRY(leader_check_predicates(evaluation, commit, reply, error));
    if (reply->outcome != CAIRN__TXN_OUTCOME__TXN_COMMITTED) return STATUS_OK;
    if (leader_must_yield(evaluation, commit, reply)) return STATUS_OK;
    return leader_check_by_batch(evaluation, commit, check_absent, reply, error);
}

/* The next attempt needs the locks. If there is none, the gateway releases them. */
static bool may_come_again(Cairn__TxnOutcome outcome) {
    return outcome == CAIRN__TXN_OUTCOME__TXN_CROWDED ||
           outcome == CAIRN__TXN_OUTCOME__TXN_ABANDONED ||
           outcome == CAIRN__TXN_OUTCOME__TXN_TOO_OLD ||
           outcome == CAIRN__TXN_OUTCOME__TXN_FORGOTTEN;
}

enum status leader_commit_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnCommit *commit = evaluation->decoded;
    struct participant participant = participant_of(evaluation, commit, error);
    struct outcome outcome = occ_commit(&participant, evaluation->ticket);
    TRY(participant.status);
    assert(outcome.kind != OUTCOME_UNKNOWN && "occ_commit returns a commit or an abort");
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    if (outcome.kind == OUTCOME_COMMIT) {
        reply.commit_timestamp = outcome.timestamp;
        evaluation->makes_room = leader_makes_room(commit);
    } else {
        reply = participant.rejection;
        /* "It exists" is a read: it must not come from a leader that is none any more. */
        evaluation->needs_barrier = reply.outcome == CAIRN__TXN_OUTCOME__TXN_KEY_EXISTS;
    }
    if (!may_come_again(reply.outcome)) evaluation_release(evaluation, leader_txn_id(commit->id));
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}
