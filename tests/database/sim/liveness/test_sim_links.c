/* Large messages, stalled loops and broken links between the nodes of a simulated cluster. */
#include "cairn_node_internal.h"
#include "etcd_read_budget.h"
#include "etcd_server.h"
#include "harness.h"
#include "local_call.h"
#include "partial_partition.h"
#include "sim_client.h"

enum { NODES = 3, MIB = 1024 * 1024, CALLS = 12 };
/* A connection has 256 KiB in flight, so it then carries about 12 MiB/s. */
#define LINK_DELAY_NS (10 * NS_PER_MS)

static struct sim_cluster cluster;
static uint64_t leader, follower, other_follower; /* of the etcd range */
static uint8_t large_value[MIB];

static struct cairn_node *node_at(uint64_t node) { return sim_node(cluster.sim, node); }

static struct replica *etcd_replica(uint64_t node) {
    return ranges_find_key(sim_cluster_ranges(&cluster, node), ETCD_SPAN_START)->replica;
}

static struct local_call *open_call(uint64_t node, const char *method, const void *request) {
    struct local_call *call = local_call_open(cairn_node_etcd(node_at(node)), method);
    local_call_send(call, request);
    return call;
}

static void expect_successes(struct local_call **calls, size_t count) {
    for (size_t i = 0; i < count; i++) {
        assert_true(sim_run_until(cluster.sim, local_call_finished, calls[i], 60 * NS_PER_S));
        if (calls[i]->code != GRPC_OK) fail_msg("call %zu failed: %s", i, calls[i]->text);
        local_call_free(calls[i]);
    }
}

static Etcdserverpb__PutRequest put_of(const char *key, size_t size_bytes) {
    Etcdserverpb__PutRequest put = ETCDSERVERPB__PUT_REQUEST__INIT;
    put.key = rpc_bytes(slice_of_string(key));
    put.value = rpc_bytes(slice_of(large_value, size_bytes));
    return put;
}

static void put(uint64_t node, const char *key, size_t size_bytes) {
    Etcdserverpb__PutRequest request = put_of(key, size_bytes);
    struct local_call *call = open_call(node, "KV/Put", &request);
    expect_successes(&call, 1);
}

static int64_t version_of(const char *key) {
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    request.key = rpc_bytes(slice_of_string(key));
    struct local_call *call = open_call(leader, "KV/Range", &request);
    assert_true(sim_run_until(cluster.sim, local_call_finished, call, 60 * NS_PER_S));
    const Etcdserverpb__RangeResponse *response = local_call_take(call);
    int64_t version = response->n_kvs > 0 ? response->kvs[0]->version : 0;
    local_call_free(call);
    return version;
}

/* The interval of all keys that begin with "large". */
static Etcdserverpb__RangeRequest large_range(void) {
    Etcdserverpb__RangeRequest range = ETCDSERVERPB__RANGE_REQUEST__INIT;
    range.key = rpc_bytes(SLICE_LITERAL("large"));
    range.range_end = rpc_bytes(SLICE_LITERAL("largf"));
    return range;
}

/* The cluster holds a value of 1 MiB under "large". */
static void start(uint64_t delay_ns) {
    TEST_LIMIT(60000);
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].placed_by_hand = cluster.options[node].leaders_apart = true;
    sim_cluster_form(&cluster);
    put(1, "large", MIB);
    sim_run(cluster.sim, NS_PER_S);
    leader = replica_raft_status(etcd_replica(1)).leader;
    follower = leader % NODES + 1;
    other_follower = follower % NODES + 1;
    for (uint64_t node = 1; node <= NODES; node++)
        sim_set_delay(cluster.sim, node, node % NODES + 1, delay_ns);
    put(follower, "small", 1);
}

static uint64_t term(void) { return replica_raft_status(etcd_replica(leader)).term; }

static void expect_same_leader(uint64_t term_before) {
    assert_int_equal(term_before, term());
    assert_int_equal(RAFT_LEADER, replica_raft_status(etcd_replica(leader)).role);
}

/* ---- large messages ------------------------------------------------------------------------- */

