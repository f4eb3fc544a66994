/* test_combining_model.c - the combining engine in front of the others keeps the promises of
 * engine.h: beside the model, through crashes, and for readers on other threads. */
#include "engine_combining.h"

#include <stdio.h>

#include "engine_crashes.h"
#include "engine_model.h"
#include "prng.h"

/* Two or three batches of these tests fit. */
static struct engine *small_buffer(struct engine *below) { return engine_combining_new(below, 7); }

static struct engine *full_buffer(struct engine *below) {
    return engine_combining_new(below, COMBINED_WRITES_MAX);
}

/* ---- beside the model ----------------------------------------------------------------------- */

static void compare_in_front_of(const char *kind, struct engine_options engine,
                                struct engine *(*decorate)(struct engine *below),
                                struct model_options model) {
    TEST_LIMIT(60000);
    struct fixture f;
    setup_in(&f, kind, engine.own_log, harness_memory_tmpdir());
    engine.dir = f.dir;
    f.options = engine;
    f.decorate = decorate;
    reopen(&f);
    compare_with_model(&f, &model);
    teardown(&f);
}

EVERY_ENGINE(3, behind_a_small_buffer_agrees_with_the_model) {
    compare_in_front_of(kind, (struct engine_options){0}, small_buffer,
                        (struct model_options){.seed = 21});
}

/* A deleted range would send the buffer down long before it is full. */
EVERY_ENGINE(3, behind_a_full_buffer_agrees_with_the_model) {
    compare_in_front_of(kind, (struct engine_options){.own_log = true}, full_buffer,
                        (struct model_options){.seed = 22, .no_deleted_ranges = true});
}

TEST("8", 3, reads_that_would_block_below_say_so_or_agree_with_the_model) {
    struct model_options model = {.seed = 23, .read_flags = ENGINE_NO_WAIT};
    compare_in_front_of("mem", (struct engine_options){.would_block_percent = 25}, full_buffer,
                        model);
}

TEST("8", 3, reads_that_rocksdb_cannot_answer_from_memory_say_so_or_agree_with_the_model) {
    struct model_options model = {.seed = 24, .read_flags = ENGINE_NO_WAIT};
    compare_in_front_of("rocksdb", (struct engine_options){0}, full_buffer, model);
}

TEST("8", 2, writes_that_are_refused_below_and_tried_again_agree_with_the_model) {
    compare_in_front_of("mem", (struct engine_options){.busy_percent = 10}, small_buffer,
                        (struct model_options){.seed = 25});
}

/* ---- within a prefix ------------------------------------------------------------------------ */

static size_t first_byte(struct slice key) { return key.len > 0 ? 1 : 0; }
static const struct engine_prefix by_first_byte = {.name = "first-byte", .length = first_byte};

enum { NAMES = 40, VERSIONS = 6 };

static void expect_every_look_up(struct fixture *f, bool there[NAMES][VERSIONS]) {
    struct engine_iterator *it = engine_iterator_new(
        f->engine, &(struct engine_iterator_options){.flags = ENGINE_SAME_PREFIX});
    for (uint8_t name = 0; name < NAMES; name++) {
        int next = -1;
        for (int version = VERSIONS - 1; version >= 0; version--) {
            if (there[name][version]) next = version;
            uint8_t key[] = {name, (uint8_t)version};
            bool found = engine_iterator_seek(it, slice_of(key, sizeof(key))) &&
                         engine_iterator_key(it).data[0] == name;
            assert_int_equal(next, found ? engine_iterator_key(it).data[1] : -1);
        }
    }
    engine_iterator_free(it);
}

/* To pass a key that is deleted in the buffer, the merge calls `next` on the iterator below, which
 * the users of ENGINE_SAME_PREFIX never do. */
