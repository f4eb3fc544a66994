/* test_sql_limits.c - what ends a statement: its client, its time, its memory. */
#include <stdio.h>
#include <sys/resource.h>

#include "co.h"
#include "harness.h"
#include "mem.h"
#include "session_fixture.h"

/* `piece` may have a %d for its number. Valid until the next call. */
static const char *repeated(const char *head, const char *piece, int count, const char *tail) {
    static char text[1 << 20];
    int len = snprintf(text, sizeof(text), "%s", head);
    const char *mark = strstr(piece, "%d");
    for (int i = 0; i < count; i++) {
        size_t room = sizeof(text) - (size_t)len;
        len += mark
                   ? snprintf(text + len, room, "%.*s%d%s", (int)(mark - piece), piece, i, mark + 2)
                   : snprintf(text + len, room, "%s", piece);
        assert_true((size_t)len < sizeof(text));
    }
    snprintf(text + len, sizeof(text) - (size_t)len, "%s", tail);
    return text;
}

/* ---- cancel ---------------------------------------------------------------------------------- */

static void cancel_soon(void *arg) {
    struct client *client = arg;
    for (int i = 0; i < 50; i++)
        assert_status(STATUS_OK, co_yield());
    sql_session_cancel(client->session);
}

SQL_TEST("7", 0, a_running_statement_can_be_cancelled) {
    struct buf script = BUF_INIT;
    run(client, "CREATE TABLE t (id int PRIMARY KEY)");
    buf_append_string(&script, "INSERT INTO t VALUES (0)");
    for (int i = 1; i < 1000; i++)
        buf_printf(&script, ", (%d)", i);
    buf_append_byte(&script, 0);
    assert_answer("INSERT 0 1000\n", client, (const char *)script.data);
    buf_deinit(&script);
    sql_session_cancel(client->session); /* none is running: nothing happens */
    fixture_spawn(client->fixture, cancel_soon, client);
    assert_answer("count\nERROR:  57014: canceling statement due to user request\n", client,
                  "SELECT count(*) FROM t a, t b, t c WHERE a.id + b.id < c.id");
    assert_answer("count\n1000\nSELECT 1\n", client, "SELECT count(*) FROM t");
}

SQL_TEST("7", 0, a_statement_ends_when_its_time_is_up) {
    run(client,
        "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1),(2),(3),(4),(5),(6)");
    run(client, "SET statement_timeout = 30");
    assert_answer_has("ERROR:  57014: canceling statement due to statement timeout\n", client,
                      "SELECT count(*) FROM t a, t b, t c, t d, t e, t f, t g, t h, t i, t j, t k");
    assert_int_equal('I', sql_session_transaction_status(client->session));
}

/* Another client, whose short statements are served while a long one runs; then it has that
 * cancelled. */
struct bystander {
    struct client client;
    struct sql_session *busy;
    bool stop, stopped;
};

static void serve_bystander(void *arg) {
    enum { STATEMENTS = 10 };
    struct bystander *bystander = arg;
    for (int i = 0; i < STATEMENTS && !bystander->stop; i++) {
        assert_answer("?column?\n1\nSELECT 1\n", &bystander->client, "SELECT 1");
        assert_status(STATUS_OK, co_yield());
    }
    sql_session_cancel(bystander->busy);
    bystander->stopped = true;
}

static void assert_gives_way(struct client *client, const char *script) {
    struct bystander bystander = {.busy = client->session};
    client_open(&bystander.client, client->fixture);
    fixture_spawn(client->fixture, serve_bystander, &bystander);
    const char *answer = run(client, script);
    const char *error = strstr(answer, "ERROR:  57014: canceling statement due to user request\n");
    if (error == NULL) fail_msg("%s: %.200s", script, answer);
    bystander.stop = true;
    while (!bystander.stopped)
        assert_status(STATUS_OK, co_yield());
    client_close(&bystander.client);
}

