/* Joint consensus: the rules of lesson 4.d. Learners, removals and snapshots are in reference/. */
#include <string.h>

#include "raft_world.h"
#include "test_raft_members.h"

static void expect_members(const struct raft_configuration *configuration, const char *expected,
                           const char *when) {
    struct buf text = BUF_INIT;
    raft_configuration_dump(configuration, &text);
    buf_append_byte(&text, 0);
    if (strcmp(expected, (const char *)text.data) != 0)
        fail_msg("%s the members are \"%s\", and should be \"%s\"", when, (const char *)text.data,
                 expected);
    buf_deinit(&text);
}

static void expect_change(struct fixture *f, const char *wanted, enum status expected,
                          const char *when) {
    enum status status = change(f, wanted);
    if (status != expected)
        fail_msg("%s a membership change returns %s, and should return %s", when,
                 status_name(status), status_name(expected));
}

/* ---- configurations as values --------------------------------------------------------------- */

TEST("membership", 0, leaving_makes_voters_of_the_incoming_and_drops_the_outgoing) {
    struct raft_configuration joint = members("1 2- 3+ 4l"),
                              next = raft_configuration_leave(&joint);
    expect_members(&next, "1 3 4(learner)", "after \"1 2(outgoing) 3(incoming) 4(learner)\"");
}

TEST("membership", 0, leaving_does_not_give_a_replica_id_out_again) {
    struct raft_configuration joint = members("1 2 3-"), next = raft_configuration_leave(&joint);
    if (next.next_replica != 4)
        fail_msg("replicas 1 to 3 have existed, and the next one would get the id %d",
                 (int)next.next_replica);
}

static void expect_step(const char *from, const char *to, const char *expected, const char *when) {
    struct raft_configuration current = members(from), wanted = members(to), next;
    struct error error;
    assert_ok(raft_configuration_towards(&current, &wanted, &next, &error), &error);
    expect_members(&next, expected, when);
}

TEST("membership", 2, a_voter_that_is_not_wanted_still_votes_among_the_old) {
    expect_step("1 2 3", "1 2", "1 2 3(outgoing)", "on the way from 1 2 3 to 1 2");
}

TEST("membership", 2, a_learner_that_is_promoted_votes_only_among_the_new) {
    expect_step("1 2 3l", "1 2 3", "1 2 3(incoming)", "when learner 3 is to become a voter");
}

TEST("membership", 0, a_learner_stays_a_learner_or_goes_at_once) {
    expect_step("1 2l 3l", "1 2l", "1 2(learner)", "when learner 3 is removed");
}

/* ---- the second step ------------------------------------------------------------------------ */

TEST("membership", 2, the_leader_leaves_a_joint_configuration_as_soon_as_it_is_committed) {
    const char *joint = "1 2 3(outgoing) 4(incoming)";
    struct fixture f = leader_of("1 2 3 4l");
    assert_status(STATUS_OK, change(&f, "1 2 4"));
    copy_to(&f, "");
    expect_members(raft_configuration(f.raft), joint, "while only the leader has the joint entry,");
    assert_int_equal(3, status_of(&f).last_index);
    echo(&f, "2", 0);
    expect_members(raft_configuration(f.raft), "1 2 4", "when the joint entry is committed,");
    assert_int_equal(4, raft_stored(f.raft).first);
    expect_members(raft_configuration_at(f.raft, 3), joint, "at entry 3");
    expect_members(raft_configuration_at(f.raft, 4), "1 2 4", "at entry 4");
    apply(&f);
    assert_true(raft_changes_members(f.raft));
    fixture_free(&f);
}

TEST("membership", 0, a_new_leader_leaves_the_joint_configuration_that_it_finds) {
    struct fixture f = leader_of("1 2 3- 4+");
    expect_members(raft_configuration(f.raft), "1 2 4",
                   "when a new leader has committed its first entry,");
    fixture_free(&f);
}

TEST("membership", 0, a_leader_that_hands_over_leaves_the_second_step_to_its_heir) {
    struct fixture f = leader_of("1 2 3");
    assert_status(STATUS_OK, change(&f, "1 2"));
    assert_status(STATUS_OK, transfer(&f, 2));
    copy_to(&f, "23");
    expect_members(raft_configuration(f.raft), "1 2 3(outgoing)", "during a leadership transfer,");
    fixture_free(&f);
}

/* ---- two majorities ------------------------------------------------------------------------- */

/* On the way from 1 2 3 to 1 4 5. We are node 1, and count on both sides. */
static const char *const HALVES[] = {"23", "45"}, *const HALF_NAMES[] = {"old", "new"};

