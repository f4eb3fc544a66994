/* test_replica_promises.c - a node among two others that the test plays: what leaves it before its
 * disk is done, what does not, and what it applies. */
#include "harness.h"
#include "raft_wire.h"
#include "replica_bench.h"

struct witness {
    struct replica_bench bench;
    enum raft_message_type awaited;
    struct raft_message seen; /* the latest one of that type that does not refuse */
    bool was_durable;         /* all of the log was, when it left */
    uint64_t count;
    uint64_t applied_index;
};

static bool on_send(void *self, uint64_t to, struct slice bytes) {
    struct witness *witness = self;
    struct arena arena;
    struct raft_wire_message wire;
    (void)to;
    arena_init(&arena, RAFT_WIRE_MEMORY_BYTES);
    assert_status(STATUS_OK, raft_wire_decode(bytes, &arena, &wire));
    if (wire.message.type == witness->awaited && !wire.message.reject) {
        witness->seen = wire.message;
        witness->was_durable =
            log_store_synced(witness->bench.log) == log_store_end(witness->bench.log);
        witness->count++;
    }
    arena_deinit(&arena);
    return true;
}

static const struct raft_transport_ops transport_ops = {.send = on_send};

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}
static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    struct witness *witness = self;
    (void)batch, (void)error;
    witness->applied_index = entry->index;
    return STATUS_OK;
}
static void applied(void *self, uint64_t index) { (void)self, (void)index; }
static const struct state_machine_ops machine_ops = {
    .apply = apply, .applied = applied, .on_leader = on_leader};

static void witness_open(struct witness *witness, size_t groups) {
    bench_open(&witness->bench,
               (struct replica_set_options){.transport = &transport_ops, .transport_arg = witness});
    for (uint64_t group = 1; group <= groups; group++)
        bench_group(&witness->bench, group, 3, &machine_ops, witness);
}

static void receive(struct witness *witness, uint64_t group, struct raft_message message,
                    struct slice payload) {
    struct buf bytes = BUF_INIT;
    message.from = message.from_replica = 2;
    message.to = 1;
    raft_wire_encode(group, &message, message.entries, message.entry_count > 0 ? &payload : NULL,
                     &bytes);
    replica_set_receive(witness->bench.set, 2, buf_slice(&bytes));
    buf_deinit(&bytes);
}

/* A node that has just started gives no votes for a while, so it is asked again and again. */
static bool voted(void *arg) {
    struct witness *witness = arg;
    if (witness->count == 0)
        receive(witness, 1, (struct raft_message){.type = RAFT_MESSAGE_VOTE, .term = 9},
                SLICE_EMPTY);
    return witness->count > 0;
}

TEST("2", 1, a_vote_leaves_when_it_is_durable) {
    struct witness witness = {.awaited = RAFT_MESSAGE_VOTE_REPLY};
    witness_open(&witness, 1);
    bench_until(&witness.bench, voted, &witness);
    assert_int_equal(9, witness.seen.term);
    assert_true(witness.was_durable);
    bench_close(&witness.bench);
}

static void append_committed(struct witness *witness, uint64_t group, uint64_t commit) {
    struct raft_entry entry = {.term = 1, .type = RAFT_ENTRY_NORMAL, .size_bytes = 5};
    receive(witness, group,
            (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                  .term = 1,
                                  .commit = commit,
                                  .first_index = 1,
                                  .entries = &entry,
                                  .entry_count = 1},
            SLICE_LITERAL("stone"));
}

static void append(struct witness *witness, uint64_t group) { append_committed(witness, group, 0); }

TEST("2", 0, entries_are_in_the_log_at_the_end_of_their_turn) {
    struct witness witness = {0};
    witness_open(&witness, 1);
    append(&witness, 1);
    env_stop(witness.bench.env);
    env_run(witness.bench.env); /* one turn */
    size_t count;
    log_store_entries(witness.bench.log, 1, &count);
    assert_int_equal(1, count);
    bench_close(&witness.bench);
}

static bool acknowledged(void *arg) { return ((struct witness *)arg)->seen.match_index == 1; }

TEST("2", 1, an_entry_is_acknowledged_when_it_is_durable) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    witness_open(&witness, 1);
    append(&witness, 1);
    bench_until(&witness.bench, acknowledged, &witness);
    assert_true(witness.was_durable);
    bench_close(&witness.bench);
}

static bool all_acknowledged(void *arg) { return ((struct witness *)arg)->count == 50; }

static uint64_t syncs(const struct witness *witness) {
    return metrics_counter(witness->bench.metrics, "cairn_wal_syncs_total", "Syncs.")->value;
}

TEST("2", 0, entries_of_many_groups_that_came_in_one_turn_share_a_sync) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    struct error error;
    witness_open(&witness, 50);
    assert_ok(log_store_sync_blocking(witness.bench.log, &error), &error);
    uint64_t before = syncs(&witness);
    for (uint64_t group = 1; group <= 50; group++)
        append(&witness, group);
    bench_until(&witness.bench, all_acknowledged, &witness);
    assert_int_equal(before + 1, syncs(&witness));
    bench_close(&witness.bench);
}

static bool first_is_applied(void *arg) { return ((struct witness *)arg)->applied_index == 1; }

TEST("3", 0, a_follower_applies_what_it_hears_is_committed) {
    struct witness witness = {0};
    witness_open(&witness, 1);
    append_committed(&witness, 1, 1);
    bench_until(&witness.bench, first_is_applied, &witness);
    bench_close(&witness.bench);
}
