/* skip_scan.c - tracks the current run of tombstones, and seeks when it reaches a cached span. */
#include "skip_scan.h"

#include <assert.h>

#include "mvcc_internal.h"

static void set_bound(struct buf *bound, struct slice key, bool after_versions) {
    buf_clear(bound);
    if (after_versions)
        mvcc_bound_after(bound, key);
    else
        buf_append_slice(bound, key);
}

static void record_run(struct skip_scan *scan, struct slice to) {
    struct slice from = buf_slice(&scan->run.from);
    empty_view_record(scan->view, (struct empty_span){.start = scan->reverse ? to : from,
                                                      .end = scan->reverse ? from : to,
                                                      .since = scan->run.since});
}

static void clear_run(struct skip_scan *scan) {
    buf_clear(&scan->run.from);
    scan->run.tombstones = 0;
    scan->run.since = 0;
    scan->run.follows_span = false;
}

static void end_run(struct skip_scan *scan) {
    if (scan->run.tombstones >= SKIP_SCAN_RUN_MIN) record_run(scan, buf_slice(&scan->run.to));
    clear_run(scan);
}

static void extend_run(struct skip_scan *scan) {
    struct slice prefix = mvcc_scan_prefix(scan->rows);
    hlc_timestamp version = mvcc_scan_version(scan->rows);
    if (scan->run.from.len == 0) set_bound(&scan->run.from, prefix, scan->reverse);
    set_bound(&scan->run.to, prefix, !scan->reverse);
    if (version > scan->run.since) scan->run.since = version;
    scan->run.tombstones++;
}

/* Seeks past the cached span at `bound`, if there is one. The run that leads up to it is recorded
 * however short it is: this closes the hole that a write cut, once that row is deleted too. */
static bool try_skip(struct skip_scan *scan, struct slice bound) {
    struct empty_span span;
    if (!empty_view_find(scan->view, bound, scan->reverse, scan->timestamp, &span)) return false;
    if (scan->run.tombstones > 0 || scan->run.follows_span)
        record_run(scan, scan->reverse ? span.end : span.start);
    clear_run(scan);
    set_bound(&scan->run.from, scan->reverse ? span.start : span.end, false);
    scan->run.follows_span = true;
    mvcc_scan_seek_bound(scan->rows, buf_slice(&scan->run.from));
    if (span.since > scan->newest_skipped) scan->newest_skipped = span.since;
    return true;
}

void skip_scan_init(struct skip_scan *scan, const struct store_reader *reader,
                    const struct mvcc_scan_options *options, struct empty_view *view) {
    assert(options->tombstones);
    *scan = (struct skip_scan){.rows = mvcc_scan_new(reader, options),
                               .view = view,
                               .timestamp = options->timestamp,
                               .reverse = options->reverse};
    if (view == NULL) return;
    if (scan->reverse)
        mvcc_encode_end(&scan->run.from, options->end);
    else
        mvcc_encode_prefix(&scan->run.from, options->start);
    try_skip(scan, buf_slice(&scan->run.from));
}

void skip_scan_deinit(struct skip_scan *scan) {
    end_run(scan);
    if (scan->rows != NULL) mvcc_scan_free(scan->rows);
    buf_deinit(&scan->probe);
    buf_deinit(&scan->run.from);
    buf_deinit(&scan->run.to);
}

bool skip_scan_step(struct skip_scan *scan) {
    if (scan->view == NULL) return mvcc_scan_step(scan->rows);
    bool passed_newer;
    while (mvcc_scan_step_noting_newer(scan->rows, &passed_newer)) {
        bool is_live = !mvcc_scan_is_tombstone(scan->rows);
        /* A version that is too new for this scan may be a live row for the next. */
        if (is_live || passed_newer) end_run(scan);
        if (is_live) return true;
        scan->view->tombstones_read++;
        set_bound(&scan->probe, mvcc_scan_prefix(scan->rows), scan->reverse);
        if (try_skip(scan, buf_slice(&scan->probe))) continue;
        if (!passed_newer) extend_run(scan);
        return true;
    }
    return false;
}

void skip_scan_seek(struct skip_scan *scan, struct slice key) {
    end_run(scan);
    mvcc_scan_seek(scan->rows, key);
}
