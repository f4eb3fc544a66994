/* The background check of replicas, and the quarantine of one that differs. CAIRN_SEED=n replays
 * one history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>

#include "cairn_node_internal.h"
#include "cluster_settings.pb-c.h"
#include "gray.h"
#include "harness.h"
#include "mem.h"
#include "range_merge.h"
#include "range_move.h"
#include "sim_checker.h"

#define ROW "/101/1/70"
#define TOTAL "SELECT sum(w) FROM t"
#define STALE_TOTAL TOTAL " AS OF SYSTEM TIME follower_read_timestamp()"
#define RIGHT_TOTAL SLICE_LITERAL("100\n")

struct scene {
    struct chaos chaos;
    struct sim_cluster *cluster;
    struct sim *sim;
};

/* NULL while it is off, or has not joined. */
static struct cairn_node *serving_node(const struct scene *scene, uint64_t machine) {
    struct cairn_node *node =
        machine != scene->cluster->client_machine ? sim_node(scene->sim, machine) : NULL;
    return node && node->router ? node : NULL;
}

struct change {
    struct kv_call call;
    enum status status;
    bool done;
};

static void on_changed(struct kv_call *call, enum status status, struct slice reply,
                       const struct error *error) {
    struct change *change = CONTAINER_OF(call, struct change, call);
    (void)reply, (void)error;
    change->status = status;
    change->done = true;
}

static bool is_set(void *flag) { return *(bool *)flag; }

static enum status set_interval(struct scene *scene, const char *value) {
    Cairn__SettingChange message = CAIRN__SETTING_CHANGE__INIT;
    struct buf payload = BUF_INIT;
    message.name = (char[]){"check_interval"};
    message.value = (char *)(uintptr_t)value;
    rpc_pack(&payload, &message.base);
    struct change change = {.call = {.command = NODE_SET_SETTING,
                                     .payload = buf_slice(&payload),
                                     .idempotent = true,
                                     .request = request_init(REQUEST_NO_DEADLINE),
                                     .done = on_changed}};
    change.call.request.principal = PRINCIPAL_NODE;
    kv_start(serving_node(scene, 1)->router, &change.call);
    assert_true(sim_run_until(scene->sim, is_set, &change.done, 30 * NS_PER_S));
    buf_deinit(&payload);
    return change.status;
}

static void run_sql(struct scene *scene, const char *sql) {
    struct sim_client client;
    sim_client_init(&client, scene->cluster);
    sim_client_surely(&client, sql);
    sim_client_deinit(&client);
}

static void prepare(struct scene *scene, uint64_t seed) {
    TEST_LIMIT(120000);
    *scene = (struct scene){.cluster = &scene->chaos.cluster};
    sim_cluster_prepare(scene->cluster, &(struct sim_options){.seed = seed}, NODES);
    scene->sim = scene->cluster->sim;
    for (uint64_t node = 1; node <= NODES; node++)
        scene->cluster->options[node].leaders_apart = true;
}

static void form(struct scene *scene) {
    sim_cluster_form(scene->cluster);
    run_sql(scene, "CREATE TABLE t (id int PRIMARY KEY, w int)");
    run_sql(scene, "INSERT INTO t SELECT i, 1 FROM generate_series(1, 100) i");
    sim_run(scene->sim, NS_PER_S);
}

static uint64_t counter_of(const struct scene *scene, uint64_t machine, const char *name) {
    struct cairn_node *node = serving_node(scene, machine);
    return node ? metrics_counter(node->metrics, name, "")->value : 0;
}

static uint64_t sum_of(const struct scene *scene, const char *name) {
    uint64_t sum = 0;
    for (uint64_t machine = 1; machine <= scene->cluster->last_machine; machine++)
        sum += counter_of(scene, machine, name);
    return sum;
}

/* The first warning with that text that `cairn status` would print; NULL if there is none. */
static const char *find_warning(const struct scene *scene, const char *text) {
    static char found[256];
    found[0] = '\0';
    for (uint64_t machine = 1; machine <= scene->cluster->last_machine; machine++) {
        struct cairn_node *node = serving_node(scene, machine);
        struct arena arena;
        Cairn__RangeReports page = CAIRN__RANGE_REPORTS__INIT;
        arena_init(&arena, 0);
        if (node != NULL) cairn_node_fill_report(node, &page, &arena);
        for (size_t i = page.n_warnings; i-- > 0;)
            if (strstr(page.warnings[i], text))
                snprintf(found, sizeof(found), "%s", page.warnings[i]);
        arena_deinit(&arena);
    }
    return found[0] != '\0' ? found : NULL;
}

