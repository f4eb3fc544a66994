/* test_replica_snapshot_model.c - snapshots of random data in random spans, sent and installed. */
#include <inttypes.h>
#include <string.h>

#include "engine_impl.h"
#include "property.h"
#include "raft_message.pb-c.h"
#include "replica_bench.h"
#include "replica_internal.h"
#include "rpc.h"

enum { KEYS = 10, CHUNK_BYTES = 512 * 1024, ABSENT = -1 };

#define KEY(text) {(const uint8_t *)(text), sizeof(text) - 1}
static const struct slice keys[KEYS] = {KEY("a"), KEY("a\0"),   KEY("a\0\0"), KEY("ab"),
                                        KEY("b"), KEY("b\xff"), KEY("c"),     KEY("cc"),
                                        KEY("d"), KEY("z")};

/* A value is known by its size. */
static struct {
    struct replica_bench bench;
    struct replica *replica;
    struct data_span spans[KEYS];
    size_t span_count;
    bool is_ours[KEYS];
    int old[KEYS], snapshot[KEYS];
    uint64_t index, term, restored;
    const struct engine_ops *engine_ops;
    size_t next_key; /* of the snapshot that is being sent */
    void (*done)(void *arg, enum status status);
    void *done_arg;
    bool was_last;
} scene;

static void put(struct write_batch *batch, size_t key, int size) {
    static uint8_t zeros[CHUNK_BYTES];
    if (size != ABSENT) write_batch_put(batch, keys[key], slice_of(zeros, (size_t)size));
}

static bool on_send(void *self, uint64_t to, struct slice bytes) {
    (void)self, (void)to, (void)bytes;
    return true;
}

static void skip_keys_not_sent(void) {
    while (scene.next_key < KEYS &&
           (!scene.is_ours[scene.next_key] || scene.old[scene.next_key] == ABSENT))
        scene.next_key++;
}

static void on_chunk(void *self, uint64_t to, struct slice bytes,
                     void (*done)(void *arg, enum status status), void *arg) {
    SnapshotChunk *chunk = snapshot_chunk__unpack(NULL, bytes.len, bytes.data);
    struct slice rest = rpc_slice(chunk->pairs);
    struct write_op op;
    (void)self, (void)to;
    for (size_t before = 0; write_batch_next(&rest, &op); before = chunk->pairs.len - rest.len) {
        if (op.kind != WRITE_PUT) continue;
        note("chunk %" PRIu64 " has %s", chunk->sequence, quoted(op.key));
        skip_keys_not_sent();
        assert_holds(0, scene.next_key < KEYS, "the group has no further pair in its snapshot");
        assert_holds(0, slice_equal(keys[scene.next_key], op.key), "the next pair should be %s",
                     quoted(keys[scene.next_key]));
        assert_holds(0, op.value.len == (size_t)scene.old[scene.next_key++],
                     "that pair does not have the value that it had when the snapshot was taken");
        assert_holds(0, before < CHUNK_BYTES, "the batch had reached CHUNK_BYTES before that pair");
    }
    scene.was_last = chunk->last;
    scene.done = done;
    scene.done_arg = arg;
    snapshot_chunk__free_unpacked(chunk, NULL);
}

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}

static void restored(void *self, uint64_t index) {
    (void)self;
    scene.restored = index;
}

static void open_replica(void) {
    static const struct state_machine_ops machine = {.on_leader = on_leader, .restored = restored};
    scene.replica =
        bench_replica(&scene.bench, &(struct replica_options){.group = 1,
                                                              .data_start = scene.spans[0].start,
                                                              .data_end = scene.spans[0].end,
                                                              .more_data = scene.spans + 1,
                                                              .more_count = scene.span_count - 1,
                                                              .machine = &machine});
}

static void add_span(size_t start, size_t end) {
    note("the group has the span [%s, %s)", quoted(keys[start]), quoted(keys[end]));
    scene.spans[scene.span_count++] = (struct data_span){keys[start], keys[end]};
    for (size_t key = start; key < end; key++)
        scene.is_ours[key] = true;
}

static void draw_spans(void) {
    memset(&scene, 0, sizeof(scene));
    size_t start = draw_below(3);
    do {
        size_t end = KEYS - 1 - draw_below(KEYS - 1 - start);
        add_span(start, end);
        start = end + draw_below(2);
    } while (start < KEYS - 1 && draw_chance(70));
}

