/* test_property.c - a failing property is red and shows its smallest input (property.h).
 *
 * With CAIRN_VICTIMS set, this program also holds properties that fail; the tests run those. */
#include "property.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "todo.h"

#define VICTIM(name_, cases)                                                                       \
    static void victim_##name_(void);                                                              \
    static void cases_of_##name_(void) { property_check(victim_##name_, (cases)); }                \
    __attribute__((constructor)) static void register_victim_##name_(void) {                       \
        static struct harness_test test = {.step = "1",                                            \
                                           .invariant = 1,                                         \
                                           .name = #name_,                                         \
                                           .file = __FILE__,                                       \
                                           .function = cases_of_##name_};                          \
        if (getenv("CAIRN_VICTIMS")) harness_register(&test);                                      \
    }                                                                                              \
    static void victim_##name_(void)

static volatile int zero;
static int *volatile nowhere;

/* Draws calls of push. True once a value of at least 1000 has followed a 7. */
static bool pushes_reach_the_bug(void) {
    bool seven = false;
    for (size_t i = 0; draw_more(i, 50); i++) {
        uint64_t value = draw_bool() ? draw_u64(0, UINT64_MAX) : draw_u64(0, 9);
        note("push(%ju)", (uintmax_t)value);
        if (seven && value >= 1000) return true;
        seven |= value == 7;
    }
    return false;
}

VICTIM(disagrees_with_its_model, 200) { assert_model(4, false, pushes_reach_the_bug()); }
VICTIM(fails_a_plain_assertion, 200) { assert_false(pushes_reach_the_bug()); }
VICTIM(crashes_on_an_input, 200) {
    if (pushes_reach_the_bug()) *nowhere = 1;
}
VICTIM(aborts_on_an_input, 200) {
    if (pushes_reach_the_bug()) abort();
}
VICTIM(loops_on_an_input, 0) {
    TEST_LIMIT(500);
    size_t count = draw_below(5);
    note("spin(%zu)", count);
    while (count == 1 && zero == 0) {
    }
}
VICTIM(exits_on_an_input, 200) {
    if (pushes_reach_the_bug()) exit(0);
}
VICTIM(reaches_a_todo, 200) { TODO("3", "write the body"); }
VICTIM(fails_in_its_third_case, 200) {
    static int cases;
    assert_holds(0, ++cases < 3, "the third case");
}
VICTIM(rejects_a_byte, 200) {
    struct slice key = draw_slice(20, NULL);
    int64_t number = draw_i64(INT64_MIN, INT64_MAX);
    note("put(%s, %jd)", quoted(key), (intmax_t)number);
    assert_true(number > -5 || !memchr(key.data, 0xff, key.len));
}
VICTIM(fails_on_the_last_of_all_inputs, 0) {
    struct slice word = draw_slice(3, "abc");
    note("%s", quoted(word));
    assert_false(word.len == 3 && memcmp(word.data, "ccc", 3) == 0);
}

static void expect_failure(const char *victim, const char *first, const char *second) {
    char command[5000], output[16384];
    snprintf(command, sizeof(command),
             "CAIRN_VICTIMS=1 CAIRN_RESULT= CAIRN_TEST_LIMIT= '%s' %s 2>&1", harness_program(),
             victim);
    /* NOLINTNEXTLINE(bugprone-command-processor): the shell sets the victim's environment */
    FILE *pipe = popen(command, "r");
    assert_non_null(pipe);
    output[fread(output, 1, sizeof(output) - 1, pipe)] = '\0';
    bool failed = pclose(pipe) != 0 && strstr(output, "0 passed, 1 failed\n");
    if (!failed || !strstr(output, first) || !strstr(output, second))
        fail_msg("expected a failure with \"%s\" and \"%s\":\n%s", first, second, output);
}

/* Exactly two lines follow the verdict. */
#define SMALLEST_PUSHES "\n      input: push(7)\n      input: push(1000)\n"

TEST("1", 0, failure_shows_the_smallest_input_and_the_violated_invariant) {
    expect_failure("disagrees_with_its_model", "failed" SMALLEST_PUSHES, "(invariant 4)");
}

TEST("1", 0, failure_shows_the_expected_and_the_actual_value) {
    expect_failure("disagrees_with_its_model", "pushes_reach_the_bug()", "is true, expected false");
}

TEST("1", 0, plain_assertion_is_shrunk_and_reports_the_invariant_of_the_test) {
    expect_failure("fails_a_plain_assertion", "failed" SMALLEST_PUSHES, "(invariant 1)");
}

TEST("1", 0, crash_abort_and_exit_are_shrunk) {
    expect_failure("crashes_on_an_input", SMALLEST_PUSHES, "");
    expect_failure("aborts_on_an_input", SMALLEST_PUSHES, "aborted");
    expect_failure("exits_on_an_input", SMALLEST_PUSHES, "called exit(0)");
}

TEST("1", 0, infinite_loop_shows_its_input) {
    expect_failure("loops_on_an_input", "input: spin(1)\n", "did not end");
}

TEST("1", 0, unwritten_function_is_reported_as_such) {
    expect_failure("reaches_a_todo", "TODO step 3", "");
}

TEST("1", 0, failure_that_needs_earlier_cases_is_still_red) {
    expect_failure("fails_in_its_third_case", "the third case", "");
}

TEST("1", 0, bytes_and_signed_numbers_are_shrunk) {
    expect_failure("rejects_a_byte", "input: put(\"\\xff\", -5)\n", "");
}

TEST("1", 0, exhaustive_test_reaches_the_last_input) {
    expect_failure("fails_on_the_last_of_all_inputs", "input: \"ccc\"\n", "");
}

PROPERTY_TEST("1", 0, draws_stay_in_their_ranges, 2000) {
    uint64_t low = draw_u64(0, UINT64_MAX), high = draw_u64(low, UINT64_MAX);
    uint64_t value = draw_u64(low, high);
    assert_true(low <= value && value <= high);
    int64_t least = draw_i64(INT64_MIN, INT64_MAX), most = draw_i64(least, INT64_MAX);
    int64_t number = draw_i64(least, most);
    assert_true(least <= number && number <= most);
}

PROPERTY_TEST("1", 0, every_case_gets_empty_directories, 20) {
    char path[5000];
    snprintf(path, sizeof(path), "%s/new", harness_tmpdir());
    assert_int_equal(0, mkdir(path, 0700));
}