static void await_warning(struct scene *scene, const char *text, bool is_shown) {
    for (int step = 0; (find_warning(scene, text) != NULL) != is_shown; step++) {
        if (step == 600) fail_msg("\"%s\" is %s shown", text, is_shown ? "never" : "still");
        sim_run(scene->sim, 100 * NS_PER_MS);
    }
}

/* Afterwards the check is off, so that only what it has recorded protects the readers. */
static void damage(struct scene *scene, uint64_t victim) {
    char text[64];
    tamper(scene->cluster, victim, ROW, ALTER_VERSION);
    assert_status(STATUS_OK, set_interval(scene, "2s"));
    snprintf(text, sizeof(text), "node %" PRIu64 " differs from the majority", victim);
    await_warning(scene, text, true);
    assert_status(STATUS_OK, set_interval(scene, "off"));
}

enum answer { ANSWER_NONE, ANSWER_RIGHT, ANSWER_WRONG };

static enum answer read_total(struct scene *scene, uint64_t node, const char *sql) {
    struct sim_client client;
    enum answer answer = ANSWER_NONE;
    sim_client_init(&client, scene->cluster);
    if (sim_client_run(&client, node, sql, 5 * NS_PER_S) == SIM_OK)
        answer = slice_equal(RIGHT_TOTAL, buf_slice(&client.rows)) ? ANSWER_RIGHT : ANSWER_WRONG;
    sim_client_deinit(&client);
    return answer;
}

/* Follower reads begin only after some have been asked for. */
static void expect_right_totals(struct scene *scene) {
    for (int round = 0; round < 3; round++) {
        for (uint64_t node = 1; node <= NODES; node++) {
            if (!serving_node(scene, node)) continue;
            assert_int_equal(ANSWER_RIGHT, read_total(scene, node, TOTAL));
            assert_int_equal(ANSWER_RIGHT, read_total(scene, node, STALE_TOTAL));
        }
        sim_run(scene->sim, NS_PER_S);
    }
}

/* As `cairn range transfer` does, it asks every node until the target leads. */
static bool transfer(struct scene *scene, uint64_t range, uint64_t target, bool force) {
    Cairn__RangeTransfer message = CAIRN__RANGE_TRANSFER__INIT;
    message.range = range;
    message.node_id = target;
    message.force = force;
    for (int round = 0; round < 20; round++) {
        for (uint64_t node = 1; node <= NODES; node++) {
            struct cairn_node *asked = serving_node(scene, node);
            if (asked &&
                range_service_transfer(&asked->range_service, &message, NULL) == STATUS_OK &&
                node == target)
                return true;
        }
        sim_run(scene->sim, 100 * NS_PER_MS);
    }
    return false;
}

/* ---- a replica that differs ----------------------------------------------------------------- */

static void quarantine(uint64_t seed, bool damages_leader) {
    struct scene scene;
    prepare(&scene, seed);
    form(&scene);
    sim_run(scene.sim, 6 * NS_PER_S); /* until follower reads see the table */
    uint64_t leader = sim_cluster_leader(scene.cluster);
    uint64_t victim = damages_leader ? leader : leader % NODES + 1, healthy = victim % NODES + 1;
    damage(&scene, victim);
    expect_right_totals(&scene);
    assert_true(sum_of(&scene, "cairn_store_follower_reads_total") > 0);
    assert_false(transfer(&scene, CAIRN_TABLES_RANGE, victim, false));

    assert_true(transfer(&scene, CAIRN_TABLES_RANGE, victim, true));
    sim_run(scene.sim, 2 * NS_PER_S);
    assert_int_equal(ANSWER_WRONG, read_total(&scene, healthy, TOTAL));
    assert_true(transfer(&scene, CAIRN_TABLES_RANGE, healthy, false));
    assert_false(transfer(&scene, CAIRN_TABLES_RANGE, victim, false));

    /* It still votes, and it may win an election. */
    for (int election = 0; election < 3; election++) {
        leader = sim_cluster_leader(scene.cluster);
        sim_crash(scene.sim, leader, LOSE_SOME);
        sim_run(scene.sim, 2 * NS_PER_S);
        expect_right_totals(&scene);
        sim_cluster_restart(scene.cluster, leader);
        sim_run(scene.sim, 2 * NS_PER_S);
    }

    tamper(scene.cluster, victim, ROW, ALTER_VERSION); /* as it was */
    assert_non_null(find_warning(&scene, "differs"));
    assert_status(STATUS_OK, set_interval(&scene, "2s"));
    await_warning(&scene, "differs", false);
    assert_true(transfer(&scene, CAIRN_TABLES_RANGE, victim, false));
    sim_cluster_stop(scene.cluster);
}

