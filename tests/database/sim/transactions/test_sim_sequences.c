/* test_sim_sequences.c - a busy sequence hands out values from a window, and never one twice. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cairn_node_internal.h"
#include "chaos.h"
#include "harness.h"
#include "mem.h"

enum { CALLERS = 6, FAULTS = 30, WINDOW_VALUES = 128, VALUES_MAX = 1 << 20 };
#define STEP_NS (2 * NS_PER_MS)
#define TIMEOUT_NS (3 * NS_PER_S)

struct caller {
    struct sim_client client;
    bool is_running;
    long floor; /* the largest value that had been returned when its statement began */
};

static struct world {
    struct chaos chaos;
    struct sim_client admin;
    struct caller callers[CALLERS];
    bool is_given[VALUES_MAX];
    long given, largest;
} *world;

/* The last two close the window. While they hold the row's lock, nobody else gets a value. */
static const char *const statements[] = {
    "SELECT nextval('s')", "SELECT nextval('s') FROM generate_series(1, 7)",
    "BEGIN; ALTER SEQUENCE s RESTART; ROLLBACK; SELECT nextval('s')",
    "ALTER SEQUENCE s INCREMENT 1; SELECT setval('s', nextval('s'))"};

static uint64_t draw(uint64_t bound) {
    return prng_below(sim_prng(world->chaos.cluster.sim), bound);
}

static const char *rows_of(struct sim_client *client) {
    buf_append_byte(&client->rows, 0);
    return (const char *)client->rows.data;
}

static long ask(const char *sql) {
    sim_client_surely(&world->admin, sql);
    return strtol(rows_of(&world->admin), NULL, 10);
}

static void prepare_calm(uint32_t feature_level) {
    world = MEM_NEW(struct world);
    sim_cluster_prepare(&world->chaos.cluster, &(struct sim_options){.seed = 1}, NODES);
    for (int node = 1; node <= NODES; node++)
        world->chaos.cluster.options[node].max_feature_level = feature_level;
}

/* The sequence gets the ID 102, so a range boundary at /102 moves it to a new range. */
static void form(void) {
    sim_cluster_form(&world->chaos.cluster);
    sim_client_init(&world->admin, &world->chaos.cluster);
    for (int i = 0; i < CALLERS; i++)
        sim_client_init(&world->callers[i].client, &world->chaos.cluster);
    ask("CREATE TABLE IF NOT EXISTS a (n int); CREATE TABLE IF NOT EXISTS b (n int);"
        "CREATE SEQUENCE IF NOT EXISTS s");
}

static void stop(void) {
    sim_client_deinit(&world->admin);
    for (int i = 0; i < CALLERS; i++)
        sim_client_deinit(&world->callers[i].client);
    sim_cluster_stop(&world->chaos.cluster);
    mem_free(world);
}

/* The values of one statement are consecutive, new, and above all that were returned before it. */
static void check_values(struct caller *caller) {
    char *end = NULL;
    long previous = 0;
    for (const char *at = rows_of(&caller->client); *at != '\0'; at = end + 1) {
        long value = strtol(at, &end, 10);
        assert_in_range(value, 1, VALUES_MAX - 1);
        if (world->is_given[value]) fail_msg("%ld was given twice", value);
        if (value <= caller->floor) fail_msg("%ld was given after %ld", value, caller->floor);
        if (previous != 0) assert_int_equal(previous + 1, value);
        world->is_given[value] = true;
        world->given++;
        if (value > world->largest) world->largest = value;
        previous = value;
    }
}

/* Returns whether the caller is free for another statement. */
static bool collect(struct caller *caller) {
    if (!caller->is_running) return true;
    enum sim_outcome outcome = sim_client_look(&caller->client);
    if (outcome == SIM_RUNNING) return false;
    if (outcome == SIM_OK) check_values(caller);
    if (outcome == SIM_FAILED) { /* a new session, outside any transaction block */
        sim_client_deinit(&caller->client);
        sim_client_init(&caller->client, &world->chaos.cluster);
    }
    caller->is_running = false;
    return true;
}

static void step(void) {
    for (uint64_t i = 0; i < CALLERS; i++) {
        struct caller *caller = &world->callers[i];
        if (!collect(caller)) continue;
        size_t statement = draw(300) == 0 ? 2 + draw(2) : draw(8) == 0;
        caller->floor = world->largest;
        caller->is_running = true;
        sim_client_start(&caller->client, 1 + i % NODES, statements[statement], TIMEOUT_NS);
    }
    sim_run(world->chaos.cluster.sim, STEP_NS);
}

