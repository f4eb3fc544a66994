/* txn_fence_lease.h - a short time for which a checked fence needs no second check.
 *
 * A READ COMMITTED statement must obey every schema change whose commit has returned, so it checks
 * the fence of each of its tables. The check usually travels with a read. But an UPDATE of the row
 * that the previous statement has locked reads nothing (txn_last_lock.c), and a request for the
 * check alone would make it as slow as any other. It relies on that statement's check instead.
 *
 * Invariants
 *  1. A lease begins when a request is sent that checks the fence at a new timestamp. It ends after
 *     TXN_FENCE_LEASE_NS, at txn_manager_end_leases, or when the descriptor's version changes.
 *  2. Whoever commits a change of a table's descriptor has txn_manager_end_leases called on every
 *     node, or waits for TXN_FENCE_LEASE_NS, before reporting the commit.
 *
 * Earlier releases do not keep invariant 2, so leases are used from feature level 10 on. The commit
 * checks all fences in any case. Nothing here suspends. */
#ifndef CAIRN_TXN_FENCE_LEASE_H
#define CAIRN_TXN_FENCE_LEASE_H

#include "txn.h"

/* Longer than a client's usual pause between two statements. While a node is down, each schema
 * change waits this long. */
#define TXN_FENCE_LEASE_NS (50 * NS_PER_MS)

/* Ends the leases of all transactions, including those whose request is still under way. */
void txn_manager_end_leases(struct txn_manager *manager);

/* ---- for the gateway's sources --------------------------------------------------------------- */

/* All zero: there is none. */
struct txn_fence_lease {
    uint64_t asked_ns; /* when the request in flight was sent; 0 unless it takes a new timestamp */
    uint64_t began_ns;
};

bool txn_fence_lease_holds(const struct txn *txn, const struct txn_fence_lease *lease);

#endif
