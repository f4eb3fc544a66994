/* test_sql_alter_job.c - what others see and may do while ALTER TABLE runs as a job.
 *
 * Each ALTER also adds a check that waits for an advisory lock at row 3000. So the job stands still
 * half way for as long as the test wants. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "session_fixture.h"

static struct {
    struct client client;
    char text[400];
    const char *answer; /* NULL: it still runs */
} altering;

static void alter(void *arg) { altering.answer = run(arg, altering.text); }

static void let_others_run(struct client *client) {
    assert_status(STATUS_OK, co_sleep(client->fixture->env, NS_PER_MS));
}

/* Returns when the job has passed the rows below 2816, and is working on those below 3840. */
static void begin_alter(struct client *client, const char *actions) {
    run(client, "SELECT pg_advisory_lock(1)");
    snprintf(altering.text, sizeof(altering.text),
             "ALTER TABLE t %s, ADD CONSTRAINT gate CHECK "
             "(CASE WHEN id = 3000 THEN pg_advisory_xact_lock(1) IS NOT NULL END)",
             actions);
    altering.answer = NULL;
    client_open(&altering.client, client->fixture);
    fixture_spawn(client->fixture, alter, &altering.client);
    while (!strstr(run(client, "SELECT locktype FROM pg_locks WHERE NOT granted"), "advisory")) {
        if (altering.answer) fail_msg("%s", altering.answer);
        let_others_run(client);
    }
}

static void end_alter(struct client *client, const char *expected) {
    run(client, "SELECT pg_advisory_unlock(1)");
    while (!altering.answer)
        let_others_run(client);
    if (!strstr(altering.answer, expected)) fail_msg("%s", altering.answer);
    client_close(&altering.client);
}

static void assert_true_that(struct client *client, const char *query) {
    assert_answer("?column?\nt\nSELECT 1\n", client, query);
}

