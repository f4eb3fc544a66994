/* test_log_store.c - many groups' logs in one WAL: what was synced is there again, compaction
 * forgets no more than it may. */
#include "log_store.h"

#include <stdio.h>
#include <stdlib.h>

#include "env_fault.h"
#include "graded_seed.h"
#include "harness.h"
#include "log_store_fixture.h"
#include "mem.h"
#include "prng.h"
#include "wal.h"

static void append(struct fixture *f, uint64_t group, uint64_t index, uint64_t term,
                   const char *payload) {
    struct raft_entry entry = {
        .term = term, .size_bytes = (uint32_t)strlen(payload), .type = RAFT_ENTRY_NORMAL};
    uint64_t position;
    assert_ok(log_store_append(f->store, group, index, entry, slice_of_string(payload), &position,
                               &f->error),
              &f->error);
}

static void assert_entry(struct fixture *f, uint64_t group, uint64_t index, uint64_t term,
                         const char *payload) {
    size_t count;
    const struct raft_entry *entries = log_store_entries(f->store, group, &count);
    uint64_t start = log_store_group(f->store, group)->log_start_index;
    assert_true(index > start && index <= start + count);
    assert_int_equal(term, entries[index - start - 1].term);
    struct buf out = BUF_INIT;
    assert_ok(log_store_read(f->store, group, index, &out, &f->error), &f->error);
    assert_slice_equal(slice_of_string(payload), buf_slice(&out));
    buf_deinit(&out);
}

TEST("one-log", 4, synced_entries_and_promises_survive_a_power_loss) {
    struct fixture f;
    setup(&f);
    create_group(&f, 7);
    log_store_set_hard_state(f.store, 7, (struct raft_hard_state){.term = 3, .vote = 2});
    append(&f, 7, 1, 2, "one");
    append(&f, 7, 2, 3, "two");
    reopen(&f);
    const struct group_state *state = log_store_group(f.store, 7);
    assert_non_null(state);
    assert_int_equal(3, state->hard_state.term);
    assert_int_equal(2, state->hard_state.vote);
    assert_int_equal(3, state->configuration.count);
    assert_entry(&f, 7, 1, 2, "one");
    assert_entry(&f, 7, 2, 3, "two");
    teardown(&f);
}

TEST("one-log", 4, what_was_not_synced_is_not_reported_as_synced) {
    struct fixture f;
    setup(&f);
    create_group(&f, 7);
    assert_ok(log_store_sync_blocking(f.store, &f.error), &f.error);
    append(&f, 7, 1, 1, "unsynced");
    assert_true(log_store_synced(f.store) < log_store_end(f.store));
    power_loss(&f);
    size_t count;
    log_store_entries(f.store, 7, &count);
    assert_int_equal(0, count);
    teardown(&f);
}

TEST("one-log", 2, an_entry_replaces_everything_from_its_index_on) {
    struct fixture f;
    setup(&f);
    create_group(&f, 7);
    append(&f, 7, 1, 1, "a");
    append(&f, 7, 2, 1, "b");
    append(&f, 7, 3, 1, "c");
    append(&f, 7, 2, 2, "B");
    size_t count;
    log_store_entries(f.store, 7, &count);
    assert_int_equal(2, count);
    assert_entry(&f, 7, 1, 1, "a");
    assert_entry(&f, 7, 2, 2, "B");
    teardown(&f);
}

TEST("one-log", 2, an_entry_that_the_wal_rejects_replaces_nothing) {
    struct fixture f;
    setup(&f);
    create_group(&f, 7);
    append(&f, 7, 1, 1, "one");
    append(&f, 7, 2, 1, "two");
    struct raft_entry entry = {.term = 2, .type = RAFT_ENTRY_NORMAL, .size_bytes = WAL_PAYLOAD_MAX};
    uint8_t *bytes = mem_zalloc(entry.size_bytes);
    uint64_t position = 0;
    assert_status(STATUS_TOO_LARGE,
                  log_store_append(f.store, 7, 1, entry, slice_of(bytes, entry.size_bytes),
                                   &position, &f.error));
    mem_free(bytes);
    size_t count;
    log_store_entries(f.store, 7, &count);
    if (count != 2)
        fail_msg("The WAL rejected a new entry 1, but the group's entries in memory have changed. "
                 "They no longer match the disk.");
    teardown(&f);
}

