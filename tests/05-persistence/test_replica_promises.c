/* test_replica_promises.c - a node among two others that the test plays: what leaves it before its
 * disk is done, what does not, and what it applies. */
#include "env_fault.h"
#include "env_uv.h"
#include "harness.h"
#include "mem.h"
#include "raft_events.h"
#include "raft_log.pb-c.h"
#include "raft_wire.h"
#include "replica_bench.h"
#include "replica_internal.h"
#include "rpc.h"
#include "wal.h"

enum { KEPT_BYTES = 1024 }; /* of the newest log, for followers that lag slightly */

struct witness {
    struct replica_bench bench;
    enum raft_message_type awaited;
    struct raft_message seen; /* the latest one of that type that does not refuse */
    bool was_durable;         /* all of the log was, when its first copy left */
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
    record_replica(witness->bench.set);
    bool is_durable = log_store_synced(witness->bench.log) == log_store_end(witness->bench.log);
    if (!is_durable) event_log_local(1, "has unsynced records");
    record_raft_message(wire.group, &wire.message, false);
    if (wire.message.type == witness->awaited && !wire.message.reject) {
        if (witness->count == 0 || wire.message.match_index != witness->seen.match_index)
            witness->was_durable = is_durable;
        witness->seen = wire.message;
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
    event_log_begin("node", 3, NULL);
    bench_open_faulty(&witness->bench,
                      (struct replica_set_options){.transport = &transport_ops,
                                                   .transport_arg = witness,
                                                   .flush_log_bytes = 16 * KEPT_BYTES});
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
    record_raft_message(group, &message, false);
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

TEST("durability", 1, a_vote_leaves_when_it_is_durable) {
    struct witness witness = {.awaited = RAFT_MESSAGE_VOTE_REPLY};
    witness_open(&witness, 1);
    bench_until(&witness.bench, voted, &witness);
    assert_int_equal(9, witness.seen.term);
    if (!witness.was_durable)
        fail_msg("A vote was sent before its record was synced. After a crash the node could vote "
                 "again.");
    struct raft_hard_state logged = log_store_group(witness.bench.log, 1)->hard_state;
    if (logged.term != 9 || logged.vote != 2)
        fail_msg("The node voted for node 2 in term 9, but its log does not have that term and "
                 "vote. After a restart it could vote again.");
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

/* The leader of `term` sends group 1 an entry of `entry_term`, after one of term 1. */
static void append_entry(struct witness *witness, uint64_t term, uint64_t index,
                         uint64_t entry_term, struct slice payload) {
    struct raft_entry entry = {
        .term = entry_term, .type = RAFT_ENTRY_NORMAL, .size_bytes = (uint32_t)payload.len};
    receive(witness, 1,
            (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                  .term = term,
                                  .log_index = index - 1,
                                  .log_term = index > 1,
                                  .first_index = index,
                                  .entries = &entry,
                                  .entry_count = 1},
            payload);
}

TEST("durability", 0, entries_are_in_the_log_at_the_end_of_their_turn) {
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

TEST("durability", 1, an_entry_is_acknowledged_when_it_is_durable) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    witness_open(&witness, 1);
    append(&witness, 1);
    bench_until(&witness.bench, acknowledged, &witness);
    if (!witness.was_durable)
        fail_msg("An entry was acknowledged before its record was synced. The leader counts a copy "
                 "that a crash can take away.");
    bench_close(&witness.bench);
}

TEST("durability", 1, an_acknowledgement_waits_for_the_last_record_of_its_update) {
    const struct slice payloads[] = {SLICE_LITERAL("stone"), SLICE_EMPTY, SLICE_LITERAL("slate")};
    struct witness witness = {0};
    struct buf logged = BUF_INIT;
    witness_open(&witness, 1);
    struct replica_set *set = witness.bench.set;
    for (uint64_t i = 1; i <= ARRAY_LEN(payloads); i++)
        append_entry(&witness, 1, i, 1, payloads[i - 1]);
    replica_turn_raft(set);
    for (uint64_t i = 1; i <= ARRAY_LEN(payloads); i++) {
        buf_clear(&logged);
        if (log_store_read(witness.bench.log, 1, i, &logged, NULL) != STATUS_OK ||
            !slice_equal(payloads[i - 1], buf_slice(&logged)))
            fail_msg("Three entries arrived, the second without a payload. The log does not have "
                     "entry %d as it was sent.",
                     (int)i);
    }
    if (!set->tickets ||
        log_store_last_before(witness.bench.log, 1, set->tickets->position + 1) != 3)
        fail_msg("Three entries arrived, but persist did not return the position of the last one. "
                 "They would be acknowledged when only a part of them is synced.");
    buf_deinit(&logged);
    bench_close(&witness.bench);
}

/* Each record may be the last one that survives a crash. */
static enum status check_prefix(void *arg, uint64_t position, uint8_t type, struct slice record,
                                struct error *error) {
    uint64_t *term = arg;
    struct arena arena;
    struct slice payload;
    (void)position, (void)error;
    arena_init(&arena, 0);
    if (type == LOG_RECORD_HARD_STATE)
        *term = ((const HardState *)rpc_unpack(&hard_state__descriptor, record, &arena))->term;
    if (type == LOG_RECORD_ENTRY) {
        const LogEntry *entry =
            (const LogEntry *)rpc_unpack_head(&log_entry__descriptor, record, &arena, &payload);
        if (entry->term > *term)
            fail_msg("A crash right after the record of entry %d leaves an entry of term %d, and a "
                     "hard state of term %d. The node could not restart: the hard state must be "
                     "logged before the entries of its term.",
                     (int)entry->index, (int)entry->term, (int)*term);
    }
    arena_deinit(&arena);
    return STATUS_OK;
}

TEST("durability", 0,
     a_crash_after_any_record_leaves_no_entry_of_a_later_term_than_the_hard_state) {
    struct witness witness = {0};
    struct wal *wal;
    struct error error;
    struct log log;
    uint64_t term = 0;
    witness_open(&witness, 1);
    append_entry(&witness, 5, 1, 5, SLICE_LITERAL("stone"));
    bench_sync(&witness.bench);
    bench_close(&witness.bench);
    log_init_null(&log);
    struct env *env = env_uv_new(&log);
    assert_ok(wal_open(env, witness.bench.folders.log, &(struct wal_options){0}, check_prefix,
                       &term, &wal, &error),
              &error);
    wal_close(wal);
    env_uv_free(env);
}

TEST("durability", 0, a_completion_sends_all_its_messages) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    witness_open(&witness, 1);
    append_entry(&witness, 1, 1, 1, SLICE_LITERAL("stone"));
    append_entry(&witness, 2, 2, 2, SLICE_LITERAL("slate"));
    bench_sync(&witness.bench);
    if (witness.count != 2)
        fail_msg("Two replies waited for the same sync, but the node sent %d.", (int)witness.count);
    bench_close(&witness.bench);
}

static bool all_acknowledged(void *arg) { return ((struct witness *)arg)->count == 50; }

static uint64_t syncs(const struct witness *witness) {
    return metrics_counter(witness->bench.metrics, "cairn_wal_syncs_total", "Syncs.")->value;
}

TEST("durability", 0, entries_of_many_groups_that_came_in_one_turn_share_a_sync) {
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

/* The test reports the syncs itself, because it cannot choose where a real one ends. */
TEST("durability", 1, a_record_that_begins_at_the_synced_position_is_not_durable) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    witness_open(&witness, 1);
    struct replica_set *set = witness.bench.set;
    append(&witness, 1);
    replica_turn_raft(set);
    if (set->tickets == NULL)
        fail_msg("An entry arrived, but persist returned no position to wait for.");
    witness.bench.is_forged = true;
    replica_on_synced(set, set->tickets->position);
    if (acknowledged(&witness))
        fail_msg("An entry was acknowledged when the log was synced only up to where its record "
                 "begins. No byte of that record is durable yet.");
    replica_on_synced(set, log_store_end(witness.bench.log));
    if (!acknowledged(&witness))
        fail_msg("The whole log is synced, but the entry was not acknowledged.");
    bench_close(&witness.bench);
}

TEST("durability", 1, a_failed_append_stops_the_node_and_is_never_acknowledged) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    witness_open(&witness, 1);
    struct raft_entry entry = {.term = 1, .type = RAFT_ENTRY_NORMAL, .size_bytes = WAL_PAYLOAD_MAX};
    struct raft_message message = {.type = RAFT_MESSAGE_APPEND,
                                   .from = 2,
                                   .from_replica = 2,
                                   .to = 1,
                                   .term = 1,
                                   .first_index = 1,
                                   .entries = &entry,
                                   .entry_count = 1};
    struct raft_event event = {.type = RAFT_EVENT_MESSAGE, .message = &message};
    uint8_t *bytes = mem_zalloc(entry.size_bytes);
    struct slice too_large = slice_of(bytes, entry.size_bytes);
    assert_status(STATUS_OK,
                  replica_step(replica_set_find(witness.bench.set, 1), &event, &too_large));
    mem_free(bytes);
    bench_sync(&witness.bench);
    if (acknowledged(&witness))
        fail_msg("The log refused an entry, but the node acknowledged it. The leader now counts a "
                 "copy that does not exist.");
    if (!env_fault_died(witness.bench.env))
        fail_msg("The log refused an entry, but the node did not stop with env_fatal.");
    bench_close(&witness.bench);
}

TEST("durability", 0, the_core_is_told_when_its_entries_are_durable) {
    struct witness witness = {0};
    witness_open(&witness, 1);
    append(&witness, 1);
    bench_sync(&witness.bench);
    if (replica_raft_status(replica_set_find(witness.bench.set, 1)).persisted != 1)
        fail_msg("Entry 1 is synced, but the core has had no RAFT_EVENT_PERSISTED with its index "
                 "and term. The entry would never be applied.");
    bench_close(&witness.bench);
}

TEST("durability", 1, a_sync_runs_exactly_the_completions_that_it_covers) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    uint64_t synced = 0;
    witness_open(&witness, 1);
    struct replica_set *set = witness.bench.set;
    for (uint64_t i = 1; i <= 3; i++) {
        synced = log_store_end(witness.bench.log);
        append_entry(&witness, 2, i, 1, SLICE_LITERAL("stone"));
        replica_turn_raft(set);
    }
    witness.bench.is_forged = true;
    replica_on_synced(set, synced);
    if (witness.seen.match_index != 2)
        fail_msg(
            "Three entries arrived one after the other, and one sync covers the first two. The "
            "node has acknowledged up to entry %d: a sync must run all the completions that it "
            "covers, and no others.",
            (int)witness.seen.match_index);
    uint64_t persisted = replica_raft_status(replica_set_find(set, 1)).persisted;
    if (persisted != 2)
        fail_msg("In term 2, entries 1 and 2 of term 1 are synced, and entry 3 is not. The core's "
                 "durable index is %d: report the index and term that the completion names.",
                 (int)persisted);
    bench_close(&witness.bench);
}

