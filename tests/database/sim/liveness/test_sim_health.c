/* Readiness and "may fail" are compared with what clients can do. CAIRN_SEED=n replays one history
 * of the campaign, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>

#include "cairn_node_internal.h"
#include "env_sim_shaping.h"
#include "feature_level.h"
#include "gray.h"
#include "harness.h"
#include "mem.h"
#include "observer.h"
#include "raft_liveness.h"
#include "threshold.h"

enum { GATEWAY = NODES + 2, MTU_BYTES = 1400, BYTES_PER_MBIT = 125000 };

static struct chaos chaos;
static struct observer observer;
static struct sim *sim;
static bool loses_large_packets[SIM_CLUSTER_MACHINES_MAX + 1];
static uint64_t leader, follower, other; /* of all groups, when the test begins */

static struct cairn_node *node_at(uint64_t node) { return sim_node(sim, node); }
static const struct node_view *view(uint64_t node) { return &observer.nodes[node].view; }

static uint64_t add_node(bool is_gateway) {
    uint64_t machine = sim_cluster_add(&chaos.cluster);
    chaos.cluster.options[machine].gateway = is_gateway;
    sim_cluster_restart(&chaos.cluster, machine);
    return machine;
}

/* Afterwards one node leads every group, and all of them sleep. */
static void form(void) {
    sim = chaos.cluster.sim;
    sim_cluster_form(&chaos.cluster);
    observer_init(&observer, &chaos.cluster);
    sim_run(sim, 10 * NS_PER_S);
    leader = sim_cluster_leader(&chaos.cluster);
    follower = leader % NODES + 1;
    other = follower % NODES + 1;
}

static void start(void) {
    TEST_LIMIT(120000);
    chaos = (struct chaos){0};
    sim_cluster_prepare(&chaos.cluster, &(struct sim_options){.seed = 1}, NODES);
    form();
}

static void finish(void) {
    sim_cluster_check(&chaos.cluster);
    observer_deinit(&observer);
    sim_cluster_stop(&chaos.cluster);
}

static void watch(uint64_t seconds, enum observation observation) {
    observer_reset(&observer);
    observer_run(&observer, seconds * NS_PER_S, observation);
}

static long may_fail(uint64_t node) {
    return observer_read(&observer, node, "/cluster.json", "\"may_fail\":");
}

static void set_mtu(uint64_t node, size_t inbound_bytes, size_t outbound_bytes) {
    loses_large_packets[node] = true;
    for (uint64_t peer = 1; peer <= chaos.cluster.last_machine; peer++) {
        if (peer == node || peer == chaos.cluster.client_machine) continue;
        if (inbound_bytes > 0) sim_set_mtu(sim, peer, node, inbound_bytes);
        if (outbound_bytes > 0) sim_set_mtu(sim, node, peer, outbound_bytes);
    }
}

static uint64_t sum_of_terms(uint64_t node) {
    const struct ranges *ranges = sim_cluster_ranges(&chaos.cluster, node);
    uint64_t sum = replica_raft_status(cairn_node_clock(node_at(node))).term;
    for (size_t i = 0; i < ranges_count(ranges); i++)
        sum += replica_raft_status(ranges_at(ranges, i)->replica).term;
    return sum;
}

static bool system_range_sleeps(void) {
    const struct ranges *ranges = sim_cluster_ranges(&chaos.cluster, leader);
    return replica_raft_status(ranges_find(ranges, CAIRN_SYSTEM_RANGE)->replica).asleep;
}

/* ---- readiness ------------------------------------------------------------------------------ */

TEST("1", 0, readiness_follows_the_quorum_on_idle_storage_and_gateway_nodes) {
    start();
    add_node(true);
    sim_run(sim, 20 * NS_PER_S);
    assert_true(system_range_sleeps());
    assert_int_equal(200, observer_read(&observer, GATEWAY, "/health", "HTTP/1.1 "));
    sim_run(sim, 3 * NS_PER_S);
    assert_true(system_range_sleeps());

    sim_crash(sim, follower, LOSE_NONE);
    sim_crash(sim, other, LOSE_NONE);
    watch(5, POLL_ONLY);
    assert_true(view(leader)->ready == 0 && view(GATEWAY)->ready == 0);

    sim_cluster_restart(&chaos.cluster, other);
    watch(3, POLL_ONLY);
    watch(3, POLL_ONLY);
    assert_true(view(leader)->not_ready == 0 && view(GATEWAY)->not_ready == 0);
    finish();
}

