/* kv_server.c - commands that arrive from other nodes: unpacked, given to the store of their range,
 * answered. */
#include "kv_router.h"
#include "leader_poll.h"
#include "mem.h"
#include "store.pb-c.h"
#include "store_internal.h"

enum { HEAD_MEMORY_BYTES = 64 * 1024 };

/* `result` is NULL if the head is all. */
static void reply(struct rpc_call *call, const Cairn__StoreExecuteReply *head,
                  const struct store_result *result) {
    struct buf bytes = BUF_INIT;
    rpc_pack_head(&bytes, &head->base);
    if (result != NULL && result->reply_memory != NULL) {
        rpc_reply_buf(call, buf_slice(&bytes), result->reply_memory);
    } else {
        if (result != NULL) buf_append_slice(&bytes, result->reply);
        rpc_reply(call, buf_slice(&bytes));
    }
    buf_deinit(&bytes);
}

static void on_result(void *arg, const struct store_result *result) {
    struct rpc_call *call = arg;
    bool not_leader = result->status == STATUS_NOT_LEADER;
    if (result->status != STATUS_OK && !not_leader) {
        rpc_reply_error(call, result->error);
        return;
    }
    Cairn__StoreExecuteReply head = CAIRN__STORE_EXECUTE_REPLY__INIT;
    head.not_leader = not_leader;
    head.leader = result->leader;
    reply(call, &head, result);
}

/* NULL: malformed, and answered. `rest`: the command's payload. */
static const Cairn__StoreExecute *unpack(struct rpc_call *call, struct slice payload,
                                         struct arena *arena, struct slice *rest) {
    const Cairn__StoreExecute *execute = (Cairn__StoreExecute *)rpc_unpack_head(
        &cairn__store_execute__descriptor, payload, arena, rest);
    if (execute != NULL) return execute;
    struct error error;
    error_set(&error, STATUS_INVALID, "malformed command");
    rpc_reply_error(call, &error);
    return NULL;
}

/* ---- one range ------------------------------------------------------------------------------ */

static void on_call(void *arg, struct rpc_call *call, struct slice payload) {
    struct store *store = arg;
    struct arena arena;
    struct slice rest;
    arena_init(&arena, HEAD_MEMORY_BYTES);
    const Cairn__StoreExecute *execute = unpack(call, payload, &arena, &rest);
    if (execute != NULL)
        store_execute(store, execute->command, rest, rpc_call_request(call), on_result, call);
    arena_deinit(&arena);
}

void kv_server_register(struct rpc_server *server, struct store *store) {
    struct rpc_method method = {
        .id = METHOD_STORE_EXECUTE, .name = "store_execute", .on_call = on_call, .arg = store};
    rpc_server_register(server, &method);
}

/* ---- many ranges ---------------------------------------------------------------------------- */

/* A command in the store of its range. */
struct ranged_call {
    struct kv_ranges *ranges;
    struct rpc_call *call;
    uint64_t range;
    bool is_read;
    size_t key_len;
    uint8_t key[];
};

static void reply_wrong_range(struct kv_ranges *ranges, struct rpc_call *call, uint64_t range,
                              struct slice key) {
    struct store *store;
    struct buf description = BUF_INIT;
    Cairn__StoreExecuteReply head = CAIRN__STORE_EXECUTE_REPLY__INIT;
    bool holds_key = ranges->ops->serve(ranges, range, key, &store) == STATUS_OK;
    head.missing = holds_key ? CAIRN__STORE_EXECUTE_REPLY__MISSING__SOME_KEYS
                             : CAIRN__STORE_EXECUTE_REPLY__MISSING__THE_KEY;
    ranges->ops->describe(ranges, key, &description);
    head.description = rpc_bytes(buf_slice(&description));
    reply(call, &head, NULL);
    buf_deinit(&description);
}

/* With where the range is, as far as this node knows: the caller may know only nodes that it has
 * left. */
static void reply_not_leader(struct kv_ranges *ranges, struct rpc_call *call, struct slice key,
                             uint64_t leader) {
    struct buf description = BUF_INIT;
    Cairn__StoreExecuteReply head = CAIRN__STORE_EXECUTE_REPLY__INIT;
    ranges->ops->describe(ranges, key, &description);
    head.not_leader = true;
    head.leader = leader;
    head.description = rpc_bytes(buf_slice(&description));
    reply(call, &head, NULL);
    buf_deinit(&description);
}

