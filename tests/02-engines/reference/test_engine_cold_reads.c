/* test_engine_cold_reads.c - reads of a store with many small files and a small, partly warm cache
 * return every key or fail. CAIRN_SEEDS=n runs n seeds of the model test. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/syscall.h>
#endif

#define LSM_STEP "compaction"
#include "engine_fixture.h"
#include "prng.h"

enum { KEYS = 6000, KEY_BYTES = 6, VALUE_WORDS = 64, KEYS_PER_PREFIX = 10, ROUNDS = 3 };

struct model {
    struct fixture f;
    struct prng prng;
    uint64_t values[KEYS]; /* the first word of each value; 0: absent */
    char key[16];
};

static size_t all_but_last_digit(struct slice key) {
    return key.len < KEY_BYTES ? key.len : KEY_BYTES - 1;
}

static const struct engine_prefix tens = {.name = "tens", .length = all_but_last_digit};

/* Valid until the next call. */
static struct slice key_of(struct model *m, int i) {
    snprintf(m->key, sizeof(m->key), "%06d", i);
    return text(m->key);
}

static int random_below(struct model *m, int limit) {
    return (int)prng_below(&m->prng, (uint64_t)limit);
}

static void put_key(struct model *m, int i) {
    uint64_t value[VALUE_WORDS];
    for (int word = 0; word < VALUE_WORDS; word++)
        value[word] = prng_u64(&m->prng) | 1;
    m->values[i] = value[0];
    write_batch_put(&m->f.batch, key_of(m, i), slice_of(value, sizeof(value)));
}

static void delete_range(struct model *m, int start, int end) {
    char first[KEY_BYTES];
    memcpy(first, key_of(m, start).data, sizeof(first));
    write_batch_delete_range(&m->f.batch, slice_of(first, sizeof(first)), key_of(m, end));
    for (int i = start; i < end && i < KEYS; i++)
        m->values[i] = 0;
}

static void flush(struct model *m) {
    commit(&m->f);
    assert_ok(engine_flush(m->f.engine, &m->f.error), &m->f.error);
}

/* Writes the first `count` keys, 100 to a file. */
static void load(struct model *m, const char *kind, uint64_t seed, int count) {
    memset(m, 0, sizeof(*m));
    prng_seed(&m->prng, seed);
    setup_in(&m->f, kind, false, harness_memory_tmpdir());
    m->f.options.write_buffer_bytes = (size_t)64 * 1024;
    m->f.options.cache_bytes = (size_t)300 * 1024;
    m->f.options.would_block_percent = 2;
    m->f.options.prefix = &tens;
    reopen(&m->f);
    for (int i = 0; i < count; i++) {
        put_key(m, i);
        if (i % 100 == 99) flush(m);
    }
}

static void change_randomly(struct model *m, int count) {
    for (int n = 0; n < count; n++) {
        int i = random_below(m, KEYS);
        int choice = random_below(m, 100);
        if (choice < 70) {
            put_key(m, i);
        } else if (choice < 97) {
            write_batch_delete(&m->f.batch, key_of(m, i));
            m->values[i] = 0;
        } else {
            delete_range(m, i, i + 1 + random_below(m, 80));
        }
        commit(&m->f);
    }
}

/* The first key of the model at or beyond `i` in the direction; -1: none. */
static int nearest(const struct model *m, int i, int direction) {
    for (; i >= 0 && i < KEYS; i += direction) {
        if (m->values[i] != 0) return i;
    }
    return -1;
}

/* The iterator must be at key `i` (-1: the end), or else report why not. */
static enum status expect_at(struct model *m, struct engine_iterator *it, int i) {
    if (!engine_iterator_valid(it)) {
        enum status status = engine_iterator_status(it, &m->f.error);
        if (status == STATUS_OK && i >= 0) fail_msg("the scan ended before key %d", i);
        return status;
    }
    assert_slice_equal(key_of(m, i), engine_iterator_key(it));
    assert_memory_equal(&m->values[i], engine_iterator_value(it).data, sizeof(uint64_t));
    return STATUS_OK;
}

static enum status scan(struct model *m, unsigned flags, int from, int direction, int steps) {
    struct engine_iterator *it =
        engine_iterator_new(m->f.engine, &(struct engine_iterator_options){.flags = flags});
    (direction > 0 ? engine_iterator_seek : engine_iterator_seek_for_prev)(it, key_of(m, from));
    int i = nearest(m, from, direction);
    enum status status = expect_at(m, it, i);
    for (; steps > 0 && engine_iterator_valid(it); steps--) {
        (direction > 0 ? engine_iterator_next : engine_iterator_prev)(it);
        i = nearest(m, i + direction, direction);
        status = expect_at(m, it, i);
    }
    engine_iterator_free(it);
    return status;
}

static void check_point_reads(struct model *m, int i) {
    enum status status =
        engine_get(m->f.engine, NULL, key_of(m, i), ENGINE_NO_WAIT, &m->f.value, NULL);
    if (status == STATUS_OK) assert_memory_equal(&m->values[i], m->f.value.data, sizeof(uint64_t));
    if (status != STATUS_WOULD_BLOCK)
        assert_status(m->values[i] != 0 ? STATUS_OK : STATUS_NOT_FOUND, status);
    int next = nearest(m, i, 1);
    if (next < 0 || next / KEYS_PER_PREFIX != i / KEYS_PER_PREFIX) return;
    status = scan(m, ENGINE_NO_WAIT | ENGINE_SAME_PREFIX, i, 1, 0);
    if (status != STATUS_WOULD_BLOCK) assert_ok(status, &m->f.error);
}

