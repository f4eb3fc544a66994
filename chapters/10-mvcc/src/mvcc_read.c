/* mvcc_read.c - reading as of a timestamp: one key, a walk in either direction, "has it changed?".
 *
 * A walk steps over the versions of a key one by one only a few times: then it seeks, so that a row
 * that was updated a million times costs a scan no more than a handful of steps (RocksDB's own
 * iterators do the same: max_sequential_skip_in_iterations). */
#include <assert.h>

#include "codec.h"
#include "mem.h"
#include "mvcc_internal.h"

enum {
    MAX_STEPS = 4,
    /* After so many moves a scan on the loop says WOULD_BLOCK, and is repeated on a lane. */
    FORWARD_MOVES_MAX = 16 * 1024,
    BACKWARD_MOVES_MAX = 4 * 1024 /* each costs the engine a search */
};

/* The position of a forward scan among the versions, which are ordered by key, newest first. */
struct cursor {
    bool valid;              /* false once the versions have ended, or the engine has failed */
    hlc_timestamp timestamp; /* of the version under the cursor */
    bool is_tombstone;
    struct mvcc_scan *scan; /* only for the cursor_ functions */
};

struct mvcc_scan {
    struct engine_iterator *it;
    hlc_timestamp timestamp;
    bool reverse, tombstones;
    bool started, has_row;
    bool met_newer, corrupt;
    bool on_loop;       /* it must not wait, nor take long */
    uint64_t moves;     /* of the engine's iterator */
    struct buf prefix;  /* of the current row's engine key */
    struct buf seek;    /* scratch; until a forward scan has started, where it will */
    struct buf key;     /* the current row's user key */
    struct buf stored;  /* reverse: the current row's stored value */
    struct slice value; /* with its kind in front */
    hlc_timestamp version;
    struct cursor cursor;
};

static struct engine_iterator *open_iterator(const struct store_reader *reader, struct slice lower,
                                             struct slice upper) {
    struct engine_iterator_options options = {.lower = lower,
                                              .upper = upper,
                                              .snapshot = reader->snapshot,
                                              .flags = reader->no_wait ? ENGINE_NO_WAIT : 0};
    return engine_iterator_new(reader->engine, &options);
}

static enum status corrupt_version(struct error *error) {
    return error_set(error, STATUS_CORRUPT, "the engine holds a malformed version");
}

/* ---- single keys ----------------------------------------------------------------------------- */

void mvcc_points_init(struct mvcc_points *points, const struct store_reader *reader) {
    *points = (struct mvcc_points){.reader = *reader};
}

void mvcc_points_deinit(struct mvcc_points *points) {
    if (points->it != NULL) store_lookup_end(&points->reader, points->it);
    points->it = NULL;
    buf_deinit(&points->seek);
    buf_deinit(&points->stored);
}

/* True if the engine key belongs to the same user key as the one that was sought. */
static bool same_prefix(const struct mvcc_points *points, struct slice found) {
    size_t len = points->seek.len - sizeof(hlc_timestamp);
    return found.len == points->seek.len && memcmp(found.data, points->seek.data, len) == 0;
}

/* One seek: what a read at `timestamp` sees is the first engine key at or after (key,
 * timestamp). */
enum status mvcc_points_read(struct mvcc_points *points, struct slice key, hlc_timestamp timestamp,
                             struct mvcc_version *out, struct error *error) {
    if (points->it == NULL) points->it = store_lookup_begin(&points->reader);
    *out = (struct mvcc_version){0};
    buf_clear(&points->seek);
    mvcc_encode(&points->seek, key, timestamp);
    if (!engine_iterator_seek(points->it, buf_slice(&points->seek)))
        return engine_iterator_status(points->it, error);
    struct slice encoded = engine_iterator_key(points->it), prefix;
    if (!same_prefix(points, encoded)) return STATUS_OK;
    struct slice stored = engine_iterator_value(points->it);
    if (!mvcc_split(encoded, &prefix, &out->timestamp) || stored.len == 0)
        return corrupt_version(error);
    out->found = stored.data[0] == MVCC_VALUE;
    out->value = slice_from(stored, 1);
    return STATUS_OK;
}

enum status mvcc_points_get(struct mvcc_points *points, struct slice key, hlc_timestamp timestamp,
                            struct mvcc_version *out, struct error *error) {
    const struct store_reader *reader = &points->reader;
    buf_clear(&points->seek);
    mvcc_encode(&points->seek, key, timestamp);
    TRY(engine_get(reader->engine, reader->snapshot, buf_slice(&points->seek),
                   reader->no_wait ? ENGINE_NO_WAIT : 0, &points->stored, error));
    struct slice stored = buf_slice(&points->stored);
    if (stored.len == 0) return corrupt_version(error);
    *out = (struct mvcc_version){timestamp, stored.data[0] == MVCC_VALUE, slice_from(stored, 1)};
    return STATUS_OK;
}