TEST("one-log", 2, what_was_replaced_does_not_come_back_after_a_restart) {
    struct fixture f;
    setup(&f);
    create_group(&f, 7);
    append(&f, 7, 1, 1, "a");
    append(&f, 7, 2, 1, "b");
    append(&f, 7, 3, 1, "c");
    append(&f, 7, 2, 2, "B");
    reopen(&f);
    size_t count;
    log_store_entries(f.store, 7, &count);
    if (count != 2)
        fail_msg("Entries 2 and 3 were replaced by a new entry 2, but after a restart the group "
                 "has %zu entries.",
                 count);
    assert_entry(&f, 7, 1, 1, "a");
    assert_entry(&f, 7, 2, 2, "B");
    teardown(&f);
}

TEST("one-log", 0, groups_share_a_log_and_do_not_mix) {
    struct fixture f;
    setup(&f);
    create_group(&f, 9);
    create_group(&f, 3);
    append(&f, 9, 1, 1, "nine");
    append(&f, 3, 1, 5, "three");
    append(&f, 9, 2, 1, "nine again");
    reopen(&f);
    assert_int_equal(2, log_store_group_count(f.store));
    assert_int_equal(3, log_store_group_at(f.store, 0));
    assert_entry(&f, 3, 1, 5, "three");
    assert_entry(&f, 9, 1, 1, "nine");
    assert_entry(&f, 9, 2, 1, "nine again");
    teardown(&f);
}

/* Enough to fill several segments of 16 KiB. */
static void append_many(struct fixture *f, uint64_t group, uint64_t first, uint64_t last) {
    char payload[256];
    for (uint64_t i = first; i <= last; i++) {
        snprintf(payload, sizeof payload, "%0200d", (int)i);
        append(f, group, i, 1, payload);
        if (i % 10 == 0) assert_ok(log_store_sync_blocking(f->store, &f->error), &f->error);
    }
    assert_ok(log_store_sync_blocking(f->store, &f->error), &f->error);
}

TEST("one-log", 1, a_groups_purpose_is_known_after_its_first_records_are_gone) {
    struct fixture f;
    setup(&f);
    struct group_state state = group_state_at_birth(7, 1, (uint64_t[]){1}, 1);
    state.purpose = SLICE_LITERAL("to hold stones");
    log_store_create_group(f.store, &state);
    char payload[1024] = "";
    memset(payload, 'x', sizeof(payload) - 1);
    for (uint64_t index = 1; index <= 64; index++)
        append(&f, 7, index, 1, payload);
    log_store_compact(f.store, 7, 60, 1);
    reopen(&f);
    assert_slice_equal(SLICE_LITERAL("to hold stones"), log_store_group(f.store, 7)->purpose);
    teardown(&f);
}

TEST("one-log", 3, compaction_frees_disk_only_below_every_groups_log_start) {
    struct fixture f;
    setup(&f);
    create_group(&f, 1);
    create_group(&f, 2);
    append(&f, 2, 1, 1, "needed by group two");
    append_many(&f, 1, 1, 1000);
    uint64_t full = log_store_size_bytes(f.store);
    log_store_compact(f.store, 1, 990, 1);
    run_until_synced(&f);
    assert_int_equal(full / 16384, log_store_size_bytes(f.store) / 16384);
    assert_entry(&f, 2, 1, 1, "needed by group two");

    log_store_compact(f.store, 2, 1, 1);
    append(&f, 1, 1001, 1, "another turn");
    run_until_synced(&f);
    assert_true(log_store_size_bytes(f.store) < full / 4);
    teardown(&f);
}

