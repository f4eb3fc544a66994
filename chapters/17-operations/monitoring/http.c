/* http.c - reads requests and writes answers (http.h). Must not know streams. */
#include "http.h"

#include <strings.h>
#include <time.h>

#include "mem.h"

/* ---- the first bytes ------------------------------------------------------------------------ */

/* RFC 9110, 9.1, and PATCH. Not PRI, with which HTTP/2 begins. */
static const char *const methods[] = {"GET ",     "HEAD ",    "POST ",  "PUT ",  "DELETE ",
                                      "CONNECT ", "OPTIONS ", "TRACE ", "PATCH "};

bool http_recognize(struct slice first, bool *certain) {
    *certain = false;
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        struct slice method = slice_of_string(methods[i]);
        if (slice_has_prefix(first, method)) return *certain = true;
        if (slice_has_prefix(method, first)) return true;
    }
    return false;
}

/* ---- pieces of text ------------------------------------------------------------------------- */

static bool is_blank(uint8_t byte) { return byte == ' ' || byte == '\t'; }

static struct slice trim(struct slice text) {
    while (text.len > 0 && is_blank(text.data[0]))
        text = slice_from(text, 1);
    while (text.len > 0 && is_blank(text.data[text.len - 1]))
        text.len--;
    return text;
}

/* What stands before the first `end`, or all; the rest begins behind it. */
static struct slice take_until(struct slice *rest, char end) {
    const uint8_t *found = rest->len > 0 ? memchr(rest->data, end, rest->len) : NULL;
    struct slice taken = slice_of(rest->data, found ? (size_t)(found - rest->data) : rest->len);
    *rest = slice_from(*rest, taken.len + (found ? 1 : 0));
    return taken;
}

/* Lines end with CR LF, or with LF alone (RFC 9112, 2.2): people type requests, too. */
static struct slice take_line(struct slice *rest) {
    struct slice line = take_until(rest, '\n');
    if (line.len > 0 && line.data[line.len - 1] == '\r') line.len--;
    return line;
}

/* Names, and the words that matter here, are the same in capitals. */
static bool is_word(struct slice text, const char *word) {
    return text.len == strlen(word) && strncasecmp((const char *)text.data, word, text.len) == 0;
}

/* ---- the head ------------------------------------------------------------------------------- */

/* The bytes up to the empty line, and with it; 0: it is not there. Lines may stand empty before the
 * request begins. */
static size_t find_end(struct slice input) {
    struct slice rest = input;
    bool begun = false;
    while (rest.len > 0 && memchr(rest.data, '\n', rest.len)) {
        bool empty = take_line(&rest).len == 0;
        if (begun && empty) return input.len - rest.len;
        begun = begun || !empty;
    }
    return 0;
}

/* "http://host/path" is what proxies are asked for, and means /path (RFC 9112, 3.2.2). */
static struct slice path_of(struct slice target) {
    static const char scheme[] = "http://";
    size_t len = strlen(scheme);
    if (target.len > len && is_word(slice_of(target.data, len), scheme)) {
        const uint8_t *path = memchr(target.data + len, '/', target.len - len);
        if (!path) return SLICE_LITERAL("/");
        target = slice_from(target, (size_t)(path - target.data));
    }
    return take_until(&target, '?');
}

/* No control characters: a proxy might take one for the end of a line where we do not. */
static bool is_text(struct slice line) {
    for (size_t i = 0; i < line.len; i++)
        if ((line.data[i] < ' ' && line.data[i] != '\t') || line.data[i] == 0x7f) return false;
    return true;
}

static enum http_method method_of(struct slice name) {
    if (slice_equal(name, SLICE_LITERAL("GET"))) return HTTP_GET;
    return slice_equal(name, SLICE_LITERAL("HEAD")) ? HTTP_HEAD : HTTP_OTHER;
}

/* "GET /path HTTP/1.1" */
static enum status read_request_line(struct slice line, struct http_request *out, bool *needs_host,
                                     struct error *error) {
    struct slice method = take_until(&line, ' ');
    struct slice target = take_until(&line, ' ');
    if (method.len == 0 || target.len == 0 || line.len != strlen("HTTP/1.1") ||
        !slice_has_prefix(line, SLICE_LITERAL("HTTP/")) || line.data[6] != '.')
        return error_set(error, STATUS_INVALID, "the first line is no request");
    if (line.data[5] != '1') return error_set(error, STATUS_UNSUPPORTED, "this is HTTP/1.1");
    *needs_host = line.data[7] != '0';
    *out = (struct http_request){
        .method = method_of(method), .path = path_of(target), .keep_alive = *needs_host};
    return STATUS_OK;
}

