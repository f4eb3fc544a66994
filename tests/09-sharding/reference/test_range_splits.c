/* test_range_splits.c - ranges are split while clients write and read, nodes crash and are away:
 * every key is in one range, and is what its writers were told. */
#include <stdlib.h>

#include "codec.h"
#include "harness.h"
#include "latch.h"
#include "mem.h"
#include "range_commands.h"
#include "ranges_world.h"
#include "rpc.h"

/* ---- on a healthy cluster -------------------------------------------------------------------- */

TEST("3", 0, a_split_range_has_a_leader_at_once_and_every_key_is_where_it_was) {
    struct world *world = MEM_NEW(struct world);
    struct client *client = &world->clients[0];
    world_open(world, 1, 1);
    for (int key = 0; key < KEYS; key++)
        assert_status(STATUS_OK, ask_and_wait(client, 1, key, true));
    assert_status(STATUS_OK, split_and_wait(world, 2, 30));
    for (int key = 0; key < KEYS; key++) {
        for (uint64_t node = 1; node <= NODES; node++) {
            assert_status(STATUS_OK, ask_and_wait(client, node, key, false));
            assert_int_equal(world->history[key][0].value, client->value);
        }
        assert_status(STATUS_OK, ask_and_wait(client, 3, key, true));
    }
    for (uint64_t node = 1; node <= NODES; node++) {
        const struct ranges *ranges = ranges_of(world, node);
        assert_int_equal(2, ranges_count(ranges));
        assert_slice_equal(SLICE_LITERAL("30"), ranges_at(ranges, 0)->descriptor->end);
        assert_slice_equal(SLICE_LITERAL("30"), ranges_at(ranges, 1)->descriptor->start);
        assert_int_equal(1, replica_raft_status(ranges_at(ranges, 1)->replica).term);
    }
    sim_run(world->sim, NS_PER_S);
    assert_true(are_equal(world));
    world_close(world);
}

TEST("3", 0, who_writes_hardly_notices_a_split) {
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *world = MEM_NEW(struct world);
        struct client *client = &world->clients[0];
        world_open(world, seed, 1);
        assert_status(STATUS_OK, ask_and_wait(client, 1, 40, true));
        uint64_t usual_ns = slowest_write_ns(world, 40);
        begin_split(world, 2, 30, 60 * NS_PER_S);
        uint64_t with_split_ns = slowest_write_ns(world, 40);
        assert_true(is_split(world));
        assert_status(STATUS_OK, world->surveyor.status);
        assert_true(with_split_ns < usual_ns + 10 * NS_PER_MS);
        world_close(world);
    }
}

TEST("3", 0, a_range_cannot_begin_at_the_empty_key) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 3, 1);
    begin_split_at(world, 1, "", 10 * NS_PER_S);
    assert_true(sim_run_until(world->sim, is_split, world, 20 * NS_PER_S));
    assert_status(STATUS_INVALID, world->surveyor.status);
    world_close(world);
}

/* ---- the range's own state ------------------------------------------------------------------- */

/* Like a collection of old versions, this command latches a key of the range's own, and no row. */
static enum status declare_raise(struct evaluation *evaluation, struct error *error) {
    uint8_t *key = arena_alloc(evaluation->arena, STORE_LOCAL_KEY_BYTES);
    (void)error;
    declaration_add(evaluation,
                    span_point(STORE_SPACE_LOCAL, store_local_key(RANGE_ID_FIRST, 'v', key)),
                    SPAN_WRITE);
    return STATUS_OK;
}

static enum status evaluate_raise(struct evaluation *evaluation, struct error *error) {
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    (void)error;
    write_batch_put(evaluation->batch, store_local_key(RANGE_ID_FIRST, 'v', key),
                    SLICE_LITERAL("raised"));
    return STATUS_OK;
}

static void expect_success(void *arg, const struct store_result *result) {
    (void)arg;
    assert_ok(result->status, result->error);
}

