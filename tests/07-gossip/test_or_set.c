/* test_or_set.c - version vectors and the observed-remove set. Copies are shown as at the prompt:
 * "milk(A1) [A1 B0 C0]". */
#include "or_set.h"

#include "graded_seed.h"
#include "harness.h"
#include "leaderless_play.h"
#include "prng.h"

enum { A, B, C };
enum { MILK, EGGS, TEA };

struct text {
    char chars[160];
};

static struct text shown(const struct or_set *set) {
    struct buf out = BUF_INIT;
    struct text text;
    leaderless_describe(set, &out);
    slice_print(buf_slice(&out), text.chars, sizeof(text.chars));
    buf_deinit(&out);
    return text;
}

static void expect_copy(const char *after, const struct or_set *set, const char *expected) {
    struct text actual = shown(set);
    if (strcmp(actual.chars, expected) != 0)
        fail_msg("after %s, the copy should be\n  %s\nbut it is\n  %s", after, expected,
                 actual.chars);
}

static void expect_order(struct version_vector a, struct version_vector b,
                         enum version_order expected) {
    static const char *const names[] = {"equal to", "before", "after", "concurrent with"};
    enum version_order actual = version_vector_compare(&a, &b);
    if (actual != expected)
        fail_msg("[A%u B%u C%u] is %s [A%u B%u C%u], but version_vector_compare says: %s",
                 a.counters[A], a.counters[B], a.counters[C], names[expected], b.counters[A],
                 b.counters[B], b.counters[C], actual <= VERSION_CONCURRENT ? names[actual] : "?");
}

/* Merges in both directions. */
static void expect_merge(struct or_set a, struct or_set b, const char *expected) {
    for (int reversed = 0; reversed < 2; reversed++) {
        struct or_set into = reversed ? b : a, from = reversed ? a : b, merged = into;
        or_set_merge(&merged, &from);
        if (strcmp(shown(&merged).chars, expected) != 0)
            fail_msg("merging\n  %s\ninto\n  %s\nshould give\n  %s\nbut gives\n  %s",
                     shown(&from).chars, shown(&into).chars, expected, shown(&merged).chars);
    }
}

static struct or_set updated(struct or_set set, unsigned replica, enum or_set_operation operation,
                             unsigned item) {
    or_set_update(&set, replica, operation, item);
    return set;
}

static const struct or_set with_milk = {.seen = {{1, 0, 0}}, .dots[MILK][A] = 1};

#define VECTOR(a, b, c) ((struct version_vector){{a, b, c}})

TEST("leaderless.1", 1, a_vector_is_before_one_that_has_seen_more) {
    expect_order(VECTOR(2, 1, 0), VECTOR(2, 1, 0), VERSION_EQUAL);
    expect_order(VECTOR(2, 1, 0), VECTOR(2, 1, 1), VERSION_BEFORE);
    expect_order(VECTOR(1, 1, 0), VECTOR(2, 1, 0), VERSION_BEFORE);
    expect_order(VECTOR(2, 3, 0), VECTOR(2, 1, 0), VERSION_AFTER);
}

TEST("leaderless.1", 1, vectors_that_each_lack_an_update_are_concurrent) {
    expect_order(VECTOR(5, 0, 0), VECTOR(1, 0, 1), VERSION_CONCURRENT);
    expect_order(VECTOR(1, 1, 1), VECTOR(2, 0, 1), VERSION_CONCURRENT);
}

TEST("leaderless.2", 1, every_add_gets_the_next_dot_of_its_replica) {
    struct or_set set = updated(with_milk, B, OR_SET_ADD, TEA);
    expect_copy("B adds tea to milk(A1)", &set, "milk(A1) tea(B1) [A1 B1 C0]");
    set = updated(set, B, OR_SET_ADD, TEA);
    expect_copy("B adds tea a second time", &set, "milk(A1) tea(B2) [A1 B2 C0]");
}

TEST("leaderless.2", 1, a_remove_counts_as_an_update) {
    struct or_set set = updated(with_milk, A, OR_SET_REMOVE, MILK);
    expect_copy("A adds and removes milk", &set, "[A2 B0 C0]");
}

