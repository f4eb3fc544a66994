/* test_load_finder_model.c - the split finder on all small commands, and on random counts. */
#include <inttypes.h>

#include "load_finder.h"
#include "mem.h"
#include "property.h"

enum { KEYS = 5 };
static const char *const keys[KEYS + 1] = {"20", "50", "500", "70", "90", ""};

/* The keys from `low` to below `high`, or `low` alone if they are equal. */
static struct span span_of(size_t low, size_t high) {
    struct span span = span_range(3, slice_of_string(keys[low]), slice_of_string(keys[high]));
    span.point = low == high;
    if (span.point)
        note("a span of the key %s", keys[low]);
    else
        note("a span from %s to %s", keys[low], high < KEYS ? keys[high] : "the end");
    return span;
}

EXHAUSTIVE_TEST("splitting.1", 1, every_command_counts_once_on_the_side_where_its_keys_are) {
    struct load_finder finder = {.candidates = {{.left = 10, .right = 10, .across = 10}},
                                 .count = 1};
    const struct load_candidate *candidate = &finder.candidates[0];
    size_t key = draw_below(KEYS), low = draw_below(KEYS), high = low + draw_below(KEYS + 1 - low);
    buf_append_slice(&finder.candidates[0].key, slice_of_string(keys[key]));
    note("the candidate %s has counted 10 / 10 / 10, and a command in space 3 has", keys[key]);
    struct span first = span_of(low, high), last = first;
    size_t end = high + first.point; /* of the command's keys */
    if (end < KEYS && draw_bool()) {
        size_t last_low = end + draw_below(KEYS - end);
        high = last_low + draw_below(KEYS + 1 - last_low);
        last = span_of(last_low, high);
        end = high + last.point;
    }
    load_finder_count(&finder, &first, &last);
    assert_model(1, 10 + (end <= key), candidate->left);
    assert_model(1, 10 + (low >= key), candidate->right);
    assert_model(1, 10 + (low < key && key < end), candidate->across);
    load_finder_clear(&finder);
}

RANDOM_TEST("splitting.1", 1,
            the_commands_of_the_worked_trace_leave_the_counts_that_the_lesson_shows) {
    static const size_t commands[][2] = {{1, 1}, {0, 0}, {3, 3}, {1, 1}, {0, 1}};
    static const uint64_t counts[][3] = {{1, 2, 1}, {0, 3, 0}, {2, 0, 0}};
    struct load_finder finder = {0};
    for (size_t i = 0; i < ARRAY_LEN(commands); i++) {
        struct span first = span_of(commands[i][0], commands[i][0]), last = first;
        last.start = slice_of_string(keys[commands[i][1]]);
        load_finder_count(&finder, &first, &last);
    }
    for (size_t i = 0; i < ARRAY_LEN(counts); i++) {
        assert_model(1, counts[i][0], finder.candidates[i].left);
        assert_model(1, counts[i][1], finder.candidates[i].right);
        assert_model(1, counts[i][2], finder.candidates[i].across);
    }
    load_finder_clear(&finder);
}

static const char *const verdicts[] = {"LOAD_TOO_LITTLE", "LOAD_ONE_SIDED", "LOAD_ENTANGLED",
                                       "LOAD_DIVIDES"};

/* Its shares are whole percentages, so rounding does not matter. *side is the smaller one. */
static enum load_verdict draw_candidate(struct load_candidate *candidate, uint64_t *side) {
    uint64_t across = draw_chance(10) ? draw_below(101) : draw_below(8);
    uint64_t most = (100 - across) / 2,
             scale = draw_chance(30) ? draw_u64(1, UINT64_C(1) << 40) : 1;
    bool is_few = scale == 1 && draw_chance(20), leans_left = draw_bool();
    *side = most - draw_below(draw_bool() || most < 30 ? most + 1 : 30);
    uint64_t other = 100 - across - *side;
    is_few &= other > 0;
    other -= is_few;
    *candidate = (struct load_candidate){.left = scale * (leans_left ? other : *side),
                                         .right = scale * (leans_left ? *side : other),
                                         .across = scale * across};
    note("a candidate with %" PRIu64 " left, %" PRIu64 " right and %" PRIu64 " across",
         candidate->left, candidate->right, candidate->across);
    if (is_few) return LOAD_TOO_LITTLE;
    return *side + across < 30 ? LOAD_ONE_SIDED : across > 5 ? LOAD_ENTANGLED : LOAD_DIVIDES;
}

PROPERTY_TEST("splitting.2", 3, a_candidate_gets_the_first_verdict_that_applies, 1500) {
    struct load_candidate candidate;
    uint64_t side;
    enum load_verdict expected = draw_candidate(&candidate, &side);
    const char *verdict = verdicts[load_candidate_judge(&candidate)];
    assert_string_equal(verdicts[expected], verdict);
}

PROPERTY_TEST("splitting.3", 0, a_finder_reports_its_highest_verdict_and_its_most_balanced_key,
              500) {
    struct load_finder finder = {0};
    const struct load_candidate *best = &finder.candidates[LOAD_CANDIDATES - 1];
    enum load_verdict each[LOAD_CANDIDATES], highest = LOAD_TOO_LITTLE;
    uint64_t sides[LOAD_CANDIDATES], best_side = 0;
    for (size_t i = 0, most = draw_chance(20) ? LOAD_CANDIDATES : 4; draw_more(i, most); i++) {
        each[i] = draw_candidate(&finder.candidates[finder.count++], &sides[i]);
        if (each[i] > highest) highest = each[i];
        if (each[i] == LOAD_DIVIDES && sides[i] > best_side) best_side = sides[i];
    }
    note("load_finder_judge(&finder, &best)");
    const char *verdict = verdicts[load_finder_judge(&finder, &best)];
    assert_string_equal(verdicts[highest], verdict);
    assert_holds(3, (best != NULL) == (highest == LOAD_DIVIDES), "*best should %sbe NULL",
                 best ? "" : "not ");
    if (best == NULL) return;
    /* The margin admits a measure of balance that ignores the commands across. */
    size_t i = (size_t)(best - finder.candidates);
    assert_holds(4, i < finder.count && each[i] == LOAD_DIVIDES && sides[i] + 2 >= best_side,
                 "*best is candidate %zu, but one that divides the load has %" PRIu64
                 " percent on its smaller side",
                 i + 1, best_side);
}
