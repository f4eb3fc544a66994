/* Appends and replies that the handlers deal with before they apply the rules of Figure 2. */
#include "raft_fixture.h"

TEST("3", 5, an_append_that_contradicts_what_is_committed_is_refused) {
    struct fixture f = fixture_plain(3, 3, 0, "1 1 1", 2);
    assert_status(STATUS_INVALID, fixture_append(&f, 3, 1, 1, "3", 0));
    assert_status(STATUS_INVALID, fixture_append(&f, 3, 2, 3, "3", 0));
    assert_log(&f, "1 1 1");
    fixture_free(&f);
}

TEST("3", 0, a_reply_that_reaches_a_former_leader_is_ignored) {
    struct fixture f = fixture_plain(3, 2, 1, "1", 0);
    struct raft_message reply = {
        .type = RAFT_MESSAGE_APPEND_REPLY, .from = 2, .term = 2, .log_index = 1, .match_index = 2};
    if (fixture_receive(&f, reply) != STATUS_OK)
        fail_msg(
            "node 1 led term 2 and restarted as a follower. It does not ignore a late reply to "
            "one of its appends");
    fixture_free(&f);
}

TEST("3", 1, a_second_leader_in_a_term_is_refused) {
    struct fixture f = fixture_plain(3, 0, 0, "", 0);
    fixture_win(&f);
    if (fixture_append(&f, 1, 0, 0, "", 0) != STATUS_INVALID)
        fail_msg("node 1 leads term 1, and takes an append that node 2 sent in the same term. A "
                 "term has only one leader, so that append is INVALID");
    assert_role(&f, RAFT_LEADER, 1);
    fixture_free(&f);
}
