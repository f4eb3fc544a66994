/* One event for many watchers: the slices of the fan-out, and the limit on unsent responses. */
#include "etcd_fixture.h"
#include "etcd_watch.h"
#include "threshold.h"

enum { STREAMS = 300, VALUE_BYTES = 20000, WINDOW = 50 /* responses that may be unsent */ };

static struct local_call *streams[STREAMS];
static struct etcd_server *server;

/* A response is unsent until the test takes it. */
static size_t unsent_bytes(const struct grpc_call *base) {
    const struct local_call *call = (const struct local_call *)base;
    return (call->response_count - call->taken_count) * VALUE_BYTES;
}

/* The first 280 watch the key k, and the others one of two intervals around it. */
static void open_streams(void) {
    static struct grpc_call_ops ops;
    static struct thresholds thresholds = {.values[THRESHOLD_GRPC_BUFFERED_BYTES] =
                                               UINT64_C(4) * WINDOW * VALUE_BYTES};
    for (size_t i = 0; i < STREAMS; i++) {
        const char *interval = i % 2 == 0 ? " range_end:l" : " range_end:m";
        streams[i] = etcd_start("Watch/Watch", "create_request{key:k%s}", i < 280 ? "" : interval);
    }
    etcd_wait_ms(100);
    server = etcd_server_of(&streams[0]->call);
    thresholds_install(server->env, &thresholds);
    ops = *streams[0]->call.ops;
    ops.unsent_bytes = unsent_bytes;
    for (size_t i = 0; i < STREAMS; i++) {
        assert_non_null(local_call_take(streams[i]));
        streams[i]->call.ops = &ops;
    }
}

static void put_value(const char *key, size_t size_bytes) {
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    request.key = rpc_bytes(slice_of_string(key));
    request.value = rpc_bytes(slice_of_string(etcd_repeat("v", size_bytes)));
    struct local_call *call = local_call_open(&server->service, "KV/Put");
    local_call_send(call, &request);
    etcd_response(call);
    local_call_free(call);
}

static void put_large_value(void) { put_value("k", VALUE_BYTES); }

/* Returns the number of streams from `first` on that had the first put's event. */
static size_t read_events(size_t first) {
    size_t count = 0;
    for (size_t i = first; i < STREAMS; i++) {
        const Etcdserverpb__WatchResponse *response = local_call_take(streams[i]);
        if (response == NULL) continue;
        assert_int_equal(2, streams[i]->taken_count);
        assert_int_equal(1, response->n_events);
        assert_int_equal(2, response->events[0]->kv->mod_revision);
        count++;
    }
    return count;
}

static void cancel_stream(size_t i) {
    grpc_call_cancel(&streams[i]->call);
    streams[i]->finished = true;
}

ETCD_TEST("1", 0, a_large_event_goes_out_as_fast_as_the_clients_read) {
    open_streams();
    put_large_value();
    for (size_t served = 0; served < STREAMS; served += WINDOW) {
        etcd_wait_ms(200);
        assert_in_range(server->feed->flow.slots_held, 0, 64);
        assert_int_equal(WINDOW, read_events(0));
    }
    assert_int_equal(0, server->feed->flow.slots_held);
}

ETCD_TEST("1", 0, clients_that_never_read_only_delay_a_large_event) {
    open_streams();
    put_large_value();
    etcd_wait_ms(3100 * STREAMS / WINDOW);
    assert_int_equal(STREAMS, read_events(0));
}

ETCD_TEST("1", 0, a_small_event_does_not_wait_for_the_large_ones_of_other_streams) {
    open_streams();
    struct local_call *other = etcd_start("Watch/Watch", "create_request{key:a}");
    etcd_received(other);
    put_large_value();
    etcd_wait_ms(100);
    ETCD_DO("KV/Put", "key:a value:x");
    assert_non_null(strstr(etcd_received(other), "a=x(3,3,1)"));
}

ETCD_TEST("1", 0, streams_that_end_while_they_wait_make_room_for_the_others) {
    open_streams();
    put_large_value();
    etcd_wait_ms(100);
    for (size_t i = STREAMS - WINDOW; i-- > 0;)
        cancel_stream(i);
    etcd_wait_ms(200);
    assert_int_equal(WINDOW, read_events(STREAMS - WINDOW));
    assert_int_equal(0, server->feed->flow.slots_held);
}

/* Sockets are only compared, so any distinct addresses will do. */
static void give_own_connection(struct local_call *call) { call->call.socket = (const void *)call; }

