/* test_pg_conversation.c - where a message ends, and what a client is owed for it. */
#include "pg_server.h"

#include "codec.h"
#include "mem.h"
#include "pg_fixture.h"

/* ---- message_end ----------------------------------------------------------------------------- */

TEST("messages.1", 0, a_length_counts_itself_and_the_body_but_not_the_type) {
    struct buf out = BUF_INIT;
    for (int i = 0; i < 2; i++) {
        size_t start = out.len;
        pg_put_command_complete(&out, "BEGIN");
        uint32_t length = load_u32be(out.data + start + 1);
        if (length != 10)
            fail_msg(
                "message %d in the buffer has a body of 6 bytes and says that its length is %u; "
                "with the length's own 4 bytes it is 10, highest byte first",
                i + 1, length);
    }
    buf_deinit(&out);
}

/* ---- pg_message_decode ----------------------------------------------------------------------- */

enum { LIMIT = 100, QUERY_BYTES = 14 };
static const char query_and_sync[] = "Q\0\0\0\15SELECT 1\0S\0\0\0\4";

static struct pg_message message;
static size_t size_bytes;

/* From a block of exactly that size, so that a read behind its end is seen. */
static void expect_decoded(const char *bytes, size_t len, enum status expected, const char *what) {
    static uint8_t *copy;
    struct error error;
    mem_free(copy);
    copy = mem_dup(bytes, len);
    message = (struct pg_message){0};
    size_bytes = 0;
    enum status status =
        pg_message_decode(slice_of(copy, len), LIMIT, &message, &size_bytes, &error);
    if (status != expected)
        fail_msg("%s (%zu bytes have arrived): the answer is %s, and must be %s", what, len,
                 status_name(status), status_name(expected));
}

static void expect_size(size_t expected, const char *what) {
    if (size_bytes != expected)
        fail_msg("%s takes %zu bytes with its type, but size_bytes says %zu", what, expected,
                 size_bytes);
}

TEST("messages.2", 0, of_two_messages_that_arrive_together_one_is_taken) {
    expect_decoded(query_and_sync, sizeof(query_and_sync) - 1, STATUS_OK, "a Query and a Sync");
    expect_size(QUERY_BYTES, "a Query of length 13");
    assert_int_equal(PG_QUERY, message.type);
    assert_slice_equal(SLICE_LITERAL("SELECT 1\0"), message.body);
    expect_decoded(query_and_sync + QUERY_BYTES, 5, STATUS_OK, "a Sync, which has no body");
    assert_int_equal(0, message.body.len);
}

TEST("messages.2", 0, a_message_that_is_cut_at_any_byte_is_waited_for) {
    for (size_t len = 0; len < QUERY_BYTES; len++) {
        expect_decoded(query_and_sync, len, STATUS_WOULD_BLOCK,
                       "a Query of 14 bytes is incomplete");
        expect_size(len < 5 ? 5 : QUERY_BYTES, len < 5 ? "a header" : "a Query of length 13");
    }
}

TEST("messages.2", 0, a_message_over_the_limit_is_refused_before_its_body_has_come) {
    expect_decoded("Q\0\0\0\144", 5, STATUS_WOULD_BLOCK, "a header announces the limit exactly");
    expect_decoded("Q\0\0\0\145", 5, STATUS_TOO_LARGE, "a header announces more than the limit");
    expect_size(LIMIT + 2, "the message that is to be skipped");
    if (message.type != PG_QUERY) fail_msg("the type of a message that is too large is not told");
}

TEST("messages.2", 0, a_header_that_no_client_can_mean_is_invalid) {
    expect_decoded("Q\0\0\0\3", 5, STATUS_INVALID, "a length of 3 does not even cover itself");
    expect_decoded("Q\377\377\377\377", 5, STATUS_INVALID, "a length is beyond PG_LENGTH_LIMIT");
    expect_decoded("?\0\0\0\4", 5, STATUS_INVALID, "there is no message of type '?'");
}

/* ---- conversations --------------------------------------------------------------------------- */

static struct buf sent;

static void query(const char *text) { pg_send_query(&sent, slice_of_string(text)); }

/* Parse, Bind and Execute: the answers are 1, 2, and rows and a tag. */
static void statement(const char *text) {
    pg_send_parse(&sent, "", slice_of_string(text), NULL, 0);
    pg_send_bind(&sent, "", "", NULL, 0, PG_TEXT);
    pg_send_execute(&sent, "", 0);
}

