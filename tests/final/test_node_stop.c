/* test_node_stop.c - how a node ends (final/start-and-stop.md): whatever it is doing,
 * it can be freed; and when it is asked to go, its clients and its peers hardly notice. */
#include "cairn_node_internal.h"
#include "property.h"
#include "sim_client.h"

enum { NODES = 3, MOMENTS = 40 };

#define LIMIT_NS (20 * NS_PER_S)
#define UPDATE "UPDATE stones SET grams = grams + 1 WHERE id = 1"

struct scene {
    struct sim_cluster cluster;
    struct sim_client client;
    uint64_t leader;
    unsigned may_stop; /* how often the node has said so */
};

static void begin(struct scene *scene, uint64_t nodes) {
    sim_cluster_prepare(&scene->cluster, &(struct sim_options){.seed = 1}, nodes);
    for (uint64_t node = 1; node <= nodes; node++)
        scene->cluster.options[node].engine_would_block_percent = 100; /* every read takes a lane */
    sim_cluster_form(&scene->cluster);
    sim_client_init(&scene->client, &scene->cluster);
    sim_client_surely(&scene->client, "CREATE TABLE stones (id int PRIMARY KEY, grams int)");
    sim_client_surely(&scene->client, "INSERT INTO stones VALUES (1, 0)");
    sim_run(scene->cluster.sim, 3 * NS_PER_S); /* the leaders gather at one node */
    scene->leader = sim_cluster_leader(&scene->cluster);
    scene->may_stop = 0;
}

static void finish(struct scene *scene) {
    sim_client_deinit(&scene->client);
    sim_cluster_stop(&scene->cluster);
}

static void open_transaction(struct scene *scene) {
    assert_int_equal(SIM_OK,
                     sim_client_run(&scene->client, scene->leader, "BEGIN; " UPDATE, LIMIT_NS));
}

static void expect_committed(struct scene *scene, bool committed) {
    const char *grams = committed ? "1\n" : "0\n";
    sim_client_surely(&scene->client, "SELECT grams FROM stones");
    if (!slice_equal(slice_of_string(grams), buf_slice(&scene->client.rows)))
        fail_msg("the client's transaction was %s", committed ? "rolled back" : "committed");
}

/* ---- cairn_node_stop ------------------------------------------------------------------------- */

TEST("start-and-stop.2", 1, a_node_stops_with_a_transaction_open) {
    struct scene scene;
    begin(&scene, NODES);
    open_transaction(&scene);
    sim_stop(scene.cluster.sim, scene.leader);
    expect_committed(&scene, false);
    finish(&scene);
}

TEST("start-and-stop.2", 2, a_node_stops_while_somebody_waits_for_a_lock_of_its_client) {
    struct scene scene;
    struct sim_client waiter;
    begin(&scene, NODES);
    open_transaction(&scene);
    sim_client_init(&waiter, &scene.cluster);
    sim_client_start(&waiter, scene.leader % NODES + 1,
                     "SELECT grams FROM stones WHERE id = 1 FOR UPDATE", LIMIT_NS);
    for (int i = 0; i < 10; i++) {
        assert_int_equal(SIM_RUNNING, sim_client_look(&waiter));
        sim_run(scene.cluster.sim, 20 * NS_PER_MS);
    }
    sim_stop(scene.cluster.sim, scene.leader);
    expect_committed(&scene, false);
    sim_client_deinit(&waiter);
    finish(&scene);
}

static bool count_down(void *events) { return (*(unsigned *)events)-- == 0; }

TEST("start-and-stop.2", 2, a_node_stops_at_any_moment_of_a_statement) {
    struct scene scene;
    begin(&scene, 1);
    for (unsigned moment = 0; moment < MOMENTS; moment++) {
        unsigned events = moment;
        sim_client_start(&scene.client, 1, UPDATE, LIMIT_NS);
        (void)!sim_run_until(scene.cluster.sim, count_down, &events, NS_PER_S);
        sim_stop(scene.cluster.sim, 1);
        sim_cluster_restart(&scene.cluster, 1);
        sim_client_surely(&scene.client, "UPDATE stones SET grams = 0");
    }
    finish(&scene);
}

/* The harness reports a crash. */
TEST("start-and-stop.1", 0, stopping_a_null_node_does_not_crash) { cairn_node_stop(NULL); }

TEST("start-and-stop.1", 3, a_node_stops_before_it_has_met_the_others) {
    struct sim_cluster cluster;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    sim_cluster_restart(&cluster, 1);
    sim_run(cluster.sim, NS_PER_S);
    assert_null(cairn_node_ranges(sim_node(cluster.sim, 1)));
    sim_stop(cluster.sim, 1);
    sim_cluster_stop(&cluster);
}

/* ---- cairn_node_shutdown --------------------------------------------------------------------- */

static void on_done(void *scene) { ((struct scene *)scene)->may_stop++; }
static bool may_stop(void *scene) { return ((struct scene *)scene)->may_stop > 0; }

