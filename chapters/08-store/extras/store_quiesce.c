/* store_quiesce.c - see the header. */
#include "store_quiesce.h"

#include <assert.h>

#include "store_internal.h"

#define POLL_NS (2 * NS_PER_MS)

static void on_poll(void *arg) {
    struct store *store = arg;
    struct store_quiescence *quiescence = &store->quiescence;
    if (store->closed) return;
    if (lock_table_locks(store->locks) > 0 && env_now_ns(store->env) < quiescence->deadline_ns)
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
        .done = done,
        .arg = arg};
    env_timer_init(&store->quiescence.poll, on_poll, store);
    env_timer_start(store->env, &store->quiescence.poll, env_now_ns(store->env));
}

bool store_is_quiescing(const struct store *store) {
    return env_timer_started(&store->quiescence.poll);
}
