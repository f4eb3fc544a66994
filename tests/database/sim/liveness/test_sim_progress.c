/* Progress under conditions that do not end: overload, clients that stop reading, a broken link and
 * a GC hold that trails. Odd seeds have three nodes and even seeds five, and each lowers some
 * limits. CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "chaos.h"
#include "engine.h"
#include "etcd_api.h"
#include "etcd_traffic.h"
#include "local_call.h"
#include "small_thresholds.h"
#include "sql_traffic.h"

enum { SEEDS = 2, KIB = 1024, MIB = 1024 * KIB };

static struct sim_cluster cluster;
static struct thresholds thresholds;
static struct sim_client admin;
static uint64_t node_count;

static uint64_t pick(uint64_t low, uint64_t high) {
    return prng_between(sim_prng(cluster.sim), low, high);
}

static uint64_t any_machine(void) { return machine_of_index(&cluster, pick(0, node_count - 1)); }

/* Options and thresholds may be changed until form_cluster. */
static void prepare_cluster(uint64_t seed) {
    node_count = seed % 2 == 1 ? 3 : 5;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = seed}, NODES);
    small_thresholds_pick(&thresholds, &cluster);
    /* These turn away clients that the campaigns expect to be served. */
    thresholds.values[THRESHOLD_ETCD_FORWARD_BYTES] = 0;
    thresholds.values[THRESHOLD_WATCHER_BYTES] = 0;
    thresholds.values[THRESHOLD_GRPC_BUFFERED_BYTES] = 0;
}

static void form_cluster(void) {
    small_thresholds_print(&thresholds);
    sim_cluster_form(&cluster);
    for (uint64_t i = NODES; i < node_count; i++)
        sim_cluster_restart(&cluster, sim_cluster_add(&cluster));
    sim_client_init(&admin, &cluster);
    sim_run(cluster.sim, 3 * NS_PER_S);
}

static void stop_cluster(void) {
    for (uint64_t i = 0; i < node_count; i++)
        assert_true(sim_is_up(cluster.sim, machine_of_index(&cluster, i)));
    sim_cluster_check(&cluster);
    sim_client_deinit(&admin);
    sim_cluster_stop(&cluster);
}

__attribute__((format(printf, 1, 2))) static void execute(const char *format, ...) {
    char sql[256];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(sql, sizeof sql, format, arguments);
    va_end(arguments);
    sim_client_surely(&admin, sql);
}

/* ---- overload ------------------------------------------------------------------------------- */

/* Computing takes no simulated time, so the distance between the nodes limits the throughput. */
static void form_distant_cluster(void) {
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].min_election_timeout_ms = 1000;
    form_cluster();
    uint64_t delay_ns = pick(20, 40) * NS_PER_MS;
    for (uint64_t a = 0; a < node_count; a++)
        for (uint64_t b = 0; b < a; b++)
            sim_set_delay(cluster.sim, machine_of_index(&cluster, a), machine_of_index(&cluster, b),
                          delay_ns);
}

/* Raises the rate until the answers fall behind, and returns the highest throughput. Each step is
 * too short for a queue to grow to the clients' timeout. */
static uint64_t find_sustainable_rate(struct arrivals *arrivals) {
    enum { STEP_S = 2, RATE_MAX = 2000 };
    uint64_t best = 0;
    arrivals_set_rate(arrivals, 2);
    sim_run(cluster.sim, 10 * NS_PER_S); /* the placer moves new ranges */
    for (uint64_t rate = 4; rate < RATE_MAX; rate += rate / 2) {
        arrivals_set_rate(arrivals, rate);
        sim_run(cluster.sim, NS_PER_S / 2);
        uint64_t served = arrivals_measure(arrivals, STEP_S * NS_PER_S).succeeded / STEP_S;
        arrivals_drain(arrivals);
        if (served > best) best = served;
        if (served + 1 < rate * 4 / 5) return best;
    }
    fail_msg("%d requests a second do not overload the cluster", RATE_MAX);
    return 0;
}

struct overload {
    struct arrivals *arrivals;
    uint64_t timeout_ns;
    uint64_t sustainable_per_s;
};

static struct overload calibrate(struct arrivals *arrivals, uint64_t timeout_ns) {
    uint64_t sustainable = find_sustainable_rate(arrivals);
    printf("%" PRIu64 " nodes sustain %" PRIu64 " requests a second\n", node_count, sustainable);
    assert_true(sustainable >= 2);
    return (struct overload){arrivals, timeout_ns, sustainable};
}

