/* clock_core.h - the cluster's clock without I/O or a clock of its own: who may give out which
 * ticket.
 *
 * Every member of the clock's Raft group has a core; that of the leader gives tickets out. Events
 * go in by clock_step. What is to be done comes back in an update, which the shell
 * (cluster_clock.h) carries out at once.
 *
 *   a node asks for tickets  ->  is this node the leader, surely?  ->  is there room below the
 *                                a lease says so, else a proof         bound? else wait for a new
 *                                                                      one
 *
 * The *bound* is replicated: tickets lie below it, always. The next leader begins at the bound, so
 * it need not know which tickets the last one gave out. It is raised ahead of need, for as long as
 * tickets are asked for. (Percolator's oracle allots itself timestamps like that; Peng and Dabek,
 * 2010, 2.3. Its one server is a Raft group here.)
 *
 * Invariants
 *  1. A ticket is larger than all that were given out before it was asked for, by any node.
 *  2. A ticket is below the bound that is committed.
 *  3. Nothing is given out unless this node led at some moment after it was asked for. So a leader
 *     that was deposed, and has not heard of it, stays silent.
 *  4. The bound is at most CLOCK_AHEAD_NS + extra_ahead_ns ahead of the wall clock, unless that
 *     went back: then tickets count on from where they are.
 *
 * None of them depends on wall clocks. Invariant 3 depends on the rates of monotonic clocks as far
 * as Raft's lease does (raft_lease.c). Pure. */
#ifndef CAIRN_CLOCK_CORE_H
#define CAIRN_CLOCK_CORE_H

#include <stddef.h>

#include "hlc.h"

#define CLOCK_AHEAD_NS UINT64_C(200000000)

enum {
    CLOCK_ASKERS_MAX = 64,        /* nodes that wait for an answer at the same time */
    CLOCK_TICKETS_MAX = 64 * 1024 /* in one answer */
};

enum clock_event_type {
    CLOCK_EVENT_BOUND,   /* .bound is committed, and applied here */
    CLOCK_EVENT_LEADS,   /* this node leads, and has applied all bounds of earlier leaders */
    CLOCK_EVENT_FOLLOWS, /* it no longer does */
    CLOCK_EVENT_ASKED,   /* .node wants .count tickets; forgets what it asked for before */
    CLOCK_EVENT_PROVED,  /* the end of update.prove; .ok: we led at some moment after it */
    CLOCK_EVENT_RAISED,  /* the end of update.bound; if it was committed, BOUND came before */
    CLOCK_EVENT_TICK     /* only time passed */
};

struct clock_event {
    enum clock_event_type type;
    uint64_t now_ns, wall_ns; /* monotonic; since 1970 */
    uint64_t lease_end_ns;    /* until then nobody else leads; 0: who knows */
    hlc_timestamp bound;
    uint64_t node;
    uint32_t count;
    bool ok;
};

/* Tickets `first` to `first` + `count` - 1 are the node's. first 0: it must ask another leader, or
 * again. */
struct clock_answer {
    uint64_t node;
    hlc_timestamp first;
    uint32_t count;
};

struct clock_update {
    hlc_timestamp bound; /* to replicate; 0: nothing. Answer by RAISED */
    bool prove;          /* find out whether we still lead. Answer by PROVED */
    struct clock_answer answers[CLOCK_ASKERS_MAX + 1];
    size_t answer_count;
    uint64_t deadline_ns; /* when a TICK is due; UINT64_MAX: never */
};

enum clock_proof { PROOF_MISSING, PROOF_UNDER_WAY, PROOF_GIVEN };

struct clock_asker {
    uint64_t node;
    uint32_t count;
    enum clock_proof proof; /* that we led after it asked */
};

/* {0} is a core that follows and knows no bound. */
struct clock_core {
    bool leads;
    hlc_timestamp bound;   /* committed */
    hlc_timestamp last;    /* while we lead: all tickets up to it are given out, or never will be */
    bool raising, proving; /* an update's demand is not answered yet */
    uint64_t asked_ns;     /* when tickets were last asked for */
    uint64_t raise_again_ns; /* not before: the last try failed */
    struct clock_asker askers[CLOCK_ASKERS_MAX];
    size_t asker_count;
    uint64_t extra_ahead_ns; /* for groups that replicate slowly; may be set at any time */
};

/* `update` need not be initialized. */
void clock_step(struct clock_core *core, const struct clock_event *event,
                struct clock_update *update);

/* One ticket at once, for the leader's own node; the event's type does not matter. 0: go by
 * CLOCK_EVENT_ASKED. */
hlc_timestamp clock_draw(struct clock_core *core, const struct clock_event *event);

void clock_check_invariants(const struct clock_core *core);

#endif
