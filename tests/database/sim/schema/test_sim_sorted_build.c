/* Sorted index builds with tiny runs and batches, while clients write, ranges split and nodes
 * crash. Afterwards `cairn check` compares each index with the rows. CAIRN_SEED=n replays one
 * history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "sim_checker.h"
#include "sim_client.h"
#include "sql_server_options.h"

enum { NODES = 3, WRITERS = 4, ROWS = 1200 };
#define GIVE_UP_NS (300 * NS_PER_S)

/* Writers keep u unique: it is id / 1000, or its negative, or 5000 more in a row that has moved. */
static const char *const builds[] = {
    "CREATE INDEX built ON t (v) INCLUDE (w)", "CREATE UNIQUE INDEX built ON t (u) INCLUDE (w)",
    "CREATE UNIQUE INDEX built ON t ((u * 7 % 10007)) WHERE v % 3 > 0 AND u > 0",
    "ALTER TABLE t ADD CONSTRAINT built UNIQUE (v, u), ADD UNIQUE (u)", "REINDEX TABLE t"};

struct world {
    struct sim_cluster cluster;
    struct sim_client writers[WRITERS], builder, observer;
    bool writing[WRITERS];
    unsigned written;
};

static uint64_t random_below(struct world *world, uint64_t bound) {
    return prng_below(sim_prng(world->cluster.sim), bound);
}

static void write_rows(struct world *world, int i) {
    static const char *const statements[] = {
        "INSERT INTO t VALUES (%1$d * 1000, %1$d, %2$d, 0) ON CONFLICT (id) DO UPDATE SET w = 1",
        "DELETE FROM t WHERE id = %1$d * 1000 AND v <> %2$d",
        "UPDATE t SET v = nullif(%2$d, 0) WHERE id BETWEEN %1$d * 1000 AND %1$d * 1000 + 5000",
        "UPDATE t SET w = %2$d WHERE id BETWEEN %1$d * 1000 AND %1$d * 1000 + 5000",
        "UPDATE t SET u = -u, w = %2$d WHERE id = %1$d * 1000",
        ("UPDATE t SET id = id + 1, u = u + 5000, w = %2$d WHERE id = %1$d * 1000 AND w = 0 AND "
         "NOT EXISTS (SELECT FROM t WHERE id = %1$d * 1000 + 1) AND u > 0")};
    char text[240];
    if (world->writing[i]) {
        enum sim_outcome outcome = sim_client_look(&world->writers[i]);
        world->writing[i] = outcome == SIM_RUNNING;
        world->written += outcome == SIM_OK;
        return;
    }
    (void)snprintf(text, sizeof text, statements[random_below(world, ARRAY_LEN(statements))],
                   (int)random_below(world, ROWS) + 1, (int)random_below(world, 40));
    sim_client_start(&world->writers[i], 1 + random_below(world, NODES), text, 10 * NS_PER_S);
    world->writing[i] = true;
}

static void write_for(struct world *world, uint64_t duration_ns, uint64_t pause_ns) {
    uint64_t end_ns = sim_now_ns(world->cluster.sim) + duration_ns;
    while (sim_now_ns(world->cluster.sim) < end_ns) {
        for (int i = 0; i < WRITERS; i++)
            write_rows(world, i);
        sim_run(world->cluster.sim, 1 + random_below(world, pause_ns));
    }
}

/* Whether a job has this state. */
static bool job_is(struct world *world, const char *state) {
    struct buf *rows = &world->observer.rows;
    sim_client_surely(&world->observer, "SHOW JOBS");
    buf_append_byte(rows, 0);
    return strstr((const char *)rows->data, state) != NULL;
}

static void crash_and_restart(struct world *world, uint64_t node) {
    sim_crash(world->cluster.sim, node, LOSE_SOME);
    write_for(world, NS_PER_S + random_below(world, 2 * NS_PER_S), 100 * NS_PER_MS);
    sim_cluster_restart(&world->cluster, node);
}

static void build(struct world *world, const char *statement, bool crashes) {
    uint64_t node = 1 + random_below(world, NODES);
    sim_client_start(&world->builder, node, statement, GIVE_UP_NS);
    while (!job_is(world, "|running|"))
        assert_int_equal(SIM_RUNNING, sim_client_look(&world->builder));
    write_for(world, random_below(world, 150 * NS_PER_MS), 2 * NS_PER_MS);
    if (crashes) crash_and_restart(world, random_below(world, 3) > 0 ? node : node % NODES + 1);
    while (job_is(world, "|running|")) {
        assert_true(sim_now_ns(world->cluster.sim) < GIVE_UP_NS);
        bool attended = sim_client_look(&world->builder) == SIM_RUNNING;
        write_for(world, 100 * NS_PER_MS, (attended ? 2 : 40) * NS_PER_MS);
    }
    if (!job_is(world, "|done|")) fail_msg("%s", (const char *)world->observer.rows.data);
}

static void run_history(uint64_t seed) {
    static const struct sql_sorted_build_sizes sizes = {
        .unsorted_rows = 16, .run_rows = 400, .batch_entries = 40};
    const char *statement = builds[seed % ARRAY_LEN(builds)];
    struct world *world = MEM_NEW(struct world);
    struct checker checker;
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = seed}, NODES);
    for (uint64_t node = 1; node <= NODES; node++) {
        world->cluster.options[node].range_size_bytes = 30000;
        world->cluster.options[node].sorted_build = &sizes;
    }
    sim_cluster_form(&world->cluster);
    sim_client_init(&world->builder, &world->cluster);
    sim_client_init(&world->observer, &world->cluster);
    for (int i = 0; i < WRITERS; i++)
        sim_client_init(&world->writers[i], &world->cluster);
    sim_client_set_up(&world->builder, "CREATE TABLE t (id int PRIMARY KEY, u int, v int, w int)");
    if (strstr(statement, "REINDEX"))
        sim_client_surely(&world->builder, "CREATE INDEX ON t (v); CREATE UNIQUE INDEX ON t (u)");
    sim_client_surely(&world->builder, "INSERT INTO t SELECT g * 1000, g, g % 40, 0 FROM "
                                       "generate_series(1, 1200) g ON CONFLICT DO NOTHING");
    /* With statistics, the first run scans at the ranges and its batches are optimistic. */
    if (seed % 2 == 0) sim_client_surely(&world->builder, "ANALYZE t");
    build(world, statement, seed % 3 > 0);
    sim_run(world->cluster.sim, 12 * NS_PER_S);
    check_now(&checker, &world->cluster);
    for (size_t kind = 0; kind < CHECK_FINDING_KINDS; kind++)
        if (checker.totals.findings[kind] > 0) fail_msg("%s:\n%s", statement, checker.findings);
    assert_true(checker.totals.indexes > 0);
    printf("seed %" PRIu64 ": %u writes\n", seed, world->written);
    sim_client_deinit(&world->builder);
    sim_client_deinit(&world->observer);
    for (int i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i]);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

TEST("1", 0, sorted_builds_match_the_rows_despite_writers_and_crashes) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t last = only ? first : many ? strtoull(many, NULL, 10) : ARRAY_LEN(builds);
    TEST_LIMIT(600000);
    for (uint64_t seed = first; seed <= last; seed++)
        run_history(seed);
}
