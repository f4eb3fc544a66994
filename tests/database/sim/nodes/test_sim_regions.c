/* test_sim_regions.c - nine nodes in three regions: latencies, stability, evacuation and the loss
 * of a region. The figures that it prints are those of final/docs/benchmarks.md. */
#include <stdio.h>
#include <stdlib.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "region_world.h"

#define IN_EU "/101/1/1"
#define IN_US "/102/1/1"

static void expect_preferred_leaders(const struct region_world *world) {
    assert_int_equal(EU, regions_leading(world, NULL));
    assert_int_equal(EU, regions_leading(world, IN_EU));
    assert_int_equal(US, regions_leading(world, IN_US));
}

static struct region_world *begin(uint64_t seed, size_t nodes) {
    TEST_LIMIT(120000);
    struct region_world *world = regions_prepare(seed, nodes);
    regions_start(world);
    regions_expect(world, EU,
                   "CREATE TABLE eu (id int PRIMARY KEY, v int);"
                   "CREATE TABLE us (id int PRIMARY KEY, v int) WITH (leader_region = 'us');"
                   "INSERT INTO eu VALUES (1, 1); INSERT INTO us VALUES (1, 1)",
                   "");
    sim_run(world->sim, 40 * NS_PER_S);
    expect_preferred_leaders(world);
    return world;
}

/* Changes with every election. */
static uint64_t sum_terms(const struct region_world *world) {
    uint64_t sum = 0;
    for (size_t i = 0; i < world->count; i++) {
        struct cairn_node *node = regions_node(world, i);
        if (cairn_node_clock(node)) sum += replica_raft_status(cairn_node_clock(node)).term;
        for (size_t r = 0; r < ranges_count(node->ranges); r++)
            sum += replica_raft_status(ranges_at(node->ranges, r)->replica).term;
    }
    return sum;
}

/* ---- latency -------------------------------------------------------------------------------- */

enum statement_kind { READ, INSERT, UPDATE, FOLLOWER_READ, KINDS };
enum { WARM_UP = 3, SAMPLES = 10 };

static double run_statement(struct region_world *world, size_t node, const char *table,
                            enum statement_kind kind) {
    static int last_id = 1;
    char sql[160];
    if (kind == INSERT)
        snprintf(sql, sizeof(sql), "INSERT INTO %s VALUES (%d, 0)", table, ++last_id);
    else if (kind == UPDATE)
        snprintf(sql, sizeof(sql), "UPDATE %s SET v = v + 1 WHERE id = %d", table, last_id);
    else
        snprintf(sql, sizeof(sql), "SELECT v FROM %s %s WHERE id = 1", table,
                 kind == READ ? "" : "AS OF SYSTEM TIME follower_read_timestamp()");
    return regions_expect(world, node, sql, kind == INSERT || kind == UPDATE ? "" : "1\n");
}

static uint64_t count_remote_draws(const struct region_world *world) {
    uint64_t sum = 0;
    for (size_t i = 0; i < world->count; i++)
        if (i % REGIONS != EU) sum += cluster_clock_messages(regions_node(world, i)->clock);
    return sum;
}

/* Every sample must take the expected number of round trips, so a lease that lapses fails it. */
static void measure(struct region_world *world, size_t client, size_t leader,
                    enum statement_kind kind, int round_trips) {
    static const char *const regions[] = {"eu", "us", "asia"};
    static const char *const kinds[] = {"read", "insert", "update", "follower read"};
    double sum_ms = 0;
    for (int i = 0; i < WARM_UP; i++) {
        run_statement(world, client, regions[leader], kind);
        sim_run(world->sim, 500 * NS_PER_MS);
    }
    uint64_t draws = count_remote_draws(world);
    for (int i = 0; i < SAMPLES; i++) {
        double ms = run_statement(world, client, regions[leader], kind);
        assert_in_range(ms, 0, round_trips * ROUND_TRIP_MS + 20);
        sum_ms += ms;
        sim_run(world->sim, 37 * NS_PER_MS);
    }
    /* Follower reads cause draws only in the background. */
    draws = kind == FOLLOWER_READ ? 0 : count_remote_draws(world) - draws;
    printf("client %-4s  leader %s  %-13s %6.1f ms, clock %3d ms\n", regions[client],
           regions[leader], kinds[kind], sum_ms / SAMPLES, (int)(draws / SAMPLES) * ROUND_TRIP_MS);
}

TEST("1", 0, statements_take_the_round_trips_that_their_placement_requires) {
    static const struct {
        size_t client, leader;
        int round_trips[KINDS];
    } cases[] = {{EU, EU, {0, 1, 1, 0}},
                 {ASIA, EU, {1, 2, 3, 0}},
                 {US, US, {1, 2, 3, 0}},
                 {ASIA, US, {2, 3, 5, 0}}};
    struct region_world *world = begin(1, 9);
    uint64_t terms = sum_terms(world);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        for (enum statement_kind kind = READ; kind < FOLLOWER_READ; kind++)
            measure(world, cases[i].client, cases[i].leader, kind, cases[i].round_trips[kind]);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++)
        measure(world, cases[i].client, cases[i].leader, FOLLOWER_READ, 0);
    assert_int_equal(terms, sum_terms(world));
    regions_free(world);
}

