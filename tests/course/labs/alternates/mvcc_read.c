/* mvcc_read.c - a second solution of the lab: a cursor that only seeks.
 *
 * Its position is a bound between two keys, so nothing depends on where the engine's iterator was
 * left. Both directions find the next key, and then read it from its newest version. */
#include "codec.h"
#include "mem.h"
#include "mvcc_internal.h"

enum { FORWARD_MOVES_MAX = 16384, REVERSE_MOVES_MAX = 4096 };

struct version {
    struct slice prefix, stored;
    hlc_timestamp timestamp;
};

struct mvcc_scan {
    struct mvcc_scan_options options;
    struct engine_iterator *it;
    struct version at; /* under the iterator */
    struct buf position, prefix, target, key;
    uint64_t moves, moves_max;
    bool met_newer;
    enum status failure; /* other than the iterator's */
};

static enum status corrupt_version(struct error *error) {
    return error_set(error, STATUS_CORRUPT, "the engine holds a malformed version");
}

static bool parse(const struct engine_iterator *it, struct version *out) {
    out->stored = engine_iterator_value(it);
    return mvcc_split(engine_iterator_key(it), &out->prefix, &out->timestamp) &&
           out->stored.len > 0;
}

enum status mvcc_points_read(struct mvcc_points *points, struct slice key, hlc_timestamp timestamp,
                             struct mvcc_version *out, struct error *error) {
    if (!points->it) points->it = store_lookup_begin(&points->reader);
    *out = (struct mvcc_version){0};
    buf_clear(&points->seek);
    mvcc_encode(&points->seek, key, timestamp);
    if (!engine_iterator_seek(points->it, buf_slice(&points->seek)))
        return engine_iterator_status(points->it, error);
    struct slice prefix = slice_of(points->seek.data, points->seek.len - sizeof(timestamp));
    if (!slice_has_prefix(engine_iterator_key(points->it), prefix)) return STATUS_OK;
    struct version at;
    if (!parse(points->it, &at)) return corrupt_version(error);
    out->timestamp = at.timestamp;
    out->found = at.stored.data[0] == MVCC_VALUE;
    out->value = slice_from(at.stored, 1);
    return STATUS_OK;
}

static void assign(struct buf *buf, struct slice bytes) {
    buf_clear(buf);
    buf_append_slice(buf, bytes);
}

struct mvcc_scan *mvcc_scan_new(const struct store_reader *reader,
                                const struct mvcc_scan_options *options) {
    struct mvcc_scan *scan = MEM_NEW(struct mvcc_scan);
    scan->options = *options;
    scan->moves_max = options->reverse ? REVERSE_MOVES_MAX : FORWARD_MOVES_MAX;
    if (!reader->no_wait) scan->moves_max = UINT64_MAX;
    struct buf lower = BUF_INIT, upper = BUF_INIT;
    mvcc_encode_prefix(&lower, options->start);
    mvcc_encode_end(&upper, options->end);
    struct engine_iterator_options span = {.lower = buf_slice(&lower),
                                           .upper = buf_slice(&upper),
                                           .snapshot = reader->snapshot,
                                           .flags = reader->no_wait ? ENGINE_NO_WAIT : 0};
    scan->it = engine_iterator_new(reader->engine, &span);
    assign(&scan->position, options->reverse ? span.upper : span.lower);
    buf_deinit(&lower);
    buf_deinit(&upper);
    return scan;
}

void mvcc_scan_free(struct mvcc_scan *scan) {
    engine_iterator_free(scan->it);
    buf_deinit(&scan->position);
    buf_deinit(&scan->prefix);
    buf_deinit(&scan->target);
    buf_deinit(&scan->key);
    mem_free(scan);
}

enum status mvcc_scan_status(const struct mvcc_scan *scan, struct error *error) {
    if (scan->failure == STATUS_CORRUPT) return corrupt_version(error);
    if (scan->failure != STATUS_OK || engine_iterator_valid(scan->it)) return scan->failure;
    return engine_iterator_status(scan->it, error);
}

