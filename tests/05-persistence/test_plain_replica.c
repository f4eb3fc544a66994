/* test_plain_replica.c - saving, replay, restart and the order of a turn (plain_replica.h). */
#include "plain_replica_fixture.h"
#include "wal_format.h"

static void save_the_example(void) {
    request_vote(2, 1);
    assert_ok(save(), &error);
    append(1, 1, "abc", 0);
    assert_ok(save(), &error);
    append(2, 2, "d", 0);
    assert_ok(save(), &error);
}

TEST("one-group.1", 2, a_saved_vote_survives_a_power_failure) {
    start_empty();
    request_vote(2, 1);
    assert_ok(save(), &error);
    assert_wal_holds("[term 1 vote 2]");
    tear_down();
}

TEST("one-group.1", 2, a_new_term_is_saved_before_its_entries) {
    start_empty();
    append(3, 1, "-a", 0);
    assert_ok(save(), &error);
    assert_wal_holds("[term 3 vote 0][1: term 3 no-op][2: term 3 a]");
    tear_down();
}

TEST("one-group.1", 2, only_what_an_update_changes_is_saved) {
    start_empty();
    append(1, 1, "a", 0);
    assert_ok(save(), &error);
    append(1, 2, "", 0);
    assert_ok(save(), &error);
    append(1, 2, "b", 0);
    assert_ok(save(), &error);
    assert_wal_holds("[term 1 vote 0][1: term 1 a][2: term 1 b]");
    tear_down();
}

TEST("one-group.1", 0, one_sync_covers_a_whole_update) {
    start_empty();
    request_vote(2, 1);
    assert_ok(save(), &error);
    uint64_t before = env_fault_operations(node.env);
    append(2, 1, "abc", 0);
    assert_ok(save(), &error);
    uint64_t writes_and_syncs = env_fault_operations(node.env) - before;
    assert_holds(0, writes_and_syncs <= 2, "one update was synced more than once");
    tear_down();
}

TEST("one-group.1", 1, save_returns_the_error_of_a_failed_sync) {
    start_empty();
    request_vote(2, 1);
    assert_ok(save(), &error);
    append(1, 1, "a", 0);
    fail_next(FAULT_SYNC_ERROR);
    assert_holds(1, save() == STATUS_IO, "save did not return the sync's error");
    tear_down();
}

/* The next append then has to create a file, and so it can fail. */
static void fill_the_segment(void) {
    struct plain_record record = {.type = RECORD_HARD_STATE, .hard_state = {1, 2}};
    uint64_t room, used;
    do {
        room = wal_segment_room(node.replica.wal);
        assert_ok(plain_record_append(node.replica.wal, &record, &error), &error);
        assert_ok(wal_sync_blocking(node.replica.wal, &error), &error);
        used = room - wal_segment_room(node.replica.wal);
    } while (room - used >= used + WAL_BATCH_HEADER_BYTES);
}

EXHAUSTIVE_TEST("one-group.1", 1, save_returns_the_error_of_a_failed_append) {
    start_empty();
    request_vote(2, 1);
    assert_ok(save(), &error);
    fill_the_segment();
    if (draw_bool())
        append(1, 1, "a", 0);
    else
        request_vote(2, 2);
    fail_next(FAULT_NO_SPACE);
    assert_holds(1, save() == STATUS_NO_SPACE, "the disk is full, but save did not say so");
    tear_down();
}

TEST("one-group.2", 2, replay_keeps_the_last_hard_state) {
    start_empty();
    append(1, 1, "a", 0);
    assert_ok(save(), &error);
    request_vote(2, 1);
    assert_ok(save(), &error);
    assert_replay_finds(2, "[term 1 vote 2][1: term 1 a]");
    tear_down();
}

TEST("one-group.2", 3, replay_goes_as_in_the_example_of_the_lesson) {
    start_empty();
    save_the_example();
    assert_replay_finds(3, "[term 2 vote 0][1: term 1 a][2: term 2 d]");
    tear_down();
}

TEST("one-group.2", 3, an_empty_entry_replaces_an_old_payload) {
    set_up();
    assert_ok(replay_entry(1, 1, "a"), &error);
    assert_ok(replay_entry(1, 2, "-"), &error);
    assert_holds(3, payload_at(1)->len == 0, "the host still has the replaced entry's payload");
    tear_down();
}

TEST("one-group.2", 2, replay_recovers_a_long_log) {
    set_up();
    for (uint64_t index = 1; index <= ENTRIES_MAX; index++)
        assert_ok(replay_entry(index, index, "a"), &error);
    assert_int_equal(ENTRIES_MAX, node.replica.recovered.count);
    for (size_t i = 0; i < ENTRIES_MAX; i++) {
        assert_int_equal(i + 1, node.replica.recovered.entries[i].term);
        assert_int_equal(1, node.replica.recovered.entries[i].size_bytes);
    }
    tear_down();
}

TEST("one-group.2", 0, replay_rejects_a_gap_in_the_log) {
    set_up();
    for (uint64_t next = 1; next <= 3; next++) {
        assert_holds(0, replay_entry(next + 1, 1, "b") == STATUS_CORRUPT,
                     "an entry is missing, so replay must return STATUS_CORRUPT");
        assert_ok(replay_entry(next, 1, "a"), &error);
    }
    tear_down();
}

