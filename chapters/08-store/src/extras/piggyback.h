/* piggyback.h - proposals that nobody waits for travel with the next one that somebody does.
 *
 * A node has one sync in flight. A proposal made behind a client's back would start a sync of its
 * own, on every replica, just before that client's next commit arrives and has to wait for it. So
 * such a proposal waits here, for ten milliseconds at most, and shares the next sync. (Presumed
 * commit writes its last record lazily for the same reason: Mohan, Lindsay and Obermarck, 1986.)
 *
 * One for all stores of a node. On the loop; nothing suspends. */
#ifndef CAIRN_PIGGYBACK_H
#define CAIRN_PIGGYBACK_H

#include "env.h"

/* Embedded in its owner, which lives until `depart` or piggyback_leave. */
struct rider {
    void (*depart)(struct rider *rider);
    struct rider *next;
};

/* {0} is empty, and an empty one needs no cleanup. */
struct piggyback {
    struct rider *riders;
    struct env_timer timer;
};

void piggyback_join(struct piggyback *piggyback, struct env *env, struct rider *rider);
void piggyback_leave(struct piggyback *piggyback, const struct rider *rider);
/* Calls `depart` of all riders, inside. NULL is fine. */
void piggyback_depart(struct piggyback *piggyback);

#endif