TEST("membership", 2, a_joint_configuration_commits_nothing_with_one_of_its_two_majorities) {
    for (size_t i = 0; i < 2; i++) {
        struct fixture f = leader_of("1 2 3 4l 5l");
        assert_status(STATUS_OK, change(&f, "1 4 5"));
        copy_to(&f, HALVES[i]);
        if (status_of(&f).commit != 2)
            fail_msg("between 1 2 3 and 1 4 5, an entry is committed that only the %s voters have",
                     HALF_NAMES[i]);
        copy_to(&f, HALVES[1 - i] + 1);
        assert_commit(&f, 3);
        fixture_free(&f);
    }
}

TEST("membership", 2, a_joint_configuration_elects_nobody_with_one_of_its_two_majorities) {
    for (uint64_t first = 2; first <= 4; first += 2) {
        struct fixture f = member_of("1 2- 3- 4+ 5+");
        lose_patience(&f);
        grant(&f, first);
        grant(&f, first + 1);
        if (status_of(&f).term != 1)
            fail_msg("between 1 2 3 and 1 4 5, a majority of the %s voters alone wins an election",
                     HALF_NAMES[first / 4]);
        assert_role(&f, RAFT_PRE_CANDIDATE, 1);
        grant(&f, 6 - first);
        assert_role(&f, RAFT_CANDIDATE, 2);
        fixture_free(&f);
    }
}

TEST("membership", 0, an_election_is_lost_as_soon_as_one_side_has_refused) {
    for (uint64_t first = 2; first <= 4; first += 2) {
        struct fixture f = member_of("1 2- 3- 4+ 5+");
        lose_patience(&f);
        grant(&f, 2);
        grant(&f, 4);
        for (uint64_t from = first; from <= first + 1; from++)
            hear(&f, (struct raft_message){
                         .type = RAFT_MESSAGE_VOTE_REPLY, .from = from, .reject = true});
        if (status_of(&f).role != RAFT_FOLLOWER)
            fail_msg("two of the three %s voters have rejected node 1, but it is still a candidate",
                     HALF_NAMES[first / 4]);
        fixture_free(&f);
    }
}

/* ---- the log -------------------------------------------------------------------------------- */

TEST("membership", 3, a_configuration_counts_at_once_and_is_rolled_back_with_the_log) {
    struct fixture f = member_of("1l 2 3");
    get_entry(&f, 1, 1, "1+ 2 3", 1);
    expect_members(raft_configuration(f.raft), "1(incoming) 2 3",
                   "with a change in the log that is not committed yet,");
    lose_patience(&f);
    assert_role(&f, RAFT_PRE_CANDIDATE, 1);
    struct raft_entry no_op = {.term = 2, .type = RAFT_ENTRY_NOOP};
    struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                  .from = 2,
                                  .to = 1,
                                  .from_replica = 2,
                                  .term = 2,
                                  .log_index = 1,
                                  .log_term = 1,
                                  .first_index = 2,
                                  .entries = &no_op,
                                  .entry_count = 1};
    /* Not through the fixture, whose checks would find the same fault and say less. */
    struct raft_event event = {.type = RAFT_EVENT_MESSAGE, .now_ns = f.now_ns, .message = &append};
    assert_status(STATUS_OK, raft_step(f.raft, &event, &f.update));
    expect_members(raft_configuration(f.raft), "1(learner) 2 3",
                   "when a new leader has overwritten the entry with the change,");
    lose_patience(&f);
    assert_role(&f, RAFT_FOLLOWER, 2);
    fixture_free(&f);
}

TEST("membership", 3, one_append_may_bring_two_configurations_and_another_may_overwrite_both) {
    struct fixture f = member_of("1 2 3");
    struct raft_entry entries[] = {{.term = 1, .type = RAFT_ENTRY_CONFIGURATION},
                                   {.term = 1, .type = RAFT_ENTRY_CONFIGURATION}};
    struct raft_change changes[] = {{2, members("1 2 3 4l")}, {3, members("1 2 3 4l 5l")}};
    struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                  .from = 2,
                                  .to = 1,
                                  .from_replica = 2,
                                  .term = 1,
                                  .log_index = 1,
                                  .log_term = 1,
                                  .first_index = 2,
                                  .entries = entries,
                                  .entry_count = 2,
                                  .changes = changes,
                                  .change_count = 2};
    struct raft_event event = {.type = RAFT_EVENT_MESSAGE, .now_ns = f.now_ns, .message = &append};
    assert_status(STATUS_OK, raft_step(f.raft, &event, &f.update));
    expect_members(raft_configuration(f.raft), "1 2 3 4(learner) 5(learner)",
                   "after an append with two configurations");
    entries[0] = (struct raft_entry){.term = 2, .type = RAFT_ENTRY_NOOP};
    append.term = 2;
    append.entry_count = 1;
    append.change_count = 0;
    assert_status(STATUS_OK, raft_step(f.raft, &event, &f.update));
    expect_members(raft_configuration(f.raft), "1 2 3",
                   "when a new leader has overwritten both entries,");
    fixture_free(&f);
}

