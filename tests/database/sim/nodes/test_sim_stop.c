/* test_sim_stop.c - a node can be stopped at any point of a split, move, merge, schema change,
 * backup or shutdown.
 *
 * A history is deterministic. So each operation first runs to its end, which counts its events, and
 * is then repeated up to some of them, where a node stops. The sanitizers find what that stop
 * leaves dangling; afterwards the cluster must still have every row, and take writes.
 *
 * CAIRN_POINTS=n tries that many evenly spaced points of each operation; `all` tries every one. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "backup.h"
#include "cairnd_shutdown.h"
#include "co.h"
#include "harness.h"
#include "range_merge.h"
#include "range_move.h"
#include "sim_client.h"
#include "store_quiesce.h"

enum { FOUNDERS = 3, USUAL_POINTS = 6, LEFT = CAIRN_TABLES_RANGE, RIGHT = LEFT + 1 };
enum { SEQUENCE_CALLS = 20 }; /* enough to make it busy */
#define LIMIT_NS (20 * NS_PER_S)

struct scene {
    struct sim_cluster cluster;
    struct sim_client client;
    const struct operation *operation;
    uint64_t node;      /* that runs the operation, and is stopped */
    enum status result; /* WOULD_BLOCK: the operation has not ended */
    uint64_t events, stop_at;

    struct rpc_context rpc; /* of the backup's client */
    struct co_pool *pool;
    struct co *backup;

    struct cairnd_shutdown shutdown;
    struct sim_client holder; /* of a row lock, through another node */
    bool is_committing;
};

struct operation {
    const char *name;
    uint64_t range_size_bytes;
    void (*begin)(struct scene *scene);
    void (*poll)(struct scene *scene);  /* sets the result, unless a callback does */
    void (*check)(struct scene *scene); /* after the restart; may be NULL */
};

/* ---- the operations ------------------------------------------------------------------------- */

static struct ranges *ranges_of(const struct scene *scene) {
    return cairn_node_ranges(sim_node(scene->cluster.sim, scene->node));
}

static struct request request_of(const struct scene *scene) {
    return request_init(env_deadline_ns(sim_env(scene->cluster.sim, scene->node), LIMIT_NS));
}

static void on_done(void *scene, enum status status, const struct error *error) {
    (void)error;
    ((struct scene *)scene)->result = status;
}

static void begin_split(struct scene *scene) {
    sim_client_surely(&scene->client, "UPDATE t SET pad = repeat('x', 1000)");
}

static void poll_split(struct scene *scene) {
    if (ranges_find(ranges_of(scene), RIGHT + 1) != NULL) scene->result = STATUS_OK;
}

static void begin_move(struct scene *scene) {
    uint64_t spare = sim_cluster_add(&scene->cluster);
    sim_cluster_restart(&scene->cluster, spare);
    sim_run(scene->cluster.sim, NS_PER_S);
    struct range_move move = {.group = LEFT,
                              .add_node = cairn_node_id(sim_node(scene->cluster.sim, spare)),
                              .remove_node = scene->node % FOUNDERS + 1};
    struct request request = request_of(scene);
    range_move_start(ranges_of(scene), move, &request, on_done, scene);
}

static void begin_merge(struct scene *scene) {
    sim_cluster_split(&scene->cluster, scene->node, "/101/1/10");
    sim_run(scene->cluster.sim, NS_PER_S / 2);
    struct request request = request_of(scene);
    range_merge_start(ranges_of(scene), (struct range_merge){LEFT, RIGHT, true}, &request, on_done,
                      scene);
}

static void begin_schema_change(struct scene *scene) {
    sim_client_start(&scene->client, scene->node, "CREATE INDEX ON t (v)", LIMIT_NS);
}

static void poll_schema_change(struct scene *scene) {
    enum sim_outcome outcome = sim_client_look(&scene->client);
    if (outcome != SIM_RUNNING) scene->result = outcome == SIM_OK ? STATUS_OK : STATUS_CANCELLED;
}

static void take_backup(void *arg) {
    struct scene *scene = arg;
    struct backup_client client = {.rpc = &scene->rpc,
                                   .addresses = &scene->cluster.nodes[scene->node - 1],
                                   .address_count = 1,
                                   .retry_ns = LIMIT_NS};
    struct backup_options options = {.dir = "backups", .ttl_s = 3600};
    struct error error;
    scene->result = backup_take(&client, &options, &(struct backup_observer){0}, &error);
    backup_client_deinit(&client);
    scene->backup = NULL;
}

static void begin_backup(struct scene *scene) {
    assert_status(STATUS_OK, co_spawn(scene->pool, take_backup, scene, &scene->backup));
}

static void on_shut_down(void *scene) { on_done(scene, STATUS_OK, NULL); }

/* Gives each step something to wait for: a session that stays, a busy sequence, and a row lock. */
static void begin_shutdown(struct scene *scene) {
    sim_client_surely(&scene->client, "CREATE SEQUENCE s");
    assert_int_equal(SIM_OK, sim_client_run(&scene->holder, scene->node % FOUNDERS + 1,
                                            "BEGIN; UPDATE t SET v = 0 WHERE id = 1", LIMIT_NS));
    for (int i = 0; i < SEQUENCE_CALLS; i++)
        assert_int_equal(
            SIM_OK, sim_client_run(&scene->client, scene->node, "SELECT nextval('s')", LIMIT_NS));
    scene->shutdown = (struct cairnd_shutdown){sim_node(scene->cluster.sim, scene->node),
                                               .done = on_shut_down, .arg = scene};
    cairnd_shutdown_begin(&scene->shutdown, 10 * NS_PER_MS);
}