/* The budget holds 150 responses, and a first allowance two. */
static void expect_prompt_watchers_to_pass(size_t value_bytes) {
    static struct thresholds thresholds = {.values[THRESHOLD_GRPC_BUFFERED_BYTES] =
                                               UINT64_C(4) * 150 * VALUE_BYTES};
    thresholds_install(server->env, &thresholds);
    struct local_call *synced = etcd_start("Watch/Watch", "create_request{key:a}");
    give_own_connection(synced);
    put_large_value();
    etcd_wait_ms(100);

    put_value("a", value_bytes);
    struct local_call *lagging =
        etcd_start("Watch/Watch", "create_request{key:a start_revision:2}");
    give_own_connection(lagging);
    etcd_wait_ms(100);

    assert_int_equal(2, synced->response_count);
    assert_int_equal(2, lagging->response_count);
    size_t served = read_events(0);
    assert_in_range(served, 150, 150 + 150 / 2);
    etcd_wait_ms(100);
    assert_int_equal(STREAMS - served, read_events(0));
    assert_int_equal(0, server->feed->flow.reserve_bytes);
}

ETCD_TEST("1", 0, a_slow_connection_does_not_delay_a_large_event_for_another) {
    open_streams();
    expect_prompt_watchers_to_pass(40000);
}

ETCD_TEST("1", 0, many_slow_connections_do_not_delay_an_event_that_is_smaller_than_theirs) {
    open_streams();
    for (size_t i = 0; i < STREAMS; i++)
        give_own_connection(streams[i]);
    expect_prompt_watchers_to_pass(17000);
}

ETCD_TEST("1", 0, a_stream_that_waits_for_room_reads_its_page_at_most_twice) {
    open_streams();
    uint64_t requests = server->requests->value;
    put_large_value();
    for (size_t i = 0; i < STREAMS; i++) {
        etcd_wait_ms(20);
        size_t reader = 0;
        while (local_call_take(streams[reader]) == NULL)
            assert_true(++reader < STREAMS);
    }
    assert_in_range(server->requests->value - requests, STREAMS - WINDOW, UINT64_C(2) * STREAMS);
}

static void cancel_next_streams(void *arg) {
    (void)arg;
    assert_int_equal(256, read_events(0));
    for (size_t i = 250; i < 281; i++)
        cancel_stream(i);
}

static void send_and_interrupt(struct grpc_call *call, struct slice message) {
    static struct env_task task = {.callback = cancel_next_streams};
    local_call_on_send(call, message);
    env_post(server->env, &task);
}

ETCD_TEST("1", 0, watchers_may_end_between_two_slices_of_a_fan_out) {
    static struct grpc_call_ops ops;
    open_streams();
    ops = *streams[0]->call.ops;
    ops.send = send_and_interrupt;
    streams[0]->call.ops = &ops;
    ETCD_DO("KV/Put", "key:k value:x");
    etcd_wait_ms(100);
    assert_int_equal(STREAMS - 281, read_events(0));
}

static void pause_fan_out(void *arg) {
    (void)arg;
    run_queue_unpost(&server->feed->fan_out.task);
}

static void send_and_pause(struct grpc_call *call, struct slice message) {
    static struct env_task task = {.callback = pause_fan_out};
    local_call_on_send(call, message);
    env_post(server->env, &task);
}

static void pause_after_each_first_slice(void) {
    static struct grpc_call_ops ops;
    ops = *streams[0]->call.ops;
    ops.send = send_and_pause;
    streams[0]->call.ops = &ops;
}

static void expect_progress(struct local_call *stream, int64_t revision) {
    const Etcdserverpb__WatchResponse *progress = local_call_take(stream);
    assert_non_null(progress);
    assert_int_equal(0, progress->n_events);
    assert_int_equal(revision, progress->header->revision);
}

ETCD_TEST("1", 0, a_notification_during_a_fan_out_reports_the_revision_before_it) {
    open_streams();
    struct local_call *idle =
        etcd_start("Watch/Watch", "create_request{key:a range_end:z progress_notify:1}");
    etcd_received(idle);
    pause_after_each_first_slice();
    ETCD_DO("KV/Put", "key:k value:x");
    etcd_wait_ms(5100);
    expect_progress(idle, 1);
    run_queue_post(&server->feed->fan_out.task);
    assert_non_null(strstr(etcd_received(idle), "k=x(2,2,1)"));
}

ETCD_TEST("1", 0, progress_is_reported_although_one_fan_out_follows_another) {
    open_streams();
    struct local_call *last = streams[STREAMS - 1];
    pause_after_each_first_slice();
    ETCD_DO("KV/Put", "key:k value:x");
    etcd_send(last, "progress_request{}");
    etcd_wait_ms(100);
    ETCD_DO("KV/Put", "key:k value:y");
    assert_null(local_call_take(last));

    run_queue_post(&server->feed->fan_out.task);
    etcd_wait_ms(100);

    assert_int_equal(1, read_events(STREAMS - 1));
    expect_progress(last, 2);
}
