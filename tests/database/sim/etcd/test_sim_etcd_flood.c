/* Puts that arrive at a fixed rate, whether or not earlier ones were answered. */
#include "etcd_gateway.h"
#include "harness.h"
#include "local_call.h"
#include "sim_client.h"
#include "threshold.h"

enum { NODES = 3, TICKS_PER_S = 10, KIB = 1024, TIMEOUT_S = 7, MEASURED_S = 12 };

static struct sim_cluster cluster;
static struct thresholds thresholds;
static uint64_t leader, follower;
static uint8_t value[32 * KIB];

static const struct grpc_service *service_of(uint64_t node) {
    return cairn_node_etcd(sim_node(cluster.sim, node));
}

static struct local_call *open_call(uint64_t node, const char *method, const void *request) {
    struct local_call *call = local_call_open(service_of(node), method);
    local_call_send(call, request);
    return call;
}

static struct local_call *open_put(uint64_t node, size_t size_bytes) {
    Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
    put.key = rpc_bytes(SLICE_LITERAL("k"));
    put.value = rpc_bytes(slice_of(value, size_bytes));
    return open_call(node, "KV/Put", &put);
}

static void expect_success(struct local_call *call) {
    assert_true(sim_run_until(cluster.sim, local_call_finished, call, 60 * NS_PER_S));
    assert_string_equal("", call->text);
    local_call_free(call);
}

/* A window of 0 is the default one. */
static void start(uint64_t round_trip_ms, uint64_t window_writes) {
    TEST_LIMIT(120000);
    thresholds.values[THRESHOLD_ETCD_WINDOW_WRITES] = window_writes;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster.options[node].placed_by_hand = cluster.options[node].leaders_apart = true;
        cluster.options[node].min_election_timeout_ms = 5000;
        cluster.options[node].thresholds = &thresholds;
    }
    sim_cluster_form(&cluster);
    expect_success(open_put(1, 1));
    sim_run(cluster.sim, 10 * NS_PER_S);
    const struct local_range *range =
        ranges_find_key(sim_cluster_ranges(&cluster, 1), ETCD_SPAN_START);
    leader = replica_raft_status(range->replica).leader;
    follower = leader % NODES + 1;
    for (uint64_t node = 1; node <= NODES; node++) {
        sim_set_delay(cluster.sim, node, node % NODES + 1, round_trip_ms * NS_PER_MS / 2);
        expect_success(open_put(node, 1));
    }
}

struct flood {
    size_t per_s, size_bytes, warm_up_s;
    bool at_all_nodes; /* otherwise at a follower */
};

/* Of the puts after the warm-up. */
struct tally {
    size_t succeeded, refused_at_once, refused_later, timed_out;
};

static struct tally run_flood(struct flood flood) {
    size_t total = flood.per_s * (flood.warm_up_s + MEASURED_S);
    struct local_call **calls = mem_zalloc(total * sizeof(struct local_call *));
    size_t first_measured = flood.per_s * flood.warm_up_s;
    struct tally tally = {0};
    for (size_t tick = 1, i = 0; i < total; tick++) {
        for (; i < flood.per_s * tick / TICKS_PER_S; i++) {
            calls[i] = open_put(flood.at_all_nodes ? i % NODES + 1 : follower, flood.size_bytes);
            if (!calls[i]->finished) continue;
            assert_string_equal(etcd_error_text(ETCD_TOO_MANY_REQUESTS), calls[i]->text);
            tally.refused_at_once += i >= first_measured;
            local_call_free(calls[i]);
            calls[i] = NULL;
        }
        sim_run(cluster.sim, NS_PER_S / TICKS_PER_S);
    }
    sim_run(cluster.sim, (TIMEOUT_S + 1) * NS_PER_S);
    for (size_t i = 0; i < total; i++) {
        if (calls[i] != NULL && i >= first_measured) {
            assert_true(calls[i]->finished);
            tally.succeeded += calls[i]->code == GRPC_OK;
            tally.refused_later += calls[i]->code == GRPC_RESOURCE_EXHAUSTED;
            tally.timed_out += calls[i]->code == GRPC_UNAVAILABLE;
        }
        local_call_free(calls[i]);
    }
    mem_free(calls);
    printf(
        "each second: %zu puts, %zu succeed, %zu are refused at once and %zu later, %zu time out\n",
        flood.per_s, tally.succeeded / MEASURED_S, tally.refused_at_once / MEASURED_S,
        tally.refused_later / MEASURED_S, tally.timed_out / MEASURED_S);
    return tally;
}

/* `sustainable` is a flood that just succeeds. */
static void expect_no_collapse(struct flood sustainable, size_t factor) {
    struct flood flood = sustainable;
    flood.per_s *= factor;
    struct tally tally = run_flood(flood);
    assert_true(tally.succeeded >= sustainable.per_s * MEASURED_S * 8 / 10);
    assert_int_equal(0, tally.timed_out);
    assert_true(tally.refused_later <= tally.refused_at_once / 5);
}

