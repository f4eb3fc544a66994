/* plain_prompt.c - a person's words to commands of the store (plain_commands.h), through a router
 * that finds the leader. */
#include "plain_prompt.h"

#include <inttypes.h>
#include <stdio.h>

#include "cluster_commands.h"
#include "kv_prompt.h"
#include "kv_router.h"
#include "plain_client.h"
#include "plain_commands.h"

struct kv *shell_router;
static bool names_ranges;

/* ---- the router ----------------------------------------------------------------------------- */

void shell_router_open(struct kv_ranges *ranges) {
    uint64_t members[RAFT_MAX_VOTERS];
    for (size_t i = 0; i < shell_client.count; i++)
        members[i] = i + 1;
    struct kv_router_options options = {.env = shell.env,
                                        .metrics = shell_client.metrics,
                                        .members = members,
                                        .member_count = shell_client.count,
                                        .ranges = ranges,
                                        .client = shell_client_of};
    shell_router = kv_router_new(&options);
}

void shell_router_open_single(void) { shell_router_open(NULL); }

enum status shell_route(uint32_t command, struct slice key, const ProtobufCMessage *message,
                        enum rpc_repeat repeat, struct slice *reply, struct error *error) {
    struct buf bytes = BUF_INIT;
    struct kv_call call = {.command = command,
                           .key = key,
                           .payload = shell_pack(message),
                           .idempotent = repeat == RPC_IDEMPOTENT,
                           .request = shell_request()};
    enum status status = kv_await(shell_router, &call, &bytes, error);
    *reply = arena_dup_slice(&shell.arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return status;
}

/* ---- commands ------------------------------------------------------------------------------- */

static struct plain_client client(void) {
    return (struct plain_client){shell.env, shell_router, shell_client.coroutines};
}

static Cairn__PlainRequest request_of(struct slice key, struct slice value) {
    Cairn__PlainRequest request = CAIRN__PLAIN_REQUEST__INIT;
    request.key = rpc_bytes(key);
    request.value = rpc_bytes(value);
    return request;
}

static enum status call(uint32_t command, Cairn__PlainRequest request,
                        const Cairn__PlainReply **reply, struct error *error) {
    struct plain_client caller = client();
    TRY(plain_call(&caller, command, &request, &shell.arena, reply, error));
    if (names_ranges)
        printf("range %" PRIu64 ": ", kv_locate(shell_router, rpc_slice(request.key), false).id);
    return STATUS_OK;
}

static enum status put(void *arg, struct slice key, struct slice value, struct error *error) {
    const Cairn__PlainReply *reply;
    (void)arg;
    return call(PLAIN_PUT, request_of(key, value), &reply, error);
}

static enum status get(void *arg, struct slice key, struct buf *value, struct error *error) {
    const Cairn__PlainReply *reply;
    (void)arg;
    TRY(call(PLAIN_GET, request_of(key, SLICE_EMPTY), &reply, error));
    if (reply->n_rows == 0) return STATUS_NOT_FOUND;
    buf_append_slice(value, rpc_slice(reply->rows[0]->value));
    return STATUS_OK;
}

static enum status delete_key(void *arg, struct slice key, struct error *error) {
    const Cairn__PlainReply *reply;
    (void)arg;
    return call(PLAIN_DELETE, request_of(key, SLICE_EMPTY), &reply, error);
}

static enum status scan(void *arg, struct slice start, struct slice end, prompt_visitor *visit,
                        void *visit_arg, struct error *error) {
    Cairn__PlainRequest request = request_of(start, SLICE_EMPTY);
    struct plain_client caller = client();
    const Cairn__PlainReply *reply;
    (void)arg;
    request.end = rpc_bytes(end);
    TRY(call(PLAIN_SCAN, request, &reply, error));
    for (;;) {
        for (size_t i = 0; i < reply->n_rows; i++) {
            struct slice key = rpc_slice(reply->rows[i]->key);
            if (!visit(visit_arg, key, rpc_slice(reply->rows[i]->value))) return STATUS_OK;
            request.key = rpc_bytes(shell_key_after(key));
        }
        if (!reply->more || reply->n_rows == 0) return STATUS_OK;
        TRY(plain_call(&caller, PLAIN_SCAN, &request, &shell.arena, &reply, error));
    }
}

const struct prompt_store plain_keys = {
    .put = put, .get = get, .delete_key = delete_key, .scan = scan};

unsigned plain_find_leader(void) { return cluster_find_leader(); }

enum status plain_cas(struct slice key, struct slice expected, struct slice value,
                      struct cas_result *result, struct error *error) {
    Cairn__PlainRequest request = request_of(key, value);
    const Cairn__PlainReply *reply;
    request.expected = rpc_bytes(expected);
    TRY(call(PLAIN_CAS, request, &reply, error));
    *result = (struct cas_result){.refused = reply->refused, .found = reply->n_rows > 0};
    if (result->found) result->old_value = rpc_slice(reply->rows[0]->value);
    return STATUS_OK;
}

enum status cas_command(cas_function *cas, const struct slice *words, struct error *error) {
    struct cas_result result;
    TRY(shell_check_pair(words[1], words[3], error));
    TRY(cas(words[1], words[2], words[3], &result, error));
    if (!result.refused) return shell_acknowledge(STATUS_OK);
    printf("refused: %s\n", result.found ? shell_printable(result.old_value) : NO_SUCH_KEY);
    return STATUS_OK;
}

static enum status run_cas(void *arg, const struct slice *words, struct error *error) {
    (void)arg;
    return cas_command(plain_cas, words, error);
}

static enum status run_add(void *arg, const struct slice *words, struct error *error) {
    const Cairn__PlainReply *reply;
    (void)arg;
    TRY(shell_check_pair(words[1], words[2], error));
    TRY(call(PLAIN_ADD, request_of(words[1], words[2]), &reply, error));
    if (reply->n_rows > 0) puts(shell_printable(rpc_slice(reply->rows[0]->value)));
    return STATUS_OK;
}

const struct prompt_command atomic_commands[] = {
    {"cas", 4, 4, run_cas,
     "cas KEY OLD NEW      write NEW if the key holds OLD; OLD \"\" matches a missing key"},
    {"add", 3, 3, run_add, "add KEY NUMBER       add to the key's number atomically"},
    {0},
};

/* ---- the prompt of `make node` -------------------------------------------------------------- */

static enum status run_race(void *arg, const struct slice *words, struct error *error) {
    struct plain_client caller = client();
    (void)arg;
    return plain_race(&caller, words, words[3].len > 0 ? 4 : 3, error);
}

static enum status run_cross(void *arg, const struct slice *words, struct error *error) {
    struct plain_client caller = client();
    (void)arg;
    return plain_cross(&caller, words, 3, error);
}

static const struct prompt_command crowd_commands[] = {
    {"race", 3, 4, run_race,
     "race KEY CLIENTS [HOW]   concurrent clients each add 1 to the key; HOW: cas put add careless "
     "lock"},
    {"cross", 3, 3, run_cross,
     "cross KEY KEY        two clients lock both keys, in opposite order"},
    {0},
};

static void converse(void *arg) {
    const struct plain_prompt_options *options = arg;
    names_ranges = options->names_ranges;
    options->open_router();
    shell_loop(options->prompt);
    kv_router_free(shell_router);
}

int plain_prompt_run_with(struct rpc_context *context, const char *addresses,
                          const struct plain_prompt_options *options) {
    static const struct shell_layer basic = {.commands = key_commands, .keys = &plain_keys};
    static const struct shell_layer atomic = {.below = &basic, .commands = atomic_commands};
    static const struct shell_layer crowd = {.below = &atomic, .commands = crowd_commands};
    struct error error;
    shell_init(&(struct shell_layer){.below = &crowd, .commands = options->commands}, context->env);
    enum status status = shell_client_open(context, addresses, KV_PROMPT_ATTEMPTS, &error);
    if (status == STATUS_OK && shell_client.count > RAFT_MAX_VOTERS)
        status = error_set(&error, STATUS_INVALID, "at most %d addresses", RAFT_MAX_VOTERS);
    if (status == STATUS_OK)
        shell_client_run(converse, (void *)options);
    else
        fprintf(stderr, "%s\n", error.message);
    shell_client_close();
    return status == STATUS_OK ? 0 : 2;
}

int plain_prompt_run(struct rpc_context *context, const char *addresses) {
    struct plain_prompt_options options = {.prompt = "store> ",
                                           .open_router = shell_router_open_single};
    return plain_prompt_run_with(context, addresses, &options);
}
