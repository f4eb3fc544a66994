/* test_rest_server.c - the REST server's limits, with slow and idle clients on a simulated
 * machine. */
#include "env_sim.h"
#include "etcd_api.h"
#include "harness.h"
#include "mem.h"
#include "rest_service.h"

enum { PORT = 80, MIB = 1024 * 1024, VALUE_BYTES = 8 * MIB, BLOB_BYTES = 60000, BLOBS = 200 };

#define GET_VALUE "GET /kv/a HTTP/1.0\r\n\r\n"
#define RANGE "POST /v3/kv/range HTTP/1.1\r\nHost: a\r\n\r\n"
#define GET_VERSION "GET /version HTTP/1.1\r\nHost: a\r\n\r\n"
#define SNAPSHOT "POST /v3/maintenance/snapshot HTTP/1.1\r\nHost: a\r\n\r\n"

static uint8_t zeros[VALUE_BYTES];

static struct {
    struct sim *sim;
    struct metrics *metrics;
    struct port *port;
    struct http_server *server;
    size_t blobs_sent, cancelled;
} world;

static void on_range(struct grpc_call *call, struct slice message) {
    (void)message;
    Mvccpb__KeyValue kv = MVCCPB__KEY_VALUE__INIT, *kvs = &kv;
    Etcdserverpb__RangeResponse response = ETCDSERVERPB__RANGE_RESPONSE__INIT;
    kv.value = (ProtobufCBinaryData){VALUE_BYTES, zeros};
    response.n_kvs = 1;
    response.kvs = &kvs;
    grpc_call_send_message(call, &response.base);
    grpc_call_finish(call, GRPC_OK, "");
}

/* The stream never ends. */
static void send_blobs(struct grpc_call *call) {
    Etcdserverpb__SnapshotResponse response = ETCDSERVERPB__SNAPSHOT_RESPONSE__INIT;
    response.blob = (ProtobufCBinaryData){BLOB_BYTES, zeros};
    for (; world.blobs_sent < BLOBS && grpc_call_writable(call); world.blobs_sent++)
        grpc_call_send_message(call, &response.base);
}

static void on_snapshot(struct grpc_call *call, struct slice message) {
    (void)message;
    send_blobs(call);
}

static void on_cancel(struct grpc_call *call) {
    (void)call;
    world.cancelled++;
}

static void set_up(struct rest_options options) {
    static const struct grpc_handler range = {.on_message = on_range};
    static const struct grpc_handler snapshot = {
        .on_message = on_snapshot, .on_writable = send_blobs, .on_cancel = on_cancel};
    static const struct grpc_method methods[] = {
        {"/etcdserverpb.KV/Range", &etcdserverpb__range_request__descriptor,
         &etcdserverpb__range_response__descriptor, .handler = &range},
        {"/etcdserverpb.Maintenance/Snapshot", &etcdserverpb__snapshot_request__descriptor,
         &etcdserverpb__snapshot_response__descriptor, .handler = &snapshot,
         .server_streaming = true}};
    static const struct grpc_service service = {methods, ARRAY_LEN(methods), NULL};
    world.sim = sim_new(&(struct sim_options){.seed = 1});
    struct env *env = sim_env(world.sim, sim_add(world.sim, NULL, NULL));
    options.metrics = world.metrics = metrics_new();
    options.service = &service;
    struct port_options port = port_options_default();
    port.host = "";
    port.port = PORT;
    assert_ok(port_listen(env, &port, &world.port, NULL), NULL);
    world.server = http_server_new(env);
    rest_service_add(world.server, &options);
    struct port_protocol protocol = http_server_protocol(world.server);
    port_add(world.port, &protocol);
    sim_add(world.sim, NULL, NULL);
}

static void tear_down(void) {
    http_server_free(world.server);
    port_free(world.port);
    sim_run(world.sim, 10 * NS_PER_S);
    sim_free(world.sim);
    metrics_free(world.metrics);
}

struct client {
    bool stalled;
    size_t pause_at_bytes; /* 0: never */
    struct stream *socket; /* NULL once it is closed */
    size_t received_bytes;
    char status[sizeof("HTTP/1.1 200")];
};

static void on_input(void *arg, struct stream *socket) {
    struct client *client = arg;
    struct slice input = stream_input(socket);
    for (size_t i = 0; i < input.len && client->received_bytes + i + 1 < sizeof(client->status);
         i++)
        client->status[client->received_bytes + i] = (char)input.data[i];
    client->received_bytes += input.len;
    stream_consume(socket, input.len);
    if (client->pause_at_bytes > 0 && client->received_bytes >= client->pause_at_bytes)
        stream_pause(socket);
}

static void on_close(void *arg, struct stream *socket, enum status reason) {
    (void)socket;
    (void)reason;
    ((struct client *)arg)->socket = NULL;
}

