/* test_late_birth.c - a replica that is born soon after its node's start. It may have been born
 * before the crash, too, and its leader may hold a lease on what it promised then. */
#include "env_sim.h"
#include "harness.h"
#include "raft_wire.h"
#include "replica.h"

#define TIMEOUT_NS (250 * NS_PER_MS)
enum { GROUP = 7 };

/* Node 1. The test plays the others. */
struct node {
    struct sim *sim;
    uint64_t machine;
    struct metrics *metrics;
    struct log_store *log;
    struct engine *engine;
    struct replica_set *set;
    bool answered, granted;
};

static bool on_send(void *self, uint64_t to, struct slice bytes) {
    struct node *node = self;
    struct arena arena;
    struct raft_wire_message wire;
    (void)to;
    arena_init(&arena, RAFT_WIRE_MEMORY_BYTES);
    assert_status(STATUS_OK, raft_wire_decode(bytes, &arena, &wire));
    if (wire.message.type == RAFT_MESSAGE_PRE_VOTE_REPLY) {
        node->answered = true;
        node->granted = !wire.message.reject;
    }
    arena_deinit(&arena);
    return true;
}

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}

static const struct raft_transport_ops transport_ops = {.send = on_send};
static const struct state_machine_ops machine_ops = {.on_leader = on_leader};

/* On a machine that has been up for long, as when only the process has crashed. */
static void start(struct node *node) {
    struct error error;
    *node = (struct node){.sim = sim_new(&(struct sim_options){.seed = 1})};
    node->machine = sim_add(node->sim, NULL, NULL);
    sim_run(node->sim, 60 * NS_PER_S);
    struct env *env = sim_env(node->sim, node->machine);
    struct engine_options engine = {.dir = "engine"};
    node->metrics = metrics_new();
    assert_ok(log_store_open(env, "log", 0, node->metrics, &node->log, &error), &error);
    assert_ok(engine_open(env, "mem", &engine, &node->engine, &error), &error);
    node->set = replica_set_new(&(struct replica_set_options){.env = env,
                                                              .log = node->log,
                                                              .engine = node->engine,
                                                              .metrics = node->metrics,
                                                              .snapshot_dir = "snapshots",
                                                              .node_id = 1,
                                                              .election_timeout_ns = TIMEOUT_NS,
                                                              .transport = &transport_ops,
                                                              .transport_arg = node});
}

static void stop(struct node *node) {
    sim_run(node->sim, NS_PER_S); /* work under way reports */
    replica_set_free(node->set);
    engine_close(node->engine);
    log_store_close(node->log);
    metrics_free(node->metrics);
    sim_free(node->sim);
}

static void bear(struct node *node) {
    struct group_state state = group_state_at_birth(GROUP, 1, (uint64_t[]){1, 2, 3}, 3);
    struct replica_options options = {.group = GROUP,
                                      .data_start = REPLICA_LOCAL_KEYS_END,
                                      .data_end = SLICE_LITERAL("\xff"),
                                      .machine = &machine_ops};
    struct replica *replica;
    struct error error;
    log_store_create_group(node->log, &state);
    assert_ok(replica_open(node->set, &options, &replica, &error), &error);
    replica_begin(replica, false);
}

static bool has_answered(void *node) { return ((struct node *)node)->answered; }

static bool would_vote(struct node *node) {
    struct raft_message question = {
        .type = RAFT_MESSAGE_PRE_VOTE, .from = 3, .from_replica = 3, .to = 1, .term = 2};
    struct buf bytes = BUF_INIT;
    raft_wire_encode(GROUP, &question, NULL, NULL, &bytes);
    node->answered = false;
    replica_set_receive(node->set, 3, buf_slice(&bytes));
    buf_deinit(&bytes);
    assert_true(sim_run_until(node->sim, has_answered, node, NS_PER_S));
    return node->granted;
}

TEST("4", 0, a_newborn_votes_one_election_timeout_after_the_start_of_its_node_and_no_sooner) {
    struct node node;
    start(&node);
    sim_run(node.sim, TIMEOUT_NS * 3 / 4);
    bear(&node);
    assert_false(would_vote(&node));
    sim_run(node.sim, TIMEOUT_NS / 2);
    assert_true(would_vote(&node));
    stop(&node);
}

TEST("4", 0, a_wall_clock_that_jumps_does_not_free_a_newborn_from_its_promise) {
    struct node node;
    start(&node);
    sim_set_wall_offset(node.sim, node.machine, 10 * (int64_t)NS_PER_S);
    bear(&node);
    assert_false(would_vote(&node));
    stop(&node);
}
