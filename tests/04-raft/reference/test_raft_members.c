/* The members of a group change (raft_membership.c), as one node sees it.
 * The rules that a learner writes are in ../test_raft_membership.c. */
#include "test_raft_members.h"

#define SLEEP_AFTER (100 * MS)

/* ---- learners ------------------------------------------------------------------------------- */

TEST("8", 0, a_learner_gets_entries_but_its_copy_commits_nothing) {
    struct fixture f = leader_of("1 2 3 4l 5l");
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    next_turn(&f);
    assert_int_equal(1, fixture_sent(&f, RAFT_MESSAGE_APPEND, 4)->entry_count);
    copy_to(&f, "45");
    assert_commit(&f, 2);
    copy_to(&f, "3");
    assert_commit(&f, 3);
    fixture_free(&f);
}

TEST("8", 0, the_only_voter_tells_its_learners_nothing_of_a_term_that_it_may_forget) {
    struct fixture f = member_of("1 2l");
    lose_patience(&f);
    assert_role(&f, RAFT_LEADER, 2);
    assert_int_equal(0, fixture_count(&f, RAFT_MESSAGE_APPEND));
    lose_patience(&f);
    assert_int_equal(0, f.update.message_count);
    assert_true(f.update.deadline_ns > f.now_ns);
    fixture_persisted(&f);
    next_turn(&f);
    assert_int_equal(2, fixture_sent(&f, RAFT_MESSAGE_APPEND, 2)->term);
    fixture_free(&f);
}

TEST("8", 0, the_vote_of_a_learner_elects_nobody) {
    struct fixture f = member_of("1 2 3 4l 5l");
    lose_patience(&f);
    grant(&f, 4);
    grant(&f, 5);
    assert_role(&f, RAFT_PRE_CANDIDATE, 1);
    grant(&f, 2);
    assert_role(&f, RAFT_CANDIDATE, 2);
    fixture_free(&f);
}

TEST("8", 0, answers_of_learners_give_no_lease_confirm_no_read_and_keep_no_leader_in_place) {
    struct fixture f = leader_of("1 2 3 4l 5l");
    assert_status(STATUS_OK, fixture_read(&f, 7));
    for (int i = 0; i < 4; i++) {
        echo(&f, "45", beat(&f));
        assert_int_equal(0, raft_lease_end(f.raft));
        assert_int_equal(0, f.update.read_count);
    }
    fixture_pass(&f, 50 * MS);
    assert_role(&f, RAFT_FOLLOWER, 2);
    fixture_free(&f);
}

TEST("8", 0, a_learner_never_stands_but_asks_whether_it_is_still_a_member) {
    struct fixture f = member_of("1l 2 3");
    get_entry(&f, 1, 1, NULL, 2);
    hear(&f, (struct raft_message){.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 2});
    assert_role(&f, RAFT_FOLLOWER, 1);
    lose_patience(&f);
    assert_role(&f, RAFT_FOLLOWER, 1);
    assert_int_equal(2, f.update.message_count);
    assert_int_equal(2, fixture_count(&f, RAFT_MESSAGE_INQUIRY));
    fixture_free(&f);
}

TEST("8", 0, a_promoted_learner_that_does_not_know_it_may_vote_votes) {
    struct fixture f = member_of("1l 2 3");
    hear(&f, asking(RAFT_MESSAGE_PRE_VOTE, 3, 2));
    hear(&f, asking(RAFT_MESSAGE_VOTE, 3, 2));
    assert_false(fixture_sent(&f, RAFT_MESSAGE_PRE_VOTE_REPLY, 3)->reject);
    assert_false(fixture_sent(&f, RAFT_MESSAGE_VOTE_REPLY, 3)->reject);
    fixture_free(&f);
}

TEST("8", 0, a_node_that_joined_without_our_knowledge_gets_our_vote_and_is_followed) {
    struct fixture f = member_of("1 2 3");
    hear(&f, asking(RAFT_MESSAGE_VOTE, 4, 2));
    assert_false(fixture_sent(&f, RAFT_MESSAGE_VOTE_REPLY, 4)->reject);
    assert_int_equal(4, fixture_sent(&f, RAFT_MESSAGE_VOTE_REPLY, 4)->to_replica);
    hear(&f, (struct raft_message){.type = RAFT_MESSAGE_APPEND, .from = 4, .first_index = 1});
    assert_int_equal(4, status_of(&f).leader);
    assert_false(fixture_sent(&f, RAFT_MESSAGE_APPEND_REPLY, 4)->reject);
    fixture_free(&f);
}

