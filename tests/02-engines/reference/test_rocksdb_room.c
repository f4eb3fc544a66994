/* test_rocksdb_room.c - how RocksDB gives back the room of what was deleted, also on a disk that is
 * full while it compacts. What RocksDB's files see of the disk is replaced here: its calls of write
 * and statvfs come by. */
#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/syscall.h>
#endif

#include "engine_fixture.h"
#include "engine_rocksdb.h"
#include "prng.h"

enum { ROWS = 20000, ROW_BYTES = 1000, DELETED = 15000, SMALL_BYTES = 64 * 1024 };
#define PLENTY_BYTES (UINT64_C(1) << 40)

/* Refuses the info log and large tables. There is room for small ones, such as deletions. */
static atomic_bool is_full;
static _Atomic uint64_t free_bytes = PLENTY_BYTES;

#ifdef __linux__
static bool has_suffix(int fd, const char suffix[static 4]) {
    char link[64], path[512];
    snprintf(link, sizeof(link), "/proc/self/fd/%d", fd);
    ssize_t len = readlink(link, path, sizeof(path));
    return len > 4 && memcmp(path + len - 4, suffix, 4) == 0;
}

ssize_t write(int fd, const void *bytes, size_t len) {
    bool is_refused = atomic_load(&is_full) &&
                      (has_suffix(fd, "/LOG") || (len >= SMALL_BYTES && has_suffix(fd, ".sst")));
    if (!is_refused) return syscall(SYS_write, fd, bytes, len);
    atomic_store(&free_bytes, SMALL_BYTES);
    errno = ENOSPC;
    return -1;
}

int statvfs(const char *path, struct statvfs *out) {
    (void)path;
    *out = (struct statvfs){.f_bsize = 1, .f_frsize = 1};
    out->f_bavail = out->f_bfree = atomic_load(&free_bytes);
    return 0;
}
#endif

static void put_rows(struct fixture *f) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (unsigned i = 0; i < ROWS; i++) {
        char key[16];
        uint64_t value[ROW_BYTES / sizeof(uint64_t)];
        snprintf(key, sizeof(key), "%06u", i);
        for (size_t j = 0; j < ROW_BYTES / sizeof(uint64_t); j++)
            value[j] = prng_u64(&prng);
        write_batch_put(&f->batch, text(key), slice_of(value, sizeof(value)));
        if (i % 100 == 99) commit(f);
    }
}

static enum status flush_status;

static void flushed(void *arg, enum status status, const struct error *error) {
    if (status != STATUS_NO_SPACE || atomic_load(&free_bytes) == PLENTY_BYTES)
        assert_ok(status, error);
    flush_status = status;
    env_stop(arg);
}

/* In the background and now and then, as a node does: RocksDB compacts after it. */
static void write_and_flush(struct fixture *f) {
    write_batch_put(&f->batch, text("later"), text("v"));
    enum status status = engine_write(f->engine, &f->batch, &f->error);
    if (status != STATUS_BUSY) assert_ok(status, &f->error);
    write_batch_clear(&f->batch);
    struct engine_flush_op op = {.done = flushed, .arg = f->env};
    engine_flush_start(f->engine, &op);
    env_run(f->env);
    if (flush_status != STATUS_OK) usleep(10000); /* the caller polls */
}

static uint64_t size_of(struct fixture *f) {
    return engine_size_estimate(f->engine, SLICE_EMPTY, SLICE_EMPTY);
}

/* In ranges, each of which slows a scan until it is compacted. */
static void delete_rows(struct fixture *f, unsigned rows_per_range) {
    for (unsigned i = 0; i < DELETED; i += rows_per_range) {
        char start[16], end[16];
        snprintf(start, sizeof(start), "%06u", i);
        snprintf(end, sizeof(end), "%06u", i + rows_per_range);
        write_batch_delete_range(&f->batch, text(start), text(end));
    }
    commit(f);
}

/* Three of four rows are deleted, and the compaction that would remove them finds the disk full.
 * Flushes go on until level 0 is crowded. Then there is room for what is left, but not for all that
 * the compaction reads. */