/* The lines of a transcript side by side; of an error only its SQLSTATE. */
static void summarize(struct slice transcript, struct buf *out) {
    for (size_t start = 0, at = 0; at < transcript.len; at++) {
        if (transcript.data[at] != '\n') continue;
        size_t len = transcript.data[start] == 'E' && at - start > 7 ? 7 : at - start;
        buf_printf(out, "%s%.*s", start > 0 ? ", " : "", (int)len,
                   (const char *)transcript.data + start);
        start = at + 1;
    }
    buf_append_byte(out, 0);
}

/* Sends all at once and says goodbye, so that an answer that is missing is not waited for. */
static void expect_answers_on(struct pg_fixture *fixture, struct pg_peer *peer, const char *story,
                              const char *expected) {
    struct buf answers = BUF_INIT;
    pg_send_terminate(&sent);
    pg_peer_send(peer, &sent);
    pg_fixture_run(fixture, pg_peer_closed, peer);
    summarize(buf_slice(&peer->transcript), &answers);
    if (strcmp(expected, (const char *)answers.data) != 0)
        fail_msg("%s\nthe client got  %s\nand is owed     %s", story, (const char *)answers.data,
                 expected);
    buf_deinit(&answers);
    buf_deinit(&sent);
}

static void expect_answers(const char *story, const char *expected) {
    struct pg_fixture fixture;
    struct pg_peer peer;
    pg_fixture_init(&fixture, 0);
    pg_peer_connect(&fixture, &peer);
    expect_answers_on(&fixture, &peer, story, expected);
    pg_peer_deinit(&peer);
    pg_fixture_deinit(&fixture);
}

TEST("messages.3", 1, a_query_ends_with_one_ready_however_many_statements_it_has) {
    query("SELECT 7 AS a; BEGIN");
    expect_answers("a Query with two statements", "T a:23, D 7, C SELECT 1, C BEGIN, Z T, closed");
}

TEST("messages.3", 1, a_query_that_fails_ends_with_ready_too) {
    query("SELEC");
    query("BEGIN");
    expect_answers("a syntax error, then BEGIN; without Z after the error psql waits for ever",
                   "E 42601, Z I, C BEGIN, Z T, closed");
}

TEST("messages.3", 1, a_query_without_its_zero_byte_fails_the_transaction) {
    query("BEGIN");
    buf_append(&sent, "Q\0\0\0\12COMMIT", 11);
    expect_answers("BEGIN, then a malformed Query, of which the session has to be told",
                   "C BEGIN, Z T, E 08P01, Z E, closed");
}

TEST("messages.4", 0, parse_bind_and_execute_are_answered_without_a_ready) {
    statement("SELECT 7");
    expect_answers("Parse, Bind and Execute, and no Sync", "1, 2, D 7, C SELECT 1, closed");
}

TEST("messages.4", 2, nothing_behind_an_error_is_carried_out) {
    statement("SELEC");
    statement("SELECT 7");
    expect_answers("two statements and no Sync; the first fails, so the rest must be dropped",
                   "E 42601, closed");
}

TEST("messages.5", 2, sync_ends_the_dropping) {
    statement("SELEC");
    pg_send_sync(&sent);
    statement("SELECT 7");
    pg_send_sync(&sent);
    expect_answers("a statement that fails and Sync, then a good one and Sync",
                   "E 42601, Z I, 1, 2, D 7, C SELECT 1, Z I, closed");
}

TEST("messages.5", 0, sync_commits_what_came_before_it) {
    query("CREATE TABLE t (a int PRIMARY KEY)");
    statement("INSERT INTO t VALUES (1)");
    pg_send_close(&sent, 'P', ""); /* so that Execute does not see the Sync coming, and commit */
    pg_send_sync(&sent);
    query("SELECT b FROM t");
    query("SELECT a FROM t");
    expect_answers("an INSERT and Sync, then an error that must not undo the row, then a SELECT",
                   "C CREATE TABLE, Z I, 1, 2, C INSERT 0 1, 3, Z I, E 42703, Z I, T a:23, D 1, "
                   "C SELECT 1, Z I, closed");
}

