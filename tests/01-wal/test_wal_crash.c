/* test_wal_crash.c - a power failure at every write and every sync of a workload: what was
 * acknowledged is there, in order, and nothing that was never written. */
#include "wal.h"

#include <stdio.h>
#include <stdlib.h>

#include "env_fault.h"
#include "env_uv.h"
#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "wal_format.h"

struct world {
    struct env *inner;
    struct env *env;
    char dir[512];
    struct wal *wal;
    struct error error;
    uint64_t acknowledged; /* records 1..n were synced */
    uint64_t appended;
    uint64_t replayed;  /* the number of the last record replayed */
    uint64_t truncated; /* records below may be gone */
    bool lane_reached;  /* by let_the_sync_end */
};

static const struct wal_options small_segments = {.segment_bytes = 8192};

/* Record i is i, followed by a number of bytes that depends on i. */
static struct slice record(uint64_t i, uint8_t out[1024]) {
    size_t len = 8 + (size_t)(i * 37 % 700);
    memset(out, (int)(i & 0xff), len);
    memcpy(out, &i, sizeof(i));
    return slice_of(out, len);
}

static enum status check_record(void *arg, uint64_t position, uint8_t type, struct slice payload,
                                struct error *error) {
    struct world *world = arg;
    uint8_t expected[1024];
    uint64_t i;
    (void)position, (void)type, (void)error;
    assert_true(payload.len >= sizeof(i));
    memcpy(&i, payload.data, sizeof(i));
    if (world->replayed != 0) assert_int_equal(world->replayed + 1, i);
    assert_slice_equal(record(i, expected), payload);
    world->replayed = i;
    return STATUS_OK;
}

/* Goes on from what is there: groups of records, a sync after each; now and then a truncation. Ends
 * early when the disk does. */
static void workload(struct world *world, uint64_t groups) {
    uint64_t position = 0;
    for (uint64_t group = 0; group < groups; group++) {
        for (uint64_t i = 0; i < 1 + group % 3; i++) {
            uint8_t bytes[1024];
            struct slice payload = record(world->appended + 1, bytes);
            if (wal_append(world->wal, 1, payload, &position, &world->error) != STATUS_OK) return;
            world->appended++;
        }
        if (wal_sync_blocking(world->wal, &world->error) != STATUS_OK) return;
        world->acknowledged = world->appended;
        if (group % 16 == 15) {
            world->truncated = world->acknowledged;
            wal_truncate_before(world->wal, position);
        }
    }
}

static enum status open_world(struct world *world) {
    world->replayed = 0;
    enum status status = wal_open(world->env, world->dir, &small_segments, check_record, world,
                                  &world->wal, &world->error);
    if (status == STATUS_OK && world->replayed > world->appended)
        fail_msg("record %llu was never appended", (unsigned long long)world->replayed);
    return status;
}

/* After the power failure, on a disk that works again. */
static void check_survivors(struct world *world, const char *when, uint64_t at) {
    env_fault_clear(world->env);
    assert_ok(open_world(world), &world->error);
    uint64_t kept = world->acknowledged > world->truncated ? world->acknowledged : 0;
    if (world->replayed < kept)
        fail_msg("%s %llu: record %llu of %llu acknowledged ones is gone", when,
                 (unsigned long long)at, (unsigned long long)world->replayed,
                 (unsigned long long)world->acknowledged);
    if (world->replayed > 0) world->appended = world->replayed;
    workload(world, 3); /* and the log is good for more */
    assert_int_equal(world->appended, world->acknowledged);
    wal_close(world->wal);
    assert_ok(open_world(world), &world->error);
    assert_int_equal(world->appended, world->replayed);
    wal_close(world->wal);
}

static void world_init(struct world *world, const char *dir, uint64_t seed) {
    memset(world, 0, sizeof(*world));
    struct log log;
    log_init_null(&log);
    world->inner = env_uv_new(&log);
    world->env = env_fault_new(world->inner, seed);
    snprintf(world->dir, sizeof(world->dir), "%s/wal-%llu", dir, (unsigned long long)seed);
}

static void world_deinit(struct world *world) {
    env_fault_free(world->env);
    env_uv_free(world->inner);
}

