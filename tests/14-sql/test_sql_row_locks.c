/* test_sql_row_locks.c - what a statement does after it has waited for a row lock, and what a
 * rollback to a savepoint gives up. */
#include "query_checks.h"

#include "co.h"
#include "property.h"
#include "sql_session_internal.h"
#include "txn_locks.h"

static void create_jobs(struct client *client) {
    query_succeeds(client, "CREATE TABLE jobs (id int PRIMARY KEY, owner text, tries int);"
                           "INSERT INTO jobs VALUES (1, NULL, 0), (2, NULL, 0), (3, 'cy', 0)");
}

static void expect_rows(struct client *client, const char *query, const char *expected,
                        const char *rule) {
    const char *actual = query_rows(client, query);
    if (strcmp(expected, actual) != 0)
        fail_msg("%s.\n%s\nreturns    %.200s\ninstead of %s", rule, query, actual, expected);
}

/* ---- waiting --------------------------------------------------------------------------------- */

struct holder {
    struct client client;
    const struct client *waiter;
    const char *ending;
    bool waiter_is_done, has_ended;
};

static void end_when_waited_for(void *arg) {
    struct holder *holder = arg;
    const struct sql_context *waiter = &holder->waiter->session->context;
    while (!holder->waiter_is_done && !(waiter->txn && txn_awaits_lock(waiter->txn)))
        assert_status(STATUS_OK, co_yield());
    query_succeeds(&holder->client, holder->ending);
    holder->has_ended = true;
}

/* Another session runs `first` in a transaction, and `ending` once the client's `statement` waits
 * for it. Returns the statement's answer. */
static const char *run_behind(struct client *client, const char *first, const char *ending,
                              const char *statement) {
    struct holder holder = {.waiter = client, .ending = ending};
    client_open(&holder.client, client->fixture);
    query_succeeds(&holder.client, "BEGIN ISOLATION LEVEL READ COMMITTED");
    query_succeeds(&holder.client, first);
    fixture_spawn(client->fixture, end_when_waited_for, &holder);
    const char *answer = run(client, statement);
    holder.waiter_is_done = true;
    while (!holder.has_ended)
        assert_status(STATUS_OK, co_yield());
    client_close(&holder.client);
    return answer;
}

static void expect_behind(struct client *client, const char *first, const char *ending,
                          const char *statement, const char *expected, const char *rule) {
    query_succeeds(client, "BEGIN ISOLATION LEVEL READ COMMITTED");
    const char *answer = run_behind(client, first, ending, statement);
    if (strcmp(answer, expected) != 0)
        fail_msg("%s.\nOne session:  %s; %s\nAnother waits for it:  %s\nand gets\n%sinstead of\n%s",
                 rule, first, ending, statement, answer, expected);
    query_succeeds(client, "COMMIT");
}

#define RETRY_FREE_JOBS "UPDATE jobs SET tries = tries + 1 WHERE owner IS NULL RETURNING id, tries"

SQL_TEST("row-locks.1", 1, an_update_that_has_waited_builds_on_the_latest_version) {
    create_jobs(client);
    expect_behind(client, "UPDATE jobs SET tries = 10 WHERE id = 1", "COMMIT", RETRY_FREE_JOBS,
                  "id|tries\n1|11\n2|1\nUPDATE 2\n",
                  "A changed row that still qualifies must be used, in its latest version");
}

SQL_TEST("row-locks.1", 1, a_change_that_was_rolled_back_has_no_effect) {
    create_jobs(client);
    expect_behind(client, "UPDATE jobs SET owner = 'ada' WHERE id = 1", "ROLLBACK", RETRY_FREE_JOBS,
                  "id|tries\n1|1\n2|1\nUPDATE 2\n", "A row that has not changed must be used");
}

SQL_TEST("row-locks.1", 2, a_row_that_no_longer_qualifies_is_skipped) {
    create_jobs(client);
    expect_behind(client, "UPDATE jobs SET owner = 'ada' WHERE id = 1", "COMMIT", RETRY_FREE_JOBS,
                  "id|tries\n2|1\nUPDATE 1\n",
                  "A changed row must meet the conditions again, and job 1 has an owner now");
}

SQL_TEST("row-locks.1", 2, a_deleted_row_is_skipped) {
    create_jobs(client);
    expect_behind(client, "DELETE FROM jobs WHERE id = 1", "COMMIT", RETRY_FREE_JOBS,
                  "id|tries\n2|1\nUPDATE 1\n",
                  "A row that was deleted during the wait must be skipped, and only that row");
}

