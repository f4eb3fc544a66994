/* test_sim_sizes.c - what is known of the sizes of ranges, and how they go when tables shrink. */
#include <inttypes.h>
#include <stdio.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "range_splitter.h"
#include "sim_client.h"
#include "threshold.h"

#define RETENTION_NS (6 * NS_PER_S)
enum { ROW_BYTES = 100 }; /* at least */

struct quarry {
    struct sim_cluster cluster;
    struct sim_client client;
};

static struct thresholds *thresholds; /* of the next cluster */

static void insert(struct quarry *quarry, unsigned first, unsigned last) {
    char sql[128];
    snprintf(sql, sizeof(sql),
             "INSERT INTO t SELECT i, repeat('x', %d) FROM generate_series(%u, %u) i "
             "ON CONFLICT DO NOTHING",
             ROW_BYTES, first, last);
    sim_client_surely(&quarry->client, sql);
}

/* With a table t of so many rows. */
static struct quarry *begin(uint64_t seed, uint64_t nodes, uint64_t range_bytes, unsigned rows) {
    struct quarry *quarry = MEM_NEW(struct quarry);
    struct sim_cluster *cluster = &quarry->cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = seed}, nodes);
    for (uint64_t node = 1; node <= nodes; node++) {
        cluster->options[node].range_size_bytes = range_bytes;
        cluster->options[node].retention_ns = RETENTION_NS;
        cluster->options[node].thresholds = thresholds;
    }
    sim_cluster_form(cluster);
    sim_client_init(&quarry->client, cluster);
    sim_client_surely(&quarry->client, "CREATE TABLE t (id INT PRIMARY KEY, pad TEXT)");
    insert(quarry, 1, rows);
    return quarry;
}

static void end(struct quarry *quarry) {
    sim_client_deinit(&quarry->client);
    sim_cluster_stop(&quarry->cluster);
    mem_free(quarry);
}

/* ---- sizes ---------------------------------------------------------------------------------- */

/* NULL: it has none. */
static const struct local_range *table_at(const struct sim_cluster *cluster, uint64_t node) {
    const struct ranges *ranges = node != 0 ? sim_cluster_ranges(cluster, node) : NULL;
    return ranges ? ranges_find(ranges, RANGE_ID_NEXT) : NULL;
}

static bool leader_knows_size(void *cluster) {
    const struct local_range *range = table_at(cluster, sim_cluster_leader(cluster));
    return range && !range_size_is_guess(range);
}

static uint64_t await_size(struct sim_cluster *cluster) {
    assert_true(sim_run_until(cluster->sim, leader_knows_size, cluster, 10 * NS_PER_S));
    return range_size_bytes(table_at(cluster, sim_cluster_leader(cluster)));
}

TEST("1", 0, a_new_leader_measures_a_range_that_nobody_writes_to) {
    struct quarry *quarry = begin(1, 3, 0, 200);
    struct sim_cluster *cluster = &quarry->cluster;
    assert_in_range(await_size(cluster), 200 * ROW_BYTES, 400 * ROW_BYTES);
    for (uint64_t node = 1; node <= 3; node++)
        sim_crash(cluster->sim, node, LOSE_ALL_UNSYNCED);
    for (uint64_t node = 1; node <= 3; node++)
        sim_cluster_restart(cluster, node);
    assert_in_range(await_size(cluster), 200 * ROW_BYTES, 400 * ROW_BYTES);
    end(quarry);
}

TEST("1", 0, a_node_forgets_the_size_that_it_knew_when_a_snapshot_replaces_its_data) {
    struct quarry *quarry = begin(2, 3, 0, 10);
    struct sim_cluster *cluster = &quarry->cluster;
    await_size(cluster);
    uint64_t away = sim_cluster_leader(cluster);
    for (uint64_t node = 1; node <= cluster->last_machine; node++)
        if (node != away) sim_cut(cluster->sim, away, node, true);
    for (unsigned first = 1; first < 2000; first += 500) {
        insert(quarry, first, first + 499);
        sim_run(cluster->sim, 3 * NS_PER_S); /* the logs are cut */
    }
    sim_heal(cluster->sim);
    sim_run(cluster->sim, 3 * NS_PER_S);
    assert_true(range_size_bytes(table_at(cluster, away)) >= 2000 * ROW_BYTES);
    end(quarry);
}

