/* test_replica_snapshot.c - a node that is sent a snapshot by the test, which plays its leader. */
#include "harness.h"
#include "raft_message.pb-c.h"
#include "replica_bench.h"
#include "rpc.h"

struct behind {
    struct replica_bench bench;
    uint64_t restored; /* index of the snapshot that was installed */
};

static bool on_send(void *self, uint64_t to, struct slice bytes) {
    (void)self, (void)to, (void)bytes;
    return true;
}
static const struct raft_transport_ops transport_ops = {.send = on_send};

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}
static void restored(void *self, uint64_t index) { ((struct behind *)self)->restored = index; }
static const struct state_machine_ops machine_ops = {.on_leader = on_leader, .restored = restored};

static void behind_open(struct behind *behind) {
    bench_open(&behind->bench, (struct replica_set_options){.transport = &transport_ops});
    bench_group(&behind->bench, 1, 3, &machine_ops, behind);
}

/* A snapshot up to entry 10 that holds one pair, in one piece. */
static void receive_snapshot(struct behind *behind) {
    struct buf bytes = BUF_INIT, members = BUF_INIT;
    struct error error;
    struct write_batch pairs;
    uint64_t next;
    write_batch_init(&pairs);
    write_batch_put(&pairs, SLICE_LITERAL("stone"), SLICE_LITERAL("granite"));
    SnapshotChunk chunk = SNAPSHOT_CHUNK__INIT;
    chunk.group = chunk.term = chunk.index_term = 1;
    raft_configuration_encode(&log_store_group(behind->bench.log, 1)->configuration, &members);
    chunk.configuration = rpc_bytes(buf_slice(&members));
    chunk.from = chunk.from_replica = 2;
    chunk.to_replica = 1;
    chunk.index = 10;
    chunk.pairs = rpc_bytes(write_batch_encoded(&pairs));
    chunk.last = true;
    rpc_pack(&bytes, &chunk.base);
    assert_ok(replica_set_receive_chunk(behind->bench.set, 2, buf_slice(&bytes), &next, &error),
              &error);
    buf_deinit(&bytes);
    buf_deinit(&members);
    write_batch_deinit(&pairs);
}

TEST("4", 4, a_snapshot_that_is_complete_becomes_the_state_in_the_log) {
    struct behind behind = {0};
    behind_open(&behind);
    receive_snapshot(&behind);
    env_stop(behind.bench.env);
    env_run(behind.bench.env); /* one turn */
    const struct group_state *state = log_store_group(behind.bench.log, 1);
    assert_int_equal(10, state->snapshot_index);
    assert_int_equal(10, state->log_start_index);
    bench_close(&behind.bench);
}

static void write_old(struct behind *behind, const char *key) {
    struct error error;
    struct write_batch old;
    write_batch_init(&old);
    write_batch_put(&old, slice_of_string(key), SLICE_LITERAL("old"));
    assert_ok(engine_write(behind->bench.engine, &old, &error), &error);
    write_batch_deinit(&old);
}

static bool is_restored(void *arg) { return ((struct behind *)arg)->restored == 10; }

static enum status look_up(struct behind *behind, const char *key, struct buf *out) {
    struct error error;
    return engine_get(behind->bench.engine, NULL, slice_of_string(key), 0, out, &error);
}

TEST("4", 0, a_snapshot_takes_the_place_of_what_the_engine_held) {
    struct behind behind = {0};
    struct buf value = BUF_INIT;
    behind_open(&behind);
    write_old(&behind, "deleted meanwhile");
    receive_snapshot(&behind);
    bench_until(&behind.bench, is_restored, &behind);
    assert_status(STATUS_NOT_FOUND, look_up(&behind, "deleted meanwhile", &value));
    assert_status(STATUS_OK, look_up(&behind, "stone", &value));
    assert_slice_equal(SLICE_LITERAL("granite"), buf_slice(&value));
    buf_deinit(&value);
    bench_close(&behind.bench);
}

TEST("4", 0, a_snapshot_takes_nothing_away_between_the_spans_of_its_group) {
    struct behind behind = {0};
    struct buf value = BUF_INIT;
    struct group_state state = group_state_at_birth(1, 1, (uint64_t[]){1, 2, 3}, 3);
    struct data_span more = {SLICE_LITERAL("m"), SLICE_LITERAL("z")};
    struct replica_options options = {.group = 1,
                                      .data_start = SLICE_LITERAL("a"),
                                      .data_end = SLICE_LITERAL("g"),
                                      .more_data = &more,
                                      .more_count = 1,
                                      .machine = &machine_ops,
                                      .machine_arg = &behind};
    bench_open(&behind.bench, (struct replica_set_options){.transport = &transport_ops});
    log_store_create_group(behind.bench.log, &state);
    bench_replica(&behind.bench, &options);
    write_old(&behind, "chalk");
    write_old(&behind, "granite");
    write_old(&behind, "slate");
    receive_snapshot(&behind);
    bench_until(&behind.bench, is_restored, &behind);
    assert_status(STATUS_NOT_FOUND, look_up(&behind, "chalk", &value));
    assert_status(STATUS_OK, look_up(&behind, "granite", &value)); /* another group's */
    assert_status(STATUS_NOT_FOUND, look_up(&behind, "slate", &value));
    buf_deinit(&value);
    bench_close(&behind.bench);
}
