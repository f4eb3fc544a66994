/* test_sim_levels.c - feature levels in a simulated cluster, with the test as the coordinator of
 * level_service.h. tests/database/releases has the real old binaries. */
#include "cairn_node_internal.h"
#include "harness.h"
#include "sim_client.h"
#include "threshold.h"

enum { FOUNDERS = 3 };
/* The tests set the nodes' lowest level, so that there are two even if the product has one. */
enum { OLD = FEATURE_LEVEL_MAX - 1, NEW = FEATURE_LEVEL_MAX };
#define SETTLE_NS (8 * NS_PER_S) /* more than two fetches of the registry */

static struct cairn_node *node_at(struct sim_cluster *cluster, uint64_t machine) {
    assert_true(sim_is_up(cluster->sim, machine));
    return sim_node(cluster->sim, machine);
}

static uint32_t active_level(struct sim_cluster *cluster, uint64_t machine) {
    return log_store_features(node_at(cluster, machine)->log)->active_level;
}

static void expect_level(struct sim_cluster *cluster, uint32_t level) {
    sim_run(cluster->sim, SETTLE_NS);
    for (uint64_t machine = 1; machine <= FOUNDERS; machine++)
        assert_int_equal(level, active_level(cluster, machine));
}

/* Starts a machine with a binary of that level, after a power failure if it is up. */
static enum status boot(struct sim_cluster *cluster, uint64_t machine, uint32_t level) {
    struct error error;
    sim_crash(cluster->sim, machine, LOSE_ALL_UNSYNCED);
    cluster->options[machine].min_feature_level = OLD;
    cluster->options[machine].max_feature_level = level;
    TRY(sim_start(cluster->sim, machine, &error));
    sim_run(cluster->sim, SETTLE_NS);
    return STATUS_OK;
}

static void prepare_machines(struct sim_cluster *cluster, uint64_t seed) {
    TEST_LIMIT(60000);
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = seed}, FOUNDERS);
}

/* Every node supports the new level, but one did not when the cluster was bootstrapped. */
static void start_at_old_level(struct sim_cluster *cluster, uint64_t seed) {
    prepare_machines(cluster, seed);
    for (uint64_t machine = 1; machine <= FOUNDERS; machine++)
        cluster->options[machine].min_feature_level = OLD;
    cluster->options[3].max_feature_level = OLD;
    sim_cluster_form(cluster);
    assert_ok(boot(cluster, 3, NEW), NULL);
    expect_level(cluster, OLD);
}

static void on_reply(void *arg, enum status status, struct slice reply, const struct error *error) {
    (void)reply, (void)error;
    *(enum status *)arg = status;
}

static enum status call(struct sim_cluster *cluster, uint64_t machine, uint32_t method,
                        const ProtobufCMessage *request) {
    struct metrics *metrics = metrics_new();
    struct rpc_context rpc;
    enum status status = STATUS_DEADLINE;
    rpc_context_init(&rpc, sim_env(cluster->sim, cluster->client_machine), metrics);
    struct rpc_client *client =
        rpc_client_new(&rpc, sim_address(cluster->sim, machine), SIM_CLUSTER_PORT, NULL);
    rpc_call_message(client, method, request, NULL, on_reply, &status);
    sim_run(cluster->sim, 2 * NS_PER_S);
    rpc_client_free(client);
    metrics_free(metrics);
    return status;
}

static enum status prepare(struct sim_cluster *cluster, uint64_t machine, uint64_t node_id) {
    Cairn__LevelPrepare request = CAIRN__LEVEL_PREPARE__INIT;
    request.cluster_id = node_at(cluster, machine)->rpc.self.cluster_id;
    request.node_id = node_id;
    request.feature_level = NEW;
    return call(cluster, machine, METHOD_LEVEL_PREPARE, &request.base);
}

static void prepare_founders(struct sim_cluster *cluster) {
    for (uint64_t machine = 1; machine <= FOUNDERS; machine++)
        assert_ok(prepare(cluster, machine, machine), NULL);
}

/* Names the founders as prepared, and `joined` unless it is 0. */
static enum status commit(struct sim_cluster *cluster, uint64_t joined) {
    Cairn__NodeSetLevel request = CAIRN__NODE_SET_LEVEL__INIT;
    uint64_t prepared[] = {1, 2, 3, joined};
    request.feature_level = NEW;
    request.prepared = prepared;
    request.n_prepared = joined != 0 ? FOUNDERS + 1 : FOUNDERS;
    return call(cluster, 2, METHOD_LEVEL_COMMIT, &request.base);
}

/* ---- levels --------------------------------------------------------------------------------- */

TEST("1", 0, a_new_cluster_has_the_highest_level_and_admits_only_nodes_that_support_it) {
    struct sim_cluster cluster;
    prepare_machines(&cluster, 1);
    sim_cluster_form(&cluster);
    expect_level(&cluster, NEW);
    uint64_t joiner = sim_cluster_add(&cluster);
    assert_ok(boot(&cluster, joiner, OLD), NULL);
    assert_false(sim_is_up(cluster.sim, joiner));
    assert_null(node_roster_find(node_at(&cluster, 1)->roster, joiner));
    assert_ok(boot(&cluster, joiner, NEW), NULL);
    assert_int_equal(NEW, active_level(&cluster, joiner));
    sim_cluster_stop(&cluster);
}