static void poll_shutdown(struct scene *scene) {
    if (scene->is_committing || !store_is_quiescing(ranges_find(ranges_of(scene), LEFT)->store))
        return;
    scene->is_committing = true;
    sim_client_start(&scene->holder, scene->holder.node, "COMMIT", LIMIT_NS);
}

/* No stop repeats a value, and a complete shutdown neither skips one nor fails the lock's
 * holder. */
static void check_shutdown(struct scene *scene) {
    sim_client_surely(&scene->client, "SELECT nextval('s')");
    buf_append_byte(&scene->client.rows, '\0');
    long value = strtol((const char *)scene->client.rows.data, NULL, 10);
    assert_true(value > SEQUENCE_CALLS);
    if (scene->result != STATUS_OK) return;
    assert_int_equal(SEQUENCE_CALLS + 1, value);
    assert_true(scene->is_committing);
    assert_int_equal(SIM_OK, sim_client_look(&scene->holder));
}

/* ---- stopping ------------------------------------------------------------------------------- */

static bool has_ended_or_is_due(void *arg) {
    struct scene *scene = arg;
    if (scene->operation->poll != NULL) scene->operation->poll(scene);
    return scene->result != STATUS_WOULD_BLOCK || scene->events++ == scene->stop_at;
}

static bool backup_has_ended(void *scene) { return ((struct scene *)scene)->backup == NULL; }

static void form_cluster(struct scene *scene) {
    struct sim_cluster *cluster = &scene->cluster;
    sim_cluster_prepare(cluster, &(struct sim_options){.seed = 1}, FOUNDERS);
    for (uint64_t node = 1; node <= FOUNDERS; node++) {
        cluster->options[node].range_size_bytes = scene->operation->range_size_bytes;
        cluster->options[node].placed_by_hand = true;
    }
    sim_cluster_form(cluster);
    sim_client_init(&scene->client, cluster);
    sim_client_init(&scene->holder, cluster);
    sim_client_surely(&scene->client, "CREATE TABLE t (id int PRIMARY KEY, v int, pad text)");
    sim_client_surely(&scene->client, "INSERT INTO t SELECT i, i FROM generate_series(1, 20) i");
    sim_run(cluster->sim, 3 * NS_PER_S); /* the leaders gather at one node */
    scene->node = sim_cluster_leader(cluster);
}

static void restart_and_check(struct scene *scene) {
    sim_stop(scene->cluster.sim, scene->node);
    sim_client_deinit(&scene->client);
    sim_client_init(&scene->client, &scene->cluster);
    sim_cluster_restart(&scene->cluster, scene->node);
    assert_true(sim_run_until(scene->cluster.sim, backup_has_ended, scene, 2 * LIMIT_NS));
    if (scene->operation->check != NULL) scene->operation->check(scene);
    sim_client_deinit(&scene->holder);
    sim_client_surely(&scene->client, "UPDATE t SET v = id + 1");
    sim_client_surely(&scene->client, "SELECT count(*), sum(v) FROM t WHERE v > 0");
    assert_slice_equal(SLICE_LITERAL("20|230\n"), buf_slice(&scene->client.rows));
    sim_cluster_check(&scene->cluster);
}

/* Stops the node after that many events of the operation, or at its end. Returns their number. */
static uint64_t stop_at(const struct operation *operation, uint64_t point) {
    struct scene scene = {.operation = operation, .result = STATUS_WOULD_BLOCK, .stop_at = point};
    struct metrics *metrics = metrics_new();
    form_cluster(&scene);
    rpc_context_init(&scene.rpc, sim_env(scene.cluster.sim, scene.cluster.client_machine), metrics);
    scene.pool = co_pool_new(scene.rpc.env, 1);
    operation->begin(&scene);
    assert_true(sim_run_until(scene.cluster.sim, has_ended_or_is_due, &scene, LIMIT_NS));
    assert_status(point == UINT64_MAX ? STATUS_OK : STATUS_WOULD_BLOCK, scene.result);
    restart_and_check(&scene);
    sim_client_deinit(&scene.client);
    co_pool_free(scene.pool);
    sim_cluster_stop(&scene.cluster);
    metrics_free(metrics);
    return scene.events;
}

static void stop_throughout(struct operation operation) {
    const char *wanted = getenv("CAIRN_POINTS");
    uint64_t events = stop_at(&operation, UINT64_MAX), points = USUAL_POINTS;
    assert_true(events > USUAL_POINTS);
    if (wanted != NULL) points = strtoull(wanted, NULL, 10);
    if (points == 0 || points > events) points = events;
    for (uint64_t i = 0; i < points; i++) {
        uint64_t point = (i + 1) * events / points - 1;
        printf("%s: stopping at event %" PRIu64 " of %" PRIu64 "\n", operation.name, point, events);
        stop_at(&operation, point);
    }
}

TEST("1", 0, a_node_stops_at_any_point_of_a_split) {
    stop_throughout((struct operation){"split", 12 * 1024, begin_split, .poll = poll_split});
}

TEST("1", 0, a_node_stops_at_any_point_of_a_move) {
    stop_throughout((struct operation){"move", .begin = begin_move});
}

TEST("1", 0, a_node_stops_at_any_point_of_a_merge) {
    stop_throughout((struct operation){"merge", .begin = begin_merge});
}

TEST("1", 0, a_node_stops_at_any_point_of_a_schema_change) {
    stop_throughout(
        (struct operation){"index", 0, begin_schema_change, .poll = poll_schema_change});
}

TEST("1", 0, a_node_stops_at_any_point_of_a_backup) {
    stop_throughout((struct operation){"backup", .begin = begin_backup});
}

TEST("1", 0, a_node_stops_at_any_point_of_its_shutdown) {
    stop_throughout(
        (struct operation){"shutdown", 0, begin_shutdown, poll_shutdown, check_shutdown});
}