/* `offered` and `required` are multiples of the sustainable rate. The measurement begins when a
 * queue has had time to grow to the timeout. */
static struct outcome_counts expect_goodput(const struct overload *overload, double offered,
                                            double required) {
    enum { MEASURE_S = 5 };
    double sustainable = (double)overload->sustainable_per_s;
    uint64_t rate = (uint64_t)ceil(offered * sustainable);
    arrivals_set_rate(overload->arrivals, rate);
    sim_run(cluster.sim, 3 * overload->timeout_ns);
    struct outcome_counts counts = arrivals_measure(overload->arrivals, MEASURE_S * NS_PER_S);
    double goodput = (double)counts.succeeded / MEASURE_S;
    printf("offered %3" PRIu64 "/s: %3.0f succeed, %3.0f are refused, %3.0f time out\n", rate,
           goodput, (double)counts.failed / MEASURE_S, (double)counts.unknown / MEASURE_S);
    fflush(stdout);
    if (goodput < required * sustainable)
        fail_msg("goodput collapses at %g times the sustainable rate", offered);
    return counts;
}

static void overload_with_puts(uint64_t seed) {
    prepare_cluster(seed);
    small_thresholds_force(&thresholds, seed, THRESHOLD_ETCD_WINDOW_WRITES);
    form_distant_cluster();
    struct etcd_traffic *puts = etcd_traffic_new(&cluster);
    puts->arrivals.gateway = any_machine();
    puts->timeout_ns = pick(1000, 3000) * NS_PER_MS;

    struct overload overload = calibrate(&puts->arrivals, puts->timeout_ns);
    expect_goodput(&overload, 0.5, 0.45);
    expect_goodput(&overload, 1, 0.8);
    expect_goodput(&overload, 2, 0.8);
    struct outcome_counts overloaded = expect_goodput(&overload, 4, 0.8);
    expect_goodput(&overload, 0.5, 0.45); /* it recovers */

    if (overloaded.unknown > overloaded.failed / 10)
        fail_msg("surplus puts time out instead of being refused");
    etcd_traffic_watch(puts, 0);
    etcd_traffic_check(puts);
    etcd_traffic_free(puts);
    stop_cluster();
}

TEST("1", 0, puts_survive_overload) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, overload_with_puts);
}

static void overload_with_updates(uint64_t seed) {
    prepare_cluster(seed);
    form_distant_cluster();
    execute("CREATE TABLE hot (id int PRIMARY KEY, n int); INSERT INTO hot VALUES (1, 0)");
    struct sql_traffic_options update = {
        .statement = "SET lock_timeout = '1s'; UPDATE hot SET n = n + 1 WHERE id = 1"};
    struct sql_traffic *updates = sql_traffic_new(&cluster, update);
    updates->arrivals.gateway = any_machine();

    struct overload overload = calibrate(&updates->arrivals, NS_PER_S);
    expect_goodput(&overload, 2, 0.5);
    expect_goodput(&overload, 4, 0.35); /* every winner has had to ask for its lock twice */
    expect_goodput(&overload, 0.5, 0.4);

    arrivals_drain(&updates->arrivals);
    struct outcome_counts counts = updates->arrivals.counts;
    execute("SELECT n BETWEEN %" PRIu64 " AND %" PRIu64 " FROM hot", counts.succeeded,
            counts.succeeded + counts.unknown);
    assert_slice_equal(SLICE_LITERAL("t\n"), buf_slice(&admin.rows));
    sql_traffic_free(updates);
    stop_cluster();
}

TEST("1", 0, updates_of_one_row_survive_overload) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, overload_with_updates);
}

TEST("1", 0, row_locks_are_not_granted_just_before_their_timeout) {
    TEST_LIMIT(600000);
    overload_with_updates(46);
}

/* ---- known limits --------------------------------------------------------------------------- */

/* These tests assert a lack of progress that the runbook describes, and then its remedy. If one
 * fails because the limit is gone, update the runbook. */

