/* mvcc_walk.c - a scan that follows the keys of a get, within a budget of steps. */
#include "mvcc_walk.h"

#include "mvcc_commands.h"
#include "rpc.h"

enum { STEPS_AT_FIRST = 16, STEPS_PER_KEY = 4, VALUE_BYTES_PER_STEP = 512 };

struct mvcc_walk mvcc_walk_begin(const struct store_reader *reader, const Cairn__KvGet *get,
                                 struct arena *arena) {
    struct mvcc_walk walk = {.steps_left = STEPS_AT_FIRST};
    if (get->n_keys < MVCC_WALK_KEYS_MIN) return walk;
    for (size_t i = 1; i < get->n_keys; i++)
        if (slice_compare(rpc_slice(get->keys[i - 1]), rpc_slice(get->keys[i])) > 0) return walk;
    walk.reader = reader;
    walk.end = mvcc_resume_key(arena, false, rpc_slice(get->keys[get->n_keys - 1]));
    return walk;
}

/* It stops at the newest version of every key. A scan of the snapshot could pass any number of
 * newer keys in one step. */
static void open_scan(struct mvcc_walk *walk, struct slice key) {
    struct mvcc_scan_options options = {
        .start = key, .end = walk->end, .tombstones = true, .timestamp = HLC_MAX};
    walk->scan = mvcc_scan_new(walk->reader, &options);
    walk->has_row = mvcc_scan_next(walk->scan);
}

/* To the first row at or after `key`, or to the end. False: it is too far, or a read has failed. */
static bool step_to(struct mvcc_walk *walk, struct slice key) {
    while (walk->has_row && slice_compare(mvcc_scan_key(walk->scan), key) < 0) {
        walk->steps_left -= 1 + (int64_t)(mvcc_scan_value(walk->scan).len / VALUE_BYTES_PER_STEP);
        if (walk->steps_left < 0) return false;
        walk->has_row = mvcc_scan_next(walk->scan);
    }
    return walk->has_row || mvcc_scan_status(walk->scan, NULL) == STATUS_OK;
}

bool mvcc_walk_read(struct mvcc_walk *walk, struct slice key, hlc_timestamp timestamp,
                    struct mvcc_version *out) {
    if (walk->reader == NULL) return false;
    if (walk->scan == NULL) open_scan(walk, key);
    if (!step_to(walk, key)) {
        mvcc_walk_end(walk);
        return false;
    }
    const struct mvcc_scan *scan = walk->scan;
    *out = (struct mvcc_version){0};
    if (walk->has_row && slice_equal(mvcc_scan_key(scan), key)) {
        if (mvcc_scan_version(scan) > timestamp) return false;
        *out = (struct mvcc_version){mvcc_scan_version(scan), !mvcc_scan_is_tombstone(scan),
                                     mvcc_scan_value(scan)};
    }
    walk->steps_left += STEPS_PER_KEY;
    return true;
}

void mvcc_walk_end(struct mvcc_walk *walk) {
    if (walk->scan != NULL) mvcc_scan_free(walk->scan);
    *walk = (struct mvcc_walk){0};
}
