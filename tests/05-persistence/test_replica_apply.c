/* test_replica_apply.c - a group with one member: the limits of a turn, the accounting of proposals
 * and reads, and compaction after a flush. */
#include "codec.h"
#include "engine_impl.h"
#include "env_fault.h"
#include "harness.h"
#include "mem.h"
#include "replica_bench.h"
#include "replica_internal.h"

static struct replica_bench bench;
static struct replica *replica;
static size_t answered;
static size_t batch_entries, batch_entries_max;

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    (void)self, (void)error;
    write_batch_put(batch, SLICE_LITERAL("key"), entry->payload);
    if (++batch_entries > batch_entries_max) batch_entries_max = batch_entries;
    return STATUS_OK;
}

static void applied(void *self, uint64_t index) {
    uint64_t stored, term;
    batch_entries = 0;
    assert_status(STATUS_OK,
                  replica_read_applied(*(struct replica **)self, false, &stored, &term, NULL));
    if (stored != index)
        fail_msg("A batch applied the entries up to %d, but set the engine's applied index to %d. "
                 "After a crash, entries would be %s.",
                 (int)index, (int)stored, stored > index ? "skipped" : "applied twice");
}

static void on_leader(void *self, bool leads, uint64_t term) {
    (void)self, (void)leads, (void)term;
}

static bool is_leader(void *arg) { return ((struct replica *)arg)->leads; }

/* Afterwards entry 1, the leader's no-op, is applied. */
static void add_group(uint64_t group, struct replica **out) {
    static const struct state_machine_ops ops = {
        .apply = apply, .applied = applied, .on_leader = on_leader};
    *out = bench_group(&bench, group, 1, &ops, out);
    bench_until(&bench, is_leader, *out);
}

static void open_group(void) {
    bench_open_faulty(&bench, (struct replica_set_options){0});
    add_group(1, &replica);
}

static void on_proposal(struct proposal *proposal, enum status status, uint64_t index) {
    assert_status(STATUS_OK, status);
    if (index != proposal->index)
        fail_msg("The proposal of entry %d was answered with index %d.", (int)proposal->index,
                 (int)index);
    if (index > replica->applied) fail_msg("A proposal was answered before its entry was applied.");
    answered++;
}

static bool all_applied(void *arg) {
    struct raft_status status = replica_raft_status(arg);
    return status.applied == status.last_index;
}

/* All in one turn, so that they are committed together. */
static void commit_entries(size_t count, size_t size_bytes) {
    struct proposal *proposals = mem_zalloc(count * sizeof(*proposals));
    uint8_t *payload = mem_zalloc(size_bytes);
    struct replicator *replicator = replica_replicator(replica);
    for (size_t i = 0; i < count; i++) {
        proposals[i] =
            (struct proposal){.payload = slice_of(payload, size_bytes), .done = on_proposal};
        replicator->ops->propose(replicator, &proposals[i]);
    }
    bench_until(&bench, all_applied, replica);
    if (answered != count)
        fail_msg("%zu proposals were applied, but %zu were answered.", count, answered);
    mem_free(payload);
    mem_free(proposals);
}

TEST("applying", 0, a_turn_stops_applying_when_its_batch_is_over_the_byte_limit) {
    open_group();
    commit_entries(4, 200000);
    if (batch_entries_max > 1)
        fail_msg("One batch got %zu large entries, although it was full after the first.",
                 batch_entries_max);
    bench_close(&bench);
}

TEST("applying", 0, a_turn_applies_no_more_entries_than_its_limit) {
    open_group();
    commit_entries(1100, 1);
    if (batch_entries_max > 1024)
        fail_msg("One batch got %zu entries, although it was full after 1,024.", batch_entries_max);
    bench_close(&bench);
}

static void free_proposal(struct proposal *proposal, enum status status, uint64_t index) {
    (void)status, (void)index;
    mem_free(proposal);
}

static void propose(struct replica *to, void (*done)(struct proposal *, enum status, uint64_t)) {
    struct proposal *proposal = MEM_NEW(struct proposal);
    *proposal = (struct proposal){.payload = SLICE_LITERAL("stone"), .done = done};
    replica_replicator(to)->ops->propose(replica_replicator(to), proposal);
}

