/* test_sim_borders.c - traps that need a whole cluster whose ranges have different leaders.
 *
 * The rows 1 and 200 lie on the two sides of a border. Node 1 leads the left range, node 2 the
 * right one. */
#include <stdio.h>

#include "harness.h"
#include "leader_commands.h"
#include "range_merge.h"
#include "rpc.h"
#include "sim_client.h"
#include "txn.pb-c.h"

enum { NODES = 3, LEFT = CAIRN_TABLES_RANGE, RIGHT = LEFT + 1 };
#define LIMIT_NS (20 * NS_PER_S)

struct scene {
    struct sim_cluster cluster;
    struct sim_client reader, writer;
    enum status merged; /* WOULD_BLOCK: not yet */
};

static void expect(struct sim_client *client, uint64_t node, const char *rows, const char *sql) {
    if (sim_client_run(client, node, sql, LIMIT_NS) != SIM_OK)
        fail_msg("%s: SQLSTATE %s", sql, client->sqlstate);
    assert_slice_equal(slice_of_string(rows), buf_slice(&client->rows));
}

static const struct local_range *range_at(const struct scene *scene, uint64_t node, uint64_t id) {
    return ranges_find(sim_cluster_ranges(&scene->cluster, node), id);
}

static void let_lead(struct scene *scene, uint64_t heir, uint64_t id) {
    for (uint64_t node = 1; node <= NODES; node++)
        if (node != heir && store_leads(range_at(scene, node, id)->store, NULL))
            assert_status(STATUS_OK, replica_hand_over(range_at(scene, node, id)->replica, heir));
    sim_run(scene->cluster.sim, 200 * NS_PER_MS);
    assert_true(store_leads(range_at(scene, heir, id)->store, NULL));
}

/* retention_ns: of old versions; 0: as usual. */
static void open_scene_with(struct scene *scene, uint64_t retention_ns) {
    sim_cluster_prepare(&scene->cluster, &(struct sim_options){.seed = 1}, NODES);
    for (uint64_t node = 1; node <= NODES; node++) {
        scene->cluster.options[node].leaders_apart = true;
        scene->cluster.options[node].range_size_bytes = 0;
        scene->cluster.options[node].retention_ns = retention_ns;
    }
    sim_cluster_form(&scene->cluster);
    sim_client_init(&scene->reader, &scene->cluster);
    sim_client_init(&scene->writer, &scene->cluster);
    sim_client_surely(&scene->writer, "CREATE TABLE t (id INT PRIMARY KEY, v INT)");
    sim_client_surely(&scene->writer, "INSERT INTO t VALUES (1, 0), (200, 0)");
    sim_cluster_split(&scene->cluster, 1, "/101/1/100");
    sim_run(scene->cluster.sim, NS_PER_S);
    let_lead(scene, 1, LEFT);
    let_lead(scene, 2, RIGHT);
}

static void open_scene(struct scene *scene) { open_scene_with(scene, 0); }

static void close_scene(struct scene *scene) {
    sim_client_deinit(&scene->reader);
    sim_client_deinit(&scene->writer);
    sim_cluster_stop(&scene->cluster);
}

/* Node 1 has an old copy of the right range in its engine, just behind the rows that it leads. */
TEST("1", 0, a_scan_does_not_run_past_its_range_into_a_stale_follower) {
    struct scene scene;
    open_scene(&scene);
    struct sim *sim = scene.cluster.sim;
    let_lead(&scene, 3, CAIRN_SYSTEM_RANGE);
    for (uint64_t node = 1; node <= 2; node++)
        if (replica_hand_over(cairn_node_clock(sim_node(sim, node)), 3) == STATUS_OK)
            sim_run(sim, NS_PER_S);
    sim_cut(sim, 1, 2, true);
    expect(&scene.writer, 3, "", "UPDATE t SET v = 7 WHERE id = 200");
    expect(&scene.reader, 3, "0\n7\n", "SELECT v FROM t ORDER BY id");
    expect(&scene.reader, 3, "7\n", "SELECT sum(v) FROM t");
    expect(&scene.writer, 3, "", "UPDATE t SET v = 5 WHERE id = 1");
    expect(&scene.reader, 3, "7\n5\n", "SELECT v FROM t ORDER BY id DESC");
    assert_true(replica_raft_status(range_at(&scene, 1, RIGHT)->replica).applied <
                replica_raft_status(range_at(&scene, 2, RIGHT)->replica).applied);
    close_scene(&scene);
}

