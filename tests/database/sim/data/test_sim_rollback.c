/* Nodes whose disks go back in time are stopped, and no others (rollback_guard.h). */
#include "accident.h"
#include "cairn_node_internal.h"
#include "harness.h"
#include "log_history.h"

#define OLD_COPY "this data directory is an old copy"

static void begin(struct accident *scene) {
    accident_prepare(scene, 2);
    accident_form(scene);
}

static void restart(struct accident *scene, uint64_t machine) {
    sim_crash(scene->sim, machine, LOSE_ALL_UNSYNCED);
    sim_cluster_restart(scene->cluster, machine);
}

static uint64_t clone_node(struct accident *scene, uint64_t original) {
    uint64_t machine = sim_cluster_add(scene->cluster);
    sim_copy_directory(scene->sim, original, "data", machine, "data");
    return machine;
}

/* ---- old disks ------------------------------------------------------------------------------ */

TEST("1", 3, a_node_restored_from_a_snapshot_stops_and_can_be_replaced) {
    struct accident scene;
    begin(&scene);
    chaos_save_disk(&scene.chaos, 3);
    accident_insert(&scene);
    chaos_old_disk(&scene.chaos, 3);
    accident_expect_fenced(&scene, 3, OLD_COPY);
    sim_cluster_lose_data(scene.cluster, 3);
    sim_cluster_restart(scene.cluster, 3);
    accident_insert(&scene);
    assert_int_equal(4, cairn_node_id(sim_node(scene.sim, 3)));
    accident_expect(&scene, "2\n", "SELECT count(*) FROM t");
    accident_finish(&scene);
}

TEST("1", 0, the_original_directory_is_accepted_after_an_old_copy_was_refused) {
    struct accident scene;
    begin(&scene);
    chaos_save_disk(&scene.chaos, 3);
    accident_insert(&scene);
    sim_copy_directory(scene.sim, 3, "data", 3, "original");
    chaos_old_disk(&scene.chaos, 3);
    accident_expect_fenced(&scene, 3, OLD_COPY);
    sim_copy_directory(scene.sim, 3, "original", 3, "data");
    sim_cluster_restart(scene.cluster, 3);
    sim_stop(scene.sim, 1);
    accident_insert(&scene);
    accident_expect(&scene, "2\n", "SELECT count(*) FROM t");
    accident_finish(&scene);
}

/* Node 2 has missed the row, but not the restart that followed the copy. */
TEST("1", 0, an_old_copy_forms_no_majority_with_a_peer_that_has_seen_a_later_start) {
    struct accident scene;
    begin(&scene);
    chaos_save_disk(&scene.chaos, 3);
    restart(&scene, 3);
    sim_run(scene.sim, 2 * NS_PER_S);
    sim_crash(scene.sim, 2, LOSE_ALL_UNSYNCED);
    accident_insert(&scene);
    sim_crash(scene.sim, 1, LOSE_ALL_UNSYNCED);
    chaos_old_disk(&scene.chaos, 3);
    sim_cluster_restart(scene.cluster, 2);
    accident_expect_fenced(&scene, 3, "node 2 has seen a later state of node 3");
    sim_cluster_restart(scene.cluster, 1);
    accident_expect(&scene, "1\n", "SELECT count(*) FROM t");
    accident_finish(&scene);
}

TEST("1", 0, a_rollback_is_noticed_after_the_node_has_written_past_what_it_lost) {
    struct accident scene;
    begin(&scene);
    sim_stop(scene.sim, 2);
    chaos_save_disk(&scene.chaos, 3);
    accident_insert(&scene);
    sim_crash(scene.sim, 1, LOSE_ALL_UNSYNCED);
    chaos_old_disk(&scene.chaos, 3);
    sim_cluster_restart(scene.cluster, 2);
    for (int i = 0; i < 5; i++) {
        restart(&scene, 3);
        accident_insert(&scene);
    }
    sim_cut(scene.sim, 1, 2, true);
    sim_cluster_restart(scene.cluster, 1);
    accident_await_fenced(&scene, 3, "node 1 has seen a later state of node 3");
    accident_finish(&scene);
}

