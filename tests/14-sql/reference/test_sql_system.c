/* test_sql_system.c - pg_catalog while it changes, and when it is asked badly. What it says is
 * compared with PostgreSQL in tests/database/sql/scripts/sessions/catalog.sql. */
#include <stdio.h>

#include "co.h"
#include "harness.h"
#include "mem.h"
#include "session_fixture.h"

#define TABLES "SELECT relname FROM pg_class WHERE relnamespace = 2200 ORDER BY 1"

SQL_TEST("8", 0, a_transaction_sees_the_tables_that_it_has_made_and_others_do_not) {
    struct client other;
    client_open(&other, client->fixture);
    run(client, "CREATE TABLE a (i int)");
    run(client, "BEGIN; CREATE TABLE b (i int); DROP TABLE a");
    assert_answer("relname\nb\nSELECT 1\n", client, TABLES);
    assert_answer("relname\na\nSELECT 1\n", &other, TABLES);
    run(client, "COMMIT");
    assert_answer("relname\nb\nSELECT 1\n", &other, TABLES);
    client_close(&other);
}

SQL_TEST("8", 0, an_oid_stays_until_its_table_goes) {
    run(client, "CREATE TABLE a (i int PRIMARY KEY); CREATE TABLE b (i int)");
    const char *before = run(client, "SELECT oid FROM pg_class WHERE relname = 'a_pkey'");
    char *kept = mem_strdup(before);
    run(client, "DROP TABLE b; CREATE INDEX ON a (i)");
    assert_answer(kept, client, "SELECT oid FROM pg_class WHERE relname = 'a_pkey'");
    run(client, "DROP TABLE a; CREATE TABLE a (i int PRIMARY KEY)");
    assert_string_not_equal(kept, run(client, "SELECT oid FROM pg_class WHERE relname = 'a_pkey'"));
    mem_free(kept);
}

/* The name in a prepared statement means the table that has it now. */
SQL_TEST("8", 0, a_prepared_regclass_follows_its_name) {
    run(client, "CREATE TABLE a (i int)");
    run(client, "PREPARE p AS SELECT 'a'::regclass = oid FROM pg_class WHERE relname = 'a'");
    const char *yes = "?column?\nt\nSELECT 1\n";
    assert_answer(yes, client, "EXECUTE p");
    run(client, "DROP TABLE a; CREATE TABLE a (i int)");
    assert_answer(yes, client, "EXECUTE p");
}

SQL_TEST("8", 0, a_cursor_over_the_catalog_goes_on_while_tables_go) {
    run(client,
        "CREATE TABLE a (i int); CREATE TABLE b (i int); BEGIN; DECLARE c CURSOR FOR " TABLES);
    assert_answer("relname\na\nFETCH 1\n", client, "FETCH c");
    run(client, "DROP TABLE b; CREATE TABLE d (i int)");
    assert_answer("relname\nb\nFETCH 1\n", client, "FETCH c");
    assert_answer("relname\nFETCH 0\n", client, "FETCH c");
    run(client, "ROLLBACK");
}

SQL_TEST("8", 0, nobody_writes_to_the_system) {
    assert_fails("42501", client, "INSERT INTO pg_class (oid) VALUES (1)");
    assert_fails("42501", client, "UPDATE pg_catalog.pg_class SET relname = 'x'");
    assert_fails("42501", client, "DELETE FROM pg_type");
    assert_fails("42501", client, "CREATE INDEX ON pg_class (oid)");
    assert_fails("42501", client, "DELETE FROM information_schema.tables");
    assert_answer("count\n1\nSELECT 1\n", client,
                  "SELECT count(*) FROM pg_class WHERE relname = 'pg_class'");
}

SQL_TEST("8", 0, names_that_are_none_are_refused_however_long) {
    static const char *const names[] = {"",   " ",   ".",       "a.",  ".a",
                                        "\"", "\"a", "\"a\"\"", "a b", "\"\""};
    char script[100];
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        (void)snprintf(script, sizeof script, "SELECT '%s'::regclass", names[i]);
        assert_fails("42602", client, script);
    }
    assert_fails("42602", client, "SELECT repeat('a.', 10000000)::regclass");
    assert_fails("42602", client, "SELECT repeat('\"', 1000001)::regclass");
    assert_fails("42P01", client, "SELECT repeat('a', 999)::regclass");
}

SQL_TEST("8", 5, many_tables_are_listed_within_the_memory_of_the_session) {
    enum { TABLE_COUNT = 300 };
    struct buf script = BUF_INIT;
    for (int i = 0; i < TABLE_COUNT; i++)
        buf_printf(&script, "CREATE TABLE t%d (a int PRIMARY KEY, b text, c int);", i);
    buf_append_byte(&script, 0);
    run(client, (const char *)script.data);
    buf_deinit(&script);
    uint64_t used_bytes = sql_session_memory(client->session)->used_bytes;
    assert_answer("count\n1200\nSELECT 1\n", client,
                  "SELECT count(*) FROM pg_attribute a JOIN pg_class c ON c.oid = a.attrelid"
                  " WHERE c.relnamespace = 'public'::regnamespace");
    assert_int_equal(used_bytes, sql_session_memory(client->session)->used_bytes);
}

SQL_TEST("8", 0, a_transaction_can_read_the_tables_that_it_has_listed) {
    run(client, "CREATE SCHEMA s; CREATE TABLE s.t (a int)");
    run(client, "SELECT FROM s.t");
    run(client, "DROP SCHEMA s CASCADE");
    run(client, "CREATE SCHEMA s; CREATE TABLE s.t (b int)");
    run(client, "BEGIN; SELECT relname FROM pg_class");
    assert_answer("b\nSELECT 0\n", client, "SELECT * FROM s.t");
}