EVERY_ENGINE(3, look_up_within_a_prefix_passes_keys_that_are_deleted_in_the_buffer) {
    struct fixture f;
    struct prng prng;
    bool there[NAMES][VERSIONS] = {{false}};
    prng_seed(&prng, 26);
    setup_in(&f, kind, false, harness_memory_tmpdir());
    f.options.prefix = &by_first_byte;
    f.decorate = full_buffer;
    reopen(&f);
    for (int i = 1; i <= 3000; i++) {
        uint8_t key[] = {(uint8_t)prng_below(&prng, NAMES), (uint8_t)prng_below(&prng, VERSIONS)};
        there[key[0]][key[1]] = prng_below(&prng, 3) == 0;
        if (there[key[0]][key[1]])
            write_batch_put(&f.batch, slice_of(key, sizeof(key)), text("v"));
        else
            write_batch_delete(&f.batch, slice_of(key, sizeof(key)));
        /* all go down */
        if (i % 170 == 0) write_batch_delete_range(&f.batch, text("y"), text("z"));
        commit(&f);
        if (i % 500 == 0) assert_ok(engine_flush(f.engine, &f.error), &f.error);
        if (i % 30 == 0) expect_every_look_up(&f, there);
    }
    teardown(&f);
}

/* ---- on another thread ---------------------------------------------------------------------- */

enum { KEYS = 300, SCANS = 200 };

struct scanner {
    struct fixture *f;
    struct engine_snapshot *snapshot;
    size_t seen_before; /* values that the snapshot should see */
    size_t seen_after;
};

static void scan_again_and_again(void *arg) {
    struct scanner *scanner = arg;
    struct engine_iterator_options options = {.snapshot = scanner->snapshot};
    for (int i = 0; i < SCANS; i++) {
        struct engine_iterator *it = engine_iterator_new(scanner->f->engine, &options);
        for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it)) {
            if (slice_equal(text("before"), engine_iterator_value(it)))
                scanner->seen_before++;
            else
                scanner->seen_after++;
        }
        engine_iterator_free(it);
    }
}

static void scans_done(void *arg) { env_stop(((struct scanner *)arg)->f->env); }

static void put_numbered_key(struct fixture *f, int number, const char *value) {
    char key[16];
    snprintf(key, sizeof(key), "%04d", number);
    put(f, key, value);
}

EVERY_ENGINE(4, worker_reads_a_snapshot_of_the_buffer_while_it_fills_and_goes_down) {
    struct fixture f;
    setup_in(&f, kind, false, harness_memory_tmpdir());
    f.decorate = full_buffer;
    reopen(&f);
    for (int i = 0; i < KEYS; i++) {
        put_numbered_key(&f, i * 7 % KEYS, "before");
        if (i == KEYS / 2) assert_ok(engine_flush(f.engine, &f.error), &f.error);
    }
    struct scanner scanner = {.f = &f, .snapshot = engine_snapshot_new(f.engine)};
    struct env_work work = {.run = scan_again_and_again, .done = scans_done, .arg = &scanner};
    env_work_submit(f.env, LANE_READ, &work);
    for (int i = 0; i < 10 * COMBINED_WRITES_MAX; i++) {
        put_numbered_key(&f, i * 37 % (2 * KEYS), "after");
        engine_snapshot_release(f.engine, engine_snapshot_new(f.engine)); /* sorts the write in */
    }
    env_run(f.env);
    assert_int_equal(KEYS * SCANS, scanner.seen_before);
    assert_int_equal(0, scanner.seen_after);
    engine_snapshot_release(f.engine, scanner.snapshot);
    teardown(&f);
}

/* ---- crashes -------------------------------------------------------------------------------- */

TEST("8", 2, crash_anywhere_without_a_log_leaves_a_prefix_up_to_the_last_flush) {
    crash_everywhere("mem", false, LOSE_SOME, small_buffer);
}

TEST("8", 2, crash_anywhere_with_a_log_below_leaves_all_that_was_synced) {
    crash_everywhere("mem", true, LOSE_SOME, small_buffer);
}

/* Its log has whatever was handed down, so this shows each state that the engine below is in. */
TEST("8", 2, rocksdb_holds_a_prefix_whenever_the_buffer_is_lost) {
    const char *dir = harness_memory_tmpdir();
    for (uint64_t count = 11; count <= 17; count++) {
        struct faulty f;
        faulty_setup_in(&f, "rocksdb", dir, count);
        f.options.own_log = true;
        f.decorate = small_buffer;
        assert_ok(faulty_open(&f), &f.error);
        for (uint64_t i = 1; i <= count; i++)
            assert_ok(faulty_write_numbered(&f, i), &f.error);
        engine_close(f.engine);
        assert_ok(faulty_open(&f), &f.error);
        assert_in_range(faulty_check_prefix(&f), count - 3, count);
        faulty_teardown(&f);
    }
}
