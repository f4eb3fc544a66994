/* rest_service.h - the etcd services over HTTP/1.1: the JSON gateway (/v3/) and plain keys (/kv/).
 *
 * A cross-origin request never reaches the etcd services. Loop only. */
#ifndef CAIRN_REST_SERVICE_H
#define CAIRN_REST_SERVICE_H

#include "grpc_call.h"
#include "http_server.h"

enum {
    REST_TIMEOUT_S = 120, /* for an idle connection, a request, or a stalled response */
    REST_CONNECTIONS_DEFAULT = 1024,
    REST_BUFFERED_BYTES_DEFAULT = 512 * 1024 * 1024
};

struct rest_options {
    struct metrics *metrics;
    const struct grpc_service *service; /* must outlive the server's connections */
    size_t max_connections;             /* 0: the default */
    size_t max_buffered_bytes;          /* 0: the default */
};

void rest_service_add(struct http_server *server, const struct rest_options *options);

#endif
