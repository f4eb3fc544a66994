/* leader_batch.h - the sorted batches of a bulk commit (txn_use_batches).
 *
 * A batch is a run of writes whose keys share a prefix, such as the entries of one index. The
 * leader treats the span from its first key to its last as a unit: it takes one latch, and one seek
 * proves that all keys are absent. Where either shortcut does not apply, the caller falls back to
 * single keys, so batches change the cost of a commit and never its result. */
#ifndef CAIRN_LEADER_BATCH_H
#define CAIRN_LEADER_BATCH_H

#include "store.h"
#include "txn.pb-c.h"

/* Sets *batch to a copy of `part` that has no reads, and only the writes of the batch at *position.
 * Advances *position, which starts at 0. False at the end. An ordinary commit is a single batch, to
 * which no shortcut applies. */
bool leader_batch_next(const Cairn__TxnCommit *part, size_t *position, Cairn__TxnCommit *batch);
/* Declares one latch for the batch. False, and no latch, if the batch is small or other commands
 * are writing between its keys: they would all have to wait for it. */
bool leader_batch_latch(struct evaluation *evaluation, const Cairn__TxnCommit *batch);
/* Sets *absent if it can show, with at most one seek, that none of the batch's must_be_absent keys
 * exists. If *absent is false, the caller checks each key. WOULD_BLOCK: the read must be repeated
 * on a worker thread. IO or CORRUPT: the engine cannot be read. */
enum status leader_batch_is_absent(struct evaluation *evaluation, const Cairn__TxnCommit *batch,
                                   bool *absent, struct error *error) MUST_CHECK;

/* These two apply the shortcuts to every batch of a commit, and call the given function for the
 * keys that no shortcut covers. For an ordinary commit, that is one call with all its keys. */
typedef void leader_key_latcher(struct evaluation *evaluation, const Cairn__TxnCommit *part);
void leader_latch_by_batch(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                           leader_key_latcher *latch_keys);
typedef enum status leader_key_checker(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                       Cairn__TxnCommitReply *reply, struct error *error);
/* Stops at the first batch that changes the outcome in the reply. */
enum status leader_check_by_batch(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                  leader_key_checker *check_absent, Cairn__TxnCommitReply *reply,
                                  struct error *error) MUST_CHECK;

#endif
