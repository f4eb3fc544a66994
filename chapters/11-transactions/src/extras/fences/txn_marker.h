/* txn_marker.h - markers: a writer tells statements that run at TXN_READ_COMMITTED that their
 * snapshot is no longer good enough.
 *
 * A marker is the tombstone of a key that never has a value. No read returns it, validation
 * notices it, and garbage collection removes it. Writers do not conflict over markers. The
 * conventions are those of txn.h. */
#ifndef CAIRN_TXN_MARKER_H
#define CAIRN_TXN_MARKER_H

#include "txn.h"

/* Buffers a marker under a prefix that is used for nothing else. Never suspends. TOO_LARGE: the
 * write buffer is full. */
enum status txn_put_marker(struct txn *txn, struct slice prefix, struct error *error) MUST_CHECK;
/* Buffers an empty value for a key, or its deletion, in the same way: another writer of the key
 * causes no conflict, even at TXN_SNAPSHOT. For a key that is derived from another one that the
 * transaction writes. */
enum status txn_set_derived(struct txn *txn, struct slice key, bool exists,
                            struct error *error) MUST_CHECK;

/* Has the running statement locked a version, or met a deletion, that is newer than its snapshot?
 * Always false at the other isolation levels. Never suspends. */
bool txn_has_locked_newer(const struct txn *txn);

/* Call it if txn_has_locked_newer. Sets *found to whether a marker was committed under the prefix
 * between the statement's snapshot and the newer version.
 *
 * The statement has checked this prefix up to *checked (at first 0), which is advanced. A round
 * trip is needed only if a locking read has met a newer version since. */
enum status txn_find_marker(struct txn *txn, struct slice prefix, hlc_timestamp *checked,
                            bool *found, struct error *error) MUST_CHECK;

/* Sets *found to whether a marker was committed under the prefix between `after` and the read
 * timestamp, which a new transaction gets here. *found is also true if `after` is 0, or too old to
 * check. */
enum status txn_has_marker_since(struct txn *txn, struct slice prefix, hlc_timestamp after,
                                 bool *found, struct error *error) MUST_CHECK;
/* The same, but it does not wait for the outcome of a prepared marker. Without an answer after two
 * round trips and 10 ms, it sets *found and returns WOULD_BLOCK. Use `txn` for nothing else. */
enum status txn_poll_marker(struct txn *txn, struct slice prefix, hlc_timestamp after, bool *found,
                            struct error *error) MUST_CHECK;

#endif
