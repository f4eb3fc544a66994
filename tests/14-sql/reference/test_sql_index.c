/* test_sql_index.c - indexes: what they refuse, that they change no answer, and that what is read
 * through them is as well protected as all else. */
#include <stdio.h>
#include <string.h>

#include "co.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "session_fixture.h"

/* ---- uniqueness ------------------------------------------------------------------------------ */

#define DUPLICATE(value)                                                                           \
    "ERROR:  23505: duplicate key value violates unique constraint \"t_v_key\"\n"                  \
    "DETAIL:  Key (v)=(" value ") already exists.\n"

SQL_TEST("8", 0, a_unique_column_refuses_a_second_value_but_takes_any_number_of_nulls) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE)");
    assert_answer("INSERT 0 3\n", client, "INSERT INTO t VALUES (1, 10), (2, NULL), (3, NULL)");
    assert_answer(DUPLICATE("10"), client, "INSERT INTO t VALUES (4, 10)");
    assert_answer(DUPLICATE("5"), client, "INSERT INTO t VALUES (4, 5), (5, 5)");
    assert_answer(DUPLICATE("10"), client, "UPDATE t SET v = 10 WHERE id = 2");
    run(client, "BEGIN"); /* where it is found before the commit */
    assert_answer(DUPLICATE("10"), client, "INSERT INTO t VALUES (4, 10)");
}

SQL_TEST("8", 0, keys_that_a_statement_frees_may_be_taken_by_it) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE)");
    run(client, "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3)");
    assert_answer("UPDATE 3\n", client, "UPDATE t SET v = v + 1");
    assert_answer("UPDATE 3\n", client, "UPDATE t SET v = 6 - v, id = id + 1");
    assert_answer("id|v\n4|2\n3|3\n2|4\nSELECT 3\n", client, "SELECT * FROM t ORDER BY v");
}

SQL_TEST("8", 0, a_row_in_the_way_of_an_insert_stays_unless_where_lets_it_go) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, owner text, v int)");
    run(client, "INSERT INTO t VALUES (1, 'ann', 1), (2, 'bob', 2)");
    assert_answer("INSERT 0 1\n", client,
                  "INSERT INTO t VALUES (1, 'bob', 9), (2, 'bob', 9) ON CONFLICT (id) "
                  "DO UPDATE SET v = excluded.v WHERE t.owner = excluded.owner");
    assert_answer("v\n1\n9\nSELECT 2\n", client, "SELECT v FROM t ORDER BY id");
}

SQL_TEST("8", 0, an_index_over_rows_that_agree_cannot_be_unique) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, b text)");
    run(client, "INSERT INTO t VALUES (1, 'x'), (2, 'X'), (3, 'y')");
    assert_answer("ERROR:  23505: could not create unique index \"t_lower_idx\"\n"
                  "DETAIL:  Key (lower(b))=(x) is duplicated.\n",
                  client, "CREATE UNIQUE INDEX ON t (lower(b))");
    assert_answer("CREATE INDEX\n", client, "CREATE UNIQUE INDEX ON t (lower(b)) WHERE id <> 2");
    assert_fails("23505", client, "INSERT INTO t VALUES (4, 'Y')");
    assert_answer("UPDATE 1\n", client, "UPDATE t SET b = 'Y' WHERE id = 2");
}

SQL_TEST("8", 0, an_update_takes_a_row_out_of_an_index_whose_condition_it_no_longer_meets) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int, open bool)");
    run(client, "CREATE INDEX ON t (v) WHERE open; INSERT INTO t VALUES (1, 5, true)");
    assert_answer("UPDATE 1\n", client, "UPDATE t SET open = false");
    assert_answer("id\nSELECT 0\n", client, "SELECT id FROM t WHERE v = 5 AND open");
}

SQL_TEST("8", 0, a_row_whose_condition_is_null_is_not_in_the_index) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int, open bool)");
    run(client, "CREATE UNIQUE INDEX ON t (v) WHERE open");
    assert_answer("INSERT 0 2\n", client, "INSERT INTO t VALUES (1, 5, NULL), (2, 5, true)");
    assert_answer("id\n2\nSELECT 1\n", client, "SELECT id FROM t WHERE v = 5 AND open");
}

