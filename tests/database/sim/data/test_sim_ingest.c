/* Ingestion (sim_ingest.h) under power cuts, splits, merges and snapshots. A table is loaded beside
 * the clients of campaign.h. CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "accident.h"
#include "harness.h"
#include "sim_checker.h"
#include "sim_ingest.h"
#include "sql_traffic.h"

enum { SEEDS = 4, FAULTS = 20, WORKERS = 3, LOADS_PER_S = 5, ROWS_PER_LOAD = 8 };

/* Rows of one load are adjacent in the table. In the index, other loads' entries divide them. */
#define SCHEMA "CREATE TABLE loaded (n int); CREATE INDEX ON loaded (n)"
#define LOAD_SQL "INSERT INTO loaded SELECT g / 4 FROM generate_series(0, 7) g"

/* Of all seeds so far. */
static struct {
    int histories, crashes, merges;
    bool has_split, has_snapshot;
} seen;

/* A crash resets a node's metrics, so this runs after every fault. */
static void note_splits_and_snapshots(struct accident *scene, size_t first_range_count) {
    for (uint64_t node = 1; node <= NODES; node++) {
        const struct ranges *ranges = sim_cluster_ranges(scene->cluster, node);
        if (!ranges) continue;
        struct metrics *metrics = cairn_node_metrics(sim_node(scene->sim, node));
        seen.has_split |= ranges_count(ranges) > first_range_count;
        seen.has_snapshot |=
            metrics_counter(metrics, "cairn_raft_snapshots_installed_total", "")->value > 0;
    }
}

static void check_loads(struct accident *scene, struct outcome_counts loads) {
    sim_client_surely(&scene->client, "SELECT count(*) FROM loaded");
    uint64_t rows = strtoull((const char *)scene->client.rows.data, NULL, 10);
    assert_int_equal(0, rows % ROWS_PER_LOAD);
    assert_in_range(rows / ROWS_PER_LOAD, loads.succeeded, loads.succeeded + loads.unknown);
}

static void run_history(uint64_t seed) {
    struct thresholds thresholds = {.values[THRESHOLD_INGEST_RUN] = 2 + seed / 2 % 3};
    struct accident scene;
    accident_prepare(&scene, seed);
    sim_ingest_enable(scene.cluster, &thresholds);
    if (scene.chaos.born_cut) campaign_cut_tables(scene.cluster);
    sim_cluster_form(scene.cluster);
    struct campaign *campaign = campaign_new(scene.cluster, WORKERS);
    sim_client_surely(&scene.client, SCHEMA);
    struct sql_traffic *load =
        sql_traffic_new(scene.cluster, (struct sql_traffic_options){.statement = LOAD_SQL});
    arrivals_set_rate(&load->arrivals, LOADS_PER_S);
    size_t range_count = ranges_count(sim_cluster_ranges(scene.cluster, 1));
    if (seed % 4 >= 2) chaos_join(&scene.chaos);
    for (int i = 0; i < FAULTS; i++) {
        accident_run_faults(&scene, campaign, 1);
        note_splits_and_snapshots(&scene, range_count);
    }
    sim_heal(scene.sim);
    chaos_restart_all(&scene.chaos);
    campaign_run(campaign, NS_PER_S, true);
    arrivals_set_rate(&load->arrivals, 0);
    campaign_run(campaign, 70 * NS_PER_S, false);
    arrivals_drain(&load->arrivals);
    check_loads(&scene, load->arrivals.counts);
    struct checker checker;
    check_now(&checker, scene.cluster);
    assert_string_equal("", checker.findings);
    if (scene.chaos.joiners > 0) scene.cluster->node_count = 1; /* the nodes' ranges differ */
    campaign_check(campaign);
    chaos_check_alive(&scene.chaos);
    seen.histories++;
    seen.crashes += scene.chaos.crashes;
    seen.merges += scene.chaos.merges;
    sql_traffic_free(load);
    campaign_free(campaign);
    accident_finish(&scene);
}

TEST("1", 0, replay_over_ingested_runs_restores_the_same_data_on_every_replica) {
    for_each_seed(SEEDS, run_history);
    struct sim_ingest_counts runs = sim_ingest_counts();
    printf("runs: %" PRIu64 " whole, %" PRIu64 " partial, %" PRIu64 " replayed; ", runs.whole,
           runs.partial, runs.replayed);
    printf("%d crashes, %d merges\n", seen.crashes, seen.merges);
    if (seen.histories < SEEDS) return; /* a replay of one seed need not reach everything */
    assert_true(runs.whole > 0 && runs.partial > 0 && runs.replayed > 0);
    assert_true(seen.crashes > 0 && seen.merges > 0 && seen.has_split && seen.has_snapshot);
}
