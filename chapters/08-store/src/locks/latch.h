/* latch.h - short holds on spans of keys, from the evaluation of a command until its effect is
 * applied.
 *
 * (After CockroachDB's spanlatch manager.) A guard holds all latches of one command. It is
 * granted when no conflicting latch of an earlier guard is left; two latches conflict if their
 * spans overlap and at least one of them writes.
 *
 * Invariants
 *  1. Two granted guards have no conflicting latches.
 *  2. First come, first served: a guard waits for every conflicting guard that came before it and
 *     for none that came after. So nobody starves, and no cycle of guards can wait for each
 *     other.
 *  3. Acquiring and releasing a latch costs O(log n + conflicts): also a read latch on a key that
 *     thousands read.
 *
 * Loop only; waiting is a callback. No I/O, no clock. */
#ifndef CAIRN_LATCH_H
#define CAIRN_LATCH_H

#include <stddef.h>

#include "span.h"

struct latch_guard;

/* Filled in by the guard's owner: span and access. Its slices live as long as it is held. */
struct latch {
    struct span span;
    enum span_access access;
    uint32_t key_count; /* not 0: it holds only these keys of the span (latch_list.h) */
    const struct slice *keys;
    /* the manager's: a node of a treap ordered by start, which knows the furthest end below it, and
     * whether anything below it writes */
    struct latch_guard *guard;
    uint64_t sequence; /* order of arrival */
    uint64_t priority;
    struct latch *left, *right;
    const struct latch *furthest;
    bool any_writes;
};

/* Embedded in its owner. */
struct latch_guard {
    struct latch *latches;
    size_t count;
    /* Called once, inside latches_release of another guard, unless it was granted at once. It
     * must not acquire or release latches: it notes that the guard may go on. */
    void (*granted)(struct latch_guard *guard);
    void *arg;
    /* What it writes will be stamped above this ticket (ticket.h); 0: nobody knows yet. For those
     * who read the past (latch_watch.h). */
    uint64_t above;
    /* The smaller, the older: who keeps its latches for longer than its command, and so may have to
     * wait for others elsewhere. 0: does not. */
    uint64_t rank;
    /* the manager's: */
    uint64_t oldest_ahead; /* the smallest rank among those it waits for, and whom these wait for */
    size_t blockers;       /* pairs of conflicting latches with earlier guards */
    bool active;
    struct latch_watch *watches; /* that wait for this guard */
};

struct latches {
    struct latch *root;
    uint64_t sequence;
    size_t count;   /* latches */
    size_t waiting; /* guards */
};

void latches_init(struct latches *latches);

/* True if some key may lie in both. */
bool latches_overlap(const struct latch *a, const struct latch *b);

/* True: granted. False: it waits, and `granted` will be called. */
bool latches_acquire(struct latches *latches, struct latch_guard *guard);
/* Whether a guard that waits has someone older ahead of it. Who waits only for younger ones never
 * waits in a circle. */
static inline bool latch_waits_for_older(const struct latch_guard *guard) {
    return guard->rank != 0 && guard->oldest_ahead != 0 && guard->oldest_ahead <= guard->rank;
}
/* A granted or a waiting guard. No-op if it is not active. */
void latches_release(struct latches *latches, struct latch_guard *guard);
/* The same for granted guards that hold most of the latches, in one pass over all latches. */
void latches_release_many(struct latches *latches, struct latch_guard *const *guards, size_t count);
/* The latches of `from` behind the first `kept` go over to `to`, which is not active yet. They stay
 * where they are, in memory and in every queue: the array must outlive both guards. `from` must be
 * granted; who waits for it looks again when it is released, and finds `to`. */
void latches_hand_over(struct latch_guard *from, size_t kept, struct latch_guard *to);

/* Asserts the order, what nodes know of those below, and invariant 1. */
void latches_check_invariants(const struct latches *latches);

#endif
