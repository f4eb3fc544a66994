/* test_gin_phantoms.c - which serializable transactions an inverted index makes conflict. */
#include "env_uv.h"
#include "harness.h"
#include "search_plugin.h"
#include "sql_printer.h"
#include "sql_solo.h"

struct client {
    struct sql_session *session;
    struct sql_printer printer;
};

static struct env *env;
static struct client ada, bob;
static const char *ada_first, *bob_meanwhile, *ada_last;
static char outcome[6];

static void run(struct client *client, const char *script) {
    struct sql_error error = {0};
    if (sql_session_run(client->session, slice_of_string(script), &error) != STATUS_OK)
        fail_msg("%s: %s", script, error.message);
}

static void play(void *arg) {
    struct sql_error error = {0};
    (void)arg;
    run(&ada, "CREATE TABLE docs (id int PRIMARY KEY, words text[]);"
              "CREATE TABLE counts (n bigint);"
              "CREATE INDEX ON docs USING gin (words);"
              "INSERT INTO docs SELECT g, '{stone}' FROM generate_series(1, 200) g;"
              "INSERT INTO docs VALUES (500, '{stone,grey}')");
    run(&ada, "BEGIN ISOLATION LEVEL SERIALIZABLE");
    run(&ada, ada_first);
    run(&bob, bob_meanwhile);
    enum status status = sql_session_run(ada.session, slice_of_string(ada_last), &error);
    memcpy(outcome, status == STATUS_OK ? "00000" : error.sqlstate, sizeof outcome);
    env_stop(env);
}

/* Ada begins with `first`, Bob commits `meanwhile`, and Ada writes. Returns her SQLSTATE. */
static const char *commit_after(const char *first, const char *meanwhile) {
    struct log log;
    struct error error;
    struct sql_solo *solo;
    struct client *clients[] = {&ada, &bob};
    log_init_null(&log);
    env = env_uv_new(&log);
    struct sql_server_options server = {.env = env, .plugins = {&search_plugin}};
    struct engine_options engine = {.dir = harness_tmpdir()};
    assert_ok(sql_solo_open_with(&server, "mem", &engine, &solo, &error), &error);
    for (size_t i = 0; i < 2; i++)
        clients[i]->session = sql_session_new(sql_solo_server(solo), "cairn", "cairn",
                                              &sql_printer_sink, &clients[i]->printer);
    ada_first = first;
    bob_meanwhile = meanwhile;
    ada_last = "INSERT INTO counts VALUES (1); COMMIT";
    assert_status(STATUS_OK, co_spawn(sql_solo_coroutines(solo), play, NULL, NULL));
    env_run(env);
    for (size_t i = 0; i < 2; i++)
        sql_session_free(clients[i]->session);
    env_uv_settle(env);
    sql_solo_close(solo);
    env_uv_free(env);
    return outcome;
}

#define SEARCH(condition) "SELECT count(*) FROM docs WHERE words " condition

TEST("inverted-index", 3, a_search_that_found_nothing_conflicts_with_a_new_matching_row) {
    assert_string_equal(
        "40001", commit_after(SEARCH("@> '{flint}'"), "INSERT INTO docs VALUES (300, '{flint}')"));
}

TEST("inverted-index", 3, a_search_conflicts_with_a_new_row_after_its_last_page) {
    assert_string_equal("40001", commit_after(SEARCH("&& '{stone,grey}'"),
                                              "INSERT INTO docs VALUES (900, '{stone}')"));
}

TEST("inverted-index", 3, an_intersection_conflicts_with_a_skipped_row_that_now_matches) {
    assert_string_equal("40001",
                        commit_after(SEARCH("@> '{stone,grey}'"),
                                     "UPDATE docs SET words = '{stone,grey}' WHERE id = 150"));
}

TEST("inverted-index", 0, a_search_does_not_conflict_with_a_row_of_other_words) {
    assert_string_equal("00000", commit_after(SEARCH("@> '{grey}'"),
                                              "INSERT INTO docs VALUES (300, '{stone,flint}')"));
}

TEST("inverted-index", 1, two_inserts_that_share_a_word_do_not_conflict) {
    assert_string_equal(
        "00000", commit_after(SEARCH("@> '{grey}'") ";"
                                                    "INSERT INTO docs VALUES (301, '{stone,new}')",
                              "INSERT INTO docs VALUES (302, '{stone,new}')"));
}
