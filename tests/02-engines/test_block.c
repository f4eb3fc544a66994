/* test_block.c - blocks: built, walked, searched, damaged. */
#include "block.h"

#include <stdio.h>

#include "codec.h"
#include "internal_key.h"
#include "mem.h"
#include "prng.h"
#include "property.h"

/* Key 2i of 00000..: odd numbers are never there. */
static struct slice key_of(struct buf *out, size_t i) {
    char user[16];
    int len = snprintf(user, sizeof(user), "key%05zu", i);
    return internal_key_make(out, slice_of(user, (size_t)len), 7, WRITE_PUT);
}

static void build_block(struct block_builder *builder, size_t count) {
    struct buf key = BUF_INIT;
    block_builder_init(builder);
    for (size_t i = 0; i < count; i++)
        block_builder_add(builder, key_of(&key, 2 * i), slice_of(&i, sizeof(i)));
    buf_deinit(&key);
}

/* Where the iterator stands after `move`, in a block of `count` entries; i beyond them: nowhere. */
static void expect_entry(const struct block_iterator *it, size_t count, long i, const char *move) {
    struct buf key = BUF_INIT;
    bool inside = i >= 0 && i < (long)count;
    struct slice expected =
        inside ? internal_key_user(key_of(&key, 2 * (size_t)i)) : SLICE_LITERAL("no entry");
    struct slice found =
        it->valid ? internal_key_user(buf_slice(&it->key)) : SLICE_LITERAL("no entry");
    if (it->corrupt)
        fail_msg("in a block of %zu entries, %s finds an entry with invalid lengths", count, move);
    if (!slice_equal(expected, found))
        fail_msg("in a block of %zu entries, %s goes to %.*s, not to %.*s", count, move,
                 (int)found.len, (const char *)found.data, (int)expected.len,
                 (const char *)expected.data);
    if (inside) assert_slice_equal(slice_of(&i, sizeof(i)), it->value);
    buf_deinit(&key);
}

/* An entry's three lengths, as block.h lays them out. */
static void expect_lengths(struct slice *rest, const char *key, unsigned shared, unsigned unshared,
                           unsigned value_bytes) {
    struct reader reader = reader_of(*rest);
    unsigned found[3];
    for (int i = 0; i < 3; i++)
        found[i] = (unsigned)get_varint(&reader);
    if (found[0] != shared || found[1] != unshared || found[2] != value_bytes)
        fail_msg("%s should have %u shared key bytes, %u unshared key bytes and %u value bytes. "
                 "The entry says %u, %u and %u",
                 key, shared, unshared, value_bytes, found[0], found[1], found[2]);
    (void)get_raw(&reader, unshared + value_bytes);
    *rest = slice_of(reader.data, reader.len);
}

TEST("sstables", 0, block_grows_as_in_the_example_of_the_lesson) {
    static const char *const stones[][2] = {
        {"granite", "hard"}, {"granodiorite", "hard, too"}, {"gravel", "loose"}, {"slate", "flat"}};
    struct block_builder builder;
    struct buf key = BUF_INIT;
    block_builder_init(&builder);
    for (size_t i = 0; i < ARRAY_LEN(stones); i++)
        block_builder_add(&builder,
                          internal_key_make(&key, slice_of_string(stones[i][0]), i + 1, WRITE_PUT),
                          slice_of_string(stones[i][1]));
    struct slice rest = buf_slice(&builder.bytes);
    expect_lengths(&rest, "granite", 0, 16, 4);
    expect_lengths(&rest, "granodiorite", 4, 17, 9);
    expect_lengths(&rest, "gravel", 3, 12, 5);
    expect_lengths(&rest, "slate", 0, 14, 4);
    if (rest.len != 0) fail_msg("the four entries are followed by %zu extra bytes", rest.len);
    buf_deinit(&key);
    block_builder_deinit(&builder);
}

