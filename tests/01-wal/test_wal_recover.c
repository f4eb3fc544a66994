/* test_wal_recover.c - opening a log: what was synced is replayed, a torn tail is cut, and damage
 * is told apart from it. */
#include "wal.h"

#include <stdio.h>

#include "env_fault.h"
#include "log_fixture.h"
#include "mem.h"
#include "property.h"
#include "wal_format.h"

/* ---- a batch, or anything else -------------------------------------------------------------- */

enum { SALT = 99, POSITION = 640, BATCH_BYTES = WAL_BATCH_HEADER_BYTES + 14 };

/* Number 7, with one record. */
static struct slice make_batch(uint8_t out[BATCH_BYTES]) {
    uint8_t *record = out + WAL_BATCH_HEADER_BYTES;
    memcpy(record + WAL_RECORD_HEADER_BYTES, "slate", 5);
    wal_record_seal(record, 1, 5, POSITION + WAL_BATCH_HEADER_BYTES);
    wal_batch_seal(out, SALT, POSITION,
                   &(struct wal_batch_header){.sequence = 7, .synced = 512, .body_bytes = 14});
    return slice_of(out, BATCH_BYTES);
}

TEST("recovery.1", 0, whole_batch_is_known_by_its_number_its_synced_position_and_its_length) {
    uint8_t bytes[BATCH_BYTES];
    struct wal_batch_header header = {0};
    if (!wal_batch_decode(make_batch(bytes), SALT, POSITION, &header))
        fail_msg("a valid batch was rejected");
    if (header.sequence != 7)
        fail_msg("the batch has the number 7, not %llu", (unsigned long long)header.sequence);
    if (header.synced != 512)
        fail_msg("the batch says that 512 was synced, not %llu", (unsigned long long)header.synced);
    if (header.body_bytes != 14) fail_msg("the body has 14 bytes, not %u", header.body_bytes);
}

TEST("recovery.1", 0, batch_of_which_the_end_is_missing_is_not_whole) {
    uint8_t bytes[BATCH_BYTES];
    struct wal_batch_header header;
    struct slice batch = make_batch(bytes);
    for (size_t len = batch.len; len-- > 0;)
        if (wal_batch_decode(slice_of(bytes, len), SALT, POSITION, &header))
            fail_msg("a batch of %zu bytes was accepted, but only %zu of them are there", batch.len,
                     len);
}

TEST("recovery.1", 0, batch_of_another_segment_or_from_another_place_is_none_of_ours) {
    uint8_t bytes[BATCH_BYTES];
    struct wal_batch_header header;
    struct slice batch = make_batch(bytes);
    if (wal_batch_decode(batch, SALT + 1, POSITION, &header))
        fail_msg("a batch with another segment's salt was taken for one of this segment");
    if (wal_batch_decode(batch, SALT, POSITION + 8, &header))
        fail_msg("a batch that was written to position 640 was taken for one at 648");
}

TEST("recovery.1", 0, batch_with_a_flipped_byte_is_not_whole) {
    uint8_t bytes[BATCH_BYTES];
    struct wal_batch_header header;
    struct slice batch = make_batch(bytes);
    for (size_t i = 0; i < batch.len; i++) {
        bytes[i] ^= 0x40;
        if (wal_batch_decode(batch, SALT, POSITION, &header))
            fail_msg("byte %zu of a batch was flipped, and it was still accepted", i);
        bytes[i] ^= 0x40;
    }
}

/* ---- replay --------------------------------------------------------------------------------- */

static enum status refuse_basalt(void *arg, uint64_t position, uint8_t type, struct slice payload,
                                 struct error *error) {
    struct buf *heard = arg;
    (void)position, (void)type;
    if (slice_equal(payload, SLICE_LITERAL("basalt")))
        return error_set(error, STATUS_INVALID, "no basalt here");
    buf_append_slice(heard, payload);
    buf_append_byte(heard, ' ');
    return STATUS_OK;
}

