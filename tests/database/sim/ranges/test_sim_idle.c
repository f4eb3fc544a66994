/* test_sim_idle.c - what a cluster does while nobody wants anything of it: hardly more with
 * hundreds of ranges than with two. And it does not sleep through a death. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "ranges.h"
#include "sim_client.h"

enum { NODES = 3, PAIRS = NODES * (NODES - 1), BORDERS = 300, WATCHED_S = 20 };

struct idle_cluster {
    struct sim_cluster cluster;
    struct sim_client client;
    char names[BORDERS][8];
    struct slice borders[BORDERS];
};

static struct idle_cluster *begin(size_t border_count) {
    struct idle_cluster *idle = MEM_NEW(struct idle_cluster);
    struct sim_cluster *cluster = &idle->cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, NODES);
    for (size_t i = 0; i < border_count; i++) {
        snprintf(idle->names[i], sizeof(idle->names[i]), "k%03u", (unsigned)(i % 1000));
        idle->borders[i] = slice_of_string(idle->names[i]);
    }
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster->options[node].borders = idle->borders;
        cluster->options[node].border_count = border_count;
    }
    sim_cluster_form(cluster);
    sim_client_init(&idle->client, cluster);
    sim_client_surely(&idle->client, "CREATE TABLE t (id INT PRIMARY KEY)");
    /* Leaders gather, and all ranges are measured. Between the 60th and the 120th second nobody
     * needs a ticket to age the records of commits by. */
    sim_run(cluster->sim, 75 * NS_PER_S);
    return idle;
}

static void end(struct idle_cluster *idle) {
    sim_client_deinit(&idle->client);
    sim_cluster_stop(&idle->cluster);
    mem_free(idle);
}

/* Of all nodes together. */
struct effort {
    uint64_t raft_messages, events, visits;
};

static struct effort effort_so_far(const struct sim_cluster *cluster) {
    struct effort effort = {.events = sim_event_count(cluster->sim)};
    for (uint64_t node = 1; node <= NODES; node++) {
        struct metrics *metrics = cairn_node_metrics(sim_node(cluster->sim, node));
        effort.raft_messages +=
            metrics_counter(metrics, "cairn_raft_messages_sent_total", "")->value;
        effort.visits += ranges_visits(sim_cluster_ranges(cluster, node));
    }
    return effort;
}

static struct effort watch(const struct sim_cluster *cluster) {
    struct effort before = effort_so_far(cluster);
    sim_run(cluster->sim, WATCHED_S * NS_PER_S);
    struct effort after = effort_so_far(cluster);
    return (struct effort){after.raft_messages - before.raft_messages, after.events - before.events,
                           after.visits - before.visits};
}

static struct replica *clock_at(const struct sim_cluster *cluster, uint64_t node) {
    return ranges_find_replica(sim_cluster_ranges(cluster, node), RANGE_ID_CLOCK);
}

TEST("1", 0, idle_ranges_cost_one_heartbeat_a_pair_of_nodes_and_are_not_visited) {
    struct idle_cluster *few = begin(0);
    struct effort of_few = watch(&few->cluster);
    end(few);
    struct idle_cluster *many = begin(BORDERS);
    struct effort of_many = watch(&many->cluster);
    end(many);
    uint64_t beats = WATCHED_S * NS_PER_S / RAFT_HEARTBEAT_INTERVAL_NS;
    assert_in_range(of_many.raft_messages, PAIRS * (beats - 1), PAIRS * (beats + 1));
    assert_int_equal(0, of_many.visits);
    assert_in_range(of_many.events, 1, of_few.events * 105 / 100);
}

TEST("1", 0, a_range_that_is_written_to_is_visited_and_its_idle_neighbours_are_not) {
    struct idle_cluster *idle = begin(BORDERS);
    uint64_t before = effort_so_far(&idle->cluster).visits;
    sim_client_surely(&idle->client, "INSERT INTO t VALUES (1)");
    sim_run(idle->cluster.sim, 3 * NS_PER_S);
    assert_in_range(effort_so_far(&idle->cluster).visits - before, 1, 10 * NODES);
    end(idle);
}

