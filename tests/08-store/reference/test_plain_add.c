/* test_plain_add.c - the command add. */
#include "plain_command_calls.h"

TEST("1", 0, an_add_writes_and_returns_the_sum) {
    struct box box;
    start(&box);
    struct told told = run(&box, PLAIN_ADD, "", "40");
    if (told.status != STATUS_OK)
        fail_msg("adding 40 to a key that is not there returns %s; it counts as 0",
                 status_name(told.status));
    expect_stored(&box, "40", "adding 40 to a key that was not there");
    told = run(&box, PLAIN_ADD, "", "-42");
    expect_stored(&box, "-2", "adding -42 to 40");
    if (strcmp(told.value, "-2") != 0) fail_msg("the reply to 40 - 42 says \"%s\"", told.value);
    box_stop(&box);
}

TEST("1", 0, an_add_with_an_invalid_number_or_an_overflow_changes_nothing) {
    static const char *const cases[][2] = {{"stone", "1"},
                                           {"1", "stone"},
                                           {"9223372036854775807", "1"},
                                           {"0", "9223372036854775808"},
                                           {"-9223372036854775807", "-2"}};
    struct box box;
    start(&box);
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        run(&box, PLAIN_PUT, "", cases[i][0]);
        enum status status = run(&box, PLAIN_ADD, "", cases[i][1]).status;
        if (status != STATUS_INVALID)
            fail_msg("adding %s to %s returns %s, not INVALID", cases[i][1], cases[i][0],
                     status_name(status));
        expect_stored(&box, cases[i][0], "an add that failed");
    }
    box_stop(&box);
}

TEST("1", 5, an_add_that_finds_no_number_waits_for_a_leadership_check) {
    expect_no_answer_without_proof(PLAIN_ADD, "stone", "an add that found no number in its key");
    expect_no_answer_without_proof(PLAIN_ADD, "9223372036854775807", "an add that overflowed");
}

TEST("1", 0, an_add_is_evaluated_again_when_the_engine_would_block) {
    count_on_a_slow_disk(PLAIN_ADD, "an add");
}
