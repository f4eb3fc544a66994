/* grpc_server_internal.h - what connections (grpc_server.c) and their streams (grpc_stream.c)
 * share.
 *
 * nghttp2 is not reentrant, and a service may respond at any time. So both only record what has
 * happened and wake the connection. Its task then advances the streams and writes the output. */
#ifndef CAIRN_GRPC_SERVER_INTERNAL_H
#define CAIRN_GRPC_SERVER_INTERNAL_H

#include "grpc_http2.h"
#include "grpc_server.h"
#include "places.h"
#include "run_queue.h"

struct grpc_server {
    struct grpc_server_options options;
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *session_options;
    struct places connections;
    size_t buffered_bytes; /* of the connections that have not failed */
    bool draining;
    struct env_timer drained;
    struct counter *calls_total, *failures_total, *open_connections;
};

struct grpc_connection {
    struct grpc_server *server;
    struct stream *socket;
    const char *refusal; /* why every call fails; NULL: calls are served */
    nghttp2_session *session;
    struct place place;
    struct places waiting, ready; /* every stream is in one of them */
    struct run_item task;
    struct env_timer keep_alive;
    unsigned silent_periods;
    size_t buffered_bytes;
    size_t unsent_bytes;  /* the part of buffered_bytes that is responses */
    uint64_t progress_ns; /* when responses were last sent, or began to wait */
    bool failed;          /* the task will close it */
};

/* grpc_server.c */
void grpc_connection_wake(struct grpc_connection *connection);
/* Records that a stream's buffers have changed in size. May fail any connection. */
void grpc_connection_account(struct grpc_connection *connection, size_t old_bytes,
                             size_t new_bytes);

/* grpc_stream.c */
void grpc_streams_set_callbacks(nghttp2_session_callbacks *callbacks);
/* Reports the pending events of all ready streams to the service. */
void grpc_streams_advance(struct grpc_connection *connection);
void grpc_streams_free(struct grpc_connection *connection);

#endif
