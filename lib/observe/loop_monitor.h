/* loop_monitor.h - measures the iterations of the event loop, and names the task that made one
 * slow.
 *
 * An iteration is all that the loop does between two waits for input. While it lasts, the node
 * answers no client and sends no heartbeat. Code that may run for long says what it is with
 * loop_task_begin, and the time until the next such call is charged to that name.
 *
 * Only on the loop's thread. In an env without a monitor, such as the simulator's, the calls do
 * nothing. */
#ifndef CAIRN_LOOP_MONITOR_H
#define CAIRN_LOOP_MONITOR_H

#include "env.h"
#include "metrics.h"

/* An iteration that takes longer is logged. For LOOP_WARNING_PERIOD_NS after that, only one that
 * takes twice as long as the last logged one is. */
#define LOOP_SLOW_NS (100 * NS_PER_MS)
#define LOOP_WARNING_PERIOD_NS (10 * NS_PER_S)

struct loop_monitor;

struct loop_task {
    const char *name; /* static; NULL: none */
    uint64_t id;      /* which one of that name, such as a session's pid or a range; or 0 */
};

/* At most one for an env. `cpu_ns` returns the processor time of the calling thread. */
struct loop_monitor *loop_monitor_new(struct env *env, struct metrics *metrics,
                                      uint64_t (*cpu_ns)(void));
/* Call it before the env and the metrics are freed. Accepts NULL. */
void loop_monitor_free(struct loop_monitor *monitor);

/* Charges the time from now on to this task, and begins an iteration if none has begun. Returns the
 * task before it, for loop_task_end. */
struct loop_task loop_task_begin(struct env *env, const char *name, uint64_t id);
/* Goes back to the task that loop_task_begin returned. */
void loop_task_end(struct env *env, struct loop_task outer);

/* Counts the turns of the loop (env.h), for work that has a budget in each. Needs no monitor. */
uint64_t loop_turn(const struct env *env);

/* For run_queue.c: records that work is about to run after waiting `waited_ns` in the queue. */
void loop_note_wait(struct env *env, uint64_t waited_ns);
/* For implementations of env: the loop is about to wait for input. */
void loop_iteration_end(struct env *env);

#endif
