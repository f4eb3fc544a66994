/* co.c - coroutines: their states, their stacks, and how they get on and off the loop.
 *
 * A coroutine is resumed by the run queue, so that it always runs from the loop's own stack and at
 * most one runs at a time. The switch itself is in co_switch.c; what sanitizers and valgrind must
 * be told about stacks is in co_stack.c. */
#include "co.h"

#include <assert.h>
#include <stdint.h>

#include "co_join.h"
#include "co_local.h"
#include "co_stack.h"
#include "co_switch.h"
#include "env_impl.h"
#include "loop_monitor.h"
#include "mem.h"
#include "probe.h"
#include "run_queue.h"

#define SLICE_NS (5 * NS_PER_MS)
#define BACKLOG_SLICE_NS NS_PER_MS /* while others wait in the run queue */

enum co_state { CO_READY, CO_RUNNING, CO_WAITING, CO_DONE };

struct co {
    struct co_pool *pool;
    enum co_state state;
    bool wake_pending;   /* a wake came while it ran */
    bool cancel_pending; /* the next await returns CANCELLED */
    bool cancelled;      /* ever */
    void (*function)(void *arg);
    void *arg;
    struct run_item resume;
    struct run_account account; /* `resume` points to it, or to its joiner's */
    struct co_stack stack;
    struct co_context own;
    struct co_context loop;
    struct co *next_free;
    struct co *joiner, *joined; /* who waits for its end, and for whose end it waits */
    struct loop_task name;
    struct expect_scope *expect_scope;
    uint64_t turn;     /* of the loop, in which it ran last */
    uint64_t first_ns; /* when it first ran in that turn */
};

struct co_pool {
    struct env *env;
    size_t max_coroutines;
    size_t live;
    struct co *free_list; /* with their stacks */
};

/* One thread runs coroutines, one at a time: this is a register of the processor, so to speak. */
static thread_local struct co *running;

struct co *co_self(void) {
    return running;
}

struct expect_scope **co_expect_scope(void) {
    static thread_local struct expect_scope *of_thread;
    return running == NULL ? &of_thread : &running->expect_scope;
}

void co_set_name(const char *name, uint64_t id) {
    if (running == NULL) return;
    running->name = (struct loop_task){name, id};
    loop_task_begin(running->pool->env, name, id);
}

void co_begin_request(void) {
    if (running != NULL) running->account = (struct run_account){.is_metered = true};
}

bool co_set_urgent(bool is_urgent) {
    if (running == NULL) return false;
    bool was_urgent = running->resume.account->is_urgent;
    running->resume.account->is_urgent = is_urgent;
    return was_urgent;
}

bool co_stack_low(void) {
    if (running == NULL) return false;
    const struct co_stack *stack = &running->stack;
    uintptr_t here = (uintptr_t)__builtin_frame_address(0);
    return here - (uintptr_t)stack->bottom < stack->size_bytes / 2;
}

/* ---- switching --------------------------------------------------------------------------- */

static void leave(struct co *co) {
    running = NULL;
    co_stack_before_leave(&co->stack, co->state == CO_DONE);
    co_context_switch(&co->own, &co->loop);
    co_stack_after_enter(&co->stack);
    running = co;
}

static void co_main(void) {
    struct co *co = running;
    co_stack_after_enter(&co->stack);
    co->function(co->arg);
    co->state = CO_DONE;
    leave(co);
    assert(false); /* a coroutine that is done is never resumed */
}

static void recycle(struct co *co) {
    struct co_pool *pool = co->pool;
    if (co->joiner != NULL) {
        co->joiner->joined = NULL;
        co_wake(co->joiner);
    }
    co_stack_reset(&co->stack);
    co->next_free = pool->free_list;
    pool->free_list = co;
    pool->live--;
}

static void on_resume(void *arg) {
    struct co *co = arg;
    assert(running == NULL && co->state == CO_READY);
    co->state = CO_RUNNING;
    running = co;
    struct env *env = co->pool->env;
    struct loop_task outer = loop_task_begin(env, co->name.name, co->name.id);
    if (co->turn != env->core->turns) co->first_ns = env_now_ns(env);
    co->turn = env->core->turns;
    PROBE(PROBE_RESUME, env->core, co);
    co_stack_before_enter(&co->stack);
    co_context_switch(&co->loop, &co->own);
    co_stack_after_leave(&co->stack);
    loop_task_end(env, outer);
    if (co->state == CO_DONE) recycle(co);
}

/* ---- pool -------------------------------------------------------------------------------- */

struct co_pool *co_pool_new(struct env *env, size_t max_coroutines) {
    struct co_pool *pool = MEM_NEW(struct co_pool);
    pool->env = env;
    pool->max_coroutines = max_coroutines;
    return pool;
}

