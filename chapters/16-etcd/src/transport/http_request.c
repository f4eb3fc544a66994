/* http_request.c - collects a request from the callbacks of llhttp, and checks its head.
 *
 * Versions of llhttp disagree about line ends and folded lines. So the head is split into lines
 * here, and the library sees only CR LF. It gets the body as it was sent. */
#include "http_request.h"

#include <ctype.h>
#include <llhttp.h>
#include <stdio.h>
#include <strings.h>

#include "codec.h"
#include "mem.h"

enum stage { STAGE_REQUEST_LINE, STAGE_HEADERS, STAGE_BODY, STAGE_COMPLETE };

struct request_parser {
    llhttp_t http;
    enum stage stage;
    struct buf target;
    struct buf headers; /* name, NUL, value, NUL, ... */
    uint64_t announced_bytes;
    bool is_chunked;
};

/* ---- the library's callbacks, which deliver every string in pieces --------------------------- */

static struct request_parser *parser_of(llhttp_t *http) {
    return CONTAINER_OF(http, struct request_parser, http);
}

static int on_target(llhttp_t *http, const char *at, size_t len) {
    buf_append(&parser_of(http)->target, at, len);
    return HPE_OK;
}

/* Trailers, which follow a chunked body, are dropped. */
static int on_header_text(llhttp_t *http, const char *at, size_t len) {
    struct request_parser *parser = parser_of(http);
    if (parser->stage == STAGE_HEADERS) buf_append(&parser->headers, at, len);
    return HPE_OK;
}

static int on_header_text_end(llhttp_t *http) {
    struct buf *headers = &parser_of(http)->headers;
    while (headers->len > 0 && isblank(headers->data[headers->len - 1]))
        headers->len--;
    return on_header_text(http, "", 1);
}

static int on_head(llhttp_t *http) {
    struct request_parser *parser = parser_of(http);
    struct http_request *request = http->data;
    if (parser->stage != STAGE_HEADERS) return -1;
    parser->stage = STAGE_BODY;
    parser->announced_bytes = http->content_length;
    parser->is_chunked = (http->flags & F_CHUNKED) != 0;
    request->method = llhttp_method_name((llhttp_method_t)http->method);
    request->is_http_1_0 = http->http_minor == 0;
    request->keep_alive = !request->is_http_1_0 && llhttp_should_keep_alive(http);
    http->upgrade = 0; /* no other protocol follows, so a body is a body */
    return HPE_OK;
}

static int on_body(llhttp_t *http, const char *at, size_t len) {
    struct http_request *request = http->data;
    buf_append(&request->body, at, len);
    return HPE_OK;
}

/* Stops before the next pipelined request. */
static int on_complete(llhttp_t *http) {
    parser_of(http)->stage = STAGE_COMPLETE;
    return HPE_PAUSED;
}

static struct request_parser *open_parser(struct http_request *request) {
    static const llhttp_settings_t settings = {.on_url = on_target,
                                               .on_header_field = on_header_text,
                                               .on_header_field_complete = on_header_text_end,
                                               .on_header_value = on_header_text,
                                               .on_header_value_complete = on_header_text_end,
                                               .on_headers_complete = on_head,
                                               .on_body = on_body,
                                               .on_message_complete = on_complete};
    if (request->parser == NULL) {
        request->parser = MEM_NEW(struct request_parser);
        llhttp_init(&request->parser->http, HTTP_REQUEST, &settings);
    }
    request->parser->http.data = request;
    return request->parser;
}

/* ---- errors ---------------------------------------------------------------------------------- */

static enum status malformed(struct http_request *request, const char *why, struct error *error) {
    request->error_status = 400;
    return error_set(error, STATUS_INVALID, "malformed HTTP request: %s", why);
}

static enum status unsupported(struct http_request *request, unsigned status, const char *expected,
                               struct error *error) {
    request->error_status = status;
    return error_set(error, STATUS_UNSUPPORTED, "expected %s", expected);
}