/* Against the simplest model: the first and the last entry that each group must still have. */
RANDOM_TEST("one-log", 3, groups_compacted_in_any_order_keep_what_they_hold) {
    enum { GROUP_COUNT = 12, ROUNDS = 600 };
    struct fixture f;
    struct prng prng;
    uint64_t first[GROUP_COUNT + 1], last[GROUP_COUNT + 1] = {0};
    char payload[200];
    setup(&f);
    prng_seed(&prng, graded_seed(5));
    for (uint64_t group = 1; group <= GROUP_COUNT; group++) {
        create_group(&f, group);
        first[group] = 1;
    }
    for (int round = 0; round < ROUNDS; round++) {
        uint64_t group = prng_between(&prng, 1, GROUP_COUNT);
        snprintf(payload, sizeof payload, "%0180d", (int)(group * 10000 + last[group] + 1));
        append(&f, group, ++last[group], 1, payload);
        group = prng_between(&prng, 1, GROUP_COUNT);
        if (round % 20 == 0 && last[group] >= first[group]) {
            uint64_t index = prng_between(&prng, first[group], last[group]);
            log_store_compact(f.store, group, index, 1);
            first[group] = index + 1;
            run_until_synced(&f);
        }
    }
    for (int restarts = 0; restarts < 2; restarts++) {
        for (uint64_t group = 1; group <= GROUP_COUNT; group++) {
            for (uint64_t i = first[group]; i <= last[group]; i++) {
                snprintf(payload, sizeof payload, "%0180d", (int)(group * 10000 + i));
                assert_entry(&f, group, i, 1, payload);
            }
        }
        assert_ok(log_store_sync_blocking(f.store, &f.error), &f.error);
        reopen(&f);
    }
    for (uint64_t group = 1; group <= GROUP_COUNT; group++)
        log_store_compact(f.store, group, last[group], 1);
    run_until_synced(&f);
    assert_true(log_store_size_bytes(f.store) <= 2 * 16384);
    teardown(&f);
}

/* From now on the disk keeps nothing: the power is about to go. */
static void on_last_sync(void *arg, uint64_t synced) {
    struct fixture *f = arg;
    (void)synced;
    env_fault_arm(f->env, FAULT_SYNC_LIES, env_fault_operations(f->env));
    env_stop(f->machine);
}

TEST("one-log", 3, power_lost_before_a_compaction_is_synced_costs_no_entry) {
    struct fixture f;
    setup(&f);
    create_group(&f, 1);
    append_many(&f, 1, 1, 1000);
    append(&f, 1, 1001, 1, "its sync is under way");
    env_stop(f.machine);
    env_run(f.machine); /* one turn */
    log_store_compact(f.store, 1, 990, 1);
    log_store_on_synced(f.store, on_last_sync, &f);
    env_run(f.machine);
    env_fault_clear(f.env);
    /* Of a removed file the disk may know at any time. */
    assert_ok(env_dir_sync(f.env, f.dir, &f.error), &f.error);
    power_loss(&f);
    assert_entry(&f, 1, 1001, 1, "its sync is under way");
    teardown(&f);
}

TEST("one-log", 1, what_compaction_keeps_is_there_after_a_restart) {
    struct fixture f;
    setup(&f);
    create_group(&f, 1);
    log_store_set_hard_state(f.store, 1, (struct raft_hard_state){.term = 4, .vote = 1});
    struct node_state node = {.node_id = 5, .instance_id = 77, .cluster_id = 99, .member_count = 1};
    node.members[0] = (struct member){.node_id = 5, .instance_id = 77, .address = "127.0.0.1:9001"};
    log_store_set_node(f.store, &node);
    append_many(&f, 1, 1, 1000);
    log_store_compact(f.store, 1, 990, 1);
    run_until_synced(&f);
    reopen(&f);
    assert_int_equal(990, log_store_group(f.store, 1)->log_start_index);
    assert_int_equal(4, log_store_group(f.store, 1)->hard_state.term);
    assert_int_equal(1, log_store_group(f.store, 1)->hard_state.vote);
    assert_int_equal(5, log_store_node(f.store)->node_id);
    assert_int_equal(99, log_store_node(f.store)->cluster_id);
    assert_string_equal("127.0.0.1:9001", log_store_node(f.store)->members[0].address);
    size_t count;
    log_store_entries(f.store, 1, &count);
    assert_int_equal(10, count);
    struct buf out = BUF_INIT;
    assert_status(STATUS_NOT_FOUND, log_store_read(f.store, 1, 990, &out, &f.error));
    buf_deinit(&out);
    teardown(&f);
}

/* Three entries fill a segment. */
static void append_large(struct fixture *f, uint64_t first, uint64_t last, uint64_t term) {
    char payload[5001];
    for (uint64_t i = first; i <= last; i++) {
        snprintf(payload, sizeof payload, "%05000d", (int)(i * 100 + term));
        append(f, 1, i, term, payload);
        assert_ok(log_store_sync_blocking(f->store, &f->error), &f->error);
    }
}