static uint64_t count_operations(const char *dir, uint64_t groups) {
    struct world world;
    world_init(&world, dir, 1000000);
    assert_ok(open_world(&world), &world.error);
    workload(&world, groups);
    wal_close(world.wal);
    uint64_t operations = env_fault_operations(world.env);
    world_deinit(&world);
    return operations;
}

static void crash_everywhere(enum crash_loss loss, uint64_t groups, bool twice) {
    TEST_LIMIT(120000);
    const char *dir = harness_memory_tmpdir();
    uint64_t operations = count_operations(dir, groups);
    uint64_t stride = harness_sanitized() ? 3 : 1;
    for (uint64_t at = 0; at < operations; at += stride) {
        struct world world;
        world_init(&world, dir, at);
        env_fault_arm(world.env, FAULT_CRASH, at);
        if (open_world(&world) == STATUS_OK) {
            workload(&world, groups);
            wal_close(world.wal);
        }
        env_fault_power_loss(world.env, loss);
        if (twice) { /* and again while it recovers */
            env_fault_clear(world.env);
            env_fault_arm(world.env, FAULT_CRASH, env_fault_operations(world.env) + at % 7);
            if (open_world(&world) == STATUS_OK) wal_close(world.wal);
            env_fault_power_loss(world.env, loss);
        }
        check_survivors(&world, "crash at operation", at);
        world_deinit(&world);
    }
}

TEST("recovery.6", 1,
     crash_at_every_operation_that_loses_all_unsynced_keeps_what_was_acknowledged) {
    crash_everywhere(LOSE_ALL_UNSYNCED, 12, false);
}

TEST("recovery.6", 1, crash_at_every_operation_that_tears_writes_keeps_what_was_acknowledged) {
    crash_everywhere(LOSE_SOME, 12, false);
}

TEST("recovery.6", 1, kill_at_every_operation_keeps_what_was_acknowledged) {
    crash_everywhere(LOSE_NONE, 12, false);
}

TEST("recovery.6", 4, second_crash_during_recovery_keeps_what_was_acknowledged) {
    crash_everywhere(LOSE_SOME, 12, true);
}

/* The sixteenth group truncates. */
TEST("truncation.5", 1, crash_while_old_segments_are_removed_keeps_what_was_acknowledged) {
    crash_everywhere(LOSE_ALL_UNSYNCED, 20, false);
}

TEST("truncation.5", 1, torn_writes_while_old_segments_are_removed_keep_what_was_acknowledged) {
    crash_everywhere(LOSE_SOME, 20, false);
}

/* ---- on the loop, where segments are prepared and removed in the background ------------------ */

enum { LOOP_RECORDS = 120, TYPE_RECORD = 1, TYPE_PREAMBLE = 2 };

struct loop_world {
    struct world world;
    uint64_t positions[LOOP_RECORDS + 1];
    bool first_is_preamble; /* of what was replayed */
    bool any;
};

static void append_preamble(void *arg, struct wal *wal) {
    struct loop_world *loop = arg;
    struct error error;
    uint64_t appended = loop->world.appended;
    if (wal_append(wal, TYPE_PREAMBLE, slice_of(&appended, 8), NULL, &error) != STATUS_OK)
        fail_msg("the preamble does not fit: %s", error.message);
}

/* A few records; the next few come when these are synced. */
static void append_some(struct loop_world *loop) {
    struct world *world = &loop->world;
    for (int i = 0; i < 3 && world->appended < LOOP_RECORDS; i++) {
        uint8_t bytes[1024];
        uint64_t next = world->appended + 1;
        if (wal_append(world->wal, TYPE_RECORD, record(next, bytes), &loop->positions[next],
                       &world->error) != STATUS_OK) {
            env_stop(world->env);
            return;
        }
        world->appended = next;
    }
}

static void loop_synced(void *arg, uint64_t synced) {
    struct loop_world *loop = arg;
    struct world *world = &loop->world;
    while (world->acknowledged < world->appended &&
           loop->positions[world->acknowledged + 1] < synced)
        world->acknowledged++;
    if (world->acknowledged == LOOP_RECORDS) {
        env_stop(world->env);
        return;
    }
    if (world->acknowledged > 20) { /* all but the last twenty may go */
        world->truncated = world->acknowledged - 20;
        wal_truncate_before(world->wal, loop->positions[world->truncated]);
    }
    append_some(loop);
}

