/* row_cache.h - the rows of ranges that are scanned more than written, side by side in memory.
 *
 * An engine's iterator merges its levels anew for every scan, and that costs several times as much
 * as all that a query does with a row. So a page that was read for a digest (mvcc_digest.h) is kept
 * as a *run*: the newest version of every key of a span, in order. A range has its runs on a
 * *shelf*, and the shelves of a node share one limit.
 *
 * A run never changes. Instead the shelf notes which keys were written since: these are *stale*,
 * and a page reads them from the engine, which remains the truth. When there are too many of them
 * the runs go, and so they do when the collector deletes a span of versions. A scan records nothing
 * if a thousand writes came before it, so a busy range pays little.
 *
 * Short reads have a second shelf in each range, which is filled by sampling them (mvcc_cached.h).
 * Its runs are small, and would cut a digest into as many pages.
 *
 * Invariants
 *  1. But for its shelf's stale keys, a run holds what the engine holds in its span. It is lent
 *     only to a read that sees all its versions.
 *  2. The runs of a shelf do not overlap.
 *  3. A full cache gives up only shelves that were not used for a minute: a table that is larger
 *     than the cache keeps a part of itself there, instead of pushing itself out.
 *
 * It has no clock: the highest read timestamp serves as one. Loop only, except for the functions of
 * a run, which are for the lane that has it on loan. (TiKV's in-memory engine keeps regions in this
 * way; Oracle's column store, tables.) */
#ifndef CAIRN_ROW_CACHE_H
#define CAIRN_ROW_CACHE_H

#include "arena.h"
#include "buf.h"
#include "hlc.h"
#include "memtable.h"
#include "metrics.h"
#include "span.h"

/* ---- runs ----------------------------------------------------------------------------------- */

struct row_place {
    uint32_t key_at, value_at; /* in the run's bytes; the value ends where the next key begins */
    hlc_timestamp version;     /* 0: unknown */
};

struct row_run {
    struct buf start, end; /* end empty: no bound */
    hlc_timestamp newest;  /* of its versions, deletions too */
    struct buf bytes;
    struct row_place *places;
    size_t count, capacity;
    bool complete;  /* row_run_end was called */
    bool sampled;   /* by row_shelf_sample: it is kept however short it is */
    size_t holders; /* its shelf, and loans */
};

/* Keys in ascending order; less than 4 GiB in all. */
void row_run_add(struct row_run *run, struct slice key, struct slice value);
/* The same with the row's timestamp, without which it cannot answer a get. */
void row_run_add_version(struct row_run *run, struct slice key, struct slice value,
                         hlc_timestamp version);
/* Of a run whose keys were added in descending order, down to `start`. Call it before
 * row_run_end. */
void row_run_reverse(struct row_run *run, struct slice start);
/* It has all rows below `end`, and no key there has a newer version than `newest`. A run that is
 * not ended is not kept. */
void row_run_end(struct row_run *run, struct slice end, hlc_timestamp newest);

/* Of a run that was ended. The rank of a key is the number of rows below it. */
size_t row_run_rank(const struct row_run *run, struct slice key);
struct slice row_run_key(const struct row_run *run, size_t index);
struct slice row_run_value(const struct row_run *run, size_t index);

/* ---- the cache and its shelves -------------------------------------------------------------- */

struct row_cache;

/* limit_bytes 0: 32 MiB. */
struct row_cache *row_cache_new(struct metrics *metrics, size_t limit_bytes);
/* After all its shelves were cleared. NULL is fine. */
void row_cache_free(struct row_cache *cache);

/* Embedded in its range, zeroed. */
struct row_shelf {
    struct row_cache *cache; /* NULL: nothing is kept */
    struct row_run **runs;   /* ascending */
    size_t count, capacity;
    size_t rows, bytes;      /* of these runs */
    struct memtable *stale;  /* keys; NULL: no run is here or being recorded */
    uint64_t generation;     /* how often it was cleared */
    uint64_t writes;         /* since the last scan began */
    hlc_timestamp busy_scan; /* the last one that came after many; its pages share the timestamp */
    int credit;              /* towards the next sample: reads add to it, writes take from it */
    hlc_timestamp used;
    struct row_shelf *older, *newer; /* by that time, among those that have runs */
};
/* Runs that are on loan live until they are taken back; those being recorded will not be kept. */
void row_shelf_clear(struct row_shelf *shelf);
/* For each version that is about to be written or deleted, by its key in the engine (mvcc.h). May
 * clear the shelf. */
void row_shelf_note_write(struct row_shelf *shelf, struct slice engine_key);

/* The run that has the span's first key, if a read at `timestamp` sees all its versions and no key
 * of the span is stale; else NULL. It may end before the span does. Valid until the shelf
 * changes. */
const struct row_run *row_shelf_peek(const struct row_shelf *shelf, struct span span,
                                     hlc_timestamp timestamp);

/* The same with the run that has the span's last key. It may begin after the span does. */
const struct row_run *row_shelf_peek_backward(const struct row_shelf *shelf, struct span span,
                                              hlc_timestamp timestamp);

/* What a page gets for its time on the lane: at most one of the two runs. */
struct row_loan {
    struct row_run *cached; /* its span has the page's first key; for reading only */
    struct slice *stale;    /* of the page's keys in that span, ascending */
    size_t stale_count;
    struct row_run *blank; /* begins at that key: for what the page reads from the engine */
    struct slice stop;     /* the page ends here at the latest; empty: no such bound */
    uint64_t generation;
};
/* For a page that reads `span` forward at the timestamp, on a snapshot of the engine that has all
 * writes noted so far. `stale` and `stop` lie in the arena. It lends neither run to a read that is
 * older than the cached one, and no blank after many writes or when the cache is full. May clear
 * this shelf and others. */
struct row_loan row_shelf_lend(struct row_shelf *shelf, struct span span, hlc_timestamp timestamp,
                               struct arena *arena);
/* The same for a page that begins at the span's last key. Its `stop` is a lower bound. */
struct row_loan row_shelf_lend_backward(struct row_shelf *shelf, struct span span,
                                        hlc_timestamp timestamp, struct arena *arena);
/* Counts a short read of `span`. Now and then, if reads far outnumber writes and the cache is less
 * than half full, it lends a blank that begins at the span's first uncached key. Otherwise the loan
 * is empty. The engine must have all writes noted so far. May clear other shelves. */
struct row_loan row_shelf_sample(struct row_shelf *shelf, struct span span, hlc_timestamp timestamp,
                                 struct arena *arena);
/* Once for each loan; keeps or frees its blank. */
void row_shelf_take_back(struct row_shelf *shelf, struct row_loan *loan);

#endif
