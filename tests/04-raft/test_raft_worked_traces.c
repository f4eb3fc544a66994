/* test_raft_worked_traces.c - the worked trace of each lesson, row by row.
 *
 * The node under test is always number 1, so the numbers of some nodes are swapped. */
#include "property.h"
#include "test_raft_members.h"

static const struct raft_message *reply_to_vote(struct fixture *f, enum raft_message_type type,
                                                uint64_t from, uint64_t term) {
    fixture_clear(f);
    assert_status(
        STATUS_OK,
        fixture_receive(
            f, (struct raft_message){
                   .type = type, .from = from, .term = term, .log_index = 9, .log_term = term}));
    return f->update.message_count > 0 ? &f->update.messages[0].message : NULL;
}

static void receive_vote(struct fixture *f, uint64_t from, uint64_t term, bool granted) {
    assert_status(STATUS_OK,
                  fixture_receive(f, (struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY,
                                                           .from = from,
                                                           .term = term,
                                                           .reject = !granted}));
}

TEST("elections", 1, election_goes_as_in_the_example_of_the_lesson) {
    struct fixture winner = fixture_plain(3, 0, 0, "", 0), loser = fixture_plain(3, 0, 0, "", 0),
                   voter = fixture_plain(3, 0, 0, "", 0);
    fixture_time_out(&winner);
    fixture_time_out(&loser);
    assert_role(&winner, RAFT_CANDIDATE, 1);
    assert_false(reply_to_vote(&voter, RAFT_MESSAGE_VOTE, 2, 1)->reject);
    assert_true(reply_to_vote(&voter, RAFT_MESSAGE_VOTE, 3, 1)->reject);
    assert_int_equal(2, status_of(&voter).vote);
    receive_vote(&winner, 3, 1, true);
    assert_role(&winner, RAFT_LEADER, 1);
    receive_vote(&loser, 2, 1, false);
    receive_vote(&loser, 3, 1, false);
    assert_role(&loser, RAFT_FOLLOWER, 1);
    assert_int_equal(1, status_of(&loser).vote);
    fixture_free(&winner);
    fixture_free(&loser);
    fixture_free(&voter);
}

TEST("persistent-state", 6, vote_is_persisted_as_in_the_example_of_the_lesson) {
    struct fixture f = fixture_plain(3, 0, 0, "", 0);
    assert_false(reply_to_vote(&f, RAFT_MESSAGE_VOTE, 2, 1)->reject);
    assert_false(f.update.hard_state_changed);
    fixture_finish(&f);
    assert_true(f.update.hard_state_changed);
    assert_int_equal(1, f.update.hard_state.term);
    assert_int_equal(2, f.update.hard_state.vote);
    assert_true(f.update.messages[0].after_persist);
    fixture_free(&f);
}

/* The hint is the lesson's; a follower may give a higher or a lower one. */
TEST("replication", 3, log_is_repaired_as_in_the_example_of_the_lesson) {
    struct fixture leader = fixture_plain(3, 6, 0, "1 1 1 4 4 5 5 6 6 6", 0);
    struct fixture follower = fixture_plain(3, 6, 0, "1 1 1 2 2 2 3 3 3 3 3", 0);
    fixture_become_leader(&leader);
    assert_int_equal(10, fixture_sent(&leader, RAFT_MESSAGE_APPEND, 2)->log_index);
    assert_status(STATUS_OK, fixture_append(&follower, 7, 10, 6, "7", 0));
    assert_true(fixture_sent(&follower, RAFT_MESSAGE_APPEND_REPLY, 2)->reject);
    fixture_refuse(&leader, 2, 10, 10, 3);
    next_turn(&leader);
    assert_int_equal(3, fixture_sent(&leader, RAFT_MESSAGE_APPEND, 2)->log_index);
    assert_int_equal(8, fixture_sent(&leader, RAFT_MESSAGE_APPEND, 2)->entry_count);
    assert_status(STATUS_OK, fixture_append(&follower, 7, 3, 1, "4 4 5 5 6 6 6 7", 0));
    assert_log(&follower, "1 1 1 4 4 5 5 6 6 6 7");
    fixture_free(&leader);
    fixture_free(&follower);
}