TEST("1", 0, puts_beyond_the_rate_of_the_window_are_refused_at_once) {
    start(150, 32);
    assert_int_equal(50 * MEASURED_S, run_flood((struct flood){.per_s = 50}).succeeded);
    assert_int_equal(100 * MEASURED_S, run_flood((struct flood){.per_s = 100}).succeeded);
    expect_no_collapse((struct flood){.per_s = 100, .warm_up_s = 12}, 2);
    expect_no_collapse((struct flood){.per_s = 100, .warm_up_s = 12}, 4);
    assert_int_equal(100 * MEASURED_S, run_flood((struct flood){.per_s = 100}).succeeded);
    sim_cluster_stop(&cluster);
}

/* It commits 512 in each round trip, and the three windows hold more than it can in time. */
TEST("1", 0, a_queue_at_the_leader_does_not_make_all_puts_late) {
    start(1200, 0);
    expect_no_collapse((struct flood){.per_s = 420, .warm_up_s = 12, .at_all_nodes = true}, 4);
    sim_cluster_stop(&cluster);
}

/* A connection carries 256 KiB in each round trip, so a full window takes eight seconds. */
TEST("1", 0, a_queue_on_a_slow_link_does_not_make_all_puts_late) {
    start(500, 0);
    expect_no_collapse((struct flood){.per_s = 16, .size_bytes = 32000, .warm_up_s = 24}, 4);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_burst_that_takes_most_of_the_timeout_is_not_refused) {
    struct local_call *calls[550];
    start(150, 32);
    for (size_t i = 0; i < ARRAY_LEN(calls); i++)
        calls[i] = open_put(follower, 1);
    for (size_t i = 0; i < ARRAY_LEN(calls); i++)
        expect_success(calls[i]);
    sim_cluster_stop(&cluster);
}

/* The cluster sustains 100 puts a second. The other two nodes pause after the first second. */
static void expect_service_after_pause(size_t per_s, size_t pause_s) {
    size_t total = per_s * (pause_s + 6);
    struct local_call **calls = mem_zalloc(total * sizeof(struct local_call *));
    for (size_t i = 0; i < total; i++) {
        for (uint64_t node = 1; i == per_s && node <= NODES; node++)
            if (node != follower) sim_pause(cluster.sim, node, pause_s * NS_PER_S);
        calls[i] = open_put(follower, 1);
        sim_run(cluster.sim, NS_PER_S / per_s);
    }
    for (size_t i = 0; i < total; i++)
        expect_success(calls[i]);
    mem_free(calls);
}

TEST("1", 0, no_put_is_refused_because_of_one_pause) {
    start(150, 32);
    expect_service_after_pause(5, 4); /* all fit into the window */
    expect_service_after_pause(30, 4);
    expect_service_after_pause(80, 3); /* the backlog takes long to drain */
    sim_cluster_stop(&cluster);
}

/* ---- lease renewals ------------------------------------------------------------------------- */

static bool is_answered(void *call) {
    return ((struct local_call *)call)->response_count > 0 || local_call_finished(call);
}

static void grant_lease(void) {
    Etcdserverpb__LeaseGrantRequest grant = ETCDSERVERPB__LEASE_GRANT_REQUEST__INIT;
    grant.id = grant.ttl = 5;
    expect_success(open_call(leader, "Lease/LeaseGrant", &grant));
}

static void expect_renewal_within(uint64_t limit_ms) {
    Etcdserverpb__LeaseKeepAliveRequest request = ETCDSERVERPB__LEASE_KEEP_ALIVE_REQUEST__INIT;
    request.id = 5;
    struct local_call *call = open_call(leader, "Lease/LeaseKeepAlive", &request);
    assert_true(sim_run_until(cluster.sim, is_answered, call, limit_ms * NS_PER_MS));
    assert_string_equal("", call->text);
    const Etcdserverpb__LeaseKeepAliveResponse *response = local_call_take(call);
    assert_int_equal(5, response->ttl);
    local_call_free(call);
}

TEST("2", 0, a_renewal_overtakes_the_puts_in_the_queue_of_the_leader) {
    static struct local_call *calls[3000];
    start(400, 0);
    grant_lease();
    for (size_t i = 0; i < ARRAY_LEN(calls); i++)
        calls[i] = open_put(i % NODES + 1, 1);
    sim_run(cluster.sim, 300 * NS_PER_MS);
    expect_renewal_within(900);
    for (size_t i = 0; i < ARRAY_LEN(calls); i++)
        expect_success(calls[i]);
    sim_cluster_stop(&cluster);
}

TEST("2", 0, renewals_and_reads_pass_a_gateway_whose_memory_is_full_of_puts) {
    struct local_call *puts[50];
    Etcdserverpb__RangeRequest range = ETCDSERVERPB__RANGE_REQUEST__INIT;
    range.key = rpc_bytes(SLICE_LITERAL("k"));
    start(0, 0);
    grant_lease();
    thresholds.values[THRESHOLD_ETCD_FORWARD_BYTES] = 64000;
    for (size_t i = 0; i < ARRAY_LEN(puts); i++)
        puts[i] = open_put(leader, 1);
    assert_string_equal(etcd_error_text(ETCD_TOO_MANY_REQUESTS), puts[ARRAY_LEN(puts) - 1]->text);

    struct local_call *read = open_call(leader, "KV/Range", &range);
    expect_renewal_within(100);
    expect_success(read);

    for (size_t i = 0; i < ARRAY_LEN(puts); i++)
        local_call_free(puts[i]);
    sim_cluster_stop(&cluster);
}
