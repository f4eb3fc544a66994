/* The etcd API on simulated clusters with faults, moves, splits and merges. CAIRN_SEED=n replays
 * one history, CAIRN_SEEDS=n runs that many.
 *
 * Revisions name the order in which operations took effect, so checking linearizability needs no
 * search: that order must respect real time, and every response must match the state at its
 * revision. The watchers supply the history, and each of them must see all of it.
 *
 * Keys come in pairs. A write stores its own number under "bK", and in the same transaction either
 * stores it under "aK" or deletes that key. */
#include <inttypes.h>

#include "chaos.h"
#include "codec.h"
#include "etcd_layout.h"
#include "local_call.h"

enum { CLIENTS = 8, WATCHERS = 3, PAIRS = 4, OPS_MAX = 40000, ROUNDS = 60 };

enum op_kind { OP_PUT, OP_DELETE, OP_SWAP, OP_READ, OP_GET, OP_STALE_READ, OP_KIND_COUNT };

struct key_space {
    uint64_t a[PAIRS], b[PAIRS]; /* 0: absent */
};

struct op {
    enum op_kind kind;
    uint8_t pair;
    bool succeeded;
    uint64_t expected;  /* SWAP: the value of bK */
    int64_t floor;      /* the highest revision that anyone had seen when it began */
    int64_t revision;   /* of its response; 0: none */
    int64_t applied_at; /* according to the watchers */
    struct key_space read;
};

struct watcher {
    struct local_call *call;
    int64_t revision;
    struct key_space keys;
};

struct world {
    struct chaos chaos;
    struct prng *prng;
    struct op ops[OPS_MAX]; /* from 1 */
    uint64_t op_count;
    struct local_call *calls[CLIENTS], *compaction;
    uint64_t current_op[CLIENTS];
    struct watcher watchers[WATCHERS];
    struct key_space history[OPS_MAX + 2]; /* by revision */
    int64_t history_end, seen;
    bool draining;
};

/* NULL if the chosen machine is down. */
static struct local_call *call_any_node(struct world *world, const char *method) {
    struct cairn_node *node = sim_node(world->chaos.cluster.sim, chaos_machine(&world->chaos));
    return node != NULL ? local_call_open(cairn_node_etcd(node), method) : NULL;
}

static uint64_t *slot_of(struct key_space *keys, const Mvccpb__KeyValue *kv) {
    return &(kv->key.data[0] == 'a' ? keys->a : keys->b)[kv->key.data[1]];
}

static uint64_t value_of(const Mvccpb__KeyValue *kv) {
    return kv != NULL && kv->value.len > 0 ? load_u64le(kv->value.data) : 0;
}

static void assert_transient(const struct local_call *call) {
    if (call->code != GRPC_UNAVAILABLE) fail_msg("%s: %s", call->call.method->path, call->text);
}

/* ---- clients -------------------------------------------------------------------------------- */

static void send_write(struct local_call *call, const struct op *op, uint64_t number) {
    uint8_t keys[2][2] = {{'a', op->pair}, {'b', op->pair}}, value[8], expected[8];
    store_u64le(value, number);
    store_u64le(expected, op->expected);
    Etcdserverpb__RequestOp *steps[2];
    for (size_t i = 0; i < 2; i++) {
        steps[i] = etcd_message_new(&call->arena, &etcdserverpb__request_op__descriptor);
        steps[i]->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
        steps[i]->request_put =
            etcd_message_new(&call->arena, &etcdserverpb__put_request__descriptor);
        steps[i]->request_put->key = (ProtobufCBinaryData){2, keys[i]};
        steps[i]->request_put->value = (ProtobufCBinaryData){8, value};
    }
    Etcdserverpb__DeleteRangeRequest deletion = ETCDSERVERPB__DELETE_RANGE_REQUEST__INIT;
    if (op->kind == OP_DELETE) {
        deletion.key = (ProtobufCBinaryData){2, keys[0]};
        steps[0]->request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_DELETE_RANGE;
        steps[0]->request_delete_range = &deletion;
    }
    Etcdserverpb__Compare *compare =
        etcd_message_new(&call->arena, &etcdserverpb__compare__descriptor);
    compare->key = (ProtobufCBinaryData){2, keys[1]};
    if (op->expected != 0) { /* otherwise the default: its version is 0 */
        compare->target = ETCDSERVERPB__COMPARE__COMPARE_TARGET__VALUE;
        compare->target_union_case = ETCDSERVERPB__COMPARE__TARGET_UNION_VALUE;
        compare->value = (ProtobufCBinaryData){8, expected};
    }
    Etcdserverpb__TxnRequest txn = ETCDSERVERPB__TXN_REQUEST__INIT;
    txn.n_compare = op->kind == OP_SWAP;
    txn.compare = &compare;
    txn.n_success = 2;
    txn.success = steps;
    local_call_send(call, &txn);
}

