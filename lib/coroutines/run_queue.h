/* run_queue.h - shares the event loop among clients, so that no number of them delays Raft.
 *
 * Input, timers, tasks and turn hooks always run. Work for a client is posted here instead. While
 * the turn has time left, it runs exactly when a task would. Otherwise it waits for a later turn.
 *
 * Waiting work is sorted into levels by the time that its request has used so far, and each level
 * has its own time budget in every turn. So a short statement does not wait behind long ones, and
 * long ones still take turns (a multilevel feedback queue: Corbato et al., 1962).
 *
 * Invariants
 *  1. A turn spends at most twice a level's budget on that level, plus one callback.
 *  2. Every level that has waiting work runs some in every turn, first in, first out.
 *  3. Where computing takes no time, as in the simulator, nothing ever waits.
 *
 * Only on the loop's thread. */
#ifndef CAIRN_RUN_QUEUE_H
#define CAIRN_RUN_QUEUE_H

#include "env.h"

/* What one request has used. Zero-filled at first. */
struct run_account {
    uint64_t used_ns;
    uint64_t turn;   /* in which it ran last */
    bool is_metered; /* if not, used_ns does not grow */
    bool is_urgent;  /* stays in the first level, whatever it has used */
};

/* Embedded in its owner. The callback should return within about a millisecond, and may free it. */
struct run_item {
    struct env *env;
    void (*callback)(void *arg);
    void *arg;
    struct run_account *account; /* must outlive the callback; NULL: always in the first level */
    /* Private to the queue: */
    struct env_task task;
    struct run_level *waits_in; /* NULL: it does not wait */
    uint64_t since_ns;
    struct run_item *prev, *next;
};

/* Runs the callback once, in this turn or a later one. No-op if the item is posted already. */
void run_queue_post(struct run_item *item);
/* Cancels a posted item. No-op if the item is not posted. */
void run_queue_unpost(struct run_item *item);
/* Whether any work waits for a later turn. */
bool run_queue_has_backlog(const struct env *env);
/* Counts time against the running callback. The queue itself charges what the clock shows; a
 * simulation calls this for the work that it models. */
void run_queue_charge(struct env *env, uint64_t duration_ns);

/* ---- the running coroutine's account (co.c) -------------------------------------------------- */

/* Begins a new request, which moves to later levels as it uses time. A coroutine that never calls
 * this stays in the first level. One that is joined uses the account of its joiner. */
void co_begin_request(void);
/* Keeps the running request in the first level, for work that others wait for, such as a commit.
 * Returns the previous value. Does nothing outside a coroutine. */
bool co_set_urgent(bool is_urgent);

/* ---- for env_impl.h -------------------------------------------------------------------------- */

enum { RUN_LEVELS = 3 };

struct run_level {
    struct run_item *waiting;
    uint64_t spent_ns; /* in the queue's turn */
};

/* Zero-filled at first. */
struct run_queue {
    struct run_level levels[RUN_LEVELS];
    uint64_t turn;
    uint64_t charged_ns; /* to the running callback */
    struct env_timer next_turn;
    struct env_task dispatch;
};

#endif
