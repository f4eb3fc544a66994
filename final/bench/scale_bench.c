/* scale_bench.c - the throughput of a simulated cluster with one core for each node. peers.py runs
 * it with the costs that the capacity benchmark has measured on real nodes.
 *
 *     scale_bench NODES [MILLISECONDS [STATEMENT_US FRAME_US]]
 *
 * Every node serves enough connections to saturate it. They update random rows of tables that have
 * two hash shards per node. The simulator models network and disk delays. This program adds the
 * cost of computation: after each turn, a node is paused for the statements that it executed and
 * the frames that it handled. The tables are summed at the end. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "metrics.h"
#include "pg_frontend.h"
#include "prng.h"
#include "sim_cluster.h"
#include "sql_client.h"

enum { FOUNDERS = 3, NODES_MAX = 100, CLIENTS_PER_NODE = 64, ROWS_PER_NODE = 1000, QUIET_S = 15 };
enum {
    NODES_PER_TABLE = 25 /* a table has at most 64 shards */,
    CACHE_ROUNDS = 15,
    COST_MAX_US = 1000
};

enum work { STATEMENTS, FRAMES_IN, FRAMES_OUT, WORK_KINDS };

static const char *const work_counters[WORK_KINDS] = {
    "cairn_sql_statements_total", "cairn_rpc_frames_in_total", "cairn_rpc_frames_out_total"};

struct node {
    uint64_t machine;
    const struct counter *work[WORK_KINDS];
    uint64_t charged_ns; /* the cost of the work for which it has been paused */
};

static struct {
    struct sim_cluster cluster;
    struct node nodes[NODES_MAX];
    struct sql_client *clients[NODES_MAX * CLIENTS_PER_NODE];
    size_t node_count, client_count, table_count, rows_per_table;
    uint64_t cost_ns[WORK_KINDS];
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
    return sim_node(bench.cluster.sim, bench.nodes[i].machine);
}

static uint64_t counter_at(size_t i, const char *name) {
    return metrics_counter(cairn_node_metrics(node_at(i)), name, "")->value;
}

static uint64_t total_of(const char *name) {
    uint64_t total = 0;
    for (size_t i = 0; i < bench.node_count; i++)
        total += counter_at(i, name);
    return total;
}

static uint64_t cpu_ns(const struct node *node) {
    uint64_t total_ns = 0;
    for (size_t kind = 0; kind < WORK_KINDS; kind++)
        total_ns += node->work[kind]->value * bench.cost_ns[kind];
    return total_ns;
}

/* For sim_run_until, which calls it after each event. It never ends the run. */
static bool charge_nodes(void *arg) {
    (void)arg;
    for (struct node *node = bench.nodes; node < bench.nodes + bench.node_count; node++) {
        uint64_t used_ns = cpu_ns(node) - node->charged_ns;
        if (used_ns > 0) sim_pause(bench.cluster.sim, node->machine, used_ns);
        node->charged_ns += used_ns;
    }
    return false;
}

static void start_cluster(void) {
    struct sim_cluster *cluster = &bench.cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, FOUNDERS);
    for (size_t i = 0; i < bench.node_count; i++) {
        struct error error = {0};
        struct node *node = &bench.nodes[i];
        node->machine = i < FOUNDERS ? i + 1 : sim_cluster_add(cluster);
        require(sim_start(cluster->sim, node->machine, &error) == STATUS_OK, error.message);
        sim_run(cluster->sim, NS_PER_S / 4);
    }
    sim_run(cluster->sim, 5 * NS_PER_S);
    for (size_t i = 0; i < bench.client_count; i++)
        bench.clients[i] =
            sql_client_dial(sim_env(cluster->sim, cluster->client_machine),
                            sim_address(cluster->sim, bench.nodes[i % bench.node_count].machine),
                            SIM_CLUSTER_PORT, "cairn", "cairn", 60 * NS_PER_S);
}

/* Returns when no replica or leader has moved for QUIET_S. */
static void await_placement(void) {
    uint64_t previous = UINT64_MAX, steps = 0;
    for (int round = 0; steps != previous; round++) {
        require(round < 100, "placement does not converge");
        sim_run(bench.cluster.sim, QUIET_S * NS_PER_S);
        previous = steps;
        steps = total_of("cairn_placer_moves_total") + total_of("cairn_placer_transfers_total");
    }
}

static void create_tables(void) {
    for (size_t table = 0; table < bench.table_count; table++) {
        char sql[128];
        snprintf(sql, sizeof(sql),
                 "CREATE TABLE t%zu (id int PRIMARY KEY, n int) WITH (hash_shards = %zu)", table,
                 2 * bench.node_count / bench.table_count);
        execute(sql);
        snprintf(sql, sizeof(sql), "INSERT INTO t%zu SELECT generate_series(1, %zu), 0", table,
                 bench.rows_per_table);
        execute(sql);
    }
}

static void check_tables(void) {
    uint64_t sum = 0;
    for (size_t table = 0; table < bench.table_count; table++) {
        char sql[64];
        snprintf(sql, sizeof(sql), "SELECT sum(n) FROM t%zu", table);
        execute(sql);
        sum += bench.last_value;
    }
    require(sum == bench.completed, "the tables have the wrong sum");
}

static void ask_for_update(struct sql_client *client) {
    uint64_t table = prng_below(sim_prng(bench.cluster.sim), bench.table_count);
    uint64_t row = prng_between(sim_prng(bench.cluster.sim), 1, bench.rows_per_table);
    char sql[96];
    snprintf(sql, sizeof(sql), "UPDATE t%" PRIu64 " SET n = n + 1 WHERE id = %" PRIu64, table, row);
    sql_client_ask(client, slice_of_string(sql), &handler, NULL);
}

