/* test_plain_rocksdb.c - the plain store on RocksDB.
 *
 * RocksDB does its own I/O, so no test can cut its power. Durability and atomicity are judged by
 * its counts of log writes and syncs instead. */
#include "plain_rocksdb.h"

#include <stdio.h>
#include <stdlib.h>

#include "mem.h"
#include "property.h"

enum { MEMTABLE_BYTES = 256 * 1024, PATH_BYTES = 1024, TEXT_BYTES = 1024 };

static struct plain_rocksdb store;
static char directory[PATH_BYTES];
static struct error error;

#define PUT(key, value) ((struct plain_rocksdb_op){SLICE_LITERAL(key), SLICE_LITERAL(value), false})
#define DELETE(key) ((struct plain_rocksdb_op){SLICE_LITERAL(key), SLICE_EMPTY, true})

static void open_store(void) {
    assert_ok(plain_rocksdb_open(&store, directory, MEMTABLE_BYTES, &error), &error);
    assert_holds(0, store.db && store.read_options && store.write_options,
                 "plain_rocksdb_open must set db, read_options and write_options");
}

static void create_store(void) {
    snprintf(directory, sizeof(directory), "%s/db", harness_memory_tmpdir());
    open_store();
}

/* Clearing the pointers lets the leak checker see what was not freed. */
static void close_store(void) {
    plain_rocksdb_close(&store);
    store = (struct plain_rocksdb){0};
}

static void write_one(struct plain_rocksdb_op op) {
    assert_ok(plain_rocksdb_write(&store, &op, 1, &error), &error);
}

/* The number that follows `label` in the text of one of RocksDB's properties, after `section`. */
static unsigned long statistic(const char *property, const char *section, const char *label) {
    char *text = rocksdb_property_value(store.db, property);
    const char *at = text != NULL ? strstr(text, section) : NULL;
    if (at != NULL) at = strstr(at, label);
    assert_holds(0, at != NULL, "this RocksDB does not report %s as the test expects", property);
    unsigned long number = strtoul(at + strlen(label), NULL, 10);
    rocksdb_free(text);
    return number;
}

static unsigned long log_writes(void) {
    return statistic("rocksdb.dbstats", "Cumulative WAL", ":");
}

static unsigned long log_syncs(void) {
    return statistic("rocksdb.dbstats", "Cumulative WAL", "writes,");
}

static unsigned long memtable_entries(void) {
    return statistic("rocksdb.num-entries-active-mem-table", "", "");
}

static unsigned long unflushed_memtables(void) {
    return statistic("rocksdb.num-immutable-mem-table", "", "");
}

static unsigned long sstable_bytes(void) {
    return statistic("rocksdb.live-sst-files-size", "", "");
}

static unsigned long pinned_bytes(void) {
    return statistic("rocksdb.block-cache-pinned-usage", "", "");
}

/* If it is read-only, RocksDB refuses every write and flush. */
static void reopen_with_defaults(bool read_only) {
    char *message = NULL;
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_close(store.db);
    store.db = read_only ? rocksdb_open_for_read_only(options, directory, false, &message)
                         : rocksdb_open(options, directory, &message);
    rocksdb_options_destroy(options);
    assert_ok(plain_rocksdb_status(message, &error), &error);
}

/* A store in which "a" is readable, and "b" lies in a corrupt block of an SSTable. */
static void create_corrupt_store(void) {
    uint8_t noise[8192]; /* fills a block, and does not compress */
    uint32_t state = 1;
    for (size_t i = 0; i < sizeof(noise); i++) {
        state = state * 1664525 + 1013904223;
        noise[i] = (uint8_t)(state >> 24);
    }
    create_store();
    reopen_with_defaults(false); /* the learner's options may lay the keys out otherwise */
    write_one((struct plain_rocksdb_op){SLICE_LITERAL("a"), slice_of(noise, sizeof(noise)), false});
    write_one((struct plain_rocksdb_op){SLICE_LITERAL("b"), slice_of(noise, sizeof(noise)), false});
    rocksdb_compact_range(store.db, NULL, 0, NULL, 0);
    const rocksdb_livefiles_t *files = rocksdb_livefiles(store.db);
    assert_int_equal(1, rocksdb_livefiles_count(files));
    char *path = mem_printf("%s/%s", directory, rocksdb_livefiles_name(files, 0));
    rocksdb_livefiles_destroy(files);
    close_store();
    FILE *file = fopen(path, "r+b");
    assert_non_null(file);
    assert_int_equal(0, fseek(file, sizeof(noise) * 3 / 2, SEEK_SET));
    fputs("corruption", file);
    assert_int_equal(0, fclose(file));
    mem_free(path);
    open_store();
}

