/* test_plain_sql.c - lesson 14.1. The full SQL layer reads what plain_sql.c writes, and vice
 * versa. */
#include <stdio.h>

#include "co.h"
#include "plain_sql.h"
#include "property.h"
#include "session_fixture.h"
#include "table_keys.h"

#define CREATE_PEOPLE "CREATE TABLE people (id int PRIMARY KEY, name text, city text)"
#define INSERT_PEOPLE                                                                              \
    "INSERT INTO people VALUES (1, 'Ada', 'London'), (2, 'Grace', 'New York'), "                   \
    "(10, 'Edsger', 'Rotterdam')"

static struct error error;

static struct plain_sql *begin(struct client *client) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct plain_sql *db = plain_sql_new(sql_solo_server(client->fixture->solo), &request);
    buf_append_string(&db->key, "old contents");
    buf_append_string(&db->value, "old contents");
    error = (struct error){0};
    return db;
}

/* Commits if the status is OK. */
static enum status end(struct plain_sql *db, enum status status) {
    if (status == STATUS_OK) status = txn_commit(db->txn, &error);
    plain_sql_free(db);
    return status;
}

/* Makes every further read fail. */
static void cancel(struct plain_sql *db) {
    static struct cancel_token token;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    cancel_token_init(&token);
    cancel_token_cancel(&token);
    request.cancel = &token;
    txn_set_request(db->txn, &request);
}

static void set_up(struct client *client, const char *script) {
    const char *reply = run(client, script);
    assert_holds(0, strstr(reply, "ERROR") == NULL, "%s: %s", script, reply);
}

static void assert_full_sql(int invariant, const char *expected, struct client *client,
                            const char *query) {
    const char *reply = run(client, query);
    assert_holds(invariant, strcmp(expected, reply) == 0,
                 "for %s, the full SQL layer returns\n%.300sinstead of\n%.300s", query, reply,
                 expected);
}

/* ---- the catalog ---------------------------------------------------------------------------- */

static enum status find_nothing(void *context, const char *schema, const char *name,
                                const struct sql_object **out, struct sql_error *failure) {
    (void)context, (void)schema, (void)name, (void)out, (void)failure;
    return STATUS_NOT_FOUND;
}

/* Binds without plain_find_table, which may not be written yet. */
static enum status create(struct plain_sql *db, const char *text) {
    struct ast_statement *tree;
    struct bound_statement *bound;
    struct sql_build build = {.arena = db->arena};
    struct sql_catalog empty = {.find_table = find_nothing};
    struct sql_error failure = {0};
    assert_ok(plain_parse(db, slice_of_string(text), &tree, &error), &error);
    assert_status(STATUS_OK, sql_bind(&build, &empty, tree, &bound, &failure));
    return plain_create_table(db, bound->create_table->table, &error);
}

static const struct sql_table *stored_table(struct plain_sql *db, const char *name) {
    struct sql_table *table = ARENA_NEW(db->arena, struct sql_table);
    struct sql_error failure = {0};
    enum status status = table_keys_find_table(db->txn, NULL, name, db->arena, table, &failure);
    assert_holds(1, status == STATUS_OK, "the name %s does not lead to a descriptor", name);
    return table;
}

SQL_TEST("tables.1", 1, the_full_sql_layer_can_use_a_created_table) {
    struct plain_sql *db = begin(client);
    assert_ok(create(db, CREATE_PEOPLE), &error);
    assert_holds(5, txn_commit_timestamp(db->txn) == 0, "only plain_run_statement may commit");
    assert_holds(1, stored_table(db, "people")->object.id != 0,
                 "the descriptor was encoded before the table had an ID");
    assert_ok(txn_get(db->txn, plain_name_key(db, "people"), 0, &db->value, &error), &error);
    assert_holds(1, plain_decode_id(buf_slice(&db->value)) == stored_table(db, "people")->object.id,
                 "the name leads to another ID than the one in the descriptor");
    assert_ok(end(db, STATUS_OK), &error);
    assert_full_sql(1, "INSERT 0 3\n", client, INSERT_PEOPLE);
    assert_full_sql(1, "name\nAda\nSELECT 1\n", client, "SELECT name FROM people WHERE id = 1");
}