SQL_TEST("8", 0, a_build_that_cannot_end_leaves_nothing_behind) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, b text)");
    run(client, "INSERT INTO t VALUES (1, 'x'), (2, repeat('long', 5000))");
    assert_fails("54000", client, "CREATE INDEX i ON t (b)");
    assert_answer("CREATE INDEX\n", client, "CREATE INDEX i ON t (b) WHERE id = 1");
    assert_fails("54000", client, "UPDATE t SET id = 3 - id");
    run(client, "DROP TABLE t");
    fill_thousands(client);
    run(client, "SET statement_timeout = '3ms'");
    assert_fails("57014", client, "CREATE INDEX i ON t (v)");
    run(client, "SET statement_timeout = 0");
    assert_fails("42704", client, "DROP INDEX i");
}

/* ---- the same answers ------------------------------------------------------------------------ */

static const char *pick(struct prng *prng, const char *const *list, size_t count) {
    return list[prng_below(prng, count)];
}
#define PICK(prng, list) pick((prng), (list), ARRAY_LEN(list))

/* For a table called %s. */
static void random_write(struct prng *prng, char *out, size_t size) {
    static const char *const updates[] = {"a = a + 1", "b = b || 'x'",  "b = NULL",    "c = c / 2",
                                          "a = NULL",  "id = id + 100", "c = a, a = 3"};
    int n = (int)prng_below(prng, 12);
    switch (prng_below(prng, 4)) {
    case 0:
    case 1:
        snprintf(
            out, size,
            "INSERT INTO %%s SELECT %d, %d, chr(%d), %d.5 ON CONFLICT (id) DO UPDATE SET a = 7",
            (int)prng_below(prng, 200), n, 'a' + n % 5, n);
        break;
    case 2:
        snprintf(out, size, "UPDATE %%s SET %s WHERE a = %d AND id < 900", PICK(prng, updates), n);
        break;
    default:
        snprintf(out, size, "DELETE FROM %%s WHERE a = %d AND c > 4", n);
        break;
    }
}

static void random_query(struct prng *prng, char *out, size_t size) {
    static const char *const lists[] = {"*", "id", "a, b", "c, a, id", "upper(b), c"};
    static const char *const conditions[] = {
        "a = 3",
        "a > 5",
        "a IN (1, 4, 4, 9)",
        "b = 'a'",
        "b >= 'b'",
        "c < 5.5",
        "c >= 2.50",
        "upper(b) = 'B'",
        "a > 2",
        "b < 'd'",
        "b IS NULL",
        "a BETWEEN 2 AND 6",
        "c = 4.5 OR c = 6.5",
        "id > 50",
        "a <> 3",
    };
    static const char *const orders[] = {"a, id",      "a DESC, id DESC",  "b, a DESC, id",
                                         "c DESC, id", "c, id DESC",       "b DESC, a, id DESC",
                                         "id",         "b NULLS FIRST, id"};
    snprintf(out, size, "SELECT %s FROM %%s WHERE %s AND %s ORDER BY %s%s", PICK(prng, lists),
             PICK(prng, conditions), PICK(prng, conditions), PICK(prng, orders),
             prng_below(prng, 2) ? " LIMIT 5" : "");
}

/* Few rows on one side, so that the others are looked up. */
static void random_join(struct prng *prng, char *out, size_t size) {
    static const char *const joins[] = {"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"};
    static const char *const keys[] = {"x.a = y.a",
                                       "x.a = y.id",
                                       "x.b = y.b AND x.a = y.a",
                                       "x.c = y.c",
                                       "x.id = y.id AND y.a > 3",
                                       "x.b = y.b"};
    snprintf(out, size,
             "SELECT * FROM %%1$s x %s %%1$s y ON %s WHERE x.id IN (%d, %d, %d) %s"
             "ORDER BY x.id, y.id",
             PICK(prng, joins), PICK(prng, keys), (int)prng_below(prng, 200),
             (int)prng_below(prng, 200), (int)prng_below(prng, 200),
             prng_below(prng, 2) ? "" : "OR x.id IS NULL ");
}

