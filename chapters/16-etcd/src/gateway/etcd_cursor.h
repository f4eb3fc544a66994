/* etcd_cursor.h - a watcher's position in the history, and the events that it wants. Pure.
 *
 * Events arrive in pages of whole revisions. Pages may overlap, because a watcher is served both by
 * reads of its own and by the gateway's feed.
 *
 * Invariants
 *  1. The watcher has received each matching event below next_revision once, in order.
 *  2. next_revision never decreases.
 *  3. A progress notification for revision R follows all of the watcher's events up to R and
 *     precedes all later ones, so the client can resume at R + 1. */
#ifndef CAIRN_ETCD_CURSOR_H
#define CAIRN_ETCD_CURSOR_H

#include "etcd_api.h"

struct etcd_cursor {
    struct etcd_interval keys;
    int64_t next_revision;
    bool skips_puts, skips_deletes;
};

/* Sets next_revision for a watch created at revision `current`. It starts at `requested`, or after
 * `current` if that is 0. False if the start is below `compacted`. */
bool etcd_cursor_start(struct etcd_cursor *cursor, int64_t requested, int64_t current,
                       int64_t compacted) MUST_CHECK;
/* Whether the event is in the cursor's interval, passes its filters and is not below
 * next_revision. */
bool etcd_cursor_wants(const struct etcd_cursor *cursor, const Mvccpb__Event *event);
/* Records that all wanted events up to and including `revision` have been sent. */
void etcd_cursor_advance(struct etcd_cursor *cursor, int64_t revision);
/* Whether the watcher would miss nothing if it got only the events after `feed_revision`. */
bool etcd_cursor_can_follow(const struct etcd_cursor *cursor, int64_t feed_revision);
/* Whether a progress notification for `revision` keeps invariant 3. */
bool etcd_cursor_is_at(const struct etcd_cursor *cursor, int64_t revision);

#endif
