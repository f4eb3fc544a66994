/* A leader hands its leadership over (raft_transfer.c). */
#include "raft_fixture.h"

static enum status hand_over(struct fixture *f, uint64_t heir) {
    return fixture_event(f, (struct raft_event){.type = RAFT_EVENT_TRANSFER, .node = heir});
}

static struct fixture new_leader(void) {
    struct fixture f = fixture_new(3, 0, 0, "", 0);
    fixture_become_ready(&f);
    return f;
}

TEST("leases", 0, only_a_leader_hands_over_and_only_to_a_member) {
    struct fixture f = new_leader();
    assert_status(STATUS_INVALID, hand_over(&f, 1));
    assert_status(STATUS_INVALID, hand_over(&f, 9));
    fixture_free(&f);
    f = fixture_new(3, 0, 0, "", 0);
    assert_status(STATUS_NOT_LEADER, hand_over(&f, 2));
    fixture_free(&f);
}

TEST("leases", 0, a_leader_that_hands_over_takes_no_proposals) {
    struct fixture f = new_leader();
    assert_status(STATUS_OK, hand_over(&f, 2));
    if (fixture_propose(&f, 1) == STATUS_OK)
        fail_msg(
            "node 1 accepted a proposal during a transfer to node 2: node 2 may never catch up");
    assert_status(STATUS_BUSY, hand_over(&f, 3));
    fixture_free(&f);
}

TEST("leases", 4, a_leader_asks_its_heir_when_their_logs_are_equal) {
    struct fixture f = new_leader();
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    assert_status(STATUS_OK, hand_over(&f, 2));
    fixture_persisted(&f);
    fixture_accept(&f, 3, 2);
    fixture_applied(&f, 2);
    fixture_finish(&f);
    if (fixture_find(&f, RAFT_MESSAGE_TIMEOUT_NOW, 2))
        fail_msg(
            "node 2 lacks entry 2, but node 1 sent it TIMEOUT_NOW: it cannot win the election");
    fixture_accept(&f, 2, 2);
    fixture_finish(&f);
    if (!fixture_find(&f, RAFT_MESSAGE_TIMEOUT_NOW, 2))
        fail_msg("node 2's log matches node 1's, but it was not sent TIMEOUT_NOW");
    fixture_finish(&f);
    if (fixture_count(&f, RAFT_MESSAGE_TIMEOUT_NOW) > 1)
        fail_msg("node 2 was sent TIMEOUT_NOW more than once");
    fixture_free(&f);
}

/* Node 2 has the entry, and nobody else has: its client would not hear what became of it. */
TEST("leases", 4, a_leader_answers_its_clients_before_it_asks_its_heir) {
    struct fixture f = new_leader();
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    assert_status(STATUS_OK, hand_over(&f, 2));
    fixture_accept(&f, 2, 2);
    fixture_finish(&f);
    if (fixture_find(&f, RAFT_MESSAGE_TIMEOUT_NOW, 2))
        fail_msg("entry 2 is not committed yet, but node 1 sent TIMEOUT_NOW to node 2: it will "
                 "never know the outcome of its client's write");
    fixture_persisted(&f);
    fixture_applied(&f, 2);
    fixture_finish(&f);
    fixture_sent(&f, RAFT_MESSAGE_TIMEOUT_NOW, 2);
    fixture_free(&f);
}

TEST("leases", 3, a_leader_that_asked_another_to_lead_has_no_lease_in_this_term_again) {
    uint64_t voters[] = {1, 2, 3};
    struct raft_options options = {
        .node_id = 1, .voters = voters, .voter_count = 3, .now_ns = 1000 * MS, .leases = true};
    struct fixture f = fixture_from(&options);
    f.now_ns += 250 * MS;
    fixture_become_ready(&f);
    assert_status(STATUS_OK, hand_over(&f, 2));
    fixture_finish(&f);
    fixture_sent(&f, RAFT_MESSAGE_TIMEOUT_NOW, 2);
    for (int i = 0; i < 8; i++) { /* node 2 does nothing, and everybody goes on answering */
        fixture_clear(&f);
        fixture_pass(&f, 50 * MS);
        fixture_finish(&f);
        uint64_t round = fixture_sent(&f, RAFT_MESSAGE_APPEND, 2)->read_round;
        for (uint64_t from = 2; from <= 3; from++)
            assert_status(STATUS_OK, fixture_receive(&f, (struct raft_message){
                                                             .type = RAFT_MESSAGE_APPEND_REPLY,
                                                             .from = from,
                                                             .term = 1,
                                                             .match_index = 1,
                                                             .read_round = round}));
        if (raft_lease_end(f.raft) > f.now_ns)
            fail_msg("node 1 sent TIMEOUT_NOW to node 2 %d ms ago: node 2 may become leader at any "
                     "moment, but node 1 still relies on a lease",
                     50 * (i + 1));
    }
    assert_role(&f, RAFT_LEADER, 1);
    fixture_free(&f);
}

TEST("leases", 0, a_leader_gives_its_heir_one_election_timeout) {
    struct fixture f = new_leader();
    uint64_t told_ns = f.now_ns;
    assert_status(STATUS_OK, hand_over(&f, 2));
    fixture_pass(&f, 230 * MS);
    fixture_accept(&f, 2, 1);
    fixture_finish(&f);
    if (fixture_propose(&f, 1) == STATUS_OK)
        fail_msg("node 2 was sent TIMEOUT_NOW 230 ms ago and may still win, but node 1 accepts "
                 "proposals again");
    if (f.update.deadline_ns > told_ns + 250 * MS)
        fail_msg("node 1's transfer times out after %d ms instead of 250 ms, and its clients wait "
                 "that long",
                 (int)((f.update.deadline_ns - told_ns) / MS));
    fixture_free(&f);
}

