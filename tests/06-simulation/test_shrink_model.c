/* test_shrink_model.c - the shrinker on random rules. A set of choices is a mask of bits. */
#include <inttypes.h>
#include <stdio.h>

#include "property.h"
#include "shrink.h"

enum { CHOICES = 24, RULES = 6, TEXT_BYTES = 4 * CHOICES };

struct rules {
    uint32_t needed;
    size_t count;
    struct {
        size_t choice, needs;
    } dependencies[RULES];
    const struct shrink *shrink;
    uint32_t tried_without;
    size_t longest_piece;
};

static uint32_t mask_of(const size_t *choices, size_t count) {
    uint32_t mask = 0;
    for (size_t i = 0; i < count; i++) {
        assert_holds(2, choices[i] < CHOICES && (i == 0 || choices[i - 1] < choices[i]),
                     "a list has a choice twice, out of order, or one that never existed");
        mask |= 1u << choices[i];
    }
    return mask;
}

static bool mask_fails(const struct rules *rules, uint32_t mask) {
    for (size_t i = 0; i < rules->count; i++)
        if ((mask >> rules->dependencies[i].choice & 1) &&
            !(mask >> rules->dependencies[i].needs & 1))
            return false;
    return (mask & rules->needed) == rules->needed;
}

static bool list_fails(void *arg, const size_t *choices, size_t count) {
    struct rules *rules = arg;
    uint32_t mask = mask_of(choices, count);
    assert_holds(0, count < rules->shrink->count, "a list is tried that is not shorter");
    rules->tried_without |= mask_of(rules->shrink->choices, rules->shrink->count) & ~mask;
    if (rules->shrink->count - count > rules->longest_piece)
        rules->longest_piece = rules->shrink->count - count;
    return mask_fails(rules, mask);
}

static void draw_rules(struct shrink *shrink, struct rules *rules) {
    size_t count = 1 + draw_below(CHOICES);
    *rules = (struct rules){.shrink = shrink};
    note("the choices 0 to %zu fail together", count - 1);
    for (size_t i = 0; draw_more(i, RULES); i++) {
        size_t choice = draw_below(count), needs = draw_below(count);
        if (draw_bool()) {
            note("a list with %zu and without %zu passes", choice, needs);
            rules->dependencies[rules->count].choice = choice;
            rules->dependencies[rules->count++].needs = needs;
        } else {
            note("a list without %zu passes", needs);
            rules->needed |= 1u << needs;
        }
    }
    shrink_init(shrink, count, list_fails, rules);
}

static const char *text_of(uint32_t mask, char text[TEXT_BYTES]) {
    size_t len = 1;
    text[0] = '[';
    for (int choice = 0; choice < CHOICES; choice++)
        if (mask >> choice & 1)
            len +=
                (size_t)snprintf(text + len, TEXT_BYTES - len, "%s%d", len > 1 ? " " : "", choice);
    snprintf(text + len, TEXT_BYTES - len, "]");
    return text;
}

static void check_without(struct shrink *shrink, size_t first, size_t length) {
    char texts[2][TEXT_BYTES];
    uint32_t before = mask_of(shrink->choices, shrink->count);
    uint32_t without = before & ~mask_of(shrink->choices + first, length);
    bool goes = mask_fails(shrink->arg, without);
    note("shrink_without(shrink, %zu, %zu) on %s", first, length, text_of(before, texts[0]));
    assert_model(1, goes, shrink_without(shrink, first, length));
    const char *choices = text_of(mask_of(shrink->choices, shrink->count), texts[1]);
    assert_string_equal(text_of(goes ? without : before, texts[0]), choices);
}

RANDOM_TEST("shrinking", 2, the_calls_of_the_worked_trace_leave_what_the_lesson_shows) {
    struct shrink shrink;
    struct rules rules = {.needed = 1 << 1 | 1 << 6, .shrink = &shrink};
    shrink_init(&shrink, 8, list_fails, &rules);
    for (size_t end = 8; end > 0; end -= 2)
        check_without(&shrink, end - 2, 2);
    assert_memory_equal(((size_t[]){0, 1, 6, 7}), shrink.choices, 4 * sizeof(size_t));
    shrink_deinit(&shrink);
}