TEST("1", 0, a_failover_makes_no_other_node_unready) {
    start();
    watch(2, POLL_AND_WRITE);
    sim_crash(sim, leader, LOSE_NONE);
    watch(5, POLL_AND_WRITE);
    assert_true(view(follower)->not_ready == 0 && view(other)->not_ready == 0);
    finish();
}

TEST("1", 0, a_node_that_loses_large_packets_is_neither_ready_nor_a_spare) {
    for (size_t inbound = 0; inbound <= 1; inbound++) {
        start();
        set_mtu(follower, inbound * MTU_BYTES, (1 - inbound) * MTU_BYTES);
        watch(15, POLL_ONLY);
        assert_true(view(follower)->ready == 0 && view(leader)->not_ready == 0);
        assert_int_equal(0, may_fail(leader));
        finish();
    }
}

TEST("1", 0, a_leader_that_loses_large_packets_gives_way_and_is_the_one_that_is_not_ready) {
    for (size_t inbound = 0; inbound <= 1; inbound++) {
        start();
        set_mtu(leader, inbound * MTU_BYTES, (1 - inbound) * MTU_BYTES);
        watch(9, POLL_ONLY);
        assert_int_equal(0, view(leader)->ready);
        watch(10, POLL_ONLY);
        assert_int_equal(0, view(leader)->ready);
        assert_true(view(follower)->not_ready == 0 && view(other)->not_ready == 0);
        finish();
    }
}

TEST("1", 0, a_node_is_not_ready_from_the_first_step_of_its_shutdown) {
    start();
    watch(1, POLL_ONLY);
    node_at(follower)->is_stopping = true;
    assert_int_equal(503, observer_read(&observer, follower, "/health", "HTTP/1.1 "));
    finish();
}

/* ---- may fail ------------------------------------------------------------------------------- */

static void commit(uint64_t node, const char *sql) {
    struct sim_client client;
    sim_client_init(&client, &chaos.cluster);
    assert_int_equal(SIM_OK, sim_client_run(&client, node, sql, 60 * NS_PER_S));
    sim_client_deinit(&client);
}

/* Whether the leader of the table hears from the follower now, and yet finds it stuck. */
static bool answers_but_is_stuck(void *arg) {
    uint64_t now = sim_cluster_leader(&chaos.cluster);
    struct raft_progress_view peers[NODES];
    (void)arg;
    if (now == 0) return false;
    const struct raft *raft = sim_cluster_raft(&chaos.cluster, now);
    for (size_t i = raft_progress(raft, peers, NODES); i-- > 0;)
        if (peers[i].node == follower && peers[i].active)
            return !raft_keeps_up(raft, follower, env_now_ns(sim_env(sim, now)));
    return false;
}

/* Nobody asks the follower whether it is ready, and it answers whenever it has reconnected. */
TEST("2", 0, a_follower_that_takes_no_entries_is_no_spare) {
    start();
    assert_int_equal(1, observer_read(&observer, leader, "/metrics", "\ncairn_nodes_may_fail "));
    set_mtu(follower, MTU_BYTES, 0);
    commit(leader, "UPDATE seen SET v = repeat('y', 4000)");
    sim_run(sim, 2 * NS_PER_S);
    for (int look = 0; look < 5; look++) {
        assert_true(sim_run_until(sim, answers_but_is_stuck, NULL, 20 * NS_PER_S));
        assert_int_equal(0, may_fail(leader));
        sim_run(sim, 1100 * NS_PER_MS);
    }
    sim_set_mtu(sim, leader, follower, 0);
    sim_set_mtu(sim, other, follower, 0);
    sim_run(sim, 5 * NS_PER_S);
    assert_int_equal(1, may_fail(leader));
    finish();
}

