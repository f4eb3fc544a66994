/* test_sim_overload.c - saturated loops and slow engines slow a cluster down, and never stop it.
 * Background work survives restarts. */
#include <stdio.h>
#include <stdlib.h>

#include "cairn_node_internal.h"
#include "chaos.h"
#include "engine_impl.h"
#include "harness.h"
#include "replica_internal.h"
#include "sim_overload.h"
#include "threshold.h"

static struct sim_cluster cluster;
static struct sim_client client;

static struct cairn_node *node_at(uint64_t node) { return sim_node(cluster.sim, node); }

static uint64_t total(const char *counter) {
    uint64_t sum = 0;
    for (uint64_t node = 1; node <= cluster.node_count; node++)
        if (node_at(node)) sum += metrics_counter(node_at(node)->metrics, counter, "")->value;
    return sum;
}

static long ask(uint64_t node, const char *sql, uint64_t limit_ns) {
    if (sim_client_run(&client, node, sql, limit_ns) != SIM_OK)
        fail_msg("node %d, SQLSTATE \"%s\": %s", (int)node, client.sqlstate, sql);
    buf_append_byte(&client.rows, 0);
    return strtol((const char *)client.rows.data, NULL, 10);
}

static void run_s(uint64_t seconds) { sim_run(cluster.sim, seconds * NS_PER_S); }

static void prepare(uint64_t nodes) {
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, nodes);
    sim_client_init(&client, &cluster);
}

/* Returns the node that leads every group. */
static uint64_t form(void) {
    sim_cluster_form(&cluster);
    sim_client_surely(&client, "CREATE TABLE t (id int PRIMARY KEY, v text); "
                               "INSERT INTO t VALUES (0, '')");
    run_s(10);
    return sim_cluster_leader(&cluster);
}

