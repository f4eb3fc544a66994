/* otlp.h - the messages of OTLP/HTTP, OpenTelemetry's export protocol, as bytes. No I/O. */
#ifndef CAIRN_OTLP_H
#define CAIRN_OTLP_H

#include "trace.h"

enum { OTLP_URL_MAX = 100, OTLP_RETRY_AFTER_MAX_S = 3600 };

struct otlp_endpoint {
    char host[OTLP_URL_MAX];
    uint16_t port;
    char path[OTLP_URL_MAX + sizeof "/v1/traces"];
};

/* Takes http://HOST[:PORT][/PATH], and appends /v1/traces unless the path ends with it. INVALID for
 * anything else; the message does not quote the URL, which may hold a password. */
enum status otlp_endpoint_parse(const char *url, struct otlp_endpoint *out,
                                struct error *error) MUST_CHECK;

struct otlp_batch {
    const struct trace_span *first; /* linked by `next` */
    size_t count;
    uint64_t node_id;
    uint64_t wall_offset_ns; /* added to the spans' times, modulo 2^64 */
};

/* Appends a POST request with a protobuf body. */
void otlp_request_write(const struct otlp_endpoint *endpoint, const struct otlp_batch *batch,
                        struct buf *out);
/* Whether the protocol allows repeating a request that got this HTTP status. */
bool otlp_is_retryable(unsigned http_status);
/* The pause that the value of a Retry-After header asks for, in seconds or as an HTTP date. At most
 * OTLP_RETRY_AFTER_MAX_S; 0 if it is malformed. */
uint64_t otlp_retry_after_ns(const char *value, uint64_t wall_ns);
/* How many of `sent` spans the body of a successful response rejects; 0 if it is malformed. */
size_t otlp_rejected_spans(struct slice body, size_t sent);

#endif