static void quarantine_a_leader(uint64_t seed) { quarantine(seed, true); }
static void quarantine_a_follower(uint64_t seed) { quarantine(seed, false); }

TEST("1", 0, a_leader_that_differs_serves_no_read_unless_it_is_forced) {
    for_each_seed(1, quarantine_a_leader);
}

TEST("1", 0, a_follower_that_differs_serves_no_read_unless_it_is_forced) {
    for_each_seed(1, quarantine_a_follower);
}

static bool is_handing_over(void *replica) {
    struct replicator *replicator = replica_replicator(replica);
    return replicator->ops->hands_over(replicator);
}

/* The target wins the election before it hears that it is forced, and starts to hand over. */
static void force_late(uint64_t seed) {
    struct scene scene;
    prepare(&scene, seed);
    form(&scene);
    uint64_t leader = sim_cluster_leader(scene.cluster), victim = leader % NODES + 1;
    damage(&scene, victim);
    Cairn__RangeTransfer message = CAIRN__RANGE_TRANSFER__INIT;
    message.range = CAIRN_TABLES_RANGE;
    message.node_id = victim;
    message.force = true;
    struct range_service *at_leader = &serving_node(&scene, leader)->range_service;
    struct range_service *at_victim = &serving_node(&scene, victim)->range_service;
    struct replica *replica = ranges_find_replica(at_victim->ranges, message.range);
    assert_status(STATUS_OK, range_service_transfer(at_leader, &message, NULL));
    assert_true(sim_run_until(scene.sim, is_handing_over, replica, 10 * NS_PER_S));

    bool is_confirmed = false;
    while (!is_confirmed && is_handing_over(replica)) {
        is_confirmed = range_service_transfer(at_victim, &message, NULL) == STATUS_OK;
        sim_run(scene.sim, NS_PER_MS / 100);
    }
    assert_true(is_confirmed || transfer(&scene, message.range, victim, true));
    sim_run(scene.sim, 2 * NS_PER_S);
    assert_int_equal(ANSWER_WRONG, read_total(&scene, leader, TOTAL));
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, a_node_still_leads_after_it_has_confirmed_a_forced_transfer) {
    for_each_seed(3, force_late);
}

static const struct local_range *last_range(const struct scene *scene, uint64_t node) {
    return ranges_find_key(serving_node(scene, node)->ranges, SLICE_LITERAL("\xff"));
}

static void note_success(void *flag, enum status status, const struct error *error) {
    (void)error;
    *(bool *)flag = status == STATUS_OK;
}

