/* test_sim_spread.c - hot spots that no split removes: a table without a primary key, and the node
 * that leads all ranges of a small cluster. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "sim_client.h"

enum { NODES = 4, FIRST_ROWS = 2500, RANGE_LOAD = 24, WRITERS = 4 };
#define LIMIT_NS (10 * NS_PER_S)

struct world {
    struct sim_cluster cluster;
    struct sim_client client, writers[WRITERS];
    unsigned rows; /* n = 1 to this were inserted */
};

static const char *query(struct world *world, const char *sql) {
    sim_client_surely(&world->client, sql);
    buf_append_byte(&world->client.rows, 0);
    return (const char *)world->client.rows.data;
}

static struct world *begin(unsigned rows) {
    struct world *world = MEM_NEW(struct world);
    struct sim_cluster *cluster = &world->cluster;
    char sql[128];
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster->options[node].range_load_per_s = RANGE_LOAD;
    sim_cluster_form(cluster);
    sim_client_init(&world->client, cluster);
    for (size_t i = 0; i < WRITERS; i++)
        sim_client_init(&world->writers[i], cluster);
    query(world, "CREATE TABLE t (n int, v int DEFAULT 0)");
    snprintf(sql, sizeof(sql), "INSERT INTO t SELECT generate_series(1, %u)", rows);
    query(world, sql);
    world->rows = rows;
    return world;
}

static void end(struct world *world) {
    sim_client_deinit(&world->client);
    for (size_t i = 0; i < WRITERS; i++)
        sim_client_deinit(&world->writers[i]);
    sim_cluster_stop(&world->cluster);
    mem_free(world);
}

/* Each node has a transaction with an insert open most of the time. None may fail. */
static void insert_for(struct world *world, unsigned seconds) {
    struct sim *sim = world->cluster.sim;
    uint64_t end_ns = sim_now_ns(sim) + seconds * NS_PER_S;
    while (sim_now_ns(sim) < end_ns) {
        for (size_t i = 0; i < WRITERS; i++) {
            char sql[128];
            snprintf(sql, sizeof(sql),
                     "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t VALUES (%u);"
                     "SELECT pg_sleep(0.08); COMMIT",
                     ++world->rows);
            sim_client_start(&world->writers[i], i + 1, sql, LIMIT_NS);
            sim_run(sim, 20 * NS_PER_MS);
        }
        for (size_t i = 0; i < WRITERS; i++) {
            enum sim_outcome outcome;
            while ((outcome = sim_client_look(&world->writers[i])) == SIM_RUNNING)
                sim_run(sim, NS_PER_MS);
            if (outcome != SIM_OK) fail_msg("an insert failed with %s", world->writers[i].sqlstate);
        }
    }
}

static bool is_sharded(struct world *world) {
    return strstr(query(world, "EXPLAIN SELECT * FROM t"), "Hash Shards: all 8") != NULL;
}

static size_t nodes_that_lead(const struct world *world, uint64_t commands_per_s) {
    size_t nodes = 0;
    for (uint64_t node = 1; node <= world->cluster.node_count; node++) {
        struct ranges_load load = ranges_load(sim_cluster_ranges(&world->cluster, node));
        nodes += load.leaders > 0 && load.commands_per_s >= commands_per_s;
    }
    return nodes;
}

static void expect_rows(struct world *world, const char *sql) {
    struct buf expected = BUF_INIT;
    for (unsigned n = 1; n <= world->rows; n++)
        buf_printf(&expected, "%u\n", n);
    buf_append_byte(&expected, 0);
    assert_string_equal((const char *)expected.data, query(world, sql));
    buf_deinit(&expected);
}

static struct world *begin_spread(void) {
    struct world *world = begin(FIRST_ROWS);
    query(world, "BEGIN; CREATE INDEX by_n ON t (n); COMMIT");
    insert_for(world, 20);
    assert_true(is_sharded(world));
    return world;
}

