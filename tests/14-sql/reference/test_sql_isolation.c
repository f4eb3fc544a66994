/* test_sql_isolation.c - the modes of transactions, and what two sessions see of each other at each
 * isolation level. The classic anomalies are in 11-transactions/reference/test_txn_isolation.c. */
#include <stdio.h>

#include "co.h"
#include "harness.h"
#include "mem.h"
#include "session_fixture.h"

/* ---- modes ----------------------------------------------------------------------------------- */

SQL_TEST("3", 0, a_block_has_the_isolation_level_that_it_asks_for) {
    assert_answer("transaction_isolation\nserializable\nSHOW\n", client,
                  "SHOW TRANSACTION ISOLATION LEVEL");
    assert_answer("BEGIN\ntransaction_isolation\nrepeatable read\nSHOW\nCOMMIT\n", client,
                  "BEGIN ISOLATION LEVEL REPEATABLE READ; SHOW transaction_isolation; COMMIT");
    assert_answer("START TRANSACTION\nSET\ntransaction_isolation\nread committed\nSHOW\n", client,
                  "START TRANSACTION; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; "
                  "SHOW transaction_isolation");
    assert_answer("ROLLBACK\ntransaction_isolation\nserializable\nSHOW\n", client,
                  "ROLLBACK; SHOW transaction_isolation");
    assert_answer("WARNING:  25P01: SET TRANSACTION can only be used in transaction blocks\nSET\n",
                  client, "SET TRANSACTION ISOLATION LEVEL READ COMMITTED");
}

