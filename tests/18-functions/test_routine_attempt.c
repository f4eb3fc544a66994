/* test_routine_attempt.c - what a handler may catch and when notices are sent: first the rules
 * alone, then in sessions that conflict. */
#include "routine_attempt.h"

#include <stdio.h>

#include "env_uv.h"
#include "harness.h"
#include "mem.h"
#include "routines.h"
#include "sql_printer.h"
#include "sql_session_internal.h"
#include "sql_solo.h"
#include "txn_locks.h"

/* ---- handlers -------------------------------------------------------------------------------- */

#define MAY_CATCH(...) routine_may_catch(&(struct routine_failure){__VA_ARGS__})

TEST("retries.1", 1, an_error_of_the_program_may_be_caught) {
    assert_true(MAY_CATCH(.status = STATUS_INVALID));
    assert_true(MAY_CATCH(.status = STATUS_UNSUPPORTED));
}

TEST("retries.1", 1, a_conflict_is_not_caught_even_if_the_transaction_is_alive) {
    assert_false(MAY_CATCH(.status = STATUS_CONFLICT));
}

TEST("retries.1", 1, a_failure_of_the_cluster_is_not_caught) {
    const enum status failures[] = {STATUS_CANCELLED, STATUS_DEADLINE, STATUS_UNKNOWN_OUTCOME,
                                    STATUS_CORRUPT,   STATUS_BUSY,     STATUS_CLOSED};
    for (size_t i = 0; i < ARRAY_LEN(failures); i++)
        assert_false(MAY_CATCH(.status = failures[i]));
}

TEST("retries.1", 1, nothing_is_caught_in_a_dead_transaction) {
    assert_false(MAY_CATCH(.status = STATUS_INVALID, .transaction = STATUS_CONFLICT));
    assert_false(MAY_CATCH(.status = STATUS_UNSUPPORTED, .transaction = STATUS_DEADLINE));
}

TEST("retries.1", 1, nothing_is_caught_in_an_attempt_that_may_have_missed_a_row) {
    assert_false(MAY_CATCH(.status = STATUS_INVALID, .must_restart = true));
}

TEST("retries.1", 1, nothing_is_caught_once_the_statement_is_cancelled) {
    assert_false(MAY_CATCH(.status = STATUS_INVALID, .cancelled = true));
}

/* ---- notices --------------------------------------------------------------------------------- */

static char received[64];

static void receive(void *arg, const struct routine_notice *notice) {
    (void)arg;
    size_t length = strlen(received);
    snprintf(received + length, sizeof received - length, "%.16s", notice->text.message);
}

static struct routine_notices notices = {.limit = 3, .send = receive};

/* One notice for each letter. */
static void raise_notices(const char *letters) {
    for (; *letters != '\0'; letters++) {
        struct routine_notice notice = {.text.message = {*letters}};
        routine_notices_add(&notices, &notice);
    }
}

TEST("retries.2", 2, notices_up_to_the_limit_are_held) {
    raise_notices("abc");
    assert_string_equal("", received);
    assert_false(notices.sent);
}

TEST("retries.2", 3, one_notice_beyond_the_limit_sends_all_in_order_and_forbids_a_retry) {
    raise_notices("abcd");
    assert_string_equal("abcd", received);
    assert_true(notices.sent);
}

TEST("retries.2", 3, after_the_first_notice_is_sent_the_later_ones_are_not_held) {
    raise_notices("abcde");
    assert_string_equal("abcde", received);
}

TEST("retries.3", 2, a_retry_can_hold_as_many_notices_as_the_first_attempt) {
    raise_notices("abc");
    routine_notices_retry(&notices);
    raise_notices("def");
    assert_string_equal("", received);
}

TEST("retries.4", 2, the_end_of_the_statement_sends_its_notices_in_order) {
    raise_notices("abc");
    routine_notices_finish(&notices);
    assert_string_equal("abc", received);
}

TEST("retries.4", 2, only_the_notices_of_the_last_attempt_are_sent) {
    raise_notices("abc");
    routine_notices_retry(&notices);
    raise_notices("de");
    assert_string_equal("", received);
    routine_notices_finish(&notices);
    assert_string_equal("de", received);
}

TEST("retries.4", 2, no_notice_is_sent_twice) {
    raise_notices("abcd");
    routine_notices_finish(&notices);
    raise_notices("e");
    routine_notices_finish(&notices);
    routine_notices_finish(&notices);
    assert_string_equal("abcde", received);
}

