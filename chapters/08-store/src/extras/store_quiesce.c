/* store_quiesce.c - see the header. */
#include "store_quiesce.h"

#include <assert.h>

#include "lock_span.h"
#include "store_internal.h"

#define POLL_NS (2 * NS_PER_MS)

static void on_poll(void *arg) {
    struct store *store = arg;
    struct store_quiescence *quiescence = &store->quiescence;
    if (store->closed) return;
    if (store_has_lock_holders(store) && env_now_ns(store->env) < quiescence->deadline_ns)
        env_timer_start(store->env, &quiescence->poll, env_deadline_ns(store->env, POLL_NS));
    else
        quiescence->done(quiescence->arg, quiescence->heir);
}

void store_quiesce(struct store *store, void (*done)(void *arg, uint64_t heir), void *arg,
                   uint64_t heir) {
    assert(!store_is_quiescing(store));
    store->quiescence = (struct store_quiescence){
        .deadline_ns = env_deadline_ns(store->env, STORE_QUIESCE_LIMIT_NS),
        .heir = heir,
        .began = store->options.tickets->known,
        .done = done,
        .arg = arg};
    env_timer_init(&store->quiescence.poll, on_poll, store);
    env_timer_start(store->env, &store->quiescence.poll, env_now_ns(store->env));
}

bool store_is_quiescing(const struct store *store) {
    return env_timer_started(&store->quiescence.poll);
}

/* A holder that waits in another range may be waiting for a transaction that is delayed here. Those
 * that pass because of that get at least half of the time to finish. */
static bool may_block_holder(const struct store *store) {
    uint64_t halfway_ns = store->quiescence.deadline_ns - STORE_QUIESCE_LIMIT_NS / 2;
    return env_now_ns(store->env) < halfway_ns && lock_table_has_blocked_holder(store->locks);
}

/* An unnumbered request may be a holder's call of nextval. A request that is not its transaction's
 * first may come from a holder in another range that quiesces too. Of those, only the transactions
 * that began earlier pass, so that their number falls to zero. */
bool store_delays_lock(const struct store *store, struct lock_request request) {
    if (!store_is_quiescing(store) || lock_table_knows(store->locks, request.txn)) return false;
    if (request.number == 0) return !lock_table_has_numbered_holder(store->locks);
    if (request.number == 1) return true;
    return request.txn.begin > store->quiescence.began && !may_block_holder(store);
}

bool store_has_lock_holders(const struct store *store) {
    return !lock_table_is_empty(store->locks);
}
