/* leader_commit.c - one command commits a transaction: look up, validate, stamp, write.
 *
 * Everything happens under latches on what was read and what is written, held until the batch is
 * applied: between the validation and the commit timestamp taking effect, nothing in these spans
 * moves. */
#include "leader_internal.h"

/* A commit of more keys makes the ring forget instead of flooding it. */
enum { MAX_REMEMBERED_KEYS = 1024 };
/* DROP TABLE, too, writes a few notes beside what it deletes. */
enum { MAX_NOTES_BYTES = 4096 };

enum status leader_declare_part(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                struct error *error) {
    if (part->id == NULL || part->commit_id == NULL)
        return error_set(error, STATUS_INVALID, "a commit without an id");
    evaluation->needs_ticket = true;
    leader_declare_record(evaluation, leader_txn_id(part->commit_id), rpc_slice(part->participant));
    for (size_t i = 0; i < part->n_reads; i++) {
        TRY(leader_check_span(part->reads[i], error));
        declaration_add(evaluation, leader_span_of(part->reads[i]), SPAN_READ);
    }
    for (size_t i = 0; i < part->n_writes; i++) {
        const Cairn__TxnWrite *write = part->writes[i];
        TRY(mvcc_check_key(rpc_slice(write->key), error));
        TRY(mvcc_check_value(rpc_slice(write->value), error));
        declaration_add(evaluation, span_point(STORE_SPACE_DATA, rpc_slice(write->key)),
                        write->skip ? SPAN_READ : SPAN_WRITE);
    }
    return leader_fences_declare(evaluation, part, error);
}

enum status leader_commit_declare(struct evaluation *evaluation, struct error *error) {
    TRY(leader_decode(evaluation, &cairn__txn_commit__descriptor, error));
    return leader_declare_part(evaluation, evaluation->decoded, error);
}

