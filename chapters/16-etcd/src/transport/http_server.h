/* http_server.h - the node's HTTP/1.1 server: connections, their limits, and response framing.
 *
 * Services give requests their meaning: the REST routes (rest_service.h) and the monitoring pages
 * (http_pages.h). A connection counts against the limit of the service that its current or last
 * request is for, so the clients of one service cannot keep out those of another.
 *
 * Invariants
 *  1. A connection handles one request at a time, and the next only when it has room to respond.
 *  2. A connection is closed if it is idle for idle_timeout_ns, or takes request_timeout_ns to send
 *     a request or to read more of a response. So is one whose service takes that long, unless the
 *     service has long requests.
 *  3. At a service's connection limit, the connection that has been inactive longest is closed.
 *     A long request is never closed for this; if there are no others, the new one gets status 503.
 *  4. When a service's unread responses exceed max_buffered_bytes, a streaming response whose
 *     client has stopped reading loses its connection, or else the connection with the most.
 *
 * Loop only. */
#ifndef CAIRN_HTTP_SERVER_H
#define CAIRN_HTTP_SERVER_H

#include "http_request.h"
#include "metrics.h"
#include "port.h"

struct http_server;

/* A request and its response. */
struct http_exchange {
    struct env *env;
    struct stream *socket;
    struct http_request request;
    struct env_task task; /* post it to have `serve` called again, or a response noticed */
    bool is_streaming;    /* the head of a chunked response has been sent */
    bool has_responded;
    void *state;       /* the service's; NULL at first */
    size_t held_bytes; /* set by the service: the size of a response that it has not written yet */
};

struct http_service {
    /* Whether requests for this path are the service's. NULL: it is the default service, which gets
     * all others. Without a default service, the first one gets them. */
    bool (*has_path)(struct slice path);
    /* Called with a complete request, and again after each event until it has been answered. */
    void (*serve)(void *arg, struct http_exchange *exchange);
    /* Responds to a request that is not served: with an error of http_request_read, INVALID with
     * error_status 403 for its Host, or BUSY at the connection limit and after
     * http_server_drain. */
    void (*refuse)(struct http_exchange *exchange, const struct error *error);
    /* Frees `state` unless it is NULL, after the response or when the connection closes. */
    void (*release)(void *state);
    void *arg;

    struct http_limits limits;
    size_t max_connections;
    size_t max_buffered_bytes;
    uint64_t request_timeout_ns, idle_timeout_ns;
    bool has_long_requests;                 /* such as watches */
    struct counter *requests, *connections; /* a counter and a gauge */
};

struct http_server *http_server_new(struct env *env);
/* From now on, a request gets status 403 unless its Host is absent or independent of DNS. */
void http_server_refuse_dns_names(struct http_server *server);
/* From now on, the services with long requests refuse new ones. Those that have begun continue. */
void http_server_drain(struct http_server *server);
/* Whether every long request has its response, or the beginning of a streaming one. */
bool http_server_is_drained(const struct http_server *server);
/* Closes all connections. NULL is fine for both. */
void http_server_disconnect(struct http_server *server);
void http_server_free(struct http_server *server);
/* Copied. At most two, before the first connection. */
void http_server_add(struct http_server *server, const struct http_service *service);
/* Calls `serve` again, in later steps, for the unanswered requests that are not long requests. */
void http_server_resume(struct http_server *server);
/* The row for port_add. */
struct port_protocol http_server_protocol(struct http_server *server);

/* Whether a Host header has an IP address or "localhost". Whoever controls any other name can serve
 * a page from it, and then point the name at this node (DNS rebinding). */
bool http_host_is_independent_of_dns(const char *host);
/* "Not Found" for 404. */
const char *http_reason(unsigned status);
/* `headers` are lines that end with CR LF. The body is left out for HEAD. */
void http_respond(struct http_exchange *exchange, unsigned status, const char *headers,
                  struct slice body);
/* Sends part of a response with status 200; the headers are used for the first part. An empty part
 * ends the response. */
void http_respond_part(struct http_exchange *exchange, const char *headers, struct slice part);

#endif
