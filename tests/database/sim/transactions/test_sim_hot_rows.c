/* READ COMMITTED writers that queue for one row never fail, also just after planned transfers.
 *
 * The holder's commit may get a later timestamp than a locking read that is already under way. That
 * read must notice, even if the range's ring of recent writes cannot vouch for so old a timestamp:
 * as in a new term while a new timestamp oracle is ahead of the wall clock. */
#include "chaos.h"
#include "harness.h"
#include "range_hand_over.h"
#include "sim_client.h"

#define LIMIT_NS (10 * NS_PER_S)
#define STEP_NS (NS_PER_MS / 5)
enum { WRITERS = 4 };

static struct sim_cluster cluster;
static struct writer {
    struct sim_client client;
    bool is_running, is_committing;
} writers[WRITERS];
static size_t commits;

static void advance(struct writer *writer, uint64_t node, const char *transaction) {
    enum sim_outcome outcome = writer->is_running ? sim_client_look(&writer->client) : SIM_OK;
    if (outcome == SIM_RUNNING) return;
    if (outcome != SIM_OK) fail_msg("a writer failed with SQLSTATE %s", writer->client.sqlstate);
    bool holds_lock = writer->is_running && !writer->is_committing;
    commits += writer->is_running && writer->is_committing;
    writer->is_committing = holds_lock;
    /* Pauses let a locking read arrive at any moment of the holder's commit. */
    writer->is_running = holds_lock || prng_below(sim_prng(cluster.sim), 100) == 0;
    if (writer->is_running)
        sim_client_start(&writer->client, node, holds_lock ? "COMMIT" : transaction, LIMIT_NS);
}

static void write_for(uint64_t duration_ns, const char *transaction) {
    for (uint64_t end_ns = sim_now_ns(cluster.sim) + duration_ns;
         sim_now_ns(cluster.sim) < end_ns;) {
        for (size_t i = 0; i < WRITERS; i++)
            advance(&writers[i], 1 + i % NODES, transaction);
        sim_run(cluster.sim, STEP_NS);
    }
}

/* Only the leader accepts it. */
static void transfer(uint64_t group, uint64_t target) {
    for (uint64_t node = 1; node <= NODES; node++)
        (void)!range_offer(sim_cluster_ranges(&cluster, node), group, target);
}

static void history(uint64_t seed) {
    static const char update[] =
        "BEGIN ISOLATION LEVEL READ COMMITTED; UPDATE t SET n = n + 1 WHERE id = 1";
    sim_cluster_prepare(
        &cluster, &(struct sim_options){.seed = seed, .latency_max_ns = 2 * NS_PER_MS}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster.options[node].leaders_apart = true;
    sim_cluster_form(&cluster);
    for (size_t i = 0; i < WRITERS; i++) {
        writers[i] = (struct writer){0};
        sim_client_init(&writers[i].client, &cluster);
    }
    sim_client_surely(&writers[0].client,
                      "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 0)");
    commits = 0;
    size_t transfers = 0;
    for (uint64_t round = 0; round < 12; round++) {
        uint64_t leader = sim_cluster_leader(&cluster), heir = leader % NODES + 1;
        transfer(RANGE_ID_CLOCK, leader);
        write_for(50 * NS_PER_MS, update);
        transfer(CAIRN_TABLES_RANGE, heir);
        write_for(700 * NS_PER_MS, update);
        transfers += sim_cluster_leader(&cluster) == heir;
    }
    assert_true(commits > 100 && transfers > 6);
    for (size_t i = 0; i < WRITERS; i++)
        sim_client_deinit(&writers[i].client);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, writers_of_one_row_never_fail_after_the_oracle_and_the_range_change_their_leaders) {
    TEST_LIMIT(60000);
    for_each_seed(3, history);
}
