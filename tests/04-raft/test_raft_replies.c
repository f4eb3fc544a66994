/* test_raft_replies.c - which replies a follower sends for read rounds and snapshots. */
#include "raft_fixture.h"

TEST("6", 0, each_new_read_round_is_echoed_at_once_by_exactly_one_reply) {
    struct fixture f = fixture_new(3, 1, 0, "1", 0);
    struct raft_entry entry = {.term = 1};
    for (uint64_t round = 1; round <= 3; round++) {
        bool heartbeat = round == 3;
        struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                      .from = 2,
                                      .term = 1,
                                      .log_index = round,
                                      .log_term = 1,
                                      .first_index = round + 1,
                                      .entries = &entry,
                                      .entry_count = heartbeat ? 0 : 1,
                                      .read_round = round};
        assert_status(STATUS_OK, fixture_receive(&f, append));
        fixture_finish(&f);
        int echoes = 0;
        for (size_t i = 0; i < f.update.message_count; i++)
            echoes += !f.update.messages[i].after_persist &&
                      f.update.messages[i].message.read_round == round;
        if (echoes != 1)
            fail_msg("round %d came with %s, and %d replies echo it without waiting for the disk; "
                     "expected 1",
                     (int)round, heartbeat ? "a heartbeat" : "an entry", echoes);
        fixture_clear(&f);
        fixture_persisted(&f);
    }
    fixture_free(&f);
}

TEST("7", 0, an_installed_snapshot_is_not_acknowledged_while_no_leader_is_known) {
    struct fixture f = fixture_new(3, 5, 0, "1 1", 1);
    struct raft_message snapshot = {
        .type = RAFT_MESSAGE_SNAPSHOT, .from = 2, .term = 5, .log_index = 9, .log_term = 4};
    struct raft_message newer_term = {
        .type = RAFT_MESSAGE_VOTE_REPLY, .from = 3, .term = 6, .reject = true};
    struct raft_event installed = {.type = RAFT_EVENT_SNAPSHOT_INSTALLED, .index = 9, .term = 4};
    assert_status(STATUS_OK, fixture_receive(&f, snapshot));
    assert_status(STATUS_OK, fixture_receive(&f, newer_term));
    fixture_finish(&f);
    fixture_clear(&f);
    assert_status(STATUS_OK, fixture_event(&f, installed));
    if (fixture_count(&f, RAFT_MESSAGE_APPEND_REPLY) > 0)
        fail_msg("a new term began during the installation and its leader is unknown, but the node "
                 "sends a reply");
    fixture_free(&f);
}