SQL_TEST("tables.1", 1, a_second_table_cannot_take_the_same_name) {
    set_up(client, CREATE_PEOPLE);
    struct plain_sql *db = begin(client);
    enum status status =
        end(db, create(db, "CREATE TABLE people (n int CONSTRAINT k PRIMARY KEY)"));
    assert_holds(1, status == STATUS_EXISTS, "creating people again gave %s instead of EXISTS",
                 status_name(status));
}

SQL_TEST("tables.1", 5, creating_a_table_passes_on_errors) {
    struct plain_sql *db = begin(client);
    assert_ok(create(db, CREATE_PEOPLE), &error);
    assert_status(STATUS_EXISTS,
                  create(db, "CREATE TABLE people (n int CONSTRAINT k PRIMARY KEY)"));
    cancel(db);
    assert_status(STATUS_CANCELLED, create(db, "CREATE TABLE pets (id int PRIMARY KEY)"));
    plain_sql_free(db);
}

SQL_TEST("tables.2", 1, each_table_is_found_by_its_name) {
    struct sql_table people = {0}, pets = {0};
    set_up(client, CREATE_PEOPLE "; CREATE TABLE pets (name text PRIMARY KEY)");
    struct plain_sql *db = begin(client);
    assert_ok(plain_find_table(db, "people", &people, &error), &error);
    assert_ok(plain_find_table(db, "pets", &pets, &error), &error);
    assert_model(1, 3, people.column_count);
    assert_model(1, 1, pets.column_count);
    assert_string_equal("city", people.columns[2].name);
    plain_sql_free(db);
}

SQL_TEST("tables.2", 5, only_an_unknown_name_is_reported_as_not_found) {
    struct sql_table table;
    set_up(client, CREATE_PEOPLE);
    struct plain_sql *db = begin(client);
    assert_status(STATUS_NOT_FOUND, plain_find_table(db, "pets", &table, &error));
    struct slice key = plain_descriptor_key(db, stored_table(db, "people")->object.id);
    assert_ok(txn_put(db->txn, key, SLICE_LITERAL("\xff"), &error), &error);
    assert_status(STATUS_CORRUPT, plain_find_table(db, "people", &table, &error));
    cancel(db);
    enum status status = plain_find_table(db, "cities", &table, &error);
    assert_holds(5, status == STATUS_CANCELLED, "a read failed with CANCELLED, but you returned %s",
                 status_name(status));
    plain_sql_free(db);
}

/* The name is in the write buffer, so only the read of the descriptor waits, and is cancelled. */
SQL_TEST("tables.2", 5, a_failed_read_of_the_descriptor_is_reported) {
    struct sql_table table;
    struct plain_sql *db = begin(client);
    struct slice id = plain_encode_id(db, 101);
    assert_ok(txn_put(db->txn, plain_name_key(db, "people"), id, &error), &error);
    co_cancel(co_self());
    enum status status = plain_find_table(db, "people", &table, &error);
    assert_holds(5, status == STATUS_CANCELLED,
                 "reading the descriptor failed with CANCELLED, but you returned %s",
                 status_name(status));
    plain_sql_free(db);
}

/* ---- rows ----------------------------------------------------------------------------------- */

static struct sql_datum text_or_null(const char *text) {
    return text ? sql_datum_text(SQL_TEXT, slice_of_string(text)) : sql_datum_null(SQL_TEXT);
}

static enum status insert(struct plain_sql *db, int id, const char *name, const char *city) {
    struct sql_datum row[] = {sql_datum_int(SQL_INT4, id), text_or_null(name), text_or_null(city)};
    return plain_insert_row(db, stored_table(db, "people"), row, &error);
}

