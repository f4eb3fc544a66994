/* The keys that a row puts into its indexes, and the statements that write them. */
#include "harness.h"
#include "query_checks.h"
#include "sql_entry.h"
#include "sql_memory_catalog.h"
#include "sql_row_writer.h"
#include "sql_session_internal.h"

enum { NO_VALUE = -1 };

/* A table t (a, b, c), and the entries of two of its rows in its last index. */
struct pair {
    struct sql_memory_catalog catalog;
    struct sql_entry first, second;
};

static void make_entry(struct pair *pair, const int values[3], struct sql_entry *out) {
    const struct sql_table *table = pair->catalog.tables[0];
    struct sql_entry_maker maker;
    struct sql_datum row[3];
    struct sql_error error;
    for (size_t c = 0; c < 3; c++)
        row[c] =
            values[c] == NO_VALUE ? sql_datum_null(SQL_INT4) : sql_datum_int(SQL_INT4, values[c]);
    sql_entry_maker_init(&maker, &pair->catalog.arena, table);
    assert_ok(sql_entry_make(&maker, table->index_count - 1, row, out, &error), NULL);
    sql_entry_maker_deinit(&maker);
}

static const char *print_row(struct arena *arena, const int values[3]) {
    const char *a = values[0] == NO_VALUE ? "NULL" : arena_printf(arena, "%d", values[0]);
    return arena_printf(arena, "(%s, %d, %d)", a, values[1], values[2]);
}

static void expect_keys(const char *index, const int first[3], const char *relation,
                        const int second[3], bool first_is_unique) {
    struct pair pair = {0};
    struct sql_error error;
    struct arena *arena = &pair.catalog.arena;
    sql_memory_catalog_init(&pair.catalog);
    const char *ddl =
        arena_printf(arena, "CREATE TABLE t (a int, b int, c int, PRIMARY KEY (c, b)); %s", index);
    assert_ok(sql_memory_catalog_create(&pair.catalog, slice_of_string(ddl), &error), NULL);
    make_entry(&pair, first, &pair.first);
    make_entry(&pair, second, &pair.second);
    int order = slice_compare(buf_slice(&pair.first.key), buf_slice(&pair.second.key));
    const char *actual = order < 0 ? "below" : order > 0 ? "above" : "equal to";
    if (strcmp(actual, relation) != 0)
        fail_msg("%s\nthe key of %s is %s that of %s, but must be %s it", ddl,
                 print_row(arena, first), actual, print_row(arena, second), relation);
    if (pair.first.unique != first_is_unique)
        fail_msg("%s\nthe entry of %s must %sbe marked unique", ddl, print_row(arena, first),
                 first_is_unique ? "" : "not ");
    sql_entry_deinit(&pair.first);
    sql_entry_deinit(&pair.second);
    sql_memory_catalog_deinit(&pair.catalog);
}

#define ROW(a, b, c) ((const int[]){(a), (b), (c)})

TEST("index-entries.1", 0, a_row_is_stored_under_its_primary_key_columns_in_their_order) {
    expect_keys("", ROW(9, 9, 1), "below", ROW(1, 1, 2), true);
    expect_keys("", ROW(9, 1, 1), "below", ROW(1, 2, 1), true);
    expect_keys("", ROW(NO_VALUE, 1, 1), "equal to", ROW(2, 1, 1), true);
}

TEST("index-entries.2", 2, equal_values_in_an_ordinary_index_are_ordered_by_primary_key) {
    expect_keys("CREATE INDEX i ON t (a)", ROW(5, 9, 1), "below", ROW(5, 1, 2), false);
    expect_keys("CREATE INDEX i ON t (a)", ROW(5, 1, 1), "below", ROW(5, 2, 1), false);
}

TEST("index-entries.2", 2, equal_values_in_a_unique_index_have_the_same_key) {
    expect_keys("CREATE UNIQUE INDEX i ON t (a)", ROW(5, 1, 1), "equal to", ROW(5, 2, 2), true);
}

TEST("index-entries.2", 2, a_null_in_any_column_exempts_a_row_from_uniqueness) {
    expect_keys("CREATE UNIQUE INDEX i ON t (a, b)", ROW(NO_VALUE, 1, 1), "below",
                ROW(NO_VALUE, 1, 2), false);
    expect_keys("CREATE UNIQUE INDEX i ON t (b, a)", ROW(NO_VALUE, 1, 1), "below",
                ROW(NO_VALUE, 1, 2), false);
}

TEST("index-entries.2", 3, keys_sort_as_the_index_declares) {
    expect_keys("CREATE INDEX i ON t (a DESC NULLS LAST)", ROW(1, 1, 1), "above", ROW(2, 2, 2),
                false);
    expect_keys("CREATE INDEX i ON t (a NULLS FIRST)", ROW(NO_VALUE, 2, 2), "below", ROW(1, 1, 1),
                false);
    expect_keys("CREATE INDEX i ON t ((a % 10))", ROW(9, 1, 1), "above", ROW(11, 2, 2), false);
}

static void create_users(struct client *client) {
    query_succeeds(client, "CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE, city text)");
    query_succeeds(client, "BEGIN; CREATE INDEX ON users (city); COMMIT");
    query_succeeds(
        client,
        "INSERT INTO users VALUES (1, 'ada', 'Oslo'), (2, 'bob', 'Oslo'), (3, NULL, 'Rome')");
}

