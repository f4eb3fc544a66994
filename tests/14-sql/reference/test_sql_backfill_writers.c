/* A transaction frees a unique key, the build of the index overtakes it, and it reuses the key. It
 * may have to retry, but it has made no duplicate. At READ COMMITTED the build waits for it. */
#include <stdlib.h>

#include "harness.h"
#include "query_checks.h"

struct build {
    struct client client;
    bool done;
};

static void run_build(void *arg) {
    struct build *build = arg;
    query_succeeds(&build->client, "CREATE UNIQUE INDEX by_v ON t (v)");
    build->done = true;
}

/* Until the running job has passed that many rows, or has ended. */
static void await_rows(const struct build *build, struct client *observer, long rows) {
    while (!build->done) {
        const char *jobs = run(observer, "SHOW JOBS"), *count = strstr(jobs, "|running");
        while (count != NULL && count[-1] != '|')
            count--;
        if (count != NULL && strtol(count, NULL, 10) >= rows) return;
        assert_status(STATUS_OK, co_yield());
    }
}

static void await_lock_wait(const struct build *build, struct client *observer) {
    while (!strstr(run(observer, "SELECT 'waits' FROM pg_locks WHERE NOT granted"), "waits")) {
        assert_false(build->done);
        assert_status(STATUS_OK, co_sleep(observer->fixture->env, NS_PER_MS));
    }
}

static void reuse_key(struct client *client, const char *begin, bool frees_before_build,
                      long rows) {
    static const char frees[] = "DELETE FROM t WHERE id = 1000";
    static const char reuses[] = "INSERT INTO t VALUES (0, 1000); COMMIT";
    struct build build = {0};
    struct client writer;
    client_open(&build.client, client->fixture);
    client_open(&writer, client->fixture);
    query_succeeds(&writer, begin);
    if (frees_before_build) query_succeeds(&writer, frees);
    client_hide_table_locks(&writer);
    fixture_spawn(client->fixture, run_build, &build);
    await_rows(&build, client, 0);
    if (!frees_before_build) query_succeeds(&writer, frees);
    client_hide_table_locks(&writer);
    bool is_awaited = !frees_before_build && strstr(begin, "READ COMMITTED");
    if (is_awaited)
        await_lock_wait(&build, client);
    else
        await_rows(&build, client, rows);
    query_succeeds(client, "SELECT v FROM t WHERE id = 1"); /* caches the newest descriptor */
    if (is_awaited)
        query_succeeds(&writer, reuses);
    else
        query_fails(&writer, reuses, "40001");
    client_close(&writer);
    await_rows(&build, client, INT32_MAX);
    client_close(&build.client);
    query_returns(client, "SELECT id FROM t WHERE v = 1000", is_awaited ? "0" : "1000");
    query_succeeds(client, "DROP INDEX by_v; UPDATE t SET id = 1000 WHERE id = 0");
}

static void reuse_at_each_level(struct client *client, bool frees_before_build, long rows) {
    query_succeeds(client, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    query_succeeds(client, "INSERT INTO t SELECT g, g FROM generate_series(1, 4000) g");
    reuse_key(client, "BEGIN ISOLATION LEVEL READ COMMITTED", frees_before_build, rows);
    reuse_key(client, "BEGIN ISOLATION LEVEL REPEATABLE READ", frees_before_build, rows);
    reuse_key(client, "BEGIN ISOLATION LEVEL SERIALIZABLE", frees_before_build, rows);
}

SQL_TEST("6", 0, a_key_that_was_freed_ahead_of_the_backfill_is_no_duplicate) {
    reuse_at_each_level(client, false, 1000);
}

SQL_TEST("6", 0, a_key_that_was_freed_during_the_build_is_no_duplicate_after_it) {
    reuse_at_each_level(client, false, INT32_MAX);
}

SQL_TEST("6", 0, a_key_that_was_freed_before_the_build_is_no_duplicate_after_it) {
    reuse_at_each_level(client, true, INT32_MAX);
}
