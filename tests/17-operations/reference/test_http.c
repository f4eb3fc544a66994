/* test_http.c - requests and answers of HTTP/1.1, as bytes (http.h). */
#include <stdio.h>

#include "harness.h"
#include "http.h"
#include "mem.h"

static enum status read_text(const char *text, struct http_request *out, size_t *size) {
    struct error error;
    return http_request_read(slice_of_string(text), out, size, &error);
}

/* A request that is right. */
static struct http_request read_whole(const char *text) {
    struct http_request request;
    struct error error;
    size_t size;
    assert_ok(http_request_read(slice_of_string(text), &request, &size, &error), &error);
    assert_int_equal(strlen(text), size);
    return request;
}

static void assert_refused(unsigned code, const char *text) {
    struct http_request request;
    size_t size;
    enum status status = read_text(text, &request, &size);
    if (status == STATUS_OK || status == STATUS_WOULD_BLOCK || http_refusal(status) != code)
        fail_msg("expected a refusal by %u, saw %s of\n%s", code, status_name(status), text);
}

TEST("1", 0, a_request_says_what_is_wanted_of_which_page) {
    struct http_request get = read_whole("GET /health?full=1 HTTP/1.1\r\nHost: a\r\n\r\n");
    assert_int_equal(HTTP_GET, get.method);
    assert_slice_equal(SLICE_LITERAL("/health"), get.path);
    assert_true(get.keep_alive);
    assert_false(get.has_body);
    assert_int_equal(HTTP_HEAD, read_whole("HEAD / HTTP/1.1\r\nHost: a\r\n\r\n").method);
    assert_int_equal(HTTP_OTHER, read_whole("get / HTTP/1.1\r\nHost: a\r\n\r\n").method);
}

TEST("1", 0, what_a_proxy_is_asked_for_names_the_same_page) {
    assert_slice_equal(SLICE_LITERAL("/health"),
                       read_whole("GET http://a:1/health HTTP/1.1\r\nHost: a:1\r\n\r\n").path);
    assert_slice_equal(SLICE_LITERAL("/"),
                       read_whole("GET HTTP://a:1 HTTP/1.1\r\nHost: a:1\r\n\r\n").path);
}

TEST("1", 0, a_request_typed_by_hand_is_understood) {
    struct http_request request = read_whole("\n\r\nGET /health HTTP/1.0\n\n");
    assert_slice_equal(SLICE_LITERAL("/health"), request.path);
    assert_false(request.keep_alive);
}

TEST("1", 0, the_connection_ends_when_the_client_says_so) {
    static const char *const ends[] = {"Connection: close", "connection: x, CLOSE ,y"};
    for (size_t i = 0; i < ARRAY_LEN(ends); i++) {
        char text[128];
        snprintf(text, sizeof(text), "GET / HTTP/1.1\r\nHost: a\r\n%s\r\n\r\n", ends[i]);
        assert_false(read_whole(text).keep_alive);
    }
    assert_true(read_whole("GET / HTTP/1.1\r\nHost: a\r\nConnection: closed\r\n\r\n").keep_alive);
}

TEST("1", 0, a_body_is_announced) {
    assert_true(read_whole("PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n").has_body);
    assert_true(
        read_whole("PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n").has_body);
    assert_false(read_whole("GET / HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n").has_body);
}

TEST("1", 1, half_a_request_is_awaited_however_it_begins) {
    static const char text[] = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    struct http_request request;
    struct error error;
    size_t size;
    for (size_t len = 0; len < strlen(text); len++)
        assert_status(STATUS_WOULD_BLOCK,
                      http_request_read(slice_of(text, len), &request, &size, &error));
    assert_status(STATUS_WOULD_BLOCK, read_text("nonsense\r\n", &request, &size));
}

