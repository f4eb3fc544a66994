/* Gray failures: nodes that are slow or half-failed, and never dead. CAIRN_SEED=n replays one
 * history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>

#include "cairn_node_internal.h"
#include "gray.h"
#include "harness.h"
#include "mem.h"
#include "message_cost.h"

enum { SEEDS = GRAY_FAULT_COUNT, WORKERS = 4, FAULTS = 10 };
#define SLOW_SYNC_NS (700 * NS_PER_MS)
#define LIVENESS_BOUND_NS (30 * NS_PER_S)

static struct prng *dice(struct chaos *chaos) { return sim_prng(chaos->cluster.sim); }

static struct cairn_node *node_at(struct chaos *chaos, uint64_t node) {
    return sim_node(chaos->cluster.sim, node);
}

static enum storage_state storage_of(struct chaos *chaos, uint64_t node) {
    struct arena arena;
    arena_init(&arena, 0);
    uint32_t storage = cairn_node_look(node_at(chaos, node), &arena)->storage;
    arena_deinit(&arena);
    return (enum storage_state)storage;
}

static bool is_healthy(struct chaos *chaos, uint64_t node) {
    struct arena arena;
    while (!cairn_node_check_readiness(node_at(chaos, node)))
        sim_run(chaos->cluster.sim, 10 * NS_PER_MS);
    arena_init(&arena, 0);
    bool healthy = node_trouble(cairn_node_look(node_at(chaos, node), &arena), &arena) == NULL;
    arena_deinit(&arena);
    return healthy;
}

static bool leads(const struct replica *replica) {
    return replica != NULL && replica_raft_status(replica).role == RAFT_LEADER;
}

static size_t groups_led(struct chaos *chaos, uint64_t node) {
    const struct ranges *ranges = sim_cluster_ranges(&chaos->cluster, node);
    size_t count = leads(cairn_node_clock(node_at(chaos, node)));
    for (size_t i = 0; i < ranges_count(ranges); i++)
        count += leads(ranges_at(ranges, i)->replica);
    return count;
}

/* Node 1 during an election. */
static uint64_t clock_leader(struct chaos *chaos) {
    for (uint64_t node = 1; node <= NODES; node++)
        if (node_at(chaos, node) && leads(cairn_node_clock(node_at(chaos, node)))) return node;
    return 1;
}

static void finish(struct chaos *chaos, struct campaign *campaign) {
    gray_heal(chaos);
    chaos_restart_all(chaos);
    gray_await_commits(chaos, campaign, 0, LIVENESS_BOUND_NS);
    campaign_run(campaign, 70 * NS_PER_S, false);
    sim_run(chaos->cluster.sim, 3 * NS_PER_S);
    campaign_check(campaign);
    chaos_check_alive(chaos);
    for (uint64_t node = 1; node <= NODES; node++) {
        if (storage_of(chaos, node) == STORAGE_LAGGING) sim_run(chaos->cluster.sim, 10 * NS_PER_S);
        assert_int_equal(STORAGE_OK, storage_of(chaos, node));
    }
    message_cost_expect_healthy(&chaos->cluster);
    campaign_free(campaign);
    sim_cluster_stop(&chaos->cluster);
}

/* ---- disks ---------------------------------------------------------------------------------- */

/* Returns when one node leads every group, under load. Log segments are small, and roll often. */
static struct campaign *start_loaded(struct chaos *chaos, uint64_t seed) {
    sim_cluster_prepare(&chaos->cluster, &(struct sim_options){.seed = seed}, NODES);
    chaos_enable_guard(chaos);
    for (uint64_t node = 1; node <= NODES; node++)
        chaos->cluster.options[node].log_segment_bytes = 8 * 1024;
    campaign_cut_tables(&chaos->cluster);
    sim_cluster_form(&chaos->cluster);
    struct campaign *campaign = campaign_new(&chaos->cluster, WORKERS);
    sim_run(chaos->cluster.sim, 8 * NS_PER_S);
    campaign_run(campaign, 300 * NS_PER_MS, true);
    return campaign;
}

static void fail_over(uint64_t seed, uint64_t delay_ns) {
    struct chaos chaos = {0};
    struct campaign *campaign = start_loaded(&chaos, seed);
    uint64_t victim = clock_leader(&chaos);
    uint64_t loop_syncs = sim_loop_syncs(chaos.cluster.sim, victim);

    sim_set_disk_delay(chaos.cluster.sim, victim, delay_ns);
    uint64_t took_ns = gray_await_commits(&chaos, campaign, victim, 2 * NS_PER_S);
    printf("commits resume after %" PRIu64 " ms\n", took_ns / NS_PER_MS);
    gray_await_commits(&chaos, campaign, 0, 2 * NS_PER_S); /* also through the victim */
    assert_int_equal(0, groups_led(&chaos, victim));
    assert_int_equal(loop_syncs, sim_loop_syncs(chaos.cluster.sim, victim));

    campaign_run(campaign, 10 * NS_PER_S, false);
    sim_run(chaos.cluster.sim, 10 * NS_PER_S);
    assert_int_equal(STORAGE_STALLED, storage_of(&chaos, victim)); /* even without writes */
    assert_true(is_healthy(&chaos, victim));
    finish(&chaos, campaign);
}

