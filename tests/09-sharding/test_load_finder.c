/* test_load_finder.c - where a busy range is cut, and which loads are better left whole. */
#include "load_finder.h"

#include "codec.h"
#include "harness.h"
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

static const char *name_of(enum load_verdict verdict) {
    static const char *const names[] = {"TOO_LITTLE", "ONE_SIDED", "ENTANGLED", "DIVIDES"};
    return verdict <= LOAD_DIVIDES ? names[verdict] : "no verdict at all";
}

static const struct load_candidate *expect_verdict(enum load_verdict expected) {
    static const struct load_candidate untouched;
    const struct load_candidate *best = &untouched;
    enum load_verdict verdict = load_finder_judge(&finder, &best);
    if (verdict != expected)
        fail_msg("the finder returns %s, but the highest verdict of a candidate is %s",
                 name_of(verdict), name_of(expected));
    if (best == &untouched || (best != NULL) != (verdict == LOAD_DIVIDES))
        fail_msg("*best must be a candidate if the verdict is DIVIDES, and NULL if it is not");
    return best;
}

static void expect_cut(uint32_t lowest, uint32_t highest) {
    const struct load_candidate *best = expect_verdict(LOAD_DIVIDES);
    uint64_t key = load_u64be(best->key.data);
    if (key < lowest || key > highest)
        fail_msg("the split at key %d leaves %u %% left and %u %% right; a more even one lies "
                 "between %u and %u",
                 (int)key, load_percent(best, best->left), load_percent(best, best->right), lowest,
                 highest);
    load_finder_clear(&finder);
}

static void expect_no_cut(enum load_verdict why) {
    expect_verdict(why);
    load_finder_clear(&finder);
}

/* ---- counting ------------------------------------------------------------------------------- */

/* The first candidate is the key 50, and has counted one command since. */
static void expect_counted(const char *command, const char *side) {
    const struct load_candidate *candidate = &finder.candidates[0];
    const char *counted = candidate->left ? "left" : candidate->right ? "right" : "across";
    if (candidate->left + candidate->right + candidate->across != 1)
        fail_msg("%s was not counted exactly once", command);
    if (strcmp(side, counted) != 0)
        fail_msg("for a split at 50, %s was counted as %s, but is %s", command, counted, side);
    load_finder_clear(&finder);
    touch(50);
}

TEST("splitting.1", 1, the_candidate_itself_belongs_to_the_right_half) {
    touch(50);
    touch(49);
    expect_counted("a command for the key 49", "left");
    touch(51);
    expect_counted("a command for the key 51", "right");
    touch(50);
    expect_counted("a command for the key 50", "right");
    load_finder_clear(&finder);
}

TEST("splitting.1", 1, a_command_with_keys_on_both_sides_is_across) {
    touch(50);
    touch_both(10, 90);
    expect_counted("a command for the keys 10 and 90", "across");
    touch_both(10, 50);
    expect_counted("a command for the keys 10 and 50", "across");
    scan(10, 50);
    expect_counted("a scan from 10 to below 50", "left");
    scan(10, 0);
    expect_counted("a scan from 10 to the last key", "across");
    load_finder_clear(&finder);
}

/* ---- one candidate -------------------------------------------------------------------------- */

static void expect_judged(unsigned left, unsigned right, unsigned across,
                          enum load_verdict expected) {
    struct load_candidate candidate = {.left = left, .right = right, .across = across};
    enum load_verdict verdict = load_candidate_judge(&candidate);
    if (verdict != expected)
        fail_msg("%u commands left, %u right and %u across were judged %s; expected %s", left,
                 right, across, name_of(verdict), name_of(expected));
}

TEST("splitting.2", 2, a_candidate_needs_a_hundred_commands) {
    expect_judged(50, 49, 0, LOAD_TOO_LITTLE);
    expect_judged(0, 0, 0, LOAD_TOO_LITTLE);
    expect_judged(50, 50, 0, LOAD_DIVIDES);
    expect_judged(49, 49, 2, LOAD_DIVIDES);
}