static void finish_statements(void) {
    for (int i = 0; i < CALLERS; i++)
        while (!collect(&world->callers[i]))
            sim_run(world->chaos.cluster.sim, STEP_NS);
}

static uint64_t commits(void) {
    uint64_t total = 0;
    for (uint64_t node = 1; node <= NODES; node++) {
        struct metrics *metrics = cairn_node_metrics(sim_node(world->chaos.cluster.sim, node));
        total += metrics_counter(metrics, "cairn_txn_commits_total", "")->value;
    }
    return total;
}

/* Returns how many commits that took. */
static uint64_t call_in_a_loop(void) {
    uint64_t before = commits();
    ask("DO $$ BEGIN FOR i IN 1..1000 LOOP PERFORM nextval('s'); END LOOP; END $$");
    return commits() - before;
}

static void crash_and_restart_all(void) {
    for (uint64_t node = 1; node <= NODES; node++)
        sim_crash(world->chaos.cluster.sim, node, LOSE_ALL_UNSYNCED);
    for (uint64_t node = 1; node <= NODES; node++)
        sim_cluster_restart(&world->chaos.cluster, node);
}

TEST("1", 0, callers_on_all_nodes_leave_no_gap_and_neither_does_a_later_crash) {
    prepare_calm(FEATURE_LEVEL_MAX);
    form();
    while (world->given < 3000)
        step();
    finish_statements();
    assert_int_equal(world->given, world->largest);
    assert_int_equal(world->largest, ask("SELECT last_value FROM s"));
    assert_int_equal(world->largest, ask("SELECT last_value FROM pg_sequences"));
    sim_run(world->chaos.cluster.sim, NS_PER_S);
    crash_and_restart_all();
    assert_int_equal(world->largest + 1, ask("SELECT nextval('s')"));
    stop();
}

TEST("1", 0, a_loop_needs_few_commits_and_a_crash_skips_at_most_one_window) {
    prepare_calm(FEATURE_LEVEL_MAX);
    form();
    assert_in_range(call_in_a_loop(), 1, 30);
    crash_and_restart_all();
    assert_in_range(ask("SELECT nextval('s')"), 1002, 1001 + WINDOW_VALUES);
    stop();
}

TEST("1", 0, no_window_is_reserved_below_level_8) {
    prepare_calm(FEATURE_LEVEL_MIN);
    form();
    assert_true(call_in_a_loop() >= 1000);
    crash_and_restart_all();
    assert_int_equal(1001, ask("SELECT nextval('s')"));
    stop();
}

TEST("1", 0, a_window_respects_the_options_of_its_sequence) {
    static const struct {
        const char *options;
        long last;
    } cases[] = {
        {"INCREMENT -3 MINVALUE -9000 RESTART 0", -2997},
        {"INCREMENT 1 MINVALUE 1 MAXVALUE 1000 RESTART 1", 1000},
        {"MAXVALUE 300 CYCLE RESTART 1", 100},
        {"NO MAXVALUE CACHE 7 RESTART 1", 1001},
        {"CACHE 1 INCREMENT 18000000000000000 MINVALUE -9000000000000000000 "
         "RESTART -9000000000000000000",
         8982000000000000000},
    };
    prepare_calm(FEATURE_LEVEL_MAX);
    form();
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char *alter = mem_printf("ALTER SEQUENCE s %s", cases[i].options);
        ask(alter);
        mem_free(alter);
        call_in_a_loop();
        assert_int_equal(cases[i].last, ask("SELECT last_value FROM s"));
    }
    stop();
}

static void inflict_fault(void) {
    struct chaos *chaos = &world->chaos;
    if (draw(3) == 0) chaos_fault(chaos);
    if (draw(3) == 0) sim_cluster_split(&chaos->cluster, chaos_machine(chaos), "/102");
    if (draw(6) == 0) sim_pause(chaos->cluster.sim, chaos_machine(chaos), draw(2 * NS_PER_S));
    chaos_transfer(chaos);
    chaos_transfer(chaos);
    chaos_merge(chaos);
    chaos_check_alive(chaos);
}

static void run_history(uint64_t seed) {
    world = MEM_NEW(struct world);
    chaos_prepare(&world->chaos, seed);
    form();
    for (int faults = 0; faults < FAULTS; step()) {
        if (draw(100) != 0) continue;
        inflict_fault();
        faults++;
    }
    sim_heal(world->chaos.cluster.sim);
    chaos_restart_all(&world->chaos);
    for (long before = world->given; world->given < before + WINDOW_VALUES;)
        step();
    finish_statements();
    printf("%ld values up to %ld\n", world->given, world->largest);
    stop();
}

TEST("1", 0, no_value_is_given_twice_under_faults) { for_each_seed(8, run_history); }
