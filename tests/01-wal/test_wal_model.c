/* test_wal_model.c - the log against models: random calls, and random logs with random damage. */
#include "wal.h"

#include <stdio.h>

#include "env_fault.h"
#include "env_uv.h"
#include "log_fixture.h"
#include "mem.h"
#include "property.h"
#include "wal_format.h"

enum { SEGMENT = WAL_SEGMENT_BYTES_MIN, HEADER = WAL_BATCH_HEADER_BYTES, STEPS_MAX = 24 };

/* The fixture, on a faulty disk in memory. Returns the real environment. */
static struct env *setup_faulty(struct fixture *f) {
    memset(f, 0, sizeof(*f));
    struct log log;
    log_init_null(&log);
    struct env *real = env_uv_new(&log);
    f->env = env_fault_new(real, 1);
    snprintf(f->dir, sizeof(f->dir), "%s/wal", harness_memory_tmpdir());
    f->options.segment_bytes = SEGMENT;
    return real;
}

static void teardown_faulty(struct fixture *f, struct env *real) {
    close_wal(f);
    env_fault_free(f->env);
    f->env = real;
    teardown(f);
}

/* ---- one batch ------------------------------------------------------------------------------ */

struct drawn_batch {
    uint8_t bytes[HEADER + 300];
    uint64_t salt, position;
    struct wal_batch_header header;
};

/* The bytes follow the documented format; no function of the exercise makes them. */
static void draw_batch(struct drawn_batch *batch) {
    batch->salt = draw_u64(0, UINT64_MAX);
    batch->position = draw_u64(0, UINT64_MAX);
    batch->header.sequence = draw_u64(0, UINT64_MAX);
    batch->header.synced = draw_u64(0, UINT64_MAX);
    batch->header.body_bytes = (uint32_t)draw_u64(0, 280);
    note("salt = %ju, position = %ju, header = {.sequence = %ju, .synced = %ju, .body_bytes = %u}",
         (uintmax_t)batch->salt, (uintmax_t)batch->position, (uintmax_t)batch->header.sequence,
         (uintmax_t)batch->header.synced, batch->header.body_bytes);
    uint8_t *bytes = memset(batch->bytes, 'x', sizeof(batch->bytes));
    store_u64le(bytes, batch->salt);
    store_u64le(bytes + 16, batch->header.sequence);
    store_u64le(bytes + 24, batch->header.synced);
    store_u64le(bytes + 32, batch->header.body_bytes);
    store_u64le(bytes + 8,
                checksum64(slice_of(bytes + 16, 24 + batch->header.body_bytes), batch->position));
}

PROPERTY_TEST("group-commit.1", 0, sealed_batch_has_the_documented_bytes, 300) {
    struct drawn_batch expected;
    draw_batch(&expected);
    uint8_t batch[sizeof(expected.bytes)];
    note("wal_batch_seal(batch, salt, position, &header), where every byte of batch was 'x'");
    wal_batch_seal(memset(batch, 'x', sizeof(batch)), expected.salt, expected.position,
                   &expected.header);
    assert_model(0, expected.salt, load_u64le(batch));
    assert_model(0, expected.header.sequence, load_u64le(batch + 16));
    assert_model(0, expected.header.synced, load_u64le(batch + 24));
    assert_model(0, expected.header.body_bytes, load_u32le(batch + 32));
    assert_model(0, 0, load_u32le(batch + 36));
    assert_holds(0, !memcmp(expected.bytes + HEADER, batch + HEADER, sizeof(batch) - HEADER),
                 "bytes after the header have changed");
    assert_holds(0, !memcmp(expected.bytes, batch, HEADER),
                 "the checksum at byte 8 is not that of the finished batch");
}

