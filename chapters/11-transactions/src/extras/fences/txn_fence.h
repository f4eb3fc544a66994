/* txn_fence.h - schema fences, which detect that a cached table descriptor is stale. The
 * conventions are those of txn.h. */
#ifndef CAIRN_TXN_FENCE_H
#define CAIRN_TXN_FENCE_H

#include "buf.h"
#include "hlc.h"
#include "status.h"

struct txn;

/* A descriptor defines how the keys under a prefix are interpreted. A schema change raises a fence
 * on that prefix (mvcc_fence.h), which fails the transactions that still use the old descriptor. A
 * fence is identified by its prefix. */

/* Like txn_get, but the commit does not validate the read. Use it to read a descriptor whose
 * changes a fence will detect. */
enum status txn_peek(struct txn *txn, struct slice key, struct buf *value,
                     struct error *error) MUST_CHECK;
/* Declares that the caller's descriptor for this prefix was current at timestamp `since`. The
 * transaction fails with CONFLICT if the fence is raised after `since` and before the transaction
 * reads those keys, or before it commits reads or writes of them. Of several calls, the latest
 * `since` counts. Copies the prefix. Never suspends. */
void txn_expect_fence(struct txn *txn, struct slice prefix, hlc_timestamp since);
/* Like txn_expect_fence, for a caller that may see several versions of the descriptor. The
 * transaction switches to a newer version if it has no write and no validated read under the
 * prefix, or between statements if a fence may spare those. An older version always replaces the
 * expected one, together with its `since`. */
void txn_expect_version(struct txn *txn, struct slice prefix, uint64_t version,
                        hlc_timestamp since);
/* The latest timestamp at which the prefix's descriptor is known to be current; 0 if no fence is
 * expected there. Never suspends. */
hlc_timestamp txn_fence_since(const struct txn *txn, struct slice prefix);
/* Like txn_fence_since, but 0 if the transaction uses another version of the descriptor. */
hlc_timestamp txn_version_since(const struct txn *txn, struct slice prefix, uint64_t version);
/* Checks the expected fences that no read has checked yet. Unless `written` is set, skips prefixes
 * with buffered writes, which the commit checks. OK: the descriptors are current at the read
 * timestamp. CONFLICT: one has changed. */
enum status txn_check_fences(struct txn *txn, bool written, struct error *error) MUST_CHECK;
/* Whether a fence caused the transaction's CONFLICT. If so, reload the descriptors before
 * retrying. */
bool txn_is_outdated(const struct txn *txn);
/* Makes the commit raise the fence of this prefix, in every range that holds such keys. Call it
 * when the transaction changes their descriptor. Copies the prefix. Never suspends. */
void txn_raise_fence(struct txn *txn, struct slice prefix);
/* The same, but the fence spares READ COMMITTED transactions whose descriptor was current at or
 * after `spares_since`: they keep what they have written, and their next statement must use the new
 * descriptor. A spared write never replaces a version that is newer than the fence. Of several
 * calls, the one that spares fewest counts; 0 spares none. txn_rollback_to undoes both calls. */
enum { TXN_SPARES_ALL = 1 };
void txn_raise_sparing_fence(struct txn *txn, struct slice prefix, hlc_timestamp spares_since);
/* Whether the commit will raise a fence on this prefix that spares nobody. Never suspends. */
bool txn_fence_fails_writers(const struct txn *txn, struct slice prefix);
/* While set, reads pass the fences that spare the transaction, as its commit does. For checks at
 * the commit, which cannot be repeated. The caller must write nothing meanwhile. */
void txn_let_reads_pass(struct txn *txn, bool pass);
/* Resumes a transaction that a fence has failed before its commit. This exception to invariant 1 of
 * txn.h applies at TXN_READ_COMMITTED with lock modes, where the transaction keeps its locks. The
 * caller undoes the running statement. Returns false if the transaction cannot continue. Never
 * suspends. */
bool txn_resume_outdated(struct txn *txn);

#endif
