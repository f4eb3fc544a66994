/* session_fixture.h - SQL on one node in this process, with sessions whose answers are text. */
#ifndef CAIRN_SESSION_FIXTURE_H
#define CAIRN_SESSION_FIXTURE_H

#include "sql_printer.h"
#include "sql_solo.h"

struct fixture {
    struct env *env;
    struct sql_solo *solo;
    size_t running; /* coroutines; the loop stops at none */
};

struct client {
    struct fixture *fixture;
    struct sql_session *session;
    struct sql_printer printer;
};

void fixture_start(struct fixture *fixture);
void fixture_stop(struct fixture *fixture);
/* Runs `body(arg)` on a coroutine, with others that were spawned, until all have returned. */
void fixture_spawn(struct fixture *fixture, void (*body)(void *arg), void *arg);
void fixture_run(struct fixture *fixture);
uint64_t fixture_retries(struct fixture *fixture);
size_t fixture_open_cursors(const struct txn *txn);

/* The body of a test as a coroutine on a fresh node; it gets a client. */
void fixture_test(void (*body)(struct client *client));
#define SQL_TEST(step, invariant, name)                                                            \
    static void body_##name(struct client *client);                                                \
    TEST(step, invariant, name) { fixture_test(body_##name); }                                     \
    static void body_##name(struct client *client)

void client_open(struct client *client, struct fixture *fixture);
/* Opens it as a network client would. Returns the notices, or the error; close it in either
 * case. */
const char *client_connect(struct client *client, struct fixture *fixture, const char *user,
                           const char *database);
void client_close(struct client *client);
/* What the session answered (sql_printer.h); valid until the next call. On a coroutine. */
const char *run(struct client *client, const char *script);

/* The leader drops the row locks of the client's open transaction, as after a failover below
 * feature level 9: the commit does not notice, so only its validation protects the rows. */
void client_lose_locks(struct client *client);
/* Hides its table locks, as if its node did not answer. Then only the fence protects a table. */
void client_hide_table_locks(struct client *client);
/* For tests that count commands while locks are held: their heartbeats are commands too. */
void client_stop_heartbeats(struct client *client);

/* NULL: it failed, and the printer has the error. */
struct sql_prepared *prepare(struct client *client, const char *name, const char *text);
/* Makes t (id int PRIMARY KEY, v int) with ids 0 to 4999, and v = id % 7. */
void fill_thousands(struct client *client);

/* Asserts that the answer to `script` is `expected`. */
#define assert_answer(expected, client, script)                                                    \
    assert_string_equal((expected), run((client), (script)))
/* Asserts that the answer contains `part`. */
void assert_answer_has(const char *part, struct client *client, const char *script);
/* Asserts the SQLSTATE that the answer begins with. */
#define assert_fails(sqlstate, client, script) client_assert_fails((client), (sqlstate), (script))
void client_assert_fails(struct client *client, const char *sqlstate, const char *script);

#endif
