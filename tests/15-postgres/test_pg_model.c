/* test_pg_model.c - generated headers, and generated conversations against a model of a session. */
#include "codec.h"
#include "mem.h"
#include "pg_fixture.h"
#include "property.h"

PROPERTY_TEST("messages.1", 0, any_message_gets_its_length_and_leaves_earlier_ones_alone, 200) {
    static const uint8_t zeros[70000];
    struct slice earlier = draw_slice(8, NULL), body = slice_of(zeros, draw_u64(0, sizeof(zeros)));
    struct buf out = BUF_INIT, expected = BUF_INIT;
    buf_append_slice(&expected, earlier);
    put_u8(&expected, 'd');
    put_u32be(&expected, (uint32_t)body.len + 4);
    buf_append_slice(&expected, body);
    buf_append_slice(&out, earlier);
    note("out holds %s, and gets a message 'd' with a body of %zu bytes", quoted(earlier),
         body.len);
    pg_put_copy_data(&out, body);
    assert_slice_equal(buf_slice(&expected), buf_slice(&out));
    buf_deinit(&expected);
    buf_deinit(&out);
}

static uint32_t draw_length(void) {
    if (draw_chance(10)) return PG_LENGTH_LIMIT - 1 + (uint32_t)draw_below(3);
    return (uint32_t)draw_u64(0, draw_chance(30) ? UINT32_MAX : 20);
}

PROPERTY_TEST("messages.2", 0, any_input_is_classified_by_its_header, 3000) {
    static const char known[] = "QSBCdcfDEHFPpX";
    uint8_t bytes[24] = {draw_chance(15) ? (uint8_t)draw_u64(0, UINT8_MAX)
                                         : (uint8_t)known[draw_below(strlen(known))]};
    uint32_t length = draw_length();
    size_t limit = draw_bool() ? draw_u64(4, 20) : draw_u64(4, SIZE_MAX), size_bytes = 0;
    size_t arrived = draw_below(sizeof(bytes) + 1);
    store_u32be(bytes + 1, length);
    struct slice input = slice_of(mem_dup(bytes, arrived), arrived);
    struct pg_message message = {0};
    struct error error = {0};
    note("pg_message_decode(%s, %zu, ...), whose length is %u", quoted(input), limit, length);
    enum status status = pg_message_decode(input, limit, &message, &size_bytes, &error);
    bool is_known = bytes[0] != 0 && strchr(known, bytes[0]) != NULL;
    enum status expected = arrived > length ? STATUS_OK : STATUS_WOULD_BLOCK;
    if (length > limit) expected = STATUS_TOO_LARGE;
    if (!is_known || length < 4 || length > PG_LENGTH_LIMIT) expected = STATUS_INVALID;
    if (arrived < 5 && (arrived == 0 || is_known || status != STATUS_INVALID))
        expected = STATUS_WOULD_BLOCK;
    assert_status(expected, status);
    if (status != STATUS_INVALID) assert_model(0, arrived < 5 ? 5 : (size_t)length + 1, size_bytes);
    if (status == STATUS_OK || status == STATUS_TOO_LARGE) assert_model(0, bytes[0], message.type);
    if (status == STATUS_OK) {
        assert_model(0, length - 4, message.body.len);
        assert_holds(0, length == 4 || message.body.data == input.data + 5,
                     "the body does not point just behind the header");
    }
    if (status == STATUS_INVALID && is_known)
        assert_string_equal("invalid message length", error.message);
    if (status == STATUS_INVALID && !is_known && length >= 4 && length <= PG_LENGTH_LIMIT) {
        char *text = mem_printf("invalid frontend message type %u", bytes[0]);
        assert_string_equal(text, error.message);
        mem_free(text);
    }
    mem_free((void *)input.data);
}

/* ---- conversations --------------------------------------------------------------------------- */

struct conversation {
    struct buf sent, owed;
    struct buf story;             /* a line for each request that is owed a ReadyForQuery */
    char status;                  /* as in ReadyForQuery */
    bool dropping, has_statement; /* the unnamed one */
    unsigned committed, inserted; /* rows */
    const char *portal;           /* the last that was bound and not executed; NULL: none */
    bool portal_exists;
};

