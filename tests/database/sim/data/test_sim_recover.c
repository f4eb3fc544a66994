/* `cairn recover` on the disks of simulated clusters (recovery.h). Machine 1 runs the result. */
#include <inttypes.h>
#include <stdio.h>

#include "accident.h"
#include "directory_fence.h"
#include "harness.h"
#include "range_move.h"
#include "recovery.h"
#include "sim_ingest.h"

#define MACHINE(number) (1U << (number))
#define REPLACED "replaced by \"cairn recover\""

static struct env *tool_env(const struct accident *scene) {
    return sim_env(scene->sim, scene->cluster->client_machine);
}

/* Every machine loses power. The survivors' directories are copied to the clients' machine. */
static struct recovery *plan(struct accident *scene, unsigned survivors) {
    static char names[SIM_MAX_MACHINES][24];
    const char *dirs[SIM_MAX_MACHINES];
    uint64_t tool = scene->cluster->client_machine;
    struct recovery *recovery = NULL;
    struct error error;
    size_t count = 0;
    for (uint64_t machine = 1; machine <= scene->cluster->last_machine; machine++) {
        if (machine == tool) continue;
        sim_crash(scene->sim, machine, LOSE_SOME);
        if (!(survivors & MACHINE(machine))) continue;
        (void)snprintf(names[count], sizeof(names[count]), "n%" PRIu64, machine);
        dirs[count] = names[count];
        sim_copy_directory(scene->sim, machine, "data", tool, dirs[count++]);
    }
    assert_ok(recovery_open(tool_env(scene), dirs, count, &recovery, &error), &error);
    return recovery;
}

static void carry_out(struct accident *scene, struct recovery *recovery) {
    struct error error;
    assert_ok(recovery_write(recovery, "new", &scene->cluster->options[1].node_id, &error), &error);
    recovery_close(recovery);
    sim_copy_directory(scene->sim, scene->cluster->client_machine, "new", 1, "data");
    sim_heal(scene->sim);
    sim_cluster_restart(scene->cluster, 1);
}

/* A letter for each span: M majority, m minority, o outdated, - lost. */
static void expect_verdicts(const struct recovery *recovery, const char *expected) {
    char found[16] = "";
    size_t count;
    const struct recovery_span *spans = recovery_spans(recovery, &count);
    for (size_t i = 0; i < count && i + 1 < sizeof(found); i++)
        found[i] = "Mmo-"[spans[i].verdict];
    assert_string_equal(expected, found);
}

static void begin(struct accident *scene, bool placed_by_hand) {
    accident_prepare(scene, 2);
    for (uint64_t node = 1; node <= NODES; node++)
        scene->cluster->options[node].placed_by_hand = placed_by_hand;
    accident_form(scene);
    accident_insert(scene);
}

TEST("1", 3, one_survivor_becomes_a_cluster_that_grows_again_and_locks_out_the_others) {
    struct accident scene;
    begin(&scene, false);
    struct recovery *recovery = plan(&scene, MACHINE(1));
    expect_verdicts(recovery, "mm");
    carry_out(&scene, recovery);
    assert_status(STATUS_OUTDATED, directory_fence_check(tool_env(&scene), "n1", NULL));
    accident_insert(&scene);
    for (uint64_t machine = 2; machine <= NODES; machine++) {
        accident_expect_fenced(&scene, machine, REPLACED);
        sim_cluster_lose_data(scene.cluster, machine);
        sim_cluster_restart(scene.cluster, machine);
    }
    sim_run(scene.sim, 30 * NS_PER_S);
    sim_cluster_split(scene.cluster, 1, "/200");
    sim_run(scene.sim, 2 * NS_PER_S);
    sim_crash(scene.sim, 1, LOSE_ALL_UNSYNCED);
    accident_insert(&scene);
    accident_expect(&scene, "3\n", "SELECT count(*) FROM t");
    assert_int_equal(3, ranges_count(sim_cluster_ranges(scene.cluster, 2)));
    accident_finish(&scene);
}

TEST("1", 0, timestamps_keep_rising_on_a_machine_whose_clock_is_behind) {
    struct accident scene;
    begin(&scene, false);
    struct recovery *recovery = plan(&scene, MACHINE(2));
    sim_set_wall_offset(scene.sim, 1, -3600 * (int64_t)NS_PER_S);
    carry_out(&scene, recovery);
    sim_client_surely(&scene.client, "UPDATE t SET v = v + 1");
    accident_expect(&scene, "2\n", "SELECT v FROM t");
    accident_finish(&scene);
}

static void on_moved(void *result, enum status status, const struct error *error) {
    (void)error;
    *(enum status *)result = status;
}

/* Node 3 stops. Then table 102 is created, in a range of its own which moves from there to a new
 * node, 5. So node 3 has an old catalog and a range from before the split; node 5 has only the new
 * table. */