static void send_read(struct local_call *call, const struct op *op) {
    uint8_t key[2] = {'b', op->pair};
    Etcdserverpb__RangeRequest range = ETCDSERVERPB__RANGE_REQUEST__INIT;
    range.key = (ProtobufCBinaryData){2, key};
    if (op->kind != OP_GET) range.key = range.range_end = rpc_bytes(ETCD_UNBOUNDED);
    range.serializable = op->kind == OP_STALE_READ;
    local_call_send(call, &range);
}

static void start_op(struct world *world, size_t client) {
    struct op op = {.kind = (enum op_kind)prng_below(world->prng, OP_KIND_COUNT),
                    .floor = world->seen};
    op.pair = (uint8_t)prng_below(world->prng, PAIRS);
    op.expected = world->history[world->history_end].b[op.pair];
    struct local_call *call = call_any_node(world, op.kind < OP_READ ? "KV/Txn" : "KV/Range");
    if (call == NULL) return;
    assert_true(++world->op_count < OPS_MAX);
    world->ops[world->op_count] = op;
    world->calls[client] = call;
    world->current_op[client] = world->op_count;
    if (op.kind < OP_READ)
        send_write(call, &op, world->op_count);
    else
        send_read(call, &op);
}

static void record_response(struct world *world, struct op *op, struct local_call *call) {
    if (call->code != GRPC_OK) {
        assert_transient(call);
    } else if (op->kind < OP_READ) {
        const Etcdserverpb__TxnResponse *response = call->responses[0];
        op->revision = response->header->revision;
        op->succeeded = response->succeeded;
    } else {
        const Etcdserverpb__RangeResponse *response = call->responses[0];
        op->revision = response->header->revision;
        for (size_t i = 0; i < response->n_kvs; i++)
            *slot_of(&op->read, response->kvs[i]) = value_of(response->kvs[i]);
    }
    if (op->kind != OP_STALE_READ && op->revision > world->seen) world->seen = op->revision;
}

/* Now and then a client gives up, so that a partitioned node does not hold all of them. */
static void step_client(struct world *world, size_t client) {
    struct local_call *call = world->calls[client];
    if (call != NULL) {
        if (!call->finished && prng_below(world->prng, 200) > 0) return;
        if (call->finished) record_response(world, &world->ops[world->current_op[client]], call);
        local_call_free(call);
        world->calls[client] = NULL;
    }
    if (!world->draining && prng_below(world->prng, 4) == 0) start_op(world, client);
}

/* ---- watchers ------------------------------------------------------------------------------- */

static void extend_history(struct world *world, uint64_t number) {
    struct op *op = &world->ops[number];
    struct key_space keys = world->history[world->history_end];
    if (op->applied_at != 0) fail_msg("write %" PRIu64 " was applied twice", number);
    if (op->kind == OP_SWAP) assert_int_equal(op->expected, keys.b[op->pair]);
    keys.a[op->pair] = op->kind == OP_DELETE ? 0 : number;
    keys.b[op->pair] = number;
    op->applied_at = ++world->history_end;
    assert_true(op->applied_at > op->floor);
    world->history[world->history_end] = keys;
}

static void take_events(struct world *world, struct watcher *watcher,
                        const Etcdserverpb__WatchResponse *response) {
    assert_false(response->canceled);
    if (!response->created && response->n_events == 0)
        assert_int_equal(watcher->revision, response->header->revision);
    for (size_t i = 0; i < response->n_events; i++) {
        const Mvccpb__Event *event = response->events[i];
        assert_int_equal(watcher->revision + 1, event->kv->mod_revision);
        assert_int_equal(*slot_of(&watcher->keys, event->kv), value_of(event->prev_kv));
        *slot_of(&watcher->keys, event->kv) = value_of(event->kv);
        if (event->kv->key.data[0] == 'a') {
            if (i + 1 == response->n_events) fail_msg("a revision was divided");
            continue;
        }
        if (++watcher->revision > world->history_end) extend_history(world, value_of(event->kv));
        assert_memory_equal(&world->history[watcher->revision], &watcher->keys,
                            sizeof watcher->keys);
    }
    if (watcher->revision > world->seen) world->seen = watcher->revision;
}

static void resume_watch(struct world *world, struct watcher *watcher) {
    local_call_free(watcher->call);
    watcher->call = call_any_node(world, "Watch/Watch");
    if (watcher->call == NULL) return;
    Etcdserverpb__WatchCreateRequest create = ETCDSERVERPB__WATCH_CREATE_REQUEST__INIT;
    Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
    create.range_end = rpc_bytes(ETCD_UNBOUNDED);
    create.start_revision = watcher->revision + 1;
    create.prev_kv = create.progress_notify = true;
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;
    watcher->call->requires_leader = prng_below(world->prng, 2) == 0;
    local_call_send(watcher->call, &request);
}

static void request_progress(struct local_call *call) {
    Etcdserverpb__WatchProgressRequest progress = ETCDSERVERPB__WATCH_PROGRESS_REQUEST__INIT;
    Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_PROGRESS_REQUEST;
    request.progress_request = &progress;
    local_call_send(call, &request);
}

