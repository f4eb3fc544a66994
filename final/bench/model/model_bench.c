/* model_bench.c - a simulated cluster whose nodes pay for their work (meter.h). model_simulation.py
 * starts it, and sends it commands.
 *
 *     model_bench NODES CONNECTIONS_PER_NODE SEED SATURATED
 *
 * Each line of the input is a command, which is answered with a line of JSON:
 *
 *     sql TEXT                  runs statements free of charge, and returns their rows
 *     prices NS...              sets the price of each kind of work
 *     settle                    waits until no replica or leader moves
 *     query TEXT                measures one statement on the timestamp oracle's node
 *     saturate COUNT IDS TEXT   measures COUNT transactions, after a warm-up, from all connections
 *
 * The statements of a transaction are separated by semicolons. In each, ":id" stands for a random
 * number from 1 to IDS. Any error ends the program. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mem.h"
#include "meter.h"
#include "metrics.h"
#include "pg_frontend.h"
#include "sim_cluster.h"
#include "sql_client.h"

enum { FOUNDERS = 3, NODES_MAX = 100, CONNECTIONS_MAX = 256, LINE_BYTES_MAX = 4096 };
enum { QUIET_S = 15, SETTLE_ROUNDS_MAX = 100, TIMEOUT_S = 120, POLL_US = 50 };

static const char *const counter_names[] = {"cairn_rpc_frames_out_total",
                                            "cairn_raft_proposals_total"};

struct client {
    struct sql_client *sql;
    const char *rest; /* the statements that its transaction has not sent; NULL: it has none open */
};

static struct {
    struct sim_cluster cluster;
    uint64_t machines[NODES_MAX];
    struct client *clients; /* number i is connected to node i % node_count */
    size_t node_count, client_count;
    struct buf rows;                           /* as psql -At prints them, with ; for a newline */
    uint64_t transactions, single_row_results; /* of the current command */
    uint64_t start_ns, start_counters[ARRAY_LEN(counter_names)]; /* of the measurement */
} bench;

[[noreturn]] static void fail(struct slice message) {
    fprintf(stderr, "model_bench: %.*s\n", (int)message.len, (const char *)message.data);
    exit(1);
}

static void require(bool condition, const char *message) {
    if (!condition) fail(slice_of_string(message));
}

static uint64_t now_ns(void) { return sim_now_ns(bench.cluster.sim); }

static struct cairn_node *node_at(size_t i) {
    return sim_node(bench.cluster.sim, bench.machines[i]);
}

static uint64_t total_of(const char *counter) {
    uint64_t total = 0;
    for (size_t i = 0; i < bench.node_count; i++)
        total += metrics_counter(cairn_node_metrics(node_at(i)), counter, "")->value;
    return total;
}

/* ---- clients -------------------------------------------------------------------------------- */

static void on_row(void *arg, const struct slice *values, size_t count) {
    (void)arg;
    for (size_t i = 0; i < count; i++) {
        buf_append_slice(&bench.rows, values[i]);
        buf_append_byte(&bench.rows, i + 1 < count ? '|' : ';');
    }
}

static void on_complete(void *arg, struct slice tag) {
    (void)arg;
    if (slice_equal(tag, SLICE_LITERAL("UPDATE 1")) || slice_equal(tag, SLICE_LITERAL("SELECT 1")))
        bench.single_row_results++;
}

static void on_message(void *arg, bool is_error, struct slice body) {
    (void)arg;
    if (is_error) fail(pg_answer_field(body, 'M'));
}

static const struct sql_client_handler keep_rows = {.row = on_row, .message = on_message};
static const struct sql_client_handler count_rows = {.complete = on_complete,
                                                     .message = on_message};

static bool is_ready(void *client) {
    struct error error = {0};
    enum status status = sql_client_look(client, &error);
    require(status == STATUS_OK || status == STATUS_WOULD_BLOCK, error.message);
    return status == STATUS_OK;
}

static void await(struct sql_client *client) {
    require(sim_run_until(bench.cluster.sim, is_ready, client, TIMEOUT_S * NS_PER_S),
            "a statement timed out");
}

static void send_next_statement(struct client *client, uint64_t ids) {
    char sql[LINE_BYTES_MAX];
    size_t len = strcspn(client->rest, ";");
    const char *id = memmem(client->rest, len, ":id", strlen(":id"));
    if (id) {
        const char *after = id + strlen(":id");
        snprintf(sql, sizeof(sql), "%.*s%" PRIu64 "%.*s", (int)(id - client->rest), client->rest,
                 prng_between(sim_prng(bench.cluster.sim), 1, ids),
                 (int)(client->rest + len - after), after);
    } else {
        snprintf(sql, sizeof(sql), "%.*s", (int)len, client->rest);
    }
    client->rest += len + (client->rest[len] == ';');
    sql_client_ask(client->sql, slice_of_string(sql), &count_rows, NULL);
}

