/* test_sim_row_locks.c - what applications rely on when they lock rows, checked from outside.
 *
 *  1. Committed transactions never hold conflicting locks at the same time.
 *  2. "Lock the row, count its bookings, insert one" never sells a seat twice.
 *  3. SKIP LOCKED is serializable, as a read of all rows but those that it skipped.
 *  4. It skips only rows whose holder has not been told of its end.
 *  5. Planned transfers fail no short transaction, and balancing fails no long one either.
 *
 * CAIRN_SEED=n replays one history, and CAIRN_SEEDS=n runs n. A test prints its totals before it
 * judges them. */
#include <stdio.h>

#include "cairn_node_internal.h"
#include "chaos.h"
#include "harness.h"
#include "lock_traffic.h"
#include "range_hand_over.h"
#include "threshold.h"

enum { SMALL_LOCK_LIMIT = 10, ITEM_TABLE_ID = 101 };

static struct chaos chaos;
static struct lock_traffic *traffic;
static struct thresholds thresholds;
static struct {
    size_t commits, skipped_rows, changes;
    size_t overlaps, overbookings, cycles, false_skips, failures;
} totals;

static uint64_t pick(uint64_t count) { return prng_below(sim_prng(chaos.cluster.sim), count); }

static void prepare(uint64_t seed, uint64_t lock_limit, bool leaders_apart) {
    struct sim_options options = {.seed = seed, .latency_max_ns = seed % 3 * 2 * NS_PER_MS};
    chaos = (struct chaos){0};
    sim_cluster_prepare(&chaos.cluster, &options, NODES);
    thresholds.values[THRESHOLD_ROW_LOCKS] = lock_limit;
    for (uint64_t node = 1; node <= NODES; node++) {
        chaos.cluster.options[node].thresholds = &thresholds;
        chaos.cluster.options[node].leaders_apart = leaders_apart;
    }
}

static void split_table(uint64_t table_id) {
    char key[32];
    (void)snprintf(key, sizeof(key), "/%d/1/%d", (int)table_id, (int)pick(LOCK_TRAFFIC_ROWS));
    sim_cluster_split(&chaos.cluster, 1 + pick(NODES), key);
}

/* The items lie in two ranges, and the other tables in a third. */
static void start(struct lock_traffic_options options) {
    sim_cluster_form(&chaos.cluster);
    traffic = lock_traffic_new(&chaos.cluster, options);
    split_table(ITEM_TABLE_ID);
    sim_run(chaos.cluster.sim, 200 * NS_PER_MS);
    sim_cluster_split(&chaos.cluster, 1, "/102");
}

/* Check 4 needs a healthy cluster: a leader that cannot be reached keeps locks until they
 * expire. */
static void finish(bool checks_skips, bool checks_failures) {
    lock_traffic_finish(traffic);
    const struct lock_history *history = lock_traffic_history(traffic);
    struct lock_traffic_counts counts = lock_traffic_counts(traffic);
    totals.commits += counts.commits;
    totals.skipped_rows += counts.skipped_rows;
    totals.changes += (size_t)(chaos.crashes + chaos.transfers + chaos.moves + chaos.merges);
    totals.overlaps += lock_history_count_overlaps(history);
    totals.overbookings += lock_traffic_count_overbookings(traffic);
    totals.cycles += lock_history_count_cycles(history);
    if (checks_skips) totals.false_skips += lock_history_count_false_skips(history);
    if (checks_failures && counts.failures > 0)
        printf("%zu transactions failed\n", counts.failures);
    if (checks_failures) totals.failures += counts.failures;
    chaos_check_alive(&chaos);
    lock_traffic_free(traffic);
    sim_cluster_stop(&chaos.cluster);
}

static void run_campaign(uint64_t seeds, void (*history)(uint64_t seed)) {
    TEST_LIMIT(120000);
    for_each_seed(seeds, history);
    printf("%zu commits, %zu skipped rows, %zu crashes, transfers, moves and merges\n"
           "%zu overlaps, %zu overbookings, %zu cycles, %zu false skips, %zu needless failures\n",
           totals.commits, totals.skipped_rows, totals.changes, totals.overlaps,
           totals.overbookings, totals.cycles, totals.false_skips, totals.failures);
    assert_int_equal(0, totals.overlaps + totals.overbookings + totals.cycles + totals.false_skips +
                            totals.failures);
    assert_true(totals.commits > 0 && totals.skipped_rows > 0);
}

/* ---- a healthy cluster ----------------------------------------------------------------------- */

/* On the slow links, a release takes longer than a client's next statement on another node. */
static void healthy_history(uint64_t seed) {
    prepare(seed, 0, true);
    for (uint64_t node = 2; node <= NODES; node++)
        sim_set_delay(chaos.cluster.sim, 1, node, 20 * NS_PER_MS);
    start((struct lock_traffic_options){0});
    lock_traffic_run(traffic, 10 * NS_PER_S);
    finish(true, false);
}

TEST("1", 0, locks_hold_on_a_healthy_cluster) { run_campaign(2, healthy_history); }

static void full_table_history(uint64_t seed) {
    prepare(seed, SMALL_LOCK_LIMIT, true);
    start((struct lock_traffic_options){0});
    lock_traffic_run(traffic, 10 * NS_PER_S);
    finish(false, false); /* a span lock covers rows that nobody has asked for */
}