TEST("applying", 0, all_groups_share_the_limit_of_a_turn) {
    struct replica *other;
    open_group();
    add_group(2, &other);
    for (int i = 0; i < 600; i++) {
        propose(replica, free_proposal);
        propose(other, free_proposal);
    }
    bench_until(&bench, all_applied, replica);
    bench_until(&bench, all_applied, other);
    if (batch_entries_max > 1024)
        fail_msg(
            "One batch got %zu entries, although it was full after 1,024, for all groups together.",
            batch_entries_max);
    bench_close(&bench);
}

static void propose_again(struct proposal *proposal, enum status status, uint64_t index) {
    if (replica->proposals != NULL || replica->proposals_tail != &replica->proposals ||
        replica->proposal_bytes != 0 || bench.set->proposal_bytes != 0)
        fail_msg("The callback of the only proposal runs before the list, its tail and both totals "
                 "are updated. A callback may free its proposal, or propose again.");
    free_proposal(proposal, status, index);
    if (++answered == 1) propose(replica, propose_again);
}

TEST("applying", 0, a_callback_may_free_its_proposal_and_propose_again) {
    open_group();
    propose(replica, propose_again);
    bench_until(&bench, all_applied, replica);
    assert_int_equal(2, answered);
    bench_close(&bench);
}

TEST("applying", 0, answered_proposals_no_longer_count_against_the_quota) {
    open_group();
    commit_entries(2, 100);
    if (replica->proposal_bytes != 0 || bench.set->proposal_bytes != 0)
        fail_msg("All proposals are answered, but proposal_bytes of the %s is not 0.",
                 replica->proposal_bytes != 0 ? "replica" : "set");
    bench_close(&bench);
}

static void on_read(struct read_barrier *barrier, enum status status) {
    assert_status(STATUS_OK, status);
    if (barrier->index > replica->applied)
        fail_msg("A read was released before its index was applied.");
    if (++*(int *)barrier->arg > 1) fail_msg("A read was released twice.");
}

TEST("applying", 0, each_waiting_read_is_released_once_when_its_index_is_applied) {
    struct read_barrier reads[4];
    int released[ARRAY_LEN(reads)] = {0};
    open_group();
    for (size_t i = 0; i < ARRAY_LEN(reads); i++) {
        reads[i] = (struct read_barrier){.done = on_read,
                                         .arg = &released[i],
                                         .index = 1 + i % 2,
                                         .next = replica->ready_barriers};
        replica->ready_barriers = &reads[i];
    }
    replica_release_barriers(replica);
    if (!released[0] || !released[2])
        fail_msg("Entry 1 is applied, but a read still waits for it.");
    commit_entries(1, 1);
    if (!released[1] || !released[3])
        fail_msg(
            "Two reads had to wait for entry 2. It is applied now, but not both were released.");
    bench_close(&bench);
}

TEST("applying", 0, a_read_waits_for_an_entry_that_is_committed_but_not_applied) {
    int released = 0;
    struct read_barrier read = {.done = on_read, .arg = &released, .index = 2};
    open_group();
    replica->commit = 2;
    replica->ready_barriers = &read;
    replica_release_barriers(replica);
    replica->commit = 1;
    commit_entries(1, 1);
    assert_int_equal(1, released);
    bench_close(&bench);
}

static enum status refuse_write(struct engine *engine, const struct write_batch *batch,
                                struct error *error) {
    (void)engine, (void)batch, (void)error;
    fail_msg("There was no entry to apply, but the batch was changed and written to the engine.");
    return STATUS_IO;
}

TEST("applying", 0, a_group_with_nothing_to_apply_writes_nothing) {
    static struct engine_ops read_only;
    int released = 0;
    struct read_barrier read = {.done = on_read, .arg = &released, .index = 1};
    open_group();
    read_only = *bench.engine->ops;
    read_only.write = refuse_write;
    bench.engine->ops = &read_only;
    replica->ready_barriers = &read;
    replica_note_due(replica);
    bench_turn_apply(&bench);
    assert_int_equal(1, released);
    bench_close(&bench);
}

static void add_read(void (*done)(struct read_barrier *, enum status), uint64_t index) {
    struct read_barrier *read = MEM_NEW(struct read_barrier);
    *read = (struct read_barrier){.done = done, .index = index, .next = replica->ready_barriers};
    replica->ready_barriers = read;
}

