/* test_sim_outcome.c - a gateway that is cut off while its client's commit is at the leader.
 *
 * Nobody tells the gateway what became of it. It has to say just that, with SQLSTATE 40003: not
 * that the statement was cancelled or failed, and not by doing it again. */
#include <string.h>

#include "harness.h"
#include "sim_client.h"
#include "store.h"

enum { NODES = 3 };

struct scene {
    struct sim_cluster cluster;
    struct sim_client client;
    uint64_t leader, gateway;
};

static void say(struct scene *scene, const char *sql) {
    assert_int_equal(SIM_OK, sim_client_run(&scene->client, scene->gateway, sql, 20 * NS_PER_S));
}

static void begin(struct scene *scene, uint64_t seed) {
    sim_cluster_prepare(&scene->cluster, &(struct sim_options){.seed = seed}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        scene->cluster.options[node].leaders_apart = true; /* the leader stays who it is */
    sim_cluster_form(&scene->cluster);
    sim_client_init(&scene->client, &scene->cluster);
    sim_client_surely(&scene->client, "CREATE TABLE t (v INT)");
    scene->leader = sim_cluster_leader(&scene->cluster);
    scene->gateway = scene->leader % NODES + 1;
    say(scene, "INSERT INTO t VALUES (0)"); /* from now on the gateway knows the table */
}

static void finish(struct scene *scene) {
    sim_client_deinit(&scene->client);
    sim_cluster_stop(&scene->cluster);
}

/* Only a command that writes takes latches. */
static bool commit_is_at_the_leader(void *arg) {
    const struct scene *scene = arg;
    struct cairn_node *leader = sim_node(scene->cluster.sim, scene->leader);
    return store_status(cairn_node_store(leader)).latches > 0;
}

static void lose_the_answer(struct scene *scene, const char *sql) {
    struct sim *sim = scene->cluster.sim;
    sim_client_start(&scene->client, scene->gateway, sql, 300 * NS_PER_S);
    assert_true(sim_run_until(sim, commit_is_at_the_leader, scene, 20 * NS_PER_S));
    for (uint64_t node = 1; node <= NODES; node++)
        if (node != scene->gateway) sim_cut(sim, scene->gateway, node, true);
    while (sim_client_look(&scene->client) == SIM_RUNNING)
        sim_run(sim, 100 * NS_PER_MS);
    assert_string_equal("40003", scene->client.sqlstate);
    sim_heal(sim);
    sim_run(sim, 5 * NS_PER_S); /* the gateway finds the leader again */
}

static void expect_rows(struct scene *scene, const char *rows) {
    sim_client_surely(&scene->client, "SELECT v FROM t ORDER BY v");
    assert_slice_equal(slice_of_string(rows), buf_slice(&scene->client.rows));
}

TEST("1", 0, a_statement_whose_commit_is_not_answered_has_an_unknown_outcome_and_is_done_once) {
    struct scene scene;
    begin(&scene, 1);
    lose_the_answer(&scene, "INSERT INTO t VALUES (1)");
    expect_rows(&scene, "0\n1\n");
    finish(&scene);
}

TEST("1", 0, a_transaction_whose_commit_is_not_answered_has_an_unknown_outcome) {
    struct scene scene;
    begin(&scene, 2);
    say(&scene, "BEGIN");
    say(&scene, "INSERT INTO t VALUES (1)");
    lose_the_answer(&scene, "COMMIT");
    expect_rows(&scene, "0\n1\n");
    finish(&scene);
}

TEST("1", 0, a_statement_timeout_does_not_hide_that_the_outcome_is_unknown) {
    struct scene scene;
    begin(&scene, 3);
    say(&scene, "SET statement_timeout = '1s'");
    lose_the_answer(&scene, "INSERT INTO t VALUES (1)");
    say(&scene, "BEGIN");
    say(&scene, "INSERT INTO t VALUES (2)");
    lose_the_answer(&scene, "COMMIT");
    expect_rows(&scene, "0\n1\n2\n");
    finish(&scene);
}