PROPERTY_TEST("recovery.1", 0, only_a_complete_and_unchanged_batch_is_decoded, 2000) {
    struct drawn_batch batch;
    draw_batch(&batch);
    size_t size = HEADER + batch.header.body_bytes, len = size + draw_below(9);
    size_t harm = draw_below(4);
    if (harm == 1) len = size - (size_t)draw_u64(1, size);
    if (harm == 2) {
        size_t at = draw_below(size);
        note("byte %zu is changed", at);
        batch.bytes[at] ^= (uint8_t)(1 << draw_below(8));
    } else if (harm == 3) {
        uint32_t claimed = (uint32_t)draw_u64(batch.header.body_bytes + 1, UINT32_MAX);
        note("the length field is changed to %u", claimed);
        store_u32le(batch.bytes + 32, claimed);
    }
    note("wal_batch_decode(%zu bytes that begin with this batch of %zu, salt, position, &out)", len,
         size);
    uint8_t *copy = memcpy(mem_zalloc(len + !len), batch.bytes, len);
    const struct wal_batch_header untouched = {7, 7, 7};
    struct wal_batch_header out = untouched;
    assert_model(0, harm == 0,
                 wal_batch_decode(slice_of(copy, len), batch.salt, batch.position, &out));
    const struct wal_batch_header *expected = harm == 0 ? &batch.header : &untouched;
    assert_model(0, expected->sequence, out.sequence);
    assert_model(0, expected->synced, out.synced);
    assert_model(0, expected->body_bytes, out.body_bytes);
    mem_free(copy);
}

/* ---- appending and syncing ------------------------------------------------------------------ */

struct log_model {
    struct {
        uint64_t position;
        uint8_t type;
        struct buf payload;
    } records[STEPS_MAX];
    size_t count;
    uint64_t synced, sync_target; /* 0: no sync is running */
    bool queued;                  /* a record has not been written */
};

static void append_drawn(struct fixture *f, struct log_model *model) {
    static uint8_t letters[3][SEGMENT];
    struct buf *payload = &model->records[model->count].payload;
    struct slice parts[3];
    size_t count = 0;
    for (; draw_more(count, 3); count++) {
        size_t len = (size_t)draw_u64(0, draw_chance(15) ? SEGMENT : 20);
        parts[count] = slice_of(memset(letters[count], 'a' + (int)count, len), len);
        buf_append_slice(payload, parts[count]);
    }
    uint8_t type = (uint8_t)draw_u64(0, 255);
    uint64_t position = 0, before = wal_end(f->wal);
    bool wants_position = !draw_chance(20);
    note("wal_append_parts(wal, %u, %zu parts of %zu bytes in all, %s, &error)", type, count,
         payload->len, wants_position ? "&position" : "NULL");
    assert_ok(
        wal_append_parts(f->wal, type, parts, count, wants_position ? &position : NULL, &f->error),
        &f->error);
    uint64_t begins = wal_end(f->wal) - WAL_RECORD_HEADER_BYTES - payload->len;
    uint64_t first = wal_segment_start(f->wal, begins) + WAL_SEGMENT_DATA_OFFSET + HEADER;
    assert_holds(
        1, begins == first || (begins > first && (begins == before || begins == before + HEADER)),
        "wal_end moved from %ju to %ju, which is not the end of this record", (uintmax_t)before,
        (uintmax_t)wal_end(f->wal));
    if (wants_position) assert_model(0, begins, position);
    model->records[model->count].position = begins;
    model->records[model->count++].type = type;
    model->queued = true;
}

static void do_nothing(void *arg) { (void)arg; }
static void stop_running(void *env) { env_stop(env); }

static void finish_sync(struct fixture *f, struct log_model *model) {
    note("(the background sync completes)");
    while (wal_sync_started_ns(f->wal) != 0) {
        struct env_work work = {.run = do_nothing, .done = stop_running, .arg = f->env};
        env_work_submit(f->env, LANE_SYNC, &work);
        env_run(f->env);
    }
    if (model->sync_target > model->synced) model->synced = model->sync_target;
    model->sync_target = 0;
}

static void flush_both(struct fixture *f, struct log_model *model) {
    bool starts = model->queued && !model->sync_target;
    uint64_t operations = env_fault_operations(f->env);
    note("wal_flush(wal)");
    wal_flush(f->wal);
    assert_holds(1, starts == (env_fault_operations(f->env) > operations), "%s",
                 starts ? "records are queued and no sync is running, but nothing was written"
                        : "nothing is queued or a sync is running, but the disk was used");
    if (starts) model->sync_target = wal_end(f->wal);
    model->queued &= !starts;
}

static void expect_durable(struct fixture *f, uint64_t base, uint64_t position,
                           struct slice payload) {
    char path[600];
    segment_path(f, base, path);
    uint8_t bytes[3 * SEGMENT + WAL_RECORD_HEADER_BYTES];
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    fseek(file, (long)(position - base), SEEK_SET);
    size_t len = fread(bytes, 1, sizeof(bytes), file);
    fclose(file);
    struct wal_record record;
    assert_holds(1,
                 wal_record_decode(slice_of(bytes, len), position, &record) &&
                     slice_equal(payload, record.payload),
                 "the record at %ju is below wal_synced, but a power failure loses it",
                 (uintmax_t)position);
}

