/* mvcc_read.c - your own design. The contract is in the header and in
 * chapters/10-mvcc/lessons/lab.md. */
#include <assert.h>

#include "codec.h"
#include "engine.h"
#include "mem.h"
#include "mvcc.h"
#include "mvcc_internal.h"
#include "store.h"

/* Define struct mvcc_scan here. */

static enum status corrupt_version(struct error *error) {
    return error_set(error, STATUS_CORRUPT, "the engine holds a malformed version");
}

enum status mvcc_points_read(struct mvcc_points *points, struct slice key, hlc_timestamp timestamp,
                             struct mvcc_version *out, struct error *error) {
    TODO("1", "find the version of one key that a reader sees");
}

struct mvcc_scan *mvcc_scan_new(const struct store_reader *reader,
                                const struct mvcc_scan_options *options) {
    TODO("2", "create a scan that is before its first row");
}

void mvcc_scan_free(struct mvcc_scan *scan) { TODO("2", "free the scan"); }

bool mvcc_scan_step_noting_newer(struct mvcc_scan *scan, bool *passed_newer) {
    TODO("2", "advance to the next row");
}

bool mvcc_scan_decode_key(struct mvcc_scan *scan) {
    TODO("2", "decode the user key of the current row");
}

enum status mvcc_scan_status(const struct mvcc_scan *scan, struct error *error) {
    TODO("2", "say why the scan has ended");
}

struct slice mvcc_scan_key(const struct mvcc_scan *scan) { TODO("2", "return the decoded key"); }

struct slice mvcc_scan_prefix(const struct mvcc_scan *scan) {
    TODO("2", "return the engine key without its timestamp");
}

struct slice mvcc_scan_value(const struct mvcc_scan *scan) {
    TODO("2", "return the value without its kind");
}

bool mvcc_scan_is_tombstone(const struct mvcc_scan *scan) {
    TODO("2", "say whether the current row is a deletion");
}

hlc_timestamp mvcc_scan_version(const struct mvcc_scan *scan) {
    TODO("2", "return the timestamp of the current row");
}

bool mvcc_scan_met_newer(const struct mvcc_scan *scan) {
    TODO("2", "say whether any step has passed a newer version");
}

uint64_t mvcc_scan_moves(const struct mvcc_scan *scan) {
    TODO("2", "count the moves of the engine's iterator");
}

void mvcc_scan_seek_bound(struct mvcc_scan *scan, struct slice bound) {
    TODO("3", "make the scan continue from a bound");
}

/* The rest is provided. It works with any design, and you may change it. */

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