SQL_TEST("7", 0, a_long_function_lets_others_run_and_can_be_cancelled) {
    static const char *const scripts[] = {
        "SELECT repeat('a', 1000000) LIKE '%' || repeat('a', 500000) || '_b%'",
        "SELECT repeat('a', 1000000) ILIKE '%' || repeat('A', 500000) || '_b%'",
        "SELECT repeat('9', 65000)::numeric * repeat('9', 65000)::numeric",
        "SELECT repeat('9', 130000)::numeric / repeat('7', 60000)::numeric",
        "SELECT repeat('9', 130000)::numeric % repeat('7', 60000)::numeric",
        "SELECT regexp_replace(repeat('a', 300) || repeat('b', 200000), 'a(?=a*b*$)', '', 'g')",
        "SELECT sqrt(repeat('9', 130000)::numeric)",
        "SELECT 9.9 ^ 131000",
        "SELECT btrim(repeat('a', 100000), repeat('b', 100000) || 'a')",
        "SELECT translate(repeat('a', 100000), repeat('b', 100000), '')",
        "SELECT replace(repeat('a', 30000000), 'a', 'b')",
        "SELECT max(repeat('a', 30000000)) FROM (VALUES (1), (2), (3), (4), (5), (6)) v (x)",
    };
    for (size_t i = 0; i < ARRAY_LEN(scripts); i++)
        assert_gives_way(client, scripts[i]);
}

SQL_TEST("7", 0, a_long_function_ends_when_the_time_is_up) {
    run(client, "SET statement_timeout = 30");
    assert_answer("ERROR:  57014: canceling statement due to statement timeout\n", client,
                  "SELECT repeat('a', 1000000) LIKE '%' || repeat('a', 500000) || '_b%'");
    assert_fails("57014", client,
                 "SELECT repeat('9', 130000)::numeric / repeat('7', 60000)::numeric");
}

SQL_TEST("7", 0, a_cancelled_statement_leaves_the_next_one_alone) {
    struct sql_error error = {0};
    struct sql_portal *portal;
    bool suspended;
    char tag[SQL_TAG_MAX];
    struct sql_prepared *next = prepare(client, "next", "SELECT 1");
    assert_answer_has("ERROR:  57014", client,
                      "SET LOCAL statement_timeout = 30; "
                      "SELECT repeat('9', 130000)::numeric / repeat('7', 60000)::numeric");
    assert_status(STATUS_OK, sql_session_bind(client->session, "", next, NULL, &portal, &error));
    assert_status(STATUS_OK, sql_portal_execute(portal, 0, true, &suspended, tag, &error));
    assert_string_equal("SELECT 1", tag);
}

/* ---- memory ---------------------------------------------------------------------------------- */

static struct budget *node_memory(struct client *client) {
    return sql_server_memory(sql_solo_server(client->fixture->solo));
}

static uint64_t memory_used(struct client *client) { return node_memory(client)->used_bytes; }

/* The session's answer to `script` is 53200, and names the budget and what to do. */
static void assert_spent(struct client *client, const char *budget, const char *advice,
                         const char *script) {
    const char *answer = run(client, script);
    char detail[64];
    snprintf(detail, sizeof detail, "DETAIL:  The %s needs more", budget);
    if (strstr(answer, "ERROR:  53200: out of memory") == NULL || strstr(answer, detail) == NULL ||
        strstr(answer, advice) == NULL) {
        fail_msg("%s: %.300s", script, answer);
    }
}

SQL_TEST("8", 0, a_statement_over_its_memory_is_refused_and_gives_it_back) {
    static const char *const scripts[] = {
        "SELECT length(repeat('x', 2000000))",
        "SELECT a.id, b.id, count(*) OVER () FROM t a, t b",
        "WITH x AS MATERIALIZED (SELECT a.id, b.v FROM t a, t b) SELECT count(*) FROM x",
        "SELECT array_agg(b.id) FROM t a, t b",
        "SELECT string_agg('0123456789', '') FROM t a, t b",
        "SELECT length(s) FROM large WHERE id = 1",
        "UPDATE large SET id = 2",
    };
    fill_thousands(client);
    run(client, "CREATE TABLE large (id int PRIMARY KEY, s text)");
    run(client, "INSERT INTO large VALUES (1, repeat('x', 2000000))");
    assert_int_equal(0, memory_used(client));
    run(client, "SET statement_memory = '1MB'");
    for (size_t i = 0; i < ARRAY_LEN(scripts); i++) {
        assert_spent(client, "statement", "raise statement_memory", scripts[i]);
        assert_int_equal(0, memory_used(client));
    }
    assert_answer("SET\nlength\n2000000\nSELECT 1\n", client,
                  "SET statement_memory = '16 MB'; SELECT length(repeat('x', 2000000))");
    assert_fails("22023", client, "SET statement_memory = 'much'");
}

