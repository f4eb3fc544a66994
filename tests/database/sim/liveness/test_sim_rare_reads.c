/* Requests come so rarely that they find their range asleep, while nodes crash and are partitioned.
 * Every simulated clock drifts. CAIRN_SEED=n replays one history, CAIRN_SEEDS=n runs that many. */
#include <stdlib.h>

#include "chaos.h"
#include "harness.h"
#include "ranges.h"

enum { SEEDS = 16, STEPS = 120, STEPS_PER_FAULT = 4 };

/* A read below SQL. It needs no timestamp, so it also reaches a leader that is cut off. */
struct probe {
    struct read_barrier barrier;
    const struct replica *replica;
    uint64_t committed; /* on any node, when the read began */
    bool found_asleep;
};

static struct chaos chaos;
static struct probe probes[STEPS][NODES];
static unsigned served_asleep, asked_of_deposed;

/* Of the table's range. NULL while the node is down. */
static struct replica *replica_at(uint64_t node) {
    const struct ranges *ranges = sim_cluster_ranges(&chaos.cluster, node);
    const struct local_range *range =
        ranges ? ranges_find_key(ranges, SLICE_LITERAL("\xfe")) : NULL;
    return range ? range->replica : NULL;
}

static void on_probed(struct read_barrier *barrier, enum status status) {
    const struct probe *probe = barrier->arg;
    if (status != STATUS_OK) return;
    if (replica_raft_status(probe->replica).applied < probe->committed) fail_msg("a stale read");
    served_asleep += probe->found_asleep;
}

static void probe_all_leaders(struct probe *unused) {
    uint64_t committed = 0;
    for (uint64_t node = 1; node <= NODES; node++)
        if (replica_at(node) && replica_raft_status(replica_at(node)).commit > committed)
            committed = replica_raft_status(replica_at(node)).commit;
    for (uint64_t node = 1; node <= NODES; node++) {
        struct replica *replica = replica_at(node);
        if (!replica || replica_raft_status(replica).role != RAFT_LEADER) continue;
        struct raft_status status = replica_raft_status(replica);
        struct probe *probe = unused++;
        *probe = (struct probe){.barrier = {.done = on_probed, .arg = probe},
                                .replica = replica,
                                .committed = committed,
                                .found_asleep = status.asleep};
        asked_of_deposed += status.asleep && status.commit < committed;
        struct replicator *replicator = replica_replicator(replica);
        replicator->ops->read_barrier(replicator, &probe->barrier);
    }
}

/* Increments or reads the counter through some node. `seen` is the highest value so far. */
static void use_counter(struct sim_client *client, bool increments, long *seen) {
    const char *sql = increments ? "UPDATE t SET v = v + 1 RETURNING v" : "SELECT v FROM t";
    if (sim_client_run(client, chaos_machine(&chaos), sql, NS_PER_S) != SIM_OK) return;
    buf_append_byte(&client->rows, 0);
    long value = strtol((const char *)client->rows.data, NULL, 10);
    assert_true(value >= *seen + increments);
    *seen = value;
}

static void run_history(uint64_t seed) {
    struct sim_client client;
    long seen = 0;
    chaos = (struct chaos){0};
    sim_cluster_start(&chaos.cluster, &(struct sim_options){.seed = seed}, NODES);
    struct prng *prng = sim_prng(chaos.cluster.sim);
    sim_client_init(&client, &chaos.cluster);
    sim_client_surely(&client, "CREATE TABLE t (v int); INSERT INTO t VALUES (0)");
    for (size_t step = 0; step < STEPS; step++) {
        sim_run(chaos.cluster.sim, prng_between(prng, 20, 500) * NS_PER_MS);
        if (step % STEPS_PER_FAULT == 0) chaos_fault(&chaos);
        sim_run(chaos.cluster.sim, prng_below(prng, 800) * NS_PER_MS);
        if (prng_below(prng, 2) == 0)
            probe_all_leaders(probes[step]);
        else
            use_counter(&client, prng_below(prng, 2) == 0, &seen);
        chaos_check_alive(&chaos);
    }
    assert_true(seen > 0);
    sim_client_deinit(&client);
    sim_cluster_stop(&chaos.cluster);
}

TEST("1", 0, no_read_at_a_sleeping_leader_is_stale) {
    TEST_LIMIT(600000);
    for_each_seed(SEEDS, run_history);
    assert_true(getenv("CAIRN_SEED") || (served_asleep > 0 && asked_of_deposed > 0));
}
