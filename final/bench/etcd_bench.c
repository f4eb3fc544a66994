/* etcd_bench.c - load for any server of the etcd API on this machine. etcd.py runs it.
 *
 *     etcd_bench put|get|watch CLIENTS CONNECTIONS MILLISECONDS PORT...
 *
 * Each client has a key of its own and one call in flight. Clients share the connections, which are
 * spread over the ports. Nothing else may write to the server meanwhile.
 *
 * put, get  print calls per second and the median and 99th percentile in milliseconds.
 * watch     opens a watch stream for each client and changes every key. When all events have
 *           arrived, it prints their number and keeps the streams until standard input ends.
 *
 * Every read must return the client's last value and revision, and every key is read at the end. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli_text.h"
#include "codec.h"
#include "env_uv.h"
#include "etcd_api.h"
#include "grpc_channel.h"
#include "mem.h"
#include "message.h"
#include "rpc.h"

enum { VALUE_BYTES = 256, CLIENTS_MAX = 100000, SET_UP_WINDOW = 256 };

struct client {
    struct grpc_channel *channel;
    char key[32];
    uint64_t puts, started_ns;
    int64_t revision;
    bool answered;
};

static struct {
    struct env *env;
    struct arena arena;
    struct client *clients;
    size_t client_count;
    void (*start)(struct client *client); /* the current phase's call */
    size_t started, pending;              /* clients; calls and events */
    uint64_t end_ns;                      /* clients repeat the call until then */
    uint64_t *latencies_ns;
    size_t calls, capacity;
    int64_t revision; /* the highest of any put */
    bool closing;
} bench;

static void require(bool condition, const char *problem) {
    if (condition) return;
    fprintf(stderr, "etcd_bench: %s\n", problem);
    exit(1);
}

static const void *unpack(const ProtobufCMessageDescriptor *type, struct slice bytes) {
    arena_reset(&bench.arena);
    const void *message = message_unpack(type, bytes, &bench.arena, ETCD_MAX_REQUEST_BYTES);
    require(message != NULL, "malformed response");
    return message;
}

/* Valid until the next call. The bytes do not compress. */
static struct slice value_of(const struct client *client) {
    static uint8_t value[VALUE_BYTES];
    struct prng prng;
    prng_seed(&prng, client->puts * CLIENTS_MAX + (uint64_t)(client - bench.clients));
    for (size_t i = 0; i < sizeof(value); i += 8)
        store_u64le(value + i, prng_u64(&prng));
    return slice_of(value, sizeof(value));
}

static void count_down(void) {
    if (--bench.pending == 0) env_stop(bench.env);
}

static void finish_client(void) {
    if (bench.started < bench.client_count) bench.start(&bench.clients[bench.started++]);
    count_down();
}

static void on_call_end(void *arg, const struct grpc_result *result) {
    struct client *client = arg;
    uint64_t now_ns = env_now_ns(bench.env);
    require(result->code == GRPC_OK, result->text);
    require(client->answered, "a call ended without a response");
    MEM_GROW(bench.latencies_ns, bench.calls, bench.capacity);
    bench.latencies_ns[bench.calls++] = now_ns - client->started_ns;
    if (now_ns < bench.end_ns)
        bench.start(client);
    else
        finish_client();
}

static void call(struct client *client, const char *path, const ProtobufCMessage *request,
                 void (*on_message)(void *, struct slice)) {
    struct grpc_call_options options = {
        .path = path, .on_message = on_message, .on_end = on_call_end, .arg = client};
    client->started_ns = env_now_ns(bench.env);
    client->answered = false;
    grpc_channel_unary(client->channel, &options, request);
}

static void on_put(void *arg, struct slice bytes) {
    struct client *client = arg;
    const Etcdserverpb__PutResponse *response =
        unpack(&etcdserverpb__put_response__descriptor, bytes);
    require(response->header != NULL && response->header->revision > client->revision,
            "a put did not raise the revision");
    client->revision = response->header->revision;
    client->answered = true;
    if (client->revision > bench.revision) bench.revision = client->revision;
}

static void start_put(struct client *client) {
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    client->puts++;
    request.key = rpc_bytes(slice_of_string(client->key));
    request.value = rpc_bytes(value_of(client));
    call(client, "/etcdserverpb.KV/Put", &request.base, on_put);
}

static void on_get(void *arg, struct slice bytes) {
    struct client *client = arg;
    const Etcdserverpb__RangeResponse *response =
        unpack(&etcdserverpb__range_response__descriptor, bytes);
    require(response->n_kvs == 1 && response->kvs[0]->mod_revision == client->revision &&
                slice_equal(rpc_slice(response->kvs[0]->value), value_of(client)),
            "a read did not return the last put");
    client->answered = true;
}

static void start_get(struct client *client) {
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    request.key = rpc_bytes(slice_of_string(client->key));
    call(client, "/etcdserverpb.KV/Range", &request.base, on_get);
}

