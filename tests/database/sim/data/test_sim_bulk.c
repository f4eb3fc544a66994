/* Loads of several portions, with and without a duplicate, under crashes, cuts, splits and moves,
 * while other clients write. Each table must exist with all of its rows and entries, or not at all.
 * CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "sim_checker.h"
#include "sim_ingest.h"
#include "small_thresholds.h"
#include "sql_traffic.h"

enum { MOVE_ATTEMPTS = 12 };
enum { SEEDS = 3, LOADS = 4, FAULTS_PER_LOAD = 3, ROWS = 3100, PORTION_BYTES = 20000 };

/* The keys of `id` ascend. Those of `u` fall between the keys of every earlier portion. The last
 * row may repeat the `u` of the first. */
#define LOAD_SQL                                                                                   \
    "CREATE TABLE t%1$d (id int PRIMARY KEY, u int UNIQUE, v int);"                                \
    "INSERT INTO t%1$d SELECT g, g %% %2$d * 7 %% 3109, g %% 40 FROM generate_series(1, 3100) g;"  \
    "CREATE INDEX ON t%1$d (v)"
#define SUMMARY_SQL "SELECT count(*), sum(id), count(DISTINCT u), sum(v) FROM t%d"
#define SUMMARY "3100|4806550|3100|60270\n"
/* A run of ten writes, which keeps their sum. */
#define SWEEP_SQL "UPDATE counters SET n = n + id %% 2 * 2 - 1 WHERE id > %d * 0"

struct world {
    struct chaos chaos;
    struct sim_client client;
    enum sim_outcome outcomes[LOADS];
};

/* Of all seeds so far. */
static struct thresholds thresholds;
static struct {
    int histories, loaded, loaded_despite_crash, refused, moves;
} seen;

static bool has_duplicate(int load) { return load % 3 == 2; }

static void start_cluster(struct world *world, uint64_t seed) {
    static const enum threshold lowered[] = {THRESHOLD_COMMIT_RUN_WRITES, THRESHOLD_BATCH_KEYS,
                                             THRESHOLD_INGEST_RUN, THRESHOLD_COMPRESSED_BYTES};
    struct sim_cluster *cluster = &world->chaos.cluster;
    chaos_prepare(&world->chaos, seed);
    for (size_t i = 0; i < ARRAY_LEN(lowered); i++)
        small_thresholds_force(&thresholds, seed, lowered[i]);
    thresholds.values[THRESHOLD_LOAD_PORTION_BYTES] = PORTION_BYTES;
    for (uint64_t node = 1; node <= NODES; node++) {
        struct cairn_node_options *options = &cluster->options[node];
        options->thresholds = &thresholds;
        options->commit_piece_bytes = seed % 3 == 0 ? PORTION_BYTES : 0;
        options->range_size_bytes = 150000;
        options->retention_ns = 0;
        /* Each flush copies the whole engine. */
        options->flush_log_bytes = 1 << 20;
        options->log_segment_bytes = 1 << 18;
    }
    sim_ingest_enable(cluster, &thresholds);
    sim_cluster_form(cluster);
    sim_client_init(&world->client, cluster);
    sim_client_surely(&world->client, "CREATE TABLE counters (id int PRIMARY KEY, n int);"
                                      "INSERT INTO counters SELECT generate_series(0, 10), 0");
    chaos_join(&world->chaos);
}