TEST("8", 0, rocksdb_compacts_again_when_a_full_disk_has_room) {
    harness_needs_linux("replacing a library's calls");
    TEST_LIMIT(60 * 1000);
    const uint64_t half = ROWS * ROW_BYTES / 2;
    struct fixture f;
    setup(&f, "rocksdb");
    f.options.write_buffer_bytes = 1024 * 1024;
    reopen(&f);
    put_rows(&f);
    write_and_flush(&f);
    assert_true(size_of(&f) > half);
    atomic_store(&is_full, true);
    /* Forces a rewrite, even if the deleted ranges end exactly where a table does. */
    write_batch_delete(&f.batch, text("017550"));
    delete_rows(&f, 100);
    while (flush_status != STATUS_NO_SPACE)
        write_and_flush(&f);
    atomic_store(&free_bytes, half);
    atomic_store(&is_full, false);
    while (size_of(&f) > half)
        write_and_flush(&f);
    teardown(&f);
}

/* The planned rounds find no space. Then there is plenty for a moment, and finally only enough for
 * the surviving rows. */
TEST("8", 0, rocksdb_remembers_how_little_a_postponed_compaction_will_write) {
    harness_needs_linux("replacing a library's calls");
    TEST_LIMIT(60 * 1000);
    const uint64_t half = ROWS * ROW_BYTES / 2;
    struct fixture f;
    setup(&f, "rocksdb");
    f.options.write_buffer_bytes = 1024 * 1024;
    reopen(&f);
    put_rows(&f);
    engine_compact(f.engine, text("0"), text("9"));
    delete_rows(&f, 1000); /* too few and too small to be compacted for their number or size */
    atomic_store(&free_bytes, SMALL_BYTES);
    while (engine_wants_flush(f.engine))
        write_and_flush(&f);
    atomic_store(&free_bytes, PLENTY_BYTES);
    write_and_flush(&f);
    assert_true(size_of(&f) > half);
    atomic_store(&free_bytes, half);
    while (size_of(&f) > half)
        write_and_flush(&f);
    teardown(&f);
}

TEST("8", 0, rocksdb_gives_back_the_room_of_one_large_range_after_one_flush) {
    struct fixture f;
    setup(&f, "rocksdb");
    put_rows(&f);
    write_and_flush(&f);
    assert_false(engine_wants_flush(f.engine));
    write_batch_delete_range(&f.batch, text("000010"), text("999999"));
    commit(&f);
    assert_true(engine_wants_flush(f.engine));
    write_and_flush(&f);
    assert_false(engine_wants_flush(f.engine));
    assert_true(size_of(&f) < 100 * ROW_BYTES);
    teardown(&f);
}

TEST("8", 0, rocksdb_gives_back_the_room_of_rows_that_lie_on_a_lower_level) {
    TEST_LIMIT(60 * 1000);
    struct fixture f;
    setup(&f, "rocksdb");
    f.options.write_buffer_bytes = 1024 * 1024;
    reopen(&f);
    put_rows(&f);
    write_and_flush(&f);
    write_batch_delete_range(&f.batch, text("000010"), text("999999"));
    commit(&f);
    while (size_of(&f) > 100 * ROW_BYTES) {
        if (engine_wants_flush(f.engine)) write_and_flush(&f);
    }
    teardown(&f);
}

/* The tiny buffer spreads the rows over several levels. The range is a fifth of them. */
TEST("8", 0, rocksdb_gives_back_the_room_of_a_large_range_in_a_much_larger_store) {
    TEST_LIMIT(60 * 1000);
    struct fixture f;
    char end[16];
    setup(&f, "rocksdb");
    f.options.write_buffer_bytes = 128 * 1024;
    reopen(&f);
    put_rows(&f);
    write_and_flush(&f);
    snprintf(end, sizeof(end), "%06u", ROWS / 5);
    write_batch_delete_range(&f.batch, text("0"), text(end));
    commit(&f);
    while (engine_size_estimate(f.engine, text("0"), text(end)) > 100 * ROW_BYTES) {
        if (engine_wants_flush(f.engine)) write_and_flush(&f);
    }
    teardown(&f);
}

TEST("8", 0, rocksdb_asks_for_a_flush_of_a_large_memtable_with_a_deleted_range) {
    struct fixture f;
    setup(&f, "rocksdb");
    put_rows(&f);
    assert_false(engine_wants_flush(f.engine));
    write_batch_delete_range(&f.batch, text("000010"), text("999999"));
    commit(&f);
    assert_true(engine_wants_flush(f.engine));
    teardown(&f);
}

TEST("8", 0, rocksdb_gives_back_the_room_of_rows_that_were_deleted_one_by_one) {
    struct fixture f;
    setup(&f, "rocksdb");
    put_rows(&f);
    write_and_flush(&f);
    for (unsigned i = 0; i < DELETED; i++) {
        char key[16];
        snprintf(key, sizeof(key), "%06u", i);
        write_batch_delete(&f.batch, text(key));
    }
    commit(&f);
    assert_true(engine_wants_flush(f.engine));
    write_and_flush(&f);
    assert_true(size_of(&f) < ROWS * ROW_BYTES / 2);
    teardown(&f);
}

