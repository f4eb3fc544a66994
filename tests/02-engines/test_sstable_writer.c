/* test_sstable_writer.c - tables in the making: what the index says of each block. */
#include "sstable_writer.h"

#include <stdio.h>

#include "codec.h"
#include "harness.h"
#include "internal_key.h"

/* "stone 007" for the eighth entry. */
static struct slice key_of(struct buf *out, size_t i) {
    char user[16];
    int len = snprintf(user, sizeof(user), "stone %03zu", i);
    return internal_key_make(out, slice_of(user, (size_t)len), 7, WRITE_PUT);
}

/* The entry of the index on which `it` stands: the block's last key, and where the block lies. */
static void expect_block(const struct block_iterator *it, int number, struct slice last_key,
                         uint64_t offset, uint64_t len) {
    if (!it->valid)
        fail_msg("two blocks were finished, but the index has %d entries; it needs one per block",
                 number - 1);
    struct slice found = internal_key_user(buf_slice(&it->key));
    struct slice expected = internal_key_user(last_key);
    if (!slice_equal(expected, found))
        fail_msg("block %d ends with %.*s, but its index key is %.*s", number, (int)expected.len,
                 (const char *)expected.data, (int)found.len, (const char *)found.data);
    struct reader reader = reader_of(it->value);
    uint64_t found_offset = get_varint(&reader), found_len = get_varint(&reader);
    if (!reader_done(&reader) || found_offset != offset || found_len != len)
        fail_msg("block %d is at offset %d and has %d bytes; the index says at %d, %d bytes",
                 number, (int)offset, (int)len, (int)found_offset, (int)found_len);
}

TEST("sstables", 0, index_names_each_block_by_its_last_key_and_its_place) {
    struct sstable_writer writer;
    struct buf key = BUF_INIT, last = BUF_INIT;
    uint8_t value[500] = {0};
    uint64_t starts[3] = {0};
    size_t last_entries[2] = {0};
    sstable_writer_init(&writer);
    for (size_t i = 0, ended = 0; ended < 2; i++) {
        size_t before = writer.out.len;
        sstable_writer_add(&writer, key_of(&key, i), slice_of(value, sizeof(value)));
        if (i > 100) fail_msg("a hundred 500-byte values were added, but no block was finished");
        if (writer.out.len == before) continue;
        last_entries[ended++] = i;
        starts[ended] = writer.out.len;
    }
    struct block_iterator it = {0};
    block_iterator_init(&it, block_builder_finish(&writer.index));
    block_iterator_seek_first(&it);
    for (int i = 0; i < 2; i++) {
        expect_block(&it, i + 1, key_of(&last, last_entries[i]), starts[i],
                     starts[i + 1] - starts[i] - SSTABLE_CHECKSUM_BYTES);
        block_iterator_next(&it);
    }
    block_iterator_deinit(&it);
    buf_deinit(&key);
    buf_deinit(&last);
    sstable_writer_deinit(&writer);
}
