/* task.c - the lists of a group's tasks, timers and allocations. */
#include "task.h"

#include <utlist.h>

#include "log.h"
#include "mem.h"

struct task {
    struct tasks *group;
    struct co *co, **handle;
    void (*run)(void *arg);
    void *arg;
    struct task *prev, *next;
};

struct ticker {
    struct env *env;
    struct env_timer timer;
    uint64_t period_ns;
    void (*tick)(void *arg);
    void *arg;
    struct ticker *next;
};

struct allocation {
    void *state;
    void (*deinit)(void *state);
    struct allocation *next;
};

struct tasks {
    struct env *env;
    struct co_pool *pool;
    struct task *running; /* oldest first */
    struct ticker *tickers;
    struct allocation *allocations; /* newest first */
    bool has_stopped;
};

/* ---- the group ------------------------------------------------------------------------------ */

struct tasks *tasks_new(struct env *env) {
    struct tasks *tasks = MEM_NEW(struct tasks);
    tasks->env = env;
    tasks->pool = co_pool_new(env, SIZE_MAX);
    return tasks;
}

void tasks_stop(struct tasks *tasks) {
    if (tasks == NULL) return;
    tasks->has_stopped = true;
    for (struct ticker *ticker = tasks->tickers; ticker != NULL; ticker = ticker->next)
        env_timer_stop(&ticker->timer);
    while (tasks->running != NULL)
        co_finish(tasks->running->co);
}

bool tasks_have_stopped(const struct tasks *tasks) { return tasks == NULL || tasks->has_stopped; }

void tasks_free(struct tasks *tasks) {
    if (tasks == NULL) return;
    tasks_stop(tasks);
    struct allocation *at, *next;
    LL_FOREACH_SAFE(tasks->allocations, at, next) {
        if (at->deinit != NULL) at->deinit(at->state);
        mem_free(at->state);
        mem_free(at);
    }
    co_pool_free(tasks->pool);
    mem_free(tasks);
}

void *tasks_alloc(struct tasks *tasks, size_t size_bytes, void (*deinit)(void *state)) {
    struct allocation *allocation = MEM_NEW(struct allocation);
    *allocation = (struct allocation){mem_zalloc(size_bytes), .deinit = deinit};
    LL_PREPEND(tasks->allocations, allocation);
    return allocation->state;
}

/* ---- tasks and timers ----------------------------------------------------------------------- */

static void run_task(void *arg) {
    struct task *task = arg;
    task->run(task->arg);
    if (task->handle != NULL) *task->handle = NULL;
    DL_DELETE(task->group->running, task);
    mem_free(task);
}

bool task_start(struct tasks *tasks, void (*run)(void *arg), void *arg, struct co **handle) {
    if (tasks_have_stopped(tasks)) return false;
    if (handle != NULL && *handle != NULL) return true;
    struct task *task = MEM_NEW(struct task);
    *task = (struct task){.group = tasks, .handle = handle, .run = run, .arg = arg};
    if (co_spawn(tasks->pool, run_task, task, &task->co) != STATUS_OK) {
        log_error(env_log(tasks->env), "node", "cannot map a stack for a background task");
        mem_free(task);
        return false;
    }
    DL_APPEND(tasks->running, task);
    if (handle != NULL) *handle = task->co;
    return true;
}

static void schedule_tick(struct ticker *ticker) {
    env_timer_start(ticker->env, &ticker->timer,
                    env_next_period_ns(ticker->env, ticker->period_ns));
}

static void on_tick(void *arg) {
    struct ticker *ticker = arg;
    schedule_tick(ticker);
    ticker->tick(ticker->arg);
}

void task_every(struct tasks *tasks, uint64_t period_ns, void (*tick)(void *arg), void *arg) {
    if (tasks_have_stopped(tasks)) return;
    struct ticker *ticker = TASKS_NEW(tasks, struct ticker, NULL);
    *ticker = (struct ticker){.env = tasks->env, .period_ns = period_ns, .tick = tick, .arg = arg};
    LL_PREPEND(tasks->tickers, ticker);
    env_timer_init(&ticker->timer, on_tick, ticker);
    schedule_tick(ticker);
}

/* ---- waiting -------------------------------------------------------------------------------- */

bool task_sleep(struct env *env, uint64_t duration_ns) {
    return task_sleep_until(env, env_deadline_ns(env, duration_ns));
}

bool task_sleep_until(struct env *env, uint64_t deadline_ns) {
    struct task_event never = {0};
    return task_event_wait(&never, env, deadline_ns) == STATUS_DEADLINE;
}

void task_event_set(void *arg) {
    struct task_event *event = arg;
    event->is_set = true;
    if (event->waiter != NULL) co_wake(event->waiter);
}

static void wake(void *co) { co_wake(co); }

enum status task_event_wait(struct task_event *event, struct env *env, uint64_t deadline_ns) {
    struct co *self = event->waiter = co_self();
    bool has_deadline = deadline_ns != UINT64_MAX;
    struct env_timer timer;
    env_timer_init(&timer, wake, self);
    if (has_deadline) env_timer_start(env, &timer, deadline_ns);
    while (!event->is_set && !co_cancelled(self) && (!has_deadline || env_timer_started(&timer)))
        (void)!co_await();
    env_timer_stop(&timer);
    event->waiter = NULL;
    if (co_cancelled(self)) return STATUS_CANCELLED;
    if (!event->is_set) return STATUS_DEADLINE;
    event->is_set = false;
    return STATUS_OK;
}