static void on_watch(void *client, struct slice bytes) {
    const Etcdserverpb__WatchResponse *response =
        unpack(&etcdserverpb__watch_response__descriptor, bytes);
    require(!response->canceled, "a watch was cancelled");
    if (response->created) finish_client();
    for (size_t i = 0; i < response->n_events; i++) {
        require(slice_equal(rpc_slice(response->events[i]->kv->value), value_of(client)),
                "a watch received a wrong event");
        count_down();
    }
}

static void on_watch_end(void *client, const struct grpc_result *result) {
    (void)client;
    require(bench.closing, result->text);
}

static void start_watch(struct client *client) {
    struct grpc_call_options options = {.path = "/etcdserverpb.Watch/Watch",
                                        .on_message = on_watch,
                                        .on_end = on_watch_end,
                                        .arg = client};
    Etcdserverpb__WatchCreateRequest create = ETCDSERVERPB__WATCH_CREATE_REQUEST__INIT;
    Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
    create.key = rpc_bytes(slice_of_string(client->key));
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;
    grpc_client_send_message(grpc_channel_start(client->channel, &options), &request.base);
}

/* With a duration of 0, each client makes the call once, and only a few at a time. */
static void run_phase(void (*start)(struct client *client), uint64_t duration_ns) {
    bench.start = start;
    bench.end_ns = env_now_ns(bench.env) + duration_ns;
    bench.pending += bench.client_count;
    bench.started = bench.calls = 0;
    while (bench.started < bench.client_count && (duration_ns > 0 || bench.started < SET_UP_WINDOW))
        start(&bench.clients[bench.started++]);
    env_run(bench.env);
}

static int compare_latencies(const void *a, const void *b) {
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

static double percentile_ms(size_t percent) {
    size_t rank = bench.calls * percent / 100;
    return (double)bench.latencies_ns[rank] / 1e6;
}

static void measure(bool writes, uint64_t duration_ns) {
    run_phase(start_put, 0);
    int64_t revision = bench.revision;
    uint64_t start_ns = env_now_ns(bench.env);
    run_phase(writes ? start_put : start_get, duration_ns);
    double rate = (double)bench.calls * 1e9 / (double)(env_now_ns(bench.env) - start_ns);
    require(!writes || bench.revision == revision + (int64_t)bench.calls,
            "the revision does not match the number of puts");
    qsort(bench.latencies_ns, bench.calls, sizeof(uint64_t), compare_latencies);
    double median_ms = percentile_ms(50), p99_ms = percentile_ms(99);
    run_phase(start_get, 0);
    printf("%.0f %.3f %.3f\n", rate, median_ms, p99_ms);
}

static void hold_watches(void) {
    run_phase(start_watch, 0);
    bench.pending = bench.client_count; /* the events */
    run_phase(start_put, 0);
    run_phase(start_get, 0);
    printf("%zu\n", bench.client_count);
    fflush(stdout);
    while (getchar() != EOF) {
    }
}

static const char usage[] =
    "usage: etcd_bench put|get|watch CLIENTS CONNECTIONS MILLISECONDS PORT...";

static size_t number(const char *text, unsigned long max) {
    unsigned long value = 0;
    require(cli_parse_number(text, max, &value), usage);
    return value;
}

static void on_timeout(void *arg) {
    (void)arg;
    require(false, "responses or events are missing");
}

int main(int argc, char **argv) {
    require(argc >= 6, usage);
    bool writes = strcmp(argv[1], "put") == 0, watches = strcmp(argv[1], "watch") == 0;
    require(writes || watches || strcmp(argv[1], "get") == 0, usage);
    bench.client_count = number(argv[2], CLIENTS_MAX);
    size_t connections = number(argv[3], bench.client_count), ports = (size_t)argc - 5;
    uint64_t duration_ns = number(argv[4], 600000) * NS_PER_MS;
    struct log log;
    struct env_timer timeout;
    log_init_null(&log);
    bench.env = env_uv_new(&log);
    env_timer_init(&timeout, on_timeout, NULL);
    env_timer_start(bench.env, &timeout, env_deadline_ns(bench.env, duration_ns + 120 * NS_PER_S));
    arena_init(&bench.arena, 0);
    bench.clients = mem_zalloc(bench.client_count * sizeof(struct client));
    for (size_t i = 0; i < bench.client_count; i++) {
        uint16_t port = (uint16_t)number(argv[5 + i % ports], UINT16_MAX);
        bench.clients[i].channel = i < connections ? grpc_channel_new(bench.env, "127.0.0.1", port)
                                                   : bench.clients[i % connections].channel;
        snprintf(bench.clients[i].key, sizeof(bench.clients[i].key), "bench/%06zu", i);
    }
    if (watches)
        hold_watches();
    else
        measure(writes, duration_ns);
    bench.closing = true;
    for (size_t i = 0; i < connections; i++)
        grpc_channel_free(bench.clients[i].channel);
    env_uv_free(bench.env);
    return 0;
}
