/* rest_server.h - the etcd services over HTTP/1.1: the JSON gateway (/v3/) and plain keys (/kv/).
 *
 * Invariants
 *  1. A connection handles one request at a time, and the next only when it has room to respond.
 *  2. A cross-origin request never reaches the service.
 *  3. A connection is closed if it takes REST_TIMEOUT_S to send its next request. A response that
 *     is being streamed has no time limit.
 *  4. When unread responses exceed max_buffered_bytes, the connection with the most is closed.
 *
 * Loop only. */
#ifndef CAIRN_REST_SERVER_H
#define CAIRN_REST_SERVER_H

#include "grpc_call.h"
#include "metrics.h"
#include "port.h"

struct rest_server;

enum {
    REST_TIMEOUT_S = 120,
    REST_CONNECTIONS_DEFAULT = 1024,
    REST_BUFFERED_BYTES_DEFAULT = 512 * 1024 * 1024
};

struct rest_server_options {
    struct env *env;
    struct metrics *metrics;
    const struct grpc_service *service; /* must outlive the server */
    /* At the limit, the connection that has been idle longest is closed; if none is idle, the new
     * one gets status 503. 0: the default. */
    size_t max_connections;
    size_t max_buffered_bytes; /* 0: the default */
    /* Takes over a connection whose next request is for another path. Zero-filled: status 404. */
    struct port_protocol fallback;
};

struct rest_server *rest_server_new(const struct rest_server_options *options);
/* Cancels all calls and closes all connections. NULL is fine. */
void rest_server_free(struct rest_server *server);
/* The row for port_add. It recognizes only this server's paths. */
struct port_protocol rest_server_protocol(struct rest_server *server);

#endif