PROPERTY_TEST("group-commit.4", 0, random_appends_and_syncs_keep_positions_and_records, 100) {
    struct fixture f;
    struct env *real = setup_faulty(&f);
    f.options.unsynced_max_bytes = 1; /* wal_writable then shows whether pending_bytes is 0 */
    assert_ok(open_wal(&f), &f.error);
    struct log_model model = {.synced = WAL_SEGMENT_DATA_OFFSET};
    for (size_t i = 0; draw_more(i, STEPS_MAX); i++) {
        size_t operation = draw_below(9);
        if (operation < 5) append_drawn(&f, &model);
        if (operation == 5 || operation == 6) flush_both(&f, &model);
        if (operation == 7) finish_sync(&f, &model);
        if (operation == 8) {
            note("wal_sync_blocking(wal, &error)");
            sync_log(&f);
            model.synced = wal_end(f.wal);
            model.queued = false;
        }
        assert_model(1, model.synced, wal_synced(f.wal));
        assert_holds(0, wal_writable(f.wal) == (model.queued ? STATUS_BUSY : STATUS_OK),
                     "pending_bytes is not the size of the batches that are queued");
    }
    uint64_t bases[STEPS_MAX];
    for (size_t i = 0; i < model.count; i++) {
        uint8_t type;
        assert_ok(wal_read(f.wal, model.records[i].position, &type, &f.last, &f.error), &f.error);
        assert_model(0, model.records[i].type, type);
        assert_slice_equal(buf_slice(&model.records[i].payload), buf_slice(&f.last));
        bases[i] = wal_segment_start(f.wal, model.records[i].position);
    }
    if (model.sync_target) finish_sync(&f, &model);
    assert_model(1, model.synced, wal_synced(f.wal));
    close_wal(&f);
    env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
    for (size_t i = 0; i < model.count; i++) {
        uint64_t position = model.records[i].position;
        if (position < model.synced)
            expect_durable(&f, bases[i], position, buf_slice(&model.records[i].payload));
        buf_deinit(&model.records[i].payload);
    }
    teardown_faulty(&f, real);
}

/* ---- recovery ------------------------------------------------------------------------------- */

enum { SEGMENTS_MAX = 4, BATCHES_MAX = 10 };

/* The files of a log that was killed, and what recovery must make of them. */
struct killed_log {
    uint8_t bytes[SEGMENTS_MAX * SEGMENT];
    uint64_t base, sequence; /* of the first segment; of the next batch */
    uint64_t end, synced;
    size_t segments;
    bool damaged;

    size_t records; /* that are replayed */
    uint64_t stop, synced_before, synced_beyond;
    bool marked;
};

static uint64_t segment_of(uint64_t end) { return (end - 1) / SEGMENT * SEGMENT; }

static void add_batch(struct killed_log *log) {
    if (draw_bool()) log->synced = log->end;
    uint64_t room = segment_of(log->end) + SEGMENT - log->end;
    bool first = log->end == log->base + WAL_SEGMENT_DATA_OFFSET;
    bool marker = draw_chance(20);
    /* a marker may follow */
    uint64_t needed = marker ? HEADER : 2 * HEADER + WAL_RECORD_HEADER_BYTES;
    if (room < needed || (!first && draw_chance(25))) {
        if (log->segments == SEGMENTS_MAX) return;
        log->end = log->base + log->segments++ * SEGMENT + WAL_SEGMENT_DATA_OFFSET;
        room = SEGMENT - WAL_SEGMENT_DATA_OFFSET;
    }
    uint8_t *batch = log->bytes + (log->end - log->base);
    struct wal_batch_header header = {.sequence = log->sequence++, .synced = log->synced};
    if (!marker) {
        uint64_t most = room - needed;
        size_t len = (size_t)draw_u64(0, most < 20 || draw_chance(25) ? most : 20);
        memset(batch + HEADER + WAL_RECORD_HEADER_BYTES, 'r', len);
        wal_record_seal(batch + HEADER, 1, len, log->end + HEADER);
        header.body_bytes = (uint32_t)(WAL_RECORD_HEADER_BYTES + len);
    }
    static const char *const harms[] = {"", ", one byte changed", ", lost (all zeros)",
                                        ", out of sequence"};
    size_t harm = draw_chance(20) ? 1 + draw_below(first || log->damaged ? 2 : 3) : 0;
    if (harm == 3) header.sequence += draw_bool() ? 1 : UINT64_MAX;
    note("batch at %ju: {.sequence = %ju, .synced = %ju, .body_bytes = %u}%s", (uintmax_t)log->end,
         (uintmax_t)header.sequence, (uintmax_t)header.synced, header.body_bytes, harms[harm]);
    wal_batch_seal(batch, 99, log->end, &header);
    if (harm == 1) batch[draw_below(HEADER + header.body_bytes)] ^= 1;
    if (harm == 2) memset(batch, 0, HEADER + header.body_bytes);
    log->end = wal_align(log->end + HEADER + header.body_bytes);

    if (log->damaged && harm == 0) log->synced_beyond = log->synced;
    log->damaged |= harm != 0;
    if (log->damaged) return;
    log->records += !marker;
    log->stop = log->end;
    log->synced_before = log->synced;
    log->marked = marker;
}

