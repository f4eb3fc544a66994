/* test_sql_writers.c - several clients that write the same rows at the same time. */
#include <stdio.h>

#include "co.h"
#include "harness.h"
#include "session_fixture.h"

enum { WRITERS = 8, ROUNDS = 15 };

struct writers {
    struct fixture fixture;
    const char *begin; /* before each round's statement; "" outside of blocks */
    const char *script;
};

static void write_many(void *arg) {
    struct writers *writers = arg;
    struct client client;
    client_open(&client, &writers->fixture);
    for (int round = 0; round < ROUNDS;) {
        run(&client, writers->begin);
        const char *answer = run(&client, writers->script);
        bool lost = strstr(answer, "40001") != NULL;
        if (lost) run(&client, "ROLLBACK");
        assert_true(lost || strstr(answer, "ERROR") == NULL);
        round += !lost;
    }
    client_close(&client);
}

static void make_counters(void *arg) {
    struct writers *writers = arg;
    struct client client;
    client_open(&client, &writers->fixture);
    run(&client, "CREATE TABLE c (id int PRIMARY KEY, n int)");
    client_close(&client);
}

static void check_counters(void *arg) {
    struct writers *writers = arg;
    struct client client;
    char expected[64];
    client_open(&client, &writers->fixture);
    (void)snprintf(expected, sizeof expected, "id|n\n1|%d\n2|%d\nSELECT 2\n", WRITERS * ROUNDS,
                   WRITERS * ROUNDS);
    assert_answer(expected, &client, "SELECT * FROM c");
    client_close(&client);
}

static void count_up(const char *begin, const char *script) {
    struct writers writers = {.begin = begin, .script = script};
    fixture_start(&writers.fixture);
    fixture_spawn(&writers.fixture, make_counters, &writers);
    fixture_run(&writers.fixture);
    for (int i = 0; i < WRITERS; i++)
        fixture_spawn(&writers.fixture, write_many, &writers);
    fixture_run(&writers.fixture);
    fixture_spawn(&writers.fixture, check_counters, &writers);
    fixture_run(&writers.fixture);
    fixture_stop(&writers.fixture);
}

#define UPSERT                                                                                     \
    "INSERT INTO c VALUES (1, 1), (2, 1) ON CONFLICT (id) DO UPDATE SET n = c.n + excluded.n"

TEST("2", 2, of_clients_that_insert_the_same_row_or_update_it_each_one_counts) {
    count_up("", UPSERT);
    count_up("BEGIN ISOLATION LEVEL READ COMMITTED", UPSERT "; COMMIT");
    count_up("BEGIN", UPSERT "; COMMIT");
}

/* ---- work that is shared out ----------------------------------------------------------------- */

enum { JOBS = 60 };

static void make_jobs(void *arg) {
    struct writers *writers = arg;
    struct client client;
    client_open(&client, &writers->fixture);
    run(&client, "CREATE TABLE job (id int PRIMARY KEY, ready bool); "
                 "CREATE TABLE done (id int, worker int)");
    for (int i = 0; i < JOBS; i++) {
        char insert[64];
        (void)snprintf(insert, sizeof insert, "INSERT INTO job VALUES (%d, true)", i);
        run(&client, insert);
    }
    client_close(&client);
}

/* Takes jobs until it finds none. Nobody is ever told to begin again. */
static void work_off_jobs(void *arg) {
    struct writers *writers = arg;
    struct client client;
    int id;
    client_open(&client, &writers->fixture);
    do {
        char finish[160];
        run(&client, writers->begin);
        const char *answer = run(&client, "SELECT id FROM job WHERE ready ORDER BY id LIMIT 1 FOR "
                                          "UPDATE SKIP LOCKED");
        if (sscanf(answer, "id %d", &id) != 1) id = -1;
        assert_status(STATUS_OK, co_sleep(writers->fixture.env, NS_PER_MS));
        (void)snprintf(finish, sizeof finish,
                       "UPDATE job SET ready = false WHERE id = %d; INSERT INTO done VALUES (%d, "
                       "0); COMMIT",
                       id, id);
        assert_null(strstr(run(&client, id < 0 ? "COMMIT" : finish), "ERROR"));
    } while (id >= 0);
    client_close(&client);
}

static void check_jobs(void *arg) {
    struct writers *writers = arg;
    struct client client;
    client_open(&client, &writers->fixture);
    assert_answer("count|count\n60|60\nSELECT 1\n", &client,
                  "SELECT count(*), count(DISTINCT id) FROM done");
    client_close(&client);
}

static void share_out(const char *begin) {
    struct writers writers = {.begin = begin};
    fixture_start(&writers.fixture);
    fixture_spawn(&writers.fixture, make_jobs, &writers);
    fixture_run(&writers.fixture);
    for (int i = 0; i < WRITERS; i++)
        fixture_spawn(&writers.fixture, work_off_jobs, &writers);
    fixture_run(&writers.fixture);
    fixture_spawn(&writers.fixture, check_jobs, &writers);
    fixture_run(&writers.fixture);
    fixture_stop(&writers.fixture);
}

TEST("2", 2, clients_that_pass_over_locked_rows_do_each_job_once) {
    share_out("BEGIN");
    share_out("BEGIN ISOLATION LEVEL REPEATABLE READ");
    share_out("BEGIN ISOLATION LEVEL READ COMMITTED");
}