TEST("2", 0, two_followers_that_cannot_reach_each_other_leave_no_spare) {
    start();
    sim_cut_one_way(sim, follower, other, true);
    sim_run(sim, 2 * NS_PER_S);
    assert_int_equal(0, may_fail(leader));
    finish();
}

static void ignore(void *arg) { (void)arg; }

TEST("2", 0, a_node_that_is_stopping_is_no_spare) {
    start();
    watch(1, POLL_ONLY);
    cairn_node_shutdown(node_at(follower), ignore, NULL);
    sim_run(sim, 1100 * NS_PER_MS);
    assert_int_equal(0, may_fail(leader));
    finish();
}

static void note_status(void *arg, enum status status, struct slice reply,
                        const struct error *error) {
    (void)reply, (void)error;
    *(enum status *)arg = status;
}

TEST("2", 0, of_two_concurrent_removals_from_four_nodes_one_is_rejected) {
    start();
    uint64_t leaving[] = {3, add_node(false)};
    enum status outcomes[] = {STATUS_DEADLINE, STATUS_DEADLINE};
    struct rpc_client *clients[2];
    struct metrics *metrics = metrics_new();
    struct rpc_context rpc;
    rpc_context_init(&rpc, sim_env(sim, chaos.cluster.client_machine), metrics);
    sim_run(sim, 20 * NS_PER_S);
    for (uint64_t node = 1; node <= NODES; node++)
        sim_set_delay(sim, node, leaving[1], 20 * NS_PER_MS);

    for (size_t i = 0; i < 2; i++) {
        Cairn__NodeWish wish = CAIRN__NODE_WISH__INIT;
        wish.node_id = leaving[i];
        wish.standing = NODE_LEAVING;
        clients[i] = rpc_client_new(&rpc, sim_address(sim, i + 1), SIM_CLUSTER_PORT, NULL);
        rpc_call_message(clients[i], METHOD_NODE_SET_STANDING, &wish.base, NULL, note_status,
                         &outcomes[i]);
    }
    sim_run(sim, 5 * NS_PER_S);

    assert_true(outcomes[0] == STATUS_OK || outcomes[1] == STATUS_OK);
    assert_true(outcomes[0] == STATUS_INVALID || outcomes[1] == STATUS_INVALID);
    for (size_t i = 0; i < 2; i++)
        rpc_client_free(clients[i]);
    metrics_free(metrics);
    finish();
}

/* ---- links ---------------------------------------------------------------------------------- */

/* Also turns compression off, so that a repeated letter stands for data that does not shrink. */
static void limit_all(uint64_t mbit_per_s) {
    static struct thresholds uncompressed = {.values[THRESHOLD_COMPRESSED_BYTES] = UINT64_MAX};
    for (uint64_t node = 1; node <= NODES; node++) {
        sim_set_bandwidth(sim, node, mbit_per_s * BYTES_PER_MBIT);
        if (sim_is_up(sim, node)) thresholds_install(sim_env(sim, node), &uncompressed);
    }
}

/* The row takes longer to arrive than a silent connection lives. */
static const char large_write[] = "INSERT INTO seen VALUES (100, repeat('z', 2000000))";
enum { SLOW_MBIT = 3 };

TEST("3", 0, a_large_row_on_a_slow_link_causes_no_election) {
    for (int through_leader = 0; through_leader <= 1; through_leader++) {
        start();
        uint64_t terms = sum_of_terms(leader);
        limit_all(SLOW_MBIT);
        commit(through_leader ? leader : follower, large_write);
        sim_run(sim, 3 * NS_PER_S);
        assert_int_equal(terms, sum_of_terms(leader));
        finish();
    }
}

TEST("3", 0, a_leader_may_stall_after_a_large_row_however_small_its_entry_is) {
    start();
    uint64_t terms = sum_of_terms(leader);
    commit(leader, large_write);
    sim_pause(sim, leader, 700 * NS_PER_MS);
    sim_run(sim, 3 * NS_PER_S);
    assert_int_equal(terms, sum_of_terms(leader));
    finish();
}

static void start_statement(uint64_t node, const char *sql) {
    sim_client_start(&observer.nodes[0].client, node, sql, 60 * NS_PER_S);
    sim_run(sim, 100 * NS_PER_MS);
    assert_int_equal(SIM_RUNNING, sim_client_look(&observer.nodes[0].client)); /* sends it */
}

