/* test_sql_bulk.c - COPY and index builds that outgrow their transaction.
 *
 * Most tests give the session little memory, so that a few megabytes are too many to buffer. */
#include <stdio.h>
#include <stdlib.h>

#include "co.h"
#include "harness.h"
#include "mem.h"
#include "row_codec.h"
#include "session_fixture.h"
#include "sql_analyzer.h"
#include "sql_load.h"
#include "sql_session_internal.h"
#include "sql_spreader.h"

enum { ROW_BYTES = 2000, LARGE = 7000, SESSION_BYTES = 16 << 20 };
#define TABLE "CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE, w text)"
#define COPY "COPY t FROM STDIN"
#define COPIED "COPY 7000\n"

/* What the next COPY receives: rows (i, i, 'i' padded), then `tail`. */
static struct input {
    int rows, row_bytes, sent;
    const char *tail;
    struct client *other; /* runs `script` before the input ends, and expects `answer` */
    const char *script, *answer;
    void (*before_row)(int id); /* or NULL */
} input;

static enum status copy_begin(void *arg, bool from, bool binary, size_t column_count) {
    (void)arg, (void)from, (void)binary, (void)column_count;
    input.sent = 0;
    return STATUS_OK;
}

static enum status copy_read(void *arg, struct slice *data, struct sql_error *error) {
    static char line[64 * 1024];
    (void)arg, (void)error;
    int id = ++input.sent;
    *data = SLICE_EMPTY;
    if (input.before_row != NULL) input.before_row(id);
    if (id <= input.rows) {
        int len = snprintf(line, sizeof line, "%d\t%d\t%*d\n", id, id, input.row_bytes, id);
        *data = slice_of(line, (size_t)len);
    } else if (id == input.rows + 1) {
        if (input.other != NULL) assert_answer(input.answer, input.other, input.script);
        if (input.tail != NULL) *data = slice_of_string(input.tail);
    }
    return STATUS_OK;
}

static void copy_end(void *arg) { (void)arg; }

static void succeed(struct client *client, const char *script) {
    const char *answer = run(client, script);
    if (strstr(answer, "ERROR") != NULL) fail_msg("%s: %s", script, answer);
}

static void set_up(struct client *client, const char *script) {
    static struct sql_sink_ops sink;
    sink = sql_printer_sink;
    sink.copy_begin = copy_begin;
    sink.copy_read = copy_read;
    sink.copy_end = copy_end;
    client->session->context.sink = &sink;
    client->session->context.memory.limit_bytes = SESSION_BYTES;
    input = (struct input){.rows = LARGE, .row_bytes = ROW_BYTES};
    succeed(client, script);
}

static void assert_count(int expected, struct client *client, const char *from) {
    char query[200];
    char answer[64];
    snprintf(query, sizeof query, "SELECT count(*) FROM %s", from);
    snprintf(answer, sizeof answer, "count\n%d\nSELECT 1\n", expected);
    assert_answer(answer, client, query);
}

static void assert_entries(int expected, struct client *client, const char *index,
                           const char *from) {
    char query[200];
    snprintf(query, sizeof query, "EXPLAIN SELECT count(*) FROM %s", from);
    assert_answer_has(index, client, query);
    assert_count(expected, client, from);
}

static void await_swept(struct client *client, uint64_t keys) {
    struct metrics *metrics = sql_solo_metrics(client->fixture->solo);
    const struct counter *swept = metrics_counter(metrics, "cairn_sql_swept_rows_total", "");
    client->session->context.server->options.retention_ns = 1;
    succeed(client, "CREATE TABLE wakes_the_sweeper (x int)");
    while (swept->value < keys) /* the test's limit ends it */
        assert_status(STATUS_OK, co_sleep(client->fixture->env, NS_PER_MS));
    assert_int_equal(keys, swept->value);
}

