/* leader_participant.c - what a participant does on behalf of occ.c and two_phase.c, as latches,
 * reads and writes of an evaluation. */
#include "leader_participant.h"

#include <assert.h>

#include "latch_list.h"

struct participant participant_named(struct evaluation *evaluation, struct txn_id commit_id,
                                     struct slice name) {
    struct participant participant = {.evaluation = evaluation,
                                      .commit_id = commit_id,
                                      .name = name,
                                      .rejection = CAIRN__TXN_COMMIT_REPLY__INIT};
    participant.rejection.outcome = CAIRN__TXN_OUTCOME__TXN_ABANDONED;
    return participant;
}

struct participant participant_of(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                  struct error *error) {
    struct participant participant =
        participant_named(evaluation, leader_txn_id(part->commit_id), rpc_slice(part->participant));
    participant.part = part;
    participant.error = error;
    return participant;
}

/* ---- latches --------------------------------------------------------------------------------- */

/* A write with `skip` set writes nothing, but relies on its key being absent. So it is a read. */
void participant_latch(struct participant *participant, enum key_set keys,
                       enum span_access access) {
    const Cairn__TxnCommit *part = participant->part;
    if (keys == READ_SET) {
        for (size_t i = 0; i < part->n_reads; i++)
            declaration_add(participant->evaluation, leader_span_of(part->reads[i]), access);
        declaration_fold(participant->evaluation, part->n_reads);
        return;
    }
    struct slice *list = ARENA_ARRAY(participant->evaluation->arena, struct slice, part->n_writes);
    size_t written = 0, skipped = 0;
    for (size_t i = 0; i < part->n_writes; i++)
        if (!part->writes[i]->skip) list[written++] = rpc_slice(part->writes[i]->key);
    for (size_t i = 0; written + skipped < part->n_writes; i++)
        if (part->writes[i]->skip) list[written + skipped++] = rpc_slice(part->writes[i]->key);
    declaration_add_keys(participant->evaluation, STORE_SPACE_DATA, list, written, access);
    declaration_add_keys(participant->evaluation, STORE_SPACE_DATA, list + written, skipped,
                         SPAN_READ);
}

void participant_keep_latches(struct participant *participant) {
    assert(participant->part != NULL && "a PROBE has no latches to keep");
    participant->keeps_latches = participant->logged != VOTE_YES; /* else they are kept already */
}

void participant_release_latches(struct participant *participant) {
    participant->keeps_latches = false;
    if (participant->logged == VOTE_YES)
        evaluation_let_go(participant->evaluation,
                          leader_part_id(participant->commit_id, participant->name));
}

/* ---- validation ------------------------------------------------------------------------------ */

static Cairn__TxnSpan **written_spans(const Cairn__TxnCommit *part, struct arena *arena) {
    Cairn__TxnSpan **spans = ARENA_ARRAY(arena, Cairn__TxnSpan *, part->n_writes);
    for (size_t i = 0; i < part->n_writes; i++) {
        spans[i] = ARENA_NEW(arena, Cairn__TxnSpan);
        cairn__txn_span__init(spans[i]);
        spans[i]->point = true;
        spans[i]->start = part->writes[i]->key;
    }
    return spans;
}

bool participant_changed_since(struct participant *participant, enum key_set keys,
                               hlc_timestamp timestamp) {
    if (participant->status != STATUS_OK) return true;
    struct evaluation *evaluation = participant->evaluation;
    const Cairn__TxnCommit *part = participant->part;
    Cairn__TxnSpan **spans =
        keys == READ_SET ? part->reads : written_spans(part, evaluation->arena);
    size_t count = keys == READ_SET ? part->n_reads : part->n_writes;
    bool changed = false;
    struct slice key;
    participant->status = leader_spans_changed(evaluation, spans, count, timestamp, HLC_MAX,
                                               &changed, &key, participant->error);
    if (changed) participant->rejection.key = rpc_bytes(key);
    return changed || participant->status != STATUS_OK;
}

bool participant_can_commit(struct participant *participant) {
    if (participant->status != STATUS_OK) return false;
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    participant->status =
        leader_validate(participant->evaluation, participant->part, &reply, participant->error);
    if (reply.outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED) return participant->status == STATUS_OK;
    if (!participant->has_reason) participant->rejection = reply;
    return false;
}

