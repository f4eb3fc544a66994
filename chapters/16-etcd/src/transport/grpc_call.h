/* grpc_call.h - methods and calls, independent of the transport that carries them.
 *
 * A service publishes a table of methods. A transport (gRPC, the JSON gateway, a test) looks up a
 * method, embeds a grpc_call in its own state and reports events on it. The service responds with
 * grpc_call_send and grpc_call_finish. Messages are packed protobufs without a length prefix,
 * borrowed for the duration of the function. The service validates them.
 *
 * Invariants
 *  1. A call ends exactly once: the service finishes it or the transport cancels it. After that
 *     the service does not touch it, and the transport reports no more events.
 *  2. The service may send and finish at any time, including inside an event of this call or of
 *     another. The transport never reports an event from inside one of its grpc_call_ops.
 *  3. A method without `client_streaming` receives at most one message. The transport fails a call
 *     that brings none or several.
 *  4. Sending always succeeds. To bound memory, the service produces no unsolicited messages while
 *     the call is not writable, and the transport stops delivering requests.
 *
 * Loop only; nothing suspends. */
#ifndef CAIRN_GRPC_CALL_H
#define CAIRN_GRPC_CALL_H

#include <protobuf-c/protobuf-c.h>

#include "request.h"
#include "slice.h"

/* The numbers are fixed by the protocol. */
enum grpc_code {
    GRPC_OK,
    GRPC_CANCELLED,
    GRPC_UNKNOWN,
    GRPC_INVALID_ARGUMENT,
    GRPC_DEADLINE_EXCEEDED,
    GRPC_NOT_FOUND,
    GRPC_ALREADY_EXISTS,
    GRPC_PERMISSION_DENIED,
    GRPC_RESOURCE_EXHAUSTED,
    GRPC_FAILED_PRECONDITION,
    GRPC_ABORTED,
    GRPC_OUT_OF_RANGE,
    GRPC_UNIMPLEMENTED,
    GRPC_INTERNAL,
    GRPC_UNAVAILABLE,
    GRPC_DATA_LOSS,
    GRPC_UNAUTHENTICATED
};

struct grpc_call;

/* The service's side of the events below. Only on_message is required. */
struct grpc_handler {
    void (*on_open)(struct grpc_call *call);
    void (*on_message)(struct grpc_call *call, struct slice message);
    void (*on_half_close)(struct grpc_call *call);
    void (*on_writable)(struct grpc_call *call);
    void (*on_cancel)(struct grpc_call *call);
};

struct grpc_method {
    const char *path; /* "/etcdserverpb.KV/Put" */
    const ProtobufCMessageDescriptor *request, *response;
    const struct grpc_handler *handler;
    int tag; /* distinguishes methods that share a handler */
    bool client_streaming, server_streaming;
};

struct grpc_service {
    const struct grpc_method *methods;
    size_t method_count;
    void *context;
};

/* The transport's side of the service's functions below. */
struct grpc_call_ops {
    void (*send)(struct grpc_call *call, struct slice message);
    void (*finish)(struct grpc_call *call, enum grpc_code code, const char *text);
    bool (*writable)(const struct grpc_call *call);
    const char *(*metadata)(const struct grpc_call *call, const char *name);
    bool (*congested)(const struct grpc_call *call);      /* NULL: never */
    size_t (*unsent_bytes)(const struct grpc_call *call); /* NULL: none */
};

/* The transport zeroes `state` and sets the other fields. */
struct grpc_call {
    const struct grpc_call_ops *ops;
    const struct grpc_service *service;
    const struct grpc_method *method;
    uint64_t deadline_ns; /* env_now_ns clock, or REQUEST_NO_DEADLINE; the transport enforces it */
    void *state;          /* owned by the service */
    const struct stream *socket; /* tells who calls; NULL if the call came over no connection */
};

/* ---- for transports ------------------------------------------------------------------------- */

/* NULL if there is no such method: respond with GRPC_UNIMPLEMENTED. */
const struct grpc_method *grpc_service_find(const struct grpc_service *service, struct slice path);

/* The first event of every call. Like any event, it may finish the call before it returns. */
void grpc_call_open(struct grpc_call *call);
void grpc_call_deliver(struct grpc_call *call, struct slice message);
/* The client will send no more messages. Optional unless the method is client_streaming. */
void grpc_call_half_close(struct grpc_call *call);
/* The call has become writable again. Spurious reports are harmless. */
void grpc_call_resume(struct grpc_call *call);
/* The client is gone, the deadline has passed or the transport is closing. Invokes none of this
 * call's ops; the call may be freed on return. A write in progress may still take effect. */
void grpc_call_cancel(struct grpc_call *call);

/* ---- for services --------------------------------------------------------------------------- */

void grpc_call_send(struct grpc_call *call, struct slice message);
void grpc_call_send_message(struct grpc_call *call, const ProtobufCMessage *message);
/* Ends the call after the messages already sent. `text` is borrowed, and "" for GRPC_OK. */
void grpc_call_finish(struct grpc_call *call, enum grpc_code code, const char *text);
/* False while the client is behind in reading; on_writable follows. */
bool grpc_call_writable(const struct grpc_call *call);
/* Whether the client reads so slowly that more large responses would soon get its connection
 * closed. */
bool grpc_call_congested(const struct grpc_call *call);
/* How much of the call's responses waits in the transport's buffers. */
size_t grpc_call_unsent_bytes(const struct grpc_call *call);
/* The request metadata with this lower-case name, or NULL. Valid until the call ends. */
const char *grpc_call_metadata(const struct grpc_call *call, const char *name);

#endif