/* Only what the replayed batches call synced is durable. */
static void write_segments(struct fixture *f, struct killed_log *log) {
    assert_ok(env_dir_create(f->env, f->dir, &f->error), &f->error);
    for (size_t i = 0; i < log->segments; i++) {
        struct wal_segment_header header = {log->base + i * SEGMENT, SEGMENT, 99};
        wal_segment_header_encode(log->bytes + i * SEGMENT, &header);
        char path[600];
        segment_path(f, header.base, path);
        struct file *file;
        assert_ok(env_file_open(f->env, path, FILE_CREATE, &file, &f->error), &f->error);
        assert_ok(file_write_at(file, 0, slice_of(log->bytes + i * SEGMENT, SEGMENT), &f->error),
                  &f->error);
        if (header.base + SEGMENT <= log->synced_before)
            assert_ok(file_sync(file, &f->error), &f->error);
        file_close(file);
    }
}

static void expect_corruption(struct fixture *f, const struct killed_log *log, enum status status) {
    assert_holds(
        2, status == STATUS_CORRUPT,
        "wal_open is %s, expected CORRUPT: replay stops at %ju, and a later batch has synced = %ju",
        status_name(status), (uintmax_t)log->stop, (uintmax_t)log->synced_beyond);
    char path[600], expected[700];
    segment_path(f, segment_of(log->stop), path);
    int len = snprintf(expected, sizeof(expected), "%s: damaged at offset %ju", path,
                       (uintmax_t)(log->stop - segment_of(log->stop)));
    assert_holds(2, strncmp(f->error.message, expected, (size_t)len) == 0,
                 "the message is \"%s\", expected \"%s...\"", f->error.message, expected);
    for (size_t i = 0; i < log->segments; i++) {
        uint8_t bytes[SEGMENT];
        segment_path(f, log->base + i * SEGMENT, path);
        FILE *file = fopen(path, "rb");
        size_t read = file ? fread(bytes, 1, SEGMENT, file) : 0;
        if (file) fclose(file);
        assert_holds(2, read == SEGMENT && memcmp(bytes, log->bytes + i * SEGMENT, SEGMENT) == 0,
                     "the log is corrupt, but recovery has changed its files");
    }
}

static void expect_cut_and_durable(struct fixture *f, struct killed_log *log) {
    uint64_t last = segment_of(log->stop);
    memset(log->bytes + (log->stop - log->base), 0, (size_t)(last + SEGMENT - log->stop));
    for (uint64_t base = log->base; base < log->base + log->segments * SEGMENT; base += SEGMENT) {
        char path[600];
        uint8_t bytes[SEGMENT + 1] = {0};
        segment_path(f, base, path);
        FILE *file = fopen(path, "rb");
        assert_holds(base > last ? 4 : 1, (file != NULL) == (base <= last),
                     "replay stops at %ju, but the segment at %ju %s", (uintmax_t)log->stop,
                     (uintmax_t)base, file ? "exists" : "is gone");
        if (!file) continue;
        size_t len = fread(bytes, 1, sizeof(bytes), file), at = 0;
        fclose(file);
        while (at < len && at < SEGMENT && bytes[at] == log->bytes[base - log->base + at])
            at++;
        assert_holds(base + at < log->stop ? 1 : 4, at == SEGMENT && len == SEGMENT,
                     "replay stops at %ju, but the byte at %ju %s", (uintmax_t)log->stop,
                     (uintmax_t)(base + at),
                     base + at < log->stop ? "was not synced, or was overwritten"
                                           : "is not a durable zero");
    }
}

