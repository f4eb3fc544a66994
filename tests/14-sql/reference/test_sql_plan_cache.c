/* test_sql_plan_cache.c - a client cannot tell whether its statement ran with a cached plan. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "session_fixture.h"

static uint64_t counted(struct client *client, const char *name) {
    return metrics_counter(sql_solo_metrics(client->fixture->solo), name, "")->value;
}

static uint64_t hits(struct client *client) {
    return counted(client, "cairn_sql_plan_cache_hits_total");
}

static void make_hot(struct client *client, const char *sql) {
    uint64_t before = hits(client);
    for (int i = 0; i < 4; i++)
        run(client, sql);
    if (hits(client) == before) fail_msg("no cached plan for %s", sql);
}

/* The cache takes no text with a second semicolon. */
static void expect_alike(struct client *cached, struct client *plain, const char *sql) {
    char text[512];
    snprintf(text, sizeof(text), "%s;;", sql);
    uint64_t before = hits(plain);
    const char *expected = run(plain, text);
    assert_int_equal(before, hits(plain));
    const char *answer = run(cached, sql);
    if (strcmp(expected, answer) != 0)
        fail_msg("%s\ngives %s\ninstead of %s", sql, answer, expected);
}

static const char *const literals[] = {
    "0",      "1",          "2",           "-1",           "- 1",
    "40000",  "2147483647", "-2147483648", "2147483648",   "1.5",
    "2.0",    "-0.50",      "1e2",         "1e999",        "'1'",
    "'a'",    "'a  '",      "'abcde'",     "'it''s'",      "''",
    "E'\\n'", "$$b$$",      "NULL",        "'2020-01-01'", "-9223372036854775808",
    "1 / 0",  "$1"};

/* Each ? becomes a literal. */
static const char *const shapes[] = {
    "INSERT INTO t VALUES (?, 1, 1, 'a', 'a', 'a')",
    "INSERT INTO t (id, small, price) VALUES (?, ?, ?) RETURNING *",
    "INSERT INTO t (id, padded, short) VALUES (?, ?, ?) RETURNING *",
    "INSERT INTO t (id, day) VALUES (?, ?) RETURNING *",
    "INSERT INTO t (id) VALUES (?) ON CONFLICT DO NOTHING",
    "SELECT * FROM t WHERE id = ?",
    "SELECT *, small + ?, price - ? FROM t WHERE id=? FOR UPDATE",
    "SELECT id FROM t WHERE id = 1 AND padded = ? AND note = ?",
    "SELECT id FROM t WHERE short = ? AND id > 0 ORDER BY 1",
    "SELECT small = ?, CASE WHEN small = ? AND true THEN 1 END FROM t WHERE id = 2",
    "UPDATE t SET small = ? WHERE id = ? RETURNING small",
    "UPDATE t SET small = small -? WHERE id = ? RETURNING small",
    "UPDATE t SET price = ?, short = ? WHERE id = ? RETURNING *",
    "UPDATE t SET padded = ?, note = ? WHERE id = ? RETURNING padded || note",
    "UPDATE t SET id = id + ? WHERE id = ?",
    "DELETE FROM t WHERE id = ? AND small = ?"};

static void fill_shape(struct prng *prng, const char *shape, struct buf *out) {
    buf_clear(out);
    for (; *shape; shape++) {
        size_t choices = prng_below(prng, 2) ? 3 : ARRAY_LEN(literals);
        if (*shape == '?')
            buf_append_string(out, literals[prng_below(prng, choices)]);
        else
            buf_append_byte(out, (uint8_t)*shape);
    }
    buf_append_byte(out, 0);
}

static void open_twin(struct client *client, struct fixture *fixture, const char *schema) {
    char sql[128];
    client_open(client, fixture);
    snprintf(sql, sizeof(sql), "SET search_path = %s", schema);
    run(client, sql);
}

