/* test_sim_backup.c - restores to random moments equal the reads that were taken then.
 *
 * Backups run under a bank workload with schema changes, crashes, partitions, splits, merges and
 * moves. The retention is shorter than most outages, so they depend on their hold. Backups and
 * restores are interrupted at random, and the target clusters suffer faults too.
 *
 * CAIRN_SEED=n replays one history; CAIRN_SEEDS=n runs that many. */
#include <stdio.h>
#include <stdlib.h>

#include "backup.h"
#include "chaos.h"
#include "co.h"
#include "harness.h"
#include "mem.h"
#include "mvcc_timestamp.h"

enum { WRITERS = 4, ACCOUNTS = 20, SOURCE_FAULTS = 30, TARGET_FAULTS = 4, MOMENTS = 10 };
#define TIMEOUT_NS (3 * NS_PER_S)
#define TOTAL "2000|"
#define STATE                                                                                      \
    "(SELECT sum(balance) FROM accounts), (SELECT json_agg(a ORDER BY id) FROM accounts a), "      \
    "(SELECT json_agg(n ORDER BY id) FROM notes n), (SELECT count(*) FROM notes WHERE v = '1')"

struct moment {
    hlc_timestamp timestamp;
    const char *state;
};

/* A cluster, and the command line on its clients' machine. */
struct world {
    struct chaos chaos;
    struct sim *sim;
    struct arena arena;
    struct sim_client writers[WRITERS], reader;
    bool busy[WRITERS];
    int writer_count, faults_left, commits, interruptions;
    uint64_t next_fault_ns;

    struct metrics *metrics;
    struct rpc_context rpc;
    struct co_pool *pool;
    struct co *command;
    struct restore_options restore; /* without a chain, the command is a backup */
    struct error result;
};

static int draw(struct world *world, size_t bound) {
    return (int)prng_below(sim_prng(world->sim), bound);
}

static const char *next_write(struct world *world, int writer) {
    static const char *const schema_changes[] = {
        "TRUNCATE notes; INSERT INTO notes SELECT i, i % 2 FROM generate_series(1, 9) i",
        "ALTER TABLE notes ALTER v TYPE text", "CREATE INDEX by_v ON notes (v)", "DROP INDEX by_v",
        "CREATE TEMP TABLE scratch AS SELECT 1"};
    struct arena *arena = &world->arena;
    int a = draw(world, ACCOUNTS), b = (a + 1 + draw(world, ACCOUNTS - 1)) % ACCOUNTS;
    if (writer > 1)
        return arena_printf(arena,
                            "UPDATE accounts SET balance = balance + CASE id WHEN %d THEN 3 ELSE "
                            "-3 END WHERE id IN (%d, %d)",
                            a, a, b);
    if (writer == 0) return schema_changes[draw(world, ARRAY_LEN(schema_changes))];
    if (a % 3 == 0) return arena_printf(arena, "DELETE FROM notes WHERE id = %d", b);
    return arena_printf(arena, "INSERT INTO notes VALUES (%d, %d)", b, a % 2);
}

static void inflict_fault(struct world *world) {
    struct chaos *chaos = &world->chaos;
    size_t pause_max_ms = world->writer_count > 0 ? 1000 : 200;
    world->next_fault_ns = sim_now_ns(world->sim) + (uint64_t)draw(world, pause_max_ms) * NS_PER_MS;
    if (draw(world, 2) == 0) chaos_fault(chaos);
    sim_cluster_split(&chaos->cluster, chaos_machine(chaos),
                      arena_printf(&world->arena, "/101/1/%d", draw(world, ACCOUNTS)));
    chaos_transfer(chaos);
    chaos_merge(chaos);
    chaos_move(chaos);
    chaos_check_alive(chaos);
    if (world->command != NULL && draw(world, 4) == 0) co_cancel(world->command);
    if (--world->faults_left > 0) return;
    sim_heal(world->sim);
    chaos_restart_all(chaos);
}

static void step(struct world *world) {
    if (sim_now_ns(world->sim) > 600 * NS_PER_S) fail_msg("no progress");
    for (int i = 0; i < world->writer_count; i++) {
        if (world->busy[i]) {
            enum sim_outcome outcome = sim_client_look(&world->writers[i]);
            world->busy[i] = outcome == SIM_RUNNING;
            world->commits += outcome == SIM_OK;
        } else if (draw(world, i == 0 ? 20 : 6) == 0) {
            sim_client_start(&world->writers[i], chaos_machine(&world->chaos), next_write(world, i),
                             TIMEOUT_NS);
            world->busy[i] = true;
        }
    }
    if (world->faults_left > 0 && sim_now_ns(world->sim) >= world->next_fault_ns)
        inflict_fault(world);
    sim_run(world->sim, 10 * NS_PER_MS);
}

