/* client_pool.c - chooses a node for each attempt, and decides whether a failed call is retried. */
#include <stdio.h>

#include "base64.h"
#include "client_internal.h"
#include "mem.h"
#include "message.h"
#include "redirect.h"
#include "retry.h"

enum { TIMEOUT_DEFAULT_MS = 10000, CACHE_DEFAULT_BYTES = 16 * 1024 * 1024 };

static bool add_endpoint(struct cairn *client, const char *text, size_t len) {
    if (client->endpoint_count == CLIENT_MAX_ENDPOINTS || len >= RPC_ADDRESS_MAX) return false;
    struct client_endpoint *endpoint = &client->endpoints[client->endpoint_count++];
    endpoint->credentials = &client->credentials;
    memcpy(endpoint->address, text, len);
    return strpbrk(endpoint->address, "/ ") == NULL &&
           address_split(endpoint->address, endpoint->host, &endpoint->port);
}

struct cairn *cairn_open(const char *endpoints, const struct cairn_options *options) {
    if (endpoints == NULL) return NULL;
    struct cairn_options given = options != NULL ? *options : (struct cairn_options){0};
    struct cairn *client = MEM_NEW(struct cairn);
    client->timeout_ns = (given.timeout_ms > 0 ? given.timeout_ms : TIMEOUT_DEFAULT_MS) * NS_PER_MS;
    client->cache.ttl_ns = given.cache_ttl_ms * NS_PER_MS;
    client->cache.max_bytes = given.cache_bytes > 0 ? given.cache_bytes : CACHE_DEFAULT_BYTES;
    prng_seed(&client->prng, client_now_ns());
    arena_init(&client->result, 0);
    while (add_endpoint(client, endpoints, strcspn(endpoints, ","))) {
        endpoints = strchr(endpoints, ',');
        if (endpoints == NULL) return client;
        endpoints += 1 + strspn(endpoints + 1, " ");
    }
    cairn_close(client);
    return NULL;
}

enum cairn_status cairn_use_tls(struct cairn *client, const char *ca_file,
                                const char *certificate_file, const char *key_file) {
    struct tls_files files = {ca_file, certificate_file, key_file};
    struct tls_context *context;
    struct error error;
    if (ca_file == NULL || (certificate_file == NULL) != (key_file == NULL))
        return client_fail(client, CAIRN_INVALID,
                           "TLS needs a CA, and a certificate needs its key");
    if (tls_context_load(&files, &context, &error) != STATUS_OK)
        return client_fail(client, CAIRN_INVALID, error.message);
    for (size_t i = 0; i < client->endpoint_count; i++)
        client_socket_close(&client->endpoints[i].socket);
    tls_context_free(client->credentials.tls);
    client->credentials.tls = context;
    return CAIRN_OK;
}

enum cairn_status cairn_use_password(struct cairn *client, const char *user, const char *password) {
    if (client->credentials.tls == NULL)
        return client_fail(client, CAIRN_INVALID, "a password is sent only over TLS");
    if (user == NULL || password == NULL || strchr(user, ':') != NULL)
        return client_fail(client, CAIRN_INVALID,
                           "expected a user name without a colon, and a password");
    struct buf *header = &client->credentials.authorization;
    char *pair = mem_printf("%s:%s", user, password);
    buf_clear(header);
    buf_append_string(header, "Basic ");
    base64_encode(slice_of_string(pair), header);
    mem_free(pair);
    return CAIRN_OK;
}

void cairn_close(struct cairn *client) {
    if (client == NULL) return;
    for (size_t i = 0; i < client->endpoint_count; i++)
        client_socket_close(&client->endpoints[i].socket);
    tls_context_free(client->credentials.tls);
    buf_deinit(&client->credentials.authorization);
    client_cache_clear(&client->cache);
    arena_deinit(&client->result);
    mem_free(client);
}

const char *cairn_error(const struct cairn *client) { return client->error; }

enum cairn_status client_fail(struct cairn *client, enum cairn_status status, const char *text) {
    (void)snprintf(client->error, sizeof(client->error), "%s", text);
    return status;
}

/* ---- retries -------------------------------------------------------------------------------- */

/* Round robin, past the nodes that have failed recently unless all have. */
static struct client_endpoint *choose_endpoint(struct cairn *client) {
    size_t count = client->endpoint_count, at = client->next_endpoint;
    uint64_t now_ns = client_now_ns();
    for (size_t i = 0; i < count && client->endpoints[at].avoid_until_ns > now_ns; i++)
        at = (at + 1) % count;
    client->next_endpoint = (at + 1) % count;
    return &client->endpoints[at];
}

/* gRPC's UNAVAILABLE alone does not say whether a write was executed; these two texts do. */
static bool was_not_executed(const struct grpc_result *result) {
    return result->unprocessed || strcmp(result->text, "etcdserver: no leader") == 0 ||
           strcmp(result->text, "etcdserver: too many requests") == 0;
}

/* CAIRN_UNAVAILABLE means that another attempt is safe and may help. */
static enum cairn_status classify(const struct grpc_result *result, bool idempotent) {
    if (was_not_executed(result)) return CAIRN_UNAVAILABLE;
    switch (result->code) {
    case GRPC_OK:
        return CAIRN_OK;
    case GRPC_INVALID_ARGUMENT:
        return CAIRN_INVALID;
    case GRPC_OUT_OF_RANGE:
        return strstr(result->text, "compacted") != NULL ? CAIRN_COMPACTED : CAIRN_INVALID;
    case GRPC_NOT_FOUND:
    case GRPC_PERMISSION_DENIED:
    case GRPC_RESOURCE_EXHAUSTED:
    case GRPC_FAILED_PRECONDITION:
    case GRPC_UNIMPLEMENTED:
    case GRPC_UNAUTHENTICATED:
        return CAIRN_REFUSED;
    default:
        return idempotent ? CAIRN_UNAVAILABLE : CAIRN_UNKNOWN_OUTCOME;
    }
}

