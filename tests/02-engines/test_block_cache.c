/* test_block_cache.c - blocks in memory: the bound, the order of leaving, the shelf. */
#include "block_cache.h"

#include "mem.h"
#include "property.h"

static void insert(struct block_cache *cache, uint64_t offset) {
    struct cached_block *block = cached_block_new(1, offset);
    buf_append_zeros(&block->content, 1000);
    block_cache_insert(cache, block);
    block_cache_release(block);
}

static bool has(struct block_cache *cache, uint64_t offset) {
    struct cached_block *block = block_cache_find(cache, 1, offset);
    if (block != NULL) block_cache_release(block);
    return block != NULL;
}

TEST("sstables", 3, cache_keeps_its_bound_and_lets_the_least_recently_used_go) {
    struct block_cache *cache = block_cache_new(20000);
    for (uint64_t i = 0; i < 1000; i++) {
        insert(cache, i);
        if (!has(cache, 0)) fail_msg("a frequently used block was evicted from the cache");
        if (block_cache_bytes(cache) < 1 || block_cache_bytes(cache) > 20000)
            fail_msg("a cache with a capacity of 20000 bytes holds %zu", block_cache_bytes(cache));
    }
    if (!has(cache, 999)) fail_msg("the most recently inserted block is not in the cache");
    if (has(cache, 500)) fail_msg("a block that was never used again is still in the cache");
    block_cache_free(cache);
}

TEST("sstables", 3, block_larger_than_the_cache_stays_until_the_next_one_comes) {
    struct block_cache *cache = block_cache_new(500);
    insert(cache, 1);
    if (!has(cache, 1))
        fail_msg("a new block that is larger than the cache was evicted before it could be read");
    insert(cache, 2);
    if (has(cache, 1)) fail_msg("two blocks are in a cache that is too small for one");
    block_cache_free(cache);
}

TEST("sstables", 3, block_that_a_reader_holds_outlives_its_eviction) {
    struct block_cache *cache = block_cache_new(5000);
    insert(cache, 1);
    struct cached_block *held = block_cache_find(cache, 1, 1);
    for (uint64_t i = 2; i < 100; i++)
        insert(cache, i);
    if (has(cache, 1)) fail_msg("the oldest block is still in the cache, with 98 newer ones");
    assert_int_equal(0, held->content.data[999]);
    block_cache_release(held);
    block_cache_free(cache);
}

TEST("sstables", 2, shelf_over_its_limit_frees_what_it_is_given) {
    struct block_shelf shelf = {.limit_bytes = 3000};
    struct block_cache *cache = block_cache_new(100000);
    for (uint64_t i = 0; i < 10; i++) {
        struct cached_block *block = cached_block_new(1, i);
        buf_append_zeros(&block->content, 1000);
        block_shelf_push(&shelf, block);
    }
    block_shelf_empty_into(&shelf, cache);
    assert_in_range(block_cache_bytes(cache), 1000, 3000);
    block_cache_free(cache);
}

/* Blocks cost one to four units, so the cache is often exactly full. */
PROPERTY_TEST("sstables", 3, cache_agrees_with_a_list_in_order_of_use, 300) {
    enum { UNIT = 1024, NAMES = 300 };
    struct {
        uint64_t name;
        size_t units;
    } list[31]; /* least recently used first */
    size_t count = 0, units = 0, capacity = 1 + draw_below(12);
    note("cache = block_cache_new(%zu)", capacity * UNIT);
    struct block_cache *cache = block_cache_new(capacity * UNIT);
    for (size_t i = 0; draw_more(i, 30); i++) {
        uint64_t name = draw_bool() && count > 0 ? list[draw_below(count)].name : draw_below(NAMES);
        size_t at = 0;
        while (at < count && list[at].name != name)
            at++;
        note("block_cache_find(cache, %ju, %ju)", (uintmax_t)name % 3, (uintmax_t)name / 3);
        struct cached_block *block = block_cache_find(cache, name % 3, name / 3);
        assert_holds(3, (block != NULL) == (at < count), "the block is %s",
                     block ? "found, but should have been evicted"
                           : "not found, but should be cached");
        if (block) {
            list[count] = list[at];
            memmove(list + at, list + at + 1, (count - at) * sizeof(list[0]));
        } else {
            list[count].name = name;
            units += list[count].units = 1 + draw_below(4);
            block = cached_block_new(name % 3, name / 3);
            block->content.capacity = list[count].units * UNIT - sizeof(*block);
            block->content.data = mem_alloc(block->content.capacity);
            note("block_cache_insert(cache, that block, which costs %zu)",
                 list[count++].units * UNIT);
            block_cache_insert(cache, block);
            for (; units > capacity && count > 1;
                 memmove(list, list + 1, --count * sizeof(list[0])))
                units -= list[0].units;
        }
        assert_model(2, 2, block->refs);
        assert_model(3, units * UNIT, block_cache_bytes(cache));
        block_cache_release(block);
    }
    block_cache_free(cache);
}