static size_t whole_key(struct slice key) { return key.len; }

/* With a prefix, as on a node: its filter makes an empty memtable look large. */
TEST("8", 0, rocksdb_does_not_flush_for_a_few_deleted_rows) {
    static const struct engine_prefix prefix = {.name = "whole", .length = whole_key};
    struct fixture f;
    setup(&f, "rocksdb");
    f.options.prefix = &prefix;
    reopen(&f);
    put_rows(&f);
    write_and_flush(&f);
    write_batch_delete_range(&f.batch, text("000010"), text("000500"));
    commit(&f);
    assert_false(engine_wants_flush(f.engine));
    teardown(&f);
}

static void settle(struct fixture *f) {
    const struct engine_rocksdb *engine = rocksdb_of(f->engine);
    while (engine_wants_flush(f->engine) || atomic_load(&engine->garbage.rounds) > 0) {
        if (engine_wants_flush(f->engine)) write_and_flush(f);
        usleep(1000);
    }
}

/* They are a small share of the keys. All rows lie on the last level, below an empty base level. */
TEST("8", 0, rocksdb_gives_back_the_room_of_a_few_wide_rows) {
    enum { WIDE_ROWS = 200, WIDE_BYTES = 40000 };
    TEST_LIMIT(60 * 1000);
    struct fixture f;
    struct prng prng;
    static uint64_t value[WIDE_BYTES / sizeof(uint64_t)];
    prng_seed(&prng, 1);
    for (size_t i = 0; i < ARRAY_LEN(value); i++)
        value[i] = prng_u64(&prng);
    setup(&f, "rocksdb");
    f.options.write_buffer_bytes = 1 << 20;
    reopen(&f);
    for (uint8_t key[] = {'k', 0}; key[1] < WIDE_ROWS; key[1]++)
        write_batch_put(&f.batch, slice_of(key, sizeof(key)), slice_of(value, sizeof(value)));
    commit(&f);
    engine_compact(f.engine, text("a"), text("z"));
    for (uint8_t key[] = {'k', 0}; key[1] < WIDE_ROWS; key[1]++)
        if (key[1] % 10 != 0) write_batch_delete(&f.batch, slice_of(key, sizeof(key)));
    commit(&f);
    assert_true(engine_wants_flush(f.engine));
    settle(&f);
    while (size_of(&f) > WIDE_ROWS * WIDE_BYTES / 5) /* the test's limit ends it */
        usleep(1000);
    teardown(&f);
}

static void await_compactions(struct fixture *f) {
    rocksdb_t *db = rocksdb_of(f->engine)->db;
    for (uint64_t pending = 1, running = 1; pending + running > 0; usleep(1000)) {
        assert_int_equal(0, rocksdb_property_int(db, "rocksdb.compaction-pending", &pending));
        assert_int_equal(0, rocksdb_property_int(db, "rocksdb.num-running-compactions", &running));
    }
}

/* As on a node, each flush spans all rows, so compacting it rewrites the tables of deletions. */
static void flush_around_rows(struct fixture *f) {
    write_batch_put(&f->batch, text("!"), text("v"));
    write_and_flush(f);
    await_compactions(f);
}

/* RocksDB picks marked tables at random, so the rounds after flushes often suffice. Hence the
 * repetitions. In every second one, the node is busy at first and uses those rounds up. */
TEST("8", 0, rocksdb_takes_deletions_to_the_lowest_level_although_flushes_overlap_them) {
    enum { REPETITIONS = 6, IDLE_POLLS = 10 };
    TEST_LIMIT(60 * 1000);
    for (int i = 0; i < REPETITIONS; i++) {
        struct fixture f;
        setup(&f, "rocksdb");
        f.options.write_buffer_bytes = 8 << 20;
        reopen(&f);
        put_rows(&f);
        engine_compact(f.engine, text("0"), text("9"));
        delete_rows(&f, 1000);
        flush_around_rows(&f);
        if (i % 2 == 1) flush_around_rows(&f);
        for (int poll = 0; poll < IDLE_POLLS; poll++) {
            if (engine_wants_flush(f.engine)) flush_around_rows(&f);
            await_compactions(&f);
        }
        assert_true(size_of(&f) < ROWS * ROW_BYTES / 3);
        assert_false(engine_wants_flush(f.engine));
        teardown(&f);
    }
}
