/* ticket.h - when a write takes effect, by one clock for the whole cluster.
 *
 * A *ticket* is a hybrid logical timestamp (hlc.h) that the cluster's clock gave out. Versions are
 * stamped with tickets, and snapshots are read at them. So the order of tickets is the order of
 * transactions, wherever their rows lie.
 *
 * Who draws a ticket may have to ask another node. The clock of a cluster is a Raft group of its
 * own; a node of one has its clock in the process (ticket_local_new).
 *
 * (A timestamp oracle: Peng and Dabek, "Large-scale Incremental Processing Using Distributed
 * Transactions and Notifications", OSDI 2010, 2.3.)
 *
 * Invariants
 *  1. A ticket that is asked for after another one was settled, anywhere, is larger.
 *  2. `known` was given out (or is 0): it is never a mere bound.
 *
 * Loop only; waiting is a callback. */
#ifndef CAIRN_TICKET_H
#define CAIRN_TICKET_H

#include "env.h"
#include "hlc.h"

/* Embedded in its owner, which lives until `done` or ticket_leave. */
struct ticket_wait {
    /* Once, in a later step than the call. OK, and the ticket; UNAVAILABLE: the clock could not
     * be asked in time, try again. It may draw again. */
    void (*done)(struct ticket_wait *wait, enum status status, hlc_timestamp ticket);
    void *arg;
    /* the clock's: */
    struct ticket_wait *next, **at; /* at NULL: not waiting */
};

struct ticket_clock;

struct ticket_clock_ops {
    enum status (*draw)(struct ticket_clock *clock, struct ticket_wait *wait, hlc_timestamp *out);
    /* NULL: every ticket is settled when it is drawn, as it is where there is one clock. */
    enum status (*settle)(struct ticket_clock *clock, struct ticket_wait *wait,
                          hlc_timestamp ticket);
};

enum { TICKET_MINUTES = 10 };

/* What every clock begins with. */
struct ticket_clock {
    const struct ticket_clock_ops *ops;
    hlc_timestamp known; /* the largest ticket that this node has heard of */
    /* What it was in the last minutes, newest first; 0: before the start. */
    hlc_timestamp known_then[TICKET_MINUTES + 1];
    uint64_t noted_ns;
    bool stands;               /* nobody has been told yet that the last two notes are equal */
    struct cluster_time *time; /* cluster_time.h; NULL: the node's wall clock is trusted */
};

/* Somebody showed us a ticket. */
static inline void ticket_heard(struct ticket_clock *clock, hlc_timestamp ticket) {
    if (ticket > clock->known) clock->known = ticket;
}

/* The largest ticket that this node had heard of ten minutes ago, or a little earlier; 0: that is
 * not known yet. Correct if somebody asks every minute, and it is the same for all who ask. */
hlc_timestamp ticket_known_long_ago(struct ticket_clock *clock, uint64_t now_ns);
/* Whether the caller should draw a ticket, only to keep those notes moving: nobody has drawn one
 * for a minute. That wakes the clock, so of all who ask in that minute only the first is told. */
bool ticket_is_overdue(struct ticket_clock *clock);

/* OK: *out is the ticket. WOULD_BLOCK: it comes by wait->done. */
static inline enum status ticket_draw(struct ticket_clock *clock, struct ticket_wait *wait,
                                      hlc_timestamp *out) {
    enum status status = clock->ops->draw(clock, wait, out);
    if (status == STATUS_OK) ticket_heard(clock, *out);
    return status;
}

/* Comes before anyone can learn of what happened at `ticket`. OK: every ticket that is drawn from
 * now on, anywhere, is larger. WOULD_BLOCK: that holds once wait->done comes. Several clocks of
 * known error would wait out that error here (Spanner's commit wait: Corbett and others, 2012,
 * 4.1.2). */
static inline enum status ticket_settle(struct ticket_clock *clock, struct ticket_wait *wait,
                                        hlc_timestamp ticket) {
    return clock->ops->settle ? clock->ops->settle(clock, wait, ticket) : STATUS_OK;
}

/* Nobody waits any more; `done` will not come. No-op if it was not waiting. */
static inline void ticket_leave(struct ticket_wait *wait) {
    if (wait->at == NULL) return;
    *wait->at = wait->next;
    if (wait->next != NULL) wait->next->at = wait->at;
    wait->at = NULL;
}

/* For a node of one: tickets cost nothing. The wall clock may go back; tickets never do, as long as
 * ticket_heard tells of those that the data holds. */
struct ticket_clock *ticket_local_new(struct env *env);
void ticket_local_free(struct ticket_clock *clock); /* NULL is fine */

#endif