static enum status check_loop_record(void *arg, uint64_t position, uint8_t type,
                                     struct slice payload, struct error *error) {
    struct loop_world *loop = arg;
    if (!loop->any) loop->first_is_preamble = type == TYPE_PREAMBLE;
    loop->any = true;
    if (type == TYPE_PREAMBLE) return STATUS_OK;
    return check_record(&loop->world, position, type, payload, error);
}

static void lane_reached(void *arg) { (void)arg; }

static void lane_empty(void *arg) {
    struct loop_world *loop = arg;
    if (++loop->positions[0] == LANE_COUNT) env_stop(loop->world.env);
}

/* A closed log may still have work under way; lanes are first in, first out. */
static void wait_for_lanes(struct loop_world *loop) {
    struct env_work works[LANE_COUNT];
    loop->positions[0] = 0;
    for (enum work_lane lane = 0; lane < LANE_COUNT; lane++) {
        works[lane] = (struct env_work){.run = lane_reached, .done = lane_empty, .arg = loop};
        env_work_submit(loop->world.env, lane, &works[lane]);
    }
    while (loop->positions[0] < LANE_COUNT)
        env_run(loop->world.env); /* a stop may be left from before */
}

/* True if the disk failed before the work was done. */
static bool run_on_loop(struct loop_world *loop) {
    struct world *world = &loop->world;
    struct wal_options options = {.segment_bytes = 8192, .on_loop = true};
    if (wal_open(world->env, world->dir, &options, NULL, NULL, &world->wal, &world->error) !=
        STATUS_OK)
        return true;
    wal_set_segment_preamble(world->wal, append_preamble, loop);
    wal_on_synced(world->wal, loop_synced, loop);
    append_some(loop);
    env_run(world->env);
    wal_close(world->wal);
    wait_for_lanes(loop);
    return world->acknowledged < LOOP_RECORDS;
}

static void check_after_loop(struct loop_world *loop, uint64_t at) {
    struct world *world = &loop->world;
    world->replayed = 0;
    loop->any = false;
    enum status status = wal_open(world->env, world->dir, &small_segments, check_loop_record, loop,
                                  &world->wal, &world->error);
    if (status != STATUS_OK)
        fail_msg("crash at operation %llu: %s", (unsigned long long)at, world->error.message);
    if (world->replayed < world->acknowledged || world->replayed > world->appended)
        fail_msg("crash at operation %llu: the last record is %llu of %llu acknowledged",
                 (unsigned long long)at, (unsigned long long)world->replayed,
                 (unsigned long long)world->acknowledged);
    if (wal_start(world->wal) > 0 && loop->any) assert_true(loop->first_is_preamble);
    wal_close(world->wal);
}

TEST("truncation.5", 1,
     crash_while_segments_come_and_go_in_the_background_keeps_what_was_acknowledged) {
    TEST_LIMIT(120000);
    const char *dir = harness_memory_tmpdir();
    bool crashed = true;
    uint64_t at = 0;
    for (; crashed; at += harness_sanitized() ? 5 : 2) {
        struct loop_world loop = {0};
        world_init(&loop.world, dir, at);
        env_fault_arm(loop.world.env, FAULT_CRASH, at);
        crashed = run_on_loop(&loop);
        env_fault_power_loss(loop.world.env, at % 4 == 0 ? LOSE_ALL_UNSYNCED : LOSE_SOME);
        env_fault_clear(loop.world.env);
        check_after_loop(&loop, at);
        world_deinit(&loop.world);
    }
    assert_true(at > 100);
}

static void stop_loop(void *arg) { env_stop(arg); }

static void run_for_a_moment(struct env *env) {
    struct env_timer timer;
    env_timer_init(&timer, stop_loop, env);
    env_timer_start(env, &timer, env_now_ns(env) + 10 * NS_PER_MS);
    env_run(env);
    env_timer_stop(&timer);
}

