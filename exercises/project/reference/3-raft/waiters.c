/* waiters.c - an array of waiters, each on the stack of its coroutine. */
#include "waiters.h"

#include "co.h"
#include "mem.h"

#define TIMEOUT_NS (500 * NS_PER_MS)

struct waiter {
    uint64_t id;
    struct co *coroutine;
    struct arena *arena;
    const char *reply;
};

struct waiters {
    struct env *env;
    struct prng prng;
    struct waiter **active;
    size_t count, capacity;
};

struct waiters *waiters_new(struct env *env) {
    struct waiters *waiters = MEM_NEW(struct waiters);
    waiters->env = env;
    env_random(env, "request IDs", &waiters->prng);
    return waiters;
}

uint64_t waiters_new_id(struct waiters *waiters) { return prng_u64(&waiters->prng); }

static void on_timeout(void *coroutine) { co_wake(coroutine); }

const char *waiters_wait(struct waiters *waiters, struct arena *arena, uint64_t id) {
    struct waiter waiter = {.id = id, .coroutine = co_self(), .arena = arena};
    MEM_GROW(waiters->active, waiters->count, waiters->capacity);
    waiters->active[waiters->count++] = &waiter;

    struct env_timer timer;
    env_timer_init(&timer, on_timeout, co_self());
    env_timer_start(waiters->env, &timer, env_deadline_ns(waiters->env, TIMEOUT_NS));
    while (!waiter.reply && env_timer_started(&timer))
        if (co_await() != STATUS_OK) break;
    env_timer_stop(&timer);

    for (size_t i = 0; i < waiters->count; i++)
        if (waiters->active[i] == &waiter) waiters->active[i] = waiters->active[--waiters->count];
    return waiter.reply;
}

void waiters_complete(struct waiters *waiters, uint64_t id, const char *reply) {
    for (size_t i = 0; i < waiters->count; i++) {
        struct waiter *waiter = waiters->active[i];
        if (waiter->id != id) continue;
        waiter->reply = arena_strdup(waiter->arena, reply);
        co_wake(waiter->coroutine);
    }
}