TEST("one-group.2", 0, replay_rejects_a_malformed_record) {
    set_up();
    for (uint8_t type = RECORD_HARD_STATE; type <= RECORD_ENTRY + 1; type++)
        assert_status(STATUS_CORRUPT,
                      plain_replica_replay(&node.replica, 0, type, SLICE_LITERAL("x"), &error));
    assert_status(STATUS_CORRUPT, replay_entry(0, 1, "a"));
    tear_down();
}

TEST("one-group.3", 2, a_restarted_node_has_its_term_vote_and_log) {
    start_empty();
    save_the_example();
    request_vote(3, 4);
    assert_ok(save(), &error);
    restart();
    assert_text(2, "the restarted core", "[term 4 vote 3][1: term 1 a][2: term 2 d]",
                describe_core());
    tear_down();
}

TEST("one-group.3", 2, a_node_with_an_empty_log_keeps_its_vote) {
    set_up();
    restart();
    request_vote(2, 1);
    assert_ok(save(), &error);
    restart();
    assert_text(2, "the restarted core", "[term 1 vote 2]", describe_core());
    tear_down();
}

static enum status open_with_only_entry(uint64_t index) {
    struct plain_record record = {.type = RECORD_ENTRY, .index = index, .entry.term = 1};
    start_empty();
    assert_ok(plain_record_append(node.replica.wal, &record, &error), &error);
    assert_ok(wal_sync_blocking(node.replica.wal, &error), &error);
    cut_power();
    enum status status = open_replica();
    tear_down();
    return status;
}

TEST("one-group.3", 0, open_fails_if_the_wal_is_corrupt) {
    assert_holds(0, open_with_only_entry(2) == STATUS_CORRUPT, "wal_open's error was not returned");
}

TEST("one-group.3", 0, open_fails_if_the_core_rejects_the_state) {
    assert_holds(0, open_with_only_entry(1) == STATUS_INVALID, "raft_new's error was not returned");
}

TEST("one-group.4", 1, a_vote_is_synced_before_it_is_sent) {
    start_empty();
    request_vote(2, 1);
    run_until_idle();
    assert_wal_holds("[term 1 vote 2]");
    tear_down();
}

TEST("one-group.4", 4, only_committed_entries_are_applied) {
    start_empty();
    append(1, 1, "-ab", 2);
    run_until_idle();
    assert_int_equal(2, node.applied);
    append(1, 4, "", 3);
    run_until_idle();
    assert_int_equal(3, node.applied);
    tear_down();
}

TEST("one-group.4", 0, an_entry_of_an_older_term_is_reported_with_that_term) {
    start_empty();
    append(1, 1, "a", 0);
    request_vote(3, 2);
    run_until_idle();
    assert_wal_holds("[term 2 vote 3][1: term 1 a]");
    tear_down();
}

TEST("one-group.4", 1, nothing_is_acknowledged_after_a_failed_sync) {
    start_empty();
    append(1, 1, "a", 0);
    fail_next(FAULT_SYNC_ERROR);
    enum status status = take_turn();
    assert_holds(1, node.turn.first_acknowledgement == NULL, "the sync failed, but %s was sent",
                 node.turn.first_acknowledgement);
    assert_status(STATUS_IO, status);
    tear_down();
}

TEST("one-group.4", 4, a_restarted_leader_commits_and_applies_its_old_entries) {
    start_empty();
    append(1, 1, "ab", 2);
    run_until_idle();
    restart();
    win_election();
    run_until_idle();
    receive(RAFT_MESSAGE_APPEND_REPLY,
            (struct raft_message){.from = 3, .term = 2, .log_index = 2, .match_index = 3});
    run_until_idle();
    assert_int_equal(3, node.applied);
    tear_down();
}

/* The current leader continues the log. A new one may replace its uncommitted entries. */
static void draw_append(void) {
    static const char *const payloads[] = {"a", "", "-", "bc", "-de"};
    struct raft_status status = core();
    bool new_leader = status.leader != 2 || draw_bool();
    uint64_t kept = new_leader ? draw_u64(status.commit, status.last_index) : status.last_index;
    const char *letters = draw_from(payloads);
    uint64_t commit = draw_u64(0, kept + strlen(letters));
    append(new_leader ? status.term + 1 : status.term, kept + 1, letters, commit);
}

static void assert_restart_loses_nothing(void) {
    run_until_idle();
    struct text before = describe_core();
    restart();
    assert_text(2, "the restarted core", before.chars, describe_core());
}

PROPERTY_TEST("one-group.4", 2, any_history_survives_power_failures, 150) {
    start_empty();
    for (size_t i = 0; draw_more(i, 16); i++) {
        size_t choice = draw_below(6);
        if (choice < 3)
            draw_append();
        else if (choice == 3)
            request_vote(3, core().term > 0 && draw_bool() ? core().term : core().term + 1);
        else if (choice == 4 && core().role != RAFT_LEADER)
            win_election();
        else
            assert_restart_loses_nothing();
        if (!draw_chance(25)) run_until_idle();
    }
    assert_restart_loses_nothing();
    tear_down();
}