/* At "30", into RANGE_ID_NEXT. It must succeed: nobody tries again. */
static void split_once(struct store *store) {
    struct request request = request_init(REQUEST_NO_DEADLINE);
    request.principal = PRINCIPAL_NODE;
    struct buf payload = BUF_INIT;
    Cairn__RangeSplit split = CAIRN__RANGE_SPLIT__INIT;
    split.key = rpc_bytes(SLICE_LITERAL("30"));
    split.new_id = RANGE_ID_NEXT;
    rpc_pack(&payload, &split.base);
    store_execute(store, RANGE_SPLIT, buf_slice(&payload), &request, expect_success, NULL);
    buf_deinit(&payload);
}

/* Else an old snapshot would read the new range without the versions that were collected. */
TEST("3", 1, the_new_range_inherits_a_threshold_that_was_rising_when_the_split_came) {
    static const struct command raise = {.id = NODE_LET_GO + 1,
                                         .kind = COMMAND_WRITE,
                                         .name = "raise",
                                         .declare = declare_raise,
                                         .evaluate = evaluate_raise};
    struct world *world = MEM_NEW(struct world);
    world_open(world, 2, 1);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 40, true));
    uint64_t leader = leader_of(world, RANGE_ID_FIRST);
    struct store *store = ranges_find(ranges_of(world, leader), RANGE_ID_FIRST)->store;
    struct request request = request_init(REQUEST_NO_DEADLINE);
    struct buf value = BUF_INIT;
    store_register(store, &raise);

    store_execute(store, raise.id, SLICE_EMPTY, &request, expect_success, NULL);
    split_once(store);
    sim_run(world->sim, NS_PER_S);

    uint8_t key[STORE_LOCAL_KEY_BYTES];
    assert_int_equal(2, ranges_count(ranges_of(world, leader)));
    assert_status(STATUS_OK, engine_get(ranges_node_engine(node_of(world, leader)), NULL,
                                        store_local_key(RANGE_ID_NEXT, 'v', key), 0, &value, NULL));
    assert_slice_equal(SLICE_LITERAL("raised"), buf_slice(&value));
    buf_deinit(&value);
    world_close(world);
}

/* ---- undecided transactions ------------------------------------------------------------------ */

TEST("3", 0, a_large_range_whose_split_has_failed_is_split_later_without_further_writes) {
    struct world *world = MEM_NEW(struct world);
    struct client *client = &world->clients[0];
    world_open(world, 4, 1);
    for (uint64_t node = 1; node <= NODES; node++)
        ranges_node_split_above(node_of(world, node), 10 * VALUE_MAX);
    assert_status(STATUS_OK, command_and_wait(client, 1, 50, NODE_HOLD));
    for (int key = 0; key < 15; key++)
        assert_status(STATUS_OK, ask_and_wait(client, 1, key, true));
    sim_run(world->sim, 10 * NS_PER_S);
    assert_int_equal(1, ranges_count(ranges_of(world, 1)));
    assert_status(STATUS_OK, command_and_wait(client, 1, 50, NODE_LET_GO));
    sim_run(world->sim, 10 * NS_PER_S);
    assert_int_equal(3, ranges_count(ranges_of(world, 1)));
    world_close(world);
}

/* There is always one that is undecided, but none for long. */
TEST("3", 0, a_split_finds_its_moment_among_transactions_that_come_and_go) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 5, 1);
    int held = 0;
    assert_status(STATUS_OK, command_and_wait(&world->clients[0], 1, held, NODE_HOLD));
    begin_split(world, 2, 30, 60 * NS_PER_S);
    for (int i = 0; i < 100 && !is_split(world); i++) {
        int next = (held + 1) % 20;
        ask(&world->clients[1], 1, next, false, 60 * NS_PER_S);
        world->clients[1].call.command = NODE_HOLD;
        sim_run(world->sim, 5 * NS_PER_MS);
        assert_status(STATUS_OK, command_and_wait(&world->clients[0], 1, held, NODE_LET_GO));
        assert_true(sim_run_until(world->sim, is_done, &world->clients[1], NS_PER_S));
        held = next;
    }
    assert_true(is_split(world));
    assert_status(STATUS_OK, world->surveyor.status);
    world_close(world);
}

/* A decision that is applied early gives back its rows, and keeps only a read latch on a key of the
 * range's own (store_early.c). A busy range always has such a one: a split that did not wait for
 * it would be refused again and again. */