TEST("1", 0, an_update_that_moves_a_row_over_a_border_shows_it_once_at_every_moment) {
    struct scene scene;
    open_scene(&scene);
    for (uint64_t move = 0; move < 101; move++) {
        enum sim_outcome outcome;
        sim_client_start(&scene.writer, move % NODES + 1,
                         "UPDATE t SET id = 150 - id, v = v + 1 WHERE id < 200", LIMIT_NS);
        while ((outcome = sim_client_look(&scene.writer)) == SIM_RUNNING)
            expect(&scene.reader, 3, "2\n", "SELECT count(*) FROM t");
        assert_int_equal(SIM_OK, outcome);
    }
    expect(&scene.reader, 3, "149|101\n200|0\n", "SELECT id, v FROM t ORDER BY id");
    close_scene(&scene);
}

TEST("1", 0, a_new_leader_writes_above_the_reads_that_its_predecessor_served) {
    struct scene scene;
    open_scene(&scene);
    sim_set_wall_offset(scene.cluster.sim, 1, (int64_t)(3600 * NS_PER_S));
    sim_set_wall_offset(scene.cluster.sim, 2, -(int64_t)(3600 * NS_PER_S));
    expect(&scene.reader, 3, "", "BEGIN");
    expect(&scene.reader, 3, "0\n", "SELECT v FROM t WHERE id = 1");
    sim_crash(scene.cluster.sim, 1, LOSE_ALL_UNSYNCED);
    expect(&scene.writer, 2, "", "UPDATE t SET v = 1");
    expect(&scene.reader, 3, "0\n0\n", "SELECT v FROM t");
    expect(&scene.reader, 3, "", "COMMIT");
    expect(&scene.reader, 3, "1\n1\n", "SELECT v FROM t");
    close_scene(&scene);
}

/* ---- row locks ------------------------------------------------------------------------------ */

static const char try_lock[] = "SELECT id FROM t WHERE id = 200 FOR UPDATE SKIP LOCKED";

static void lock_row(struct scene *scene, uint64_t gateway) {
    expect(&scene->writer, gateway, "", "BEGIN");
    expect(&scene->writer, gateway, "200\n", "SELECT id FROM t WHERE id = 200 FOR UPDATE");
}

static void split_at(struct scene *scene, const char *key) {
    sim_cluster_split(&scene->cluster, 2, key);
    sim_run(scene->cluster.sim, 100 * NS_PER_MS);
    assert_non_null(range_at(scene, 2, RIGHT + 1));
}

TEST("1", 0, a_row_stays_locked_when_a_split_takes_it_to_a_new_range) {
    struct scene scene;
    open_scene(&scene);
    lock_row(&scene, 3);
    split_at(&scene, "/101/1/150");
    expect(&scene.reader, 1, "", try_lock);
    sim_run(scene.cluster.sim, 20 * NS_PER_S); /* its heartbeats have to find the new range */
    expect(&scene.reader, 1, "", try_lock);
    expect(&scene.writer, 3, "", "COMMIT");
    expect(&scene.reader, 1, "200\n", try_lock);
    close_scene(&scene);
}

TEST("1", 0, a_row_stays_locked_when_it_becomes_the_first_of_a_new_range) {
    struct scene scene;
    open_scene(&scene);
    lock_row(&scene, 3);
    split_at(&scene, "/101/1/200");
    expect(&scene.reader, 1, "", try_lock);
    expect(&scene.writer, 3, "", "COMMIT");
    expect(&scene.reader, 1, "200\n", try_lock);
    close_scene(&scene);
}

