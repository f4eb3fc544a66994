/* test_sql_filter.c - which concurrent writes fail a serializable UPDATE or DELETE with a
 * filter. */
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "session_fixture.h"
#include "sql_server.h"

#define TABLE "CREATE TABLE t (id int PRIMARY KEY, v int, at timestamptz)"
#define CLEANUP "DELETE FROM t WHERE v <= 10"
#define HARMLESS "INSERT INTO t VALUES (0, 9999)"
#define TWICE(sql) sql ";" sql

struct scenario {
    const char *mine, *theirs;
    bool commits;
};

static void succeed(struct client *client, const char *script) {
    const char *answer = run(client, script);
    if (strstr(answer, "ERROR")) fail_msg("%s: %s", script, answer);
}

/* The rows take more than one page. */
static void create_tables(struct client *client, const char *table) {
    succeed(client, "DROP TABLE IF EXISTS t, log; CREATE TABLE log (n int)");
    succeed(client, table);
    succeed(client, "INSERT INTO t SELECT i, i, '2000-01-01' FROM generate_series(1, 1100) i");
}

static void expect_commit(struct client *client, struct scenario scenario) {
    struct client other;
    client_open(&other, client->fixture);
    succeed(&other, scenario.theirs);
    client_close(&other);
    const char *answer = run(client, "COMMIT");
    if (!strstr(answer, scenario.commits ? "COMMIT\n" : "ERROR:  40001"))
        fail_msg("%s, beside %s: %s", scenario.mine, scenario.theirs, answer);
}

static void play(struct client *client, const char *table, struct scenario scenario) {
    create_tables(client, table);
    succeed(client, "BEGIN; INSERT INTO log VALUES (1)");
    succeed(client, scenario.mine);
    expect_commit(client, scenario);
}

SQL_TEST("1", 0, only_rows_that_match_or_matched_conflict) {
    static const char undone[] = "SAVEPOINT s;" CLEANUP "; ROLLBACK TO s";
    static const char expire[] = "UPDATE t SET v = 0 WHERE at < now() - interval '1 day'";
    static const struct scenario scenarios[] = {
        {CLEANUP, HARMLESS, true},
        {CLEANUP, "INSERT INTO t VALUES (0, NULL)", true},
        {CLEANUP, "UPDATE t SET v = v + 1 WHERE v > 10", true},
        {CLEANUP, "BEGIN; DELETE FROM t WHERE v = 11; COMMIT", true},
        {CLEANUP, "INSERT INTO t VALUES (2000, 1)", false},
        {CLEANUP, "UPDATE t SET v = abs(v - 500) + 10 WHERE v > 10", false},
        {undone, HARMLESS, true},
        {undone, "INSERT INTO t VALUES (0, 1)", false},
        {undone, "UPDATE t SET v = 99 WHERE v = 1", false},
        {undone, "DELETE FROM t WHERE v = 1", false},
        {expire, "INSERT INTO t VALUES (0, 0, now())", true},
        {expire, "INSERT INTO t VALUES (0, 0, now() - interval '2 days')", false},
        {"EXECUTE purge('{1, 2}')", "INSERT INTO t VALUES (0, 3)", true},
        {"EXECUTE purge('{3, 4}')", "INSERT INTO t VALUES (0, 3)", false},
        {"DELETE FROM t WHERE 10 / v > 0", "INSERT INTO t VALUES (0, 0)", false},
        {"DELETE FROM t WHERE id > 5 AND v <= 10", "INSERT INTO t VALUES (0, 1), (2000, 99)", true},
        {"WITH d AS (" CLEANUP " RETURNING v) INSERT INTO log SELECT v FROM d", HARMLESS, true},
        {CLEANUP "; DELETE FROM t WHERE v = 9999", HARMLESS, false},
        {"UPDATE t SET v = (SELECT max(v) FROM t) WHERE v = 1", HARMLESS, false},
        {CLEANUP "; SELECT count(*) FROM t", HARMLESS, false}};
    static const char *const tables[] = {TABLE, TABLE " WITH (hash_shards = 4)",
                                         "CREATE TABLE t (id int, v int, at timestamptz)"};
    succeed(client, TABLE "; PREPARE purge(int[]) AS DELETE FROM t WHERE v = ANY ($1)");
    for (size_t t = 0; t < ARRAY_LEN(tables); t++)
        for (size_t i = 0; i < ARRAY_LEN(scenarios); i++)
            play(client, tables[t], scenarios[i]);
}

SQL_TEST("1", 0, a_filter_that_may_answer_differently_keeps_its_span) {
    static const char *const statements[] = {
        "DELETE FROM t WHERE v < random()", "DELETE FROM t WHERE v < (SELECT 10 FROM log)",
        "DELETE FROM t WHERE at::date < '1999-01-01'",
        ("SET LOCAL extra_float_digits = 0;" CLEANUP),
        ("SET LOCAL my.bound = 5; UPDATE t SET v = set_config('my.bound', '7', true)::int "
         "WHERE v < current_setting('my.bound')::int")};
    for (size_t i = 0; i < ARRAY_LEN(statements); i++)
        play(client, TABLE, (struct scenario){statements[i], HARMLESS, false});
}