static void step_watcher(struct world *world, struct watcher *watcher) {
    struct local_call *call = watcher->call;
    for (void *response; call != NULL && (response = local_call_take(call)) != NULL;)
        take_events(world, watcher, response);
    if (call != NULL && call->finished) assert_transient(call);
    if (call == NULL || call->finished)
        resume_watch(world, watcher);
    else if (prng_below(world->prng, 50) == 0)
        local_call_stall(call, !world->draining && prng_below(world->prng, 4) == 0);
    else if (prng_below(world->prng, 50) == 0)
        request_progress(call);
}

/* ---- a history ------------------------------------------------------------------------------ */

static void run_clients(struct world *world, uint64_t duration_ms) {
    for (uint64_t elapsed_ms = 0; elapsed_ms < duration_ms; elapsed_ms += 4) {
        for (size_t i = 0; i < WATCHERS; i++)
            step_watcher(world, &world->watchers[i]);
        for (size_t i = 0; i < CLIENTS; i++)
            step_client(world, i);
        sim_run(world->chaos.cluster.sim, 4 * NS_PER_MS);
    }
}

static void compact_behind_watchers(struct world *world) {
    Etcdserverpb__CompactionRequest request = ETCDSERVERPB__COMPACTION_REQUEST__INIT;
    request.revision = INT64_MAX;
    request.physical = prng_below(world->prng, 2) == 0;
    for (size_t i = 0; i < WATCHERS; i++)
        if (world->watchers[i].revision < request.revision)
            request.revision = world->watchers[i].revision;
    local_call_free(world->compaction);
    world->compaction = call_any_node(world, "KV/Compact");
    if (world->compaction != NULL) local_call_send(world->compaction, &request);
}

static void disturb(struct world *world) {
    struct chaos *chaos = &world->chaos;
    if (prng_below(world->prng, 2) == 0) chaos_fault(chaos);
    if (prng_below(world->prng, 15) == 0) chaos_join(chaos);
    if (prng_below(world->prng, 5) == 0) compact_behind_watchers(world);
    if (prng_below(world->prng, 6) == 0)
        sim_cluster_split(&chaos->cluster, chaos_machine(chaos), "/1");
    chaos_transfer(chaos);
    chaos_merge(chaos);
    chaos_move(chaos);
    chaos_move(chaos);
}

static void check_op(const struct world *world, const struct op *op) {
    assert_true(op->revision <= world->history_end);
    const struct key_space *keys = &world->history[op->revision];
    if (op->kind != OP_STALE_READ && op->revision < op->floor)
        fail_msg("revision %" PRId64 " was served after %" PRId64, op->revision, op->floor);
    assert_int_equal(op->succeeded ? op->revision : 0, op->applied_at);
    if (op->kind == OP_GET)
        assert_int_equal(keys->b[op->pair], op->read.b[op->pair]);
    else if (op->kind >= OP_READ)
        assert_memory_equal(keys, &op->read, sizeof *keys);
    else if (!op->succeeded)
        assert_true(op->kind == OP_SWAP && keys->b[op->pair] != op->expected);
}

static void heal_and_check(struct world *world) {
    sim_heal(world->chaos.cluster.sim);
    chaos_restart_all(&world->chaos);
    int64_t goal = world->seen + 50;
    for (int i = 0; i < 200 && world->seen < goal; i++)
        run_clients(world, 200);
    if (world->seen < goal) fail_msg("writes do not resume after the faults");
    world->draining = true;
    run_clients(world, 15000);
    for (size_t i = 0; i < WATCHERS; i++)
        assert_int_equal(world->seen, world->watchers[i].revision);
    for (uint64_t i = 1; i <= world->op_count; i++)
        if (world->ops[i].revision != 0) check_op(world, &world->ops[i]);
}

static void run_history(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    struct chaos *chaos = &world->chaos;
    chaos_prepare(chaos, seed);
    for (uint64_t node = 1; node <= NODES && seed % 3 == 1; node++)
        chaos->cluster.options[node].writes_per_turn = 1;
    sim_cluster_form(&chaos->cluster);
    world->prng = sim_prng(chaos->cluster.sim);
    world->history_end = world->seen = 1;
    for (size_t i = 0; i < WATCHERS; i++)
        world->watchers[i].revision = 1;
    for (int round = 0; round < ROUNDS; round++) {
        run_clients(world, prng_between(world->prng, 20, 800));
        disturb(world);
        chaos_check_alive(chaos);
    }
    heal_and_check(world);
    printf("operations %" PRIu64 " revisions %" PRId64 " crashes %d cuts %d moves %d merges %d\n",
           world->op_count, world->seen, chaos->crashes, chaos->cuts, chaos->moves, chaos->merges);
    sim_cluster_stop(&chaos->cluster);
    for (size_t i = 0; i < CLIENTS; i++)
        local_call_free(world->calls[i]);
    for (size_t i = 0; i < WATCHERS; i++)
        local_call_free(world->watchers[i].call);
    local_call_free(world->compaction);
    mem_free(world);
}

TEST("1", 0, histories_are_linearizable_and_watches_are_complete) {
    TEST_LIMIT(600000);
    for_each_seed(4, run_history);
}
