/* test_latch_list.c - lists of keys conflict exactly as the latches that they replace. */
#include "latch_list.h"

#include "env_uv.h"
#include "latch_watch.h"
#include "property.h"
#include "threshold.h"

enum { LETTERS = 12, LATCHES_MAX = 10 };

/* The latches of one command, and a bit for each letter that they read or write. */
struct declared {
    struct latch latches[LATCHES_MAX];
    struct latch_guard guard;
    unsigned letters[2];
};

static struct slice letter(size_t number) { return slice_of(&"abcdefghijklm"[number], 1); }

static void ignore_grant(struct latch_guard *guard) { (void)guard; }

/* Returns the count after folding from `least` latches on; 0 stands for the default. */
static size_t fold(struct latch *latches, size_t count, uint64_t least, struct arena *arena) {
    struct thresholds thresholds = {.values[THRESHOLD_FOLDED_LATCHES] = least};
    struct log log;
    log_init_null(&log);
    struct env *env = env_uv_new(&log);
    thresholds_install(env, &thresholds);
    count = latches_fold(env, latches, count, arena);
    env_uv_free(env);
    return count;
}

/* Keys in any order, with repetitions, and some intervals among them. */
static void draw_latches(struct declared *out, struct arena *arena) {
    size_t count = 0;
    for (; draw_more(count, LATCHES_MAX); count++) {
        size_t first = draw_below(LETTERS), end = first + 1;
        enum span_access access = draw_bool() ? SPAN_WRITE : SPAN_READ;
        struct span span = span_point(0, letter(first));
        if (draw_chance(10)) {
            end += draw_below(LETTERS - first);
            span = span_range(0, letter(first), end < LETTERS ? letter(end) : SLICE_EMPTY);
        }
        note("access %d to letters [%zu, %zu), point %d", access, first, end, span.point);
        out->latches[count] = (struct latch){.span = span, .access = access};
        out->letters[access] |= (1u << end) - (1u << first);
    }
    if (draw_chance(80)) count = fold(out->latches, count, 1, arena);
    note("a guard of %zu latches", count);
    for (size_t i = 0; i < count; i += 2)
        out->latches[i] = latch_copy(&out->latches[i], arena);
    out->guard =
        (struct latch_guard){.latches = out->latches, .count = count, .granted = ignore_grant};
}

PROPERTY_TEST("2", 0, lists_conflict_as_bitmaps_of_their_keys_do, 1000) {
    struct arena arena;
    struct latches latches;
    struct declared a = {0}, b = {0};
    arena_init(&arena, 0);
    latches_init(&latches);
    draw_latches(&a, &arena);
    draw_latches(&b, &arena);
    for (size_t i = 0; i < a.guard.count; i++)
        for (size_t j = 0; j < b.guard.count; j++)
            assert_model(0, latches_overlap(&a.latches[i], &b.latches[j]),
                         latches_overlap(&b.latches[j], &a.latches[i]));
    assert_true(latches_acquire(&latches, &a.guard));
    for (size_t i = 0; i < LETTERS; i++) {
        struct span key = span_point(0, letter(i));
        assert_model(0, a.letters[SPAN_WRITE] >> i & 1, latches_write_under_way(&latches, &key));
    }
    unsigned shared = (a.letters[SPAN_WRITE] & (b.letters[SPAN_READ] | b.letters[SPAN_WRITE])) |
                      (a.letters[SPAN_READ] & b.letters[SPAN_WRITE]);
    assert_model(0, shared == 0, latches_acquire(&latches, &b.guard));
    latches_check_invariants(&latches);
    latches_release(&latches, &a.guard);
    assert_model(0, 0, latches.waiting);
    latches_release(&latches, &b.guard);
    arena_deinit(&arena);
}

TEST("2", 0, from_64_ascending_keys_on_there_is_one_list_for_each_access) {
    struct arena arena;
    struct latch latches[64];
    uint8_t keys[64];
    arena_init(&arena, 0);
    for (uint8_t i = 0; i < 64; i++) {
        keys[i] = i;
        latches[i] = (struct latch){.span = span_point(0, slice_of(&keys[i], 1)),
                                    .access = i % 2 ? SPAN_WRITE : SPAN_READ};
    }
    assert_int_equal(63, fold(latches, 63, 0, &arena));
    assert_int_equal(2, fold(latches, 64, 0, &arena));
    struct latch copy = latch_copy(&latches[1], &arena);
    memset(keys, 0xff, sizeof(keys));
    assert_int_equal(32, copy.key_count);
    assert_slice_equal(SLICE_LITERAL("\1"), copy.span.start);
    assert_slice_equal(SLICE_LITERAL("\77"), copy.keys[31]);
    assert_slice_equal(SLICE_LITERAL("\77\0"), copy.span.end);
    arena_deinit(&arena);
}