SQL_TEST("8", 0, names_of_prepared_statements_and_portals_count) {
    enum { NAME_BYTES = 1 << 20 };
    struct sql_error error = {0};
    struct sql_portal *portal;
    char *name = mem_zalloc(NAME_BYTES + 1);
    memset(name, 'n', NAME_BYTES);
    struct sql_prepared *prepared = prepare(client, name, "SELECT 1");
    assert_in_range(memory_used(client), NAME_BYTES, 2 * NAME_BYTES);
    assert_status(STATUS_OK,
                  sql_session_bind(client->session, name, prepared, NULL, &portal, &error));
    assert_in_range(memory_used(client), 2 * NAME_BYTES, 3 * NAME_BYTES);
    sql_session_close_portal(client->session, name);
    sql_session_close_prepared(client->session, name);
    assert_int_equal(0, memory_used(client));
    mem_free(name);
}

SQL_TEST("8", 0, a_session_has_no_more_prepared_statements_than_can_be_looked_through) {
    char name[16];
    for (int i = 0; i < SQL_PREPARED_MAX; i++) {
        snprintf(name, sizeof name, "p%d", i);
        assert_non_null(prepare(client, name, ""));
    }
    assert_null(prepare(client, "more", ""));
    sql_session_close_prepared(client->session, name);
    assert_non_null(prepare(client, "more", ""));
    assert_non_null(prepare(client, "", "")); /* the unnamed one has its place */
}

SQL_TEST("8", 0, closing_a_prepared_statement_leaves_all_others_as_they_were) {
    static const char *const names[] = {"a", "b", "c", "d", "e"};
    static const size_t closed_in_turn[] = {1, 4, 0, 2, 3};
    struct sql_prepared *open[ARRAY_LEN(names)];
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        assert_non_null(open[i] = prepare(client, names[i], "SELECT 1"));
    for (size_t turn = 0; turn < ARRAY_LEN(names); turn++) {
        sql_session_close_prepared(client->session, names[closed_in_turn[turn]]);
        open[closed_in_turn[turn]] = NULL;
        for (size_t i = 0; i < ARRAY_LEN(names); i++)
            assert_ptr_equal(open[i], sql_session_prepared(client->session, names[i]));
    }
}

SQL_TEST("8", 0, prepared_statements_count_until_they_are_closed) {
    struct sql_error error = {0};
    struct sql_prepared *prepared;
    enum status status = STATUS_OK;
    unsigned count = 0;
    sql_session_memory(client->session)->limit_bytes = 1 << 20;
    while (status == STATUS_OK) {
        char name[16];
        snprintf(name, sizeof name, "p%u", count++);
        status = sql_session_prepare(client->session, name, SLICE_LITERAL("SELECT 1, 'x'"), NULL, 0,
                                     &prepared, &error);
    }
    assert_string_equal("53200", error.sqlstate);
    assert_non_null(strstr(error.detail, "The session needs more"));
    assert_non_null(strstr(error.hint, "Close prepared statements"));
    assert_in_range(count, 10, 1000);
    for (unsigned i = 0; i < 10; i++) {
        char name[16];
        snprintf(name, sizeof name, "p%u", i);
        sql_session_close_prepared(client->session, name);
    }
    assert_answer("?column?\n1\nSELECT 1\n", client, "SELECT 1");
    run(client, "DISCARD ALL");
    assert_int_equal(0, memory_used(client));
}

SQL_TEST("8", 0, what_a_transaction_has_written_counts_until_its_end) {
    run(client, "CREATE TABLE t (id int PRIMARY KEY, s text); BEGIN");
    run(client, "INSERT INTO t VALUES (1, repeat('x', 100000))");
    assert_in_range(memory_used(client), 100000, 150000);
    run(client, "COMMIT");
    assert_int_equal(0, memory_used(client));
}