SQL_TEST("index-entries.3", 1, an_inserted_row_is_found_through_every_index) {
    create_users(client);
    query_returns(client, "SELECT * FROM users WHERE id = 1", "1|ada|Oslo");
    query_returns(client, "SELECT * FROM users WHERE email = 'bob'", "2|bob|Oslo");
    query_returns(client, "SELECT id FROM users WHERE city = 'Oslo' ORDER BY id", "1 2");
}

SQL_TEST("index-entries.3", 4, an_insert_never_overwrites_a_unique_key) {
    create_users(client);
    query_fails(client, "INSERT INTO users VALUES (1, 'eve', 'Bern')", "duplicate key");
    query_fails(client, "INSERT INTO users VALUES (4, 'ada', 'Bern')", "duplicate key");
    query_fails(client, "INSERT INTO users VALUES (4, 'eve', 'Bern'), (5, 'eve', 'Bern')",
                "duplicate key");
    query_returns(client, "SELECT id FROM users WHERE city = 'Bern'", "no rows");
}

SQL_TEST("index-entries.3", 4, inside_a_transaction_the_insert_itself_reports_a_duplicate) {
    create_users(client);
    query_fails(client, "BEGIN; INSERT INTO users VALUES (4, 'ada', 'Bern')", "duplicate key");
    query_succeeds(client, "ROLLBACK");
    query_succeeds(client, "BEGIN; INSERT INTO users VALUES (4, 'eve', 'Bern')");
    query_succeeds(client, "COMMIT");
    query_returns(client, "SELECT id FROM users WHERE email = 'eve'", "4");
}

SQL_TEST("index-entries.3", 0, an_error_in_an_index_expression_fails_the_insert) {
    create_users(client);
    query_succeeds(client, "BEGIN; CREATE INDEX ON users ((12 / id)); COMMIT");
    query_fails(client, "INSERT INTO users VALUES (0, 'eve', 'Bern')", "division by zero");
}

SQL_TEST("index-entries.3", 0, an_index_that_is_still_being_built_gets_its_entry_too) {
    struct pair pair = {0};
    struct sql_error error;
    struct slice ddl = SLICE_LITERAL("CREATE TABLE t (a int PRIMARY KEY, b int UNIQUE, c int)");
    sql_memory_catalog_init(&pair.catalog);
    assert_ok(sql_memory_catalog_create(&pair.catalog, ddl, &error), NULL);
    make_entry(&pair, ROW(1, 1, 1), &pair.first);
    struct sql_table table = *pair.catalog.tables[0];
    struct sql_index indexes[] = {table.indexes[0], table.indexes[1]};
    indexes[1].state = SQL_WRITE_ONLY;
    table.indexes = indexes;

    struct sql_row_writer writer;
    struct sql_datum one = sql_datum_int(SQL_INT4, 1), row[] = {one, one, one};
    query_succeeds(client, "BEGIN; SELECT 1");
    sql_row_writer_init(&writer, &pair.catalog.arena, &client->session->context, &table, true);
    assert_ok(sql_row_writer_insert(&writer, row, &error), NULL);
    assert_ok(sql_row_writer_flush(&writer, &error), NULL);

    struct error lower;
    if (txn_get(writer.txn, buf_slice(&pair.first.key), 0, &pair.first.value, &lower) != STATUS_OK)
        fail_msg("a row that is inserted during CREATE INDEX gets no entry in the new index");
    sql_row_writer_deinit(&writer);
    sql_entry_deinit(&pair.first);
    sql_memory_catalog_deinit(&pair.catalog);
}

SQL_TEST("index-entries.4", 1, a_deleted_row_leaves_no_entry_behind) {
    create_users(client);
    query_succeeds(client, "DELETE FROM users WHERE id = 1");
    query_returns(client, "SELECT id FROM users WHERE city = 'Oslo'", "2");
    query_succeeds(client, "INSERT INTO users VALUES (1, 'ada', 'Bern')");
}

SQL_TEST("index-entries.4", 1, the_worked_trace_of_the_index_entries_lesson_holds) {
    query_succeeds(client, "CREATE TABLE users (id int PRIMARY KEY, email text UNIQUE, city text)");
    query_succeeds(client, "BEGIN; CREATE INDEX ON users (city); COMMIT");
    query_succeeds(client, "INSERT INTO users VALUES (1, 'ada', 'Oslo')");
    query_succeeds(client, "INSERT INTO users VALUES (2, NULL, 'Oslo')");
    query_fails(client, "INSERT INTO users VALUES (3, 'ada', 'Rome')", "duplicate key");
    query_succeeds(client, "DELETE FROM users WHERE id = 1");
    query_returns(client, "SELECT * FROM users WHERE id IN (1, 2, 3)", "2|null|Oslo");
    query_returns(client, "SELECT email, id FROM users ORDER BY email LIMIT 9", "null|2");
    query_returns(client, "SELECT city, id FROM users ORDER BY city LIMIT 9", "Oslo|2");
}

SQL_TEST("index-entries.4", 1, a_partial_index_is_untouched_by_the_rows_that_it_excludes) {
    create_users(client);
    query_succeeds(client, "BEGIN; CREATE UNIQUE INDEX ON users (city) WHERE id > 1; COMMIT");
    query_succeeds(client, "BEGIN; CREATE UNIQUE INDEX ON users (upper(email)); COMMIT");
    query_succeeds(client, "INSERT INTO users VALUES (0, 'eve', 'Oslo'), (-1, 'joe', 'Oslo')");
    query_succeeds(client, "DELETE FROM users WHERE id <= 1");
    query_fails(client, "INSERT INTO users VALUES (4, 'kim', 'Oslo')", "duplicate key");
    query_succeeds(client, "INSERT INTO users VALUES (4, 'EVE', 'Bern')");
}
