/* loop_monitor.c - the time of an iteration, in all and by task. */
#include "loop_monitor.h"

#include <assert.h>
#include <inttypes.h>

#include "env_impl.h"
#include "mem.h"

enum { TASKS_MAX = 32 };
#define CPU_SAMPLE_NS NS_PER_MS

struct task_time {
    struct loop_task task;
    uint64_t elapsed_ns;
};

struct loop_monitor {
    struct env *env;
    struct histogram *elapsed, *cpu, *wait;
    struct counter *longest_cpu_ms;

    struct loop_task current; /* no name: no iteration has begun */
    uint64_t iteration_start_ns, task_start_ns;
    struct task_time times[TASKS_MAX]; /* of this iteration */
    size_t time_count;

    uint64_t (*cpu_ns)(void);
    uint64_t cpu_sample_ns; /* its last result */
    uint64_t unsampled_ns;  /* the elapsed time of the iterations since then */

    uint64_t silent_until_ns;
    uint64_t logged_ns;  /* the duration in the last warning */
    uint64_t suppressed; /* warnings, since then */
};

struct loop_monitor *loop_monitor_new(struct env *env, struct metrics *metrics,
                                      uint64_t (*cpu_ns)(void)) {
    assert(env->core->monitor == NULL);
    struct loop_monitor *monitor = env->core->monitor = MEM_NEW(struct loop_monitor);
    monitor->env = env;
    monitor->cpu_ns = cpu_ns;
    monitor->cpu_sample_ns = cpu_ns();
    monitor->elapsed = metrics_duration(metrics, "cairn_loop_iteration_seconds",
                                        "Elapsed time of an iteration of the event loop.");
    monitor->cpu = metrics_duration(metrics, "cairn_loop_iteration_cpu_seconds",
                                    "Processor time of an iteration of the event loop.");
    monitor->wait = metrics_duration(metrics, "cairn_loop_wait_seconds",
                                     "Time that a client's work waited in the loop's run queue.");
    monitor->longest_cpu_ms =
        metrics_gauge(metrics, "cairn_loop_longest_iteration_cpu_milliseconds",
                      "The most processor time that one iteration has used since the start.");
    return monitor;
}

void loop_monitor_free(struct loop_monitor *monitor) {
    if (monitor == NULL) return;
    monitor->env->core->monitor = NULL;
    mem_free(monitor);
}

/* When the table is full, its shortest entry is replaced. */
static void charge_current(struct loop_monitor *monitor, uint64_t now_ns) {
    struct task_time more = {monitor->current, now_ns - monitor->task_start_ns};
    struct task_time *shortest = monitor->times;
    for (size_t i = 0; i < monitor->time_count; i++) {
        struct task_time *time = &monitor->times[i];
        if (time->task.name == more.task.name && time->task.id == more.task.id) {
            time->elapsed_ns += more.elapsed_ns;
            return;
        }
        if (time->elapsed_ns < shortest->elapsed_ns) shortest = time;
    }
    if (monitor->time_count < TASKS_MAX)
        monitor->times[monitor->time_count++] = more;
    else
        *shortest = more;
}

struct loop_task loop_task_begin(struct env *env, const char *name, uint64_t id) {
    struct loop_monitor *monitor = env->core->monitor;
    if (monitor == NULL) return (struct loop_task){0};
    struct loop_task outer = monitor->current;
    uint64_t now_ns = env_now_ns(env);
    if (outer.name == NULL)
        monitor->iteration_start_ns = now_ns;
    else
        charge_current(monitor, now_ns);
    monitor->current = (struct loop_task){name, id};
    monitor->task_start_ns = now_ns;
    return outer;
}

void loop_task_end(struct env *env, struct loop_task outer) {
    if (outer.name != NULL) loop_task_begin(env, outer.name, outer.id);
}

uint64_t loop_turn(const struct env *env) { return env->core->turns; }

void loop_note_wait(struct env *env, uint64_t waited_ns) {
    if (env->core->monitor != NULL) histogram_record(env->core->monitor->wait, waited_ns);
}

/* The processor's clock costs a system call, so it is read only once in CPU_SAMPLE_NS of work. The
 * result may be too large by that much, and is never above the elapsed time. */
static uint64_t cpu_of_iteration(struct loop_monitor *monitor, uint64_t elapsed_ns) {
    monitor->unsampled_ns += elapsed_ns;
    if (monitor->unsampled_ns < CPU_SAMPLE_NS) return elapsed_ns;
    uint64_t used_ns = monitor->cpu_ns() - monitor->cpu_sample_ns;
    monitor->cpu_sample_ns += used_ns;
    monitor->unsampled_ns = 0;
    return used_ns < elapsed_ns ? used_ns : elapsed_ns;
}

static void warn(struct loop_monitor *monitor, uint64_t now_ns, uint64_t cpu_ns) {
    uint64_t elapsed_ns = now_ns - monitor->iteration_start_ns;
    if (now_ns < monitor->silent_until_ns && elapsed_ns < 2 * monitor->logged_ns) {
        monitor->suppressed++;
        return;
    }
    const struct task_time *slowest = monitor->times;
    for (size_t i = 1; i < monitor->time_count; i++)
        if (monitor->times[i].elapsed_ns > slowest->elapsed_ns) slowest = &monitor->times[i];
    log_warn(env_log(monitor->env), "loop",
             "slow iteration duration_ms=%" PRIu64 " cpu_ms=%" PRIu64 " task=%s id=%" PRIu64
             " task_ms=%" PRIu64 " suppressed=%" PRIu64,
             elapsed_ns / NS_PER_MS, cpu_ns / NS_PER_MS, slowest->task.name, slowest->task.id,
             slowest->elapsed_ns / NS_PER_MS, monitor->suppressed);
    monitor->silent_until_ns = now_ns + LOOP_WARNING_PERIOD_NS;
    monitor->logged_ns = elapsed_ns;
    monitor->suppressed = 0;
}

void loop_iteration_end(struct env *env) {
    struct loop_monitor *monitor = env->core->monitor;
    if (monitor == NULL || monitor->current.name == NULL) return;
    uint64_t now_ns = env_now_ns(env), elapsed_ns = now_ns - monitor->iteration_start_ns;
    uint64_t cpu_ns = cpu_of_iteration(monitor, elapsed_ns);
    charge_current(monitor, now_ns);
    histogram_record(monitor->elapsed, elapsed_ns);
    histogram_record(monitor->cpu, cpu_ns);
    if (cpu_ns / NS_PER_MS > monitor->longest_cpu_ms->value)
        monitor->longest_cpu_ms->value = cpu_ns / NS_PER_MS;
    if (elapsed_ns > LOOP_SLOW_NS) warn(monitor, now_ns, cpu_ns);
    monitor->current = (struct loop_task){0};
    monitor->time_count = 0;
}