TEST("1", 0, inserts_into_a_busy_table_come_to_be_shared_by_all_nodes_and_none_fails) {
    struct world *world = begin(FIRST_ROWS);
    insert_for(world, 40);
    assert_true(is_sharded(world));
    assert_int_equal(NODES, nodes_that_lead(world, 1));
    expect_rows(world, "SELECT n FROM t ORDER BY n");
    assert_string_equal("~\n", query(world, "SELECT reloptions FROM pg_class WHERE relname = 't'"));
    end(world);
}

TEST("1", 0, scans_keep_the_order_of_insertion_across_old_rows_and_shards) {
    struct world *world = begin_spread();
    query(world, "DELETE FROM t WHERE n > 2500");
    world->rows = FIRST_ROWS;
    for (int i = 0; i < 30; i++, world->rows += 10) {
        char sql[128];
        snprintf(sql, sizeof(sql), "INSERT INTO t SELECT %u + generate_series(1, 10)", world->rows);
        query(world, sql);
        sim_run(world->cluster.sim, 70 * NS_PER_MS);
    }
    expect_rows(world, "SELECT n + v FROM t");
    expect_rows(world, "SELECT n FROM t WHERE v = 0");
    end(world);
}

TEST("1", 0, old_rows_and_rows_in_shards_are_found_changed_and_indexed_alike) {
    struct world *world = begin_spread();
    query(world, "UPDATE t SET v = n WHERE n % 2 = 0");
    query(world, "UPDATE t SET v = s.n FROM generate_series(1, 9999, 2) s (n) WHERE t.n = s.n");
    query(world, "CREATE UNIQUE INDEX by_v ON t (v)");
    expect_rows(world, "SELECT v FROM t ORDER BY n FOR UPDATE");
    expect_rows(world, "SELECT (SELECT n FROM t WHERE v = s.n) FROM t s ORDER BY 1");
    assert_string_equal("0\n", query(world, "SELECT count(*) FROM t WHERE n <> v"));
    query(world, "CREATE INDEX by_terms ON t USING gin ((ARRAY[n, -n]))");
    query(world, "DROP INDEX by_v; INSERT INTO t SELECT * FROM t WHERE n > 2400");
    query(world, "DELETE FROM t a USING t b WHERE a.n = b.n AND a.ctid > b.ctid");
    expect_rows(world, "SELECT n FROM t ORDER BY n");
    assert_string_equal(
        "7\n2600\n",
        query(world, "SELECT n FROM t WHERE ARRAY[n, -n] && ARRAY[-7, 2600] ORDER BY n"));
    end(world);
}

TEST("1", 0, a_rewrite_keeps_the_rows_and_removes_the_shards) {
    static const char *const rewrites[] = {"ALTER TABLE t ADD PRIMARY KEY (n)",
                                           "ALTER TABLE t SET (hash_shards = 3)",
                                           "BEGIN; ALTER TABLE t ADD id serial; COMMIT"};
    for (size_t i = 0; i < ARRAY_LEN(rewrites); i++) {
        struct world *world = begin_spread();
        query(world, rewrites[i]);
        assert_false(is_sharded(world));
        expect_rows(world, "SELECT n + v FROM t ORDER BY 1");
        assert_string_equal("0\n", query(world, "SELECT v FROM t WHERE n = 7"));
        end(world);
    }
}

TEST("1", 0, a_node_that_was_idle_during_the_change_inserts_without_an_error) {
    struct world *world = begin(FIRST_ROWS);
    const char *block = "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO t VALUES (0); COMMIT";
    assert_int_equal(SIM_OK, sim_client_run(&world->client, NODES, block, LIMIT_NS));
    for (int i = 0; i < 700; i++) {
        assert_int_equal(SIM_OK, sim_client_run(&world->writers[0], 1, block, LIMIT_NS));
        sim_run(world->cluster.sim, 25 * NS_PER_MS);
    }
    assert_int_equal(SIM_OK, sim_client_run(&world->client, NODES, block, LIMIT_NS));
    assert_true(is_sharded(world));
    end(world);
}

