/* test_sim_ranges.c - the ranges that a cluster is born with, who has to go to which, and what
 * people notice when they are split. */
#include <stdio.h>

#include "harness.h"
#include "kv_ranges.h"
#include "mem.h"
#include "sim_client.h"
#include "sql_catalog_store.h"

enum { NODES = 3, ROWS = 200 }; /* done before the nodes look there for tables to sweep */

TEST("1", 0, a_cluster_holds_the_ranges_that_it_was_born_with) {
    static const struct slice borders[] = {SLICE_LITERAL("g"), SLICE_LITERAL("p")};
    struct sim_cluster cluster;
    struct sim_client client;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++) {
        cluster.options[node].borders = borders;
        cluster.options[node].border_count = 2;
    }
    sim_cluster_form(&cluster);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (v INT)");
    for (uint64_t node = 1; node <= NODES; node++) {
        const struct ranges *ranges = cairn_node_ranges(sim_node(cluster.sim, node));
        assert_int_equal(4, ranges_count(ranges));
        assert_slice_equal(SQL_CATALOG_END,
                           ranges_find(ranges, CAIRN_TABLES_RANGE)->descriptor->start);
        assert_slice_equal(borders[1],
                           ranges_find_key(ranges, SLICE_LITERAL("z"))->descriptor->start);
    }
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

/* ---- the system range ----------------------------------------------------------------------- */

/* Every command that is for the system range asks for the way there. Those without a key are not
 * for the catalog: every node fetches the list of nodes now and then, whatever its clients do. */
static struct {
    const struct kv_ranges_ops *usual;
    struct kv_ranges_ops counting;
    size_t visits;
} way;

static void find_and_count(struct kv_ranges *self, struct slice key, bool before,
                           struct kv_route *out) {
    way.usual->find(self, key, before, out);
    way.visits += out->range.id == CAIRN_SYSTEM_RANGE && key.len > 0;
}

static void count_visits(const struct sim_cluster *cluster) {
    for (uint64_t node = 1; node <= NODES; node++) {
        struct kv_ranges *routes = ranges_routes(cairn_node_ranges(sim_node(cluster->sim, node)));
        way.usual = routes->ops;
        way.counting = *routes->ops;
        way.counting.find = find_and_count;
        routes->ops = &way.counting;
    }
    way.visits = 0;
}

static void run_on_each(struct sim_client *client, const char *format, int row) {
    char sql[128];
    snprintf(sql, sizeof sql, format, row);
    assert_int_equal(SIM_OK, sim_client_run(client, (uint64_t)row % NODES + 1, sql, 10 * NS_PER_S));
}

TEST("1", 0, whoever_works_with_a_table_that_his_node_knows_never_goes_to_the_system_range) {
    static const char *const statements[] = {
        "INSERT INTO t VALUES (%d, 0)", "UPDATE t SET v = v + 1 WHERE id = %d",
        "SELECT v FROM t WHERE id = %d", "DELETE FROM t WHERE id = %d"};
    struct sim_cluster cluster;
    struct sim_client client;
    TEST_LIMIT(60000);
    sim_cluster_start(&cluster, &(struct sim_options){.seed = 2}, NODES);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    sim_run(cluster.sim, 2 * NS_PER_S); /* the first leaders publish their descriptors */
    count_visits(&cluster);
    for (int node = 0; node < NODES; node++) {
        run_on_each(&client, "SELECT v FROM t WHERE id = %d", node);
        assert_true(way.visits > 0); /* connecting and the table's first use read the catalog */
        way.visits = 0;
        for (int row = node; row < ROWS; row += NODES)
            for (size_t i = 0; i < ARRAY_LEN(statements); i++)
                run_on_each(&client, statements[i], row);
        assert_int_equal(0, way.visits);
    }
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

/* ---- splits --------------------------------------------------------------------------------- */

enum { RANGE_BYTES = 4 * 1024, BATCH = 100 };

static void begin(struct sim_cluster *cluster, uint64_t seed) {
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = seed}, NODES);
    for (uint64_t node = 1; node <= NODES; node++)
        cluster->options[node].range_size_bytes = RANGE_BYTES;
    sim_cluster_form(cluster);
}