TEST("1", 2, the_next_request_is_left_alone) {
    static const char first[] = "GET /a HTTP/1.1\r\nHost: a\r\n\r\n";
    char both[128];
    struct http_request request;
    size_t size;
    snprintf(both, sizeof(both), "%sGET /b HTTP/1.1\r\nHost: a\r\n\r\n", first);
    assert_status(STATUS_OK, read_text(both, &request, &size));
    assert_int_equal(strlen(first), size);
    assert_status(STATUS_OK, read_text(both + size, &request, &size));
    assert_slice_equal(SLICE_LITERAL("/b"), request.path);
}

TEST("1", 0, what_two_servers_could_read_in_two_ways_is_refused) {
    static const char *const wrong[] = {
        "GET /\r\n\r\n",                                       /* HTTP/0.9 */
        "GET / HTTP/1.1 \r\nHost: a\r\n\r\n",                  /* more than three words */
        "GET  / HTTP/1.1\r\nHost: a\r\n\r\n",                  /* two blanks */
        "GET / HTTP/1.1\r\n\r\n",                              /* no host */
        "GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n",        /* two */
        "GET / HTTP/1.1\r\nHost : a\r\n\r\n",                  /* a blank before the colon */
        "GET / HTTP/1.1\r\nHost: a\r\n folded: b\r\n\r\n",     /* a line that goes on */
        "GET / HTTP/1.1\r\nHost: a\r\nalone\r\n\r\n",          /* no colon */
        "GET / HTTP/1.1\r\nHost: a\rContent-Length: 5\r\n\r\n" /* half an end of a line */
    };
    for (size_t i = 0; i < ARRAY_LEN(wrong); i++)
        assert_refused(400, wrong[i]);
    assert_refused(505, "GET / HTTP/2.0\r\nHost: a\r\n\r\n");
}

TEST("1", 0, a_head_without_end_is_refused) {
    struct buf text = BUF_INIT;
    buf_append_string(&text, "GET / HTTP/1.1\r\nHost: a\r\n");
    while (text.len < HTTP_HEAD_MAX)
        buf_append_string(&text, "x: y\r\n");
    struct http_request request;
    struct error error;
    size_t size;
    assert_status(STATUS_TOO_LARGE, http_request_read(buf_slice(&text), &request, &size, &error));
    assert_int_equal(431, http_refusal(STATUS_TOO_LARGE));
    buf_deinit(&text);
}

TEST("1", 0, a_stream_is_http_from_its_first_word_on) {
    bool certain;
    assert_true(http_recognize(SLICE_LITERAL("GET /"), &certain));
    assert_true(certain);
    assert_true(http_recognize(SLICE_LITERAL("OPTI"), &certain));
    assert_false(certain);
    assert_false(http_recognize(SLICE_LITERAL("GETS"), &certain));
    assert_false(http_recognize(SLICE_LITERAL("PRI * HTTP/2.0"), &certain)); /* HTTP/2 */
}

TEST("1", 0, an_answer_says_how_long_its_body_is) {
    struct http_answer answer = {.code = 200,
                                 .type = "text/plain",
                                 .wall_ns = UINT64_C(784111777) * 1000000000,
                                 .body = SLICE_LITERAL("well\n")};
    struct buf out = BUF_INIT;
    http_answer_write(&answer, false, true, &out);
    assert_slice_equal(SLICE_LITERAL("HTTP/1.1 200 OK\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n"
                                     "Content-Type: text/plain\r\nContent-Length: 5\r\n\r\nwell\n"),
                       buf_slice(&out));
    buf_clear(&out);
    answer.code = 405;
    answer.allow = "GET, HEAD";
    http_answer_write(&answer, true, false, &out);
    assert_slice_equal(SLICE_LITERAL("HTTP/1.1 405 Method Not Allowed\r\n"
                                     "Date: Sun, 06 Nov 1994 08:49:37 GMT\r\n"
                                     "Content-Type: text/plain\r\nContent-Length: 5\r\n"
                                     "Allow: GET, HEAD\r\nConnection: close\r\n\r\n"),
                       buf_slice(&out));
    buf_deinit(&out);
}
