/* test_plain_commands.c - the commands on plain keys: what cas promises, and cas and add while
 * others write. */
#include <stdlib.h>

#include "plain_command_calls.h"

/* ---- cas ------------------------------------------------------------------------------------- */

TEST("evaluation.3", 0, a_cas_writes_if_the_key_holds_what_it_expects) {
    struct box box;
    start(&box);
    if (run(&box, PLAIN_CAS, "", "granite").refused)
        fail_msg("a cas that expects \"\" was rejected, though the key is not there");
    expect_stored(&box, "granite", "a cas from \"\" to granite");
    if (run(&box, PLAIN_CAS, "granite", "slate").refused)
        fail_msg("a cas that expects granite was rejected, though the key holds granite");
    expect_stored(&box, "slate", "a cas from granite to slate");
    box_stop(&box);
}

TEST("evaluation.3", 0, a_cas_that_expects_something_else_is_refused_and_told_what_is_there) {
    struct box box;
    start(&box);
    if (!run(&box, PLAIN_CAS, "slate", "chalk").refused)
        fail_msg("a cas that expects slate was not rejected, though the key is not there");
    run(&box, PLAIN_PUT, "", "slates");
    struct told told = run(&box, PLAIN_CAS, "slate", "chalk");
    if (!told.refused)
        fail_msg("a cas that expects slate was not rejected, though the key holds slates");
    if (strcmp(told.value, "slates") != 0)
        fail_msg("the rejection says that the key holds \"%s\"; it holds slates", told.value);
    expect_stored(&box, "slates", "a rejected cas");
    box_stop(&box);
}

TEST("evaluation.3", 5, refused_cas_is_answered_only_by_who_still_leads) {
    expect_no_answer_without_proof(PLAIN_CAS, "stone", "a rejected cas");
    expect_no_answer_without_proof(PLAIN_CAS, NULL,
                                   "a cas that was rejected because its key is missing");
}

TEST("evaluation.3", 0, a_cas_is_evaluated_again_when_the_engine_would_block) {
    count_on_a_slow_disk(PLAIN_CAS, "a cas");
}

/* ---- at the same time ------------------------------------------------------------------------ */

/* All are there before the first has an effect. */
static void tell_all(struct box *box, struct told *told, size_t count, uint32_t command) {
    solo_replicator_hold(box->solo, true);
    for (size_t i = 0; i < count; i++)
        tell(box, &told[i], command, "", i == 0 || command == PLAIN_ADD ? "1" : "2");
    box_turns(box, 5);
    solo_replicator_hold(box->solo, false);
    box_turns(box, 5 * (int)count);
    if (box->open > 0)
        fail_msg("of %zu commands on one key, %zu still wait for a latch that is not held", count,
                 box->open);
}

TEST("locks", 0, of_two_cas_that_expect_the_same_one_is_refused) {
    struct box box;
    struct told told[2];
    start(&box);
    tell_all(&box, told, 2, PLAIN_CAS);
    if (!told[1].refused) fail_msg("two cas expected the same value, and the second succeeded too");
    assert_false(told[0].refused);
    assert_string_equal("1", told[1].value);
    expect_stored(&box, "1", "both");
    box_stop(&box);
}

TEST("locks", 0, fifty_clients_add_one_and_the_counter_grows_by_fifty) {
    enum { COUNT = 50 };
    struct box box;
    struct told adds[COUNT];
    start(&box);
    tell_all(&box, adds, COUNT, PLAIN_ADD);
    expect_stored(&box, "50", "fifty adds of 1 at once");
    for (size_t i = 0; i < COUNT; i++)
        assert_int_equal(i + 1, strtol(adds[i].value, NULL, 10));
    box_stop(&box);
}