/* Retries on any node while the workload goes on. Returns the rows. */
static char *ask(struct world *world, const char *sql) {
    struct sim_client *client = &world->reader;
    for (uint64_t timeout_ns = TIMEOUT_NS;; timeout_ns += NS_PER_S / 10) {
        enum sim_outcome outcome = SIM_RUNNING;
        uint64_t node = 1 + (uint64_t)draw(world, world->chaos.cluster.node_count);
        sim_client_start(client, node, sql, timeout_ns);
        for (; outcome == SIM_RUNNING; outcome = sim_client_look(client))
            step(world);
        if (outcome == SIM_OK) return arena_string(&world->arena, buf_slice(&client->rows));
        bool transient = strncmp(client->sqlstate, "40", 2) == 0 || client->sqlstate[0] == '5';
        if (outcome == SIM_FAILED && !transient) fail_msg("%s: SQLSTATE %s", sql, client->sqlstate);
    }
}

static void on_warning(void *arg, const char *consequence, const char *cause) {
    (void)arg;
    fail_msg("%s; %s", cause, consequence);
}

static void command_main(void *arg) {
    struct world *world = arg;
    struct backup_observer observer = {.on_warning = on_warning};
    struct backup_client client = {.rpc = &world->rpc,
                                   .addresses = world->chaos.cluster.nodes,
                                   .address_count = world->chaos.cluster.node_count,
                                   .retry_ns = 120 * NS_PER_S};
    struct backup_options options = {.dir = "backups", .full = draw(world, 8) == 0, .ttl_s = 3600};
    struct restore_result restored;
    world->result.status =
        world->restore.chain.count == 0
            ? backup_take(&client, &options, &observer, &world->result)
            : backup_restore(&client, &world->restore, &observer, &restored, &world->result);
    backup_client_deinit(&client);
    world->command = NULL;
}

static void run_command(struct world *world) {
    do {
        assert_status(STATUS_OK, co_spawn(world->pool, command_main, world, &world->command));
        while (world->command != NULL)
            step(world);
        world->interruptions += world->result.status == STATUS_CANCELLED;
    } while (world->result.status == STATUS_CANCELLED);
    if (world->interruptions > 0 && strstr(world->result.message, "has already finished")) return;
    assert_ok(world->result.status, &world->result);
}

static struct world *world_new(uint64_t seed, uint64_t nodes) {
    struct world *world = MEM_NEW(struct world);
    struct sim_cluster *cluster = &world->chaos.cluster;
    if (nodes == NODES)
        chaos_prepare(&world->chaos, seed);
    else
        sim_cluster_prepare(cluster, &(struct sim_options){.seed = seed}, nodes);
    for (uint64_t node = 1; node <= nodes; node++) {
        cluster->options[node].retention_ns = 2 * NS_PER_S;
        cluster->options[node].range_size_bytes = seed % 2 == 1 ? 8192 : 0;
    }
    sim_cluster_form(cluster);
    world->sim = cluster->sim;
    sim_client_init(&world->reader, cluster);
    for (int i = 0; i < WRITERS; i++)
        sim_client_init(&world->writers[i], cluster);
    world->metrics = metrics_new();
    rpc_context_init(&world->rpc, sim_env(world->sim, cluster->client_machine), world->metrics);
    world->pool = co_pool_new(world->rpc.env, 1);
    return world;
}

static void world_free(struct world *world) {
    sim_client_deinit(&world->reader);
    for (int i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i]);
    co_pool_free(world->pool);
    sim_cluster_stop(&world->chaos.cluster);
    metrics_free(world->metrics);
    arena_deinit(&world->arena);
    mem_free(world);
}