static enum status too_large(struct http_request *request, size_t limit, struct error *error) {
    bool in_head = request->parser->stage < STAGE_BODY;
    request->error_status = in_head ? 431 : 413;
    return error_set(error, STATUS_TOO_LARGE, "the request%s exceeds %zu bytes",
                     in_head ? " head" : "", limit);
}

static enum status feed(struct http_request *request, struct slice bytes, struct error *error) {
    llhttp_t *http = &request->parser->http;
    llhttp_errno_t code = llhttp_execute(http, (const char *)bytes.data, bytes.len);
    if (http->http_major > 1) return unsupported(request, 505, "an HTTP/1.1 request", error);
    if (code == HPE_OK || code == HPE_PAUSED) return STATUS_OK;
    return malformed(request, llhttp_get_error_reason(http), error);
}

/* ---- the head -------------------------------------------------------------------------------- */

static size_t length_before(struct slice text, const char *delimiters) {
    size_t len = 0;
    while (len < text.len && strchr(delimiters, text.data[len]) == NULL)
        len++;
    return len;
}

static bool take_prefix(struct slice *text, const char *prefix) {
    size_t len = strlen(prefix);
    if (text->len < len || strncasecmp((const char *)text->data, prefix, len) != 0) return false;
    *text = slice_from(*text, len);
    return true;
}

/* "http://host/path" is what a proxy is asked for, and means "/path" (RFC 9112, 3.2.2). */
static void split_target(struct http_request *request) {
    struct slice target = buf_slice(&request->parser->target);
    bool is_absolute = take_prefix(&target, "http://") || take_prefix(&target, "https://");
    if (is_absolute) target = slice_from(target, length_before(target, "/?"));
    size_t len = length_before(target, "?");
    request->path = is_absolute && len == 0 ? SLICE_LITERAL("/") : slice_of(target.data, len);
    request->query = slice_from(target, len + (len < target.len));
}

/* The library also knows HTTP/0.9, whose request line has no version, and RTSP. */
static bool ends_with_version(struct slice line) {
    size_t len = strlen(" HTTP/1.1");
    return line.len > len &&
           slice_has_prefix(slice_from(line, line.len - len), SLICE_LITERAL(" HTTP/1."));
}

/* `read` is the input up to the line's end. Empty lines before a request are skipped (2.2). */
static enum status end_line(struct http_request *request, struct slice read, struct error *error) {
    struct request_parser *parser = request->parser;
    if (parser->stage == STAGE_REQUEST_LINE && read.len > 0 && read.data[read.len - 1] != '\n') {
        if (!ends_with_version(read)) return malformed(request, "no HTTP version", error);
        parser->stage = STAGE_HEADERS;
    }
    return feed(request, SLICE_LITERAL("\r\n"), error);
}

/* Reads the end of a line, or some of its text. */
static enum status read_piece(struct http_request *request, struct slice input,
                              struct error *error) {
    struct slice read = slice_of(input.data, request->size_bytes);
    struct slice rest = slice_from(input, read.len);
    bool in_target = request->parser->stage == STAGE_REQUEST_LINE;
    if (rest.len == 0 || slice_equal(rest, SLICE_LITERAL("\r"))) return STATUS_WOULD_BLOCK;
    if (take_prefix(&rest, "\r\n") || take_prefix(&rest, "\n")) {
        request->size_bytes = input.len - rest.len;
        return end_line(request, read, error);
    }
    if (read.len > 0 && read.data[read.len - 1] == '\n' && strchr(" \t:", rest.data[0]) != NULL)
        return malformed(request, "a line does not start with a name", error); /* 5.2 */
    if (in_target && rest.data[0] >= 0x80) {
        char encoded[sizeof("%FF")];
        (void)snprintf(encoded, sizeof(encoded), "%%%02X", input.data[request->size_bytes++]);
        return feed(request, slice_of_string(encoded), error);
    }
    size_t len = 0;
    while (len < rest.len && strchr("\r\n", rest.data[len]) == NULL &&
           !(in_target && rest.data[len] >= 0x80))
        len++;
    if (len == 0) return malformed(request, "a line contains CR or NUL", error);
    request->size_bytes += len;
    return feed(request, slice_of(rest.data, len), error);
}

