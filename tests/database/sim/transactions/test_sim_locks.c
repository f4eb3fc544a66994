/* test_sim_locks.c - transactions with shared locks, savepoints, foreign keys and advisory locks,
 * while ranges split and leaders lose their locks. No child loses its parent, no update is lost,
 * and without faults nobody waits for ever. CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs
 * n. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "sim_client.h"

enum { NODES = 3, CLIENTS = 5, IDS = 6, STATEMENTS = 3 };
#define TIMEOUT_NS (40 * NS_PER_S)

struct worker {
    struct sim_client client;
    uint64_t node;
    unsigned sent; /* statements of the current transaction; 0: it is idle */
    bool failed;
};

struct world {
    struct sim_cluster cluster;
    struct sim_client admin;
    struct worker workers[CLIENTS];
    unsigned commits, unanswered;
};

static int pick(struct world *world, size_t count) {
    return (int)prng_below(sim_prng(world->cluster.sim), count);
}

static struct world *world_new(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = seed}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        world->cluster.options[node].range_size_bytes = 512;
    sim_cluster_form(&world->cluster);
    sim_client_init(&world->admin, &world->cluster);
    for (int i = 0; i < CLIENTS; i++)
        sim_client_init(&world->workers[i].client, &world->cluster);
    sim_client_surely(&world->admin,
                      "CREATE TABLE parent (id int PRIMARY KEY, code int UNIQUE, n int DEFAULT 0);"
                      "CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE,"
                      " code int REFERENCES parent (code) ON DELETE CASCADE);"
                      "CREATE TABLE account (id int PRIMARY KEY, n int);"
                      "INSERT INTO parent SELECT i, i FROM generate_series(0, 5) i;"
                      "INSERT INTO account SELECT id, 0 FROM parent");
    return world;
}

