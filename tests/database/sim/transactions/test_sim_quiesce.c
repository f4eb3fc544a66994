/* A forced transfer, and one from a draining node, let the row locks run out (store_quiesce.h). */
#include "cairn_node_internal.h"
#include "harness.h"
#include "mem.h"
#include "sim_client.h"
#include "store_quiesce.h"

#define LIMIT_NS (5 * NS_PER_S)

static struct sim_cluster cluster;
static struct sim_client holder, latecomer;
static uint64_t leader, heir;

static void run(struct sim_client *client, const char *sql) {
    if (sim_client_run(client, leader, sql, LIMIT_NS) != SIM_OK)
        fail_msg("%s: SQLSTATE %s", sql, client->sqlstate);
}

/* `holder` locks row 1. Row 9 lies in another range. */
static void lock_row(void) {
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, 3);
    for (uint64_t node = 1; node <= 3; node++)
        cluster.options[node].leaders_apart = true;
    sim_cluster_form(&cluster);
    sim_client_init(&holder, &cluster);
    sim_client_init(&latecomer, &cluster);
    sim_client_surely(&holder,
                      "CREATE TABLE t (id int PRIMARY KEY, n int);"
                      "CREATE SEQUENCE s; INSERT INTO t VALUES (1, 0), (2, 0), (3, 0), (9, 0)");
    sim_cluster_split(&cluster, 1, "/101/1/9");
    sim_run(cluster.sim, NS_PER_S);
    leader = sim_cluster_leader(&cluster);
    heir = leader % 3 + 1;
    run(&holder, "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET n = n + 1 WHERE id = 1");
    run(&latecomer, "BEGIN ISOLATION LEVEL READ COMMITTED; TABLE t");
}

static enum status request_transfer(bool force) {
    Cairn__RangeTransfer transfer = CAIRN__RANGE_TRANSFER__INIT;
    transfer.range = CAIRN_TABLES_RANGE;
    transfer.node_id = heir;
    transfer.force = force;
    struct cairn_node *node = sim_node(cluster.sim, leader);
    struct error error;
    return range_service_transfer(&node->range_service, &transfer, &error);
}

static void begin(void) {
    lock_row();
    assert_status(STATUS_OK, request_transfer(true));
}

static void end(void) {
    sim_client_deinit(&holder);
    sim_client_deinit(&latecomer);
    sim_cluster_check(&cluster);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_holder_commits_before_the_transfer_and_new_lockers_go_on_after_it) {
    static const char *const lockers[] = {
        "UPDATE t SET n = n + 1 WHERE id = 2 RETURNING id",
        "SELECT id FROM t WHERE id = 2 FOR UPDATE NOWAIT",
        "SELECT id FROM t WHERE id > 1 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"};
    for (size_t i = 0; i < ARRAY_LEN(lockers); i++) {
        begin();
        sim_client_start(&latecomer, leader, lockers[i], LIMIT_NS);
        sim_run(cluster.sim, 300 * NS_PER_MS);
        assert_int_equal(SIM_RUNNING, sim_client_look(&latecomer));
        assert_int_equal(leader, sim_cluster_leader(&cluster));
        run(&holder, "UPDATE t SET n = n + 1 WHERE id = 3; COMMIT");
        sim_run(cluster.sim, 400 * NS_PER_MS);
        assert_int_equal(heir, sim_cluster_leader(&cluster));
        assert_int_equal(SIM_OK, sim_client_look(&latecomer));
        assert_slice_equal(SLICE_LITERAL("2\n"), buf_slice(&latecomer.rows));
        run(&latecomer, "COMMIT");
        end();
    }
}

TEST("1", 0, a_holder_that_calls_nextval_is_not_delayed) {
    begin();
    uint64_t began_ns = sim_now_ns(cluster.sim);
    run(&holder, "UPDATE t SET n = nextval('s') WHERE id = 3; COMMIT");
    assert_true(sim_now_ns(cluster.sim) - began_ns < STORE_QUIESCE_LIMIT_NS / 2);
    end();
}

/* Delaying the latecomer would close a cycle, which only the end of the second would break. */
TEST("1", 0, a_new_locker_passes_if_a_holder_waits_for_it_in_another_range) {
    begin();
    run(&latecomer, "TABLE t; COMMIT");
    run(&latecomer, "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET n = n + 1 WHERE id = 9");
    sim_client_start(&holder, leader, "UPDATE t SET n = n + 1 WHERE id = 9; COMMIT", LIMIT_NS);
    run(&latecomer, "UPDATE t SET n = n + 1 WHERE id = 2; COMMIT");
    sim_run(cluster.sim, 400 * NS_PER_MS);
    assert_int_equal(SIM_OK, sim_client_look(&holder));
    assert_int_equal(heir, sim_cluster_leader(&cluster));
    end();
}

TEST("1", 0, a_holder_that_stays_delays_the_transfer_by_a_second) {
    begin();
    run(&latecomer, "UPDATE t SET n = n + 1 WHERE id = 2");
    assert_int_equal(heir, sim_cluster_leader(&cluster));
    end();
}

/* A busy range is never free of locks, so the placer's attempts would all fail until it forces. */
TEST("1", 0, a_draining_node_transfers_without_force_once_its_holders_end_in_time) {
    lock_row();
    cairn_node_set_draining(sim_node(cluster.sim, leader), true);
    assert_status(STATUS_BUSY, request_transfer(false));
    sim_run(cluster.sim, 2 * STORE_QUIESCE_LIMIT_NS);
    assert_int_equal(leader, sim_cluster_leader(&cluster));
    assert_status(STATUS_BUSY, request_transfer(false));
    sim_client_start(&latecomer, leader, "UPDATE t SET n = n + 1 WHERE id = 2", LIMIT_NS);
    sim_run(cluster.sim, 300 * NS_PER_MS);
    assert_int_equal(SIM_RUNNING, sim_client_look(&latecomer));
    run(&holder, "COMMIT");
    sim_run(cluster.sim, 400 * NS_PER_MS);
    assert_int_equal(heir, sim_cluster_leader(&cluster));
    assert_int_equal(SIM_OK, sim_client_look(&latecomer));
    run(&latecomer, "COMMIT");
    end();
}