TEST("1", 0, the_quarantine_prevents_a_merge_and_follows_the_keys_through_splits_and_moves) {
    struct scene scene;
    bool merged = false, moved = false;
    prepare(&scene, 1);
    for (uint64_t node = 1; node <= NODES; node++)
        scene.cluster->options[node].placed_by_hand = true;
    form(&scene);
    sim_cluster_split(scene.cluster, 1, "/101/1/50");
    chaos_join(&scene.chaos);
    sim_run(scene.sim, 2 * NS_PER_S);
    damage(&scene, 3);

    assert_true(transfer(&scene, CAIRN_TABLES_RANGE, 3, false)); /* the left half is right */
    struct range_merge merge = {CAIRN_TABLES_RANGE, last_range(&scene, 3)->id, .force = true};
    struct request request = request_init(REQUEST_NO_DEADLINE);
    range_merge_start(serving_node(&scene, 3)->ranges, merge, &request, note_success, &merged);
    sim_run(scene.sim, 3 * NS_PER_S);
    assert_false(merged);
    assert_int_equal(merge.right, last_range(&scene, 1)->id);

    sim_cluster_split(scene.cluster, 1, "/101/1/60");
    sim_run(scene.sim, NS_PER_S);
    struct range_move move = {.group = last_range(&scene, 1)->id,
                              .add_node = scene.cluster->last_machine,
                              .remove_node = 2};
    assert_int_not_equal(merge.right, move.group);
    assert_true(transfer(&scene, move.group, 1, false));
    range_move_start(serving_node(&scene, 1)->ranges, move, &request, note_success, &moved);
    assert_true(sim_run_until(scene.sim, is_set, &moved, 30 * NS_PER_S));
    assert_false(transfer(&scene, move.group, 3, false));
    expect_right_totals(&scene);
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, a_replica_that_differs_sends_no_snapshot) {
    struct scene scene;
    struct checker checker;
    prepare(&scene, 1);
    for (uint64_t node = 1; node <= NODES; node++)
        scene.cluster->options[node].flush_log_bytes = scene.cluster->options[node].keep_log_bytes =
            4096;
    form(&scene);
    damage(&scene, 3);
    sim_stop(scene.sim, 2);
    for (int round = 0; round < 10; round++) {
        run_sql(&scene, "INSERT INTO t SELECT max(id) + generate_series(1, 300), 0 FROM t");
        sim_run(scene.sim, NS_PER_S);
    }
    sim_crash(scene.sim, 1, LOSE_SOME);
    sim_crash(scene.sim, 3, LOSE_SOME);
    sim_cluster_restart(scene.cluster, 3);
    sim_cluster_restart(scene.cluster, 2);
    sim_run(scene.sim, 5 * NS_PER_S);
    assert_int_equal(3, sim_cluster_leader(scene.cluster));
    assert_int_equal(ANSWER_NONE, read_total(&scene, 3, TOTAL));

    sim_cluster_restart(scene.cluster, 1);
    sim_run(scene.sim, 5 * NS_PER_S);
    assert_true(transfer(&scene, CAIRN_TABLES_RANGE, 2, false));
    expect_right_totals(&scene);
    check_now(&checker, scene.cluster);
    assert_non_null(strstr(checker.findings, "keys (minority)\n"));
    sim_cluster_stop(scene.cluster);
}

/* A serializable etcd read needs no more than a readable replica. */
TEST("1", 0, the_quarantine_holds_before_a_crashed_node_has_replayed_its_log) {
    struct scene scene;
    prepare(&scene, 1);
    form(&scene);
    tamper(scene.cluster, 3, ROW, ALTER_VERSION);
    assert_status(STATUS_OK, engine_flush(serving_node(&scene, 3)->engine, NULL));
    assert_status(STATUS_OK, set_interval(&scene, "2s"));
    await_warning(&scene, "node 3 differs", true);
    sim_run(scene.sim, 100 * NS_PER_MS);
    for (uint64_t node = 1; node <= NODES; node++)
        sim_crash(scene.sim, node, LOSE_SOME);
    sim_cluster_restart(scene.cluster, 3);
    sim_run(scene.sim, NS_PER_S);
    assert_true(replica_is_readable(
        ranges_find_replica(serving_node(&scene, 3)->ranges, CAIRN_SYSTEM_RANGE)));
    assert_false(replica_is_readable(cairn_node_replica(serving_node(&scene, 3))));
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, a_difference_without_a_majority_is_shown_and_the_range_serves) {
    struct scene scene;
    prepare(&scene, 1);
    form(&scene);
    assert_true(transfer(&scene, CAIRN_TABLES_RANGE, 1, false));
    tamper(scene.cluster, 2, ROW, ALTER_VERSION);
    tamper(scene.cluster, 3, ROW, REMOVE_VERSION);
    assert_status(STATUS_OK, set_interval(&scene, "2s"));
    await_warning(&scene, "range 16 differ, and there is no majority", true);
    assert_int_equal(ANSWER_RIGHT, read_total(&scene, 2, TOTAL));
    sim_cluster_stop(scene.cluster);
}

/* ---- the schedule --------------------------------------------------------------------------- */

