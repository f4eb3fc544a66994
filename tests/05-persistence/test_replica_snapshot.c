/* test_replica_snapshot.c - a node that receives or sends a snapshot. The test plays its peer. */
#include "engine_impl.h"
#include "env_fault.h"
#include "harness.h"
#include "raft_message.pb-c.h"
#include "replica_bench.h"
#include "replica_internal.h"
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
    bench_open_faulty(&behind->bench, (struct replica_set_options){.transport = &transport_ops});
    bench_group(&behind->bench, 1, 3, &machine_ops, behind);
}

/* The leader of term 2 sends a snapshot up to entry 10 of term 1, in two chunks of one pair. */
static enum status receive_chunk(struct behind *behind, uint64_t sequence, struct error *error) {
    struct buf bytes = BUF_INIT, members = BUF_INIT;
    struct write_batch pairs;
    uint64_t next;
    write_batch_init(&pairs);
    write_batch_put(&pairs, sequence == 0 ? SLICE_LITERAL("stone") : SLICE_LITERAL("tor"),
                    SLICE_LITERAL("granite"));
    SnapshotChunk chunk = SNAPSHOT_CHUNK__INIT;
    chunk.group = chunk.index_term = 1;
    chunk.term = 2;
    raft_configuration_encode(&log_store_group(behind->bench.log, 1)->configuration, &members);
    if (sequence == 0) chunk.configuration = rpc_bytes(buf_slice(&members));
    chunk.from = chunk.from_replica = 2;
    chunk.to_replica = 1;
    chunk.index = 10;
    chunk.sequence = sequence;
    chunk.pairs = rpc_bytes(write_batch_encoded(&pairs));
    chunk.last = sequence == 1;
    rpc_pack(&bytes, &chunk.base);
    enum status status =
        replica_set_receive_chunk(behind->bench.set, 2, buf_slice(&bytes), &next, error);
    buf_deinit(&bytes);
    buf_deinit(&members);
    write_batch_deinit(&pairs);
    return status;
}

static void receive_snapshot(struct behind *behind) {
    struct error error;
    assert_ok(receive_chunk(behind, 0, &error), &error);
    assert_ok(receive_chunk(behind, 1, &error), &error);
}