/* A failure of one message. `status` is still 'I' in an implicit transaction. */
static void owe_error(struct conversation *c, const char *sqlstate) {
    buf_printf(&c->owed, "E %s, ", sqlstate);
    c->status = c->status == 'I' ? 'I' : 'E';
    c->inserted = c->committed;
    c->portal_exists = false;
    c->dropping = true;
}

static void owe_ready(struct conversation *c) {
    buf_printf(&c->owed, "Z %c, ", c->status);
    c->story.len -= strlen("; ");
    buf_append_byte(&c->story, '\n');
    if (c->status == 'I') c->committed = c->inserted;
    if (c->status == 'I') c->portal_exists = false;
    c->dropping = false;
}

enum query { COUNT, BEGIN, COMMIT, INSERT, SYNTAX_ERROR, MALFORMED };

static void send_query(struct conversation *c, enum query query) {
    static const char *const texts[] = {"SELECT count(*) AS n FROM t", "BEGIN", "COMMIT",
                                        "INSERT INTO t VALUES (0)", "SELEC"};
    if (query == BEGIN && c->status != 'I') query = COMMIT;
    if (query == COMMIT && c->status == 'I') query = BEGIN;
    buf_printf(&c->story, "Query %s; ",
               query == MALFORMED ? "without its zero byte" : texts[query]);
    if (query == MALFORMED)
        buf_append(&c->sent, "Q\0\0\0\5x", 6);
    else
        pg_send_query(&c->sent, slice_of_string(texts[query]));
    if (c->dropping) return;
    c->has_statement = query == MALFORMED && c->has_statement;
    if (c->portal && c->portal[0] == '\0') c->portal_exists = false;
    if (query == COMMIT) {
        buf_printf(&c->owed, "C %s, ", c->status == 'T' ? "COMMIT" : "ROLLBACK");
        c->status = 'I';
    } else if (query >= SYNTAX_ERROR || c->status == 'E') {
        owe_error(c, query == MALFORMED ? "08P01" : query == SYNTAX_ERROR ? "42601" : "25P02");
    } else if (query == COUNT) {
        buf_printf(&c->owed, "T n:20, D %u, C SELECT 1, ", c->inserted);
    } else {
        buf_append_string(&c->owed, query == BEGIN ? "C BEGIN, " : "C INSERT 0 1, ");
        c->inserted += query == INSERT;
        if (query == BEGIN) c->status = 'T';
    }
    owe_ready(c);
}

/* Owes `answers` for some messages, or the error `sqlstate`. True in the first case. */
static bool owe_extended(struct conversation *c, const char *sqlstate, const char *answers) {
    if (c->dropping) return false;
    if (sqlstate)
        owe_error(c, sqlstate);
    else
        buf_append_string(&c->owed, answers);
    return sqlstate == NULL;
}

/* Parse and Bind; for an INSERT also Execute. */
static void send_statement(struct conversation *c, bool inserts, const char *portal) {
    const char *text = inserts ? "INSERT INTO t VALUES (0)" : "SELECT 7";
    buf_printf(&c->story, "Parse %s; Bind portal \"%s\" in binary%s; ", text, portal,
               inserts ? "; Execute" : "");
    pg_send_parse(&c->sent, "", slice_of_string(text), NULL, 0);
    pg_send_bind(&c->sent, portal, "", NULL, 0, PG_BINARY);
    if (inserts) pg_send_execute(&c->sent, portal, 0);
    c->has_statement = true; /* or may have */
    if (!owe_extended(c, c->status == 'E' ? "25P02" : NULL,
                      inserts ? "1, 2, C INSERT 0 1, " : "1, 2, "))
        return;
    c->inserted += inserts;
    c->portal = inserts ? NULL : portal;
    c->portal_exists = true;
}

