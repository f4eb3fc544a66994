/* test_engine_prefix.c - RocksDB answers from its filters that nothing begins like a key. */
#include <stdio.h>

#include "engine_combining.h"
#include "engine_fixture.h"
#include "prng.h"

/* Of keys like "a1": the letter. */
static size_t first_byte(struct slice key) { return key.len > 0 ? 1 : 0; }
static const struct engine_prefix letters = {.name = "first-byte", .length = first_byte};

/* A fresh cache: whatever is in the files takes a wait. */
static enum status seek_without_waiting(struct fixture *f, unsigned flags, const char *key) {
    struct engine_iterator_options options = {.flags = ENGINE_NO_WAIT | flags};
    struct engine_iterator *it = engine_iterator_new(f->engine, &options);
    assert_false(engine_iterator_seek(it, text(key)));
    enum status status = engine_iterator_status(it, &f->error);
    engine_iterator_free(it);
    return status;
}

TEST("8", 4, a_prefix_that_no_file_has_is_denied_without_reading_one) {
    struct fixture f;
    setup(&f, "rocksdb");
    f.options.prefix = &letters;
    reopen(&f);
    put(&f, "a1", "v");
    put(&f, "m1", "v");
    put(&f, "z1", "v");
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    reopen(&f);
    assert_status(STATUS_OK, seek_without_waiting(&f, ENGINE_SAME_PREFIX, "g1"));
    assert_status(STATUS_WOULD_BLOCK, seek_without_waiting(&f, ENGINE_SAME_PREFIX, "m1"));
    assert_status(STATUS_WOULD_BLOCK, seek_without_waiting(&f, 0, "g1"));
    teardown(&f);
}

TEST("8", 4, a_new_iterator_finds_what_was_read_since_another_would_have_blocked) {
    struct fixture f;
    setup(&f, "rocksdb");
    put(&f, "a1", "v");
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    reopen(&f);
    struct engine_iterator_options options = {.flags = ENGINE_NO_WAIT};
    struct engine_iterator *it = engine_iterator_new(f.engine, &options);
    assert_false(engine_iterator_seek(it, text("a1")));
    assert_status(STATUS_WOULD_BLOCK, engine_iterator_status(it, &f.error));
    assert_ok(engine_get(f.engine, NULL, text("a1"), 0, &f.value, &f.error), &f.error);
    engine_iterator_free(it);
    it = engine_iterator_new(f.engine, &options);
    assert_true(engine_iterator_seek(it, text("a1")));
    assert_ok(engine_iterator_status(it, &f.error), &f.error);
    engine_iterator_free(it);
    teardown(&f);
}

TEST("8", 4, a_key_that_is_not_in_the_cache_does_not_vanish_before_a_deleted_range) {
    struct fixture f;
    setup(&f, "rocksdb");
    put(&f, "p1", "to be deleted");
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    put(&f, "m1", "v");
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    reopen(&f);
    assert_ok(engine_get(f.engine, NULL, text("p1"), 0, &f.value, &f.error), &f.error);
    write_batch_delete_range(&f.batch, text("p"), text("q"));
    commit(&f);
    assert_status(STATUS_WOULD_BLOCK, seek_without_waiting(&f, 0, "m1"));
    teardown(&f);
}

/* ---- the versions of many keys -------------------------------------------------------------- */

/* Like a version: a name of four letters and two digits that count down. */
static size_t four_bytes(struct slice key) { return key.len < 4 ? key.len : 4; }
static const struct engine_prefix names = {.name = "four-bytes", .length = four_bytes};

static const char *random_version(struct prng *prng, char *out) {
    snprintf(out, 8, "%c%03u%02u", "ab"[prng_below(prng, 2)], (unsigned)prng_below(prng, 400),
             (unsigned)prng_below(prng, 100));
    return out;
}

/* What a scan would find at or after `key`, if it has the same name. */
static void expect_as_a_scan_finds(struct engine_iterator *scan, struct engine_iterator *lookup,
                                   const char *key) {
    bool there = engine_iterator_seek(scan, text(key)) &&
                 memcmp(engine_iterator_key(scan).data, key, 4) == 0;
    bool found = engine_iterator_seek(lookup, text(key)) &&
                 memcmp(engine_iterator_key(lookup).data, key, 4) == 0;
    assert_int_equal(there, found);
    if (there) assert_slice_equal(engine_iterator_key(scan), engine_iterator_key(lookup));
}

EVERY_ENGINE(3, look_ups_within_a_prefix_agree_with_scans) {
    struct fixture f;
    struct prng prng;
    char key[8];
    prng_seed(&prng, 9);
    setup(&f, kind);
    f.options.prefix = &names;
    f.options.write_buffer_bytes = 64 * 1024;
    reopen(&f);
    for (int round = 0; round < 30; round++) {
        for (int i = 0; i < 200; i++) {
            if (prng_below(&prng, 5) == 0)
                write_batch_delete(&f.batch, text(random_version(&prng, key)));
            else
                write_batch_put(&f.batch, text(random_version(&prng, key)), text("some value"));
        }
        commit(&f);
        if (prng_below(&prng, 3) == 0) assert_ok(engine_flush(f.engine, &f.error), &f.error);
        struct engine_iterator_options same = {.flags = ENGINE_SAME_PREFIX};
        struct engine_iterator *scan = engine_iterator_new(f.engine, NULL);
        struct engine_iterator *lookup = engine_iterator_new(f.engine, &same);
        for (int i = 0; i < 500; i++)
            expect_as_a_scan_finds(scan, lookup, random_version(&prng, key));
        engine_iterator_free(scan);
        engine_iterator_free(lookup);
    }
    teardown(&f);
}

static struct engine *combine(struct engine *below) { return engine_combining_new(below, 0); }

/* A seek that arrives at the only live key has walked all deleted keys before it. */
EVERY_ENGINE(0, a_seek_within_a_prefix_does_not_walk_the_deleted_keys_after_it) {
    enum { DELETED = 200 };
    struct fixture f;
    char keys[DELETED][8];
    setup(&f, kind);
    f.options.prefix = &names;
    f.decorate = combine;
    reopen(&f);
    for (unsigned i = 0; i < DELETED; i++) {
        snprintf(keys[i], sizeof(keys[i]), "a%03u00", i);
        write_batch_put(&f.batch, text(keys[i]), text("v"));
        write_batch_delete(&f.batch, text(keys[i]));
    }
    commit(&f);
    put(&f, "\xff\xff\xff\xffz", "its prefix has no end");
    assert_ok(engine_flush(f.engine, &f.error), &f.error);
    struct engine_iterator_options same = {.flags = ENGINE_SAME_PREFIX};
    struct engine_iterator *it = engine_iterator_new(f.engine, &same);
    int walks = 0;
    for (unsigned i = 0; i < DELETED; i++)
        walks += engine_iterator_seek(it, text(keys[i]));
    assert_int_equal(0, walks);
    assert_true(engine_iterator_seek(it, text("\xff\xff\xff\xff")));
    engine_iterator_free(it);
    teardown(&f);
}
