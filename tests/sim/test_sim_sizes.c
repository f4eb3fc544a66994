/* test_sim_sizes.c - what is known of the sizes of ranges, while tables grow and shrink. */
#include <inttypes.h>
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "range_splitter.h"
#include "sim_client.h"

#define RETENTION_NS (6 * NS_PER_S)
enum { ROW_BYTES = 100 }; /* at least */

struct quarry {
    struct sim_cluster cluster;
    struct sim_client client;
};

static void insert(struct quarry *quarry, unsigned first, unsigned last) {
    char sql[128];
    snprintf(sql, sizeof(sql),
             "INSERT INTO t SELECT i, repeat('x', %d) FROM generate_series(%u, %u) i "
             "ON CONFLICT DO NOTHING",
             ROW_BYTES, first, last);
    sim_client_surely(&quarry->client, sql);
}

/* With a table t of so many rows. */
static struct quarry *begin(uint64_t seed, uint64_t nodes, uint64_t range_bytes, unsigned rows) {
    struct quarry *quarry = MEM_NEW(struct quarry);
    struct sim_cluster *cluster = &quarry->cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = seed}, nodes);
    for (uint64_t node = 1; node <= nodes; node++) {
        cluster->options[node].range_size_bytes = range_bytes;
        cluster->options[node].retention_ns = RETENTION_NS;
    }
    sim_cluster_form(cluster);
    sim_client_init(&quarry->client, cluster);
    sim_client_surely(&quarry->client, "CREATE TABLE t (id INT PRIMARY KEY, pad TEXT)");
    insert(quarry, 1, rows);
    return quarry;
}

static void end(struct quarry *quarry) {
    sim_client_deinit(&quarry->client);
    sim_cluster_stop(&quarry->cluster);
    mem_free(quarry);
}

/* ---- sizes ---------------------------------------------------------------------------------- */

/* NULL: it has none. */
static const struct local_range *table_at(const struct sim_cluster *cluster, uint64_t node) {
    const struct ranges *ranges = node != 0 ? sim_cluster_ranges(cluster, node) : NULL;
    return ranges ? ranges_find(ranges, RANGE_ID_NEXT) : NULL;
}

static bool leader_knows_size(void *cluster) {
    const struct local_range *range = table_at(cluster, sim_cluster_leader(cluster));
    return range && !range_size_is_guess(range);
}

static uint64_t await_size(struct sim_cluster *cluster) {
    assert_true(sim_run_until(cluster->sim, leader_knows_size, cluster, 10 * NS_PER_S));
    return range_size_bytes(table_at(cluster, sim_cluster_leader(cluster)));
}

TEST("1", 0, a_new_leader_measures_a_range_that_nobody_writes_to) {
    struct quarry *quarry = begin(1, 3, 0, 200);
    struct sim_cluster *cluster = &quarry->cluster;
    assert_in_range(await_size(cluster), 200 * ROW_BYTES, 400 * ROW_BYTES);
    for (uint64_t node = 1; node <= 3; node++)
        sim_crash(cluster->sim, node, LOSE_ALL_UNSYNCED);
    for (uint64_t node = 1; node <= 3; node++)
        sim_cluster_restart(cluster, node);
    assert_in_range(await_size(cluster), 200 * ROW_BYTES, 400 * ROW_BYTES);
    end(quarry);
}

TEST("1", 0, a_node_forgets_the_size_that_it_knew_when_a_snapshot_replaces_its_data) {
    struct quarry *quarry = begin(2, 3, 0, 10);
    struct sim_cluster *cluster = &quarry->cluster;
    await_size(cluster);
    uint64_t away = sim_cluster_leader(cluster);
    for (uint64_t node = 1; node <= cluster->last_machine; node++)
        if (node != away) sim_cut(cluster->sim, away, node, true);
    for (unsigned first = 1; first < 2000; first += 500) {
        insert(quarry, first, first + 499);
        sim_run(cluster->sim, 3 * NS_PER_S); /* the logs are cut */
    }
    sim_heal(cluster->sim);
    sim_run(cluster->sim, 3 * NS_PER_S);
    assert_true(range_size_bytes(table_at(cluster, away)) >= 2000 * ROW_BYTES);
    end(quarry);
}

TEST("1", 0, a_size_shrinks_when_deleted_rows_are_collected) {
    struct quarry *quarry = begin(3, 1, 0, 200);
    struct sim_cluster *cluster = &quarry->cluster;
    uint64_t full_bytes = await_size(cluster);
    sim_client_surely(&quarry->client, "DELETE FROM t WHERE id > 20");
    sim_run(cluster->sim, RETENTION_NS + 62 * NS_PER_S);
    assert_in_range(await_size(cluster), 20 * ROW_BYTES, full_bytes / 5);
    end(quarry);
}
