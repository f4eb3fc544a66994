/* test_recent_writes.c - the ring of recent writes never misses one it should know. */
#include "harness.h"
#include "prng.h"
#include "recent_writes.h"

static enum recent_answer ask(const struct recent_writes *recent, const char *start,
                              const char *end, hlc_timestamp after) {
    struct span span = end == NULL ? span_point(0, slice_of_string(start))
                                   : span_range(0, slice_of_string(start), slice_of_string(end));
    struct slice key;
    return recent_writes_changed(recent, &span, 1, after, HLC_MAX, &key);
}

TEST("4", 1, a_write_since_is_found_in_points_and_ranges) {
    struct recent_writes *recent = recent_writes_new(8);
    recent_writes_enter_term(recent, 1, 100);
    recent_writes_add(recent, SLICE_LITERAL("k"), 110);
    assert_int_equal(RECENT_CHANGED, ask(recent, "k", NULL, 109));
    assert_int_equal(RECENT_UNCHANGED, ask(recent, "k", NULL, 110));
    assert_int_equal(RECENT_CHANGED, ask(recent, "a", "z", 100));
    assert_int_equal(RECENT_UNCHANGED, ask(recent, "a", "k", 100));
    recent_writes_free(recent);
}

TEST("4", 1, what_lies_too_far_back_is_unknown) {
    struct recent_writes *recent = recent_writes_new(4);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "k", NULL, 100));
    recent_writes_enter_term(recent, 1, 100);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "k", NULL, 99));
    for (hlc_timestamp t = 101; t <= 106; t++)
        recent_writes_add(recent, SLICE_LITERAL("k"), t);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "x", NULL, 101));
    assert_int_equal(RECENT_UNCHANGED, ask(recent, "x", NULL, 102));
    recent_writes_enter_term(recent, 2, 200);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "x", NULL, 150));
    recent_writes_forget(recent, 210);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "x", NULL, 209));
    assert_int_equal(RECENT_UNCHANGED, ask(recent, "x", NULL, 210));
    recent_writes_free(recent);
}

TEST("4", 2, the_newest_version_of_a_key_is_known_although_an_older_one_came_last) {
    struct recent_writes *recent = recent_writes_new(8);
    recent_writes_enter_term(recent, 1, 100);
    recent_writes_add(recent, SLICE_LITERAL("k"), 120);
    recent_writes_add(recent, SLICE_LITERAL("x"), 130);
    recent_writes_add(recent, SLICE_LITERAL("k"), 110); /* a second copy of a DECIDE */
    assert_int_equal(120, recent_writes_newest(recent, SLICE_LITERAL("k")));
    assert_int_equal(130, recent_writes_newest(recent, SLICE_LITERAL("x")));
    assert_int_equal(0, recent_writes_newest(recent, SLICE_LITERAL("y")));
    recent_writes_free(recent);
}

TEST("4", 1, the_newest_version_is_unknown_if_a_newer_one_may_have_been_forgotten) {
    struct recent_writes *recent = recent_writes_new(2);
    recent_writes_enter_term(recent, 1, 100);
    recent_writes_add(recent, SLICE_LITERAL("k"), 130);
    recent_writes_add(recent, SLICE_LITERAL("x"), 120);
    recent_writes_add(recent, SLICE_LITERAL("k"), 110);
    assert_int_equal(0, recent_writes_newest(recent, SLICE_LITERAL("k")));
    recent_writes_forget(recent, 150);
    recent_writes_add(recent, SLICE_LITERAL("k"), 140);
    assert_int_equal(0, recent_writes_newest(recent, SLICE_LITERAL("k")));
    recent_writes_free(recent);
}

TEST("4", 2, what_is_known_as_the_newest_version_is_the_newest_while_the_ring_grows_and_turns) {
    enum { WRITES = 5000, KEYS = 100, DISORDER = 300 };
    struct recent_writes *recent = recent_writes_new(1024);
    hlc_timestamp newest[KEYS] = {0};
    size_t known = 0;
    struct prng prng;
    prng_seed(&prng, 7);
    recent_writes_enter_term(recent, 1, 0);
    for (size_t t = 1; t <= WRITES; t++) {
        uint8_t written = (uint8_t)prng_below(&prng, KEYS);
        hlc_timestamp timestamp = t + prng_below(&prng, DISORDER);
        recent_writes_add(recent, slice_of(&written, 1), timestamp);
        if (timestamp > newest[written]) newest[written] = timestamp;
        for (uint8_t key = 0; key < KEYS; key++) {
            hlc_timestamp answer = recent_writes_newest(recent, slice_of(&key, 1));
            if (answer != 0) assert_int_equal(newest[key], answer);
            known += answer != 0;
        }
    }
    assert_true(known > WRITES * KEYS * 3 / 4);
    recent_writes_free(recent);
}