TEST("durability", 0, a_ticket_is_redeemed_after_the_list_has_been_empty) {
    struct witness witness = {.awaited = RAFT_MESSAGE_APPEND_REPLY};
    witness_open(&witness, 2);
    struct replica_set *set = witness.bench.set;
    for (uint64_t group = 1; group <= 2; group++) {
        append(&witness, group);
        bench_sync(&witness.bench);
        if (witness.count != group)
            fail_msg("An entry is synced, but was not acknowledged exactly once.");
        if (set->tickets_tail != &set->tickets)
            fail_msg("The last completion has run, but tickets_tail does not point to the head of "
                     "the list. The next completion would be lost.");
    }
    bench_close(&witness.bench);
}

/* Receiving and installing are step 4, so the test supplies the file and the ticket. */
TEST("durability", 0, the_installation_of_a_snapshot_starts_when_its_record_is_durable) {
    struct witness witness = {.awaited = RAFT_MESSAGE_VOTE_REPLY};
    struct file *file;
    char path[STAGED_PATH_MAX];
    witness_open(&witness, 1);
    struct replica_set *set = witness.bench.set;
    struct replica *replica = replica_set_find(set, 1);
    replica_staged_path(replica, 10, "snapshot", path);
    assert_status(STATUS_OK, env_dir_create(set->env, set->options.snapshot_dir, NULL));
    assert_status(STATUS_OK, env_file_open(set->env, path, FILE_READ_WRITE, &file, NULL));
    file_close(file);
    set->tickets = mem_zalloc(sizeof(struct persist_ticket) + sizeof(struct raft_message));
    *set->tickets = (struct persist_ticket){.replica = replica,
                                            .position = 1,
                                            .last_index = 10,
                                            .last_term = 3,
                                            .install = true,
                                            .message_count = 1};
    set->tickets->messages[0] =
        (struct raft_message){.type = RAFT_MESSAGE_VOTE_REPLY, .from = 1, .to = 2, .term = 3};
    set->tickets_tail = &set->tickets->next;
    replica_on_synced(set, log_store_end(witness.bench.log));
    if (replica->installer.index != 10 || replica->installer.term != 3)
        fail_msg("The record of a snapshot up to entry 10 of term 3 is durable, but the "
                 "installation of that snapshot has not started.");
    if (witness.count != 1)
        fail_msg("A message that waited for a snapshot's record was never sent.");
    bench_close(&witness.bench);
}