TEST("sstables", 2, every_sixteenth_entry_stores_its_whole_key) {
    struct block_builder builder;
    build_block(&builder, 33);
    struct slice entries = buf_slice(&builder.bytes), restarts = buf_slice(&builder.restarts);
    if (restarts.len != 3 * sizeof(uint32_t))
        fail_msg("a block of 33 entries has %zu restart points, not 3: the entries 0, 16 and 32",
                 restarts.len / sizeof(uint32_t));
    for (size_t i = 0; i < 3; i++) {
        size_t offset = load_u32le(restarts.data + i * sizeof(uint32_t));
        if (offset >= entries.len || entries.data[offset] != 0)
            fail_msg("restart point %zu shares bytes with the previous key, so a search cannot "
                     "start there",
                     i);
    }
    block_builder_deinit(&builder);
}

TEST("sstables", 1, block_gives_back_its_entries_both_ways_for_any_number_of_them) {
    static const size_t counts[] = {0, 1, 2, 15, 16, 17, 32, 33, 100};
    for (size_t c = 0; c < ARRAY_LEN(counts); c++) {
        struct block_builder builder;
        struct block_iterator it = {0};
        long count = (long)counts[c];
        build_block(&builder, counts[c]);
        size_t expected = block_builder_bytes(&builder);
        struct slice block = block_builder_finish(&builder);
        assert_int_equal(expected, block.len);
        block_iterator_init(&it, block);
        long i = 0;
        for (block_iterator_seek_first(&it); it.valid; block_iterator_next(&it))
            expect_entry(&it, counts[c], i++, "a step forwards");
        assert_int_equal(count, i);
        for (block_iterator_seek_last(&it); it.valid; block_iterator_prev(&it))
            expect_entry(&it, counts[c], --i, "a step backwards");
        assert_int_equal(0, i);
        block_iterator_deinit(&it);
        block_builder_deinit(&builder);
    }
}

TEST("sstables", 1, block_finds_the_nearest_key_on_either_side) {
    enum { COUNT = 50 };
    struct block_builder builder;
    struct block_iterator it = {0};
    struct buf key = BUF_INIT;
    build_block(&builder, COUNT);
    block_iterator_init(&it, block_builder_finish(&builder));
    for (long k = 0; k < 2 * COUNT + 2; k++) {
        char move[48];
        snprintf(move, sizeof(move), "seek(key%05ld)", k);
        block_iterator_seek(&it, key_of(&key, (size_t)k));
        expect_entry(&it, COUNT, (k + 1) / 2, move);
        snprintf(move, sizeof(move), "seek_for_prev(key%05ld)", k);
        block_iterator_seek_for_prev(&it, key_of(&key, (size_t)k));
        expect_entry(&it, COUNT, k / 2 < COUNT ? k / 2 : COUNT - 1, move);
    }
    buf_deinit(&key);
    block_iterator_deinit(&it);
    block_builder_deinit(&builder);
}

TEST("sstables", 0, keys_that_begin_alike_take_less_room) {
    struct block_builder builder;
    build_block(&builder, 100);
    size_t plain = 100 * (8 + INTERNAL_KEY_TRAILER_BYTES + sizeof(size_t) + 3);
    if (block_builder_bytes(&builder) >= plain)
        fail_msg("a hundred keys with a common prefix take %zu bytes, no less than the %zu without "
                 "compression",
                 block_builder_bytes(&builder), plain);
    block_builder_deinit(&builder);
}

TEST("sstables", 3, no_damage_to_a_block_leads_outside_it) {
    struct block_builder builder;
    struct prng prng;
    build_block(&builder, 40);
    prng_seed(&prng, 3);
    struct slice good = block_builder_finish(&builder);
    for (int round = 0; round < 3000; round++) {
        struct block_iterator it = {0};
        struct buf key = BUF_INIT;
        size_t len = round % 3 == 0 ? (size_t)prng_below(&prng, good.len) : good.len;
        uint8_t *bytes = mem_dup(good.data, len > 0 ? len : 1); /* its end is its end, for ASan */
        for (int k = 0; k < 3 && len > 0; k++)
            bytes[prng_below(&prng, len)] = (uint8_t)prng_u64(&prng);
        block_iterator_init(&it, slice_of(bytes, len));
        int steps = 0;
        for (block_iterator_seek_first(&it); it.valid && steps < 100; block_iterator_next(&it)) {
            bool inside = it.value.data >= bytes && it.value.data + it.value.len <= bytes + len;
            if (!inside && it.value.len > 0) fail_msg("a value lies outside the damaged block");
            steps++;
        }
        block_iterator_seek(&it, key_of(&key, (size_t)prng_below(&prng, 90)));
        for (block_iterator_seek_last(&it); it.valid && steps < 200; block_iterator_prev(&it))
            steps++;
        block_iterator_deinit(&it);
        buf_deinit(&key);
        mem_free(bytes);
    }
    block_builder_deinit(&builder);
}

