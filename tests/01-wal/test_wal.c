/* test_wal.c - the log on the real machine: where records go, and what a sync covers. */
#include "wal.h"

#include <stdio.h>
#include <unistd.h>

#include "log_fixture.h"
#include "mem.h"
#include "wal_format.h"

TEST("group-commit.1", 0, batch_header_holds_each_field_in_its_place) {
    uint8_t batch[WAL_BATCH_HEADER_BYTES + 3] = {0};
    memcpy(batch + WAL_BATCH_HEADER_BYTES, "abc", 3);
    struct wal_batch_header header = {.sequence = 7, .synced = 512, .body_bytes = 3};
    wal_batch_seal(batch, 99, 640, &header);
    if (load_u64le(batch) != 99) fail_msg("the salt is not in the first 8 bytes of the batch");
    if (load_u64le(batch + 16) != 7) fail_msg("the sequence number is not at byte 16");
    if (load_u64le(batch + 24) != 512) fail_msg("the synced position is not at byte 24");
    if (load_u32le(batch + 32) != 3) fail_msg("the length of the body is not at byte 32");
    if (load_u64le(batch + 8) != checksum64(slice_of(batch + 16, sizeof(batch) - 16), 640))
        fail_msg("the checksum at byte 8 is not that of the finished bytes from 16 on, seeded with "
                 "the batch's position");
}

/* Reads a record back that was appended. */
static void expect_record(struct fixture *f, uint64_t position, const char *expected) {
    struct buf payload = BUF_INIT;
    unsigned long long at = position;
    if (wal_read(f->wal, position, NULL, &payload, &f->error) != STATUS_OK)
        fail_msg("the record at %llu cannot be read back: what wal_record_seal wrote before it "
                 "does not match its payload and its position",
                 at);
    if (slice_compare(slice_of_string(expected), buf_slice(&payload)) != 0)
        fail_msg("the record at %llu reads back as \"%.*s\", not \"%.40s\"", at,
                 payload.len < 40 ? (int)payload.len : 40, (const char *)payload.data, expected);
    buf_deinit(&payload);
}

TEST("group-commit.2", 0, record_gets_the_place_behind_the_last_one) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t first = append(&f, "slate"), second = append(&f, "chalk");
    if (first != WAL_SEGMENT_DATA_OFFSET + WAL_BATCH_HEADER_BYTES)
        fail_msg("the first record is at %llu, not after the batch's header at 552",
                 (unsigned long long)first);
    if (second != first + WAL_RECORD_HEADER_BYTES + 5)
        fail_msg("the second record is at %llu, but the first one, at 552, ends at 566",
                 (unsigned long long)second);
    if (wal_end(f.wal) != 580)
        fail_msg("the log ends at %llu, but its last record ends at 580",
                 (unsigned long long)wal_end(f.wal));
    expect_record(&f, first, "slate");
    expect_record(&f, second, "chalk");
    teardown(&f);
}

TEST("group-commit.2", 0, record_that_no_longer_fits_opens_the_next_segment) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    char big[9000];
    memset(big, 'x', sizeof(big));
    big[sizeof(big) - 1] = '\0';
    append(&f, big);
    /* As long as all that is left: without its header it would fit. */
    big[16384 - WAL_BATCH_HEADER_BYTES - wal_end(f.wal)] = '\0';
    uint64_t position = append(&f, big);
    if (position < 16384)
        fail_msg("a record was put at %llu, where its payload fits, but not its header: "
                 "make_room_for_record has to know the size of both",
                 (unsigned long long)position);
    if (position != 16384 + WAL_SEGMENT_DATA_OFFSET + WAL_BATCH_HEADER_BYTES)
        fail_msg("the first record of the second segment is at %llu, not at 16936",
                 (unsigned long long)position);
    struct buf payload = BUF_INIT;
    if (wal_read(f.wal, position, NULL, &payload, &f.error) != STATUS_OK)
        fail_msg("the first record of the second segment is not in its batch: make_room has begun "
                 "a new one");
    assert_slice_equal(slice_of_string(big), buf_slice(&payload));
    buf_deinit(&payload);
    teardown(&f);
}

