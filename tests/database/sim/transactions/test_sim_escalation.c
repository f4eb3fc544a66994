/* test_sim_escalation.c - whom the table lock of a large write holds back, and whom it must leave
 * alone. The thresholds are lowered, so that a write of 100 rows is large. */
#include "harness.h"
#include "mem.h"
#include "sim_client.h"
#include "threshold.h"

enum session { LARGE = 1, OTHER, THIRD, NODES = THIRD }; /* each uses the node of its number */
#define TIMEOUT_NS (30 * NS_PER_S)

struct world {
    struct sim_cluster cluster;
    struct thresholds thresholds;
    struct sim_client clients[NODES + 1];
};

static void start(struct world *world, enum session session, const char *sql) {
    sim_client_start(&world->clients[session], session, sql, TIMEOUT_NS);
}

/* Returns the SQLSTATE, or "ok". */
static const char *finish(struct world *world, enum session session) {
    enum sim_outcome outcome;
    while ((outcome = sim_client_look(&world->clients[session])) == SIM_RUNNING)
        sim_run(world->cluster.sim, 10 * NS_PER_MS);
    return outcome == SIM_OK ? "ok" : world->clients[session].sqlstate;
}

static void run(struct world *world, enum session session, const char *sql) {
    start(world, session, sql);
    assert_string_equal("ok", finish(world, session));
}

static void expect_rows(struct world *world, const char *sql, const char *rows) {
    run(world, LARGE, sql);
    assert_slice_equal(slice_of_string(rows), buf_slice(&world->clients[LARGE].rows));
}

static void start_blocked(struct world *world, enum session session, const char *sql) {
    start(world, session, sql);
    for (int i = 0; i < 25; i++) {
        sim_run(world->cluster.sim, 100 * NS_PER_MS);
        assert_int_equal(SIM_RUNNING, sim_client_look(&world->clients[session]));
    }
}

static struct world *world_with_lock_limit(uint64_t row_locks) {
    struct world *world = MEM_NEW(struct world);
    world->thresholds.values[THRESHOLD_ESCALATION_FEW_ROWS] = 10;
    world->thresholds.values[THRESHOLD_ESCALATION_MANY_ROWS] = 50;
    world->thresholds.values[THRESHOLD_ROW_LOCKS] = row_locks;
    sim_cluster_prepare(&world->cluster, &(struct sim_options){.seed = 1}, NODES);
    for (int node = 1; node <= NODES; node++)
        world->cluster.options[node].thresholds = &world->thresholds;
    sim_cluster_form(&world->cluster);
    for (enum session session = LARGE; session <= THIRD; session++) {
        sim_client_init(&world->clients[session], &world->cluster);
        run(world, session, "SET default_transaction_isolation = 'read committed'");
    }
    run(world, LARGE,
        "CREATE TABLE t (id int PRIMARY KEY, n int); CREATE TABLE child (id int REFERENCES t);"
        "INSERT INTO t SELECT generate_series(0, 100); CREATE TABLE u AS SELECT * FROM t;"
        "CREATE SEQUENCE s");
    return world;
}

static struct world *world_new(void) { return world_with_lock_limit(0); }