/* False at the end of the span, and from the first failure on. */
static bool seek(struct mvcc_scan *scan, const struct buf *target, bool backward) {
    if (scan->moves > 0 && mvcc_scan_status(scan, NULL) != STATUS_OK) return false;
    bool valid = backward ? engine_iterator_seek_for_prev(scan->it, buf_slice(target))
                          : engine_iterator_seek(scan->it, buf_slice(target));
    if (++scan->moves > scan->moves_max) scan->failure = STATUS_WOULD_BLOCK;
    if (valid && !parse(scan->it, &scan->at)) scan->failure = STATUS_CORRUPT;
    return valid && scan->failure == STATUS_OK;
}

/* Puts the iterator on the newest version of the next key, and the position beyond that key. */
static bool next_key(struct mvcc_scan *scan) {
    if (!seek(scan, &scan->position, scan->options.reverse)) return false;
    assign(&scan->prefix, scan->at.prefix);
    if (scan->options.reverse) {
        assign(&scan->position, scan->at.prefix);
        return seek(scan, &scan->prefix, false);
    }
    buf_clear(&scan->position);
    mvcc_bound_after(&scan->position, scan->at.prefix);
    return true;
}

static bool seek_visible(struct mvcc_scan *scan) {
    assign(&scan->target, buf_slice(&scan->prefix));
    put_ordered_u64_desc(&scan->target, scan->options.timestamp);
    if (!seek(scan, &scan->target, false)) return false;
    return slice_equal(scan->at.prefix, buf_slice(&scan->prefix));
}

bool mvcc_scan_step_noting_newer(struct mvcc_scan *scan, bool *passed_newer) {
    *passed_newer = false;
    while (next_key(scan)) {
        if (scan->at.timestamp > scan->options.timestamp) {
            scan->met_newer = *passed_newer = true;
            if (!seek_visible(scan)) continue;
        }
        if (scan->options.tombstones || !mvcc_scan_is_tombstone(scan)) return true;
    }
    return false;
}

void mvcc_scan_seek_bound(struct mvcc_scan *scan, struct slice bound) {
    assign(&scan->position, bound);
}

bool mvcc_scan_decode_key(struct mvcc_scan *scan) {
    hlc_timestamp timestamp;
    buf_clear(&scan->key);
    if (mvcc_decode(engine_iterator_key(scan->it), &scan->key, &timestamp)) return true;
    scan->failure = STATUS_CORRUPT;
    return false;
}

struct slice mvcc_scan_key(const struct mvcc_scan *scan) { return buf_slice(&scan->key); }

struct slice mvcc_scan_prefix(const struct mvcc_scan *scan) { return scan->at.prefix; }

struct slice mvcc_scan_value(const struct mvcc_scan *scan) {
    return slice_from(scan->at.stored, 1);
}

bool mvcc_scan_is_tombstone(const struct mvcc_scan *scan) {
    return scan->at.stored.data[0] == MVCC_TOMBSTONE;
}

hlc_timestamp mvcc_scan_version(const struct mvcc_scan *scan) { return scan->at.timestamp; }
bool mvcc_scan_met_newer(const struct mvcc_scan *scan) { return scan->met_newer; }
uint64_t mvcc_scan_moves(const struct mvcc_scan *scan) { return scan->moves; }

/* The rest is as the lab provides it. */

void mvcc_points_init(struct mvcc_points *points, const struct store_reader *reader) {
    *points = (struct mvcc_points){.reader = *reader};
}

void mvcc_points_deinit(struct mvcc_points *points) {
    if (points->it != NULL) store_lookup_end(&points->reader, points->it);
    points->it = NULL;
    buf_deinit(&points->seek);
    buf_deinit(&points->stored);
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

bool mvcc_scan_next(struct mvcc_scan *scan) {
    return mvcc_scan_step(scan) && mvcc_scan_decode_key(scan);
}

bool mvcc_scan_step(struct mvcc_scan *scan) {
    bool passed_newer;
    return mvcc_scan_step_noting_newer(scan, &passed_newer);
}

void mvcc_scan_seek(struct mvcc_scan *scan, struct slice key) {
    struct buf bound = BUF_INIT;
    mvcc_encode_prefix(&bound, key);
    mvcc_scan_seek_bound(scan, buf_slice(&bound));
    buf_deinit(&bound);
}