TEST("1", 0, three_nodes_keep_their_leaders_in_different_regions_until_the_option_is_reset) {
    struct region_world *world = begin(1, 3);
    uint64_t terms = sum_terms(world);
    sim_run(world->sim, 120 * NS_PER_S);
    assert_int_equal(terms, sum_terms(world));
    sim_client_surely(&world->client, "ALTER TABLE us RESET (leader_region)");
    regions_set(world, "home_region", "asia");
    sim_run(world->sim, 30 * NS_PER_S);
    assert_int_equal(ASIA, regions_leading(world, NULL));
    assert_int_equal(ASIA, regions_leading(world, IN_US));
    regions_free(world);
}

/* ---- evacuation and loss -------------------------------------------------------------------- */

/* A client in each region inserts the same row into both tables, in one transaction. */
struct writers {
    struct region_world *world;
    struct sim_client clients[REGIONS];
    int ids[REGIONS], last_id, acknowledged, failed;
    struct buf acknowledged_ids; /* ",2,3" */
    uint64_t last_commit_ns, longest_gap_ns;
};

static void advance_writer(struct writers *writers, size_t i) {
    struct region_world *world = writers->world;
    enum sim_outcome outcome =
        writers->ids[i] ? sim_client_look(&writers->clients[i]) : SIM_REFUSED;
    char sql[128];
    if (outcome == SIM_RUNNING) return;
    writers->failed += outcome == SIM_FAILED || outcome == SIM_UNKNOWN;
    if (outcome == SIM_OK) {
        writers->acknowledged++;
        writers->last_commit_ns = sim_now_ns(world->sim);
        buf_printf(&writers->acknowledged_ids, ",%d", writers->ids[i]);
    }
    int id = writers->ids[i] = regions_node(world, i) ? ++writers->last_id : 0;
    snprintf(sql, sizeof(sql), "INSERT INTO eu VALUES (%d, 0); INSERT INTO us VALUES (%d, 0)", id,
             id);
    if (id != 0) sim_client_start(&writers->clients[i], world->machines[i], sql, 30 * NS_PER_S);
}

static void write_for_20_s(struct writers *writers, const char *phase) {
    struct sim *sim = writers->world->sim;
    int before = writers->acknowledged;
    writers->last_commit_ns = sim_now_ns(sim);
    writers->longest_gap_ns = 0;
    for (int tick = 0; tick < 2000; tick++) {
        for (size_t i = 0; i < REGIONS; i++)
            advance_writer(writers, i);
        sim_run(sim, 10 * NS_PER_MS);
        uint64_t gap_ns = sim_now_ns(sim) - writers->last_commit_ns;
        if (gap_ns > writers->longest_gap_ns) writers->longest_gap_ns = gap_ns;
    }
    printf("%-12s %3d commits, longest gap %.1f s\n", phase, writers->acknowledged - before,
           (double)writers->longest_gap_ns / NS_PER_S);
    assert_true(writers->longest_gap_ns < 15 * NS_PER_S);
    sim_cluster_check(&writers->world->cluster);
}

static void expect_acknowledged_rows(struct writers *writers) {
    struct buf sql = BUF_INIT;
    char count[16];
    buf_append_string(&sql, "SELECT count(*) FROM eu JOIN us USING (id) WHERE id IN (0");
    buf_append_slice(&sql, buf_slice(&writers->acknowledged_ids));
    buf_append_string(&sql, ")");
    buf_append_byte(&sql, 0);
    snprintf(count, sizeof(count), "%d\n", writers->acknowledged);
    regions_expect(writers->world, ASIA, (const char *)sql.data, count);
    regions_expect(writers->world, ASIA,
                   "SELECT (SELECT count(*) FROM eu) - (SELECT count(*) FROM us)", "0\n");
    buf_deinit(&sql);
}

static void evacuate_then_lose_the_home_region(uint64_t seed) {
    struct region_world *world = begin(seed, 9);
    struct writers writers = {.world = world, .last_id = 1};
    for (size_t i = 0; i < REGIONS; i++)
        sim_client_init(&writers.clients[i], &world->cluster);
    write_for_20_s(&writers, "undisturbed");
    regions_set_state(world, EU, NODE_DRAINING);
    write_for_20_s(&writers, "evacuation");
    assert_int_not_equal(EU, regions_leading(world, NULL));
    assert_int_not_equal(EU, regions_leading(world, IN_EU));
    regions_set_state(world, EU, NODE_ACTIVE);
    write_for_20_s(&writers, "resumption");
    expect_preferred_leaders(world);
    assert_int_equal(0, writers.failed);
    regions_isolate(world, EU);
    regions_crash(world, EU);
    write_for_20_s(&writers, "loss");
    expect_acknowledged_rows(&writers);
    regions_mend(world);
    write_for_20_s(&writers, "return");
    expect_acknowledged_rows(&writers);
    sim_run(world->sim, 15 * NS_PER_S);
    expect_preferred_leaders(world);
    for (size_t i = 0; i < REGIONS; i++)
        sim_client_deinit(&writers.clients[i]);
    buf_deinit(&writers.acknowledged_ids);
    regions_free(world);
}

