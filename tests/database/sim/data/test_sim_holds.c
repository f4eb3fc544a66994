/* test_sim_holds.c - what keeps old versions from being collected, and for how long. */
#include "harness.h"
#include "mem.h"
#include "sim_client.h"
#include "threshold.h"

#define RETENTION_NS (2 * NS_PER_S)
#define SNAPSHOT_HOLD_NS (200 * NS_PER_S)

struct scene {
    struct sim_cluster cluster;
    struct sim_client writer, reader;
    struct arena arena;
    struct thresholds thresholds;
};

static const char *read_ok(struct scene *scene, const char *sql) {
    if (sim_client_run(&scene->reader, 2, sql, 10 * NS_PER_S) != SIM_OK)
        fail_msg("%s: SQLSTATE %s", sql, scene->reader.sqlstate);
    return arena_string(&scene->arena, buf_slice(&scene->reader.rows));
}

static void read_fails(struct scene *scene, const char *sqlstate, const char *sql) {
    assert_int_equal(SIM_FAILED, sim_client_run(&scene->reader, 2, sql, 10 * NS_PER_S));
    assert_string_equal(sqlstate, scene->reader.sqlstate);
}

/* Returns a query that reads the table as it is now. */
static const char *open_scene(struct scene *scene) {
    scene->thresholds = (struct thresholds){0};
    sim_cluster_prepare(&scene->cluster, &(struct sim_options){.seed = 1}, 3);
    for (uint64_t node = 1; node <= 3; node++) {
        struct cairn_node_options *options = &scene->cluster.options[node];
        options->retention_ns = RETENTION_NS;
        options->snapshot_hold_ns = SNAPSHOT_HOLD_NS;
        options->thresholds = &scene->thresholds;
    }
    sim_cluster_form(&scene->cluster);
    arena_init(&scene->arena, 0);
    sim_client_init(&scene->writer, &scene->cluster);
    sim_client_init(&scene->reader, &scene->cluster);
    sim_client_surely(&scene->writer, "CREATE TABLE t (id int PRIMARY KEY, v int)");
    sim_client_surely(&scene->writer, "INSERT INTO t VALUES (1, 0)");
    sim_run(scene->cluster.sim, NS_PER_S);
    return arena_printf(&scene->arena, "SELECT v FROM t AS OF SYSTEM TIME %s",
                        read_ok(scene, "SELECT quote_literal(now() + '100ms')"));
}

static void close_scene(struct scene *scene) {
    sim_client_deinit(&scene->writer);
    sim_client_deinit(&scene->reader);
    sim_cluster_stop(&scene->cluster);
    arena_deinit(&scene->arena);
}

static void write_and_wait(struct scene *scene, const char *sql, uint64_t wait_ns) {
    sim_run(scene->cluster.sim, NS_PER_S);
    sim_client_surely(&scene->writer, sql);
    sim_run(scene->cluster.sim, wait_ns);
}

TEST("1", 0, a_read_only_transaction_outlasts_the_retention_but_not_its_limit) {
    struct scene scene;
    const char *query = open_scene(&scene);
    read_ok(&scene, "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY; SELECT v FROM t");
    write_and_wait(&scene, "UPDATE t SET v = 1", SNAPSHOT_HOLD_NS - 5 * RETENTION_NS);
    assert_string_equal("0\n", read_ok(&scene, "SELECT v FROM t"));
    sim_run(scene.cluster.sim, 10 * RETENTION_NS);
    read_fails(&scene, "40001", "SELECT v FROM t");
    assert_string_equal("", read_ok(&scene, "ROLLBACK; SHOW HOLDS"));
    read_fails(&scene, "72000", query);
    close_scene(&scene);
}

TEST("1", 0, a_cursor_at_read_committed_keeps_its_snapshot_while_other_statements_run) {
    struct scene scene;
    open_scene(&scene);
    read_ok(&scene, "CREATE TABLE u AS SELECT generate_series(1, 2) id");
    read_ok(&scene, "BEGIN ISOLATION LEVEL READ COMMITTED, READ ONLY");
    read_ok(&scene, "DECLARE c CURSOR FOR SELECT id FROM u UNION ALL SELECT v FROM t; FETCH c");
    write_and_wait(&scene, "UPDATE t SET v = 7", 0);
    assert_string_equal("7\n", read_ok(&scene, "SELECT v FROM t"));
    sim_run(scene.cluster.sim, 10 * RETENTION_NS);
    assert_string_equal("2\n0\n", read_ok(&scene, "FETCH ALL c"));
    close_scene(&scene);
}

