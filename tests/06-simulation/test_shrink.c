/* Lists of which some choices make them fail, and histories of a cluster that does. */
#include "shrink.h"

#include <stdio.h>
#include <string.h>

#include "mem.h"
#include "sim_fixture.h"
#include "sim_history.h"

enum { CHOICES_MAX = 1000 };

/* Who answers for the list: it fails with all that is `needed`. Of a pair, an end alone changes the
 * outcome, as a crash without its restart does. */
struct judge {
    size_t needed[2], pair[2];
    uint64_t asked;
};

#define NONE CHOICES_MAX

static bool has(const size_t *choices, size_t count, size_t choice) {
    for (size_t i = 0; i < count; i++)
        if (choices[i] == choice) return true;
    return choice == NONE;
}

static bool fails(void *arg, const size_t *choices, size_t count) {
    struct judge *judge = arg;
    judge->asked++;
    return has(choices, count, judge->needed[0]) && has(choices, count, judge->needed[1]) &&
           has(choices, count, judge->pair[0]) == has(choices, count, judge->pair[1]);
}

static struct judge needs(size_t a, size_t b) { return (struct judge){{a, b}, {NONE, NONE}, 0}; }

/* `what` was tried, as a sentence. */
static void expect_left(const char *what, const char *expected, const struct shrink *shrink) {
    char text[256] = "";
    size_t len = 0;
    for (size_t i = 0; i < shrink->count && len < sizeof(text) - 8; i++)
        len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%zu", i ? " " : "",
                                shrink->choices[i]);
    if (strcmp(text, expected) != 0)
        fail_msg("%s: %s should remain, not %s", what, expected, shrink->count ? text : "nothing");
}

/* ---- a piece -------------------------------------------------------------------------------- */

TEST("shrinking", 2, a_piece_that_does_not_matter_is_left_out_and_the_rest_keeps_its_order) {
    struct judge judge = needs(1, 6);
    struct shrink shrink;
    shrink_init(&shrink, 8, fails, &judge);
    bool gone = shrink_without(&shrink, 2, 3);
    expect_left("0 to 7, without the three from index 2", "0 1 5 6 7", &shrink);
    expect(gone, "a piece was removed, and shrink_without says that none was");
    shrink_deinit(&shrink);
}

TEST("shrinking", 1, a_piece_stays_if_the_list_does_not_fail_without_it) {
    struct judge judge = needs(1, 6);
    struct shrink shrink;
    shrink_init(&shrink, 8, fails, &judge);
    bool gone = shrink_without(&shrink, 5, 3);
    expect_left("0 to 7, of which 6 matters, without the three from index 5", "0 1 2 3 4 5 6 7",
                &shrink);
    expect(!gone, "no piece was removed, and shrink_without says that one was");
    shrink_deinit(&shrink);
}

TEST("shrinking", 0, of_all_pieces_of_a_length_those_that_matter_stay) {
    struct judge judge = needs(1, 6);
    struct shrink shrink;
    shrink_init(&shrink, 8, fails, &judge);
    bool gone = shrink_pieces(&shrink, 2);
    expect_left("0 to 7, of which 1 and 6 matter, in pieces of two", "0 1 6 7", &shrink);
    expect(gone, "pieces were removed, and shrink_pieces says that none was");
    gone = shrink_pieces(&shrink, 2);
    expect(!gone, "no piece was removed, and shrink_pieces says that some were");
    shrink_deinit(&shrink);
}

TEST("shrinking", 0, what_is_left_over_at_the_end_of_the_pieces_is_tried_too) {
    struct judge judge = needs(3, 3);
    struct shrink shrink;
    shrink_init(&shrink, 7, fails, &judge);
    shrink_pieces(&shrink, 3);
    if (shrink.count != 3)
        fail_msg("0 to 6, of which 3 matters, in pieces of three: one piece should remain, not %zu "
                 "choices",
                 shrink.count);
    shrink_deinit(&shrink);
}

/* ---- a list --------------------------------------------------------------------------------- */

TEST("shrinking", 3, only_choices_that_matter_are_left_of_a_list) {
    struct judge judge = needs(2, 13);
    struct shrink shrink;
    shrink_init(&shrink, 21, fails, &judge);
    shrink_list(&shrink);
    expect_left("0 to 20, of which 2 and 13 matter", "2 13", &shrink);
    shrink_deinit(&shrink);
}

/* Like a restart, which can only be left out once the crash before it is. */
static bool fails_after_restart(void *arg, const size_t *choices, size_t count) {
    (void)arg;
    return has(choices, count, 1) && (has(choices, count, 5) || !has(choices, count, 0));
}

TEST("shrinking", 3, a_choice_that_another_one_needed_goes_after_it) {
    struct shrink shrink;
    shrink_init(&shrink, 8, fails_after_restart, NULL);
    shrink_list(&shrink);
    expect_left("0 to 7, of which 1 matters, and 5 as long as 0 is there", "1", &shrink);
    shrink_deinit(&shrink);
}

TEST("shrinking", 3, two_choices_that_need_each_other_go_together) {
    struct judge judge = {{4, 4}, {1, 6}, 0};
    struct shrink shrink;
    shrink_init(&shrink, 9, fails, &judge);
    shrink_list(&shrink);
    expect_left("0 to 8, of which 4 matters, and 1 and 6 can only be removed together", "4",
                &shrink);
    shrink_deinit(&shrink);
}

