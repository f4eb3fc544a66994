/* Many clients, whole nodes, every fault there is, at random. CAIRN_SEED=n replays one history,
 * CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "campaign.h"
#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "message_cost.h"

enum { SEEDS = 6, WORKERS = 6, FAULTS = 40, TRANSFERS_A_FAULT = 12 };

static struct prng *dice(struct chaos *chaos) { return sim_prng(chaos->cluster.sim); }

/* Where ranges are small, their leaders change all the time, too. */
static void work(struct chaos *chaos, struct campaign *campaign, uint64_t duration_ns) {
    if (chaos->cluster.options[1].range_size_bytes == 0) {
        campaign_run(campaign, duration_ns, true);
        return;
    }
    for (int i = 0; i < TRANSFERS_A_FAULT; i++) {
        campaign_run(campaign, duration_ns / TRANSFERS_A_FAULT, true);
        chaos_transfer(chaos);
    }
}

static uint64_t run(uint64_t seed) {
    struct chaos chaos = {0};
    chaos_prepare(&chaos, seed);
    if (chaos.born_cut) campaign_cut_tables(&chaos.cluster);
    sim_cluster_form(&chaos.cluster);
    struct campaign *campaign = campaign_new(&chaos.cluster, WORKERS);
    for (int i = 0; i < FAULTS; i++) {
        work(&chaos, campaign, prng_between(dice(&chaos), 20, 900) * NS_PER_MS);
        chaos_check_alive(&chaos);
        chaos_fault(&chaos);
    }
    sim_heal(chaos.cluster.sim);
    chaos_restart_all(&chaos);
    uint64_t before = campaign_acknowledged(campaign);
    campaign_run(campaign, 5 * NS_PER_S, true); /* waits for its clock, at most */
    assert_true(campaign_acknowledged(campaign) > before + 20);
    campaign_run(campaign, 70 * NS_PER_S, false);
    chaos_check_alive(&chaos);
    campaign_check(campaign);
    chaos_check_alive(&chaos);
    printf("%d crashes, %d cuts, %d clock jumps, %d transfers, %zu ranges, %.1f s;", chaos.crashes,
           chaos.cuts, chaos.jumps, chaos.transfers,
           ranges_count(cairn_node_ranges(sim_node(chaos.cluster.sim, 1))),
           (double)sim_now_ns(chaos.cluster.sim) / 1e9);
    campaign_print(campaign);
    message_cost_expect_healthy(&chaos.cluster);
    uint64_t hash = sim_trace_hash(chaos.cluster.sim);
    campaign_free(campaign);
    sim_cluster_stop(&chaos.cluster);
    return hash;
}

static void run_one(uint64_t seed) { run(seed); }

TEST("1", 0, clients_never_see_what_faults_do_underneath) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, run_one);
}

/* Each history here has gone wrong once, and has something that few others have. */
static const uint64_t kept_seeds[] = {
    3,   /* the states of all groups outgrow a segment of the log */
    194, /* it ends between two portions of a batch */
    196, /* a node stops while its sweeper is about to commit */
};

TEST("1", 0, histories_that_once_went_wrong_go_right) {
    TEST_LIMIT(600000);
    for (size_t i = 0; i < ARRAY_LEN(kept_seeds); i++) {
        printf("seed %" PRIu64 "\n", kept_seeds[i]);
        run(kept_seeds[i]);
    }
}

TEST("1", 0, histories_that_once_went_wrong_among_small_ranges_go_right) {
    TEST_LIMIT(600000);
    setenv("CAIRN_RANGE_SIZE", "256", 1);
    /* a refusal of a PREPARE is recorded by a range from which a split has taken its key */
    run(7);
    run(13); /* it ends in the middle of a merge */
}

TEST("1", 0, the_same_seed_gives_the_same_campaign) {
    TEST_LIMIT(120000);
    uint64_t once = run(1001), again = run(1001);
    assert_true(once == again);
}

/* Nodes that do not know each other yet lose their power again and again. Two memberships would
 * show as nodes that do not answer, or do not know the table. */
static void form_among_crashes(uint64_t seed) {
    struct chaos chaos = {0};
    struct sim_options options = {.seed = seed};
    sim_cluster_prepare(&chaos.cluster, &options, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        chaos.down[node] = true;
    for (int i = 0; i < 12; i++) {
        uint64_t node = prng_between(dice(&chaos), 1, NODES);
        if (chaos.down[node])
            sim_cluster_restart(&chaos.cluster, node);
        else
            sim_crash(chaos.cluster.sim, node, LOSE_SOME);
        chaos.down[node] = !chaos.down[node];
        sim_run(chaos.cluster.sim, prng_between(dice(&chaos), 1, 400) * NS_PER_MS);
        chaos_check_alive(&chaos);
    }
    chaos_restart_all(&chaos);
    struct campaign *campaign = campaign_new(&chaos.cluster, WORKERS);
    campaign_run(campaign, NS_PER_S, true);
    campaign_run(campaign, 10 * NS_PER_S, false);
    campaign_check(campaign);
    chaos_check_alive(&chaos);
    campaign_free(campaign);
    sim_cluster_stop(&chaos.cluster);
}

TEST("1", 0, a_cluster_is_formed_once_however_often_its_nodes_crash_meanwhile) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, form_among_crashes);
}
