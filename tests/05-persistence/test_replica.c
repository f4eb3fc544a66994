/* test_replica.c - groups on real files: what is acknowledged survives, who was away catches up. */
#include <stdio.h>
#include <string.h>

#include "harness.h"
#include "raft_wire.h"
#include "replica_cluster.h"

static void put(struct replica_cluster *cluster, const char *key, const char *value) {
    assert_status(STATUS_OK, replica_cluster_put(cluster, key, value));
}

static void put_many(struct replica_cluster *cluster, int first, int last) {
    char key[32], value[240];
    for (int i = first; i <= last; i++) {
        snprintf(key, sizeof key, "key %d", i);
        snprintf(value, sizeof value, "%0200d", i);
        put(cluster, key, value);
    }
}

static void assert_many(struct cluster_node *node, int first, int last) {
    char key[32], value[240];
    for (int i = first; i <= last; i++) {
        snprintf(key, sizeof key, "key %d", i);
        snprintf(value, sizeof value, "%0200d", i);
        assert_string_equal(value, cluster_node_get(node, key));
    }
}

TEST("applying", 0, an_entry_is_applied_on_every_node) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "k", "v");
    replica_cluster_converge(&cluster);
    for (uint64_t id = 1; id <= 3; id++)
        assert_string_equal("v", cluster_node_get(&cluster.nodes[id], "k"));
    replica_cluster_stop(&cluster);
}

TEST("applying", 0, a_single_node_commits_by_itself) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 1);
    put(&cluster, "k", "v");
    assert_string_equal("v", cluster_node_get(&cluster.nodes[1], "k"));
    replica_cluster_stop(&cluster);
}

TEST("applying", 1, what_was_acknowledged_survives_a_power_loss_of_all_nodes) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put_many(&cluster, 1, 50);
    for (uint64_t id = 1; id <= 3; id++)
        cluster_node_down(&cluster, id);
    for (uint64_t id = 1; id <= 3; id++)
        cluster_node_up(&cluster, id);
    put(&cluster, "after", "restart");
    replica_cluster_converge(&cluster);
    for (uint64_t id = 1; id <= 3; id++)
        assert_many(&cluster.nodes[id], 1, 50);
    replica_cluster_stop(&cluster);
}

/* The engine is in memory: after the power loss all entries are to be applied again. */
TEST("applying", 0, a_node_leads_only_when_everything_acknowledged_before_is_applied) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 1);
    put_many(&cluster, 1, 50);
    uint64_t acknowledged = replica_raft_status(cluster.nodes[1].replica).applied;
    cluster_node_down(&cluster, 1);
    cluster_node_up(&cluster, 1);
    assert_true(replica_cluster_leader(&cluster)->led_from > acknowledged);
    replica_cluster_stop(&cluster);
}

TEST("applying", 0, the_cluster_goes_on_without_its_leader) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put_many(&cluster, 1, 10);
    uint64_t old = replica_cluster_leader(&cluster)->id;
    cluster_node_down(&cluster, old);
    put_many(&cluster, 11, 20);
    assert_true(replica_cluster_leader(&cluster)->id != old);
    cluster_node_up(&cluster, old);
    replica_cluster_converge(&cluster);
    assert_many(&cluster.nodes[old], 1, 20);
    replica_cluster_stop(&cluster);
}

static uint64_t follower(struct replica_cluster *cluster) {
    uint64_t leader = replica_cluster_leader(cluster)->id;
    return leader == 1 ? 2 : 1;
}

struct compacted {
    struct replica_cluster *cluster;
    uint64_t index;
};

static bool leader_compacted(void *arg) {
    struct compacted *wanted = arg;
    struct cluster_node *leader = replica_cluster_leader(wanted->cluster);
    return replica_raft_status(leader->replica).first_index > wanted->index;
}

TEST("snapshots", 4, a_follower_that_the_log_no_longer_reaches_gets_a_snapshot) {
    struct replica_cluster cluster = {.flush_log_bytes = 64 * 1024, .keep_log_bytes = 1};
    replica_cluster_start(&cluster, 3);
    put_many(&cluster, 1, 5);
    uint64_t away = follower(&cluster);
    cluster_node_down(&cluster, away);
    put_many(&cluster, 6, 600);
    struct compacted wanted = {&cluster, 20};
    replica_cluster_until(&cluster, leader_compacted, &wanted, "the leader to compact its log");
    cluster_node_up(&cluster, away);
    replica_cluster_converge(&cluster);
    assert_true(cluster.nodes[away].restored > 0);
    assert_many(&cluster.nodes[away], 1, 600);

    /* The snapshot is durable before the engine has flushed it. */
    cluster_node_down(&cluster, away);
    cluster_node_up(&cluster, away);
    assert_many(&cluster.nodes[away], 1, 500);
    put_many(&cluster, 601, 610);
    replica_cluster_converge(&cluster);
    assert_many(&cluster.nodes[away], 1, 610);
    replica_cluster_stop(&cluster);
}

