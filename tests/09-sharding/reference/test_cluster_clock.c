/* Three nodes with one clock, simulated: their disks, their network, and monotonic clocks that run
 * at different rates. What every test checks by itself: no ticket is smaller than one that had been
 * given out before it was asked for. CAIRN_SEED=n replays one history of each kind, CAIRN_SEEDS=n
 * runs so many. */
#include <stdlib.h>

#include "clock_cluster.h"
#include "harness.h"
#include "solo_replicator.h"

#define HOUR_NS (3600 * (int64_t)NS_PER_S)

static void each_seed(uint64_t seeds, void (*run)(uint64_t seed)) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    if (many) seeds = strtoull(many, NULL, 10);
    if (only)
        run(strtoull(only, NULL, 10));
    else
        for (uint64_t seed = 1; seed <= seeds; seed++)
            run(seed);
}

/* ---- a deposed clock that still issues ------------------------------------------------------ */

static void cut_leader_off_with_its_clients(uint64_t seed) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, seed);
    uint64_t old = clock_cluster_leader(&cluster);
    struct clock_member *deposed = &cluster.members[old];
    clock_cluster_isolate(&cluster, old);
    sim_run(cluster.sim, 3 * NS_PER_S);
    uint64_t new = clock_cluster_leader(&cluster);
    assert_true(new != old &&new != 0);
    assert_true(cluster.members[new].last_ns > deposed->last_ns + NS_PER_S);
    sim_run(cluster.sim, 3 * NS_PER_S);
    assert_true(deposed->failures > 0);
    assert_int_equal(0, cluster.members[new].failures);
    assert_int_equal(0, cluster.members[6 - new - old].failures);
    sim_heal(cluster.sim);
    clock_cluster_expect_tickets(&cluster, 3 * NS_PER_S);
    clock_cluster_stop(&cluster);
}

TEST("2", 3, deposed_clock_that_is_cut_off_with_its_clients_gives_out_nothing) {
    each_seed(20, cut_leader_off_with_its_clients);
}

/* ---- restarts ------------------------------------------------------------------------------- */

static void restart_all_with_wall_clocks_set_back(uint64_t seed) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, seed);
    for (int round = 1; round <= 3; round++) {
        for (uint64_t node = 1; node <= CLOCK_NODES; node++)
            sim_crash(cluster.sim, node, LOSE_ALL_UNSYNCED);
        for (uint64_t node = 1; node <= CLOCK_NODES; node++) {
            clock_cluster_boot(&cluster, node);
            sim_set_wall_offset(cluster.sim, node, -round * HOUR_NS);
        }
        clock_cluster_expect_tickets(&cluster, 5 * NS_PER_S);
    }
    clock_cluster_stop(&cluster);
}

TEST("2", 1, tickets_go_on_above_the_old_ones_after_all_nodes_restart) {
    each_seed(20, restart_all_with_wall_clocks_set_back);
}

static struct rpc_client *nobody(void *arg, uint64_t node_id) {
    (void)arg;
    (void)node_id;
    return NULL;
}

static void keep_ticket(struct ticket_wait *wait, enum status status, hlc_timestamp ticket) {
    assert_status(STATUS_OK, status);
    *(hlc_timestamp *)wait->arg = ticket;
}

static void install_snapshot(struct cluster_clock *clock, struct engine *to, struct engine *from) {
    struct buf bound = BUF_INIT;
    struct write_batch batch;
    struct error error;
    assert_ok(engine_get(from, NULL, SLICE_LITERAL("clock"), 0, &bound, &error), &error);
    write_batch_init(&batch);
    write_batch_put(&batch, SLICE_LITERAL("clock"), buf_slice(&bound));
    assert_ok(engine_write(to, &batch, &error), &error);
    cluster_clock_machine.restored(clock, 1);
    write_batch_deinit(&batch);
    buf_deinit(&bound);
}

/* Of a clock that finds nothing but this engine: no entry of the log is shown to it again. Before
 * it leads, it gets a snapshot of `sender`, unless that is NULL. */
static hlc_timestamp draw_with_engine(struct sim *sim, struct env *env, struct engine *engine,
                                      struct engine *sender) {
    struct metrics *metrics = metrics_new();
    struct error error;
    hlc_timestamp ticket = 0;
    struct ticket_wait wait = {.done = keep_ticket, .arg = &ticket};
    struct cluster_clock_options options = {.env = env,
                                            .engine = engine,
                                            .metrics = metrics,
                                            .node_id = 1,
                                            .key = SLICE_LITERAL("clock"),
                                            .client = nobody};
    struct cluster_clock *clock = cluster_clock_new(&options);
    struct solo_replicator *solo = solo_replicator_new(env, engine, &cluster_clock_machine, clock);
    assert_ok(cluster_clock_attach(clock, solo_replicator_replicator(solo), &error), &error);
    if (sender) install_snapshot(clock, engine, sender);
    solo_replicator_lead(solo);
    assert_status(STATUS_WOULD_BLOCK, ticket_draw(cluster_clock_tickets(clock), &wait, &ticket));
    sim_run(sim, 100 * NS_PER_MS);
    solo_replicator_free(solo);
    cluster_clock_free(clock);
    metrics_free(metrics);
    return ticket;
}

