/* kv.h - how a client of commands reaches the leader.
 *
 * A `kv` takes a command (store.h) to wherever it is evaluated: to the leader of the range that
 * holds `key`. Two implementations: local (this node's store and no other) and routing
 * (kv_router.h: this node's store if it leads, else the leader over RPC).
 *
 * A command works on one range. Whoever has keys of several asks kv_locate first, and makes a call
 * for each range.
 *
 * Retries: what may be sent again (retry_is_safe) the router sends again, with pauses, until the
 * request's deadline. A write whose fate is unknown (the connection broke after it was sent) ends
 * with UNKNOWN_OUTCOME, unless the call is marked idempotent: then it is repeated too.
 *
 * On the loop; only kv_await suspends. */
#ifndef CAIRN_KV_H
#define CAIRN_KV_H

#include "budget.h"
#include "buf.h"
#include "env.h"
#include "request.h"
#include "slice.h"
#include "status.h"

struct kv;
struct store;

enum { KV_SMALL_REPLY_BYTES = 256 * 1024 };

/* Embedded in its owner, which must live until `done`. Zero what is not set. */
struct kv_call {
    uint32_t command;
    struct slice key;     /* borrowed until done; empty: the first range */
    struct slice payload; /* borrowed until done */
    bool idempotent; /* repeating it is harmless: reads, and writes that recognise themselves */
    struct request request; /* the deadline also bounds the retries */
    /* Once; possibly before kv_start returns. reply: OK only, valid during the call. */
    void (*done)(struct kv_call *call, enum status status, struct slice reply,
                 const struct error *error);
    void *arg;
    bool follower_read; /* a read in the past: the nearest replica is tried before the leader */
    void *state;        /* the kv's */
    /* For kv_await, of reads: */
    struct budget *memory; /* NULL, or charged for the reply until the coroutine runs again */
    bool is_abandonable;   /* a cancelled request ends the wait at once, and not with the answer */
};

/* A range, as far as this node knows. */
struct kv_range {
    uint64_t id;
    struct slice start, end; /* end empty: no bound. Valid until the loop's next event */
    uint64_t leader;         /* a guess; 0: none */
};

struct kv_ops {
    void (*start)(struct kv *self, struct kv_call *call);
    void (*locate)(struct kv *self, struct slice key, bool before, struct kv_range *out);
};

struct kv {
    const struct kv_ops *ops;
};

static inline void kv_start(struct kv *kv, struct kv_call *call) { kv->ops->start(kv, call); }

/* The range that holds `key`, or with `before` the keys just below it (empty: the last range). */
static inline struct kv_range kv_locate(struct kv *kv, struct slice key, bool before) {
    struct kv_range range;
    kv->ops->locate(kv, key, before, &range);
    return range;
}

/* The same for a coroutine: suspends until the answer. Of `call` all but `done` and `arg` count; it
 * is copied. `reply` is overwritten. CANCELLED when the coroutine is cancelled: for a write that
 * has the sense of UNKNOWN_OUTCOME. TOO_LARGE with CAUSE_REPLY_MEMORY: the reply is not small, and
 * does not fit into call->memory. `error` may be NULL. */
enum status kv_await(struct kv *kv, const struct kv_call *call, struct buf *reply,
                     struct error *error) MUST_CHECK;

/* Local: calls go to `store`, or fail with NOT_LEADER. */
struct kv *kv_local_new(struct store *store);
void kv_local_free(struct kv *kv);

#endif
