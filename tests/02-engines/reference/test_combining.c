/* test_combining.c - what the combining engine hands down and when, and what it does if the engine
 * below refuses or fails. */
#include "engine_combining.h"

#include <limits.h>
#include <stdio.h>

#include "engine_fixture.h"
#include "engine_impl.h"
#include "mem.h"
#include "pending_writes.h"

enum { CAPACITY = 4 };

/* ---- a spy on the engine below -------------------------------------------------------------- */

/* Every test has a process of its own. */
static struct {
    size_t capacity;
    const struct engine_ops *real;
    struct engine_ops ops;
    char taken[256];     /* the first batches: "[a=1 -b c..d]" puts, deletes, and deletes a range */
    size_t batch_count;  /* that were taken */
    enum status refusal; /* of the next `refusal_count` batches */
    unsigned refusal_count;
} spy;

static void note(struct slice part) {
    size_t used = strlen(spy.taken);
    if (part.len < sizeof(spy.taken) - used) memcpy(spy.taken + used, part.data, part.len);
}

static void note_batch(const struct write_batch *batch) {
    struct slice rest = write_batch_encoded(batch);
    struct write_op op;
    note(text("["));
    while (write_batch_next(&rest, &op)) {
        if (op.kind == WRITE_DELETE) note(text("-"));
        note(op.key);
        if (op.kind != WRITE_DELETE) {
            note(text(op.kind == WRITE_PUT ? "=" : ".."));
            note(op.value);
        }
        note(text(rest.len > 0 ? " " : "]"));
    }
    spy.batch_count++;
}

static enum status spy_write(struct engine *engine, const struct write_batch *batch,
                             struct error *error) {
    if (spy.refusal_count > 0) {
        spy.refusal_count--;
        return error_set(error, spy.refusal, "refused below");
    }
    note_batch(batch);
    return spy.real->write(engine, batch, error);
}

static void refuse(enum status refusal, unsigned count) {
    spy.refusal = refusal;
    spy.refusal_count = count;
}

static struct engine *combine_and_spy(struct engine *below) {
    spy.real = below->ops;
    spy.ops = *below->ops;
    spy.ops.write = spy_write;
    below->ops = &spy.ops;
    return engine_combining_new(below, spy.capacity);
}

static void setup_combining(struct fixture *f, const char *kind, size_t capacity) {
    setup_in(f, kind, false, harness_memory_tmpdir());
    spy.capacity = capacity;
    f->decorate = combine_and_spy;
    reopen(f);
}

static void put_each(struct fixture *f, const char *keys) {
    for (; *keys; keys++)
        put(f, (char[]){*keys, '\0'}, "1");
}

static enum status try_put(struct fixture *f, const char *key) {
    write_batch_put(&f->batch, text(key), text("1"));
    enum status status = engine_write(f->engine, &f->batch, &f->error);
    write_batch_clear(&f->batch);
    return status;
}

static enum status get(struct fixture *f, const char *key) {
    return engine_get(f->engine, NULL, text(key), 0, &f->value, &f->error);
}

static enum status get_persisted(struct fixture *f, const char *key) {
    return engine_persisted_get(f->engine, text(key), &f->value, &f->error);
}

/* ---- what goes down ------------------------------------------------------------------------- */

TEST("8", 1, small_write_is_visible_before_it_goes_down) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "a");
    assert_status(STATUS_OK, get(&f, "a"));
    assert_string_equal("", spy.taken);
    teardown(&f);
}

TEST("8", 2, only_the_last_write_of_each_key_goes_down_in_the_order_of_the_keys) {
    struct fixture f;
    setup_combining(&f, "mem", COMBINED_WRITES_MAX);
    put_each(&f, "cab");
    put(&f, "c", "2");
    write_batch_delete(&f.batch, text("b"));
    commit(&f);
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    assert_string_equal("[a=1 -b c=2]", spy.taken);
    teardown(&f);
}

TEST("8", 2, batch_that_finds_no_room_goes_down_whole_behind_the_buffer) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "cba");
    write_batch_put(&f.batch, text("d"), text("2"));
    write_batch_put(&f.batch, text("a"), text("2"));
    commit(&f);
    assert_string_equal("[a=1 b=1 c=1][d=2 a=2]", spy.taken);
    teardown(&f);
}

TEST("8", 2, deleted_range_goes_down_at_once_behind_the_buffer) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "b");
    write_batch_put(&f.batch, text("x"), text("1"));
    write_batch_delete_range(&f.batch, text("a"), text("c"));
    commit(&f);
    assert_string_equal("[b=1][x=1 a..c]", spy.taken);
    teardown(&f);
}