SQL_TEST("1", 0, only_an_empty_table_takes_a_copy_of_more_than_64_mib) {
    set_up(client, TABLE "; INSERT INTO t VALUES (0, 0)");
    client->session->context.memory.limit_bytes = 100 << 20;
    input = (struct input){.rows = 2000, .row_bytes = 60000};
    succeed(client, "BEGIN; SAVEPOINT s");
    assert_answer_has("54000: the transaction's writes are over its limit of 67108864 bytes\n"
                      "HINT:  Split the work",
                      client, COPY);
    succeed(client, "ROLLBACK TO s; DELETE FROM t");
    assert_answer("COPY 2000\nCOMMIT\n", client, COPY "; COMMIT");
    assert_count(2000, client, "t");
}

SQL_TEST("1", 0, a_large_copy_fills_shards_and_indexes_and_appears_at_once) {
    struct client other;
    client_open(&other, client->fixture);
    set_up(client, TABLE " WITH (hash_shards = 4)");
    input.other = &other;
    input.script = "SELECT count(*) FROM t";
    input.answer = "count\n0\nSELECT 1\n";
    assert_answer(COPIED, client, COPY);
    assert_count(LARGE, &other, "t WHERE w::int = id");
    assert_count(2, &other, "t WHERE id IN (1, 7000)");
    assert_entries(LARGE, &other, "t_v_key", "t WHERE v BETWEEN 1 AND 7000");
    client_close(&other);
}

SQL_TEST("1", 0, a_bad_last_row_leaves_the_table_empty) {
    static const char *const cases[][2] = {{"x\t0\t\n", "22P02"},
                                           {"1\t0\t\n", "Key (id)=(1) already exists."},
                                           {"0\t1\t\n", "Key (v)=(1) already exists."}};
    set_up(client, TABLE);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        input.tail = cases[i][0];
        assert_answer_has(cases[i][1], client, COPY);
        assert_count(0, client, "t");
    }
    assert_int_equal(0, client->session->context.written_bytes);
}

/* The duplicate is in the third portion, which commits while the fourth is built. */
SQL_TEST("1", 0, a_duplicate_in_a_portion_that_commits_in_the_background_fails_the_load) {
    static const char *const later_rows[] = {"g", "g / (g - 3500)"}; /* then good rows, or 22012 */
    set_up(client, TABLE);
    client->session->context.memory.limit_bytes = 256 << 20;
    for (size_t i = 0; i < ARRAY_LEN(later_rows); i++) {
        char script[300];
        snprintf(script, sizeof script,
                 "TRUNCATE t; INSERT INTO t SELECT CASE g WHEN 2500 THEN 7 ELSE g END, "
                 "g + 0 * (%s), repeat('x', 2000) FROM generate_series(1, 6000) g",
                 later_rows[i]);
        assert_answer_has("Key (id)=(7) already exists.", client, script);
        assert_count(0, client, "t");
    }
}

/* ---- two commits at a time ------------------------------------------------------------------- */

#define KEYED_TABLE "CREATE TABLE t (id int PRIMARY KEY, v int, w text)"

static struct {
    struct sql_session *session;
    struct sql_context *context;
    struct client *writer;
    enum { GO_ON, CANCEL, SEND_BAD_ROW, TIME_OUT } then; /* once two commits are under way */
    bool met_two;
    uint64_t peak_bytes;
} watch;

static void watch_commits(int id) {
    const struct sql_load *load = watch.context->frame.load;
    if (watch.context->memory.used_bytes > watch.peak_bytes)
        watch.peak_bytes = watch.context->memory.used_bytes;
    if (watch.met_two || load == NULL || !load->older.portion || !load->previous.portion) return;
    watch.met_two = true;
    if (watch.then == CANCEL) cancel_token_cancel(&watch.context->cancel);
    if (watch.then == SEND_BAD_ROW) input.rows = id;
    struct env *env = watch.context->server->options.env;
    if (watch.then == TIME_OUT) env_timer_start(env, &watch.session->timeout, env_now_ns(env));
    while (watch.then == TIME_OUT && !watch.context->cancel.cancelled)
        assert_status(STATUS_OK, co_sleep(env, NS_PER_MS));
}