/* Gives every idle client its next statement. Without a script, no transaction begins. Returns the
 * number of open transactions. */
static size_t serve_clients(const char *script, uint64_t ids) {
    size_t open = 0;
    for (struct client *each = bench.clients; each < bench.clients + bench.client_count; each++) {
        if (is_ready(each->sql)) {
            if (each->rest && *each->rest == '\0') {
                bench.transactions++;
                each->rest = NULL;
            }
            if (!each->rest) each->rest = script;
            if (each->rest) send_next_statement(each, ids);
        }
        open += each->rest != NULL;
    }
    return open;
}

/* ---- measuring ------------------------------------------------------------------------------ */

static void start_measuring(void) {
    bench.start_ns = now_ns();
    for (size_t i = 0; i < bench.node_count; i++)
        meter_take(bench.machines[i]);
    for (size_t i = 0; i < ARRAY_LEN(counter_names); i++)
        bench.start_counters[i] = total_of(counter_names[i]);
}

static void advance(void) {
    require(now_ns() - bench.start_ns < TIMEOUT_S * NS_PER_S, "a measurement timed out");
    meter_run(POLL_US * NS_PER_US);
}

static void print_measurement(uint64_t operations) {
    printf("\"operations\": %" PRIu64 ", \"elapsed_ns\": %" PRIu64 ", ", operations,
           now_ns() - bench.start_ns);
    for (size_t i = 0; i < ARRAY_LEN(counter_names); i++)
        printf("\"%s\": %" PRIu64 ", ", counter_names[i],
               total_of(counter_names[i]) - bench.start_counters[i]);
    printf("\"work\": [");
    for (size_t i = 0; i < bench.node_count; i++) {
        struct work work = meter_take(bench.machines[i]);
        for (size_t kind = 0; kind < WORK_KINDS; kind++)
            printf("%s%" PRIu64, kind == 0 ? "[" : ", ", work.counts[kind]);
        printf(i + 1 < bench.node_count ? "], " : "]], ");
    }
}

/* ---- commands ------------------------------------------------------------------------------- */

static void run_sql(const char *sql) {
    sql_client_ask(bench.clients[0].sql, slice_of_string(sql), &keep_rows, NULL);
    await(bench.clients[0].sql);
}

static void settle(void) {
    uint64_t previous = UINT64_MAX, steps = 0;
    for (int round = 0; steps != previous; round++) {
        require(round < SETTLE_ROUNDS_MAX, "placement does not converge");
        sim_run(bench.cluster.sim, QUIET_S * NS_PER_S);
        previous = steps;
        steps = total_of("cairn_placer_moves_total") + total_of("cairn_placer_transfers_total");
    }
}

static void set_prices(char *text) {
    for (enum work_kind kind = 0; kind < WORK_KINDS; kind++)
        meter_set_price(kind, strtod(text, &text));
    require(*text == '\0', "there are too many prices");
}

static size_t oracle_node(void) {
    for (size_t i = 0; i < bench.node_count; i++) {
        struct replica *oracle = cairn_node_clock(node_at(i));
        if (oracle && raft_status(replica_raft(oracle)).role == RAFT_LEADER) return i;
    }
    fail(SLICE_LITERAL("the timestamp oracle has no leader"));
}

static void measure_query(const char *sql) {
    size_t gateway = oracle_node();
    struct sql_client *client = bench.clients[gateway].sql;
    start_measuring();
    sql_client_ask(client, slice_of_string(sql), &keep_rows, NULL);
    while (!is_ready(client) || meter_is_busy(bench.machines[gateway]))
        advance();
    print_measurement(1);
}

static uint64_t run_transactions(uint64_t count, const char *script, uint64_t ids) {
    uint64_t before = bench.transactions;
    start_measuring();
    while (bench.transactions - before < count) {
        serve_clients(script, ids);
        advance();
    }
    return bench.transactions - before;
}

