/* txn_history.h - transactions that read the past. The conventions are those of txn.h. */
#ifndef CAIRN_TXN_HISTORY_H
#define CAIRN_TXN_HISTORY_H

#include "mvcc_changes.pb-c.h"
#include "txn.h"

/* Begins a historical transaction: all its reads see the snapshot at `timestamp`, which is not 0.
 * Writes and locking reads are UNSUPPORTED; reads are INVALID if the timestamp is in the future.
 * Unless it expects a fence, CONFLICT has one meaning: the versions have been garbage collected.
 * Never suspends. */
struct txn *txn_begin_at(struct txn_manager *manager, const struct request *request,
                         hlc_timestamp timestamp);
/* False for NULL. */
bool txn_is_historical(const struct txn *txn);

/* A cursor over the versions of a span in (after, the transaction's timestamp]: by key, then oldest
 * first, tombstones included. The caller sets the first six fields, zeroes `done` and frees
 * `start`. */
struct txn_changes {
    struct buf start;           /* advances with each page */
    hlc_timestamp resume_after; /* likewise: versions of `start` up to this one are skipped */
    struct slice end;           /* borrowed; empty: no bound */
    hlc_timestamp after;
    uint32_t limit; /* versions in a page; 0: the server's limit */
    bool snapshot;  /* only the versions that the transaction sees; `after` must be 0 */
    bool done;
};
/* Reads the next page, which may be empty, into the arena. The transaction must be historical and
 * the cursor not done. CONFLICT: versions above `after` may have been collected. */
enum status txn_changes_next(struct txn *txn, struct txn_changes *cursor, struct arena *arena,
                             const Cairn__KvChangesReply **page, struct error *error) MUST_CHECK;

/* ---- holding back garbage collection (txn_retain.c) ------------------------------------------ */

/* A transaction needs the history since three timestamps:
 *  - the oldest snapshot at which it may still read;
 *  - the timestamp from which its commit validates reads. A collected deletion leaves no trace, so
 *    the commit cannot show that a span or a missing key is unchanged. It can for a locked row;
 *  - the last check of each fence that its commit relies on, because old fences are collected too.
 */

/* Makes txn_manager_oldest_retained report the transaction's needs until it ends. */
void txn_retain(struct txn *txn);
/* Between statements at TXN_READ_COMMITTED: declares that no earlier snapshot will be read again.
 * Does nothing at the other levels. Never suspends. */
void txn_release_snapshots(struct txn *txn);
/* The oldest timestamp that is needed by a live transaction that called txn_retain at most `max_ns`
 * ago; HLC_MAX if there is none. Sets *any to whether any live transaction has called txn_retain.
 */
hlc_timestamp txn_manager_oldest_retained(const struct txn_manager *manager, uint64_t max_ns,
                                          bool *any);
/* Checks again the fences for whose sake alone a retained transaction needs a timestamp below
 * `before`. A check that fails leaves that need as it is. Suspends; the transactions may run or end
 * meanwhile. */
void txn_manager_renew_fences(struct txn_manager *manager, hlc_timestamp before,
                              const struct request *request);

/* ---- for the gateway ------------------------------------------------------------------------- */

struct txn_history {
    bool fixed; /* it reads at a given timestamp, and neither writes nor locks */
    bool retained;
    uint64_t retained_since_ns;
    /* At TXN_READ_COMMITTED. A timestamp is 0 if there is none. */
    hlc_timestamp first_snapshot;
    hlc_timestamp oldest_snapshot; /* since txn_release_snapshots; a cursor may return to it */
    bool validates_gaps;           /* the commit may validate more than locked rows */
};

/* Call before the read timestamp is replaced by that of another statement. */
void txn_history_leave_snapshot(struct txn *txn);
/* Call before a read with these flags, as of `timestamp`, is added to what the commit validates.
 * May suspend, and fails as txn_refresh does. */
enum status txn_history_note_read(struct txn *txn, unsigned flags, hlc_timestamp timestamp,
                                  struct error *error) MUST_CHECK;

/* The value of kv_call.follower_read for this command. */
bool txn_reads_from_followers(const struct txn *txn, uint32_t command);

#endif