static void set_up_watch(struct client *client, const char *script, uint64_t memory_bytes) {
    set_up(client, script);
    client->session->context.memory.limit_bytes = memory_bytes;
    memset(&watch, 0, sizeof watch);
    watch.session = client->session;
    watch.context = &client->session->context;
    input.before_row = watch_commits;
}

SQL_TEST("1", 0, two_portions_commit_at_once_only_if_their_keys_do_not_interleave) {
    set_up_watch(client, "BEGIN; " KEYED_TABLE, 256 << 20);
    assert_answer(COPIED "COMMIT\n", client, COPY "; COMMIT");
    assert_true(watch.met_two);
    assert_count(LARGE, client, "t WHERE w::int = id");
    set_up_watch(client, "BEGIN; DROP TABLE t; " TABLE, 256 << 20);
    assert_answer(COPIED "COMMIT\n", client, COPY "; COMMIT");
    assert_false(watch.met_two);
}

static void watch_commits_and_write(int id) {
    watch_commits(id);
    if (id % 500 == 0) succeed(watch.writer, "INSERT INTO other VALUES (1)");
}

/* Each of its writes would wait for both. */
SQL_TEST("1", 0, a_copy_keeps_to_one_commit_beside_another_writer) {
    struct client other;
    client_open(&other, client->fixture);
    succeed(&other, "CREATE TABLE other (x int)");
    set_up_watch(client, "BEGIN; " KEYED_TABLE, 256 << 20);
    watch.writer = &other;
    input.before_row = watch_commits_and_write;
    assert_answer(COPIED "COMMIT\n", client, COPY "; COMMIT");
    assert_false(watch.met_two);
    client_close(&other);
}

/* The sweep after a rollback is another writer, and could limit the next COPY to one commit. */
static void ignore_other_writers(struct client *client) {
    client->session->context.server->options.applied_entries = NULL;
}

SQL_TEST("1", 0, a_copy_that_ends_with_two_commits_under_way_leaves_no_row) {
    static const char *const errors[] = {
        [CANCEL] = "57014", [SEND_BAD_ROW] = "22P02", [TIME_OUT] = "statement timeout"};
    succeed(client, KEYED_TABLE);
    ignore_other_writers(client);
    for (unsigned then = CANCEL; then <= TIME_OUT; then++) {
        set_up_watch(client, "BEGIN; SAVEPOINT s; TRUNCATE t", 256 << 20);
        if (then == TIME_OUT) succeed(client, "SET LOCAL statement_timeout = '1h'");
        watch.then = then;
        input.tail = "x\t0\t\n";
        assert_answer_has(errors[then], client, COPY);
        assert_true(watch.met_two);
        succeed(client, "ROLLBACK TO s; COMMIT");
        assert_count(0, client, "t");
        assert_in_range(client->session->context.memory.used_bytes, 0, 1 << 20);
    }
}

/* A portion has 1,024 rows. So row 3073 repeats the last key of the portion before its own. */
SQL_TEST("1", 0, of_two_portions_with_duplicates_the_earlier_is_reported) {
    set_up_watch(client, KEYED_TABLE, 256 << 20);
    assert_answer_has("Key (id)=(7) already exists.", client,
                      "TRUNCATE t; INSERT INTO t SELECT CASE g WHEN 2500 THEN 7 WHEN 3500 THEN "
                      "3000 ELSE g END, g, repeat('x', 2000) FROM generate_series(1, 6000) g");
    assert_answer_has("Key (id)=(3072) already exists.", client,
                      "TRUNCATE t; INSERT INTO t SELECT CASE g WHEN 3073 THEN 3072 ELSE g END, g, "
                      "repeat('x', 2000) FROM generate_series(1, 6000) g");
    assert_count(0, client, "t");
}

