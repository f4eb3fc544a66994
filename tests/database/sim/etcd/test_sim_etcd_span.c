/* The etcd span among the other ranges of a simulated cluster. */
#include "etcd_gateway.h"
#include "etcd_layout.h"
#include "etcd_request.h"
#include "kv.pb-c.h"
#include "local_call.h"
#include "mvcc.h"
#include "range_merge.h"
#include "sim_client.h"

enum { FOUNDERS = 3 };

static struct sim_cluster cluster;
static struct local_call *last_call;

static void prepare(void) {
    TEST_LIMIT(60000);
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, FOUNDERS);
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        cluster.options[node].placed_by_hand = true;
}

static void finish(void) {
    local_call_free(last_call);
    last_call = NULL;
    sim_cluster_stop(&cluster);
}

static struct local_call *open_call(uint64_t node, const char *method, const void *request) {
    struct local_call *call = local_call_open(cairn_node_etcd(sim_node(cluster.sim, node)), method);
    local_call_send(call, request);
    return call;
}

/* The response, valid until the next call; NULL if it failed. */
static void *call_node(uint64_t node, const char *method, const void *request) {
    local_call_free(last_call);
    last_call = open_call(node, method, request);
    assert_true(sim_run_until(cluster.sim, local_call_finished, last_call, 60 * NS_PER_S));
    return local_call_take(last_call);
}

static bool put(uint64_t node, const char *key, int64_t lease) {
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    request.key = rpc_bytes(slice_of_string(key));
    request.lease = lease;
    return call_node(node, "KV/Put", &request) != NULL;
}

/* The version of key "a": 0 if it is absent, -1 if the read fails. */
static int64_t version_at(uint64_t node, int64_t revision, bool serializable) {
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    request.key = rpc_bytes(SLICE_LITERAL("a"));
    request.revision = revision;
    request.serializable = serializable;
    const Etcdserverpb__RangeResponse *response = call_node(node, "KV/Range", &request);
    if (response == NULL) return -1;
    return response->n_kvs > 0 ? response->kvs[0]->version : 0;
}

static struct local_call *watch_all(uint64_t node) {
    Etcdserverpb__WatchCreateRequest create = ETCDSERVERPB__WATCH_CREATE_REQUEST__INIT;
    Etcdserverpb__WatchRequest request = ETCDSERVERPB__WATCH_REQUEST__INIT;
    create.range_end = rpc_bytes(ETCD_UNBOUNDED);
    request.request_union_case = ETCDSERVERPB__WATCH_REQUEST__REQUEST_UNION_CREATE_REQUEST;
    request.create_request = &create;
    return open_call(node, "Watch/Watch", &request);
}

static const struct local_range *etcd_range(uint64_t node) {
    return ranges_find_key(sim_cluster_ranges(&cluster, node), ETCD_SPAN_START);
}

static void isolate(uint64_t node) {
    for (uint64_t other = 1; other <= FOUNDERS; other++)
        if (other != node) sim_cut(cluster.sim, node, other, true);
}

static void note_status(struct kv_call *call, enum status status, struct slice reply,
                        const struct error *error) {
    (void)reply, (void)error;
    *(enum status *)call->arg = status;
}

static enum status put_raw(struct slice key) {
    Cairn__KvPut request = CAIRN__KV_PUT__INIT;
    struct buf payload = BUF_INIT;
    enum status status = STATUS_DEADLINE;
    request.key = rpc_bytes(key);
    rpc_pack(&payload, &request.base);
    struct kv_call call = {.command = MVCC_PUT,
                           .key = key,
                           .payload = buf_slice(&payload),
                           .request = request_init(REQUEST_NO_DEADLINE),
                           .done = note_status,
                           .arg = &status};
    kv_start(cairn_node_kv(sim_node(cluster.sim, 1)), &call);
    sim_run(cluster.sim, NS_PER_S);
    buf_deinit(&payload);
    return status;
}

TEST("1", 0, the_span_gets_a_range_that_is_never_split_or_written_by_others) {
    prepare();
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        cluster.options[node].range_size_bytes = 1024;
    sim_cluster_form(&cluster);
    for (int i = 0; i < 200; i++)
        assert_true(put(1, "a", 0));
    sim_cluster_split(&cluster, 1, "/1/1/5");
    sim_run(cluster.sim, 10 * NS_PER_S);
    assert_slice_equal(ETCD_SPAN_END, etcd_range(1)->descriptor->end);
    assert_status(STATUS_INVALID, put_raw(SLICE_LITERAL("\0\0\0\0\0\0\0\1ka")));
    assert_status(STATUS_OK, put_raw(ETCD_SPAN_END));
    finish();
}