TEST("recovery.2", 0, records_are_handed_over_in_order_until_the_owner_refuses_one) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    append(&f, "slate");
    append(&f, "chalk");
    sync_log(&f);
    append(&f, "granite");
    sync_log(&f);
    append(&f, "basalt");
    append(&f, "marble");
    sync_log(&f);
    close_wal(&f);
    struct wal *wal = NULL;
    struct buf heard = BUF_INIT;
    enum status status = wal_open(f.env, f.dir, &f.options, refuse_basalt, &heard, &wal, &f.error);
    if (!slice_equal(buf_slice(&heard), SLICE_LITERAL("slate chalk granite ")))
        fail_msg("the log holds slate and chalk in one batch, granite in the next, basalt and "
                 "marble in the third; before basalt the replay callback received: %.*s",
                 (int)heard.len, (const char *)heard.data);
    if (status != STATUS_INVALID)
        fail_msg("the replay callback rejected basalt, but the log was opened");
    assert_string_equal("no basalt here", f.error.message);
    buf_deinit(&heard);
    teardown(&f);
}

/* ---- damage --------------------------------------------------------------------------------- */

static void expect_damage_at(struct fixture *f, uint64_t base, uint64_t offset) {
    char place[700], path[600];
    segment_path(f, base, path);
    snprintf(place, sizeof(place), "%s: damaged at offset %llu", path, (unsigned long long)offset);
    if (open_wal(f) == STATUS_OK)
        fail_msg("a byte was flipped in the batch at %llu, which had been synced, and the log "
                 "opened with %zu records as if the others had never been",
                 (unsigned long long)(base + offset), f->count);
    assert_int_equal(STATUS_CORRUPT, f->error.status);
    if (strstr(f->error.message, place) == NULL)
        fail_msg("the message should begin with \"%s\", and it is \"%s\"", place, f->error.message);
}

/* The log of the lesson's example: batches at 512, 568 and 624. */
static void three_batches(struct fixture *f) {
    setup(f);
    assert_ok(open_wal(f), &f->error);
    append(f, "slate");
    sync_log(f);
    append(f, "chalk");
    sync_log(f);
    append(f, "basalt");
    sync_log(f);
    close_wal(f);
}

TEST("recovery.4", 2, flipped_byte_below_the_synced_position_is_reported_with_file_and_offset) {
    struct fixture f;
    three_batches(&f);
    flip_byte(&f, 0, 568 + WAL_BATCH_HEADER_BYTES + WAL_RECORD_HEADER_BYTES + 2);
    expect_damage_at(&f, 0, 568);
    teardown(&f);
}

TEST("recovery.4", 2, damage_in_an_earlier_segment_is_found_from_a_later_one) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t first = append(&f, "only record of the first segment");
    sync_log(&f);
    assert_ok(wal_roll(f.wal, &f.error), &f.error);
    append(&f, "second segment");
    sync_log(&f);
    close_wal(&f);
    flip_byte(&f, 0, first + WAL_RECORD_HEADER_BYTES);
    expect_damage_at(&f, 0, first - WAL_BATCH_HEADER_BYTES);
    teardown(&f);
}

TEST("recovery.4", 3, marker_turns_damage_in_the_last_batch_from_a_torn_tail_into_corruption) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t last = append(&f, "last");
    assert_ok(wal_mark(f.wal, &f.error), &f.error);
    close_wal(&f);
    flip_byte(&f, 0, last + WAL_RECORD_HEADER_BYTES);
    expect_damage_at(&f, 0, last - WAL_BATCH_HEADER_BYTES);
    teardown(&f);
}

/* ---- what was replayed ---------------------------------------------------------------------- */

TEST("recovery.3", 1, records_that_were_synced_are_replayed_in_order_at_their_positions) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t first = append(&f, "one");
    uint64_t second = append(&f, "two");
    sync_log(&f);
    uint64_t third = append(&f, "three");
    sync_log(&f);
    reopen(&f);
    assert_slice_equal(SLICE_LITERAL("one two three "), buf_slice(&f.text));
    assert_int_equal(first, f.positions[0]);
    assert_int_equal(second, f.positions[1]);
    assert_int_equal(third, f.positions[2]);
    teardown(&f);
}