/* A commit also holds an encoded copy of its portion, which the session is not charged for. */
SQL_TEST("1", 0, a_copy_overlaps_its_commits_only_as_far_as_its_memory_allows) {
    ignore_other_writers(client);
    for (uint64_t megabytes = 16; megabytes <= 32; megabytes += 4) {
        set_up_watch(client, "BEGIN; " KEYED_TABLE, megabytes << 20);
        assert_answer(COPIED "ROLLBACK\n", client, COPY "; ROLLBACK");
        assert_in_range(watch.peak_bytes, 1, (megabytes << 20) / 2);
        if (megabytes == 16) assert_false(watch.met_two);
    }
    assert_true(watch.met_two);
}

/* ---- portions that are swept, and concurrent writers ----------------------------------------- */

SQL_TEST("1", 0, a_copy_that_is_rolled_back_is_swept) {
    set_up(client, TABLE);
    succeed(client, "BEGIN; " COPY);
    assert_count(LARGE, client, "t");
    succeed(client, "ROLLBACK");
    assert_count(0, client, "t");
    await_swept(client, LARGE + LARGE);
}

SQL_TEST("1", 0, a_savepoint_undoes_a_copy_and_only_that_one_is_swept) {
    set_up(client, "BEGIN; " TABLE "; SAVEPOINT s; " COPY "; ROLLBACK TO s");
    assert_count(0, client, "t");
    succeed(client, COPY "; COMMIT");
    await_swept(client, LARGE + LARGE);
    assert_count(LARGE, client, "t");
}

SQL_TEST("1", 0, a_new_sequence_keeps_its_value_when_the_table_is_relocated) {
    set_up(client, "BEGIN; CREATE TABLE t (id int, v int, w text, n serial UNIQUE); SAVEPOINT s");
    succeed(client, "COPY t (id, v, w) FROM STDIN; COMMIT; INSERT INTO t VALUES (7001)");
    assert_count(LARGE + 1, client, "t WHERE n = id");
}

/* Does what the load splitter would, if the inserts into t overloaded a range. */
static void spread(struct client *client) {
    const char *answer = run(client, "SELECT ('t'::regclass::int - 16384) / 256 AS id");
    struct sql_datum rowid = sql_datum_int(SQL_INT8, 0);
    struct buf key = BUF_INIT;
    row_key_prefix(&key, strtoull(answer + strlen("id\n"), NULL, 10), SQL_PRIMARY_INDEX_ID);
    row_key_put(&key, &rowid);
    sql_spreader_note_hot_key(client->session->context.server, buf_slice(&key), 4);
    buf_deinit(&key);
    while (!strstr(run(client, "EXPLAIN TABLE t"), "Hash Shards")) /* the test's limit ends it */
        assert_status(STATUS_OK, co_sleep(client->fixture->env, NS_PER_MS));
}

SQL_TEST("1", 0, the_rows_of_a_spread_table_are_found_after_it_is_relocated) {
    set_up(client, "CREATE TABLE t (id int, v int UNIQUE, w text)");
    succeed(client, "INSERT INTO t SELECT generate_series(1, 2000)");
    spread(client);
    succeed(client, "DELETE FROM t");
    assert_answer(COPIED, client, COPY);
    assert_count(2, client, "t WHERE v IN (1, 7000) AND id = v");
}

SQL_TEST("1", 0, a_concurrent_insert_fails_a_large_copy_but_not_a_small_one) {
    static const char *const copies[] = {COPY,
                                         "BEGIN ISOLATION LEVEL READ COMMITTED; " COPY "; END",
                                         "BEGIN ISOLATION LEVEL REPEATABLE READ; " COPY "; END"};
    struct client other;
    client_open(&other, client->fixture);
    set_up(client, TABLE);
    input.other = &other;
    input.script = "INSERT INTO t VALUES (0, 0)";
    input.answer = "INSERT 0 1\n";
    for (size_t i = 0; i < ARRAY_LEN(copies); i++) {
        assert_fails("40001", client, copies[i]);
        assert_answer_has("DELETE 1\n", client, "ROLLBACK; DELETE FROM t");
    }
    input.rows = 2000;
    assert_answer("COPY 2000\n", client, COPY);
    assert_count(2001, client, "t");
    client_close(&other);
}

