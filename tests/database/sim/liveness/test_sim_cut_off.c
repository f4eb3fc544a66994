/* A node that is cut off sends its SQL clients away within five seconds, and no other node does. */
#include "cairn_node_internal.h"
#include "harness.h"
#include "sim_client.h"

#define LIMIT_NS (5 * NS_PER_S)

static struct sim_cluster cluster;
static struct sim *sim;
static struct sim_client clients[SIM_CLUSTER_MACHINES_MAX + 1]; /* one on each node */
static uint64_t leader, follower, other;

static bool has_node(uint64_t machine) { return sim_node(sim, machine) != NULL; }

/* Afterwards one node leads every group, and all of them sleep. */
static void start(uint64_t nodes, bool with_gateway) {
    TEST_LIMIT(120000);
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, nodes);
    sim = cluster.sim;
    for (uint64_t node = 1; node <= nodes; node++)
        cluster.options[node].keeps_clients = false;
    sim_cluster_form(&cluster);
    if (with_gateway) {
        cluster.options[sim_cluster_add(&cluster)].gateway = true;
        sim_cluster_restart(&cluster, cluster.last_machine);
    }
    sim_client_init(&clients[0], &cluster);
    sim_client_surely(&clients[0], "CREATE TABLE t (n int PRIMARY KEY)");
    sim_run(sim, 20 * NS_PER_S);
    for (uint64_t node = 1; node <= cluster.last_machine; node++) {
        sim_client_init(&clients[node], &cluster);
        if (has_node(node))
            assert_int_equal(SIM_OK, sim_client_run(&clients[node], node, "TABLE t", LIMIT_NS));
    }
    sim_run(sim, 3 * NS_PER_S);
    leader = sim_cluster_leader(&cluster);
    follower = leader % nodes + 1;
    other = follower % nodes + 1;
}

static void finish(void) {
    for (uint64_t node = 0; node <= cluster.last_machine; node++)
        sim_client_deinit(&clients[node]);
    sim_cluster_stop(&cluster);
}

/* `side` has a bit for each of its machines. */
static void partition(uint64_t side) {
    for (uint64_t a = 1; a <= cluster.last_machine; a++)
        for (uint64_t b = 1; b <= cluster.last_machine; b++)
            if (has_node(a) && has_node(b) && (side >> a & 1) && !(side >> b & 1))
                sim_cut(sim, a, b, true);
}

static void expect_evicted_only(uint64_t side) {
    for (uint64_t node = 1; node <= cluster.last_machine; node++) {
        if (!has_node(node)) continue;
        assert_int_equal(side >> node & 1, clients[node].broken);
        if (clients[node].broken) assert_string_equal("57P01", clients[node].sqlstate);
    }
}

static bool reports_cut_off(uint64_t node) {
    struct arena arena;
    arena_init(&arena, 0);
    bool is_cut_off = cairn_node_look(sim_node(sim, node), &arena)->cut_off;
    arena_deinit(&arena);
    return is_cut_off;
}

static void check_partition(uint64_t side, uint64_t node) {
    partition(side);
    sim_run(sim, LIMIT_NS);
    expect_evicted_only(side);
    assert_true(reports_cut_off(node));
    assert_int_equal(SIM_REFUSED, sim_client_run(&clients[node], node, "TABLE t", NS_PER_S));
    assert_string_equal("57P03", clients[node].sqlstate);
    sim_heal(sim);
    sim_run(sim, LIMIT_NS);
    assert_false(reports_cut_off(node));
    assert_int_equal(SIM_OK, sim_client_run(&clients[node], node, "TABLE t", LIMIT_NS));
    finish();
}

TEST("1", 0, an_isolated_leader_or_follower_sends_its_clients_away_until_it_is_back) {
    start(3, false);
    check_partition(1U << leader, leader);
    start(3, false);
    check_partition(1U << follower, follower);
}

TEST("1", 0, two_of_five_nodes_are_cut_off_although_they_hear_each_other) {
    start(5, false);
    check_partition(1U << leader | 1U << follower, follower);
}

TEST("1", 0, a_gateway_is_cut_off_alone_or_with_a_minority) {
    start(3, true);
    check_partition(1U << cluster.last_machine, cluster.last_machine);
    start(3, true);
    check_partition(1U << cluster.last_machine | 1U << follower, cluster.last_machine);
}