/* As when TCP waits to retransmit. The other follower has had no whole message for as long. */
TEST("3", 0, one_stalled_connection_on_a_slow_link_causes_no_election) {
    start();
    uint64_t terms = sum_of_terms(leader);
    limit_all(SLOW_MBIT);
    start_statement(leader, large_write);
    for (int stall = 0; stall < 3; stall++) {
        sim_run(sim, 1500 * NS_PER_MS);
        sim_cut_one_way(sim, leader, follower, true);
        sim_run(sim, 700 * NS_PER_MS);
        sim_cut_one_way(sim, leader, follower, false);
    }
    sim_run(sim, 15 * NS_PER_S);
    assert_int_equal(terms, sum_of_terms(leader));
    assert_int_equal(SIM_OK, sim_client_look(&observer.nodes[0].client));
    finish();
}

/* 8 MB, committed in pieces. The first is prepared long before the last. */
static const char large_load[] =
    "INSERT INTO seen SELECT i, repeat('z', 10000) FROM generate_series(100, 899) AS i";

/* At 10 Mbit/s, two followers receive the PREPAREs in 13 s, and the DECIDEs in another 13. */
TEST("3", 0, a_large_transaction_on_a_slow_link_is_sent_only_once) {
    for (int through_leader = 0; through_leader <= 1; through_leader++) {
        start();
        uint64_t terms = sum_of_terms(leader), start_ns = sim_now_ns(sim);
        limit_all(10);
        commit(through_leader ? leader : follower, large_load);
        assert_in_range(sim_now_ns(sim) - start_ns, 6 * NS_PER_S, 16 * NS_PER_S);
        commit(leader, "SELECT count(*) FROM seen");
        assert_in_range(sim_now_ns(sim) - start_ns, 12 * NS_PER_S, 30 * NS_PER_S);
        assert_int_equal(terms, sum_of_terms(leader));
        finish();
    }
}

TEST("3", 0, a_large_transaction_is_resolved_when_the_heartbeats_of_its_gateway_stop) {
    start();
    limit_all(10);
    start_statement(follower, large_load);
    sim_run(sim, 6 * NS_PER_S);
    assert_int_equal(SIM_RUNNING, sim_client_look(&observer.nodes[0].client));
    sim_crash(sim, follower, LOSE_NONE);
    limit_all(0);
    uint64_t crash_ns = sim_now_ns(sim);
    commit(leader, "INSERT INTO seen VALUES (100, 'the load was aborted')");
    assert_in_range(sim_now_ns(sim) - crash_ns, NS_PER_S, 8 * NS_PER_S);
    finish();
}

static bool has_new_leader(void *arg) {
    (void)arg;
    uint64_t now = sim_cluster_leader(&chaos.cluster);
    return now != 0 && now != leader;
}

TEST("3", 0, a_leader_that_fails_in_the_middle_of_a_slow_frame_is_replaced_at_once) {
    for (int fault = 0; fault < 3; fault++) {
        start();
        limit_all(SLOW_MBIT);
        sim_client_start(&observer.nodes[0].client, leader, large_write, 60 * NS_PER_S);
        for (int step = 0; step < 20; step++) {
            sim_run(sim, 100 * NS_PER_MS);
            assert_int_equal(SIM_RUNNING, sim_client_look(&observer.nodes[0].client));
        }
        if (fault == 0)
            sim_crash(sim, leader, LOSE_NONE);
        else
            gray_inject(&chaos, leader, fault == 1 ? GRAY_NO_INPUT : GRAY_NO_OUTPUT);
        assert_true(sim_run_until(sim, has_new_leader, NULL, NS_PER_S));
        finish();
    }
}

TEST("3", 0, clients_of_a_follower_that_is_cut_off_from_the_leader_resume_within_three_seconds) {
    for (int directions = 1; directions <= 3; directions++) {
        start();
        watch(1, POLL_AND_WRITE);
        sim_cut_one_way(sim, leader, follower, directions & 1);
        sim_cut_one_way(sim, follower, leader, directions & 2);
        watch(6, POLL_AND_WRITE);
        assert_in_range(view(follower)->slowest_ns, 0, 3 * NS_PER_S);
        assert_in_range(view(follower)->commits, 5, 100);
        assert_int_equal(other, sim_cluster_leader(&chaos.cluster));
        finish();
    }
}