static void copy_file(struct env *from, struct env *to, const struct backup_file *backup) {
    struct file *source = NULL, *target = NULL;
    size_t len = backup->manifest.size_bytes;
    uint8_t *bytes = mem_alloc(len);
    struct error error;
    assert_ok(env_dir_create(to, "backups", &error), &error);
    assert_ok(env_file_open(from, backup->path, FILE_READ, &source, &error), &error);
    assert_ok(env_file_open(to, backup->path, FILE_CREATE, &target, &error), &error);
    assert_ok(file_read_at(source, 0, bytes, len, &len, &error), &error);
    assert_ok(file_write_at(target, 0, slice_of(bytes, len), &error), &error);
    file_close(source);
    file_close(target);
    mem_free(bytes);
}

static void check_restore(struct world *source, const struct backup_series *series,
                          struct moment moment) {
    static const uint64_t sizes[] = {1, NODES, NODES, 5};
    uint64_t nodes = sizes[draw(source, ARRAY_LEN(sizes))];
    struct world *target = world_new(prng_u64(sim_prng(source->sim)), nodes);
    struct backup_chain *chain = &target->restore.chain;
    struct error error;
    assert_ok(backup_series_chain(series, moment.timestamp, chain, &error), &error);
    for (size_t i = 0; i < chain->count; i++)
        copy_file(source->rpc.env, target->rpc.env, &chain->entries[i].file);
    target->restore.batch_bytes = 1 + (size_t)draw(source, 300);
    target->faults_left = nodes == NODES ? TARGET_FAULTS : 0;
    run_command(target);
    while (strstr(ask(target, "SHOW JOBS"), "running") != NULL)
        step(target);
    const char *state = ask(target, "SELECT " STATE);
    assert_true(slice_has_prefix(slice_of_string(state), SLICE_LITERAL(TOTAL)));
    assert_string_equal(moment.state, state);
    assert_string_equal(
        "t|0\n", ask(target, "SELECT nextval('notes_n_seq') > (SELECT coalesce(max(n), 0) FROM "
                             "notes), (SELECT count(*) FROM pg_class WHERE relname = 'scratch')"));
    source->interruptions += target->interruptions;
    world_free(target);
}

static struct moment read_moment(struct world *world) {
    struct moment moment;
    char *row = ask(world, "SELECT cluster_logical_timestamp(), " STATE);
    assert_true(mvcc_timestamp_parse(slice_of_string(strsep(&row, "|")), &moment.timestamp));
    moment.state = row;
    return moment;
}

static void run_history(uint64_t seed) {
    struct world *world = world_new(seed, NODES);
    struct moment moments[MOMENTS]; /* a uniform sample of the reads */
    sim_client_surely(&world->reader,
                      "CREATE TABLE IF NOT EXISTS accounts (id int PRIMARY KEY, balance int)");
    /* Row by row: with tiny commit pieces and slow disks, one statement would time out. */
    for (int id = 0; id < ACCOUNTS; id++)
        sim_client_surely(
            &world->reader,
            arena_printf(&world->arena,
                         "INSERT INTO accounts VALUES (%d, 100) ON CONFLICT DO NOTHING", id));
    sim_client_surely(
        &world->reader,
        arena_printf(&world->arena,
                     "CREATE TABLE IF NOT EXISTS notes (id int PRIMARY KEY, v int, n serial) %s",
                     seed % 4 < 2 ? "WITH (hash_shards = 3)" : ""));
    chaos_join(&world->chaos);
    world->writer_count = WRITERS;
    run_command(world);
    world->faults_left = SOURCE_FAULTS;
    for (size_t reads = 0; reads < MOMENTS || world->faults_left > 0; reads++) {
        struct moment moment = read_moment(world);
        size_t slot = reads < MOMENTS ? reads : (size_t)draw(world, reads + 1);
        if (slot < MOMENTS) moments[slot] = moment;
        for (int i = draw(world, 20); i > 0; i--)
            step(world);
        if (draw(world, 4) == 0) run_command(world);
    }
    run_command(world);

    struct backup_series series;
    struct error error;
    assert_ok(backup_series_open(world->rpc.env, "backups", &series, &error), &error);
    for (size_t i = 0; i < MOMENTS; i++)
        check_restore(world, &series, moments[i]);
    printf("%d commits, %zu backups, %d restores; %d interruptions, %d crashes, %d moves\n",
           world->commits, series.count, MOMENTS, world->interruptions, world->chaos.crashes,
           world->chaos.moves);
    assert_true(world->commits > 0);
    backup_series_close(&series);
    world_free(world);
}

TEST("1", 0, restores_to_random_moments_equal_the_reads_taken_then) {
    TEST_LIMIT(3600000);
    for_each_seed(2, run_history);
}