TEST("1", 0, a_truncated_table_has_no_shards) {
    struct world *world = begin_spread();
    query(world, "TRUNCATE t");
    assert_false(is_sharded(world));
    end(world);
}

TEST("1", 0, a_small_table_gets_no_shards) {
    struct world *world = begin(1);
    insert_for(world, 20);
    assert_false(is_sharded(world));
    end(world);
}

TEST("1", 0, a_long_writer_postpones_the_change_and_is_not_aborted) {
    struct world *world = begin(FIRST_ROWS);
    struct sim_client slow;
    sim_client_init(&slow, &world->cluster);
    assert_int_equal(SIM_OK, sim_client_run(&slow, 2, "BEGIN; INSERT INTO t VALUES (0)", LIMIT_NS));
    insert_for(world, 18);
    assert_false(is_sharded(world));
    assert_int_equal(SIM_OK, sim_client_run(&slow, 2, "COMMIT", LIMIT_NS));
    insert_for(world, 40);
    assert_true(is_sharded(world));
    sim_client_deinit(&slow);
    end(world);
}

/* ---- three nodes ---------------------------------------------------------------------------- */

enum { LEADER = 3 }; /* with this seed */
static struct sim *busy_sim;
static uint64_t always_busy_ns(void) { return sim_now_ns(busy_sim); }

static void read_through(struct world *world, uint64_t node, const char *sql, uint64_t pause_ns,
                         unsigned seconds) {
    uint64_t end_ns = sim_now_ns(busy_sim) + seconds * NS_PER_S;
    while (sim_now_ns(busy_sim) < end_ns) {
        for (size_t i = 0; i < WRITERS; i++)
            if (world->writers[i].node == 0 || sim_client_look(&world->writers[i]) != SIM_RUNNING)
                sim_client_start(&world->writers[i], node, sql, LIMIT_NS);
        sim_run(busy_sim, pause_ns);
    }
}

static struct world *begin_colocated(void) {
    struct world *world = MEM_NEW(struct world);
    struct sim_cluster *cluster = &world->cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, 3);
    busy_sim = cluster->sim;
    cluster->options[LEADER].cpu_ns = always_busy_ns;
    sim_cluster_form(cluster);
    sim_client_init(&world->client, cluster);
    for (size_t i = 0; i < WRITERS; i++)
        sim_client_init(&world->writers[i], cluster);
    query(world, "CREATE TABLE t (n int PRIMARY KEY, v int) WITH (hash_shards = 6)");
    sim_run(busy_sim, 20 * NS_PER_S);
    assert_int_equal(1, nodes_that_lead(world, 0));
    assert_int_equal(LEADER, sim_cluster_leader(cluster));
    return world;
}

TEST("1", 0, three_nodes_spread_their_leaders_only_while_one_is_saturated_by_the_others) {
    struct world *world = begin_colocated();
    read_through(world, 2, "SELECT v FROM t WHERE n = 1", NS_PER_MS, 18);
    assert_int_equal(3, nodes_that_lead(world, 0));
    sim_run(busy_sim, 40 * NS_PER_S);
    assert_int_equal(1, nodes_that_lead(world, 0));
    end(world);
}

/* The scans come from the leader's own clients, and are far fewer than its limit on commands. The
 * ranges of the idle table would do to even out the numbers of leaders. */
TEST("1", 0, sustained_scans_spread_the_leaders_of_their_table) {
    struct world *world = begin_colocated();
    query(world, "CREATE TABLE idle (n int PRIMARY KEY) WITH (hash_shards = 16)");
    query(world, "INSERT INTO t SELECT generate_series(1, 24000), 1");
    read_through(world, LEADER, "SELECT count(*) FROM t", 300 * NS_PER_MS, 30);
    assert_in_range(nodes_that_lead(world, 500), 2, 3);
    sim_run(busy_sim, 40 * NS_PER_S);
    assert_int_equal(1, nodes_that_lead(world, 0));
    end(world);
}