static void send_extended(struct conversation *c) {
    size_t kind = draw_below(8);
    if (kind == 1) {
        buf_printf(&c->story, "Bind with an empty body; ");
        buf_append(&c->sent, "B\0\0\0\4", 5);
        (void)owe_extended(c, "08P01", NULL);
    } else if (kind == 2 && c->dropping) {
        send_query(c, INSERT);
    } else if (kind == 2 && !c->has_statement && c->status != 'E') {
        buf_printf(&c->story, "Bind of the unnamed statement; ");
        pg_send_bind(&c->sent, "", "", NULL, 0, PG_TEXT);
        (void)owe_extended(c, "26000", NULL);
    } else if (kind >= 3 && c->portal && c->status != 'E' && !c->dropping) {
        buf_printf(&c->story, "Execute portal \"%s\"; Close it; ", c->portal);
        pg_send_execute(&c->sent, c->portal, 0);
        pg_send_close(&c->sent, 'P', c->portal);
        (void)owe_extended(c, c->portal_exists ? NULL : "34000", "D \\x00000007, C SELECT 1, 3, ");
        c->portal = NULL;
    } else if (kind >= 5 && !c->portal) {
        send_statement(c, false, kind == 5 ? "p" : "");
    } else if (!c->portal || !c->portal_exists || c->portal[0] == '\0') {
        send_statement(c, true, "");
    }
}

/* The lines of a transcript side by side; of an error only its SQLSTATE. */
static void summarize(struct slice transcript, struct buf *out) {
    for (size_t start = 0, at = 0; at < transcript.len; at++) {
        if (transcript.data[at] != '\n') continue;
        size_t len = transcript.data[start] == 'E' && at - start > 7 ? 7 : at - start;
        buf_printf(out, "%.*s, ", (int)len, (const char *)transcript.data + start);
        start = at + 1;
    }
}

/* Removes the front of `text`, up to the first `mark` and `extra` bytes more, or else all of it. */
static struct slice take_until(struct slice *text, char mark, size_t extra) {
    const uint8_t *end = text->len > 0 ? memchr(text->data, mark, text->len) : NULL;
    struct slice front = slice_of(text->data, end ? (size_t)(end - text->data) + extra : text->len);
    *text = slice_from(*text, front.len);
    return front;
}

/* Notes the requests up to the first one whose answers are wrong. */
static void compare_answers(struct slice story, struct slice owed, struct slice answers) {
    while (owed.len > 0) {
        struct slice request =
            story.len > 0 ? take_until(&story, '\n', 1) : SLICE_LITERAL("Terminate\n");
        struct slice expected = take_until(&owed, 'Z', strlen("Z I, "));
        struct slice actual = take_until(&answers, 'Z', strlen("Z I, "));
        note("%.*s", (int)request.len - 1, (const char *)request.data);
        assert_holds(0, slice_equal(expected, actual),
                     "for the last of these, the client got %.*s\nand is owed %.*s",
                     (int)actual.len - 2, (const char *)actual.data, (int)expected.len - 2,
                     (const char *)expected.data);
    }
}

static void check_answers(struct conversation *c) {
    struct pg_fixture fixture;
    struct pg_peer peer;
    struct buf answers = BUF_INIT;
    pg_fixture_init(&fixture, 0);
    pg_peer_connect(&fixture, &peer);
    pg_peer_query(&peer, "CREATE TABLE t (a int)", "C CREATE TABLE\nZ I\n");
    pg_send_terminate(&c->sent);
    buf_append_string(&c->owed, "closed, ");
    pg_peer_send(&peer, &c->sent);
    pg_fixture_run(&fixture, pg_peer_closed, &peer);
    summarize(buf_slice(&peer.transcript), &answers);
    compare_answers(buf_slice(&c->story), buf_slice(&c->owed), buf_slice(&answers));
    buf_deinit(&answers);
    pg_peer_deinit(&peer);
    pg_fixture_deinit(&fixture);
}

PROPERTY_TEST("messages.5", 1, any_queries_and_pipelines_get_exactly_the_answers_that_are_owed,
              35) {
    static const enum query queries[] = {COUNT,        BEGIN,     BEGIN, INSERT,
                                         SYNTAX_ERROR, MALFORMED, COUNT};
    struct conversation c = {.status = 'I'};
    for (size_t i = 0; draw_more(i, 24); i++) {
        if (!draw_bool()) {
            send_query(&c, c.status == 'E' && draw_bool() ? COMMIT : draw_from(queries));
            continue;
        }
        for (size_t k = 0; draw_more(k, 3); k++)
            send_extended(&c);
        buf_append_string(&c.story, "Sync; ");
        pg_send_sync(&c.sent);
        owe_ready(&c);
    }
    check_answers(&c);
    buf_deinit(&c.sent);
    buf_deinit(&c.owed);
    buf_deinit(&c.story);
}
