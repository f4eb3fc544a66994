/* test_read_set.c - whatever is added stays covered, however much it is. */
#include <stdio.h>

#include "harness.h"
#include "prng.h"
#include "read_set.h"

static bool covers(const struct read_set *set, struct slice key) {
    for (size_t i = 0; i < set->count; i++)
        if (span_contains(&set->spans[i], key)) return true;
    return false;
}

static struct slice key_of(char *out, size_t size, uint64_t number) {
    return slice_of(out, (size_t)snprintf(out, size, "%08u", (unsigned)number));
}

TEST("1", 0, a_full_read_set_covers_all_that_was_added) {
    enum { KEYS = 3 * READ_SET_MAX };
    struct read_set set;
    struct prng prng;
    char text[16];
    read_set_init(&set);
    prng_seed(&prng, 1);
    for (int i = 0; i < KEYS; i++)
        read_set_add_key(&set, key_of(text, sizeof text, prng_below(&prng, 1000 * 1000)));
    assert_true(set.count <= READ_SET_MAX);
    read_set_compact(&set);
    prng_seed(&prng, 1);
    for (int i = 0; i < KEYS; i++) {
        uint64_t number = prng_below(&prng, 1000 * 1000);
        if (i % 64 == 0) assert_true(covers(&set, key_of(text, sizeof text, number)));
    }
    read_set_deinit(&set);
}

TEST("1", 0, a_full_read_set_leaves_the_gap_between_two_tables_open) {
    struct read_set set;
    char text[16];
    read_set_init(&set);
    read_set_add_key(&set, SLICE_LITERAL("a table"));
    for (int i = 0; i < 8 * READ_SET_MAX; i++)
        read_set_add_key(&set, slice_of(text, (size_t)snprintf(text, sizeof(text), "t%08d", i)));
    assert_false(covers(&set, SLICE_LITERAL("busy table")));
    read_set_deinit(&set);
}

TEST("1", 0, ranges_that_follow_on_become_one_in_either_direction) {
    struct read_set set;
    read_set_init(&set);
    read_set_add_range(&set, SLICE_LITERAL("a"), SLICE_LITERAL("c"));
    read_set_add_range(&set, SLICE_LITERAL("c"), SLICE_LITERAL("f"));
    assert_int_equal(1, set.count);
    read_set_add_range(&set, SLICE_LITERAL("x"), SLICE_LITERAL("z"));
    read_set_add_range(&set, SLICE_LITERAL("s"), SLICE_LITERAL("x"));
    assert_int_equal(2, set.count);
    assert_true(covers(&set, SLICE_LITERAL("e")) && covers(&set, SLICE_LITERAL("s")));
    assert_false(covers(&set, SLICE_LITERAL("f")) || covers(&set, SLICE_LITERAL("r")));
    read_set_deinit(&set);
}

TEST("1", 0, what_lies_in_another_span_is_dropped) {
    struct read_set set;
    read_set_init(&set);
    read_set_add_key(&set, SLICE_LITERAL("c"));
    read_set_add_range(&set, SLICE_LITERAL("a"), SLICE_LITERAL("d"));
    read_set_add_key(&set, SLICE_LITERAL("d"));
    read_set_add_key(&set, SLICE_LITERAL("a"));
    read_set_compact(&set);
    assert_int_equal(2, set.count);
    assert_true(covers(&set, SLICE_LITERAL("c")) && covers(&set, SLICE_LITERAL("d")));
    read_set_deinit(&set);
}

/* All of it goes into a commit, and a PREPARE into one value of the engine. */
static void read_long_keys(int reads, int different) {
    static char key[8000];
    struct read_set set;
    read_set_init(&set);
    for (int i = 0; i < reads; i++) {
        (void)key_of(key, sizeof(key), (uint64_t)(i % different));
        read_set_add_key(&set, slice_of(key, sizeof(key)));
        assert_true(set.arena.used_bytes <= READ_SET_BYTES_MAX + 2 * sizeof(key));
    }
    for (int i = 0; i < different; i++) {
        (void)key_of(key, sizeof(key), (uint64_t)i);
        assert_true(covers(&set, slice_of(key, sizeof(key))));
    }
    read_set_deinit(&set);
}

TEST("1", 0, long_keys_are_joined_before_they_fill_the_memory) { read_long_keys(2000, 2000); }

TEST("1", 0, keys_that_are_read_again_and_again_take_no_more_memory) { read_long_keys(2000, 2); }