TEST("recovery.5", 0, full_disk_under_a_log_on_the_loop_is_said_by_wal_writable_and_passes) {
    struct loop_world loop = {0};
    struct world *world = &loop.world;
    world_init(world, harness_tmpdir(), 1);
    assert_ok(open_world(world), &world->error); /* the first segment is there */
    wal_close(world->wal);
    env_fault_arm(world->env, FAULT_NO_SPACE, 0);
    struct wal_options options = {.segment_bytes = 8192, .on_loop = true};
    assert_ok(wal_open(world->env, world->dir, &options, NULL, NULL, &world->wal, &world->error),
              &world->error);
    wait_for_lanes(&loop);
    assert_status(STATUS_NO_SPACE, wal_writable(world->wal));
    uint8_t bytes[1024]; /* what cannot wait still goes in */
    assert_ok(wal_append(world->wal, TYPE_RECORD, record(1, bytes), NULL, &world->error),
              &world->error);
    env_fault_clear(world->env);
    /* The log tries again after a second, and the disk may take its time. */
    uint64_t give_up_ns = env_now_ns(world->env) + harness_patience_ms() * NS_PER_MS;
    while (env_now_ns(world->env) < give_up_ns &&
           (wal_writable(world->wal) != STATUS_OK || wal_synced(world->wal) <= 512))
        run_for_a_moment(world->env);
    assert_status(STATUS_OK, wal_writable(world->wal));
    assert_true(wal_synced(world->wal) > 512);
    wal_close(world->wal);
    wait_for_lanes(&loop);
    world_deinit(world);
}

static void note_synced(void *arg, uint64_t synced) {
    ((struct world *)arg)->acknowledged = synced;
}

static void append_one(struct world *world) {
    uint8_t bytes[1024];
    assert_ok(wal_append(world->wal, 1, record(++world->appended, bytes), NULL, &world->error),
              &world->error);
}

static void nothing(void *arg) { (void)arg; }
static void note_lane_reached(void *arg) {
    struct world *world = arg;
    world->lane_reached = true;
    env_stop(world->env);
}

/* The lane works in the order in which it was asked: the sync reports first. */
static void let_the_sync_end(struct world *world) {
    struct env_work work = {.run = nothing, .done = note_lane_reached, .arg = world};
    world->lane_reached = false;
    env_work_submit(world->env, LANE_SYNC, &work);
    while (!world->lane_reached) /* a sync that fails stops the loop, too */
        env_run(world->env);
}

TEST("group-commit.3", 1, blocking_sync_writes_and_then_asks_the_disk_to_sync) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    uint64_t before = env_fault_operations(world.env);
    append_one(&world);
    assert_ok(wal_sync_blocking(world.wal, &world.error), &world.error);
    uint64_t operations = env_fault_operations(world.env) - before;
    if (operations == 0) fail_msg("wal_sync_blocking returned OK, but wrote nothing to the disk");
    if (operations == 1)
        fail_msg("wal_sync_blocking returned OK, but the record was only written, never synced: a "
                 "power failure loses it");
    if (wal_synced(world.wal) != wal_end(world.wal))
        fail_msg("everything is on the disk after wal_sync_blocking, but `synced` has not moved to "
                 "the log's end");
    wal_close(world.wal);
    world_deinit(&world);
}

TEST("group-commit.3", 1, blocking_sync_covers_every_segment_it_wrote_to) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    append_one(&world);
    assert_ok(wal_roll(world.wal, &world.error), &world.error);
    append_one(&world);
    assert_ok(wal_sync_blocking(world.wal, &world.error), &world.error);
    if (env_fault_unsynced(world.env) > 0)
        fail_msg("wal_sync_blocking returned OK, but one of two segments was never synced");
    wal_close(world.wal);
    world_deinit(&world);
}

/* The report of a sync comes in a later step of the loop: until env_run, the first one runs. */
TEST("group-commit.4", 0, second_sync_is_not_started_while_one_runs) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    wal_on_synced(world.wal, note_synced, &world);
    uint64_t before = env_fault_operations(world.env);
    append_one(&world);
    wal_flush(world.wal);
    uint64_t first_end = wal_end(world.wal);
    uint64_t operations = env_fault_operations(world.env);
    if (operations == before)
        fail_msg("no sync was in progress and a record waited, but wal_flush wrote nothing");
    append_one(&world);
    wal_flush(world.wal);
    append_one(&world);
    wal_flush(world.wal);
    if (env_fault_operations(world.env) != operations)
        fail_msg("wal_flush went to the disk again while the first sync was still in progress");
    let_the_sync_end(&world);
    if (world.acknowledged != first_end) /* the two others were not in it */
        fail_msg("the first sync covers the log up to %llu, but when it had ended, the log was "
                 "synced up to %llu: `sync_target` says how far a sync reaches",
                 (unsigned long long)first_end, (unsigned long long)wal_synced(world.wal));
    wal_flush(world.wal);
    assert_int_equal(operations + 2, env_fault_operations(world.env)); /* one write, one sync */
    let_the_sync_end(&world);
    assert_int_equal(wal_end(world.wal), world.acknowledged);
    wal_close(world.wal);
    world_deinit(&world);
}