static void ask(struct client *client, const char *request) {
    static const struct stream_handler handler = {.on_input = on_input, .on_close = on_close};
    client->socket = env_dial(sim_env(world.sim, 2), sim_address(world.sim, 1), PORT, NS_PER_S,
                              &handler, client);
    stream_write(client->socket, slice_of_string(request));
    if (client->stalled) stream_pause(client->socket);
    sim_run(world.sim, 10 * NS_PER_S);
}

static void resume(struct client *client) {
    if (client->socket != NULL) stream_resume(client->socket);
    sim_run(world.sim, 10 * NS_PER_S);
}

TEST("1", 3, a_stream_waits_for_its_reader_but_an_incomplete_request_times_out) {
    set_up((struct rest_options){0});
    struct client reader = {.stalled = true}, writer = {0};
    ask(&reader, SNAPSHOT);
    ask(&writer, "PUT /kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\n1");
    assert_non_null(writer.socket);
    sim_run(world.sim, REST_TIMEOUT_S * NS_PER_S);
    assert_null(writer.socket);
    assert_in_range(world.blobs_sent, 1, BLOBS / 2);
    resume(&reader);
    assert_true(reader.received_bytes > BLOBS * BLOB_BYTES / 3 * 4);
    stream_close(reader.socket);
    sim_run(world.sim, NS_PER_S);
    assert_int_equal(1, world.cancelled);
    tear_down();
}

TEST("1", 4, slow_readers_get_whole_responses_up_to_the_buffer_limit) {
    set_up((struct rest_options){.max_buffered_bytes = VALUE_BYTES + MIB});
    struct client first = {.stalled = true}, second = {.stalled = true};
    ask(&first, GET_VALUE);
    ask(&second, GET_VALUE);
    resume(&first);
    resume(&second);
    assert_true(first.socket == NULL && second.socket == NULL);
    assert_int_equal(1,
                     (first.received_bytes > VALUE_BYTES) + (second.received_bytes > VALUE_BYTES));
    tear_down();
}

TEST("1", 2, a_response_times_out_only_if_its_reader_makes_no_progress) {
    set_up((struct rest_options){0});
    struct client slow = {.stalled = true}, stuck = {.stalled = true};
    ask(&slow, GET_VALUE);
    ask(&stuck, GET_VALUE);
    for (int round = 0; round < 5; round++) {
        slow.pause_at_bytes += MIB;
        resume(&slow);
        sim_run(world.sim, REST_TIMEOUT_S / 2 * NS_PER_S);
    }
    slow.pause_at_bytes = 0;
    resume(&slow);
    resume(&stuck);
    assert_true(slow.received_bytes > VALUE_BYTES);
    assert_true(stuck.socket == NULL && stuck.received_bytes < VALUE_BYTES);
    tear_down();
}

TEST("1", 4, a_stalled_stream_is_closed_before_a_client_that_reads_a_larger_response) {
    set_up((struct rest_options){.max_buffered_bytes = VALUE_BYTES + BLOB_BYTES});
    struct client stalled = {.stalled = true}, reader = {0};
    ask(&stalled, SNAPSHOT);
    assert_int_equal(0, world.cancelled);
    ask(&reader, GET_VALUE);
    assert_true(reader.received_bytes > VALUE_BYTES);
    assert_int_equal(1, world.cancelled);
    tear_down();
}

TEST("1", 1, the_next_request_waits_until_a_large_response_has_been_converted) {
    set_up((struct rest_options){0});
    struct client client = {0};
    ask(&client, RANGE RANGE);
    assert_string_equal("HTTP/1.1 200", client.status);
    assert_in_range(client.received_bytes / 2, VALUE_BYTES / 3 * 4, VALUE_BYTES / 3 * 4 + 1000);
    tear_down();
}

TEST("1", 4, a_response_counts_against_the_buffer_limit_while_it_is_converted) {
    set_up((struct rest_options){.max_buffered_bytes = VALUE_BYTES / 2});
    struct client client = {0};
    ask(&client, RANGE);
    assert_null(client.socket);
    assert_int_equal(0, client.received_bytes);
    tear_down();
}

TEST("1", 0, a_client_of_http_1_0_is_not_told_to_continue) {
    set_up((struct rest_options){0});
    struct client old = {0}, new = {0};
    ask(&old, "PUT /kv/a HTTP/1.0\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n");
    ask(&new, "PUT /kv/a HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n");
    assert_string_equal("", old.status);
    assert_string_equal("HTTP/1.1 100", new.status);
    tear_down();
}

TEST("1", 0, a_new_connection_replaces_an_idle_one_but_not_a_stream) {
    set_up((struct rest_options){.max_connections = 1});
    struct client idle = {0}, streaming = {0}, surplus = {0};
    ask(&idle, GET_VERSION);
    assert_non_null(idle.socket);
    ask(&streaming, SNAPSHOT);
    assert_null(idle.socket);
    ask(&surplus, GET_VERSION);
    assert_string_equal("HTTP/1.1 200", streaming.status);
    assert_string_equal("HTTP/1.1 503", surplus.status);
    assert_int_equal(0, world.cancelled);
    tear_down();
}
