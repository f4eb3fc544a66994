/* etcd_api.c - the table of errors, key intervals and message allocation. */
#include "etcd_api.h"

static const struct {
    enum grpc_code code;
    const char *text;
} errors[] = {
#define ETCD_ERROR_ROW(name, code, text) {GRPC_##code, text},
    ETCD_ERROR_LIST(ETCD_ERROR_ROW)
#undef ETCD_ERROR_ROW
};

enum grpc_code etcd_error_code(enum etcd_error error) { return errors[error].code; }

const char *etcd_error_text(enum etcd_error error) { return errors[error].text; }

bool etcd_interval_contains(struct etcd_interval interval, struct slice key) {
    if (interval.range_end.len == 0) return slice_equal(key, interval.key);
    if (slice_compare(key, interval.key) < 0) return false;
    return slice_equal(interval.range_end, ETCD_UNBOUNDED) ||
           slice_compare(key, interval.range_end) < 0;
}

void *etcd_message_new(struct arena *arena, const ProtobufCMessageDescriptor *descriptor) {
    ProtobufCMessage *message = arena_alloc(arena, descriptor->sizeof_message);
    descriptor->message_init(message);
    return message;
}

Mvccpb__KeyValue *etcd_kv_copy(struct arena *arena, const Mvccpb__KeyValue *kv) {
    Mvccpb__KeyValue *copy = arena_dup(arena, kv, sizeof *kv);
    copy->key = rpc_bytes(arena_dup_slice(arena, rpc_slice(kv->key)));
    copy->value = rpc_bytes(arena_dup_slice(arena, rpc_slice(kv->value)));
    return copy;
}