static void assert_large(struct fixture *f, uint64_t index, uint64_t term) {
    char payload[5001];
    snprintf(payload, sizeof payload, "%05000d", (int)(index * 100 + term));
    assert_entry(f, 1, index, term, payload);
}

TEST("one-log", 3, a_log_start_may_lie_anywhere_in_a_segment) {
    for (uint64_t start = 20; start < 26; start++) {
        struct fixture f;
        setup(&f);
        create_group(&f, 1);
        append_large(&f, 1, 40, 1);
        log_store_compact(f.store, 1, start, 1);
        run_until_synced(&f);
        reopen(&f);
        assert_int_equal(start, log_store_group(f.store, 1)->log_start_index);
        assert_int_equal(1, log_store_group(f.store, 1)->log_start_term);
        assert_large(&f, start + 1, 1);
        assert_large(&f, 40, 1);
        teardown(&f);
    }
}

TEST("one-log", 2, replaced_entries_at_the_head_of_the_first_segment_kept_do_no_harm) {
    for (uint64_t last = 30; last < 33; last++) {
        struct fixture f;
        setup(&f);
        create_group(&f, 1);
        append_large(&f, 1, last, 1);
        append_large(&f, 21, 40, 2); /* another leader's, from further below */
        log_store_compact(f.store, 1, 20, 1);
        run_until_synced(&f);
        reopen(&f);
        assert_int_equal(20, log_store_group(f.store, 1)->log_start_index);
        for (uint64_t i = 21; i <= 40; i++)
            assert_large(&f, i, 2);
        teardown(&f);
    }
}

/* Seed 3164 of the simulator. It is another group's compaction that drops the older segments. */
TEST("one-log", 0, entries_may_be_replaced_down_to_a_log_start_that_was_stated_before) {
    for (uint64_t last = 30; last < 36; last++) {
        struct fixture f;
        setup(&f);
        create_group(&f, 1);
        create_group(&f, 2);
        append_large(&f, 1, last, 1);
        log_store_compact(f.store, 1, 20, 1);
        append(&f, 1, 21, 2, "another leader's");
        log_store_compact(f.store, 2, 0, 0);
        restart_without_old_segments(&f);
        assert_int_equal(20, log_store_group(f.store, 1)->log_start_index);
        assert_int_equal(1, log_store_group(f.store, 1)->log_start_term);
        assert_entry(&f, 1, 21, 2, "another leader's");
        teardown(&f);
    }
}

TEST("one-log", 2, a_snapshot_below_replaced_entries_is_the_log_start_after_a_restart) {
    for (uint64_t last = 30; last < 33; last++) {
        struct fixture f;
        setup(&f);
        create_group(&f, 1);
        append_large(&f, 1, last, 1);
        log_store_install_snapshot(f.store, 1, 25, 2, &log_store_group(f.store, 1)->configuration);
        append_large(&f, 26, 28, 2);
        log_store_compact(f.store, 1, 25, 2);
        run_until_synced(&f);
        reopen(&f);
        assert_int_equal(25, log_store_group(f.store, 1)->log_start_index);
        assert_int_equal(2, log_store_group(f.store, 1)->log_start_term);
        for (uint64_t i = 26; i <= 28; i++)
            assert_large(&f, i, 2);
        teardown(&f);
    }
}

TEST("one-log", 0, an_installed_snapshot_empties_the_log_and_is_remembered) {
    struct fixture f;
    setup(&f);
    create_group(&f, 1);
    append_many(&f, 1, 1, 100);
    log_store_install_snapshot(f.store, 1, 50, 8, &log_store_group(f.store, 1)->configuration);
    size_t count;
    log_store_entries(f.store, 1, &count);
    assert_int_equal(0, count);
    append(&f, 1, 51, 8, "after the snapshot");
    reopen(&f);
    const struct group_state *state = log_store_group(f.store, 1);
    assert_int_equal(50, state->log_start_index);
    assert_int_equal(8, state->log_start_term);
    assert_int_equal(50, state->snapshot_index);
    assert_entry(&f, 1, 51, 8, "after the snapshot");
    log_store_compact(f.store, 1, 51, 8);
    assert_int_equal(0, log_store_group(f.store, 1)->snapshot_index);
    teardown(&f);
}

