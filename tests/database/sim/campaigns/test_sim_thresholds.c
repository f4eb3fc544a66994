/* Large and small writes, puts, watches and stalled readers under random faults, on three or five
 * nodes whose limits the seed has lowered. The campaign fails if the code behind some limit ran in
 * none of its seeds. CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs that many. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "chaos.h"
#include "etcd_traffic.h"
#include "harness.h"
#include "sim_checker.h"
#include "sim_ingest.h"
#include "small_thresholds.h"
#include "sql_traffic.h"

enum { SEEDS = 6, FAULTS = 16, ROWS = 30, WATCHERS = 12, PUTS_PER_S = 15 };
enum { SMALL_SQL_MEMORY_BYTES = 4 * 1024 * 1024 };

/* Transfers keep the sum of `amount`, and a sweep adds 1 to `sweeps` in every row. */
#define SCHEMA                                                                                     \
    "CREATE TABLE stock (id int PRIMARY KEY, amount int, sweeps int);"                             \
    "CREATE INDEX ON stock (amount);"                                                              \
    "CREATE FUNCTION price() RETURNS int LANGUAGE sql AS 'SELECT 1';"                              \
    "CREATE TABLE orders (item int REFERENCES stock, price int DEFAULT price());"                  \
    "CREATE TABLE notes AS SELECT generate_series(1, 20) AS n;"                                    \
    "CREATE TABLE sessions AS SELECT generate_series(0, 9) AS expires;"                            \
    "CREATE TABLE loaded (id int PRIMARY KEY);"                                                    \
    "INSERT INTO loaded SELECT generate_series(1, 40, 2);"                                         \
    "INSERT INTO loaded SELECT generate_series(2, 40, 2);"                                         \
    "CREATE ROLE app LOGIN; GRANT ALL ON stock, orders, notes, sessions TO app;"                   \
    "INSERT INTO stock SELECT generate_series(0, 29), 0, 0"
#define SWEEP_SQL "UPDATE stock SET sweeps = sweeps + 1"
#define WIDE_SQL "SELECT repeat('x', 200000) FROM generate_series(1, 10)"

enum job {
    SWEEP,
    SWEEP_IN_BLOCK,
    TRANSFER,
    ORDER,
    PURGE,
    AUDIT,
    NOTE,
    SLOW_EDIT,
    LOG_IN,
    EXPIRE,
    STALLED_READ,
    JOB_COUNT
};

static const struct {
    uint64_t per_s;
    struct sql_traffic_options options;
} jobs[JOB_COUNT] = {
    [SWEEP] = {1, {.statement = SWEEP_SQL}},
    [SWEEP_IN_BLOCK] = {1,
                        {.statement = "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT 1;" SWEEP_SQL
                                      "; COMMIT"}},
    [TRANSFER] =
        {7,
         {.statement =
              "UPDATE stock SET amount = amount + id %% 2 * 2 - 1 WHERE id IN (%d - 1, %d)",
          .keys = ROWS - 1}},
    [ORDER] = {3,
               {.statement = "INSERT INTO orders SELECT %d FROM generate_series(1, 5)",
                .keys = ROWS - 1}},
    /* At SERIALIZABLE, each new order would fail its COMMIT unless it has escalated. */
    [PURGE] = {1,
               {.statement = "BEGIN ISOLATION LEVEL REPEATABLE READ; DELETE FROM orders; COMMIT"}},
    [AUDIT] = {3,
               {.statement = "SELECT count(*), sum(amount), max(sweeps) - min(sweeps) FROM stock",
                .rows = "30|0|0\n"}},
    [NOTE] = {6, {.statement = "INSERT INTO notes VALUES (0)"}},
    /* A new note conflicts with every attempt, so it finishes only by lock escalation. A queue
     * of these makes no progress: see known_limit_a_queue_of_slow_updates_outlasts_every_client. */
    [SLOW_EDIT] =
        {1,
         {.statement =
              "UPDATE notes SET n = n + 1 WHERE n > 0 AND (SELECT pg_sleep(0.2)::text = '')",
          .one_at_a_time = true}},
    [LOG_IN] = {5, {.statement = "INSERT INTO sessions VALUES (9)"}},
    /* New sessions arrive before every COMMIT, but do not match. One expired row always exists. */
    [EXPIRE] = {1,
                {.statement = "BEGIN; DELETE FROM sessions WHERE expires < 1; SELECT pg_sleep(0.5);"
                              "INSERT INTO sessions VALUES (0); COMMIT"}},
    [STALLED_READ] = {2,
                      {.statement = WIDE_SQL, .stops_reading = true, .timeout_ns = 3 * NS_PER_S}},
};