static uint64_t successes_in_20_s(struct sql_traffic_options options, uint64_t per_s) {
    struct sql_traffic *traffic = sql_traffic_new(&cluster, options);
    arrivals_set_rate(&traffic->arrivals, per_s);
    sim_run(cluster.sim, 20 * NS_PER_S);
    uint64_t successes = arrivals_measure(&traffic->arrivals, 20 * NS_PER_S).succeeded;
    printf("%" PRIu64 " of %" PRIu64 " succeed: %s\n", successes, 20 * per_s, options.statement);
    arrivals_drain(&traffic->arrivals);
    sql_traffic_free(traffic);
    return successes;
}

/* The load of test_sim_thresholds, but open-loop. There, the slow disks of seed 211 made the update
 * take seconds. In the queue, each client gives up before its update has finished. */
TEST("1", 0, known_limit_a_queue_of_slow_updates_outlasts_every_client) {
    TEST_LIMIT(600000);
    prepare_cluster(211);
    small_thresholds_force(&thresholds, 211, THRESHOLD_ESCALATION_FEW_ROWS);
    small_thresholds_force(&thresholds, 211, THRESHOLD_ESCALATION_MANY_ROWS);
    form_cluster();
    execute("CREATE TABLE notes AS SELECT generate_series(1, 20) AS n");
    struct sql_traffic *notes = sql_traffic_new(
        &cluster, (struct sql_traffic_options){.statement = "INSERT INTO notes VALUES (0)"});
    arrivals_set_rate(&notes->arrivals, 6);
    struct sql_traffic_options update = {
        .statement =
            "UPDATE notes SET n = n + 1 WHERE n > 0 AND (SELECT pg_sleep(2.2)::text = '')"};

    assert_in_range(successes_in_20_s(update, 1), 0, 1);
    update.one_at_a_time = true;
    assert_in_range(successes_in_20_s(update, 1), 3, 20);

    sql_traffic_free(notes);
    stop_cluster();
}

TEST("1", 0, known_limit_the_queue_of_a_hot_row_collapses_under_statement_timeout) {
    TEST_LIMIT(600000);
    prepare_cluster(1);
    form_distant_cluster();
    execute("CREATE TABLE hot (id int PRIMARY KEY, n int); INSERT INTO hot VALUES (1, 0)");
    execute("CREATE ROLE app LOGIN; GRANT ALL ON hot TO app");
    struct sql_traffic_options update = {
        .statement = "UPDATE hot SET n = n + 1 WHERE id = 1 RETURNING pg_sleep(0.2)",
        .role = "app"};

    execute("ALTER ROLE app SET statement_timeout = '2s'");
    assert_in_range(successes_in_20_s(update, 30), 0, 5);
    execute("ALTER ROLE app SET lock_timeout = '1s'");
    assert_in_range(successes_in_20_s(update, 30), 50, 100);

    stop_cluster();
}

/* ---- a lease in a flood --------------------------------------------------------------------- */

static bool has_response(void *arg) {
    const struct local_call *call = arg;
    return call->finished || call->response_count > 0;
}

static struct local_call *call_lessor(uint64_t machine, const char *method, const void *request,
                                      uint64_t limit_ns) {
    struct local_call *call =
        local_call_open(cairn_node_etcd(sim_node(cluster.sim, machine)), method);
    local_call_send(call, request);
    if (!sim_run_until(cluster.sim, has_response, call, limit_ns))
        fail_msg("%s got no answer in time", method);
    if (call->response_count == 0) fail_msg("%s failed: %s", method, call->text);
    return call;
}

static void renew_during_flood(uint64_t seed) {
    enum { TTL_S = 3, PUTS_PER_S = 400, RENEWALS = 8 };
    prepare_cluster(seed);
    small_thresholds_force(&thresholds, seed, THRESHOLD_ETCD_WINDOW_WRITES);
    small_thresholds_force(&thresholds, seed, THRESHOLD_ETCD_FORWARD_BYTES);
    form_distant_cluster();
    struct etcd_traffic *puts = etcd_traffic_new(&cluster);
    uint64_t gateway = puts->arrivals.gateway = any_machine();
    arrivals_set_rate(&puts->arrivals, 1);
    sim_run(cluster.sim, 10 * NS_PER_S);
    Etcdserverpb__LeaseGrantRequest grant = ETCDSERVERPB__LEASE_GRANT_REQUEST__INIT;
    Etcdserverpb__LeaseKeepAliveRequest renewal = ETCDSERVERPB__LEASE_KEEP_ALIVE_REQUEST__INIT;
    grant.id = renewal.id = 1;
    grant.ttl = TTL_S;
    local_call_free(call_lessor(gateway, "Lease/LeaseGrant", &grant, 10 * NS_PER_S));

    arrivals_set_rate(&puts->arrivals, PUTS_PER_S);
    for (int i = 0; i < RENEWALS; i++) {
        sim_run(cluster.sim, NS_PER_S / 2);
        struct local_call *call =
            call_lessor(gateway, "Lease/LeaseKeepAlive", &renewal, TTL_S * NS_PER_S);
        const Etcdserverpb__LeaseKeepAliveResponse *response = local_call_take(call);
        assert_int_equal(TTL_S, response->ttl);
        local_call_free(call);
    }

    assert_true(puts->arrivals.counts.failed > 0);
    etcd_traffic_free(puts);
    stop_cluster();
}

