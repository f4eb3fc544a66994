/* The node that leads hundreds of sleeping ranges dies. The others are overloaded, so that they
 * elect slowly, as they would with thousands. Clients must not wait for their range's turn. */
#include <stdio.h>

#include "cairn_node_internal.h"
#include "cli_key.h"
#include "harness.h"
#include "ranges.h"
#include "sim_client.h"

enum { NODES = 3, ROWS = 500 };
/* A node is behind after three such stalls in a row, and stays so while one comes every second. */
#define STALL_NS (105 * NS_PER_MS)
#define STALL_INTERVAL_NS (800 * NS_PER_MS)

static struct sim_cluster cluster;
static struct sim_client client;
static struct buf keys[ROWS];
static struct slice borders[ROWS];
static uint64_t leader, gateway, next_stall_ns;
static bool ignores_links;

static uint64_t follower(uint64_t which) { return (leader + which) % NODES + 1; }

static const struct local_range *range_of(uint64_t node, int row) {
    return ranges_find_key(sim_cluster_ranges(&cluster, node), borders[row]);
}

static size_t count_led(uint64_t node) {
    size_t count = 0;
    for (int row = 0; row < ROWS; row++)
        count += store_leads(range_of(node, row)->store, NULL);
    return count;
}

static size_t count_elected(void) { return count_led(follower(0)) + count_led(follower(1)); }

static bool sleep_under_one_leader(void) {
    leader = replica_raft_status(cairn_node_clock(sim_node(cluster.sim, 1))).leader;
    for (int row = 0; row < ROWS; row++) {
        struct raft_status status = replica_raft_status(range_of(1, row)->replica);
        if (!status.asleep || status.leader != leader) return false;
    }
    return true;
}

/* Each row has a range of its own. */
static void start(void) {
    TEST_LIMIT(120000);
    char text[80];
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (int row = 0; row < ROWS; row++) {
        struct error error;
        (void)snprintf(text, sizeof(text), "/101/1/%d", row);
        assert_ok(cli_key_parse(text, &keys[row], &error), &error);
        borders[row] = buf_slice(&keys[row]);
    }
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster.options[node].borders = borders;
        cluster.options[node].border_count = ROWS;
        cluster.options[node].ignores_links = ignores_links;
    }
    sim_cluster_form(&cluster);
    gateway = sim_cluster_add(&cluster);
    cluster.options[gateway].gateway = true;
    sim_cluster_restart(&cluster, gateway);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id INT PRIMARY KEY)");
    for (int second = 0; !sleep_under_one_leader(); second++) {
        assert_in_range(second, 0, 120);
        sim_run(cluster.sim, NS_PER_S);
    }
}

static void stop(void) {
    sim_cluster_check(&cluster);
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
    for (int row = 0; row < ROWS; row++)
        buf_deinit(&keys[row]);
}

static void stall_followers(void) {
    sim_pause(cluster.sim, follower(0), STALL_NS);
    sim_pause(cluster.sim, follower(1), STALL_NS);
    sim_run(cluster.sim, STALL_NS + NS_PER_MS);
    next_stall_ns = sim_now_ns(cluster.sim) + STALL_INTERVAL_NS;
}

static void overload_followers(void) {
    for (int i = 0; i < 4; i++)
        stall_followers();
}

/* The statement must succeed. Returns its latency in milliseconds. */
static uint64_t run_overloaded(uint64_t node, const char *sql) {
    uint64_t began_ns = sim_now_ns(cluster.sim);
    enum sim_outcome outcome = SIM_RUNNING;
    sim_client_start(&client, node, sql, 60 * NS_PER_S);
    while ((outcome = sim_client_look(&client)) == SIM_RUNNING) {
        if (sim_now_ns(cluster.sim) >= next_stall_ns) stall_followers();
        sim_run(cluster.sim, NS_PER_MS);
    }
    assert_int_equal(SIM_OK, outcome);
    return (sim_now_ns(cluster.sim) - began_ns) / NS_PER_MS;
}