static void scatter(struct accident *scene) {
    struct range_move move = {.group = RANGE_ID_NEXT + 1, .add_node = 5, .remove_node = 3};
    enum status status = STATUS_NOT_LEADER;
    begin(scene, true);
    sim_stop(scene->sim, 3);
    chaos_join(&scene->chaos);
    accident_insert(scene);
    sim_client_surely(&scene->client, "CREATE TABLE u (v INT); INSERT INTO u VALUES (7)");
    sim_cluster_split(scene->cluster, 1, "/102");
    sim_run(scene->sim, 5 * NS_PER_S);
    for (uint64_t node = 1; node <= 2 && status != STATUS_OK; node++) {
        struct request request =
            request_init(env_deadline_ns(sim_env(scene->sim, node), 5 * NS_PER_S));
        range_move_start(cairn_node_ranges(sim_node(scene->sim, node)), move, &request, on_moved,
                         &status);
        sim_run(scene->sim, 6 * NS_PER_S);
    }
    assert_status(STATUS_OK, status);
}

TEST("1", 1, a_replica_from_before_a_split_fills_the_gap_and_orphaned_rows_stay_hidden) {
    struct accident scene;
    scatter(&scene);
    struct recovery *recovery = plan(&scene, MACHINE(3) | MACHINE(5));
    expect_verdicts(recovery, "mom");
    carry_out(&scene, recovery);
    accident_expect(&scene, "1\n", "SELECT count(*) FROM t");
    sim_client_surely(&scene.client, "CREATE TABLE w (v INT)");
    accident_expect(&scene, "0\n", "SELECT count(*) FROM w");
    accident_finish(&scene);
}

TEST("1", 0, nothing_is_written_without_the_catalog) {
    struct accident scene;
    struct error error;
    uint64_t node_id;
    scatter(&scene);
    struct recovery *recovery = plan(&scene, MACHINE(5));
    expect_verdicts(recovery, "-m");
    assert_status(STATUS_NOT_FOUND, recovery_write(recovery, "new", &node_id, &error));
    assert_false(env_file_exists(tool_env(&scene), "new"));
    assert_ok(directory_fence_check(tool_env(&scene), "n5", &error), &error);
    recovery_close(recovery);
    sim_run(scene.sim, NS_PER_S);
    accident_finish(&scene);
}

/* ---- seeds ---------------------------------------------------------------------------------- */

static struct thresholds thresholds;

/* The power fails in the middle of commits, splits, merges, moves and snapshots. */
static struct campaign *run_until_disaster(struct accident *scene, uint64_t seed, int joiners) {
    accident_prepare(scene, seed);
    sim_ingest_enable(scene->cluster, &thresholds);
    if (scene->chaos.born_cut) campaign_cut_tables(scene->cluster);
    sim_cluster_form(scene->cluster);
    struct campaign *campaign = campaign_new(scene->cluster, 4);
    for (int i = 0; i < joiners; i++)
        chaos_join(&scene->chaos);
    sim_run(scene->sim, 3 * NS_PER_S);
    accident_run_faults(scene, campaign, (int)prng_between(sim_prng(scene->sim), 2, 16));
    return campaign;
}

static void recover_from_all_but_one(uint64_t seed) {
    struct accident scene;
    struct campaign *campaign = run_until_disaster(&scene, seed, (int)(seed / 2 % 3));
    carry_out(&scene, plan(&scene, ~MACHINE(chaos_machine(&scene.chaos))));
    scene.cluster->node_count = 1;
    campaign_run(campaign, NS_PER_S, true);
    campaign_run(campaign, 70 * NS_PER_S, false);
    campaign_check(campaign);
    campaign_free(campaign);
    accident_finish(&scene);
}

TEST("1", 0, nothing_is_lost_where_a_majority_survives) {
    for_each_seed(6, recover_from_all_but_one);
}

TEST("1", 0, nothing_is_lost_where_the_survivors_have_ingested_runs) {
    thresholds.values[THRESHOLD_INGEST_RUN] = 2;
    for_each_seed(2, recover_from_all_but_one);
    recover_from_all_but_one(8); /* two applied indexes form a run */
    assert_true(sim_ingest_counts().whole > 0);
}

static void recover_from_two_of_five(uint64_t seed) {
    struct accident scene;
    campaign_free(run_until_disaster(&scene, seed, 2));
    struct recovery *recovery = plan(&scene, MACHINE(1 + seed % 3) | MACHINE(5));
    if (recovery_check(recovery, NULL) != STATUS_OK) {
        recovery_close(recovery);
        recovery = plan(&scene, ~(MACHINE(1) | MACHINE(2)));
    }
    carry_out(&scene, recovery);
    sim_client_surely(&scene.client, "DELETE FROM t; DELETE FROM h; DELETE FROM counters;"
                                     "DELETE FROM accounts; DELETE FROM duty; DELETE FROM groups");
    sim_client_surely(&scene.client, "INSERT INTO accounts VALUES (0, 1), (4, 2)");
    accident_expect(&scene, "3\n", "SELECT sum(v) FROM accounts");
    sim_cluster_check(scene.cluster);
    accident_finish(&scene);
}

TEST("1", 0, every_table_can_be_written_after_recovery_from_a_minority) {
    for_each_seed(4, recover_from_two_of_five);
}