static void expect_recovered(struct fixture *f, struct killed_log *log) {
    assert_holds(4, f->count == log->records, "%zu records are replayed, expected %zu", f->count,
                 log->records);
    assert_model(4, log->stop, wal_end(f->wal));
    if (draw_bool()) {
        note("wal_mark(wal, &error); append a record; sync; open again");
        assert_ok(wal_mark(f->wal, &f->error), &f->error);
        assert_holds(3, log->marked == (wal_end(f->wal) == log->stop),
                     "`marked` should be %s after this replay", log->marked ? "true" : "false");
        append(f, "new");
        sync_log(f);
        reopen(f);
        assert_holds(4, f->count == log->records + 1, "%zu records are replayed, expected %zu",
                     f->count, log->records + 1);
        return;
    }
    note("(the power fails)");
    close_wal(f);
    env_fault_power_loss(f->env, LOSE_ALL_UNSYNCED);
    expect_cut_and_durable(f, log);
}

PROPERTY_TEST("recovery.5", 2, random_log_is_replayed_cut_or_reported_as_corrupt, 400) {
    struct killed_log log = {.segments = 1, .marked = true};
    log.base = SEGMENT * draw_u64(0, UINT64_C(1) << 30);
    log.sequence = draw_u64(1, UINT64_C(1) << 40);
    log.end = log.synced = log.stop = log.base + WAL_SEGMENT_DATA_OFFSET;
    note("segments of %d bytes, from position %ju", SEGMENT, (uintmax_t)log.base);
    for (size_t i = 0; draw_more(i, BATCHES_MAX); i++)
        add_batch(&log);
    struct fixture f;
    struct env *real = setup_faulty(&f);
    write_segments(&f, &log);
    bool faulty = draw_chance(25);
    if (faulty) {
        size_t at = draw_below(6);
        note("(the disk fails after %zu more operations)", at);
        env_fault_arm(f.env, FAULT_CRASH, env_fault_operations(f.env) + at);
    }
    note("wal_open(...)");
    enum status status = open_wal(&f);
    env_fault_clear(f.env);
    bool gave_up = faulty && status == STATUS_IO;
    if (!gave_up && log.synced_beyond > log.stop) {
        expect_corruption(&f, &log, status);
    } else if (!gave_up) {
        assert_ok(status, &f.error);
        expect_recovered(&f, &log);
    }
    teardown_faulty(&f, real);
}

/* ---- truncation ----------------------------------------------------------------------------- */

EXHAUSTIVE_TEST("truncation.3", 1,
                truncation_removes_exactly_the_synced_segments_below_the_position) {
    struct fixture f;
    struct env *real = setup_faulty(&f);
    assert_ok(open_wal(&f), &f.error);
    size_t segments = 1 + draw_below(3), synced_in = draw_below(segments);
    for (size_t i = 0; i < segments; i++) {
        if (i > 0) assert_ok(wal_roll(f.wal, &f.error), &f.error);
        append(&f, "record");
        if (i == synced_in) sync_log(&f);
    }
    uint64_t position = (1 + draw_below(segments)) * SEGMENT - 1;
    position += draw_below(3);
    note("%zu segments of %d bytes, synced up to %ju", segments, SEGMENT,
         (uintmax_t)wal_synced(f.wal));
    note("wal_truncate_before(wal, %ju)", (uintmax_t)position);
    wal_truncate_before(f.wal, position);
    size_t removed = position / SEGMENT < synced_in ? (size_t)position / SEGMENT : synced_in;
    assert_model(1, removed * SEGMENT, wal_start(f.wal));
    for (size_t i = 0; i < segments; i++) {
        char path[600];
        segment_path(&f, i * SEGMENT, path);
        assert_holds(1, env_file_exists(f.env, path) == (i >= removed),
                     "the file of segment %zu %s", i, i < removed ? "still exists" : "is gone");
    }
    teardown_faulty(&f, real);
}