/* A heartbeat from the leader of `term`. */
static void commit_up_to(struct witness *witness, uint64_t term, uint64_t index,
                         uint64_t entry_term) {
    receive(witness, 1,
            (struct raft_message){.type = RAFT_MESSAGE_APPEND,
                                  .term = term,
                                  .log_index = index,
                                  .log_term = entry_term,
                                  .first_index = index + 1,
                                  .commit = index},
            SLICE_EMPTY);
}

static bool first_is_applied(void *arg) { return ((struct witness *)arg)->applied_index == 1; }

TEST("applying", 0, a_follower_applies_what_it_hears_is_committed) {
    struct witness witness = {0};
    witness_open(&witness, 1);
    append_committed(&witness, 1, 1);
    bench_until(&witness.bench, first_is_applied, &witness);
    bench_close(&witness.bench);
}

TEST("applying", 0, a_committed_entry_is_not_applied_before_it_is_durable_here) {
    struct witness witness = {0};
    witness_open(&witness, 1);
    append(&witness, 1);
    bench_sync(&witness.bench);
    append_entry(&witness, 1, 2, 1, SLICE_LITERAL("slate"));
    commit_up_to(&witness, 1, 2, 1);
    replica_turn_raft(witness.bench.set);
    bench_turn_apply(&witness.bench);
    if (witness.applied_index > 1)
        fail_msg("Entry 2 is committed, but is applied before it is durable here. A crash "
                 "could leave the engine ahead of the log.");
    bench_close(&witness.bench);
}

