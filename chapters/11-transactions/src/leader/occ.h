/* occ.h - optimistic concurrency control: the rules of a commit in one range, and the actions from
 * which they are made (Kung and Robinson, "On Optimistic Methods for Concurrency Control", 1981).
 *
 * The rules (occ.c, occ_conflict.c) know nothing of messages, IDs or the engine. leader_commit.c
 * deals with those, and leader_participant.c implements the actions. No call suspends.
 *
 * Invariants
 *  1. From validation until it is applied, a commit holds latches on all keys that it reads or
 *     writes.
 *  2. A transaction commits only if nothing that it read has a version newer than its snapshot.
 *  3. Its writes appear atomically at one timestamp, which is obtained under those latches.
 *  4. A commit takes effect once, however often the request arrives. */
#ifndef CAIRN_OCC_H
#define CAIRN_OCC_H

#include "hlc.h"
#include "recent_writes.h"
#include "span.h"

enum key_set { READ_SET, WRITE_SET };

struct outcome {
    enum { OUTCOME_UNKNOWN, OUTCOME_COMMIT, OUTCOME_ABORT } kind;
    hlc_timestamp timestamp; /* of a commit */
};

/* ---- what a participant can do --------------------------------------------------------------- */

/* One range, in one transaction. What it logs and writes for one message is replicated atomically,
 * before the reply leaves. If the engine cannot be read, an action gives the answer that prevents a
 * commit, and the caller of the rule returns the error in place of the rule's result. */
struct participant;

/* Requests latches on all keys of the set, including every key in a scanned interval. */
void participant_latch(struct participant *participant, enum key_set keys, enum span_access access);
/* Whether a key of the set has a version that is newer than the timestamp. Runs occ_find_conflict
 * on the recent writes, and searches the engine if those do not suffice. */
bool participant_changed_since(struct participant *participant, enum key_set keys,
                               hlc_timestamp timestamp);
/* Runs occ_validate, and checks the other conditions of a commit, such as unique keys. */
bool participant_can_commit(struct participant *participant);
/* The transaction's writes in this range become versions at this timestamp. */
void participant_write(struct participant *participant, hlc_timestamp timestamp);
/* Stores the outcome in the transaction record, which replaces a yes vote (two_phase.h). An abort
 * without such a vote needs no record, and gets none. */
void participant_log_outcome(struct participant *participant, struct outcome outcome);
/* What the transaction record says; OUTCOME_UNKNOWN if there is none. */
struct outcome participant_find_outcome(struct participant *participant);

/* ---- the rules ------------------------------------------------------------------------------- */

void occ_latch(struct participant *participant);
struct outcome occ_commit(struct participant *participant, hlc_timestamp now);
bool occ_find_conflict(struct write_history *history, const struct span *reads, size_t count,
                       hlc_timestamp snapshot, struct slice *key);
bool occ_validate(struct participant *participant, hlc_timestamp snapshot);

#endif