static void ask_leader_to_go(struct scene *scene) {
    cairn_node_shutdown(sim_node(scene->cluster.sim, scene->leader), on_done, scene);
}

static void stop_leader(struct scene *scene) {
    if (!sim_run_until(scene->cluster.sim, may_stop, scene, 6 * NS_PER_S))
        fail_msg("six seconds after it was asked to shut down, the node is still waiting");
    sim_stop(scene->cluster.sim, scene->leader);
}

TEST("start-and-stop.4", 4, a_node_that_is_asked_to_go_lets_a_transaction_finish) {
    struct scene scene;
    begin(&scene, NODES);
    open_transaction(&scene);
    ask_leader_to_go(&scene);
    sim_run(scene.cluster.sim, NS_PER_S);
    if (scene.may_stop)
        fail_msg("a second after it was asked to shut down, the node is ready to stop:\n"
                 "it has not waited for a client in mid-transaction");
    if (sim_cluster_leader(&scene.cluster) != scene.leader)
        fail_msg("the node has transferred its leadership, and the client's row lock is gone");
    /* The farewell comes with the answer, which this client takes for a broken connection. */
    (void)sim_client_run(&scene.client, scene.leader, "COMMIT", LIMIT_NS);
    stop_leader(&scene);
    expect_committed(&scene, true);
    finish(&scene);
}

TEST("start-and-stop.4", 4, a_node_that_is_asked_to_go_leaves_a_leader_behind) {
    struct scene scene;
    begin(&scene, NODES);
    ask_leader_to_go(&scene);
    stop_leader(&scene);
    sim_run(scene.cluster.sim, 50 * NS_PER_MS);
    if (sim_cluster_leader(&scene.cluster) == 0)
        fail_msg("50 ms after the node has stopped, its range has no leader");
    finish(&scene);
}

static void expect_done_once(struct scene *scene) {
    sim_run(scene->cluster.sim, 7 * NS_PER_S);
    if (scene->may_stop != 1)
        fail_msg("the node has said %u times that it is ready to stop, not once", scene->may_stop);
}

/* It has no clients and no replicas, and so nothing to wait for. */
TEST("start-and-stop.4", 3,
     a_node_that_has_not_met_the_others_is_ready_to_stop_at_once_and_says_so_once) {
    struct scene scene = {.leader = 1};
    sim_cluster_prepare(&scene.cluster, &(struct sim_options){.seed = 1}, NODES);
    sim_cluster_restart(&scene.cluster, 1);
    ask_leader_to_go(&scene);
    sim_run(scene.cluster.sim, 100 * NS_PER_MS);
    if (!scene.may_stop) fail_msg("the node waits, although it has no client and leads nothing");
    expect_done_once(&scene);
    sim_cluster_stop(&scene.cluster);
}

TEST("start-and-stop.5", 5, a_client_that_never_commits_cannot_keep_a_node) {
    struct scene scene;
    begin(&scene, NODES);
    open_transaction(&scene);
    ask_leader_to_go(&scene);
    sim_run(scene.cluster.sim, 4 * NS_PER_S);
    if (!scene.client.broken)
        fail_msg(
            "four seconds after the node was asked to shut down, a client that never commits is "
            "still connected");
    stop_leader(&scene);
    expect_committed(&scene, false);
    finish(&scene);
}

TEST("start-and-stop.5", 5, asking_a_node_again_does_not_put_its_end_off) {
    struct scene scene;
    begin(&scene, NODES);
    open_transaction(&scene);
    for (int second = 0; second < 6 && !scene.may_stop; second++) {
        ask_leader_to_go(&scene);
        sim_run(scene.cluster.sim, NS_PER_S);
    }
    if (!scene.may_stop)
        fail_msg("the node is asked to shut down once a second, and after six it is still waiting");
    finish(&scene);
}

/* Its COMMIT waits for a majority that the node cannot reach. */
TEST("start-and-stop.5", 5, a_client_that_cannot_be_sent_away_cannot_keep_a_node) {
    struct scene scene;
    begin(&scene, NODES);
    open_transaction(&scene);
    for (uint64_t node = 1; node <= NODES; node++)
        if (node != scene.leader) sim_cut(scene.cluster.sim, scene.leader, node, true);
    sim_client_start(&scene.client, scene.leader, "COMMIT", LIMIT_NS);
    ask_leader_to_go(&scene);
    if (!sim_run_until(scene.cluster.sim, may_stop, &scene, 6 * NS_PER_S))
        fail_msg("six seconds after it was asked to shut down, the node still waits for a session");
    sim_heal(scene.cluster.sim);
    expect_done_once(&scene);
    finish(&scene);
}

/* ---- generated shutdowns --------------------------------------------------------------------- */

enum { TICK_MS = 100, GRACE_MS = 3000, FAREWELL_MS = 2000, NEVER_MS = 9000 };

