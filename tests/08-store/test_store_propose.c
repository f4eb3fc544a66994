/* test_store_propose.c - what becomes of an evaluation: a proposal, a proof, or an answer at once.
 * One command at a time, so that no latch is ever in the way. */
#include "harness.h"
#include "store_fixture.h"

enum { TURNS = 5 /* more than any command needs when nothing is held back */ };

static void expect_answer(struct box *box, const struct ask *ask, enum status status,
                          const char *what) {
    box_turns(box, TURNS);
    if (ask->answers == 0) fail_msg("%s is never answered", what);
    if (ask->status != status)
        fail_msg("%s returns %s, not %s", what, status_name(ask->status), status_name(status));
}

static void (*read_barrier)(struct replicator *self, struct read_barrier *barrier);
static unsigned barriers;

static void count_barrier(struct replicator *self, struct read_barrier *barrier) {
    barriers++;
    read_barrier(self, barrier);
}

TEST("evaluation.2", 0, a_read_is_answered_as_soon_as_it_is_evaluated) {
    struct box box;
    struct ask read;
    box_start(&box, NULL, 0);
    const struct replicator_ops *solo_ops = solo_replicator_replicator(box.solo)->ops;
    struct replicator_ops counting = *solo_ops;
    counting.read_barrier = count_barrier;
    read_barrier = solo_ops->read_barrier;
    solo_replicator_replicator(box.solo)->ops = &counting;
    ask(&box, &read, CMD_READ, "k");
    expect_answer(&box, &read, STATUS_OK, "a read");
    if (barriers != 1)
        fail_msg("a read ran %u leadership checks: the one before its evaluation is enough",
                 barriers);
    box_stop(&box);
}

TEST("evaluation.2", 0, a_write_is_answered_only_when_its_entry_is_applied) {
    struct box box;
    struct ask write, read;
    box_start(&box, NULL, 0);
    solo_replicator_hold(box.solo, true);
    ask(&box, &write, CMD_APPEND, "k=v");
    box_turns(&box, TURNS);
    if (solo_replicator_held(box.solo) != 1)
        fail_msg("a command with a put in its batch was not proposed");
    if (write.answers > 0) fail_msg("a write was answered before its entry was committed");
    solo_replicator_hold(box.solo, false);
    expect_answer(&box, &write, STATUS_OK, "a write whose entry is applied");
    ask(&box, &read, CMD_READ, "k");
    expect_answer(&box, &read, STATUS_OK, "a read");
    assert_string_equal("v", read.reply);
    box_stop(&box);
}

TEST("evaluation.2", 0, a_command_that_fails_writes_nothing_whatever_is_in_its_batch) {
    struct box box;
    struct ask write;
    box_start(&box, NULL, 0);
    solo_replicator_hold(box.solo, true);
    ask(&box, &write, CMD_APPEND, "k=!");
    box_turns(&box, TURNS);
    if (solo_replicator_held(box.solo) > 0)
        fail_msg("a command failed halfway, and what it had put into its batch was proposed");
    expect_answer(&box, &write, STATUS_INVALID, "a command that failed");
    box_stop(&box);
}

TEST("evaluation.2", 5,
     an_answer_that_tells_what_is_there_waits_for_the_proof_that_its_node_leads) {
    struct box box;
    struct ask nothing;
    box_start(&box, NULL, 0);
    solo_replicator_hold(box.solo, true);
    ask(&box, &nothing, CMD_APPEND, "k=");
    if (solo_replicator_held(box.solo) > 0) fail_msg("a command with an empty batch was proposed");
    box_turns(&box, TURNS);
    if (nothing.answers > 0)
        fail_msg(
            "a command that wrote nothing and set needs_barrier was answered at once, by a node "
            "that may have been replaced as the leader");
    solo_replicator_hold(box.solo, false);
    expect_answer(&box, &nothing, STATUS_OK, "a command whose leadership check succeeded");
    box_stop(&box);
}

TEST("evaluation.2", 4, a_client_whose_entry_had_no_effect_is_told_to_try_again) {
    struct box box;
    struct ask write;
    box_start(&box, NULL, 0);
    /* The store leads in term 2; its proposal is still logged in term 1. */
    store_state_machine.on_leader(box.store, false, 1);
    store_state_machine.on_leader(box.store, true, 2);
    ask(&box, &write, CMD_APPEND, "k=1");
    expect_answer(&box, &write, STATUS_NOT_LEADER,
                  "a write whose entry was logged in another term (see note_rejection)");
    box_stop(&box);
}