/* ---- walking -------------------------------------------------------------------------------- */

struct mvcc_scan *mvcc_scan_new(const struct store_reader *reader,
                                const struct mvcc_scan_options *options) {
    struct mvcc_scan *scan = MEM_NEW(struct mvcc_scan);
    scan->timestamp = options->timestamp;
    scan->reverse = options->reverse;
    scan->tombstones = options->tombstones;
    scan->on_loop = reader->no_wait;
    struct buf upper = BUF_INIT;
    mvcc_encode_prefix(&scan->seek, options->start);
    mvcc_encode_end(&upper, options->end);
    scan->it = open_iterator(reader, buf_slice(&scan->seek), buf_slice(&upper));
    buf_deinit(&upper);
    return scan;
}

void mvcc_scan_free(struct mvcc_scan *scan) {
    if (scan == NULL) return;
    engine_iterator_free(scan->it);
    buf_deinit(&scan->prefix);
    buf_deinit(&scan->seek);
    buf_deinit(&scan->key);
    buf_deinit(&scan->stored);
    mem_free(scan);
}

static bool move(struct mvcc_scan *scan, bool valid) {
    scan->moves++;
    return valid;
}

/* One step may pass any number of keys that are newer than the scan. */
static bool takes_too_long(const struct mvcc_scan *scan) {
    return scan->on_loop && scan->moves > (scan->reverse ? BACKWARD_MOVES_MAX : FORWARD_MOVES_MAX);
}

/* The version under the iterator, its value in scan->value. False if it is none (corrupt), or if
 * the scan takes too long. */
static bool current(struct mvcc_scan *scan, struct slice *prefix, hlc_timestamp *timestamp) {
    if (takes_too_long(scan)) return false;
    scan->value = engine_iterator_value(scan->it);
    if (!mvcc_split(engine_iterator_key(scan->it), prefix, timestamp) || scan->value.len == 0) {
        scan->corrupt = true;
        return false;
    }
    /* A reverse scan also looks at the next key before it passes it; see skip_backward. */
    if (*timestamp > scan->timestamp && !scan->reverse) scan->met_newer = true;
    return true;
}

static bool same_key(const struct mvcc_scan *scan, struct slice prefix) {
    return slice_equal(prefix, buf_slice(&scan->prefix));
}

static void remember_key(struct mvcc_scan *scan, struct slice prefix) {
    buf_clear(&scan->prefix);
    buf_append_slice(&scan->prefix, prefix);
}

/* To the version of the remembered key that is visible at `timestamp`, or beyond the key. */
static void seek_version(struct mvcc_scan *scan, hlc_timestamp timestamp) {
    buf_clear(&scan->seek);
    buf_append_slice(&scan->seek, buf_slice(&scan->prefix));
    put_ordered_u64_desc(&scan->seek, timestamp);
    move(scan, engine_iterator_seek(scan->it, buf_slice(&scan->seek)));
}

/* Makes the row under the iterator (or `value`, a copy of it) the current one. */
static bool take_row(struct mvcc_scan *scan, struct slice value, hlc_timestamp version) {
    scan->value = value;
    scan->version = version;
    scan->has_row = true;
    return true;
}

/* Describes the version on which a move has landed. True if it has the same key as before. */
static inline bool cursor_load(struct cursor *cursor, bool landed) {
    struct mvcc_scan *scan = cursor->scan;
    struct slice prefix;
    cursor->valid = landed && current(scan, &prefix, &cursor->timestamp);
    if (!cursor->valid) return false;
    cursor->is_tombstone = scan->value.data[0] != MVCC_VALUE;
    if (same_key(scan, prefix)) return true;
    remember_key(scan, prefix);
    return false;
}

/* Moves to the next version. True if that is an older version of the same key. Otherwise the cursor
 * is on the newest version of the next key, or is not valid. */
static inline bool cursor_step(struct cursor *cursor) {
    struct mvcc_scan *scan = cursor->scan;
    return cursor->valid && cursor_load(cursor, move(scan, engine_iterator_next(scan->it)));
}

/* Moves to the current key's newest version at or below `timestamp`. If there is none, it returns
 * false, and the cursor is on the newest version of the next key, or is not valid. */
static bool cursor_seek(struct cursor *cursor, hlc_timestamp timestamp) {
    if (!cursor->valid) return false;
    seek_version(cursor->scan, timestamp);
    return cursor_load(cursor, engine_iterator_valid(cursor->scan->it));
}

/* From the newest version of a key to the one that is visible in the snapshot. If there is none, it
 * returns false, and the cursor is on the newest version of the next key, or is not valid. */