TEST("splitting.2", 3, a_candidate_needs_three_commands_in_ten_on_each_side) {
    expect_judged(700, 300, 0, LOAD_DIVIDES);
    expect_judged(290, 710, 0, LOAD_ONE_SIDED);
    expect_judged(710, 290, 0, LOAD_ONE_SIDED);
    expect_judged(700, 270, 30, LOAD_DIVIDES);
}

TEST("splitting.2", 3, a_candidate_may_have_one_command_in_twenty_across) {
    expect_judged(475, 475, 50, LOAD_DIVIDES);
    expect_judged(470, 470, 60, LOAD_ENTANGLED);
    expect_judged(100, 100, 800, LOAD_ENTANGLED);
    expect_judged(900, 0, 100, LOAD_ONE_SIDED);
}

/* ---- all candidates ------------------------------------------------------------------------- */

TEST("splitting.3", 4, an_even_load_is_cut_near_the_middle) {
    for (uint64_t seed = 1; seed <= 20; seed++) {
        begin(seed);
        for (int i = 0; i < COMMANDS; i++)
            touch(any_below(KEYS));
        expect_cut(KEYS * 2 / 5, KEYS * 3 / 5);
    }
}

TEST("splitting.3", 4, the_cut_halves_the_commands_and_not_the_keys) {
    begin(1);
    for (int i = 0; i < COMMANDS; i++)
        touch(i % 10 == 0 ? any_below(KEYS) : 9000 + any_below(100));
    expect_cut(9030, 9060);
}

TEST("splitting.3", 3, one_hot_key_is_not_cut_and_two_are_parted) {
    begin(1);
    for (int i = 0; i < COMMANDS; i++)
        touch(i % 10 == 0 ? any_below(KEYS) : 5000);
    expect_no_cut(LOAD_ONE_SIDED);
    for (int i = 0; i < COMMANDS; i++)
        touch(7 + any_below(2));
    expect_cut(8, 8);
}

TEST("splitting.3", 3, keys_that_ascend_or_descend_are_not_cut) {
    begin(1);
    for (uint32_t i = 0; i < COMMANDS; i++)
        touch(i + any_below(64)); /* many clients overtake each other */
    expect_no_cut(LOAD_ONE_SIDED);
    for (uint32_t i = 0; i < COMMANDS; i++)
        touch(KEYS - i);
    expect_no_cut(LOAD_ONE_SIDED);
}

/* As in TPC-B: an account, a teller and a branch are locked, and then committed together. */
TEST("splitting.3", 3, rows_that_are_committed_together_are_not_parted) {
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

TEST("splitting.3", 3, transactions_that_keep_to_their_own_rows_are_cut_between_them) {
    begin(1);
    for (int i = 0; i < COMMANDS; i++) {
        uint32_t first = 1000 * any_below(2);
        touch_both(first + (i % 2 ? any_below(500) : 0), first + 999);
    }
    expect_cut(1000, 1000);
}

TEST("splitting.3", 3, short_scans_are_cut_and_long_ones_are_not) {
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

TEST("splitting.3", 2, a_few_commands_decide_nothing) {
    begin(1);
    expect_no_cut(LOAD_TOO_LITTLE);
    for (int i = 0; i < LOAD_COUNT_MIN; i++)
        touch(any_below(KEYS));
    expect_no_cut(LOAD_TOO_LITTLE);
}

TEST("splitting.3", 0, slots_beyond_the_count_are_not_candidates) {
    struct load_finder one = {.candidates = {{.left = 200}, {.left = 100, .right = 100}},
                              .count = 1};
    const struct load_candidate *best;
    enum load_verdict verdict = load_finder_judge(&one, &best);
    if (verdict != LOAD_ONE_SIDED)
        fail_msg(
            "the only candidate is ONE_SIDED, but the finder says %s: does it look beyond `count`?",
            name_of(verdict));
}