/* Rows (first, 1) and after, a hundred at a time. */
static void insert(struct sim_client *client, int first) {
    struct buf sql = BUF_INIT;
    for (int i = 0; i < BATCH; i++)
        buf_printf(&sql, "%s(%d, 1)", i == 0 ? "INSERT INTO t VALUES " : ", ", first + i);
    buf_append_byte(&sql, 0);
    sim_client_surely(client, (const char *)sql.data);
    buf_deinit(&sql);
}

static size_t count_ranges(const struct sim_cluster *cluster, uint64_t node) {
    return ranges_count(cairn_node_ranges(sim_node(cluster->sim, node)));
}

static void expect(struct sim_client *client, uint64_t node, const char *rows, const char *sql) {
    enum sim_outcome outcome = sim_client_run(client, node, sql, 20 * NS_PER_S);
    if (outcome != SIM_OK) fail_msg("%s: SQLSTATE %s", sql, client->sqlstate);
    assert_slice_equal(slice_of_string(rows), buf_slice(&client->rows));
}

TEST("1", 0, a_transaction_reads_on_in_its_snapshot_while_its_table_is_split) {
    struct sim_cluster cluster;
    struct sim_client reader, writer;
    begin(&cluster, 2);
    sim_client_init(&reader, &cluster);
    sim_client_init(&writer, &cluster);
    sim_client_surely(&writer, "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    insert(&writer, 1000);
    expect(&reader, 1, "", "BEGIN");
    expect(&reader, 1, "100|100\n", "SELECT count(*), sum(v) FROM t");
    size_t before = count_ranges(&cluster, 1);
    for (int i = 0; i < 8; i++) {
        insert(&writer, i < 4 ? i * BATCH : 2000 + i * BATCH); /* on both sides */
        sim_client_surely(&writer, "UPDATE t SET v = v + 1");
        sim_run(cluster.sim, NS_PER_S);
        expect(&reader, 1, "100|100\n", "SELECT count(*), sum(v) FROM t");
        expect(&reader, 1, "1\n", "SELECT v FROM t WHERE id = 1050");
    }
    assert_true(count_ranges(&cluster, 1) >= before + 3);
    expect(&reader, 1, "", "COMMIT");
    expect(&reader, 1, "900|5300\n", "SELECT count(*), sum(v) FROM t");
    sim_client_deinit(&reader);
    sim_client_deinit(&writer);
    sim_cluster_stop(&cluster);
}

TEST("1", 0, a_node_that_has_missed_splits_finds_all_rows) {
    struct sim_cluster cluster;
    struct sim_client client;
    begin(&cluster, 3);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    insert(&client, 0);
    sim_run(cluster.sim, NS_PER_S);
    sim_crash(cluster.sim, 3, LOSE_ALL_UNSYNCED);
    for (int i = 1; i < 10; i++) {
        insert(&client, i * BATCH);
        sim_run(cluster.sim, NS_PER_S);
    }
    size_t ranges = count_ranges(&cluster, 1);
    assert_true(ranges > 4);
    sim_cluster_restart(&cluster, 3);
    for (int i = 0; i < 20; i++) {
        enum sim_outcome outcome =
            sim_client_run(&client, 3, "SELECT count(*), sum(v) FROM t", 20 * NS_PER_S);
        if (outcome == SIM_OK)
            assert_slice_equal(SLICE_LITERAL("1000|1000\n"), buf_slice(&client.rows));
        sim_run(cluster.sim, 50 * NS_PER_MS);
    }
    expect(&client, 3, "1000|1000\n", "SELECT count(*), sum(v) FROM t");
    for (int i = 0; i < 100 && count_ranges(&cluster, 3) < ranges; i++)
        sim_run(cluster.sim, 100 * NS_PER_MS);
    assert_true(count_ranges(&cluster, 3) >= ranges);
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}

/* Rows all over the table, so that each statement has a part in every range. */
static void begin_insert(struct sim_client *client, int number) {
    struct buf sql = BUF_INIT;
    for (int i = 0; i < 20; i++)
        buf_printf(&sql, "%s(%d, 1)", i == 0 ? "INSERT INTO t VALUES " : ", ", i * 100000 + number);
    buf_append_byte(&sql, 0);
    sim_client_start(client, 1 + (uint64_t)number % NODES, (const char *)sql.data, 20 * NS_PER_S);
    buf_deinit(&sql);
}

TEST("1", 0, no_statement_fails_because_of_a_split) {
    enum { CLIENTS = 6, STATEMENTS = 3000 };
    struct sim_cluster cluster;
    struct sim_client clients[CLIENTS];
    TEST_LIMIT(120000);
    begin(&cluster, 4);
    for (int i = 0; i < CLIENTS; i++)
        sim_client_init(&clients[i], &cluster);
    sim_client_surely(&clients[0], "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    int begun = 0;
    for (; begun < CLIENTS; begun++)
        begin_insert(&clients[begun], begun);
    for (int done = 0; done < STATEMENTS;) {
        sim_run(cluster.sim, NS_PER_MS);
        for (int i = 0; i < CLIENTS; i++) {
            enum sim_outcome outcome = sim_client_look(&clients[i]);
            if (outcome == SIM_RUNNING) continue;
            if (outcome != SIM_OK) fail_msg("after %d: SQLSTATE %s", done, clients[i].sqlstate);
            done++;
            begin_insert(&clients[i], begun++);
        }
    }
    assert_true(count_ranges(&cluster, 1) >= 4);
    for (int i = 0; i < CLIENTS; i++)
        sim_client_deinit(&clients[i]);
    sim_cluster_stop(&cluster);
}

/* ---- a split and a crash -------------------------------------------------------------------- */

static bool engine_has_new_descriptor(void *node) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    range_local_key(&key, RANGE_ID_NEXT + 1, RANGE_DESCRIPTOR_NAME);
    enum status status =
        engine_get(cairn_node_engine(node), NULL, buf_slice(&key), 0, &value, NULL);
    buf_deinit(&key);
    buf_deinit(&value);
    return status == STATUS_OK;
}

TEST("1", 0, a_node_restarts_after_a_flush_and_a_crash_while_it_applies_a_split) {
    struct sim_cluster cluster;
    struct sim_client client;
    sim_cluster_prepare(&cluster, &(struct sim_options){.seed = 1}, 1);
    cluster.options[1].writes_per_turn = 1;
    sim_cluster_form(&cluster);
    sim_client_init(&client, &cluster);
    sim_client_surely(&client, "CREATE TABLE t (v INT); INSERT INTO t VALUES (7)");
    struct cairn_node *node = sim_node(cluster.sim, 1);
    sim_cluster_split(&cluster, 1, "/101");
    assert_true(sim_run_until(cluster.sim, engine_has_new_descriptor, node, 10 * NS_PER_S));
    assert_ok(engine_flush(cairn_node_engine(node), NULL), NULL);
    sim_crash(cluster.sim, 1, LOSE_ALL_UNSYNCED);
    sim_cluster_restart(&cluster, 1);
    sim_run(cluster.sim, NS_PER_S);
    assert_true(sim_is_up(cluster.sim, 1));
    sim_client_surely(&client, "SELECT v FROM t");
    assert_slice_equal(SLICE_LITERAL("7\n"), buf_slice(&client.rows));
    sim_client_deinit(&client);
    sim_cluster_stop(&cluster);
}
