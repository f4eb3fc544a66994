/* test_sstable_reader.c - tables: read both ways, damaged, read without waiting. */
#include "sstable_format.h"

#include <stdio.h>

#include "env_uv.h"
#include "internal_key.h"
#include "property.h"
#include "sstable_reader.h"
#include "sstable_writer.h"

/* Key 2i of 00000..: odd numbers are never there. */
static struct slice key_of(struct buf *out, size_t i) {
    char user[16];
    int len = snprintf(user, sizeof(user), "key%05zu", i);
    return internal_key_make(out, slice_of(user, (size_t)len), 7, WRITE_PUT);
}

enum { TABLE_KEYS = 2000 };

struct shelf_of_tables {
    struct env *env;
    char path[512];
    struct error error;
    struct buf bytes;
};

static void write_file(struct shelf_of_tables *f, struct slice bytes, struct file **file) {
    assert_ok(env_file_open(f->env, f->path, FILE_READ_WRITE, file, &f->error), &f->error);
    assert_ok(file_truncate(*file, 0, &f->error), &f->error);
    assert_ok(file_write_at(*file, 0, bytes, &f->error), &f->error);
}

static void setup(struct shelf_of_tables *f) {
    memset(f, 0, sizeof(*f));
    struct log log;
    log_init_null(&log);
    f->env = env_uv_new(&log);
    snprintf(f->path, sizeof(f->path), "%s/000001.sst", harness_memory_tmpdir());
    struct sstable_writer writer;
    struct buf key = BUF_INIT;
    sstable_writer_init(&writer);
    for (size_t i = 0; i < TABLE_KEYS; i++)
        sstable_writer_add(&writer, key_of(&key, 2 * i), slice_of(&i, sizeof(i)));
    sstable_writer_finish(&writer);
    assert_int_equal(writer.out.len, sstable_writer_bytes(&writer));
    buf_swap(&f->bytes, &writer.out);
    buf_deinit(&key);
    sstable_writer_deinit(&writer);
}

static void teardown(struct shelf_of_tables *f) {
    buf_deinit(&f->bytes);
    env_uv_free(f->env);
}

static struct sstable *open_table(struct shelf_of_tables *f) {
    struct file *file;
    struct sstable *table;
    write_file(f, buf_slice(&f->bytes), &file);
    assert_ok(sstable_open(file, 1, &table, &f->error), &f->error);
    return table;
}

static const struct block_access alone = {0};

TEST("sstables", 1, table_gives_back_its_entries_both_ways) {
    struct shelf_of_tables f;
    setup(&f);
    struct sstable *table = open_table(&f);
    struct sstable_iterator it;
    struct buf key = BUF_INIT;
    assert_int_equal(TABLE_KEYS, sstable_entries(table));
    sstable_iterator_init(&it, table, &alone);
    size_t i = 0;
    for (sstable_iterator_seek_first(&it); it.valid; sstable_iterator_next(&it), i++)
        assert_slice_equal(key_of(&key, 2 * i), sstable_iterator_key(&it));
    assert_int_equal(TABLE_KEYS, i);
    for (sstable_iterator_seek_last(&it); it.valid; sstable_iterator_prev(&it))
        assert_slice_equal(key_of(&key, 2 * --i), sstable_iterator_key(&it));
    assert_int_equal(0, i);
    for (size_t k = 0; k < 2 * TABLE_KEYS; k++) {
        sstable_iterator_seek(&it, key_of(&key, k));
        assert_int_equal(k < 2 * TABLE_KEYS - 1, it.valid);
        if (it.valid) assert_slice_equal(key_of(&key, (k + 1) / 2 * 2), sstable_iterator_key(&it));
        sstable_iterator_seek_for_prev(&it, key_of(&key, k));
        assert_true(it.valid);
        assert_slice_equal(key_of(&key, k / 2 * 2), sstable_iterator_key(&it));
    }
    assert_status(STATUS_OK, it.status);
    sstable_iterator_deinit(&it);
    buf_deinit(&key);
    sstable_close(table);
    teardown(&f);
}