SQL_TEST("1", 0, a_large_copy_that_loses_to_a_writer_is_advised_to_lock_the_table) {
    static const char *const copies[] = {COPY, "BEGIN; " COPY "; END"};
    struct client other;
    client_open(&other, client->fixture);
    set_up(client, TABLE);
    input.other = &other;
    input.script = "INSERT INTO t VALUES (0, 0)";
    input.answer = "INSERT 0 1\n";
    for (size_t i = 0; i < ARRAY_LEN(copies); i++) {
        assert_answer_has("LOCK TABLE ... IN EXCLUSIVE MODE", client, copies[i]);
        succeed(client, "ROLLBACK; DELETE FROM t");
    }
    input.script = "SET lock_timeout = 1; INSERT INTO t VALUES (0, 0)";
    input.answer = "SET\nERROR:  55P03: canceling statement due to lock timeout\n";
    succeed(client, "BEGIN; LOCK TABLE t IN EXCLUSIVE MODE; " COPY "; END");

    /* The next transaction is small. */
    succeed(client, "BEGIN; SELECT v FROM t WHERE id = 1; INSERT INTO t VALUES (0, 0)");
    succeed(&other, "RESET lock_timeout; DELETE FROM t WHERE id = 1");
    assert_answer_has("might succeed if retried", client, "COMMIT");
    client_close(&other);
}

SQL_TEST("1", 0, of_a_large_copy_and_another_writer_the_second_to_commit_fails) {
    static const char *const changes[] = {"ALTER TABLE t ADD CHECK (v >= 0)",
                                          "INSERT INTO t VALUES (0, 0)"};
    struct client other;
    client_open(&other, client->fixture);
    set_up(client, TABLE);
    for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
        succeed(client, "BEGIN ISOLATION LEVEL READ COMMITTED; " COPY);
        client_hide_table_locks(client);
        succeed(&other, changes[i]);
        assert_fails("40001", client, "COMMIT");
    }
    assert_answer("DELETE 1\n", client, "DELETE FROM t");
    succeed(&other, "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t VALUES (0, 0)");
    client_hide_table_locks(&other);
    assert_answer(COPIED, client, COPY);
    assert_fails("40001", &other, "COMMIT");
    assert_count(LARGE, &other, "t");
    client_close(&other);
}

SQL_TEST("1", 0, foreign_keys_hold_for_the_first_and_last_row_of_a_large_copy) {
    set_up(client, "CREATE TABLE p (id int PRIMARY KEY); "
                   "INSERT INTO p SELECT generate_series(2, 7000); "
                   "CREATE TABLE t (id int PRIMARY KEY, v int REFERENCES p DEFERRABLE, w text)");
    assert_answer_has("Key (v)=(1) is not present", client, COPY);
    input.tail = "0\t0\t\n";
    succeed(client, "BEGIN; SET CONSTRAINTS ALL DEFERRED; " COPY "; INSERT INTO p VALUES (1)");
    assert_answer_has("Key (v)=(0) is not present", client, "COMMIT");
    succeed(client,
            "BEGIN; SET CONSTRAINTS ALL DEFERRED; " COPY "; INSERT INTO p VALUES (0), (1); COMMIT");
    assert_count(LARGE + 1, client, "t");
}

