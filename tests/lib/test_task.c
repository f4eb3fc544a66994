/* test_task.c - a group of tasks on the real loop: what it starts, and what its stop ends. */
#include "env_uv.h"
#include "harness.h"
#include "task.h"

static struct env *env;
static struct tasks *tasks;

static void start(void) {
    struct log log;
    log_init_null(&log);
    env = env_uv_new(&log);
    tasks = tasks_new(env);
}

static void finish(void) {
    tasks_free(tasks);
    env_uv_free(env);
}

static void count(void *counter) { ++*(int *)counter; }

static void sleep_until_cancelled(void *ends) {
    env_stop(env);
    while (task_sleep(env, NS_PER_S)) {
    }
    count(ends);
}

TEST("1", 0, a_stop_ends_the_tasks_that_wait_and_those_that_have_not_begun) {
    int ends = 0;
    start();
    assert_true(task_start(tasks, sleep_until_cancelled, &ends, NULL));
    env_run(env);
    assert_true(task_start(tasks, sleep_until_cancelled, &ends, NULL));
    assert_int_equal(0, ends);
    tasks_stop(tasks);
    assert_int_equal(2, ends);
    assert_false(task_start(tasks, count, &ends, NULL));
    finish();
}

TEST("1", 0, a_handle_admits_one_task_and_is_cleared_at_its_end) {
    int runs = 0;
    struct co *handle = NULL;
    start();
    assert_true(task_start(tasks, count, &runs, &handle));
    assert_true(task_start(tasks, count, &runs, &handle));
    tasks_stop(tasks);
    assert_int_equal(1, runs);
    assert_null(handle);
    finish();
}

static int deinits;

static void note_deinit(void *state) { deinits += *(int *)state; }

TEST("1", 0, state_outlives_the_stop) {
    start();
    deinits = 0;
    *TASKS_NEW(tasks, int, note_deinit) = 1;
    tasks_stop(tasks);
    assert_int_equal(0, deinits);
    finish();
    assert_int_equal(1, deinits);
}

static struct task_event event;

static void wait_three_times(void *results) {
    enum status *result = results;
    result[0] = task_event_wait(&event, env, UINT64_MAX);
    result[1] = task_event_wait(&event, env, env_deadline_ns(env, NS_PER_MS));
    env_stop(env);
    result[2] = task_event_wait(&event, env, UINT64_MAX);
}

TEST("1", 0, a_wait_ends_by_its_event_by_its_deadline_or_by_the_stop) {
    enum status results[3];
    start();
    task_event_set(&event);
    assert_true(task_start(tasks, wait_three_times, results, NULL));
    env_run(env);
    tasks_stop(tasks);
    assert_status(STATUS_OK, results[0]);
    assert_status(STATUS_DEADLINE, results[1]);
    assert_status(STATUS_CANCELLED, results[2]);
    task_event_set(&event); /* its waiter has gone */
    finish();
}