TEST("2", 2, bound_is_found_in_the_engine_when_the_log_no_longer_has_it) {
    struct sim_options options = {.seed = 1};
    struct engine_options engine_options = {.dir = "data"};
    struct sim *sim = sim_new(&options);
    uint64_t machine = sim_add(sim, NULL, NULL);
    struct env *env = sim_env(sim, machine);
    struct engine *engine;
    struct error error;
    assert_ok(engine_open(env, "mem", &engine_options, &engine, &error), &error);
    hlc_timestamp before = draw_with_engine(sim, env, engine, NULL);
    sim_set_wall_offset(sim, machine, -HOUR_NS);
    assert_true(before > 0);
    assert_true(draw_with_engine(sim, env, engine, NULL) > before);
    engine_close(engine);
    sim_free(sim);
}

TEST("2", 1, leader_that_has_caught_up_by_a_snapshot_goes_on_above_the_old_tickets) {
    struct sim *sim = sim_new(&(struct sim_options){.seed = 1});
    uint64_t old = sim_add(sim, NULL, NULL), heir = sim_add(sim, NULL, NULL);
    struct engine_options options = {.dir = "data"};
    struct engine *sender, *receiver;
    struct error error;
    assert_ok(engine_open(sim_env(sim, old), "mem", &options, &sender, &error), &error);
    assert_ok(engine_open(sim_env(sim, heir), "mem", &options, &receiver, &error), &error);
    sim_set_wall_offset(sim, heir, -HOUR_NS);
    hlc_timestamp before = draw_with_engine(sim, sim_env(sim, old), sender, NULL);
    assert_true(before > 0);
    assert_true(draw_with_engine(sim, sim_env(sim, heir), receiver, sender) > before);
    engine_close(receiver);
    engine_close(sender);
    sim_free(sim);
}

/* ---- wall clocks that jump ------------------------------------------------------------------ */

/* As long as nobody leads, and not longer: 50 ms. */
static void assert_nobody_waited(const struct clock_cluster *cluster) {
    for (uint64_t node = 1; node <= CLOCK_NODES; node++) {
        assert_int_equal(0, cluster->members[node].failures);
        if (cluster->members[node].longest_ns >= 50 * NS_PER_MS)
            fail_msg("a draw of node %d took %d ms", (int)node,
                     (int)(cluster->members[node].longest_ns / NS_PER_MS));
    }
}

static void run_ahead_for_two_minutes(uint64_t seed) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, seed);
    uint64_t leader = clock_cluster_leader(&cluster);
    for (uint64_t node = 1; node <= CLOCK_NODES; node++) {
        sim_set_wall_offset(cluster.sim, node, HOUR_NS);
        clock_cluster_expect_tickets(&cluster, 50 * NS_PER_MS);
        sim_run(cluster.sim, (node == leader ? 120 : 1) * NS_PER_S);
        sim_set_wall_offset(cluster.sim, node, 0);
        clock_cluster_expect_tickets(&cluster, 50 * NS_PER_MS);
        sim_run(cluster.sim, NS_PER_S);
    }
    assert_nobody_waited(&cluster);
    clock_cluster_stop(&cluster);
}

TEST("2", 1, wall_clock_that_runs_an_hour_ahead_for_two_minutes_disturbs_nobody) {
    TEST_LIMIT(60000);
    each_seed(2, run_ahead_for_two_minutes);
}

/* ---- a leader that dies --------------------------------------------------------------------- */

static void kill_leader_with_draws_under_way(uint64_t seed) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, seed);
    for (int round = 0; round < 5; round++) {
        uint64_t leader = clock_cluster_leader(&cluster);
        sim_crash(cluster.sim, leader, LOSE_ALL_UNSYNCED);
        sim_run(cluster.sim, 2 * NS_PER_S);
        clock_cluster_boot(&cluster, leader);
        clock_cluster_expect_tickets(&cluster, 3 * NS_PER_S);
        sim_run(cluster.sim, NS_PER_S);
    }
    for (uint64_t node = 1; node <= CLOCK_NODES; node++)
        assert_int_equal(0, cluster.members[node].failures);
    clock_cluster_stop(&cluster);
}

TEST("2", 0, draws_under_way_when_the_leader_dies_are_answered_by_the_next) {
    TEST_LIMIT(60000);
    each_seed(20, kill_leader_with_draws_under_way);
}