SQL_TEST("1", 0, the_ninth_filter_keeps_its_span) {
    play(client, TABLE, (struct scenario){TWICE(TWICE(TWICE(CLEANUP))), HARMLESS, true});
    play(client, TABLE,
         (struct scenario){TWICE(TWICE(TWICE(CLEANUP))) ";" CLEANUP, HARMLESS, false});
}

SQL_TEST("1", 0, a_filter_with_too_many_spans_misses_no_conflict) {
    static const char table[] = "CREATE TABLE t (id int, v int, at date, PRIMARY KEY (id, at))";
    struct buf sql = BUF_INIT;
    buf_append_string(&sql, "DELETE FROM t WHERE v < 0 AND id IN (0");
    for (int id = 2; id <= 600; id += 2)
        buf_printf(&sql, ", %d", id);
    buf_append_string(&sql, ")");
    buf_append_byte(&sql, 0);
    const char *mine = (const char *)sql.data;
    play(client, table, (struct scenario){mine, "UPDATE t SET v = 1 WHERE id = 2", true});
    play(client, table, (struct scenario){mine, "UPDATE t SET v = -1 WHERE id = 3", true});
    play(client, table, (struct scenario){mine, "UPDATE t SET v = -1 WHERE id = 600", false});
    buf_deinit(&sql);
}

SQL_TEST("1", 0, a_row_that_made_the_filter_fail_must_not_change) {
    struct scenario scenario = {"DELETE FROM t WHERE 1 / (v - 5) > 1", "DELETE FROM t WHERE id = 5",
                                false};
    create_tables(client, TABLE);
    succeed(client, "BEGIN; INSERT INTO log VALUES (1); SAVEPOINT s");
    assert_fails("22012", client, scenario.mine);
    succeed(client, "ROLLBACK TO s");
    expect_commit(client, scenario);
}

SQL_TEST("1", 0, a_delete_waits_only_for_matches_and_then_sees_their_newest_versions) {
    struct client other;
    client_open(&other, client->fixture);
    create_tables(client, TABLE);
    succeed(client, "BEGIN; SELECT FROM log");
    succeed(&other, "BEGIN; UPDATE t SET id = 2000 WHERE v = 50; INSERT INTO t VALUES (0, 50)");
    assert_answer("DELETE 10\nSAVEPOINT\n", client, CLEANUP "; SAVEPOINT s");
    assert_fails("55P03", client, "SET lock_timeout = 1; DELETE FROM t WHERE v = 50");
    succeed(&other, "COMMIT");
    assert_answer("ROLLBACK\nDELETE 2\nCOMMIT\n", client,
                  "ROLLBACK TO s; DELETE FROM t WHERE v = 50; COMMIT");
    client_close(&other);
}

SQL_TEST("1", 0, an_update_waits_only_for_matches) {
    struct client other;
    client_open(&other, client->fixture);
    create_tables(client, TABLE);
    succeed(client, "BEGIN; UPDATE t SET at = NULL WHERE id = 1");
    succeed(&other, "SET lock_timeout = 1; BEGIN; UPDATE t SET v = 0 WHERE v = 2; COMMIT");
    assert_fails("55P03", &other, "BEGIN; UPDATE t SET v = 0 WHERE v = 1");
    assert_answer("COMMIT\n", client, "COMMIT");
    client_close(&other);
}

SQL_TEST("1", 0, scans_after_filtered_writes_wait_for_each_other_and_both_commit) {
    static const char *const tables[] = {TABLE, TABLE " WITH (hash_shards = 4)",
                                         TABLE "; CREATE INDEX ON t (at)"};
    static const char scan[] = "SELECT count(*) FROM t WHERE at = '2000-01-01'";
    struct client other;
    client_open(&other, client->fixture);
    succeed(&other, "SET lock_timeout = 1");
    for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
        create_tables(client, tables[t]);
        succeed(client, "BEGIN; UPDATE t SET at = NULL WHERE v = 50");
        assert_answer_has("1099", client, scan);
        succeed(&other, "BEGIN;" CLEANUP);
        assert_fails("55P03", &other, scan);
        succeed(&other, "ROLLBACK; BEGIN;" CLEANUP);
        succeed(client, "COMMIT");
        assert_answer_has("1089", &other, scan);
        succeed(&other, "COMMIT");
    }
    client_close(&other);
}

SQL_TEST("1", 0, other_scans_do_not_wait) {
    struct client other;
    client_open(&other, client->fixture);
    create_tables(client, TABLE);
    succeed(client, "BEGIN;" CLEANUP "; SELECT sum(v) FROM t");
    succeed(&other, "SET lock_timeout = 1; BEGIN;" HARMLESS);
    succeed(&other, "DELETE FROM t WHERE v = 9999; SELECT sum(v) FROM t"); /* only its own row */
    succeed(&other, "DELETE FROM t WHERE v = 50; TABLE log; SELECT sum(v) FROM t WHERE id > 20");
    client_close(&other);
}
