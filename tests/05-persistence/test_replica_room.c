/* test_replica_room.c - disks that fill up, and how much of the log is kept for those who were away
 * for a moment. */
#include <stdio.h>

#include "engine_impl.h"
#include "harness.h"
#include "replica_cluster.h"

/* ---- who leads ------------------------------------------------------------------------------ */

static enum status has_no_room(struct engine *engine) {
    (void)engine;
    return STATUS_NO_SPACE;
}

static struct engine_ops full_ops;

static void fill_disk(struct cluster_node *node) {
    full_ops = *node->engine->ops;
    full_ops.writable = full_ops.reserve_writable = has_no_room;
    node->engine->ops = &full_ops;
}

static bool leads(void *arg) { return ((struct cluster_node *)arg)->leads; }

TEST("applying", 0, writes_go_on_at_the_only_node_with_room_on_its_disk) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    assert_status(STATUS_OK, replica_cluster_put(&cluster, "k", "v"));
    replica_cluster_converge(&cluster);
    struct cluster_node *leader = replica_cluster_leader(&cluster);
    struct cluster_node *roomy = &cluster.nodes[leader->id % 3 + 1];
    fill_disk(leader);
    fill_disk(&cluster.nodes[roomy->id % 3 + 1]);
    replica_cluster_until(&cluster, leads, roomy, "the node with free disk space to become leader");
    replica_cluster_stop(&cluster);
}

TEST("applying", 0, a_node_without_room_does_not_take_a_leadership_over) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    assert_status(STATUS_OK, replica_cluster_put(&cluster, "k", "v"));
    replica_cluster_converge(&cluster);
    struct cluster_node *leader = replica_cluster_leader(&cluster);
    struct cluster_node *heir = &cluster.nodes[leader->id % 3 + 1];
    uint64_t term = replica_raft_status(leader->replica).term;
    fill_disk(heir);
    assert_status(STATUS_OK, replica_hand_over(leader->replica, heir->id));
    assert_status(STATUS_OK, replica_cluster_put(&cluster, "k", "w"));
    assert_true(leader->leads);
    assert_int_equal(term, replica_raft_status(leader->replica).term);
    replica_cluster_stop(&cluster);
}

/* ---- what is kept of the log ---------------------------------------------------------------- */

static bool is_cut(void *arg) {
    const struct cluster_node *node = arg;
    return log_store_group(node->log, log_store_group_at(node->log, 0))->log_start_index > 0;
}

/* A flush that is under way when its node stops is never reported, and so never freed. */
static bool none_is_flushing(void *arg) {
    const struct replica_cluster *cluster = arg;
    for (uint64_t id = 1; id <= cluster->count; id++)
        if (engine_flush(cluster->nodes[id].engine, NULL) == STATUS_BUSY) return false;
    return true;
}

static void put_until_bytes(struct replica_cluster *cluster, struct cluster_node *leader,
                            uint64_t bytes) {
    char value[1024];
    snprintf(value, sizeof value, "%01000d", 1);
    while (log_store_size_bytes(leader->log) < bytes)
        assert_status(STATUS_OK, replica_cluster_put(cluster, "k", value));
}

TEST("applying", 0, who_was_away_for_a_moment_needs_no_snapshot_though_the_log_was_cut) {
    enum { FLUSH_BYTES = 512 * 1024 };
    struct replica_cluster cluster = {.flush_log_bytes = FLUSH_BYTES};
    replica_cluster_start(&cluster, 3);
    struct cluster_node *leader = replica_cluster_leader(&cluster);
    put_until_bytes(&cluster, leader, FLUSH_BYTES - 8 * 1024);
    replica_cluster_converge(&cluster);
    struct cluster_node *away = &cluster.nodes[leader->id % 3 + 1];
    cluster_node_down(&cluster, away->id);
    put_until_bytes(&cluster, leader, FLUSH_BYTES);
    replica_cluster_until(&cluster, is_cut, leader, "the log to be compacted after a flush");
    cluster_node_up(&cluster, away->id);
    replica_cluster_converge(&cluster);
    assert_int_equal(0, away->restored);
    replica_cluster_until(&cluster, none_is_flushing, &cluster, "all flushes to end");
    replica_cluster_stop(&cluster);
}

static bool always(struct engine *engine) {
    (void)engine;
    return true;
}

TEST("applying", 0, a_quiet_node_flushes_an_engine_that_holds_garbage) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 1);
    assert_status(STATUS_OK, replica_cluster_put(&cluster, "k", "v"));
    struct cluster_node *leader = replica_cluster_leader(&cluster);
    static struct engine_ops littered_ops;
    littered_ops = *leader->engine->ops;
    littered_ops.wants_flush = always;
    leader->engine->ops = &littered_ops;
    replica_cluster_until(&cluster, is_cut, leader, "the log to be compacted after a flush");
    replica_cluster_stop(&cluster);
}
