/* store_quiesce.h - lets a leader's row locks run out before it transfers its leadership.
 *
 * Row locks live in the leader's memory, so a transfer would fail their holders with a conflict. A
 * busy range is never free of locks, unless new ones are delayed. While a store quiesces, it
 * answers NOT_LEADER to a transaction that asks for its first lock, and the gateway retries.
 * Transactions that hold or await a lock go on, and so do those for which a holder may be waiting.
 * On the loop. */
#ifndef CAIRN_STORE_QUIESCE_H
#define CAIRN_STORE_QUIESCE_H

#include "env.h"
#include "lock_table.h"

struct store;

#define STORE_QUIESCE_LIMIT_NS NS_PER_S

/* Quiesces until no lock is left, or for STORE_QUIESCE_LIMIT_NS, and then calls `done` with `arg`
 * and `heir`, unless the store has been closed. The store must not be quiescing. */
void store_quiesce(struct store *store, void (*done)(void *arg, uint64_t heir), void *arg,
                   uint64_t heir);
bool store_is_quiescing(const struct store *store);
/* Whether the request must be answered with NOT_LEADER. */
bool store_delays_lock(const struct store *store, struct lock_request request);
/* Whether a change of leader would cost a transaction a lock or a receipt (lock_span.h). */
bool store_has_lock_holders(const struct store *store);

/* The store's own state. */
struct store_quiescence {
    struct env_timer poll; /* runs while the store quiesces */
    uint64_t deadline_ns, heir;
    hlc_timestamp began; /* the newest timestamp that was known at the start */
    void (*done)(void *arg, uint64_t heir);
    void *arg;
};

#endif