TEST("1", 0, the_check_runs_by_default_and_compares_one_of_two_ranges_in_half_a_day) {
    struct scene scene;
    prepare(&scene, 1);
    form(&scene);
    tamper(scene.cluster, 3, ROW, ALTER_VERSION);
    sim_run(scene.sim, 610 * NS_PER_S);
    assert_int_equal(1, sum_of(&scene, "cairn_check_ranges_total"));
    for (int64_t hours = 11; hours <= 12; hours++) {
        assert_null(find_warning(&scene, "differs"));
        for (uint64_t node = 1; node <= NODES; node++)
            sim_set_wall_offset(scene.sim, node, hours * 3600 * (int64_t)NS_PER_S);
        sim_run(scene.sim, 5 * NS_PER_S);
    }
    assert_non_null(find_warning(&scene, "node 3 differs"));
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, a_cluster_that_restarts_after_each_range_reaches_the_last_one) {
    struct scene scene;
    prepare(&scene, 1);
    form(&scene);
    assert_status(STATUS_OK, set_interval(&scene, "10s"));
    for (int start = 0; start < 2; start++) {
        for (uint64_t node = 1; node <= NODES; node++)
            sim_stop(scene.sim, node);
        for (uint64_t node = 1; node <= NODES; node++)
            sim_cluster_restart(scene.cluster, node);
        sim_run(scene.sim, 3 * NS_PER_S);
        assert_true(transfer(&scene, CAIRN_SYSTEM_RANGE, 1, false));
        if (start == 1) tamper(scene.cluster, 3, ROW, ALTER_VERSION);
        sim_run(scene.sim, 9 * NS_PER_S);
        assert_int_equal(1, sum_of(&scene, "cairn_check_ranges_total"));
    }
    assert_non_null(find_warning(&scene, "node 3 differs"));
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, an_idle_range_sleeps_through_its_comparisons) {
    struct scene scene;
    prepare(&scene, 1);
    form(&scene);
    assert_status(STATUS_OK, set_interval(&scene, "1s"));
    sim_run(scene.sim, 10 * NS_PER_S);
    uint64_t compared = sum_of(&scene, "cairn_check_ranges_total");
    for (int step = 0; step < 500; step++) {
        sim_run(scene.sim, 10 * NS_PER_MS);
        for (uint64_t node = 1; node <= NODES; node++)
            assert_true(raft_status(sim_cluster_raft(scene.cluster, node)).asleep);
    }
    assert_in_range(sum_of(&scene, "cairn_check_ranges_total") - compared, 9, 11);
    sim_cluster_stop(scene.cluster);
}

struct throughput {
    uint64_t commits, slowest_ns;
};

/* Eight clients commit in two ranges each, so that some transaction is always undecided. */
static struct throughput write_for_a_while(struct scene *scene) {
    enum { CLIENTS = 8 };
    struct sim_client clients[CLIENTS];
    struct throughput result = {0};
    uint64_t began_ns[CLIENTS] = {0}, end_ns = sim_now_ns(scene->sim) + 5 * NS_PER_S;
    for (size_t i = 0; i < CLIENTS; i++)
        sim_client_init(&clients[i], scene->cluster);
    for (uint64_t now_ns; (now_ns = sim_now_ns(scene->sim)) < end_ns;
         sim_run(scene->sim, NS_PER_MS)) {
        for (size_t i = 0; i < CLIENTS; i++) {
            if (began_ns[i] != 0) {
                if (sim_client_look(&clients[i]) == SIM_RUNNING) continue;
                assert_int_equal(SIM_OK, sim_client_look(&clients[i]));
                if (now_ns - began_ns[i] > result.slowest_ns)
                    result.slowest_ns = now_ns - began_ns[i];
                result.commits++;
            }
            char sql[64];
            snprintf(sql, sizeof(sql), "UPDATE t SET w = w + 1 WHERE id IN (%zu, %zu)", 1 + i,
                     60 + i);
            sim_client_start(&clients[i], 1, sql, 10 * NS_PER_S);
            began_ns[i] = now_ns;
        }
    }
    sim_run(scene->sim, NS_PER_S);
    for (size_t i = 0; i < CLIENTS; i++)
        sim_client_deinit(&clients[i]);
    printf("%" PRIu64 " commits, the slowest in %" PRIu64 " ms\n", result.commits,
           result.slowest_ns / NS_PER_MS);
    return result;
}