TEST("one-log", 1, the_states_of_all_groups_may_be_larger_than_a_segment) {
    enum { GROUPS = 40, ENTRIES = 300 };
    static char text[1000];
    struct fixture f;
    size_t count;
    memset(text, 'x', sizeof(text) - 1);
    setup(&f);
    for (uint64_t group = 1; group <= GROUPS; group++) {
        create_group(&f, group);
        log_store_set_purpose(f.store, group, slice_of_string(text));
    }
    reopen(&f);
    for (uint64_t index = 1; index <= ENTRIES; index++)
        append(&f, 1, index, 1, text);
    reopen(&f);
    (void)log_store_entries(f.store, 1, &count);
    assert_int_equal(ENTRIES, count);
    assert_int_equal(GROUPS, log_store_group_count(f.store));
    teardown(&f);
}

TEST("one-log", 0, an_entry_keeps_its_type_and_size_across_a_restart) {
    struct fixture f;
    uint64_t position;
    size_t count;
    setup(&f);
    create_group(&f, 1);
    append(&f, 1, 1, 1, "stone");
    struct raft_entry noop = {.term = 2, .type = RAFT_ENTRY_NOOP};
    assert_ok(log_store_append(f.store, 1, 2, noop, SLICE_EMPTY, &position, &f.error), &f.error);
    reopen(&f);
    const struct raft_entry *replayed = log_store_entries(f.store, 1, &count);
    assert_int_equal(2, count);
    if (replayed[0].type != RAFT_ENTRY_NORMAL || replayed[1].type != RAFT_ENTRY_NOOP)
        fail_msg("A normal entry and a no-op were appended. After a restart one of them has "
                 "another type.");
    assert_int_equal(strlen("stone"), replayed[0].size_bytes);
    teardown(&f);
}

TEST("one-log", 0, compaction_exactly_up_to_a_snapshot_forgets_the_snapshot) {
    struct fixture f;
    setup(&f);
    create_group(&f, 1);
    log_store_install_snapshot(f.store, 1, 50, 8, &log_store_group(f.store, 1)->configuration);
    log_store_compact(f.store, 1, 50, 8);
    const struct group_state *state = log_store_group(f.store, 1);
    if (state->snapshot_index != 0 || state->snapshot_term != 0)
        fail_msg("The engine's files have everything up to entry 50, but the group's state still "
                 "names the snapshot up to 50.");
    reopen(&f);
    if (log_store_group(f.store, 1)->snapshot_index != 0)
        fail_msg("A snapshot that compaction had cleared is back after a restart: the group's "
                 "record was written before its state was complete.");
    teardown(&f);
}

TEST("one-log", 0, compaction_keeps_the_members_that_a_discarded_entry_has_set) {
    struct fixture f;
    struct buf payload = BUF_INIT;
    struct raft_entry entry = {.term = 1, .type = RAFT_ENTRY_CONFIGURATION};
    uint64_t position;
    setup(&f);
    create_group(&f, 1);
    struct group_state four = group_state_at_birth(1, 1, (uint64_t[]){1, 2, 3, 4}, 4);
    log_change_encode(&four.configuration, SLICE_EMPTY, &payload);
    assert_ok(log_store_append(f.store, 1, 1, entry, buf_slice(&payload), &position, &f.error),
              &f.error);
    buf_deinit(&payload);
    log_store_compact(f.store, 1, 1, 1);
    reopen(&f);
    if (log_store_group(f.store, 1)->configuration.count != 4)
        fail_msg("Entry 1 added a member and was compacted. After a restart the group has its old "
                 "members again: move_log_start keeps them.");
    teardown(&f);
}

/* In one of the rounds the first segment kept begins with entry start + 2. */
TEST("one-log", 2, an_entry_exactly_at_a_guessed_log_start_moves_the_guess) {
    for (uint64_t start = 20; start < 24; start++) {
        struct fixture f;
        setup(&f);
        create_group(&f, 1);
        append_large(&f, 1, start + 2, 1);
        append_large(&f, start + 1, start + 1, 2);
        log_store_compact(f.store, 1, start, 1);
        restart_without_old_segments(&f);
        assert_int_equal(start, log_store_group(f.store, 1)->log_start_index);
        assert_large(&f, start + 1, 2);
        teardown(&f);
    }
}
