/* test_sim_analyzer.c - statistics follow a table's changes on all nodes, and disturb nobody. */
#include <stdlib.h>

#include "harness.h"
#include "ranges.h"
#include "sim_client.h"

enum { NODES = 3 };
#define WAIT_NS (600 * NS_PER_MS)

struct world {
    struct sim_cluster cluster;
    struct sim_client clients[NODES + 1]; /* by node */
};

static const char *ask(struct world *world, uint64_t node, const char *sql) {
    struct sim_client *client = &world->clients[node];
    if (sim_client_run(client, node, sql, 10 * NS_PER_S) != SIM_OK)
        fail_msg("%s: %s", sql, client->sqlstate);
    buf_append_byte(&client->rows, 0);
    return (const char *)client->rows.data;
}

static long estimate(struct world *world, uint64_t node, const char *explain) {
    return strtol(strstr(ask(world, node, explain), "rows=") + strlen("rows="), NULL, 10);
}

static void assert_rows_become(struct world *world, long rows) {
    sim_run(world->cluster.sim, 4 * WAIT_NS);
    for (uint64_t node = 1; node <= NODES; node++)
        assert_int_equal(rows, estimate(world, node, "EXPLAIN SELECT * FROM t"));
}

/* All nodes have cached the table without statistics, and it has just got 2,000 rows. */
static void world_start(struct world *world) {
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++) {
        world->cluster.options[node].analyze_after_ns = WAIT_NS;
        sim_client_init(&world->clients[node], &world->cluster);
    }
    sim_cluster_form(&world->cluster);
    sim_client_surely(&world->clients[1], "CREATE TABLE t (id int PRIMARY KEY, u int, v int)");
    assert_rows_become(world, 1000);
    ask(world, 1, "INSERT INTO t SELECT g, g, g % 2 FROM generate_series(1, 2000) g");
}

static void world_stop(struct world *world) {
    for (uint64_t node = 1; node <= NODES; node++)
        sim_client_deinit(&world->clients[node]);
    sim_cluster_stop(&world->cluster);
}

TEST("1", 0, statistics_follow_when_committed_changes_add_up_to_a_tenth) {
    struct world world;
    world_start(&world);
    assert_rows_become(&world, 2000);
    ask(&world, 2, "DELETE FROM t WHERE id <= 200");
    ask(&world, 2, "BEGIN; DELETE FROM t; ROLLBACK");
    assert_rows_become(&world, 2000);
    ask(&world, 2, "DELETE FROM t WHERE id <= 250");
    assert_rows_become(&world, 1750);
    ask(&world, 3, "DELETE FROM t WHERE id <= 251");
    ask(&world, 3, "ANALYZE t");
    assert_rows_become(&world, 1749);
    world_stop(&world);
}

/* Without the pause, the second analysis would end within twice the wait. */
TEST("1", 0, a_large_table_is_left_alone_for_a_while_after_its_analysis) {
    struct world world;
    world_start(&world);
    ask(&world, 1, "INSERT INTO t SELECT g, g, 0 FROM generate_series(2001, 40000) g");
    while (estimate(&world, 1, "EXPLAIN SELECT * FROM t") != 40000)
        sim_run(world.cluster.sim, 20 * NS_PER_MS);
    ask(&world, 1, "INSERT INTO t SELECT g, g, 0 FROM generate_series(40001, 50000) g");
    sim_run(world.cluster.sim, 2 * WAIT_NS);
    assert_int_equal(40000, estimate(&world, 1, "EXPLAIN SELECT * FROM t"));
    sim_run(world.cluster.sim, 30 * NS_PER_S);
    assert_rows_become(&world, 50000);
    world_stop(&world);
}

TEST("1", 0, changes_that_an_analyze_by_hand_has_seen_do_not_count_again) {
    struct world world;
    world_start(&world);
    ask(&world, 1, "ANALYZE t");
    ask(&world, 1, "DELETE FROM t WHERE id <= 10");
    assert_rows_become(&world, 2000);
    world_stop(&world);
}

TEST("1", 0, an_analyze_that_is_rolled_back_leaves_the_work_to_the_analyzer) {
    struct world world;
    world_start(&world);
    ask(&world, 1, "BEGIN; ANALYZE t; ROLLBACK");
    assert_rows_become(&world, 2000);
    world_stop(&world);
}

static void outlive_new_statistics(const char *beginning, const char *ending) {
    struct world world;
    world_start(&world);
    ask(&world, 2, beginning);
    sim_run(world.cluster.sim, 4 * WAIT_NS);
    assert_int_equal(2000, estimate(&world, 1, "EXPLAIN SELECT * FROM t"));
    ask(&world, 2, ending);
    assert_int_equal(1000, estimate(&world, 1, "EXPLAIN SELECT * FROM t WHERE v = 1"));
    world_stop(&world);
}

TEST("1", 0, open_transactions_outlive_new_statistics) {
    outlive_new_statistics("BEGIN; UPDATE t SET u = 0 WHERE id = 1",
                           "UPDATE t SET u = 0 WHERE id = 2; COMMIT");
    outlive_new_statistics("BEGIN; ALTER TABLE t DROP COLUMN u", "COMMIT");
}

TEST("1", 0, the_catalog_sleeps_while_no_table_changes) {
    struct world world;
    world_start(&world);
    sim_run(world.cluster.sim, 30 * NS_PER_S);
    struct ranges *ranges = cairn_node_ranges(sim_node(world.cluster.sim, 1));
    for (int i = 0; i < 20; i++) {
        assert_true(replica_raft_status(ranges_find(ranges, CAIRN_SYSTEM_RANGE)->replica).asleep);
        sim_run(world.cluster.sim, WAIT_NS);
    }
    world_stop(&world);
}

TEST("1", 0, a_node_may_crash_at_any_point_of_an_analysis) {
    for (uint64_t after_ms = 0; after_ms < 200; after_ms += 25) {
        struct world world;
        world_start(&world);
        sim_run(world.cluster.sim, WAIT_NS + after_ms * NS_PER_MS);
        sim_crash(world.cluster.sim, 1, LOSE_SOME);
        sim_cluster_restart(&world.cluster, 1);
        sim_run(world.cluster.sim, 4 * WAIT_NS);
        sim_client_surely(&world.clients[1], "DELETE FROM t WHERE id <= 500");
        assert_rows_become(&world, 1500);
        world_stop(&world);
    }
}