TEST("1", 0, a_range_that_is_always_busy_is_compared_and_its_writers_do_not_wait) {
    struct scene scene;
    prepare(&scene, 1);
    form(&scene);
    sim_cluster_split(scene.cluster, 1, "/101/1/50");
    for (uint64_t node = 1; node <= NODES; node++)
        sim_set_disk_delay(scene.sim, node, 20 * NS_PER_MS);
    sim_run(scene.sim, NS_PER_S);
    struct throughput alone = write_for_a_while(&scene);
    assert_status(STATUS_OK, set_interval(&scene, "1s"));
    sim_run(scene.sim, 3 * NS_PER_S);
    uint64_t compared = sum_of(&scene, "cairn_check_ranges_total");
    struct throughput checked = write_for_a_while(&scene);
    assert_true(sum_of(&scene, "cairn_check_ranges_total") - compared >= 15);
    assert_null(find_warning(&scene, "differ"));
    assert_true(checked.commits > alone.commits * 9 / 10);
    assert_true(checked.slowest_ns < alone.slowest_ns * 3 / 2);
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, ranges_that_two_passes_have_skipped_are_reported) {
    struct scene scene;
    prepare(&scene, 1);
    form(&scene);
    assert_status(STATUS_OK, set_interval(&scene, "2s"));
    sim_stop(scene.sim, 3);
    await_warning(&scene, "have skipped range 1 (system) and 1 more", true);
    sim_cluster_restart(scene.cluster, 3);
    await_warning(&scene, "have skipped", false);
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, the_setting_needs_feature_level_9) {
    struct scene scene;
    prepare(&scene, 1);
    for (uint64_t node = 1; node <= NODES; node++)
        scene.cluster->options[node].max_feature_level = FEATURE_LEVEL_8;
    form(&scene);
    assert_status(STATUS_INVALID, set_interval(&scene, "2s"));
    sim_cluster_stop(scene.cluster);
}

/* ---- no damage, no alarm -------------------------------------------------------------------- */

static void inflict_fault(struct scene *scene, int step) {
    struct prng *dice = sim_prng(scene->sim);
    uint64_t node = 1 + prng_below(dice, NODES);
    if (step % 5 == 0) chaos_fault(&scene->chaos);
    if (step % 20 == 2 && sim_is_up(scene->sim, node))
        gray_inject(&scene->chaos, node, (enum gray_fault)prng_below(dice, GRAY_FAULT_COUNT));
    if (step % 20 == 12) gray_heal(&scene->chaos);
    if (step % 20 == 14) sim_pause(scene->sim, node, prng_below(dice, 3 * NS_PER_S));
    if (step == 151) chaos_lose_disk(&scene->chaos);
}

/* Short spells of faults alternate with longer ones in which ranges only change under load. */
static void check_among_faults(uint64_t seed) {
    struct scene scene = {.cluster = &scene.chaos.cluster};
    uint64_t compared = 0, seen[SIM_CLUSTER_MACHINES_MAX + 1] = {0};
    chaos_prepare(&scene.chaos, seed);
    scene.sim = scene.cluster->sim;
    campaign_cut_tables(scene.cluster);
    for (uint64_t node = 1; node <= NODES; node++) {
        scene.cluster->options[node].range_size_bytes = 2048;
        scene.cluster->options[node].retention_ns = 3 * NS_PER_S;
    }
    sim_cluster_form(scene.cluster);
    chaos_join(&scene.chaos);
    struct campaign *campaign = campaign_new(scene.cluster, 6);
    assert_status(STATUS_OK, set_interval(&scene, "1s"));
    for (int step = 0; step < 200; step++) {
        campaign_run(campaign, 100 * NS_PER_MS, true);
        if (step % 3 == 0) chaos_transfer(&scene.chaos);
        if (step % 3 == 1) chaos_merge(&scene.chaos);
        if (step % 6 == 2) chaos_move(&scene.chaos);
        if (step % 70 >= 50 || step >= 140) inflict_fault(&scene, step);
        if (step % 70 == 0) {
            gray_heal(&scene.chaos);
            chaos_restart_all(&scene.chaos);
        }
        const char *alarm = find_warning(&scene, "differ");
        if (alarm) fail_msg("false alarm: %s", alarm);
        for (uint64_t node = 1; node <= scene.cluster->last_machine; node++) {
            uint64_t count = counter_of(&scene, node, "cairn_check_ranges_total");
            compared += count > seen[node] ? count - seen[node] : 0;
            seen[node] = count;
        }
    }
    chaos_check_alive(&scene.chaos);
    printf("%" PRIu64 " ranges compared; %d merges, %d moves, %d crashes\n", compared,
           scene.chaos.merges, scene.chaos.moves, scene.chaos.crashes);
    assert_true(compared > 0 && campaign_acknowledged(campaign) > 0);
    campaign_free(campaign);
    sim_cluster_stop(scene.cluster);
}

TEST("1", 0, no_fault_causes_a_false_alarm) {
    TEST_LIMIT(600000);
    for_each_seed(2, check_among_faults);
}
