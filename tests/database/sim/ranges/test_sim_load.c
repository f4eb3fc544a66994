/* test_sim_load.c - ranges that are split because they are busy, and those that are not. */
#include <stdio.h>

#include "cli_key.h"
#include "harness.h"
#include "mem.h"
#include "sim_client.h"

enum { ROWS = 1000, RANGE_LOAD = 24, BUSY = 32 }; /* the last two: a second */
enum { PIECES = 5, PIECE_ROWS = ROWS / PIECES };

struct market {
    struct sim_cluster cluster;
    struct sim_client client;
    unsigned statements;
    unsigned hot_row, first_warm_row; /* of read_hot_and_warm */
};

typedef void (*workload)(struct market *market, char *sql, size_t size);

static struct market *begin(uint64_t nodes, uint64_t range_load_per_s) {
    struct market *market = MEM_NEW(struct market);
    struct sim_cluster *cluster = &market->cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, nodes);
    for (uint64_t node = 1; node <= nodes; node++)
        cluster->options[node].range_load_per_s = range_load_per_s;
    sim_cluster_form(cluster);
    sim_client_init(&market->client, cluster);
    sim_client_surely(&market->client, "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    sim_client_surely(&market->client, "INSERT INTO t SELECT generate_series(0, 999), 0");
    sim_run(cluster->sim, 5 * NS_PER_S); /* the replicas find their places */
    return market;
}

static void end(struct market *market) {
    sim_client_deinit(&market->client);
    sim_cluster_stop(&market->cluster);
    mem_free(market);
}

/* None of the statements may fail. */
static void run(struct market *market, workload next, unsigned per_s, unsigned seconds) {
    struct sim *sim = market->cluster.sim;
    uint64_t due_ns = sim_now_ns(sim);
    for (unsigned i = 0; i < per_s * seconds; i++, market->statements++) {
        char sql[128];
        next(market, sql, sizeof(sql));
        assert_int_equal(SIM_OK, sim_client_run(&market->client, 1, sql, 10 * NS_PER_S));
        due_ns += NS_PER_S / per_s;
        if (due_ns > sim_now_ns(sim)) sim_run(sim, due_ns - sim_now_ns(sim));
    }
}

/* The ranges behind the first, as their leaders have them. */
struct tables {
    size_t ranges;
    uint64_t busiest_node_per_s;
};

static struct tables look(const struct market *market) {
    struct tables tables = {0};
    for (uint64_t node = 1; node <= market->cluster.node_count; node++) {
        const struct ranges *ranges = sim_cluster_ranges(&market->cluster, node);
        uint64_t load = 0;
        for (size_t i = 0; ranges && i < ranges_count(ranges); i++) {
            struct store_status status = store_status(ranges_at(ranges, i)->store);
            if (!status.leads || ranges_at(ranges, i)->id == RANGE_ID_FIRST) continue;
            tables.ranges++;
            load += status.commands_per_s;
        }
        if (load > tables.busiest_node_per_s) tables.busiest_node_per_s = load;
    }
    return tables;
}

/* ---- a table in pieces ---------------------------------------------------------------------- */

static void name_row(unsigned row, char *text, size_t size) {
    snprintf(text, size, "/101/1/%u", row);
}

static void cut_into_pieces(struct market *market) {
    for (unsigned row = PIECE_ROWS; row < ROWS; row += PIECE_ROWS) {
        char text[32];
        name_row(row, text, sizeof(text));
        sim_cluster_split(&market->cluster, 1, text);
        sim_run(market->cluster.sim, NS_PER_S);
    }
    sim_run(market->cluster.sim, 30 * NS_PER_S); /* the leaders find their places */
    assert_int_equal(PIECES, look(market).ranges);
}

static uint64_t leader_of_row(const struct market *market, unsigned row) {
    char text[32];
    struct buf key = BUF_INIT;
    struct error error;
    uint64_t leader = 0;
    name_row(row, text, sizeof(text));
    assert_ok(cli_key_parse(text, &key, &error), &error);
    for (uint64_t node = 1; node <= market->cluster.node_count; node++) {
        const struct local_range *range =
            ranges_find_key(sim_cluster_ranges(&market->cluster, node), buf_slice(&key));
        if (range && store_leads(range->store, NULL)) leader = node;
    }
    buf_deinit(&key);
    return leader;
}

/* There are more pieces than nodes. */
static void choose_pieces_with_one_leader(struct market *market) {
    for (unsigned warm = PIECE_ROWS; warm < ROWS; warm += PIECE_ROWS) {
        for (unsigned hot = 0; hot < warm; hot += PIECE_ROWS) {
            if (leader_of_row(market, hot) != leader_of_row(market, warm)) continue;
            market->hot_row = hot;
            market->first_warm_row = warm;
        }
    }
    assert_true(market->first_warm_row > 0);
}