TEST("1", 0, a_lock_that_a_split_has_moved_expires_when_its_gateway_dies) {
    struct scene scene;
    open_scene(&scene);
    lock_row(&scene, 3);
    sim_crash(scene.cluster.sim, 3, LOSE_ALL_UNSYNCED);
    split_at(&scene, "/101/1/150");
    sim_run(scene.cluster.sim, 8 * NS_PER_S);
    expect(&scene.reader, 1, "200\n", try_lock);
    close_scene(&scene);
}

static bool is_split_at_leader(void *arg) { return range_at(arg, 2, RIGHT + 1) != NULL; }

TEST("1", 0, a_gateway_that_has_not_heard_of_a_split_releases_the_locks_that_it_moved) {
    struct scene scene;
    open_scene(&scene);
    lock_row(&scene, 3);
    sim_cluster_split(&scene.cluster, 2, "/101/1/150");
    assert_true(sim_run_until(scene.cluster.sim, is_split_at_leader, &scene, NS_PER_S));
    assert_null(range_at(&scene, 3, RIGHT + 1));
    expect(&scene.writer, 3, "", "ROLLBACK");
    sim_run(scene.cluster.sim, 200 * NS_PER_MS);
    expect(&scene.reader, 1, "200\n", try_lock);
    close_scene(&scene);
}

TEST("1", 0, a_leader_that_is_handing_over_leaves_new_locks_to_its_heir) {
    struct scene scene;
    open_scene(&scene);
    struct sim *sim = scene.cluster.sim;
    if (replica_hand_over(cairn_node_clock(sim_node(sim, 3)), 2) == STATUS_OK)
        sim_run(sim, NS_PER_S);
    expect(&scene.writer, 2, "", "UPDATE t SET v = 1 WHERE id = 200");
    expect(&scene.writer, 2, "", "BEGIN");
    assert_status(STATUS_OK, replica_hand_over(range_at(&scene, 2, RIGHT)->replica, 3));
    sim_cut(sim, 2, 3, true); /* the heir hears of it only when the lock has been asked for */
    sim_client_start(&scene.writer, 2, "SELECT id FROM t WHERE id = 200 FOR UPDATE", LIMIT_NS);
    sim_run(sim, 50 * NS_PER_MS);
    sim_heal(sim);
    sim_run(sim, NS_PER_S);
    assert_int_equal(SIM_OK, sim_client_look(&scene.writer));
    assert_slice_equal(SLICE_LITERAL("200\n"), buf_slice(&scene.writer.rows));
    assert_true(store_leads(range_at(&scene, 3, RIGHT)->store, NULL));
    expect(&scene.reader, 1, "", try_lock);
    close_scene(&scene);
}

TEST("1", 0, a_commit_releases_the_locks_in_a_range_that_it_does_not_write) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 3, "", "BEGIN ISOLATION LEVEL READ COMMITTED");
    expect(&scene.writer, 3, "200\n", "SELECT id FROM t WHERE id = 200 FOR KEY SHARE");
    expect(&scene.writer, 3, "", "UPDATE t SET v = 1 WHERE id = 1");
    assert_int_equal(1, store_status(range_at(&scene, 2, RIGHT)->store).locks);
    expect(&scene.writer, 3, "", "COMMIT");
    sim_run(scene.cluster.sim, 100 * NS_PER_MS);
    assert_int_equal(0, store_status(range_at(&scene, 2, RIGHT)->store).locks);
    close_scene(&scene);
}

/* A foreign key to a unique index locks the parent's row, but its commit validates only the index
 * entry. That entry and the child are in the right range, so the left one takes no part. */
TEST("1", 0, a_commit_releases_the_locks_in_a_range_that_takes_no_part_in_it) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 3, "", "UPDATE t SET v = id");
    expect(&scene.writer, 3, "", "CREATE UNIQUE INDEX ON t (v)");
    expect(&scene.writer, 3, "", "CREATE TABLE child (v INT REFERENCES t (v))");
    expect(&scene.writer, 3, "", "BEGIN ISOLATION LEVEL READ COMMITTED");
    expect(&scene.writer, 3, "", "INSERT INTO child VALUES (1)");
    assert_int_equal(1, store_status(range_at(&scene, 1, LEFT)->store).locks);
    expect(&scene.writer, 3, "", "COMMIT");
    sim_run(scene.cluster.sim, 100 * NS_PER_MS);
    assert_int_equal(0, store_status(range_at(&scene, 1, LEFT)->store).locks);
    close_scene(&scene);
}