static void stop(void) {
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

/* ---- the loop -------------------------------------------------------------------------------- */

TEST("1", 0, five_hundred_reports_on_every_node_cause_no_election) {
    prepare(NODES);
    form();
    uint64_t changes = total("cairn_raft_leader_changes_total");
    for (uint64_t node = 1; node <= NODES; node++)
        overload_saturate_loop(&cluster, node, 500);
    for (uint64_t i = 0; i < 30; i++) {
        run_s(1);
        ask(1 + i % NODES, "UPDATE t SET v = 'x'", NS_PER_S);
        ask(1 + i % NODES, "SELECT id FROM t", 100 * NS_PER_MS);
    }
    assert_int_equal(changes, total("cairn_raft_leader_changes_total"));
    for (uint64_t node = 1; node <= NODES; node++)
        assert_in_range(overload_least_slices(node), 40, 100);
    stop();
}

/* ---- the engine ------------------------------------------------------------------------------ */

#define MINUTE_NS (60 * NS_PER_S)

static enum storage_state storage_of(uint64_t node) {
    return replica_set_storage_state(node_at(node)->replicas);
}

static void hand_over_from_slow_leader(bool has_third_node) {
    prepare(NODES);
    uint64_t slow = form(), other = slow % NODES + 1;
    if (!has_third_node) sim_crash(cluster.sim, other % NODES + 1, LOSE_NONE);
    overload_slow_engine(&cluster, slow, MINUTE_NS);
    ask(other, "UPDATE t SET v = 'x'", 10 * NS_PER_S);
    ask(slow, "UPDATE t SET v = 'y'", NS_PER_S);
    assert_int_equal(STORAGE_LAGGING, storage_of(slow));
    run_s(20);
    assert_true(sim_cluster_leader(&cluster) != slow);
    overload_end(&cluster, slow);
    run_s(12);
    assert_int_equal(STORAGE_OK, storage_of(slow));
    stop();
}

TEST("1", 0, a_leader_that_lags_gives_way_even_if_another_node_is_down) {
    hand_over_from_slow_leader(true);
    hand_over_from_slow_leader(false);
}

TEST("1", 0, short_write_stalls_move_no_leader) {
    prepare(NODES);
    uint64_t leader = form(), changes = total("cairn_raft_leader_changes_total");
    overload_slow_engine(&cluster, leader, 4 * NS_PER_S);
    for (int i = 0; i < 10; i++) {
        ask(leader, "UPDATE t SET v = 'x'", 10 * NS_PER_S);
        sim_run(cluster.sim, 200 * NS_PER_MS);
    }
    assert_int_equal(changes, total("cairn_raft_leader_changes_total"));
    stop();
}

TEST("1", 0, timestamps_and_reads_of_other_ranges_go_on_while_all_engines_lag) {
    prepare(NODES);
    uint64_t leader = form();
    sim_client_surely(&client, "CREATE TABLE w (id int PRIMARY KEY)");
    char key[32];
    snprintf(key, sizeof(key), "/%ld",
             ask(leader, "SELECT relfilenode FROM pg_class WHERE relname = 'w'", NS_PER_S));
    sim_cluster_split(&cluster, leader, key);
    run_s(5);
    struct sim_client writer;
    sim_client_init(&writer, &cluster);
    for (uint64_t node = 1; node <= NODES; node++)
        overload_slow_engine(&cluster, node, 20 * NS_PER_S);
    sim_client_start(&writer, leader, "INSERT INTO w VALUES (1)", MINUTE_NS);
    for (int i = 0; i < 15; i++) {
        run_s(1);
        assert_int_equal(1, ask(leader, "SELECT count(*) FROM t", NS_PER_S));
    }
    assert_int_equal(SIM_RUNNING, sim_client_look(&writer));
    run_s(6);
    assert_int_equal(SIM_OK, sim_client_look(&writer));
    sim_client_deinit(&writer);
    stop();
}

static void write_megabytes(uint64_t node, int count) {
    for (int i = 0; i < count; i++)
        ask(node, "UPDATE t SET v = repeat('x', 1000000)", 10 * NS_PER_S);
}

static void lag_behind_megabytes(struct thresholds *thresholds) {
    prepare(NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].thresholds = thresholds;
    uint64_t leader = form(), slow = leader % NODES + 1;
    struct replica_set *set = node_at(slow)->replicas;
    set->options.keep_log_bytes = 16 << 20;
    overload_slow_engine(&cluster, slow, 10 * MINUTE_NS);
    write_megabytes(leader, 72);
    assert_in_range(set->cached_bytes, 0, 64 << 20);
    run_s(7);
    uint64_t last_index = raft_status(sim_cluster_raft(&cluster, slow)).last_index;
    write_megabytes(leader, 3);
    run_s(2);
    assert_int_equal(last_index, raft_status(sim_cluster_raft(&cluster, slow)).last_index);
    overload_end(&cluster, slow);
    run_s(15);
    assert_int_equal(STORAGE_OK, storage_of(slow));
    assert_int_equal(raft_status(sim_cluster_raft(&cluster, leader)).applied,
                     raft_status(sim_cluster_raft(&cluster, slow)).applied);
    stop();
}

TEST("1", 0, a_follower_that_lags_has_bounded_memory_and_a_bounded_log) {
    lag_behind_megabytes(&(struct thresholds){.values[THRESHOLD_COMPRESSED_BYTES] = UINT64_MAX});
}

TEST("1", 0, the_backlog_of_a_follower_is_bounded_by_its_size_without_compression) {
    lag_behind_megabytes(NULL);
}

/* ---- garbage collection ---------------------------------------------------------------------- */

static const char collected[] = "cairn_mvcc_collected_keys_total";

static void restart(void) {
    sim_crash(cluster.sim, 1, LOSE_NONE);
    sim_cluster_restart(&cluster, 1);
}

static bool is_collected(const char *read_of_the_past) {
    return sim_client_run(&client, 1, read_of_the_past, 10 * NS_PER_S) == SIM_FAILED &&
           strcmp(client.sqlstate, "72000") == 0;
}

/* Each restart also sets the wall clock a day ahead. */
TEST("1", 0, the_retention_is_counted_across_restarts_and_not_by_the_wall_clock) {
    prepare(1);
    cluster.options[1].retention_ns = MINUTE_NS;
    form();
    char sql[100];
    ask(1, "SELECT cluster_logical_timestamp()", NS_PER_S);
    snprintf(sql, sizeof(sql), "SELECT * FROM t AS OF SYSTEM TIME %s", (char *)client.rows.data);
    ask(1, "DELETE FROM t", NS_PER_S);
    for (int64_t round = 1; round <= 4; round++) {
        run_s(19);
        assert_int_equal(round == 4, is_collected(sql));
        sim_set_wall_offset(cluster.sim, 1, round * 24 * 60 * (int64_t)MINUTE_NS);
        restart();
        sim_client_surely(&client, "INSERT INTO t SELECT count(*) + 1 FROM t");
    }
    stop();
}

TEST("1", 0, a_large_range_is_scanned_for_much_garbage_soon_and_for_little_later) {
    prepare(1);
    cluster.options[1].retention_ns = 3 * NS_PER_S;
    form();
    ask(1, "INSERT INTO t SELECT g FROM generate_series(1, 10000) g", MINUTE_NS);
    run_s(5);
    uint64_t before = total(collected);
    ask(1, "UPDATE t SET v = '' WHERE id = 1", NS_PER_S);
    run_s(30 * 3 - 5);
    assert_int_equal(before, total(collected));
    run_s(10);
    assert_int_equal(before + 1, total(collected));
    ask(1, "DELETE FROM t WHERE id <= 1500", MINUTE_NS);
    run_s(4);
    assert_int_equal(before + 1 + 1501, total(collected));
    stop();
}

static enum status refuse_for_space(struct engine *engine) {
    (void)engine;
    return STATUS_NO_SPACE;
}

TEST("1", 0, a_disk_that_runs_short_is_collected_within_two_minutes_whatever_the_retention) {
    prepare(1);
    cluster.options[1].retention_ns = MINUTE_NS * 60 * 24;
    form();
    ask(1, "DELETE FROM t", NS_PER_S);
    static struct engine_ops short_of_space;
    short_of_space = *node_at(1)->engine->ops;
    short_of_space.writable = refuse_for_space;
    node_at(1)->engine->ops = &short_of_space;
    run_s(59);
    assert_int_equal(0, total(collected));
    run_s(60);
    assert_true(total(collected) > 0);
    stop();
}

/* ---- ANALYZE --------------------------------------------------------------------------------- */

static long analyzed_rows(const char *table) {
    char sql[100];
    snprintf(sql, sizeof(sql), "SELECT reltuples::int FROM pg_class WHERE relname = '%s'", table);
    return ask(1, sql, 10 * NS_PER_S);
}

TEST("1", 0, a_restart_forgets_no_table_that_is_to_be_analyzed) {
    prepare(1);
    cluster.options[1].analyze_after_ns = 6 * NS_PER_S;
    form();
    ask(1, "INSERT INTO t SELECT g FROM generate_series(1, 99) g", NS_PER_S);
    restart();
    run_s(10);
    assert_int_equal(100, analyzed_rows("t"));
    stop();
}

static long estimate_of(const char *explain) {
    ask(1, explain, NS_PER_S);
    return strtol(strstr((const char *)client.rows.data, "rows=") + strlen("rows="), NULL, 10);
}

TEST("1", 0, the_ranges_count_exactly_and_sample_evenly) {
    prepare(1);
    form();
    ask(1, "CREATE TABLE s (id int PRIMARY KEY, v int) WITH (hash_shards = 3)", NS_PER_S);
    ask(1, "INSERT INTO s SELECT g, g FROM generate_series(1, 15000) g", MINUTE_NS);
    ask(1, "INSERT INTO t SELECT g, g / 40001 FROM generate_series(1, 50000) g", MINUTE_NS);
    ask(1, "DELETE FROM t WHERE id = 0; DELETE FROM s WHERE id = 1", NS_PER_S);
    ask(1, "ANALYZE", MINUTE_NS);
    assert_int_equal(14999, analyzed_rows("s"));
    assert_int_equal(50000, analyzed_rows("t"));
    assert_in_range(estimate_of("EXPLAIN SELECT * FROM t WHERE v = '1'"), 8500, 11500);
    assert_in_range(estimate_of("EXPLAIN SELECT * FROM t WHERE id < 10000"), 8500, 11500);
    stop();
}