TEST("1", 0, lease_renewals_pass_a_flood_of_puts) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, renew_during_flood);
}

/* ---- clients that stop reading -------------------------------------------------------------- */

/* One copy of a value for each watcher is more than the node may buffer. The limit cannot be lower:
 * a page of events, of over 1 MiB, must fit into the half that paced responses leave free. */
static void watch_large_puts(uint64_t seed) {
    enum { WATCHERS = 32 };
    prepare_cluster(seed);
    thresholds.values[THRESHOLD_GRPC_BUFFERED_BYTES] = pick(2400, 2800) * KIB;
    form_cluster();
    struct etcd_traffic *puts = etcd_traffic_new(&cluster);
    uint64_t node_index = pick(0, node_count - 1), stalled = pick(1, WATCHERS / 2);
    for (size_t i = 0; i < WATCHERS; i++)
        traffic_watcher_stall(etcd_traffic_watch(puts, node_index), i < stalled);
    arrivals_set_rate(&puts->arrivals, 5);
    sim_run(cluster.sim, 3 * NS_PER_S);

    puts->value_bytes = pick(100, 120) * KIB;
    struct outcome_counts counts = arrivals_measure(&puts->arrivals, 4 * NS_PER_S);
    etcd_traffic_check(puts);

    for (size_t i = stalled; i < WATCHERS; i++)
        if (puts->watchers[i].disconnections > 0)
            fail_msg("watcher %zu kept reading, and was disconnected", i);
    assert_int_equal(0, counts.failed + counts.unknown);
    for (size_t i = 0; i < stalled; i++) {
        assert_true(puts->watchers[i].disconnections > 0 ||
                    puts->watchers[i].revision < puts->revision);
        traffic_watcher_stall(&puts->watchers[i], false);
    }
    etcd_traffic_check(puts);
    etcd_traffic_free(puts);
    stop_cluster();
}

TEST("1", 0, watchers_that_read_get_large_puts_beside_those_that_do_not) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, watch_large_puts);
}

TEST("1", 0, a_reader_is_not_disconnected_for_the_buffers_that_stalled_watchers_fill) {
    TEST_LIMIT(600000);
    watch_large_puts(5);
}

/* ---- a broken link -------------------------------------------------------------------------- */

static bool is_leader(const struct replica *replica) {
    return replica != NULL && replica_raft_status(replica).role == RAFT_LEADER;
}

static bool leads_any_group(uint64_t machine) {
    const struct ranges *ranges = sim_cluster_ranges(&cluster, machine);
    for (size_t i = 0; i < ranges_count(ranges); i++)
        if (is_leader(ranges_at(ranges, i)->replica)) return true;
    return is_leader(ranges_find_replica(ranges, RANGE_ID_CLOCK));
}