/* Opens and reads all; the first failure. */
static enum status read_all(struct shelf_of_tables *f, struct slice bytes) {
    struct file *file;
    struct sstable *table;
    write_file(f, bytes, &file);
    enum status status = sstable_open(file, 1, &table, &f->error);
    if (status != STATUS_OK) {
        file_close(file);
        return status;
    }
    struct sstable_iterator it;
    sstable_iterator_init(&it, table, &alone);
    for (sstable_iterator_seek_first(&it); it.valid; sstable_iterator_next(&it)) {
    }
    status = it.status;
    if (status != STATUS_OK) f->error = it.error;
    sstable_iterator_deinit(&it);
    sstable_close(table);
    return status;
}

TEST("sstables", 3, damage_anywhere_in_a_table_is_corrupt_and_names_file_and_offset) {
    struct shelf_of_tables f;
    setup(&f);
    size_t step = f.bytes.len / 300;
    assert_status(STATUS_OK, read_all(&f, buf_slice(&f.bytes)));
    for (size_t at = 0; at<f.bytes.len; at += at + 80> f.bytes.len ? 1 : step) {
        f.bytes.data[at] ^= 0x40;
        if (read_all(&f, buf_slice(&f.bytes)) != STATUS_CORRUPT)
            fail_msg("a bit was flipped at byte %zu of the table, but no corruption was reported",
                     at);
        if (strstr(f.error.message, "000001.sst") == NULL ||
            strstr(f.error.message, "offset") == NULL)
            fail_msg("\"%s\" does not say which file is damaged, and where", f.error.message);
        f.bytes.data[at] ^= 0x40;
    }
    for (size_t cut = 1; cut < f.bytes.len; cut += step)
        if (read_all(&f, slice_of(f.bytes.data, f.bytes.len - cut)) != STATUS_CORRUPT)
            fail_msg("the last %zu bytes of the table are missing, and no error was reported", cut);
    teardown(&f);
}

/* Two data blocks of the same length, checksums included. */
static void find_alike(size_t *first, size_t *second, size_t *len) {
    size_t starts[TABLE_KEYS], count = 0;
    struct sstable_writer writer;
    struct buf key = BUF_INIT;
    sstable_writer_init(&writer);
    starts[count++] = 0;
    for (size_t i = 0; i < TABLE_KEYS; i++) {
        sstable_writer_add(&writer, key_of(&key, 2 * i), slice_of(&i, sizeof(i)));
        if (writer.out.len > starts[count - 1]) starts[count++] = writer.out.len;
    }
    sstable_writer_deinit(&writer);
    buf_deinit(&key);
    for (size_t a = 0; a + 1 < count; a++) {
        for (size_t b = a + 1; b + 1 < count; b++) {
            *first = starts[a], *second = starts[b], *len = starts[a + 1] - starts[a];
            if (starts[b + 1] - starts[b] == *len) return;
        }
    }
    fail_msg("no two blocks of the table are alike");
}

TEST("sstables", 3, block_that_lies_in_the_place_of_another_is_corrupt) {
    struct shelf_of_tables f;
    setup(&f);
    size_t first = 0, second = 0, len = 0;
    find_alike(&first, &second, &len);
    memmove(f.bytes.data + second, f.bytes.data + first, len);
    if (read_all(&f, buf_slice(&f.bytes)) != STATUS_CORRUPT)
        fail_msg("the block at offset %zu was copied to offset %zu, and reading it there reported "
                 "no corruption",
                 first, second);
    teardown(&f);
}

