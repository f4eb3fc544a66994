/* test_rocksdb_tables.c - a bulk load does not rewrite the store. With a write buffer of 1 MiB,
 * every size is a thirty-second of a node's. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "engine_fixture.h"
#include "engine_rocksdb.h"
#include "prng.h"

enum { MIB = 1024 * 1024, ROW_BYTES = 1000, ROWS_PER_FLUSH = 500 };

static void open_miniature(struct fixture *f) {
    setup(f, "rocksdb");
    f->options.write_buffer_bytes = MIB;
    reopen(f);
}

static uint64_t property(struct fixture *f, const char *name) {
    uint64_t value = 0;
    assert_int_equal(0, rocksdb_property_int(rocksdb_of(f->engine)->db, name, &value));
    return value;
}

static void flush_and_await_compaction(struct fixture *f) {
    commit(f);
    assert_ok(engine_flush(f->engine, &f->error), &f->error);
    while (property(f, "rocksdb.compaction-pending") > 0 ||
           property(f, "rocksdb.num-running-compactions") > 0)
        usleep(2000);
}

/* As on a node, each flush also holds a key below all rows. */
static void load_ascending(struct fixture *f, unsigned flushes) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (unsigned i = 0; i < flushes * ROWS_PER_FLUSH; i++) {
        char key[16];
        uint64_t value[ROW_BYTES / sizeof(uint64_t)];
        snprintf(key, sizeof(key), "row%08u", i);
        for (size_t j = 0; j < ARRAY_LEN(value); j++)
            value[j] = prng_u64(&prng);
        write_batch_put(&f->batch, text(key), slice_of(value, sizeof(value)));
        if ((i + 1) % ROWS_PER_FLUSH != 0) continue;
        write_batch_put(&f->batch, text("applied"), text(key));
        flush_and_await_compaction(f);
    }
}

static const char *next_field(const char *at) {
    at += strcspn(at, " ");
    return at + strspn(at, " ");
}

/* Bytes written by flushes and compactions for each byte flushed: the column W-Amp. */
static double write_amplification(struct fixture *f) {
    char *stats = rocksdb_property_value(rocksdb_of(f->engine)->db, "rocksdb.cfstats");
    const char *header = strstr(stats, "Level "), *column = strstr(stats, "W-Amp");
    const char *at = strstr(stats, "Sum ");
    assert_true(header != NULL && column != NULL && at != NULL);
    at = next_field(at); /* the column Size has two fields: a number and its unit */
    for (; header < column; header = next_field(header))
        at = next_field(at);
    double amplification = strtod(at, NULL);
    rocksdb_free(stats);
    return amplification;
}

TEST("8", 0, a_load_in_key_order_does_not_rewrite_the_rows_loaded_before) {
    TEST_LIMIT(120000);
    struct fixture f;
    open_miniature(&f);
    load_ascending(&f, 40);
    double amplification = write_amplification(&f);
    if (amplification < 1 || amplification > 3.3)
        fail_msg("each byte was written %.1f times", amplification);
    teardown(&f);
}

TEST("8", 0, tables_grow_with_the_store_up_to_a_limit) {
    struct fixture f;
    open_miniature(&f);
    struct table_size *size = &rocksdb_of(f.engine)->table_size;
    *size = (struct table_size){.bytes = 512, .max_bytes = 2048};
    load_ascending(&f, 1);
    assert_int_equal(1024, size->bytes);
    load_ascending(&f, 2);
    assert_int_equal(2048, size->bytes);
    teardown(&f);
}
