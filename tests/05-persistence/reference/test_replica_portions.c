/* test_replica_portions.c - an entry with thousands of writes: the engine takes some in each turn,
 * and others run in between. */
#include "codec.h"
#include "env_uv.h"
#include "harness.h"
#include "mem.h"
#include "replica_bench.h"

enum { WRITES = 10000, MAX_PER_TURN = 1024 };

static struct replica_bench bench;
static bool leads, ended;
static size_t written, most_in_a_turn, turns;

static struct slice key_of(size_t number, uint8_t key[5]) {
    key[0] = 0x30;
    store_u32be(key + 1, (uint32_t)number);
    return slice_of(key, 5);
}

/* ---- the state machine: an entry "all" writes all keys --------------------------------------- */

static enum status apply(void *self, const struct applied_entry *entry, struct write_batch *batch,
                         struct error *error) {
    (void)self, (void)error;
    if (!slice_equal(entry->payload, SLICE_LITERAL("all"))) return STATUS_OK;
    uint8_t key[5];
    for (size_t i = 0; i < WRITES; i++)
        write_batch_put(batch, key_of(i, key), SLICE_EMPTY);
    return STATUS_OK;
}

static void applied(void *self, uint64_t index) { (void)self, (void)index; }

static void on_leader(void *self, bool now, uint64_t term) {
    (void)self, (void)term;
    leads = now;
}

static const struct state_machine_ops machine_ops = {
    .apply = apply, .applied = applied, .on_leader = on_leader, .restored = applied};

/* ---- watching -------------------------------------------------------------------------------- */

static bool is_written(size_t number) {
    uint8_t key[5];
    struct buf value = BUF_INIT;
    enum status status = engine_get(bench.engine, NULL, key_of(number, key), 0, &value, NULL);
    buf_deinit(&value);
    return status == STATUS_OK;
}

static void at_turn_end(void *arg) {
    (void)arg;
    size_t before = written;
    while (written < WRITES && is_written(written))
        written++;
    if (written - before > most_in_a_turn) most_in_a_turn = written - before;
    turns += written > before;
}

static void on_done(struct proposal *proposal, enum status status, uint64_t index) {
    (void)proposal, (void)index;
    assert_status(STATUS_OK, status);
    assert_true(is_written(WRITES - 1));
    ended = true;
}

static bool is_true(void *arg) { return *(bool *)arg; }

static void propose(struct replica *replica, struct proposal *proposal) {
    struct replicator *replicator = replica_replicator(replica);
    replicator->ops->propose(replicator, proposal);
}

TEST("3", 0, a_large_entry_takes_many_turns_and_is_answered_after_the_last) {
    bench_open(&bench, (struct replica_set_options){0});
    struct replica *replica = bench_group(&bench, 1, 1, &machine_ops, NULL);
    bench_until(&bench, is_true, &leads);
    struct env_turn_hook hook = {.callback = at_turn_end, .order = TURN_APPLY};
    env_turn_hook_add(bench.env, &hook);
    struct proposal proposal = {.payload = SLICE_LITERAL("all"), .done = on_done};
    propose(replica, &proposal);
    bench_until(&bench, is_true, &ended);
    env_turn_hook_remove(bench.env, &hook);
    assert_true(most_in_a_turn <= MAX_PER_TURN);
    assert_true(turns >= WRITES / MAX_PER_TURN);
    bench_close(&bench);
}

/* ---- beside another group ------------------------------------------------------------------- */

static void on_small_done(struct proposal *proposal, enum status status, uint64_t index) {
    (void)proposal, (void)index;
    assert_status(STATUS_OK, status);
}

static bool has_applied(void *replica) { return replica_raft_status(replica).applied > 0; }

static void flush_between_portions(void *small) {
    if (!is_written(0) || is_written(WRITES - 1)) return;
    if (!replica_has_flushed(small, 1)) env_uv_settle(bench.env);
}

/* The applied index of the first group in the batch is in the files before that group has heard
 * that its entry is applied. Which group is first is the set's choice, so there is one on each
 * side. */
TEST("3", 3, a_flush_between_portions_cuts_no_log_beyond_what_its_group_has_applied) {
    bench_open(&bench, (struct replica_set_options){0});
    struct replica *groups[3];
    for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
        groups[i] = bench_group(&bench, i + 1, 1, &machine_ops, NULL);
        bench_until(&bench, has_applied, groups[i]);
    }
    struct env_turn_hook hook = {
        .callback = flush_between_portions, .arg = groups[0], .order = TURN_APPLY};
    env_turn_hook_add(bench.env, &hook);
    struct proposal proposals[] = {{.payload = SLICE_LITERAL("none"), .done = on_small_done},
                                   {.payload = SLICE_LITERAL("all"), .done = on_done},
                                   {.payload = SLICE_LITERAL("none"), .done = on_small_done}};
    for (size_t i = 0; i < ARRAY_LEN(groups); i++)
        propose(groups[i], &proposals[i]);
    bench_until(&bench, is_true, &ended);
    env_turn_hook_remove(bench.env, &hook);
    for (size_t i = 0; i < ARRAY_LEN(groups); i++) {
        struct raft_status status = replica_raft_status(groups[i]);
        assert_int_equal(2, status.first_index);
        assert_int_equal(2, status.applied);
    }
    bench_close(&bench);
}
