/* test_replica_reads.c - when a read may do without a barrier, and when it may not. */
#include "harness.h"
#include "replica_cluster.h"

/* More than is applied in one turn. */
enum { LARGE_WRITES = 16, LARGE_BYTES = 1024 * 1024 };

struct reader_at {
    struct cluster_node *node;
    struct read_barrier barrier;
    bool waits;
    struct proposal writes[LARGE_WRITES];
    int written;
};

static bool is_up_to_date(const struct reader_at *reader) {
    struct replicator *replicator = replica_replicator(reader->node->replica);
    return replicator->ops->is_up_to_date(replicator);
}

static void on_barrier(struct read_barrier *barrier, enum status status) {
    (void)status;
    ((struct reader_at *)barrier->arg)->waits = false;
}

/* As a store does when one read has just taken the long way and the next one arrives. */
static bool is_up_to_date_behind_a_barrier(void *arg) {
    struct reader_at *reader = arg;
    struct replicator *replicator = replica_replicator(reader->node->replica);
    if (reader->waits) return false;
    reader->waits = true;
    reader->barrier = (struct read_barrier){.done = on_barrier, .arg = reader};
    replicator->ops->read_barrier(replicator, &reader->barrier);
    return is_up_to_date(reader);
}

static bool has_lease(const struct reader_at *reader) {
    struct replicator *replicator = replica_replicator(reader->node->replica);
    return env_now_ns(reader->node->env) < replicator->ops->lease_end(replicator);
}

static bool wants_a_barrier_despite_its_lease(void *reader) {
    return !is_up_to_date(reader) && has_lease(reader);
}

static bool has_lost_lease(void *reader) { return !has_lease(reader); }
static bool is_answered(void *reader) { return !((struct reader_at *)reader)->waits; }

static void start_reading(struct replica_cluster *cluster, size_t nodes, struct reader_at *reader) {
    replica_cluster_start(cluster, nodes);
    reader->node = replica_cluster_leader(cluster);
    replica_cluster_until(cluster, is_up_to_date_behind_a_barrier, reader, "a read by the lease");
    replica_cluster_until(cluster, is_answered, reader, "the barrier");
}

TEST("3", 0, a_leader_with_a_lease_spares_most_reads_the_barrier_but_not_all) {
    struct replica_cluster cluster = {0};
    struct reader_at reader = {0};
    start_reading(&cluster, 3, &reader);
    replica_cluster_until(&cluster, wants_a_barrier_despite_its_lease, &reader, "the next barrier");
    replica_cluster_stop(&cluster);
}

TEST("3", 0, a_caller_who_has_read_for_a_millisecond_in_one_turn_must_let_the_loop_go_on) {
    struct replica_cluster cluster = {0};
    struct reader_at reader = {0};
    start_reading(&cluster, 3, &reader);
    (void)is_up_to_date(&reader);
    uint64_t end_ns = env_deadline_ns(reader.node->env, NS_PER_MS);
    while (env_now_ns(reader.node->env) < end_ns)
        continue;
    assert_false(is_up_to_date(&reader));
    replica_cluster_stop(&cluster);
}

TEST("3", 0, a_leader_whose_lease_has_run_out_spares_no_read_the_barrier) {
    struct replica_cluster cluster = {0};
    struct reader_at reader = {0};
    start_reading(&cluster, 3, &reader);
    reader.node->cut = true;
    replica_cluster_until(&cluster, has_lost_lease, &reader, "the end of the lease");
    assert_false(is_up_to_date_behind_a_barrier(&reader));
    replica_cluster_stop(&cluster);
}

/* All the writes share one sync, so they are committed together. */
static void read_behind_the_first(struct proposal *proposal, enum status status, uint64_t index) {
    struct reader_at *reader = proposal->arg;
    assert_status(STATUS_OK, status);
    if (reader->written++ > 0) return;
    assert_int_equal(index + LARGE_WRITES - 1, replica_raft_status(reader->node->replica).commit);
    assert_false(is_up_to_date_behind_a_barrier(reader));
}

static bool has_written_all(void *reader) {
    return ((struct reader_at *)reader)->written == LARGE_WRITES;
}

TEST("3", 0, a_leader_that_has_not_applied_all_that_is_committed_spares_no_read_the_barrier) {
    struct replica_cluster cluster = {0};
    struct reader_at reader = {0};
    struct write_batch batch;
    struct buf value = BUF_INIT;
    start_reading(&cluster, 1, &reader);
    write_batch_init(&batch);
    memset(buf_extend(&value, LARGE_BYTES), 'v', LARGE_BYTES);
    write_batch_put(&batch, SLICE_LITERAL("k"), buf_slice(&value));
    struct replicator *replicator = replica_replicator(reader.node->replica);
    for (int i = 0; i < LARGE_WRITES; i++) {
        reader.writes[i] = (struct proposal){
            .payload = write_batch_encoded(&batch), .done = read_behind_the_first, .arg = &reader};
        replicator->ops->propose(replicator, &reader.writes[i]);
    }
    replica_cluster_until(&cluster, has_written_all, &reader, "the writes");
    replica_cluster_stop(&cluster);
    write_batch_deinit(&batch);
    buf_deinit(&value);
}
