/* A member of a new group that is born late can vote at once, and is asked at once
 * (raft_birth.c). */
#include "raft_fixture.h"

/* Node 1 of three, at the birth entry, on a machine that has run for so long. */
static struct fixture newborn(uint64_t uptime_ns) {
    static const uint64_t ids[] = {1, 2, 3};
    struct raft_options options = {.node_id = 1,
                                   .voters = ids,
                                   .voter_count = 3,
                                   .now_ns = 1000 * MS,
                                   .hard_state.term = 1,
                                   .log_start_index = 1,
                                   .log_start_term = 1,
                                   .applied_index = 1};
    struct fixture f = fixture_from(&options);
    struct raft_event born = {.type = RAFT_EVENT_BORN, .uptime_ns = uptime_ns};
    assert_status(STATUS_OK, fixture_event(&f, born));
    return f;
}

static bool would_vote(struct fixture *f) {
    struct raft_message question = {
        .type = RAFT_MESSAGE_PRE_VOTE, .from = 3, .term = 2, .log_index = 5, .log_term = 1};
    fixture_clear(f);
    assert_status(STATUS_OK, fixture_receive(f, question));
    return !fixture_sent(f, RAFT_MESSAGE_PRE_VOTE_REPLY, 3)->reject;
}

TEST("8", 0, a_newborn_on_a_node_that_has_run_for_an_election_timeout_votes_at_once) {
    struct fixture f = newborn(250 * MS);
    assert_true(would_vote(&f));
    fixture_free(&f);
}

/* It may have been born before the crash, too, and have answered its leader then. */
TEST("8", 0, a_newborn_on_a_node_that_has_just_started_waits_for_the_rest_of_the_timeout) {
    struct fixture f = newborn(100 * MS);
    f.now_ns += 149 * MS;
    assert_false(would_vote(&f));
    f.now_ns += MS;
    assert_true(would_vote(&f));
    fixture_free(&f);
}

TEST("8", 0, a_newborn_that_has_heard_its_leader_keeps_its_promise) {
    struct fixture f = newborn(1000 * MS);
    assert_status(STATUS_OK, fixture_append(&f, 1, 1, 1, "", 1));
    assert_false(would_vote(&f));
    fixture_free(&f);
}

/* What node 1 sends in the moment in which node 2 says that it was born. */
static size_t pre_votes_after_birth_of_another(struct fixture *f) {
    struct raft_message here = {
        .type = RAFT_MESSAGE_APPEND_REPLY, .from = 2, .term = 1, .match_index = 1};
    fixture_clear(f);
    assert_status(STATUS_OK, fixture_receive(f, here));
    fixture_pass(f, 0);
    return fixture_count(f, RAFT_MESSAGE_PRE_VOTE);
}

TEST("8", 0, the_birth_of_another_makes_a_pre_candidate_ask_again_but_no_follower) {
    struct fixture f = newborn(1000 * MS);
    assert_int_equal(0, pre_votes_after_birth_of_another(&f));
    fixture_time_out(&f);
    assert_int_equal(2, pre_votes_after_birth_of_another(&f));
    fixture_free(&f);
}

/* The votes are on their way: to begin again would throw them away. */
TEST("8", 0, the_birth_of_another_does_not_cost_a_candidate_its_election) {
    struct fixture f = newborn(1000 * MS);
    struct raft_message vote = {.type = RAFT_MESSAGE_VOTE_REPLY, .from = 3, .term = 2};
    fixture_become_candidate(&f);
    assert_int_equal(0, pre_votes_after_birth_of_another(&f));
    assert_status(STATUS_OK, fixture_receive(&f, vote));
    assert_role(&f, RAFT_LEADER, 2);
    fixture_free(&f);
}