TEST("retries.4", 3, the_next_statement_may_be_retried_again) {
    raise_notices("abcd");
    routine_notices_finish(&notices);
    raise_notices("e");
    assert_string_equal("abcd", received);
    assert_false(notices.sent);
}

/* ---- sessions -------------------------------------------------------------------------------- */

struct client {
    struct sql_session *session;
    struct sql_printer printer;
};

static struct env *env;
static struct sql_solo *solo;
static struct client ada, bob;
static bool bob_is_done;

static const char *run(struct client *client, const char *script) {
    struct sql_error error = {0};
    buf_clear(&client->printer.out);
    if (sql_session_run(client->session, slice_of_string(script), &error) != STATUS_OK)
        sql_printer_error(&client->printer, &error);
    buf_append_byte(&client->printer.out, 0);
    return (const char *)client->printer.out.data;
}

/* Bob holds the row's lock until Ada, who has read the old balance, waits for it. */
static void interfere(void *arg) {
    const struct sql_context *waiter = &ada.session->context;
    (void)arg;
    while (!waiter->txn || !txn_awaits_lock(waiter->txn))
        assert_status(STATUS_OK, co_yield());
    assert_string_equal("COMMIT\n", run(&bob, "COMMIT"));
    bob_is_done = true;
}

/* Her function reads the balance, raises so many notices, and writes the balance plus one. */
static void deposit(void *notice_count) {
    char call[64];
    (void)run(
        &ada,
        "CREATE TABLE account (id int PRIMARY KEY, balance int); INSERT INTO account VALUES (1, 0);"
        "CREATE FUNCTION deposit(notices int) RETURNS text LANGUAGE plpgsql AS $$"
        "DECLARE seen int := (SELECT balance FROM account); BEGIN"
        "  FOR i IN 1..notices LOOP RAISE NOTICE 'saw %', seen; END LOOP;"
        "  UPDATE account SET balance = seen + 1 WHERE id = 1;"
        "  RETURN 'done';"
        "EXCEPTION WHEN OTHERS THEN RETURN 'swallowed'; END $$");
    (void)run(&bob, "BEGIN; UPDATE account SET balance = 100 WHERE id = 1");
    (void)snprintf(call, sizeof call, "SELECT deposit(%d)", *(int *)notice_count);
    assert_status(STATUS_OK, co_spawn(sql_solo_coroutines(solo), interfere, NULL, NULL));
    (void)run(&ada, call);
    while (!bob_is_done)
        assert_status(STATUS_OK, co_yield());
    env_stop(env);
}

static void close_node(void) {
    sql_session_free(ada.session);
    sql_session_free(bob.session);
    env_uv_settle(env);
    sql_solo_close(solo);
    env_uv_free(env);
}

/* Returns what Ada is told. */
static const char *deposit_against_bob(int notice_count) {
    struct log log;
    struct error error;
    log_init_null(&log);
    env = env_uv_new(&log);
    struct sql_server_options server = {.env = env, .plugins = {&routines_plugin}};
    struct engine_options engine = {.dir = harness_tmpdir()};
    assert_ok(sql_solo_open_with(&server, "mem", &engine, &solo, &error), &error);
    ada.printer.quiet = bob.printer.quiet = true;
    ada.session =
        sql_session_new(sql_solo_server(solo), "cairn", "cairn", &sql_printer_sink, &ada.printer);
    bob.session =
        sql_session_new(sql_solo_server(solo), "cairn", "cairn", &sql_printer_sink, &bob.printer);
    assert_status(STATUS_OK, co_spawn(sql_solo_coroutines(solo), deposit, &notice_count, NULL));
    env_run(env);
    close_node();
    return (const char *)ada.printer.out.data;
}

TEST("retries", 1, a_function_that_loses_a_conflict_is_retried_unseen_despite_its_handler) {
    assert_string_equal("done\nNOTICE:  00000: saw 100\nSELECT 1\n", deposit_against_bob(1));
}

TEST("retries", 3, a_conflict_after_notices_were_sent_reaches_the_client) {
    const char *answer = deposit_against_bob(1000);
    assert_non_null(strstr(answer, "ERROR:  40001"));
    assert_null(strstr(answer, "saw 100"));
}