SQL_TEST("3", 0, the_isolation_level_is_chosen_before_the_first_query) {
    const char *late =
        "ERROR:  25001: SET TRANSACTION ISOLATION LEVEL must be called before any query\n";
    run(client, "BEGIN; SHOW application_name; SET application_name = 'x'");
    assert_answer("SET\n", client, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ");
    run(client, "SELECT 1");
    assert_answer("SET\n", client, "SET transaction_isolation = 'repeatable read'");
    assert_answer(late, client, "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
    assert_int_equal('E', sql_session_transaction_status(client->session));
    run(client, "ROLLBACK; BEGIN; SELECT 1");
    assert_answer(late, client, "SET transaction_isolation = 'read committed'");
}

SQL_TEST("3", 0, sessions_have_an_isolation_level_for_blocks_to_come) {
    assert_answer("SET\ntransaction_isolation\nread committed\nSHOW\n", client,
                  "SET default_transaction_isolation = 'READ committed'; "
                  "SHOW transaction_isolation");
    assert_answer("BEGIN\ntransaction_isolation\nread committed\nSHOW\nCOMMIT\n", client,
                  "BEGIN; SHOW transaction_isolation; COMMIT");
    run(client, "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ");
    assert_answer("default_transaction_isolation\nrepeatable read\nSHOW\n", client,
                  "SHOW default_transaction_isolation");
    run(client, "BEGIN; SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY; ROLLBACK");
    assert_answer("default_transaction_read_only\noff\nSHOW\n", client,
                  "SHOW default_transaction_read_only");
    run(client, "RESET default_transaction_isolation");
    assert_answer("transaction_isolation\nserializable\nSHOW\n", client,
                  "SHOW transaction_isolation");
    assert_fails("22023", client, "SET default_transaction_isolation = 'chaos'");
    assert_fails("22023", client, "SET default_transaction_read_only = 'perhaps'");
}

SQL_TEST("3", 0, a_read_only_transaction_writes_nothing) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
    static const char *const writes[] = {"INSERT INTO t VALUES (2)", "UPDATE t SET id = 2",
                                         "DELETE FROM t", "CREATE TABLE u (id int)",
                                         "DROP TABLE t"};
    for (size_t i = 0; i < ARRAY_LEN(writes); i++) {
        run(client, "BEGIN READ ONLY");
        assert_answer("id\n1\nSELECT 1\n", client, "SELECT * FROM t");
        assert_fails("25006", client, writes[i]);
        run(client, "ROLLBACK");
    }
    run(client, "SET default_transaction_read_only = on");
    assert_answer("ERROR:  25006: cannot execute DELETE in a read-only transaction\n", client,
                  "DELETE FROM t");
    assert_answer("BEGIN\nDELETE 1\nSET\nROLLBACK\n", client,
                  "BEGIN READ WRITE; DELETE FROM t; SET TRANSACTION READ ONLY; ROLLBACK");
    run(client, "BEGIN; SELECT 1");
    assert_fails("25001", client, "SET TRANSACTION READ WRITE");
}

/* ---- two sessions ---------------------------------------------------------------------------- */

static void open_other(struct client *client, struct client *other) {
    client_open(other, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 1)");
}

SQL_TEST("4", 2, at_read_committed_each_statement_sees_what_is_committed) {
    struct client other;
    open_other(client, &other);
    assert_answer("BEGIN\nsum\n2\nSELECT 1\n", client,
                  "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT sum(v) FROM t");
    run(&other, "UPDATE t SET v = 5 WHERE id = 1; INSERT INTO t VALUES (3, 1)");
    assert_answer("sum\n7\nSELECT 1\n", client, "SELECT sum(v) FROM t");
    assert_answer("UPDATE 1\nCOMMIT\n", client, "UPDATE t SET v = v + 1 WHERE id = 1; COMMIT");
    assert_answer("sum\n8\nSELECT 1\n", client, "SELECT sum(v) FROM t");
    client_close(&other);
}

SQL_TEST("4", 2, at_repeatable_read_the_first_who_updates_a_row_wins) {
    struct client other;
    open_other(client, &other);
    run(client, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT sum(v) FROM t");
    run(&other, "UPDATE t SET v = 5 WHERE id = 1");
    assert_answer("sum\n2\nSELECT 1\nUPDATE 1\n", client,
                  "SELECT sum(v) FROM t; UPDATE t SET v = 0 WHERE id = 2");
    assert_fails("40001", client, "UPDATE t SET v = v + 1 WHERE id = 1");
    run(client, "ROLLBACK");
    client_close(&other);
}

SQL_TEST("4", 2, a_filter_that_finds_nothing_where_the_rows_are_has_read_them_all) {
    struct client other;
    open_other(client, &other);
    assert_answer_has("Gather", client, "EXPLAIN SELECT id FROM t WHERE v = 9");
    assert_answer("BEGIN\nid\nSELECT 0\n", client, "BEGIN; SELECT id FROM t WHERE v = 9");
    run(&other, "INSERT INTO t VALUES (3, 9)");
    run(client, "INSERT INTO t VALUES (4, 9)");
    assert_fails("40001", client, "COMMIT");
    client_close(&other);
}

/* What serializable transactions would not be allowed to do. */
SQL_TEST("4", 2, at_repeatable_read_what_was_only_read_may_change) {
    struct client other;
    open_other(client, &other);
    run(client, "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT sum(v) FROM t");
    run(&other, "UPDATE t SET v = 0 WHERE id = 1");
    assert_answer("UPDATE 1\nCOMMIT\n", client, "UPDATE t SET v = 0 WHERE id = 2; COMMIT");
    client_close(&other);
}

SQL_TEST("4", 2, a_key_is_inserted_once_at_read_committed) {
    struct client other;
    open_other(client, &other);
    run(client, "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t VALUES (3, 1)");
    client_lose_locks(client);
    run(&other, "INSERT INTO t VALUES (3, 2)");
    assert_fails("23505", client, "COMMIT");
    assert_answer("v\n2\nSELECT 1\n", client, "SELECT v FROM t WHERE id = 3");
    client_close(&other);
}

SQL_TEST("4", 2, tables_are_made_and_dropped_once_at_read_committed) {
    struct client other;
    open_other(client, &other);
    run(client, "BEGIN ISOLATION LEVEL READ COMMITTED; CREATE TABLE u (a int)");
    run(&other, "CREATE TABLE u (b int)");
    assert_fails("40001", client, "COMMIT");
    run(client, "BEGIN ISOLATION LEVEL READ COMMITTED; DROP TABLE u");
    run(&other, "SET lock_timeout = 1");
    assert_fails("55P03", &other, "DROP TABLE u");
    assert_answer("COMMIT\n", client, "COMMIT");
    assert_fails("42P01", &other, "DROP TABLE u");
    run(&other, "CREATE TABLE u (c int)");
    assert_answer("c\nSELECT 0\n", client, "SELECT * FROM u");
    client_close(&other);
}

SQL_TEST("4", 0, at_read_committed_a_statement_finds_the_table_that_is_there_now) {
    struct client other;
    open_other(client, &other);
    run(client, "CREATE TABLE u (a int PRIMARY KEY)");
    run(client, "BEGIN ISOLATION LEVEL READ COMMITTED");
    run(client, "SELECT * FROM t; INSERT INTO u VALUES (1)");
    run(&other, "DROP TABLE t; CREATE TABLE t (a text)");
    assert_answer("a\nSELECT 0\na\n1\nSELECT 1\nCOMMIT\n", client,
                  "SELECT * FROM t; SELECT * FROM u; COMMIT");
    client_close(&other);
}

SQL_TEST("4", 0, a_later_statement_does_not_hide_that_a_written_table_was_altered) {
    static const char *const begins[] = {"BEGIN ISOLATION LEVEL READ COMMITTED",
                                         "BEGIN ISOLATION LEVEL REPEATABLE READ", "BEGIN"};
    static const char *const changes[] = {"CREATE INDEX ON u (a)",
                                          "ALTER TABLE u ADD CHECK (a > 1)"};
    static const char *const endings[] = {"INSERT INTO u VALUES (2); COMMIT",
                                          "SELECT * FROM u; COMMIT",
                                          "COMMENT ON TABLE u IS 'x'; COMMIT"};
    struct client other;
    client_open(&other, client->fixture);
    for (size_t i = 0; i < ARRAY_LEN(begins) * ARRAY_LEN(changes); i++) {
        for (size_t e = 0; e < ARRAY_LEN(endings); e++) {
            run(client, "CREATE TABLE u (a int)");
            run(client, "SELECT * FROM u");
            run(client, begins[i / ARRAY_LEN(changes)]);
            run(client, "INSERT INTO u VALUES (1)");
            if (i < ARRAY_LEN(changes)) client_hide_table_locks(client); /* READ COMMITTED */
            run(&other, changes[i % ARRAY_LEN(changes)]);
            assert_answer_has("40001", client, endings[e]);
            run(client, "ROLLBACK");
            assert_answer("a\nSELECT 0\nDROP TABLE\n", client, "SELECT * FROM u; DROP TABLE u");
        }
    }
    client_close(&other);
}

SQL_TEST("4", 0, an_old_snapshot_does_not_pass_its_descriptor_to_later_transactions) {
    static const char *const changes[] = {"ALTER TABLE u ADD b int", "CREATE INDEX ON u (a)",
                                          "TRUNCATE u", "DROP TABLE u; CREATE TABLE u (a int)"};
    struct client dump;
    client_open(&dump, client->fixture);
    run(client, "CREATE TABLE first (a int); CREATE TABLE u (a int)");
    for (size_t i = 0; i < ARRAY_LEN(changes); i++) {
        assert_answer_has("SELECT 0", &dump,
                          "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT * FROM first");
        assert_null(strstr(run(client, changes[i]), "ERROR"));
        assert_answer_has("COMMIT", &dump, "SELECT * FROM u; COMMIT");
        assert_answer_has("COMMIT", client,
                          "BEGIN; SELECT * FROM first; INSERT INTO u VALUES (1); COMMIT");
    }
    client_close(&dump);
}

SQL_TEST("4", 0, analyze_does_not_abort_other_transactions) {
    struct client other;
    open_other(client, &other);
    run(client, "CREATE TABLE u (a int); INSERT INTO u VALUES (1)");
    run(client, "BEGIN; UPDATE t SET v = 2 WHERE id = 1");
    assert_answer("ANALYZE\nANALYZE\n", &other, "ANALYZE t; ANALYZE");
    assert_answer("INSERT 0 1\nUPDATE 2\nCOMMIT\n", client,
                  "INSERT INTO u VALUES (2); UPDATE t SET v = 3; COMMIT");
    assert_answer("BEGIN\nANALYZE\nreltuples\n2\nSELECT 1\nROLLBACK\n", client,
                  "BEGIN; ANALYZE u; SELECT reltuples FROM pg_class WHERE relname = 'u'; ROLLBACK");
    assert_answer_has("rows=1 ", client, "EXPLAIN SELECT * FROM u");
    client_close(&other);
}

/* Runs before each test of something that is newer than the snapshot. */
static void begin_before(struct client *client, const char *begin, struct client *other,
                         const char *change) {
    run(client, begin);
    assert_answer("sum\n2\nSELECT 1\n", client, "SELECT sum(v) FROM t");
    assert_null(strstr(run(other, change), "ERROR"));
}

SQL_TEST("4", 0, a_transaction_can_use_a_table_that_is_newer_than_its_snapshot) {
    static const char *const begins[] = {"BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ",
                                         "BEGIN; CREATE TABLE own (a int)"};
    static const char *const uses[] = {"INSERT INTO u VALUES (1)", "ALTER TABLE u ADD b int",
                                       "CREATE TABLE IF NOT EXISTS u (a int)",
                                       "SELECT 'u'::regclass"};
    struct client other;
    open_other(client, &other);
    for (size_t i = 0; i < ARRAY_LEN(begins) * ARRAY_LEN(uses); i++) {
        begin_before(client, begins[i / ARRAY_LEN(uses)], &other,
                     "CREATE TABLE u (a int); INSERT INTO u VALUES (7)");
        assert_null(strstr(run(client, uses[i % ARRAY_LEN(uses)]), "ERROR"));
        assert_answer("max\n7\nSELECT 1\nCOMMIT\n", client, "SELECT max(a) FROM u; COMMIT");
        run(client, "DROP TABLE IF EXISTS u, own");
    }
    run(client, "CREATE TABLE u (a int); INSERT INTO u VALUES (1)");
    begin_before(client, "BEGIN", &other, "ALTER TABLE u ADD b int DEFAULT 5");
    assert_answer("b\n5\nSELECT 1\nCOMMIT\n", client, "SELECT b FROM u; COMMIT");
    client_close(&other);
}

SQL_TEST("4", 2, a_new_table_does_not_show_a_transaction_two_states) {
    struct client other;
    open_other(client, &other);
    assert_answer_has("42P01", client, "BEGIN; SELECT 1 FROM t; SAVEPOINT s; SELECT * FROM u");
    run(&other, "CREATE TABLE u (a int)");
    assert_answer_has("40001", client, "ROLLBACK TO s; SELECT * FROM u");
    run(client, "ROLLBACK");
    begin_before(client, "BEGIN", &other, "CREATE TABLE w (a int); UPDATE t SET v = 0");
    assert_fails("40001", client, "SELECT * FROM w");
    run(client, "ROLLBACK");
    client_close(&other);
}

/* Migration tools look for a table in one connection, and create it in another. */
SQL_TEST("4", 0, a_transaction_can_use_a_table_that_it_did_not_find_in_the_catalog) {
    static const char *const begins[] = {"BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ"};
    static const char *const searches[] = {
        "SELECT count(*) FROM pg_class WHERE relname = 'u'",
        "SELECT count(*) FROM information_schema.tables WHERE table_name LIKE 'u'",
        "SELECT count(to_regclass('u'))"};
    struct client other;
    open_other(client, &other);
    for (size_t i = 0; i < ARRAY_LEN(begins) * ARRAY_LEN(searches); i++) {
        run(client, begins[i / ARRAY_LEN(searches)]);
        assert_answer("count\n0\nSELECT 1\n", client, searches[i % ARRAY_LEN(searches)]);
        assert_answer("CREATE TABLE\n", &other, "CREATE TABLE u (a int)");
        assert_answer("INSERT 0 1\nCOMMIT\n", client, "INSERT INTO u VALUES (1); COMMIT");
        assert_answer("DROP TABLE\n", client, "DROP TABLE u");
    }
    client_close(&other);
}

SQL_TEST("4", 0, a_writer_that_has_listed_the_tables_commits_after_another_is_created) {
    struct client other;
    open_other(client, &other);
    begin_before(client, "BEGIN; SELECT * FROM pg_tables", &other, "CREATE TABLE u (a int)");
    assert_answer("UPDATE 2\nCOMMIT\n", client, "UPDATE t SET v = 0; COMMIT");
    client_close(&other);
}

SQL_TEST("4", 2, a_read_only_transaction_never_sees_two_states_of_the_catalog) {
    struct client other;
    open_other(client, &other);
    begin_before(client, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT * FROM pg_tables",
                 &other, "CREATE TABLE u (a int)");
    assert_fails("40001", client, "SELECT * FROM u");
    run(client, "ROLLBACK");
    client_close(&other);
}

/* ---- waiting --------------------------------------------------------------------------------- */

struct waiting {
    struct fixture fixture;
    bool locked;
};

static void set_to_zero_slowly(void *arg) {
    struct waiting *waiting = arg;
    struct client client;
    client_open(&client, &waiting->fixture);
    run(&client, "CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 1)");
    assert_answer("BEGIN\nUPDATE 1\n", &client, "BEGIN; UPDATE t SET v = 0 WHERE id = 1");
    waiting->locked = true;
    assert_status(STATUS_OK, co_sleep(waiting->fixture.env, 20 * NS_PER_MS));
    assert_answer("COMMIT\n", &client, "COMMIT");
    client_close(&client);
}

static void update_those_that_are_one(void *arg) {
    struct waiting *waiting = arg;
    struct client client;
    client_open(&client, &waiting->fixture);
    while (!waiting->locked)
        assert_status(STATUS_OK, co_yield());
    assert_answer("BEGIN\nsum\n2\nSELECT 1\n", &client,
                  "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT sum(v) FROM t");
    assert_answer("UPDATE 1\nCOMMIT\n", &client, "UPDATE t SET v = 7 WHERE v = 1; COMMIT");
    assert_answer("id|v\n1|0\n2|7\nSELECT 2\n", &client, "SELECT * FROM t");
    client_close(&client);
}

TEST("4", 2, at_read_committed_an_update_that_has_waited_looks_again_whether_the_row_matches) {
    struct waiting waiting = {0};
    fixture_start(&waiting.fixture);
    fixture_spawn(&waiting.fixture, set_to_zero_slowly, &waiting);
    fixture_spawn(&waiting.fixture, update_those_that_are_one, &waiting);
    fixture_run(&waiting.fixture);
    fixture_stop(&waiting.fixture);
}

SQL_TEST("4", 2, a_child_that_comes_after_the_cascade_is_not_left_without_its_parent) {
    static const char *const children[] = {
        "CREATE TABLE c (p int REFERENCES p ON DELETE CASCADE)",
        "CREATE TABLE c (p int REFERENCES p ON DELETE SET NULL)",
        "CREATE TABLE c (p int PRIMARY KEY REFERENCES p ON DELETE CASCADE)"};
    static const char *const deletes[] = {"BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM p",
                                          "BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM p"};
    struct client other;
    client_open(&other, client->fixture);
    for (size_t i = 0; i < ARRAY_LEN(children) * ARRAY_LEN(deletes); i++) {
        run(client, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)");
        run(client, children[i / ARRAY_LEN(deletes)]);
        assert_answer("BEGIN\nDELETE 1\n", client, deletes[i % ARRAY_LEN(deletes)]);
        client_lose_locks(client);
        assert_answer("INSERT 0 1\n", &other, "INSERT INTO c VALUES (1)");
        assert_fails("40001", client, "COMMIT");
        run(client, "DROP TABLE c, p");
    }
    client_close(&other);
}

/* The parent 1 is deleted and its lock is lost. Then `count` children of 2 arrive, and one more. */
static void race_with_children(struct client *client, const char *child, int count, int parent) {
    struct client other;
    char insert[160];
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE p (id int PRIMARY KEY, n numeric, UNIQUE (id, n)); INSERT INTO p "
                "VALUES (1, 1.0), (2, 1.0)");
    assert_answer_has("CREATE TABLE", client, child);
    assert_answer("BEGIN\nDELETE 1\n", client,
                  "BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM p WHERE id = 1");
    client_lose_locks(client);
    (void)snprintf(
        insert, sizeof insert,
        "INSERT INTO c SELECT g, 2 FROM generate_series(1, %d) g UNION ALL SELECT 9999, %d", count,
        parent);
    assert_answer_has("INSERT 0", &other, insert);
    assert_answer_has(parent == 1 ? "40001" : "COMMIT", client, "COMMIT");
    run(client, "DROP TABLE c, p");
    client_close(&other);
}

SQL_TEST("4", 0, at_read_committed_only_its_own_children_conflict_with_a_deleted_parent) {
    static const char *const children[] = {
        "CREATE TABLE c (id int, p bigint REFERENCES p)",
        "CREATE TABLE c (id int, p int REFERENCES p DEFERRABLE, PRIMARY KEY (id, p))",
        "CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES p) WITH (hash_shards = 4)",
        "CREATE TABLE c (id int, p int REFERENCES p ON DELETE CASCADE); INSERT INTO c VALUES (0, "
        "1)",
        "CREATE TABLE c (id int, p int REFERENCES p ON DELETE SET NULL)",
        ("CREATE TABLE c (id int, p int, n numeric DEFAULT 1.00, FOREIGN KEY (n, p) REFERENCES p "
         "(n, id))")};
    for (size_t i = 0; i < ARRAY_LEN(children); i++) {
        for (int parent = 1; parent <= 2; parent++) {
            race_with_children(client, children[i], 1, parent);
            race_with_children(client, children[i], 300, parent); /* validated on a lane */
        }
    }
}

static void race_with_drop_index(struct client *client, const char *child, const char *index) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1)");
    run(client, child);
    run(client, index);
    assert_answer("BEGIN\nDELETE 1\n", client,
                  "BEGIN ISOLATION LEVEL READ COMMITTED; DELETE FROM p WHERE id = 1");
    client_lose_locks(client);
    client_hide_table_locks(client);
    assert_answer("DROP INDEX\n", &other, "DROP INDEX by_p");
    assert_answer("INSERT 0 1\n", &other, "INSERT INTO c VALUES (1)");
    assert_answer_has("40001", client, "SELECT * FROM c; COMMIT");
    run(client, "ROLLBACK; DROP TABLE c, p");
    client_close(&other);
}