/* What the clients of the leader do. One more is always idle. */
struct clients {
    unsigned commit_ms; /* of a transaction; NEVER_MS: there is none */
    bool abandons;      /* another transaction is left open */
    bool hangs;         /* the commit cannot reach a majority */
    bool asks_again;    /* the signal is repeated all the time */
};

static void on_second_signal(void *arg) {
    (void)arg;
    fail_msg(
        "the callback of a later cairn_node_shutdown is called; that call must have no effect");
}

/* Half a tick after the deadlines, so that no message is still on its way. */
static void check_phase(struct scene *scene, struct clients clients, unsigned now_ms) {
    static const char *const names[] = {"NODE_SERVES", "NODE_WAITS_FOR_CLIENTS",
                                        "NODE_SENDS_CLIENTS_AWAY", "NODE_HANDS_OVER",
                                        "NODE_READY_TO_STOP"};
    const struct cairn_node *node = sim_node(scene->cluster.sim, scene->leader);
    unsigned gone_ms = clients.commit_ms == NEVER_MS ? 0 : clients.commit_ms;
    if (clients.abandons) gone_ms = GRACE_MS;
    if (clients.hangs) gone_ms = GRACE_MS + FAREWELL_MS;
    enum node_phase expected = now_ms > gone_ms    ? NODE_READY_TO_STOP
                               : now_ms > GRACE_MS ? NODE_SENDS_CLIENTS_AWAY
                                                   : NODE_WAITS_FOR_CLIENTS;
    if (expected == NODE_READY_TO_STOP && node->phase == NODE_HANDS_OVER &&
        now_ms < gone_ms + 5 * TICK_MS)
        return;
    assert_holds(node->phase > expected ? 4 : 5, node->phase == expected,
                 "%u ms after the signal, the phase is %s instead of %s", now_ms,
                 names[node->phase], names[expected]);
    assert_model(4, expected == NODE_READY_TO_STOP, scene->may_stop);
}

static void check_shutdown(struct clients clients, unsigned stop_ms) {
    struct scene scene;
    struct sim_client idle, absent;
    begin(&scene, NODES);
    struct sim *sim = scene.cluster.sim;
    sim_client_init(&idle, &scene.cluster);
    sim_client_init(&absent, &scene.cluster);
    assert_int_equal(SIM_OK, sim_client_run(&idle, scene.leader, "SELECT 1", LIMIT_NS));
    if (clients.commit_ms != NEVER_MS) {
        note("a client commits %u ms after the signal%s", clients.commit_ms,
             clients.hangs ? ", but the node has just been cut off from the others" : "");
        open_transaction(&scene);
    }
    if (clients.abandons) {
        note("a client has abandoned an open transaction");
        assert_int_equal(SIM_OK,
                         sim_client_run(&absent, scene.leader, "BEGIN; SELECT 1", LIMIT_NS));
    }
    note("the node gets %s, and is stopped %u ms later",
         clients.asks_again ? "a signal every 100 ms" : "one signal", stop_ms);
    ask_leader_to_go(&scene);
    for (unsigned now_ms = 0; now_ms < stop_ms; now_ms += TICK_MS) {
        for (uint64_t node = 1; node <= NODES && clients.hangs && now_ms == clients.commit_ms;
             node++)
            if (node != scene.leader) sim_cut(sim, scene.leader, node, true);
        if (now_ms == clients.commit_ms)
            sim_client_start(&scene.client, scene.leader, "COMMIT", LIMIT_NS);
        sim_run(sim, TICK_MS / 2 * NS_PER_MS);
        check_phase(&scene, clients, now_ms + TICK_MS / 2);
        assert_holds(4, idle.broken, "an idle client is still connected");
        if (clients.asks_again)
            cairn_node_shutdown(sim_node(sim, scene.leader), on_second_signal, NULL);
        sim_run(sim, TICK_MS / 2 * NS_PER_MS);
    }
    sim_stop(sim, scene.leader);
    sim_heal(sim);
    if (!clients.hangs) expect_committed(&scene, clients.commit_ms < stop_ms);
    sim_client_deinit(&idle);
    sim_client_deinit(&absent);
    finish(&scene);
}

TEST("start-and-stop.5", 4, the_worked_trace_of_the_lesson_holds) {
    check_shutdown((struct clients){.commit_ms = 1000, .abandons = true}, 6000);
}

PROPERTY_TEST("start-and-stop.5", 5,
              any_shutdown_passes_through_its_phases_on_time_and_can_be_stopped, 12) {
    static const unsigned commits_ms[] = {NEVER_MS, 0, 1000, GRACE_MS - TICK_MS};
    struct clients clients = {.commit_ms = draw_from(commits_ms)};
    clients.abandons = draw_bool();
    clients.hangs = clients.commit_ms != NEVER_MS && draw_chance(40);
    clients.asks_again = draw_bool();
    check_shutdown(clients, draw_chance(25) ? TICK_MS * (unsigned)draw_below(55) : 7000);
}