/* ---- versions and records -------------------------------------------------------------------- */

void participant_write(struct participant *participant, hlc_timestamp timestamp) {
    assert(timestamp != 0 && "only a commit writes, and it has a timestamp");
    leader_write_all(participant->evaluation, participant->part, timestamp);
}

static void write_record(const struct participant *participant, Cairn__TxnOutcome outcome,
                         hlc_timestamp timestamp) {
    leader_record_write(participant->evaluation, participant->commit_id, participant->name, outcome,
                        timestamp);
}

/* The record goes in before the prepared part goes out, so that a PROBE finds one or the other. */
void participant_log_outcome(struct participant *participant, struct outcome outcome) {
    bool is_prepared = participant->logged == VOTE_YES;
    if (outcome.kind == OUTCOME_COMMIT)
        write_record(participant, CAIRN__TXN_OUTCOME__TXN_COMMITTED, outcome.timestamp);
    else if (is_prepared)
        write_record(participant, CAIRN__TXN_OUTCOME__TXN_ABANDONED, 0);
    if (is_prepared)
        leader_prepared_delete(participant->evaluation, leader_id_of_part(participant->part));
}

/* An ID that is too old to have a record counts as aborted; the rejection tells the gateway why. */
struct outcome participant_find_outcome(struct participant *participant) {
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    bool is_decided = false;
    if (participant->status == STATUS_OK)
        participant->status =
            leader_look_up(participant->evaluation, participant->commit_id, participant->name,
                           &is_decided, &reply, participant->error);
    if (participant->status != STATUS_OK) return (struct outcome){OUTCOME_ABORT, 0};
    if (!is_decided) return (struct outcome){OUTCOME_UNKNOWN, 0};
    if (reply.outcome == CAIRN__TXN_OUTCOME__TXN_COMMITTED)
        return (struct outcome){OUTCOME_COMMIT, reply.commit_timestamp};
    participant->rejection = reply;
    return (struct outcome){OUTCOME_ABORT, 0};
}

/* ---- votes ----------------------------------------------------------------------------------- */

bool participant_has_vote(const Cairn__TxnCommitReply *record) {
    return record->outcome != CAIRN__TXN_OUTCOME__TXN_COMMITTED &&
           record->outcome != CAIRN__TXN_OUTCOME__TXN_FORGOTTEN;
}

struct vote participant_recall_vote(struct participant *participant,
                                    const Cairn__TxnCommitReply *record) {
    assert(participant_has_vote(record));
    if (record->outcome == CAIRN__TXN_OUTCOME__TXN_PREPARED) {
        participant->logged = VOTE_YES;
        return (struct vote){VOTE_YES, record->commit_timestamp};
    }
    participant->logged = VOTE_NO;
    participant->rejection = *record;
    participant->has_reason = true;
    return (struct vote){VOTE_NO, 0};
}

void participant_log_vote(struct participant *participant, struct vote vote) {
    if (vote.kind == participant->logged || participant->status != STATUS_OK) return;
    if (vote.kind != VOTE_YES) {
        write_record(participant, participant->rejection.outcome, 0);
        return;
    }
    assert(participant->part != NULL && "only a PREPARE can get a new yes vote");
    participant->prepared =
        leader_prepared_write(participant->evaluation, participant->part, vote.timestamp);
    /* Replicas learn from an entry's stamp which timestamps are in use. */
    evaluation_stamps(participant->evaluation, vote.timestamp);
}

void participant_send_vote(const struct participant *participant, struct vote vote,
                           Cairn__TxnCommitReply *reply) {
    assert(vote.kind != VOTE_MISSING && "a participant answers yes or no");
    if (participant->keeps_latches)
        evaluation_hold(participant->evaluation, leader_id_of_part(participant->part),
                        LEADER_OWN_LATCHES, participant->prepared);
    if (vote.kind == VOTE_YES) {
        reply->outcome = CAIRN__TXN_OUTCOME__TXN_PREPARED;
        reply->commit_timestamp = vote.timestamp;
    } else {
        *reply = participant->rejection;
    }
}
