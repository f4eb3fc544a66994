/* txn_lease_reads.h - renews the leases of all ranges that a pushed-down scan is about to read.
 *
 * The leader of a quiescent range has no lease, so its first read waits for a round trip to the
 * followers. Read-ahead (txn_ahead.h) sends only a few programs to each node at a time, and a scan
 * of many small ranges would pay that round trip again and again. So it begins with a read of no
 * keys in every range, all at once. That renews the leases, and wakes no range.
 *
 * Nobody looks at the replies, so the scan's result does not depend on them. Nothing suspends. */
#ifndef CAIRN_TXN_LEASE_READS_H
#define CAIRN_TXN_LEASE_READS_H

#include "txn.h"

struct txn_lease_reads;

/* Sends the empty reads. Returns NULL and sends nothing unless the scan has a program and no gaps,
 * will be read to its end, and covers more ranges than read-ahead requests at once. */
struct txn_lease_reads *txn_lease_reads_start(struct txn *txn, const struct txn_scan *scan);
/* Cancels the reads that are still in flight. Accepts NULL. */
void txn_lease_reads_free(struct txn_lease_reads *reads);

#endif
