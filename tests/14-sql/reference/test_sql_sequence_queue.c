/* test_sql_sequence_queue.c - concurrent calls of nextval share commits. */
#include <string.h>

#include "co.h"
#include "harness.h"
#include "session_fixture.h"
#include "sql_sequence_queue.h"
#include "sql_session_internal.h"

enum { CALLERS = 20 };

struct caller {
    struct client client;
    const char *script, *answer;
};

static void call(void *arg) {
    struct caller *caller = arg;
    caller->answer = run(&caller->client, caller->script);
}

static void begin_call(struct client *parent, struct caller *caller, const char *script) {
    *caller = (struct caller){.script = script};
    client_open(&caller->client, parent->fixture);
    fixture_spawn(parent->fixture, call, caller);
}

/* Whether the answer contains `part`. */
static bool end_call(struct caller *caller, const char *part) {
    while (caller->answer == NULL)
        assert_status(STATUS_OK, co_yield());
    bool found = strstr(caller->answer, part) != NULL;
    client_close(&caller->client);
    return found;
}

static uint64_t commits(const struct client *client) {
    struct metrics *metrics = client->session->context.server->options.metrics;
    return metrics_counter(metrics, "cairn_txn_commits_total", "")->value;
}

/* Even callers draw from `a`, odd ones from `b`. Returns how many reached the maximum. Both
 * sequences are held until the callers wait, so the groups do not depend on the machine's speed. */
static unsigned insert_concurrently(struct client *client) {
    static struct caller callers[CALLERS];
    unsigned refused = 0;
    run(client, "BEGIN; ALTER SEQUENCE a RESTART; ALTER SEQUENCE b RESTART");
    for (size_t i = 0; i < CALLERS; i++)
        begin_call(client, &callers[i],
                   i % 2 ? "INSERT INTO t SELECT n, lastval() FROM (SELECT nextval('b') n) s"
                         : "INSERT INTO t SELECT n, lastval() FROM (SELECT nextval('a') n) s");
    for (int turn = 0; turn < 1000; turn++)
        assert_status(STATUS_OK, co_yield());
    assert_answer("ROLLBACK\n", client, "ROLLBACK");
    for (size_t i = 0; i < CALLERS; i++)
        refused += end_call(&callers[i], "2200H");
    return refused;
}

#define TABLE "CREATE TABLE t (n int PRIMARY KEY, last int CHECK (last = n));"
#define VALUES "SELECT '<' || string_agg(n::text, ' ' ORDER BY n) || '>' FROM t"

SQL_TEST("5", 0, concurrent_calls_share_commits_and_leave_no_gaps) {
    run(client, TABLE "CREATE SEQUENCE a; CREATE SEQUENCE b START 20 INCREMENT 2");
    uint64_t before = commits(client);
    assert_int_equal(0, insert_concurrently(client));
    assert_in_range(commits(client) - before - CALLERS, 2, 6);
    assert_answer_has("<1 2 3 4 5 6 7 8 9 10 20 22 24 26 28 30 32 34 36 38>", client, VALUES);
    assert_answer_has("11 40", client, "SELECT nextval('a') || ' ' || nextval('b')");
}

SQL_TEST("5", 0, a_group_respects_the_maximum_and_the_cache_of_its_sequence) {
    run(client, TABLE "CREATE SEQUENCE a MAXVALUE 4; CREATE SEQUENCE b START 10 CACHE 10");
    assert_int_equal(6, insert_concurrently(client));
    assert_answer_has("<1 2 3 4 10 20 30 40 50 60 70 80 90 100>", client, VALUES);
}