static void world_free(struct world *world) {
    sim_client_deinit(&world->admin);
    for (int i = 0; i < CLIENTS; i++)
        sim_client_deinit(&world->workers[i].client);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

static void check_data(struct world *world) {
    sim_client_surely(&world->admin,
                      "SELECT (SELECT sum(n) FROM account), (SELECT count(*) - count(DISTINCT code "
                      "+ n - n) FROM parent),"
                      " count(*) FROM child c WHERE id >= 0 AND id NOT IN (SELECT id FROM parent)"
                      " OR code >= 0 AND code NOT IN (SELECT code FROM parent)");
    assert_slice_equal(SLICE_LITERAL("0|0|0\n"), buf_slice(&world->admin.rows));
    sim_cluster_check(&world->cluster);
}

static void send_next(struct world *world, struct worker *worker) {
    static const char *const begins[] = {"BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ",
                                         "BEGIN ISOLATION LEVEL READ COMMITTED"};
    static const char *const statements[] = {
        "INSERT INTO child VALUES (%d, NULL)",
        "INSERT INTO child VALUES (NULL, %d)",
        "INSERT INTO parent VALUES (%d, %d) ON CONFLICT DO NOTHING",
        "INSERT INTO parent VALUES (%d, %d) ON CONFLICT (code) DO UPDATE SET n = 0",
        "UPDATE parent SET n = n + 1 WHERE id + 0 = %d",
        "UPDATE parent SET code = %d WHERE id = %d",
        "DELETE FROM parent WHERE id = %d AND code <> %d",
        ("UPDATE account SET n = n + 1 WHERE id + 0 = %d;"
         "UPDATE account SET n = n - 1 WHERE id = %d"),
        "SAVEPOINT s; UPDATE account SET n = 9 WHERE id IN (%d, %d); ROLLBACK TO s",
        "SELECT n FROM account WHERE id IN (%d, %d) FOR SHARE",
        "SELECT pg_advisory_xact_lock(%d / 3)"};
    char text[160];
    if (worker->sent == 0) worker->node = 1 + (uint64_t)pick(world, NODES);
    if (worker->failed) worker->sent = STATEMENTS + 1;
    const char *format = worker->sent == 0 ? begins[pick(world, ARRAY_LEN(begins))]
                         : worker->sent > STATEMENTS
                             ? "COMMIT"
                             : statements[pick(world, ARRAY_LEN(statements))];
    int first = pick(world, IDS), second = pick(world, IDS);
    (void)snprintf(text, sizeof text, format, first, second);
    sim_client_start(&worker->client, worker->node, text, TIMEOUT_NS);
    worker->sent++;
}

/* False: it is idle. */
static bool advance(struct world *world, struct worker *worker, bool may_begin) {
    enum sim_outcome outcome = worker->sent > 0 ? sim_client_look(&worker->client) : SIM_OK;
    if (outcome == SIM_RUNNING) return true;
    world->unanswered += outcome == SIM_UNKNOWN;
    worker->failed |= outcome != SIM_OK;
    if (worker->sent > STATEMENTS + 1) {
        world->commits += !worker->failed;
        worker->sent = 0;
        worker->failed = false;
    }
    if (worker->sent > 0 || may_begin) send_next(world, worker);
    return worker->sent > 0;
}

static bool tick(struct world *world, bool may_begin) {
    bool busy = false;
    for (int i = 0; i < CLIENTS; i++)
        busy |= advance(world, &world->workers[i], may_begin);
    sim_run(world->cluster.sim, (uint64_t)(1 + pick(world, 30)) * NS_PER_MS);
    return busy;
}

static void run_phase(struct world *world, bool crashes) {
    enum { TICKS = 200 };
    uint64_t victim = 0;
    for (int i = 0; i < TICKS; i++) {
        if (crashes && i == TICKS / 4) victim = sim_cluster_leader(&world->cluster);
        if (victim != 0 && i == TICKS / 4) sim_crash(world->cluster.sim, victim, LOSE_SOME);
        tick(world, true);
    }
    if (victim != 0) sim_cluster_restart(&world->cluster, victim);
    while (tick(world, false)) {
    }
    check_data(world);
}

TEST("1", 0, random_transactions_keep_constraints_and_end) {
    const char *one = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = one ? strtoull(one, NULL, 10) : 1;
    uint64_t last = one ? first : many ? strtoull(many, NULL, 10) : 3;
    TEST_LIMIT(600000);
    for (uint64_t seed = first; seed <= last; seed++) {
        printf("CAIRN_SEED=%llu\n", (unsigned long long)seed);
        struct world *world = world_new(seed);
        run_phase(world, false);
        assert_int_equal(0, world->unanswered);
        run_phase(world, true);
        run_phase(world, true);
        assert_true(world->commits >= CLIENTS);
        world_free(world);
    }
}

/* Runs `change` after a failover has dropped the locks of an open insert, and commits the
 * insert. */
static enum sim_outcome commit_child_after(const char *change) {
    struct world *world = world_new(1);
    struct sim_client *client = &world->workers[0].client;
    uint64_t leader = sim_cluster_leader(&world->cluster), gateway = leader % NODES + 1;
    const char *insert = "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO child VALUES (1, 2)";
    assert_int_equal(SIM_OK, sim_client_run(client, gateway, insert, TIMEOUT_NS));
    sim_crash(world->cluster.sim, leader, LOSE_SOME);
    sim_client_surely(&world->admin, change);
    enum sim_outcome outcome = sim_client_run(client, gateway, "COMMIT", TIMEOUT_NS);
    if (outcome != SIM_OK) assert_string_equal("40001", client->sqlstate);
    check_data(world);
    world_free(world);
    return outcome;
}

TEST("1", 0, a_child_whose_locks_are_lost_does_not_commit) {
    assert_int_equal(SIM_FAILED, commit_child_after("UPDATE parent SET n = 1"));
    assert_int_equal(SIM_FAILED, commit_child_after("DELETE FROM parent WHERE id = 1"));
    assert_int_equal(SIM_FAILED, commit_child_after("UPDATE parent SET code = 9 WHERE id = 2"));
}

/* ---- the lease of an advisory lock ---------------------------------------------------------- */

enum { HOLDER_NODE = 3 };

static void run_ok(struct sim_client *client, uint64_t node, const char *sql) {
    if (sim_client_run(client, node, sql, TIMEOUT_NS) != SIM_OK)
        fail_msg("%s: %s", client->sqlstate, sql);
}

static void assert_row(struct sim_client *client, uint64_t node, const char *sql, const char *row) {
    run_ok(client, node, sql);
    buf_append_byte(&client->rows, 0);
    assert_string_equal(row, (const char *)client->rows.data);
}

/* `last` is sent while the node is paused, so it arrives before the node can try to renew. */
static void lose_lock(const char *first, const char *last) {
    struct world *world = world_new(1);
    struct sim_client *holder = &world->workers[0].client, *next = &world->workers[1].client;
    run_ok(next, 1, "CREATE TABLE ledger AS SELECT 0 AS n");
    run_ok(holder, HOLDER_NODE, first);
    sim_pause(world->cluster.sim, HOLDER_NODE, 30 * NS_PER_S);
    run_ok(next, 1, "SELECT pg_advisory_lock(1)");
    assert_int_not_equal(SIM_OK, sim_client_run(holder, HOLDER_NODE, last, TIMEOUT_NS));
    sim_run(world->cluster.sim, 10 * NS_PER_S);
    assert_row(next, 1, "SELECT count(*), sum(n) FROM ledger", "1|0\n");
    assert_row(next, 1, "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory'", "1\n");
    world_free(world);
}

TEST("1", 0, a_session_whose_advisory_lock_has_expired_commits_nothing) {
    lose_lock("SELECT pg_advisory_lock(1)", "UPDATE ledger SET n = 1");
    lose_lock("SELECT pg_advisory_lock_shared(1)", "SELECT pg_advisory_unlock_shared(1)");
    lose_lock("BEGIN; SELECT pg_advisory_xact_lock(1); INSERT INTO ledger VALUES (1)", "COMMIT");
}

TEST("1", 0, advisory_locks_survive_short_pauses_of_their_node_and_of_the_others) {
    struct world *world = world_new(1);
    struct sim *sim = world->cluster.sim;
    struct sim_client *holder = &world->workers[0].client, *next = &world->workers[1].client;
    run_ok(holder, HOLDER_NODE, "SELECT count(pg_advisory_lock(g)) FROM generate_series(1, 300) g");
    for (int round = 0; round < 5; round++) { /* at each phase of the renewal interval */
        sim_pause(sim, HOLDER_NODE, 8 * NS_PER_S);
        sim_run(sim, 15 * NS_PER_S);
        sim_pause(sim, 1, 6 * NS_PER_S);
        sim_pause(sim, 2, 6 * NS_PER_S);
        sim_run(sim, 16 * NS_PER_S);
    }
    assert_row(next, 1, "SELECT pg_try_advisory_lock(1), pg_try_advisory_lock(300)", "f|f\n");
    assert_row(holder, HOLDER_NODE, "SELECT pg_advisory_unlock(300)", "t\n");
    world_free(world);
}