TEST("1", 0, no_acknowledged_write_is_lost_in_an_evacuation_or_with_a_region) {
    for_each_seed(1, evacuate_then_lose_the_home_region);
}

TEST("1", 0, a_range_splits_although_its_writes_hold_latches_for_whole_round_trips) {
    struct region_world *world = begin(1, 3);
    struct writers writers = {.world = world, .last_id = 1};
    for (size_t i = 0; i < REGIONS; i++)
        sim_client_init(&writers.clients[i], &world->cluster);
    for (int tick = 0; tick < 1000; tick++) {
        for (size_t i = 0; i < REGIONS; i++)
            advance_writer(&writers, i);
        if (tick == 300) sim_cluster_split(&world->cluster, 1, "/102/1/5");
        sim_run(world->sim, 10 * NS_PER_MS);
    }
    assert_ptr_not_equal(regions_replica(world, US, IN_US), regions_replica(world, US, "/102/1/5"));
    expect_acknowledged_rows(&writers);
    for (size_t i = 0; i < REGIONS; i++)
        sim_client_deinit(&writers.clients[i]);
    buf_deinit(&writers.acknowledged_ids);
    regions_free(world);
}

TEST("1", 0, the_minimum_timeout_lets_a_cluster_form_at_a_round_trip_of_300_ms) {
    struct region_world *world = regions_prepare(1, 3);
    for (uint64_t machine = 1; machine <= 3; machine++) {
        world->cluster.options[machine].min_election_timeout_ms = 900;
        sim_set_delay(world->sim, machine, machine % 3 + 1, 150 * NS_PER_MS);
    }
    sim_cluster_form(&world->cluster);
    sim_client_surely(&world->client, "CREATE TABLE t (id int)");
    regions_expect(world, ASIA, "SELECT count(*) FROM t", "0\n");
    regions_free(world);
}

/* ---- changing the election timeout ---------------------------------------------------------- */

static bool clock_lease_is_violated(void *arg) {
    const struct region_world *world = arg;
    uint64_t oldest_leased = UINT64_MAX, newest = 0;
    for (size_t i = 0; i < world->count; i++) {
        struct cairn_node *node = regions_node(world, i);
        if (!node) continue;
        const struct raft *raft = replica_raft(cairn_node_clock(node));
        struct raft_status status = raft_status(raft);
        if (status.role != RAFT_LEADER) continue;
        if (status.term > newest) newest = status.term;
        if (env_now_ns(node->env) < raft_lease_end(raft) && status.term < oldest_leased)
            oldest_leased = status.term;
    }
    return oldest_leased < newest;
}

static void run_checking_leases(struct region_world *world, uint64_t duration_ns) {
    if (sim_run_until(world->sim, clock_lease_is_violated, world, duration_ns))
        fail_msg("seed %d: a leader was elected during another's lease", (int)world->cluster.seed);
}

/* The leader is cut off while the nodes disagree, and its followers may restart at that moment. */
static void change_timeouts(uint64_t seed) {
    struct region_world *world = begin(seed, 3);
    struct prng *prng = sim_prng(world->sim);
    for (int round = 0; round < 12; round++) {
        sim_client_surely(&world->client, "SELECT count(*) FROM eu");
        regions_set(world, "election_timeout", round % 2 ? "300ms" : "5s");
        /* The leader hears of a change first, after about half a second. */
        run_checking_leases(world, round % 3 ? 600 * NS_PER_MS : prng_below(prng, 4 * NS_PER_S));
        size_t leader = regions_leading(world, NULL) % REGIONS;
        if (prng_below(prng, 2)) {
            regions_crash(world, (leader + 1) % REGIONS);
            regions_crash(world, (leader + 2) % REGIONS);
            regions_mend(world);
        }
        regions_isolate(world, leader);
        run_checking_leases(world, 6 * NS_PER_S);
        regions_mend(world);
        run_checking_leases(world, 20 * NS_PER_S + prng_below(prng, 3 * NS_PER_S));
    }
    regions_set(world, "election_timeout", "2s");
    run_checking_leases(world, 30 * NS_PER_S);
    for (size_t i = 0; i < world->count; i++)
        assert_int_equal(1750, regions_node(world, i)->election_timeout.change.current.promised_ms);
    regions_free(world);
}

TEST("1", 0, leases_stay_exclusive_while_the_election_timeout_changes) {
    for_each_seed(2, change_timeouts);
}
