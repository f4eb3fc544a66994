/* txn_deadlock.h - waiting for row locks: timeouts, and deadlocks that span several ranges. */
#ifndef CAIRN_TXN_DEADLOCK_H
#define CAIRN_TXN_DEADLOCK_H

#include "txn.h"

/* `alarm` fires when a locking read has gone unanswered for `limit_ns` (0: never); its callback may
 * cancel the request. The timer must outlive the transaction. Never suspends. */
void txn_set_lock_alarm(struct txn *txn, struct env_timer *alarm, uint64_t limit_ns);

/* ---- for the gateway ------------------------------------------------------------------------- */

/* A locking read that has not been answered yet. */
struct txn_wait {
    struct slice key; /* the key by which the read was routed to its range */
    unsigned looks;   /* how many rounds of deadlock detection have seen this wait */
    bool is_victim;
};

/* Like kv_await, for a command that may wait for row locks. DEADLOCK: the transaction was chosen as
 * the victim of a deadlock. */
enum status txn_await_locks(struct txn *txn, const struct kv_call *call,
                            struct error *error) MUST_CHECK;
/* The callback of manager->deadlock_search. */
void txn_search_deadlocks(void *manager);

#endif