TEST("8", 0, a_new_learner_hears_nothing_until_the_entry_that_adds_it_is_committed) {
    struct fixture f = leader_of("1 2 3");
    assert_status(STATUS_OK, change(&f, "1 2 3 4l"));
    next_turn(&f);
    assert_null(fixture_find(&f, RAFT_MESSAGE_APPEND, 4));
    assert_members(&fixture_sent(&f, RAFT_MESSAGE_APPEND, 2)->changes[0].configuration,
                   "1 2 3 4(learner)");
    copy_to(&f, "2");
    fixture_finish(&f);
    assert_int_equal(4, fixture_sent(&f, RAFT_MESSAGE_APPEND, 4)->to_replica);
    fixture_free(&f);
}

TEST("8", 0, leadership_is_not_handed_to_a_learner_or_to_a_voter_that_is_going) {
    struct fixture f = leader_of("1 2 3 4l");
    assert_status(STATUS_INVALID, transfer(&f, 4));
    assert_status(STATUS_OK, change(&f, "1 2 4"));
    assert_status(STATUS_INVALID, transfer(&f, 3));
    assert_status(STATUS_OK, transfer(&f, 4));
    fixture_free(&f);
}

/* ---- joint consensus ------------------------------------------------------------------------ */

TEST("8", 2, a_lease_of_the_old_voters_alone_ends_when_the_joint_configuration_begins) {
    struct fixture f = leader_of("1 2 3 4l 5l");
    uint64_t round = beat(&f);
    echo(&f, "2", round);
    assert_true(raft_lease_end(f.raft) > f.now_ns);
    assert_status(STATUS_OK, change(&f, "1 4 5"));
    assert_int_equal(0, raft_lease_end(f.raft));
    echo(&f, "4", round);
    assert_true(raft_lease_end(f.raft) > f.now_ns);
    fixture_free(&f);
}

TEST("8", 2, a_lease_goes_on_through_a_change_if_the_new_voters_have_promised_as_learners) {
    struct fixture f = leader_of("1 2 3 4l 5l");
    echo(&f, "24", beat(&f));
    uint64_t end_ns = raft_lease_end(f.raft);
    assert_true(end_ns > f.now_ns);
    complete(&f, "1 4 5", "24");
    assert_int_equal(end_ns, raft_lease_end(f.raft));
    fixture_free(&f);
}

TEST("8", 0, one_voter_grows_to_three_and_shrinks_to_one_again) {
    struct fixture f = leader_of("1");
    complete(&f, "1 2l 3l", "");
    complete(&f, "1 2 3", "3");
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    copy_to(&f, "");
    assert_commit(&f, status_of(&f).last_index - 1);
    complete(&f, "1", "2");
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    copy_to(&f, "");
    assert_commit(&f, status_of(&f).last_index);
    assert_int_equal(0, raft_progress(f.raft, NULL, 0));
    fixture_free(&f);
}

TEST("8", 0, what_waits_for_a_voter_goes_on_when_that_voter_is_no_longer_needed) {
    struct fixture f = leader_of("1 2");
    assert_status(STATUS_OK, change(&f, "1"));
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    assert_status(STATUS_OK, fixture_read(&f, 7));
    copy_to(&f, "");
    hear(&f, (struct raft_message){
                 .type = RAFT_MESSAGE_APPEND_REPLY, .from = 2, .log_index = 3, .match_index = 3});
    fixture_finish(&f);
    assert_commit(&f, 4);
    assert_int_equal(1, f.update.read_count);
    fixture_free(&f);
}

/* ---- the log -------------------------------------------------------------------------------- */

