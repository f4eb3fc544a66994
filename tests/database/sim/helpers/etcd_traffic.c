/* etcd_traffic.c - see etcd_traffic.h. */
#include "etcd_traffic.h"

#include <inttypes.h>

#include "codec.h"
#include "etcd_api.h"
#include "harness.h"
#include "mem.h"
#include "rpc.h"

#define KEY SLICE_LITERAL("traffic")
#define RECONNECT_PAUSE_NS (200 * NS_PER_MS)
#define CATCH_UP_LIMIT_NS (60 * NS_PER_S)

struct traffic_put {
    struct etcd_traffic *traffic;
    struct grpc_client_call *call;
    struct env_timer timeout;
    bool was_refused;
    int64_t acknowledged_revision, watched_revision; /* 0: none */
};

static struct grpc_channel *open_channel(const struct etcd_traffic *traffic, uint64_t machine) {
    const char *host = sim_address(traffic->arrivals.cluster->sim, machine);
    return grpc_channel_new(traffic->arrivals.env, host, SIM_CLUSTER_PORT);
}

/* ---- puts ----------------------------------------------------------------------------------- */

static void on_put_response(void *arg, struct slice message) {
    struct traffic_put *put = arg;
    Etcdserverpb__PutResponse *response =
        etcdserverpb__put_response__unpack(NULL, message.len, message.data);
    assert_non_null(response);
    put->acknowledged_revision = response->header->revision;
    if (put->acknowledged_revision > put->traffic->revision)
        put->traffic->revision = put->acknowledged_revision;
    etcdserverpb__put_response__free_unpacked(response, NULL);
}

static void on_put_end(void *arg, const struct grpc_result *result) {
    struct traffic_put *put = arg;
    struct outcome_counts *counts = &put->traffic->arrivals.counts;
    env_timer_stop(&put->timeout);
    put->was_refused = result->code == GRPC_RESOURCE_EXHAUSTED;
    if (result->code == GRPC_OK)
        counts->succeeded++;
    else if (put->was_refused)
        counts->failed++;
    else if (result->code == GRPC_UNAVAILABLE || result->code == GRPC_DEADLINE_EXCEEDED)
        counts->unknown++;
    else
        fail_msg("a put failed: %s", result->text);
}

static void on_put_timeout(void *arg) {
    struct traffic_put *put = arg;
    grpc_client_cancel(put->call);
    put->traffic->arrivals.counts.unknown++;
}

static void start_put(void *arg, uint64_t machine) {
    struct etcd_traffic *traffic = arg;
    struct env *env = traffic->arrivals.env;
    uint8_t *value = mem_zalloc(traffic->value_bytes);
    store_u64le(value, traffic->put_count);
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    request.key = rpc_bytes(KEY);
    request.value = rpc_bytes(slice_of(value, traffic->value_bytes));

    struct traffic_put *put = MEM_NEW(struct traffic_put);
    put->traffic = traffic;
    MEM_GROW(traffic->puts, traffic->put_count, traffic->put_capacity);
    traffic->puts[traffic->put_count++] = put;
    env_timer_init(&put->timeout, on_put_timeout, put);
    env_timer_start(env, &put->timeout, env_deadline_ns(env, traffic->timeout_ns));

    struct grpc_call_options options = {.path = "/etcdserverpb.KV/Put",
                                        .timeout_ns = traffic->timeout_ns,
                                        .on_message = on_put_response,
                                        .on_end = on_put_end,
                                        .arg = put};
    if (traffic->channels[machine] == NULL)
        traffic->channels[machine] = open_channel(traffic, machine);
    put->call = grpc_channel_unary(traffic->channels[machine], &options, &request.base);
    mem_free(value);
}

/* ---- watchers ------------------------------------------------------------------------------- */

static void take_event(struct traffic_watcher *watcher, const Mvccpb__KeyValue *kv) {
    uint64_t number = load_u64le(kv->value.data);
    assert_true(number < watcher->traffic->put_count);
    assert_int_equal(watcher->revision + 1, kv->mod_revision);
    struct traffic_put *put = watcher->traffic->puts[number];
    if (put->watched_revision != 0 && put->watched_revision != kv->mod_revision)
        fail_msg("put %" PRIu64 " was applied twice", number);
    watcher->revision = put->watched_revision = kv->mod_revision;
}

void traffic_watcher_reconnect(struct traffic_watcher *watcher) {
    struct env *env = watcher->traffic->arrivals.env;
    if (watcher->call != NULL) grpc_client_cancel(watcher->call);
    watcher->call = NULL;
    watcher->disconnections++;
    watcher->node_index++;
    env_timer_start(env, &watcher->reconnect, env_deadline_ns(env, RECONNECT_PAUSE_NS));
}