/* Errors name the constraint: of these only the SQLSTATE counts. */
static const char *answer(struct client *client, const char *statement, const char *table) {
    static char answers[2][16384];
    static int next;
    char text[512];
    char *out = answers[next++ % 2];
    snprintf(text, sizeof text, statement, table);
    snprintf(out, sizeof answers[0], "%s", run(client, text));
    if (strncmp(out, "ERROR:", 6) == 0) out[strlen("ERROR:  23505")] = '\0';
    return out;
}

static void assert_same(struct client *client, const char *statement) {
    assert_string_equal(answer(client, statement, "plain"), answer(client, statement, "indexed"));
}

SQL_TEST("8", 0, indexes_change_no_answer) {
    struct prng prng;
    char text[512];
    prng_seed(&prng, 31);
    run(client, "CREATE TABLE plain (id int PRIMARY KEY, a int, b text, c numeric)");
    run(client,
        "CREATE TABLE indexed (id int PRIMARY KEY, a int, b text, c numeric, UNIQUE (a, id))");
    run(client, "CREATE INDEX ON indexed (b, a DESC)");
    run(client, "CREATE INDEX ON indexed (c DESC) INCLUDE (a)");
    run(client, "CREATE INDEX ON indexed (upper(b)) WHERE a > 2");
    for (int i = 0; i < 400; i++) {
        random_write(&prng, text, sizeof text);
        assert_same(client, text);
        random_query(&prng, text, sizeof text);
        assert_same(client, text);
        random_join(&prng, text, sizeof text);
        assert_same(client, text);
    }
}

/* ---- statistics ------------------------------------------------------------------------------ */

/* The first line of its plan up to the costs, and how many rows it expects. */
static const char *plan(struct client *client, const char *query) {
    static char out[200];
    char text[200];
    snprintf(text, sizeof text, "EXPLAIN %s", query);
    const char *line = strchr(run(client, text), '\n') + 1;
    const char *rows = strstr(line, "rows=");
    snprintf(out, sizeof out, "%.*s %.*s", (int)(strstr(line, "  (") - line), line,
             (int)(strchr(rows, ' ') - rows), rows);
    return out;
}

SQL_TEST("8", 0, a_table_that_was_analyzed_is_read_by_what_its_rows_are_like) {
    fill_thousands(client);
    run(client, "CREATE TABLE u (id int PRIMARY KEY, v int, w int); CREATE INDEX ON u (v)");
    run(client, "INSERT INTO u SELECT id, CASE WHEN id < 100 THEN v ELSE 1 END, 0 FROM t");
    assert_string_equal("Index Scan using u_v_idx on u rows=5",
                        plan(client, "SELECT * FROM u WHERE v = 1"));
    assert_answer("ANALYZE\n", client, "ANALYZE u");
    assert_non_null(strstr(plan(client, "SELECT * FROM u"), "rows=5000"));
    assert_null(strstr(plan(client, "SELECT * FROM u WHERE v = 1"), "u_v_idx"));
    assert_non_null(strstr(plan(client, "SELECT * FROM u WHERE v = 3"), "using u_v_idx"));
    assert_non_null(strstr(plan(client, "SELECT * FROM u WHERE id < 200"), "using u_pkey"));
    assert_answer("ANALYZE\n", client, "ANALYZE");
    assert_fails("42P01", client, "ANALYZE t, nowhere");
}

SQL_TEST("8", 0, a_join_with_a_small_table_is_not_taken_to_be_small) {
    fill_thousands(client);
    run(client, "CREATE TABLE day AS SELECT generate_series(0, 6) AS v");
    run(client, "ANALYZE");
    assert_non_null(strstr(plan(client, "SELECT * FROM t JOIN day USING (v)"), "rows=5000"));
}

/* ---- two sessions ---------------------------------------------------------------------------- */

static void open_other(struct client *client, struct client *other) {
    client_open(other, client->fixture);
    run(client, "CREATE TABLE t (id int PRIMARY KEY, v int, w int); CREATE INDEX ON t (v)");
    run(client, "INSERT INTO t SELECT x, x, x FROM (VALUES (1), (2), (3), (4)) r (x)");
}

