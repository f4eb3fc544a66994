/* kv.c - the kv that is this node's store, and waiting for a call on a coroutine.
 *
 * Routing to other nodes is in kv_router.c. */
#include "kv.h"

#include <assert.h>

#include "co.h"
#include "mem.h"
#include "store.h"

/* ---- local ---------------------------------------------------------------------------------- */

struct kv_local {
    struct kv kv;
    struct store *store;
};

static void local_done(void *arg, const struct store_result *result) {
    struct kv_call *call = arg;
    call->done(call, result->status, result->reply, result->error);
}

static void local_start(struct kv *kv, struct kv_call *call) {
    struct kv_local *local = CONTAINER_OF(kv, struct kv_local, kv);
    store_execute(local->store, call->command, call->payload, &call->request, local_done, call);
}

static void local_locate(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    (void)kv, (void)key, (void)before;
    *out = (struct kv_range){.id = 1};
}

struct kv *kv_local_new(struct store *store) {
    static const struct kv_ops ops = {.start = local_start, .locate = local_locate};
    struct kv_local *local = MEM_NEW(struct kv_local);
    local->kv.ops = &ops;
    local->store = store;
    return &local->kv;
}

void kv_local_free(struct kv *kv) {
    if (kv != NULL) mem_free(CONTAINER_OF(kv, struct kv_local, kv));
}

/* ---- on a coroutine ------------------------------------------------------------------------- */

static enum status charge_reply(struct budget *memory, size_t size_bytes, struct error *error) {
    if (size_bytes > KV_SMALL_REPLY_BYTES && budget_exceeded(memory, size_bytes)) {
        error_set(error, STATUS_TOO_LARGE, "out of memory: too many large reads are in progress");
        if (error != NULL) error->cause = CAUSE_REPLY_MEMORY;
        return STATUS_TOO_LARGE;
    }
    budget_charge(memory, size_bytes);
    return STATUS_OK;
}

/* Lives until the call is done, even if the coroutine has left: calls cannot be taken back. */
struct awaited_call {
    struct kv_call call;
    struct cancel_token cancel; /* passes the coroutine's cancellation on to who waits for us */
    struct cancel_waiter from_request;
    struct cancel_token *request_cancel;
    struct co *waiter; /* NULL: it has left */
    bool leaving, done;
    enum status status;
    struct buf *reply;
    struct error *error;
    void *payload, *key; /* our copies, once the coroutine has left */
};

static void request_cancelled(struct cancel_waiter *waiter) {
    struct awaited_call *awaited = CONTAINER_OF(waiter, struct awaited_call, from_request);
    cancel_token_cancel(&awaited->cancel);
    if (awaited->call.is_abandonable) co_wake(awaited->waiter);
}

static void awaited_free(struct awaited_call *awaited) {
    mem_free(awaited->payload);
    mem_free(awaited->key);
    mem_free(awaited);
}

static void awaited_done(struct kv_call *call, enum status status, struct slice reply,
                         const struct error *error) {
    struct awaited_call *awaited = call->arg;
    awaited->done = true;
    awaited->status = status;
    if (awaited->waiter == NULL) {
        if (!awaited->leaving) awaited_free(awaited);
        return;
    }
    buf_clear(awaited->reply);
    if (status == STATUS_OK)
        awaited->status = charge_reply(awaited->call.memory, reply.len, awaited->error);
    else if (awaited->error != NULL)
        *awaited->error = *error;
    if (awaited->status == STATUS_OK) buf_append_slice(awaited->reply, reply);
    co_wake(awaited->waiter);
}

/* The coroutine leaves before the answer: what it lent is copied. */
static void leave(struct awaited_call *awaited) {
    cancel_token_unwait(awaited->request_cancel, &awaited->from_request);
    awaited->payload = mem_dup(awaited->call.payload.data, awaited->call.payload.len);
    awaited->call.payload.data = awaited->payload;
    awaited->key = mem_dup(awaited->call.key.data, awaited->call.key.len);
    awaited->call.key.data = awaited->key;
    awaited->waiter = NULL;
    awaited->leaving = true; /* the call may end inside */
    cancel_token_cancel(&awaited->cancel);
    awaited->leaving = false;
    if (awaited->done) awaited_free(awaited);
}

enum status kv_await(struct kv *kv, const struct kv_call *call, struct buf *reply,
                     struct error *error) {
    assert(co_self() != NULL);
    struct awaited_call *awaited = MEM_NEW(struct awaited_call);
    awaited->call = *call;
    awaited->call.done = awaited_done;
    awaited->call.arg = awaited;
    cancel_token_init(&awaited->cancel);
    awaited->call.request.cancel = &awaited->cancel;
    awaited->request_cancel = call->request.cancel;
    awaited->from_request.on_cancel = request_cancelled;
    awaited->waiter = co_self();
    awaited->reply = reply;
    awaited->error = error;
    cancel_token_wait(awaited->request_cancel, &awaited->from_request);
    kv_start(kv, &awaited->call);
    while (!awaited->done) {
        bool abandons = call->is_abandonable && awaited->cancel.cancelled;
        if (!abandons && (co_await() == STATUS_OK || awaited->done)) continue;
        leave(awaited);
        return error_set(error, STATUS_CANCELLED, "cancelled while waiting for the leader");
    }
    enum status status = awaited->status;
    if (status == STATUS_OK) budget_release(call->memory, reply->len);
    cancel_token_unwait(awaited->request_cancel, &awaited->from_request);
    awaited_free(awaited);
    return status;
}