SQL_TEST("4", 0, a_search_for_children_is_not_validated_by_an_index_that_was_dropped) {
    static const char *const children[] = {"CREATE TABLE c (p int REFERENCES p)",
                                           "CREATE TABLE c (p int REFERENCES p ON DELETE CASCADE)"};
    for (size_t i = 0; i < ARRAY_LEN(children); i++) {
        race_with_drop_index(client, children[i], "CREATE INDEX by_p ON c (p)");
        race_with_drop_index(client, children[i], "CREATE UNIQUE INDEX by_p ON c (p)");
    }
}

/* ---- portals --------------------------------------------------------------------------------- */

SQL_TEST("5", 2, a_portal_goes_on_with_the_snapshot_that_it_began_with) {
    struct client other;
    client_open(&other, client->fixture);
    fill_thousands(client);
    run(client, "BEGIN ISOLATION LEVEL READ COMMITTED");
    struct sql_prepared *all = prepare(client, "all", "SELECT v FROM t");
    struct sql_portal *portal;
    struct sql_error error = {0};
    char tag[SQL_TAG_MAX];
    bool suspended;
    assert_status(STATUS_OK, sql_session_bind(client->session, "p", all, NULL, &portal, &error));
    assert_status(STATUS_OK, sql_portal_execute(portal, 1, false, &suspended, tag, &error));
    run(&other, "UPDATE t SET v = 100");
    assert_answer("min\n100\nSELECT 1\n", client, "SELECT min(v) FROM t");
    buf_clear(&client->printer.out);
    assert_status(STATUS_OK, sql_portal_execute(portal, 0, false, &suspended, tag, &error));
    buf_append_byte(&client->printer.out, 0);
    assert_null(strstr((const char *)client->printer.out.data, "100"));
    assert_string_equal("SELECT 4999", tag);
    client_close(&other);
}
