/* kv_bench.c - raw replicated puts, below SQL: how fast the log, Raft and the engine are by
 * themselves.
 *
 *   kv_bench PORT NODES CONNECTIONS REQUESTS_IN_FLIGHT SECONDS
 *
 * Node n listens on PORT + n - 1. Each connection keeps so many puts of 100 bytes to random keys
 * under way at the leaders. Then every key written is read back. Only if all have their last value
 * does it print puts a second and the latency seen by the client. Any error ends the run. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "env_uv.h"
#include "kv.pb-c.h"
#include "kv_router.h"
#include "mem.h"
#include "mvcc.h"
#include "range.pb-c.h"
#include "ranges.h"
#include "rpc_client.h"
#include "store.pb-c.h"

enum { KEY_SPACE = 1000000, KEYS_PER_ROUTE = 4000, VALUE_BYTES = 100 };
enum { NODES_MAX = 15, IN_FLIGHT_MAX = 4096, SECONDS_MAX = 86400 };
#define TIMEOUT_NS (20 * NS_PER_S) /* of one operation, redirects included */

/* Where a run of keys was last found. */
struct route {
    uint64_t range;
    size_t node; /* from 0 */
};

struct bench {
    struct env *env;
    struct rpc_context rpc;
    struct rpc_client *clients[RPC_CONNECTIONS_DEFAULT][NODES_MAX]; /* created on first use */
    size_t port, nodes, connections, in_flight, slots;
    struct route routes[KEY_SPACE / KEYS_PER_ROUTE];
    uint64_t tags[KEY_SPACE]; /* the random start of each key's last value; 0: not written */
    bool reading_back;
    uint64_t end_ns;
    struct prng prng;
    struct histogram *latency_ns;
    uint64_t puts, verified;
    size_t running;
};

/* One operation in flight. Slot i owns the keys i, i + slots, ..., so no two puts race. */
struct slot {
    struct bench *bench;
    size_t index, key, node;
    uint64_t started_ns;
};

[[noreturn]] static void fail(const struct slot *slot, const char *reason) {
    fprintf(stderr, "kv_bench: %s of key %zu on port %zu: %s\n",
            slot->bench->reading_back ? "get" : "put", slot->key, slot->bench->port + slot->node,
            reason);
    exit(1);
}

static struct slice value_of(const struct slot *slot, uint8_t out[VALUE_BYTES]) {
    memset(out, 0, VALUE_BYTES);
    memcpy(out, &slot->bench->tags[slot->key], sizeof(uint64_t));
    return slice_of(out, VALUE_BYTES);
}

static struct route *route_of(const struct slot *slot) {
    return &slot->bench->routes[slot->key / KEYS_PER_ROUTE];
}

static void pack_command(const struct slot *slot, struct buf *out) {
    char key[32];
    uint8_t value[VALUE_BYTES];
    snprintf(key, sizeof key, "bench/%010zu", slot->key);
    Cairn__StoreExecute execute = CAIRN__STORE_EXECUTE__INIT;
    execute.command = slot->bench->reading_back ? MVCC_GET : MVCC_PUT;
    execute.range = route_of(slot)->range;
    execute.key = rpc_bytes(slice_of_string(key));
    rpc_pack_head(out, &execute.base);
    if (slot->bench->reading_back) {
        Cairn__KvGet get = CAIRN__KV_GET__INIT;
        get.n_keys = 1;
        get.keys = &execute.key;
        rpc_pack(out, &get.base);
    } else {
        Cairn__KvPut put = CAIRN__KV_PUT__INIT;
        put.key = execute.key;
        put.value = rpc_bytes(value_of(slot, value));
        rpc_pack(out, &put.base);
    }
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error);

static void send_command(struct slot *slot) {
    struct bench *bench = slot->bench;
    slot->node = route_of(slot)->node;
    struct rpc_client **client = &bench->clients[slot->index % bench->connections][slot->node];
    if (*client == NULL)
        *client =
            rpc_client_new(&bench->rpc, "127.0.0.1", (uint16_t)(bench->port + slot->node), NULL);
    struct request request = request_init(slot->started_ns + TIMEOUT_NS);
    struct buf command = BUF_INIT;
    pack_command(slot, &command);
    rpc_call(*client, METHOD_STORE_EXECUTE, buf_slice(&command), &request, on_reply, slot);
    buf_deinit(&command);
}

/* False: the slot has finished this phase. */
static bool choose_key(struct slot *slot) {
    struct bench *bench = slot->bench;
    if (bench->reading_back) {
        while (slot->key < KEY_SPACE && bench->tags[slot->key] == 0)
            slot->key += bench->slots;
        return slot->key < KEY_SPACE;
    }
    if (slot->started_ns >= bench->end_ns) return false;
    slot->key = slot->index + bench->slots * prng_below(&bench->prng, KEY_SPACE / bench->slots);
    bench->tags[slot->key] = prng_u64(&bench->prng) | 1;
    return true;
}

static void start(struct slot *slot) {
    slot->started_ns = env_now_ns(slot->bench->env);
    if (choose_key(slot))
        send_command(slot);
    else if (--slot->bench->running == 0)
        env_stop(slot->bench->env);
}

