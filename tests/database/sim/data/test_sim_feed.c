/* test_sim_feed.c - a feed's copy equals its tables at every resolved timestamp, under a bank
 * workload with schema changes, crashes, partitions, splits, merges and moves. The retention is
 * shorter than most outages, so the feed depends on its hold.
 *
 * CAIRN_SEED=n replays one history; CAIRN_SEEDS=n runs that many. */
#include <stdio.h>
#include <stdlib.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "memtable.h"

enum { WRITERS = 4, ACCOUNTS = 20, BALANCE = 100, FAULTS = 30 };
enum { TABLE_ACCOUNTS, TABLE_NOTES, TABLES };
#define TIMEOUT_NS (3 * NS_PER_S)
static const char *const table_names[TABLES] = {"accounts", "notes"};

struct world {
    struct chaos chaos;
    struct arena arena;
    struct sim_client writers[WRITERS], consumer;
    bool busy[WRITERS];
    uint64_t next_fault_ns;
    int faults, commits, changes, resets, checks;
    struct memtable *copies[TABLES]; /* key to row, both as JSON */
    long updates[ACCOUNTS];          /* the column n of each account's last message */
    const char *resolved;
};

static int draw(struct world *world, size_t bound) {
    return (int)prng_below(sim_prng(world->chaos.cluster.sim), bound);
}

static const char *next_write(struct world *world, int writer) {
    static const char *const schema_changes[] = {
        "TRUNCATE notes; INSERT INTO notes SELECT i, i FROM generate_series(1, 9) i",
        "ALTER TABLE notes ADD extra int DEFAULT 7",
        "ALTER TABLE notes ADD extra serial",
        "ALTER TABLE notes DROP extra",
        "ALTER TABLE notes ALTER v TYPE text",
        "CREATE INDEX by_v ON notes (v)",
        "DROP INDEX by_v"};
    struct arena *arena = &world->arena;
    int a = draw(world, ACCOUNTS), b = (a + 1 + draw(world, ACCOUNTS - 1)) % ACCOUNTS;
    if (writer > 1)
        return arena_printf(arena,
                            "UPDATE accounts SET n = n + 1, balance = balance + CASE id WHEN %d "
                            "THEN 3 ELSE -3 END WHERE id IN (%d, %d)",
                            a, a, b);
    if (writer == 0 && draw(world, 4) == 0)
        return schema_changes[draw(world, ARRAY_LEN(schema_changes))];
    if (a % 3 == 0) return arena_printf(arena, "DELETE FROM notes WHERE id = %d", b);
    if (a % 3 == 1) return arena_printf(arena, "INSERT INTO notes VALUES (%d, %d)", b, a);
    return arena_printf(arena, "UPDATE notes SET id = %d WHERE id = %d", a, b);
}

static void inflict_fault(struct world *world) {
    struct chaos *chaos = &world->chaos;
    world->next_fault_ns = sim_now_ns(chaos->cluster.sim) + (uint64_t)draw(world, 1000) * NS_PER_MS;
    if (draw(world, 2) == 0) chaos_fault(chaos);
    sim_cluster_split(&chaos->cluster, chaos_machine(chaos),
                      arena_printf(&world->arena, "/101/1/%d", draw(world, ACCOUNTS)));
    chaos_transfer(chaos);
    chaos_merge(chaos);
    chaos_move(chaos);
    chaos_check_alive(chaos);
    if (++world->faults < FAULTS) return;
    sim_heal(chaos->cluster.sim);
    chaos_restart_all(chaos);
}

