/* test_sim_tables.c - tables that say how they want to be placed, in whole clusters: hash shards,
 * and a replication factor of their own. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "chaos.h"
#include "harness.h"
#include "mem.h"
#include "row_codec.h"
#include "sim_client.h"

enum { SHARDS = 16, RANGES_MAX = 2 * SHARDS };

struct estate {
    struct sim_cluster cluster;
    struct sim_client client;
};

static struct estate *begin(uint64_t seed, uint64_t nodes) {
    struct estate *estate = MEM_NEW(struct estate);
    sim_cluster_start(&estate->cluster, &(struct sim_options){.seed = seed}, nodes);
    sim_client_init(&estate->client, &estate->cluster);
    return estate;
}

static void end(struct estate *estate) {
    sim_client_deinit(&estate->client);
    sim_cluster_stop(&estate->cluster);
    mem_free(estate);
}

static uint64_t ask_number(struct estate *estate, const char *sql) {
    sim_client_surely(&estate->client, sql);
    buf_append_byte(&estate->client.rows, 0);
    return strtoull((const char *)estate->client.rows.data, NULL, 10);
}

static uint64_t storage_of(struct estate *estate, const char *table) {
    char sql[96];
    snprintf(sql, sizeof(sql), "SELECT relfilenode FROM pg_class WHERE relname = '%s'", table);
    return ask_number(estate, sql);
}

static uint64_t count_troubled(const struct sim_cluster *cluster) {
    uint64_t sum = 0;
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++) {
        if (!sim_cluster_ranges(cluster, machine)) continue;
        struct metrics *metrics = cairn_node_metrics(sim_node(cluster->sim, machine));
        sum += metrics_gauge(metrics, "cairn_placer_troubled_ranges", "")->value;
    }
    return sum;
}

/* ---- the ranges of a table, as their leaders have it ----------------------------------------- */

struct layout {
    const struct local_range *ranges[RANGES_MAX]; /* that have some of its keys */
    size_t count;
    size_t shards;       /* of those, the ones that begin where a shard does */
    size_t fewest, most; /* replicas of one of them */
    /* of shards */
    size_t leaders[SIM_CLUSTER_MACHINES_MAX + 1], replicas[SIM_CLUSTER_MACHINES_MAX + 1];
};

static bool is_shard(const struct local_range *range, uint64_t storage) {
    uint64_t table;
    uint32_t index;
    return row_key_read_prefix(range->descriptor->start, &table, &index) && table == storage &&
           index >= ROW_FIRST_SHARD_ID;
}

static void count_range(const struct local_range *range, uint64_t storage, uint64_t leader,
                        struct layout *layout) {
    const struct range_descriptor *descriptor = range->descriptor;
    assert_true(layout->count < RANGES_MAX);
    layout->ranges[layout->count++] = range;
    if (descriptor->replica_count < layout->fewest) layout->fewest = descriptor->replica_count;
    if (descriptor->replica_count > layout->most) layout->most = descriptor->replica_count;
    if (!is_shard(range, storage)) return;
    layout->shards++;
    layout->leaders[leader]++;
    for (size_t i = 0; i < descriptor->replica_count; i++)
        layout->replicas[descriptor->replicas[i].node_id]++;
}

static struct layout look(const struct sim_cluster *cluster, uint64_t storage) {
    struct layout layout = {.fewest = SIZE_MAX};
    uint8_t start[sizeof(storage)], end[sizeof(storage)];
    store_u64be(start, storage);
    store_u64be(end, storage + 1);
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++) {
        const struct ranges *ranges = sim_cluster_ranges(cluster, machine);
        for (size_t i = 0; ranges && i < ranges_count(ranges); i++) {
            const struct local_range *range = ranges_at(ranges, i);
            if (!store_leads(range->store, NULL)) continue;
            const struct range_descriptor *keys = range->descriptor;
            if (slice_compare(keys->start, slice_of(end, sizeof(end))) < 0 &&
                (keys->end.len == 0 ||
                 slice_compare(keys->end, slice_of(start, sizeof(start))) > 0))
                count_range(range, storage, machine, &layout);
        }
    }
    return layout;
}