SQL_TEST("tables.3", 2, a_row_has_the_bytes_in_the_example_of_the_lesson) {
    struct slice key = SLICE_LITERAL("\0\0\0\0\0\0\0\x65\0\0\0\1\1\x80\0\0\0\0\0\0\2");
    struct slice value = SLICE_LITERAL("\x01\x14\x05Grace\x0c\x08New York");
    char shown[200];
    set_up(client, CREATE_PEOPLE);
    struct plain_sql *db = begin(client);
    assert_ok(insert(db, 2, "Grace", "New York"), &error);
    assert_holds(5, txn_commit_timestamp(db->txn) == 0, "only plain_run_statement may commit");
    assert_holds(2, txn_get(db->txn, key, 0, &db->value, &error) == STATUS_OK,
                 "nothing is stored under table 101, index 1, primary key 2; db->key holds %s",
                 slice_print(buf_slice(&db->key), shown, sizeof(shown)));
    assert_holds(2, slice_equal(value, buf_slice(&db->value)),
                 "the value must hold exactly column 2, Grace, and column 3, New York, but is %s",
                 slice_print(buf_slice(&db->value), shown, sizeof(shown)));
    plain_sql_free(db);
}

SQL_TEST("tables.3", 2, the_full_sql_layer_reads_inserted_rows) {
    set_up(client, CREATE_PEOPLE);
    struct plain_sql *db = begin(client);
    assert_ok(insert(db, 10, NULL, "Rotterdam"), &error);
    assert_ok(insert(db, -1, "", NULL), &error);
    assert_ok(end(db, STATUS_OK), &error);
    assert_full_sql(2, "id|name|city\n-1||null\n10|null|Rotterdam\nSELECT 2\n", client,
                    "SELECT * FROM people");
}

SQL_TEST("tables.3", 2, a_field_has_the_id_of_its_column_and_not_its_position) {
    set_up(client, "CREATE TABLE people (id int PRIMARY KEY, old text, name text, city text)");
    set_up(client, "ALTER TABLE people DROP COLUMN old");
    struct plain_sql *db = begin(client);
    assert_ok(end(db, insert(db, 1, "Ada", "London")), &error);
    const char *reply = run(client, "SELECT * FROM people");
    assert_holds(2, strstr(reply, "1|Ada|London"),
                 "after DROP COLUMN, the column IDs are 1, 3 and 4; (1, Ada, London) reads as\n%s",
                 reply);
}

SQL_TEST("tables.3", 3, an_insert_never_overwrites_a_row) {
    set_up(client, CREATE_PEOPLE ";" INSERT_PEOPLE);
    struct plain_sql *db = begin(client);
    enum status status = end(db, insert(db, 1, "Alan", "Wilmslow"));
    assert_holds(3, status == STATUS_EXISTS, "inserting ID 1 again gave %s instead of EXISTS",
                 status_name(status));
    db = begin(client);
    assert_ok(insert(db, 3, "Alan", "Wilmslow"), &error);
    assert_holds(3, end(db, insert(db, 3, "Barbara", "Boston")) == STATUS_EXISTS,
                 "one transaction inserted ID 3 twice without EXISTS");
}

/* ---- scans ---------------------------------------------------------------------------------- */

static void close_scan(struct plain_table_scan *scan) {
    assert_holds(0, fixture_open_cursors(scan->txn) == (scan->cursor != NULL ? 1 : 0),
                 "each finished cursor must be closed, and scan->cursor then set to NULL");
    if (scan->cursor != NULL) txn_scan_close(scan->cursor);
}