/* The put is in the branch that is not taken, so only the request is large. */
TEST("1", 0, raft_messages_do_not_wait_behind_large_requests) {
    Etcdserverpb__PutRequest unused = put_of("unused", MIB), used = put_of("small", 1);
    Etcdserverpb__RequestOp failure = ETCDSERVERPB__REQUEST_OP__INIT;
    failure.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    Etcdserverpb__RequestOp success = failure, *failures = &failure, *successes = &success;
    failure.request_put = &unused;
    success.request_put = &used;
    Etcdserverpb__TxnRequest txn = ETCDSERVERPB__TXN_REQUEST__INIT;
    txn.n_failure = txn.n_success = 1;
    txn.failure = &failures;
    txn.success = &successes;
    struct local_call *calls[CALLS];
    start(LINK_DELAY_NS);
    uint64_t term_before = term();

    for (size_t i = 0; i < CALLS; i++)
        calls[i] = open_call(i % 2 ? follower : other_follower, "KV/Txn", &txn);

    expect_successes(calls, CALLS);
    expect_same_leader(term_before);
    sim_cluster_stop(&cluster);
}

static size_t most_unsent_bytes;

/* Nothing else is large, so the bytes that the follower has not read yet are the backlog. */
static bool finished_watching_backlog(void *call) {
    static uint64_t written_before, read_before;
    uint64_t written = node_at(leader)->rpc.bytes_out->value;
    uint64_t read = node_at(follower)->rpc.bytes_in->value;
    if (call == NULL) {
        written_before = written;
        read_before = read;
        most_unsent_bytes = 0;
        return false;
    }
    if (written - written_before > read - read_before + most_unsent_bytes)
        most_unsent_bytes = written - written_before - (read - read_before);
    return local_call_finished(call);
}

/* Sends the request many times through a follower, whose link is too slow for the replies. */
static void expect_back_pressure(const char *method, const void *request) {
    struct local_call *calls[CALLS];
    uint64_t term_before = term();
    node_at(leader)->rpc.output_limit_bytes = (size_t)2 * MIB;
    (void)finished_watching_backlog(NULL);
    for (size_t i = 0; i < CALLS; i++)
        calls[i] = open_call(follower, method, request);
    for (size_t i = 0; i < CALLS; i++)
        assert_true(sim_run_until(cluster.sim, finished_watching_backlog, calls[i], 9 * NS_PER_S));
    expect_successes(calls, CALLS);
    assert_in_range(most_unsent_bytes, MIB, CALLS / 2 * MIB);
    expect_same_leader(term_before);
}

TEST("1", 0, writes_with_large_replies_wait_for_a_slow_link_and_run_once) {
    Etcdserverpb__PutRequest counter = put_of("counter", 1);
    Etcdserverpb__RangeRequest range = large_range();
    Etcdserverpb__RequestOp write = ETCDSERVERPB__REQUEST_OP__INIT, read = write;
    write.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_PUT;
    write.request_put = &counter;
    read.request_case = ETCDSERVERPB__REQUEST_OP__REQUEST_REQUEST_RANGE;
    read.request_range = &range;
    Etcdserverpb__RequestOp *operations[] = {&write, &read};
    Etcdserverpb__TxnRequest txn = ETCDSERVERPB__TXN_REQUEST__INIT;
    txn.n_success = ARRAY_LEN(operations);
    txn.success = operations;
    start(LINK_DELAY_NS);

    expect_back_pressure("KV/Txn", &txn);

    assert_int_equal(CALLS, version_of("counter"));
    sim_cluster_stop(&cluster);
}

TEST("1", 0, large_reads_wait_for_a_slow_link) {
    Etcdserverpb__RangeRequest range = large_range();
    start(LINK_DELAY_NS);
    expect_back_pressure("KV/Range", &range);
    sim_cluster_stop(&cluster);
}

static bool has_queue(void *budget) { return ((struct etcd_read_budget *)budget)->queue != NULL; }