TEST("1", 0, an_older_boundary_inside_the_span_is_reported) {
    struct slice boundary = SLICE_LITERAL("\0\0\0\0\0\0\0\1k");
    prepare();
    for (uint64_t node = 1; node <= FOUNDERS; node++) {
        cluster.options[node].borders = &boundary;
        cluster.options[node].border_count = 1;
    }
    sim_cluster_form(&cluster);
    for (uint64_t node = 1; node <= FOUNDERS; node++) {
        assert_false(put(node, "a", 0));
        assert_string_equal(etcd_error_text(ETCD_SPAN_DIVIDED), last_call->text);
    }
    finish();
}

static void assert_merged(void *arg, enum status status, const struct error *error) {
    (void)arg;
    assert_ok(status, error);
}

static void merge_at(struct slice left_key, struct slice boundary) {
    const struct ranges *ranges = sim_cluster_ranges(&cluster, 1);
    const struct local_range *left = ranges_find_key(ranges, left_key);
    struct range_merge merge = {
        .left = left->id, .right = ranges_find_key(ranges, boundary)->id, .force = true};
    uint64_t leader = replica_raft_status(left->replica).leader;
    struct request request =
        request_init(env_deadline_ns(sim_env(cluster.sim, leader), 5 * NS_PER_S));
    range_merge_start(cairn_node_ranges(sim_node(cluster.sim, leader)), merge, &request,
                      assert_merged, NULL);
    sim_run(cluster.sim, 6 * NS_PER_S);
}

TEST("1", 0, history_survives_the_collection_of_sql_versions_in_the_same_range) {
    prepare();
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        cluster.options[node].retention_ns = NS_PER_S;
    sim_cluster_form(&cluster);
    for (int i = 0; i < 40; i++)
        assert_true(put(1, "a", 0));
    merge_at(ETCD_SPAN_START, ETCD_SPAN_END);
    struct sim_client sql;
    sim_client_init(&sql, &cluster);
    sim_client_surely(&sql, "CREATE TABLE t (id int PRIMARY KEY)");
    sim_client_surely(&sql, "INSERT INTO t SELECT generate_series(1, 100)");
    sim_client_surely(&sql, "DELETE FROM t");
    sim_client_deinit(&sql);
    sim_run(cluster.sim, 10 * NS_PER_S);
    assert_true(store_churn(etcd_range(1)->store).deletions > 0);
    for (int version = 1; version <= 40; version++)
        assert_int_equal(version, version_at(2, version + 1, false));
    finish();
}

TEST("1", 0, serializable_reads_need_neither_a_quorum_nor_a_local_replica) {
    prepare();
    sim_cluster_form(&cluster);
    uint64_t gateway = sim_cluster_add(&cluster);
    sim_cluster_restart(&cluster, gateway);
    sim_run(cluster.sim, 5 * NS_PER_S);
    assert_null(etcd_range(gateway));
    struct local_call *watch = watch_all(gateway);
    watch->requires_leader = true;
    sim_run(cluster.sim, NS_PER_S);
    assert_true(put(gateway, "a", 0));
    sim_run(cluster.sim, NS_PER_S);
    assert_int_equal(2, watch->response_count);
    sim_crash(cluster.sim, 1, LOSE_NONE);
    sim_crash(cluster.sim, 2, LOSE_NONE);
    sim_run(cluster.sim, 8 * NS_PER_S);
    assert_string_equal(etcd_error_text(ETCD_NO_LEADER), watch->text);
    assert_int_equal(-1, version_at(3, 0, false));
    assert_int_equal(1, version_at(3, 0, true));
    assert_int_equal(1, version_at(gateway, 0, true));
    const Etcdserverpb__MemberListResponse *list = call_node(gateway, "Cluster/MemberList", NULL);
    assert_int_equal(4, list->n_members);
    local_call_free(watch);
    finish();
}

TEST("1", 0, a_serializable_read_sees_the_writes_that_its_gateway_acknowledged) {
    prepare();
    sim_cluster_form(&cluster);
    for (uint64_t version = 1; version <= 60; version++) {
        assert_true(put(version % FOUNDERS + 1, "a", 0));
        assert_int_equal(version, version_at(version % FOUNDERS + 1, 0, true));
    }
    finish();
}

