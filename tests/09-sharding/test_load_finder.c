/* test_load_finder.c - where a busy range is cut, and which loads are better left whole. */
#include "codec.h"
#include "harness.h"
#include "load_finder.h"
#include "prng.h"

enum { COMMANDS = 3000, KEYS = 10000 };

static struct load_finder finder;
static struct prng prng;

static uint32_t any_below(uint32_t bound) { return (uint32_t)prng_below(&prng, bound); }

static void begin(uint64_t seed) {
    load_finder_clear(&finder);
    prng_seed(&prng, seed);
}

static struct slice key_of(uint32_t number, uint8_t out[8]) {
    store_u64be(out, number);
    return slice_of(out, 8);
}

/* A command with these two keys, and perhaps some between. */
static void touch_both(uint32_t low, uint32_t high) {
    uint8_t bytes[2][8];
    struct span first = span_point(0, key_of(low, bytes[0]));
    struct span last = span_point(0, key_of(high, bytes[1]));
    load_finder_count(&finder, &first, &last);
}

static void touch(uint32_t key) { touch_both(key, key); }

/* An `end` of 0 is no bound. */
static void scan(uint32_t start, uint32_t end) {
    uint8_t bytes[2][8];
    struct span span =
        span_range(0, key_of(start, bytes[0]), end > 0 ? key_of(end, bytes[1]) : SLICE_EMPTY);
    load_finder_count(&finder, &span, &span);
}

static void expect_cut(uint32_t lowest, uint32_t highest) {
    const struct load_candidate *best;
    assert_int_equal(LOAD_DIVIDES, load_finder_judge(&finder, &best));
    assert_in_range(load_u64be(best->key.data), lowest, highest);
    load_finder_clear(&finder);
}

static void expect_no_cut(enum load_verdict why) {
    const struct load_candidate *best;
    assert_int_equal(why, load_finder_judge(&finder, &best));
    assert_null(best);
    load_finder_clear(&finder);
}

TEST("5", 0, an_even_load_is_cut_near_the_middle) {
    for (uint64_t seed = 1; seed <= 20; seed++) {
        begin(seed);
        for (int i = 0; i < COMMANDS; i++)
            touch(any_below(KEYS));
        expect_cut(KEYS * 2 / 5, KEYS * 3 / 5);
    }
}

TEST("5", 0, the_cut_halves_the_commands_and_not_the_keys) {
    begin(1);
    for (int i = 0; i < COMMANDS; i++)
        touch(i % 10 == 0 ? any_below(KEYS) : 9000 + any_below(100));
    expect_cut(9030, 9060);
}

TEST("5", 0, one_hot_key_is_not_cut_and_two_are_parted) {
    begin(1);
    for (int i = 0; i < COMMANDS; i++)
        touch(i % 10 == 0 ? any_below(KEYS) : 5000);
    expect_no_cut(LOAD_ONE_SIDED);
    for (int i = 0; i < COMMANDS; i++)
        touch(7 + any_below(2));
    expect_cut(8, 8);
}

TEST("5", 0, keys_that_ascend_or_descend_are_not_cut) {
    begin(1);
    for (uint32_t i = 0; i < COMMANDS; i++)
        touch(i + any_below(64)); /* many clients overtake each other */
    expect_no_cut(LOAD_ONE_SIDED);
    for (uint32_t i = 0; i < COMMANDS; i++)
        touch(KEYS - i);
    expect_no_cut(LOAD_ONE_SIDED);
}

/* As in TPC-B: an account, a teller and a branch are locked, and then committed together. */
TEST("5", 0, rows_that_are_committed_together_are_not_parted) {
    begin(1);
    for (int i = 0; i < COMMANDS / 4; i++) {
        uint32_t account = any_below(KEYS), teller = KEYS + any_below(10), branch = 2 * KEYS;
        touch(account);
        touch(teller);
        touch(branch);
        touch_both(account, branch);
    }
    expect_no_cut(LOAD_ENTANGLED);
}

TEST("5", 0, transactions_that_keep_to_their_own_rows_are_cut_between_them) {
    begin(1);
    for (int i = 0; i < COMMANDS; i++) {
        uint32_t first = 1000 * any_below(2);
        touch_both(first + (i % 2 ? any_below(500) : 0), first + 999);
    }
    expect_cut(1000, 1000);
}

TEST("5", 0, short_scans_are_cut_and_long_ones_are_not) {
    begin(1);
    for (int i = 0; i < COMMANDS; i++) {
        uint32_t start = any_below(2);
        scan(start, start + 1); /* which is not part of it */
    }
    expect_cut(1, 1);
    for (int i = 0; i < COMMANDS; i++)
        scan(any_below(KEYS), 0);
    expect_no_cut(LOAD_ENTANGLED);
}

TEST("5", 0, a_few_commands_decide_nothing) {
    begin(1);
    expect_no_cut(LOAD_TOO_LITTLE);
    for (int i = 0; i < LOAD_COUNT_MIN; i++)
        touch(any_below(KEYS));
    expect_no_cut(LOAD_TOO_LITTLE);
}