/* Lets the collector remove all that no hold keeps, old fences included. */
static void outlast_retention(struct scene *scene) {
    for (int round = 0; round < 4; round++) {
        sim_client_surely(&scene->writer, "CREATE TABLE scratch (n int)");
        sim_client_surely(&scene->writer, "DROP TABLE scratch");
        write_and_wait(scene, "UPDATE t SET v = v + 1 WHERE id = 1", 2 * RETENTION_NS);
    }
}

TEST("1", 0, a_writer_outlasts_the_retention) {
    static const char *const levels[] = {"SERIALIZABLE", "REPEATABLE READ", "READ COMMITTED"};
    static const char *const writes[] = {"ALTER TABLE u ADD w int", "UPDATE u SET v = v + 1",
                                         "INSERT INTO u SELECT max(id) + 1 FROM u",
                                         "INSERT INTO log VALUES (1)", "SELECT note()"};
    struct scene scene;
    open_scene(&scene);
    read_ok(&scene, "CREATE TABLE u (id int PRIMARY KEY, v int); INSERT INTO u VALUES (1, 0);"
                    "CREATE TABLE log (n int); CREATE TABLE late (n int); CREATE FUNCTION note() "
                    "RETURNS void LANGUAGE sql AS 'INSERT INTO log SELECT count(*) FROM u'");
    for (size_t i = 0; i < ARRAY_LEN(levels) * ARRAY_LEN(writes); i++) {
        read_ok(&scene, "ALTER TABLE u DROP IF EXISTS w");
        read_ok(&scene, "SELECT FROM late, log, u");
        sim_client_surely(&scene.writer, "DROP TABLE IF EXISTS other; CREATE TABLE other ()");
        read_ok(&scene, arena_printf(&scene.arena, "BEGIN ISOLATION LEVEL %s; %s",
                                     levels[i / ARRAY_LEN(writes)], writes[i % ARRAY_LEN(writes)]));
        outlast_retention(&scene);
        read_ok(&scene, "TABLE late; INSERT INTO u SELECT max(id) + 1 FROM u");
        outlast_retention(&scene);
        read_ok(&scene, "COMMIT");
    }
    close_scene(&scene);
}

TEST("1", 0, a_read_committed_writer_outlasts_a_grant_that_is_older_than_the_retention) {
    struct scene scene;
    open_scene(&scene);
    read_ok(&scene, "CREATE TABLE log (n int)");
    read_ok(&scene, "BEGIN ISOLATION LEVEL READ COMMITTED; INSERT INTO log VALUES (1)");
    sim_client_surely(&scene.writer, "GRANT SELECT ON log TO PUBLIC");
    outlast_retention(&scene);
    read_ok(&scene, "INSERT INTO log VALUES (2)");
    outlast_retention(&scene);
    assert_string_equal("2\n", read_ok(&scene, "COMMIT; SELECT count(*) FROM log"));
    close_scene(&scene);
}

/* Afterwards the transaction commits, with an insert that must be validated. */
static void assert_keeps_no_history(const char *statements) {
    struct scene scene;
    const char *query = open_scene(&scene);
    read_ok(&scene, "CREATE TABLE u (id int PRIMARY KEY, v int); INSERT INTO u VALUES (1, 0)");
    read_ok(&scene, statements);
    outlast_retention(&scene);
    assert_int_equal(SIM_OK, sim_client_run(&scene.writer, 1, "SHOW HOLDS", 10 * NS_PER_S));
    assert_int_equal(0, scene.writer.rows.len);
    assert_int_equal(SIM_FAILED, sim_client_run(&scene.writer, 1, query, 10 * NS_PER_S));
    assert_string_equal("72000", scene.writer.sqlstate);
    if (strstr(statements, "READ COMMITTED")) read_ok(&scene, "INSERT INTO u VALUES (2); COMMIT");
    close_scene(&scene);
}

