/* mvcc_cached.h - answers gets and short scans from the row cache (row_cache.h).
 *
 * A binary search in a cached run costs a fraction of a seek through the engine's levels, and a
 * step in it next to nothing. Reads use what digests have cached. Where those have cached nothing,
 * a sample of the reads records the rows that follow its key, so that the most frequently read rows
 * tend to be cached first. Whenever a function returns false, the caller reads the engine. Loop
 * only, on the leader. Results borrow from the shelf until it changes. */
#ifndef CAIRN_MVCC_CACHED_H
#define CAIRN_MVCC_CACHED_H

#include "kv.pb-c.h"
#include "mvcc.h"
#include "mvcc_walk.h"
#include "recent_writes.h"
#include "row_cache.h"

struct mvcc_store;

/* Returns the part of the row cache (the shelf) in which a read of `span` should look. Call it once
 * for each read, because it samples the reads and may cache the rows that follow. */
const struct row_shelf *mvcc_cached_prepare(const struct evaluation *evaluation,
                                            struct mvcc_store *mvcc, struct span span);

/* Like mvcc_points_read, from the cache. Also returns false for an absent key, because the cache
 * lacks the timestamp of its deletion. */
bool mvcc_cached_get(const struct row_shelf *shelf, struct slice key, hlc_timestamp timestamp,
                     struct mvcc_version *out);
/* One page of a forward scan with explicit limits and no program, at the command's ticket, if all
 * of it is cached. reply->newest is an upper bound. Calls mvcc_cached_prepare. */
bool mvcc_cached_scan(const struct evaluation *evaluation, struct mvcc_store *mvcc,
                      const Cairn__KvScan *request, Cairn__KvScanReply *reply);

/* As mvcc_points_read, but tries the row cache first, then the walk, and then the version that
 * `recent` knows to be the newest. Either cache may be NULL. */
enum status mvcc_cached_read(struct mvcc_points *points, struct mvcc_walk *walk,
                             const struct row_shelf *shelf, const struct recent_writes *recent,
                             struct slice key, hlc_timestamp timestamp, struct mvcc_version *out,
                             struct error *error) MUST_CHECK;

#endif