TEST("3", 1, a_split_waits_for_a_decision_that_has_given_back_its_rows) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 2, 1);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 40, true));
    uint64_t leader = leader_of(world, RANGE_ID_FIRST);
    struct store *store = ranges_find(ranges_of(world, leader), RANGE_ID_FIRST)->store;
    uint8_t key[STORE_LOCAL_KEY_BYTES];
    struct latch borders = {
        .span = span_point(STORE_SPACE_LOCAL, store_local_key(RANGE_ID_FIRST, 'h', key)),
        .access = SPAN_READ};
    store_hold(store, (struct txn_id){1, checksum64(SLICE_LITERAL("10"), 0)}, 0, 0, &borders, 1);

    split_once(store);
    assert_status(STATUS_OK, command_and_wait(&world->clients[0], leader, 10, NODE_LET_GO));
    sim_run(world->sim, NS_PER_S);

    assert_int_equal(2, ranges_count(ranges_of(world, leader)));
    world_close(world);
}

/* ---- crashes and absences -------------------------------------------------------------------- */

static void write_all(struct world *world) {
    for (int key = 0; key < KEYS; key++)
        assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, key, true));
}

static bool has_split(void *arg) {
    const struct world *world = arg;
    for (uint64_t node = 1; node <= NODES; node++)
        if (ranges_count(ranges_of(world, node)) > 1) return true;
    return false;
}

/* On all nodes. */
static void flush_engines(const struct world *world) {
    struct error error;
    for (uint64_t node = 1; node <= NODES; node++)
        assert_ok(engine_flush(ranges_node_engine(node_of(world, node)), &error), &error);
}

/* The first node has just applied it: nothing of the new range is in its log, and in its engine
 * only if that was flushed in this very moment. */
TEST("3", 0, a_crash_of_all_nodes_right_after_a_split_loses_nothing) {
    for (int kind = 0; kind < 4; kind++) {
        bool flushed = kind == 3;
        enum crash_loss loss = flushed ? LOSE_ALL_UNSYNCED : (enum crash_loss)kind;
        struct world *world = MEM_NEW(struct world);
        world_open(world, 5 + (uint64_t)kind, 1);
        write_all(world);
        begin_split(world, 1, 30, 60 * NS_PER_S);
        assert_true(sim_run_until(world->sim, has_split, world, NS_PER_S));
        if (flushed) flush_engines(world);
        for (uint64_t node = 1; node <= NODES; node++)
            sim_crash(world->sim, node, loss);
        world->surveyor.busy = false;
        for (uint64_t node = 1; node <= NODES; node++)
            start_node(world, node);
        assert_true(sim_run_until(world->sim, is_formed, world, 30 * NS_PER_S));
        check_histories(world, 5);
        write_all(world);
        assert_status(STATUS_OK, split_and_wait(world, 2, 30));
        assert_int_equal(2, ranges_count(ranges_of(world, 1)));
        world_close(world);
    }
}

TEST("3", 0, a_node_that_was_away_gets_the_old_range_and_the_new_one_by_snapshots) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, 9, 1);
    write_all(world);
    sim_crash(world->sim, 3, LOSE_ALL_UNSYNCED);
    sim_run(world->sim, 2 * NS_PER_S);
    assert_status(STATUS_OK, split_and_wait(world, 1, 30));
    assert_status(STATUS_OK, split_and_wait(world, 1, 45));
    for (int i = 0; i < 3; i++)
        write_all(world);
    sim_run(world->sim, 5 * NS_PER_S); /* the logs are cut */
    start_node(world, 3);
    assert_true(sim_run_until(world->sim, is_formed, world, 30 * NS_PER_S));
    assert_true(sim_run_until(world->sim, are_equal, world, 10 * NS_PER_S));
    sim_run(world->sim, 100 * NS_PER_MS);
    assert_int_equal(3, ranges_count(ranges_of(world, 3)));
    assert_int_equal(3, ranges_node_snapshots(node_of(world, 3)));
    world_close(world);
}

/* Node 3 is down, and has missed eight splits, each of the range that the one before has made. */
static struct world *open_with_a_chain_missed(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    world_open_with_spares(world, seed, 1, 1);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 0, true));
    crash(world, 3);
    sim_run(world->sim, 3 * NS_PER_S); /* the others dial it less and less often */
    for (int key = 5; key <= 40; key += 5)
        assert_status(STATUS_OK, split_and_wait(world, 1, key));
    return world;
}

