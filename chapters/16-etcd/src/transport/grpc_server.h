/* grpc_server.h - serves a grpc_service over cleartext HTTP/2.
 *
 * nghttp2 works on memory buffers and all I/O goes through env, so the server also runs in the
 * simulator. Loop only.
 *
 * Invariants
 *  1. A call that exceeds a limit or its deadline fails alone; its connection stays usable.
 *  2. While a client does not read a call's responses, the call is not writable, receives no
 *     requests and grants no flow-control credit. Other calls proceed.
 *  3. When all calls together buffer more than max_buffered_bytes, a connection whose client has
 *     stopped reading is closed, or else the one that buffers the most.
 *  4. A connection that is silent for one keep-alive period gets a PING, and is closed if it stays
 *     silent for another. */
#ifndef CAIRN_GRPC_SERVER_H
#define CAIRN_GRPC_SERVER_H

#include "grpc_call.h"
#include "metrics.h"
#include "port.h"

struct grpc_server;

enum {
    GRPC_MAX_REQUEST_BYTES = 2 * 1024 * 1024, /* of one message */
    GRPC_MAX_METADATA_BYTES = 16 * 1024,      /* all headers of a call */
    GRPC_MAX_STREAMS = 4096,                  /* of a connection; clients queue further calls */
    GRPC_WRITABLE_BYTES = 256 * 1024, /* unsent responses at which a call stops being writable */
    GRPC_KEEP_ALIVE_S = 60,
    GRPC_CONNECTIONS_DEFAULT = 16384,
    GRPC_BUFFERED_BYTES_DEFAULT = 512 * 1024 * 1024
};

struct grpc_server_options {
    struct env *env;
    struct metrics *metrics;
    const struct grpc_service *service; /* must outlive the server */
    size_t max_connections;             /* further ones get GOAWAY; 0: the default */
    size_t max_buffered_bytes;          /* 0: the default */
};

struct grpc_server *grpc_server_new(const struct grpc_server_options *options);
/* Tells all clients to start new calls elsewhere (GOAWAY). Calls in progress continue, and `done`
 * runs once they have ended, or after a second. Only the first call has an effect. */
void grpc_server_drain(struct grpc_server *server, void (*done)(void *arg), void *arg);
/* Cancels all calls and closes all connections. NULL is fine. */
void grpc_server_free(struct grpc_server *server);
/* Returns the protocol to pass to port_add. Its `arg` is the server. */
struct port_protocol grpc_server_protocol(struct grpc_server *server);
/* Takes over a connection as that protocol does, but fails all its calls with PERMISSION_DENIED and
 * the static text `reason`. Clients show the status of a call, but not why a connection closed. */
void grpc_server_refuse(struct grpc_server *server, struct stream *socket, const char *reason);

#endif