static void make_parents(struct client *client) {
    fill_thousands(client);
    run(client, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p SELECT generate_series(0, 7)");
}

SQL_TEST("8", 0, nobody_sees_a_column_before_all_rows_have_it) {
    fill_thousands(client);
    begin_alter(client, "ADD n serial UNIQUE");
    assert_answer("id|v\n1|1\nSELECT 1\n", client, "SELECT * FROM t WHERE id = 1");
    assert_fails("42703", client, "SELECT n FROM t");
    assert_fails("42703", client, "UPDATE t SET n = 1");
    assert_fails("42601", client, "INSERT INTO t VALUES (-1, 1, 1)");
    assert_true_that(client,
                     "SELECT count(*) = 2 FROM pg_attribute WHERE attrelid = 't'::regclass");
    assert_true_that(client, "SELECT count(*) = 1 FROM pg_constraint");
    end_alter(client, "ALTER TABLE\n");
    assert_true_that(client, "SELECT count(*) = 5000 FROM t WHERE n = id + 1");
}

SQL_TEST("8", 0, writers_fill_new_columns_on_both_sides_of_the_job) {
    fill_thousands(client);
    begin_alter(client, "ADD n serial UNIQUE, ADD g int GENERATED ALWAYS AS (v * 2) STORED");
    assert_answer("INSERT 0 2\n", client, "INSERT INTO t VALUES (-1, 1), (9000, 1)");
    assert_answer("UPDATE 1\n", client, "UPDATE t SET id = -2 WHERE id = 4500");
    assert_answer("UPDATE 3\n", client, "UPDATE t SET v = 50 WHERE id IN (5, 3900, 4600)");
    assert_answer("INSERT 0 1\n", client,
                  "INSERT INTO t VALUES (4700) ON CONFLICT (id) DO UPDATE SET id = 9001");
    assert_answer("DELETE 3\n", client, "DELETE FROM t WHERE id IN (6, 3901, 4800)");
    end_alter(client, "ALTER TABLE\n");
    assert_true_that(client, "SELECT count(DISTINCT n) = 4999 FROM t WHERE g = v * 2");
    assert_true_that(client, "SELECT count(*) = 4999 FROM t WHERE n BETWEEN 1 AND 100000");
    assert_true_that(client, "SELECT n = 6 FROM t WHERE id = 5");
}

SQL_TEST("8", 0, an_update_fills_a_new_column_as_the_owner_of_the_table) {
    fill_thousands(client);
    assert_answer("CREATE SEQUENCE\n", client, "CREATE SEQUENCE s");
    run(client, "CREATE ROLE keeper; CREATE ROLE writer; ALTER TABLE t OWNER TO keeper;"
                "GRANT ALL ON t TO writer; GRANT USAGE ON s TO keeper");
    begin_alter(client, "ADD who text DEFAULT current_user || nextval('s')");
    assert_answer("SET\n", client, "SET ROLE writer");
    assert_answer("current_user\nwriter\nUPDATE 1\n", client,
                  "UPDATE t SET v = 1 WHERE id = 4500 RETURNING current_user");
    assert_fails("42501", client, "SELECT nextval('s')");
    run(client, "RESET ROLE");
    end_alter(client, "ALTER TABLE\n");
    assert_true_that(client, "SELECT who LIKE 'keeper%' FROM t WHERE id = 4500");
}

SQL_TEST("8", 0, an_updater_does_not_choose_the_search_path_of_a_new_default) {
    make_parents(client);
    run(client, "CREATE ROLE writer; GRANT ALL ON t TO writer; CREATE SCHEMA mine");
    begin_alter(client, "ADD path text DEFAULT current_setting('search_path') || random()");
    run(client, "SET ROLE writer; SET search_path = mine, public");
    assert_answer("UPDATE 1\n", client, "UPDATE t SET v = 1 WHERE id = 4500");
    run(client, "RESET ROLE");
    end_alter(client, "ALTER TABLE\n");
    assert_true_that(client, "SELECT path LIKE 'public, %' FROM t WHERE id = 4500");
}

SQL_TEST("8", 0, writers_obey_constraints_that_are_not_public_yet) {
    make_parents(client);
    begin_alter(client, "ALTER v SET NOT NULL, ADD CHECK (v >= 0), ADD FOREIGN KEY (v) REFERENCES "
                        "p, ADD w int DEFAULT 7 REFERENCES p");
    assert_fails("23502", client, "INSERT INTO t VALUES (-1, NULL)");
    assert_fails("23514", client, "INSERT INTO t VALUES (-1, -1)");
    assert_fails("23503", client, "INSERT INTO t VALUES (-1, 8)");
    assert_fails("23503", client, "DELETE FROM p WHERE id = 7");
    assert_answer("INSERT 0 1\n", client, "INSERT INTO t VALUES (-1, 1)");
    end_alter(client, "ALTER TABLE\n");
    assert_fails("23502", client, "INSERT INTO t VALUES (-2, NULL)");
}

SQL_TEST("8", 0, an_orphan_cannot_move_behind_the_job) {
    make_parents(client);
    run(client, "UPDATE t SET v = 99 WHERE id = 4500");
    begin_alter(client, "ADD FOREIGN KEY (v) REFERENCES p INITIALLY DEFERRED");
    assert_fails("23503", client, "UPDATE t SET id = -1 WHERE id = 4500");
    end_alter(client, "23503");
    assert_answer("DROP TABLE\n", client, "DROP TABLE p");
}

SQL_TEST("8", 0, rows_that_move_keep_their_entries_in_a_new_unique_index) {
    fill_thousands(client);
    run(client, "UPDATE t SET v = id");
    begin_alter(client, "ADD UNIQUE (v)");
    assert_answer("UPDATE 2\n", client, "UPDATE t SET id = -id WHERE id IN (5, 4500)");
    assert_fails("42830", client, "CREATE TABLE c (v int REFERENCES t (v))");
    assert_fails("42P10", client, "INSERT INTO t VALUES (-1, 4600) ON CONFLICT (v) DO NOTHING");
    end_alter(client, "ALTER TABLE\n");
    assert_answer("id\n-5\n-4500\nSELECT 2\n", client, "SELECT id FROM t WHERE v IN (5, 4500)");
}

SQL_TEST("8", 0, a_late_violation_takes_the_whole_statement_back) {
    fill_thousands(client);
    begin_alter(client, "ADD n serial UNIQUE, ALTER v SET NOT NULL, ADD CHECK (id < 4999)");
    end_alter(client,
              "23514: check constraint \"t_id_check\" of relation \"t\" is violated by some");
    assert_non_null(strstr(run(client, "SHOW JOBS"), "|taken back|"));
    assert_answer("INSERT 0 1\n", client, "INSERT INTO t VALUES (9000, NULL)");
    assert_true_that(client, "SELECT count(*) = 0 FROM pg_class WHERE relname LIKE 't_n_%'");
    assert_answer("ALTER TABLE\n", client, "ALTER TABLE t ADD n int");
    assert_true_that(client, "SELECT count(n) = 0 FROM t");
}

SQL_TEST("8", 0, a_key_that_is_cancelled_has_deleted_no_rows) {
    make_parents(client);
    begin_alter(client, "ADD FOREIGN KEY (v) REFERENCES p ON DELETE CASCADE");
    assert_non_null(strstr(run(client, "SELECT 1; DELETE FROM p"), "40001"));
    assert_true(sql_session_cancel(altering.client.session));
    end_alter(client, "57014");
    assert_answer("DELETE 8\n", client, "DELETE FROM p");
    assert_true_that(client, "SELECT count(*) = 5000 FROM t");
}

static const char *cancel_first_job(struct client *client) {
    static char text[64];
    snprintf(text, sizeof(text), "CANCEL JOB %llu",
             strtoull(strchr(run(client, "SHOW JOBS"), '\n'), NULL, 10));
    return text;
}

SQL_TEST("8", 0, cancel_job_undoes_a_job_without_the_help_of_its_worker) {
    fill_thousands(client);
    run(client, "CREATE ROLE other");
    begin_alter(client, "ADD n serial UNIQUE");
    const char *cancel = cancel_first_job(client);
    run(client, "SET ROLE other");
    assert_fails("42501", client, cancel);
    run(client, "RESET ROLE");
    assert_answer("CANCEL JOB\n", client, cancel);
    assert_answer("ALTER TABLE\n", client, "ALTER TABLE t ADD n int");
    end_alter(client, "57014");
    assert_true_that(client, "SELECT count(n) = 0 FROM t");
    assert_answer("CANCEL JOB\n", client, cancel);
}

SQL_TEST("8", 0, cancel_job_refuses_a_job_that_is_complete_or_unknown) {
    fill_thousands(client);
    assert_answer("CREATE INDEX\n", client, "CREATE INDEX by_v ON t (v)");
    assert_fails("55000", client, cancel_first_job(client));
    assert_fails("42704", client, "CANCEL JOB 1");
    assert_fails("42601", client, "CANCEL JOB");
    assert_fails("42601", client, "CANCEL 1");
    assert_answer("DROP INDEX\n", client, "DROP INDEX by_v");
}

SQL_TEST("8", 0, the_table_may_be_truncated_meanwhile_but_not_altered) {
    fill_thousands(client);
    begin_alter(client, "ADD n serial");
    assert_non_null(strstr(run(client, "SELECT 1; ALTER TABLE t ADD n int"), "is being altered"));
    assert_non_null(strstr(run(client, "SELECT 1; CREATE INDEX ON t (v)"), "is being altered"));
    run(client, "TRUNCATE t; INSERT INTO t VALUES (1, 1)");
    end_alter(client, "ALTER TABLE\n");
    assert_true_that(client, "SELECT count(n) = 1 FROM t");
}

SQL_TEST("8", 0, a_transaction_that_spans_a_step_is_told_why_it_fails) {
    fill_thousands(client);
    begin_alter(client, "ADD n serial");
    run(client, "BEGIN; INSERT INTO t VALUES (-1, 1)");
    end_alter(client, "ALTER TABLE\n");
    assert_non_null(strstr(run(client, "COMMIT"),
                           "40001: could not serialize access due to a concurrent schema change"));
}
