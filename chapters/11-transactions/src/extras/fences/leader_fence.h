/* leader_fence.h - checks and raises the schema fences of a commit, at the leader
 * (mvcc_fence.h). */
#ifndef CAIRN_LEADER_FENCE_H
#define CAIRN_LEADER_FENCE_H

#include "latch.h"
#include "leader_commands.h"
#include "txn.pb-c.h"

/* Declares read latches for the fences that the commit relies on, and write latches for those that
 * it raises. INVALID: a fence is malformed or raised twice. TOO_LARGE: there are too many fences,
 * or a prefix is too long. */
enum status leader_fences_declare(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                                  struct error *error) MUST_CHECK;
/* The latches that leader_fences_declare declares. leader_fence_latches fills in an array of
 * leader_fence_latch_count entries, whose keys it allocates in the arena. */
size_t leader_fence_latch_count(const Cairn__TxnCommit *part);
void leader_fence_latches(const struct leader_commands *commands, const Cairn__TxnCommit *part,
                          struct arena *arena, struct latch *latches);
/* Whether none of the fences that the commit relies on has been raised since the transaction last
 * checked it. */
bool leader_fences_hold(const struct evaluation *evaluation, const Cairn__TxnCommit *part);
/* Writes the fences that the commit raises, at `timestamp`, and deletes some old ones. */
void leader_fences_raise(struct evaluation *evaluation, const Cairn__TxnCommit *part,
                         hlc_timestamp timestamp);

#endif