TEST("commitment", 4, entries_are_committed_as_in_the_example_of_the_lesson) {
    struct fixture f = fixture_plain(5, 4, 0, "1 2", 0);
    fixture_become_leader(&f);
    fixture_persisted(&f);
    assert_log(&f, "1 2 5");
    fixture_accept(&f, 2, 2);
    fixture_accept(&f, 3, 2);
    assert_commit(&f, 0);
    fixture_accept(&f, 2, 3);
    assert_commit(&f, 0);
    fixture_accept(&f, 3, 3);
    assert_commit(&f, 3);
    fixture_free(&f);
}

TEST("pre-vote", 2, votes_are_withheld_as_in_the_example_of_the_lesson) {
    struct fixture f = fixture_new(3, 1, 0, "", 0);
    assert_status(STATUS_OK, fixture_append(&f, 1, 0, 0, "", 0));
    f.now_ns = 1100 * MS;
    const struct raft_message *reply = reply_to_vote(&f, RAFT_MESSAGE_PRE_VOTE, 3, 2);
    assert_true(reply->reject);
    assert_int_equal(1, reply->term);
    f.now_ns = 1120 * MS;
    receive_vote(&f, 3, 5, false);
    assert_int_equal(0, status_of(&f).leader);
    f.now_ns = 1249 * MS;
    assert_holds(2, !reply_to_vote(&f, RAFT_MESSAGE_VOTE, 3, 6),
                 "a vote request is answered 249 ms after the leader's heartbeat");
    f.now_ns = 1250 * MS;
    reply = reply_to_vote(&f, RAFT_MESSAGE_PRE_VOTE, 3, 6);
    assert_holds(2, !reply->reject,
                 "a pre-vote is rejected a full timeout after the leader's heartbeat");
    assert_int_equal(6, reply->term);
    assert_role(&f, RAFT_FOLLOWER, 5);
    fixture_free(&f);
}

static uint64_t round_sent(struct fixture *f) {
    next_turn(f);
    return fixture_sent(f, RAFT_MESSAGE_APPEND, 2)->read_round;
}

static void acknowledge(struct fixture *f, uint64_t from, uint64_t round) {
    assert_status(STATUS_OK,
                  fixture_receive(f, (struct raft_message){.type = RAFT_MESSAGE_APPEND_REPLY,
                                                           .from = from,
                                                           .term = status_of(f).term,
                                                           .read_round = round}));
}

TEST("reads", 2, reads_are_released_as_in_the_example_of_the_lesson) {
    struct fixture f = fixture_new(3, 1, 0, "1 1 1", 0);
    fixture_become_ready(&f);
    assert_status(STATUS_OK, fixture_read(&f, 7));
    assert_status(STATUS_OK, fixture_read(&f, 8));
    uint64_t first = round_sent(&f);
    assert_status(STATUS_OK, fixture_read(&f, 9));
    uint64_t second = round_sent(&f);
    acknowledge(&f, 2, first);
    assert_int_equal(2, f.update.read_count);
    acknowledge(&f, 3, second);
    assert_int_equal(3, f.update.read_count);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(7 + i, f.update.reads[i].read_id);
        assert_int_equal(4, f.update.reads[i].index);
    }
    fixture_free(&f);
}

/* Hands the only message of that type between the two nodes over. Each sees the other as node 2. */
static void hand_over(struct fixture *from, struct fixture *to, enum raft_message_type type) {
    struct raft_message message = *fixture_sent(from, type, 2);
    message.from = 2;
    message.to = 1;
    fixture_clear(to);
    assert_status(STATUS_OK, fixture_receive(to, message));
    fixture_finish(to);
}