TEST("messages.5", 2, the_worked_trace_of_the_lesson_holds) {
    query("CREATE TABLE t (a int PRIMARY KEY)");
    statement("INSERT INTO t VALUES (1)");
    statement("INSERT INTO t VALUES (1)");
    statement("INSERT INTO t VALUES (2)");
    pg_send_sync(&sent);
    query("SELECT a FROM t");
    expect_answers("a pipeline that inserts 1, 1 and 2, then a SELECT",
                   "C CREATE TABLE, Z I, 1, 2, C INSERT 0 1, 1, 2, E 23505, Z I, T a:23, "
                   "C SELECT 0, Z I, closed");
}

static bool has_closed_its_portal(void *arg) {
    const struct pg_peer *peer = arg;
    return peer->transcript.len > 0 &&
           memmem(peer->transcript.data, peer->transcript.len, "\n3\n", 3) != NULL;
}

TEST("messages.5", 0, a_commit_that_fails_at_sync_is_reported) {
    struct pg_fixture fixture;
    struct pg_peer peer, rival;
    pg_fixture_init(&fixture, 0);
    pg_peer_connect(&fixture, &peer);
    pg_peer_connect(&fixture, &rival);
    pg_peer_query(&rival, "CREATE TABLE t (a int PRIMARY KEY)", "C CREATE TABLE\nZ I\n");
    statement("INSERT INTO t SELECT count(*) FROM t");
    pg_send_close(&sent, 'P', "");
    buf_append(&sent, "H\0\0\0\4", 5); /* Flush */
    pg_peer_send(&peer, &sent);
    pg_fixture_run(&fixture, has_closed_its_portal, &peer);
    pg_peer_query(&rival, "INSERT INTO t VALUES (7)", "C INSERT 0 1\nZ I\n");
    pg_send_sync(&sent);
    expect_answers_on(&fixture, &peer,
                      "an INSERT whose count another client has changed, then Sync; the commit "
                      "fails, and the client has to be told",
                      "1, 2, C INSERT 0 1, 3, E 40001, Z I, closed");
    pg_peer_deinit(&rival);
    pg_peer_deinit(&peer);
    pg_fixture_deinit(&fixture);
}

TEST("messages.5", 0, a_message_that_is_refused_fails_the_transaction) {
    query("BEGIN");
    buf_append(&sent, "B\0\0\0\4", 5);
    pg_send_sync(&sent);
    expect_answers("BEGIN, a malformed Bind, and Sync; the transaction must not be able to commit",
                   "C BEGIN, Z T, E 08P01, Z E, closed");
}

TEST("messages.5", 0, a_query_replaces_the_statement_without_a_name) {
    pg_send_parse(&sent, "", SLICE_LITERAL("SELECT 7"), NULL, 0);
    pg_send_sync(&sent);
    query("");
    pg_send_bind(&sent, "", "", NULL, 0, PG_TEXT);
    pg_send_sync(&sent);
    expect_answers("Parse without a name, a Query, then Bind, which must not find the statement",
                   "1, Z I, I, Z I, E 26000, Z I, closed");
}

TEST("messages.5", 0, a_query_closes_the_portal_without_a_name) {
    query("BEGIN");
    pg_send_parse(&sent, "s", SLICE_LITERAL("SELECT 7"), NULL, 0);
    pg_send_bind(&sent, "", "s", NULL, 0, PG_TEXT);
    pg_send_sync(&sent);
    query("");
    pg_send_execute(&sent, "", 0);
    pg_send_sync(&sent);
    expect_answers("BEGIN, Bind without a name, a Query, then Execute, which must find no portal",
                   "C BEGIN, Z T, 1, 2, Z T, I, Z T, E 34000, Z E, closed");
}

TEST("messages.5", 0, a_portal_keeps_its_formats_as_long_as_its_transaction) {
    query("BEGIN");
    pg_send_parse(&sent, "", SLICE_LITERAL("SELECT 7"), NULL, 0);
    pg_send_bind(&sent, "p", "", NULL, 0, PG_BINARY);
    pg_send_sync(&sent);
    pg_send_execute(&sent, "p", 0);
    expect_answers("BEGIN, Bind for binary results, Sync, then Execute in the same transaction",
                   "C BEGIN, Z T, 1, 2, Z T, D \\x00000007, C SELECT 1, closed");
}
