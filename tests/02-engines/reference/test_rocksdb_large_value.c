/* test_rocksdb_large_value.c - a block that is too large for the cache must not slow scans. */
#include <rocksdb/c.h>
#include <stdio.h>

#include "engine_fixture.h"
#include "prng.h"

enum { ROWS = 2000, ROW_BYTES = 1000, LARGE_BYTES = 2 << 20 };

static void put_random(struct fixture *f, const char *key, size_t size_bytes, struct prng *prng) {
    struct buf value = BUF_INIT;
    while (value.len < size_bytes)
        buf_append_byte(&value, (uint8_t)prng_u64(prng));
    write_batch_put(&f->batch, text(key), buf_slice(&value));
    buf_deinit(&value);
}

static void write_table(struct fixture *f) {
    commit(f);
    assert_ok(engine_flush(f->engine, &f->error), &f->error);
}

/* The index of the second table sends a seek for any of the rows to the large block. */
TEST("8", 0, a_cold_scan_reads_a_neighbouring_large_value_only_a_few_times) {
    struct fixture f;
    struct prng prng;
    prng_seed(&prng, 1);
    setup(&f, "rocksdb");
    for (unsigned i = 0; i < ROWS; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "a%06u", i);
        put_random(&f, key, ROW_BYTES, &prng);
    }
    write_table(&f);
    put_random(&f, "a", LARGE_BYTES, &prng);
    put_random(&f, "z", ROW_BYTES, &prng);
    write_table(&f);
    f.options.cache_bytes = LARGE_BYTES / 2;
    for (int forward = 0; forward <= 1; forward++) {
        reopen(&f);
        rocksdb_perfcontext_t *counters = rocksdb_perfcontext_create();
        rocksdb_perfcontext_reset(counters);
        struct engine_iterator *it =
            engine_iterator_new(f.engine, &(struct engine_iterator_options){0});
        size_t count = 0;
        (void)(forward ? engine_iterator_seek_first(it) : engine_iterator_seek_last(it));
        for (; engine_iterator_valid(it); count++)
            (void)(forward ? engine_iterator_next(it) : engine_iterator_prev(it));
        assert_ok(engine_iterator_status(it, &f.error), &f.error);
        assert_int_equal(ROWS + 2, count);
        assert_true(rocksdb_perfcontext_metric(counters, rocksdb_block_read_byte) <
                    UINT64_C(10) * LARGE_BYTES);
        engine_iterator_free(it);
        rocksdb_perfcontext_destroy(counters);
    }
    teardown(&f);
}

static uint64_t bytes_read_by_seek(struct fixture *f, const char *lower, const char *upper) {
    rocksdb_perfcontext_t *counters = rocksdb_perfcontext_create();
    rocksdb_perfcontext_reset(counters);
    struct engine_iterator *it = engine_iterator_new(
        f->engine, &(struct engine_iterator_options){.lower = text(lower), .upper = text(upper)});
    if (!engine_iterator_seek_first(it))
        assert_ok(engine_iterator_status(it, &f->error), &f->error);
    uint64_t bytes = rocksdb_perfcontext_metric(counters, rocksdb_block_read_byte);
    engine_iterator_free(it);
    rocksdb_perfcontext_destroy(counters);
    return bytes;
}

TEST("8", 0, a_large_value_is_read_once_and_not_for_its_neighbours) {
    struct fixture f;
    struct prng prng;
    prng_seed(&prng, 1);
    setup(&f, "rocksdb");
    put_random(&f, "ka", ROW_BYTES, &prng);
    put_random(&f, "km-large", LARGE_BYTES, &prng);
    put_random(&f, "kz", ROW_BYTES, &prng);
    write_table(&f);
    f.options.cache_bytes = 32 << 20;
    reopen(&f);
    assert_true(bytes_read_by_seek(&f, "ka", "kb") < LARGE_BYTES);
    assert_true(bytes_read_by_seek(&f, "kb", "kc") < LARGE_BYTES);
    assert_true(bytes_read_by_seek(&f, "kmm", "kn") < LARGE_BYTES);
    assert_true(bytes_read_by_seek(&f, "km", "kn") >= LARGE_BYTES);
    assert_int_equal(0, bytes_read_by_seek(&f, "km", "kn"));
    teardown(&f);
}
