/* cluster_feed.h - what has happened lately, found by comparing each picture of the cluster with
 * the one before.
 *
 * So no node has to report anything to anybody, and a cluster that nobody watches pays nothing. The
 * price: what is done and undone between two pictures is missed, and an event's time is known only
 * to lie between them. Pure.
 *
 * Invariants
 *  1. The newest FEED_EVENTS_MAX events are kept.
 *  2. One comparison adds at most FEED_ALIKE_MAX events of a kind; the last of them counts those
 *     that are not told. A death that causes a thousand elections is not pushed out by them. */
#ifndef CAIRN_CLUSTER_FEED_H
#define CAIRN_CLUSTER_FEED_H

#include "cluster_picture.h"

enum { FEED_EVENTS_MAX = 100, FEED_ALIKE_MAX = 10 };

enum feed_kind {
    FEED_ELECTION,   /* `node` leads `range`, after `other` (0: after nobody) */
    FEED_LEADERLESS, /* `range` has lost its leader `other` */
    FEED_SPLIT,      /* `range` was cut from range `other`, at the key `text` */
    FEED_MERGE,      /* `range` has absorbed range `other`, which began at the key `text` */
    FEED_LEARNER,    /* `node` is being filled with `range` */
    FEED_MOVE,       /* in `range`, `node` votes and `other` does no longer; either may be 0 */
    FEED_JOIN,       /* this one and the rest are about `node` */
    FEED_SILENCE,
    FEED_RETURN,
    FEED_STANDING, /* which is `text` now */
    FEED_KINDS
};

struct feed_event {
    uint64_t id; /* 1, 2, 3 and so on */
    enum feed_kind kind;
    uint64_t after_wall_ns, at_wall_ns; /* of the two pictures */
    uint64_t range, node, other;
    uint64_t more; /* invariant 2 */
    char text[PICTURE_KEY_MAX + 1];
};

/* Zero-filled is empty. */
struct cluster_feed {
    struct feed_event ring[FEED_EVENTS_MAX];
    uint64_t last_id;
};

/* NULL: there are no more than `age` events. The newest has the age 0. */
const struct feed_event *cluster_feed_at(const struct cluster_feed *feed, size_t age);

/* The comparison of two pictures, range by range so that it can be spread over several turns of the
 * loop. Feed and pictures must live as long as it is used. */
struct feed_comparison {
    struct cluster_feed *feed;
    const struct cluster_picture *before, *now;
    size_t told[FEED_KINDS];             /* its own; zero at first */
    struct feed_event *last[FEED_KINDS]; /* likewise */
};

void feed_compare_nodes(struct feed_comparison *comparison);
/* `range` is one of `now`, or its clock. */
void feed_compare_range(struct feed_comparison *comparison, const struct census_range *range);

#endif
