/* skip_scan.h - a scan that seeks over cached empty spans, and records new ones.
 *
 * It returns the same live rows as mvcc_scan. It also stops at the tombstones that it cannot skip,
 * so that the caller can bound the work of a page. Runs on the loop or on a lane. */
#ifndef CAIRN_SKIP_SCAN_H
#define CAIRN_SKIP_SCAN_H

#include "empty_spans.h"

/* A seek costs about as much as reading this many deleted rows. Shorter runs are not recorded. */
enum { SKIP_SCAN_RUN_MIN = 8 };

struct skip_scan {
    struct mvcc_scan *rows;       /* for the current row and the status; do not move it */
    hlc_timestamp newest_skipped; /* at or above every skipped tombstone */

    struct empty_view *view;
    hlc_timestamp timestamp;
    bool reverse;
    struct buf probe; /* scratch */
    /* The deleted rows passed since the last live one. Bounds are in the order of the scan. */
    struct {
        struct buf from, to; /* `from` is empty if there is no run */
        size_t tombstones;
        hlc_timestamp since;
        bool follows_span;
    } run;
};

/* options->tombstones must be set, and the bounds must lie within the range. With a NULL view it
 * neither skips nor records. */
void skip_scan_init(struct skip_scan *scan, const struct store_reader *reader,
                    const struct mvcc_scan_options *options, struct empty_view *view);
/* Call it before the view is closed. Accepts a zero-filled scan. */
void skip_scan_deinit(struct skip_scan *scan);
/* As mvcc_scan_step and mvcc_scan_seek. */
bool skip_scan_step(struct skip_scan *scan);
void skip_scan_seek(struct skip_scan *scan, struct slice key);

#endif
