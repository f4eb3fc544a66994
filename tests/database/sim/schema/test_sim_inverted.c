/* Online builds of an inverted index, while clients write, ranges split, links break and nodes
 * crash. Afterwards `cairn check` compares the index with the rows, and searches must find what a
 * scan does. CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "sim_checker.h"
#include "sim_client.h"
#include "sql_server_options.h"

enum { WRITERS = 4, ROWS = 1000, TAGS = 12 };
#define GIVE_UP_NS (300 * NS_PER_S)

static const char *const builds[] = {
    "CREATE INDEX CONCURRENTLY built ON t USING gin (tags)",
    "CREATE INDEX built ON t USING gin (w, tags, (tags || w)) WHERE w <> 3", "REINDEX TABLE t"};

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
        ("INSERT INTO t VALUES (%1$d, ARRAY[%2$d, 20], 0) "
         "ON CONFLICT (id) DO UPDATE SET tags = t.tags || %2$d"),
        "DELETE FROM t WHERE id = %1$d AND w <> %2$d",
        "UPDATE t SET tags = tags[2:] || %2$d WHERE id BETWEEN %1$d AND %1$d + 5",
        "UPDATE t SET tags = array_remove(tags, %2$d) WHERE id BETWEEN %1$d AND %1$d + 20",
        "UPDATE t SET w = %2$d %% 5 WHERE id BETWEEN %1$d AND %1$d + 5",
        "UPDATE t SET id = -id WHERE id IN (%1$d, -%1$d) AND w <> %2$d"};
    char text[200];
    if (world->writing[i]) {
        enum sim_outcome outcome = sim_client_look(&world->writers[i]);
        world->writing[i] = outcome == SIM_RUNNING;
        world->written += outcome == SIM_OK;
        return;
    }
    (void)snprintf(text, sizeof text, statements[random_below(world, ARRAY_LEN(statements))],
                   (int)random_below(world, ROWS) + 1, (int)random_below(world, TAGS));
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

static const char *ask(struct world *world, const char *statement) {
    sim_client_surely(&world->observer, statement);
    buf_append_byte(&world->observer.rows, 0);
    return (const char *)world->observer.rows.data;
}

static bool job_is(struct world *world, const char *state) {
    return strstr(ask(world, "SHOW JOBS"), state) != NULL;
}

static void inject_fault(struct world *world, uint64_t node) {
    bool crashes = random_below(world, 2) == 0;
    if (crashes) sim_crash(world->cluster.sim, node, LOSE_SOME);
    for (uint64_t other = 1; other <= NODES && !crashes; other++)
        if (other != node) sim_cut(world->cluster.sim, node, other, true);
    write_for(world, NS_PER_S + random_below(world, 2 * NS_PER_S), 100 * NS_PER_MS);
    if (crashes) sim_cluster_restart(&world->cluster, node);
    sim_heal(world->cluster.sim);
}

static void build(struct world *world, const char *statement) {
    uint64_t node = 1 + random_below(world, NODES);
    sim_client_start(&world->builder, node, statement, GIVE_UP_NS);
    while (!job_is(world, "|running|"))
        assert_int_equal(SIM_RUNNING, sim_client_look(&world->builder));
    write_for(world, random_below(world, 150 * NS_PER_MS), 2 * NS_PER_MS);
    if (random_below(world, 4) > 0)
        inject_fault(world, random_below(world, 3) > 0 ? node : node % NODES + 1);
    while (job_is(world, "|running|")) {
        assert_true(sim_now_ns(world->cluster.sim) < GIVE_UP_NS);
        bool attended = sim_client_look(&world->builder) == SIM_RUNNING;
        write_for(world, 100 * NS_PER_MS, (attended ? 2 : 40) * NS_PER_MS);
    }
    if (!job_is(world, "|done|")) fail_msg("%s", (const char *)world->observer.rows.data);
}

/* IS TRUE hides a condition from the planner. */
static void compare_searches(struct world *world) {
    char text[300];
    assert_non_null(strstr(ask(world, "EXPLAIN SELECT id FROM t WHERE w <> 3 AND tags @> '{1}'"),
                           "Inverted Index Scan"));
    for (int tag = 0; tag < TAGS; tag++) {
        (void)snprintf(text, sizeof text,
                       "SELECT ARRAY(SELECT id FROM t WHERE w <> 3 AND tags @> '{%d}' ORDER BY +id)"
                       " = ARRAY(SELECT id FROM t WHERE w <> 3 AND (tags @> '{%d}') IS TRUE"
                       " ORDER BY id)",
                       tag, tag);
        assert_string_equal("t\n", ask(world, text));
    }
}

/* Odd seeds sort, in tiny runs and batches. Even ones backfill every row in slices. */
static void run_history(uint64_t seed) {
    static const struct sql_sorted_build_sizes sizes[] = {
        {.unsorted_rows = UINT32_MAX}, {.unsorted_rows = 16, .run_rows = 400, .batch_entries = 40}};
    const char *statement = builds[seed % ARRAY_LEN(builds)];
    struct world *world = MEM_NEW(struct world);
    struct checker checker;
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = seed}, NODES);
    for (uint64_t node = 1; node <= NODES; node++) {
        world->cluster.options[node].range_size_bytes = 30000;
        world->cluster.options[node].sorted_build = &sizes[seed % 2];
    }
    sim_cluster_form(&world->cluster);
    sim_client_init(&world->builder, &world->cluster);
    sim_client_init(&world->observer, &world->cluster);
    for (int i = 0; i < WRITERS; i++)
        sim_client_init(&world->writers[i], &world->cluster);
    sim_client_set_up(&world->builder, "CREATE TABLE t (id int PRIMARY KEY, tags int[], w int)");
    if (strstr(statement, "REINDEX"))
        sim_client_surely(&world->builder, "BEGIN; CREATE INDEX ON t USING gin (tags); COMMIT");
    sim_client_surely(&world->builder,
                      "INSERT INTO t SELECT g, ARRAY[g % 12, g % 7, g % 5, 20], g % 5 "
                      "FROM generate_series(1, 1000) g ON CONFLICT DO NOTHING");
    build(world, statement);
    sim_run(world->cluster.sim, 12 * NS_PER_S);
    check_now(&checker, &world->cluster);
    for (size_t kind = 0; kind < CHECK_FINDING_KINDS; kind++)
        if (checker.totals.findings[kind] > 0) fail_msg("%s:\n%s", statement, checker.findings);
    assert_int_equal(1, checker.totals.indexes);
    compare_searches(world);
    printf("seed %" PRIu64 ": %u writes\n", seed, world->written);
    sim_client_deinit(&world->builder);
    sim_client_deinit(&world->observer);
    for (int i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i]);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

TEST("1", 0, online_builds_match_the_rows_despite_writers_and_faults) {
    TEST_LIMIT(600000);
    for_each_seed(3, run_history);
}