TEST("8", 0, buffer_takes_as_many_writes_as_its_capacity_and_no_more) {
    struct fixture f;
    setup_combining(&f, "mem", COMBINED_WRITES_MAX);
    char key[16];
    for (int i = COMBINED_WRITES_MAX; i > 0; i--) {
        snprintf(key, sizeof(key), "%04d", i);
        put(&f, key, "1");
    }
    assert_status(STATUS_OK, get(&f, key));
    assert_int_equal(0, spy.batch_count);
    put_each(&f, "a");
    assert_int_equal(2, spy.batch_count);
    teardown(&f);
}

TEST("8", 0, large_values_fill_the_buffer_before_its_capacity_is_reached) {
    static const uint8_t large[PENDING_BYTES_MAX * 2 / 5];
    struct fixture f;
    setup_combining(&f, "mem", COMBINED_WRITES_MAX);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(0, spy.batch_count);
        write_batch_put(&f.batch, text("a"), slice_of(large, sizeof(large)));
        commit(&f);
    }
    assert_int_equal(2, spy.batch_count);
    teardown(&f);
}

TEST("8", 2, checkpoint_holds_what_was_in_the_buffer) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    char copy[600];
    snprintf(copy, sizeof(copy), "%s-copy", f.dir);
    put_each(&f, "a");
    assert_ok(engine_checkpoint(f.engine, copy, &f.error), &f.error);
    f.options.dir = copy;
    reopen(&f);
    assert_status(STATUS_OK, get(&f, "a"));
    teardown(&f);
}

/* ---- refusals ------------------------------------------------------------------------------- */

TEST("8", 2, refused_buffer_loses_nothing_and_the_write_behind_it_is_not_applied) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "abcd");
    refuse(STATUS_NO_SPACE, 1);
    assert_status(STATUS_NO_SPACE, try_put(&f, "e"));
    assert_status(STATUS_OK, get(&f, "a"));
    assert_status(STATUS_NOT_FOUND, get(&f, "e"));
    assert_status(STATUS_OK, try_put(&f, "e"));
    assert_string_equal("[a=1 b=1 c=1 d=1][e=1]", spy.taken);
    teardown(&f);
}

TEST("8", 1, refused_batch_with_a_deleted_range_leaves_none_of_its_puts_in_the_buffer) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    write_batch_put(&f.batch, text("x"), text("1"));
    write_batch_delete_range(&f.batch, text("a"), text("c"));
    refuse(STATUS_BUSY, 1);
    assert_status(STATUS_BUSY, engine_write(f.engine, &f.batch, &f.error));
    assert_status(STATUS_NOT_FOUND, get(&f, "x"));
    teardown(&f);
}

TEST("8", 2, waiting_flush_makes_room_for_a_buffer_that_was_refused) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "a");
    refuse(STATUS_BUSY, 3);
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    assert_status(STATUS_OK, get_persisted(&f, "a"));
    teardown(&f);
}

TEST("8", 2, sync_fails_if_the_buffer_does_not_fit_under_the_memory_limit_below) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    f.options.memory_limit_bytes = 1;
    reopen(&f);
    put_each(&f, "a");
    assert_status(STATUS_BUSY, engine_sync(f.engine, &f.error));
    assert_status(STATUS_OK, get(&f, "a"));
    teardown(&f);
}

/* ---- flushes in the background -------------------------------------------------------------- */

struct report {
    struct fixture *f;
    struct engine_flush_op *op;
    bool stops_loop, closes_engine;
    int number; /* 1 for the first that is heard; 0: none yet */
    enum status status;
    struct error error;
};

/* Frees the op first, as a replica does. Overwriting it shows a late use without a sanitizer. */
static void on_report(void *arg, enum status status, const struct error *error) {
    static void *(*const volatile overwrite)(void *, int, size_t) = memset;
    static int count;
    struct report *report = arg;
    overwrite(report->op, 0, sizeof(*report->op));
    mem_free(report->op);
    if (report->closes_engine) {
        engine_close(report->f->engine);
        report->f->engine = NULL;
    }
    report->number = ++count;
    report->status = status;
    if (status != STATUS_OK) report->error = *error;
    if (report->stops_loop) env_stop(report->f->env);
}

static void start_flush(struct report *report) {
    report->op = MEM_NEW(struct engine_flush_op);
    *report->op = (struct engine_flush_op){.done = on_report, .arg = report};
    engine_flush_start(report->f->engine, report->op);
    assert_int_equal(0, report->number);
}