static void expect_true_counts_of_leaders(const struct sim_cluster *cluster, size_t in_all) {
    size_t sum = 0;
    for (uint64_t node = 1; node <= NODES; node++) {
        const struct ranges *ranges = sim_cluster_ranges(cluster, node);
        size_t led = 0;
        for (size_t i = 0; i < ranges_count(ranges); i++)
            led += store_leads(ranges_at(ranges, i)->store, NULL);
        assert_int_equal(led, ranges_load(ranges).leaders);
        sum += led;
    }
    assert_int_equal(in_all, sum);
}

TEST("1", 0, a_node_knows_how_many_ranges_it_leads_though_none_gets_a_command) {
    struct idle_cluster *idle = begin(10);
    struct sim_cluster *cluster = &idle->cluster;
    uint64_t leader = replica_raft_status(clock_at(cluster, 1)).leader;
    size_t count = ranges_count(sim_cluster_ranges(cluster, leader));
    expect_true_counts_of_leaders(cluster, count);
    for (uint64_t node = 1; node <= NODES; node++)
        if (node != leader) sim_cut(cluster->sim, leader, node, true);
    sim_run(cluster->sim, 5 * NS_PER_S);
    sim_heal(cluster->sim);
    sim_run(cluster->sim, 5 * NS_PER_S);
    expect_true_counts_of_leaders(cluster, count);
    end(idle);
}

static size_t count_awake(const struct sim_cluster *cluster, uint64_t node) {
    const struct ranges *ranges = sim_cluster_ranges(cluster, node);
    size_t awake = 0;
    for (size_t i = 0; ranges && i < ranges_count(ranges); i++)
        awake += !replica_raft_status(ranges_at(ranges, i)->replica).asleep;
    return awake;
}

/* 0: none. One or two ranges may have been woken by a request. */
static uint64_t node_that_wakes(const struct sim_cluster *cluster) {
    for (uint64_t node = 1; node <= NODES; node++)
        if (count_awake(cluster, node) > 2) return node;
    return 0;
}

static bool some_node_wakes(void *cluster) { return node_that_wakes(cluster) != 0; }

static void ignore_answer(struct read_barrier *barrier, enum status status) {
    (void)barrier, (void)status;
}

/* Without a ticket, so that they fall asleep later than the clock: the last to sleep wake first. */
static void read_all_ranges(const struct sim_cluster *cluster, uint64_t node) {
    const struct ranges *ranges = sim_cluster_ranges(cluster, node);
    struct read_barrier *barriers = mem_alloc(ranges_count(ranges) * sizeof(*barriers));
    for (size_t i = 0; i < ranges_count(ranges); i++) {
        struct replicator *replicator = replica_replicator(ranges_at(ranges, i)->replica);
        barriers[i] = (struct read_barrier){.done = ignore_answer};
        replicator->ops->read_barrier(replicator, &barriers[i]);
    }
    sim_run(cluster->sim, 2 * NS_PER_S);
    mem_free(barriers);
}

TEST("1", 0, a_rare_read_costs_one_exchange_with_each_follower) {
    struct idle_cluster *idle = begin(BORDERS);
    const struct sim_cluster *cluster = &idle->cluster;
    uint64_t before = effort_so_far(cluster).raft_messages;
    read_all_ranges(cluster, replica_raft_status(clock_at(cluster, 1)).leader);
    assert_int_equal(2 * (NODES - 1), (effort_so_far(cluster).raft_messages - before) / BORDERS);
    end(idle);
}

static uint64_t min_u64(uint64_t a, uint64_t b) { return a < b ? a : b; }

static uint64_t time_count_ns(struct idle_cluster *idle, uint64_t node, uint64_t pause_ns) {
    struct sim *sim = idle->cluster.sim;
    sim_run(sim, pause_ns);
    uint64_t start_ns = sim_now_ns(sim);
    assert_int_equal(SIM_OK,
                     sim_client_run(&idle->client, node, "SELECT count(*) FROM t", NS_PER_S));
    assert_true(slice_equal(SLICE_LITERAL("300\n"), buf_slice(&idle->client.rows)));
    return sim_now_ns(sim) - start_ns;
}