TEST("1", 0, a_block_that_has_only_read_places_no_hold) {
    assert_keeps_no_history("BEGIN; TABLE u");
    assert_keeps_no_history("BEGIN ISOLATION LEVEL READ COMMITTED; TABLE u");
}

TEST("1", 0, a_read_committed_writer_keeps_no_snapshot_that_it_has_finished_with) {
    assert_keeps_no_history("BEGIN ISOLATION LEVEL READ COMMITTED; TABLE t; UPDATE u SET v = 1");
}

TEST("1", 0, the_hold_of_a_crashed_node_expires) {
    struct scene scene;
    const char *query = open_scene(&scene);
    read_ok(&scene, "BEGIN READ ONLY; SELECT v FROM t");
    write_and_wait(&scene, "UPDATE t SET v = 1", 5 * RETENTION_NS);
    sim_crash(scene.cluster.sim, 2, LOSE_SOME);
    sim_run(scene.cluster.sim, 130 * NS_PER_S);
    assert_int_equal(SIM_FAILED, sim_client_run(&scene.writer, 1, query, 10 * NS_PER_S));
    assert_string_equal("72000", scene.writer.sqlstate);
    close_scene(&scene);
}

TEST("1", 0, a_hold_keeps_a_dropped_table_until_it_is_released) {
    struct scene scene;
    const char *query = open_scene(&scene);
    read_ok(&scene, "CREATE FEED f FOR t");
    write_and_wait(&scene, "DROP TABLE t", 20 * RETENTION_NS);
    assert_string_equal("0\n", read_ok(&scene, query));
    write_and_wait(&scene, "DROP HOLD 'feed/0/f'", 20 * RETENTION_NS);
    read_fails(&scene, "72000", query);
    close_scene(&scene);
}

TEST("1", 0, a_feed_that_is_not_acknowledged_within_its_ttl_fails) {
    struct scene scene;
    open_scene(&scene);
    read_ok(&scene, "CREATE FEED f FOR t WITH (ttl = '20s')");
    write_and_wait(&scene, "DELETE FROM t", 15 * NS_PER_S);
    assert_non_null(strstr(read_ok(&scene, "READ FEED f"), "\"row\":null"));
    sim_run(scene.cluster.sim, 10 * NS_PER_S);
    assert_non_null(strstr(read_ok(&scene, "SHOW HOLDS"), "|expired"));
    read_fails(&scene, "72000", "READ FEED f");
    close_scene(&scene);
}

/* Often enough that the collector sets a goal in each of its periods. */
static void keep_writing(struct scene *scene, uint64_t duration_ns) {
    for (uint64_t passed_ns = 0; passed_ns < duration_ns; passed_ns += RETENTION_NS / 40) {
        sim_client_surely(&scene->writer, "UPDATE t SET v = v + 1 WHERE id <= 5");
        sim_run(scene->cluster.sim, RETENTION_NS / 40);
    }
}

static const char *query_of_now(struct scene *scene) {
    return arena_printf(&scene->arena, "SELECT count(*) FROM t AS OF SYSTEM TIME %s",
                        read_ok(scene, "SELECT cluster_logical_timestamp()"));
}

TEST("1", 0, a_large_range_is_collected_behind_a_hold_that_trails_the_retention) {
    struct scene scene;
    open_scene(&scene);
    scene.thresholds.values[THRESHOLD_SMALL_RANGE_KEYS] = 4;
    read_ok(&scene, "INSERT INTO t SELECT generate_series(2, 20), 0");
    keep_writing(&scene, 2 * RETENTION_NS);
    read_ok(&scene, "CREATE FEED older FOR t");
    const char *between = query_of_now(&scene);
    keep_writing(&scene, RETENTION_NS / 2);
    read_ok(&scene, "CREATE FEED newer FOR t");
    const char *after = query_of_now(&scene);
    keep_writing(&scene, 3 * RETENTION_NS);
    assert_string_equal("20\n", read_ok(&scene, between));

    read_ok(&scene, "DROP FEED older");
    keep_writing(&scene, 2 * RETENTION_NS);

    read_fails(&scene, "72000", between);
    assert_string_equal("20\n", read_ok(&scene, after));
    close_scene(&scene);
}