/* Stores the keys a to e and x, and scans spans such as "ac", which is [a, c), in pages of two. */
static void assert_scan(const char *expected, struct client *client, const char *bounds) {
    struct plain_sql *db = begin(client);
    for (const char *key = "abcdex"; *key != '\0'; key++)
        assert_ok(txn_put(db->txn, slice_of(key, 1), slice_of(key, 1), &error), &error);
    assert_ok(end(db, STATUS_OK), &error);

    db = begin(client);
    struct txn_scan spans[4];
    struct plain_table_scan scan = {.txn = db->txn, .spans = spans};
    const char *shown = "";
    for (const char *at = bounds; *at != '\0'; at += 2) {
        spans[scan.span_count++] =
            (struct txn_scan){.start = slice_of(at, 1), .end = slice_of(at + 1, 1), .page_rows = 2};
        shown = arena_printf(db->arena, "%s [%c, %c)", shown, at[0], at[1]);
    }
    char found[16] = "";
    for (size_t i = 0; i < sizeof(found) - 1; i++) {
        const struct txn_row unset = {0}, *row = &unset;
        assert_ok(plain_next_row(&scan, &row, &error), &error);
        assert_holds(4, row != &unset, "*row was not set; at the end it must be NULL");
        if (row == NULL) break;
        found[i] = (char)row->key.data[0];
    }
    assert_holds(4, strcmp(expected, found) == 0,
                 "in pages of two rows, the spans%s gave the keys \"%s\" instead of \"%s\"", shown,
                 found, expected);
    close_scan(&scan);
    plain_sql_free(db);
}

SQL_TEST("tables.4", 4, a_scan_returns_every_page_of_a_span) { assert_scan("abcde", client, "af"); }

SQL_TEST("tables.4", 4, a_scan_reads_its_spans_in_the_given_order) {
    assert_scan("xabde", client, "xyacdf");
}

SQL_TEST("tables.4", 4, an_empty_span_does_not_end_a_scan) {
    assert_scan("ax", client, "abghijxy");
}

SQL_TEST("tables.4", 4, a_scan_without_spans_has_no_rows) { assert_scan("", client, ""); }

SQL_TEST("tables.4", 5, a_failed_read_is_not_the_end_of_the_table) {
    struct plain_sql *db = begin(client);
    struct txn_scan span = {.start = SLICE_LITERAL("a"), .end = SLICE_LITERAL("z")};
    struct plain_table_scan scan = {.txn = db->txn, .spans = &span, .span_count = 1};
    const struct txn_row *row;
    cancel(db);
    enum status status = plain_next_row(&scan, &row, &error);
    assert_holds(5, status == STATUS_CANCELLED, "a read failed with CANCELLED, but you returned %s",
                 status_name(status));
    close_scan(&scan);
    plain_sql_free(db);
}

/* ---- statements ----------------------------------------------------------------------------- */

/* Returns the reply, or the name of the status. Valid until the next call. */
static const char *plain(struct client *client, const char *text) {
    static char reply[4096];
    struct plain_sql *db = begin(client);
    enum status status = plain_run_statement(db, slice_of_string(text), &error);
    bool committed = txn_commit_timestamp(db->txn) != 0;
    assert_holds(5, status != STATUS_OK || committed || !txn_has_writes(db->txn),
                 "%s returned OK without committing", text);
    assert_holds(5, status == STATUS_OK || !committed, "%s committed, and then failed", text);
    (void)snprintf(reply, sizeof(reply), "%s",
                   status == STATUS_OK ? plain_sql_reply(db) : status_name(status));
    plain_sql_free(db);
    return reply;
}

static void assert_plain(const char *expected, struct client *client, const char *text) {
    const char *reply = plain(client, text);
    assert_holds(5, strcmp(expected, reply) == 0, "%s gave\n%s %s\ninstead of\n%s", text, reply,
                 strchr(reply, '\n') ? "" : error.message, expected);
}

SQL_TEST("tables.5", 5, a_table_is_created_filled_and_queried) {
    assert_plain("CREATE TABLE\n", client, CREATE_PEOPLE);
    assert_plain("INSERT 0 3\n", client, INSERT_PEOPLE);
    assert_plain("name\nGrace\nEdsger\nSELECT 2\n", client,
                 "SELECT name FROM people WHERE id >= 2");
}

