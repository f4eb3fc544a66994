/* test_run_queue.c - how coroutines share the loop. The clock stands still, and work is charged. */
#include "co.h"
#include "co_join.h"
#include "env_impl.h"
#include "env_uv.h"
#include "harness.h"

enum { HOGS = 100, TURN_MAX_MS = 2 * (8 + 2 + 2) };

struct hog {
    struct co *co;
    unsigned slices;
};

static struct env *env;
static struct env_ops frozen_ops;
static struct co_pool *pool;
static struct hog hogs[HOGS];
static unsigned turn_ms; /* charged in the current turn */

static uint64_t frozen_now_ns(struct env *unused) {
    (void)unused;
    return NS_PER_S;
}

static void compute(unsigned duration_ms) {
    run_queue_charge(env, duration_ms * NS_PER_MS);
    turn_ms += duration_ms;
}

static void run_turns(unsigned count) {
    for (unsigned i = 0; i < count; i++) {
        turn_ms = 0;
        env_core_fire_timers(env->core, env_now_ns(env));
        env_core_run_turn(env->core);
        assert_in_range(turn_ms, 0, TURN_MAX_MS);
    }
}

static void run_hog(void *arg) {
    struct hog *hog = arg;
    co_begin_request();
    while (co_yield() == STATUS_OK) {
        compute(1);
        hog->slices++;
    }
    compute(1);
    hog->co = NULL;
}

/* Returns after `turns` turns. */
static void start_hogs(unsigned turns) {
    struct log log;
    log_init_null(&log);
    env = env_uv_new(&log);
    frozen_ops = *env->ops;
    frozen_ops.now_ns = frozen_now_ns;
    env->ops = &frozen_ops;
    pool = co_pool_new(env, HOGS + 2);
    for (size_t i = 0; i < HOGS; i++)
        assert_status(STATUS_OK, co_spawn(pool, run_hog, &hogs[i], &hogs[i].co));
    run_turns(turns);
}

static void finish_hogs(void) {
    for (size_t i = 0; i < HOGS; i++)
        if (hogs[i].co != NULL) co_finish(hogs[i].co);
    assert_false(run_queue_has_backlog(env));
    assert_int_equal(UINT64_MAX, env_core_next_deadline_ns(env->core));
    co_pool_free(pool);
    env_uv_free(env);
}

enum { UNTIL_LAST_LEVEL = HOGS * 20 };

TEST("1", 2, long_requests_take_turns) {
    start_hogs(UNTIL_LAST_LEVEL);
    unsigned before[HOGS];
    for (size_t i = 0; i < HOGS; i++)
        before[i] = hogs[i].slices;
    run_turns(HOGS);
    for (size_t i = 0; i < HOGS; i++)
        assert_int_equal(2, hogs[i].slices - before[i]);
    finish_hogs();
}

TEST("1", 1, a_hundred_cancellations_do_not_make_a_long_turn) {
    start_hogs(UNTIL_LAST_LEVEL);
    for (size_t i = 0; i < HOGS; i++)
        co_cancel(hogs[i].co);
    run_turns(HOGS);
    assert_int_equal(0, co_pool_live(pool));
    finish_hogs();
}

struct client {
    struct co *co;
    unsigned slices_left;
    bool is_urgent;
};

static void serve_requests(void *arg) {
    struct client *client = arg;
    for (co_begin_request(); co_await() == STATUS_OK; co_begin_request()) {
        co_set_urgent(client->is_urgent);
        do
            compute(1);
        while (--client->slices_left > 0 && co_yield() == STATUS_OK);
    }
}

static unsigned turns_for(struct client *client, unsigned slices) {
    unsigned turns = 0;
    client->slices_left = slices;
    for (co_wake(client->co); client->slices_left > 0; turns++)
        run_turns(1);
    return turns;
}

TEST("1", 2, short_requests_and_commits_do_not_wait_behind_long_ones) {
    struct client client = {0};
    start_hogs(UNTIL_LAST_LEVEL);
    assert_status(STATUS_OK, co_spawn(pool, serve_requests, &client, &client.co));
    run_turns(1);
    assert_int_equal(20, turns_for(&client, 20));
    assert_true(turns_for(&client, 40) > HOGS);
    assert_int_equal(1, turns_for(&client, 1));
    client.is_urgent = true;
    assert_int_equal(40, turns_for(&client, 40));
    co_finish(client.co);
    finish_hogs();
}

static void compute_briefly(void *calls) {
    run_queue_charge(env, 100 * NS_PER_US);
    ++*(unsigned *)calls;
}

static void call_functions(void *calls) {
    co_begin_request();
    while (!co_cancelled(co_self())) {
        struct co *child;
        assert_status(STATUS_OK, co_spawn(pool, compute_briefly, calls, &child));
        co_join(child);
    }
}

TEST("1", 2, a_joined_coroutine_shares_the_level_and_the_slice_of_its_joiner) {
    struct co *caller;
    unsigned calls = 0;
    start_hogs(UNTIL_LAST_LEVEL);
    assert_status(STATUS_OK, co_spawn(pool, call_functions, &calls, &caller));
    run_turns(HOGS);
    calls = 0;
    run_turns(5 * HOGS); /* ten rounds of the last level */
    assert_in_range(calls, 10 * 5, 10 * 40);
    co_finish(caller);
    finish_hogs();
}