static enum cairn_status
attempt_once(struct cairn *client, const struct client_operation *operation, uint64_t deadline_ns) {
    struct client_endpoint *endpoint = choose_endpoint(client);
    /* A read leaves time for other nodes. A write gains nothing by giving up early. */
    if (operation->idempotent && client->endpoint_count > 1)
        deadline_ns = client_deadline_ns(client->timeout_ns / 3, deadline_ns);
    struct grpc_result result = operation->attempt(operation->arg, endpoint, deadline_ns);
    enum cairn_status status = classify(&result, operation->idempotent);
    client->last_code = result.code;
    if (status != CAIRN_UNAVAILABLE && status != CAIRN_UNKNOWN_OUTCOME) {
        endpoint->failures = 0;
        endpoint->avoid_until_ns = 0;
        return status == CAIRN_OK ? status : client_fail(client, status, result.text);
    }
    endpoint->avoid_until_ns =
        client_now_ns() +
        backoff_pause_ns(&client->prng, 5 * NS_PER_S, 60 * NS_PER_S, endpoint->failures++);
    char text[sizeof(client->error)];
    (void)snprintf(text, sizeof(text), "%s: %s%s", endpoint->address, result.text,
                   status == CAIRN_UNKNOWN_OUTCOME ? "; the write may have taken effect" : "");
    return client_fail(client, status, text);
}

enum cairn_status client_retry(struct cairn *client, const struct client_operation *operation) {
    uint64_t deadline_ns = client_now_ns() + client->timeout_ns;
    for (unsigned round = 0; client_now_ns() < deadline_ns; round++) {
        size_t tls_failures = 0;
        for (size_t i = 0; i < client->endpoint_count && client_now_ns() < deadline_ns; i++) {
            enum cairn_status status = attempt_once(client, operation, deadline_ns);
            if (status != CAIRN_UNAVAILABLE) return status;
            tls_failures += client->last_code == GRPC_UNAUTHENTICATED;
        }
        /* One node may have a bad certificate. If all attempts fail so, waiting will not help. */
        if (tls_failures == client->endpoint_count) return CAIRN_REFUSED;
        uint64_t pause_ns = backoff_pause_ns(&client->prng, 20 * NS_PER_MS, NS_PER_S, round);
        client_sleep_until(client_deadline_ns(pause_ns, deadline_ns));
    }
    return CAIRN_UNAVAILABLE;
}

/* ---- unary calls ---------------------------------------------------------------------------- */

struct unary {
    const struct client_method *method;
    const ProtobufCMessage *request, *response;
    struct arena *arena;
    struct grpc_result result;
    bool ended;
};

static void on_message(void *arg, struct slice message) {
    struct unary *unary = arg;
    arena_reset(unary->arena);
    unary->response =
        message_unpack(unary->method->response, message, unary->arena, GRPC_MAX_RESPONSE_BYTES);
}

/* The header is the first field of every response. */
static bool has_header(const ProtobufCMessage *response) {
    return response != NULL && *(void *const *)((const char *)response +
                                                response->descriptor->fields[0].offset) != NULL;
}

static void on_end(void *arg, const struct grpc_result *result) {
    static const struct grpc_result malformed = {GRPC_INTERNAL, false, "malformed response"};
    struct unary *unary = arg;
    unary->ended = true;
    unary->result = result->code == GRPC_OK && !has_header(unary->response) ? malformed : *result;
}

static struct grpc_result attempt_unary(void *arg, struct client_endpoint *endpoint,
                                        uint64_t deadline_ns) {
    struct unary *unary = arg;
    uint64_t now_ns = client_now_ns(), left_ns = now_ns < deadline_ns ? deadline_ns - now_ns : 1;
    struct grpc_call_options options = {.path = unary->method->path,
                                        .timeout_ns = left_ns,
                                        .metadata_name = "hasleader",
                                        .metadata_value = "true",
                                        .on_message = on_message,
                                        .on_end = on_end,
                                        .arg = unary};
    unary->ended = false;
    unary->response = NULL;
    /* Connecting may take half of the time, so that a silent node leaves some for the others. */
    struct grpc_client_call *call = client_socket_start(&endpoint->socket, endpoint, &options,
                                                        now_ns + left_ns / 2, &unary->result);
    if (call == NULL) return unary->result;
    grpc_client_send_message(call, unary->request);
    grpc_client_half_close(call);
    while (!unary->ended && client_socket_step(&endpoint->socket, deadline_ns)) {
    }
    if (unary->ended) return unary->result;
    client_socket_close(&endpoint->socket);
    return (struct grpc_result){GRPC_DEADLINE_EXCEEDED, false, "timed out"};
}

const void *client_call(struct cairn *client, const struct client_method *method,
                        const ProtobufCMessage *request, struct arena *arena,
                        enum cairn_status *status) {
    struct unary unary = {.method = method, .request = request, .arena = arena};
    if (protobuf_c_message_get_packed_size(request) > ETCD_MAX_REQUEST_BYTES)
        *status =
            client_fail(client, CAIRN_INVALID, "the request is too large: the limit is 1.5 MiB");
    else
        *status = client_retry(
            client, &(struct client_operation){method->idempotent, attempt_unary, &unary});
    return *status == CAIRN_OK ? unary.response : NULL;
}