TEST("8", 3, compaction_keeps_the_configuration_that_held_where_the_log_now_starts) {
    struct fixture f = member_of("1 2 3");
    get_entry(&f, 1, 1, "1 2 3 4l", 2);
    get_entry(&f, 1, 2, NULL, 3);
    get_entry(&f, 1, 3, "1 2 3 4+", 3);
    apply(&f);
    assert_status(STATUS_OK,
                  fixture_event(&f, (struct raft_event){.type = RAFT_EVENT_COMPACT, .index = 3}));
    assert_members(raft_configuration(f.raft), "1 2 3 4(incoming)");
    get_entry(&f, 2, 3, NULL, 3);
    assert_members(raft_configuration(f.raft), "1 2 3 4(learner)");
    fixture_free(&f);
}

TEST("8", 3, a_restart_finds_the_newest_configuration_in_the_entries) {
    struct raft_configuration start = members("1l 2 3");
    struct raft_options options = options_for(&start);
    options.entries = &(struct raft_entry){.term = 1, .type = RAFT_ENTRY_CONFIGURATION};
    options.entry_count = 1;
    struct raft *refused;
    assert_status(STATUS_INVALID, raft_new(&options, &refused, NULL));
    options.changes = &(struct raft_change){2, members("1+ 2 3")};
    options.change_count = 1;
    struct fixture f = started(&options);
    lose_patience(&f);
    assert_role(&f, RAFT_PRE_CANDIDATE, 1);
    fixture_free(&f);
}

TEST("8", 3, a_configuration_entry_that_comes_without_its_configuration_is_refused) {
    struct fixture f = member_of("1 2 3");
    struct raft_entry entry = {.term = 1, .type = RAFT_ENTRY_CONFIGURATION};
    struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                  .from = 2,
                                  .from_replica = 2,
                                  .term = 1,
                                  .log_index = 1,
                                  .log_term = 1,
                                  .first_index = 2,
                                  .entries = &entry,
                                  .entry_count = 1};
    assert_status(STATUS_INVALID, fixture_receive(&f, append));
    append.changes = &(struct raft_change){2, members("1l")};
    append.change_count = 1;
    assert_status(STATUS_INVALID, fixture_receive(&f, append));
    assert_int_equal(1, status_of(&f).last_index);
    fixture_free(&f);
}

static void offer_snapshot(struct fixture *f, uint64_t index) {
    hear(f, (struct raft_message){
                .type = RAFT_MESSAGE_SNAPSHOT, .from = 2, .log_index = index, .log_term = 1});
}

static void install(struct fixture *f, uint64_t index, const char *text) {
    struct raft_configuration configuration = members(text);
    offer_snapshot(f, index);
    assert_int_equal(index, f->update.install.index);
    fixture_clear(f);
    assert_status(STATUS_OK,
                  fixture_event(f, (struct raft_event){.type = RAFT_EVENT_SNAPSHOT_INSTALLED,
                                                       .index = index,
                                                       .term = 1,
                                                       .configuration = &configuration}));
}

TEST("8", 3, a_snapshot_replaces_all_configurations_of_the_log_with_its_own) {
    struct fixture f = member_of("1 2 3");
    get_entry(&f, 1, 1, "1 2 3 4l", 1);
    install(&f, 9, "1 2 5");
    lose_patience(&f);
    assert_int_equal(2, f.update.message_count);
    assert_non_null(fixture_find(&f, RAFT_MESSAGE_PRE_VOTE, 5));
    fixture_free(&f);
}

TEST("8", 3, an_old_snapshot_is_not_installed_and_brings_no_old_members_back) {
    struct fixture f = member_of("1 2 3");
    get_entry(&f, 1, 1, NULL, 1);
    get_entry(&f, 1, 2, "1 2 3-", 1);
    for (uint64_t index = 1; index <= 2; index++) {
        offer_snapshot(&f, index);
        assert_int_equal(0, f.update.install.index);
        assert_members(raft_configuration(f.raft), "1 2 3(outgoing)");
    }
    fixture_free(&f);
}

TEST("8", 4, a_snapshot_from_before_a_replica_joined_does_not_remove_it) {
    struct raft_options options = {
        .node_id = 1, .replica_id = 4, .configuration = &(struct raft_configuration){.count = 0}};
    struct fixture f = started(&options);
    hear(&f, (struct raft_message){
                 .type = RAFT_MESSAGE_APPEND, .from = 2, .term = 1, .first_index = 1});
    install(&f, 9, "1 2 3"); /* node 1 voted then, but as replica 1 */
    lose_patience(&f);
    assert_false(f.update.removed);
    assert_role(&f, RAFT_FOLLOWER, 1);
    fixture_free(&f);
}

