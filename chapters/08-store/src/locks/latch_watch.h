/* latch_watch.h - reads of a snapshot: they wait for writes, and hold nobody up.
 *
 * A snapshot is complete once every write is applied that may still be stamped at or below its
 * ticket. These writes are known: each has its latches, and got them before the snapshot was heard
 * of here. So a read needs no latch. It waits for one of them at a time, and looks again when that
 * one is done.
 *
 * Invariant: a watch that is clear at `at` stays clear. Who is granted latches later draws a later
 * ticket.
 *
 * Loop only. No I/O, no clock. */
#ifndef CAIRN_LATCH_WATCH_H
#define CAIRN_LATCH_WATCH_H

#include "latch.h"

/* Embedded in its owner. */
struct latch_watch {
    const struct latch *latches; /* what is read: of these only the spans count */
    size_t count;
    uint64_t at; /* the snapshot's ticket; UINT64_MAX: the newest state */
    /* Called once, inside latches_release, unless it was clear at once. As latch_guard.granted. */
    void (*clear)(struct latch_watch *watch);
    void *arg;
    /* the manager's: */
    struct latch_watch *next, **link; /* link NULL: it does not wait */
};

/* True: there is nothing to wait for. False: `clear` will be called. */
bool latch_watch_begin(const struct latches *latches, struct latch_watch *watch);
/* No-op if it does not wait. */
void latch_watch_end(struct latch_watch *watch);

/* Whether a write that has its latches touches the span. */
bool latches_write_under_way(const struct latches *latches, const struct span *span);

/* ---- for latch.c ---------------------------------------------------------------------------- */

void latch_watches_look_again(const struct latches *latches, struct latch_guard *gone);

#endif
