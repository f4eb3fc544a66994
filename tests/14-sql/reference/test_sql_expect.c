/* test_sql_expect.c - a failed expectation ends its statement, and leaves nothing behind. */
#include "expect.h"
#include "harness.h"
#include "session_fixture.h"
#include "sql_column.h"

/* The sink runs within the statement, so it can stand in for a bug there. */
static enum status overrun_column(void *arg, const struct sql_batch *batch) {
    (void)arg;
    sql_column_set_null(&batch->columns[0], SQL_BATCH_ROWS);
    return STATUS_OK;
}

static void fail_at_notice(void *arg, enum sql_notice_severity severity,
                           const struct sql_error *notice) {
    (void)arg, (void)severity;
    (void)EXPECTED(notice == NULL);
}

static void open_faulty(struct client *client, struct fixture *fixture) {
    static struct sql_sink_ops sink;
    sink = sql_printer_sink;
    sink.rows = overrun_column;
    sink.notice = fail_at_notice;
    *client = (struct client){.fixture = fixture};
    client->session =
        sql_session_new(sql_solo_server(fixture->solo), "tester", "test", &sink, &client->printer);
}

SQL_TEST("1", 0, a_failed_expectation_aborts_the_transaction_and_releases_its_locks) {
    struct client faulty;
    open_faulty(&faulty, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 2)");
    run(&faulty, "BEGIN; UPDATE t SET v = 10 WHERE id = 1");
    assert_answer_has("XX000: internal error at chapters/12-values/src/types/sql_column.c", &faulty,
                      "SELECT v FROM t FOR UPDATE");
    assert_answer("ROLLBACK\n", &faulty, "COMMIT");
    assert_answer("v\n1\n2\nSELECT 2\n", client, "SELECT v FROM t ORDER BY id FOR UPDATE NOWAIT");
    assert_answer("UPDATE 2\n", &faulty, "UPDATE t SET v = 0");
    client_close(&faulty);
}

SQL_TEST("1", 0, nothing_is_committed_after_a_failed_expectation) {
    struct client faulty;
    open_faulty(&faulty, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY)");
    assert_answer_has("XX000", &faulty, "INSERT INTO t VALUES (1); DROP TABLE IF EXISTS missing");
    assert_answer("id\nSELECT 0\n", client, "SELECT id FROM t");
    client_close(&faulty);
}

static void fail_later(void *arg) {
    struct client faulty;
    open_faulty(&faulty, arg);
    assert_answer_has("XX000", &faulty, "SELECT pg_sleep(0.01)");
    client_close(&faulty);
}

SQL_TEST("1", 0, the_statements_of_other_sessions_go_on) {
    fixture_spawn(client->fixture, fail_later, client->fixture);
    assert_answer_has("SELECT 1", client, "SELECT pg_sleep(0.05)");
}

SQL_TEST("1", 0, an_aggregate_that_no_query_computes_is_refused_before_it_is_evaluated) {
    assert_fails("42803", client, "VALUES (1), (2) ORDER BY max(1)");
}