void co_pool_free(struct co_pool *pool) {
    if (pool == NULL) return;
    assert(pool->live == 0);
    while (pool->free_list != NULL) {
        struct co *co = pool->free_list;
        pool->free_list = co->next_free;
        co_stack_unmap(&co->stack);
        mem_free(co);
    }
    mem_free(pool);
}

size_t co_pool_live(const struct co_pool *pool) { return pool->live; }

/* A coroutine with a stack, from the pool or fresh; NULL if the system has no memory to map. */
static struct co *take(struct co_pool *pool) {
    struct co *co = pool->free_list;
    if (co != NULL) {
        pool->free_list = co->next_free;
        return co;
    }
    struct co_stack stack;
    if (!co_stack_map(&stack)) return NULL;
    co = MEM_NEW(struct co);
    co->stack = stack;
    return co;
}

enum status co_spawn(struct co_pool *pool, void (*function)(void *arg), void *arg,
                     struct co **out) {
    assert(!env_is_on_lane());
    if (pool->live >= pool->max_coroutines) return STATUS_BUSY;
    struct co *co = take(pool);
    if (co == NULL) return STATUS_BUSY;
    *co = (struct co){
        .pool = pool,
        .state = CO_READY,
        .function = function,
        .arg = arg,
        .resume = {.env = pool->env, .callback = on_resume, .arg = co, .account = &co->account},
        .stack = co->stack,
        .name = {.name = "background_job"},
    };
    co_context_init(&co->own, co->stack.bottom, co->stack.size_bytes, co_main);
    PROBE(PROBE_SPAWN, pool->env->core, co);
    pool->live++;
    run_queue_post(&co->resume);
    if (out != NULL) *out = co;
    return STATUS_OK;
}

/* ---- await and wake ---------------------------------------------------------------------- */

enum status co_await(void) {
    struct co *co = running;
    assert(co != NULL && co->state == CO_RUNNING);
    if (!co->cancel_pending && !co->wake_pending) {
        co->state = CO_WAITING;
        leave(co);
    }
    if (co->cancel_pending) {
        co->cancel_pending = false;
        return STATUS_CANCELLED;
    }
    co->wake_pending = false;
    return STATUS_OK;
}

static void make_ready(struct co *co) {
    co->state = CO_READY;
    run_queue_post(&co->resume);
}

void co_wake(struct co *co) {
    assert(!env_is_on_lane());
    assert(co->state != CO_DONE);
    PROBE(PROBE_POST, co->pool->env->core, co);
    if (co->state == CO_WAITING) {
        make_ready(co);
    } else if (co->state == CO_RUNNING) {
        co->wake_pending = true;
    }
}

void co_cancel(struct co *co) {
    assert(!env_is_on_lane());
    assert(co->state != CO_DONE);
    co->cancelled = true;
    co->cancel_pending = true;
    if (co->state == CO_WAITING) make_ready(co);
}

bool co_cancelled(const struct co *co) { return co->cancelled; }

void co_join(struct co *child) {
    struct co *co = running;
    assert(child->state != CO_DONE && child->joiner == NULL);
    bool cancelled = false;
    co->joined = child;
    child->joiner = co;
    if (!child->account.is_urgent) child->resume.account = co->resume.account;
    while (co->joined != NULL)
        cancelled |= co_await() != STATUS_OK;
    co->cancel_pending |= cancelled;
}

void co_finish(struct co *co) {
    assert(running == NULL);
    while (co->state != CO_DONE) {
        if (co->joined != NULL) co_finish(co->joined);
        run_queue_unpost(&co->resume);
        co->cancelled = true;
        co->cancel_pending = true;
        co->state = CO_READY;
        on_resume(co);
    }
}

/* ---- time -------------------------------------------------------------------------------- */

struct sleeper {
    struct co *co;
    bool over;
};

static void on_sleep_over(void *arg) {
    struct sleeper *sleeper = arg;
    sleeper->over = true;
    co_wake(sleeper->co);
}

enum status co_sleep(struct env *env, uint64_t duration_ns) {
    struct sleeper sleeper = {.co = co_self(), .over = false};
    struct env_timer timer;
    env_timer_init(&timer, on_sleep_over, &sleeper);
    env_timer_start(env, &timer, env_deadline_ns(env, duration_ns));
    enum status status = STATUS_OK;
    while (!sleeper.over && status == STATUS_OK) {
        status = co_await();
    }
    env_timer_stop(&timer);
    return status;
}

enum status co_yield(void) {
    /* By a timer that is due, not by a task: tasks run until none is left, so that a task that
     * posts itself would keep input waiting for ever. */
    return co_sleep(co_self()->pool->env, 0);
}

bool co_should_yield(void) {
    const struct co *co = running;
    if (co == NULL) return false;
    uint64_t ran_ns = env_now_ns(co->pool->env) - co->first_ns;
    return ran_ns >= SLICE_NS ||
           (ran_ns >= BACKLOG_SLICE_NS && run_queue_has_backlog(co->pool->env));
}