static enum status flush_in_background(struct fixture *f) {
    struct report report = {.f = f, .stops_loop = true};
    start_flush(&report);
    env_run(f->env);
    f->error = report.error;
    return report.status;
}

static void stop_loop(void *arg) { env_stop(arg); }

static void let_lanes_end(struct fixture *f) {
    struct env_timer timer;
    env_timer_init(&timer, stop_loop, f->env);
    env_timer_start(f->env, &timer, env_deadline_ns(f->env, 50 * NS_PER_MS));
    env_run(f->env);
}

EVERY_ENGINE(2, flushes_report_in_order_and_cover_the_buffer_though_it_is_refused_at_first) {
    struct fixture f;
    setup_combining(&f, kind, CAPACITY);
    struct report first = {.f = &f}, second = {.f = &f, .stops_loop = true};
    refuse(STATUS_BUSY, 2);
    put_each(&f, "a");
    start_flush(&first);
    start_flush(&second);
    env_run(f.env);
    assert_int_equal(1, first.number);
    assert_status(STATUS_OK, first.status);
    assert_status(STATUS_OK, second.status);
    assert_status(STATUS_OK, get_persisted(&f, "a"));
    teardown(&f);
}

EVERY_ENGINE(2, flush_that_waits_behind_another_covers_what_was_written_between_them) {
    struct fixture f;
    setup_combining(&f, kind, CAPACITY);
    struct report first = {.f = &f}, second = {.f = &f, .stops_loop = true};
    start_flush(&first);
    put_each(&f, "a");
    start_flush(&second);
    env_run(f.env);
    assert_status(STATUS_OK, second.status);
    assert_status(STATUS_OK, get_persisted(&f, "a"));
    teardown(&f);
}

TEST("8", 2, waiting_flush_is_busy_while_another_is_under_way) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    struct report report = {.f = &f, .stops_loop = true};
    start_flush(&report);
    assert_status(STATUS_BUSY, engine_flush(f.engine, &f.error));
    env_run(f.env);
    teardown(&f);
}

TEST("8", 2, flush_fails_while_the_buffer_is_refused_and_a_later_one_covers_it) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "a");
    refuse(STATUS_BUSY, UINT_MAX);
    assert_status(STATUS_BUSY, flush_in_background(&f));
    refuse(STATUS_BUSY, 1);
    assert_status(STATUS_OK, flush_in_background(&f));
    assert_status(STATUS_OK, get_persisted(&f, "a"));
    teardown(&f);
}

TEST("8", 2, flush_that_fails_below_is_reported_as_failed) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    char elsewhere[600];
    snprintf(elsewhere, sizeof(elsewhere), "%s-moved", f.dir);
    put_each(&f, "a");
    assert_int_equal(0, rename(f.dir, elsewhere));
    assert_int_not_equal(STATUS_OK, flush_in_background(&f));
    teardown(&f);
}

EVERY_ENGINE(0, flush_may_close_the_engine_when_it_reports_and_the_next_one_stays_silent) {
    struct fixture f;
    setup_combining(&f, kind, CAPACITY);
    struct report first = {.f = &f, .stops_loop = true, .closes_engine = true}, second = {.f = &f};
    put_each(&f, "a");
    start_flush(&first);
    put_each(&f, "b");
    start_flush(&second);
    env_run(f.env);
    mem_free(second.op);
    let_lanes_end(&f);
    assert_int_equal(0, second.number);
    teardown(&f);
}

TEST("8", 0, error_of_a_flush_can_be_read_after_its_op_is_freed) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "a");
    refuse(STATUS_NO_SPACE, 1);
    assert_status(STATUS_NO_SPACE, flush_in_background(&f));
    assert_string_equal("refused below", f.error.message);
    teardown(&f);
}

/* A node only logs a flush that fails. It stops, or waits for room, when a write fails. */
TEST("8", 0, next_write_hears_of_a_failure_that_a_flush_has_met) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "a");
    refuse(STATUS_CORRUPT, UINT_MAX);
    assert_status(STATUS_CORRUPT, flush_in_background(&f));
    assert_status(STATUS_CORRUPT, try_put(&f, "b"));
    teardown(&f);
}

TEST("8", 0, writes_are_combined_again_once_a_refused_buffer_has_gone_down) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "a");
    refuse(STATUS_NO_SPACE, 1);
    assert_status(STATUS_NO_SPACE, flush_in_background(&f));
    put_each(&f, "bcd");
    assert_string_equal("[a=1][b=1]", spy.taken);
    teardown(&f);
}