TEST("recovery.3", 4, log_goes_on_where_it_ended_in_any_segment) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    append(&f, "slate");
    for (int round = 0; round < 2; round++) {
        sync_log(&f);
        uint64_t end = wal_end(f.wal);
        reopen(&f);
        if (wal_end(f.wal) != end)
            fail_msg("the log ended at %llu, and after a restart it continues at %llu",
                     (unsigned long long)end, (unsigned long long)wal_end(f.wal));
        append(&f, "chalk");
        sync_log(&f);
        reopen(&f);
        if (f.count != 2 + 2 * (size_t)round)
            fail_msg("a record was appended after a restart, and at the next one it is gone");
        assert_ok(wal_roll(f.wal, &f.error), &f.error);
        append(&f, "granite");
    }
    teardown(&f);
}

TEST("recovery.4", 3, log_that_was_closed_without_a_marker_gets_one_and_no_second) {
    struct fixture f;
    three_batches(&f);
    reopen(&f);
    assert_ok(wal_mark(f.wal, &f.error), &f.error);
    uint64_t end = wal_end(f.wal);
    reopen(&f);
    assert_ok(wal_mark(f.wal, &f.error), &f.error);
    if (wal_end(f.wal) != end)
        fail_msg("the log ended with a marker, and after a restart it wrote another one");
    close_wal(&f);
    flip_byte(&f, 0, 624 + WAL_BATCH_HEADER_BYTES);
    if (open_wal(&f) == STATUS_OK)
        fail_msg("the log was closed without a marker, reopened, and then marked: yet corruption "
                 "in its last record was treated as a torn tail, since there is no marker");
    teardown(&f);
}

/* The process ends between the write of a batch and its sync: `kill -9` at that moment. */
static void append_and_be_killed(struct fixture *f, struct env *faulty, const char *payload) {
    env_fault_arm(faulty, FAULT_CRASH, env_fault_operations(faulty) + 1);
    append(f, payload);
    assert_status(STATUS_IO, wal_sync_blocking(f->wal, &f->error));
    close_wal(f);
    env_fault_clear(faulty);
}

TEST("recovery.3", 1, what_was_replayed_after_a_kill_survives_a_power_failure_right_after) {
    struct fixture f;
    setup(&f);
    struct env *real = f.env;
    log_init_null(env_log(real));
    f.env = env_fault_new(real, 1);
    assert_ok(open_wal(&f), &f.error);
    append_and_be_killed(&f, f.env, "slate");
    reopen(&f);
    assert_int_equal(1, f.count);
    close_wal(&f);
    env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
    reopen(&f);
    if (f.count != 1)
        fail_msg("after a kill the log gave its owner a record, and a power failure has taken it: "
                 "it was only in the page cache");
    close_wal(&f);
    env_fault_free(f.env);
    f.env = real;
    teardown(&f);
}

TEST("recovery.3", 0, record_larger_than_a_segment_gets_one_of_its_own_size) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    size_t size = 100000;
    uint8_t *payload = mem_zalloc(size);
    payload[size - 1] = 7;
    uint64_t position;
    assert_ok(wal_append(f.wal, 3, slice_of(payload, size), &position, &f.error), &f.error);
    append(&f, "after");
    sync_log(&f);
    reopen(&f);
    assert_int_equal(2, f.count);
    struct buf read = BUF_INIT;
    assert_ok(wal_read(f.wal, position, NULL, &read, &f.error), &f.error);
    assert_slice_equal(slice_of(payload, size), buf_slice(&read));
    buf_deinit(&read);
    mem_free(payload);
    teardown(&f);
}

TEST("recovery.4", 2, flipped_byte_anywhere_in_a_synced_batch_is_corruption_never_a_cut) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    uint64_t first = append(&f, "first") - WAL_BATCH_HEADER_BYTES;
    sync_log(&f);
    append(&f, "second");
    sync_log(&f);
    close_wal(&f);
    uint64_t used = first + WAL_BATCH_HEADER_BYTES + WAL_RECORD_HEADER_BYTES + 5;
    for (uint64_t offset = first; offset < used; offset++) {
        flip_byte(&f, 0, offset);
        expect_damage_at(&f, 0, first);
        flip_byte(&f, 0, offset);
    }
    reopen(&f);
    assert_int_equal(2, f.count);
    teardown(&f);
}

/* ---- the cut -------------------------------------------------------------------------------- */