TEST("group-commit.3", 1, synced_position_passes_a_record_only_after_its_sync) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t position = append(&f, "one");
    if (wal_synced(f.wal) > position) fail_msg("`synced` passed a record that was only appended");
    sync_log(&f);
    if (wal_synced(f.wal) <= position)
        fail_msg("wal_sync_blocking returned OK, but `synced` has not moved past the record");
    if (wal_writable(f.wal) != STATUS_OK)
        fail_msg("all is synced, but the log returns BUSY, as if too much were waiting: "
                 "`pending_bytes` has to grow by each record");
    teardown(&f);
}

TEST("group-commit.3", 0, record_is_read_back_before_and_after_it_is_written) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    struct buf payload = BUF_INIT;
    uint8_t type = 0;
    char big[9000];
    memset(big, 'x', sizeof(big));
    big[sizeof(big) - 1] = '\0';
    uint64_t small_position = append(&f, "small");
    uint64_t big_position = append(&f, big);
    for (int round = 0; round < 2; round++) {
        assert_ok(wal_read(f.wal, small_position, &type, &payload, &f.error), &f.error);
        assert_slice_equal(slice_of_string("small"), buf_slice(&payload));
        assert_int_equal(1, type);
        assert_ok(wal_read(f.wal, big_position, &type, &payload, &f.error), &f.error);
        assert_slice_equal(slice_of_string(big), buf_slice(&payload));
        sync_log(&f);
    }
    assert_status(STATUS_NOT_FOUND, wal_read(f.wal, 1u << 30, NULL, &payload, &f.error));
    buf_deinit(&payload);
    teardown(&f);
}

static size_t read_segment(const struct fixture *f, uint8_t *out, size_t size) {
    char path[600];
    segment_path(f, 0, path);
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    size_t read = fread(out, 1, size, file);
    fclose(file);
    return read;
}

/* wal_format.h promises where each field stands. */
static void expect_batch(const uint8_t *batch, uint64_t position,
                         const struct wal_batch_header *expected) {
    assert_int_equal(expected->sequence, load_u64le(batch + 16));
    assert_int_equal(expected->synced, load_u64le(batch + 24));
    assert_int_equal(expected->body_bytes, load_u32le(batch + 32));
    assert_int_equal(0, load_u32le(batch + 36));
    size_t covered = WAL_BATCH_HEADER_BYTES - 16 + (size_t)expected->body_bytes;
    assert_int_equal(checksum64(slice_of(batch + 16, covered), position), load_u64le(batch + 8));
}

TEST("group-commit.3", 4, batches_stand_in_the_file_as_the_header_says_and_are_numbered) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t one = append(&f, "one");
    append(&f, "two");
    sync_log(&f);
    uint64_t three = append(&f, "three");
    sync_log(&f);
    uint8_t bytes[2048];
    assert_int_equal(sizeof(bytes), read_segment(&f, bytes, sizeof(bytes)));
    struct wal_segment_header segment;
    assert_true(wal_segment_header_decode(bytes, &segment));
    uint64_t first = one - WAL_BATCH_HEADER_BYTES, second = three - WAL_BATCH_HEADER_BYTES;
    assert_int_equal(WAL_SEGMENT_DATA_OFFSET, first);
    assert_int_equal(segment.salt, load_u64le(bytes + first));
    assert_int_equal(segment.salt, load_u64le(bytes + second));
    struct wal_batch_header expected = {.sequence = 1, .synced = first, .body_bytes = 24};
    expect_batch(bytes + first, first, &expected);
    assert_int_equal(wal_align(first + WAL_BATCH_HEADER_BYTES + 24), second);
    expected = (struct wal_batch_header){.sequence = 2, .synced = second, .body_bytes = 14};
    expect_batch(bytes + second, second, &expected);
    teardown(&f);
}