static bool has_replicas(const struct layout *layout, size_t count) {
    return layout->fewest == count && layout->most == count;
}

static bool has_shards(const struct layout *layout, size_t count) {
    return layout->shards == count;
}

static bool is_spread_over(const struct layout *layout, size_t nodes) {
    for (size_t node = 1; node <= nodes; node++) {
        for (size_t other = 1; other <= nodes; other++)
            if (layout->leaders[node] > layout->leaders[other] + 1 ||
                layout->replicas[node] > layout->replicas[other] + 1)
                return false;
    }
    return layout->shards == SHARDS;
}

static void await(struct estate *estate, uint64_t storage, const char *what,
                  bool (*holds)(const struct layout *layout, size_t arg), size_t arg) {
    struct sim_cluster *cluster = &estate->cluster;
    uint64_t began_ns = sim_now_ns(cluster->sim);
    for (struct layout layout = look(cluster, storage); !holds(&layout, arg);
         layout = look(cluster, storage)) {
        if (sim_now_ns(cluster->sim) - began_ns > 120 * NS_PER_S)
            fail_msg("seed %" PRIu64 ": not after two minutes: %s", cluster->seed, what);
        sim_run(cluster->sim, 250 * NS_PER_MS);
        sim_cluster_check(cluster);
    }
    printf("%s after %.1f s\n", what, (double)(sim_now_ns(cluster->sim) - began_ns) / NS_PER_S);
}

/* Also that nothing is on its way there. */
static void expect_to_keep(struct estate *estate, uint64_t storage, size_t replicas) {
    for (int second = 0; second < 6; second++) {
        sim_run(estate->cluster.sim, NS_PER_S);
        struct layout layout = look(&estate->cluster, storage);
        assert_true(layout.count == 0 || has_replicas(&layout, replicas));
    }
}

/* ---- hash shards ----------------------------------------------------------------------------- */

/* The usual way to avoid deadlocks. Whoever waits for a row has none of those behind it, though
 * some of them share a range with rows that it has. */
TEST("1", 0, order_by_says_in_which_order_the_rows_of_shards_are_locked) {
    static const char *const conditions[] = {"id IN (1, 2, 3, 4, 5, 6, 7, 8, 9)", "id < 10",
                                             "id % 10 > 0"};
    struct estate *estate = begin(1, 3);
    struct sim_client *first = &estate->client, second;
    sim_client_init(&second, &estate->cluster);
    sim_client_surely(first, "CREATE TABLE t (id int PRIMARY KEY) WITH (hash_shards = 4)");
    await(estate, storage_of(estate, "t"), "four shards", has_shards, 4);
    assert_int_equal(
        SIM_OK, sim_client_run(&second, 2, "INSERT INTO t SELECT generate_series(1, 9)", NS_PER_S));
    for (size_t i = 0; i < ARRAY_LEN(conditions); i++) {
        for (int held = 1; held < 9; held++) {
            char sql[96];
            snprintf(sql, sizeof(sql), "BEGIN; SELECT FROM t WHERE id = %d FOR UPDATE", held);
            assert_int_equal(SIM_OK, sim_client_run(first, 1, sql, NS_PER_S));
            snprintf(sql, sizeof(sql), "SELECT id FROM t WHERE %s ORDER BY id FOR UPDATE",
                     conditions[i]);
            sim_client_start(&second, 2, sql, 5 * NS_PER_S);
            sim_run(estate->cluster.sim, 200 * NS_PER_MS);
            assert_int_equal(SIM_RUNNING, sim_client_look(&second));
            snprintf(sql, sizeof(sql), "SELECT FROM t WHERE id > %d FOR UPDATE NOWAIT; COMMIT",
                     held);
            if (sim_client_run(first, 1, sql, NS_PER_S) != SIM_OK)
                fail_msg("%s: a row behind %d is locked", conditions[i], held);
            sim_run(estate->cluster.sim, 200 * NS_PER_MS);
            assert_int_equal(SIM_OK, sim_client_look(&second));
            assert_true(
                slice_equal(SLICE_LITERAL("1\n2\n3\n4\n5\n6\n7\n8\n9\n"), buf_slice(&second.rows)));
        }
    }
    sim_client_deinit(&second);
    end(estate);
}