static void expect_positions(const struct world *world, uint64_t end, uint64_t synced,
                             const char *when) {
    if (wal_end(world->wal) != end)
        fail_msg("%s the log ends at %llu, not at %llu", when,
                 (unsigned long long)wal_end(world->wal), (unsigned long long)end);
    if (wal_synced(world->wal) != synced)
        fail_msg("%s the log is synced up to %llu, not %llu", when,
                 (unsigned long long)wal_synced(world->wal), (unsigned long long)synced);
}

static void append_text(struct world *world, const char *text) {
    assert_ok(wal_append(world->wal, 1, slice_of_string(text), NULL, &world->error), &world->error);
}

/* The lesson's table, line by line. */
TEST("group-commit.4", 0, positions_move_as_in_the_example_of_the_lesson) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    expect_positions(&world, 512, 512, "when it is new,");
    append_text(&world, "slate");
    expect_positions(&world, 566, 512, "after the first record");
    append_text(&world, "chalk");
    expect_positions(&world, 580, 512, "after the second record");
    wal_flush(world.wal);
    expect_positions(&world, 584, 512, "after the first flush");
    append_text(&world, "basalt");
    expect_positions(&world, 639, 512, "after the third record");
    wal_flush(world.wal);
    expect_positions(&world, 639, 512, "after a flush while a sync is in progress");
    let_the_sync_end(&world);
    expect_positions(&world, 639, 584, "after the first sync");
    wal_flush(world.wal);
    expect_positions(&world, 640, 584, "after the last flush");
    let_the_sync_end(&world);
    expect_positions(&world, 640, 640, "after the last sync");
    wal_close(world.wal);
    world_deinit(&world);
}

TEST("group-commit.4", 1, blocking_sync_does_not_take_a_sync_that_still_runs_for_done) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    append_one(&world);
    wal_flush(world.wal); /* until env_run, the disk has not answered */
    uint64_t operations = env_fault_operations(world.env);
    assert_ok(wal_sync_blocking(world.wal, &world.error), &world.error);
    if (env_fault_operations(world.env) == operations)
        fail_msg("wal_sync_blocking returned OK, but the only sync of the record is still in "
                 "progress: a "
                 "segment stays dirty until its sync has ended");
    assert_int_equal(wal_end(world.wal), wal_synced(world.wal));
    let_the_sync_end(&world);
    wal_close(world.wal);
    world_deinit(&world);
}

/* The power fails after the first of two syncs. */
TEST("group-commit.4", 1, flush_syncs_the_oldest_segment_first) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    append_one(&world);
    assert_ok(wal_roll(world.wal, &world.error), &world.error);
    append_one(&world);
    wal_flush(world.wal);
    env_fault_arm(world.env, FAULT_CRASH, env_fault_operations(world.env));
    let_the_sync_end(&world);
    let_the_sync_end(&world); /* the second one fails */
    wal_close(world.wal);
    env_fault_power_loss(world.env, LOSE_ALL_UNSYNCED);
    char path[600];
    snprintf(path, sizeof(path), "%s/wal-%016llx.seg", world.dir, 0ull);
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    uint8_t start[WAL_SEGMENT_DATA_OFFSET + WAL_BATCH_HEADER_BYTES];
    assert_int_equal(sizeof(start), fread(start, 1, sizeof(start), file));
    fclose(file);
    if (load_u64le(start + WAL_SEGMENT_DATA_OFFSET + 16) != 1)
        fail_msg("two segments were written, the power failed after one sync, and the first batch "
                 "is gone: the oldest segment has to be synced first");
    world_deinit(&world);
}

struct watch {
    struct world *world;
    struct env_timer timer;
    char path[600];
};

