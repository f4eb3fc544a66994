/* kv_ask.c - fills in a kv_call, and awaits it. */
#include "kv_ask.h"

#include "store.h"

struct request kv_node_request(struct env *env, uint64_t timeout_ns) {
    struct request request = request_init(env_deadline_ns(env, timeout_ns));
    request.principal = PRINCIPAL_NODE;
    return request;
}

enum status kv_ask(struct kv *kv, uint32_t command, struct slice key, struct slice payload,
                   struct request request, struct buf *reply, struct error *error) {
    struct buf own_key = BUF_INIT, ignored = BUF_INIT;
    buf_append_slice(&own_key, key);
    request.is_congested = NULL; /* a cancelled command outlives the RPC that it serves */
    struct kv_call call = {.command = command,
                           .key = buf_slice(&own_key),
                           .payload = payload,
                           .idempotent = true,
                           .request = request};
    enum status status = kv_await(kv, &call, reply != NULL ? reply : &ignored, error);
    buf_deinit(&own_key);
    buf_deinit(&ignored);
    return status;
}