static void check_pieces(struct shrink *shrink, struct rules *rules, size_t length) {
    size_t count = shrink->count;
    uint64_t attempts_before = shrink->attempts;
    uint32_t before = mask_of(shrink->choices, count);
    char text[TEXT_BYTES];
    rules->tried_without = 0;
    rules->longest_piece = 0;
    note("shrink_pieces(shrink, %zu) on %s", length, text_of(before, text));
    bool result = shrink_pieces(shrink, length);
    assert_model(0, shrink->count < count, result);
    assert_holds(0, rules->tried_without == before, "no attempt was made to remove %s",
                 text_of(before & ~rules->tried_without, text));
    assert_model(0, length < count ? length : count, rules->longest_piece);
    uint64_t attempts = shrink->attempts - attempts_before;
    assert_model(0, (count + length - 1) / length, attempts);
}

PROPERTY_TEST("shrinking", 1, pieces_are_tried_once_each_and_go_if_the_rest_fails, 500) {
    struct shrink shrink;
    struct rules rules;
    draw_rules(&shrink, &rules);
    for (size_t i = 0; shrink.count > 0 && draw_more(i, 4); i++) {
        size_t first = draw_below(shrink.count);
        if (draw_bool())
            check_pieces(&shrink, &rules, 1 + first);
        else
            check_without(&shrink, first, 1 + draw_below(shrink.count - first));
    }
    shrink_deinit(&shrink);
}

PROPERTY_TEST("shrinking", 3, no_choice_or_pair_can_be_removed_from_a_shrunk_list, 1000) {
    struct shrink shrink;
    struct rules rules;
    char text[TEXT_BYTES];
    draw_rules(&shrink, &rules);
    note("shrink_list(shrink)");
    shrink_list(&shrink);
    uint32_t left = mask_of(shrink.choices, shrink.count);
    assert_holds(1, mask_fails(&rules, left), "%s is left, which passes", text_of(left, text));
    for (size_t i = 0; i < shrink.count; i++) {
        for (size_t j = i; j < shrink.count; j++) {
            uint32_t fewer = left & ~(1u << shrink.choices[i] | 1u << shrink.choices[j]);
            if (!mask_fails(&rules, fewer)) continue;
            note("%s is left", text_of(left, text));
            assert_holds(3, false, "the shorter list %s fails too", text_of(fewer, text));
        }
    }
    shrink_deinit(&shrink);
}

/* The numbers from `least` on fail, and so do the positive multiples of `step`, unless it is 0. */
struct numbers {
    uint64_t least, step, asked;
};

static bool number_fails(void *arg, uint64_t number) {
    struct numbers *numbers = arg;
    assert_holds(0, ++numbers->asked <= 2 * 64, "more than 128 numbers are tried, now %" PRIu64,
                 number);
    return number >= numbers->least ||
           (numbers->step > 0 && number > 0 && number % numbers->step == 0);
}

PROPERTY_TEST("shrinking", 1, a_shrunk_number_fails_and_its_predecessor_passes, 500) {
    struct numbers numbers = {.least = draw_u64(1, UINT64_MAX)};
    uint64_t number = draw_u64(numbers.least, UINT64_MAX);
    note("the numbers from %" PRIu64 " on fail", numbers.least);
    numbers.step = draw_chance(25) ? draw_u64(2, 5) : 0;
    if (numbers.step > 0) note("so do the positive multiples of %" PRIu64, numbers.step);
    note("shrink_number(%" PRIu64 ", fails, arg)", number);
    uint64_t found = shrink_number(number, number_fails, &numbers);
    numbers.asked = 0;
    assert_holds(1, found <= number && number_fails(&numbers, found),
                 "the result %" PRIu64 " does not fail, or is larger", found);
    assert_holds(3, !number_fails(&numbers, found - 1),
                 "the result is %" PRIu64 ", but its predecessor fails too", found);
}