static void read_connection(struct slice value, struct http_request *out) {
    while (value.len > 0)
        if (is_word(trim(take_until(&value, ',')), "close")) out->keep_alive = false;
}

/* "Name: value". A blank before the colon, or a line that goes on in the next one, has been read in
 * two ways by two servers in a row: refused (RFC 9112, 5.1 and 5.2). */
static enum status read_field(struct slice line, struct http_request *out, unsigned *hosts,
                              struct error *error) {
    struct slice value = line;
    struct slice name = take_until(&value, ':');
    if (name.len == 0 || name.len == line.len || trim(name).len < name.len)
        return error_set(error, STATUS_INVALID, "a header line is not \"name: value\"");
    value = trim(value);
    if (is_word(name, "Host"))
        ++*hosts;
    else if (is_word(name, "Authorization"))
        out->authorization = value;
    else if (is_word(name, "Connection"))
        read_connection(value, out);
    else if (is_word(name, "Transfer-Encoding") ||
             (is_word(name, "Content-Length") && !is_word(value, "0")))
        out->has_body = true;
    return STATUS_OK;
}

static enum status read_head(struct slice head, struct http_request *out, struct error *error) {
    struct slice line = take_line(&head);
    while (line.len == 0)
        line = take_line(&head);
    bool needs_host = false;
    unsigned hosts = 0;
    if (!is_text(line)) return error_set(error, STATUS_INVALID, "a control character");
    TRY(read_request_line(line, out, &needs_host, error));
    while ((line = take_line(&head)).len > 0) {
        if (!is_text(line)) return error_set(error, STATUS_INVALID, "a control character");
        TRY(read_field(line, out, &hosts, error));
    }
    if (hosts > 1 || (needs_host && hosts == 0))
        return error_set(error, STATUS_INVALID, "a request names one host");
    return STATUS_OK;
}

enum status http_request_read(struct slice input, struct http_request *out, size_t *size,
                              struct error *error) {
    bool full = input.len >= HTTP_HEAD_MAX;
    if (full) input.len = HTTP_HEAD_MAX;
    *size = find_end(input);
    if (*size > 0) return read_head(slice_of(input.data, *size), out, error);
    if (!full) return STATUS_WOULD_BLOCK;
    return error_set(error, STATUS_TOO_LARGE, "a request's head has at most %d bytes",
                     HTTP_HEAD_MAX);
}

/* ---- answers -------------------------------------------------------------------------------- */

unsigned http_refusal(enum status status) {
    return status == STATUS_TOO_LARGE ? 431 : status == STATUS_UNSUPPORTED ? 505 : 400;
}

static const char *reason_of(unsigned code) {
    switch (code) {
    case 200:
        return "OK";
    case 400:
        return "Bad Request";
    case 401:
        return "Unauthorized";
    case 403:
        return "Forbidden";
    case 404:
        return "Not Found";
    case 405:
        return "Method Not Allowed";
    case 431:
        return "Request Header Fields Too Large";
    case 503:
        return "Service Unavailable";
    case 505:
        return "HTTP Version Not Supported";
    default:
        return "";
    }
}

void http_answer_write(const struct http_answer *answer, bool head_only, bool keep_alive,
                       struct buf *out) {
    char date[64];
    time_t seconds = (time_t)(answer->wall_ns / 1000000000);
    struct tm utc;
    (void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", gmtime_r(&seconds, &utc));
    buf_printf(out, "HTTP/1.1 %u %s\r\nDate: %s\r\n", answer->code, reason_of(answer->code), date);
    buf_printf(out, "Content-Type: %s\r\nContent-Length: %zu\r\n", answer->type, answer->body.len);
    if (answer->allow) buf_printf(out, "Allow: %s\r\n", answer->allow);
    if (answer->code == 401)
        buf_append_string(out, "WWW-Authenticate: Basic realm=\"Cairn\", charset=\"UTF-8\"\r\n");
    if (answer->headers) buf_append_string(out, answer->headers);
    if (!keep_alive) buf_append_string(out, "Connection: close\r\n");
    buf_append_string(out, "\r\n");
    if (!head_only) buf_append_slice(out, answer->body);
}