SQL_TEST("8", 3, a_row_that_would_have_been_found_by_an_index_is_a_conflict) {
    struct client other;
    open_other(client, &other);
    run(client, "BEGIN");
    assert_answer("id\nSELECT 0\n", client, "SELECT id FROM t WHERE v = 7");
    run(&other, "INSERT INTO t VALUES (7, 7, 7)");
    run(client, "INSERT INTO t VALUES (8, 8, 8)");
    assert_fails("40001", client, "COMMIT");
    client_close(&other);
}

SQL_TEST("8", 3, write_skew_through_an_index_is_a_conflict) {
    struct client other;
    open_other(client, &other);
    run(client, "BEGIN");
    run(&other, "BEGIN");
    assert_answer("count\n2\nSELECT 1\n", client, "SELECT count(*) FROM t WHERE v IN (1, 2)");
    assert_answer("count\n2\nSELECT 1\n", &other, "SELECT count(*) FROM t WHERE v IN (1, 2)");
    run(client, "UPDATE t SET v = 9 WHERE id = 1");
    run(&other, "UPDATE t SET v = 9 WHERE id = 2");
    assert_answer("COMMIT\n", client, "COMMIT");
    assert_fails("40001", &other, "COMMIT");
    client_close(&other);
}

SQL_TEST("8", 0, an_update_of_other_columns_leaves_the_entries_alone) {
    struct client other;
    open_other(client, &other);
    run(client, "BEGIN");
    assert_answer("id\n3\nSELECT 1\n", client,
                  "SELECT id FROM t WHERE v = 3"); /* the entry alone */
    run(&other, "UPDATE t SET w = 0 WHERE id = 3");
    run(client, "INSERT INTO t VALUES (8, 8, 8)");
    assert_answer("COMMIT\n", client, "COMMIT");
    client_close(&other);
}

static void update_by_entry(void *arg) {
    assert_answer("UPDATE 0\n", arg, "UPDATE t SET w = 9 WHERE v = 1");
}

SQL_TEST("8", 0, read_committed_updates_no_row_that_an_index_has_lost_meanwhile) {
    struct client other;
    open_other(client, &other);
    run(&other, "SET default_transaction_isolation = 'read committed'");
    run(client, "BEGIN; UPDATE t SET v = 100 WHERE id = 1");
    fixture_spawn(client->fixture, update_by_entry,
                  &other); /* finds the entry, waits for the row */
    assert_status(STATUS_OK, co_sleep(client->fixture->env, 20 * NS_PER_MS));
    assert_answer("COMMIT\n", client, "COMMIT");
    assert_status(STATUS_OK, co_sleep(client->fixture->env, 20 * NS_PER_MS));
    assert_answer("w\n1\nSELECT 1\n", client, "SELECT w FROM t WHERE id = 1");
    client_close(&other);
}

/* ---- built while others write ---------------------------------------------------------------- */

struct writer {
    struct client client;
    struct prng prng;
    const char *const *statements; /* with a place for one number */
    bool stop, stopped;
    unsigned done, refused;
};

static void write_on(void *arg) {
    struct writer *writer = arg;
    while (!writer->stop) {
        char text[200];
        const char *statement = writer->statements[prng_below(&writer->prng, 3)];
        snprintf(text, sizeof text, statement, (int)prng_below(&writer->prng, 6000));
        const char *answer = run(&writer->client, text);
        writer->done++;
        writer->refused += strncmp(answer, "ERROR:  23505", 13) == 0;
        if (strncmp(answer, "ERROR", 5) == 0 && strncmp(answer, "ERROR:  23505", 13) != 0)
            fail_msg("%s: %s", text, answer);
        assert_status(STATUS_OK, co_yield());
    }
    writer->stopped = true;
}

