/* Whole nodes and their clock: where its leader is, the others go; and whoever fails, it goes on.
 * CAIRN_SEED=n replays one history of each kind, CAIRN_SEEDS=n runs so many. */
#include <inttypes.h>
#include <stdlib.h>

#include "harness.h"
#include "sim_client.h"
#include "ticket.h"

enum { NODES = 3 };

static void each_seed(uint64_t seeds, void (*run)(struct sim_cluster *cluster)) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t last = only ? first : many ? strtoull(many, NULL, 10) : seeds;
    for (uint64_t seed = first; seed <= last; seed++) {
        struct sim_cluster cluster;
        struct sim_options options = {.seed = seed};
        sim_cluster_start(&cluster, &options, NODES);
        run(&cluster);
        sim_cluster_stop(&cluster);
    }
}

static struct raft_status clock_status(const struct sim_cluster *cluster, uint64_t node) {
    struct cairn_node *running = sim_node(cluster->sim, node);
    struct replica *clock = running ? cairn_node_clock(running) : NULL;
    return clock ? replica_raft_status(clock) : (struct raft_status){0};
}

/* 0: none. */
static uint64_t clock_leader(const struct sim_cluster *cluster) {
    uint64_t leader = 0, term = 0;
    for (uint64_t node = 1; node <= NODES; node++) {
        struct raft_status status = clock_status(cluster, node);
        if (status.role != RAFT_LEADER || status.term < term) continue;
        leader = node;
        term = status.term;
    }
    return leader;
}

static bool together(void *arg) {
    uint64_t leader = sim_cluster_leader(arg);
    return leader != 0 && leader == clock_leader(arg);
}

static void expect_together(struct sim_cluster *cluster) {
    if (!sim_run_until(cluster->sim, together, cluster, 15 * NS_PER_S))
        fail_msg("seed %" PRIu64 ": node %" PRIu64 " leads the data, node %" PRIu64 " the clock",
                 cluster->seed, sim_cluster_leader(cluster), clock_leader(cluster));
}

static void lose_leaders(struct sim_cluster *cluster) {
    for (int round = 0; round < 3; round++) {
        expect_together(cluster);
        uint64_t leader = clock_leader(cluster);
        sim_crash(cluster->sim, leader, LOSE_ALL_UNSYNCED);
        sim_run(cluster->sim, 2 * NS_PER_S);
        sim_cluster_restart(cluster, leader);
    }
    expect_together(cluster);
}

TEST("1", 0, leaders_come_together_at_the_clock) {
    TEST_LIMIT(60000);
    each_seed(10, lose_leaders);
}

static void stay(struct sim_cluster *cluster) {
    expect_together(cluster);
    sim_run(cluster->sim, 5 * NS_PER_S);
    uint64_t node = sim_cluster_leader(cluster);
    uint64_t data_term = replica_raft_status(cairn_node_replica(sim_node(cluster->sim, node))).term;
    uint64_t clock_term = clock_status(cluster, node).term;
    sim_run(cluster->sim, 60 * NS_PER_S);
    assert_int_equal(node, sim_cluster_leader(cluster));
    assert_int_equal(data_term,
                     replica_raft_status(cairn_node_replica(sim_node(cluster->sim, node))).term);
    assert_int_equal(clock_term, clock_status(cluster, node).term);
}

TEST("1", 0, leaders_that_are_together_stay_where_they_are) {
    TEST_LIMIT(60000);
    each_seed(3, stay);
}

/* Returns the node that leads the data, and no longer the clock. */
static uint64_t move_the_clock(struct sim_cluster *cluster) {
    uint64_t node = clock_leader(cluster);
    struct replica *clock = cairn_node_clock(sim_node(cluster->sim, node));
    assert_status(STATUS_OK, replica_hand_over(clock, node % NODES + 1));
    return node;
}

static void expect_ok(struct sim_client *client, const char *sql) {
    assert_int_equal(SIM_OK, sim_client_run(client, 1, sql, 5 * NS_PER_S));
}

static void hold_a_lock(struct sim_cluster *cluster) {
    struct sim_client client;
    sim_client_init(&client, cluster);
    sim_client_surely(&client, "CREATE TABLE t AS SELECT 1 AS v");
    expect_together(cluster);
    expect_ok(&client, "BEGIN");
    expect_ok(&client, "UPDATE t SET v = 2");
    uint64_t node = move_the_clock(cluster);
    sim_run(cluster->sim, 60 * NS_PER_S);
    assert_int_equal(node, sim_cluster_leader(cluster));
    expect_ok(&client, "COMMIT");
    expect_together(cluster);
    sim_client_deinit(&client);
}

TEST("1", 0, a_leader_does_not_follow_the_clock_while_a_long_transaction_holds_locks) {
    TEST_LIMIT(60000);
    each_seed(2, hold_a_lock);
}