TEST("snapshots", 4, a_key_deleted_while_a_follower_was_away_is_gone_after_its_snapshot) {
    struct replica_cluster cluster = {.flush_log_bytes = 64 * 1024, .keep_log_bytes = 1};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "deleted", "old");
    replica_cluster_converge(&cluster);
    struct cluster_node *away = &cluster.nodes[follower(&cluster)];
    away->cut = true;
    assert_status(STATUS_OK, replica_cluster_delete(&cluster, "deleted"));
    put_many(&cluster, 1, 600);
    struct compacted wanted = {&cluster, 20};
    replica_cluster_until(&cluster, leader_compacted, &wanted, "the leader to compact its log");
    assert_string_equal("old", cluster_node_get(away, "deleted"));
    away->cut = false;
    replica_cluster_converge(&cluster);
    assert_true(away->restored > 0);
    assert_string_equal("", cluster_node_get(away, "deleted"));
    replica_cluster_stop(&cluster);
}

TEST("applying", 3, a_log_is_compacted_only_below_what_the_engine_has_flushed) {
    struct replica_cluster cluster = {.flush_log_bytes = 64 * 1024, .keep_log_bytes = 1};
    replica_cluster_start(&cluster, 1);
    put_many(&cluster, 1, 600);
    struct compacted wanted = {&cluster, 20};
    replica_cluster_until(&cluster, leader_compacted, &wanted, "the log to be compacted");
    put_many(&cluster, 601, 620);
    cluster_node_down(&cluster, 1);
    cluster_node_up(&cluster, 1);
    put(&cluster, "k", "v");
    assert_many(&cluster.nodes[1], 1, 620);
    replica_cluster_stop(&cluster);
}

/* ---- reads and lost leadership --------------------------------------------------------------- */

struct outcome {
    struct read_barrier barrier;
    struct proposal proposal;
    bool done;
    enum status status;
};

static void on_barrier(struct read_barrier *barrier, enum status status) {
    struct outcome *outcome = barrier->arg;
    outcome->done = true;
    outcome->status = status;
}

static void on_proposal(struct proposal *proposal, enum status status, uint64_t index) {
    struct outcome *outcome = proposal->arg;
    (void)index;
    outcome->done = true;
    outcome->status = status;
}

static bool is_done(void *arg) { return ((struct outcome *)arg)->done; }

static enum status ask_barrier(struct replica_cluster *cluster, struct cluster_node *node) {
    struct outcome outcome = {.barrier = {.done = on_barrier}};
    outcome.barrier.arg = &outcome;
    struct replicator *replicator = replica_replicator(node->replica);
    replicator->ops->read_barrier(replicator, &outcome.barrier);
    replica_cluster_until(cluster, is_done, &outcome, "the read barrier");
    return outcome.status;
}

TEST("applying", 0, only_a_leader_lets_reads_proceed) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "k", "v");
    assert_status(STATUS_OK, ask_barrier(&cluster, replica_cluster_leader(&cluster)));
    assert_status(STATUS_NOT_LEADER, ask_barrier(&cluster, &cluster.nodes[follower(&cluster)]));
    replica_cluster_stop(&cluster);
}

/* While its lease lasts nobody else leads, so its answers are right. */
TEST("applying", 0, a_leader_cut_off_answers_no_read_once_another_one_leads) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "k", "v");
    struct cluster_node *old = replica_cluster_leader(&cluster);
    old->cut = true;
    replica_cluster_leader(&cluster);
    enum status status = ask_barrier(&cluster, old);
    if (status == STATUS_OK) fail_msg("a read saw the state of a leader that had been replaced");
    replica_cluster_stop(&cluster);
}

/* The batch lives as long as the outcome is awaited. */
static void propose(struct cluster_node *node, struct outcome *outcome, struct write_batch *batch) {
    struct replicator *replicator = replica_replicator(node->replica);
    outcome->proposal.payload = write_batch_encoded(batch);
    outcome->proposal.done = on_proposal;
    outcome->proposal.arg = outcome;
    replicator->ops->propose(replicator, &outcome->proposal);
}

TEST("applying", 0, a_proposal_of_a_leader_cut_off_has_an_unknown_outcome) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "k", "v");
    struct cluster_node *old = replica_cluster_leader(&cluster);
    old->cut = true;
    struct write_batch batch;
    write_batch_init(&batch);
    write_batch_put(&batch, SLICE_LITERAL("k"), SLICE_LITERAL("lost"));
    struct outcome outcome = {0};
    propose(old, &outcome, &batch);
    put(&cluster, "k", "new");
    replica_cluster_until(&cluster, is_done, &outcome, "the old leader to step down");
    assert_status(STATUS_UNKNOWN_OUTCOME, outcome.status);
    old->cut = false;
    replica_cluster_converge(&cluster);
    assert_string_equal("new", cluster_node_get(old, "k"));
    write_batch_deinit(&batch);
    replica_cluster_stop(&cluster);
}

