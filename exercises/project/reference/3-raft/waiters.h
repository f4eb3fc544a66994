/* waiters.h - coroutines that wait for the reply to a request, found by the request's ID. */
#ifndef PROJECT_WAITERS_H
#define PROJECT_WAITERS_H

#include "arena.h"
#include "env.h"

struct waiters *waiters_new(struct env *env);
/* IDs are random, so that those of other nodes, or from before a restart, match no waiter. */
uint64_t waiters_new_id(struct waiters *waiters);
/* Suspends the coroutine. Returns the reply, copied to `arena`, or NULL after half a second. */
const char *waiters_wait(struct waiters *waiters, struct arena *arena, uint64_t id);
/* Does nothing if no coroutine is waiting for this ID. */
void waiters_complete(struct waiters *waiters, uint64_t id, const char *reply);

#endif