static void stop_when_removed(void *arg) {
    struct watch *watch = arg;
    struct env *env = watch->world->env;
    if (env_file_exists(env, watch->path))
        env_timer_start(env, &watch->timer, env_now_ns(env) + NS_PER_MS);
    else
        env_stop(env);
}

TEST("truncation.3", 0, segment_is_removed_only_after_the_sync_that_runs_on_it) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    append_one(&world);
    wal_flush(world.wal);
    assert_ok(wal_roll(world.wal, &world.error), &world.error);
    assert_ok(wal_sync_blocking(world.wal, &world.error), &world.error);
    wal_truncate_before(world.wal, wal_end(world.wal));
    struct watch watch = {.world = &world};
    snprintf(watch.path, sizeof(watch.path), "%s/wal-%016llx.seg", world.dir, 0ull);
    if (!env_file_exists(world.env, watch.path))
        fail_msg("the first segment was closed and removed while a sync of it was in progress");
    env_timer_init(&watch.timer, stop_when_removed, &watch);
    env_timer_start(world.env, &watch.timer, 0);
    env_run(world.env); /* and it does go */
    wal_close(world.wal);
    world_deinit(&world);
}

TEST("group-commit.3", 5, failed_sync_is_fatal_and_never_retried) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    workload(&world, 2);
    uint64_t acknowledged = world.acknowledged;
    env_fault_arm(world.env, FAULT_SYNC_ERROR, 0);
    workload(&world, 2);
    if (!env_fault_died(world.env)) fail_msg("a sync failed, and the node kept running");
    if (world.acknowledged != acknowledged)
        fail_msg("a record was acknowledged although its sync had failed");
    if (wal_sync_blocking(world.wal, &world.error) != STATUS_IO)
        fail_msg("a sync had failed, and the next one returned OK");
    if (wal_append(world.wal, 1, SLICE_EMPTY, NULL, &world.error) != STATUS_IO)
        fail_msg("a sync had failed, and the log took another record");
    assert_status(STATUS_IO, wal_writable(world.wal));
    wal_close(world.wal);
    world_deinit(&world);
}

TEST("group-commit.3", 5, sync_that_fails_ends_the_node_though_nobody_asks_why) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    append_one(&world);
    env_fault_arm(world.env, FAULT_SYNC_ERROR, 0);
    if (wal_sync_blocking(world.wal, NULL) == STATUS_OK)
        fail_msg("a sync failed, and wal_sync_blocking returned OK");
    if (!env_fault_died(world.env)) fail_msg("a sync failed, and the node kept running");
    wal_close(world.wal);
    world_deinit(&world);
}

TEST("group-commit.4", 5, failed_write_is_never_retried) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    append_one(&world);
    env_fault_arm(world.env, FAULT_WRITE_ERROR, 0);
    wal_flush(world.wal);
    if (!env_fault_died(world.env)) fail_msg("a write failed, and the node kept running");
    uint64_t operations = env_fault_operations(world.env);
    wal_flush(world.wal);
    if (env_fault_operations(world.env) != operations)
        fail_msg("a write had failed, and the next wal_flush went to the disk again");
    wal_close(world.wal);
    world_deinit(&world);
}

TEST("recovery.5", 0, full_disk_is_told_before_the_log_is_harmed) {
    struct world world;
    world_init(&world, harness_tmpdir(), 1);
    assert_ok(open_world(&world), &world.error);
    workload(&world, 2);
    env_fault_arm(world.env, FAULT_NO_SPACE, 0);
    enum status status = STATUS_OK;
    uint8_t bytes[1024];
    while (status == STATUS_OK) { /* appended, not written: the segment fills */
        status = wal_append(world.wal, 1, record(world.appended + 1, bytes), NULL, &world.error);
        if (status == STATUS_OK) world.appended++;
    }
    assert_status(STATUS_NO_SPACE, status);
    env_fault_clear(world.env);
    assert_ok(wal_append(world.wal, 1, record(world.appended + 1, bytes), NULL, &world.error),
              &world.error);
    world.appended++;
    assert_ok(wal_sync_blocking(world.wal, &world.error), &world.error);
    wal_close(world.wal);
    assert_ok(open_world(&world), &world.error);
    assert_int_equal(world.appended, world.replayed);
    wal_close(world.wal);
    world_deinit(&world);
}