static bool has_died(void *node) { return env_fault_died(((struct cluster_node *)node)->env); }

TEST("applying", 1, a_follower_acknowledges_nothing_that_its_disk_has_not_taken) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "k", "old");
    replica_cluster_converge(&cluster);
    struct cluster_node *leader = replica_cluster_leader(&cluster);
    struct cluster_node *failing = &cluster.nodes[leader->id % 3 + 1];
    cluster.nodes[failing->id % 3 + 1].cut = true;
    env_fault_arm(failing->env, FAULT_SYNC_ERROR, env_fault_operations(failing->env));
    struct write_batch batch;
    write_batch_init(&batch);
    write_batch_put(&batch, SLICE_LITERAL("k"), SLICE_LITERAL("new"));
    struct outcome outcome = {0};
    propose(leader, &outcome, &batch);
    replica_cluster_until(&cluster, has_died, failing, "the follower's disk to fail");
    /* Its last messages arrive: the answer to a later question is among them. */
    (void)ask_barrier(&cluster, leader);
    assert_false(outcome.done && outcome.status == STATUS_OK);
    replica_cluster_stop(&cluster);
    write_batch_deinit(&batch);
}

/* ---- reads behind a long queue --------------------------------------------------------------- */

/* More than is applied in a turn, or in two. */
enum { LARGE_WRITES = 16, LARGE_BYTES = 1024 * 1024 };

struct late_read {
    struct outcome writes[LARGE_WRITES];
    struct outcome read;
    struct cluster_node *node;
    uint64_t committed, applied; /* when the read was asked, when it proceeded */
};

static void on_late_read(struct read_barrier *barrier, enum status status) {
    struct late_read *late = barrier->arg;
    late->read.status = status;
    late->read.done = true;
    late->applied = replica_raft_status(late->node->replica).applied;
}

static void ask_behind_the_first(struct proposal *proposal, enum status status, uint64_t index) {
    struct late_read *late = proposal->arg;
    struct replicator *replicator = replica_replicator(late->node->replica);
    (void)status;
    (void)index;
    late->committed = replica_raft_status(late->node->replica).commit;
    late->read.barrier = (struct read_barrier){.done = on_late_read, .arg = late};
    replicator->ops->read_barrier(replicator, &late->read.barrier);
}

TEST("applying", 0, a_read_waits_until_what_was_committed_before_it_is_applied) {
    struct replica_cluster cluster = {0};
    struct late_read late = {0};
    struct write_batch batch;
    struct buf value = BUF_INIT;
    replica_cluster_start(&cluster, 1);
    late.node = replica_cluster_leader(&cluster);
    write_batch_init(&batch);
    memset(buf_extend(&value, LARGE_BYTES), 'v', LARGE_BYTES);
    write_batch_put(&batch, SLICE_LITERAL("k"), buf_slice(&value));
    for (int i = 0; i < LARGE_WRITES; i++)
        propose(late.node, &late.writes[i], &batch);
    late.writes[0].proposal.done = ask_behind_the_first;
    late.writes[0].proposal.arg = &late;
    replica_cluster_until(&cluster, is_done, &late.read, "the read");
    assert_status(STATUS_OK, late.read.status);
    assert_true(late.applied >= late.committed);
    replica_cluster_stop(&cluster);
    write_batch_deinit(&batch);
    buf_deinit(&value);
}

/* ---- what no honest member sends ------------------------------------------------------------ */

/* Each node gets it, in the name of another one. */
static void say_to_all(struct replica_cluster *cluster, struct raft_message message) {
    for (uint64_t to = 1; to <= cluster->count; to++) {
        struct buf bytes = BUF_INIT;
        message.to = to;
        message.from = message.from_replica = to % cluster->count + 1;
        raft_wire_encode(1, &message, NULL, NULL, &bytes);
        replica_set_receive(cluster->nodes[to].set, message.from, buf_slice(&bytes));
        buf_deinit(&bytes);
    }
}

TEST("applying", 0, a_term_that_nobody_can_have_reached_does_not_end_all_elections) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "k", "before");
    for (enum raft_message_type type = 0; type < RAFT_MESSAGE_COUNT; type++) {
        struct raft_message message = {.type = type, .term = UINT64_MAX, .reject = true};
        if (type == RAFT_MESSAGE_APPEND) message.first_index = 1;
        say_to_all(&cluster, message);
    }
    cluster_node_down(&cluster, replica_cluster_leader(&cluster)->id);
    put(&cluster, "k", "after");
    assert_true(replica_raft_status(replica_cluster_leader(&cluster)->replica).term < 1000);
    replica_cluster_stop(&cluster);
}

