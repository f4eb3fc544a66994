/* plain_txn.h - a serializable transaction in its plainest form: a snapshot, a read set and a write
 * buffer. `make run PLAIN=1` runs on it. The full database uses txn.h.
 *
 * Invariants
 *  1. Every read from the database uses the snapshot that was taken when the transaction began.
 *  2. A transaction reads its own latest writes.
 *  3. Nobody else sees its writes until it commits, and then they all appear at once.
 *  4. The read set holds exactly the keys that were read from the database, whether found or not.
 *  5. A transaction with writes commits only if no key in its read set has changed since the
 *     snapshot. One without writes always commits, and sends nothing.
 *
 * Begin, get and commit may suspend their coroutine, and pass on the errors of
 * plain_gateway.h. */
#ifndef CAIRN_PLAIN_TXN_H
#define CAIRN_PLAIN_TXN_H

#include "plain_gateway.h"

struct plain_txn {
    struct plain_gateway *gateway; /* reaches the leaders of the ranges */
    hlc_timestamp snapshot;        /* the timestamp of all reads */
    struct memtable *reads;        /* the read set; only the keys matter */
    struct memtable *writes;       /* the write buffer: key -> kind byte, then the value */
};

/* Initializes `txn`. After an error there is nothing to free. */
enum status plain_txn_begin(struct plain_txn *txn, struct plain_gateway *gateway,
                            struct error *error) MUST_CHECK;

/* Frees what plain_txn_begin allocated. Without a commit before it, this is a rollback. */
void plain_txn_end(struct plain_txn *txn);

/* Both copy their arguments into the write buffer. Fail as memtable_put does. */
enum status plain_txn_put(struct plain_txn *txn, struct slice key, struct slice value) MUST_CHECK;
enum status plain_txn_delete(struct plain_txn *txn, struct slice key) MUST_CHECK;

/* Copies the key's value into `value`, which is empty on entry. NOT_FOUND: the key has none. */
enum status plain_txn_get(struct plain_txn *txn, struct slice key, struct buf *value,
                          struct error *error) MUST_CHECK;

/* Validates the reads and commits the writes. CONFLICT: validation failed, and nothing was written.
 * Whatever the status, the caller's next call is plain_txn_end. */
enum status plain_txn_commit(struct plain_txn *txn, struct error *error) MUST_CHECK;

#endif