TEST("1", 0, a_restarted_node_answers_no_serializable_read_before_it_has_caught_up) {
    prepare();
    sim_cluster_form(&cluster);
    for (int i = 0; i < 10; i++)
        assert_true(put(1, "a", 0));
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        sim_crash(cluster.sim, node, LOSE_NONE);
    sim_cluster_restart(&cluster, 1);
    sim_run(cluster.sim, 5 * NS_PER_S);
    assert_int_equal(-1, version_at(1, 0, true));
    assert_non_null(call_node(1, "Maintenance/Status", NULL));
    sim_cluster_restart(&cluster, 2);
    sim_run(cluster.sim, 10 * NS_PER_S);
    sim_crash(cluster.sim, 2, LOSE_NONE);
    sim_run(cluster.sim, 5 * NS_PER_S);
    assert_int_equal(10, version_at(1, 0, true));
    finish();
}

TEST("1", 0, a_gateway_refuses_a_replica_that_is_behind_what_it_has_shown) {
    prepare();
    sim_cluster_form(&cluster);
    uint64_t gateway = sim_cluster_add(&cluster);
    sim_cluster_restart(&cluster, gateway);
    sim_run(cluster.sim, 5 * NS_PER_S);
    assert_true(put(gateway, "a", 0));
    sim_run(cluster.sim, NS_PER_S);
    isolate(3);
    sim_run(cluster.sim, 10 * NS_PER_S);
    assert_true(put(gateway, "a", 0));
    sim_crash(cluster.sim, 1, LOSE_NONE);
    sim_crash(cluster.sim, 2, LOSE_NONE);
    assert_int_equal(1, version_at(3, 0, true));
    assert_int_equal(-1, version_at(gateway, 0, true));
    sim_crash(cluster.sim, gateway, LOSE_NONE);
    sim_cluster_restart(&cluster, gateway);
    sim_run(cluster.sim, 5 * NS_PER_S);
    assert_int_equal(-1, version_at(gateway, 0, true));
    finish();
}

/* Key "a" is written in every revision. */
static void check_read(void *arg, const struct store_result *result) {
    struct local_call *write = arg;
    assert_ok(result->status, result->error);
    struct etcd_reply reply = etcd_reply_parse(result->reply);
    const Etcdserverpb__RangeResponse *response = (void *)rpc_unpack(
        &etcdserverpb__range_response__descriptor, reply.response, &write->arena);
    assert_int_equal(reply.revision, response->kvs[0]->mod_revision);
}

/* Runs after every event of the simulation. Without a barrier the store answers at once. */
static bool check_read_at_leader(void *write) {
    Etcdserverpb__RangeRequest range = ETCDSERVERPB__RANGE_REQUEST__INIT;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct buf payload = BUF_INIT;
    range.key = rpc_bytes(SLICE_LITERAL("a"));
    range.serializable = true;
    put_u8(&payload, ETCD_OP_RANGE);
    rpc_pack(&payload, &range.base);
    store_execute(etcd_range(sim_cluster_leader(&cluster))->store, ETCD_COMMAND_READ,
                  buf_slice(&payload), &request, check_read, write);
    buf_deinit(&payload);
    return local_call_finished(write);
}

TEST("1", 0, a_read_during_a_partly_applied_batch_matches_its_revision) {
    prepare();
    for (uint64_t node = 1; node <= FOUNDERS; node++)
        cluster.options[node].writes_per_turn = 1;
    sim_cluster_form(&cluster);
    sim_run(cluster.sim, 20 * NS_PER_S);
    assert_true(put(1, "a", 0));
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    request.key = rpc_bytes(SLICE_LITERAL("a"));
    for (int i = 0; i < 10; i++) {
        struct local_call *write = open_call(1, "KV/Put", &request);
        assert_true(sim_run_until(cluster.sim, check_read_at_leader, write, NS_PER_S));
        local_call_free(write);
    }
    finish();
}

TEST("1", 0, a_watch_at_an_idle_leader_that_is_cut_off_reports_no_leader) {
    prepare();
    sim_cluster_form(&cluster);
    assert_true(put(1, "a", 0));
    sim_run(cluster.sim, 20 * NS_PER_S);
    uint64_t leader = sim_cluster_leader(&cluster);
    struct local_call *watch = watch_all(leader);
    watch->requires_leader = true;
    sim_run(cluster.sim, 9900 * NS_PER_MS);
    assert_false(watch->finished);
    isolate(leader);
    sim_run(cluster.sim, 4 * NS_PER_S);
    assert_string_equal(etcd_error_text(ETCD_NO_LEADER), watch->text);
    local_call_free(watch);
    finish();
}

