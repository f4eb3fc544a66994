/* hot_rows.h - a range's write-through cache of rows that have many versions.
 *
 * A scan passes the old versions of a row with a few steps and a seek. That is a constant, but
 * about ten times the cost of a row with one version. So a page of such rows is cached, and updates
 * keep it current. (The row cache is for the opposite case: large scans of rows that seldom
 * change.)
 *
 * The entries divide the key space: each covers the keys from its own up to the next entry's.
 *
 * Invariant: among the keys that a valid entry covers, no version is newer than its `since`, and
 * the only live row is the one that it holds, if any. This includes writes that the store's watcher
 * has reported but that are not yet in the engine.
 *
 * Loop only; valid on followers too. */
#ifndef CAIRN_HOT_ROWS_H
#define CAIRN_HOT_ROWS_H

#include "kv.pb-c.h"
#include "mvcc.h"

/* A page is not added above these limits. */
enum { HOT_ROWS_RANGE_BYTES = 4 * 1024 * 1024, HOT_ROWS_NODE_BYTES = 16 * 1024 * 1024 };

struct hot_rows;

/* The caches that share `metrics` share the node's limit. */
struct hot_rows *hot_rows_new(struct metrics *metrics);
/* NULL is fine. */
void hot_rows_free(struct hot_rows *cache);
/* Brings the cache up to date with a write. Call it for every write that the store's watcher
 * reports. */
void hot_rows_note_write(struct hot_rows *cache, const struct write_op *op);

/* Caches the page that a scan without gaps has just read. The scan must have skipped no version
 * newer than its timestamp, and the store must not be in the middle of applying a batch. */
void hot_rows_add(struct hot_rows *cache, const struct mvcc_scan_options *scan,
                  const Cairn__KvScanReply *page);
/* Calls hot_rows_add if the scan, which visited `keys` keys, passed many old versions and the page
 * shows the newest state. `cache` may be NULL. */
void hot_rows_offer(struct hot_rows *cache, const struct evaluation *evaluation,
                    const struct mvcc_scan *scan, size_t keys,
                    const struct mvcc_scan_options *options, const Cairn__KvScanReply *page);
/* Fills an empty page, which has room for `limit_rows`, with copies in the arena. False, and the
 * page stays empty, if a part of it is not cached or has changed since the scan's timestamp. */
bool hot_rows_read(struct hot_rows *cache, const struct mvcc_scan_options *scan, size_t limit_rows,
                   size_t limit_bytes, struct arena *arena, Cairn__KvScanReply *page);

#endif