static void step(struct world *world) {
    struct sim *sim = world->chaos.cluster.sim;
    if (sim_now_ns(sim) > 300 * NS_PER_S) fail_msg("the feed makes no progress");
    for (int i = 0; i < WRITERS; i++) {
        if (world->busy[i]) {
            enum sim_outcome outcome = sim_client_look(&world->writers[i]);
            world->busy[i] = outcome == SIM_RUNNING;
            world->commits += outcome == SIM_OK;
        } else if (world->faults < FAULTS && draw(world, 4) == 0) {
            sim_client_start(&world->writers[i], chaos_machine(&world->chaos), next_write(world, i),
                             TIMEOUT_NS);
            world->busy[i] = true;
        }
    }
    if (world->faults < FAULTS && sim_now_ns(sim) >= world->next_fault_ns) inflict_fault(world);
    sim_run(sim, 10 * NS_PER_MS);
}

/* Retries on any node while the workload goes on. Returns the rows. */
static char *ask(struct world *world, const char *sql) {
    struct sim_client *client = &world->consumer;
    for (uint64_t timeout_ns = TIMEOUT_NS;; timeout_ns += NS_PER_S / 10) {
        enum sim_outcome outcome = SIM_RUNNING;
        sim_client_start(client, chaos_machine(&world->chaos), sql, timeout_ns);
        for (; outcome == SIM_RUNNING; outcome = sim_client_look(client))
            step(world);
        if (outcome == SIM_OK) return arena_string(&world->arena, buf_slice(&client->rows));
        bool transient = strncmp(client->sqlstate, "40", 2) == 0 || client->sqlstate[0] == '5';
        if (outcome == SIM_FAILED && !transient) fail_msg("%s: SQLSTATE %s", sql, client->sqlstate);
    }
}

static const char *between(struct world *world, const char *line, const char *open,
                           const char *close) {
    const char *start = strstr(line, open);
    if (start == NULL) fail_msg("no %s in %s", open, line);
    start = start != NULL ? start + strlen(open) : line;
    return arena_string(&world->arena, slice_of(start, (size_t)(strstr(start, close) - start)));
}

static void apply(struct world *world, const char *line) {
    int table = strstr(line, "public.accounts") != NULL ? TABLE_ACCOUNTS : TABLE_NOTES;
    if (strcmp(between(world, line, "\"timestamp\":\"", "\""), world->resolved) <= 0)
        fail_msg("%s arrived after %s was resolved", line, world->resolved);
    if (strstr(line, "\"reset\":") != NULL) {
        memtable_clear(world->copies[table]);
        world->resets++;
        return;
    }
    const char *id = between(world, line, "\"key\":{\"id\":", "}");
    const char *row = between(world, line, "\"row\":", ",\"timestamp\"");
    world->changes++;
    if (strcmp(row, "null") == 0)
        (void)memtable_remove(world->copies[table], slice_of_string(id));
    else
        assert_status(STATUS_OK, memtable_put(world->copies[table], slice_of_string(id),
                                              slice_of_string(row)));
    if (table == TABLE_ACCOUNTS) /* every version, once and in order */
        assert_int_equal(++world->updates[strtol(id, NULL, 10)],
                         strtol(between(world, row, "\"n\":", "}"), NULL, 10));
}

static void compare(struct world *world, int table) {
    struct buf copy = BUF_INIT;
    long total = 0;
    struct memtable_iterator it = memtable_iterator_of(world->copies[table]);
    for (memtable_seek_first(&it); memtable_valid(&it); memtable_next(&it)) {
        const char *row = arena_string(&world->arena, memtable_value(&it));
        buf_printf(&copy, "%s\n", row);
        if (table == TABLE_ACCOUNTS)
            total += strtol(between(world, row, "\"balance\":", ","), NULL, 10);
    }
    if (table == TABLE_ACCOUNTS) assert_int_equal(ACCOUNTS * BALANCE, total);
    const char *rows =
        ask(world,
            arena_printf(&world->arena,
                         "SELECT row_to_json(t) FROM %s t AS OF SYSTEM TIME %s ORDER BY id::text",
                         table_names[table], world->resolved));
    assert_string_equal(rows, arena_string(&world->arena, buf_slice(&copy)));
    buf_deinit(&copy);
}