SQL_TEST("row-locks.1", 1, a_locked_row_keeps_its_row_number) {
    create_jobs(client);
    expect_behind(client, "DELETE FROM jobs WHERE id = 1", "COMMIT",
                  "SELECT id, n FROM jobs JOIN generate_series(1, 3) n ON n - id = 0 "
                  "ORDER BY n LIMIT 1 FOR UPDATE OF jobs",
                  "id|n\n2|2\nSELECT 1\n",
                  "Job 1 is deleted, so job 2 is locked next. It must keep its row number, where "
                  "the other table's columns are");
}

SQL_TEST("row-locks.1", 2, a_query_with_a_limit_takes_the_next_row_instead) {
    create_jobs(client);
    expect_behind(client, "UPDATE jobs SET owner = 'ada' WHERE id = 1", "COMMIT",
                  "SELECT id FROM jobs WHERE owner IS NULL ORDER BY tries, id LIMIT 1 FOR UPDATE",
                  "id\n2\nSELECT 1\n",
                  "A changed row must meet the conditions again; after job 1 comes job 2");
}

SQL_TEST("row-locks.1", 0, a_row_that_has_come_to_qualify_is_not_found) {
    create_jobs(client);
    expect_behind(client, "UPDATE jobs SET owner = NULL, tries = 5 WHERE id <> 2", "COMMIT",
                  RETRY_FREE_JOBS, "id|tries\n1|6\n2|1\nUPDATE 2\n",
                  "The statement rechecks the rows of its snapshot, in their latest version");
}

SQL_TEST("row-locks.1", 3, only_a_changed_row_is_tested_again) {
    create_jobs(client);
    query_succeeds(client, "CREATE SEQUENCE tests");
    expect_behind(client, "UPDATE jobs SET tries = 10 WHERE id = 1", "COMMIT",
                  "UPDATE jobs SET tries = 1 WHERE tries + nextval('tests') > 0", "UPDATE 3\n",
                  "All three rows qualify, whether they have changed or not");
    expect_rows(client, "SELECT currval('tests')", "4",
                "A condition with nextval ran on three rows, of which one then changed. Only that "
                "row must be tested again");
}