/* The command was not executed. The first range described is the one that holds the key. */
static void redirect(struct slot *slot, const Cairn__StoreExecuteReply *head, struct arena *arena) {
    const Cairn__RangeDescription *description = (Cairn__RangeDescription *)rpc_unpack(
        &cairn__range_description__descriptor, rpc_slice(head->description), arena);
    struct route *route = route_of(slot);
    if (description != NULL && description->n_ranges > 0) route->range = description->ranges[0]->id;
    if (head->leader > slot->bench->nodes) fail(slot, "the leader's ID is greater than NODES");
    if (head->not_leader)
        route->node = head->leader > 0 ? head->leader - 1 : (slot->node + 1) % slot->bench->nodes;
    send_command(slot);
}

static void verify(struct slot *slot, struct slice reply, struct arena *arena) {
    uint8_t value[VALUE_BYTES];
    const Cairn__KvGetReply *got =
        (Cairn__KvGetReply *)rpc_unpack(&cairn__kv_get_reply__descriptor, reply, arena);
    if (got == NULL || got->n_values != 1 || !got->values[0]->found ||
        !slice_equal(rpc_slice(got->values[0]->value), value_of(slot, value)))
        fail(slot, "it does not have the value that was written");
    slot->bench->tags[slot->key] = 0;
    slot->bench->verified++;
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    struct slot *slot = arg;
    struct bench *bench = slot->bench;
    if (status != STATUS_OK) fail(slot, error->message);
    struct arena arena;
    struct slice rest;
    arena_init(&arena, 0);
    const Cairn__StoreExecuteReply *head = (Cairn__StoreExecuteReply *)rpc_unpack_head(
        &cairn__store_execute_reply__descriptor, reply, &arena, &rest);
    if (head == NULL) fail(slot, "malformed reply");
    if (head->not_leader || head->missing != CAIRN__STORE_EXECUTE_REPLY__MISSING__NOTHING) {
        redirect(slot, head, &arena);
    } else if (bench->reading_back) {
        verify(slot, rest, &arena);
        start(slot);
    } else {
        bench->puts++;
        histogram_record(bench->latency_ns, env_now_ns(bench->env) - slot->started_ns);
        start(slot);
    }
    arena_deinit(&arena);
}

static void run_phase(struct bench *bench) {
    struct slot *slots = mem_zalloc(bench->slots * sizeof *slots);
    bench->running = bench->slots;
    for (size_t i = 0; i < bench->slots; i++) {
        slots[i] = (struct slot){.bench = bench, .index = i, .key = i};
        start(&slots[i]);
    }
    while (bench->running > 0)
        env_run(bench->env);
    mem_free(slots);
}

static void run(struct bench *bench, uint64_t seconds) {
    for (size_t i = 0; i < KEY_SPACE / KEYS_PER_ROUTE; i++)
        bench->routes[i].range = RANGE_ID_NEXT;
    uint64_t start_ns = env_now_ns(bench->env);
    bench->end_ns = start_ns + seconds * NS_PER_S;
    run_phase(bench);
    double elapsed = (double)(env_now_ns(bench->env) - start_ns) / (double)NS_PER_S;
    fprintf(stderr, "reading back %" PRIu64 " puts\n", bench->puts);
    bench->reading_back = true;
    run_phase(bench);
    printf(
        "%zu connections x %zu: %.0f puts/s, latency p50 %.2f ms, p99 %.2f ms, failed 0, %" PRIu64
        " keys read back\n",
        bench->connections, bench->in_flight, (double)bench->puts / elapsed,
        (double)histogram_quantile(bench->latency_ns, 0.5) / (double)NS_PER_MS,
        (double)histogram_quantile(bench->latency_ns, 0.99) / (double)NS_PER_MS, bench->verified);
}

static size_t argument(const char *text, const char *name, size_t max) {
    char *end;
    size_t value = strtoul(text, &end, 10);
    if (*end == '\0' && value >= 1 && value <= max) return value;
    fprintf(stderr, "kv_bench: %s must be between 1 and %zu\n", name, max);
    exit(2);
}

int main(int argc, char **argv) {
    if (argc != 6) {
        fprintf(stderr, "usage: kv_bench PORT NODES CONNECTIONS REQUESTS_IN_FLIGHT SECONDS\n");
        return 2;
    }
    static struct bench bench;
    bench.nodes = argument(argv[2], "NODES", NODES_MAX);
    bench.port = argument(argv[1], "PORT", UINT16_MAX + 1 - bench.nodes);
    bench.connections =
        argument(argv[3], "CONNECTIONS (a node limits its RPC clients)", RPC_CONNECTIONS_DEFAULT);
    bench.in_flight = argument(argv[4], "REQUESTS_IN_FLIGHT", IN_FLIGHT_MAX);
    bench.slots = bench.connections * bench.in_flight;
    size_t seconds = argument(argv[5], "SECONDS", SECONDS_MAX);
    struct log log;
    log_init_null(&log);
    struct metrics *metrics = metrics_new();
    bench.env = env_uv_new(&log);
    bench.latency_ns = histogram_new();
    rpc_context_init(&bench.rpc, bench.env, metrics);
    env_random(bench.env, "bench", &bench.prng);
    run(&bench, seconds);
    for (size_t c = 0; c < bench.connections; c++) {
        for (size_t n = 0; n < bench.nodes; n++)
            if (bench.clients[c][n] != NULL) rpc_client_free(bench.clients[c][n]);
    }
    histogram_free(bench.latency_ns);
    metrics_free(metrics);
    env_uv_free(bench.env);
    return 0;
}
