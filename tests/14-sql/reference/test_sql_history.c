/* test_sql_history.c - AS OF SYSTEM TIME on one node. Garbage collection is tested in
 * tests/database/sim. */
#include "harness.h"
#include "session_fixture.h"

/* The session keeps the timestamp in a setting, which an expression can read. */
#define THEN " AS OF SYSTEM TIME current_setting('test.then') "

static void set_up(struct client *client) {
    client->printer.quiet = true;
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v text); CREATE SEQUENCE s");
    run(client, "INSERT INTO t VALUES (1, 'old'), (2, 'gone')");
    assert_answer_has("SELECT 1", client,
                      "SELECT set_config('test.then', cluster_logical_timestamp()::text, false)");
    run(client, "UPDATE t SET v = 'new'; DELETE FROM t WHERE id = 2");
}

SQL_TEST("5", 0, the_timestamp_applies_to_one_whole_statement) {
    set_up(client);
    assert_answer("old\ngone\nSELECT 2\nnew\nSELECT 1\n", client,
                  "SELECT v FROM t" THEN "; SELECT v FROM t");
    assert_answer("2|2\nSELECT 1\n", client,
                  "SELECT count(*), (SELECT count(*) FROM t) FROM t a JOIN t b USING (id)" THEN);
    assert_answer("old\nSELECT 1\nBEGIN\nDELETE 1\nROLLBACK\n", client,
                  "SELECT v FROM t" THEN "WHERE id = 1; BEGIN; DELETE FROM t; ROLLBACK");
    assert_answer("new\nSELECT 1\n", client, "SELECT of.v FROM t AS of");
}

SQL_TEST("5", 0, a_query_sees_the_schema_of_its_time_and_leaves_the_cache_alone) {
    set_up(client);
    run(client, "ALTER TABLE t DROP v");
    assert_answer("1|old\n2|gone\nSELECT 2\n", client, "SELECT * FROM t" THEN);
    assert_answer("1\nSELECT 1\n", client, "SELECT * FROM t");
    run(client, "DROP TABLE t; CREATE TABLE later (a int)");
    assert_answer("1|old\n2|gone\nSELECT 2\n", client, "SELECT * FROM t" THEN);
    assert_answer("t\nSELECT 1\n", client,
                  "SELECT tablename FROM pg_tables" THEN "WHERE schemaname = 'public'");
    assert_fails("42P01", client, "SELECT * FROM t");
    assert_fails("42P01", client, "SELECT * FROM later" THEN);
    assert_fails("42P01", client, "SELECT * FROM later AS OF SYSTEM TIME '-1h'");
}

SQL_TEST("5", 0, a_historical_block_is_read_only_at_every_isolation_level) {
    set_up(client);
    run(client, "BEGIN" THEN ", ISOLATION LEVEL READ COMMITTED");
    assert_answer("2\nSELECT 1\n", client, "SELECT count(*) FROM t");
    assert_answer("2\nSELECT 1\n", client, "SELECT count(*) FROM t" THEN);
    assert_answer("on\nSHOW\n", client, "SHOW transaction_read_only");
    assert_fails("25006", client, "DELETE FROM t");
    run(client, "ROLLBACK; BEGIN; SET TRANSACTION" THEN);
    assert_answer("2\nSELECT 1\n", client, "SELECT count(*) FROM t");
    assert_fails("25006", client, "SELECT nextval('s')");
    assert_answer("ROLLBACK\nDELETE 1\n", client, "ROLLBACK; DELETE FROM t");
}

SQL_TEST("5", 0, a_prepared_statement_takes_its_timestamp_as_a_parameter) {
    set_up(client);
    run(client, "PREPARE q AS SELECT v FROM t AS OF SYSTEM TIME $2 WHERE id = $1");
    assert_answer("old\nSELECT 1\n", client, "EXECUTE q(1, current_setting('test.then'))");
    assert_answer("new\nSELECT 1\n", client, "EXECUTE q(1, cluster_logical_timestamp())");
}

SQL_TEST("5", 0, misuse_is_refused) {
    set_up(client);
    assert_fails("22023", client, "SELECT * FROM t AS OF SYSTEM TIME '1h'");
    assert_fails("22023", client, "SELECT * FROM t AS OF SYSTEM TIME 'infinity'");
    assert_fails("22023", client, "SELECT * FROM t AS OF SYSTEM TIME '1960-01-01'");
    assert_fails("22007", client, "SELECT * FROM t AS OF SYSTEM TIME 'soon'");
    assert_fails("22007", client, "SELECT * FROM t AS OF SYSTEM TIME 1798525800");
    assert_fails("22023", client, "SELECT * FROM t AS OF SYSTEM TIME '20991229'");
    assert_fails("22023", client, "SET TRANSACTION SNAPSHOT '-1s'");
    assert_fails("42601", client, "SET TRANSACTION SNAPSHOT");
    assert_answer_has("SYSTEM TIME clause", client, "SELECT * FROM t AS OF SYSTEM TIME (SELECT 1)");
    assert_fails("22004", client, "SELECT * FROM t AS OF SYSTEM TIME NULL");
    assert_fails("42703", client, "SELECT * FROM t AS OF SYSTEM TIME id");
    assert_fails("42P02", client, "BEGIN AS OF SYSTEM TIME $1");
    assert_fails("25006", client, "SELECT * FROM t" THEN "FOR UPDATE");
    assert_answer_has("ERROR", client, "SELECT * FROM (SELECT * FROM t FOR UPDATE) q" THEN);
    assert_fails("0A000", client, "SELECT * FROM t" THEN "EXCEPT SELECT * FROM t");
    assert_fails("0A000", client, "SELECT * FROM (SELECT * FROM t" THEN ") q");
    assert_fails("0A000", client, "INSERT INTO t SELECT * FROM t" THEN);
    assert_fails("0A000", client, "CREATE TABLE u AS SELECT * FROM t" THEN);
    assert_fails("0A000", client, "CREATE VIEW u AS SELECT * FROM t" THEN);
    assert_answer_has("25001", client, "DELETE FROM t; SELECT * FROM t" THEN);
    assert_answer_has("25001", client, "BEGIN; DELETE FROM t; SET TRANSACTION" THEN);
    assert_answer("ROLLBACK\nnew\nSELECT 1\n", client, "ROLLBACK; SELECT v FROM t");
}
