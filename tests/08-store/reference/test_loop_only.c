/* A call that belongs to the event loop aborts on a worker, and returns on the loop. */
#include <signal.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "co.h"
#include "engine.h"
#include "env_impl.h"
#include "env_sim.h"
#include "harness.h"
#include "lock_table.h"
#include "mem.h"
#include "metrics.h"

static struct {
    struct env *env;
    struct engine *engine;
    struct engine_snapshot *snapshot;
    struct lock_table *locks;
    struct co *co;
    struct histogram *histogram;
} world;

static void ignore(void *arg) { (void)arg; }

static void start_timer(void *arg) {
    static struct env_timer timer = {.callback = ignore};
    (void)arg;
    env_timer_start(world.env, &timer, 0);
}

static void post_task(void *arg) {
    static struct env_task task = {.callback = ignore};
    (void)arg;
    env_post(world.env, &task);
}

static void submit_work(void *arg) {
    static struct env_work work = {.run = ignore, .done = ignore};
    (void)arg;
    env_work_submit(world.env, LANE_READ, &work);
}

static void wake_coroutine(void *arg) {
    (void)arg;
    co_wake(world.co);
}

static void record_value(void *arg) {
    (void)arg;
    histogram_record(world.histogram, 1);
}

static void take_row_lock(void *arg) {
    (void)arg;
    assert_ok(lock_table_try(world.locks, (struct txn_id){1, 1}, SLICE_LITERAL("k"), 0), NULL);
}

static void write_engine(void *arg) {
    struct write_batch batch;
    (void)arg;
    write_batch_init(&batch);
    write_batch_put(&batch, SLICE_LITERAL("k"), SLICE_LITERAL("v"));
    assert_ok(engine_write(world.engine, &batch, NULL), NULL);
}

static void take_snapshot(void *arg) {
    (void)arg;
    world.snapshot = engine_snapshot_new(world.engine);
}

static void get_key(const struct engine_snapshot *snapshot, unsigned flags) {
    struct buf value = BUF_INIT;
    assert_status(STATUS_NOT_FOUND,
                  engine_get(world.engine, snapshot, SLICE_LITERAL("k"), flags, &value, NULL));
}

static void get_without_snapshot(void *arg) { get_key(arg, 0); }

static void get_without_waiting(void *arg) {
    (void)arg;
    get_key(world.snapshot, ENGINE_NO_WAIT);
}

static void iterate_without_snapshot(void *arg) {
    engine_iterator_free(engine_iterator_new(world.engine, arg));
}

static void open_world(void) {
    struct sim *sim = sim_new(&(struct sim_options){.seed = 1});
    world.env = sim_env(sim, sim_add(sim, NULL, NULL));
    struct engine_options options = {.dir = "data"};
    assert_ok(engine_open(world.env, "mem", &options, &world.engine, NULL), NULL);
    world.snapshot = engine_snapshot_new(world.engine);
    world.locks = lock_table_new(NS_PER_S, 10);
    world.histogram = histogram_new();
    assert_ok(co_spawn(co_pool_new(world.env, 1), ignore, NULL, &world.co), NULL);
}

/* Makes the call in a child process, and returns its wait status. */
static int status_of_call(void (*call)(void *arg), bool on_worker) {
    int status;
    pid_t child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        signal(SIGABRT, SIG_DFL);
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        open_world();
        if (on_worker)
            env_work_run(&(struct env_work){.run = call});
        else
            call(NULL);
        _exit(0);
    }
    assert_int_equal(child, waitpid(child, &status, 0));
    return status;
}

#define CALL(function) {#function, function}

TEST("1", 0, calls_that_belong_to_the_loop_abort_on_a_worker) {
    static const struct {
        const char *name;
        void (*call)(void *arg);
    } calls[] = {CALL(start_timer),
                 CALL(post_task),
                 CALL(submit_work),
                 CALL(wake_coroutine),
                 CALL(record_value),
                 CALL(take_row_lock),
                 CALL(write_engine),
                 CALL(take_snapshot),
                 CALL(get_without_waiting),
                 CALL(get_without_snapshot),
                 CALL(iterate_without_snapshot)};
    int allowed = 0;
    for (size_t i = 0; i < ARRAY_LEN(calls); i++) {
        assert_int_equal(0, status_of_call(calls[i].call, false));
        int status = status_of_call(calls[i].call, true);
        if (WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT) continue;
        fprintf(stderr, "a worker may %s\n", calls[i].name);
        allowed++;
    }
    assert_int_equal(0, allowed);
}
