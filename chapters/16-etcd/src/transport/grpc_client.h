/* grpc_client.h - the client's side of one gRPC connection, without I/O.
 *
 * The owner moves bytes between the client and a socket: grpc_channel.h does it on env, libcairn on
 * a plain socket. The client reads no clock. It sends each call's timeout to the server; an owner
 * that must also survive a silent server keeps a timer and cancels the call.
 *
 * Invariants
 *  1. A call that is not cancelled gets exactly one on_end, after its messages.
 *  2. Callbacks run only inside grpc_client_receive, grpc_client_output and grpc_client_free. They
 *     may start, feed and cancel calls, but must not call these three. */
#ifndef CAIRN_GRPC_CLIENT_H
#define CAIRN_GRPC_CLIENT_H

#include "grpc_call.h"

struct grpc_client;
struct grpc_client_call;

enum { GRPC_MAX_RESPONSE_BYTES = 512 * 1024 * 1024 };

struct grpc_result {
    enum grpc_code code;
    bool unprocessed; /* the server refused the stream, so that any call may safely be repeated */
    char text[ERROR_MESSAGE_MAX];
};

struct grpc_call_options {
    const char *path;                           /* "/etcdserverpb.KV/Put" */
    uint64_t timeout_ns;                        /* 0: none */
    const char *metadata_name, *metadata_value; /* optional */
    const char *authorization;                  /* optional */
    void (*on_message)(void *arg, struct slice message);
    void (*on_end)(void *arg, const struct grpc_result *result); /* the call is no longer valid */
    void *arg;
};

/* `authority` is HOST:PORT. `on_output` (may be NULL) is told that there are new bytes to send. */
struct grpc_client *grpc_client_new(const char *authority, void (*on_output)(void *arg), void *arg);
/* Ends the remaining calls with GRPC_UNAVAILABLE. NULL is fine. */
void grpc_client_free(struct grpc_client *client);

/* Processes bytes from the server. False if the connection is over and should be freed. */
bool grpc_client_receive(struct grpc_client *client, struct slice bytes) MUST_CHECK;
/* The next bytes for the server, valid until the next call of this function; empty if none. */
struct slice grpc_client_output(struct grpc_client *client);
/* Sends a PING. The client is responsive once the server has acknowledged all of them. */
void grpc_client_ping(struct grpc_client *client);
bool grpc_client_is_responsive(const struct grpc_client *client);

/* NULL if the connection takes no more calls. The strings of `options` are copied. */
struct grpc_client_call *grpc_client_start(struct grpc_client *client,
                                           const struct grpc_call_options *options);
/* These queue a copy of the message. The caller bounds how much it queues. */
void grpc_client_send(struct grpc_client_call *call, struct slice message);
void grpc_client_send_message(struct grpc_client_call *call, const ProtobufCMessage *message);
/* No more messages follow. A unary call needs this, too. */
void grpc_client_half_close(struct grpc_client_call *call);
/* While a call is paused, the server gets no flow-control credit for it. Messages that the current
 * window allows still arrive. */
void grpc_client_pause(struct grpc_client_call *call, bool paused);
/* No callback follows, and the call is no longer valid. */
void grpc_client_cancel(struct grpc_client_call *call);

#endif