static void expect_failure(enum status status, const char *call, const char *message) {
    assert_holds(4, status == STATUS_IO, "%s returned %s instead of IO", call, status_name(status));
    assert_holds(4, strstr(error.message, message) != NULL, "%s lost RocksDB's message", call);
}

/* A get must see the effect of `op`, which is the last write of its key. */
static void expect_get(struct plain_rocksdb_op op) {
    struct buf value = BUF_INIT;
    char key[TEXT_BYTES];
    slice_print(op.key, key, sizeof(key));
    buf_append_string(&value, "(old contents of the buffer)");
    enum status status = plain_rocksdb_get(&store, op.key, &value, &error);
    enum status expected = op.is_delete ? STATUS_NOT_FOUND : STATUS_OK;
    assert_holds(0, status == expected, "the key \"%s\" %s, but get returned %s", key,
                 op.is_delete ? "was deleted or never put" : "was put", status_name(status));
    if (!op.is_delete) assert_slice_equal(op.value, buf_slice(&value));
    buf_deinit(&value);
}

struct rows {
    char text[TEXT_BYTES]; /* "a=1 b=2" */
    size_t wanted;         /* how many more the visitor accepts */
};

static bool add_row(void *arg, struct slice key, struct slice value) {
    struct rows *rows = arg;
    char key_text[32], value_text[32];
    size_t len = strlen(rows->text);
    assert_holds(0, rows->wanted > 0, "the scan continued after the visitor had returned false");
    snprintf(rows->text + len, sizeof(rows->text) - len, "%s%s=%s", len > 0 ? " " : "",
             slice_print(key, key_text, sizeof(key_text)),
             slice_print(value, value_text, sizeof(value_text)));
    return --rows->wanted > 0;
}

static void expect_scan(struct slice start, struct slice end, size_t wanted, const char *expected) {
    struct rows rows = {.wanted = wanted};
    assert_ok(plain_rocksdb_scan(&store, start, end, add_row, &rows, &error), &error);
    assert_holds(3, strcmp(expected, rows.text) == 0,
                 "the scan from %s to %s visited [%s] instead of [%s]", quoted(start), quoted(end),
                 rows.text, expected);
}

TEST("store.1", 0, open_creates_a_database) {
    create_store();
    assert_int_equal(0, memtable_entries());
    rocksdb_close(store.db);
    rocksdb_readoptions_destroy(store.read_options);
    rocksdb_writeoptions_destroy(store.write_options);
}

TEST("store.2", 0, close_unlocks_the_directory) {
    create_store();
    close_store();
    open_store();
    close_store();
}

TEST("store.2", 4, opening_a_locked_directory_fails) {
    create_store();
    struct plain_rocksdb *second = MEM_NEW(struct plain_rocksdb);
    expect_failure(plain_rocksdb_open(second, directory, MEMTABLE_BYTES, &error),
                   "opening a locked directory", "LOCK");
    mem_free(second);
    close_store();
}

TEST("store.3", 1, every_write_syncs_the_log) {
    create_store();
    write_one(PUT("a", "1"));
    write_one(DELETE("a"));
    assert_holds(1, log_syncs() == 2, "2 writes synced the log %lu times; check the write options",
                 log_syncs());
    close_store();
}

TEST("store.3", 2, a_batch_is_one_log_record) {
    create_store();
    struct plain_rocksdb_op ops[] = {PUT("alice", "50"), PUT("bob", "150"), DELETE("carol")};
    assert_ok(plain_rocksdb_write(&store, ops, ARRAY_LEN(ops), &error), &error);
    assert_holds(2, log_writes() == 1, "one batch became %lu log records", log_writes());
    assert_holds(0, memtable_entries() == 3, "3 operations left %lu entries in the memtable",
                 memtable_entries());
    close_store();
}

TEST("store.3", 0, the_memtable_keeps_to_its_size) {
    static const char quarter[MEMTABLE_BYTES / 4];
    create_store();
    for (int i = 0; i < 8; i++)
        write_one((struct plain_rocksdb_op){.value = slice_of(quarter, sizeof(quarter))});
    assert_holds(0, memtable_entries() < 8, "the memtable has grown to twice memtable_bytes");
    close_store();
}