static void leave_one_node_alone(uint64_t seed) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, seed);
    sim_crash(cluster.sim, 1, LOSE_ALL_UNSYNCED);
    sim_crash(cluster.sim, 2, LOSE_ALL_UNSYNCED);
    sim_run(cluster.sim, 20 * NS_PER_S);
    assert_true(cluster.members[3].failures >= DRAWERS * 3);
    clock_cluster_stop(&cluster);
}

TEST("2", 0, draws_without_a_majority_end_in_bounded_time) { each_seed(3, leave_one_node_alone); }

/* ---- strangers ------------------------------------------------------------------------------ */

static void on_refusal(void *arg, enum status status, struct slice reply,
                       const struct error *error) {
    (void)reply;
    assert_status(STATUS_INVALID, status);
    assert_non_null(strstr(error->message, "members"));
    *(bool *)arg = true;
}

static bool is_set(void *arg) { return *(bool *)arg; }

TEST("2", 4, stranger_is_given_no_tickets_and_its_own_are_not_believed) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, 1);
    struct env *env = sim_env(cluster.sim, sim_add(cluster.sim, NULL, NULL));
    struct metrics *metrics = metrics_new();
    struct rpc_context context;
    hlc_timestamp invented = HLC_MAX;
    bool refused = false;
    rpc_context_init(&context, env, metrics);
    context.clock = &invented;
    struct rpc_client *client = rpc_client_new(&context, sim_address(cluster.sim, 1), 9901, NULL);
    sim_run(cluster.sim, 100 * NS_PER_MS);
    rpc_call(client, METHOD_CLOCK_DRAW, SLICE_LITERAL("\x08\x01"), NULL, on_refusal, &refused);
    assert_true(sim_run_until(cluster.sim, is_set, &refused, NS_PER_S));
    for (uint64_t node = 1; node <= CLOCK_NODES; node++)
        assert_true(cluster_clock_tickets(cluster.members[node].clock)->known <= cluster.largest);
    rpc_client_free(client);
    clock_cluster_stop(&cluster);
    metrics_free(metrics);
}

/* ---- idleness ------------------------------------------------------------------------------- */

static uint64_t last_index(const struct clock_cluster *cluster) {
    return replica_raft_status(group_node_replica(sim_node(cluster->sim, 1))).last_index;
}

TEST("2", 0, clock_that_nobody_asks_writes_nothing) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, 1);
    cluster.idle = true;
    sim_run(cluster.sim, 10 * NS_PER_S);
    uint64_t before = last_index(&cluster);
    sim_run(cluster.sim, 60 * NS_PER_S);
    assert_int_equal(before, last_index(&cluster));
    clock_cluster_stop(&cluster);
}

/* ---- everything at once --------------------------------------------------------------------- */

static void do_harm(struct clock_cluster *cluster) {
    struct prng *prng = sim_prng(cluster->sim);
    uint64_t node = prng_between(prng, 1, CLOCK_NODES);
    switch (prng_below(prng, 8)) {
    case 0:
        sim_crash(cluster->sim, node, LOSE_ALL_UNSYNCED);
        break;
    case 1:
        sim_crash(cluster->sim, clock_cluster_leader(cluster) ?: node, LOSE_ALL_UNSYNCED);
        break;
    case 2:
        clock_cluster_isolate(cluster, clock_cluster_leader(cluster) ?: node);
        break;
    case 3:
        sim_cut(cluster->sim, node, node % CLOCK_NODES + 1, true);
        break;
    case 4:
        sim_set_wall_offset(cluster->sim, node, prng_below(prng, 2) == 0 ? HOUR_NS : -HOUR_NS);
        break;
    case 5:
        for (uint64_t each = 1; each <= CLOCK_NODES; each++)
            sim_crash(cluster->sim, each, LOSE_ALL_UNSYNCED);
        break;
    default:
        sim_heal(cluster->sim);
        for (uint64_t each = 1; each <= CLOCK_NODES; each++)
            clock_cluster_boot(cluster, each);
    }
}

static void run_bad_days(uint64_t seed) {
    struct clock_cluster cluster;
    clock_cluster_start(&cluster, seed);
    cluster.impatient = true;
    for (int i = 0; i < 40; i++) {
        do_harm(&cluster);
        sim_run(cluster.sim, prng_below(sim_prng(cluster.sim), 800 * NS_PER_MS));
    }
    sim_heal(cluster.sim);
    for (uint64_t node = 1; node <= CLOCK_NODES; node++)
        clock_cluster_boot(&cluster, node);
    clock_cluster_expect_tickets(&cluster, 10 * NS_PER_S);
    clock_cluster_stop(&cluster);
}

TEST("2", 1, no_ticket_is_smaller_than_one_given_out_before_whatever_fails) {
    TEST_LIMIT(60000);
    each_seed(40, run_bad_days);
}
