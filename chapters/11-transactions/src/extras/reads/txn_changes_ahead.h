/* txn_changes_ahead.h - read-ahead for changes: asks many ranges at once for their first page.
 *
 * A reader that keeps up finds a few changes in each of many ranges, so it spends its time on round
 * trips. Read-ahead never affects the result: a page is used only if it begins exactly at the
 * cursor, and everything else, including every error, is left to txn_changes_next. */
#ifndef CAIRN_TXN_CHANGES_AHEAD_H
#define CAIRN_TXN_CHANGES_AHEAD_H

#include "span.h"
#include "txn_history.h"

enum { TXN_CHANGES_WINDOW_MAX = 64 };

/* The caller sets the first four fields and zeroes the rest. */
struct txn_changes_ahead {
    struct txn *txn;
    const struct span *spans; /* borrowed; each has an end; in the order in which they are read */
    size_t span_count;
    size_t window; /* requests at once; it doubles whenever a range has been read to its end */

    struct ahead_request *requests; /* in reading order */
    size_t request_count;
    size_t next_span; /* where the next request begins */
    struct buf next_key;
};

/* txn_changes_next for a cursor over the rest of spans[span]. All cursors have the same `after`.
 * Spans may be skipped or left unfinished, but not revisited. */
enum status txn_changes_ahead_next(struct txn_changes_ahead *ahead, size_t span,
                                   struct txn_changes *cursor, struct arena *arena,
                                   const Cairn__KvChangesReply **page,
                                   struct error *error) MUST_CHECK;
/* Cancels the remaining requests. Call it before the transaction is freed. Never suspends. */
void txn_changes_ahead_deinit(struct txn_changes_ahead *ahead);

#endif