SQL_TEST("row-locks.1", 6, at_repeatable_read_a_changed_row_is_a_serialization_failure) {
    create_jobs(client);
    query_succeeds(client, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT tries FROM jobs");
    const char *answer =
        run_behind(client, "UPDATE jobs SET tries = 10 WHERE id = 1", "COMMIT", RETRY_FREE_JOBS);
    if (!strstr(answer, "40001"))
        fail_msg("At repeatable read, an update of a row that is newer than the snapshot must fail "
                 "with 40001, but it returns\n%s",
                 answer);
    query_succeeds(client, "ROLLBACK");
    expect_behind(client, "UPDATE jobs SET tries = 20 WHERE id = 1", "COMMIT", RETRY_FREE_JOBS,
                  "id|tries\n1|21\n2|1\nUPDATE 2\n",
                  "At read committed the same update goes on, with the latest version");
}

/* ---- savepoints ------------------------------------------------------------------------------ */

/* Job 1 is written before the savepoint `a`, job 2 between `a` and `b`, and job 3 after `b`. */
static void write_around_savepoints(struct client *client) {
    create_jobs(client);
    query_succeeds(client, "BEGIN ISOLATION LEVEL READ COMMITTED;"
                           "UPDATE jobs SET tries = 1 WHERE id = 1; SAVEPOINT a;"
                           "UPDATE jobs SET tries = 2 WHERE id = 2; SAVEPOINT b;"
                           "UPDATE jobs SET tries = 3 WHERE id = 3");
}

SQL_TEST("row-locks.2", 4, a_rollback_undoes_exactly_the_writes_after_its_savepoint) {
    write_around_savepoints(client);
    query_succeeds(client, "ROLLBACK TO a; COMMIT");
    expect_rows(client, "SELECT tries FROM jobs", "1 0 0",
                "Job 1 was written before the savepoint, and jobs 2 and 3 after it. ROLLBACK TO "
                "must undo exactly the later writes");
}

SQL_TEST("row-locks.2", 4, a_savepoint_before_the_first_query_undoes_all_writes) {
    create_jobs(client);
    query_succeeds(client, "BEGIN; SAVEPOINT a; UPDATE jobs SET tries = 1; ROLLBACK TO a; COMMIT");
    expect_rows(client, "SELECT tries FROM jobs", "0 0 0",
                "All writes came after the savepoint, so ROLLBACK TO must undo them all");
}

SQL_TEST("row-locks.2", 4, a_rollback_releases_exactly_the_locks_after_its_savepoint) {
    struct client other;
    write_around_savepoints(client);
    query_succeeds(client, "ROLLBACK TO a");
    client_open(&other, client->fixture);
    expect_rows(&other, "SELECT id FROM jobs FOR UPDATE SKIP LOCKED", "2 3",
                "Job 1 was locked before the savepoint, and jobs 2 and 3 after it. ROLLBACK TO "
                "must release exactly the later locks");
    client_close(&other);
}

SQL_TEST("row-locks.2", 4, a_rollback_restores_the_settings_of_its_savepoint) {
    query_succeeds(client, "BEGIN; SET application_name = 'before'; SAVEPOINT a;"
                           "SET application_name = 'after'; SAVEPOINT b; ROLLBACK TO a");
    expect_rows(client, "SELECT current_setting('application_name')", "before",
                "ROLLBACK TO must restore the session as of its own savepoint");
}

SQL_TEST("row-locks.2", 5, a_savepoint_outlives_a_rollback_to_it_and_later_ones_do_not) {
    write_around_savepoints(client);
    query_succeeds(client, "ROLLBACK TO a");
    if (strstr(run(client, "ROLLBACK TO a"), "ERROR"))
        fail_msg("A savepoint must still exist after a rollback to it");
    if (!strstr(run(client, "ROLLBACK TO b"), "does not exist"))
        fail_msg("A rollback to a savepoint must destroy the savepoints that were made after it");
}

SQL_TEST("row-locks.2", 5, a_rollback_lets_a_failed_transaction_go_on) {
    write_around_savepoints(client);
    query_fails(client, "SELECT 1 / 0", "22012");
    query_succeeds(client, "ROLLBACK TO b");
    if (sql_session_transaction_status(client->session) != 'T')
        fail_msg("After an error and ROLLBACK TO, the transaction must be open again");
    expect_rows(client, "SELECT tries FROM jobs", "1 2 0", "The work before the savepoint stays");
}

SQL_TEST("row-locks.2", 5, a_rollback_before_the_first_query_reopens_the_transaction) {
    query_succeeds(client, "BEGIN; SAVEPOINT a");
    query_fails(client, "not sql", "42601");
    query_succeeds(client, "ROLLBACK TO a");
    if (sql_session_transaction_status(client->session) != 'T')
        fail_msg("After ROLLBACK TO the transaction must be open, even if it has no txn yet");
}

/* ---- generated histories --------------------------------------------------------------------- */

enum { JOBS = 4, DELETED = -1 };

/* Changes some of the jobs in one script. */
static const char *draw_changes(struct arena *arena, int *tries) {
    const char *script = "SELECT 1";
    for (int id = 0; id < JOBS; id++) {
        if (!draw_bool()) continue;
        tries[id] = draw_chance(25) ? DELETED : draw_chance(10) ? 0 : 1 + (int)draw_below(4);
        script = tries[id] == DELETED
                     ? arena_printf(arena, "%s; DELETE FROM jobs WHERE id = %d", script, id)
                     : arena_printf(arena, "%s; UPDATE jobs SET tries = %d WHERE id = %d", script,
                                    tries[id], id);
    }
    return strchr(script, ';') ? strchr(script, ';') + 2 : script;
}

static void check_recheck(struct client *client, struct arena *arena) {
    int before[JOBS], after[JOBS], tests = JOBS, count = 0;
    const char *script = "INSERT INTO jobs VALUES", *expected = "id|tries\n";
    for (int id = 0; id < JOBS; id++) {
        after[id] = before[id] = 1 + (int)draw_below(4);
        script = arena_printf(arena, "%s%s (%d, %d)", script, id ? "," : "", id, before[id]);
    }
    note("a table with the rows (id, tries) =%s", script + strlen("INSERT INTO jobs VALUES"));
    query_succeeds(client, arena_printf(arena, "DELETE FROM jobs; %s", script));
    const char *changes = draw_changes(arena, after),
               *ending = draw_chance(15) ? "ROLLBACK" : "COMMIT";
    bool divides_by_zero = false;
    for (int id = 0; id < JOBS; id++) {
        int latest = ending[0] == 'C' ? after[id] : before[id];
        if (before[id] == 4 || latest == DELETED) continue;
        tests += latest != before[id];
        divides_by_zero |= latest == 0;
        count += latest < 4;
        if (latest < 4) expected = arena_printf(arena, "%s%d|%d\n", expected, id, latest + 10);
    }
    const char *update = "UPDATE jobs SET tries = tries + 10 "
                         "WHERE 12 / tries > 3 + 0 * nextval('tests') RETURNING id, tries";
    note("another session: %s", changes);
    note("this one: %s", update);
    note("the other session, once this one waits: %s", ending);
    query_succeeds(client, "SELECT setval('tests', 1, false)");
    query_succeeds(client, "BEGIN ISOLATION LEVEL READ COMMITTED");
    const char *answer = run_behind(client, changes, ending, update);
    expected = divides_by_zero ? "division by zero"
                               : arena_printf(arena, "%sUPDATE %d\n", expected, count);
    assert_holds(2, strstr(answer, expected), "this one gets\n%sinstead of\n%s", answer, expected);
    query_succeeds(client, "ROLLBACK");
    const char *tested = query_rows(client, "SELECT currval('tests')");
    assert_holds(3, divides_by_zero || strcmp(tested, arena_printf(arena, "%d", tests)) == 0,
                 "the condition is evaluated %s times instead of %d", tested, tests);
}

static void check_rechecks(struct client *client) {
    struct arena arena;
    arena_init(&arena, 0);
    query_succeeds(client,
                   "CREATE TABLE jobs (id int PRIMARY KEY, tries int); CREATE SEQUENCE tests");
    for (size_t i = 0; draw_more(i, 16); i++)
        check_recheck(client, &arena);
    arena_deinit(&arena);
}

PROPERTY_TEST("row-locks.1", 1, after_any_changes_a_waiting_update_uses_the_rows_that_still_qualify,
              10) {
    fixture_test(check_rechecks);
}

enum { STATEMENTS_MAX = 30 };

/* A transaction now, or as of a savepoint. A job is locked if its tries are not 0. */
struct moment {
    char name;
    size_t tries[JOBS], setting;
};

struct transaction_model {
    struct moment now, savepoints[STATEMENTS_MAX];
    size_t count;
    bool failed;
};

static const char *draw_statement(struct arena *arena, struct transaction_model *model, size_t n) {
    size_t kind = model->failed ? 0 : draw_below(8);
    if (kind <= 1 && model->count > 0) {
        char name = model->savepoints[draw_below(model->count)].name;
        while (model->savepoints[model->count - 1].name != name)
            model->count--;
        model->now = model->savepoints[model->count - 1];
        model->failed = false;
        return arena_printf(arena, "ROLLBACK TO %c", name);
    }
    if (kind <= 3 || (kind == 4 && model->count == 0)) {
        model->now.name = (char)('a' + draw_below(4));
        model->savepoints[model->count++] = model->now;
        return arena_printf(arena, "SAVEPOINT %c", model->now.name);
    }
    model->failed = kind == 4;
    if (model->failed) return "not sql";
    if (kind == 5)
        return arena_printf(arena, "SET application_name = '%zu'", model->now.setting = n);
    size_t id = draw_below(JOBS);
    model->now.tries[id] = n;
    return arena_printf(arena, "UPDATE jobs SET tries = %zu WHERE id = %zu", n, id);
}

static void expect_state(struct client *client, struct client *other, struct arena *arena,
                         const struct moment *now) {
    const char *tries = "", *unlocked = "";
    for (size_t id = 0; id < JOBS; id++) {
        tries = arena_printf(arena, "%s %zu", tries, now->tries[id]);
        if (now->tries[id] == 0) unlocked = arena_printf(arena, "%s %zu", unlocked, id);
    }
    query_returns(client, "SELECT tries FROM jobs", tries + 1);
    query_returns(client, "SELECT current_setting('application_name')",
                  arena_printf(arena, "%zu", now->setting));
    expect_rows(other, "SELECT id FROM jobs FOR UPDATE SKIP LOCKED",
                unlocked[0] ? unlocked + 1 : "no rows",
                "Another session finds the wrong rows locked");
}

static void check_savepoints(struct client *client) {
    struct transaction_model model = {0};
    struct client other;
    struct arena arena;
    arena_init(&arena, 0);
    client_open(&other, client->fixture);
    query_succeeds(client,
                   "CREATE TABLE jobs (id int PRIMARY KEY, tries int);"
                   "INSERT INTO jobs SELECT generate_series(0, 3), 0; SET application_name = '0'");
    note("BEGIN, on the jobs 0 to 3, whose tries are 0");
    query_succeeds(client, "BEGIN");
    for (size_t i = 0; draw_more(i, STATEMENTS_MAX); i++) {
        const char *statement = draw_statement(&arena, &model, i + 1);
        note("%s", statement);
        const char *answer = run(client, statement);
        assert_holds(5,
                     sql_session_transaction_status(client->session) == (model.failed ? 'E' : 'T'),
                     "the transaction must be %s after this statement, which answers %s",
                     model.failed ? "failed" : "open", answer);
        if (statement[0] == 'R') expect_state(client, &other, &arena, &model.now);
    }
    client_close(&other);
    arena_deinit(&arena);
}

PROPERTY_TEST("row-locks.2", 4,
              any_rollback_restores_the_writes_locks_and_settings_of_its_savepoint, 15) {
    fixture_test(check_savepoints);
}
