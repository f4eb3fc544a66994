/* backup_client.c - keeps one connection, and moves to the next node after a failure. */
#include "backup_client.h"

#include "co.h"
#include "redirect.h"
#include "retry.h"

#define ATTEMPT_MIN_NS (5 * NS_PER_S) /* a healthy cluster may need that long */
#define ATTEMPT_MAX_NS (30 * NS_PER_S)
#define BACKOFF_MIN_NS (10 * NS_PER_MS)
#define BACKOFF_MAX_NS (500 * NS_PER_MS)

static enum status status_of_etcd(enum etcd_error error) {
    switch (error) {
    case ETCD_OK:
        return STATUS_OK;
    case ETCD_NO_LEADER:
    case ETCD_STOPPED:
    case ETCD_TIMEOUT:
    case ETCD_UNKNOWN_OUTCOME:
    case ETCD_TOO_MANY_REQUESTS:
        return STATUS_UNAVAILABLE;
    case ETCD_COMPACTED:
        return STATUS_OUTDATED;
    case ETCD_NOT_EMPTY:
        return STATUS_EXISTS;
    default:
        return STATUS_INVALID;
    }
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct backup_call *call = arg;
    call->pending = NULL;
    error_set(&call->result, status, "%s", status == STATUS_OK ? "" : error->message);
    if (status == STATUS_OK && call->method == METHOD_ETCD_CALL) {
        struct etcd_reply parsed = etcd_reply_parse(reply);
        error_set(&call->result, status_of_etcd(parsed.error), "%s", parsed.text);
        reply = parsed.response;
    }
    buf_clear(&call->reply);
    if (status == STATUS_OK) buf_append_slice(&call->reply, reply);
    if (call->waiter != NULL) co_wake(call->waiter);
}

/* `left_ns`: of the client's retry_ns. */
static void send_call(struct backup_call *call, uint64_t left_ns) {
    struct backup_client *client = call->client;
    call->failovers = client->failovers;
    if (client->connection == NULL) {
        const char *address = client->addresses[client->failovers % client->address_count];
        char host[RPC_ADDRESS_MAX];
        uint16_t port = 0;
        if (!address_split(address, host, &port)) {
            error_set(&call->result, STATUS_UNAVAILABLE, "invalid node address \"%s\"", address);
            return;
        }
        client->connection = rpc_client_new(client->rpc, host, port, NULL);
    }
    uint64_t timeout_ns = left_ns < ATTEMPT_MAX_NS ? left_ns : ATTEMPT_MAX_NS;
    if (timeout_ns < ATTEMPT_MIN_NS) timeout_ns = ATTEMPT_MIN_NS;
    struct request request = request_init(env_deadline_ns(client->rpc->env, timeout_ns));
    call->pending = rpc_call(client->connection, call->method, buf_slice(&call->payload), &request,
                             on_reply, call);
}

void backup_client_deinit(struct backup_client *client) {
    if (client->connection != NULL) rpc_client_free(client->connection);
    client->connection = NULL;
}

void backup_call_start(struct backup_client *client, uint32_t method,
                       const Cairn__BackupRequest *request, struct backup_call *call) {
    call->client = client;
    call->method = method;
    buf_clear(&call->payload);
    rpc_pack(&call->payload, &request->base);
    send_call(call, client->retry_ns);
}

static enum status await_attempt(struct backup_call *call, struct error *error) {
    call->waiter = co_self();
    while (call->pending != NULL && co_await() == STATUS_OK) {
    }
    call->waiter = NULL;
    if (call->pending != NULL) return error_set(error, STATUS_CANCELLED, "interrupted");
    *error = call->result;
    return error->status;
}

/* A node that is stopping cancels calls, and one that is starting does not know the methods yet. */
static bool is_transient(enum status status) {
    return retry_is_safe(status, true) || status == STATUS_CONFLICT || status == STATUS_CANCELLED ||
           status == STATUS_UNSUPPORTED;
}

enum status backup_call_await(struct backup_call *call, struct error *error) {
    struct backup_client *client = call->client;
    if (client == NULL) return STATUS_OK;
    struct env *env = client->rpc->env;
    uint64_t deadline_ns = env_deadline_ns(env, client->retry_ns);
    for (unsigned failures = 0;; failures++) {
        enum status status = await_attempt(call, error);
        uint64_t now_ns = env_now_ns(env);
        if (!is_transient(status) || co_cancelled(co_self()) || now_ns >= deadline_ns)
            return status;
        if (call->failovers == client->failovers && status != STATUS_CONFLICT &&
            status != STATUS_BUSY) {
            backup_client_deinit(client);
            client->failovers++;
        }
        TRY(co_sleep(env, backoff_ceiling_ns(BACKOFF_MIN_NS, BACKOFF_MAX_NS, failures)));
        send_call(call, deadline_ns - now_ns);
    }
}

enum status backup_call_reply(struct backup_call *call, struct arena *arena,
                              Cairn__BackupReply *out, struct error *error) {
    cairn__backup_reply__init(out);
    TRY(backup_call_await(call, error));
    const Cairn__BackupReply *reply = (const Cairn__BackupReply *)rpc_unpack(
        &cairn__backup_reply__descriptor, buf_slice(&call->reply), arena);
    if (reply == NULL) return error_set(error, STATUS_INVALID, "the node's reply is malformed");
    *out = *reply;
    return STATUS_OK;
}

void backup_call_deinit(struct backup_call *call) {
    if (call->pending != NULL) rpc_cancel(call->pending);
    buf_deinit(&call->payload);
    buf_deinit(&call->reply);
}

enum status backup_client_run(struct backup_client *client, uint32_t method,
                              const Cairn__BackupRequest *request, struct error *error) {
    struct backup_call call = {0};
    backup_call_start(client, method, request, &call);
    enum status status = backup_call_await(&call, error);
    backup_call_deinit(&call);
    return status;
}

enum status backup_client_status(struct backup_client *client, struct arena *arena,
                                 Cairn__BackupReply *out, struct error *error) {
    Cairn__BackupRequest request = CAIRN__BACKUP_REQUEST__INIT;
    struct backup_call call = {0};
    backup_call_start(client, METHOD_BACKUP_STATUS, &request, &call);
    enum status status = backup_call_reply(&call, arena, out, error);
    if (status == STATUS_UNSUPPORTED) (void)error_prefix(error, "the node is still starting");
    backup_call_deinit(&call);
    return status;
}

enum status backup_client_etcd(struct backup_client *client, enum etcd_op op,
                               const ProtobufCMessage *request, struct arena *arena,
                               struct slice *response, struct error *error) {
    struct backup_call call = {.client = client, .method = METHOD_ETCD_CALL};
    buf_append_byte(&call.payload, (uint8_t)op);
    rpc_pack(&call.payload, request);
    send_call(&call, client->retry_ns);
    enum status status = backup_call_await(&call, error);
    *response = arena_dup_slice(arena, buf_slice(&call.reply));
    backup_call_deinit(&call);
    return status;
}