TEST("1", 0, the_handshake_refuses_a_member_below_the_active_level_but_no_client) {
    struct sim_cluster cluster;
    prepare_machines(&cluster, 2);
    sim_cluster_form(&cluster);
    expect_level(&cluster, NEW);
    const struct rpc_context *rpc = &node_at(&cluster, 1)->rpc;
    struct rpc_identity member = node_at(&cluster, 2)->rpc.self, client = {0};
    struct error error;
    member.feature_level = OLD;
    assert_int_equal(STATUS_UNSUPPORTED, rpc->check(rpc->check_arg, &member, &error));
    assert_ok(rpc->check(rpc->check_arg, &client, &error), &error);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_node_can_be_rolled_back_until_it_is_prepared) {
    struct sim_cluster cluster;
    start_at_old_level(&cluster, 3);
    assert_int_equal(STATUS_INVALID, prepare(&cluster, 1, 2));
    assert_ok(boot(&cluster, 1, OLD), NULL);
    assert_int_equal(STATUS_INVALID, prepare(&cluster, 1, 1));
    assert_ok(prepare(&cluster, 2, 2), NULL);
    expect_level(&cluster, OLD);
    assert_int_equal(STATUS_IO, boot(&cluster, 2, OLD));
    sim_cluster_stop(&cluster);
}

TEST("1", 0, an_upgrade_can_be_repeated_after_every_node_crashed_between_its_steps) {
    struct sim_cluster cluster;
    start_at_old_level(&cluster, 4);
    for (uint32_t level = OLD; level <= NEW; level++) {
        prepare_founders(&cluster);
        for (uint64_t machine = 1; machine <= FOUNDERS; machine++)
            sim_crash(cluster.sim, machine, LOSE_ALL_UNSYNCED);
        for (uint64_t machine = 1; machine <= FOUNDERS; machine++) {
            assert_ok(boot(&cluster, machine, NEW), NULL);
            assert_int_equal(level, active_level(&cluster, machine));
        }
        prepare_founders(&cluster);
        assert_ok(commit(&cluster, 0), NULL);
        expect_level(&cluster, NEW);
    }
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_node_that_joins_between_the_steps_holds_up_the_commit_until_it_is_prepared) {
    struct sim_cluster cluster;
    start_at_old_level(&cluster, 5);
    prepare_founders(&cluster);
    uint64_t joiner = sim_cluster_add(&cluster);
    assert_ok(boot(&cluster, joiner, OLD), NULL);
    assert_int_equal(STATUS_INVALID, commit(&cluster, 0));
    expect_level(&cluster, OLD);
    assert_ok(boot(&cluster, joiner, NEW), NULL);
    assert_ok(prepare(&cluster, joiner, joiner), NULL);
    assert_ok(commit(&cluster, joiner), NULL);
    expect_level(&cluster, NEW);
    assert_int_equal(NEW, active_level(&cluster, joiner));
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_prepared_node_that_was_down_at_the_commit_learns_the_level) {
    struct sim_cluster cluster;
    start_at_old_level(&cluster, 6);
    prepare_founders(&cluster);
    sim_crash(cluster.sim, 3, LOSE_ALL_UNSYNCED);
    sim_run(cluster.sim, SETTLE_NS);
    assert_ok(commit(&cluster, 0), NULL);
    assert_ok(boot(&cluster, 3, NEW), NULL);
    expect_level(&cluster, NEW);
    sim_cluster_stop(&cluster);
}

/* ---- the lowest level ----------------------------------------------------------------------- */

/* Starts a machine with a binary that has no level below the new one. */
static void boot_without_old_level(struct sim_cluster *cluster, uint64_t machine) {
    struct error error;
    sim_crash(cluster->sim, machine, LOSE_ALL_UNSYNCED);
    cluster->options[machine].min_feature_level = NEW;
    assert_ok(sim_start(cluster->sim, machine, &error), &error);
}

TEST("1", 0, an_old_directory_is_raised_durably_when_it_opens_and_the_others_follow) {
    struct sim_cluster cluster;
    start_at_old_level(&cluster, 7);
    boot_without_old_level(&cluster, 1);
    assert_int_equal(NEW, active_level(&cluster, 1));
    assert_int_equal(STATUS_IO, boot(&cluster, 1, OLD));
    assert_ok(boot(&cluster, 1, NEW), NULL);
    expect_level(&cluster, NEW);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_node_that_joins_raises_the_cluster_to_its_lowest_level) {
    struct sim_cluster cluster;
    start_at_old_level(&cluster, 8);
    uint64_t joiner = sim_cluster_add(&cluster);
    boot_without_old_level(&cluster, joiner);
    sim_run(cluster.sim, SETTLE_NS);
    expect_level(&cluster, NEW);
    assert_int_equal(NEW, active_level(&cluster, joiner));
    sim_cluster_stop(&cluster);
}

TEST("1", 0, nothing_is_compressed_below_level_10) {
    for (uint32_t level = FEATURE_LEVEL_9; level <= FEATURE_LEVEL_10; level++) {
        struct thresholds thresholds = {.values[THRESHOLD_COMPRESSED_BYTES] = 1,
                                        .values[THRESHOLD_COMMIT_PIECE_BYTES] = 2000};
        struct sim_cluster cluster;
        struct sim_client client;
        prepare_machines(&cluster, 1);
        for (uint64_t machine = 1; machine <= FOUNDERS; machine++)
            cluster.options[machine].thresholds = &thresholds;
        cluster.options[3].max_feature_level = level;
        sim_cluster_form(&cluster);
        sim_client_init(&client, &cluster);
        sim_client_surely(&client, "CREATE TABLE t (v text)");
        sim_client_surely(&client,
                          "INSERT INTO t SELECT repeat('x', 1000) FROM generate_series(1, 20)");
        assert_true(thresholds.reached[THRESHOLD_COMMIT_PIECE_BYTES] > 0); /* it was prepared */
        assert_int_equal(level == FEATURE_LEVEL_10,
                         thresholds.reached[THRESHOLD_COMPRESSED_BYTES] > 0);
        sim_client_deinit(&client);
        sim_cluster_stop(&cluster);
    }
}