static enum status read_stage(struct http_request *request, struct slice input, size_t limit,
                              struct error *error) {
    enum stage stage = request->parser->stage;
    if (request->size_bytes >= limit) return too_large(request, limit, error);
    if (input.len > limit) input.len = limit;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && request->parser->stage == stage)
        status = read_piece(request, input, error);
    if (status == STATUS_WOULD_BLOCK && input.len == limit) return too_large(request, limit, error);
    return status;
}

/* RFC 9112, 3.2. */
static enum status check_host(struct http_request *request, struct error *error) {
    const char *host = http_request_header(request, "Host", 0);
    if (host == NULL ? !request->is_http_1_0 : http_request_header(request, "Host", 1) != NULL)
        return malformed(request, "expected one Host header", error);
    if (host != NULL && strpbrk(host, " \t/@?#\\") != NULL)
        return malformed(request, "invalid Host header", error);
    return STATUS_OK;
}

/* RFC 9112, 6.1. The library undoes only `chunked`, and would pass other codings on as the body. */
static enum status check_transfer_coding(struct http_request *request, struct error *error) {
    const char *coding = http_request_header(request, "Transfer-Encoding", 0);
    if (coding == NULL) return STATUS_OK;
    if (request->is_http_1_0 || !request->parser->is_chunked ||
        http_request_header(request, "Content-Length", 0) != NULL)
        return malformed(request, "the length of the body is ambiguous", error);
    if (strcasecmp(coding, "chunked") != 0 ||
        http_request_header(request, "Transfer-Encoding", 1) != NULL)
        return unsupported(request, 501, "no transfer coding but chunked", error);
    return STATUS_OK;
}

/* ---- the request ----------------------------------------------------------------------------- */

static enum status read_body(struct http_request *request, struct slice input, size_t limit,
                             struct error *error) {
    struct request_parser *parser = request->parser;
    if (limit == 0) {
        request->keep_alive = false;
        return STATUS_OK;
    }
    if (parser->announced_bytes > limit) return too_large(request, limit, error);
    if (input.len > limit) input.len = limit;
    if (input.len > request->size_bytes) {
        TRY(feed(request, slice_from(input, request->size_bytes), error));
        request->size_bytes = input.len;
    }
    if (parser->stage != STAGE_COMPLETE)
        return input.len == limit ? too_large(request, limit, error) : STATUS_WOULD_BLOCK;
    request->size_bytes = (size_t)(llhttp_get_error_pos(&parser->http) - (const char *)input.data);
    return STATUS_OK;
}

enum status http_request_read_line(struct http_request *request, struct slice input,
                                   size_t max_bytes, struct error *error) {
    if (open_parser(request)->stage != STAGE_REQUEST_LINE) return STATUS_OK;
    enum status status = read_stage(request, input, max_bytes, error);
    if (status != STATUS_WOULD_BLOCK) split_target(request);
    return status;
}

enum status http_request_read(struct http_request *request, struct slice input,
                              struct http_limits limits, struct error *error) {
    TRY(http_request_read_line(request, input, limits.head_bytes, error));
    if (request->parser->stage == STAGE_HEADERS) {
        TRY(read_stage(request, input, limits.head_bytes, error));
        TRY(check_host(request, error));
        TRY(check_transfer_coding(request, error));
    }
    if (request->parser->stage == STAGE_COMPLETE) return STATUS_OK;
    return read_body(request, input, limits.request_bytes, error);
}

void http_request_reset(struct http_request *request) {
    if (request->parser != NULL) {
        buf_deinit(&request->parser->target);
        buf_deinit(&request->parser->headers);
        mem_free(request->parser);
    }
    buf_deinit(&request->body);
    *request = (struct http_request){0};
}

const char *http_request_header(const struct http_request *request, const char *name, size_t skip) {
    struct reader headers = reader_of(buf_slice(&request->parser->headers));
    for (;;) {
        struct slice key = get_cstring(&headers), value = get_cstring(&headers);
        if (!reader_ok(&headers)) return NULL;
        if (strcasecmp((const char *)key.data, name) == 0 && skip-- == 0)
            return (const char *)value.data;
    }
}
