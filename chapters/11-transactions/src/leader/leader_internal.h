/* leader_internal.h - what the leader-side sources of this chapter share. For no one else. */
#ifndef CAIRN_LEADER_INTERNAL_H
#define CAIRN_LEADER_INTERNAL_H

#include "latch.h"
#include "leader_budget.h"
#include "leader_commands.h"
#include "recent_writes.h"
#include "rpc.h"
#include "txn.pb-c.h"

/* From extras/, which no lesson teaches. */
#include "leader_claims.h"
#include "leader_fence.h"
#include "leader_locks.h"
#include "leader_predicate.h"

static inline struct txn_id leader_txn_id(const Cairn__TxnId *id) {
    return (struct txn_id){id->begin, id->random};
}

/* ---- leader_record.c ------------------------------------------------------------------------- */

static inline struct txn_id leader_id_of_part(const Cairn__TxnCommit *part) {
    return leader_part_id(leader_txn_id(part->commit_id), rpc_slice(part->participant));
}
/* INVALID if no part can have this name: it goes into the key of a record. */
enum status leader_check_participant(struct slice participant, struct error *error) MUST_CHECK;
/* Latches what the record of a part depends on: its id, the floor, which must not pass it
 * meanwhile, and the key under which it lies, which must not leave the range. */
void leader_declare_record(struct evaluation *evaluation, struct txn_id commit_id,
                           struct slice participant);

/* `participant`: the first key that the transaction touches in this range; the record lies there.
 * *record is NULL if there is none; else in the arena. */
enum status leader_record_read(struct evaluation *evaluation, struct txn_id commit_id,
                               struct slice participant, Cairn__TxnRecord **record,
                               struct error *error) MUST_CHECK;
/* Into the batch. `timestamp`: of the commit; 0 for a refusal. */
void leader_record_write(struct evaluation *evaluation, struct txn_id commit_id,
                         struct slice participant, Cairn__TxnOutcome outcome,
                         hlc_timestamp timestamp);
/* Fills in the reply, with *decided, if the id has an outcome here already. */
enum status leader_look_up(struct evaluation *evaluation, struct txn_id commit_id,
                           struct slice participant, bool *decided, Cairn__TxnCommitReply *reply,
                           struct error *error) MUST_CHECK;
/* Records go a drawer at a time. This is the first ticket of the drawer that `ticket` falls in. */
hlc_timestamp leader_drawer_start(hlc_timestamp ticket);
/* Ids that began below `now` may be forgotten; until now it was `before`. Some of their records
 * stay for a while. */
void leader_records_forget(struct evaluation *evaluation, hlc_timestamp before, hlc_timestamp now);

/* A transaction that is prepared here, in an arena. */
struct leader_prepared {
    const Cairn__TxnPrepared *head;
    const Cairn__TxnCommit *part;
};
/* Both are NULL if it is not, or decided. */
enum status leader_prepared_read(struct evaluation *evaluation, struct txn_id part_id,
                                 struct leader_prepared *prepared, struct error *error) MUST_CHECK;
/* Returns what leader_prepared_read would find afterwards, in the evaluation's arena. */
const struct leader_prepared *leader_prepared_write(struct evaluation *evaluation,
                                                    const Cairn__TxnCommit *part,
                                                    hlc_timestamp ticket);
/* From the value in the engine; CORRUPT. */
enum status leader_prepared_unpack(struct slice value, struct arena *arena,
                                   struct leader_prepared *prepared,
                                   struct error *error) MUST_CHECK;
/* The size that the value would have without compression. */
size_t leader_prepared_bytes(struct slice value);
/* The head alone, and where the part lies in the value, perhaps compressed. NULL: malformed. */
Cairn__TxnPrepared *leader_prepared_head(struct slice value, struct slice *part,
                                         struct arena *arena) MUST_CHECK;
void leader_prepared_delete(struct evaluation *evaluation, struct txn_id part_id);
/* The engine keys of all that are undecided, from this one on. */
struct span leader_prepared_span(const struct leader_commands *commands, struct txn_id from,
                                 struct arena *arena);

/* ---- leader_floor.c -------------------------------------------------------------------------- */

void leader_declare_floor(struct evaluation *evaluation, enum span_access access);
/* Read from the engine once a term. */
enum status leader_floor(struct evaluation *evaluation, struct leader_floor *floor,
                         struct error *error) MUST_CHECK;

enum status leader_collect_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_collect_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_horizon_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_horizon_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

/* ---- leader_horizon.c ------------------------------------------------------------------------ */

/* Finds out up to where records may be forgotten, and notes it in commands->horizon. */
struct leader_horizon;
struct leader_horizon *leader_horizon_new(struct env *env, struct leader_commands *commands,
                                          struct kv *kv);