SQL_TEST("8", 0, results_that_wait_for_their_client_count_for_the_node) {
    struct client other;
    struct sql_error error = {0};
    struct sql_portal *portal;
    bool suspended;
    char tag[SQL_TAG_MAX];
    fill_thousands(client);
    client_open(&other, client->fixture);
    struct sql_prepared *sorted = prepare(&other, "s", "SELECT id, v FROM t ORDER BY v");
    uint64_t before = memory_used(client);
    run(&other, "BEGIN");
    assert_status(STATUS_OK, sql_session_bind(other.session, "", sorted, NULL, &portal, &error));
    assert_status(STATUS_OK, sql_portal_execute(portal, 1, false, &suspended, tag, &error));
    assert_true(suspended);
    assert_true(memory_used(client) > before + 5000 * 2 * sizeof(int64_t));
    node_memory(client)->limit_bytes = memory_used(client) + 100000;
    assert_spent(client, "node", "other statements have ended", "SELECT id, v FROM t ORDER BY v");
    run(&other, "ROLLBACK");
    assert_non_null(strstr(run(client, "SELECT id, v FROM t ORDER BY v"), "SELECT 5000\n"));
    client_close(&other);
    assert_int_equal(0, memory_used(client));
}

static long peak_megabytes(void) {
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
#ifdef __APPLE__
    return usage.ru_maxrss >> 20;
#else
    return usage.ru_maxrss >> 10;
#endif
}

/* It would take a gigabyte, and is refused long before it has. */
static void assert_refused_early(struct client *client, const char *script) {
    long before = peak_megabytes();
    assert_answer_has("ERROR:  53200", client, script);
    long shadow_factor = harness_sanitized() && !harness_memory_checked() ? 5 : 1; /* TSan */
    assert_in_range(peak_megabytes() - before, 0, 500 * shadow_factor);
}

SQL_TEST("8", 0, an_expression_whose_parts_do_not_fit_is_refused_before_they_get_states) {
    char *head = mem_strdup(repeated("SELECT ", "CASE ", 18, "g"));
    const char *script =
        repeated(head, " WHEN 1 THEN 1 WHEN 2 THEN 2 END", 18, " FROM generate_series(1, 2) g");
    mem_free(head);
    run(client, "SET statement_memory = '128MB'");
    assert_refused_early(client, script);
}

SQL_TEST("8", 0, a_long_value_that_every_row_of_a_batch_has_is_not_copied_for_all_of_them) {
    static const char *const scripts[] = {
        "SELECT count(*) FROM (SELECT DISTINCT * FROM v) s",
        "WITH w AS MATERIALIZED (SELECT * FROM v) SELECT max(x) FROM w",
        "SELECT max(y) FROM (SELECT lag(x) OVER () AS y FROM v) s",
        "SELECT count(*) FROM (TABLE v OFFSET 0) a JOIN (TABLE v OFFSET 0) b USING (x, g)",
        "DECLARE c CURSOR WITH HOLD FOR SELECT * FROM v",
        "SELECT array_agg(x) FROM v",
        "SELECT ARRAY(SELECT x FROM v)",
    };
    run(client,
        "CREATE VIEW v AS SELECT repeat('x', 1000000) x, g FROM generate_series(1, 1000) g");
    run(client, "SET statement_memory = '8MB'");
    for (size_t i = 0; i < ARRAY_LEN(scripts); i++)
        assert_refused_early(client, scripts[i]);
}

SQL_TEST("8", 0, a_replacement_that_repeats_its_match_is_refused_while_it_grows) {
    run(client, "SET statement_memory = '8MB'");
    assert_refused_early(client,
                         "SELECT regexp_replace(repeat('a', 100000), 'a+', repeat('\\&', 10000))");
}

SQL_TEST("8", 0, a_row_that_has_one_long_value_in_many_columns_is_refused) {
    const char *from = " FROM (SELECT repeat('x', 200000) AS x OFFSET 0) s";
    run(client, repeated("CREATE TABLE t (c text", ", c%d text", 50, ")"));
    sql_session_memory(client->session)->limit_bytes = 4 << 20;
    assert_spent(client, "session", "", repeated("SELECT x", ", x", 50, from));
    assert_spent(client, "session", "", repeated("INSERT INTO t SELECT x", ", x", 50, from));
}

SQL_TEST("8", 0, settings_and_what_they_were_before_count) {
    sql_session_memory(client->session)->limit_bytes = 4 << 20;
    assert_spent(client, "session", "",
                 "SELECT count(set_config('application_name', repeat('x', 100000), false) = '') "
                 "FROM generate_series(1, 100) g, LATERAL (SELECT g OFFSET 0) s");
    assert_int_equal(0, memory_used(client));
    assert_answer_has("54000", client, repeated("", "SET my.s%d = 1;", 1001, ""));
}