TEST("1", 0, a_size_shrinks_when_deleted_rows_are_collected) {
    struct quarry *quarry = begin(3, 1, 0, 200);
    struct sim_cluster *cluster = &quarry->cluster;
    uint64_t full_bytes = await_size(cluster);
    sim_client_surely(&quarry->client, "DELETE FROM t WHERE id > 20");
    sim_run(cluster->sim, RETENTION_NS + 62 * NS_PER_S);
    assert_in_range(await_size(cluster), 20 * ROW_BYTES, full_bytes / 5);
    end(quarry);
}

/* ---- merges --------------------------------------------------------------------------------- */

enum { RANGE_BYTES = 2048, FEW_RANGES = 6 };

static size_t count_ranges(const struct sim_cluster *cluster) {
    size_t count = 0;
    for (uint64_t node = 1; node <= cluster->node_count; node++) {
        const struct ranges *ranges = sim_cluster_ranges(cluster, node);
        for (size_t i = 0; ranges && i < ranges_count(ranges); i++)
            count += store_leads(ranges_at(ranges, i)->store, NULL);
    }
    return count;
}

static uint64_t count_steps(const struct sim_cluster *cluster, const char *metric) {
    uint64_t count = 0;
    for (uint64_t node = 1; node <= cluster->node_count; node++)
        count +=
            metrics_counter(cairn_node_metrics(sim_node(cluster->sim, node)), metric, "")->value;
    return count;
}

static uint64_t size_of_all_ranges(const struct sim_cluster *cluster, uint64_t limit) {
    const struct ranges *ranges = sim_cluster_ranges(cluster, 1);
    uint64_t bytes = 0;
    for (size_t i = 0; i < ranges_count(ranges); i++) {
        assert_in_range(range_size_bytes(ranges_at(ranges, i)), 0, limit + limit / 8);
        bytes += range_size_bytes(ranges_at(ranges, i));
    }
    return bytes;
}

static struct thresholds with_marks = {.values[THRESHOLD_MARKED_RANGE_BYTES] = 1};

TEST("1", 0, splitting_a_growing_table_does_not_read_it) {
    enum { LIMIT = 64 * 1024, ROWS = 4000, STEP = 50 };
    thresholds = &with_marks;
    struct quarry *quarry = begin(4, 1, LIMIT, STEP);
    struct sim_cluster *cluster = &quarry->cluster;
    for (unsigned first = STEP + 1; first < ROWS; first += STEP) {
        insert(quarry, first, first + STEP - 1);
        sim_run(cluster->sim, NS_PER_S);
    }
    uint64_t bytes = size_of_all_ranges(cluster, LIMIT);
    assert_in_range(bytes, ROWS * ROW_BYTES, 2 * ROWS * ROW_BYTES);
    assert_true(count_steps(cluster, "cairn_range_splits_total") >= bytes / LIMIT);
    assert_in_range(count_steps(cluster, "cairn_range_surveyed_bytes_total"), 0, LIMIT);
    end(quarry);
}

