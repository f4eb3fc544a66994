/* empty_spans.h - a range's cache of spans in which every row is deleted.
 *
 * Tombstones stay for the retention period. A table that is used as a queue has thousands of them
 * before its first row, and every scan would read them all. Instead, a scan records the runs of
 * tombstones that it passes, and later scans seek over them (skip_scan.h).
 *
 * Invariants
 *  1. In a cached span, the newest version of every key is a tombstone at or below `since`. The
 *     span is therefore empty for every read at or above `since`.
 *  2. Spans do not overlap. Their bounds are engine keys that lie between user keys.
 *
 * Invariant 1 describes this replica's engine, not the leader's state. It holds on followers and
 * across terms, because the store's watcher reports every write. Nothing is stored on disk.
 *
 * Loop only. A scan on a lane works on a copy. */
#ifndef CAIRN_EMPTY_SPANS_H
#define CAIRN_EMPTY_SPANS_H

#include "mvcc.h"

/* Deletes of random keys leave a span between every two live rows. So a range may have many spans,
 * while its node has memory for them. Beyond its limit, the least recently used half is evicted. */
enum {
    EMPTY_SPANS_MAX = 1024,
    EMPTY_SPANS_LARGE_MAX = 16 * 1024,
    EMPTY_SPANS_NODE_BYTES = 16 * 1024 * 1024, /* from here on, EMPTY_SPANS_MAX applies */
    EMPTY_SPAN_BOUND_BYTES_MAX = 1024          /* a span with a longer bound is not cached */
};

struct empty_span {
    struct slice start, end;
    hlc_timestamp since;
    uint64_t last_use;
    bool start_is_cut, end_is_cut; /* by a write, since the last use */
};

struct empty_spans;

/* The caches of one node share `metrics`, which must outlive them. */
struct empty_spans *empty_spans_new(struct metrics *metrics);
/* Call it after all views are closed. Accepts NULL. */
void empty_spans_free(struct empty_spans *cache);
/* Removes the written keys from the cached spans. Call it for every write that the store's watcher
 * reports. */
void empty_spans_note_write(struct empty_spans *cache, const struct write_op *op);

/* The cache as one page of a scan sees it, and what that page adds to it. */
struct empty_view {
    struct empty_spans *cache;
    struct arena *arena;
    struct empty_span *known, *found; /* `known` is in ascending order */
    size_t known_count, found_count;
    uint64_t tombstones_read;
    uint64_t opened_at;  /* for `last_use` */
    uint64_t generation; /* `found` is discarded unless the cache still has this one */
    size_t log_offset;
    bool is_copy;
};

/* Opens a view in the evaluation's arena. Close it before the evaluation returns. */
struct empty_view *empty_view_open(struct empty_spans *cache, const struct evaluation *evaluation);
/* Like empty_view_open, for a scan on a worker thread. Call it in the turn in which the scan's
 * snapshot is taken, and close the view when the worker has finished. */
struct empty_view *empty_view_copy(struct empty_spans *cache, const struct evaluation *evaluation,
                                   const struct mvcc_scan_options *scan);
/* Caches what was recorded, except for keys that were written since the view was opened. */
void empty_view_close(struct empty_view *view);

/* These two run on the thread of the scan. */

/* Finds the cached span that a scan at the bound `from` is in or about to enter, and extends it by
 * the adjacent ones in the scan's direction. Only spans that are empty at `timestamp` count. False
 * if there is none. *out borrows from the view. */
bool empty_view_find(struct empty_view *view, struct slice from, bool reverse,
                     hlc_timestamp timestamp, struct empty_span *out);
/* Copies a span for which invariant 1 holds in the state that the scan reads. */
void empty_view_record(struct empty_view *view, struct empty_span span);

#endif