/* ---- merges --------------------------------------------------------------------------------- */

static void on_merged(void *scene, enum status status, const struct error *error) {
    (void)error;
    ((struct scene *)scene)->merged = status;
}

static bool is_merged(void *scene) { return ((struct scene *)scene)->merged != STATUS_WOULD_BLOCK; }

static void begin_merge(struct scene *scene) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    scene->merged = STATUS_WOULD_BLOCK;
    range_merge_start(cairn_node_ranges(sim_node(scene->cluster.sim, 1)),
                      (struct range_merge){LEFT, RIGHT, true}, &request, on_merged, scene);
}

static enum status merge(struct scene *scene) {
    begin_merge(scene);
    assert_true(sim_run_until(scene->cluster.sim, is_merged, scene, LIMIT_NS));
    return scene->merged;
}

static void expect_failure(struct sim_client *client, const char *sqlstate, const char *sql) {
    assert_int_equal(SIM_FAILED, sim_client_run(client, client->node, sql, LIMIT_NS));
    assert_string_equal(sqlstate, client->sqlstate);
}

/* A lock would postpone the merge. An INSERT takes none once its transaction has used up
 * TXN_RESERVED_KEYS_MAX. */
static void insert_on_both_sides(struct scene *scene, uint64_t node) {
    expect(&scene->writer, node, "", "SAVEPOINT s");
    expect(&scene->writer, node, "", "INSERT INTO t SELECT generate_series(1001, 11000)");
    expect(&scene->writer, node, "", "ROLLBACK TO s");
    expect(&scene->writer, node, "", "INSERT INTO t VALUES (2, 1), (201, 1)");
}

TEST("1", 0, a_transaction_that_began_before_a_merge_commits_after_it) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 3, "", "BEGIN");
    expect(&scene.writer, 3, "0\n0\n", "SELECT v FROM t");
    insert_on_both_sides(&scene, 3);
    assert_status(STATUS_OK, merge(&scene));
    expect(&scene.writer, 3, "", "COMMIT");
    expect(&scene.reader, 2, "1\n2\n200\n201\n", "SELECT id FROM t ORDER BY id");
    close_scene(&scene);
}

/* The left leader remembers its own recent writes, and none of the right one's. */
TEST("1", 0, a_write_in_the_right_range_before_a_merge_conflicts_with_a_commit_after_it) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 3, "", "UPDATE t SET v = 1 WHERE id = 1");
    expect(&scene.reader, 3, "", "BEGIN");
    expect(&scene.reader, 3, "0\n", "SELECT v FROM t WHERE id = 200");
    expect(&scene.reader, 3, "", "INSERT INTO t VALUES (2, 0)");
    expect(&scene.writer, 3, "", "UPDATE t SET v = 1 WHERE id = 200");
    assert_status(STATUS_OK, merge(&scene));
    expect_failure(&scene.reader, "40001", "COMMIT");
    close_scene(&scene);
}

TEST("1", 0, a_fence_that_only_the_right_range_had_stops_a_commit_after_the_merge) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 3, "", "CREATE TABLE u (id INT, v INT)"); /* no key to lock */
    expect(&scene.reader, 3, "", "BEGIN");
    expect(&scene.reader, 3, "", "INSERT INTO u VALUES (1, -1)");
    expect(&scene.writer, 2, "", "ALTER TABLE u ADD CHECK (v > 0)");
    assert_status(STATUS_OK, merge(&scene));
    expect_failure(&scene.reader, "40001", "COMMIT");
    close_scene(&scene);
}