TEST("1", 0, an_isolated_leader_renews_no_lease_and_its_successor_expires_it) {
    Etcdserverpb__LeaseGrantRequest grant = ETCDSERVERPB__LEASE_GRANT_REQUEST__INIT;
    Etcdserverpb__LeaseKeepAliveRequest renewal = ETCDSERVERPB__LEASE_KEEP_ALIVE_REQUEST__INIT;
    prepare();
    sim_cluster_form(&cluster);
    grant.id = renewal.id = 7;
    grant.ttl = 10;
    assert_non_null(call_node(1, "Lease/LeaseGrant", &grant));
    assert_true(put(1, "a", 7));
    sim_run(cluster.sim, 3 * NS_PER_S);
    uint64_t leader = sim_cluster_leader(&cluster), other = leader % FOUNDERS + 1;
    isolate(leader);
    struct local_call *stream = open_call(leader, "Lease/LeaseKeepAlive", &renewal);
    sim_run(cluster.sim, 9 * NS_PER_S);
    assert_int_equal(1, version_at(other, 0, false));
    sim_run(cluster.sim, 9 * NS_PER_S);
    assert_int_equal(0, version_at(other, 0, false));
    assert_int_equal(0, stream->response_count);
    local_call_free(stream);
    finish();
}

enum { LARGE_VALUE_BYTES = 1024 * 1024, BURST = RPC_OUTPUT_LIMIT_DEFAULT / LARGE_VALUE_BYTES + 16 };

/* Stores it under "a", at revision 2. Returns a node that is not the leader. */
static uint64_t start_with_large_value(void) {
    static uint8_t value[LARGE_VALUE_BYTES];
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    request.key = rpc_bytes(SLICE_LITERAL("a"));
    request.value = rpc_bytes(slice_of(value, sizeof value));
    prepare();
    sim_cluster_form(&cluster);
    assert_non_null(call_node(1, "KV/Put", &request));
    sim_run(cluster.sim, NS_PER_S);
    return replica_raft_status(etcd_range(1)->replica).leader % FOUNDERS + 1;
}

TEST("1", 0, a_burst_of_reads_may_exceed_the_output_limit_between_nodes) {
    uint64_t gateway = start_with_large_value();
    struct local_call *calls[BURST];
    Etcdserverpb__RangeRequest request = ETCDSERVERPB__RANGE_REQUEST__INIT;
    request.key = rpc_bytes(SLICE_LITERAL("a"));
    for (size_t i = 0; i < BURST; i++)
        calls[i] = open_call(gateway, "KV/Range", &request);
    assert_true(put(gateway, "b", 0)); /* would fail with the connection */
    for (size_t i = 0; i < BURST; i++) {
        assert_true(sim_run_until(cluster.sim, local_call_finished, calls[i], 10 * NS_PER_S));
        const Etcdserverpb__RangeResponse *response = local_call_take(calls[i]);
        assert_non_null(response);
        assert_int_equal(LARGE_VALUE_BYTES, response->kvs[0]->value.len);
        local_call_free(calls[i]);
    }
    finish();
}

TEST("1", 0, a_gateway_sends_a_burst_of_writes_in_portions_and_answers_all_even_if_it_stops) {
    enum { WRITES = 1500 };
    uint64_t gateway = start_with_large_value();
    struct etcd_server *server = cairn_node_etcd(sim_node(cluster.sim, gateway))->context;
    struct local_call *calls[WRITES];
    Etcdserverpb__PutRequest request = ETCDSERVERPB__PUT_REQUEST__INIT;
    request.key = rpc_bytes(SLICE_LITERAL("a"));
    for (size_t i = 0; i < WRITES; i++)
        calls[i] = open_call(gateway, "KV/Put", &request);
    assert_int_equal(1024, server->writes.count);
    assert_true(sim_run_until(cluster.sim, local_call_finished, calls[WRITES - 1], NS_PER_S));
    assert_int_equal(1 + WRITES, version_at(gateway, 0, false));
    for (size_t i = 0; i < WRITES; i++) {
        local_call_free(calls[i]);
        calls[i] = open_call(gateway, "KV/Put", &request);
    }
    sim_crash(cluster.sim, gateway, LOSE_NONE);
    for (size_t i = 0; i < WRITES; i++) {
        assert_true(local_call_finished(calls[i]));
        local_call_free(calls[i]);
    }
    finish();
}
