/* gray.h - gray failures of a simulated cluster, and the liveness check.
 *
 * A node with a gray failure keeps running and answers some requests, so that nobody takes it for
 * dead. The safety checks of campaign.h pass on a cluster that does nothing at all; the liveness
 * check demands that a healthy majority commits while the minority stays broken. */
#ifndef CAIRN_GRAY_H
#define CAIRN_GRAY_H

#include "campaign.h"
#include "chaos.h"

enum gray_fault {
    GRAY_STALLED_DISK,
    GRAY_SLOW_DISK,   /* a sync takes 0.1 to 1.5 s */
    GRAY_NO_OUTPUT,   /* no other node hears it */
    GRAY_NO_INPUT,    /* it hears no other node */
    GRAY_ONE_LINK,    /* one direction of its link to one other node is cut */
    GRAY_WRONG_CLOCK, /* its wall clock is off by up to two days */
    GRAY_SLOW_ENGINE, /* its engine accepts writes for 100 ms in every 8 s */
    GRAY_BUSY_LOOP,   /* 400 requests compute without end */
    GRAY_FAULT_COUNT
};

const char *gray_fault_name(enum gray_fault fault);
/* Of a founder, until gray_heal; the last two also end when it goes off. Clients still reach it. */
void gray_inject(struct chaos *chaos, uint64_t node, enum gray_fault fault);
/* Ends every gray failure, and every partition. */
void gray_heal(struct chaos *chaos);

/* While the campaign's clients work, every node but `broken` (0: none) must commit writes to
 * the campaign's busiest tables. Returns how long the last one took, or fails the
 * test after `bound_ns`. */
uint64_t gray_await_commits(struct chaos *chaos, struct campaign *campaign, uint64_t broken,
                            uint64_t bound_ns);

#endif