struct world {
    struct chaos chaos;
    struct sim_client admin;
    struct sql_traffic *sql[JOB_COUNT];
    struct etcd_traffic *etcd;
};

/* Of all seeds so far. */
static struct thresholds thresholds;
static uint64_t histories, out_of_memory;

static void start_cluster(struct world *world, uint64_t seed) {
    struct sim_cluster *cluster = &world->chaos.cluster;
    chaos_prepare(&world->chaos, seed);
    small_thresholds_pick(&thresholds, cluster);
    /* Only responses that count as small can overflow the buffers. */
    if (seed % 3 != 1) thresholds.values[THRESHOLD_WATCH_SMALL_BYTES] = 0;
    small_thresholds_print(&thresholds);
    bool has_little_memory = prng_below(sim_prng(cluster->sim), 2) == 0;
    for (uint64_t node = 1; node <= NODES; node++) {
        struct cairn_node_options *options = &cluster->options[node];
        options->commit_piece_bytes = 0; /* it would override the threshold */
        options->range_size_bytes *= 8;
        if (options->retention_ns != 0) options->retention_ns = 3 * NS_PER_S; /* outlasts a sweep */
        if (has_little_memory) options->sql_memory_bytes = SMALL_SQL_MEMORY_BYTES;
    }
    sim_ingest_enable(cluster, &thresholds);
    sim_cluster_form(cluster);
    sim_client_init(&world->admin, cluster);
    sim_client_surely(&world->admin, SCHEMA);
    if (seed % 4 >= 2) {
        chaos_join(&world->chaos);
        chaos_join(&world->chaos);
    }
}

static bool is_enabled(enum job job) {
    if (job != NOTE && job != SLOW_EDIT) return true;
    return thresholds.values[THRESHOLD_ESCALATION_FEW_ROWS] != 0 &&
           thresholds.values[THRESHOLD_ESCALATION_MANY_ROWS] != 0;
}

/* The stalled readers and the watchers begin on one node, so that they exhaust its budgets. */
static void start_traffic(struct world *world) {
    for (enum job job = 0; job < JOB_COUNT; job++) {
        world->sql[job] = sql_traffic_new(&world->chaos.cluster, jobs[job].options);
        world->sql[job]->options.role = "app"; /* superusers have a reserve of memory */
        if (is_enabled(job)) arrivals_set_rate(&world->sql[job]->arrivals, jobs[job].per_s);
    }
    world->sql[STALLED_READ]->arrivals.gateway = 1;
    world->etcd = etcd_traffic_new(&world->chaos.cluster);
    arrivals_set_rate(&world->etcd->arrivals, PUTS_PER_S);
    for (size_t i = 0; i < WATCHERS; i++)
        etcd_traffic_watch(world->etcd, 0);
}

/* A copy for each watcher overflows small buffers, but the whole history fits into them. */
static void put_large_value(struct world *world) {
    size_t usual_bytes = world->etcd->value_bytes;
    world->etcd->value_bytes = 15000;
    sim_run(world->chaos.cluster.sim, NS_PER_S / PUTS_PER_S);
    world->etcd->value_bytes = usual_bytes;
}

static void put_burst(struct world *world) {
    struct arrivals *arrivals = &world->etcd->arrivals;
    arrivals->gateway = chaos_machine(&world->chaos);
    arrivals_set_rate(arrivals, 40000);
    sim_run(world->chaos.cluster.sim, NS_PER_MS);
    arrivals->gateway = 0;
    arrivals_set_rate(arrivals, PUTS_PER_S);
}