/* Changes the first byte of `value` in the B+tree's file. */
static void damage_page_with(struct fixture *f, const char *value) {
    static char content[1024 * 1024];
    char *path = mem_printf("%s/btree.db", f->dir);
    FILE *file = fopen(path, "r+b");
    assert_non_null(file);
    const char *at =
        memmem(content, fread(content, 1, sizeof(content), file), value, strlen(value));
    assert_non_null(at);
    assert_int_equal(0, fseek(file, at - content, SEEK_SET));
    fputc(*at ^ 1, file);
    fclose(file);
    mem_free(path);
}

/* The B+tree stops in the middle of a batch when it meets a damaged page. */
TEST("8", 1, flush_does_not_make_half_of_a_failed_buffer_durable) {
    static const uint8_t filling[500];
    struct fixture f;
    setup_combining(&f, "btree", CAPACITY);
    for (const char *key = "bcdefghijklmnopqrstuvwxy"; *key; key++)
        write_batch_put(&f.batch, slice_of(key, 1), slice_of(filling, sizeof(filling)));
    put(&f, "z", "in the last leaf");
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    damage_page_with(&f, "in the last leaf");
    reopen(&f);
    write_batch_put(&f.batch, text("a"), text("1"));
    put(&f, "z", "1");
    assert_int_not_equal(STATUS_OK, flush_in_background(&f));
    reopen(&f);
    assert_status(STATUS_NOT_FOUND, get(&f, "a"));
    teardown(&f);
}

/* ---- iterators ------------------------------------------------------------------------------ */

TEST("8", 3, iterator_keeps_its_state_while_the_buffer_changes_and_goes_down) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "b");
    struct engine_iterator *it = engine_iterator_new(f.engine, NULL);
    put_each(&f, "a");
    put(&f, "b", "2");
    put_each(&f, "cdefghijklm");
    assert_true(engine_iterator_seek_first(it));
    assert_slice_equal(text("b"), engine_iterator_key(it));
    assert_slice_equal(text("1"), engine_iterator_value(it));
    assert_false(engine_iterator_next(it));
    engine_iterator_free(it);
    teardown(&f);
}

TEST("8", 3, refreshed_iterator_sees_the_new_writes_inside_its_bounds) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "c");
    struct engine_iterator *it = engine_iterator_new(
        f.engine, &(struct engine_iterator_options){.lower = text("b"), .upper = text("d")});
    put_each(&f, "abd");
    assert_true(engine_iterator_refresh(it));
    assert_true(engine_iterator_seek_first(it));
    assert_slice_equal(text("b"), engine_iterator_key(it));
    assert_true(engine_iterator_seek_last(it));
    assert_slice_equal(text("c"), engine_iterator_key(it));
    engine_iterator_free(it);
    teardown(&f);
}

TEST("8", 3, iterator_is_not_refreshed_once_writes_have_gone_down) {
    struct fixture f;
    setup_combining(&f, "mem", CAPACITY);
    put_each(&f, "a");
    struct engine_iterator *it = engine_iterator_new(f.engine, NULL);
    put_each(&f, "bcde");
    assert_false(engine_iterator_refresh(it));
    assert_true(engine_iterator_seek_last(it));
    assert_slice_equal(text("a"), engine_iterator_key(it));
    engine_iterator_free(it);
    teardown(&f);
}

/* RocksDB's first block is in the cache, and the next one is not. */
TEST("8", 3, scan_that_would_block_halfway_does_not_go_on_with_the_buffer_alone) {
    static const uint8_t block[64 * 1024];
    struct fixture f;
    setup_combining(&f, "rocksdb", CAPACITY);
    write_batch_put(&f.batch, text("a"), slice_of(block, sizeof(block)));
    write_batch_put(&f.batch, text("b"), text("1"));
    commit(&f);
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    reopen(&f);
    assert_status(STATUS_OK, get(&f, "a"));
    put_each(&f, "ac");
    struct engine_iterator *it =
        engine_iterator_new(f.engine, &(struct engine_iterator_options){.flags = ENGINE_NO_WAIT});
    assert_true(engine_iterator_seek_first(it));
    assert_false(engine_iterator_next(it));
    assert_status(STATUS_WOULD_BLOCK, engine_iterator_status(it, &f.error));
    engine_iterator_free(it);
    teardown(&f);
}