static uint64_t applied_in(const struct local_range *range) {
    return replica_raft_status(range->replica).applied;
}

TEST("4", 0, ascending_keys_go_to_all_shards_and_the_shards_to_all_nodes) {
    enum { ROWS = 20 * SHARDS };
    TEST_LIMIT(60000);
    struct estate *estate = begin(1, 5);
    sim_client_surely(&estate->client,
                      "CREATE TABLE t (id int PRIMARY KEY) WITH (hash_shards = 16)");
    uint64_t storage = storage_of(estate, "t"), before[RANGES_MAX];
    await(estate, storage, "cut", has_shards, SHARDS);
    await(estate, storage, "spread", is_spread_over, 5);
    struct layout layout = look(&estate->cluster, storage);
    for (size_t i = 0; i < layout.count; i++)
        before[i] = applied_in(layout.ranges[i]);
    for (int id = 1; id <= ROWS; id++) {
        char sql[48];
        snprintf(sql, sizeof(sql), "INSERT INTO t VALUES (%d)", id);
        sim_client_surely(&estate->client, sql);
    }
    printf("entries in the logs of the shards:");
    for (size_t i = 0; i < layout.count; i++) {
        if (!is_shard(layout.ranges[i], storage)) continue;
        uint64_t entries = applied_in(layout.ranges[i]) - before[i];
        printf(" %" PRIu64, entries);
        assert_in_range(entries, ROWS / SHARDS / 3, 2 * ROWS / SHARDS);
    }
    printf("\n");
    assert_int_equal(ROWS, ask_number(estate, "SELECT id FROM t ORDER BY id DESC LIMIT 1"));
    assert_int_equal(ROWS, ask_number(estate, "SELECT count(*) FROM t"));
    end(estate);
}

static uint64_t count_awake(const struct sim_cluster *cluster) {
    uint64_t awake = 0;
    for (uint64_t node = 1; node <= cluster->node_count; node++) {
        const struct ranges *ranges = sim_cluster_ranges(cluster, node);
        for (size_t i = 0; i < ranges_count(ranges); i++)
            awake += !replica_raft_status(ranges_at(ranges, i)->replica).asleep;
    }
    return awake;
}

TEST("4", 1, empty_shards_sleep_and_keep_their_borders_until_the_table_is_dropped) {
    TEST_LIMIT(60000);
    struct estate *estate = begin(2, 3);
    struct sim_cluster *cluster = &estate->cluster;
    sim_client_surely(&estate->client, "CREATE TABLE t (a int) WITH (hash_shards = 4)");
    uint64_t old_storage = storage_of(estate, "t");
    await(estate, old_storage, "cut", has_shards, 4);
    sim_client_surely(&estate->client, "TRUNCATE t");
    uint64_t storage = storage_of(estate, "t");
    await(estate, storage, "cut anew", has_shards, 4);
    await(estate, old_storage, "the old shards merged", has_shards, 0);
    sim_run(cluster->sim, 60 * NS_PER_S);
    for (int look_count = 0; look_count < 50; look_count++) {
        sim_run(cluster->sim, 400 * NS_PER_MS);
        assert_int_equal(0, count_awake(cluster));
    }
    assert_int_equal(4, look(cluster, storage).shards);
    sim_client_surely(&estate->client, "DROP TABLE t");
    await(estate, storage, "merged", has_shards, 0);
    end(estate);
}

/* ---- replicas -------------------------------------------------------------------------------- */

