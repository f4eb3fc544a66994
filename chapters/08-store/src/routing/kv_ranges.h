/* kv_ranges.h - what a router and a server of commands ask about ranges.
 *
 * Whoever cuts the key space into ranges answers. A cluster that is one range needs none
 * of this: kv_router.h and kv_server_register do without. On the loop. */
#ifndef CAIRN_KV_RANGES_H
#define CAIRN_KV_RANGES_H

#include "buf.h"
#include "kv.h"
#include "raft.h"

struct kv_ranges;

/* Where a call may go. Valid until the loop's next event. */
struct kv_route {
    struct kv_range range;
    struct store *store;               /* this node's replica; NULL: it has none, or none yet */
    uint64_t members[RAFT_MAX_VOTERS]; /* the nodes that hold the range */
    size_t member_count;
    uint64_t *leader; /* the router's note: whom the last answer named; 0: nobody */
};

struct kv_ranges_ops {
    /* The range that holds `key`, or with `before` the keys just below it. It may be a guess: then
     * the answer of who is asked sets it right. */
    void (*find)(struct kv_ranges *self, struct slice key, bool before, struct kv_route *out);
    /* What an answer told (`describe`). Anything may stand in it. */
    void (*learn)(struct kv_ranges *self, struct slice description);

    /* For the server. OK; NOT_LEADER: no replica is here, or nobody knows of the key; WRONG_RANGE:
     * another range holds the key, and `describe` says which. In any case *out is this node's store
     * of `range`, or NULL. */
    enum status (*serve)(struct kv_ranges *self, uint64_t range, struct slice key,
                         struct store **out);
    /* Appends what this node knows of where `key` is. */
    void (*describe)(struct kv_ranges *self, struct slice key, struct buf *out);
};

struct kv_ranges {
    const struct kv_ranges_ops *ops;
    /* A call, of this node or another, waits for a range that this node does not lead. Comes again
     * and again while it waits. It must not call the router. May be NULL. */
    void (*on_wait)(void *arg, uint64_t range);
    void *on_wait_arg;
};

static inline void kv_ranges_note_wait(const struct kv_ranges *ranges, uint64_t range) {
    if (ranges != NULL && ranges->on_wait != NULL) ranges->on_wait(ranges->on_wait_arg, range);
}

#endif