static void stall_leader(uint64_t seed) { fail_over(seed, SIM_DISK_STALLED_NS); }
static void slow_leader(uint64_t seed) { fail_over(seed, SLOW_SYNC_NS); }

TEST("1", 0, commits_resume_within_two_seconds_after_the_leaders_disk_stalls) {
    TEST_LIMIT(600000);
    for_each_seed(1, stall_leader);
}

TEST("1", 0, a_leader_with_a_slow_disk_gives_way_to_healthy_followers) {
    TEST_LIMIT(600000);
    for_each_seed(1, slow_leader);
}

static void note_read(struct read_barrier *barrier, enum status status) {
    *(enum status *)barrier->arg = status;
}

/* The followers confirm the read, and then it waits for entries that the leader cannot sync. */
static void read_on_stalled_leader(uint64_t seed) {
    struct chaos chaos = {0};
    struct campaign *campaign = start_loaded(&chaos, seed);
    uint64_t victim = clock_leader(&chaos);
    struct replica *replica = cairn_node_clock(node_at(&chaos, victim));
    sim_set_disk_delay(chaos.cluster.sim, victim, SIM_DISK_STALLED_NS);
    campaign_run(campaign, 300 * NS_PER_MS, true);
    struct raft_status raft = replica_raft_status(replica);
    assert_true(leads(replica) && raft.commit > raft.applied);

    enum status outcome = STATUS_DEADLINE;
    struct read_barrier barrier = {.done = note_read, .arg = &outcome};
    struct replicator *replicator = replica_replicator(replica);
    replicator->ops->read_barrier(replicator, &barrier);
    campaign_run(campaign, 2 * NS_PER_S, true);
    assert_int_equal(STATUS_UNAVAILABLE, outcome);
    finish(&chaos, campaign);
}

TEST("1", 0, a_read_that_waits_for_a_stalled_disk_ends_with_the_leadership) {
    TEST_LIMIT(600000);
    for_each_seed(1, read_on_stalled_leader);
}

static void stall_followers(uint64_t seed) {
    struct chaos chaos = {0};
    struct campaign *campaign = start_loaded(&chaos, seed);
    uint64_t leader = clock_leader(&chaos), first = leader % NODES + 1, second = first % NODES + 1;
    sim_set_disk_delay(chaos.cluster.sim, first, SIM_DISK_STALLED_NS);
    sim_set_disk_delay(chaos.cluster.sim, second, SIM_DISK_STALLED_NS);
    campaign_run(campaign, 8 * NS_PER_S, true);
    for (uint64_t node = 1; node <= NODES; node++)
        assert_false(is_healthy(&chaos, node));

    sim_set_disk_delay(chaos.cluster.sim, first, 0);
    sim_run(chaos.cluster.sim, 2 * NS_PER_S);
    for (uint64_t node = 1; node <= NODES; node++)
        assert_true(is_healthy(&chaos, node));
    finish(&chaos, campaign);
}

TEST("1", 0, no_node_is_healthy_while_a_majority_of_disks_hang) {
    TEST_LIMIT(600000);
    for_each_seed(1, stall_followers);
}

static uint64_t clock_term(struct chaos *chaos) {
    return replica_raft_status(cairn_node_clock(node_at(chaos, clock_leader(chaos)))).term;
}

static void assert_commits(struct chaos *chaos, uint64_t node) {
    struct sim_client client;
    sim_client_init(&client, &chaos->cluster);
    enum sim_outcome outcome = SIM_FAILED;
    for (int try = 0; try < 3 && outcome != SIM_OK; try++)
        outcome = sim_client_run(&client, node, "UPDATE counters SET v = v", 30 * NS_PER_S);
    assert_int_equal(SIM_OK, outcome);
    sim_client_deinit(&client);
}

static struct campaign *start_with_slow_disks(struct chaos *chaos, uint64_t seed) {
    struct campaign *campaign = start_loaded(chaos, seed);
    uint64_t term = clock_term(chaos);
    for (uint64_t node = 1; node <= NODES; node++)
        sim_set_disk_delay(chaos->cluster.sim, node, SLOW_SYNC_NS);
    campaign_run(campaign, 10 * NS_PER_S, true);
    campaign_run(campaign, 10 * NS_PER_S, false);
    assert_commits(chaos, 1);
    assert_int_equal(term, clock_term(chaos));
    return campaign;
}

static void crash_among_slow_disks(uint64_t seed) {
    struct chaos chaos = {0};
    struct campaign *campaign = start_with_slow_disks(&chaos, seed);
    uint64_t leader = clock_leader(&chaos);
    sim_crash(chaos.cluster.sim, leader, LOSE_SOME);
    chaos.down[leader] = true;
    assert_commits(&chaos, leader % NODES + 1);
    finish(&chaos, campaign);
}

TEST("1", 0, a_cluster_of_slow_disks_keeps_its_leader_and_can_elect_another) {
    TEST_LIMIT(600000);
    for_each_seed(1, crash_among_slow_disks);
}

