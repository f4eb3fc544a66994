/* scale_bench.c - load per node in a simulated cluster of a given size. peers.py runs it.
 *
 *     scale_bench NODES [MILLISECONDS]
 *
 * Every node serves four connections, which update random rows of a table with two hash shards per
 * node. The simulator models network and disk delays but not the cost of computation, so the load
 * of a node is measured in RPC frames. The table is summed at the end. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "metrics.h"
#include "pg_frontend.h"
#include "prng.h"
#include "sim_cluster.h"
#include "sql_client.h"

enum { FOUNDERS = 3, NODES_MAX = 30, CLIENTS_PER_NODE = 4, ROWS_PER_NODE = 200, QUIET_S = 15 };

static struct {
    struct sim_cluster cluster;
    uint64_t machines[NODES_MAX];
    struct sql_client *clients[NODES_MAX * CLIENTS_PER_NODE];
    size_t node_count, client_count;
    uint64_t completed, last_value;
} bench;

static _Noreturn void fail(struct slice message) {
    fprintf(stderr, "scale_bench: %.*s\n", (int)message.len, (const char *)message.data);
    exit(1);
}

static void require(bool condition, const char *message) {
    if (!condition) fail(slice_of_string(message));
}

static void on_row(void *arg, const struct slice *values, size_t count) {
    (void)arg, (void)count;
    bench.last_value = 0;
    for (size_t i = 0; i < values[0].len; i++)
        bench.last_value = bench.last_value * 10 + (uint64_t)(values[0].data[i] - '0');
}

static void on_complete(void *arg, struct slice tag) {
    (void)arg;
    if (slice_equal(tag, slice_of_string("UPDATE 1"))) bench.completed++;
}

static void on_message(void *arg, bool is_error, struct slice body) {
    (void)arg;
    if (is_error) fail(pg_answer_field(body, 'M'));
}

static const struct sql_client_handler handler = {
    .row = on_row, .complete = on_complete, .message = on_message};

static bool is_ready(void *client) {
    struct error error = {0};
    enum status status = sql_client_look(client, &error);
    require(status == STATUS_OK || status == STATUS_WOULD_BLOCK, error.message);
    return status == STATUS_OK;
}

static void await_clients(void) {
    for (size_t i = 0; i < bench.client_count; i++)
        require(sim_run_until(bench.cluster.sim, is_ready, bench.clients[i], 60 * NS_PER_S),
                "a statement timed out");
}

static void execute(const char *sql) {
    await_clients();
    sql_client_ask(bench.clients[0], slice_of_string(sql), &handler, NULL);
    await_clients();
}

static struct cairn_node *node_at(size_t i) {
    return sim_node(bench.cluster.sim, bench.machines[i]);
}

static uint64_t counter_at(size_t i, const char *name) {
    return metrics_counter(cairn_node_metrics(node_at(i)), name, "")->value;
}

static uint64_t frames_at(size_t i) {
    return counter_at(i, "cairn_rpc_frames_in_total") + counter_at(i, "cairn_rpc_frames_out_total");
}

static void start_cluster(void) {
    struct sim_cluster *cluster = &bench.cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, FOUNDERS);
    for (size_t i = 0; i < bench.node_count; i++) {
        struct error error = {0};
        bench.machines[i] = i < FOUNDERS ? i + 1 : sim_cluster_add(cluster);
        require(sim_start(cluster->sim, bench.machines[i], &error) == STATUS_OK, error.message);
        sim_run(cluster->sim, NS_PER_S);
    }
    sim_run(cluster->sim, 5 * NS_PER_S);
    for (size_t i = 0; i < bench.client_count; i++)
        bench.clients[i] =
            sql_client_dial(sim_env(cluster->sim, cluster->client_machine),
                            sim_address(cluster->sim, bench.machines[i % bench.node_count]),
                            SIM_CLUSTER_PORT, "cairn", "cairn", 60 * NS_PER_S);
}

/* Returns when no replica or leader has moved for QUIET_S. */
static void await_placement(void) {
    uint64_t previous = UINT64_MAX, steps = 0;
    for (int round = 0; steps != previous; round++) {
        require(round < 100, "placement does not converge");
        sim_run(bench.cluster.sim, QUIET_S * NS_PER_S);
        previous = steps;
        steps = 0;
        for (size_t i = 0; i < bench.node_count; i++)
            steps += counter_at(i, "cairn_placer_moves_total") +
                     counter_at(i, "cairn_placer_transfers_total");
    }
}