/* A query that follows another at once finds the leases valid. They expire within 300 ms. */
TEST("1", 0, a_scan_of_many_sleeping_ranges_pays_one_round_trip_and_wakes_none) {
    enum { RANGES = 30 };
    const uint64_t trip_ns = 10 * NS_PER_MS;
    struct idle_cluster *idle = begin(0);
    struct sim_cluster *cluster = &idle->cluster;
    sim_client_surely(&idle->client, "INSERT INTO t SELECT generate_series(0, 299)");
    for (int i = 1; i < RANGES; i++) {
        char key[32];
        snprintf(key, sizeof(key), "/101/1/%d", 10 * i);
        sim_cluster_split(cluster, 1, key);
        sim_run(cluster->sim, 100 * NS_PER_MS);
    }
    for (uint64_t node = 1; node <= NODES; node++)
        sim_set_delay(cluster->sim, node, node % NODES + 1, trip_ns / 2);
    for (uint64_t node = 1; node <= NODES; node++) {
        assert_true(ranges_count(sim_cluster_ranges(cluster, node)) >= RANGES);
        /* The best of five, because now and then a query also refreshes the node's caches. */
        uint64_t asleep_ns = UINT64_MAX, leased_ns = UINT64_MAX;
        for (int round = 0; round < 5; round++) {
            asleep_ns = min_u64(asleep_ns, time_count_ns(idle, node, 300 * NS_PER_MS));
            sim_run(cluster->sim, 2 * trip_ns);
            if (round > 0) assert_in_range(count_awake(cluster, node), 0, 1); /* the clock */
        }
        for (int round = 0; round < 2; round++)
            leased_ns = min_u64(leased_ns, time_count_ns(idle, node, 0));
        assert_in_range(asleep_ns, 1, leased_ns + 3 * trip_ns / 2);
        sim_run(cluster->sim, 5 * NS_PER_S);
    }
    end(idle);
}

static void on_proved(struct read_barrier *barrier, enum status status) {
    assert_status(STATUS_OK, status);
    mem_free(barrier);
}

/* Who fell asleep last wakes first, and that tends to be the clock anyway. So the ranges get
 * something to do that takes no ticket. */
static void let_ranges_fall_asleep_last(const struct sim_cluster *cluster, uint64_t leader) {
    const struct ranges *ranges = sim_cluster_ranges(cluster, leader);
    for (int round = 0; round < 5; round++) { /* a single read would not wake them */
        sim_run(cluster->sim, RAFT_HEARTBEAT_INTERVAL_NS);
        for (size_t i = 0; i < ranges_count(ranges); i++) {
            struct replicator *replicator = replica_replicator(ranges_at(ranges, i)->replica);
            struct read_barrier *barrier = MEM_NEW(struct read_barrier);
            barrier->done = on_proved;
            replicator->ops->read_barrier(replicator, barrier);
        }
    }
    sim_run(cluster->sim, 100 * NS_PER_MS);
    assert_true(count_awake(cluster, leader % NODES + 1) >= BORDERS);
    assert_true(replica_raft_status(clock_at(cluster, leader)).asleep);
    sim_run(cluster->sim, 10 * NS_PER_S);
    assert_int_equal(0, node_that_wakes(cluster));
}

/* Every commit needs the clock, so it must not queue behind thousands of ranges. */
TEST("1", 0, when_the_leader_of_everything_dies_the_clock_is_the_first_to_wake) {
    struct idle_cluster *idle = begin(BORDERS);
    struct sim_cluster *cluster = &idle->cluster;
    struct raft_status clock = replica_raft_status(clock_at(cluster, 1));
    assert_true(clock.asleep);
    let_ranges_fall_asleep_last(cluster, clock.leader);
    read_all_ranges(cluster, clock.leader);
    sim_crash(cluster->sim, clock.leader, LOSE_ALL_UNSYNCED);
    assert_true(sim_run_until(cluster->sim, some_node_wakes, cluster,
                              RAFT_ELECTION_TIMEOUT_NS + 2 * RAFT_HEARTBEAT_INTERVAL_NS));
    uint64_t node = node_that_wakes(cluster);
    assert_true(count_awake(cluster, node) < BORDERS / 10);
    assert_false(replica_raft_status(clock_at(cluster, node)).asleep);
    end(idle);
}
