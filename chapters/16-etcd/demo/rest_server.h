/* rest_server.h - the REST interface of release 0.4, for nodes that were written against it.
 *
 * New code uses rest_service.h. The database does not link these wrappers. Loop only. */
#ifndef CAIRN_REST_SERVER_H
#define CAIRN_REST_SERVER_H

#include "rest_service.h"

struct rest_server;

struct rest_server_options {
    struct env *env;
    struct metrics *metrics;
    const struct grpc_service *service; /* must outlive the server */
    size_t max_connections;             /* 0: the default */
    size_t max_buffered_bytes;          /* 0: the default */
    /* The http_server_protocol of the server that answers all other paths. That server must outlive
     * this one. Zero-filled: status 404. */
    struct port_protocol fallback;
};

struct rest_server *rest_server_new(const struct rest_server_options *options);
/* Cancels all calls and closes all connections, also those of an HTTP server that it is joined to
 * by `fallback` or http_server_delegate. NULL is fine. */
void rest_server_free(struct rest_server *server);
/* Returns the protocol to pass to port_add. It recognizes only the REST paths. */
struct port_protocol rest_server_protocol(struct rest_server *server);
/* Lets `http` answer the REST paths too. `protocol` is a rest_server_protocol, whose server must be
 * freed before `http`. */
void http_server_delegate(struct http_server *http, const struct port_protocol *protocol);

#endif
