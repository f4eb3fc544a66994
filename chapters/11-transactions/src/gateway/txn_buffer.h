/* txn_buffer.h - control of a transaction's write buffer, for bulk loads.
 *
 * A load lets the buffer exceed its limit by one batch, then moves the writes to keys that the
 * transaction owns (txn_own) and discards them here. */
#ifndef CAIRN_TXN_BUFFER_H
#define CAIRN_TXN_BUFFER_H

#include "txn.h"

/* The size of the buffered writes, including a fixed overhead per key. Never suspends. */
size_t txn_buffer_bytes(const struct txn *txn);

/* True if `txn` has writes, and all their keys are above those that `earlier` has written.
 * `earlier` may be committing. Never suspends. */
bool txn_buffer_follows(const struct txn *txn, const struct txn *earlier);

/* Calls `visit` for each key in [start, end) that was written since the savepoint, in key order,
 * until it fails. The value of a deletion is empty. `visit` must not suspend or write. */
typedef enum status txn_write_visitor(void *arg, struct slice key, struct slice value);
enum status txn_buffer_visit(const struct txn *txn, struct slice start, struct slice end,
                             txn_savepoint_id savepoint, txn_write_visitor *visit,
                             void *arg) MUST_CHECK;

/* txn_commit yields many times while it cuts a large buffer into parts. It calls `sending`, which
 * must not suspend, when an attempt is past that and sends its first request. A commit that fails
 * early, or has no writes, never calls it. Never suspends. */
void txn_buffer_on_sending(struct txn *txn, void (*sending)(void *arg), void *arg);

/* Replaces the limit, initially TXN_MAX_BUFFERED_BYTES, and returns the old one. Never suspends. */
size_t txn_buffer_set_limit(struct txn *txn, size_t limit_bytes);

/* TOO_LARGE, with CAUSE_WRITE_LIMIT, if the buffer is over its limit. Never suspends. */
enum status txn_buffer_check(const struct txn *txn, struct error *error) MUST_CHECK;

/* Like txn_rollback_to, but only for keys with this prefix, and their memory is freed. Yields to
 * other coroutines. TOO_LARGE: the remaining writes do not fit, and the caller must roll back. */
enum status txn_buffer_discard(struct txn *txn, struct slice prefix, txn_savepoint_id savepoint,
                               struct error *error) MUST_CHECK;

#endif