TEST("1", 0, locks_hold_when_the_lock_table_is_full) {
    run_campaign(1, full_table_history);
    assert_true(thresholds.reached[THRESHOLD_ROW_LOCKS] > 0);
}

/* ---- faults ---------------------------------------------------------------------------------- */

/* A pause outlasts the timeout of locks. A short cut delays the PREPAREs on one link. */
static void inject_fault(void) {
    struct sim *sim = chaos.cluster.sim;
    uint64_t node = 1 + pick(NODES), kind = pick(12);
    if (kind < 3) {
        chaos_fault(&chaos);
    } else if (kind == 3 && sim_is_up(sim, node)) {
        sim_pause(sim, node, (5 + pick(3)) * NS_PER_S);
    } else if (kind == 4) {
        sim_cut_one_way(sim, node, node % NODES + 1, true);
    } else if (kind == 5) {
        split_table(ITEM_TABLE_ID);
    } else if (kind == 6) {
        chaos_merge(&chaos);
    } else if (kind == 7) {
        sim_heal(sim);
        chaos_restart_all(&chaos);
    } else {
        for (int i = 0; i < 4; i++)
            chaos_transfer(&chaos);
    }
}

static void faulty_history(uint64_t seed) {
    prepare(seed, seed % 2 == 0 ? SMALL_LOCK_LIMIT : 0, seed % 4 != 3);
    start((struct lock_traffic_options){0});
    for (int i = 0; i < 60; i++) {
        lock_traffic_run(traffic, pick(1000) * NS_PER_MS);
        inject_fault();
    }
    sim_heal(chaos.cluster.sim);
    chaos_restart_all(&chaos);
    finish(false, false);
}

TEST("1", 0, locks_hold_under_faults) { run_campaign(3, faulty_history); }

TEST("1", 0, locks_hold_under_faults_if_commits_are_cut_and_holders_are_retired) {
    thresholds.values[THRESHOLD_COMMIT_PIECE_READS] = thresholds.values[THRESHOLD_RETIRED_LOCKS] =
        1;
    run_campaign(1, faulty_history);
    thresholds.values[THRESHOLD_COMMIT_PIECE_READS] = thresholds.values[THRESHOLD_RETIRED_LOCKS] =
        0;
    assert_true(thresholds.reached[THRESHOLD_COMMIT_PIECE_READS] > 0);
    assert_true(thresholds.reached[THRESHOLD_RETIRED_LOCKS] > 0);
}

/* ---- planned work ---------------------------------------------------------------------------- */

/* As `cairn range transfer --force`, for some of one node's groups. */
static void transfer_some(void) {
    uint64_t node = 1 + pick(NODES), target = (node + pick(2)) % NODES + 1;
    const struct ranges *ranges = sim_cluster_ranges(&chaos.cluster, node);
    for (size_t i = 0; i <= ranges_count(ranges); i++) {
        uint64_t group = i < ranges_count(ranges) ? ranges_at(ranges, i)->id : RANGE_ID_CLOCK;
        if (pick(3) > 0) chaos.transfers += range_hand_over(ranges, group, target) == STATUS_OK;
    }
}

static void set_flag(void *flag) { *(bool *)flag = true; }

static void restart(uint64_t node) {
    bool is_shut_down = false;
    cairn_node_shutdown(sim_node(chaos.cluster.sim, node), set_flag, &is_shut_down);
    while (!is_shut_down)
        lock_traffic_run(traffic, 5 * NS_PER_MS);
    sim_stop(chaos.cluster.sim, node);
    lock_traffic_run(traffic, 500 * NS_PER_MS);
    sim_cluster_restart(&chaos.cluster, node);
    lock_traffic_run(traffic, 2 * NS_PER_S);
}

static void planned_history(uint64_t seed) {
    enum { RESTARTED_NODE = 3 };
    prepare(seed, 0, seed % 2 == 0);
    start((struct lock_traffic_options){.is_orderly = true, .without_node = RESTARTED_NODE});
    for (int i = 0; i < 20; i++) {
        lock_traffic_run(traffic, (500 + pick(1000)) * NS_PER_MS);
        uint64_t kind = pick(10);
        if (kind == 0) restart(RESTARTED_NODE);
        if (kind == 1) split_table(ITEM_TABLE_ID);
        if (kind == 2) chaos_merge(&chaos);
        if (kind > 2) transfer_some();
    }
    finish(true, true);
}

TEST("1", 0, planned_transfers_and_restarts_fail_no_short_transaction) {
    run_campaign(2, planned_history);
    assert_true(totals.changes > 0);
}

/* Small ranges are split as they grow, and the placer moves replicas to the nodes that join. */
static void balancing_history(uint64_t seed) {
    prepare(seed, 0, seed % 2 == 0);
    for (uint64_t node = 1; node <= NODES; node++)
        chaos.cluster.options[node].range_size_bytes = 2048;
    start((struct lock_traffic_options){.is_orderly = true, .long_ns = 8 * NS_PER_S});
    lock_traffic_run(traffic, 10 * NS_PER_S);
    for (int i = 0; i < JOINERS_MAX; i++)
        chaos_join(&chaos);
    lock_traffic_run(traffic, 30 * NS_PER_S);
    chaos.moves = (int)ranges_count(sim_cluster_ranges(&chaos.cluster, chaos.cluster.last_machine));
    finish(true, true);
}

TEST("1", 0, balancing_and_splits_fail_no_transaction) {
    run_campaign(1, balancing_history);
    assert_true(totals.changes > 0);
}