static void create_table(void) {
    char sql[128];
    snprintf(sql, sizeof(sql),
             "CREATE TABLE t (id int PRIMARY KEY, n int) WITH (hash_shards = %zu)",
             2 * bench.node_count);
    execute(sql);
    snprintf(sql, sizeof(sql), "INSERT INTO t SELECT generate_series(1, %zu), 0",
             ROWS_PER_NODE * bench.node_count);
    execute(sql);
}

/* Returns the number of updates that completed. */
static uint64_t run_updates(uint64_t duration_ns) {
    struct sim *sim = bench.cluster.sim;
    uint64_t before = bench.completed, end_ns = sim_now_ns(sim) + duration_ns;
    while (sim_now_ns(sim) < end_ns) {
        for (size_t i = 0; i < bench.client_count; i++) {
            if (!is_ready(bench.clients[i])) continue;
            char sql[64];
            snprintf(sql, sizeof(sql), "UPDATE t SET n = n + 1 WHERE id = %" PRIu64,
                     prng_between(sim_prng(sim), 1, ROWS_PER_NODE * bench.node_count));
            sql_client_ask(bench.clients[i], slice_of_string(sql), &handler, NULL);
        }
        sim_run(sim, NS_PER_MS / 20);
    }
    return bench.completed - before;
}

static double peak_resident_mib(void) {
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return (double)usage.ru_maxrss / 1024;
}

static void measure(uint64_t duration_ns) {
    uint64_t before[NODES_MAX] = {0}, at_clock = 0, elsewhere = 0;
    for (size_t i = 0; i < bench.node_count; i++)
        before[i] = frames_at(i);
    uint64_t updates = run_updates(duration_ns);
    for (size_t i = 0; i < bench.node_count; i++) {
        struct replica *clock = cairn_node_clock(node_at(i));
        uint64_t frames = frames_at(i) - before[i];
        if (clock && raft_status(replica_raft(clock)).role == RAFT_LEADER)
            at_clock = frames;
        else if (frames > elsewhere)
            elsewhere = frames;
    }
    execute("SELECT sum(n) FROM t");
    require(updates > 0 && bench.last_value == bench.completed, "the table has the wrong sum");
    double seconds = (double)duration_ns / NS_PER_S, rate = (double)updates / seconds;
    printf("updates per second\t%.0f\n", rate);
    printf("mean latency, ms\t%.2f\n", 1000 * (double)bench.client_count / rate);
    printf("frames per second at the clock's leader\t%.0f\n", (double)at_clock / seconds);
    printf("frames per second at the busiest other node\t%.0f\n", (double)elsewhere / seconds);
    printf("simulator memory per node, MiB\t%.1f\n",
           peak_resident_mib() / (double)bench.node_count);
}

int main(int argc, char **argv) {
    bench.node_count = argc > 1 ? strtoull(argv[1], NULL, 10) : 0;
    uint64_t duration_ms = argc > 2 ? strtoull(argv[2], NULL, 10) : 1000;
    if (argc > 3 || bench.node_count < FOUNDERS || bench.node_count > NODES_MAX ||
        duration_ms < 100 || duration_ms > 60000) {
        fprintf(stderr, "usage: scale_bench NODES [MILLISECONDS], from 3 to 30 and 100 to 60000\n");
        return 2;
    }
    bench.client_count = bench.node_count * CLIENTS_PER_NODE;
    start_cluster();
    create_table();
    await_placement();
    run_updates(duration_ms * NS_PER_MS); /* fills the routing caches */
    measure(duration_ms * NS_PER_MS);
    for (size_t i = 0; i < bench.client_count; i++)
        sql_client_close(bench.clients[i]);
    sim_cluster_stop(&bench.cluster);
    return 0;
}
