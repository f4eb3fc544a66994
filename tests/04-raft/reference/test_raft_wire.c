/* test_raft_wire.c - Raft's messages as bytes: what is sent arrives, what is malformed does not. */
#include "raft_wire.h"

#include "harness.h"

static const struct raft_entry ENTRIES[] = {{.term = 3, .size_bytes = 7, .type = RAFT_ENTRY_NORMAL},
                                            {.term = 4, .type = RAFT_ENTRY_NOOP}};

/* An append of two entries, one of them empty. */
static void encode_append(struct buf *out) {
    const struct slice payloads[] = {SLICE_LITERAL("granite"), SLICE_EMPTY};
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND,
                                   .from = 1,
                                   .to = 2,
                                   .term = 4,
                                   .log_index = 8,
                                   .log_term = 3,
                                   .first_index = 9,
                                   .entry_count = 2,
                                   .commit = 8};
    raft_wire_encode(5, &message, ENTRIES, payloads, out);
}

TEST("7", 0, entries_arrive_with_their_payloads) {
    struct buf bytes = BUF_INIT;
    struct arena arena;
    struct raft_wire_message wire;
    arena_init(&arena, 0);
    encode_append(&bytes);
    assert_status(STATUS_OK, raft_wire_decode(buf_slice(&bytes), &arena, &wire));
    assert_int_equal(5, wire.group);
    assert_int_equal(9, wire.message.first_index);
    assert_int_equal(2, wire.message.entry_count);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(ENTRIES[i].term, wire.message.entries[i].term);
        assert_int_equal(ENTRIES[i].size_bytes, wire.message.entries[i].size_bytes);
        assert_int_equal(ENTRIES[i].type, wire.message.entries[i].type);
    }
    assert_slice_equal(SLICE_LITERAL("granite"), wire.payloads[0]);
    assert_int_equal(0, wire.payloads[1].len);
    arena_deinit(&arena);
    buf_deinit(&bytes);
}

TEST("8", 0, a_vote_says_that_the_leader_wants_it) {
    struct buf bytes = BUF_INIT;
    struct arena arena;
    struct raft_wire_message wire;
    arena_init(&arena, 0);
    for (int transfer = 0; transfer <= 1; transfer++) {
        struct raft_message vote = {
            .type = RAFT_MESSAGE_VOTE, .from = 1, .to = 2, .term = 4, .transfer = transfer == 1};
        buf_clear(&bytes);
        raft_wire_encode(5, &vote, NULL, NULL, &bytes);
        assert_status(STATUS_OK, raft_wire_decode(buf_slice(&bytes), &arena, &wire));
        assert_int_equal(transfer, wire.message.transfer);
    }
    arena_deinit(&arena);
    buf_deinit(&bytes);
}

TEST("7", 0, message_that_is_cut_short_or_goes_on_is_refused) {
    struct buf bytes = BUF_INIT;
    struct arena arena;
    struct raft_wire_message wire;
    arena_init(&arena, 0);
    encode_append(&bytes);
    for (size_t len = 0; len < bytes.len; len++)
        assert_status(STATUS_INVALID, raft_wire_decode(slice_of(bytes.data, len), &arena, &wire));
    buf_append_byte(&bytes, 0);
    assert_status(STATUS_INVALID, raft_wire_decode(buf_slice(&bytes), &arena, &wire));
    arena_deinit(&arena);
    buf_deinit(&bytes);
}

TEST("8", 0, an_append_arrives_with_its_configurations_and_names_both_replicas) {
    const uint64_t nodes[] = {7, 8, 9};
    const struct raft_entry entries[] = {{.term = 4, .type = RAFT_ENTRY_CONFIGURATION},
                                         {.term = 4, .type = RAFT_ENTRY_CONFIGURATION}};
    const struct slice payloads[] = {SLICE_LITERAL("granite"), SLICE_EMPTY};
    const struct raft_change changes[] = {{9, raft_configuration_of(nodes, 3)},
                                          {10, raft_configuration_of(nodes, 2)}};
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND,
                                   .from_replica = 11,
                                   .to_replica = 12,
                                   .first_index = 9,
                                   .entry_count = 2,
                                   .changes = changes,
                                   .change_count = 2};
    struct buf bytes = BUF_INIT;
    struct arena arena;
    struct raft_wire_message wire;
    arena_init(&arena, 0);
    raft_wire_encode(5, &message, entries, payloads, &bytes);
    assert_status(STATUS_OK, raft_wire_decode(buf_slice(&bytes), &arena, &wire));
    assert_int_equal(11, wire.message.from_replica);
    assert_int_equal(12, wire.message.to_replica);
    assert_int_equal(2, wire.message.change_count);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(changes[i].index, wire.message.changes[i].index);
        assert_true(raft_configuration_equal(&changes[i].configuration,
                                             &wire.message.changes[i].configuration));
    }
    assert_slice_equal(SLICE_LITERAL("granite"), wire.payloads[0]);
    arena_deinit(&arena);
    buf_deinit(&bytes);
}