static bool move_to_visible(struct cursor *cursor, hlc_timestamp snapshot) {
    for (int moves = 1; cursor->timestamp > snapshot; moves++) {
        bool on_same_key = moves < MAX_STEPS ? cursor_step(cursor) : cursor_seek(cursor, snapshot);
        if (!on_same_key) return false;
    }
    return true;
}

/* From any version of a key to the newest version of the next key. If there is no such key, the
 * cursor is not valid afterwards. */
static void move_to_next_key(struct cursor *cursor) {
    for (int steps = 0; steps < MAX_STEPS; steps++) {
        if (!cursor_step(cursor)) return;
    }
    cursor_seek(cursor, 0); /* no version is that old */
}

/* The cursor is on the newest version of a key, or is not valid. Moves it to the first row of the
 * snapshot from that key on, and returns false if there is none. A row is a visible version; it may
 * be a tombstone only if `with_tombstones`. */
static bool move_to_row(struct cursor *cursor, hlc_timestamp snapshot, bool with_tombstones) {
    while (cursor->valid) {
        if (!move_to_visible(cursor, snapshot)) continue;
        if (!cursor->is_tombstone || with_tombstones) return true;
        move_to_next_key(cursor);
    }
    return false;
}

/* To the next key that has a value at the scan's timestamp, or a tombstone if these are asked for.
 * False at the end. */
static bool next_forward(struct mvcc_scan *scan) {
    struct cursor *cursor = &scan->cursor;
    if (scan->started) {
        move_to_next_key(cursor);
    } else {
        scan->started = true;
        cursor->scan = scan;
        cursor_load(cursor, move(scan, engine_iterator_seek(scan->it, buf_slice(&scan->seek))));
    }
    if (!move_to_row(cursor, scan->timestamp, scan->tombstones)) return false;
    assert(cursor->valid && "move_to_row has reported a row after the last version");
    return take_row(scan, scan->value, cursor->timestamp);
}

/* Passes the remembered key's versions that are too new, to the oldest of the key before it. */
static void skip_backward(struct mvcc_scan *scan, int max_steps) {
    for (int steps = 0;; steps++) {
        struct slice prefix;
        hlc_timestamp timestamp;
        if (!engine_iterator_valid(scan->it) || !current(scan, &prefix, &timestamp)) return;
        if (!same_key(scan, prefix)) return;
        scan->met_newer = true;
        if (steps == max_steps) break;
        move(scan, engine_iterator_prev(scan->it));
    }
    move(scan, engine_iterator_seek_for_prev(scan->it, buf_slice(&scan->prefix)));
}

/* At the oldest version of a key: copies the newest one that is visible and leaves the key. */
static bool pick_backward(struct mvcc_scan *scan, hlc_timestamp *picked) {
    *picked = 0;
    for (int steps = 0; engine_iterator_valid(scan->it); steps++) {
        struct slice prefix;
        hlc_timestamp version;
        if (!current(scan, &prefix, &version)) return false;
        if (!same_key(scan, prefix) || version > scan->timestamp) break;
        if (steps == MAX_STEPS) {
            seek_version(scan, scan->timestamp);
            if (!engine_iterator_valid(scan->it) || !current(scan, &prefix, &version)) return false;
            assert(same_key(scan, prefix) && version <= scan->timestamp);
        }
        *picked = version;
        buf_clear(&scan->stored);
        buf_append_slice(&scan->stored, scan->value);
        move(scan, engine_iterator_prev(scan->it));
        if (steps == MAX_STEPS) {
            skip_backward(scan, 0);
            return true;
        }
    }
    skip_backward(scan, MAX_STEPS);
    return *picked != 0;
}

static bool next_backward(struct mvcc_scan *scan) {
    if (!scan->started) move(scan, engine_iterator_seek_last(scan->it));
    scan->started = true;
    while (!scan->corrupt && engine_iterator_valid(scan->it)) {
        struct slice prefix;
        hlc_timestamp version;
        if (!current(scan, &prefix, &version)) return false;
        remember_key(scan, prefix);
        if (!pick_backward(scan, &version)) continue;
        /* What the pick found counts, unless the way there was cut short. */
        if (!engine_iterator_valid(scan->it) && engine_iterator_status(scan->it, NULL) != STATUS_OK)
            return false;
        if (scan->stored.data[0] == MVCC_VALUE || scan->tombstones)
            return take_row(scan, buf_slice(&scan->stored), version);
    }
    return false;
}

static void restart_at_seek_key(struct mvcc_scan *scan) {
    scan->started = scan->reverse;
    if (scan->reverse) move(scan, engine_iterator_seek_for_prev(scan->it, buf_slice(&scan->seek)));
}