SQL_TEST("1", 0, random_statements_get_the_same_answers_and_errors_with_and_without_the_cache) {
    const char *table =
        "t (id int PRIMARY KEY, small smallint, price numeric(4, 1), padded char(3),"
        " short varchar(3), note text, day date)";
    char sql[512];
    snprintf(sql, sizeof(sql),
             "CREATE SCHEMA a; CREATE SCHEMA b; CREATE TABLE a.%s; CREATE TABLE b.%s", table,
             table);
    run(client, sql);
    struct prng prng;
    struct buf text = BUF_INIT;
    prng_seed(&prng, 1);
    for (size_t round = 0; round < 10 * ARRAY_LEN(shapes); round++) {
        struct client cached, plain;
        open_twin(&cached, client->fixture, "a");
        open_twin(&plain, client->fixture, "b");
        for (int i = 0; i < 40; i++) {
            fill_shape(&prng, shapes[round % ARRAY_LEN(shapes)], &text);
            expect_alike(&cached, &plain, (const char *)text.data);
        }
        client_close(&cached);
        client_close(&plain);
    }
    buf_deinit(&text);
    assert_in_range(hits(client), 1000, UINT32_MAX);
}

SQL_TEST("1", 0, a_cached_statement_follows_changes_of_its_table) {
    const char *sql = "SELECT * FROM t WHERE id = 1 AND v = '7'";
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, '7')");
    make_hot(client, sql);
    run(client, "ALTER TABLE t ADD w int DEFAULT 3");
    assert_answer("id|v|w\n1|7|3\nSELECT 1\n", client, sql);
    run(client, "ALTER TABLE t ALTER v TYPE int USING v::int");
    assert_answer("id|v|w\n1|7|3\nSELECT 1\n", client, sql);
    run(client, "DROP TABLE t");
    assert_fails("42P01", client, sql);
}

SQL_TEST("1", 0, a_new_table_earlier_in_the_search_path_hides_that_of_a_cached_plan) {
    const char *sql = "SELECT v FROM t WHERE id = 1";
    run(client,
        "CREATE SCHEMA s; CREATE TABLE t (id int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1)");
    run(client, "SET search_path = s, public");
    struct client other;
    client_open(&other, client->fixture);
    run(&other, "CREATE TABLE s.u (id int PRIMARY KEY, v int); INSERT INTO s.u VALUES (1, 2)");
    make_hot(client, sql);
    run(&other, "ALTER TABLE s.u RENAME TO t");
    client_close(&other);
    assert_answer("v\n2\nSELECT 1\n", client, sql);
}

SQL_TEST("1", 0, a_cached_plan_checks_privileges_and_shows_the_clients_text) {
    const char *sql = "SELECT id FROM t WHERE id = 1";
    run(client, "CREATE ROLE r; CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
    make_hot(client, sql);
    struct client other;
    client_open(&other, client->fixture);
    assert_answer_has(sql, &other, "SELECT query FROM pg_stat_activity");
    client_close(&other);
    run(client, "SET ROLE r");
    assert_fails("42501", client, sql);
}

SQL_TEST("1", 0, a_literal_that_does_not_fit_is_an_error_even_if_no_row_matches) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, small smallint)");
    make_hot(client, "UPDATE t SET small = 1 WHERE id = 1");
    assert_fails("22003", client, "UPDATE t SET small = 40000 WHERE id = 1");
}

SQL_TEST("1", 0, a_literal_is_cut_to_the_type_that_it_is_compared_with) {
    const char *sql = "SELECT id FROM t WHERE id = 1 AND kind = 'USD'";
    run(client,
        "CREATE TABLE t (id int PRIMARY KEY, kind \"char\"); INSERT INTO t VALUES (1, 'U')");
    for (int i = 0; i < 4; i++)
        assert_answer("id\n1\nSELECT 1\n", client, sql);
}

SQL_TEST("1", 0, a_minus_sign_belongs_to_the_number_in_the_parentheses_behind_it) {
    const char *sql = "INSERT INTO t VALUES (1) RETURNING -(-2147483648) AS n";
    run(client, "CREATE TABLE t (id int)");
    make_hot(client, sql);
    assert_answer("n\n2147483648\nINSERT 0 1\n", client, sql);
}
