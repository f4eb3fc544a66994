/* leader_batch.h - the sorted batches of a bulk commit (txn_use_batches).
 *
 * A batch is a run of writes whose keys share a prefix, such as the entries of one index. If one
 * seek finds no key from its first to its last, all its keys are absent. Otherwise each is checked,
 * so batches change the cost of a commit and never its result. */
#ifndef CAIRN_LEADER_BATCH_H
#define CAIRN_LEADER_BATCH_H

#include "store.h"
#include "txn.pb-c.h"

typedef enum status leader_key_checker(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                       Cairn__TxnCommitReply *reply, struct error *error);
/* Calls `check_absent` for each batch that a seek cannot prove absent. For an ordinary commit, that
 * is one call with all its keys. Stops at the first batch that changes the outcome in the reply.
 * WOULD_BLOCK: the read must be repeated on a worker thread. IO or CORRUPT: the engine cannot be
 * read. */
enum status leader_check_by_batch(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                  leader_key_checker *check_absent, Cairn__TxnCommitReply *reply,
                                  struct error *error) MUST_CHECK;

/* For a commit with `keeps_newer`: sets `skip` in each write whose key has a version above the read
 * timestamp. Sets the outcome to CONFLICT if garbage collection may have removed such a version.
 * INVALID if the commit has reads. Other statuses are as above. */
enum status leader_skip_superseded(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                   Cairn__TxnCommitReply *reply, struct error *error) MUST_CHECK;

#endif
