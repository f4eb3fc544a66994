/* txn_snapshot.h - keeps a statement on one snapshot. The conventions are those of txn.h.
 *
 * A snapshot may move to a later timestamp if all that was read is unchanged by then. That cannot
 * be checked for reads that are not recorded: the ordinary reads of TXN_READ_COMMITTED, and those
 * with TXN_LOOSE. A statement that reads rows in this way pins its snapshot first.
 *
 * Invariant: a pinned snapshot never moves. Every call that would move it, such as txn_catch_up or
 * a locking read that finds a newer version, ends the transaction with CONFLICT instead.
 *
 * No function here suspends. */
#ifndef CAIRN_TXN_SNAPSHOT_H
#define CAIRN_TXN_SNAPSHOT_H

#include "txn.h"

/* A pin has no effect until the first read has chosen the snapshot. At TXN_READ_COMMITTED,
 * txn_read_at also unpins. */
void txn_snapshot_set_pinned(struct txn *txn, bool pinned);
bool txn_snapshot_is_pinned(const struct txn *txn);

/* Records a span that was read with TXN_LOOSE, as if it had been read without. Once that is done
 * for all such reads, the snapshot needs no pin. Not for TXN_READ_COMMITTED. */
void txn_snapshot_record(struct txn *txn, struct slice start, struct slice end);

/* At TXN_READ_COMMITTED, lets the next read choose a new snapshot, unless this one is pinned. */
void txn_snapshot_renew(struct txn *txn);

/* At TXN_READ_COMMITTED, a statement that runs within another may have a snapshot of its own. It
 * lasts from txn_snapshot_push until txn_snapshot_pop, which returns to the outer statement's. At
 * the other levels, both statements share the transaction's snapshot, and these do nothing. */
struct txn_snapshot {
    hlc_timestamp timestamp; /* 0: none yet; the outer statement then keeps the inner one's */
    bool pinned;
};
struct txn_snapshot txn_snapshot_push(struct txn *txn) MUST_CHECK;
void txn_snapshot_pop(struct txn *txn, struct txn_snapshot outer);

/* At TXN_READ_COMMITTED, checks the fence (txn_fence.h) of one prefix at a new snapshot, and
 * returns to the statement's. CONFLICT: the expected descriptor is out of date. May suspend. */
enum status txn_check_fence_now(struct txn *txn, struct slice prefix,
                                struct error *error) MUST_CHECK;

/* At TXN_READ_COMMITTED, a locking read may find a version that is newer than the snapshot. If a
 * fence (txn_fence.h) lies between the two, the read fails, because the statement must not replace
 * that version under the older descriptor. While this is set, it passes a fence that spares the
 * transaction. The caller must write nothing meanwhile. */
void txn_let_locks_pass(struct txn *txn, bool pass);

/* ---- for the gateway ------------------------------------------------------------------------- */

/* The only way in which a statement's snapshot advances. Does nothing if it is at `to` or later.
 * CONFLICT: it is pinned. */
enum status txn_snapshot_advance(struct txn *txn, hlc_timestamp to, struct error *error) MUST_CHECK;

#endif