SQL_TEST("2", 0, who_does_not_want_to_wait_for_a_locked_row_is_told) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 2)");
    run(client, "BEGIN; SELECT * FROM t WHERE id = 1 FOR UPDATE");
    assert_answer("ERROR:  55P03: could not obtain lock on row in relation \"t\"\n", &other,
                  "SELECT * FROM t FOR SHARE NOWAIT");
    assert_answer("id|v\n2|2\nSELECT 1\n", &other, "SELECT * FROM t WHERE v > 1 FOR SHARE NOWAIT");
    assert_answer("id|v\n2|2\nSELECT 1\n", &other, "SELECT * FROM t FOR UPDATE SKIP LOCKED");
    run(client, "COMMIT");
    client_close(&other);
}

#define LOCK_TIMEOUT "ERROR:  55P03: canceling statement due to lock timeout\n"

SQL_TEST("2", 0, lock_timeout_ends_waits_for_locks_and_nothing_else) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 2)");
    run(client, "BEGIN; UPDATE t SET v = 5 WHERE id = 1; SELECT pg_advisory_xact_lock(1)");
    run(&other, "BEGIN; SELECT * FROM t; SET LOCAL lock_timeout = 10; SAVEPOINT s");
    assert_answer(LOCK_TIMEOUT, &other, "DELETE FROM t");
    run(&other, "ROLLBACK TO s; SELECT * FROM t; COMMIT; SET lock_timeout = '100ms'");
    assert_answer(LOCK_TIMEOUT, &other, "UPDATE t SET v = 0 WHERE id = 1");
    assert_answer("pg_advisory_lock\n" LOCK_TIMEOUT, &other, "SELECT pg_advisory_lock(1)");
    run(client, "COMMIT");
    run(&other, "UPDATE t SET v = v + 1; SELECT pg_sleep(0.15)");
    client_close(&other);
}

/* ---- advisory locks -------------------------------------------------------------------------- */

SQL_TEST("2", 0, an_advisory_lock_belongs_to_one_session_until_it_lets_go) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "SELECT pg_advisory_lock(7), pg_advisory_lock(7)");
    assert_answer("no|yes\nf|t\nSELECT 1\n", &other,
                  "SELECT pg_try_advisory_lock(7) AS no, pg_try_advisory_lock(0, 7) AS yes");
    assert_answer("first\nt\nSELECT 1\n", client, "SELECT pg_advisory_unlock(7) AS first");
    assert_answer("still\nf\nSELECT 1\n", &other, "SELECT pg_try_advisory_lock(7) AS still");
    run(client, "SELECT pg_advisory_unlock(7)");
    assert_answer("now\nt\nSELECT 1\n", &other, "SELECT pg_try_advisory_lock(7) AS now");
    assert_answer("WARNING:  01000: you don't own a lock of type ExclusiveLock\n"
                  "a\nf\nSELECT 1\n",
                  client, "SELECT pg_advisory_unlock(7) AS a");
    client_close(&other); /* and with it its locks */
    run(client, "SELECT pg_advisory_lock(7)");
    run(client, "SELECT pg_advisory_unlock_all()");
}

SQL_TEST("2", 0, an_advisory_lock_of_a_transaction_ends_with_it) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "BEGIN; SELECT pg_advisory_xact_lock(1)");
    assert_answer("a\nf\nSELECT 1\n", &other, "SELECT pg_try_advisory_xact_lock(1) AS a");
    run(client, "COMMIT");
    assert_answer("a\nt\nSELECT 1\n", &other, "SELECT pg_try_advisory_xact_lock(1) AS a");
    run(client, "BEGIN; SELECT pg_advisory_xact_lock_shared(1)");
    assert_answer("s|x\nt|f\nSELECT 1\n", &other,
                  "SELECT pg_try_advisory_xact_lock_shared(1) AS s, pg_try_advisory_lock(1) AS x");
    run(client, "ROLLBACK");
    run(&other, "SELECT pg_advisory_lock(1)");
    client_close(&other);
}

struct ring {
    struct fixture fixture;
    int joined, holding, refused;
};

enum { RING_SESSIONS = 3 };

static void lock_own_and_next(void *arg) {
    struct ring *ring = arg;
    struct client client;
    char script[64];
    int own = ring->joined++;
    client_open(&client, &ring->fixture);
    (void)snprintf(script, sizeof(script), "SELECT pg_advisory_lock_shared(%d)", own);
    run(&client, script);
    for (ring->holding++; ring->holding < RING_SESSIONS;)
        assert_status(STATUS_OK, co_sleep(ring->fixture.env, NS_PER_MS));
    (void)snprintf(script, sizeof(script), "SELECT pg_advisory_lock(%d)",
                   (own + 1) % RING_SESSIONS);
    const char *answer = run(&client, script);
    if (strstr(answer, "40P01"))
        ring->refused++;
    else
        assert_non_null(strstr(answer, "SELECT 1"));
    client_close(&client);
}

TEST("2", 0, of_sessions_that_wait_for_each_others_advisory_locks_one_is_refused) {
    struct ring ring = {0};
    fixture_start(&ring.fixture);
    for (int i = 0; i < RING_SESSIONS; i++)
        fixture_spawn(&ring.fixture, lock_own_and_next, &ring);
    fixture_run(&ring.fixture);
    assert_true(ring.refused == 1);
    fixture_stop(&ring.fixture);
}