TEST("snapshots", 4, a_snapshot_that_is_complete_becomes_the_state_in_the_log) {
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

TEST("snapshots", 0, the_file_of_a_complete_snapshot_is_closed) {
    struct behind behind = {0};
    behind_open(&behind);
    receive_snapshot(&behind);
    if (!replica_snapshot_is_staged(replica_set_find(behind.bench.set, 1), 10))
        fail_msg("The last chunk has arrived, but the staging file is still open, so the snapshot "
                 "counts as incomplete.");
    bench_close(&behind.bench);
}

static enum status skip_batch(void *arg, struct slice batch, struct error *error) {
    (void)arg, (void)batch, (void)error;
    return STATUS_OK;
}

static void expect_snapshot_after_crash(struct behind *behind) {
    struct error error;
    bench_crash(&behind->bench);
    struct replica *replica = bench_group(&behind->bench, 1, 3, &machine_ops, behind);
    if (replica_snapshot_visit(replica, 10, skip_batch, NULL, &error) != STATUS_OK)
        fail_msg("The core was told of a snapshot, and then the power failed: %s.\nThe whole file "
                 "and its final name must be durable first.",
                 error.message);
}

/* The disk fails at its operation number `at` after the first chunk. Returns whether the last
 * chunk was accepted. */
static bool finish_with_fault(enum fault_kind fault, uint64_t at) {
    struct behind behind = {0};
    struct error error;
    char path[STAGED_PATH_MAX];
    behind_open(&behind);
    struct env *env = behind.bench.env;
    struct replica *replica = replica_set_find(behind.bench.set, 1);
    bench_settle(&behind.bench);
    assert_ok(receive_chunk(&behind, 0, &error), &error);
    env_fault_arm(env, fault, env_fault_operations(env) + at);
    bool accepted = receive_chunk(&behind, 1, &error) == STATUS_OK;
    replica_staged_path(replica, 10, "snapshot", path);
    if (!accepted && env_file_exists(env, path) && env_fault_unsynced(env) > 0)
        fail_msg("A snapshot's file has its final name while a part of it is not synced. A power "
                 "failure could leave an incomplete file under that name.");
    if (!accepted && replica->installing)
        fail_msg("Finishing a snapshot's file failed, but the core was told of the snapshot.");
    if (accepted) expect_snapshot_after_crash(&behind);
    bench_close(&behind.bench);
    return accepted;
}

TEST("snapshots", 4, the_core_hears_of_a_snapshot_only_when_its_file_is_durable) {
    uint64_t operations = 0;
    while (!finish_with_fault(FAULT_CRASH, operations))
        assert_in_range(++operations, 1, 12);
    if (finish_with_fault(FAULT_SYNC_ERROR, 0))
        fail_msg("The sync of a snapshot's file failed, but the core was told of the snapshot.");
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

TEST("snapshots", 0, a_snapshot_takes_the_place_of_what_the_engine_held) {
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

TEST("snapshots", 0, a_snapshot_takes_nothing_away_between_the_spans_of_its_group) {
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

static bool has_died_or_is_restored(void *arg) {
    return env_fault_died(((struct behind *)arg)->bench.env) || is_restored(arg);
}

TEST("snapshots", 2, a_damaged_record_is_not_taken_for_the_end_of_a_snapshot) {
    struct behind behind = {0};
    struct file *file;
    char path[STAGED_PATH_MAX];
    behind_open(&behind);
    receive_snapshot(&behind);
    replica_staged_path(replica_set_find(behind.bench.set, 1), 10, "snapshot", path);
    assert_status(STATUS_OK, env_file_open(behind.bench.env, path, FILE_READ_WRITE, &file, NULL));
    assert_status(STATUS_OK, file_truncate(file, 40, NULL)); /* within the second record */
    file_close(file);
    bench_until(&behind.bench, has_died_or_is_restored, &behind);
    if (is_restored(&behind))
        fail_msg("The second record of a snapshot cannot be read, but the snapshot counts as "
                 "installed. The failure must be returned.");
    bench_close(&behind.bench);
}

/* ---- installing into an engine that refuses writes ------------------------------------------- */

static struct {
    const struct engine_ops *real;
    struct engine_ops ops;
    enum status refusal; /* of every other write */
    unsigned writes;
    struct replica *replica;
    uint64_t applied_too_early; /* an applied index that the engine had without all the pairs */
} spy;

static void spy_on_engine(struct replica_bench *bench) {
    spy.real = bench->engine->ops;
    spy.ops = *spy.real;
    spy.writes = 0;
    spy.replica = replica_set_find(bench->set, 1);
    bench->engine->ops = &spy.ops;
}

static uint64_t applied_index_in_engine(void) {
    uint64_t index, term;
    assert_status(STATUS_OK, replica_read_applied(spy.replica, false, &index, &term, NULL));
    return index;
}

static enum status write_at_second_try(struct engine *engine, const struct write_batch *batch,
                                       struct error *error) {
    if (++spy.writes % 2 == 1) return error_set(error, spy.refusal, "injected refusal");
    TRY(spy.real->write(engine, batch, error));
    struct buf value = BUF_INIT;
    if (spy.applied_too_early == 0 &&
        engine_get(engine, NULL, SLICE_LITERAL("tor"), 0, &value, NULL) != STATUS_OK)
        spy.applied_too_early = applied_index_in_engine();
    buf_deinit(&value);
    return STATUS_OK;
}

/* The engine begins with applied index 3. */
static void install_with_refusals(struct behind *behind, enum status refusal) {
    struct write_batch old;
    behind_open(behind);
    write_batch_init(&old);
    replica_put_applied(1, 3, 1, &old);
    assert_status(STATUS_OK, engine_write(behind->bench.engine, &old, NULL));
    write_batch_deinit(&old);
    spy_on_engine(&behind->bench);
    spy.ops.write = write_at_second_try;
    spy.refusal = refusal;
    behind->bench.is_forged = true;
    receive_snapshot(behind);
    bench_until(&behind->bench, is_restored, behind);
    behind->bench.is_forged = false;
}

TEST("snapshots", 0, a_record_that_the_engine_refuses_is_installed_later) {
    for (int full = 0; full <= 1; full++) {
        struct behind behind = {0};
        struct buf value = BUF_INIT;
        install_with_refusals(&behind, full ? STATUS_NO_SPACE : STATUS_BUSY);
        bool has_pairs = look_up(&behind, "stone", &value) == STATUS_OK;
        if (!has_pairs || applied_index_in_engine() != 10)
            fail_msg("The engine refused each record once (%s). The snapshot counts as installed, "
                     "but the engine lacks its %s.",
                     status_name(spy.refusal), has_pairs ? "applied index" : "pairs");
        buf_deinit(&value);
        bench_close(&behind.bench);
    }
}

TEST("snapshots", 0, the_applied_index_is_0_while_a_snapshot_is_partly_installed) {
    struct behind behind = {0};
    install_with_refusals(&behind, STATUS_BUSY);
    if (spy.applied_too_early != 0)
        fail_msg(
            "With only a part of a snapshot installed, the engine's applied index is %d, not 0. "
            "The engine does not hold the state of that index.",
            (int)spy.applied_too_early);
    bench_close(&behind.bench);
}

/* ---- sending --------------------------------------------------------------------------------- */

enum { PAIRS = 8, VALUE_BYTES = 200 * 1024, PAIRS_PER_CHUNK_MAX = 3 };

/* The keys are "a", "b" and so on. */
static struct {
    struct replica_bench bench;
    void (*done)(void *arg, enum status status); /* of the chunk that awaits its answer */
    void *arg;
    int pairs;
    bool last;
} sent;

static void on_chunk(void *self, uint64_t to, struct slice bytes,
                     void (*done)(void *arg, enum status status), void *arg) {
    (void)self, (void)to;
    SnapshotChunk *chunk = snapshot_chunk__unpack(NULL, bytes.len, bytes.data);
    struct slice rest = rpc_slice(chunk->pairs);
    struct write_op op;
    for (int count = 0; write_batch_next(&rest, &op);) {
        if (op.kind != WRITE_PUT) continue; /* the deletion of the span */
        if (op.value.len != VALUE_BYTES)
            fail_msg("The snapshot has a pair that %s.",
                     op.key.data[0] == 0xff ? "lies beyond the end of the group's span"
                                            : "was written after the snapshot was taken. The "
                                              "follower would apply that entry twice");
        if (op.key.data[0] != 'a' + sent.pairs)
            fail_msg("The snapshot continues with key \"%c\", but the next key is \"%c\".",
                     op.key.data[0], 'a' + sent.pairs);
        if (++count > PAIRS_PER_CHUNK_MAX)
            fail_msg("A chunk took another pair after it had reached CHUNK_BYTES.");
        sent.pairs++;
    }
    sent.last = chunk->last;
    sent.done = done;
    sent.arg = arg;
    snapshot_chunk__free_unpacked(chunk, NULL);
}

static void open_sender(void) {
    static const struct raft_transport_ops ops = {.send = on_send, .send_chunk = on_chunk};
    static uint8_t value[VALUE_BYTES];
    struct write_batch pairs;
    bench_open_faulty(&sent.bench, (struct replica_set_options){.transport = &ops});
    bench_group(&sent.bench, 1, 3, &machine_ops, NULL);
    write_batch_init(&pairs);
    for (uint8_t key = 'a'; key < 'a' + PAIRS; key++)
        write_batch_put(&pairs, slice_of(&key, 1), slice_of(value, sizeof(value)));
    write_batch_put(&pairs, SLICE_LITERAL("\xff"), SLICE_LITERAL("of another group"));
    assert_status(STATUS_OK, engine_write(sent.bench.engine, &pairs, NULL));
    write_batch_deinit(&pairs);
}

static bool chunk_has_arrived(void *arg) {
    (void)arg;
    return sent.done != NULL;
}

static void send_snapshot(void) {
    struct write_batch later;
    replica_snapshot_send(replica_set_find(sent.bench.set, 1), 2);
    write_batch_init(&later);
    write_batch_put(&later, SLICE_LITERAL("g"), SLICE_LITERAL("of a later entry"));
    assert_status(STATUS_OK, engine_write(sent.bench.engine, &later, NULL));
    write_batch_deinit(&later);
    for (bool last = false; !last;) {
        bench_until(&sent.bench, chunk_has_arrived, NULL);
        void (*done)(void *arg, enum status status) = sent.done;
        sent.done = NULL;
        last = sent.last || env_fault_died(sent.bench.env);
        done(sent.arg, last ? STATUS_NOT_LEADER : STATUS_OK); /* it has won no election */
    }
}

TEST("snapshots", 0, a_large_snapshot_is_sent_in_bounded_chunks_with_every_key_once) {
    open_sender();
    send_snapshot();
    if (sent.pairs != PAIRS)
        fail_msg("The snapshot ended after %d of %d pairs.", sent.pairs, PAIRS);
    if (env_fault_died(sent.bench.env))
        fail_msg("The sender stopped, although no read has failed.");
    bench_close(&sent.bench);
}

static enum status read_error(const struct engine_iterator *it, struct error *error) {
    return it->ops->valid(it) ? STATUS_OK : error_set(error, STATUS_IO, "injected read error");
}

static struct engine_iterator *failing_iterator(struct engine *engine,
                                                const struct engine_iterator_options *options) {
    static struct engine_iterator_ops ops;
    struct engine_iterator *it = spy.real->iterator_new(engine, options);
    ops = *it->ops;
    ops.status = read_error;
    it->ops = &ops;
    return it;
}

TEST("snapshots", 0, a_read_error_is_not_taken_for_the_end_of_a_snapshot) {
    open_sender();
    spy_on_engine(&sent.bench);
    spy.ops.iterator_new = failing_iterator;
    send_snapshot();
    if (!env_fault_died(sent.bench.env))
        fail_msg("The iterator ended with a read error, but the node did not stop with env_fatal. "
                 "The follower would install an incomplete snapshot.");
    bench_close(&sent.bench);
}
