/* Leases among members with different election timeouts (raft_extend_timeout). */
#include "raft_fixture.h"

static const struct raft_extension one_second = {.timeout_ms = 750, .promised_ms = 750};

static struct fixture new_leader(size_t voters) {
    uint64_t ids[] = {1, 2, 3, 4, 5};
    struct raft_options options = {
        .node_id = 1, .voters = ids, .voter_count = voters, .now_ns = 1000 * MS, .leases = true};
    struct fixture f = fixture_from(&options);
    f.now_ns += 250 * MS;
    fixture_become_ready(&f);
    raft_extend_timeout(f.raft, one_second);
    return f;
}

static uint64_t begin_round(struct fixture *f) {
    fixture_clear(f);
    fixture_pass(f, 50 * MS);
    fixture_finish(f);
    return fixture_sent(f, RAFT_MESSAGE_APPEND, 2)->read_round;
}

static void promise(struct fixture *f, uint64_t from, uint64_t round, uint32_t extension_ms) {
    struct raft_message echo = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                .from = from,
                                .term = raft_status(f->raft).term,
                                .match_index = 1,
                                .read_round = round,
                                .extension_ms = extension_ms};
    assert_status(STATUS_OK, fixture_receive(f, echo));
}

static uint64_t lease_ms(const struct fixture *f) {
    return (raft_lease_end(f->raft) - f->now_ns) / MS;
}

TEST("8", 2, a_lease_is_as_short_as_the_shortest_promise_of_its_majority) {
    struct fixture f = new_leader(5);
    uint64_t round = begin_round(&f);
    promise(&f, 2, round, 750);
    promise(&f, 3, round, 0);
    assert_int_equal(218, lease_ms(&f));
    round = begin_round(&f);
    promise(&f, 2, round, 750);
    promise(&f, 4, round, 4750);
    assert_int_equal(875, lease_ms(&f));
    fixture_free(&f);
}

TEST("8", 2, a_late_reply_does_not_extend_the_promise_of_a_newer_round) {
    struct fixture f = new_leader(3);
    uint64_t older = begin_round(&f), newer = begin_round(&f);
    promise(&f, 2, newer, 0);
    promise(&f, 2, older, 750);
    assert_int_equal(218, lease_ms(&f));
    fixture_free(&f);
}

TEST("8", 2, a_follower_neither_votes_nor_stands_during_its_extended_promise) {
    struct fixture f = fixture_new(3, 1, 0, "1", 0);
    assert_status(STATUS_OK, fixture_append(&f, 1, 1, 1, "", 0));
    raft_extend_timeout(f.raft, one_second);
    fixture_finish(&f);
    assert_int_equal(750, fixture_sent(&f, RAFT_MESSAGE_APPEND_REPLY, 2)->extension_ms);
    fixture_pass(&f, 999 * MS);
    struct raft_message vote = {
        .type = RAFT_MESSAGE_VOTE, .from = 3, .term = 2, .log_index = 1, .log_term = 1};
    assert_status(STATUS_OK, fixture_receive(&f, vote));
    assert_role(&f, RAFT_FOLLOWER, 1);
    f.now_ns += MS;
    assert_status(STATUS_OK, fixture_receive(&f, vote));
    assert_int_equal(3, raft_status(f.raft).vote);
    fixture_free(&f);
}