SQL_TEST("tables.5", 5, a_failed_statement_reports_its_error_and_stores_nothing) {
    set_up(client, CREATE_PEOPLE ";" INSERT_PEOPLE);
    assert_plain("INVALID", client, "SELEC 1");
    assert_plain("INVALID", client, "SELECT age FROM people");
    assert_plain("EXISTS", client, CREATE_PEOPLE);
    assert_plain("INVALID", client, "CREATE TABLE t (id int CONSTRAINT people PRIMARY KEY)");
    assert_plain("EXISTS", client, "INSERT INTO people (id) VALUES (3), (1)");
    assert_plain("EXISTS", client, "INSERT INTO people (id) VALUES (3), (3), (4)");
    assert_plain("INVALID", client, "INSERT INTO people (id) VALUES (3), (NULL)");
    assert_plain("INVALID", client, "SELECT 1 / (id - 2) FROM people");
    assert_full_sql(5, "id\n1\n2\n10\nSELECT 3\n", client, "SELECT id FROM people");
}

SQL_TEST("tables.5", 2, a_table_may_have_one_column_or_hundreds) {
    struct buf text = BUF_INIT;
    assert_plain("CREATE TABLE\n", client, "CREATE TABLE narrow (name text PRIMARY KEY)");
    assert_plain("INSERT 0 2\n", client, "INSERT INTO narrow VALUES ('b'), ('')");
    assert_full_sql(2, "name\n\nb\nSELECT 2\n", client, "SELECT * FROM narrow");
    buf_append_string(&text, "CREATE TABLE wide (id int PRIMARY KEY");
    for (int i = 1; i <= 300; i++)
        buf_printf(&text, ", c%d int", i);
    buf_printf(&text, ")%c", '\0');
    assert_plain("CREATE TABLE\n", client, (const char *)text.data);
    assert_plain("INSERT 0 1\n", client, "INSERT INTO wide (id, c300) VALUES (1, 7)");
    assert_full_sql(2, "c300\n7\nSELECT 1\n", client, "SELECT c300 FROM wide");
    buf_deinit(&text);
}

SQL_TEST("tables.5", 4, an_insert_does_not_read_its_own_rows) {
    set_up(client, CREATE_PEOPLE "; INSERT INTO people SELECT generate_series(1, 600)");
    assert_plain("INSERT 0 600\n", client, "INSERT INTO people SELECT id + 600 FROM people");
    assert_plain("INSERT 0 1\n", client,
                 "INSERT INTO people SELECT id + 2000 FROM people WHERE id IN (1, 2001)");
}

static void compare_random_statements(struct client *client) {
    static const char *const cities[] = {"'London'", "'Oslo'", "''", "NULL"};
    static const char *const queries[] = {
        "SELECT * FROM people WHERE id IN (%d, %d, 3) ORDER BY id DESC",
        "SELECT * FROM people WHERE id > %d AND id <= %d ORDER BY id",
        "SELECT id FROM people WHERE id < %d OR id > %d ORDER BY id DESC LIMIT 2",
        ("SELECT a.city, count(*) FROM people a JOIN people b ON a.id = b.id + %d "
         "WHERE b.id <> %d GROUP BY a.city ORDER BY 1"),
    };
    char text[256];
    bool present[9] = {0};
    note(CREATE_PEOPLE);
    assert_plain("CREATE TABLE\n", client, CREATE_PEOPLE);
    for (size_t i = 0; draw_more(i, 30); i++) {
        int id = (int)draw_i64(-4, 4);
        if (draw_bool()) {
            const char *query = draw_from(queries);
            (void)snprintf(text, sizeof(text), query, id, (int)draw_i64(-4, 4));
            note("%s", text);
            assert_full_sql(4, plain(client, text), client, text);
            continue;
        }
        (void)snprintf(text, sizeof(text), "INSERT INTO people VALUES (%d, 'Ada', %s)", id,
                       draw_from(cities));
        note("%s", text);
        assert_plain(present[id + 4] ? "EXISTS" : "INSERT 0 1\n", client, text);
        present[id + 4] = true;
    }
}

PROPERTY_TEST("tables.5", 4, any_query_returns_what_the_full_sql_layer_returns, 25) {
    fixture_test(compare_random_statements);
}