TEST("3", 0, a_follower_that_is_cut_off_from_all_moves_no_leader) {
    for (int fault = GRAY_NO_OUTPUT; fault <= GRAY_NO_INPUT; fault++) {
        start();
        uint64_t terms = sum_of_terms(leader);
        gray_inject(&chaos, follower, (enum gray_fault)fault);
        watch(4, POLL_AND_WRITE);
        assert_int_equal(terms, sum_of_terms(leader));
        finish();
    }
}

static void count_loss(void *losses, struct rpc_client *client, const struct rpc_identity *peer,
                       const struct error *reason) {
    (void)client, (void)reason;
    *(int *)losses += peer == NULL;
}

/* The simulator has too few machines, so one of them opens the connections of all further nodes. */
TEST("3", 0, a_node_keeps_the_connections_of_the_largest_cluster) {
    enum { OTHERS = NODES_AT_ONCE_MAX - NODES, CONNECTIONS = OTHERS * TRAFFIC_CLASS_COUNT };
    static struct rpc_context contexts[OTHERS];
    static struct rpc_client *clients[CONNECTIONS];
    int losses = 0;
    struct rpc_client_options options = rpc_client_options_default();
    options.on_state = count_loss;
    options.on_state_arg = &losses;
    start();
    struct metrics *metrics = metrics_new();
    uint64_t terms = sum_of_terms(leader);

    for (size_t i = 0; i < CONNECTIONS; i++) {
        struct rpc_context *context = &contexts[i % OTHERS];
        if (i < OTHERS) rpc_context_init(context, sim_env(sim, NODES + 1), metrics);
        context->self.cluster_id = node_at(leader)->rpc.self.cluster_id;
        context->self.node_id = context->self.instance_id = NODES + 1 + i % OTHERS;
        context->self.feature_level = FEATURE_LEVEL_MAX;
        clients[i] = rpc_client_new(context, sim_address(sim, leader), SIM_CLUSTER_PORT, &options);
    }
    sim_run(sim, 6 * NS_PER_S);

    assert_int_equal(0, losses);
    assert_int_equal(terms, sum_of_terms(leader));
    for (size_t i = 0; i < CONNECTIONS; i++) {
        assert_true(rpc_client_connected(clients[i]));
        rpc_client_free(clients[i]);
    }
    metrics_free(metrics);
    finish();
}

/* ---- the campaign --------------------------------------------------------------------------- */

enum { SETTLE_S = 10, JUDGE_S = 12, LAG_S = 5, EPISODES = 3 };
/* Without the overloads: a node stays ready while slow engines hold up its commits. */
enum { GRAY_FAULTS = GRAY_SLOW_ENGINE };

static bool has_node(uint64_t machine) { return machine != chaos.cluster.client_machine; }

static uint64_t any_victim(void) {
    uint64_t now = sim_cluster_leader(&chaos.cluster);
    return now != 0 && prng_below(sim_prng(sim), 3) == 0 ? now : chaos_machine(&chaos);
}

static void inject_fault(void) {
    uint64_t node = any_victim(), roll = prng_below(sim_prng(sim), GRAY_FAULTS + 6);
    static const char *const names[] = {"inbound MTU", "outbound MTU", "slow link",
                                        "crash",       "crash or cut", "crash or cut"};
    printf(" %s on node %" PRIu64 ";",
           roll < GRAY_FAULTS ? gray_fault_name((enum gray_fault)roll) : names[roll - GRAY_FAULTS],
           node);
    if (roll < GRAY_FAULTS) {
        gray_inject(&chaos, node, (enum gray_fault)roll);
    } else if ((roll -= GRAY_FAULTS) < 2) {
        set_mtu(node, roll == 0 ? MTU_BYTES : 0, roll == 1 ? MTU_BYTES : 0);
    } else if (roll == 2) {
        sim_set_bandwidth(sim, node, prng_between(sim_prng(sim), 2, 20) * BYTES_PER_MBIT);
    } else if (roll == 3) {
        sim_crash(sim, node, LOSE_SOME);
        chaos.down[node] = true;
    } else {
        chaos_fault(&chaos);
    }
}