/* Foreign keys are checked with such queries: a scan for each would make a restore quadratic. */
SQL_TEST("1", 0, a_long_list_of_keys_is_looked_up_with_and_without_statistics) {
    struct buf query = BUF_INIT;
    buf_append_string(&query, "EXPLAIN SELECT count(*) FROM t WHERE v IN (0");
    for (int i = 1; i < 500; i++)
        buf_printf(&query, ", %d", i);
    buf_append_byte(&query, ')');
    buf_append_byte(&query, 0);
    succeed(client, TABLE "; INSERT INTO t SELECT g, g FROM generate_series(1, 5000) g");
    assert_answer_has("Index Cond", client, (const char *)query.data);
    succeed(client, "ANALYZE t");
    assert_answer_has("Index Cond", client, (const char *)query.data);
    buf_deinit(&query);
}

SQL_TEST("1", 0, constraints_and_indexes_follow_a_copy_in_its_transaction) {
    set_up(client, "BEGIN; CREATE TABLE t (id int, v int, w text); " COPY);
    succeed(client, "ALTER TABLE t ADD PRIMARY KEY (id); ALTER TABLE t ADD UNIQUE (w); "
                    "CREATE INDEX by_v ON t (v, w); ALTER TABLE t ADD CHECK (v > 0); "
                    "ALTER TABLE t ADD FOREIGN KEY (v) REFERENCES t; COMMIT");
    await_swept(client, LARGE); /* the rows without their key */
    assert_entries(LARGE, client, "by_v", "t WHERE v BETWEEN 1 AND 7000");
    assert_entries(LARGE, client, "t_w_key", "t WHERE w BETWEEN ' ' AND 'z'");
}

SQL_TEST("1", 0, a_new_unique_index_finds_duplicates_in_different_portions) {
    set_up(client, "BEGIN; " TABLE "; " COPY "; UPDATE t SET w = 'same' WHERE id IN (1, 7000)");
    assert_answer("ERROR:  23505: could not create unique index \"by_w\"\n"
                  "DETAIL:  Key (w)=(same) is duplicated.\n",
                  client, "CREATE UNIQUE INDEX by_w ON t (w)");
}

SQL_TEST("1", 0, an_index_that_a_savepoint_undoes_leaves_no_entries_for_the_next) {
    set_up(client, "BEGIN; " TABLE "; " COPY "; SAVEPOINT s; CREATE INDEX ON t (w); ROLLBACK TO s");
    succeed(client, "DELETE FROM t WHERE id = 1; "
                    "ALTER TABLE t ADD UNIQUE (w), ADD CHECK (v > 0); COMMIT");
    assert_entries(LARGE - 1, client, "t_w_key", "t WHERE w BETWEEN ' ' AND 'z'");
    assert_entries(LARGE - 1, client, "t_v_key", "t WHERE v BETWEEN 1 AND 7000");
}

SQL_TEST("1", 0, an_index_may_outgrow_the_buffer_that_its_rows_fitted) {
    set_up(client, TABLE);
    input.rows = 3500;
    succeed(client, "BEGIN; " COPY "; CREATE INDEX by_w ON t (w, lower(w)); COMMIT");
    assert_entries(3500, client, "by_w", "t WHERE w BETWEEN ' ' AND 'z'");
}

static void for_each_table(struct client *client, const char *before, const char *after) {
    char script[200];
    for (int i = 0; i < 20; i++) {
        snprintf(script, sizeof script, "%s t%d %s", before, i, after);
        succeed(client, script);
    }
}

SQL_TEST("1", 0, many_small_tables_do_not_add_up_to_a_limit) {
    set_up(client, "BEGIN");
    input.rows = 500;
    for_each_table(client, "CREATE TABLE", "(id int, v int, w text)");
    for_each_table(client, "COPY", "FROM STDIN");
    for_each_table(client, "ALTER TABLE", "ADD PRIMARY KEY (id)");
    for_each_table(client, "CREATE INDEX ON", "(w)");
    succeed(client, "COMMIT");
    assert_count(500, client, "t0 JOIN t19 USING (w)");
    for_each_table(client, "TRUNCATE", "");
    succeed(client, "BEGIN");
    for_each_table(client, "COPY", "FROM STDIN");
    succeed(client, "COMMIT");
    assert_count(500, client, "t0 JOIN t19 USING (w)");
}