/* Entry i has the user key of entry i - 1 or a larger one, and an older version. */
static struct slice version_of(struct buf *out, size_t prefix_bytes, size_t letter,
                               uint64_t sequence) {
    char user[201];
    memset(user, 'k', prefix_bytes);
    user[prefix_bytes] = (char)('0' + letter);
    return internal_key_make(out, slice_of(user, prefix_bytes + 1), sequence, WRITE_PUT);
}

static void add_in_the_documented_format(struct buf *out, struct slice previous, struct slice key,
                                         struct slice value) {
    size_t shared = 0;
    while (shared < previous.len && previous.data[shared] == key.data[shared])
        shared++;
    put_varint(out, shared);
    put_varint(out, key.len - shared);
    put_varint(out, value.len);
    buf_append_slice(out, slice_from(key, shared));
    buf_append_slice(out, value);
}

PROPERTY_TEST("sstables", 1, random_block_has_the_documented_bytes_and_every_seek_finds_its_entry,
              100) {
    static const uint8_t zeros[300];
    size_t prefix_bytes = (size_t)draw_u64(0, 200), letters[100], count = 0;
    struct block_builder builder;
    struct buf key = BUF_INIT, previous = BUF_INIT, bytes = BUF_INIT, restarts = BUF_INIT;
    block_builder_init(&builder);
    for (size_t letter = 0; draw_more(count, 100); count++) {
        letters[count] = letter += draw_bool();
        struct slice value = slice_of(zeros, (size_t)draw_u64(0, sizeof(zeros)));
        version_of(&key, prefix_bytes, letter, 1000 - 2 * count);
        note("block_builder_add(builder, (%s, %zu), a value of %zu bytes)",
             quoted(internal_key_user(buf_slice(&key))), 1000 - 2 * count, value.len);
        block_builder_add(&builder, buf_slice(&key), value);
        if (count % BLOCK_RESTART_INTERVAL == 0) {
            put_u32le(&restarts, (uint32_t)bytes.len);
            buf_clear(&previous);
        }
        add_in_the_documented_format(&bytes, buf_slice(&previous), buf_slice(&key), value);
        assert_slice_equal(buf_slice(&bytes), buf_slice(&builder.bytes));
        assert_slice_equal(buf_slice(&restarts), buf_slice(&builder.restarts));
        assert_slice_equal(buf_slice(&key), buf_slice(&builder.last_key));
        assert_model(0, count + 1, builder.count);
        buf_swap(&key, &previous);
    }
    struct block_iterator it = {0};
    block_iterator_init(&it, block_builder_finish(&builder));
    for (size_t target = 0; target < 2 * count; target++) { /* each entry, and the gap after it */
        size_t expected = (target + 1) / 2;
        block_iterator_seek(&it,
                            version_of(&key, prefix_bytes, letters[target / 2], 1000 - target));
        size_t found = it.valid ? (1000 - internal_key_sequence(buf_slice(&it.key))) / 2 : count;
        assert_holds(1, found == expected,
                     "a seek to (%s, %zu) goes to entry %zu, expected entry %zu",
                     quoted(internal_key_user(buf_slice(&key))), 1000 - target, found, expected);
    }
    block_iterator_deinit(&it);
    block_builder_deinit(&builder);
    buf_deinit(&key);
    buf_deinit(&previous);
    buf_deinit(&bytes);
    buf_deinit(&restarts);
}
