/* A leader whose transfer was declined gets its group a lease again, and harms no other work. */
#include "chaos.h"
#include "harness.h"
#include "replica_internal.h"

static struct sim_cluster cluster;
static struct sim_client client;
static uint64_t leader, first_term;

static struct replica *replica_at(uint64_t node) {
    const struct ranges *ranges = sim_cluster_ranges(&cluster, node);
    return ranges_find_key(ranges, SLICE_LITERAL("\xfe"))->replica;
}

static uint64_t current_term(void) { return replica_raft_status(replica_at(leader)).term; }

/* A node that has found damage still replicates, but declines every transfer. */
static void set_declining(uint64_t node, bool declines) {
    static const struct error damage = {.status = STATUS_IO, .message = "injected"};
    replica_set_report_disk(replica_at(node)->set,
                            &(struct disk_report){.failure = declines ? &damage : NULL});
}

static bool has_lease(void) {
    sim_client_surely(&client, "SELECT * FROM t");
    return raft_lease_end(replica_raft(replica_at(replica_raft_status(replica_at(1)).leader))) > 0;
}

static void start(void) {
    TEST_LIMIT(120000);
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].placed_by_hand = cluster.options[node].leaders_apart = true;
    sim_cluster_form(&cluster);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)");
    sim_run(cluster.sim, 5 * NS_PER_S);
    leader = replica_raft_status(replica_at(1)).leader;
    first_term = current_term();
}

static void decline_a_transfer(uint64_t target) {
    set_declining(target, true);
    assert_status(STATUS_OK, replica_hand_over(replica_at(leader), target));
    sim_run(cluster.sim, NS_PER_S / 2);
    assert_int_equal(0, raft_lease_end(replica_raft(replica_at(leader))));
}

static void expect_lease_after(uint64_t seconds) {
    sim_run(cluster.sim, seconds * NS_PER_S);
    assert_true(has_lease());
    assert_int_equal(first_term + 1, current_term());
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, either_follower_restores_the_lease_while_the_other_declines) {
    for (uint64_t offset = 0; offset < 2; offset++) {
        start();
        decline_a_transfer((leader + offset) % NODES + 1);
        expect_lease_after(8);
    }
}

TEST("1", 1, followers_that_always_decline_are_asked_ever_less_often) {
    start();
    set_declining((leader + 1) % NODES + 1, true);
    decline_a_transfer(leader % NODES + 1);
    uint64_t attempts = 0, last_target = 0;
    for (int tenth = 0; tenth < 1500; tenth++) {
        sim_run(cluster.sim, NS_PER_S / 10);
        uint64_t target = replica_raft_status(replica_at(leader)).heir;
        attempts += target != 0 && last_target == 0;
        last_target = target;
    }
    assert_int_equal(7, attempts); /* after pauses of 1, 2, 4, ... 64 s */
    sim_client_surely(&client, "INSERT INTO t VALUES (2)");
    for (uint64_t node = 1; node <= NODES; node++)
        set_declining(node, false);
    expect_lease_after(66);
}

TEST("1", 2, a_long_transaction_keeps_its_row_lock) {
    start();
    assert_int_equal(SIM_OK,
                     sim_client_run(&client, 1, "BEGIN; SELECT * FROM t FOR UPDATE", NS_PER_S));
    decline_a_transfer(leader % NODES + 1);
    sim_run(cluster.sim, 20 * NS_PER_S);
    assert_int_equal(first_term, current_term());
    assert_int_equal(SIM_OK, sim_client_run(&client, 1, "DELETE FROM t; COMMIT", NS_PER_S));
    expect_lease_after(8);
}
