/* Reads without a round, for as long as a majority has promised to wait (raft_lease.c). */
#include "raft_fixture.h"

static struct fixture new_leader(size_t voters) {
    uint64_t ids[] = {1, 2, 3, 4, 5};
    struct raft_options options = {
        .node_id = 1, .voters = ids, .voter_count = voters, .now_ns = 1000 * MS, .leases = true};
    struct fixture f = fixture_from(&options);
    f.now_ns += 250 * MS;
    fixture_become_ready(&f);
    return f;
}

/* The round that the next heartbeat carries. */
static uint64_t ask(struct fixture *f) {
    fixture_clear(f);
    fixture_pass(f, 50 * MS);
    fixture_finish(f);
    return fixture_sent(f, RAFT_MESSAGE_APPEND, 2)->read_round;
}

static void answer(struct fixture *f, uint64_t from, uint64_t round) {
    struct raft_message echo = {.type = RAFT_MESSAGE_APPEND_REPLY,
                                .from = from,
                                .term = raft_status(f->raft).term,
                                .match_index = 1,
                                .read_round = round};
    assert_status(STATUS_OK, fixture_receive(f, echo));
}

static bool reads_at_once(struct fixture *f) {
    fixture_clear(f);
    assert_status(STATUS_OK, fixture_read(f, 7));
    return f->update.read_count == 1;
}

TEST("leases", 0, a_leader_asks_for_promises_although_nobody_reads) {
    struct fixture f = new_leader(3);
    uint64_t first = ask(&f), second = ask(&f);
    if (first == 0) fail_msg("a heartbeat of a leader with leases carries no round");
    if (second <= first)
        fail_msg("two heartbeats, 50 ms apart, carry the same round %d", (int)second);
    fixture_free(&f);
}

TEST("leases", 0, a_leader_begins_no_round_while_the_newest_is_young) {
    struct fixture f = new_leader(3);
    uint64_t first = ask(&f);
    fixture_clear(&f);
    fixture_pass(&f, 5 * MS);
    assert_status(STATUS_OK, fixture_propose(&f, 1));
    fixture_finish(&f);
    uint64_t next = fixture_sent(&f, RAFT_MESSAGE_APPEND, 2)->read_round;
    if (next != first) fail_msg("the leader began another round 5 ms after the last one");
    fixture_free(&f);
}

TEST("leases", 0, a_leader_that_a_majority_has_answered_reads_without_asking) {
    struct fixture f = new_leader(3);
    answer(&f, 2, ask(&f));
    if (!reads_at_once(&f))
        fail_msg("node 2 has just acknowledged a round, so the lease is valid, but the read waits "
                 "for another round");
    assert_int_equal(1, f.update.reads[0].index);
    fixture_free(&f);
}

TEST("leases", 1, a_lease_counts_from_the_question) {
    struct fixture f = new_leader(3);
    uint64_t round = ask(&f), asked_ns = f.now_ns;
    f.now_ns += 40 * MS; /* a slow network */
    answer(&f, 2, round);
    uint64_t lasts_ms = (raft_lease_end(f.raft) - asked_ns) / MS;
    if (lasts_ms > 219)
        fail_msg("sent at 0 ms, acknowledged at 40 ms: the lease ends at %d ms, but node 2 may "
                 "vote at 250 ms, or earlier if its clock is fast",
                 (int)lasts_ms);
    assert_int_equal(218, lasts_ms);
    f.now_ns = raft_lease_end(f.raft);
    if (reads_at_once(&f)) fail_msg("a read was served from an expired lease");
    fixture_free(&f);
}

TEST("leases", 0, an_answer_to_an_older_round_grants_less) {
    struct fixture f = new_leader(3);
    uint64_t older = ask(&f), asked_ns = f.now_ns;
    ask(&f);
    answer(&f, 2, older);
    uint64_t lasts_ms = (raft_lease_end(f.raft) - asked_ns) / MS;
    if (lasts_ms != 218)
        fail_msg("node 2 acknowledged the round that started 50 ms ago: the lease lasts 218 ms "
                 "from then, not %d",
                 (int)lasts_ms);
    fixture_free(&f);
}

TEST("leases", 1, an_answer_to_a_round_older_than_all_recorded_ones_grants_no_lease) {
    struct fixture f = new_leader(3);
    uint64_t round = ask(&f);
    for (int i = 0; i < 40; i++) {
        ask(&f);
        answer(&f, 2, round);
    }
    if (raft_lease_end(f.raft) != 0)
        fail_msg(
            "node 2 has acknowledged only a round that started two seconds ago and is no longer "
            "recorded, but the end of the lease is not 0");
    fixture_free(&f);
}