TEST("applying", 0, a_durable_entry_is_not_applied_before_it_is_committed) {
    struct witness witness = {0};
    witness_open(&witness, 1);
    append(&witness, 1);
    append_entry(&witness, 1, 2, 1, SLICE_LITERAL("slate"));
    bench_sync(&witness.bench);
    commit_up_to(&witness, 1, 1, 1);
    replica_turn_raft(witness.bench.set);
    bench_turn_apply(&witness.bench);
    if (witness.applied_index > 1)
        fail_msg("Entry 2 is durable here, but was applied before it was committed. A new leader "
                 "may still replace it, and the engine cannot undo it.");
    assert_int_equal(1, witness.applied_index);
    bench_close(&witness.bench);
}

static bool second_is_applied(void *arg) { return ((struct witness *)arg)->applied_index == 2; }

static bool flush_has_ended(void *arg) { return ((struct replica_set *)arg)->flush == NULL; }

TEST("applying", 0, compaction_keeps_the_newest_entries_and_records_the_term_of_the_log_start) {
    static const uint8_t large[2 * KEPT_BYTES];
    struct witness witness = {0};
    witness_open(&witness, 1);
    append_entry(&witness, 3, 1, 1, slice_of(large, sizeof(large)));
    append_entry(&witness, 3, 2, 2, SLICE_LITERAL("slate"));
    commit_up_to(&witness, 3, 2, 2);
    bench_until(&witness.bench, second_is_applied, &witness);
    replica_set_ask_for_flush(witness.bench.set);
    bench_until(&witness.bench, flush_has_ended, witness.bench.set);
    const struct group_state *state = log_store_group(witness.bench.log, 1);
    if (state->log_start_index != 1)
        fail_msg(
            "Entries 1 and 2 are flushed, and a slightly lagging follower still needs entry 2. "
            "The log was compacted up to entry %d.",
            (int)state->log_start_index);
    if (state->log_start_term != 1)
        fail_msg(
            "The log now starts after entry 1 of term 1, but the log store records term %d for "
            "it. After a restart, appends would be checked against the wrong term.",
            (int)state->log_start_term);
    bench_close(&witness.bench);
}