static void on_watch_response(void *arg, struct slice message) {
    Etcdserverpb__WatchResponse *response =
        etcdserverpb__watch_response__unpack(NULL, message.len, message.data);
    assert_non_null(response);
    for (size_t i = 0; i < response->n_events; i++)
        take_event(arg, response->events[i]->kv);
    if (response->canceled) traffic_watcher_reconnect(arg);
    etcdserverpb__watch_response__free_unpacked(response, NULL);
}

static void on_watch_end(void *arg, const struct grpc_result *result) {
    struct traffic_watcher *watcher = arg;
    if (result->code != GRPC_UNAVAILABLE) fail_msg("a watch failed: %s", result->text);
    watcher->call = NULL;
    traffic_watcher_reconnect(watcher);
}

static void connect_watcher(void *arg) {
    struct traffic_watcher *watcher = arg;
    const struct etcd_traffic *traffic = watcher->traffic;
    Etcdserverpb__WatchCreateRequest create = ETCDSERVERPB__WATCH_CREATE_REQUEST__INIT;
    create.key = rpc_bytes(KEY);
    create.start_revision = watcher->revision + 1;
    Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;

    struct grpc_call_options options = {.path = "/etcdserverpb.Watch/Watch",
                                        .on_message = on_watch_response,
                                        .on_end = on_watch_end,
                                        .arg = watcher};
    if (watcher->channel != NULL) grpc_channel_free(watcher->channel);
    watcher->channel =
        open_channel(traffic, machine_of_index(traffic->arrivals.cluster, watcher->node_index));
    watcher->call = grpc_channel_start(watcher->channel, &options);
    grpc_client_send_message(watcher->call, &request.base);
    grpc_client_pause(watcher->call, watcher->is_stalled);
}

struct traffic_watcher *etcd_traffic_watch(struct etcd_traffic *traffic, uint64_t node_index) {
    assert_true(traffic->watcher_count < ETCD_TRAFFIC_WATCHERS_MAX);
    struct traffic_watcher *watcher = &traffic->watchers[traffic->watcher_count++];
    *watcher =
        (struct traffic_watcher){.traffic = traffic, .node_index = node_index, .revision = 1};
    env_timer_init(&watcher->reconnect, connect_watcher, watcher);
    connect_watcher(watcher);
    return watcher;
}

void traffic_watcher_stall(struct traffic_watcher *watcher, bool is_stalled) {
    watcher->is_stalled = is_stalled;
    if (watcher->call != NULL) grpc_client_pause(watcher->call, is_stalled);
}

/* ---- the whole ------------------------------------------------------------------------------ */

static bool has_caught_up(void *arg) {
    const struct traffic_watcher *watcher = arg;
    return watcher->is_stalled || watcher->revision >= watcher->traffic->revision;
}

void etcd_traffic_check(struct etcd_traffic *traffic) {
    arrivals_drain(&traffic->arrivals);
    for (size_t i = 0; i < traffic->watcher_count; i++) {
        struct traffic_watcher *watcher = &traffic->watchers[i];
        if (!sim_run_until(traffic->arrivals.cluster->sim, has_caught_up, watcher,
                           CATCH_UP_LIMIT_NS))
            fail_msg("watcher %zu is stuck at revision %" PRId64 " of %" PRId64 ", after %" PRIu64
                     " disconnections",
                     i, watcher->revision, traffic->revision, watcher->disconnections);
    }
    for (size_t i = 0; i < traffic->put_count; i++) {
        const struct traffic_put *put = traffic->puts[i];
        if (put->was_refused || put->acknowledged_revision != 0)
            assert_int_equal(put->acknowledged_revision, put->watched_revision);
    }
}

struct etcd_traffic *etcd_traffic_new(struct sim_cluster *cluster) {
    struct etcd_traffic *traffic = MEM_NEW(struct etcd_traffic);
    arrivals_init(&traffic->arrivals, cluster, start_put, traffic);
    traffic->value_bytes = sizeof(uint64_t);
    traffic->timeout_ns = 5 * NS_PER_S;
    return traffic;
}

void etcd_traffic_free(struct etcd_traffic *traffic) {
    arrivals_set_rate(&traffic->arrivals, 0);
    for (size_t i = 0; i < ARRAY_LEN(traffic->channels); i++)
        if (traffic->channels[i] != NULL) grpc_channel_free(traffic->channels[i]);
    for (size_t i = 0; i < traffic->watcher_count; i++) {
        grpc_channel_free(traffic->watchers[i].channel);
        env_timer_stop(&traffic->watchers[i].reconnect);
    }
    for (size_t i = 0; i < traffic->put_count; i++)
        mem_free(traffic->puts[i]);
    mem_free(traffic->puts);
    mem_free(traffic);
}
