/* local_call.h - a transport for tests: calls a service directly and records its responses. */
#ifndef CAIRN_LOCAL_CALL_H
#define CAIRN_LOCAL_CALL_H

#include <stdio.h>

#include "grpc_call.h"
#include "harness.h"
#include "mem.h"
#include "rpc.h"

struct local_call {
    struct grpc_call call;
    struct arena arena;
    void **responses; /* unpacked */
    size_t response_count, taken_count;
    bool stalled, requires_leader; /* set by the test */
    bool finished;
    enum grpc_code code;
    char text[ERROR_MESSAGE_MAX];
};

static inline void local_call_on_send(struct grpc_call *base, struct slice message) {
    struct local_call *call = (struct local_call *)base;
    void *response = rpc_unpack(base->method->response, message, &call->arena);
    assert_false(call->finished);
    assert_non_null(response);
    ARENA_GROW(&call->arena, call->responses, call->response_count);
    call->responses[call->response_count++] = response;
}

static inline void local_call_on_finish(struct grpc_call *base, enum grpc_code code,
                                        const char *text) {
    struct local_call *call = (struct local_call *)base;
    assert_false(call->finished);
    call->finished = true;
    call->code = code;
    snprintf(call->text, sizeof call->text, "%s", text);
}

static inline bool local_call_writable(const struct grpc_call *base) {
    return !((const struct local_call *)base)->stalled;
}

static inline const char *local_call_metadata(const struct grpc_call *base, const char *name) {
    const struct local_call *call = (const struct local_call *)base;
    return call->requires_leader && strcmp(name, "hasleader") == 0 ? "true" : NULL;
}

/* method: "KV/Put". */
static inline struct local_call *local_call_open(const struct grpc_service *service,
                                                 const char *method) {
    static const struct grpc_call_ops ops = {.send = local_call_on_send,
                                             .finish = local_call_on_finish,
                                             .writable = local_call_writable,
                                             .metadata = local_call_metadata};
    struct local_call *call = MEM_NEW(struct local_call);
    arena_init(&call->arena, 0);
    struct slice path = slice_of_string(arena_printf(&call->arena, "/etcdserverpb.%s", method));
    call->call = (struct grpc_call){.ops = &ops,
                                    .service = service,
                                    .method = grpc_service_find(service, path),
                                    .deadline_ns = REQUEST_NO_DEADLINE};
    assert_non_null(call->call.method);
    grpc_call_open(&call->call);
    return call;
}

/* NULL stands for an empty message. */
static inline void local_call_send(struct local_call *call, const void *message) {
    struct buf packed = BUF_INIT;
    if (message != NULL) rpc_pack(&packed, message);
    if (!call->finished) grpc_call_deliver(&call->call, buf_slice(&packed));
    buf_deinit(&packed);
}

/* The next response, or NULL. Valid until the call is freed. */
static inline void *local_call_take(struct local_call *call) {
    return call->taken_count < call->response_count ? call->responses[call->taken_count++] : NULL;
}

static inline void local_call_stall(struct local_call *call, bool stalled) {
    call->stalled = stalled;
    if (!stalled && !call->finished) grpc_call_resume(&call->call);
}

/* For sim_run_until. */
static inline bool local_call_finished(void *call) { return ((struct local_call *)call)->finished; }

static inline void local_call_free(struct local_call *call) {
    if (call == NULL) return;
    if (!call->finished) grpc_call_cancel(&call->call);
    arena_deinit(&call->arena);
    mem_free(call);
}

#endif
