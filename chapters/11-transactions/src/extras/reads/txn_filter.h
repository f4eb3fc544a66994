/* txn_filter.h - serializable scans that are validated by their filter.
 *
 * A caller that discards the rows that fail a filter has not depended on them. So a row that
 * changes in such a scan's span is a conflict only if it passed the filter at the snapshot, or
 * passes it now. This is precision locking, as in HyPer (Neumann et al., SIGMOD 2015).
 *
 * Invariants
 *  1. Every page that the scan has read is in the filter's spans, or else in the read set.
 *  2. Like the read set, a filter survives a rollback to a savepoint.
 *
 * The leader's part is in leader_filter.h. */
#ifndef CAIRN_TXN_FILTER_H
#define CAIRN_TXN_FILTER_H

#include "span.h"
#include "txn.h"

enum { TXN_FILTERS_MAX = 8, TXN_FILTER_BYTES_MAX = 64 * 1024 };

/* More txn_flags, for scans. */
enum {
    TXN_LOCK_MATCHES = 1 << 12, /* a locking scan need not lock the rows that fail its filter */
    TXN_FILTER_SHIFT = 13       /* the bits from here on hold the filter's number, from 1 */
};

/* True at TXN_SERIALIZABLE, if there is room for another filter. */
bool txn_may_filter(const struct txn *txn);
/* Copies a program for mvcc_digester.filter, and returns the flags for the scans that use it. */
unsigned txn_add_filter(struct txn *txn, struct slice program);
/* Returns the program of the filter that the flags name; empty if they name none, or a dropped
 * one. */
struct slice txn_filter_program(const struct txn *txn, unsigned flags);
/* Drops the filter that the flags name. Its scans are then validated by their whole spans. */
void txn_drop_filter(struct txn *txn, unsigned flags);
/* Call it before a scan. If several transactions change rows by a filter and then scan the same
 * span, only one of them can commit. This function makes them queue for a lock, and then advance
 * their snapshots. That only avoids conflicts; validation does not rely on it. Suspends, and fails
 * like a locking read. */
enum status txn_queue_rescan(struct txn *txn, unsigned flags, struct span scan,
                             struct error *error) MUST_CHECK;

/* ---- for the gateway ------------------------------------------------------------------------- */

struct txn_parts;

/* Adds the page's span to the filter that the flags name. Returns false if there is no such filter
 * or it is full; the caller must then add the span to the read set. */
bool txn_keep_filtered(struct txn *txn, unsigned flags, struct span page);
/* Whether a filtered scan has read any span that overlaps the keys with this prefix. */
bool txn_filters_meet(const struct txn *txn, struct slice prefix);
/* Adds a predicate for each span of each filter to the commit's parts. */
void txn_split_filters(const struct txn *txn, struct txn_parts *parts);
/* Notes that the statement that is ending has changed a stored row. */
void txn_filter_note_write(struct txn *txn, struct slice key);
/* For txn_release_since: forgets the writes and locks that followed locking read number
 * `requests`. */
void txn_filter_forget_since(struct txn *txn, uint64_t requests);

#endif