/* Warms a few keys, and then reads beyond them without waiting. */
static void read_randomly(struct model *m) {
    int completed = 0;
    int blocked = 0;
    for (int n = 0; n < 500; n++) {
        int from = random_below(m, KEYS);
        int direction = n % 2 == 0 ? 1 : -1;
        assert_ok(scan(m, 0, from, direction, random_below(m, 20)), &m->f.error);
        enum status status = scan(m, ENGINE_NO_WAIT, from, direction, random_below(m, 80));
        if (status != STATUS_WOULD_BLOCK) assert_ok(status, &m->f.error);
        completed += status == STATUS_OK;
        blocked += status == STATUS_WOULD_BLOCK;
        check_point_reads(m, (from + random_below(m, 40)) % KEYS);
    }
    assert_true(completed > 0 && blocked > 0);
}

EVERY_ENGINE(3, reads_with_a_partly_warm_cache_agree_with_the_model) {
    static struct model m;
    const char *setting = getenv("CAIRN_SEEDS");
    unsigned seeds = setting != NULL ? (unsigned)strtoul(setting, NULL, 10) : 1;
    TEST_LIMIT(60000 * seeds);
    for (unsigned seed = 1; seed <= seeds; seed++) {
        printf("seed %u\n", seed);
        load(&m, kind, seed, KEYS);
        for (int round = 0; round < ROUNDS; round++) {
            /* A snapshot keeps deleted keys in the same file as the range that deletes them. */
            struct engine_snapshot *snapshot = engine_snapshot_new(m.f.engine);
            change_randomly(&m, round * 400);
            flush(&m);
            engine_snapshot_release(m.f.engine, snapshot);
            reopen(&m.f);
            change_randomly(&m, round * 30);
            read_randomly(&m);
            assert_ok(scan(&m, 0, 0, 1, KEYS), &m.f.error);
            assert_ok(scan(&m, 0, KEYS - 1, -1, KEYS), &m.f.error);
        }
        teardown(&m.f);
    }
}

/* ---- read errors: RocksDB's calls of pread come here ---------------------------------------- */

enum fault { FAULT_NONE, FAULT_BAD_BYTE, FAULT_BAD_SECTOR, FAULT_TRANSIENT };

/* Per thread, so that compactions are unaffected. */
static thread_local struct {
    enum fault kind;
    int countdown; /* of reads; the one at zero selects the faulty block */
    int fd;
    off_t offset;
} fault;

#ifdef __linux__
/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name) */
ssize_t pread(int fd, void *bytes, size_t len, off_t offset) {
    ssize_t got = syscall(SYS_pread64, fd, bytes, len, offset);
    if (fault.kind == FAULT_NONE || got <= 0) return got;
    if (fault.countdown-- == 0) {
        fault.fd = fd;
        fault.offset = offset;
    }
    if (fault.countdown >= 0 || fd != fault.fd || offset != fault.offset) return got;
    if (fault.kind == FAULT_BAD_BYTE) {
        ((uint8_t *)bytes)[got / 2] ^= 1;
        return got;
    }
    if (fault.kind == FAULT_TRANSIENT) fault.kind = FAULT_NONE;
    errno = EIO;
    return -1;
}
#endif

/* Repeats a full scan, with a fault in each of the blocks that it reads in turn. */
static void fail_each_block(struct model *m, enum fault kind, int direction) {
    for (int block = 0;; block++) {
        fault.kind = kind;
        fault.countdown = block;
        enum status status = scan(m, 0, direction > 0 ? 0 : KEYS - 1, direction, KEYS);
        fault.kind = FAULT_NONE;
        if (fault.countdown >= 0) {
            assert_ok(status, &m->f.error);
            assert_true(block > 20);
            return;
        }
        assert_status(kind == FAULT_BAD_BYTE ? STATUS_CORRUPT : STATUS_IO, status);
    }
}

static void check_fault_is_reported(enum fault kind) {
    static struct model m;
    harness_needs_linux("replacing a library's calls");
    TEST_LIMIT(60000);
    load(&m, "rocksdb", 1, 1200);
    m.f.options.cache_bytes = 1;
    reopen(&m.f);
    fail_each_block(&m, kind, 1);
    fail_each_block(&m, kind, -1);
    for (int i = 90; i < 1200; i += 170)
        delete_range(&m, i, i + 40);
    commit(&m.f);
    fail_each_block(&m, kind, 1);
    fail_each_block(&m, kind, -1);
    teardown(&m.f);
}

TEST("8", 3, rocksdb_reports_a_damaged_block_wherever_it_is) {
    check_fault_is_reported(FAULT_BAD_BYTE);
}

TEST("8", 3, rocksdb_reports_an_unreadable_block_wherever_it_is) {
    check_fault_is_reported(FAULT_BAD_SECTOR);
}

TEST("8", 3, rocksdb_reports_a_read_that_fails_only_once) {
    check_fault_is_reported(FAULT_TRANSIENT);
}
