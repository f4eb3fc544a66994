/* test_wal_trim.c - the old end of the log: what may go goes, and nothing else. */
#include "wal.h"

#include "log_fixture.h"
#include "wal_format.h"

/* slate, chalk and basalt, in a segment each, and where they are. */
static void three_segments(struct fixture *f, uint64_t positions[3]) {
    static const char *const payloads[] = {"slate", "chalk", "basalt"};
    setup(f);
    assert_ok(open_wal(f), &f->error);
    for (int i = 0; i < 3; i++) {
        if (i > 0) assert_ok(wal_roll(f->wal, &f->error), &f->error);
        positions[i] = append(f, payloads[i]);
    }
}

static void expect_records(struct fixture *f, const char *text, const char *what) {
    reopen(f);
    if (!slice_equal(buf_slice(&f->text), slice_of_string(text)))
        fail_msg("%s, and after a restart the log holds: %.*s", what, (int)f->text.len,
                 (const char *)f->text.data);
}

TEST("truncation.3", 0, segments_below_the_position_go_and_the_one_that_holds_it_stays) {
    struct fixture f;
    uint64_t positions[3];
    char path[600];
    three_segments(&f, positions);
    sync_log(&f);
    wal_truncate_before(f.wal, positions[1]);
    segment_path(&f, 0, path);
    if (env_file_exists(f.env, path))
        fail_msg("the log was truncated before chalk, and the segment of slate is still in its "
                 "directory");
    expect_records(&f, "chalk basalt ", "the log was truncated before chalk, which is to stay");
    teardown(&f);
}

TEST("truncation.3", 0, segment_that_is_being_written_never_goes) {
    struct fixture f;
    uint64_t positions[3];
    three_segments(&f, positions);
    sync_log(&f);
    wal_truncate_before(f.wal, UINT64_MAX);
    if (wal_start(f.wal) > positions[2])
        fail_msg("the log removed all its segments, also the one that it writes to");
    expect_records(&f, "basalt ", "the log was truncated as far as it can be");
    teardown(&f);
}

TEST("truncation.3", 1, segment_that_is_not_synced_stays) {
    struct fixture f;
    uint64_t positions[3];
    three_segments(&f, positions);
    wal_truncate_before(f.wal, positions[2]);
    if (wal_start(f.wal) != 0)
        fail_msg("nothing had been synced yet, and the log removed the segment of slate");
    sync_log(&f);
    expect_records(&f, "slate chalk basalt ", "nothing could be truncated");
    teardown(&f);
}

TEST("truncation.3", 0, segment_that_ends_exactly_at_the_synced_position_is_removed) {
    /* One batch with this record, followed by the marker, fills the first segment exactly. */
    enum {
        PAYLOAD_BYTES = FIXTURE_SEGMENT_BYTES - WAL_SEGMENT_DATA_OFFSET -
                        2 * WAL_BATCH_HEADER_BYTES - WAL_RECORD_HEADER_BYTES
    };
    char payload[PAYLOAD_BYTES + 1] = {0};
    memset(payload, 'p', PAYLOAD_BYTES);
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    append(&f, payload);
    assert_ok(wal_mark(f.wal, &f.error), &f.error);
    uint64_t position = append(&f, "chalk");
    assert_int_equal(FIXTURE_SEGMENT_BYTES, wal_synced(f.wal));
    wal_truncate_before(f.wal, position);
    if (wal_start(f.wal) != FIXTURE_SEGMENT_BYTES)
        fail_msg("the first segment is synced to its last byte and lies below the position, "
                 "but it was kept");
    teardown(&f);
}

TEST("truncation.3", 1, log_runs_on_over_many_segments_and_truncation_removes_the_oldest) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t position = 0;
    char payload[600];
    memset(payload, 'p', sizeof(payload));
    payload[599] = '\0';
    for (int i = 0; i < 200; i++) {
        uint64_t now = append(&f, payload);
        assert_true(now > position);
        position = now;
        if (i % 7 == 0) sync_log(&f);
    }
    sync_log(&f);
    reopen(&f);
    assert_int_equal(200, f.count);
    uint64_t keep = f.positions[150];
    wal_truncate_before(f.wal, keep);
    assert_int_equal(wal_segment_start(f.wal, keep), wal_start(f.wal));
    assert_true(wal_start(f.wal) > 0);
    reopen(&f);
    assert_true(f.count >= 50 && f.count < 100);
    assert_true(f.positions[0] <= keep);
    teardown(&f);
}

/* Appends a record of another type, and counts how often it was asked to. */
static void write_preamble(void *arg, struct wal *wal) {
    struct error error;
    assert_ok(wal_append(wal, 100, slice_of_string("preamble"), NULL, &error), &error);
    ++*(int *)arg;
}

TEST("truncation.3", 0, every_new_segment_opens_with_the_preamble) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    int preambles = 0;
    wal_set_segment_preamble(f.wal, write_preamble, &preambles);
    append(&f, "in the first segment");
    assert_ok(wal_roll(f.wal, &f.error), &f.error);
    assert_int_equal(1, preambles);
    uint64_t position = append(&f, "in the second");
    sync_log(&f);
    wal_truncate_before(f.wal, position);
    reopen(&f);
    assert_int_equal(2, f.count);
    assert_int_equal(101, f.types);
    teardown(&f);
}