TEST("group-commit.2", 0, record_over_the_limit_is_refused_and_the_log_goes_on) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    size_t size = (size_t)WAL_PAYLOAD_MAX + 1;
    uint8_t *payload = mem_zalloc(size);
    assert_status(STATUS_TOO_LARGE, wal_append(f.wal, 1, slice_of(payload, size), NULL, &f.error));
    mem_free(payload);
    assert_int_equal(WAL_SEGMENT_DATA_OFFSET + WAL_BATCH_HEADER_BYTES, append(&f, "fine"));
    teardown(&f);
}

TEST("group-commit.3", 2, missing_segment_and_damaged_segment_header_are_corruption) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    for (int i = 0; i < 3; i++) {
        append(&f, "record");
        assert_ok(wal_roll(f.wal, &f.error), &f.error);
    }
    sync_log(&f);
    close_wal(&f);
    char path[600];
    flip_byte(&f, 16384, 20);
    assert_status(STATUS_CORRUPT, open_wal(&f));
    assert_non_null(strstr(f.error.message, "offset 0"));
    segment_path(&f, 16384, path);
    assert_int_equal(0, unlink(path));
    assert_status(STATUS_CORRUPT, open_wal(&f));
    assert_non_null(strstr(f.error.message, "missing"));
    teardown(&f);
}

/* ---- on the loop ---------------------------------------------------------------------------- */

/* Records that come while the disk is busy with the last ones. */
struct load {
    struct fixture *f;
    struct env_timer timer;
    int left;
    uint64_t last;
    uint64_t synced;
};

static void note_synced(void *arg, uint64_t synced) {
    struct load *load = arg;
    assert_true(synced > load->synced);
    load->synced = synced;
    if (load->left == 0 && synced > load->last) env_stop(load->f->env);
}

static void append_five(void *arg) {
    struct load *load = arg;
    struct fixture *f = load->f;
    char payload[300];
    memset(payload, 'l', sizeof(payload));
    for (int i = 0; i < 5 && load->left > 0; i++, load->left--)
        assert_ok(wal_append(f->wal, 2, slice_of(payload, sizeof(payload)), &load->last, &f->error),
                  &f->error);
    if (load->left > 0) env_timer_start(f->env, &load->timer, env_now_ns(f->env) + 100 * NS_PER_US);
}

TEST("group-commit.4", 1, records_appended_while_a_sync_runs_share_the_next_one) {
    struct fixture f;
    setup(&f);
    f.options.on_loop = true;
    f.options.metrics = metrics_new();
    assert_ok(open_wal(&f), &f.error);
    struct load load = {.f = &f, .left = 500};
    wal_on_synced(f.wal, note_synced, &load);
    env_timer_init(&load.timer, append_five, &load);
    env_timer_start(f.env, &load.timer, 0);
    env_run(f.env);
    assert_true(wal_synced(f.wal) > load.last);
    assert_true(metrics_counter(f.options.metrics, "cairn_wal_syncs_total", "")->value <= 110);
    struct buf payload = BUF_INIT;
    assert_ok(wal_read(f.wal, load.last, NULL, &payload, &f.error), &f.error);
    assert_int_equal(300, payload.len);
    buf_deinit(&payload);
    struct metrics *metrics = f.options.metrics;
    teardown(&f);
    metrics_free(metrics);
}

static void stop_loop(void *arg) { env_stop(((struct fixture *)arg)->env); }

TEST("group-commit.4", 0, closing_while_a_sync_is_under_way_frees_everything_and_calls_nothing) {
    struct fixture f;
    setup(&f);
    f.options.on_loop = true;
    assert_ok(open_wal(&f), &f.error);
    struct load load = {.f = &f};
    wal_on_synced(f.wal, note_synced, &load);
    append(&f, "record");
    wal_flush(f.wal);
    close_wal(&f);
    struct env_timer timer;
    env_timer_init(&timer, stop_loop, &f);
    env_timer_start(f.env, &timer, env_now_ns(f.env) + 50 * NS_PER_MS);
    env_run(f.env);
    assert_int_equal(0, load.synced);
    teardown(&f);
}