static void inject_faults(struct world *world) {
    struct chaos *chaos = &world->chaos;
    struct prng *prng = sim_prng(chaos->cluster.sim);
    for (int i = 0; i < FAULTS; i++) {
        sim_run(chaos->cluster.sim, prng_between(prng, 100, 1500) * NS_PER_MS);
        if (i % 6 == 0) put_large_value(world);
        if (i % 6 == 3) put_burst(world);
        chaos_check_alive(chaos);
        chaos_fault(chaos);
        chaos_transfer(chaos);
        chaos_move(chaos);
    }
    sim_heal(chaos->cluster.sim);
    chaos_restart_all(chaos);
    for (size_t i = 0; i < WATCHERS; i++)
        traffic_watcher_reconnect(&world->etcd->watchers[i]);
}

static bool succeeds_within_a_minute(struct arrivals *arrivals) {
    for (int i = 0; i < 600; i++)
        if (arrivals_measure(arrivals, NS_PER_S / 10).succeeded > 0) return true;
    return false;
}

/* Each job must get through beside all the others. */
static void expect_recovery(struct world *world) {
    arrivals_set_rate(&world->sql[STALLED_READ]->arrivals, 0);
    for (enum job job = 0; job < STALLED_READ; job++)
        if (is_enabled(job) && !succeeds_within_a_minute(&world->sql[job]->arrivals))
            fail_msg("no success after the last fault (SQLSTATE %s): %s",
                     world->sql[job]->last_sqlstate, jobs[job].options.statement);
    assert_true(succeeds_within_a_minute(&world->etcd->arrivals));
    for (enum job job = 0; job < JOB_COUNT; job++)
        arrivals_set_rate(&world->sql[job]->arrivals, 0);
}

static void check_data(struct world *world) {
    etcd_traffic_check(world->etcd);
    uint64_t acknowledged = 0, unknown = 0;
    for (enum job job = SWEEP; job <= SWEEP_IN_BLOCK; job++) {
        arrivals_drain(&world->sql[job]->arrivals);
        acknowledged += world->sql[job]->arrivals.counts.succeeded;
        unknown += world->sql[job]->arrivals.counts.unknown;
    }
    sim_client_surely(&world->admin, jobs[AUDIT].options.statement);
    assert_slice_equal(slice_of_string(jobs[AUDIT].options.rows), buf_slice(&world->admin.rows));
    sim_client_surely(&world->admin, "SELECT max(sweeps) FROM stock");
    uint64_t sweeps = strtoull((const char *)world->admin.rows.data, NULL, 10);
    assert_in_range(sweeps, acknowledged, acknowledged + unknown);
    sim_client_surely(&world->admin, "SELECT count(*) FROM sessions WHERE expires < 1");
    assert_slice_equal(SLICE_LITERAL("1\n"), buf_slice(&world->admin.rows));

    struct checker checker;
    check_now(&checker, &world->chaos.cluster);
    assert_string_equal("", checker.findings);
    chaos_check_alive(&world->chaos);
}

static void run_history(uint64_t seed) {
    struct world world = {0};
    start_cluster(&world, seed);
    start_traffic(&world);
    inject_faults(&world);
    expect_recovery(&world);
    check_data(&world);
    printf("succeeded/failed/unknown by job:");
    for (enum job job = 0; job < JOB_COUNT; job++) {
        struct outcome_counts counts = world.sql[job]->arrivals.counts;
        printf(" %" PRIu64 "/%" PRIu64 "/%" PRIu64, counts.succeeded, counts.failed,
               counts.unknown);
        out_of_memory += world.sql[job]->out_of_memory;
        sql_traffic_free(world.sql[job]);
    }
    printf("\n");
    histories++;
    etcd_traffic_free(world.etcd);
    sim_client_deinit(&world.admin);
    sim_cluster_stop(&world.chaos.cluster);
}

TEST("1", 0, the_code_behind_every_threshold_runs_and_keeps_the_data_correct) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, run_history);
    if (histories < SEEDS) return; /* a replay of one seed need not reach everything */
    small_thresholds_expect_reached(&thresholds);
    printf("SQL memory was exhausted %" PRIu64 " times\n", out_of_memory);
    if (out_of_memory == 0) fail_msg("no seed exhausted the memory of the SQL sessions");
}