TEST("leases", 0, a_leader_that_no_majority_has_answered_has_no_lease) {
    struct fixture f = new_leader(3);
    ask(&f);
    if (raft_lease_end(f.raft) != 0)
        fail_msg("no round has been acknowledged, but the end of the lease is not 0: is an unused "
                 "element of `rounds` taken for a round?");
    fixture_free(&f);
}

TEST("leases", 0, a_minority_grants_no_lease) {
    struct fixture f = new_leader(5);
    uint64_t before_ns = raft_lease_end(f.raft), round = ask(&f);
    answer(&f, 2, round);
    if (raft_lease_end(f.raft) != before_ns)
        fail_msg("one of four followers replied, and the leader of five took it for a majority");
    answer(&f, 3, round);
    assert_true(raft_lease_end(f.raft) > f.now_ns);
    fixture_free(&f);
}

TEST("leases", 2, a_leader_that_stopped_leading_has_no_lease) {
    struct fixture f = new_leader(3);
    answer(&f, 2, ask(&f));
    struct raft_message news = {
        .type = RAFT_MESSAGE_APPEND_REPLY, .from = 3, .term = 9, .reject = true};
    assert_status(STATUS_OK, fixture_receive(&f, news));
    assert_int_equal(0, raft_lease_end(f.raft));
    assert_status(STATUS_NOT_LEADER, fixture_read(&f, 7));
    fixture_free(&f);
}

/* The second leadership of a node: its rounds go on counting, and the first append carries a number
 * that was begun long ago. */
TEST("leases", 1, a_lease_does_not_count_from_when_the_leader_got_ready) {
    struct fixture f = new_leader(3);
    answer(&f, 2, ask(&f));
    struct raft_message news = {
        .type = RAFT_MESSAGE_APPEND_REPLY, .from = 3, .term = 9, .reject = true};
    assert_status(STATUS_OK, fixture_receive(&f, news));
    fixture_clear(&f);
    fixture_become_leader(&f);
    uint64_t asked_ns = f.now_ns;
    answer(&f, 2, fixture_sent(&f, RAFT_MESSAGE_APPEND, 2)->read_round);
    f.now_ns += 200 * MS; /* the disks are slow, and nothing else gets through */
    fixture_persisted(&f);
    fixture_accept(&f, 2, raft_status(f.raft).last_index);
    fixture_finish(&f);
    assert_true(raft_status(f.raft).leader_ready);
    if (raft_lease_end(f.raft) > asked_ns + 218 * MS + MS)
        fail_msg("node 2 received a round at 0 ms and has since only reported a completed write: "
                 "the lease ends at %d ms, but node 2 may vote at 250 ms",
                 (int)((raft_lease_end(f.raft) - asked_ns) / MS));
    fixture_free(&f);
}

TEST("leases", 1, a_round_that_a_read_began_is_not_new_in_a_later_turn) {
    struct fixture f = new_leader(3);
    ask(&f);
    f.now_ns += 5 * MS;
    uint64_t asked_ns = f.now_ns;
    fixture_clear(&f);
    assert_status(STATUS_OK, fixture_read(&f, 7));
    fixture_finish(&f);
    answer(&f, 2, fixture_sent(&f, RAFT_MESSAGE_APPEND, 2)->read_round);
    ask(&f);
    if (raft_lease_end(f.raft) > asked_ns + 219 * MS)
        fail_msg("a read started a round at 0 ms, and node 2 acknowledged it: the lease ends at %d "
                 "ms, but node 2 may vote at 250 ms",
                 (int)((raft_lease_end(f.raft) - asked_ns) / MS));
    fixture_free(&f);
}

/* Each read asks, and answers take 50 ms. */
TEST("leases", 0, a_leader_that_is_asked_all_the_time_gets_a_lease_too) {
    struct fixture f = new_leader(3);
    f.now_ns += 300 * MS; /* the network was away: no lease is left */
    uint64_t sent[50] = {0};
    for (int ms = 0; ms < 200; ms++) {
        fixture_clear(&f);
        f.now_ns += MS;
        if (sent[ms % 50] > 0) answer(&f, 2, sent[ms % 50]);
        assert_status(STATUS_OK, fixture_read(&f, (uint64_t)ms + 1));
        fixture_finish(&f);
        const struct raft_outgoing *append = fixture_find(&f, RAFT_MESSAGE_APPEND, 2);
        sent[ms % 50] = append ? append->message.read_round : 0;
    }
    if (raft_lease_end(f.raft) <= f.now_ns)
        fail_msg("node 2 acknowledges every round after 50 ms, but the leader has no lease: the "
                 "reads start so many rounds that their start times are overwritten");
    fixture_free(&f);
}