TEST("1", 0, large_reads_queue_for_the_budget_and_survive_a_crash_in_the_queue) {
    Etcdserverpb__RangeRequest range = large_range();
    struct local_call *calls[CALLS];
    start(0);
    struct etcd_read_budget *budget = etcd_server_read_budget(node_at(leader)->etcd);
    for (int serializable = 0; serializable <= 1; serializable++) {
        range.serializable = serializable;
        for (size_t i = 0; i < CALLS; i++)
            calls[i] = open_call(leader, "KV/Range", &range);
        assert_true(has_queue(budget) || sim_run_until(cluster.sim, has_queue, budget, NS_PER_S));
        assert_in_range(budget->reserved_bytes, 1, ETCD_READ_BUDGET_BYTES);
        expect_successes(calls, CALLS);
        assert_int_equal(0, budget->reserved_bytes);
    }

    range.serializable = false;
    for (size_t i = 0; i < CALLS; i++)
        calls[i] = open_call(follower, "KV/Range", &range);
    assert_true(sim_run_until(cluster.sim, has_queue, budget, NS_PER_S));
    sim_crash(cluster.sim, leader, LOSE_NONE);
    expect_successes(calls, CALLS);
    sim_cluster_stop(&cluster);
}

/* ---- leaders -------------------------------------------------------------------------------- */

TEST("2", 0, large_puts_in_transit_survive_a_leadership_transfer) {
    Etcdserverpb__PutRequest request = put_of("moved", MIB);
    struct local_call *calls[CALLS / 2];
    start(LINK_DELAY_NS);
    for (size_t i = 0; i < ARRAY_LEN(calls); i++)
        calls[i] = open_call(follower, "KV/Put", &request);

    assert_int_equal(STATUS_OK, replica_hand_over(etcd_replica(leader), other_follower));

    expect_successes(calls, ARRAY_LEN(calls));
    assert_int_equal(other_follower, replica_raft_status(etcd_replica(follower)).leader);
    assert_int_equal(ARRAY_LEN(calls), version_of("moved"));
    sim_cluster_stop(&cluster);
}

TEST("2", 0, a_write_does_not_wait_for_a_former_leader_that_is_silent) {
    Etcdserverpb__PutRequest request = put_of("small", 1);
    start(0);
    sim_cut(cluster.sim, leader, follower, true);
    sim_cut(cluster.sim, leader, other_follower, true);
    uint64_t cut_ns = sim_now_ns(cluster.sim);

    struct local_call *call = open_call(follower, "KV/Put", &request);
    assert_true(sim_run_until(cluster.sim, local_call_finished, call, NS_PER_S));
    local_call_free(call);
    put(follower, "small", 1);

    assert_in_range(sim_now_ns(cluster.sim) - cut_ns, 0, NS_PER_S);
    sim_cluster_stop(&cluster);
}

/* As when they share a host that is busy. The leader is the last to go on. */
TEST("2", 0, nodes_that_stall_together_keep_their_leader) {
    start(0);
    uint64_t term_before = term();
    for (uint64_t stall_ms = 200; stall_ms <= 1000; stall_ms += 100) {
        put(leader, "small", 1);
        sim_run(cluster.sim, 10 * NS_PER_MS);
        for (uint64_t node = 1; node <= NODES; node++)
            sim_pause(cluster.sim, node, (stall_ms + (node == leader ? 20 : 0)) * NS_PER_MS);
        sim_run(cluster.sim, 2 * NS_PER_S);
        expect_same_leader(term_before);
    }
    sim_cluster_stop(&cluster);
}

TEST("2", 0, a_leader_may_stall_after_a_large_entry_but_is_replaced_if_it_crashes) {
    start(0);
    uint64_t term_before = term();
    for (uint64_t stall_ms = 300; stall_ms <= 900; stall_ms += 200) {
        put(leader, "piece", MIB / 8);
        sim_pause(cluster.sim, leader, stall_ms * NS_PER_MS);
        put(follower, "small", 1);
        sim_run(cluster.sim, NS_PER_S);
        expect_same_leader(term_before);
    }

    put(leader, "piece", MIB / 8);
    sim_crash(cluster.sim, leader, LOSE_NONE);
    sim_run(cluster.sim, 1500 * NS_PER_MS);

    uint64_t successor = replica_raft_status(etcd_replica(follower)).leader;
    assert_true(successor == follower || successor == other_follower);
    sim_cluster_stop(&cluster);
}

/* ---- broken links --------------------------------------------------------------------------- */

static bool finds_broken(uint64_t node, uint64_t other) {
    return partial_partition_is_broken(node_at(node)->partial_partition, other);
}