TEST("recovery.5", 2, torn_tail_is_cut_and_what_follows_the_cut_survives) {
    struct fixture f;
    three_batches(&f);
    flip_byte(&f, 0, 624 + WAL_BATCH_HEADER_BYTES + WAL_RECORD_HEADER_BYTES);
    reopen(&f);
    assert_slice_equal(SLICE_LITERAL("slate chalk "), buf_slice(&f.text));
    assert_int_equal(624, wal_end(f.wal));
    append(&f, "marble");
    sync_log(&f);
    reopen(&f);
    assert_slice_equal(SLICE_LITERAL("slate chalk marble "), buf_slice(&f.text));
    teardown(&f);
}

TEST("recovery.5", 2, torn_tail_of_a_later_segment_is_cut_there) {
    struct fixture f;
    setup(&f);
    assert_ok(open_wal(&f), &f.error);
    append(&f, "slate");
    assert_ok(wal_roll(f.wal, &f.error), &f.error);
    append(&f, "chalk");
    sync_log(&f);
    uint64_t torn = append(&f, "basalt");
    sync_log(&f);
    close_wal(&f);
    flip_byte(&f, FIXTURE_SEGMENT_BYTES, torn + WAL_RECORD_HEADER_BYTES - FIXTURE_SEGMENT_BYTES);
    for (int round = 0; round < 2; round++) {
        reopen(&f);
        assert_slice_equal(SLICE_LITERAL("slate chalk "), buf_slice(&f.text));
    }
    teardown(&f);
}

/* One batch in each of four segments, all written before a sync that covers them. The second is
 * torn: nobody had been promised what is in the others. */
static void tear_the_second_of_four_segments(struct fixture *f) {
    static const char *const payloads[] = {"slate", "chalk", "basalt", "marble"};
    uint64_t positions[4];
    assert_ok(open_wal(f), &f->error);
    for (int i = 0; i < 4; i++) {
        if (i > 0) assert_ok(wal_roll(f->wal, &f->error), &f->error);
        positions[i] = append(f, payloads[i]);
    }
    sync_log(f);
    close_wal(f);
    flip_byte(f, FIXTURE_SEGMENT_BYTES, positions[1] - FIXTURE_SEGMENT_BYTES);
}

TEST("recovery.5", 2, segments_behind_a_torn_batch_are_dropped_with_it) {
    struct fixture f;
    char path[600];
    setup(&f);
    tear_the_second_of_four_segments(&f);
    reopen(&f);
    assert_slice_equal(SLICE_LITERAL("slate "), buf_slice(&f.text));
    for (uint64_t i = 0; i < 4; i++) {
        segment_path(&f, i * FIXTURE_SEGMENT_BYTES, path);
        if (env_file_exists(f.env, path) != (i == 0))
            fail_msg("the log was torn in the second of four segments, and number %llu is %s",
                     (unsigned long long)i + 1, i == 0 ? "gone" : "still there");
    }
    teardown(&f);
}

/* Cuts a tail, and the power at operation `at` of that; false if there is no such operation. */
static bool crash_while_cutting(uint64_t at) {
    struct fixture f;
    setup(&f);
    struct env *real = f.env;
    log_init_null(env_log(real));
    tear_the_second_of_four_segments(&f);
    f.env = env_fault_new(real, at);
    env_fault_arm(f.env, FAULT_CRASH, at);
    bool crashed = open_wal(&f) != STATUS_OK;
    if (!crashed) close_wal(&f);
    env_fault_clear(f.env);
    env_fault_power_loss(f.env, LOSE_SOME);
    if (open_wal(&f) != STATUS_OK)
        fail_msg("the power failed while the torn tail was truncated, and the next start says: %s",
                 f.error.message);
    assert_slice_equal(SLICE_LITERAL("slate "), buf_slice(&f.text));
    close_wal(&f);
    env_fault_free(f.env);
    f.env = real;
    teardown(&f);
    return crashed;
}

TEST("recovery.5", 4, crash_while_the_tail_is_cut_leaves_no_gap_between_segments) {
    uint64_t at = 0;
    while (crash_while_cutting(at))
        at++;
    assert_true(at > 4);
}

static int count_segments(struct fixture *f) {
    int count = 0;
    for (uint64_t i = 0; i < 4; i++) {
        char path[600];
        segment_path(f, i * FIXTURE_SEGMENT_BYTES, path);
        count += env_file_exists(f->env, path);
    }
    return count;
}