static void count_line(void *arg, struct slice line) {
    (void)line;
    ++*(int *)arg;
}

TEST("applying", 0, a_flood_of_absurd_messages_is_one_line_in_the_log) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 1);
    replica_cluster_leader(&cluster);
    int lines = 0;
    struct log *log = env_log(cluster.nodes[1].env);
    log->write = count_line;
    log->write_arg = &lines;
    for (int i = 0; i < 1000; i++)
        say_to_all(&cluster, (struct raft_message){.type = RAFT_MESSAGE_VOTE, .term = UINT64_MAX});
    assert_int_equal(1, lines);
    log_init_null(log);
    replica_cluster_stop(&cluster);
}

/* ---- handing over ---------------------------------------------------------------------------- */

static void note_done(void *arg) { *(bool *)arg = true; }
static bool is_set(void *arg) { return *(bool *)arg; }

TEST("applying", 0, a_node_that_is_about_to_stop_lets_another_one_lead_first) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 3);
    put(&cluster, "k", "v");
    struct cluster_node *old = replica_cluster_leader(&cluster);
    uint64_t term = replica_raft_status(old->replica).term;
    bool done = false;
    replica_set_hand_over(old->set, note_done, &done);
    assert_false(done);
    replica_cluster_until(&cluster, is_set, &done, "the leader to transfer its leadership");
    assert_int_equal(term + 1, replica_raft_status(old->replica).term);
    assert_false(old->leads);
    cluster_node_down(&cluster, old->id);
    put(&cluster, "k", "w");
    replica_cluster_stop(&cluster);
}

static bool only_the_second_answers(const struct cluster_node *leader) {
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    return replica_progress(leader->replica, peers, RAFT_MAX_VOTERS) > 0 && !peers[0].active &&
           peers[1].active;
}

static bool has_noticed_or_is_deposed(void *arg) {
    const struct cluster_node *leader = arg;
    return only_the_second_answers(leader) ||
           replica_raft_status(leader->replica).role != RAFT_LEADER;
}

TEST("applying", 0, a_leadership_is_not_handed_to_a_node_that_is_gone) {
    struct replica_cluster cluster = {0};
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    struct cluster_node *old;
    replica_cluster_start(&cluster, 3);
    for (;;) { /* on a busy machine the leader may lose its other follower too, and step down */
        put(&cluster, "k", "v");
        replica_cluster_converge(&cluster);
        old = replica_cluster_leader(&cluster);
        if (replica_progress(old->replica, peers, RAFT_MAX_VOTERS) == 0) continue;
        cluster_node_down(&cluster, peers[0].node);
        replica_cluster_until(&cluster, has_noticed_or_is_deposed, old,
                              "the leader to notice that a node is down");
        if (only_the_second_answers(old)) break;
        cluster_node_up(&cluster, peers[0].node);
    }
    bool done = false;
    replica_set_hand_over(old->set, note_done, &done);
    assert_int_equal(peers[1].node, replica_raft_status(old->replica).heir);
    replica_cluster_stop(&cluster);
}

TEST("applying", 0, a_leadership_is_handed_to_the_follower_that_has_most) {
    struct replica_cluster cluster = {0};
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    struct cluster_node *old;
    replica_cluster_start(&cluster, 3);
    do { /* until the first one lacks an entry and was still heard of a moment ago */
        put(&cluster, "k", "v");
        replica_cluster_converge(&cluster);
        old = replica_cluster_leader(&cluster);
        replica_progress(old->replica, peers, RAFT_MAX_VOTERS);
        cluster.nodes[peers[0].node].cut = true;
        put(&cluster, "k", "w");
        cluster.nodes[peers[0].node].cut = false;
    } while (replica_progress(old->replica, peers, RAFT_MAX_VOTERS) == 0 || !peers[0].active ||
             !peers[1].active || peers[0].match >= peers[1].match);
    bool done = false;
    replica_set_hand_over(old->set, note_done, &done);
    assert_int_equal(peers[1].node, replica_raft_status(old->replica).heir);
    replica_cluster_stop(&cluster);
}

TEST("applying", 0, a_node_that_nobody_can_follow_stops_all_the_same) {
    struct replica_cluster cluster = {0};
    replica_cluster_start(&cluster, 1);
    struct cluster_node *alone = replica_cluster_leader(&cluster);
    bool done = false;
    replica_set_hand_over(alone->set, note_done, &done);
    replica_cluster_until(&cluster, is_set, &done,
                          "the only node to stop looking for a transfer target");
    replica_cluster_stop(&cluster);
}