static void world_free(struct world *world) {
    assert_true(world->thresholds.reached[THRESHOLD_ESCALATION_MANY_ROWS] > 0);
    for (int node = 1; node <= NODES; node++)
        sim_client_deinit(&world->clients[node]);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

TEST("1", 0, a_cycle_through_an_escalated_lock_has_no_victim) {
    static const struct {
        const char *held, *wanted;
    } cycles[] = {
        {"BEGIN; UPDATE u SET n = 1", "INSERT INTO u VALUES (-1); COMMIT"},
        {"BEGIN; UPDATE u SET n = 1 WHERE id = 1", "UPDATE u SET n = 2 WHERE id = 1; COMMIT"},
        {"BEGIN; SELECT pg_advisory_xact_lock(1)", "SELECT pg_advisory_xact_lock(1); COMMIT"},
        {"BEGIN; LOCK u", "SELECT FROM u; COMMIT"}};
    struct world *world = world_new();
    for (size_t i = 0; i < 2 * ARRAY_LEN(cycles); i++) {
        const char *last[] = {[LARGE] = cycles[i / 2].wanted,
                              [OTHER] = "UPDATE t SET n = 0 WHERE id = 0; COMMIT"};
        enum session first = i % 2 ? LARGE : OTHER, second = i % 2 ? OTHER : LARGE;
        run(world, LARGE, "BEGIN; UPDATE t SET n = 1 WHERE id > 0; SAVEPOINT p");
        run(world, OTHER, cycles[i / 2].held);
        start_blocked(world, first, last[first]);
        run(world, second, last[second]);
        assert_string_equal("ok", finish(world, first));
    }
    world_free(world);
}

TEST("1", 0, a_lock_that_the_client_took_after_escalation_is_not_released) {
    struct world *world = world_new();
    run(world, LARGE, "BEGIN; DELETE FROM t WHERE id > 0; LOCK t IN EXCLUSIVE MODE");
    run(world, OTHER, "BEGIN; LOCK u");
    start_blocked(world, LARGE, "SELECT FROM u");
    start(world, OTHER, "INSERT INTO t VALUES (-1)");
    assert_string_equal("40P01", finish(world, OTHER));
    world_free(world);
}

TEST("1", 0, an_update_of_other_columns_admits_key_checks_but_no_locking_reads) {
    struct world *world = world_new();
    run(world, LARGE, "BEGIN; UPDATE t SET n = 1 WHERE id > 0");
    run(world, OTHER, "INSERT INTO child VALUES (0), (1)");
    start_blocked(world, OTHER, "SELECT FROM t WHERE id = 0 FOR UPDATE");
    run(world, LARGE, "COMMIT");
    assert_string_equal("ok", finish(world, OTHER));
    world_free(world);
}

TEST("1", 0, key_checks_wait_for_a_write_that_removes_keys) {
    static const char *const writes[] = {"DELETE FROM t WHERE id > 0",
                                         "UPDATE t SET id = -id WHERE id > 0"};
    struct world *world = world_new();
    for (size_t i = 0; i < ARRAY_LEN(writes); i++) {
        run(world, LARGE, "BEGIN; UPDATE t SET n = 1 WHERE id > 0");
        run(world, LARGE, writes[i]);
        start_blocked(world, OTHER, "INSERT INTO child VALUES (0)");
        run(world, LARGE, "ROLLBACK");
        assert_string_equal("ok", finish(world, OTHER));
    }
    world_free(world);
}

TEST("1", 0, an_open_writer_of_another_row_causes_no_repetition) {
    static const char *const begins[] = {"BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ",
                                         "BEGIN ISOLATION LEVEL SERIALIZABLE"};
    for (size_t i = 0; i < ARRAY_LEN(begins); i++) {
        struct world *world = world_new();
        run(world, OTHER, "BEGIN; UPDATE t SET n = NULL WHERE id = 0");
        run(world, LARGE, begins[i]);
        run(world, LARGE,
            "UPDATE t SET n = (SELECT nextval('s')) WHERE id > 0 AND nextval('s') > 0");
        start_blocked(world, THIRD, "INSERT INTO t VALUES (-1)");
        run(world, OTHER, "INSERT INTO t VALUES (-2); COMMIT");
        run(world, LARGE, "COMMIT");
        expect_rows(world, "SELECT currval('s')", "101\n");
        world_free(world);
    }
}

TEST("1", 0, an_earlier_writer_may_finish_before_the_row_locks_run_out) {
    static const char *const begins[] = {"BEGIN", "BEGIN ISOLATION LEVEL REPEATABLE READ"};
    for (size_t i = 0; i < ARRAY_LEN(begins); i++) {
        struct world *world = world_with_lock_limit(1100);
        run(world, OTHER, "INSERT INTO t SELECT generate_series(101, 1200)");
        run(world, OTHER, "BEGIN; INSERT INTO t VALUES (-1)");
        run(world, LARGE, begins[i]);
        start(world, LARGE, "UPDATE t SET n = coalesce(n, 0) + 1 WHERE id > 0");
        run(world, OTHER, "SELECT pg_sleep(2); UPDATE t SET n = 10 WHERE id = 1200; COMMIT");
        assert_string_equal("ok", finish(world, LARGE));
        run(world, LARGE, "COMMIT");
        expect_rows(world, "SELECT n FROM t WHERE id = 1200", "11\n");
        world_free(world);
    }
}

TEST("1", 0, a_cascade_waits_like_any_other_writer) {
    struct world *world = world_new();
    run(world, LARGE, "CREATE TABLE c (id int REFERENCES t ON DELETE CASCADE, n int)");
    run(world, LARGE, "INSERT INTO c SELECT id FROM t");
    run(world, LARGE, "BEGIN; UPDATE c SET n = 1 WHERE id > 0");
    start_blocked(world, OTHER, "DELETE FROM t WHERE id = 0");
    run(world, LARGE, "COMMIT");
    assert_string_equal("ok", finish(world, OTHER));
    world_free(world);
}

TEST("1", 0, lock_table_still_waits_for_a_writer_that_escalation_has_passed) {
    struct world *world = world_new();
    run(world, OTHER, "BEGIN; INSERT INTO t VALUES (-1)");
    run(world, LARGE, "BEGIN; DELETE FROM t WHERE id > 0");
    start_blocked(world, LARGE, "LOCK t IN EXCLUSIVE MODE");
    run(world, OTHER, "COMMIT");
    assert_string_equal("ok", finish(world, LARGE));
    world_free(world);
}

TEST("1", 0, a_phantom_repeats_a_serializable_write_before_its_commit) {
    struct world *world = world_new();
    run(world, OTHER, "BEGIN; INSERT INTO t VALUES (-1)");
    run(world, LARGE, "BEGIN ISOLATION LEVEL SERIALIZABLE");
    start_blocked(world, LARGE, "UPDATE t SET n = 1");
    run(world, OTHER, "COMMIT");
    assert_string_equal("ok", finish(world, LARGE));
    run(world, LARGE, "COMMIT");
    expect_rows(world, "SELECT sum(n) FROM t", "102\n");
    world_free(world);
}