/* A disk may store unsynced changes of a directory in any order, so two of them can leave a gap.
 * The faulty disk keeps their order, so this counts them. */
TEST("recovery.5", 4, each_removal_of_a_segment_is_durable_before_the_next) {
    bool crashed = true;
    for (uint64_t at = 0; crashed; at++) {
        struct fixture f;
        setup(&f);
        struct env *real = f.env;
        log_init_null(env_log(real));
        tear_the_second_of_four_segments(&f);
        f.env = env_fault_new(real, 1);
        env_fault_arm(f.env, FAULT_CRASH, at);
        crashed = open_wal(&f) != STATUS_OK;
        if (!crashed) close_wal(&f);
        env_fault_clear(f.env);
        int left = count_segments(&f);
        env_fault_power_loss(f.env, LOSE_ALL_UNSYNCED);
        int undone = count_segments(&f) - left;
        if (undone > 1)
            fail_msg("%d segments were removed without a sync of the directory between them; a "
                     "power failure could keep only the older removal, and leave a gap",
                     undone);
        env_fault_free(f.env);
        f.env = real;
        teardown(&f);
    }
}

EXHAUSTIVE_TEST("recovery.5", 4, log_does_not_open_if_its_tail_cannot_be_zeroed_or_synced) {
    bool write_fails = draw_bool();
    struct fixture f;
    three_batches(&f);
    struct env *real = f.env;
    log_init_null(env_log(real));
    flip_byte(&f, 0, 624 + WAL_BATCH_HEADER_BYTES);
    f.env = env_fault_new(real, 1);
    note("the last batch is torn, and the next %s fails", write_fails ? "write" : "sync");
    env_fault_arm(f.env, write_fails ? FAULT_WRITE_ERROR : FAULT_SYNC_ERROR, 0);
    assert_holds(4, open_wal(&f) == STATUS_IO, "the %s failed, but wal_open did not return IO",
                 write_fails ? "truncation" : "sync");
    env_fault_free(f.env);
    f.env = real;
    teardown(&f);
}

/* Writes a batch with one record by hand, as a crash could have left it. */
static uint64_t craft_batch(const struct fixture *f, uint64_t offset, uint64_t sequence,
                            uint64_t synced, const char *payload) {
    char path[600];
    uint8_t header[WAL_SEGMENT_HEADER_BYTES];
    struct wal_segment_header segment;
    segment_path(f, 0, path);
    FILE *file = fopen(path, "r+b");
    assert_non_null(file);
    assert_int_equal(1, fread(header, sizeof(header), 1, file));
    assert_true(wal_segment_header_decode(header, &segment));
    struct buf batch = BUF_INIT;
    size_t len = strlen(payload);
    buf_append_zeros(&batch, WAL_BATCH_HEADER_BYTES + WAL_RECORD_HEADER_BYTES);
    buf_append_string(&batch, payload);
    wal_record_seal(batch.data + WAL_BATCH_HEADER_BYTES, 1, len, offset + WAL_BATCH_HEADER_BYTES);
    wal_batch_seal(
        batch.data, segment.salt, offset,
        &(struct wal_batch_header){.sequence = sequence,
                                   .synced = synced,
                                   .body_bytes = (uint32_t)(batch.len - WAL_BATCH_HEADER_BYTES)});
    fseek(file, (long)offset, SEEK_SET);
    assert_int_equal(1, fwrite(batch.data, batch.len, 1, file));
    fclose(file);
    uint64_t end = wal_align(offset + batch.len);
    buf_deinit(&batch);
    return end;
}

/* A log whose first batch, number 1, is synced; returns where the next one goes. */
static uint64_t one_batch(struct fixture *f) {
    assert_ok(open_wal(f), &f->error);
    append(f, "first");
    sync_log(f);
    uint64_t end = wal_end(f->wal);
    close_wal(f);
    return end;
}