/* From the acknowledged position to the next resolved timestamp. Returns the number of changes. */
static int consume_interval(struct world *world) {
    const char *cursor = "NULL";
    int earlier = world->changes + world->resets;
    while (cursor != NULL) {
        char *rows =
            ask(world, arena_printf(&world->arena,
                                    "READ FEED f WITH (cursor = %s, max_rows = %d, wait = 0)",
                                    cursor, 1 + draw(world, 40)));
        for (char *line = strsep(&rows, "\n"); rows != NULL; line = strsep(&rows, "\n")) {
            if (strstr(line, "{\"table\":") == line) {
                apply(world, line);
            } else if (strstr(line, "{\"continue\":") == line) {
                cursor = arena_printf(&world->arena, "'%s'", between(world, line, ":\"", "\""));
            } else {
                world->resolved = between(world, line, "{\"resolved\":\"", "\"");
                cursor = NULL;
            }
        }
    }
    for (int table = 0; table < TABLES; table++)
        compare(world, table);
    world->checks++;
    (void)ask(world, arena_printf(&world->arena, "ACKNOWLEDGE FEED f TO %s", world->resolved));
    return world->changes + world->resets - earlier;
}

static void set_up(struct world *world, uint64_t seed) {
    struct sim_cluster *cluster = &world->chaos.cluster;
    arena_init(&world->arena, 0);
    world->resolved = "";
    chaos_prepare(&world->chaos, seed);
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster->options[node].retention_ns = NS_PER_S;
        cluster->options[node].range_size_bytes = seed % 2 == 1 ? 8192 : 0;
    }
    sim_cluster_form(cluster);
    sim_client_init(&world->consumer, cluster);
    for (int i = 0; i < WRITERS; i++)
        sim_client_init(&world->writers[i], cluster);
    for (int table = 0; table < TABLES; table++)
        world->copies[table] = memtable_new(&(struct memtable_options){0});
    sim_client_surely(&world->consumer,
                      "CREATE TABLE accounts (id int PRIMARY KEY, balance int, n int)");
    sim_client_surely(&world->consumer,
                      arena_printf(&world->arena,
                                   "CREATE TABLE notes (id int PRIMARY KEY, v int) %s",
                                   seed % 4 < 2 ? "WITH (hash_shards = 3)" : ""));
    /* With a slow disk and one row per commit piece, this outlasts sim_client_surely's timeout. */
    const char *load =
        arena_printf(&world->arena, "INSERT INTO accounts SELECT generate_series(0, %d), %d, 1",
                     ACCOUNTS - 1, BALANCE);
    assert_int_equal(SIM_OK, sim_client_run(&world->consumer, 1, load, 60 * NS_PER_S));
    sim_client_surely(&world->consumer, "CREATE FEED f FOR accounts, notes WITH (initial_scan)");
    chaos_join(&world->chaos);
    world->next_fault_ns = sim_now_ns(cluster->sim) + 2 * NS_PER_S;
}

static void run_history(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    set_up(world, seed);
    while (consume_interval(world) > 0 || world->faults < FAULTS) {
    }
    const struct chaos *chaos = &world->chaos;
    printf("%d commits, %d changes, %d resets, %d checks; %d crashes, %d moves, %d merges\n",
           world->commits, world->changes, world->resets, world->checks, chaos->crashes,
           chaos->moves, chaos->merges);
    assert_true(world->changes > ACCOUNTS);
    sim_client_deinit(&world->consumer);
    for (int i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i]);
    for (int table = 0; table < TABLES; table++)
        memtable_free(world->copies[table]);
    sim_cluster_stop(&world->chaos.cluster);
    arena_deinit(&world->arena);
    mem_free(world);
}

TEST("1", 0, a_feeds_copy_equals_its_tables_at_every_resolved_timestamp) {
    TEST_LIMIT(3600000);
    for_each_seed(3, run_history);
}