static void on_ranged_result(void *arg, const struct store_result *result) {
    struct ranged_call *ranged = arg;
    struct slice key = slice_of(ranged->key, ranged->key_len);
    if (result->status == STATUS_NOT_LEADER) kv_ranges_note_wait(ranged->ranges, ranged->range);
    if (result->status == STATUS_WRONG_RANGE)
        reply_wrong_range(ranged->ranges, ranged->call, ranged->range, key);
    else if (result->status == STATUS_NOT_LEADER)
        reply_not_leader(ranged->ranges, ranged->call, key, result->leader);
    else if (!ranged->is_read || !rpc_shed_reply(ranged->call, result->reply.len))
        on_result(ranged->call, result);
    mem_free(ranged);
}

static void execute_ranged(struct kv_ranges *ranges, struct store *store, struct rpc_call *call,
                           const Cairn__StoreExecute *execute, struct slice payload) {
    struct ranged_call *ranged = mem_alloc(sizeof(*ranged) + execute->key.len);
    ranged->ranges = ranges;
    ranged->call = call;
    ranged->range = execute->range;
    const struct command *command = store_command(store, execute->command);
    ranged->is_read = command != NULL && command->kind == COMMAND_READ;
    ranged->key_len = execute->key.len;
    if (ranged->key_len > 0) memcpy(ranged->key, execute->key.data, ranged->key_len);
    struct request request = *rpc_call_request(call);
    if (rpc_call_peer(call)->node_id != 0) request.principal = PRINCIPAL_NODE;
    store_execute(store, execute->command, payload, &request, on_ranged_result, ranged);
}

static void on_ranged_call(void *arg, struct rpc_call *call, struct slice payload) {
    struct kv_ranges *ranges = arg;
    struct arena arena;
    struct slice rest;
    arena_init(&arena, HEAD_MEMORY_BYTES);
    const Cairn__StoreExecute *execute = unpack(call, payload, &arena, &rest);
    if (execute != NULL) {
        struct store *store = NULL;
        struct slice key = rpc_slice(execute->key);
        enum status status = ranges->ops->serve(ranges, execute->range, key, &store);
        if (status == STATUS_OK) {
            execute_ranged(ranges, store, call, execute, rest);
        } else if (status == STATUS_WRONG_RANGE) {
            reply_wrong_range(ranges, call, execute->range, key);
        } else {
            reply_not_leader(ranges, call, key, 0);
        }
    }
    arena_deinit(&arena);
}

static void on_who_leads(void *arg, struct rpc_call *call, struct slice payload) {
    struct kv_ranges *ranges = arg;
    struct buf description = BUF_INIT;
    struct arena arena;
    arena_init(&arena, HEAD_MEMORY_BYTES);
    const Cairn__StoreExecute *question =
        (Cairn__StoreExecute *)rpc_unpack(&cairn__store_execute__descriptor, payload, &arena);
    struct store *store = NULL;
    if (question != NULL) {
        (void)ranges->ops->serve(ranges, question->range, rpc_slice(question->key), &store);
        ranges->ops->describe(ranges, rpc_slice(question->key), &description);
    }
    bool leads = store != NULL && store_leads(store, NULL);
    if (store != NULL && !leads) kv_ranges_note_wait(ranges, question->range);
    leader_poll_reply(call, leads ? store_status(store).term : 0, buf_slice(&description));
    buf_deinit(&description);
    arena_deinit(&arena);
}

void kv_server_register_ranges(struct rpc_server *server, struct kv_ranges *ranges) {
    struct rpc_method method = {.id = METHOD_STORE_EXECUTE,
                                .name = "store_execute",
                                .on_call = on_ranged_call,
                                .arg = ranges};
    struct rpc_method who_leads = {.id = METHOD_STORE_WHO_LEADS,
                                   .name = "store_who_leads",
                                   .on_call = on_who_leads,
                                   .arg = ranges};
    rpc_server_register(server, &method);
    rpc_server_register(server, &who_leads);
}