/* A PROBE that came first, or the floor, may have decided already. */
enum status leader_look_up(struct evaluation *evaluation, struct txn_id commit_id,
                           struct slice participant, bool *decided, Cairn__TxnCommitReply *reply,
                           struct error *error) {
    struct leader_commands *commands = evaluation->command->context;
    if (commit_id.begin >= evaluation->ticket)
        return error_set(error, STATUS_INVALID, "a commit from the future");
    struct leader_floor floor;
    Cairn__TxnRecord *record;
    TRY(leader_floor(evaluation, &floor, error));
    TRY(leader_record_read(evaluation, commit_id, participant, &record, error));
    *decided = true;
    if (record != NULL) {
        reply->outcome = record->outcome;
        reply->commit_timestamp = record->commit_timestamp;
        if (!evaluation->rehearsal) counter_add(commands->recognised, 1);
    } else if (commit_id.begin < floor.refused) {
        reply->outcome = commit_id.begin < floor.forgotten ? CAIRN__TXN_OUTCOME__TXN_FORGOTTEN
                                                           : CAIRN__TXN_OUTCOME__TXN_TOO_OLD;
        reply->commit_timestamp = evaluation->ticket; /* so that the gateway knows a newer one */
    } else {
        *decided = false;
    }
    return STATUS_OK;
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

enum status leader_validate(struct evaluation *evaluation, const Cairn__TxnCommit *commit,
                            Cairn__TxnCommitReply *reply, struct error *error) {
    bool changed;
    struct slice key;
    if (!leader_fences_hold(evaluation, commit)) {
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_OUTDATED;
        return STATUS_OK;
    }
    TRY(leader_spans_changed(evaluation, commit->reads, commit->n_reads, commit->read_timestamp,
                             HLC_MAX, &changed, &key, error));
    if (changed) {
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_CONFLICT;
        reply->key = rpc_bytes(key);
        return STATUS_OK;
    }
    return check_absent(evaluation, commit, reply, error);
}

bool leader_makes_room(const Cairn__TxnCommit *commit) {
    size_t deletions = 0, bytes = 0;
    for (size_t i = 0; i < commit->n_writes; i++) {
        if (commit->writes[i]->deleted)
            deletions++;
        else
            bytes += commit->writes[i]->key.len + commit->writes[i]->value.len;
    }
    return (deletions > 0 || commit->n_writes == 0) && bytes <= MAX_NOTES_BYTES;
}

static void take_back(struct evaluation *evaluation) {
    const struct leader_commands *commands = evaluation->command->context;
    recent_writes_retract(commands->recent, evaluation->term, evaluation_stamp(evaluation));
}

void leader_write_all(struct evaluation *evaluation, const Cairn__TxnCommit *commit,
                      hlc_timestamp timestamp) {
    struct leader_commands *commands = evaluation->command->context;
    bool remember = !evaluation->rehearsal;
    evaluation_stamps(evaluation, timestamp);
    leader_fences_raise(evaluation, commit, timestamp);
    if (remember)
        recent_writes_enter_term(commands->recent, evaluation->term, evaluation->applied_timestamp);
    if (remember) evaluation->refused = take_back;
    if (remember && commit->n_writes > MAX_REMEMBERED_KEYS)
        recent_writes_forget(commands->recent, timestamp);
    for (size_t i = 0; i < commit->n_writes; i++) {
        const Cairn__TxnWrite *write = commit->writes[i];
        struct slice key = rpc_slice(write->key);
        if (write->skip) continue;
        if (write->deleted)
            mvcc_write_delete(evaluation->batch, key, timestamp);
        else
            mvcc_write_put(evaluation->batch, key, timestamp, rpc_slice(write->value));
        if (remember && commit->n_writes <= MAX_REMEMBERED_KEYS)
            recent_writes_add(commands->recent, key, timestamp);
    }
}

void leader_count_outcome(struct evaluation *evaluation, Cairn__TxnOutcome outcome) {
    struct leader_commands *commands = evaluation->command->context;
    if (evaluation->rehearsal) return;
    if (outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED) counter_add(commands->committed, 1);
    if (outcome == CAIRN__TXN_OUTCOME__TXN_CONFLICT) counter_add(commands->conflicts, 1);
    if (outcome == CAIRN__TXN_OUTCOME__TXN_KEY_EXISTS) counter_add(commands->exists, 1);
}

/* Validated: the batch holds the writes and the record, for who does not hear the answer and asks.
 * A refusal leaves no trace: nobody sends the same commit again. */
static void decide(struct evaluation *evaluation, const Cairn__TxnCommit *commit,
                   struct slice participant, Cairn__TxnCommitReply *reply) {
    if (reply->outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED) {
        reply->commit_timestamp = evaluation->ticket;
        leader_write_all(evaluation, commit, reply->commit_timestamp);
        evaluation->makes_room = leader_makes_room(commit);
        Cairn__TxnRecord record = CAIRN__TXN_RECORD__INIT;
        record.outcome = reply->outcome;
        record.commit_timestamp = reply->commit_timestamp;
        leader_record_write(evaluation, leader_txn_id(commit->commit_id), participant, &record);
    } else {
        /* "It exists" is a read: it must not come from a leader that is none any more. */
        evaluation->needs_barrier = reply->outcome == CAIRN__TXN_OUTCOME__TXN_KEY_EXISTS;
    }
    leader_count_outcome(evaluation, reply->outcome);
}

enum status leader_commit_evaluate(struct evaluation *evaluation, struct error *error) {
    const Cairn__TxnCommit *commit = evaluation->decoded;
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    evaluation_release(evaluation, leader_txn_id(commit->id));
    struct slice participant = rpc_slice(commit->participant);
    bool decided;
    TRY(leader_look_up(evaluation, leader_txn_id(commit->commit_id), participant, &decided, &reply,
                       error));
    if (!decided) {
        TRY(leader_validate(evaluation, commit, &reply, error));
        decide(evaluation, commit, participant, &reply);
    }
    rpc_pack(evaluation->reply, &reply.base);
    return STATUS_OK;
}