TEST("3", 0, a_one_way_break_between_idle_followers_is_listed_until_it_heals) {
    start(0);
    struct peers *peers = node_at(follower)->peers;
    assert_false(finds_broken(follower, other_follower));
    assert_ptr_not_equal(peers_client(peers, leader), peers_data_client(peers, leader));

    sim_cut_one_way(cluster.sim, follower, other_follower, true);
    sim_run(cluster.sim, 20 * NS_PER_S);

    assert_true(finds_broken(follower, other_follower) && finds_broken(other_follower, follower));
    assert_false(finds_broken(follower, leader) || finds_broken(leader, follower));
    sim_heal(cluster.sim);
    sim_run(cluster.sim, 5 * NS_PER_S);
    assert_false(finds_broken(follower, other_follower));
    assert_ptr_not_equal(peers_client(peers, other_follower),
                         peers_data_client(peers, other_follower));
    sim_cluster_stop(&cluster);
}

TEST("3", 0, a_broken_link_to_a_gateway_node_is_listed_but_moves_no_leader) {
    start(0);
    uint64_t gateway = sim_cluster_add(&cluster);
    cluster.options[gateway].gateway = true;
    sim_cluster_restart(&cluster, gateway);
    sim_run(cluster.sim, 10 * NS_PER_S);
    uint64_t term_before = term();

    sim_cut(cluster.sim, leader, gateway, true);
    sim_run(cluster.sim, 20 * NS_PER_S);

    assert_true(finds_broken(leader, gateway));
    expect_same_leader(term_before);
    sim_cluster_stop(&cluster);
}

/* ---- broken links and the placer ------------------------------------------------------------ */

static size_t count_leaderships(uint64_t node) {
    const struct ranges *ranges = sim_cluster_ranges(&cluster, node);
    size_t count = 0;
    for (size_t i = 0; i < ranges_count(ranges); i++)
        count += replica_raft_status(ranges_at(ranges, i)->replica).role == RAFT_LEADER;
    return count;
}

static void start_with_ranges(size_t nodes) {
    struct sim_client client;
    TEST_LIMIT(120000);
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (size_t i = NODES; i < nodes; i++)
        sim_cluster_restart(&cluster, sim_cluster_add(&cluster));
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id int PRIMARY KEY)");
    sim_client_deinit(&client);
    for (int i = 0; i < 10; i++) {
        char key[32];
        snprintf(key, sizeof key, "/101/1/%d", i);
        sim_cluster_split(&cluster, 1, key);
        sim_run(cluster.sim, NS_PER_S / 2);
    }
    sim_run(cluster.sim, 40 * NS_PER_S);
}

static void expect_no_leaders_while_cut(uint64_t a, uint64_t b) {
    struct sim_client client;
    sim_client_init(&client, &cluster);
    assert_true(count_leaderships(a) + count_leaderships(b) > 0);
    sim_cut(cluster.sim, a, b, true);
    sim_run(cluster.sim, 25 * NS_PER_S);
    for (int second = 0; second < 30; second++) {
        assert_int_equal(0, count_leaderships(a) + count_leaderships(b));
        assert_int_equal(SIM_OK,
                         sim_client_run(&client, second % 2 ? a : b, "TABLE t", 10 * NS_PER_S));
        sim_run(cluster.sim, NS_PER_S);
    }
    sim_heal(cluster.sim);
    sim_run(cluster.sim, 20 * NS_PER_S);
    assert_true(count_leaderships(a) + count_leaderships(b) > 0);
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

TEST("3", 0, the_ends_of_a_broken_link_get_no_leaders_back_until_it_heals) {
    start_with_ranges(5);
    expect_no_leaders_while_cut(1, cluster.last_machine);
}

static bool share_a_range(uint64_t a, uint64_t b) {
    const struct ranges *ranges = sim_cluster_ranges(&cluster, a);
    for (size_t i = 0; i < ranges_count(ranges); i++)
        if (ranges_find(sim_cluster_ranges(&cluster, b), ranges_at(ranges, i)->id)) return true;
    return false;
}

TEST("3", 0, ends_that_share_no_range_get_no_leaders_back_either) {
    start_with_ranges(8);
    uint64_t end = 0, other = 0;
    for (uint64_t a = cluster.client_machine + 1; a <= cluster.last_machine; a++)
        for (uint64_t b = 1; b < a; b++)
            if (b != cluster.client_machine && !share_a_range(a, b)) end = a, other = b;
    assert_int_not_equal(0, other);
    expect_no_leaders_while_cut(end, other);
}