TEST("leases", 0, a_leader_that_is_elected_again_no_longer_hands_over) {
    struct fixture f = new_leader();
    assert_status(STATUS_OK, hand_over(&f, 2));
    struct raft_message news = {
        .type = RAFT_MESSAGE_APPEND_REPLY, .from = 3, .term = 9, .reject = true};
    assert_status(STATUS_OK, fixture_receive(&f, news));
    fixture_win(&f);
    if (fixture_propose(&f, 1) != STATUS_OK)
        fail_msg("node 1 transferred its leadership in term 1, is leader again in term 10, and "
                 "still rejects proposals");
    fixture_free(&f);
}

TEST("leases", 0, a_leader_whose_heir_does_nothing_goes_on) {
    struct fixture f = new_leader();
    assert_status(STATUS_OK, hand_over(&f, 2));
    for (int i = 0; i < 5; i++) {
        fixture_finish(&f);
        fixture_clear(&f);
        fixture_pass(&f, 50 * MS);
        fixture_accept(&f, 3, 1);
    }
    fixture_finish(&f);
    assert_role(&f, RAFT_LEADER, 1);
    if (fixture_propose(&f, 1) != STATUS_OK)
        fail_msg(
            "the transfer to node 2 timed out after 250 ms, but node 1 still rejects proposals");
    fixture_persisted(&f);
    fixture_accept(&f, 3, 2);
    fixture_applied(&f, 2);
    assert_status(STATUS_OK, hand_over(&f, 3));
    fixture_finish(&f);
    if (!fixture_find(&f, RAFT_MESSAGE_TIMEOUT_NOW, 3))
        fail_msg("the transfer to node 2 failed. Node 3 is the next target, but is not sent "
                 "TIMEOUT_NOW: is `asked` still true from the first time?");
    fixture_free(&f);
}

/* ---- the heir ------------------------------------------------------------------------------- */

TEST("leases", 0, an_heir_stands_at_once_and_says_that_its_leader_wants_it) {
    struct fixture f = fixture_new(3, 1, 0, "1", 0);
    assert_status(STATUS_OK, fixture_append(&f, 1, 1, 1, "", 0));
    fixture_clear(&f);
    struct raft_message wish = {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 2, .term = 1};
    assert_status(STATUS_OK, fixture_receive(&f, wish));
    fixture_finish(&f);
    assert_role(&f, RAFT_CANDIDATE, 2);
    const struct raft_outgoing *vote = fixture_find(&f, RAFT_MESSAGE_VOTE, 3);
    if (!vote) fail_msg("node 1 received TIMEOUT_NOW, but requests no votes");
    if (!vote->message.transfer)
        fail_msg("node 1's vote requests lack the transfer flag: the voters have recently heard "
                 "from the leader, and will reject them");
    assert_true(vote->after_persist);
    fixture_free(&f);
}

TEST("leases", 2, only_the_new_vote_requests_of_the_target_carry_the_transfer_flag) {
    struct fixture f = fixture_new(3, 1, 0, "", 0);
    assert_status(STATUS_OK, fixture_append(&f, 1, 0, 0, "", 0));
    assert_status(STATUS_OK,
                  fixture_receive(&f, (struct raft_message){
                                          .type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 2, .term = 1}));
    if (fixture_sent(&f, RAFT_MESSAGE_APPEND_REPLY, 2)->transfer)
        fail_msg("a message that was in the update before TIMEOUT_NOW arrived has `transfer` set");
    fixture_free(&f);
}

TEST("leases", 5, a_wish_that_comes_late_is_ignored) {
    struct fixture f = fixture_new(3, 4, 0, "1", 0);
    assert_status(STATUS_OK, fixture_append(&f, 4, 1, 1, "", 0));
    struct raft_message wish = {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 3, .term = 3};
    assert_status(STATUS_OK, fixture_receive(&f, wish)); /* of an older leader */
    wish.term = 4;
    assert_status(STATUS_OK, fixture_receive(&f, wish)); /* not of ours */
    assert_role(&f, RAFT_FOLLOWER, 4);
    fixture_free(&f);
}

TEST("leases", 0, an_heir_that_installs_a_snapshot_does_not_stand) {
    struct fixture f = fixture_new(3, 1, 0, "1", 0);
    struct raft_message snapshot = {
        .type = RAFT_MESSAGE_SNAPSHOT, .from = 2, .term = 1, .log_index = 5, .log_term = 1};
    assert_status(STATUS_OK, fixture_receive(&f, snapshot));
    struct raft_message wish = {.type = RAFT_MESSAGE_TIMEOUT_NOW, .from = 2, .term = 1};
    assert_status(STATUS_OK, fixture_receive(&f, wish));
    if (raft_status(f.raft).role != RAFT_FOLLOWER)
        fail_msg("node 1 is about to replace its log by a snapshot, but starts an election");
    fixture_free(&f);
}

/* ---- the others ----------------------------------------------------------------------------- */

/* Old leader and voter in one: it gives its vote, and follows. */
TEST("leases", 0, the_leader_itself_votes_for_its_heir) {
    struct fixture f = new_leader();
    assert_status(STATUS_OK, hand_over(&f, 2));
    fixture_finish(&f);
    struct raft_message vote = {.type = RAFT_MESSAGE_VOTE,
                                .from = 2,
                                .term = 2,
                                .log_index = 1,
                                .log_term = 1,
                                .transfer = true};
    assert_status(STATUS_OK, fixture_receive(&f, vote));
    assert_role(&f, RAFT_FOLLOWER, 2);
    assert_int_equal(2, raft_status(f.raft).vote);
    fixture_free(&f);
}
