/* txn_future.c - a call that may outlive the statement, and even the transaction, that sent it. */
#include "txn_future.h"

#include "co.h"
#include "mem.h"
#include "txn_internal.h"

enum future_state { FUTURE_SENT, FUTURE_ANSWERED, FUTURE_FAILED, FUTURE_ABANDONED };

struct txn_future {
    enum future_state state;
    struct txn *txn;
    struct kv_call call;
    struct cancel_token cancel; /* its own: the statement's may be gone before the answer comes */
    struct buf key, payload, reply;
};

static void future_destroy(struct txn_future *future) {
    if (future->state == FUTURE_ANSWERED)
        budget_release(&future->txn->manager->replies, future->reply.len);
    buf_deinit(&future->key);
    buf_deinit(&future->payload);
    buf_deinit(&future->reply);
    mem_free(future);
}

static void future_done(struct kv_call *call, enum status status, struct slice reply,
                        const struct error *error) {
    struct txn_future *future = call->arg;
    (void)error;
    if (future->state == FUTURE_ABANDONED) {
        future_destroy(future);
        return;
    }
    /* Half of the memory is left to calls that cannot be postponed, such as this one's
     * repetition. */
    struct budget *memory = &future->txn->manager->replies;
    if (status == STATUS_OK && reply.len > KV_SMALL_REPLY_BYTES &&
        budget_exceeded(memory, memory->limit_bytes / 2))
        status = STATUS_TOO_LARGE;
    if (status == STATUS_OK) budget_charge(memory, reply.len);
    future->state = status == STATUS_OK ? FUTURE_ANSWERED : FUTURE_FAILED;
    if (status == STATUS_OK) buf_append_slice(&future->reply, reply);
    if (future->txn->waiter != NULL) co_wake(future->txn->waiter);
}

struct txn_future *txn_future_send(struct txn *txn, uint32_t command, struct slice key,
                                   const ProtobufCMessage *message) {
    struct txn_future *future = MEM_NEW(struct txn_future);
    future->txn = txn;
    cancel_token_init(&future->cancel);
    buf_append_slice(&future->key, key);
    rpc_pack(&future->payload, message);
    future->call = (struct kv_call){.command = command,
                                    .key = buf_slice(&future->key),
                                    .payload = buf_slice(&future->payload),
                                    .idempotent = true,
                                    .follower_read = txn_reads_from_followers(txn, command),
                                    .request = txn->request,
                                    .done = future_done,
                                    .arg = future};
    future->call.request.cancel = &future->cancel;
    kv_start(txn->manager->options.kv, &future->call);
    return future;
}

void txn_future_free(struct txn_future *future) {
    if (future == NULL) return;
    cancel_token_cancel(&future->cancel); /* the call may end inside */
    if (future->state == FUTURE_SENT)
        future->state = FUTURE_ABANDONED;
    else
        future_destroy(future);
}

/* ---- waiting -------------------------------------------------------------------------------- */

/* A future may stem from an earlier statement, so the wait watches the current request itself. */
struct wait {
    struct co *co;
    struct cancel_waiter cancel;
    struct env_timer deadline;
};

static void wait_cancelled(struct cancel_waiter *waiter) {
    co_wake(CONTAINER_OF(waiter, struct wait, cancel)->co);
}

static void wait_timed_out(void *co) { co_wake(co); }

enum status txn_futures_wait(struct txn *txn, struct error *error) {
    struct env *env = txn->manager->options.env;
    struct wait wait = {.co = co_self(), .cancel.on_cancel = wait_cancelled};
    env_timer_init(&wait.deadline, wait_timed_out, wait.co);
    if (txn->request.deadline_ns != REQUEST_NO_DEADLINE)
        env_timer_start(env, &wait.deadline, txn->request.deadline_ns);
    cancel_token_wait(txn->request.cancel, &wait.cancel);
    txn->waiter = wait.co;
    enum status status = co_await();
    txn->waiter = NULL;
    cancel_token_unwait(txn->request.cancel, &wait.cancel);
    env_timer_stop(&wait.deadline);
    if (status == STATUS_OK) status = request_check(&txn->request, env_now_ns(env));
    return status == STATUS_OK ? status : error_set(error, status, "%s", status_text(status));
}

bool txn_future_is_ready(const struct txn_future *future) { return future->state != FUTURE_SENT; }

enum status txn_future_await(struct txn_future *future, const ProtobufCMessageDescriptor *type,
                             struct arena *arena, ProtobufCMessage **reply, struct error *error) {
    *reply = NULL;
    if (future == NULL) return STATUS_OK;
    while (!txn_future_is_ready(future))
        TRY(txn_futures_wait(future->txn, error));
    if (future->state == FUTURE_ANSWERED)
        *reply = rpc_unpack(type, buf_slice(&future->reply), arena);
    return STATUS_OK;
}
