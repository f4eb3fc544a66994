/* etcd_api.h - the messages, limits and errors of the etcd v3 API. Pure. */
#ifndef CAIRN_ETCD_API_H
#define CAIRN_ETCD_API_H

#include "arena.h"
#include "etcd_internal.pb-c.h"
#include "etcd_rpc.pb-c.h"
#include "grpc_call.h"
#include "rpc.h"

/* Kubernetes sends watch progress requests only to this version or a later one. */
#define ETCD_API_VERSION "3.5.13"

#define ETCD_DEFAULT_QUOTA_BYTES (UINT64_C(2) << 30)
#define ETCD_MAX_TTL_S INT64_C(9000000000)

enum {
    ETCD_MAX_REQUEST_BYTES = 1536 * 1024,
    ETCD_MAX_RESPONSE_BYTES = 48 * 1024 * 1024, /* must fit an RPC frame */
    ETCD_MAX_KEY_BYTES = 16000,
    /* The keys of one revision or one lease, by etcd_key_weight: must fit a Raft entry. */
    ETCD_MAX_KEY_WEIGHT = 16 * 1024 * 1024,
    ETCD_MAX_TXN_OPS = 128, /* along any path of nested transactions */
    ETCD_MAX_TXN_TOTAL_OPS = 4096,
    ETCD_MAX_TXN_DEPTH = 32,
    ETCD_MIN_TTL_S = 2,
    ETCD_MAX_LEASES = 500000,
    ETCD_PAGE_BYTES = 1024 * 1024 /* of events, and of a snapshot */
};

/* Clients compare the texts that start with "etcdserver". The position of an entry is sent between
 * nodes: only append. */
#define ETCD_ERROR_LIST(X)                                                                         \
    X(OK, OK, "")                                                                                  \
    X(EMPTY_KEY, INVALID_ARGUMENT, "etcdserver: key is not provided")                              \
    X(KEY_NOT_FOUND, INVALID_ARGUMENT, "etcdserver: key not found")                                \
    X(VALUE_PROVIDED, INVALID_ARGUMENT, "etcdserver: value is provided")                           \
    X(LEASE_PROVIDED, INVALID_ARGUMENT, "etcdserver: lease is provided")                           \
    X(TOO_MANY_OPS, INVALID_ARGUMENT, "etcdserver: too many operations in txn request")            \
    X(DUPLICATE_KEY, INVALID_ARGUMENT, "etcdserver: duplicate key given in txn request")           \
    X(INVALID_SORT, INVALID_ARGUMENT, "etcdserver: invalid sort option")                           \
    X(COMPACTED, OUT_OF_RANGE, "etcdserver: mvcc: required revision has been compacted")           \
    X(FUTURE_REVISION, OUT_OF_RANGE, "etcdserver: mvcc: required revision is a future revision")   \
    X(NO_SPACE, RESOURCE_EXHAUSTED, "etcdserver: mvcc: database space exceeded")                   \
    X(LEASE_NOT_FOUND, NOT_FOUND, "etcdserver: requested lease not found")                         \
    X(LEASE_EXISTS, FAILED_PRECONDITION, "etcdserver: lease already exists")                       \
    X(TTL_TOO_LARGE, OUT_OF_RANGE, "etcdserver: too large lease TTL")                              \
    X(REQUEST_TOO_LARGE, INVALID_ARGUMENT, "etcdserver: request is too large")                     \
    X(TOO_MANY_REQUESTS, RESOURCE_EXHAUSTED, "etcdserver: too many requests")                      \
    X(NO_LEADER, UNAVAILABLE, "etcdserver: no leader")                                             \
    X(STOPPED, UNAVAILABLE, "etcdserver: server stopped")                                          \
    X(TIMEOUT, UNAVAILABLE, "etcdserver: request timed out")                                       \
    X(UNKNOWN_OUTCOME, UNAVAILABLE,                                                                \
      "etcdserver: request timed out, possibly due to previous leader failure")                    \
    X(MALFORMED, INVALID_ARGUMENT, "cairn: malformed request")                                     \
    X(KEY_TOO_LARGE, INVALID_ARGUMENT, "cairn: key is longer than 16000 bytes")                    \
    X(RESPONSE_TOO_LARGE, RESOURCE_EXHAUSTED,                                                      \
      "cairn: response exceeds 48 MiB; request fewer keys")                                        \
    X(TOO_MANY_KEYS, RESOURCE_EXHAUSTED,                                                           \
      "cairn: more than 16 MiB of keys in one revision or lease")                                  \
    X(TOO_MANY_LEASES, RESOURCE_EXHAUSTED, "cairn: more than 500000 leases")                       \
    X(UNSUPPORTED_ALARM, UNIMPLEMENTED, "cairn: only the NOSPACE alarm can be activated")          \
    X(RESTORING, FAILED_PRECONDITION,                                                              \
      "cairn: a snapshot is being restored; if that was interrupted, repeat it with the same "     \
      "file")                                                                                      \
    X(NOT_EMPTY, FAILED_PRECONDITION,                                                              \
      "cairn: the etcd key space has been written to; restore into a new cluster")                 \
    X(SPAN_DIVIDED, FAILED_PRECONDITION,                                                           \
      "cairn: a range begins inside table 1; remove that boundary with \"cairn range merge\"")     \
    X(DAMAGED, DATA_LOSS, "cairn: stored data is damaged")                                         \
    X(INTERNAL, INTERNAL, "cairn: internal error")

enum etcd_error {
#define ETCD_ERROR_ENUM(name, code, text) ETCD_##name,
    ETCD_ERROR_LIST(ETCD_ERROR_ENUM)
#undef ETCD_ERROR_ENUM
        ETCD_ERROR_COUNT
};

enum grpc_code etcd_error_code(enum etcd_error error);
const char *etcd_error_text(enum etcd_error error);

/* A set of keys as the API writes it: the single `key` if range_end is empty, every key from `key`
 * on if range_end is one zero byte, and [key, range_end) otherwise. */
struct etcd_interval {
    struct slice key, range_end;
};
/* The interval of any message that has the fields `key` and `range_end`. */
#define ETCD_INTERVAL_OF(message)                                                                  \
    ((struct etcd_interval){rpc_slice((message)->key), rpc_slice((message)->range_end)})
#define ETCD_UNBOUNDED SLICE_LITERAL("\0")

bool etcd_interval_contains(struct etcd_interval interval, struct slice key);

/* A message with default values. */
void *etcd_message_new(struct arena *arena, const ProtobufCMessageDescriptor *descriptor);
/* A deep copy. */
Mvccpb__KeyValue *etcd_kv_copy(struct arena *arena, const Mvccpb__KeyValue *kv);

#endif