TEST("sstables", 0, reader_without_wait_gets_only_what_is_in_the_cache) {
    struct shelf_of_tables f;
    setup(&f);
    struct sstable *table = open_table(&f);
    struct block_cache *cache = block_cache_new(1 << 20);
    struct block_shelf shelf = {.limit_bytes = 1 << 20};
    struct sstable_iterator it;
    struct buf key = BUF_INIT;
    struct block_access no_wait = {.cache = cache, .no_wait = true};
    sstable_iterator_init(&it, table, &no_wait);
    sstable_iterator_seek(&it, key_of(&key, 10));
    assert_status(STATUS_WOULD_BLOCK, it.status);
    struct sstable_iterator worker;
    sstable_iterator_init(&worker, table, &(struct block_access){.shelf = &shelf});
    sstable_iterator_seek(&worker, key_of(&key, 10));
    assert_true(worker.valid);
    sstable_iterator_deinit(&worker);
    block_shelf_empty_into(&shelf, cache);
    sstable_iterator_seek(&it, key_of(&key, 10));
    assert_true(it.valid);
    sstable_iterator_seek(&it, key_of(&key, 2 * TABLE_KEYS - 2));
    assert_status(STATUS_WOULD_BLOCK, it.status);
    sstable_iterator_deinit(&it);
    buf_deinit(&key);
    block_cache_free(cache);
    sstable_close(table);
    teardown(&f);
}

/* After the table was opened. Returns the file's new length, or the offset of the changed byte. */
static size_t harm_data_blocks(struct shelf_of_tables *f, struct file *file, size_t data_bytes) {
    size_t at = (size_t)draw_u64(0, data_bytes - 1);
    if (draw_bool()) {
        note("the file is truncated to %zu bytes", at);
        assert_ok(file_truncate(file, at, &f->error), &f->error);
    } else {
        note("byte %zu of the file is changed", at);
        assert_ok(
            file_write_at(file, at, slice_of(&(uint8_t){f->bytes.data[at] ^ 1}, 1), &f->error),
            &f->error);
    }
    return at;
}

PROPERTY_TEST("sstables", 3, random_table_is_read_back_up_to_its_first_damaged_block, 150) {
    static const uint8_t zeros[5000];
    struct shelf_of_tables f = {0};
    struct log log;
    log_init_null(&log);
    f.env = env_uv_new(&log);
    snprintf(f.path, sizeof(f.path), "%s/000001.sst", harness_memory_tmpdir());
    struct sstable_writer writer;
    struct buf key = BUF_INIT;
    size_t count = 0, lens[12], blocks[12]; /* of each value; the offset of its block */
    sstable_writer_init(&writer);
    do {
        lens[count] = (size_t)draw_u64(0, sizeof(zeros));
        blocks[count] = writer.out.len;
        note("sstable_writer_add(writer, \"key%05zu\", a value of %zu bytes)", count, lens[count]);
        sstable_writer_add(&writer, key_of(&key, count), slice_of(zeros, lens[count]));
    } while (draw_more(count++, 11));
    size_t ended_bytes = writer.out.len, harmed = SIZE_MAX, bad_block = SIZE_MAX;
    sstable_writer_finish(&writer);
    buf_swap(&f.bytes, &writer.out);
    struct file *file;
    struct sstable *table;
    write_file(&f, buf_slice(&f.bytes), &file);
    assert_ok(sstable_open(file, 1, &table, &f.error), &f.error);
    if (draw_bool() && ended_bytes > 0) harmed = harm_data_blocks(&f, file, ended_bytes);
    for (size_t i = 0; i < count && harmed != SIZE_MAX && blocks[i] <= harmed; i++)
        bad_block = blocks[i];

    struct sstable_iterator it;
    sstable_iterator_init(&it, table, &alone);
    for (size_t i = 0; i < count && blocks[i] < bad_block; i++) {
        sstable_iterator_seek(&it, key_of(&key, i));
        assert_ok(it.status, &it.error);
        assert_holds(1, it.valid && slice_equal(buf_slice(&key), buf_slice(&it.block.key)),
                     "a seek does not find key%05zu", i);
        assert_model(1, lens[i], it.block.value.len);
    }
    for (sstable_iterator_seek_first(&it); it.valid;)
        sstable_iterator_next(&it);
    assert_status(harmed == SIZE_MAX ? STATUS_OK : STATUS_CORRUPT, it.status);
    char offset[40];
    snprintf(offset, sizeof(offset), "offset %zu", bad_block);
    assert_holds(3, harmed == SIZE_MAX || strstr(it.error.message, offset),
                 "the message \"%s\" does not name %s", it.error.message, offset);
    sstable_iterator_deinit(&it);
    sstable_close(table);
    sstable_writer_deinit(&writer);
    buf_deinit(&key);
    teardown(&f);
}