/* After a restart each range is read, which tells what the marks were worth. */
TEST("1", 0, marks_give_even_ranges_for_scattered_keys_in_a_table_and_its_index) {
    enum { LIMIT = 64 * 1024, ROWS = 3000, STEP = 50 };
    thresholds = &with_marks;
    struct quarry *quarry = begin(5, 1, LIMIT, 1);
    struct sim_cluster *cluster = &quarry->cluster;
    sim_client_surely(&quarry->client, "CREATE INDEX ON t (pad)");
    for (unsigned row = 0; row < ROWS; row += STEP) {
        sim_client_surely(&quarry->client,
                          "INSERT INTO t SELECT 2 + i * 7919 % 100003, md5(i::text) FROM (SELECT "
                          "generate_series(count(*), count(*) + 49) AS i FROM t) AS next");
        sim_run(cluster->sim, NS_PER_S);
    }
    uint64_t estimated_bytes = size_of_all_ranges(cluster, LIMIT);
    assert_true(with_marks.reached[THRESHOLD_MARKED_RANGE_BYTES] >= 4);
    for (uint64_t node = 1; node <= cluster->node_count; node++)
        cluster->options[node].range_size_bytes = 100 * LIMIT;
    sim_crash(cluster->sim, 1, LOSE_NONE);
    sim_cluster_restart(cluster, 1);
    sim_run(cluster->sim, 10 * NS_PER_S);
    uint64_t bytes = size_of_all_ranges(cluster, LIMIT + LIMIT / 8);
    assert_in_range(estimated_bytes, bytes - bytes / 10, bytes + bytes / 10);
    assert_in_range(count_ranges(cluster), bytes / LIMIT, 3 * bytes / LIMIT + FEW_RANGES);
    end(quarry);
}

TEST("1", 0, a_range_is_not_split_by_the_marks_of_rows_that_are_gone) {
    enum { LIMIT = 64 * 1024 };
    thresholds = &with_marks;
    struct quarry *quarry = begin(6, 1, LIMIT, 1);
    for (unsigned first = 2; first < 1000; first += 250) {
        insert(quarry, first, first + 249);
        sim_client_surely(&quarry->client, "DELETE FROM t");
        sim_run(quarry->cluster.sim, 3 * RETENTION_NS);
    }
    assert_int_equal(0, count_steps(&quarry->cluster, "cairn_range_splits_total"));
    end(quarry);
}

/* A restart aligns the timers of all ranges. Each of these ranges is collected in one slice. */
TEST("1", 0, the_ranges_of_a_node_take_turns_at_garbage_collection) {
    enum { ROWS = 4000 };
    const char *walks = "cairn_mvcc_collections_total";
    struct quarry *quarry = begin(4, 1, 32 * 1024, ROWS);
    struct sim_cluster *cluster = &quarry->cluster;
    sim_run(cluster->sim, RETENTION_NS);
    sim_crash(cluster->sim, 1, LOSE_ALL_UNSYNCED);
    sim_cluster_restart(cluster, 1);
    sim_client_surely(&quarry->client, "UPDATE t SET pad = ''");
    for (uint64_t passed_ns = 0; passed_ns < 2 * RETENTION_NS; passed_ns += 20 * NS_PER_MS) {
        uint64_t before = count_steps(cluster, walks);
        sim_run(cluster->sim, 20 * NS_PER_MS);
        assert_in_range(count_steps(cluster, walks) - before, 0, 5);
    }
    assert_true(count_steps(cluster, walks) >= 20);
    assert_true(count_steps(cluster, "cairn_mvcc_collected_keys_total") >= ROWS);
    end(quarry);
}

static uint64_t count_all_steps(const struct sim_cluster *cluster) {
    return count_steps(cluster, "cairn_placer_moves_total") +
           count_steps(cluster, "cairn_placer_merges_total") +
           count_steps(cluster, "cairn_placer_transfers_total");
}

static bool holds_few(const struct sim_cluster *cluster, size_t most) {
    for (uint64_t node = 1; node <= cluster->node_count; node++)
        if (ranges_count(sim_cluster_ranges(cluster, node)) > most) return false;
    return count_ranges(cluster) <= most;
}

static void await_few_ranges(struct quarry *quarry, size_t most) {
    struct sim_cluster *cluster = &quarry->cluster;
    size_t before = count_ranges(cluster);
    unsigned seconds = 0;
    for (; !holds_few(cluster, most); seconds++) {
        if (seconds == 300)
            fail_msg("seed %" PRIu64 ": %zu ranges after five minutes", cluster->seed,
                     count_ranges(cluster));
        sim_run(cluster->sim, NS_PER_S);
    }
    sim_cluster_check(cluster);
    printf("from %zu ranges to %zu in %u s\n", before, count_ranges(cluster), seconds);
}

