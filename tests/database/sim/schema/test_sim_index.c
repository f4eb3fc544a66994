/* test_sim_index.c - an index or a column is built through nodes that crash and are cut off, over
 * ranges that are split, while clients write. In the end it has what the rows have. CAIRN_SEED=n
 * replays one history, CAIRN_SEEDS=n runs so many. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "ranges.h"
#include "sim_client.h"

enum { NODES = 3, WRITERS = 4, IDS = 3000, VALUES = 40 };

struct world {
    struct sim_cluster cluster;
    struct sim_client writers[WRITERS], maker;
    bool writing[WRITERS];
    unsigned written;
};

static struct prng *dice(struct world *world) { return sim_prng(world->cluster.sim); }

static void write_rows(struct world *world, int i) {
    static const char *const statements[] = {
        "INSERT INTO t VALUES (%1$d, %2$d) ON CONFLICT (id) DO UPDATE SET v = excluded.v",
        "UPDATE t SET id = id + 1, v = %2$d WHERE id = %1$d",
        "DELETE FROM t WHERE id = %1$d AND v <> %2$d"};
    char text[160];
    if (world->writing[i]) {
        enum sim_outcome outcome = sim_client_look(&world->writers[i]);
        world->writing[i] = outcome == SIM_RUNNING;
        world->written += outcome == SIM_OK;
        return;
    }
    snprintf(text, sizeof text, statements[prng_below(dice(world), ARRAY_LEN(statements))],
             (int)prng_below(dice(world), IDS), (int)prng_below(dice(world), VALUES));
    sim_client_start(&world->writers[i], prng_between(dice(world), 1, NODES), text, 10 * NS_PER_S);
    world->writing[i] = true;
}

/* Clients look at their answers every so often, up to `pause_ns`. */
static void run_for(struct world *world, uint64_t duration_ns, uint64_t pause_ns) {
    uint64_t end_ns = sim_now_ns(world->cluster.sim) + duration_ns;
    while (sim_now_ns(world->cluster.sim) < end_ns) {
        for (int i = 0; i < WRITERS; i++)
            write_rows(world, i);
        sim_run(world->cluster.sim, prng_between(dice(world), NS_PER_MS, pause_ns));
    }
}

static void heal(struct world *world) {
    sim_heal(world->cluster.sim);
    for (uint64_t node = 1; node <= NODES; node++)
        if (!sim_is_up(world->cluster.sim, node)) sim_cluster_restart(&world->cluster, node);
}

/* Of the builder, or another node: a crash, or it hears nobody for a while. */
static void strike(struct world *world, uint64_t builder) {
    uint64_t node = prng_below(dice(world), 2) ? builder : prng_between(dice(world), 1, NODES);
    if (prng_below(dice(world), 2)) {
        sim_crash(world->cluster.sim, node, LOSE_SOME);
    } else {
        for (uint64_t other = 1; other <= NODES; other++)
            if (other != node) sim_cut(world->cluster.sim, node, other, true);
    }
    run_for(world, prng_between(dice(world), NS_PER_S, 20 * NS_PER_S), 50 * NS_PER_MS);
    heal(world);
}

/* By the entries alone, and by the rows alone. */
static void compare(struct world *world) {
    static const char by_index[] = "SELECT v, id FROM t WHERE v >= 0 ORDER BY v, id";
    struct buf entries = BUF_INIT;
    char explain[100];
    snprintf(explain, sizeof explain, "EXPLAIN %s", by_index);
    sim_client_surely(&world->maker, explain);
    buf_append_byte(&world->maker.rows, 0);
    assert_non_null(strstr((const char *)world->maker.rows.data, "Index Only Scan using by_v"));
    sim_client_surely(&world->maker, by_index);
    buf_append_slice(&entries, buf_slice(&world->maker.rows));
    sim_client_surely(&world->maker, "SELECT v, id FROM t WHERE v + 0 >= 0 ORDER BY v + 0, id");
    assert_slice_equal(buf_slice(&world->maker.rows), buf_slice(&entries));
    assert_true(entries.len > 100);
    buf_deinit(&entries);
}

static const char *const changes[] = {("ALTER TABLE t ADD n serial, ADD g int GENERATED ALWAYS AS "
                                       "(v + id) STORED, ADD CONSTRAINT by_v UNIQUE (v, id)"),
                                      "CREATE INDEX by_v ON t (v)",
                                      "CREATE UNIQUE INDEX by_v ON t (v, id)"};