TEST("leaderless.2", 2, a_remove_cancels_the_observed_adds_of_all_replicas) {
    struct or_set set = {.seen = {{2, 0, 1}}, .dots = {[MILK] = {1, 0, 1}, [TEA] = {2, 0, 0}}};
    set = updated(set, B, OR_SET_REMOVE, MILK);
    expect_copy("B removes milk from milk(A1 C1) tea(A2)", &set, "tea(A2) [A2 B1 C1]");
}

TEST("leaderless.3", 2, a_merge_keeps_the_adds_of_both_sides) {
    expect_merge(updated(with_milk, A, OR_SET_ADD, EGGS), updated(with_milk, C, OR_SET_ADD, TEA),
                 "milk(A1) eggs(A2) tea(C1) [A2 B0 C1]");
}

TEST("leaderless.3", 2, a_merge_does_not_bring_back_a_removed_item) {
    expect_merge(updated(with_milk, A, OR_SET_REMOVE, MILK), updated(with_milk, C, OR_SET_ADD, TEA),
                 "tea(C1) [A2 B0 C1]");
    expect_merge(updated(with_milk, B, OR_SET_REMOVE, MILK), with_milk, "[A1 B1 C0]");
}

TEST("leaderless.3", 2, an_add_wins_over_a_concurrent_remove) {
    struct or_set removed = updated(with_milk, B, OR_SET_REMOVE, MILK);
    expect_merge(removed, updated(with_milk, C, OR_SET_ADD, MILK), "milk(C1) [A1 B1 C1]");
    expect_merge(removed, updated(with_milk, A, OR_SET_ADD, MILK), "milk(A2) [A2 B1 C0]");
}

TEST("leaderless.3", 3, a_duplicated_or_late_copy_changes_nothing) {
    expect_merge(with_milk, with_milk, "milk(A1) [A1 B0 C0]");
    expect_merge(with_milk, updated(with_milk, A, OR_SET_ADD, MILK), "milk(A2) [A2 B0 C0]");
}

/* The model names every add by a bit, and keeps tombstones. */
struct modelled {
    struct or_set set;
    uint64_t added[OR_SET_ITEMS], removed;
};

static void expect_model(const struct modelled *copy, uint64_t seed) {
    for (unsigned item = 0; item < OR_SET_ITEMS; item++) {
        bool expected = (copy->added[item] & ~copy->removed) != 0;
        if (or_set_contains(&copy->set, item) != expected)
            fail_msg("seed %llu: item %u should be %s\n  %s", (unsigned long long)seed, item,
                     expected ? "present, since no remove observed one of its adds, but is not in"
                              : "absent, since all its adds were removed, but is in",
                     shown(&copy->set).chars);
    }
}

static void run_random_history(uint64_t seed) {
    enum { STEPS = 64 };
    struct modelled copies[OR_SET_REPLICAS] = {0}, sent[STEPS];
    struct prng prng;
    prng_seed(&prng, seed);
    for (unsigned step = 0; step < STEPS; step++) {
        unsigned replica = (unsigned)prng_below(&prng, OR_SET_REPLICAS);
        unsigned item = (unsigned)prng_below(&prng, OR_SET_ITEMS);
        uint64_t choice = prng_below(&prng, 4);
        struct modelled *copy = &copies[replica];
        if (choice == 0 || step == 0) {
            or_set_update(&copy->set, replica, OR_SET_ADD, item);
            copy->added[item] |= UINT64_C(1) << step;
        } else if (choice == 1) {
            or_set_update(&copy->set, replica, OR_SET_REMOVE, item);
            copy->removed |= copy->added[item];
        } else {
            const struct modelled *message = &sent[prng_below(&prng, step)];
            or_set_merge(&copy->set, &message->set);
            copy->removed |= message->removed;
            for (unsigned i = 0; i < OR_SET_ITEMS; i++)
                copy->added[i] |= message->added[i];
        }
        expect_model(copy, seed);
        sent[step] = *copy;
    }
    struct or_set ab = copies[A].set, bc = copies[B].set;
    or_set_merge(&ab, &copies[B].set);
    or_set_merge(&bc, &copies[C].set);
    or_set_merge(&ab, &copies[C].set);
    expect_merge(copies[A].set, bc, shown(&ab).chars);
}

RANDOM_TEST("leaderless.3", 3, copies_converge_although_messages_are_lost_repeated_and_reordered) {
    for (uint64_t round = 0; round < 200; round++)
        run_random_history(graded_seed(1) + round);
}