static void saturate(const char *arguments) {
    char *script = NULL;
    uint64_t count = strtoull(arguments, &script, 10), ids = strtoull(script, &script, 10);
    require(count > 0 && ids > 0 && *script == ' ', "usage: saturate COUNT IDS TEXT");
    bench.transactions = bench.single_row_results = 0;
    run_transactions(count / 3, script, ids); /* fills caches and queues */
    print_measurement(run_transactions(count, script, ids));
    while (serve_clients(NULL, ids) > 0)
        advance();
    printf("\"transactions\": %" PRIu64 ", \"single_row_results\": %" PRIu64 ", ",
           bench.transactions, bench.single_row_results);
}

static void run_command(char *line) {
    require(strchr(line, '\n') != NULL, "a command is too long");
    *strchr(line, '\n') = '\0';
    char *text = line + strcspn(line, " ");
    if (*text != '\0') *text++ = '\0';
    buf_clear(&bench.rows);
    printf("{");
    if (strcmp(line, "sql") == 0)
        run_sql(text);
    else if (strcmp(line, "prices") == 0)
        set_prices(text);
    else if (strcmp(line, "settle") == 0)
        settle();
    else if (strcmp(line, "query") == 0)
        measure_query(text);
    else if (strcmp(line, "saturate") == 0)
        saturate(text);
    else
        fail(SLICE_LITERAL("unknown command"));
    buf_append_byte(&bench.rows, '\0');
    printf("\"rows\": \"%s\"}\n", (const char *)bench.rows.data);
    fflush(stdout);
}

/* ---- starting ------------------------------------------------------------------------------- */

/* One data centre, with SSDs. */
static void prepare_cluster(uint64_t seed) {
    struct sim_options options = {.seed = seed,
                                  .latency_min_ns = 40 * NS_PER_US,
                                  .latency_max_ns = 80 * NS_PER_US,
                                  .sync_min_ns = 300 * NS_PER_US,
                                  .sync_max_ns = 700 * NS_PER_US};
    size_t founders = bench.node_count < FOUNDERS ? bench.node_count : FOUNDERS;
    sim_cluster_prepare(&bench.cluster, &options, founders);
    for (size_t i = 0; i < founders; i++) {
        struct cairn_node_options *node = &bench.cluster.options[i + 1];
        node->flush_log_bytes = node->range_size_bytes = 0;
        node->log_segment_bytes = UINT64_C(8) << 20;
        node->cache_bytes = UINT64_C(1) << 30;
        bench.machines[i] = i + 1;
    }
}

static void start_nodes(void) {
    struct sim_cluster *cluster = &bench.cluster;
    for (size_t i = 0; i < bench.node_count; i++) {
        struct error error = {0};
        if (i >= FOUNDERS) bench.machines[i] = sim_cluster_add(cluster);
        require(sim_start(cluster->sim, bench.machines[i], &error) == STATUS_OK, error.message);
        sim_run(cluster->sim, NS_PER_S / 4);
    }
    sim_run(cluster->sim, 5 * NS_PER_S);
}

static void connect_clients(void) {
    struct sim *sim = bench.cluster.sim;
    bench.clients = mem_zalloc(bench.client_count * sizeof(struct client));
    for (size_t i = 0; i < bench.client_count; i++) {
        struct sql_client *sql =
            sql_client_dial(sim_env(sim, bench.cluster.client_machine),
                            sim_address(sim, bench.machines[i % bench.node_count]),
                            SIM_CLUSTER_PORT, "cairn", "cairn", false, TIMEOUT_S * NS_PER_S);
        await(sql);
        sql_client_ask(sql, SLICE_LITERAL("SET default_transaction_isolation = 'read committed'"),
                       &keep_rows, NULL);
        await(sql);
        bench.clients[i] = (struct client){.sql = sql};
    }
}

static uint64_t argument(const char *text, uint64_t min, uint64_t max) {
    char *end = NULL;
    uint64_t value = strtoull(text, &end, 10);
    require(end != text && *end == '\0' && value >= min && value <= max, "an argument is invalid");
    return value;
}

int main(int argc, char **argv) {
    require(argc == 5, "usage: model_bench NODES CONNECTIONS_PER_NODE SEED SATURATED");
    bench.node_count = argument(argv[1], 1, NODES_MAX);
    bench.client_count = bench.node_count * argument(argv[2], 1, CONNECTIONS_MAX);
    prepare_cluster(argument(argv[3], 0, UINT64_MAX));
    meter_init(bench.cluster.sim, argument(argv[4], 0, 1) == 1);
    start_nodes();
    connect_clients();
    for (char line[LINE_BYTES_MAX]; fgets(line, sizeof(line), stdin);)
        run_command(line);
    return 0;
}