static void stall_among_slow_disks(uint64_t seed) {
    struct chaos chaos = {0};
    struct campaign *campaign = start_with_slow_disks(&chaos, seed);
    uint64_t leader = clock_leader(&chaos);
    sim_set_disk_delay(chaos.cluster.sim, leader, SIM_DISK_STALLED_NS);
    assert_commits(&chaos, leader % NODES + 1);
    finish(&chaos, campaign);
}

TEST("1", 0, a_hung_leader_gives_way_even_to_slow_followers) {
    TEST_LIMIT(600000);
    for_each_seed(1, stall_among_slow_disks);
}

/* The leader tries to give way, and its followers decline. */
static void pause_all_disks(uint64_t seed) {
    struct chaos chaos = {0};
    struct campaign *campaign = start_loaded(&chaos, seed);
    for (uint64_t node = 1; node <= NODES; node++)
        gray_inject(&chaos, node, GRAY_STALLED_DISK);
    campaign_run(campaign, prng_between(dice(&chaos), 700, 3000) * NS_PER_MS, true);
    finish(&chaos, campaign);
}

TEST("1", 0, reads_are_as_cheap_as_before_after_a_shared_disk_has_paused) {
    TEST_LIMIT(600000);
    for_each_seed(2, pause_all_disks);
}

/* ---- links ---------------------------------------------------------------------------------- */

/* The leader keeps its majority, so Raft alone would leave the follower's clients waiting. */
static void cut_one_link(uint64_t seed) {
    struct chaos chaos = {0};
    struct campaign *campaign = start_loaded(&chaos, seed);
    uint64_t leader = clock_leader(&chaos), follower = leader % NODES + 1;
    bool outward = seed % 2 == 0;
    sim_cut_one_way(chaos.cluster.sim, outward ? leader : follower, outward ? follower : leader,
                    true);
    gray_await_commits(&chaos, campaign, 0, 15 * NS_PER_S);
    assert_int_equal(follower % NODES + 1, clock_leader(&chaos));
    finish(&chaos, campaign);
}

TEST("1", 0, leadership_moves_to_the_node_that_both_ends_of_a_broken_link_reach) {
    TEST_LIMIT(600000);
    for_each_seed(2, cut_one_link);
}

/* ---- the campaign --------------------------------------------------------------------------- */

static uint64_t any_victim(struct chaos *chaos) {
    return prng_below(dice(chaos), 3) > 0 ? clock_leader(chaos) : chaos_machine(chaos);
}

/* At most one clock is wrong at a time: a majority of wrong clocks is believed. */
static void inject_any_fault(struct chaos *chaos) {
    uint64_t roll = prng_below(dice(chaos), 4);
    enum gray_fault fault = (enum gray_fault)prng_below(dice(chaos), GRAY_FAULT_COUNT);
    if (roll == 0 || fault == GRAY_WRONG_CLOCK) gray_heal(chaos);
    if (roll == 1)
        chaos_fault(chaos);
    else
        gray_inject(chaos, any_victim(chaos), fault);
}

/* Faults of all kinds on all nodes, and then one that stays. It strikes a cluster that is still
 * recovering, one that is busy, or one whose groups are asleep. */
static void run(uint64_t seed) {
    struct chaos chaos = {0};
    chaos_prepare(&chaos, seed);
    if (chaos.born_cut) campaign_cut_tables(&chaos.cluster);
    sim_cluster_form(&chaos.cluster);
    struct campaign *campaign = campaign_new(&chaos.cluster, WORKERS);
    for (int i = 0; i < FAULTS; i++) {
        inject_any_fault(&chaos);
        campaign_run(campaign, prng_between(dice(&chaos), 20, 1500) * NS_PER_MS, true);
        chaos_check_alive(&chaos);
    }
    gray_heal(&chaos);
    chaos_restart_all(&chaos);
    uint64_t calm = prng_below(dice(&chaos), 3);
    if (calm > 0) gray_await_commits(&chaos, campaign, 0, LIVENESS_BOUND_NS);
    if (calm > 1) {
        campaign_run(campaign, 10 * NS_PER_S, false);
        sim_run(chaos.cluster.sim, 10 * NS_PER_S);
    }

    uint64_t victim = any_victim(&chaos);
    enum gray_fault fault = (enum gray_fault)(seed % GRAY_FAULT_COUNT);
    printf("%s on node %" PRIu64 ": ", gray_fault_name(fault), victim);
    fflush(stdout);
    gray_inject(&chaos, victim, fault);
    uint64_t took_ns = gray_await_commits(&chaos, campaign, victim, LIVENESS_BOUND_NS);
    printf("commits resume after %" PRIu64 " ms\n", took_ns / NS_PER_MS);
    campaign_run(campaign, NS_PER_S, true);
    gray_await_commits(&chaos, campaign, victim, LIVENESS_BOUND_NS); /* and they go on */
    finish(&chaos, campaign);
}

TEST("1", 0, a_healthy_majority_commits_whatever_is_wrong_with_the_minority) {
    TEST_LIMIT(3600000);
    for_each_seed(SEEDS, run);
}