/* Runs `statement` while others write; its answer. */
static const char *run_beside_writers(struct client *client, const char *const *statements,
                                      const char *statement, unsigned *refused) {
    struct writer writers[3] = {0};
    static char answer[512];
    for (size_t i = 0; i < ARRAY_LEN(writers); i++) {
        writers[i].statements = statements;
        prng_seed(&writers[i].prng, i + 1);
        client_open(&writers[i].client, client->fixture);
        fixture_spawn(client->fixture, write_on, &writers[i]);
    }
    snprintf(answer, sizeof answer, "%s", run(client, statement));
    *refused = 0;
    for (size_t i = 0; i < ARRAY_LEN(writers); i++) {
        assert_true(writers[i].done > 3); /* it was not kept waiting */
        writers[i].stop = true;
        while (!writers[i].stopped)
            assert_status(STATUS_OK, co_sleep(client->fixture->env, NS_PER_MS));
        *refused += writers[i].refused;
        client_close(&writers[i].client);
    }
    return answer;
}

/* New rows lie behind those that the build has come by. */
static const char *const changes[] = {"INSERT INTO t VALUES (-%d, 3) ON CONFLICT DO NOTHING",
                                      "UPDATE t SET v = v + 1 WHERE id = %d",
                                      "DELETE FROM t WHERE id = %d"};

SQL_TEST("8", 0, an_index_that_is_built_while_others_write_has_all_rows) {
    unsigned refused;
    char expected[1024];
    fill_thousands(client);
    assert_string_equal("CREATE INDEX\n",
                        run_beside_writers(client, changes, "CREATE INDEX ON t (v)", &refused));
    assert_non_null(
        strstr(run(client, "EXPLAIN SELECT v, id FROM t WHERE v IN (3, 4)"), "t_v_idx"));
    for (int v = 0; v < 12; v++) {
        char text[200];
        snprintf(text, sizeof text, "SELECT count(*), sum(id) FROM t WHERE v + 0 = %d", v);
        snprintf(expected, sizeof expected, "%s", run(client, text));
        snprintf(text, sizeof text, "SELECT count(*), sum(id) FROM t WHERE v = %d", v);
        assert_answer(expected, client, text);
    }
}

static const char *const hot_spots[] = {"UPDATE p SET n = %d WHERE id > 0",
                                        "UPDATE t SET v = %d * 0 WHERE id = 77",
                                        "INSERT INTO t VALUES (nextval('ids'), %d * 0)"};

SQL_TEST("8", 0, neither_hot_rows_nor_appended_ones_starve_a_job) {
    unsigned refused;
    fill_thousands(client);
    run(client, "CREATE TABLE p (id int PRIMARY KEY, n int); CREATE SEQUENCE ids START 5000;"
                "INSERT INTO p SELECT generate_series(0, 6)");
    assert_string_equal(
        "ALTER TABLE\n",
        run_beside_writers(client, hot_spots,
                           "ALTER TABLE t ADD w int GENERATED ALWAYS AS (v) STORED REFERENCES p",
                           &refused));
    assert_answer("id\nSELECT 0\n", client, "SELECT id FROM t WHERE w IS DISTINCT FROM v");
}

static const char *const agreements[] = {"UPDATE t SET v = %d WHERE id = 4999",
                                         "UPDATE t SET v = %d WHERE id = 4998",
                                         "UPDATE t SET v = %d WHERE id = 4997"};

SQL_TEST("8", 0, rows_that_come_to_agree_late_take_a_unique_index_back) {
    unsigned refused;
    fill_thousands(client);
    run(client, "UPDATE t SET v = id");
    const char *answer =
        run_beside_writers(client, agreements, "CREATE UNIQUE INDEX u ON t (v)", &refused);
    bool built = strcmp(answer, "CREATE INDEX\n") == 0;
    if (built) {
        assert_true(refused > 0);
    } else {
        assert_non_null(strstr(answer, "23505: could not create unique index \"u\""));
        assert_fails("42704", client, "DROP INDEX u");
        assert_answer("UPDATE 2\n", client, "UPDATE t SET v = 1 WHERE id IN (1, 2)");
    }
}

SQL_TEST("8", 0, an_index_is_made_on_the_table_that_has_the_name_now) {
    run(client, "CREATE SCHEMA s; CREATE TABLE s.t (a int)");
    run(client, "SELECT FROM s.t");
    run(client, "DROP SCHEMA s CASCADE");
    run(client, "CREATE SCHEMA s; CREATE TABLE s.t (a int)");
    assert_answer("CREATE INDEX\n", client, "CREATE INDEX ON s.t (a)");
}
