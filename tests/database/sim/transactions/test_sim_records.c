/* test_sim_records.c - what commits leave behind goes, in a whole cluster, though its ranges have
 * to agree on it. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "sim_client.h"
#include "store.h"

enum { NODES = 3, MINUTES = 45, COMMITS_A_MINUTE = 4 };

static size_t count_records(const struct sim_cluster *cluster, uint64_t node) {
    static const uint8_t lower[] = {STORE_SPACE_RECORDS}, upper[] = {STORE_SPACE_DATA};
    struct engine_iterator_options bounds = {.lower = slice_of(lower, 1),
                                             .upper = slice_of(upper, 1)};
    struct engine *engine = cairn_node_engine(sim_node(cluster->sim, node));
    struct engine_iterator *it = engine_iterator_new(engine, &bounds);
    size_t count = 0;
    for (bool more = engine_iterator_seek_first(it); more; more = engine_iterator_next(it))
        count++;
    engine_iterator_free(it);
    return count;
}

TEST("1", 0, records_of_commits_go_within_half_an_hour) {
    static const struct slice borders[] = {SLICE_LITERAL("g"), SLICE_LITERAL("p")};
    struct sim_cluster cluster;
    struct sim_client client;
    TEST_LIMIT(60000);
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster.options[node].borders = borders;
        cluster.options[node].border_count = ARRAY_LEN(borders);
    }
    sim_cluster_form(&cluster);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    for (int row = 0; row < MINUTES * COMMITS_A_MINUTE; row++) {
        char sql[64];
        snprintf(sql, sizeof sql, "INSERT INTO t VALUES (%d, 0)", row);
        sim_client_surely(&client, sql);
        sim_run(cluster.sim, 60 * NS_PER_S / COMMITS_A_MINUTE);
    }
    for (uint64_t node = 1; node <= NODES; node++) {
        size_t left = count_records(&cluster, node);
        assert_true(left > 0 && left <= 30 * COMMITS_A_MINUTE);
    }
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

static bool some_range_is_awake(void *arg) {
    const struct sim_cluster *cluster = arg;
    const struct ranges *ranges = cairn_node_ranges(sim_node(cluster->sim, 1));
    for (size_t i = 0; i < ranges_count(ranges); i++)
        if (!replica_raft_status(ranges_at(ranges, i)->replica).asleep) return true;
    return false;
}

TEST("1", 0, an_idle_cluster_drops_its_last_records_and_then_never_wakes_a_range) {
    struct sim_cluster cluster;
    struct sim_client client;
    TEST_LIMIT(60000);
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 2}, NODES);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id INT PRIMARY KEY)");
    sim_client_surely(&client, "INSERT INTO t VALUES (1)");
    assert_true(count_records(&cluster, 1) > 0);
    sim_run(cluster.sim, 25 * 60 * NS_PER_S);
    assert_int_equal(0, count_records(&cluster, 1));
    assert_false(sim_run_until(cluster.sim, some_range_is_awake, &cluster, 20 * 60 * NS_PER_S));
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}