/* Lets the nodes connect to each other, and learn the tables and the leaders of their ranges. */
static void fill_caches(void) {
    for (int round = 0; round < CACHE_ROUNDS; round++) {
        for (size_t i = 0; i < bench.client_count; i++)
            ask_for_update(bench.clients[i]);
        await_clients();
    }
}

/* Work before this call is free. */
static void start_charging(void) {
    for (size_t i = 0; i < bench.node_count; i++) {
        struct node *node = &bench.nodes[i];
        for (size_t kind = 0; kind < WORK_KINDS; kind++)
            node->work[kind] =
                metrics_counter(cairn_node_metrics(node_at(i)), work_counters[kind], "");
        node->charged_ns = cpu_ns(node);
    }
}

/* Returns the number of updates that completed. */
static uint64_t run_updates(uint64_t duration_ns) {
    struct sim *sim = bench.cluster.sim;
    uint64_t before = bench.completed, end_ns = sim_now_ns(sim) + duration_ns;
    while (sim_now_ns(sim) < end_ns) {
        for (size_t i = 0; i < bench.client_count; i++)
            if (is_ready(bench.clients[i])) ask_for_update(bench.clients[i]);
        require(!sim_run_until(sim, charge_nodes, NULL, NS_PER_MS / 10), "the run ended early");
    }
    return bench.completed - before;
}

static double peak_resident_mib(void) {
    struct rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    return (double)usage.ru_maxrss / 1024;
}

static bool leads_clock(size_t i) {
    struct replica *clock = cairn_node_clock(node_at(i));
    return clock && raft_status(replica_raft(clock)).role == RAFT_LEADER;
}

static void measure(uint64_t duration_ns) {
    uint64_t before_ns[NODES_MAX] = {0}, at_clock_ns = 0, elsewhere_ns = 0, busiest_ns = 0;
    for (size_t i = 0; i < bench.node_count; i++)
        before_ns[i] = bench.nodes[i].charged_ns;
    uint64_t frames = total_of(work_counters[FRAMES_OUT]);
    uint64_t requests = total_of("cairn_clock_messages_total");
    double updates = (double)run_updates(duration_ns), seconds = (double)duration_ns / NS_PER_S;
    frames = total_of(work_counters[FRAMES_OUT]) - frames;
    requests = total_of("cairn_clock_messages_total") - requests;
    for (size_t i = 0; i < bench.node_count; i++) {
        uint64_t used_ns = bench.nodes[i].charged_ns - before_ns[i];
        if (leads_clock(i)) {
            at_clock_ns = used_ns;
            continue;
        }
        elsewhere_ns += used_ns;
        if (used_ns > busiest_ns) busiest_ns = used_ns;
    }
    require(updates > 0, "no update completed");
    check_tables();
    double nodes = (double)bench.node_count, percent = 100 / (double)duration_ns;
    uint64_t requests_ns = requests * (bench.cost_ns[FRAMES_IN] + bench.cost_ns[FRAMES_OUT]);
    printf("updates per second\t%.0f\n", updates / seconds);
    printf("updates per second and node\t%.0f\n", updates / seconds / nodes);
    printf("mean latency, ms\t%.2f\n", 1000 * (double)bench.client_count * seconds / updates);
    printf("frames per update\t%.2f\n", (double)frames / updates);
    printf("CPU of the clock's leader, %%\t%.1f\n", percent * (double)at_clock_ns);
    printf("CPU of the clock's leader for timestamps, %%\t%.1f\n", percent * (double)requests_ns);
    printf("CPU of the busiest other node, %%\t%.1f\n", percent * (double)busiest_ns);
    printf("mean CPU of the other nodes, %%\t%.1f\n", percent * (double)elsewhere_ns / (nodes - 1));
    printf("simulator memory per node, MiB\t%.1f\n", peak_resident_mib() / nodes);
}

static uint64_t argument(int argc, char **argv, int index, uint64_t otherwise, uint64_t min,
                         uint64_t max) {
    char *end = NULL;
    uint64_t value = index < argc ? strtoull(argv[index], &end, 10) : otherwise;
    if (argc <= 5 && (!end || *end == '\0') && value >= min && value <= max) return value;
    fprintf(stderr, "usage: scale_bench NODES [MILLISECONDS [STATEMENT_US FRAME_US]]\n"
                    "with 3 to 100 nodes, 100 to 60000 ms, and costs of at most 1000 us\n");
    exit(2);
}

int main(int argc, char **argv) {
    bench.node_count = argument(argc, argv, 1, 0, FOUNDERS, NODES_MAX);
    uint64_t duration_ns = argument(argc, argv, 2, 1000, 100, 60000) * NS_PER_MS;
    bench.cost_ns[STATEMENTS] = argument(argc, argv, 3, 0, 0, COST_MAX_US) * NS_PER_US;
    /* The sender and the receiver share the cost of a frame. */
    bench.cost_ns[FRAMES_IN] = argument(argc, argv, 4, 0, 0, COST_MAX_US) * NS_PER_US / 2;
    bench.cost_ns[FRAMES_OUT] = bench.cost_ns[FRAMES_IN];
    bench.client_count = bench.node_count * CLIENTS_PER_NODE;
    bench.table_count = (bench.node_count + NODES_PER_TABLE - 1) / NODES_PER_TABLE;
    bench.rows_per_table = ROWS_PER_NODE * bench.node_count / bench.table_count;
    start_cluster();
    create_tables();
    await_placement();
    fill_caches();
    start_charging();
    run_updates(duration_ns / 2); /* fills the queues */
    measure(duration_ns);
    for (size_t i = 0; i < bench.client_count; i++)
        sql_client_close(bench.clients[i]);
    sim_cluster_stop(&bench.cluster);
    return 0;
}
