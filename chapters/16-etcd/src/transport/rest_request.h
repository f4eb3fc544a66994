/* rest_request.h - decides which HTTP requests the REST routes accept. Pure. */
#ifndef CAIRN_REST_REQUEST_H
#define CAIRN_REST_REQUEST_H

#include "http_request.h"

enum {
    REST_MAX_HEAD_BYTES = 64 * 1024,         /* holds the longest key, percent-encoded */
    REST_MAX_REQUEST_BYTES = 3 * 1024 * 1024 /* as sent; holds the largest value in base64 */
};

/* Whether the path belongs to the REST routes: /v3/, /v3beta/, /kv/ or /version. */
bool rest_has_path(struct slice path);
/* Whether the body has a content coding, such as gzip. */
bool rest_request_is_encoded(const struct http_request *request);

/* Reads If-Match or If-None-Match of a write: a revision in double quotes, or * (revision 0).
 * NOT_FOUND: the header is absent. INVALID: it has any other form, such as a list, or is
 * repeated. */
enum status rest_request_precondition(const struct http_request *request, const char *name,
                                      int64_t *revision) MUST_CHECK;
/* The status of a read of a key with that revision (RFC 9110, 13.2.2): 412 if If-Match does not
 * list it, 304 if If-None-Match does, otherwise 200. Each header counts with up to 16 lines. */
unsigned rest_request_read_status(const struct http_request *request, int64_t revision);
/* Whether a browser may have sent the request for a page that this node did not serve. */
bool rest_request_is_cross_origin(const struct http_request *request);

/* Parses a positive time to live: up to nine digits and s, m, h, d or no unit, which is seconds. */
bool ttl_parse(struct slice text, int64_t *seconds) MUST_CHECK;

#endif