/* Two clients take turns with these, so that one of them always has a lock. */
static const char *const locks[] = {"ROLLBACK; BEGIN; SELECT FROM t WHERE id = 1 FOR UPDATE",
                                    "ROLLBACK; BEGIN; SELECT FROM t WHERE id = 2 FOR UPDATE"};

static void prepare_to_lock(struct sim_cluster *cluster, struct sim_client clients[2]) {
    sim_client_init(&clients[0], cluster);
    sim_client_init(&clients[1], cluster);
    sim_client_surely(&clients[0], "CREATE TABLE t (id INT PRIMARY KEY)");
    sim_client_surely(&clients[0], "INSERT INTO t VALUES (1), (2)");
    expect_together(cluster);
}

/* The clock has not moved for a long time; it is the range that strays. */
static void stray_with_a_young_lock(struct sim_cluster *cluster) {
    struct sim_client clients[2];
    prepare_to_lock(cluster, clients);
    sim_run(cluster->sim, 30 * NS_PER_S);
    uint64_t home = clock_leader(cluster), away = home % NODES + 1;
    expect_ok(&clients[0], "INSERT INTO t VALUES (3)");
    assert_status(STATUS_OK,
                  replica_hand_over(cairn_node_replica(sim_node(cluster->sim, home)), away));
    for (int turn = 0; turn < 40; turn++) {
        expect_ok(&clients[turn % 2], locks[turn % 2]);
        sim_run(cluster->sim, 75 * NS_PER_MS);
        assert_int_equal(away, sim_cluster_leader(cluster));
    }
    sim_client_deinit(&clients[0]);
    sim_client_deinit(&clients[1]);
}

TEST("1", 0, a_range_that_strays_later_waits_for_a_moment_without_locks_too) {
    TEST_LIMIT(60000);
    each_seed(2, stray_with_a_young_lock);
}

/* The transfer delays a new lock request, so the clients must not wait for each other: the one that
 * still holds its lock has to be able to finish. */
static void lock_all_the_time(struct sim_cluster *cluster) {
    struct sim_client clients[2];
    prepare_to_lock(cluster, clients);
    uint64_t node = move_the_clock(cluster), began_ns = sim_now_ns(cluster->sim);
    for (size_t turn = 0; sim_cluster_leader(cluster) == node; turn++) {
        assert_true(sim_now_ns(cluster->sim) - began_ns < 20 * NS_PER_S);
        enum sim_outcome previous = turn < 2 ? SIM_OK : sim_client_look(&clients[turn % 2]);
        if (previous != SIM_RUNNING) {
            assert_int_equal(SIM_OK, previous);
            sim_client_start(&clients[turn % 2], 1, locks[turn % 2], 5 * NS_PER_S);
        }
        sim_run(cluster->sim, 30 * NS_PER_MS);
    }
    assert_true(sim_now_ns(cluster->sim) - began_ns > 10 * NS_PER_S);
    sim_client_deinit(&clients[0]);
    sim_client_deinit(&clients[1]);
}

TEST("1", 0, a_range_that_is_never_free_of_locks_follows_the_clock_in_the_end) {
    TEST_LIMIT(60000);
    each_seed(2, lock_all_the_time);
}

/* ---- wall clocks ---------------------------------------------------------------------------- */

static void expect_writes_everywhere(struct sim_client *client) {
    for (uint64_t node = 1; node <= NODES; node++) {
        enum sim_outcome outcome =
            sim_client_run(client, node, "INSERT INTO t VALUES (1)", 5 * NS_PER_S);
        if (outcome != SIM_OK)
            fail_msg("seed %" PRIu64 ": node %" PRIu64 " does not write (outcome %d, %s)",
                     client->cluster->seed, node, (int)outcome, client->sqlstate);
    }
}

static void run_ahead(struct sim_cluster *cluster) {
    struct sim_client client;
    sim_client_init(&client, cluster);
    sim_client_surely(&client, "CREATE TABLE t (v INT)");
    for (uint64_t node = 1; node <= NODES; node++) {
        sim_set_wall_offset(cluster->sim, node, 3600 * (int64_t)NS_PER_S);
        (void)sim_client_run(&client, node, "INSERT INTO t VALUES (1)", 5 * NS_PER_S);
        sim_run(cluster->sim, 120 * NS_PER_S);
        (void)sim_client_run(&client, node, "INSERT INTO t VALUES (1)", 5 * NS_PER_S);
        sim_set_wall_offset(cluster->sim, node, 0);
        expect_writes_everywhere(&client);
    }
    sim_client_deinit(&client);
}

TEST("1", 0, a_node_whose_wall_clock_ran_an_hour_ahead_works_again_as_soon_as_it_is_corrected) {
    TEST_LIMIT(60000);
    each_seed(3, run_ahead);
}