/* Node 2 may hold promises of the copy that the original knows nothing about. */
TEST("1", 0, the_original_is_refused_too_once_a_peer_has_accepted_the_old_copy) {
    struct accident scene;
    begin(&scene);
    sim_stop(scene.sim, 2);
    chaos_save_disk(&scene.chaos, 3);
    accident_insert(&scene);
    sim_stop(scene.sim, 1);
    sim_copy_directory(scene.sim, 3, "data", 3, "original");
    chaos_old_disk(&scene.chaos, 3);
    sim_cluster_restart(scene.cluster, 2);
    sim_cluster_restart(scene.cluster, 3);
    accident_insert(&scene);
    sim_stop(scene.sim, 3);
    sim_copy_directory(scene.sim, 3, "original", 3, "data");
    accident_expect_fenced(&scene, 3, OLD_COPY);
    accident_finish(&scene);
}

/* The leader counts the entry as replicated, and would never send it again. */
TEST("1", 0, the_loss_of_the_very_last_acknowledgement_is_noticed) {
    struct accident scene;
    begin(&scene);
    sim_stop(scene.sim, 2);
    accident_insert(&scene);
    uint64_t follower = sim_cluster_leader(scene.cluster) == 1 ? 3 : 1;
    chaos_save_disk(&scene.chaos, follower);
    sim_client_surely(&scene.client, "INSERT INTO t VALUES (2)");
    chaos_old_disk(&scene.chaos, follower);
    accident_expect_fenced(&scene, follower, OLD_COPY);
    accident_finish(&scene);
}

TEST("1", 0, a_log_that_is_older_than_its_control_file_is_refused_without_any_peer) {
    struct accident scene;
    begin(&scene);
    sim_copy_directory(scene.sim, 3, "data/log", 3, "saved");
    accident_insert(&scene);
    sim_crash(scene.sim, 3, LOSE_ALL_UNSYNCED);
    sim_copy_directory(scene.sim, 3, "saved", 3, "data/log");
    accident_expect_refusal(&scene, 3, "the end of the WAL is missing");
    accident_expect_refusal(&scene, 3, "the end of the WAL is missing");
    accident_finish(&scene);
}

static struct log_store *log_of_first_node(const struct accident *scene) {
    return ((struct cairn_node *)sim_node(scene->sim, 1))->log;
}

static uint64_t newest_segment(const struct accident *scene) {
    const struct log_store *log = log_of_first_node(scene);
    return log_store_segment_start(log, log_store_synced(log) - 1);
}

TEST("1", 0, a_segment_is_missed_from_its_first_sync_on) {
    struct accident scene;
    accident_prepare(&scene, 2);
    scene.cluster->options[1].log_segment_bytes = 8192;
    accident_form(&scene);
    for (uint64_t segment = newest_segment(&scene); segment == newest_segment(&scene);) {
        sim_copy_directory(scene.sim, 1, "data/log", 1, "saved");
        sim_client_surely(&scene.client, "INSERT INTO t VALUES (1)");
    }
    sim_crash(scene.sim, 1, LOSE_NONE);
    sim_copy_directory(scene.sim, 1, "saved", 1, "data/log");
    accident_expect_refusal(&scene, 1, "the end of the WAL is missing");
    accident_finish(&scene);
}

/* ---- clones --------------------------------------------------------------------------------- */

TEST("1", 2, an_up_to_date_clone_stops_and_the_original_keeps_running) {
    struct accident scene;
    begin(&scene);
    sim_run(scene.sim, 5 * NS_PER_S);
    accident_expect_fenced(&scene, clone_node(&scene, 3), "node 3 is already running at 10.0.0.3");
    sim_stop(scene.sim, 1);
    accident_insert(&scene);
    assert_true(sim_is_up(scene.sim, 3));
    accident_finish(&scene);
}