void leader_horizon_free(struct leader_horizon *horizon);
/* Tries to bring it up to `goal`; to be repeated now and then until it is there. */
void leader_horizon_ask(struct leader_horizon *horizon, hlc_timestamp goal);

/* ---- leader_validate.c ----------------------------------------------------------------------- */

/* Did one of the spans change in (after, upto]? One that is marked `exists` has changed only if it
 * is missing at `upto`. *key is in the arena. */
enum status leader_spans_changed(struct evaluation *evaluation, Cairn__TxnSpan *const *spans,
                                 size_t count, hlc_timestamp after, hlc_timestamp upto,
                                 bool *changed, struct slice *key, struct error *error) MUST_CHECK;
struct span leader_span_of(const Cairn__TxnSpan *span);
/* What a search on a lane leaves for the loop, in evaluation->rehearsed. */
struct leader_finding {
    bool changed;
    struct slice key;
    const Cairn__TxnCommitReply *absence; /* leader_check_by_batch's answer; NULL: there is none */
};
enum status leader_check_span(const Cairn__TxnSpan *span, struct error *error) MUST_CHECK;
/* The same for each of these; INVALID unless they are in order and share no key. */
enum status leader_check_reads(Cairn__TxnSpan *const *reads, size_t count,
                               struct error *error) MUST_CHECK;

/* ---- leader_commit.c ------------------------------------------------------------------- */

enum status leader_commit_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_commit_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;

/* What a commit and a PREPARE share. declare: */
enum status leader_declare_part(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                struct error *error) MUST_CHECK;
/* COMMITTED in the reply: nothing that it read has changed, and what must be absent is. */
enum status leader_validate(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                            Cairn__TxnCommitReply *reply, struct error *error) MUST_CHECK;

/* ---- leader_write.c -------------------------------------------------------------------------- */

/* All that a part changes, at the timestamp, which becomes the evaluation's stamp: a version for
 * each write, and the fences that rise with it. The recent writes hear of it, unless this is a
 * rehearsal; `refused` is set to take that back. */
void leader_write_all(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                      hlc_timestamp timestamp);
/* It deletes, with a few notes at most, or only reads: a full disk takes it. */
bool leader_makes_room(const Cairn__TxnCommit *part) MUST_CHECK;

/* ---- leader_prepare.c ----------------------------------------------------------------------- */

/* Latches that a PREPARE gives back when it is applied: those of leader_declare_record. */
enum { LEADER_OWN_LATCHES = 3 };

/* What is on record of a participant. *known: it is prepared here, or has an outcome, and the reply
 * says which. `prepared` is as leader_prepared_read leaves it. */
enum status leader_find(struct evaluation *evaluation, struct txn_id commit_id,
                        struct slice participant, struct leader_prepared *prepared, bool *known,
                        Cairn__TxnCommitReply *reply, struct error *error) MUST_CHECK;

enum status leader_prepare_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_prepare_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_decide_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_decide_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_probe_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_probe_evaluate(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_undecided_declare(struct evaluation *evaluation, struct error *error) MUST_CHECK;
enum status leader_undecided_evaluate(struct evaluation *evaluation,
                                      struct error *error) MUST_CHECK;
/* For store_on_lead; arg: the leader_commands. */
enum status leader_restore_latches(void *arg, struct error *error) MUST_CHECK;

/* ---- leader_vote.c, leader_recovery.c: the rules of these commands --------------------------- */

enum status leader_vote(struct evaluation *evaluation, const Cairn__TxnCommit *part, bool crowded,
                        Cairn__TxnCommitReply *reply, struct error *error) MUST_CHECK;
enum status leader_repeat_vote(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                               Cairn__TxnCommitReply *reply, struct error *error) MUST_CHECK;
void leader_carry_out(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                      hlc_timestamp timestamp);
enum status leader_testify(struct evaluation *evaluation, struct txn_id commit_id,
                           struct slice participant, Cairn__TxnCommitReply *reply,
                           struct error *error) MUST_CHECK;
size_t leader_latches_of(const Cairn__TxnCommit *part, struct latch *latches);

/* ---- leader_resolver.c ----------------------------------------------------------------------- */

/* Something is prepared, or will soon be. */
void leader_resolver_wake(struct leader_commands *commands);
/* A new leader has found something prepared: it looks at once. */
void leader_resolver_hurry(struct leader_commands *commands);

/* ---- leader_commands.c ----------------------------------------------------------------------- */

/* Unpacks the payload into evaluation->decoded; INVALID. */
enum status leader_decode(struct evaluation *evaluation, const ProtobufCMessageDescriptor *type,
                          struct error *error) MUST_CHECK;

#endif
