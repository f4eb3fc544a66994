/* http_request.h - reads HTTP/1.1 requests (RFC 9112) with the llhttp library. Pure.
 *
 * A request is refused unless its end and its body are unambiguous. Two irregularities of simple
 * clients are accepted: a line of the head may end with LF alone, and the target may have bytes
 * outside ASCII. */
#ifndef CAIRN_HTTP_REQUEST_H
#define CAIRN_HTTP_REQUEST_H

#include "buf.h"
#include "status.h"

struct http_limits {
    size_t head_bytes;
    /* The whole request, as sent. 0: a body is not read; a request that announces one is complete
     * after its head, and is the last on its connection. */
    size_t request_bytes;
};

struct http_request {
    const char *method;       /* "PUT"; NULL until the head is complete */
    struct slice path, query; /* still percent-encoded */
    struct buf body;
    size_t size_bytes;     /* input read so far */
    unsigned error_status; /* after an error: the status to respond with */
    bool keep_alive;
    bool is_http_1_0;
    struct request_parser *parser;
};

/* Continues to read a request, which starts zero-filled. `input` is everything received since the
 * request's first byte. OK: complete, in size_bytes. WOULD_BLOCK: call again with more. After
 * INVALID, TOO_LARGE or UNSUPPORTED the connection must be closed. */
enum status http_request_read(struct http_request *request, struct slice input,
                              struct http_limits limits, struct error *error) MUST_CHECK;
/* The same, but OK as soon as the request line has been read, so that the caller can choose the
 * limits by the path. After an error, `path` holds as much as was read. */
enum status http_request_read_line(struct http_request *request, struct slice input,
                                   size_t max_bytes, struct error *error) MUST_CHECK;
/* Frees its memory and zero-fills it. */
void http_request_reset(struct http_request *request);

/* The value of the header of that name, in any case, after `skip` others of the same name; or
 * NULL. The head must be complete. */
const char *http_request_header(const struct http_request *request, const char *name, size_t skip);

#endif