void mvcc_scan_seek(struct mvcc_scan *scan, struct slice key) {
    buf_clear(&scan->seek);
    mvcc_encode_prefix(&scan->seek, key);
    restart_at_seek_key(scan);
}

void mvcc_scan_seek_bound(struct mvcc_scan *scan, struct slice bound) {
    buf_clear(&scan->seek);
    buf_append_slice(&scan->seek, bound);
    restart_at_seek_key(scan);
}

bool mvcc_scan_step(struct mvcc_scan *scan) {
    scan->has_row = false;
    return scan->reverse ? next_backward(scan) : next_forward(scan);
}

bool mvcc_scan_step_noting_newer(struct mvcc_scan *scan, bool *passed_newer) {
    bool met_before = scan->met_newer;
    scan->met_newer = false;
    bool has_row = mvcc_scan_step(scan);
    *passed_newer = scan->met_newer;
    scan->met_newer |= met_before;
    return has_row;
}

bool mvcc_scan_decode_key(struct mvcc_scan *scan) {
    struct reader reader = reader_of(slice_from(buf_slice(&scan->prefix), 1));
    buf_clear(&scan->key);
    get_ordered_bytes(&reader, &scan->key);
    scan->corrupt |= !reader_done(&reader);
    return !scan->corrupt;
}

bool mvcc_scan_next(struct mvcc_scan *scan) {
    return mvcc_scan_step(scan) && mvcc_scan_decode_key(scan);
}

enum status mvcc_scan_status(const struct mvcc_scan *scan, struct error *error) {
    if (scan->corrupt) return corrupt_version(error);
    if (takes_too_long(scan)) return STATUS_WOULD_BLOCK;
    return engine_iterator_valid(scan->it) ? STATUS_OK : engine_iterator_status(scan->it, error);
}

struct slice mvcc_scan_key(const struct mvcc_scan *scan) {
    return buf_slice(&scan->key);
}
struct slice mvcc_scan_prefix(const struct mvcc_scan *scan) {
    return buf_slice(&scan->prefix);
}
struct slice mvcc_scan_value(const struct mvcc_scan *scan) {
    return slice_from(scan->value, 1);
}
bool mvcc_scan_met_newer(const struct mvcc_scan *scan) { return scan->met_newer; }
uint64_t mvcc_scan_moves(const struct mvcc_scan *scan) { return scan->moves; }
hlc_timestamp mvcc_scan_version(const struct mvcc_scan *scan) { return scan->version; }
bool mvcc_scan_is_tombstone(const struct mvcc_scan *scan) {
    assert(scan->has_row);
    return scan->value.data[0] == MVCC_TOMBSTONE;
}

/* ---- has it changed? ------------------------------------------------------------------------ */

/* Counts one. False: it would hold the loop for too long. */
static bool may_look(struct mvcc_points *points) {
    return ++points->looks <= MVCC_LOOKS_ON_LOOP_MAX || !points->reader.no_wait;
}

static enum status range_changed(struct mvcc_points *points, const struct span *span,
                                 hlc_timestamp after, hlc_timestamp upto, bool *changed,
                                 struct buf *key, struct error *error) {
    struct mvcc_scan_options options = {
        .start = span->start, .end = span->end, .tombstones = true, .timestamp = upto};
    struct mvcc_scan *scan = mvcc_scan_new(&points->reader, &options);
    enum status status = STATUS_OK;
    while (!*changed && mvcc_scan_next(scan)) {
        if (!may_look(points)) {
            mvcc_scan_free(scan);
            return STATUS_WOULD_BLOCK;
        }
        *changed = mvcc_scan_version(scan) > after;
        if (*changed && key != NULL) {
            buf_clear(key);
            buf_append_slice(key, mvcc_scan_key(scan));
        }
    }
    if (!*changed) status = mvcc_scan_status(scan, error);
    mvcc_scan_free(scan);
    return status;
}

enum status mvcc_changed(struct mvcc_points *points, const struct span *span, hlc_timestamp after,
                         hlc_timestamp upto, bool *changed, struct buf *key, struct error *error) {
    *changed = false;
    if (!may_look(points)) return STATUS_WOULD_BLOCK;
    bool may_lack_deletions = after < points->threshold;
    if (!span->point && !may_lack_deletions)
        return range_changed(points, span, after, upto, changed, key, error);
    struct mvcc_version version = {0};
    if (span->point) TRY(mvcc_points_read(points, span->start, upto, &version, error));
    *changed = version.timestamp > after || (version.timestamp == 0 && may_lack_deletions);
    if (*changed && key != NULL) {
        buf_clear(key);
        buf_append_slice(key, span->start);
    }
    return STATUS_OK;
}
