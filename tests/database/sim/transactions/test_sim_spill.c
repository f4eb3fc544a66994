/* test_sim_spill.c - a node crashes, or its disk fills, while a statement spills. */
#include <stdio.h>

#include "env_fault.h"
#include "harness.h"
#include "sim_client.h"

static const char query[] =
    "SET work_mem = '64kB'; SELECT a FROM generate_series(1, 10000) a "
    "JOIN generate_series(1, 10000) b ON a = b GROUP BY a ORDER BY a OFFSET 9999";

struct world {
    struct sim_cluster cluster;
    struct sim_client client;
};

/* Returns when the query has done so many operations on the disk. */
static void start_spilling(struct world *world, uint64_t operations) {
    struct sim_options options = {.seed = operations};
    sim_cluster_start(&world->cluster, &options, 1);
    sim_client_init(&world->client, &world->cluster);
    struct env *env = sim_env(world->cluster.sim, 1);
    operations += env_fault_operations(env);
    sim_client_start(&world->client, 1, query, 60 * NS_PER_S);
    while (env_fault_operations(env) < operations) {
        sim_run(world->cluster.sim, 10 * NS_PER_US);
        assert_int_equal(SIM_RUNNING, sim_client_look(&world->client));
    }
}

static void await_answer(struct world *world) {
    while (sim_client_look(&world->client) == SIM_RUNNING)
        sim_run(world->cluster.sim, NS_PER_MS);
}

static void assert_recovers(struct world *world) {
    char path[256];
    snprintf(path, sizeof(path), "%s/spill", world->cluster.options[1].data_dir);
    sim_client_surely(&world->client, "SELECT 1");
    assert_false(env_file_exists(sim_env(world->cluster.sim, 1), path));
    sim_client_surely(&world->client, query);
    assert_true(slice_equal(SLICE_LITERAL("10000\n"), buf_slice(&world->client.rows)));
    sim_client_deinit(&world->client);
    sim_cluster_stop(&world->cluster);
}

TEST("1", 0, a_crash_leaves_no_temporary_file) {
    for (uint64_t operations = 5; operations < 40; operations += 3) {
        struct world world;
        start_spilling(&world, operations);
        sim_crash(world.cluster.sim, 1, LOSE_SOME);
        sim_cluster_restart(&world.cluster, 1);
        await_answer(&world);
        assert_recovers(&world);
    }
}

TEST("1", 0, a_full_disk_fails_the_statement_and_not_the_node) {
    struct world world;
    start_spilling(&world, 10);
    env_fault_arm(sim_env(world.cluster.sim, 1), FAULT_NO_SPACE, 0);
    await_answer(&world);
    assert_string_equal("53100", world.client.sqlstate);
    env_fault_clear(sim_env(world.cluster.sim, 1));
    assert_recovers(&world);
}
