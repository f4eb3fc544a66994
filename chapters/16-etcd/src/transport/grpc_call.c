/* grpc_call.c - dispatches between a transport and a service. */
#include "grpc_call.h"

#include "mem.h"

const struct grpc_method *grpc_service_find(const struct grpc_service *service, struct slice path) {
    for (size_t i = 0; i < service->method_count; i++)
        if (slice_equal(path, slice_of_string(service->methods[i].path)))
            return &service->methods[i];
    return NULL;
}

void grpc_call_open(struct grpc_call *call) {
    if (call->method->handler->on_open != NULL) call->method->handler->on_open(call);
}

void grpc_call_deliver(struct grpc_call *call, struct slice message) {
    call->method->handler->on_message(call, message);
}

void grpc_call_half_close(struct grpc_call *call) {
    if (call->method->handler->on_half_close != NULL) call->method->handler->on_half_close(call);
}

void grpc_call_resume(struct grpc_call *call) {
    if (call->method->handler->on_writable != NULL) call->method->handler->on_writable(call);
}

void grpc_call_cancel(struct grpc_call *call) {
    if (call->method->handler->on_cancel != NULL) call->method->handler->on_cancel(call);
}

void grpc_call_send(struct grpc_call *call, struct slice message) {
    call->ops->send(call, message);
}

void grpc_call_send_message(struct grpc_call *call, const ProtobufCMessage *message) {
    uint8_t *packed = mem_alloc(protobuf_c_message_get_packed_size(message));
    grpc_call_send(call, slice_of(packed, protobuf_c_message_pack(message, packed)));
    mem_free(packed);
}

void grpc_call_finish(struct grpc_call *call, enum grpc_code code, const char *text) {
    call->ops->finish(call, code, text);
}

bool grpc_call_writable(const struct grpc_call *call) { return call->ops->writable(call); }

bool grpc_call_congested(const struct grpc_call *call) {
    return call->ops->congested != NULL && call->ops->congested(call);
}

size_t grpc_call_unsent_bytes(const struct grpc_call *call) {
    return call->ops->unsent_bytes != NULL ? call->ops->unsent_bytes(call) : 0;
}

const char *grpc_call_metadata(const struct grpc_call *call, const char *name) {
    return call->ops->metadata(call, name);
}