/* The engine holds `scene.old`. The log has entries 1 and 2, which are applied. */
static void open_node(void) {
    static const struct raft_transport_ops transport = {.send = on_send, .send_chunk = on_chunk};
    struct group_state state = group_state_at_birth(1, 1, (uint64_t[]){1, 2, 3}, 3);
    struct raft_entry noop = {.term = 1, .type = RAFT_ENTRY_NOOP};
    struct write_batch batch;
    uint64_t position;
    harness_memory_tmpdir();
    bench_open_faulty(
        &scene.bench,
        (struct replica_set_options){.transport = &transport, .snapshot_bytes_per_s = 1ULL << 40});
    scene.bench.is_forged = true;
    state.hard_state.term = 1;
    log_store_create_group(scene.bench.log, &state);
    for (uint64_t index = 1; index <= 2; index++)
        assert_ok(log_store_append(scene.bench.log, 1, index, noop, SLICE_EMPTY, &position, NULL),
                  NULL);
    assert_ok(log_store_sync_blocking(scene.bench.log, NULL), NULL);
    write_batch_init(&batch);
    for (size_t key = 0; key < KEYS; key++) {
        if (scene.old[key] != ABSENT)
            note("the engine has %s, with %d bytes", quoted(keys[key]), scene.old[key]);
        put(&batch, key, scene.old[key]);
    }
    replica_put_applied(1, 2, 1, &batch);
    assert_ok(engine_write(scene.bench.engine, &batch, NULL), NULL);
    write_batch_deinit(&batch);
    open_replica();
}

static bool chunk_has_arrived(void *arg) {
    (void)arg;
    return scene.done != NULL;
}

PROPERTY_TEST("snapshots", 0, the_chunks_have_every_pair_of_the_snapshot_once, 40) {
    static const int sizes[] = {ABSENT, 0, 1, ABSENT, 0, CHUNK_BYTES / 2, CHUNK_BYTES};
    struct write_batch later;
    draw_spans();
    for (size_t key = 0; key < KEYS; key++)
        scene.old[key] = draw_from(sizes);
    open_node();
    note("the leader takes a snapshot, and then every key is overwritten");
    replica_snapshot_send(scene.replica, 2);
    write_batch_init(&later);
    for (size_t key = 0; key < KEYS; key++)
        put(&later, key, 7);
    assert_ok(engine_write(scene.bench.engine, &later, NULL), NULL);
    write_batch_deinit(&later);
    for (size_t chunks = 0, last = false; !last; chunks++) {
        assert_holds(0, chunks <= 2 * KEYS, "fill_chunk never says that the span is finished");
        bench_until(&scene.bench, chunk_has_arrived, NULL);
        void (*done)(void *arg, enum status status) = scene.done;
        scene.done = NULL;
        last = scene.was_last;
        done(scene.done_arg, last ? STATUS_NOT_LEADER : STATUS_OK); /* it has won no election */
    }
    skip_keys_not_sent();
    assert_holds(0, scene.next_key == KEYS, "the snapshot has ended without %s",
                 quoted(keys[scene.next_key]));
    bench_close(&scene.bench);
}

/* ---- receiving and installing --------------------------------------------------------------- */

/* With the snapshot's pairs among keys[first] to keys[end - 1]. */
static void receive_chunk(uint64_t sequence, size_t first, size_t end) {
    struct buf bytes = BUF_INIT, members = BUF_INIT;
    SnapshotChunk chunk = SNAPSHOT_CHUNK__INIT;
    struct write_batch pairs;
    struct error error;
    uint64_t next;
    write_batch_init(&pairs);
    for (size_t key = first; key < end; key++) {
        if (scene.snapshot[key] != ABSENT)
            note("chunk %" PRIu64 " brings %s", sequence, quoted(keys[key]));
        put(&pairs, key, scene.snapshot[key]);
    }
    raft_configuration_encode(&log_store_group(scene.bench.log, 1)->configuration, &members);
    if (sequence == 0) chunk.configuration = rpc_bytes(buf_slice(&members));
    chunk.group = chunk.to_replica = 1;
    chunk.from = chunk.from_replica = 2;
    chunk.term = scene.term + 1;
    chunk.index = scene.index;
    chunk.index_term = scene.term;
    chunk.sequence = sequence;
    chunk.pairs = rpc_bytes(write_batch_encoded(&pairs));
    chunk.last = end == KEYS;
    rpc_pack(&bytes, &chunk.base);
    assert_ok(replica_set_receive_chunk(scene.bench.set, 2, buf_slice(&bytes), &next, &error),
              &error);
    buf_deinit(&bytes);
    buf_deinit(&members);
    write_batch_deinit(&pairs);
}

static void log_snapshot(void) {
    note("the record of the snapshot up to entry %" PRIu64 " of term %" PRIu64 " is synced",
         scene.index, scene.term);
    replica_turn_raft(scene.bench.set);
    assert_ok(log_store_sync_blocking(scene.bench.log, NULL), NULL);
    replica_on_synced(scene.bench.set, log_store_synced(scene.bench.log));
    assert_model(4, scene.index, log_store_group(scene.bench.log, 1)->snapshot_index);
}

static void check_key(size_t key, int expected, const char *why) {
    struct buf value = BUF_INIT;
    bool found = engine_get(scene.bench.engine, NULL, keys[key], 0, &value, NULL) == STATUS_OK;
    assert_holds(2, (found ? (int)value.len : ABSENT) == expected, "%s, but %s is %s", why,
                 quoted(keys[key]), !found ? "missing" : "there with its old value");
    buf_deinit(&value);
}

