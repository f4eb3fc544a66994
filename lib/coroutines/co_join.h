/* co_join.h - waiting for another coroutine to end. Implemented in co.c. */
#ifndef CAIRN_CO_JOIN_H
#define CAIRN_CO_JOIN_H

#include "co.h"

/* Suspends the running coroutine until the function of `child` has returned, which it has not yet.
 * A coroutine has at most one joiner. A cancellation does not end the wait, but stays pending for
 * the next co_await. co_finish on the joiner finishes the child first. */
void co_join(struct co *child);

#endif