TEST("recovery.4", 2, search_goes_on_past_valid_and_invalid_batches) {
    struct fixture f;
    setup(&f);
    uint64_t second = one_batch(&f);
    uint64_t third = craft_batch(&f, second, 2, second, "damaged");
    uint64_t fourth = craft_batch(&f, third, 3, second, "synced together with the second");
    uint64_t fifth = craft_batch(&f, fourth, 4, second, "damaged too");
    craft_batch(&f, fifth, 5, fifth, "written after that sync");
    flip_byte(&f, 0, second + WAL_BATCH_HEADER_BYTES);
    flip_byte(&f, 0, fourth + WAL_BATCH_HEADER_BYTES);
    if (open_wal(&f) != STATUS_CORRUPT)
        fail_msg("batches 2 and 4 are damaged, and only batch 5 shows that they were synced; the "
                 "log was not reported as corrupt");
    teardown(&f);
}

TEST("recovery.4", 2, highest_synced_position_counts_wherever_its_batch_lies) {
    struct fixture f;
    setup(&f);
    uint64_t second = one_batch(&f);
    uint64_t third = craft_batch(&f, second, 2, second, "damaged");
    uint64_t fourth = craft_batch(&f, third, 3, third, "written after the second was synced");
    craft_batch(&f, fourth, 4, second, "names a lower position");
    flip_byte(&f, 0, second + WAL_BATCH_HEADER_BYTES);
    if (open_wal(&f) != STATUS_CORRUPT)
        fail_msg("batch 2 is damaged, batch 3 shows that it was synced, and batch 4 does not; the "
                 "log was not reported as corrupt. The highest synced position counts, not the "
                 "last one");
    teardown(&f);
}

TEST("recovery.5", 4, batch_that_does_not_follow_on_is_not_replayed) {
    struct fixture f;
    setup(&f);
    uint64_t end = one_batch(&f);
    craft_batch(&f, end, 3, end, "third");
    reopen(&f);
    if (f.count != 1)
        fail_msg("batch 3 follows batch 1, and it was replayed although number 2 is missing");
    teardown(&f);
}

TEST("recovery.5", 4, batch_behind_a_torn_one_does_not_come_back_to_life) {
    struct fixture f;
    setup(&f);
    uint64_t end = one_batch(&f);
    uint64_t third = craft_batch(&f, end, 2, end, "torn");
    craft_batch(&f, third, 3, end, "ghost");
    flip_byte(&f, 0, end + WAL_BATCH_HEADER_BYTES + WAL_RECORD_HEADER_BYTES);
    reopen(&f);
    assert_slice_equal(SLICE_LITERAL("first "), buf_slice(&f.text));
    append(&f, "last"); /* as long as the torn one: what stood behind it would follow on */
    sync_log(&f);
    reopen(&f);
    if (f.count != 2)
        fail_msg("the tail was truncated, but a batch in it was replayed after the next one; the "
                 "log now holds: %.*s",
                 (int)f.text.len, (const char *)f.text.data);
    teardown(&f);
}

/* ---- on the loop ---------------------------------------------------------------------------- */

struct idle {
    struct fixture f;
    struct env_timer timer;
    int syncs;
};

static void stop_idle(void *arg) { env_stop(((struct idle *)arg)->f.env); }

/* The first sync is the record's, the second the marker's. */
static void count_sync(void *arg, uint64_t synced) {
    struct idle *idle = arg;
    (void)synced;
    if (++idle->syncs == 2) env_stop(idle->f.env);
}

TEST("recovery.6", 3, idle_log_writes_its_marker_and_then_nothing_more) {
    struct idle idle = {0};
    struct fixture *f = &idle.f;
    setup(f);
    f->options.on_loop = true;
    f->options.marker_delay_ns = 5 * NS_PER_MS;
    assert_ok(open_wal(f), &f->error);
    wal_on_synced(f->wal, count_sync, &idle);
    uint64_t last = append(f, "last");
    env_run(f->env);
    uint64_t end = wal_end(f->wal);
    env_timer_init(&idle.timer, stop_idle, &idle);
    env_timer_start(f->env, &idle.timer, env_now_ns(f->env) + 30 * NS_PER_MS);
    env_run(f->env);
    assert_int_equal(end, wal_end(f->wal));
    close_wal(f);
    flip_byte(f, 0, last + WAL_RECORD_HEADER_BYTES);
    expect_damage_at(f, 0, last - WAL_BATCH_HEADER_BYTES);
    teardown(f);
}
