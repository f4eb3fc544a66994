/* http.h - requests and answers of HTTP/1.1 (RFC 9112), as bytes: a pure codec.
 *
 * As much of it as a node needs that shows pages: GET and HEAD are told apart from all else, and a
 * request's body is never read, so that whoever answers one with a body has to end the connection.
 *
 * Invariants
 *  1. Nothing is said of a request before its head is complete: a half is WOULD_BLOCK, however
 *     wrong it begins.
 *  2. Where one request ends and the next begins does not depend on what its lines say. */
#ifndef CAIRN_HTTP_H
#define CAIRN_HTTP_H

#include "buf.h"
#include "slice.h"
#include "status.h"

enum { HTTP_HEAD_MAX = 8 * 1024 };

enum http_method { HTTP_GET, HTTP_HEAD, HTTP_OTHER };

struct http_request {
    enum http_method method;
    struct slice path; /* borrowed from the input, as it was sent; without "?" and what follows */
    bool has_body;
    bool keep_alive;            /* the client wants to ask more on this connection */
    struct slice authorization; /* the value of that header, borrowed; empty if there is none */
};

/* Whether a stream that begins with these bytes is HTTP/1. Certain once a method and the space
 * behind it are there. */
bool http_recognize(struct slice first, bool *certain);

/* The first request in the input. OK: it took *size bytes. WOULD_BLOCK: its head is not complete.
 * Else the connection has to end, after an answer by http_refusal: INVALID, TOO_LARGE (more than
 * HTTP_HEAD_MAX), UNSUPPORTED (another version). */
enum status http_request_read(struct slice input, struct http_request *out, size_t *size,
                              struct error *error) MUST_CHECK;

struct http_answer {
    unsigned code;     /* 200 */
    const char *type;  /* of the content: "text/plain" */
    const char *allow; /* of a 405: "GET, HEAD"; else NULL */
    uint64_t wall_ns;  /* now, as env_wall_ns has it */
    struct slice body;
    const char *headers; /* more lines, each with its "\r\n"; or NULL */
};

/* 400, 431 or 505, for what http_request_read refused. */
unsigned http_refusal(enum status status);
/* Appends the answer; `head_only`: to a HEAD, which is told how long the body would be. */
void http_answer_write(const struct http_answer *answer, bool head_only, bool keep_alive,
                       struct buf *out);

#endif
