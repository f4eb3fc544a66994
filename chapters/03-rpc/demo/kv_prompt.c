/* kv_prompt.c - the prompt's put, get, delete and scan as calls of SimpleKv (kv_prompt.h). Must not
 * know connections or retries: rpc_caller.h has them. */
#include "kv_prompt.h"

#include <stdio.h>

#include "line_editor.h"
#include "shell_client.h"
#include "simple_kv.pb-c.h"

enum operation { PUT, GET, DELETE, SCAN };

struct command {
    uint32_t method;
    enum rpc_repeat repeat;
};

static const struct command commands[] = {
    [PUT] = {SIMPLE_KV_METHOD__SIMPLE_KV_PUT, RPC_ONCE},
    [GET] = {SIMPLE_KV_METHOD__SIMPLE_KV_GET, RPC_IDEMPOTENT},
    [DELETE] = {SIMPLE_KV_METHOD__SIMPLE_KV_DELETE, RPC_ONCE},
    [SCAN] = {SIMPLE_KV_METHOD__SIMPLE_KV_SCAN, RPC_IDEMPOTENT},
};

/* `operand` is the value of a put, or the end of a scan. */
static enum status call(enum operation operation, struct slice key, struct slice operand,
                        const SimpleKvReply **reply, struct error *error) {
    const struct command *command = &commands[operation];
    SimpleKvRequest request = SIMPLE_KV_REQUEST__INIT;
    struct slice bytes;
    request.key = rpc_bytes(key);
    if (operation == PUT) request.value = rpc_bytes(operand);
    if (operation == SCAN) request.end = rpc_bytes(operand);
    enum status status = shell_call(command->method, &request.base, command->repeat, &bytes, error);
    if (status == STATUS_UNSUPPORTED) {
        struct error cause = *error;
        error_set(error, status, "%.200s; it does not serve SimpleKv", cause.message);
    }
    TRY(status);
    *reply = shell_unpack(&simple_kv_reply__descriptor, bytes, error);
    return *reply != NULL ? STATUS_OK : STATUS_CORRUPT;
}

static enum status put(void *arg, struct slice key, struct slice value, struct error *error) {
    const SimpleKvReply *reply;
    (void)arg;
    return call(PUT, key, value, &reply, error);
}

static enum status get(void *arg, struct slice key, struct buf *value, struct error *error) {
    const SimpleKvReply *reply;
    (void)arg;
    TRY(call(GET, key, SLICE_EMPTY, &reply, error));
    if (reply->n_pairs == 0) return STATUS_NOT_FOUND;
    buf_append_slice(value, rpc_slice(reply->pairs[0]->value));
    return STATUS_OK;
}

static enum status delete_key(void *arg, struct slice key, struct error *error) {
    const SimpleKvReply *reply;
    (void)arg;
    return call(DELETE, key, SLICE_EMPTY, &reply, error);
}

static enum status scan(void *arg, struct slice start, struct slice end, prompt_visitor *visit,
                        void *visit_arg, struct error *error) {
    const SimpleKvReply *reply;
    (void)arg;
    do {
        TRY(call(SCAN, start, end, &reply, error));
        for (size_t i = 0; i < reply->n_pairs; i++) {
            struct slice key = rpc_slice(reply->pairs[i]->key);
            if (!visit(visit_arg, key, rpc_slice(reply->pairs[i]->value))) return STATUS_OK;
            start = shell_key_after(key);
        }
    } while (reply->more && reply->n_pairs > 0);
    return STATUS_OK;
}

const struct prompt_store remote_keys = {
    .put = put, .get = get, .delete_key = delete_key, .scan = scan};

enum status kv_prompt_add_addresses(struct rpc_pool *pool, const char *addresses,
                                    struct error *error) {
    char address[RPC_ADDRESS_MAX];
    for (const char *rest = addresses;; rest++) {
        size_t len = strcspn(rest, ",");
        if (len >= sizeof(address))
            return error_set(error, STATUS_INVALID, "an address of %zu bytes", len);
        memcpy(address, rest, len);
        address[len] = 0;
        TRY(rpc_pool_add(pool, address, error));
        rest += len;
        if (*rest == 0) return STATUS_OK;
    }
}

static void converse(void *prompt) { shell_loop(prompt); }

int kv_prompt_run(struct rpc_context *context, const char *addresses, unsigned max_attempts) {
    struct error error;
    shell_init(&(struct shell_layer){.commands = key_commands, .keys = &remote_keys}, context->env);
    enum status status = shell_client_open(context, addresses, max_attempts, &error);
    if (status == STATUS_OK)
        shell_client_run(converse, "kv> ");
    else
        fprintf(stderr, "%s\n", error.message);
    shell_client_close();
    if (status != STATUS_OK) return 2;
    return shell.failed && !line_editor_is_interactive() ? 1 : 0;
}