static bool has_the_chain(void *world) {
    return ranges_of(world, 3) && ranges_count(ranges_of(world, 3)) == 9;
}

/* With odd seeds there are heartbeats between the nodes, as in the database. */
TEST("3", 0, a_node_that_returns_catches_up_without_waiting_to_be_dialled_again) {
    for (uint64_t seed = 1; seed <= 9; seed += 2) {
        struct world *world = open_with_a_chain_missed(seed);
        start_node(world, 3);
        assert_true(sim_run_until(world->sim, has_the_chain, world, 250 * NS_PER_MS));
        world_close(world);
    }
}

/* Node 3 learns of each range only when the one before has a leader, and none can elect one without
 * it. An election timeout for each would make four seconds. */
TEST("3", 0, a_node_that_has_missed_a_chain_of_splits_does_not_prolong_a_failover) {
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct world *world = open_with_a_chain_missed(seed);
        crash(world, leader_of(world, RANGE_ID_FIRST));
        start_node(world, 3);
        assert_true(sim_run_until(world->sim, has_the_chain, world, 1200 * NS_PER_MS));
        ask(&world->clients[0], 3, KEYS - 1, false, 300 * NS_PER_MS);
        assert_true(sim_run_until(world->sim, is_done, &world->clients[0], NS_PER_S));
        assert_status(STATUS_OK, world->clients[0].status);
        world_close(world);
    }
}

/* ---- on bad days ----------------------------------------------------------------------------- */

static void split_now_and_then(struct world *world) {
    uint64_t node = prng_between(world->prng, 1, NODES);
    int key = (int)prng_between(world->prng, 1, KEYS - 1);
    if (world->surveyor.busy || !ranges_of(world, node) || prng_below(world->prng, 10) > 0) return;
    if (ranges_node_kv(node_of(world, node))) begin_split(world, node, key, 5 * NS_PER_S);
}

static void live_through(uint64_t seed, int steps) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, seed, 1);
    for (int i = 0; i < steps; i++) {
        keep_busy(world);
        split_now_and_then(world);
        sim_run(world->sim, prng_below(world->prng, 40) * NS_PER_MS);
        disturb(world);
        if (i % 10 == 0) check_invariants(world);
    }
    recover(world);
    check_histories(world, seed);
    if (!sim_run_until(world->sim, are_equal, world, 60 * NS_PER_S))
        fail_msg("seed %llu: the nodes do not come to hold the same", (unsigned long long)seed);
    world_close(world);
}

TEST("3", 0, every_answered_write_is_found_after_splits_crashes_and_cuts) {
    const char *seeds = getenv("CAIRN_SEEDS"), *seed = getenv("CAIRN_SEED");
    uint64_t first = seed ? strtoull(seed, NULL, 10) : 1;
    uint64_t count = seeds ? strtoull(seeds, NULL, 10) : seed ? 1 : 4;
    TEST_LIMIT(3600 * 1000);
    for (uint64_t i = 0; i < count; i++)
        live_through(first + i, 400);
}

/* Two of three nodes are up, but one of them has never heard of the new range, and so cannot
 * vote. */
TEST("3", 0, a_range_elects_a_leader_with_the_vote_of_a_node_that_has_missed_its_birth) {
    struct world *world = MEM_NEW(struct world);
    struct client *client = &world->clients[0];
    world_open(world, 9, 1);
    assert_status(STATUS_OK, ask_and_wait(client, 1, 0, true));
    crash(world, 3);
    assert_status(STATUS_OK, split_and_wait(world, 1, 30));
    for (int i = 0; i < 2 * KEYS; i++) { /* until the split has left the log */
        assert_status(STATUS_OK, ask_and_wait(client, 1, i % KEYS, true));
        sim_run(world->sim, 50 * NS_PER_MS);
    }
    uint64_t last = client->value;
    crash(world, 2);
    sim_run(world->sim, 3 * NS_PER_S);
    start_node(world, 3);
    assert_status(STATUS_OK, ask_and_wait(client, 1, KEYS - 1, false));
    assert_int_equal(last, client->value);
    world_close(world);
}