SQL_TEST("8", 0, an_array_of_numbers_counts_with_the_digits_that_it_would_show) {
    run(client, "SET statement_memory = '1MB'");
    assert_spent(client, "statement", "",
                 "SELECT cardinality(array_agg(1e131071)) FROM generate_series(1, 100)");
}

SQL_TEST("8", 0, an_expression_of_many_parts_is_refused_before_each_has_room_for_a_batch) {
    run(client, "SET statement_memory = '200MB'");
    assert_refused_early(client, repeated("SELECT true", " AND g+g+g+g > 0", 40000,
                                          " FROM generate_series(1, 1024) g"));
}

SQL_TEST("8", 0, keys_that_share_a_long_value_are_refused_while_they_are_made) {
    run(client, "CREATE TABLE t (a text, b int, PRIMARY KEY (a, b)); SET statement_memory = '8MB'");
    assert_refused_early(
        client,
        repeated("SELECT FROM t WHERE a = repeat('x', 500000) AND b IN (-1", ", %d", 1000, ")"));
}

SQL_TEST("8", 0, a_node_takes_no_more_advisory_locks_than_it_can_renew) {
    assert_answer_has("53200: a node can keep at most 1000 advisory locks", client,
                      "SELECT count(pg_try_advisory_lock(g)) FROM generate_series(1, 1001) g");
}

/* ---- depth ----------------------------------------------------------------------------------- */

/* Each text is short and flat; what it stands for is not. */
SQL_TEST("8", 0, queries_that_name_queries_are_refused_where_the_stack_would_end) {
    struct buf script = BUF_INIT;
    buf_append_string(&script, "WITH q0 AS (SELECT 1 AS n)");
    for (int i = 1; i < 2000; i++)
        buf_printf(&script, ", q%d AS (SELECT n FROM q%d)", i, i - 1);
    buf_append_string(&script, " SELECT n FROM q1999");
    buf_append_byte(&script, 0);
    assert_fails("54001", client, (const char *)script.data);
    buf_deinit(&script);
}

SQL_TEST("8", 0, windows_upon_windows_are_refused_where_the_stack_would_end) {
    struct buf script = BUF_INIT;
    buf_append_string(&script, "SELECT count(*) OVER (ORDER BY g)");
    for (int i = 1; i < 1000; i++)
        buf_printf(&script, ", count(*) OVER (ORDER BY g + %d)", i);
    buf_append_string(&script, " FROM generate_series(1, 3) g");
    buf_append_byte(&script, 0);
    assert_fails("54001", client, (const char *)script.data);
    buf_deinit(&script);
}

SQL_TEST("8", 0, views_of_deep_queries_are_refused_where_the_stack_would_end) {
    enum { VIEWS = 12, DEPTH = 50 };
    const char *answer = "";
    run(client, "CREATE VIEW v0 AS SELECT 1 AS n");
    for (int i = 1; i < VIEWS; i++) {
        struct buf script = BUF_INIT;
        buf_printf(&script, "CREATE VIEW v%d AS SELECT ", i);
        for (int j = 0; j < DEPTH; j++)
            buf_append_string(&script, "(SELECT ");
        buf_printf(&script, "(SELECT n FROM v%d)", i - 1);
        for (int j = 0; j < DEPTH; j++)
            buf_append_string(&script, ")");
        buf_append_string(&script, " AS n");
        buf_append_byte(&script, 0);
        answer = run(client, (const char *)script.data);
        buf_deinit(&script);
        if (strstr(answer, "54001") != NULL) return;
    }
    fail_msg("no view was refused: %s", answer);
}

SQL_TEST("8", 0, more_subqueries_than_can_be_joined_are_asked_row_by_row) {
    run(client, "CREATE TABLE t AS SELECT generate_series(1, 101) AS a");
    assert_answer("count\n2\nSELECT 1\n", client,
                  repeated("SELECT count(*) FROM t WHERE true",
                           " AND EXISTS (SELECT FROM t u WHERE u.a = t.a + %d)", 100, ""));
}