/* Caller i inserts 2 + i % 3 rows, 59 in all. Returns how many reached the maximum. */
static unsigned insert_batches(struct client *client) {
    static const char *const scripts[] = {"INSERT INTO t (place) VALUES (1), (2)",
                                          "INSERT INTO t (place) VALUES (1), (2), (3)",
                                          "INSERT INTO t (place) SELECT generate_series(1, 4)"};
    static struct caller callers[CALLERS];
    unsigned refused = 0;
    run(client, "BEGIN; ALTER SEQUENCE a RESTART");
    for (size_t i = 0; i < CALLERS; i++)
        begin_call(client, &callers[i], scripts[i % 3]);
    for (int turn = 0; turn < 1000; turn++)
        assert_status(STATUS_OK, co_yield());
    assert_answer("ROLLBACK\n", client, "ROLLBACK");
    for (size_t i = 0; i < CALLERS; i++) {
        while (callers[i].answer == NULL)
            assert_status(STATUS_OK, co_yield());
        if (strstr(callers[i].answer, "INSERT"))
            assert_answer_has("\nt\n", &callers[i].client,
                              "SELECT max(n) = lastval() AND min(n - place) = max(n - place) FROM "
                              "t WHERE pid = pg_backend_pid()");
        refused += end_call(&callers[i], "2200H");
    }
    return refused;
}

#define BATCH_TABLE                                                                                \
    "CREATE TABLE t (n int PRIMARY KEY DEFAULT nextval('a'), place int, pid int DEFAULT "          \
    "pg_backend_pid())"

SQL_TEST("5", 0, inserts_of_several_rows_share_commits_and_get_consecutive_values) {
    run(client, "CREATE SEQUENCE a;" BATCH_TABLE);
    uint64_t before = commits(client);
    assert_int_equal(0, insert_batches(client));
    assert_in_range(commits(client) - before - CALLERS, 1, 3);
    assert_answer_has("59 60", client, "SELECT count(*) || ' ' || nextval('a') FROM t");
}

SQL_TEST("5", 0, a_batch_that_exceeds_the_maximum_takes_no_values) {
    run(client, "CREATE SEQUENCE a MAXVALUE 58;" BATCH_TABLE);
    assert_int_equal(1, insert_batches(client));
    assert_answer_has("\nt\n", client, "SELECT count(*) + 1 = nextval('a') FROM t");
}

SQL_TEST("5", 0, a_timeout_ends_one_call_and_the_others_go_on) {
    static struct caller first, second, third, fourth;
    run(client, "CREATE SEQUENCE a");
    run(client, "BEGIN; ALTER SEQUENCE a RESTART 700");
    begin_call(client, &first, "SET lock_timeout = 60; SELECT nextval('a')");
    begin_call(client, &second, "SET statement_timeout = 20; SELECT nextval('a')");
    begin_call(client, &third, "SET lock_timeout = 20; SELECT nextval('a')");
    begin_call(client, &fourth, "SELECT nextval('a')");
    assert_true(end_call(&first, "55P03"));
    assert_true(end_call(&second, "57014"));
    assert_true(end_call(&third, "55P03"));
    run(client, "COMMIT");
    assert_true(end_call(&fourth, "700"));
}

SQL_TEST("5", 0, a_value_whose_commit_failed_is_not_handed_out) {
    static struct caller caller;
    struct sql_session *session = client->session;
    run(client, "CREATE SEQUENCE a START 700; SELECT nextval('a')");
    struct sql_sequence_waiter first = {.id = session->context.sequences.items[0].id,
                                        .queue = &session->context.server->sequence_queue};
    assert_status(STATUS_OK,
                  sql_sequence_queue_wait(&first, client->fixture->env, &session->context.request));
    begin_call(client, &caller, "SELECT nextval('a')");
    while (first.next == NULL)
        assert_status(STATUS_OK, co_yield());
    struct sql_sequence uncommitted = {.increment = 1, .maximum = 9, .cache = 1};
    sql_sequence_queue_reserve(&first, &uncommitted);
    assert_true(uncommitted.is_called);
    sql_sequence_queue_leave(&first, false);
    assert_true(end_call(&caller, "701"));
}
