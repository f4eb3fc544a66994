/* txn_predicate.h - reads that are validated by a predicate instead of a whole span.
 *
 * A search without an index reads a whole table, so validating its span would fail on any write
 * there. With a predicate, the leader tests each row that has changed, and only one that the search
 * would have returned is a conflict. The span is latched like any other read.
 *
 * A predicate is a set of fingerprints: hashes of the columns that were searched. A collision costs
 * a needless conflict. Rows that stop matching are not noticed. Nothing here suspends. */
#ifndef CAIRN_TXN_PREDICATE_H
#define CAIRN_TXN_PREDICATE_H

#include "txn.h"

enum { TXN_FINGERPRINTS_MAX = 100 * 1000 };

struct txn_predicate {
    struct slice start, end;
    struct slice program; /* for mvcc_digester.fingerprint */
};

/* True at TXN_READ_COMMITTED with lock modes, if there is room for that many more fingerprints. */
bool txn_may_exclude(const struct txn *txn, size_t count);
/* Makes the commit fail with CONFLICT if the predicate's span then has a row with this fingerprint
 * that was written after `since`. Copies the predicate. txn_release_since withdraws the
 * condition. */
void txn_exclude(struct txn *txn, const struct txn_predicate *predicate, uint64_t fingerprint,
                 hlc_timestamp since);

/* ---- for the gateway ------------------------------------------------------------------------- */

struct txn_lock_log;
struct txn_parts;

/* Withdraws the txn_exclude conditions added after locking read number `after`; 0 frees them
 * all. */
void txn_withdraw_exclusions(struct txn_lock_log *log, uint64_t after);
void txn_split_predicates(const struct txn_lock_log *log, struct txn_parts *parts);

#endif
