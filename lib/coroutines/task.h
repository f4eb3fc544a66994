/* task.h - a node's background work, with one owner and one way to end it.
 *
 * A task is a coroutine (co.h) that belongs to a group. The group has its own stacks, so clients'
 * sessions cannot use them up. It sets no limit: whoever starts tasks bounds their number. The
 * group also owns periodic timers, and the state of components that need no other destructor.
 *
 * Invariants
 *  1. After tasks_stop, no task or timer of the group runs, and none starts.
 *  2. Memory from tasks_alloc lives until tasks_free. So a hook or a late reply may still use it
 *     while the other components are destroyed, in whatever order.
 *
 * On the loop or on a coroutine, except where noted. */
#ifndef CAIRN_TASK_H
#define CAIRN_TASK_H

#include "co.h"

struct tasks;

struct tasks *tasks_new(struct env *env);
/* Runs every task to its end, oldest first, with all awaits returning CANCELLED. It may be called
 * again. Not on a coroutine. This function and the next two accept NULL. */
void tasks_stop(struct tasks *tasks);
/* For a destructor to assert that no task uses its component any more. True for NULL. */
bool tasks_have_stopped(const struct tasks *tasks);
/* Stops the group, and frees it with all that it has allocated. */
void tasks_free(struct tasks *tasks);

/* Returns zero-filled memory. tasks_free passes it to `deinit`, which may be NULL, and which must
 * touch no other component. */
void *tasks_alloc(struct tasks *tasks, size_t size_bytes, void (*deinit)(void *state));
#define TASKS_NEW(tasks, type, deinit) ((type *)tasks_alloc((tasks), sizeof(type), (deinit)))

/* Starts `run(arg)`, later in this turn of the loop. If `handle` is not NULL, *handle is the task's
 * coroutine until `run` returns, and NULL otherwise; while it is set, no second task is started.
 * Returns whether the task exists: false if the group is NULL or has stopped, or if no stack can be
 * mapped, which is logged. */
bool task_start(struct tasks *tasks, void (*run)(void *arg), void *arg, struct co **handle);
/* Calls `tick(arg)` on the loop at every multiple of the period (env_next_period_ns), for work that
 * never suspends and so needs no stack. */
void task_every(struct tasks *tasks, uint64_t period_ns, void (*tick)(void *arg), void *arg);

/* Suspends. False: the task is cancelled, and must return. */
bool task_sleep(struct env *env, uint64_t duration_ns) MUST_CHECK;
bool task_sleep_until(struct env *env, uint64_t deadline_ns) MUST_CHECK;

/* A flag for which one task at a time can wait. Zero-filled, it is clear. */
struct task_event {
    bool is_set;
    struct co *waiter;
};

/* Takes a struct task_event, and fits as a callback. */
void task_event_set(void *event);
/* Suspends until the event is set, and clears it. DEADLINE: it was not set in time; UINT64_MAX is
 * no deadline. CANCELLED: the task must return. */
enum status task_event_wait(struct task_event *event, struct env *env,
                            uint64_t deadline_ns) MUST_CHECK;

#endif