TEST("store.3", 4, a_failed_write_is_reported) {
    create_store();
    reopen_with_defaults(true);
    expect_failure(plain_rocksdb_write(&store, &PUT("a", "1"), 1, &error),
                   "a write that RocksDB refused", "read only");
    close_store();
}

TEST("store.4", 0, get_returns_the_newest_value) {
    create_store();
    expect_get(DELETE("stone"));
    struct plain_rocksdb_op ops[] = {PUT("stone", "granite"), PUT("stone", "slate"),
                                     DELETE("stone")};
    for (size_t i = 0; i < ARRAY_LEN(ops); i++) {
        write_one(ops[i]);
        expect_get(ops[i]);
    }
    close_store();
}

TEST("store.4", 0, keys_and_values_may_be_empty_or_long_or_hold_zero_bytes) {
    static const char zeros[70000];
    struct slice long_bytes = slice_of(zeros, sizeof(zeros));
    struct plain_rocksdb_op ops[] = {PUT("empty value", ""), PUT("", "empty key"),
                                     PUT("a", "1"),          PUT("a\0b", "2\0x"),
                                     DELETE("a\0"),          {long_bytes, long_bytes, false}};
    create_store();
    assert_ok(plain_rocksdb_write(&store, ops, ARRAY_LEN(ops), &error), &error);
    for (size_t i = 0; i < ARRAY_LEN(ops); i++)
        expect_get(ops[i]);
    close_store();
}

TEST("store.4", 2, the_last_operation_of_a_batch_on_a_key_wins) {
    create_store();
    struct plain_rocksdb_op ops[] = {PUT("a", "1"), DELETE("b"), DELETE("a"), PUT("b", "2")};
    assert_ok(plain_rocksdb_write(&store, ops, ARRAY_LEN(ops), &error), &error);
    expect_get(DELETE("a"));
    expect_get(PUT("b", "2"));
    close_store();
}

TEST("store.4", 4, get_reports_a_corrupt_sstable) {
    struct buf value = BUF_INIT;
    create_corrupt_store();
    expect_failure(plain_rocksdb_get(&store, SLICE_LITERAL("b"), &value, &error),
                   "a get from a corrupt file", "Corruption");
    buf_deinit(&value);
    close_store();
}

/* An iterator pins the block that it is on. This test comes first, because RocksDB may abort when
 * it is closed with an iterator left open. */
TEST("store.5", 0, a_scan_that_ends_early_destroys_its_iterator) {
    create_store();
    write_one(PUT("a", "1"));
    write_one(PUT("b", "2"));
    rocksdb_compact_range(store.db, NULL, 0, NULL, 0);
    unsigned long before = pinned_bytes();
    expect_scan(SLICE_EMPTY, SLICE_LITERAL("aa"), 9, "a=1");
    assert_holds(0, pinned_bytes() <= before,
                 "the scan reached `end`, and did not destroy its iterator");
    expect_scan(SLICE_EMPTY, SLICE_LITERAL("z"), 1, "a=1");
    assert_holds(0, pinned_bytes() <= before,
                 "the visitor returned false, and the scan did not destroy its iterator");
    close_store();
}

TEST("store.5", 3, scan_visits_its_range_in_order) {
    create_store();
    write_one(PUT("c", "3"));
    write_one(PUT("a", "1"));
    write_one(PUT("b", "2"));
    expect_scan(SLICE_LITERAL("a"), SLICE_LITERAL("c"), 9, "a=1 b=2");
    expect_scan(SLICE_LITERAL("aa"), SLICE_LITERAL("bb"), 9, "b=2");
    expect_scan(SLICE_LITERAL("c"), SLICE_LITERAL("a"), 9, "");
    expect_scan(SLICE_LITERAL("b"), SLICE_LITERAL(""), 9, "b=2 c=3");
    expect_scan(SLICE_EMPTY, SLICE_EMPTY, 9, "a=1 b=2 c=3");
    expect_scan(SLICE_EMPTY, SLICE_EMPTY, 2, "a=1 b=2");
    close_store();
}

TEST("store.5", 3, a_scan_compares_every_byte_of_its_bounds) {
    create_store();
    write_one(PUT("a", "1"));
    write_one(PUT("a\0b", "2"));
    write_one(PUT("a\0d", "3"));
    write_one(PUT("a\x80", "4"));
    expect_scan(SLICE_EMPTY, SLICE_LITERAL("a\0c"), 9, "a=1 a\\x00b=2");
    expect_scan(SLICE_EMPTY, SLICE_LITERAL("a\0"), 9, "a=1");
    expect_scan(SLICE_EMPTY, SLICE_LITERAL("\0"), 9, "");
    expect_scan(SLICE_LITERAL("a\0c"), SLICE_LITERAL("az"), 9, "a\\x00d=3");
    expect_scan(SLICE_LITERAL("az"), SLICE_LITERAL("\xff"), 9, "a\\x80=4");
    close_store();
}