TEST("4", 3, a_table_has_the_replicas_that_it_asks_for_and_its_neighbours_keep_three) {
    TEST_LIMIT(60000);
    struct estate *estate = begin(3, 5);
    sim_client_surely(&estate->client,
                      "CREATE TABLE a (id int); CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE);"
                      "CREATE TABLE z (id int); INSERT INTO t VALUES (1, 42)");
    uint64_t storage = storage_of(estate, "t");
    await(estate, storage, "three", has_replicas, 3);
    sim_client_surely(&estate->client, "BEGIN; ALTER TABLE t SET (replicas = 5); ROLLBACK");
    expect_to_keep(estate, storage, 3);
    sim_client_surely(&estate->client, "ALTER TABLE t SET (replicas = 5)");
    await(estate, storage, "five", has_replicas, 5);
    assert_int_equal(3, look(&estate->cluster, storage_of(estate, "a")).most);
    assert_int_equal(3, look(&estate->cluster, storage_of(estate, "z")).most);
    sim_client_surely(&estate->client, "ALTER TABLE t RESET (replicas)");
    await(estate, storage, "three after RESET", has_replicas, 3);
    sim_client_surely(&estate->client, "ALTER TABLE t SET (replicas = 5)");
    await(estate, storage, "five again", has_replicas, 5);
    sim_client_surely(&estate->client, "DROP TABLE t");
    await(estate, storage, "three after DROP", has_replicas, 3);
    end(estate);
}

static uint64_t placer_machine(const struct sim_cluster *cluster) {
    for (uint64_t machine = 1; machine <= cluster->last_machine; machine++) {
        const struct ranges *ranges = sim_cluster_ranges(cluster, machine);
        const struct local_range *first = ranges ? ranges_find(ranges, RANGE_ID_FIRST) : NULL;
        if (first && store_leads(first->store, NULL)) return machine;
    }
    return 1;
}

/* The placer dies while it cuts and copies, and again when all is done. */
static void outlive_placers(uint64_t seed) {
    struct estate *estate = begin(seed, 5);
    struct sim_cluster *cluster = &estate->cluster;
    sim_client_surely(&estate->client, "CREATE TABLE t (id int PRIMARY KEY, v int UNIQUE) "
                                       "WITH (hash_shards = 3, replicas = 5)");
    sim_client_surely(&estate->client, "INSERT INTO t SELECT g, -g FROM generate_series(1, 30) g");
    uint64_t storage = storage_of(estate, "t");
    for (int blow = 0; blow < 2; blow++) {
        sim_run(cluster->sim, prng_below(sim_prng(cluster->sim), NS_PER_S));
        uint64_t victim = placer_machine(cluster);
        sim_crash(cluster->sim, victim, LOSE_ALL_UNSYNCED);
        sim_run(cluster->sim, 2 * NS_PER_S);
        sim_cluster_restart(cluster, victim);
        if (blow > 0) break;
        await(estate, storage, "cut", has_shards, 3);
        sim_run(cluster->sim, 10 * NS_PER_S);
        await(estate, storage, "five", has_replicas, 5);
    }
    expect_to_keep(estate, storage, 5);
    uint64_t first = 1 + prng_below(sim_prng(cluster->sim), 5);
    sim_crash(cluster->sim, first, LOSE_ALL_UNSYNCED);
    sim_crash(cluster->sim, first % 5 + 1, LOSE_ALL_UNSYNCED);
    sim_client_surely(&estate->client, "UPDATE t SET v = id");
    assert_int_equal(17, ask_number(estate, "SELECT id FROM t WHERE v = 17"));
    end(estate);
}

TEST("4", 2, five_replicas_outlive_the_placer_and_then_any_two_nodes) {
    TEST_LIMIT(60000);
    for_each_seed(1, outlive_placers);
}

TEST("4", 0, a_factor_that_too_few_nodes_cannot_meet_is_accepted_and_reported) {
    struct estate *estate = begin(4, 3);
    sim_client_surely(&estate->client, "CREATE TABLE t (id int) WITH (replicas = 5)");
    uint64_t storage = storage_of(estate, "t");
    expect_to_keep(estate, storage, 3);
    assert_int_equal(1, count_troubled(&estate->cluster));
    for (int added = 0; added < 2; added++)
        sim_cluster_restart(&estate->cluster, sim_cluster_add(&estate->cluster));
    await(estate, storage, "five", has_replicas, 5);
    assert_int_equal(0, count_troubled(&estate->cluster));
    end(estate);
}