static void expect(struct quarry *quarry, const char *rows, const char *sql) {
    sim_client_surely(&quarry->client, sql);
    assert_slice_equal(slice_of_string(rows), buf_slice(&quarry->client.rows));
}

TEST("1", 0, hundreds_of_ranges_of_a_dropped_table_go_in_minutes) {
    TEST_LIMIT(60000);
    struct quarry *quarry = begin(4, 3, RANGE_BYTES, 1700);
    sim_run(quarry->cluster.sim, 10 * NS_PER_S);
    assert_true(count_ranges(&quarry->cluster) >= 200);
    sim_client_surely(&quarry->client, "DROP TABLE t");
    await_few_ranges(quarry, FEW_RANGES);
    end(quarry);
}

TEST("1", 0, on_five_nodes_emptied_ranges_come_together_and_go_and_then_all_rests) {
    TEST_LIMIT(60000);
    struct quarry *quarry = begin(5, 5, RANGE_BYTES, 300);
    struct sim_cluster *cluster = &quarry->cluster;
    sim_run(cluster->sim, 20 * NS_PER_S);
    size_t ranges = count_ranges(cluster);
    assert_true(ranges >= 30);
    assert_int_equal(0, count_steps(cluster, "cairn_placer_merges_total"));
    uint64_t moves = count_steps(cluster, "cairn_placer_moves_total");
    sim_client_surely(&quarry->client, "DELETE FROM t WHERE id % 100 <> 0");
    await_few_ranges(quarry, FEW_RANGES);
    sim_run(cluster->sim, 20 * NS_PER_S);
    uint64_t steps = count_all_steps(cluster);
    sim_run(cluster->sim, 20 * NS_PER_S);
    assert_int_equal(steps, count_all_steps(cluster));
    assert_in_range(count_steps(cluster, "cairn_placer_moves_total") - moves, 1, 2 * ranges);
    expect(quarry, "3|600\n", "SELECT count(*), sum(id) FROM t");
    end(quarry);
}

/* A table is emptied and gets a few rows back, while nodes crash and connections break. */
static void shrink_on_a_bad_day(uint64_t seed) {
    uint64_t nodes = seed % 2 ? 4 : 3;
    struct quarry *quarry = begin(seed, nodes, RANGE_BYTES, 200);
    struct sim_cluster *cluster = &quarry->cluster;
    struct prng *prng = sim_prng(cluster->sim);
    sim_run(cluster->sim, 3 * NS_PER_S);
    sim_client_surely(&quarry->client, "DELETE FROM t WHERE id > 1");
    for (unsigned blow = 1; blow <= 4; blow++) {
        size_t ranges = count_ranges(cluster);
        for (int i = 0; i < 3000 && count_ranges(cluster) == ranges && ranges > FEW_RANGES; i++)
            sim_run(cluster->sim, 50 * NS_PER_MS); /* until something is going on */
        uint64_t victim = prng_between(prng, 1, nodes);
        bool crashes = prng_below(prng, 3) > 0;
        if (crashes)
            sim_crash(cluster->sim, victim, LOSE_ALL_UNSYNCED);
        else
            sim_cut(cluster->sim, victim, victim % nodes + 1, true);
        sim_run(cluster->sim, prng_below(prng, 3 * NS_PER_S));
        sim_heal(cluster->sim);
        if (crashes) sim_cluster_restart(cluster, victim);
        insert(quarry, 20 * blow, 20 * blow);
        sim_run(cluster->sim, 2 * NS_PER_S);
        sim_cluster_check(cluster);
    }
    await_few_ranges(quarry, FEW_RANGES + 4);
    expect(quarry, "5|201\n", "SELECT count(*), sum(id) FROM t");
    end(quarry);
}

TEST("1", 0, merges_that_are_interrupted_lose_no_row_and_are_taken_up_again) {
    TEST_LIMIT(60000);
    for_each_seed(1, shrink_on_a_bad_day);
}