/* Invariant 2. Returns the engine's applied index. */
static uint64_t check_engine(void) {
    uint64_t applied_index, applied_term;
    assert_ok(replica_read_applied(scene.replica, false, &applied_index, &applied_term, NULL),
              NULL);
    if (applied_index > 2) assert_model(2, scene.index, applied_index);
    assert_model(2, applied_index > 2 ? scene.term : applied_index / 2, applied_term);
    for (size_t key = 0; key < KEYS; key++) {
        if (!scene.is_ours[key])
            check_key(key, scene.old[key], "other groups' data must be untouched");
        else if (applied_index == 2)
            check_key(key, scene.old[key], "the applied index is still the old one");
        else if (applied_index != 0)
            check_key(key, scene.snapshot[key], "the applied index is the snapshot's");
    }
    return applied_index;
}

/* The engine has flushed nothing, so only a snapshot brings data back. */
static void crash(void) {
    note("crash and restart");
    for (size_t key = 0; key < KEYS; key++)
        scene.old[key] = ABSENT;
    bench_crash(&scene.bench);
    open_replica();
}

static bool flush_has_ended(void *set) { return ((struct replica_set *)set)->flush == NULL; }

/* Runs the first `stages` rows of the lesson's table, and then crashes. */
static void follow_trace(int stages) {
    char path[STAGED_PATH_MAX];
    memset(&scene, 0, sizeof(scene));
    add_span(0, KEYS - 1);
    for (size_t key = 0; key < KEYS; key++) {
        scene.old[key] = key == 1 ? 1 : ABSENT;
        scene.snapshot[key] = key % 8 == 0 ? 2 : ABSENT;
    }
    scene.index = 2003;
    scene.term = 1;
    open_node();
    replica_staged_path(scene.replica, 2003, "snapshot", path);
    receive_chunk(0, 0, 5);
    if (stages >= 2) receive_chunk(1, 5, KEYS);
    if (stages >= 3) log_snapshot();
    if (stages >= 4) replica_snapshot_install_step(scene.bench.set);
    for (int step = 0; stages >= 5 && step < KEYS && scene.restored == 0; step++)
        replica_snapshot_install_step(scene.bench.set);
    if (stages >= 6) {
        replica_set_ask_for_flush(scene.bench.set);
        bench_until(&scene.bench, flush_has_ended, scene.bench.set);
    }
    uint64_t applied_index = check_engine();
    bool has_snapshot_file = env_file_exists(scene.bench.env, path);
    assert_model(2, stages < 4 ? 2 : stages == 4 ? 0 : 2003, applied_index);
    assert_model(4, stages >= 2 && stages < 6, has_snapshot_file);
    crash();
    assert_model(4, stages < 3 ? 0 : 2003, log_store_group(scene.bench.log, 1)->log_start_index);
    applied_index = check_engine();
    assert_model(4, stages < 3 ? 0 : 2003, applied_index);
    bench_close(&scene.bench);
}

EXHAUSTIVE_TEST("snapshots", 4, a_crash_at_each_stage_of_the_worked_trace_is_recovered_as_shown) {
    follow_trace(1 + (int)draw_below(6));
}

static enum status write_or_refuse(struct engine *engine, const struct write_batch *batch,
                                   struct error *error) {
    static const enum status results[] = {STATUS_OK, STATUS_OK, STATUS_OK, STATUS_BUSY,
                                          STATUS_NO_SPACE};
    enum status result = draw_from(results);
    note("install_record calls engine_write, which returns %s", status_name(result));
    if (result != STATUS_OK) return error_set(error, result, "injected refusal");
    TRY(scene.engine_ops->write(engine, batch, error));
    check_engine();
    return STATUS_OK;
}

PROPERTY_TEST("snapshots", 2, an_installation_replaces_exactly_the_data_of_its_group, 60) {
    static struct engine_ops refusing;
    draw_spans();
    bool is_empty = draw_chance(15);
    for (size_t key = 0; key < KEYS; key++) {
        scene.old[key] = draw_bool() ? 1 : ABSENT;
        scene.snapshot[key] = scene.is_ours[key] && !is_empty && draw_bool() ? 2 : ABSENT;
    }
    scene.index = draw_u64(3, UINT64_C(1) << 40);
    scene.term = draw_u64(1, 1000);
    open_node();
    for (size_t sequence = 0, first = 0, end; first < KEYS; first = end) {
        end = KEYS - draw_below(KEYS - first);
        receive_chunk(sequence++, first, end);
    }
    log_snapshot();
    scene.engine_ops = scene.bench.engine->ops;
    refusing = *scene.engine_ops;
    refusing.write = write_or_refuse;
    scene.bench.engine->ops = &refusing;
    for (int step = 0; step < 20 * KEYS && scene.restored == 0; step++)
        replica_snapshot_install_step(scene.bench.set);
    assert_holds(4, scene.restored == scene.index, "install_record never sets *done");
    uint64_t applied_index = check_engine();
    assert_model(2, scene.index, applied_index);
    crash();
    applied_index = check_engine();
    assert_model(4, scene.index, applied_index);
    bench_close(&scene.bench);
}