TEST("1", 0, a_snapshot_whose_versions_the_right_range_has_collected_fails_after_the_merge) {
    struct scene scene;
    open_scene_with(&scene, NS_PER_S);
    expect(&scene.reader, 3, "", "BEGIN");
    expect(&scene.reader, 3, "0\n", "SELECT v FROM t WHERE id = 1");
    expect(&scene.writer, 3, "", "UPDATE t SET v = 1 WHERE id = 200");
    sim_run(scene.cluster.sim, 3 * NS_PER_S);
    assert_status(STATUS_OK, merge(&scene));
    expect_failure(&scene.reader, "40001", "SELECT v FROM t WHERE id = 200");
    close_scene(&scene);
}

TEST("1", 0, a_range_is_not_merged_away_while_one_of_its_rows_is_locked) {
    struct scene scene;
    open_scene(&scene);
    lock_row(&scene, 3);
    assert_status(STATUS_BUSY, merge(&scene));
    expect(&scene.reader, 1, "", try_lock);
    expect(&scene.writer, 3, "", "COMMIT");
    assert_status(STATUS_OK, merge(&scene));
    close_scene(&scene);
}

TEST("1", 0, a_lock_in_the_left_range_survives_a_merge) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 3, "", "BEGIN; UPDATE t SET v = 1 WHERE id = 1");
    assert_status(STATUS_OK, merge(&scene));
    sim_run(scene.cluster.sim, NS_PER_S);
    expect(&scene.writer, 3, "", "UPDATE t SET v = 1 WHERE id = 200; COMMIT");
    close_scene(&scene);
}

/* A node without replicas hears of a split or a merge only if a range refuses its request. */
static uint64_t add_gateway(struct scene *scene) {
    uint64_t gateway = sim_cluster_add(&scene->cluster);
    scene->cluster.options[gateway].gateway = true;
    sim_cluster_restart(&scene->cluster, gateway);
    sim_run(scene->cluster.sim, 3 * NS_PER_S);
    return gateway;
}

TEST("1", 0, a_gateway_that_has_not_heard_of_a_merge_keeps_its_locks) {
    struct scene scene;
    open_scene(&scene);
    uint64_t gateway = add_gateway(&scene);
    expect(&scene.writer, gateway, "", "INSERT INTO t VALUES (2, 0)");
    expect(&scene.writer, gateway, "", "BEGIN; UPDATE t SET v = 1 WHERE id = 1");
    assert_status(STATUS_OK, merge(&scene));
    expect(&scene.writer, gateway, "", "UPDATE t SET v = 1 WHERE id = 2; COMMIT");
    close_scene(&scene);
}

TEST("1", 0, a_gateway_that_has_not_heard_of_a_split_keeps_its_locks) {
    struct scene scene;
    open_scene(&scene);
    uint64_t gateway = add_gateway(&scene);
    expect(&scene.writer, gateway, "", "BEGIN; UPDATE t SET v = 1 WHERE id = 200");
    sim_cluster_split(&scene.cluster, 2, "/101/1/150");
    sim_run(scene.cluster.sim, 10 * NS_PER_S); /* without heartbeats, the lock would expire */
    expect(&scene.writer, gateway, "", "COMMIT");
    close_scene(&scene);
}

TEST("1", 0, a_merge_does_not_hide_that_the_right_range_has_lost_a_lock) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 3, "", "BEGIN; UPDATE t SET v = 1 WHERE id = 1");
    expect(&scene.writer, 3, "200\n", "SELECT id FROM t WHERE id = 200 FOR SHARE");
    let_lead(&scene, 1, RIGHT);
    assert_status(STATUS_OK, merge(&scene));
    expect(&scene.reader, 1, "200\n", try_lock);
    expect(&scene.writer, 3, "200\n", "SELECT id FROM t WHERE id = 200 FOR UPDATE");
    expect_failure(&scene.writer, "40001", "COMMIT");
    close_scene(&scene);
}

static bool is_frozen(void *scene) {
    return range_at(scene, 2, RIGHT)->descriptor->phase == RANGE_FROZEN;
}

