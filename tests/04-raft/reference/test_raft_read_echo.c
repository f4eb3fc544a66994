/* test_raft_read_echo.c - how a follower acknowledges a read round. */
#include "raft_state.h"

TEST("6", 0, a_follower_echoes_a_read_round_without_waiting_for_its_disk) {
    struct fixture f = fixture_new(3, 1, 0, "", 0);
    struct raft_entry entry = {.term = 1};
    struct raft_message append = {.type = RAFT_MESSAGE_APPEND,
                                  .from = 2,
                                  .term = 1,
                                  .first_index = 1,
                                  .entries = &entry,
                                  .entry_count = 1,
                                  .read_round = 4};
    assert_status(STATUS_OK, fixture_receive(&f, append));
    fixture_finish(&f);
    assert_int_equal(2, f.update.message_count);
    bool first_waits = f.update.messages[0].after_persist;
    const struct raft_outgoing *at_once = &f.update.messages[first_waits ? 1 : 0];
    const struct raft_outgoing *waits = &f.update.messages[first_waits ? 0 : 1];
    assert_false(at_once->after_persist);
    assert_int_equal(4, at_once->message.read_round);
    assert_int_equal(0, at_once->message.match_index);
    assert_true(waits->after_persist);
    assert_int_equal(1, waits->message.match_index);
    fixture_clear(&f);
    append.log_index = append.log_term = 1;
    append.first_index = 2;
    assert_status(STATUS_OK, fixture_receive(&f, append));
    fixture_finish(&f);
    if (f.update.message_count != 1)
        fail_msg("round 4 was already acknowledged, and is acknowledged again: each append gets "
                 "two replies");
    fixture_free(&f);
}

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

TEST("6", 2, a_new_leaders_round_is_not_echoed_to_the_old_leader) {
    struct fixture f = fixture_new(3, 1, 0, "", 0);
    struct raft_message heartbeat = {
        .type = RAFT_MESSAGE_APPEND, .from = 2, .term = 1, .first_index = 1, .read_round = 1};
    assert_status(STATUS_OK, fixture_receive(&f, heartbeat));
    heartbeat.from = 3;
    heartbeat.term = 2;
    heartbeat.read_round = 9;
    assert_status(STATUS_OK, fixture_receive(&f, heartbeat));
    fixture_finish(&f);
    if (fixture_sent(&f, RAFT_MESSAGE_APPEND_REPLY, 2)->read_round == 9)
        fail_msg("a reply of term 1 carries a round of the leader of term 2: the old leader would "
                 "take it as confirmation, and serve a stale read");
    fixture_free(&f);
}

/* The update sometimes holds so many messages that one more makes it grow. */
PROPERTY_TEST("6", 2, any_replies_of_this_term_carry_the_round_and_one_leaves_at_once, 1000) {
    struct drawn_node node;
    draw_node(&node, RAFT_FOLLOWER, 2);
    struct raft *raft = node.raft;
    struct raft_update *update = &node.update;
    raft->reads =
        (struct raft_reads){.heard_term = raft->term, .heard = 5, .echoed = 5 - draw_below(3)};
    expect_unchanged(&node);
    note("reads.heard = 5, reads.echoed = %ju; the update holds", (uintmax_t)raft->reads.echoed);
    bool replies[16], any = false, at_once = false;
    size_t count = 0;
    for (size_t most = draw_chance(20) ? 16 : 3; draw_more(count, most); count++) {
        size_t kind = draw_below(4);
        bool waits = !draw_chance(most > 3 ? 3 : 30);
        struct raft_message *message = (waits ? raft_post_after_persist : raft_post)(
            raft, update, kind == 3 ? RAFT_MESSAGE_VOTE_REPLY : RAFT_MESSAGE_APPEND_REPLY,
            kind < 2 ? 2 : 3);
        message->term -= kind == 2;
        message->match_index = 9;
        note("  %s to node %ju, term %ju, match_index 9%s", raft_message_name(message->type),
             (uintmax_t)message->to, (uintmax_t)message->term, waits ? ", after_persist" : "");
        any |= replies[count] = kind < 2;
        at_once |= kind < 2 && !waits;
    }
    bool extra = any && !at_once && raft->reads.echoed < 5;
    note("echo_round(raft, update)");
    raft_stamp_read_round(raft, update);
    for (size_t i = 0; i < count; i++) {
        assert_holds(2, update->messages[i].message.read_round == (replies[i] ? 5 : 0),
                     "message %zu carries round %ju, expected %d", i + 1,
                     (uintmax_t)update->messages[i].message.read_round, replies[i] ? 5 : 0);
        assert_model(0, 9, update->messages[i].message.match_index);
    }
    if (extra) {
        const struct raft_message *extra_reply =
            expect_message(&node, count, RAFT_MESSAGE_APPEND_REPLY, 2);
        assert_model(2, 5, extra_reply->read_round);
        assert_model(2, raft->term, extra_reply->term);
        assert_model(0, 0, extra_reply->match_index);
        assert_model(0, false, update->messages[count].after_persist);
    }
    if (any) node.expected.reads.echoed = 5;
    expect_state(&node, count + extra);
}