TEST("snapshots", 4, snapshot_is_transferred_as_in_the_example_of_the_lesson) {
    struct fixture leader = fixture_new(3, 1, 0, "1 1 1 1 1", 0),
                   follower = fixture_new(3, 1, 0, "1", 0);
    fixture_become_leader(&leader); /* its no-op is entry 6, here of term 2 */
    fixture_persisted(&leader);
    fixture_accept(&leader, 3, 6);
    fixture_applied(&leader, 6);
    assert_status(STATUS_OK, fixture_event(&leader, (struct raft_event){.type = RAFT_EVENT_COMPACT,
                                                                        .index = 5}));
    fixture_refuse(&leader, 2, 5, 1, 1);
    next_turn(&leader);
    assert_int_equal(1, leader.update.snapshot_to_count);
    fixture_clear(&leader);
    assert_status(STATUS_OK,
                  fixture_event(&leader, (struct raft_event){.type = RAFT_EVENT_SNAPSHOT_SENT,
                                                             .node = 2,
                                                             .ok = true,
                                                             .index = 6,
                                                             .term = 2}));
    hand_over(&leader, &follower, RAFT_MESSAGE_SNAPSHOT);
    assert_int_equal(6, follower.update.install.index);
    assert_log(&follower, "1");
    beat(&leader);
    hand_over(&leader, &follower, RAFT_MESSAGE_SNAPSHOT);
    assert_int_equal(0, fixture_sent(&follower, RAFT_MESSAGE_APPEND_REPLY, 2)->match_index);
    fixture_clear(&follower);
    assert_status(STATUS_OK,
                  fixture_event(&follower,
                                (struct raft_event){
                                    .type = RAFT_EVENT_SNAPSHOT_INSTALLED, .index = 6, .term = 2}));
    assert_int_equal(7, status_of(&follower).first_index);
    hand_over(&follower, &leader, RAFT_MESSAGE_APPEND_REPLY);
    assert_status(STATUS_OK, fixture_propose(&leader, 1));
    next_turn(&leader);
    assert_int_equal(7, fixture_sent(&leader, RAFT_MESSAGE_APPEND, 2)->first_index);
    fixture_free(&leader);
    fixture_free(&follower);
}

TEST("leases", 1, lease_is_extended_as_in_the_example_of_the_lesson) {
    const uint64_t voters[] = {1, 2, 3};
    struct fixture f = fixture_from(&(struct raft_options){
        .node_id = 1, .voters = voters, .voter_count = 3, .seed = 1, .leases = true});
    fixture_become_ready(&f);
    uint64_t first = beat(&f), zero_ns = f.now_ns;
    f.now_ns = zero_ns + 4 * MS;
    acknowledge(&f, 2, first);
    assert_int_equal(218, (raft_lease_end(f.raft) - zero_ns) / MS);
    f.now_ns = zero_ns + 10 * MS;
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    assert_int_equal(first, round_sent(&f));
    f.now_ns = zero_ns + 50 * MS;
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    uint64_t second = round_sent(&f);
    f.now_ns = zero_ns + 90 * MS;
    acknowledge(&f, 3, first);
    assert_int_equal(218, (raft_lease_end(f.raft) - zero_ns) / MS);
    f.now_ns = zero_ns + 93 * MS;
    acknowledge(&f, 3, second);
    assert_int_equal(268, (raft_lease_end(f.raft) - zero_ns) / MS);
    fixture_free(&f);
}

TEST("membership", 2, member_is_replaced_as_in_the_example_of_the_lesson) {
    for (int with_2 = 0; with_2 < 2; with_2++) {
        struct fixture f = leader_of("1 2 3");
        complete(&f, "1 2 3 4l", "2");
        assert_status(STATUS_OK, change(&f, "1 2 4"));
        struct raft_configuration expected = members("1 2 3- 4+");
        assert_true(raft_configuration_equal(&expected, raft_configuration(f.raft)));
        uint64_t joint_index = status_of(&f).last_index;
        copy_to(&f, with_2 ? "2" : "3");
        assert_commit(&f, with_2 ? joint_index : joint_index - 1);
        if (with_2) assert_members(raft_configuration(f.raft), "1 2 4");
        fixture_free(&f);
    }
}