static uint64_t insert(uint64_t node, int row) {
    char sql[80];
    (void)snprintf(sql, sizeof(sql), "INSERT INTO t VALUES (%d)", row);
    return run_overloaded(node, sql);
}

/* Of the rows whose ranges still sleep under the dead leader. */
static int find_queued_row(int from) {
    for (int row = from; row < ROWS; row++) {
        struct raft_status status = replica_raft_status(range_of(follower(0), row)->replica);
        if (status.asleep && status.leader == leader) return row;
    }
    fail_msg("all ranges from row %d on have woken", from);
    return 0;
}

static void expect_rows(const char *rows) {
    buf_append(&client.rows, "", 1);
    assert_string_equal(rows, (const char *)client.rows.data);
}

TEST("1", 0, a_write_through_any_node_does_not_wait_for_the_elections_of_other_ranges) {
    start();
    overload_followers();
    sim_crash(cluster.sim, leader, LOSE_ALL_UNSYNCED);

    /* This one also waits for the clock, the catalog and the range directory. */
    assert_in_range(insert(gateway, ROWS / 2), 0, 1000);
    for (int i = 0; i < 2; i++) {
        assert_in_range(insert(follower(0), find_queued_row(100 + 10 * i)), 0, 200);
        assert_in_range(insert(follower(1), find_queued_row(200 + 10 * i)), 0, 200);
        assert_in_range(insert(gateway, find_queued_row(300 + 10 * i)), 0, 200);
    }
    assert_in_range(count_elected(), 7, ROWS / 4);

    sim_run(cluster.sim, 5 * NS_PER_S);
    assert_int_equal(ROWS, count_elected());
    (void)run_overloaded(follower(0), "SELECT count(*) FROM t");
    expect_rows("7\n");
    stop();
}

/* Each passes 100 ranges. At one election timeout a range, that would take 25 s. */
TEST("1", 0, scans_do_not_wait_for_one_election_after_another) {
    const char *up = "SELECT id FROM t WHERE id > 150 ORDER BY id LIMIT 1";
    const char *down = "SELECT id FROM t WHERE id < 350 ORDER BY id DESC LIMIT 1";
    start();
    sim_client_surely(&client, "INSERT INTO t VALUES (100), (250)");
    sim_run(cluster.sim, 2 * NS_PER_S);
    overload_followers();
    sim_crash(cluster.sim, leader, LOSE_ALL_UNSYNCED);
    (void)insert(gateway, ROWS - 1);

    assert_in_range(run_overloaded(gateway, "SELECT id FROM t ORDER BY id LIMIT 1"), 0, 1000);
    expect_rows("100\n");
    assert_in_range(run_overloaded(follower(1), up), 0, 1000);
    expect_rows("250\n");
    assert_in_range(run_overloaded(follower(0), down), 0, 1000);
    expect_rows("250\n");
    stop();
}

/* The call is reported directly, because a statement would not get past the clock. */
TEST("1", 0, requests_on_a_node_that_is_cut_off_do_not_depose_a_healthy_leader) {
    ignores_links = true; /* or the leader would give way of its own accord */
    start();
    uint64_t term = replica_raft_status(range_of(leader, 7)->replica).term;
    overload_followers();
    sim_cut(cluster.sim, leader, follower(0), true);

    for (int i = 0; i < 300; i++) {
        kv_ranges_note_wait(ranges_routes(cairn_node_ranges(sim_node(cluster.sim, follower(0)))),
                            range_of(leader, 7)->id);
        sim_run(cluster.sim, 10 * NS_PER_MS);
    }

    assert_int_equal(0, replica_raft_status(range_of(follower(0), 7)->replica).leader);
    assert_int_equal(term, replica_raft_status(range_of(leader, 7)->replica).term);
    assert_int_equal(ROWS, count_led(leader));
    stop();
}