SQL_TEST("8", 0, an_operand_that_doubles_at_every_level_is_refused_before_it_is_walked) {
    char *head = mem_strdup(repeated("SELECT ", "CASE ", 40, "g"));
    const char *script =
        repeated(head, " WHEN 1 THEN 1 WHEN 2 THEN 2 END", 40, " FROM generate_series(1, 2) g");
    mem_free(head);
    assert_fails("54001", client, script);
}

SQL_TEST("8", 0, lists_that_take_the_square_of_their_length_are_limited) {
    static const char *const lists[][3] = {
        {"WITH q AS (SELECT)", ", q%d AS (SELECT)", " SELECT"},
        {"SELECT WINDOW w AS ()", ", w%d AS ()", ""},
        {"SELECT FROM t", ", t t%d", ""},
        {"SELECT ARRAY[0", ", sum(a + %d)", "] FROM t"},
        {"SELECT rank() OVER (PARTITION BY a", ", a + %d", ") FROM t"}};
    run(client, "CREATE TABLE t (a int)");
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        assert_answer_has("54001: a statement can have at most 4096", client,
                          repeated(lists[i][0], lists[i][1], 5000, lists[i][2]));
    }
}

SQL_TEST("7", 0, naming_many_constraints_lets_others_run_and_can_be_cancelled) {
    run(client, "CREATE TABLE p (a int PRIMARY KEY)");
    assert_gives_way(client, repeated("CREATE TABLE t (a int", ", CHECK (a > 0)", 1000, ")"));
    assert_gives_way(client, repeated("CREATE TABLE t (a int", " REFERENCES p", 1000, ")"));
}

SQL_TEST("8", 0, the_descriptors_between_the_actions_of_an_alter_table_count) {
    run(client, "CREATE TABLE t (a int)");
    node_memory(client)->limit_bytes = memory_used(client) + (16 << 20);
    assert_fails(
        "53200", client,
        repeated("ALTER TABLE t ADD b int", ", ADD CONSTRAINT c%d CHECK (a > 0)", 300, ""));
}

SQL_TEST("8", 0, results_of_a_range_that_do_not_fit_are_not_called_malformed) {
    run(client,
        "CREATE TABLE t AS SELECT g, repeat('ab', 200) AS s FROM generate_series(1, 3000) g");
    for (int kilobytes = 128; kilobytes < 1024; kilobytes += 64) {
        char script[100];
        snprintf(script, sizeof(script), "SET statement_memory = '%dkB'", kilobytes);
        run(client, script);
        assert_null(strstr(run(client, "SELECT g, s FROM t WHERE s = s || ''"), "XX000"));
    }
}

SQL_TEST("8", 0, memory_may_end_at_any_row_of_the_catalog) {
    const char *script = "SELECT count(proargtypes) FROM pg_proc";
    char *whole = mem_strdup(run(client, script));
    for (uint64_t kilobytes = 1; kilobytes < 400; kilobytes++) {
        node_memory(client)->limit_bytes = memory_used(client) + (kilobytes << 10);
        const char *answer = run(client, script);
        if (!strstr(answer, "53200")) assert_string_equal(whole, answer);
    }
    mem_free(whole);
}

/* With ever more memory the answer is anything but `wrong`, and in the end `tag`. */
static void assert_never(struct client *client, const char *wrong, const char *script,
                         const char *tag) {
    for (uint64_t room_bytes = 256;; room_bytes += 256) {
        assert_true(room_bytes < 4 << 20);
        node_memory(client)->limit_bytes = memory_used(client) + room_bytes;
        const char *answer = run(client, script);
        assert_null(strstr(answer, wrong));
        if (strcmp(answer, tag) == 0) return;
    }
}

SQL_TEST("8", 0, a_view_is_not_blamed_when_memory_ends_while_it_is_checked) {
    run(client, "CREATE TABLE t (a int, b int); CREATE VIEW v AS SELECT a + 1 AS a FROM t");
    assert_never(client, "2BP01", "ALTER TABLE t DROP b", "ALTER TABLE\n");
}

SQL_TEST("8", 0, a_job_is_not_called_damaged_when_memory_ends_while_it_is_read) {
    run(client, "CREATE TABLE t (a int)");
    assert_never(client, "XX001", "CREATE INDEX ON t (a)", "CREATE INDEX\n");
}