/* 1 and 6 only go together, and 3 has to stay as long as they are there. */
static bool fails_with_a_pair(void *arg, const size_t *choices, size_t count) {
    bool pair = has(choices, count, 1);
    (void)arg;
    return has(choices, count, 4) && has(choices, count, 6) == pair &&
           (has(choices, count, 3) || !pair);
}

TEST("shrinking", 3, a_choice_that_only_a_pair_needed_goes_after_it) {
    struct shrink shrink;
    shrink_init(&shrink, 9, fails_with_a_pair, NULL);
    shrink_list(&shrink);
    expect_left("0 to 8, of which 4 matters, and 3 as long as the pair of 1 and 6 is there", "4",
                &shrink);
    shrink_deinit(&shrink);
}

TEST("shrinking", 0, most_of_a_long_list_goes_in_few_attempts) {
    struct judge judge = needs(123, 877);
    struct shrink shrink;
    shrink_init(&shrink, CHOICES_MAX, fails, &judge);
    shrink_list(&shrink);
    expect_left("0 to 999, of which 123 and 877 matter", "123 877", &shrink);
    if (judge.asked > 100)
        fail_msg("%llu shorter lists were tried of 1000 choices, of which two matter; with large "
                 "pieces first it takes 41",
                 (unsigned long long)judge.asked);
    shrink_deinit(&shrink);
}

/* ---- a number ------------------------------------------------------------------------------- */

struct threshold {
    uint64_t least, asked;
};

static bool fails_from(void *arg, uint64_t number) {
    struct threshold *threshold = arg;
    threshold->asked++;
    return number >= threshold->least;
}

TEST("shrinking", 0, the_smallest_number_that_fails_is_found_by_halving) {
    for (uint64_t least = 1; least <= 1500; least += 7) {
        struct threshold threshold = {least, 0};
        uint64_t found = shrink_number(1500, fails_from, &threshold);
        if (found != least)
            fail_msg("all numbers from %llu on fail; it found %llu, which %s",
                     (unsigned long long)least, (unsigned long long)found,
                     found < least ? "does not fail" : "is not the smallest");
        if (threshold.asked > 12)
            fail_msg("%llu numbers were tried from 1 to 1500; binary search needs 11",
                     (unsigned long long)threshold.asked);
    }
}

static bool fails_when_even(void *arg, uint64_t number) {
    (void)arg;
    return number > 0 && number % 2 == 0;
}

TEST("shrinking", 1, a_number_that_does_not_fail_is_never_the_answer) {
    for (uint64_t number = 2; number < 200; number += 2) {
        uint64_t found = shrink_number(number, fails_when_even, NULL);
        if (!fails_when_even(NULL, found))
            fail_msg("of %llu it found %llu, which does not fail", (unsigned long long)number,
                     (unsigned long long)found);
    }
}

/* ---- a cluster ------------------------------------------------------------------------------ */

/* A disk that lies loses an answered write. All else is noise, but for the restart: without that
 * the cluster does not answer at all, which is another failure. */
static struct sim_history lost_write(void) {
    static const char *const lines[] = {"run 1s",    "get a",     "put b 1", "lie 1 2",
                                        "run 200ms", "put a 2",   "run 10s", "crash 1 2",
                                        "start 1 2", "run 1500ms"};
    struct sim_history history = {.seed = 3, .nodes = 2};
    for (size_t i = 0; i < ARRAY_LEN(lines); i++)
        sim_history_add(&history, lines[i]);
    history.verdict = sim_history_play(&history, NULL, history.count, NULL);
    assert_int_equal(SIM_LAB_LOST, history.verdict);
    return history;
}

TEST("shrinking", 0, a_history_that_fails_in_another_way_is_not_the_same_failure) {
    struct sim_history history = lost_write();
    const size_t without_noise[] = {0, 3, 5, 7, 8, 9}, without_restart[] = {0, 3, 5, 7};
    if (!sim_history_fails(&history, without_noise, ARRAY_LEN(without_noise)))
        fail_msg("a history that loses the same write is not recognized as the same failure");
    if (sim_history_fails(&history, without_restart, ARRAY_LEN(without_restart)))
        fail_msg("a cluster that does not respond is mistaken for one that has lost a write");
    sim_history_deinit(&history);
}

TEST("shrinking", 0, the_failure_to_reproduce_is_the_one_that_the_history_records) {
    struct sim_history history = lost_write();
    const size_t without_noise[] = {0, 3, 5, 7, 8, 9}, without_restart[] = {0, 3, 5, 7};
    history.verdict = SIM_LAB_UNKNOWN;
    if (!sim_history_fails(&history, without_restart, ARRAY_LEN(without_restart)) ||
        sim_history_fails(&history, without_noise, ARRAY_LEN(without_noise)))
        fail_msg("history->verdict is SIM_LAB_UNKNOWN, so only that verdict is the same failure");
    sim_history_deinit(&history);
}

TEST("shrinking", 3, a_lost_write_is_told_by_one_node_in_few_commands) {
    struct sim_history history = lost_write();
    sim_history_shrink(&history);
    assert_int_equal(SIM_LAB_LOST, sim_history_play(&history, NULL, history.count, NULL));
    assert_int_equal(1, history.nodes);
    if (history.count > 5)
        fail_msg(
            "%zu commands are left, the last of them %s; a disk that lies, a write, a crash and "
            "a start are enough",
            history.count, history.lines[history.count - 1]);
    sim_history_deinit(&history);
}