/* ---- birth and sleep ------------------------------------------------------------------------ */

TEST("8", 0, a_group_may_be_born_with_a_learner_and_changes_like_any_other) {
    struct fixture f = member_of("1 2 3l");
    assert_status(STATUS_OK,
                  fixture_event(&f, (struct raft_event){.type = RAFT_EVENT_BORN, .ok = true}));
    copy_to(&f, "3");
    assert_commit(&f, 1);
    copy_to(&f, "2");
    complete(&f, "1 3", "23");
    assert_members(raft_configuration(f.raft), "1 3");
    fixture_free(&f);
}

static struct fixture sleepy_leader_of(const char *text) {
    struct raft_configuration configuration = members(text);
    struct raft_options options = options_for(&configuration);
    options.sleep_after_ns = SLEEP_AFTER;
    return ready(started(&options));
}

/* A second passes in which these nodes answer all that they are asked. */
static void idle_with(struct fixture *f, const char *nodes) {
    for (int i = 0; i < 20 && !status_of(f).asleep; i++) {
        fixture_clear(f);
        fixture_pass(f, 50 * MS);
        echo(f, nodes, 0);
        fixture_finish(f);
        const struct raft_outgoing *question = fixture_find(f, RAFT_MESSAGE_SLEEP, 2);
        if (!question) continue;
        struct raft_message answer = {.type = RAFT_MESSAGE_SLEEP_REPLY,
                                      .read_round = question->message.read_round};
        for (const char *node = nodes; *node; node++) {
            answer.from = (uint64_t)(*node - '0');
            hear(f, answer);
        }
        fixture_finish(f);
    }
}

TEST("8", 0, a_dead_learner_does_not_keep_the_group_awake_but_one_that_asks_wakes_it) {
    struct fixture f = sleepy_leader_of("1 2 3l");
    idle_with(&f, "2");
    assert_true(status_of(&f).asleep);
    assert_int_equal(3, status_of(&f).sleeps_without);
    hear(&f, asking(RAFT_MESSAGE_INQUIRY, 3, 2));
    assert_false(status_of(&f).asleep);
    fixture_free(&f);
}

TEST("8", 0, a_change_wakes_the_group_and_it_sleeps_again_when_the_change_is_complete) {
    struct fixture f = sleepy_leader_of("1 2 3");
    idle_with(&f, "23");
    assert_true(status_of(&f).asleep);
    assert_status(STATUS_OK, change(&f, "1 2"));
    assert_false(status_of(&f).asleep);
    copy_to(&f, "23");
    copy_to(&f, "2");
    apply(&f);
    idle_with(&f, "2");
    assert_true(status_of(&f).asleep);
    fixture_free(&f);
}

/* The leave is put off while the leader hands over, so all may be applied in a joint group. */
TEST("8", 0, a_group_does_not_sleep_while_it_is_joint) {
    struct fixture f = sleepy_leader_of("1 2 3");
    assert_status(STATUS_OK, change(&f, "1 2"));
    assert_status(STATUS_OK, transfer(&f, 2));
    copy_to(&f, "23");
    apply(&f);
    for (int i = 0; i < 5; i++) {
        echo(&f, "23", 0);
        beat(&f);
    }
    assert_int_equal(0, status_of(&f).heir);
    assert_true(raft_configuration_is_joint(raft_configuration(f.raft)));
    next_turn(&f);
    assert_int_equal(0, fixture_count(&f, RAFT_MESSAGE_SLEEP));
    beat(&f);
    assert_members(raft_configuration(f.raft), "1 2");
    fixture_free(&f);
}

TEST("8", 0, a_removed_node_does_not_wake_the_group) {
    struct fixture f = sleepy_leader_of("1 2 3");
    complete(&f, "1 2", "2");
    idle_with(&f, "2");
    hear(&f, asking(RAFT_MESSAGE_PRE_VOTE, 3, 9));
    assert_true(status_of(&f).asleep);
    assert_int_equal(1, fixture_count(&f, RAFT_MESSAGE_REMOVED));
    fixture_free(&f);
}