/* The statement may have been lost before it began a job, or cancelled by a lost connection. */
static void check_columns(struct world *world) {
    sim_client_surely(&world->maker, "SHOW JOBS");
    buf_append_byte(&world->maker.rows, 0);
    assert_null(strstr((const char *)world->maker.rows.data, "|running|"));
    if (!strstr((const char *)world->maker.rows.data, "|done|"))
        sim_client_surely(&world->maker, changes[0]);
    sim_client_surely(&world->maker, "SELECT count(*) - count(DISTINCT n), count(*) FILTER (WHERE "
                                     "g IS DISTINCT FROM v + id) FROM t");
    assert_slice_equal(SLICE_LITERAL("0|0\n"), buf_slice(&world->maker.rows));
}

static void run_history(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = seed}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        world->cluster.options[node].range_size_bytes = 20000;
    sim_cluster_form(&world->cluster);
    sim_client_init(&world->maker, &world->cluster);
    for (int i = 0; i < WRITERS; i++)
        sim_client_init(&world->writers[i], &world->cluster);
    sim_client_set_up(&world->maker, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    run_for(world, 3 * NS_PER_S, 3 * NS_PER_MS);
    uint64_t builder = prng_between(dice(world), 1, NODES);
    sim_client_start(&world->maker, builder, changes[seed % ARRAY_LEN(changes)], 10 * NS_PER_S);
    run_for(world, prng_between(dice(world), NS_PER_MS, 200 * NS_PER_MS), 3 * NS_PER_MS);
    strike(world, builder);
    run_for(world, 35 * NS_PER_S,
            50 * NS_PER_MS); /* whoever left the job is missed, and it is done */
    sim_run(world->cluster.sim, 15 * NS_PER_S);
    (void)sim_client_look(&world->maker);
    if (seed % ARRAY_LEN(changes) == 0) check_columns(world);
    sim_client_surely(&world->maker, "CREATE INDEX IF NOT EXISTS by_v ON t (v)");
    compare(world);
    printf("%u writes, %.0f s\n", world->written, (double)sim_now_ns(world->cluster.sim) / 1e9);
    sim_client_deinit(&world->maker);
    for (int i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i]);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

TEST("1", 0, an_index_that_was_built_by_nodes_that_fail_has_what_the_rows_have) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t last = only ? first : many ? strtoull(many, NULL, 10) : 3;
    TEST_LIMIT(600000);
    for (uint64_t seed = first; seed <= last; seed++) {
        printf("seed %llu: ", (unsigned long long)seed);
        fflush(stdout);
        run_history(seed);
    }
}

static bool shows_job(struct sim_client *client, const char *state) {
    assert_int_equal(SIM_OK, sim_client_run(client, 2, "SHOW JOBS", 10 * NS_PER_S));
    buf_append_byte(&client->rows, 0);
    return strstr((const char *)client->rows.data, state) != NULL;
}

/* The check holds only east of Greenwich. */
TEST("1", 0, a_job_that_is_taken_over_goes_on_in_the_time_zone_of_its_client) {
    struct sim_cluster cluster;
    struct sim_client maker, watcher;
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 1}, NODES);
    sim_client_init(&maker, &cluster);
    sim_client_init(&watcher, &cluster);
    sim_client_surely(&maker, "CREATE TABLE t (id int PRIMARY KEY, at timestamptz)");
    sim_client_surely(&maker, "INSERT INTO t SELECT generate_series(1, 9000), '2024-01-01 23:00Z'");
    assert_int_equal(SIM_OK, sim_client_run(&maker, 1, "SET TIME ZONE 9", 10 * NS_PER_S));
    sim_client_start(&maker, 1, "ALTER TABLE t ADD CHECK (at::date = '2024-01-02')", 10 * NS_PER_S);
    while (!shows_job(&watcher, "|running|"))
        assert_int_equal(SIM_RUNNING, sim_client_look(&maker));
    sim_crash(cluster.sim, 1, LOSE_SOME);
    sim_run(cluster.sim, 40 * NS_PER_S);
    assert_true(shows_job(&watcher, "|done|"));
    sim_client_deinit(&maker);
    sim_client_deinit(&watcher);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, nodes_that_have_no_job_to_watch_let_the_catalog_sleep) {
    struct sim_cluster cluster;
    struct sim_client client;
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 1}, NODES);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    sim_client_surely(&client, "CREATE INDEX by_v ON t (v)");
    sim_client_surely(&client, "DROP INDEX by_v");
    sim_run(cluster.sim, 30 * NS_PER_S);
    struct ranges *ranges = cairn_node_ranges(sim_node(cluster.sim, 1));
    for (int second = 0; second < 25; second++) {
        assert_true(replica_raft_status(ranges_find(ranges, CAIRN_SYSTEM_RANGE)->replica).asleep);
        sim_run(cluster.sim, NS_PER_S);
    }
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}
