/* leader_filter.h - the leader's side of filtered scans (txn_filter.h). */
#ifndef CAIRN_LEADER_FILTER_H
#define CAIRN_LEADER_FILTER_H

#include "store.h"
#include "txn.pb-c.h"

/* The rows of a locking scan's page that must be locked. `options` may be NULL. */
Cairn__KvScanReply leader_rows_to_lock(struct evaluation *evaluation,
                                       const Cairn__TxnLockOptions *options,
                                       Cairn__KvScanReply page);
/* Call it after validating the reads, with their result in *changed. Sets *changed if a row has a
 * version in (after, upto] and may pass a predicate's filter at either timestamp, and *key to that
 * row's if it is known. WOULD_BLOCK: the check must continue on a worker thread. */
enum status leader_filters_changed(struct evaluation *evaluation,
                                   Cairn__TxnPredicate *const *predicates, size_t count,
                                   hlc_timestamp after, hlc_timestamp upto, bool *changed,
                                   struct slice *key, struct error *error) MUST_CHECK;

#endif