static void load_under_faults(struct world *world, int load) {
    struct chaos *chaos = &world->chaos;
    struct sim *sim = chaos->cluster.sim;
    char sql[400];
    int crashes = chaos->crashes;
    (void)snprintf(sql, sizeof sql, LOAD_SQL, load, has_duplicate(load) ? ROWS - 1 : ROWS + 1);
    sim_client_start(&world->client, chaos_machine(chaos), sql, 120 * NS_PER_S);
    enum sim_outcome outcome = SIM_RUNNING;
    for (int step = 0; outcome == SIM_RUNNING; step++) {
        uint64_t pause_ms = prng_between(sim_prng(sim), 1, step < FAULTS_PER_LOAD ? 60 : 2000);
        sim_run(sim, pause_ms * NS_PER_MS);
        chaos_check_alive(chaos);
        outcome = sim_client_look(&world->client);
        if (step < FAULTS_PER_LOAD && outcome == SIM_RUNNING) {
            chaos_fault(chaos);
            chaos_transfer(chaos);
            chaos_move(chaos);
        } else {
            sim_heal(sim);
            chaos_restart_all(chaos);
        }
    }
    world->outcomes[load] = outcome;
    bool is_refused = outcome == SIM_FAILED && strcmp(world->client.sqlstate, "23505") == 0;
    if (is_refused && !has_duplicate(load)) fail_msg("load %d has met its own rows", load);
    seen.refused += is_refused;
    seen.loaded += outcome == SIM_OK;
    seen.loaded_despite_crash += outcome == SIM_OK && chaos->crashes > crashes;
    sim_run(sim, 3 * NS_PER_S);
    /* Most of these find no replica to move. The others overlap the next load. */
    for (int i = 0; i < MOVE_ATTEMPTS; i++)
        chaos_move(chaos);
}

static void check_table(struct world *world, int load) {
    struct sim_client *client = &world->client;
    char sql[100];
    (void)snprintf(sql, sizeof sql, "SELECT 1 FROM pg_tables WHERE tablename = 't%d'", load);
    sim_client_surely(client, sql);
    bool exists = client->rows.len > 0;
    if (has_duplicate(load)) assert_false(exists);
    if (world->outcomes[load] != SIM_UNKNOWN)
        assert_true(exists == (world->outcomes[load] == SIM_OK));
    if (!exists) return;
    (void)snprintf(sql, sizeof sql, SUMMARY_SQL, load);
    sim_client_surely(client, sql);
    assert_slice_equal(SLICE_LITERAL(SUMMARY), buf_slice(&client->rows));
}

static void run_history(uint64_t seed) {
    struct world world = {};
    start_cluster(&world, seed);
    struct sql_traffic *sweeps = sql_traffic_new(
        &world.chaos.cluster, (struct sql_traffic_options){.statement = SWEEP_SQL, .keys = 1});
    for (int load = 0; load < LOADS; load++) {
        arrivals_set_rate(&sweeps->arrivals, load % 2 == 0 ? 0 : 20); /* portions grow when alone */
        load_under_faults(&world, load);
    }
    arrivals_set_rate(&sweeps->arrivals, 0);
    arrivals_drain(&sweeps->arrivals);
    for (int load = 0; load < LOADS; load++)
        check_table(&world, load);
    struct outcome_counts counts = sweeps->arrivals.counts;
    sim_client_surely(&world.client, "SELECT max(n) FROM counters HAVING sum(n) = 0");
    assert_true(world.client.rows.len > 0);
    assert_in_range(strtoull((const char *)world.client.rows.data, NULL, 10), counts.succeeded,
                    counts.succeeded + counts.unknown);
    struct checker checker;
    check_now(&checker, &world.chaos.cluster);
    assert_string_equal("", checker.findings);
    seen.histories++;
    seen.moves += world.chaos.moves;
    sql_traffic_free(sweeps);
    sim_client_deinit(&world.client);
    sim_cluster_stop(&world.chaos.cluster);
}

TEST("1", 0, a_load_commits_all_of_its_rows_once_or_none_under_any_fault) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, run_history);
    printf("%d loads succeeded, %d of them despite a crash; %d duplicates were refused\n",
           seen.loaded, seen.loaded_despite_crash, seen.refused);
    printf("%d moves, %" PRIu64 " runs, %" PRIu64 " batches checked key by key\n", seen.moves,
           thresholds.reached[THRESHOLD_COMMIT_RUN_WRITES],
           thresholds.reached[THRESHOLD_BATCH_KEYS]);
    if (seen.histories < SEEDS) return; /* a replay of one seed need not reach everything */
    assert_true(seen.loaded_despite_crash > 0 && seen.refused > 0 && seen.moves > 0);
    assert_true(thresholds.reached[THRESHOLD_COMMIT_RUN_WRITES] > 0);
    assert_true(thresholds.reached[THRESHOLD_BATCH_KEYS] > 0);
    assert_true(thresholds.reached[THRESHOLD_COMPRESSED_BYTES] > 0);
}