TEST("1", 2, a_directory_may_move_to_another_address_but_not_be_used_at_both) {
    struct accident scene;
    begin(&scene);
    sim_cut(scene.sim, 3, 2, true); /* node 2 keeps a connection that looks alive */
    sim_crash(scene.sim, 3, LOSE_SOME);
    uint64_t moved = clone_node(&scene, 3);
    sim_cluster_restart(scene.cluster, moved);
    sim_stop(scene.sim, 1);
    accident_insert(&scene);
    sim_heal(scene.sim);
    accident_expect_fenced(&scene, 3, OLD_COPY);
    accident_insert(&scene);
    assert_true(sim_is_up(scene.sim, moved));
    accident_finish(&scene);
}

/* ---- healthy nodes -------------------------------------------------------------------------- */

TEST("1", 1, a_peer_may_miss_more_starts_than_a_history_holds) {
    struct accident scene;
    begin(&scene);
    sim_stop(scene.sim, 1);
    for (int i = 0; i < LOG_HISTORY_MAX + 5; i++) {
        restart(&scene, 3);
        sim_run(scene.sim, prng_below(sim_prng(scene.sim), 20 * NS_PER_MS));
    }
    sim_cluster_restart(scene.cluster, 1);
    accident_insert(&scene);
    chaos_check_alive(&scene.chaos);
    accident_finish(&scene);
}

TEST("1", 0, a_whole_cluster_may_be_restored_to_one_instant) {
    struct accident scene;
    begin(&scene);
    for (uint64_t node = 1; node <= NODES; node++)
        chaos_save_disk(&scene.chaos, node);
    accident_insert(&scene);
    for (uint64_t node = 1; node <= NODES; node++)
        chaos_old_disk(&scene.chaos, node);
    chaos_restart_all(&scene.chaos);
    accident_insert(&scene);
    accident_expect(&scene, "1\n", "SELECT count(*) FROM t");
    chaos_check_alive(&scene.chaos);
    accident_finish(&scene);
}

/* ---- seeds ---------------------------------------------------------------------------------- */

/* Handshakes and stamps of one incarnation are still in transit when the next one starts. */
static void crash_rapidly(struct accident *scene) {
    for (int i = 0; i < 60; i++) {
        chaos_fault(&scene->chaos);
        sim_run(scene->sim, prng_below(sim_prng(scene->sim), 30 * NS_PER_MS));
        chaos_check_alive(&scene->chaos);
    }
}

static void old_disk_among_faults(uint64_t seed) {
    struct accident scene;
    accident_prepare(&scene, seed);
    sim_cluster_form(scene.cluster);
    struct campaign *campaign = campaign_new(scene.cluster, 3);
    uint64_t victim = chaos_machine(&scene.chaos);
    accident_run_faults(&scene, campaign, 6);
    crash_rapidly(&scene);
    chaos_save_disk(&scene.chaos, victim);
    accident_run_faults(&scene, campaign, (int)(seed % 4));
    sim_heal(scene.sim);
    chaos_restart_all(&scene.chaos);
    campaign_run(campaign, 70 * NS_PER_S, false);
    sim_run(scene.sim, 7 * NS_PER_S); /* until all are connected, and so witness what follows */
    campaign_run(campaign, NS_PER_S, true);
    chaos_check_alive(&scene.chaos);

    sim_copy_directory(scene.sim, victim, "data", victim, "original");
    chaos_old_disk(&scene.chaos, victim);
    accident_expect_fenced(&scene, victim, OLD_COPY);

    sim_copy_directory(scene.sim, victim, "original", victim, "data");
    chaos_restart_all(&scene.chaos);
    campaign_run(campaign, 70 * NS_PER_S, false);
    chaos_check_alive(&scene.chaos);
    campaign_check(campaign);
    campaign_free(campaign);
    accident_finish(&scene);
}

TEST("1", 2, among_all_faults_only_an_old_disk_stops_a_node) {
    for_each_seed(4, old_disk_among_faults);
}

TEST("1", 0, a_seed_that_once_flushed_half_of_a_split_passes) { old_disk_among_faults(139); }
