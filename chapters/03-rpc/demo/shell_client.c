/* shell_client.c - connections, and calls that suspend the shell's coroutine. */
#include "shell_client.h"

#include <assert.h>
#include <stdio.h>

#include "kv_prompt.h"

enum { COROUTINES_MAX = 1024 };

struct shell_client shell_client;

enum status shell_client_open(struct rpc_context *context, const char *addresses,
                              unsigned max_attempts, struct error *error) {
    struct shell_client *client = &shell_client;
    *client = (struct shell_client){.context = context,
                                    .metrics = metrics_new(),
                                    .coroutines = co_pool_new(context->env, COROUTINES_MAX),
                                    .policy = retry_policy_default(),
                                    .pool = rpc_pool_new(context, NULL)};
    client->policy.max_attempts = max_attempts;
    TRY(kv_prompt_add_addresses(client->pool, addresses, error));
    client->caller = rpc_caller_new(context, client->pool, &client->policy);
    struct rpc_pool_options single = rpc_pool_options_default();
    single.connections_per_address = 1;
    while (*addresses != '\0' && client->count < RPC_POOL_ADDRESSES_MAX) {
        unsigned i = client->count++;
        size_t len = strcspn(addresses, ",");
        snprintf(client->addresses[i], RPC_ADDRESS_MAX, "%.*s", (int)len, addresses);
        client->direct[i] = rpc_pool_new(context, &single);
        TRY(rpc_pool_add(client->direct[i], client->addresses[i], error));
        addresses += addresses[len] == ',' ? len + 1 : len;
    }
    return STATUS_OK;
}

void shell_client_close(void) {
    rpc_caller_free(shell_client.caller);
    rpc_pool_free(shell_client.pool);
    for (unsigned i = 0; i < shell_client.count; i++)
        rpc_pool_free(shell_client.direct[i]);
    co_pool_free(shell_client.coroutines);
    metrics_free(shell_client.metrics);
}

void shell_client_reset(void) {
    struct shell_client *client = &shell_client;
    rpc_caller_free(client->caller);
    rpc_pool_free(client->pool);
    client->pool = rpc_pool_new(client->context, NULL);
    for (unsigned i = 0; i < client->count; i++) {
        enum status status = rpc_pool_add(client->pool, client->addresses[i], NULL);
        assert(status == STATUS_OK);
    }
    client->caller = rpc_caller_new(client->context, client->pool, &client->policy);
}

static void run_and_stop(void *arg) {
    const struct env_task *task = arg;
    task->callback(task->arg);
    env_stop(shell.env);
}

void shell_client_run(void (*function)(void *arg), void *arg) {
    struct env_task task = {.callback = function, .arg = arg};
    enum status status = co_spawn(shell_client.coroutines, run_and_stop, &task, NULL);
    assert(status == STATUS_OK);
    env_run(shell.env);
}

struct rpc_client *shell_client_of(void *arg, uint64_t node) {
    (void)arg;
    if (node < 1 || node > shell_client.count) return NULL;
    if (shell_client.only_node != 0 && node != shell_client.only_node) return NULL;
    return rpc_pool_pick(shell_client.direct[node - 1]);
}

struct request shell_request(void) {
    return request_init(env_deadline_ns(shell.env, SHELL_TIMEOUT_S * NS_PER_S));
}

struct slice shell_pack(const ProtobufCMessage *message) {
    if (message == NULL) return SLICE_EMPTY;
    uint8_t *bytes = arena_alloc(&shell.arena, protobuf_c_message_get_packed_size(message));
    return slice_of(bytes, protobuf_c_message_pack(message, bytes));
}

const void *shell_unpack(const ProtobufCMessageDescriptor *type, struct slice bytes,
                         struct error *error) {
    const ProtobufCMessage *message = rpc_unpack(type, bytes, &shell.arena);
    if (message == NULL) error_set(error, STATUS_CORRUPT, "malformed reply");
    return message;
}

struct pending_call {
    struct co *waiter; /* NULL once the call has ended */
    enum status status;
    struct slice *reply;
    struct error *error;
};

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct pending_call *pending = arg;
    pending->status = status;
    if (status == STATUS_OK)
        *pending->reply = arena_dup_slice(&shell.arena, reply);
    else
        *pending->error = *error;
    co_wake(pending->waiter);
    pending->waiter = NULL;
}

enum status shell_call(uint32_t method, const ProtobufCMessage *message, enum rpc_repeat repeat,
                       struct slice *reply, struct error *error) {
    struct pending_call pending = {.waiter = co_self(), .reply = reply, .error = error};
    struct request request = shell_request();
    if (shell_client.only_node != 0)
        rpc_call(shell_client_of(NULL, shell_client.only_node), method, shell_pack(message),
                 &request, on_reply, &pending);
    else
        rpc_caller_call(shell_client.caller, method, shell_pack(message), repeat, &request,
                        on_reply, &pending);
    while (pending.waiter != NULL)
        (void)!co_await();
    return pending.status;
}

unsigned shell_client_find_leader(void) {
    struct buf value = BUF_INIT;
    struct error error;
    enum status status = shell.top.keys->get(NULL, SHELL_FIRST_KEY, &value, &error);
    buf_deinit(&value);
    if (status != STATUS_OK && status != STATUS_NOT_FOUND) return 0;
    const char *answered = rpc_client_address(rpc_pool_pick(shell_client.pool));
    for (unsigned i = 0; i < shell_client.count; i++)
        if (strcmp(answered, shell_client.addresses[i]) == 0) return i + 1;
    return 0;
}