TEST("membership", 1, a_new_leader_stays_in_a_joint_configuration_until_its_no_op_is_committed) {
    struct fixture f = member_of("1 2- 3- 4+ 5+");
    win(&f);
    next_turn(&f);
    if (status_of(&f).last_index != 2)
        fail_msg(
            "a new leader appended the final configuration before an entry of its own term was "
            "committed: an earlier leader's change may still be in other logs");
    fixture_free(&f);
}

TEST("membership", 3, an_append_that_comes_twice_does_not_bring_an_old_configuration_back) {
    struct fixture f = member_of("1 2 3");
    get_entry(&f, 1, 1, "1 2 3 4l", 1);
    get_entry(&f, 1, 2, "1 2 3 4l 5l", 2);
    get_entry(&f, 1, 1, "1 2 3 4l", 1);
    expect_members(raft_configuration(f.raft), "1 2 3 4(learner) 5(learner)",
                   "after a late copy of an earlier append");
    fixture_free(&f);
}

TEST("membership", 3, a_configuration_that_an_append_repeats_is_not_remembered_twice) {
    struct fixture f = member_of("1 2 3");
    get_entry(&f, 1, 1, "1 2 3 4l", 1);
    struct raft_entry entries[] = {{.term = 1, .type = RAFT_ENTRY_CONFIGURATION}, {.term = 1}};
    hear(&f, (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                   .from = 2,
                                   .log_index = 1,
                                   .log_term = 1,
                                   .first_index = 2,
                                   .entries = entries,
                                   .entry_count = 2,
                                   .changes = &(struct raft_change){2, members("1 2 3 4l")},
                                   .change_count = 1});
    expect_members(raft_configuration(f.raft), "1 2 3 4(learner)", "after an append that overlaps");
    fixture_free(&f);
}

/* ---- one change at a time ------------------------------------------------------------------- */

TEST("membership", 1, a_change_is_refused_until_the_last_one_is_applied) {
    struct fixture f = leader_of("1 2 3");
    expect_change(&f, "1 2 3 4l", STATUS_OK, "at a leader that is ready,");
    expect_change(&f, "1 2 3 5l", STATUS_BUSY, "while the last one is not committed,");
    copy_to(&f, "23");
    assert_commit(&f, 3);
    expect_change(&f, "1 2 3 5l", STATUS_BUSY, "while the last one is not applied,");
    apply(&f);
    expect_change(&f, "1 2 3 5l", STATUS_OK, "when the last one is applied,");
    fixture_free(&f);
}

/* An earlier leader may have begun another change, which this one knows nothing of. */
TEST("membership", 1, a_new_leader_refuses_a_change_until_its_no_op_is_committed) {
    struct fixture f = member_of("1 2 3");
    expect_change(&f, "1 2", STATUS_NOT_LEADER, "at a follower");
    win(&f);
    expect_change(&f, "1 2", STATUS_BUSY, "before an entry of the leader's own term is committed,");
    copy_to(&f, "2");
    expect_change(&f, "1 2", STATUS_OK, "when the leader's first entry is committed,");
    fixture_free(&f);
}

TEST("membership", 0, a_leader_that_hands_over_takes_no_change) {
    struct fixture f = leader_of("1 2 3");
    assert_status(STATUS_OK, transfer(&f, 2));
    expect_change(&f, "1 3", STATUS_NOT_LEADER, "during a leadership transfer,");
    fixture_free(&f);
}

TEST("membership", 0, a_group_that_was_given_plain_voters_takes_no_change) {
    struct fixture f = fixture_new(3, 0, 0, "", 0);
    fixture_become_ready(&f);
    expect_change(&f, "1 2", STATUS_INVALID, "in a group whose members are fixed,");
    expect_members(raft_configuration(f.raft), "1 2 3", "after a change that was refused");
    fixture_free(&f);
}

TEST("membership", 0, a_node_cannot_vote_before_it_was_a_learner) {
    struct fixture f = leader_of("1 2 3");
    expect_change(&f, "1 2 3 4", STATUS_INVALID, "if it would make a non-member a voter,");
    assert_log(&f, "2");
    fixture_free(&f);
}

/* ---- all together --------------------------------------------------------------------------- */

RANDOM_TEST("membership", 2,
            nothing_is_lost_while_members_change_nodes_crash_and_the_network_splits) {
    TEST_LIMIT(60000);
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct world *world = world_new(&(struct world_options){.seed = seed,
                                                                .nodes = 5,
                                                                .founders = 3,
                                                                .change = 300,
                                                                .ambush = 150,
                                                                .drop = 50,
                                                                .max_delay_ns = 15 * MS,
                                                                .max_sync_ns = 10 * MS,
                                                                .crash = 100,
                                                                .recover = 700,
                                                                .partition = 200,
                                                                .proposal_interval_ns = 10 * MS});
        world_run(world, 3000 * MS);
        world_heal(world);
        world_check_progress(world);
        world_free(world);
    }
}
