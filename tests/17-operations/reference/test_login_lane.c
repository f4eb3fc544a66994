/* test_login_lane.c - hashing a password does not wait for a thread that scans. */
#include <stdatomic.h>
#include <unistd.h>

#include "co.h"
#include "env_uv.h"
#include "harness.h"
#include "login.h"
#include "mem.h"

enum { SCAN_THREADS = 5 };

static atomic_int scans_begun;
static atomic_bool has_logged_in;

static void scan_until_login(void *arg) {
    (void)arg;
    scans_begun++;
    while (!has_logged_in)
        usleep(100);
}

static void ignore_report(void *arg) { (void)arg; }

static void log_in(void *env) {
    struct scram_verifier verifier = {.salt = {.len = 16, .iterations = 1}};
    struct scram_key key;
    while (scans_begun < SCAN_THREADS)
        assert_ok(co_sleep(env, NS_PER_MS), NULL);
    assert_ok(login_derive(env, SLICE_LITERAL("pencil"), &verifier, &key), NULL);
    assert_int_equal(SCAN_THREADS, scans_begun);
    has_logged_in = true;
    env_stop(env);
}

TEST("0", 0, a_password_is_hashed_while_all_scan_threads_are_busy) {
    struct env *env = env_uv_new(&(struct log){0});
    struct env_work scans[SCAN_THREADS + 1];
    env_uv_set_scan_threads(env, SCAN_THREADS);
    for (size_t i = 0; i < ARRAY_LEN(scans); i++) {
        scans[i] = (struct env_work){.run = scan_until_login, .done = ignore_report};
        env_work_submit(env, LANE_SCAN, &scans[i]);
    }
    struct co_pool *pool = co_pool_new(env, 1);
    assert_ok(co_spawn(pool, log_in, env, NULL), NULL);
    env_run(env);
    co_pool_free(pool);
    env_uv_free(env);
    assert_int_equal(SCAN_THREADS + 1, scans_begun);
}
