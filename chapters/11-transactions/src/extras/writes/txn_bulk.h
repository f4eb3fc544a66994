/* txn_bulk.h - writing and deleting many neighbouring keys. The conventions are those of txn.h. */
#ifndef CAIRN_TXN_BULK_H
#define CAIRN_TXN_BULK_H

#include "txn.h"

/* At commit, writes whose keys share their first `prefix_bytes` form one sorted batch in each range
 * (leader_batch.h). That makes it much cheaper to check that new keys are absent, if no other keys
 * lie between them. Never suspends. */
void txn_use_batches(struct txn *txn, uint32_t prefix_bytes);

/* A commit is cut into pieces by the size of its buffer, which includes a large overhead for each
 * key. After this call it is cut by txn_run_bytes instead, so that about four times as many narrow
 * keys fit into one log entry. Other writers wait longer behind such an entry, so it is for a bulk
 * operation that is the only writer. Needs feature level 10. Never suspends. */
void txn_send_as_one_run(struct txn *txn);
/* The size of the writes in a run (commit_run.h), counting TXN_RUN_KEY_OVERHEAD_BYTES for each key.
 * Never suspends. */
enum { TXN_RUN_KEY_OVERHEAD_BYTES = 16 };
size_t txn_run_bytes(const struct txn *txn);

/* The commit validates [start, end), or one key, as if the transaction had read it at its read
 * timestamp, which it must have. Neither suspends. */
void txn_guard_span(struct txn *txn, struct slice start, struct slice end);
void txn_guard_key(struct txn *txn, struct slice key);
/* The commit skips each write whose key has a version above the read timestamp, which the
 * transaction must have. It must validate no reads. The commit fails with CONFLICT if such versions
 * may have been garbage collected. Needs feature level 9. Never suspends. */
void txn_keep_newer_versions(struct txn *txn);
/* A key that the transaction inserts and then deletes normally gets no version. After this call
 * such a key gets a tombstone, so that transactions that validate the key see a change. Never
 * suspends. */
void txn_write_all_tombstones(struct txn *txn);

/* Sets *empty to whether the scan would return no row. The scan's limit is ignored. */
enum status txn_scan_is_empty(struct txn *txn, struct txn_scan scan, bool *empty,
                              struct error *error) MUST_CHECK;

/* The same for a caller that relies on the answer "empty": the commit then validates the span, at
 * every isolation level. A span that has rows may change freely. The scan's flags are ignored. */
enum status txn_require_empty(struct txn *txn, struct txn_scan scan, bool *empty,
                              struct error *error) MUST_CHECK;

/* Sends MVCC_CLEAR for the part of [start, end) that lies in the range of `start`, and advances
 * `start` past that part. The deletion takes effect at once, whether or not the transaction
 * commits; mvcc_clear.h has the preconditions. *keys is the number of deleted keys that had a
 * value. */
enum status txn_clear_next(struct txn *txn, struct buf *start, struct slice end,
                           hlc_timestamp unused_since, uint64_t *keys,
                           struct error *error) MUST_CHECK;

#endif
