/* mvcc_walk.h - reads many ascending keys by stepping from one to the next.
 *
 * A statement that writes many rows often asks for neighbours, and a step costs a tenth of a seek.
 * Each key that a walk answers earns it a few steps, and a wide value counts as many. When it has
 * none left, the keys lie too far apart and it gives up. Runs on the loop and on a lane. */
#ifndef CAIRN_MVCC_WALK_H
#define CAIRN_MVCC_WALK_H

#include "kv.pb-c.h"
#include "mvcc.h"

/* For fewer keys, seeks with Bloom filters are cheaper than opening a scan. */
enum { MVCC_WALK_KEYS_MIN = 64 };

struct mvcc_walk {
    const struct store_reader *reader; /* NULL: it has given up, or does not apply */
    struct slice end;
    struct mvcc_scan *scan; /* NULL before the first read */
    bool has_row;
    int64_t steps_left;
};

/* A walk over the keys of `get`. It answers nothing if they are few, or not in ascending order.
 * Borrows the reader and the arena until mvcc_walk_end. */
struct mvcc_walk mvcc_walk_begin(const struct store_reader *reader, const Cairn__KvGet *get,
                                 struct arena *arena);
/* As mvcc_points_read, for keys of the get in their order; the caller may leave some out. If it
 * returns false, the caller reads the key by itself, which also reports any error. */
bool mvcc_walk_read(struct mvcc_walk *walk, struct slice key, hlc_timestamp timestamp,
                    struct mvcc_version *out) MUST_CHECK;
void mvcc_walk_end(struct mvcc_walk *walk);

#endif