static void break_one_link(uint64_t seed) {
    enum { RANGES = 10, SETTLE_S = 30, OBSERVE_S = 60 };
    prepare_cluster(seed);
    form_cluster();
    execute("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT generate_series(1, "
            "%d), 0",
            RANGES);
    for (int id = 1; id <= RANGES; id++) {
        char key[32];
        snprintf(key, sizeof key, "/101/1/%d", id);
        sim_cluster_split(&cluster, 1, key);
        sim_run(cluster.sim, NS_PER_S / 2);
    }
    struct sql_traffic_options options = {
        .statement = "BEGIN; SELECT count(*) FROM t; COMMIT; UPDATE t SET n = n + 1 WHERE id = %d",
        .keys = RANGES,
        .rows = "10\n",
        .timeout_ns = 3 * NS_PER_S};
    struct sql_traffic *traffic = sql_traffic_new(&cluster, options);
    sim_run(cluster.sim, pick(1, 25) * NS_PER_S); /* the placer may still be at work */
    arrivals_set_rate(&traffic->arrivals, 2);

    uint64_t index = pick(0, node_count - 1);
    uint64_t from = machine_of_index(&cluster, index);
    uint64_t to = machine_of_index(&cluster, index + pick(1, node_count - 1));
    bool is_one_way = pick(0, 2) == 0;
    printf("the link from %" PRIu64 " to %" PRIu64 " breaks%s\n", from, to,
           is_one_way ? " in that direction" : "");
    sim_cut_one_way(cluster.sim, from, to, true);
    sim_cut_one_way(cluster.sim, to, from, !is_one_way);
    sim_run(cluster.sim, SETTLE_S * NS_PER_S);

    for (int second = SETTLE_S; second < SETTLE_S + OBSERVE_S; second++) {
        struct outcome_counts counts = arrivals_measure(&traffic->arrivals, NS_PER_S);
        if (counts.failed + counts.unknown > 0)
            fail_msg("a statement fails %d s after the link broke", second);
        if (leads_any_group(from) || leads_any_group(to))
            fail_msg("an end of the link leads a group %d s after it broke", second);
    }
    sql_traffic_free(traffic);
    stop_cluster();
}

TEST("1", 0, every_node_serves_while_one_link_stays_broken) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, break_one_link);
}

/* ---- garbage -------------------------------------------------------------------------------- */

#define GENERATION "generation %02d"

static bool contains(struct slice bytes, struct slice part) {
    for (size_t i = 0; i + part.len <= bytes.len; i++)
        if (slice_equal(slice_of(bytes.data + i, part.len), part)) return true;
    return false;
}

/* In the engines of all nodes. */
static size_t count_versions(int generation) {
    char text[32];
    size_t count = 0;
    snprintf(text, sizeof text, GENERATION, generation);
    for (uint64_t i = 0; i < node_count; i++) {
        struct engine *engine =
            cairn_node_engine(sim_node(cluster.sim, machine_of_index(&cluster, i)));
        struct engine_iterator *it =
            engine_iterator_new(engine, &(struct engine_iterator_options){0});
        for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it))
            count += contains(engine_iterator_value(it), slice_of_string(text));
        engine_iterator_free(it);
    }
    return count;
}

/* Each generation rewrites some rows, and takes a hold that lasts for two generations. So the
 * oldest hold moves, but always trails by more than the retention, as with alternating backups. */
static void trail_with_holds(uint64_t seed) {
    enum { ROWS = 40, REWRITTEN_ROWS = 10, GENERATIONS = 5, RETENTION_S = 3 };
    prepare_cluster(seed);
    small_thresholds_force(&thresholds, seed, THRESHOLD_SMALL_RANGE_KEYS);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].retention_ns = RETENTION_S * NS_PER_S;
    form_cluster();
    execute(
        "CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t SELECT generate_series(0, %d)",
        ROWS);
    struct sql_traffic_options update = {
        .statement = "UPDATE t SET v = repeat('x', 100) || %d WHERE id = 0", .keys = 1000};
    struct sql_traffic *updates = sql_traffic_new(&cluster, update);
    arrivals_set_rate(&updates->arrivals, pick(10, 15));

    for (int generation = 0; generation < GENERATIONS; generation++) {
        execute("UPDATE t SET v = '" GENERATION "' WHERE id BETWEEN 1 AND %d", generation,
                REWRITTEN_ROWS);
        sim_run(cluster.sim, NS_PER_S);
        execute("CREATE FEED f%d FOR t", generation);
        if (generation >= 2) execute("DROP FEED f%d", generation - 2);
        sim_run(cluster.sim, pick(RETENTION_S + 2, RETENTION_S + 5) * NS_PER_S);
        if (generation >= 1 && count_versions(generation - 1) < (size_t)NODES * REWRITTEN_ROWS)
            fail_msg("generation %d was collected although it is held", generation - 1);
        if (generation >= 2 && count_versions(generation - 2) > 0)
            fail_msg("generation %d is below the oldest hold, and is still stored", generation - 2);
    }
    sql_traffic_free(updates);
    stop_cluster();
}

TEST("1", 0, garbage_below_the_oldest_hold_goes_away) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, trail_with_holds);
}