/* ---- workloads ------------------------------------------------------------------------------ */

static unsigned any_row(struct market *market) {
    return (unsigned)prng_below(sim_prng(market->cluster.sim), ROWS);
}

static void read_any_row(struct market *market, char *sql, size_t size) {
    snprintf(sql, size, "SELECT v FROM t WHERE id = %u", any_row(market));
}

static void read_one_row(struct market *market, char *sql, size_t size) {
    (void)market;
    snprintf(sql, size, "SELECT v FROM t WHERE id = 500");
}

/* In turn one row, and any of a piece. */
static void read_hot_and_warm(struct market *market, char *sql, size_t size) {
    unsigned warm_row = market->first_warm_row + any_row(market) % PIECE_ROWS;
    snprintf(sql, size, "SELECT v FROM t WHERE id = %u",
             market->statements % 2 ? market->hot_row : warm_row);
}

static void append(struct market *market, char *sql, size_t size) {
    snprintf(sql, size, "INSERT INTO t VALUES (%u, 0)", ROWS + market->statements);
}

static void update_two_rows(struct market *market, char *sql, size_t size) {
    unsigned one = any_row(market), other = any_row(market);
    snprintf(sql, size, "UPDATE t SET v = 1 WHERE id = %u; UPDATE t SET v = 2 WHERE id = %u", one,
             other);
}

/* ---- tests ---------------------------------------------------------------------------------- */

TEST("1", 0, a_range_that_stays_busy_is_halved_and_two_nodes_share_its_load) {
    struct market *market = begin(4, RANGE_LOAD);
    run(market, read_any_row, BUSY, 25);
    assert_int_equal(2, look(market).ranges);
    assert_in_range(look(market).busiest_node_per_s, BUSY / 3, BUSY * 3 / 4);
    end(market);
}

TEST("1", 0, the_halves_outlast_a_pause_of_minutes_and_are_merged_when_it_lasts) {
    struct market *market = begin(4, RANGE_LOAD);
    run(market, read_any_row, BUSY, 18);
    sim_run(market->cluster.sim, 200 * NS_PER_S);
    assert_int_equal(2, look(market).ranges);
    sim_run(market->cluster.sim, 310 * NS_PER_S);
    assert_int_equal(1, look(market).ranges);
    end(market);
}

TEST("1", 2, bursts_and_a_load_below_the_limit_split_nothing) {
    struct market *market = begin(4, RANGE_LOAD);
    for (int i = 0; i < 2; i++) {
        run(market, read_any_row, BUSY, 7);
        run(market, read_any_row, RANGE_LOAD / 2, 7);
    }
    assert_int_equal(1, look(market).ranges);
    end(market);
}

static void expect_no_split(uint64_t nodes, uint64_t range_load_per_s, workload next) {
    struct market *market = begin(nodes, range_load_per_s);
    run(market, next, BUSY, 18);
    assert_true(look(market).busiest_node_per_s >= RANGE_LOAD);
    assert_int_equal(1, look(market).ranges);
    end(market);
}

TEST("1", 1, on_three_nodes_no_range_is_split_for_its_load) {
    expect_no_split(3, RANGE_LOAD, read_any_row);
}

TEST("1", 1, a_fourth_node_that_is_dead_is_no_reason_to_split) {
    struct market *market = begin(4, RANGE_LOAD);
    sim_crash(market->cluster.sim, 4, LOSE_ALL_UNSYNCED);
    sim_run(market->cluster.sim, 10 * NS_PER_S);
    run(market, read_any_row, BUSY, 18);
    assert_true(look(market).busiest_node_per_s >= RANGE_LOAD);
    assert_int_equal(1, look(market).ranges);
    end(market);
}

TEST("1", 0, a_limit_of_zero_means_never) { expect_no_split(4, 0, read_any_row); }

TEST("1", 0, one_hot_row_splits_nothing) { expect_no_split(4, RANGE_LOAD, read_one_row); }

TEST("1", 0, one_hot_row_does_not_keep_another_range_of_its_node_from_being_split) {
    struct market *market = begin(4, RANGE_LOAD);
    cut_into_pieces(market);
    choose_pieces_with_one_leader(market);
    run(market, read_hot_and_warm, 2 * BUSY, 28);
    assert_int_equal(PIECES + 1, look(market).ranges);
    end(market);
}

TEST("1", 0, ascending_keys_split_nothing) { expect_no_split(4, RANGE_LOAD, append); }

TEST("1", 0, transactions_that_would_cross_the_border_split_nothing) {
    expect_no_split(4, RANGE_LOAD, update_two_rows);
}