static void read_again(struct read_barrier *barrier, enum status status) {
    (void)status;
    if (barrier->index == 1) add_read(read_again, 2);
    answered++;
    mem_free(barrier);
}

TEST("applying", 0, a_callback_may_free_its_read_and_add_another) {
    open_group();
    add_read(read_again, 1);
    add_read(read_again, 1);
    replica_release_barriers(replica);
    propose(replica, free_proposal);
    bench_until(&bench, all_applied, replica);
    if (answered != 4)
        fail_msg("Two reads completed, and each callback added another to ready_barriers. Only %zu "
                 "of the four were ever released.",
                 answered);
    bench_close(&bench);
}

static bool flush_has_ended(void *arg) { return ((struct replica_set *)arg)->flush == NULL; }

/* Returns whether the log was compacted. */
static bool flush_engine(void) {
    replica_set_ask_for_flush(bench.set);
    bench_until(&bench, flush_has_ended, bench.set);
    return log_store_group(bench.log, 1)->log_start_index > 0;
}

TEST("applying", 0, a_flush_compacts_the_log_store_and_the_log_of_the_core) {
    open_group();
    if (!flush_engine())
        fail_msg("The engine has flushed entry 1, but the log store still has it.");
    if (replica_raft_status(replica).first_index != 2)
        fail_msg("The log store has dropped entry 1, but the core was not told.");
    bench_close(&bench);
}

static void stage_snapshot(uint64_t index, char path[STAGED_PATH_MAX]) {
    struct file *file;
    replica_staged_path(replica, index, "snapshot", path);
    assert_status(STATUS_OK, env_dir_create(bench.env, bench.folders.snapshots, NULL));
    assert_status(STATUS_OK, env_file_open(bench.env, path, FILE_READ_WRITE, &file, NULL));
    file_close(file);
}

TEST("applying", 0, a_flush_removes_the_snapshot_files_that_it_covers) {
    char path[STAGED_PATH_MAX];
    open_group();
    stage_snapshot(1, path);
    flush_engine();
    if (env_file_exists(bench.env, path))
        fail_msg("The engine has flushed entry 1, but the file of the snapshot up to entry 1 is "
                 "kept. Such files would fill the disk.");
    bench_close(&bench);
}

/* As if the flush had begun before entry 2 was applied. */
static enum status flushed_first_entry(struct engine *engine, struct slice key, struct buf *out,
                                       struct error *error) {
    (void)engine, (void)key, (void)error;
    put_u64le(out, 1);
    put_u64le(out, replica->leads_term);
    return STATUS_OK;
}

TEST("applying", 3, what_was_applied_during_a_flush_is_not_flushed) {
    static struct engine_ops slow;
    char path[STAGED_PATH_MAX];
    open_group();
    commit_entries(1, 1);
    stage_snapshot(2, path);
    slow = *bench.engine->ops;
    slow.persisted_get = flushed_first_entry;
    bench.engine->ops = &slow;
    flush_engine();
    if (log_store_group(bench.log, 1)->log_start_index > 1)
        fail_msg("Entry 2 is applied, but the engine has flushed only entry 1. The log has "
                 "discarded entry 2, so a crash would lose it.");
    if (!env_file_exists(bench.env, path))
        fail_msg("The engine has flushed only entry 1, but the file of the snapshot up to entry 2 "
                 "was removed. A crash would need it.");
    bench_close(&bench);
}

TEST("applying", 0, a_log_is_not_compacted_while_a_snapshot_is_being_installed) {
    open_group();
    replica->installing = true;
    if (flush_engine()) fail_msg("The log was compacted while a snapshot was being installed.");
    bench_close(&bench);
}

static enum status fail_to_read(struct engine *engine, struct slice key, struct buf *out,
                                struct error *error) {
    (void)engine, (void)key, (void)out;
    return error_set(error, STATUS_IO, "injected read error");
}

TEST("applying", 0, a_node_stops_if_it_cannot_read_the_flushed_applied_index) {
    static struct engine_ops failing;
    open_group();
    failing = *bench.engine->ops;
    failing.persisted_get = fail_to_read;
    bench.engine->ops = &failing;
    if (flush_engine())
        fail_msg("The flushed applied index is unreadable, but the log was compacted.");
    if (!env_fault_died(bench.env))
        fail_msg(
            "The flushed applied index is unreadable, but the node did not stop with env_fatal.");
    bench_close(&bench);
}