TEST("4", 1, random_questions_are_answered_as_the_list_of_writes_says) {
    enum { WRITES = 2000, CAPACITY = 200, AGO = 300 };
    struct recent_writes *recent = recent_writes_new(CAPACITY);
    recent_writes_enter_term(recent, 1, 0);
    char keys[WRITES + 1][2];
    struct prng prng;
    prng_seed(&prng, 5);
    for (size_t t = 1; t <= WRITES; t++) {
        keys[t][0] = (char)('a' + prng_below(&prng, 26));
        recent_writes_add(recent, slice_of(keys[t], 1), t);
        char from = (char)('a' + prng_below(&prng, 26)), to = (char)('a' + prng_below(&prng, 26));
        hlc_timestamp after = t - prng_below(&prng, t < AGO ? t : AGO);
        struct span span = from < to ? span_range(0, slice_of(&from, 1), slice_of(&to, 1))
                                     : span_point(0, slice_of(&from, 1));
        struct slice key;
        enum recent_answer answer = recent_writes_changed(recent, &span, 1, after, HLC_MAX, &key);
        bool changed = false;
        for (size_t i = after + 1; i <= t; i++)
            changed = changed || span_contains(&span, slice_of(keys[i], 1));
        if (answer == RECENT_UNKNOWN)
            assert_true(t - after > CAPACITY);
        else
            assert_int_equal(changed ? RECENT_CHANGED : RECENT_UNCHANGED, answer);
    }
    recent_writes_free(recent);
}

TEST("4", 2, a_write_with_an_old_stamp_does_not_hide_those_before_it) {
    struct recent_writes *recent = recent_writes_new(4);
    recent_writes_enter_term(recent, 1, 100);
    recent_writes_add(recent, SLICE_LITERAL("k"), 120);
    recent_writes_add(recent, SLICE_LITERAL("late"), 110);
    assert_int_equal(RECENT_CHANGED, ask(recent, "k", NULL, 115));
    assert_int_equal(RECENT_UNCHANGED, ask(recent, "late", NULL, 115));
    recent_writes_free(recent);
}

TEST("4", 0, long_keys_are_forgotten_sooner) {
    static const uint8_t key[16 * 1024];
    hlc_timestamp last = 110 + RECENT_KEY_BYTES_MAX / sizeof(key);
    struct recent_writes *recent = recent_writes_new(64 * 1024);
    recent_writes_enter_term(recent, 1, 100);
    for (hlc_timestamp t = 101; t <= last; t++)
        recent_writes_add(recent, slice_of(key, sizeof(key)), t);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "x", NULL, 100));
    assert_int_equal(RECENT_UNCHANGED, ask(recent, "x", NULL, last - 1));
    recent_writes_free(recent);
}

TEST("4", 0, a_ring_that_has_fallen_quiet_forgets) {
    struct recent_writes *recent = recent_writes_new(1024);
    recent_writes_enter_term(recent, 1, 100);
    for (hlc_timestamp t = 101; t <= 1000; t++)
        recent_writes_add(recent, SLICE_LITERAL("k"), t);
    recent_writes_trim(recent);
    assert_int_equal(RECENT_CHANGED, ask(recent, "k", NULL, 999));
    recent_writes_trim(recent);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "k", NULL, 999));
    recent_writes_add(recent, SLICE_LITERAL("k"), 1001);
    assert_int_equal(RECENT_CHANGED, ask(recent, "k", NULL, 1000));
    recent_writes_free(recent);
}

TEST("4", 0, a_write_above_a_ticket_of_this_term_is_never_missed) {
    struct span k = span_point(0, SLICE_LITERAL("k")), other = span_point(0, SLICE_LITERAL("x"));
    struct recent_writes *recent = recent_writes_new(2);
    recent_writes_enter_term(recent, 1, 1000); /* a bound that is far above the tickets */
    recent_writes_add(recent, SLICE_LITERAL("k"), 110);
    assert_true(recent_writes_may_follow(recent, &k, 109));
    assert_false(recent_writes_may_follow(recent, &k, 110));
    assert_false(recent_writes_may_follow(recent, &other, 109));
    recent_writes_add(recent, SLICE_LITERAL("a"), 111);
    recent_writes_add(recent, SLICE_LITERAL("b"), 112); /* takes the place of k */
    assert_true(recent_writes_may_follow(recent, &k, 109));
    assert_false(recent_writes_may_follow(recent, &k, 110));
    recent_writes_forget(recent, 120);
    assert_true(recent_writes_may_follow(recent, &k, 119));
    assert_false(recent_writes_may_follow(recent, &k, 120));
    recent_writes_free(recent);
}

TEST("4", 0, the_bound_after_a_merge_does_not_count_as_a_write) {
    struct span k = span_point(0, SLICE_LITERAL("k"));
    struct recent_writes *recent = recent_writes_new(8);
    recent_writes_enter_term(recent, 1, 100);
    recent_writes_add(recent, SLICE_LITERAL("k"), 110);
    recent_writes_raise_bound(recent, 1000);
    assert_int_equal(RECENT_UNKNOWN, ask(recent, "x", NULL, 999));
    assert_true(recent_writes_may_follow(recent, &k, 109));
    assert_false(recent_writes_may_follow(recent, &k, 110));
    recent_writes_free(recent);
}