static void assert_estimate(const char *rows, struct client *client, const char *from) {
    char query[200];
    snprintf(query, sizeof query, "EXPLAIN SELECT * FROM %s", from);
    assert_answer_has(rows, client, query);
}

SQL_TEST("1", 0, copies_rewrites_and_index_builds_collect_statistics) {
    client->session->context.server->options.analyze_after_ns = 3600 * NS_PER_S;
    sql_analyzer_start(client->session->context.server);
    set_up(client, "BEGIN; CREATE TABLE t (id int, v int, w text)");
    input = (struct input){.rows = 1200, .row_bytes = 1};
    succeed(client, COPY "; COMMIT");
    assert_estimate("rows=1200 ", client, "t");
    assert_estimate("rows=300 ", client, "t WHERE v < 301");
    succeed(client, "DELETE FROM t WHERE id > 1100; ALTER TABLE t ADD PRIMARY KEY (id)");
    assert_estimate("rows=1100 ", client, "t");
    succeed(client, "DELETE FROM t WHERE id > 1050");
    succeed(client, "CREATE INDEX ON t (v)");
    assert_estimate("rows=1050 ", client, "t");
    succeed(client, "DELETE FROM t WHERE id > 1010; CREATE INDEX ON t (w)");
    assert_estimate("rows=1010 ", client, "t");
}

SQL_TEST("1", 0, only_a_copy_into_an_empty_table_describes_the_whole_table) {
    const char *rows = "SELECT reltuples FROM pg_class WHERE relname = 't'";
    client->session->context.server->options.analyze_after_ns = 3600 * NS_PER_S;
    sql_analyzer_start(client->session->context.server);
    set_up(client, "CREATE TABLE t (id int, v int, w text)");
    input = (struct input){.rows = 1200, .row_bytes = 1};
    succeed(client, COPY);
    assert_answer_has("\n1200\n", client, rows);
    input.rows = 1001;
    succeed(client, COPY);
    assert_answer_has("\n1200\n", client, rows);
}

SQL_TEST("1", 0, composite_foreign_keys_are_validated_many_at_a_time) {
    const struct counter *commands =
        metrics_counter(sql_solo_metrics(client->fixture->solo), "cairn_store_commands_total", "");
    succeed(client, "CREATE TABLE p (a int, b int, PRIMARY KEY (b, a)); "
                    "INSERT INTO p SELECT g, -g FROM generate_series(1, 1000) g; CREATE TABLE c AS "
                    "SELECT * FROM p");
    uint64_t before = commands->value;
    succeed(client, "ALTER TABLE c ADD FOREIGN KEY (a, b) REFERENCES p (a, b)");
    assert_in_range(commands->value - before, 1, 300);
    assert_answer_has("Key (a, b)=(1, -2) is not present", client,
                      "INSERT INTO c VALUES (1, -1), (1, -2), (2, -2)");
}

SQL_TEST("1", 0, analyze_reads_a_loaded_table_only_if_it_has_changed) {
    const struct counter *commands =
        metrics_counter(sql_solo_metrics(client->fixture->solo), "cairn_store_commands_total", "");
    client->session->context.server->options.analyze_after_ns = 3600 * NS_PER_S;
    sql_analyzer_start(client->session->context.server);
    set_up(client, "BEGIN; " TABLE "; " COPY "; COMMIT");
    uint64_t before = commands->value;
    succeed(client, "ANALYZE t");
    assert_in_range(commands->value - before, 1, LARGE / 256); /* the pages of a scan */
    assert_estimate("rows=7000 ", client, "t");
    succeed(client, "DELETE FROM t WHERE id = 7000");
    succeed(client, "ANALYZE t");
    assert_estimate("rows=6999 ", client, "t");
}