/* The merge waits for the commit, which is prepared on the left, and the commit for the thaw. */
TEST("1", 0, a_merge_soon_gives_way_to_a_commit_that_it_has_cut_in_two) {
    struct scene scene;
    open_scene(&scene);
    expect(&scene.writer, 1, "", "BEGIN");
    insert_on_both_sides(&scene, 1);
    begin_merge(&scene);
    assert_true(sim_run_until(scene.cluster.sim, is_frozen, &scene, NS_PER_S));
    assert_int_equal(SIM_OK, sim_client_run(&scene.writer, 1, "COMMIT", NS_PER_S));
    assert_status(STATUS_BUSY, scene.merged);
    close_scene(&scene);
}

/* ---- records -------------------------------------------------------------------------------- */

/* A range does not look for the record of an id that is newer than all it has applied. So whoever
 * inherits records must inherit that moment, too. */
#define LAST_KEY SLICE_LITERAL("\xfe")

static void take_outcome(struct kv_call *call, enum status status, struct slice reply,
                         const struct error *error) {
    struct arena arena;
    arena_init(&arena, 0);
    assert_ok(status, error);
    const Cairn__TxnCommitReply *answer =
        (Cairn__TxnCommitReply *)rpc_unpack(&cairn__txn_commit_reply__descriptor, reply, &arena);
    *(int *)call->arg = (int)answer->outcome;
    arena_deinit(&arena);
}

static bool is_answered(void *outcome) { return *(int *)outcome >= 0; }

static void expect_committed(struct scene *scene, uint32_t command,
                             const ProtobufCMessage *message) {
    int outcome = -1;
    struct buf payload = BUF_INIT;
    rpc_pack(&payload, message);
    struct kv_call call = {.command = command,
                           .key = LAST_KEY,
                           .payload = buf_slice(&payload),
                           .idempotent = true,
                           .request = request_init(REQUEST_NO_DEADLINE),
                           .done = take_outcome,
                           .arg = &outcome};
    kv_start(cairn_node_kv(sim_node(scene->cluster.sim, 3)), &call);
    assert_true(sim_run_until(scene->cluster.sim, is_answered, &outcome, LIMIT_NS));
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_COMMITTED, outcome);
    buf_deinit(&payload);
}

/* In the right range, under an id that is newer than all that the left one has applied. */
static Cairn__TxnId commit_by_hand(struct scene *scene) {
    expect(&scene->writer, 3, "", "UPDATE t SET v = 1 WHERE id = 200");
    Cairn__TxnId id = CAIRN__TXN_ID__INIT;
    id.begin = store_tickets(range_at(scene, 2, RIGHT)->store)->known;
    id.random = 1;
    Cairn__TxnCommit commit = CAIRN__TXN_COMMIT__INIT;
    commit.id = commit.commit_id = &id;
    commit.participant = rpc_bytes(LAST_KEY);
    expect_committed(scene, TXN_COMMIT, &commit.base);
    return id;
}

static void expect_on_record(struct scene *scene, Cairn__TxnId id) {
    Cairn__TxnProbe probe = CAIRN__TXN_PROBE__INIT;
    probe.commit_id = &id;
    probe.participant = rpc_bytes(LAST_KEY);
    expect_committed(scene, TXN_PROBE, &probe.base);
}

TEST("1", 0, a_range_that_is_born_by_a_split_knows_the_commits_of_its_keys) {
    struct scene scene;
    open_scene(&scene);
    Cairn__TxnId id = commit_by_hand(&scene);
    sim_cluster_split(&scene.cluster, 1, "/101/1/150");
    sim_run(scene.cluster.sim, NS_PER_S);
    assert_non_null(range_at(&scene, 1, RIGHT + 1));
    expect_on_record(&scene, id);
    close_scene(&scene);
}

TEST("1", 0, a_range_knows_the_commits_of_the_neighbour_that_it_has_absorbed) {
    struct scene scene;
    open_scene(&scene);
    Cairn__TxnId id = commit_by_hand(&scene);
    assert_status(STATUS_OK, merge(&scene));
    expect_on_record(&scene, id);
    close_scene(&scene);
}
