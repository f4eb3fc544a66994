/* What the core refuses before any rule sees it. */
#include "raft_fixture.h"

/* ---- nonsense from peers -------------------------------------------------------------------- */

TEST("7", 0, a_message_that_no_peer_would_send_is_refused) {
    struct fixture f = fixture_plain(3, 1, 0, "1", 1);
    struct raft_message stranger = {.type = RAFT_MESSAGE_APPEND, .from = 9, .term = 1};
    assert_status(STATUS_INVALID, fixture_receive(&f, stranger));
    struct raft_message misled = {.type = RAFT_MESSAGE_APPEND, .from = 2, .to = 3, .term = 1};
    assert_status(STATUS_INVALID, fixture_receive(&f, misled));
    struct raft_message unknown = {.type = (enum raft_message_type)99, .from = 2, .term = 1};
    assert_status(STATUS_INVALID, fixture_receive(&f, unknown));
    assert_log(&f, "1");
    fixture_free(&f);
}

TEST("3", 3, a_malformed_append_is_invalid) {
    struct fixture f = fixture_plain(3, 2, 0, "1", 0);
    struct raft_message gap = {.type = RAFT_MESSAGE_APPEND, .from = 2, .term = 2, .first_index = 5};
    if (fixture_receive(&f, gap) != STATUS_INVALID)
        fail_msg(
            "an append follows entry 0 but starts at entry 5, and is not refused as malformed");
    /* This one holds an entry of a later term than its own. */
    assert_status(STATUS_INVALID, fixture_append(&f, 2, 1, 1, "3", 0));
    assert_log(&f, "1");
    assert_int_equal(0, raft_status(f.raft).leader);
    fixture_free(&f);
}

static bool is_credible(const struct fixture *f, struct raft_message message) {
    return raft_credible(f->raft, &message);
}

TEST("7", 0, a_term_is_credible_up_to_what_years_of_elections_reach) {
    struct fixture f = fixture_plain(3, 7, 0, "", 0);
    assert_true(is_credible(&f, (struct raft_message){.term = 1}));
    assert_true(is_credible(&f, (struct raft_message){.term = 7 + RAFT_TERM_LEAP}));
    assert_false(is_credible(&f, (struct raft_message){.term = 8 + RAFT_TERM_LEAP}));
    assert_false(is_credible(&f, (struct raft_message){.term = UINT64_MAX}));
    fixture_free(&f);
}

TEST("7", 0, an_index_is_credible_up_to_what_years_of_writes_reach) {
    struct fixture f = fixture_plain(3, 1, 0, "1 1", 0);
    uint64_t most = 2 + RAFT_INDEX_LEAP;
    assert_true(is_credible(&f, (struct raft_message){.log_index = most, .commit = most}));
    assert_false(is_credible(&f, (struct raft_message){.log_index = most + 1}));
    assert_false(is_credible(&f, (struct raft_message){.commit = UINT64_MAX}));
    assert_false(is_credible(&f, (struct raft_message){.first_index = UINT64_MAX}));
    assert_false(is_credible(&f, (struct raft_message){.match_index = UINT64_MAX}));
    assert_false(is_credible(&f, (struct raft_message){.hint_index = UINT64_MAX}));
    fixture_free(&f);
}

static void refused(struct raft_options options, const char *message) {
    struct raft *raft = NULL;
    struct error error;
    assert_status(STATUS_INVALID, raft_new(&options, &raft, &error));
    assert_string_equal(message, error.message);
}

TEST("7", 0, options_that_contradict_each_other_are_refused) {
    uint64_t ids[] = {1, 2, 3}, twice[] = {1, 2, 2};
    struct raft_entry falling[] = {{.term = 2}, {.term = 1}};
    struct raft_options good = {.node_id = 1, .voters = ids, .voter_count = 3}, bad;
    bad = good, bad.node_id = 4;
    refused(bad, "node 4 is not among the voters");
    bad = good, bad.voters = twice;
    refused(bad, "voter 2 is named twice");
    bad = good, bad.voter_count = 0;
    refused(bad, "0 voters: 1 to 15 are possible");
    bad = good, bad.entries = falling, bad.entry_count = 2, bad.hard_state.term = 2;
    refused(bad, "the term falls at entry 2");
    bad = good, bad.entries = falling, bad.entry_count = 1, bad.hard_state.term = 1;
    refused(bad, "the log is of term 2, the hard state of 1");
    bad = good, bad.applied_index = 3;
    refused(bad, "applied up to 3, but the log holds (0, 0]");
}

TEST("7", 3, an_append_whose_terms_fall_is_refused) {
    struct fixture f = fixture_plain(3, 3, 0, "1", 0);
    assert_status(STATUS_INVALID, fixture_append(&f, 3, 1, 1, "3 2", 0));
    assert_status(STATUS_INVALID, fixture_append(&f, 3, 1, 1, "4", 0)); /* above its sender's */
    fixture_free(&f);
}

TEST("7", 6, an_old_snapshot_is_answered_without_installing_it) {
    struct fixture f = fixture_new(3, 5, 0, "1 4 4 5", 3);
    struct raft_message snapshot = {
        .type = RAFT_MESSAGE_SNAPSHOT, .from = 2, .term = 5, .log_index = 2, .log_term = 4};
    assert_status(STATUS_OK, fixture_receive(&f, snapshot));
    assert_int_equal(0, f.update.install.index);
    assert_int_equal(2, fixture_sent(&f, RAFT_MESSAGE_APPEND_REPLY, 2)->match_index);
    fixture_free(&f);
}

TEST("8", 0, cores_that_promise_nothing_have_no_leases) {
    uint64_t ids[] = {1};
    struct raft_options options = {
        .node_id = 1, .voters = ids, .voter_count = 1, .plain = true, .leases = true};
    struct raft *raft;
    struct error error;
    assert_status(STATUS_INVALID, raft_new(&options, &raft, &error));
}

/* ---- at the leader's wish ------------------------------------------------------------------- */

TEST("8", 0, a_promise_to_wait_for_a_leader_does_not_stand_against_its_own_wish) {
    struct fixture f = fixture_new(3, 1, 0, "1", 0);
    assert_status(STATUS_OK, fixture_append(&f, 1, 1, 1, "", 0));
    struct raft_message vote = {
        .type = RAFT_MESSAGE_VOTE, .from = 3, .term = 2, .log_index = 1, .log_term = 1};
    assert_status(STATUS_OK, fixture_receive(&f, vote));
    assert_role(&f, RAFT_FOLLOWER, 1);
    vote.transfer = true;
    assert_status(STATUS_OK, fixture_receive(&f, vote));
    assert_int_equal(3, raft_status(f.raft).vote);
    fixture_free(&f);
}