TEST("1", 0, a_statement_in_flight_fails_with_57p01_and_a_commit_with_40003) {
    start(3, false);
    struct sim_client *writer = &clients[0], *reader = &clients[follower];
    assert_int_equal(SIM_OK,
                     sim_client_run(writer, follower, "BEGIN; INSERT INTO t VALUES (1)", LIMIT_NS));
    /* The commit reaches the leader, and its answer is lost. */
    sim_cut_one_way(sim, leader, follower, true);
    sim_cut_one_way(sim, other, follower, true);
    sim_client_start(writer, follower, "COMMIT", 2 * LIMIT_NS);
    sim_client_start(reader, follower, "TABLE t", 2 * LIMIT_NS);
    sim_run(sim, LIMIT_NS);
    assert_true(writer->broken && reader->broken);
    assert_string_equal("40003", writer->sqlstate);
    assert_string_equal("57P01", reader->sqlstate);
    sim_heal(sim);
    sim_client_surely(&clients[leader], "TABLE t");
    assert_slice_equal(SLICE_LITERAL("1\n"), buf_slice(&clients[leader].rows));
    finish();
}

TEST("1", 0, a_session_that_reads_history_stays_until_it_reads_the_present) {
    start(3, false);
    struct sim_client *reader = &clients[follower];
    assert_int_equal(SIM_OK, sim_client_run(reader, follower,
                                            "SELECT * FROM t AS OF SYSTEM TIME '-5s'", LIMIT_NS));
    partition(1U << follower);
    sim_run(sim, 2 * LIMIT_NS);
    assert_true(reports_cut_off(follower) && !reader->broken);
    sim_client_start(reader, follower, "TABLE t", LIMIT_NS);
    sim_run(sim, NS_PER_S);
    expect_evicted_only(1U << follower);
    finish();
}

/* A load balancer polls meanwhile. Returns whether some node's probe has failed. */
static bool run_with_probes(uint64_t seconds) {
    bool has_failed = false;
    for (uint64_t i = 0; i < 4 * seconds; i++) {
        for (uint64_t node = 1; node <= cluster.last_machine; node++) {
            if (!has_node(node)) continue;
            (void)cairn_node_check_readiness(sim_node(sim, node));
            has_failed |= cairn_node_probe_fails(sim_node(sim, node));
        }
        sim_run(sim, NS_PER_S / 4);
    }
    return has_failed;
}

TEST("1", 0, an_election_that_takes_many_seconds_cuts_nobody_off) {
    start(3, true);
    /* A vote must be synced. */
    sim_set_disk_delay(sim, follower, 4 * NS_PER_S);
    sim_set_disk_delay(sim, other, 4 * NS_PER_S);
    sim_crash(sim, leader, LOSE_NONE);
    assert_true(run_with_probes(20));
    expect_evicted_only(0);
    finish();
}

TEST("1", 0, slow_disks_cut_nobody_off) {
    start(3, true);
    for (uint64_t node = 1; node <= 3; node++)
        sim_set_disk_delay(sim, node, 10 * NS_PER_S);
    assert_true(run_with_probes(30));
    expect_evicted_only(0);
    finish();
}

TEST("1", 0, a_loaded_machine_that_stalls_its_nodes_cuts_nobody_off) {
    start(3, true);
    for (uint64_t round = 0; round < 12; round++) {
        for (uint64_t node = 1; node <= 3 && round == 6; node++)
            sim_set_disk_delay(sim, node, 10 * NS_PER_S); /* from now on the probes fail too */
        /* One node for long, or all of them, which resume one after another. */
        for (uint64_t node = 1; node <= cluster.last_machine; node++)
            if (has_node(node) && (round % 2 == 0 || node == 1 + round % 3))
                sim_pause(sim, node, (round + 1) * NS_PER_S + node * 300 * NS_PER_MS);
        sim_run(sim, (round + 3) * NS_PER_S);
        (void)run_with_probes(1);
    }
    expect_evicted_only(0);
    finish();
}

TEST("1", 0, an_idle_cluster_whose_nodes_share_no_range_sends_no_probe) {
    start(3, true);
    for (int i = 0; i < 6; i++) {
        cluster.options[sim_cluster_add(&cluster)].gateway = false;
        sim_cluster_restart(&cluster, cluster.last_machine);
        sim_client_init(&clients[cluster.last_machine], &cluster);
    }
    sim_run(sim, 60 * NS_PER_S);
    for (uint64_t node = 1; node <= cluster.last_machine; node++) {
        const struct cairn_node *running = sim_node(sim, node);
        if (running == NULL) continue;
        assert_true(running->commit_watch.asked_ns + 30 * NS_PER_S < env_now_ns(running->env));
    }
    finish();
}