static void heal(void) {
    gray_heal(&chaos);
    limit_all(0);
    memset(loses_large_packets, 0, sizeof(loses_large_packets));
    for (uint64_t from = 1; from <= chaos.cluster.last_machine; from++)
        for (uint64_t to = 1; to <= chaos.cluster.last_machine; to++)
            sim_set_mtu(sim, from, to, 0);
    chaos_restart_all(&chaos);
}

/* A node that loses large packets is not ready even while it leads all that its client needs. If
 * it leads the table, that range is unavailable to the others, which leaves them ready. */
static void check_readiness(void) {
    uint64_t table_leader = sim_cluster_leader(&chaos.cluster);
    for (uint64_t node = 1; node <= chaos.cluster.last_machine; node++) {
        const struct node_view *seen = view(node);
        if (!has_node(node)) continue;
        printf(" %" PRIu64 ": ready %d/%d, commits %d/%d;", node, seen->ready,
               seen->ready + seen->not_ready, seen->commits, seen->commits + seen->failures);
        bool is_exempt = table_leader != node && loses_large_packets[table_leader];
        if (seen->not_ready == 0 && seen->commits == 0 && !is_exempt)
            fail_msg("node %" PRIu64 " was always ready, but its client never committed", node);
        bool is_late = seen->last_not_ready_ns + (JUDGE_S - LAG_S) * NS_PER_S > sim_now_ns(sim);
        if (is_late && !loses_large_packets[node] && seen->failures == 0 &&
            seen->slowest_ns < NS_PER_S)
            fail_msg("node %" PRIu64 " served its client well, but was not ready", node);
    }
}

static void check_may_fail(void) {
    uint64_t victim = any_victim();
    long most = 0;
    int commits = 0;
    for (uint64_t node = 1; node <= NODES && most < 1; node++)
        most = may_fail(node);
    printf(" %ld may fail\n", most);
    if (most < 1) return;
    sim_crash(sim, victim, LOSE_SOME);
    chaos.down[victim] = true;
    watch(JUDGE_S, POLL_AND_WRITE);
    for (uint64_t node = 1; node <= NODES; node++)
        commits += view(node)->commits;
    if (commits == 0) fail_msg("one more node could fail, but not node %" PRIu64, victim);
}

/* Clients that were cut off have left locks, which expire meanwhile. */
static void check_recovery(void) {
    heal();
    watch(SETTLE_S, POLL_ONLY);
    watch(2, POLL_ONLY);
    for (uint64_t node = 1; node <= chaos.cluster.last_machine; node++)
        if (has_node(node)) assert_int_equal(0, view(node)->not_ready);
    assert_int_equal(1, may_fail(1));
    chaos_check_alive(&chaos);
}

static void run(uint64_t seed) {
    chaos = (struct chaos){0};
    chaos_prepare(&chaos, seed);
    form();
    if (seed % 2 == 0) add_node(true);
    for (int episode = 0; episode < EPISODES; episode++) {
        sim_run(sim, prng_below(sim_prng(sim), 5 * NS_PER_S));
        for (uint64_t faults = prng_between(sim_prng(sim), 1, 2); faults > 0; faults--)
            inject_fault();
        watch(SETTLE_S, prng_below(sim_prng(sim), 2) == 0 ? POLL_ONLY : POLL_AND_WRITE);
        watch(JUDGE_S, POLL_AND_WRITE);
        check_readiness();
        check_may_fail();
        check_recovery();
    }
    finish();
}

TEST("4", 0, readiness_and_may_fail_agree_with_what_clients_can_do) {
    TEST_LIMIT(3600000);
    for_each_seed(4, run);
}

/* 171: the system range's leader was ready, although its large messages were lost. 258: such a
 * leader cannot give way. 380: it gives away all but the table. */
TEST("4", 0, seeds_that_failed_once) {
    TEST_LIMIT(120000);
    run(171);
    run(258);
    run(380);
}