TEST("store.5", 4, scan_reports_a_corrupt_sstable) {
    const struct {
        const char *start, *end, *call;
    } scans[] = {{"", "", "a scan that reached a corrupt block"},
                 {"a", "c", "a scan with an end that reached a corrupt block"},
                 {"b", "", "a scan that began in a corrupt block"},
                 {"b", "c", "a scan with an end that began in a corrupt block"}};
    create_corrupt_store();
    for (size_t i = 0; i < ARRAY_LEN(scans); i++) {
        struct rows rows = {.wanted = 9};
        struct slice start = slice_of_string(scans[i].start), end = slice_of_string(scans[i].end);
        error = (struct error){0};
        expect_failure(plain_rocksdb_scan(&store, start, end, add_row, &rows, &error),
                       scans[i].call, "Corruption");
    }
    close_store();
}

TEST("store.6", 0, flush_moves_the_memtable_into_an_sstable) {
    create_store();
    for (unsigned long flushes = 1; flushes <= 3; flushes++) {
        write_one(PUT("stone", "granite"));
        assert_ok(plain_rocksdb_flush(&store, &error), &error);
        assert_holds(0, memtable_entries() + unflushed_memtables() == 0 && sstable_bytes() > 0,
                     "when flush %lu returned, the write was not in an SSTable yet", flushes);
    }
    close_store();
}

TEST("store.6", 4, a_failed_flush_is_reported) {
    create_store();
    reopen_with_defaults(true);
    expect_failure(plain_rocksdb_flush(&store, &error), "a flush that RocksDB refused",
                   "read only");
    close_store();
}

/* The model holds the last write of each key, in key order. */
enum { MODEL_KEYS = 6, BATCH_MAX = 4 };

static void write_random_batch(struct plain_rocksdb_op *model) {
    struct plain_rocksdb_op ops[BATCH_MAX] = {0};
    size_t count = 0;
    note("write a batch:");
    for (; count < BATCH_MAX && draw_more(count, BATCH_MAX); count++) {
        struct plain_rocksdb_op *op = &model[draw_below(MODEL_KEYS)];
        op->is_delete = draw_chance(30);
        op->value = draw_slice(3, NULL);
        note("  %s %s %s", op->is_delete ? "delete" : "put", quoted(op->key),
             op->is_delete ? "" : quoted(op->value));
        ops[count] = *op;
    }
    unsigned long syncs = log_syncs();
    assert_ok(plain_rocksdb_write(&store, ops, count, &error), &error);
    assert_holds(1, count == 0 || log_syncs() > syncs, "the batch did not sync the log");
}

static void scan_random_range(const struct plain_rocksdb_op *model) {
    size_t start = draw_below(MODEL_KEYS);
    size_t end = draw_below(MODEL_KEYS); /* key 0 is empty, which means no limit */
    size_t wanted = MODEL_KEYS - draw_below(MODEL_KEYS);
    struct rows expected = {.wanted = wanted};
    for (size_t i = start; i < (end > 0 ? end : MODEL_KEYS); i++)
        if (!model[i].is_delete && !add_row(&expected, model[i].key, model[i].value)) break;
    note("scan from %s to %s, for at most %zu rows", quoted(model[start].key),
         quoted(model[end].key), wanted);
    expect_scan(model[start].key, model[end].key, wanted, expected.text);
}

PROPERTY_TEST("store.6", 0, random_batches_flushes_and_restarts_agree_with_an_array, 20) {
    struct plain_rocksdb_op model[MODEL_KEYS] = {DELETE(""),     DELETE("a"),  DELETE("a\0"),
                                                 DELETE("a\0b"), DELETE("ab"), DELETE("\xff")};
    create_store();
    for (size_t i = 0; draw_more(i, 40); i++) {
        write_random_batch(model);
        if (draw_chance(10)) {
            note("flush");
            assert_ok(plain_rocksdb_flush(&store, &error), &error);
        }
        if (draw_chance(5)) {
            note("close and open");
            close_store();
            open_store();
        }
        for (size_t key = 0; key < MODEL_KEYS; key++)
            expect_get(model[key]);
        scan_random_range(model);
    }
    close_store();
}
