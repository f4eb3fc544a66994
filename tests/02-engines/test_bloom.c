/* test_bloom.c - filters: what they deny, and what they must not. */
#include "bloom.h"

#include "mem.h"
#include "property.h"

enum { FILTER_KEYS = 10000 };

static uint64_t hash_of_number(uint64_t number) {
    return bloom_hash(slice_of(&number, sizeof(number)));
}

static void build_filter(struct buf *filter) {
    uint64_t *hashes = mem_alloc(FILTER_KEYS * sizeof(uint64_t));
    for (uint64_t i = 0; i < FILTER_KEYS; i++)
        hashes[i] = hash_of_number(i);
    bloom_build(hashes, FILTER_KEYS, filter);
    mem_free(hashes);
}

TEST("sstables", 1, filter_never_denies_a_key_that_was_added) {
    struct buf filter = BUF_INIT;
    build_filter(&filter);
    for (uint64_t i = 0; i < FILTER_KEYS; i++)
        if (!bloom_may_contain(buf_slice(&filter), hash_of_number(i)))
            fail_msg("a filter of %d keys says that key %d is absent, although it was added",
                     FILTER_KEYS, (int)i);
    buf_deinit(&filter);
}

TEST("sstables", 1, filter_of_any_number_of_keys_denies_none_of_them) {
    uint64_t hashes[130];
    for (uint64_t i = 0; i < 130; i++)
        hashes[i] = hash_of_number(i);
    for (size_t count = 1; count <= 130; count++) {
        struct buf filter = BUF_INIT;
        bloom_build(hashes, count, &filter);
        for (size_t i = 0; i < count; i++)
            if (!bloom_may_contain(buf_slice(&filter), hashes[i]))
                fail_msg("a filter of %zu keys says that key %zu is absent, although it was added",
                         count, i);
        buf_deinit(&filter);
    }
}

TEST("sstables", 2, filter_denies_ninety_eight_of_a_hundred_other_keys) {
    struct buf filter = BUF_INIT;
    uint64_t wrong = 0;
    build_filter(&filter);
    for (uint64_t i = FILTER_KEYS; i < 11 * FILTER_KEYS; i++)
        wrong += bloom_may_contain(buf_slice(&filter), hash_of_number(i));
    if (wrong < 1 || wrong > 10 * FILTER_KEYS * 2 / 100)
        fail_msg("%d lookups of absent keys gave %d false positives; about 1 in 100 is expected",
                 10 * FILTER_KEYS, (int)wrong);
    assert_in_range(filter.len, 1, FILTER_KEYS * 10 / 8 + 16);
    buf_deinit(&filter);
}

TEST("sstables", 3, bytes_that_are_no_filter_deny_nothing) {
    if (!bloom_may_contain(SLICE_EMPTY, 1)) fail_msg("an empty filter reports a key as absent");
    if (!bloom_may_contain(SLICE_LITERAL("\0\0\0"), 1))
        fail_msg("a malformed filter (0 probes) reports a key as absent");
    if (!bloom_may_contain(SLICE_LITERAL("\0\0\xff"), 1))
        fail_msg("a malformed filter (255 probes) reports a key as absent");
}

/* All bits are set but one, so every probe decides in some case. */
PROPERTY_TEST("sstables", 1, filter_denies_a_key_exactly_if_a_probed_bit_is_clear, 3000) {
    enum { PROBES_MAX = 30 };
    uint8_t filter[41];
    size_t bytes = 1 + draw_below(40), bits = 8 * bytes;
    unsigned probes = (unsigned)draw_u64(0, draw_chance(10) ? 255 : PROBES_MAX + 1);
    uint64_t hash = draw_u64(0, UINT32_MAX);
    uint64_t stride = draw_u64(0, UINT32_MAX);
    size_t clear = (size_t)((hash + draw_u64(0, probes) * stride) % bits);
    memset(filter, 0xff, bytes);
    filter[clear / 8] ^= (uint8_t)(1 << clear % 8);
    filter[bytes] = (uint8_t)probes;
    bool expected = true;
    for (unsigned probe = 0; probe < probes && probes <= PROBES_MAX; probe++) {
        if ((hash + probe * stride) % bits != clear || !expected) continue;
        note("probe %u (counted from 0) tests bit %zu", probe, clear);
        expected = false;
    }
    hash |= stride << 32;
    note("bloom_may_contain(%zu bits of which only bit %zu is clear, with %u probes; hash %ju)",
         bits, clear, probes, (uintmax_t)hash);
    assert_model(1, expected, bloom_may_contain(slice_of(filter, bytes + 1), hash));
}
