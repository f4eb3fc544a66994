/* test_range_commands.c - what a split leaves behind, on three simulated nodes. */
#include "range_commands.h"

#include "codec.h"
#include "harness.h"
#include "mem.h"
#include "property.h"
#include "range_keys.h"
#include "ranges_internal.h"
#include "ranges_world.h"
#include "rpc.h"

static struct world *one_range(uint64_t seed) {
    struct world *world = MEM_NEW(struct world);
    world_open(world, seed, 1);
    return world;
}

/* The descriptor of the range, as the node's engine has it. */
static struct range_descriptor stored(const struct world *world, uint64_t node, uint64_t id,
                                      struct arena *arena) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    struct range_descriptor range;
    struct error error;
    range_local_key(&key, id, RANGE_DESCRIPTOR_NAME);
    if (engine_get(ranges_node_engine(node_of(world, node)), NULL, buf_slice(&key), 0, &value,
                   &error) != STATUS_OK)
        fail_msg("after the split, node %d has no descriptor of range %d: it was not written, or "
                 "the range was deleted because the batch has no applied index for it",
                 (int)node, (int)id);
    if (range_descriptor_decode(buf_slice(&value), arena, &range, &error) != STATUS_OK)
        fail_msg("range %d after the split: %s", (int)id, error.message);
    buf_deinit(&key);
    buf_deinit(&value);
    return range;
}

/* Returns the id of the new range. */
static uint64_t split_at(struct world *world, uint64_t node, int key) {
    begin_split(world, node, key, 2 * NS_PER_S);
    assert_true(sim_run_until(world->sim, is_split, world, 5 * NS_PER_S));
    if (world->surveyor.status != STATUS_OK)
        fail_msg("the split at %d ended with %s", key, status_name(world->surveyor.status));
    sim_run(world->sim, 100 * NS_PER_MS);
    return world->surveyor.new_range;
}

static void expect_half(const struct range_descriptor *half, const char *start, const char *end,
                        uint64_t old_epoch) {
    if (!slice_equal(half->start, slice_of_string(start)) ||
        !slice_equal(half->end, slice_of_string(end)))
        fail_msg("range %d is [\"%.*s\", \"%.*s\") after the split, and should be [\"%s\", \"%s\")",
                 (int)half->id, (int)half->start.len, (const char *)half->start.data,
                 (int)half->end.len, (const char *)half->end.data, start, end);
    if (half->epoch <= old_epoch)
        fail_msg("range %d has epoch %d after the split, and the whole had %d: every cache would "
                 "reject it as stale",
                 (int)half->id, (int)half->epoch, (int)old_epoch);
}

TEST("3", 4, the_halves_meet_at_the_key_and_are_newer_than_the_whole) {
    struct world *world = one_range(1);
    struct arena arena;
    arena_init(&arena, 0);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 0, true));
    uint64_t epoch = descriptor_of(world, RANGE_ID_FIRST)->epoch, id = split_at(world, 2, 30);
    if (id == RANGE_ID_FIRST) fail_msg("the right half has the id of the left one");
    for (uint64_t node = 1; node <= NODES; node++) {
        struct range_descriptor left = stored(world, node, RANGE_ID_FIRST, &arena);
        struct range_descriptor right = stored(world, node, id, &arena);
        expect_half(&left, "", "30", epoch);
        expect_half(&right, "30", "", epoch);
    }
    arena_deinit(&arena);
    world_close(world);
}

TEST("3", 0, both_halves_serve_their_keys_on_every_node) {
    struct world *world = one_range(2);
    struct client *client = &world->clients[0];
    write_all_keys(world);
    split_at(world, 1, 30);
    split_at(world, 3, 45);
    for (int key = 0; key < KEYS; key++) {
        uint64_t node = 1 + (uint64_t)key % NODES;
        if (ask_and_wait(client, node, key, false) != STATUS_OK ||
            client->value != world->history[key][0].value)
            fail_msg("after splits at 30 and 45 the key %d is not what was written", key);
        if (ask_and_wait(client, node, key, true) != STATUS_OK)
            fail_msg("after splits at 30 and 45 the key %d cannot be written", key);
    }
    world_close(world);
}

TEST("3", 0, the_new_range_inherits_what_the_old_one_keeps_beside_its_data) {
    struct world *world = one_range(3);
    struct buf key = BUF_INIT, value = BUF_INIT;
    struct write_batch batch;
    struct error error;
    range_local_key(&key, RANGE_ID_FIRST, "floor");
    write_batch_init(&batch);
    write_batch_put(&batch, buf_slice(&key), SLICE_LITERAL("7"));
    for (uint64_t node = 1; node <= NODES; node++)
        assert_ok(engine_write(ranges_node_engine(node_of(world, node)), &batch, &error), &error);
    buf_clear(&key);
    range_local_key(&key, split_at(world, 1, 30), "floor");
    if (engine_get(ranges_node_engine(node_of(world, 2)), NULL, buf_slice(&key), 0, &value,
                   &error) != STATUS_OK)
        fail_msg("the new range lacks the old one's metadata, on which higher layers rely");
    write_batch_deinit(&batch);
    buf_deinit(&key);
    buf_deinit(&value);
    world_close(world);
}

TEST("3", 0, a_new_range_that_nobody_has_written_to_comes_back_after_a_restart) {
    struct world *world = one_range(4);
    struct error error;
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 40, true));
    split_at(world, 1, 30);
    for (uint64_t node = 1; node <= NODES; node++) {
        assert_ok(engine_flush(ranges_node_engine(node_of(world, node)), &error), &error);
        crash(world, node);
    }
    recover(world);
    if (ask_and_wait(&world->clients[0], 1, 40, false) != STATUS_OK)
        fail_msg("after a restart the new range does not serve its keys");
    world_close(world);
}

TEST("3", 2, a_split_that_is_asked_for_again_is_recognised) {
    struct world *world = one_range(2);
    uint64_t made = split_at(world, 1, 30);
    for (uint64_t node = 1; node <= NODES; node++) {
        if (split_at(world, node, 30) != made)
            fail_msg("a second split at the same key made another range");
        assert_int_equal(2, ranges_count(ranges_of(world, node)));
    }
    world_close(world);
}

static void expect_conflict(struct kv_call *call, enum status status, struct slice reply,
                            const struct error *error) {
    (void)reply, (void)error;
    if (status != STATUS_CONFLICT)
        fail_msg("a split whose new id is lower than its range's own ended with %s, not CONFLICT: "
                 "that id may have been used before",
                 status_name(status));
    ((struct client *)call->arg)->busy = false;
}

TEST("3", 0, a_split_with_an_old_id_is_refused) {
    struct world *world = one_range(6);
    struct client *client = &world->clients[0];
    Cairn__RangeSplit split = CAIRN__RANGE_SPLIT__INIT;
    split_at(world, 1, 30);
    split_at(world, 1, 30); /* draws an id, but does not use it */
    split.new_id = split_at(world, 1, 40) - 1;
    split.key = rpc_bytes(SLICE_LITERAL("45"));
    ask(client, 1, 45, false, NS_PER_S);
    buf_clear(&client->payload);
    rpc_pack(&client->payload, &split.base);
    client->call.command = RANGE_SPLIT;
    client->call.payload = buf_slice(&client->payload);
    client->call.request.principal = PRINCIPAL_NODE;
    client->call.done = expect_conflict;
    assert_true(sim_run_until(world->sim, is_done, client, 2 * NS_PER_S));
    world_close(world);
}

TEST("3", 0, a_border_is_pinned_if_its_split_asks_for_that) {
    struct world *world = one_range(5);
    world->surveyor.pin = true;
    uint64_t pinned = split_at(world, 1, 30);
    if (!descriptor_of(world, pinned)->pinned)
        fail_msg("a split asked for a pin, and its right half is not pinned");
    world->surveyor.pin = false;
    if (descriptor_of(world, split_at(world, 1, 45))->pinned)
        fail_msg("the boundary at 45 has inherited the pin of the boundary at 30");
    if (!descriptor_of(world, pinned)->pinned)
        fail_msg("the split at 45 has removed the pin of the boundary at 30");
    world_close(world);
}

TEST("3", 0, the_right_half_records_its_own_id_as_the_last_one_used) {
    struct world *world = one_range(5);
    struct buf key = BUF_INIT, value = BUF_INIT;
    split_at(world, 1, 30);
    uint64_t id = split_at(world, 1, 45);
    sim_run(world->sim, NS_PER_S);
    range_local_key(&key, id, LAST_ID_NAME);
    if (engine_get(ranges_node_engine(node_of(world, 1)), NULL, buf_slice(&key), 0, &value, NULL) !=
            STATUS_OK ||
        load_u64le(value.data) != id)
        fail_msg(
            "range %d does not have its own id as the last one used: after a merge, a repeated "
            "split could use that id again. Within a batch, the later write wins",
            (int)id);
    buf_deinit(&key);
    buf_deinit(&value);
    world_close(world);
}

/* Like a PREPARE it keeps its latch, and like a DECIDE the other command needs none. */
TEST("3", 1, a_split_neither_waits_for_a_stuck_transaction_nor_keeps_it_from_its_decision) {
    struct world *world = one_range(4);
    struct client *client = &world->clients[0];
    assert_status(STATUS_OK, command_and_wait(client, 1, 10, NODE_HOLD));
    sim_run(world->sim, 200 * NS_PER_MS);
    begin_split(world, 2, 30, 60 * NS_PER_S);
    if (slowest_write_ns(world, 40) >= 10 * NS_PER_MS)
        fail_msg("writes queue up behind a split that waits for a stuck transaction");
    if (is_split(world)) fail_msg("the range was split under a transaction that is undecided");
    assert_status(STATUS_OK, command_and_wait(client, 3, 10, NODE_LET_GO));
    assert_true(sim_run_until(world->sim, is_split, world, NS_PER_S));
    assert_status(STATUS_OK, world->surveyor.status);
    world_close(world);
}

/* ---- random splits --------------------------------------------------------------------------- */

static void check_half(struct range_descriptor expected, struct range_descriptor half) {
    expect_half(&half, (const char *)expected.start.data, (const char *)expected.end.data,
                expected.epoch);
    assert_model(0, expected.pinned, half.pinned);
    assert_model(0, RANGE_SERVING, half.phase);
    assert_model(0, NODES, half.replica_count);
}

static uint64_t last_id_of(const struct world *world, uint64_t range) {
    struct buf key = BUF_INIT, value = BUF_INIT;
    range_local_key(&key, range, LAST_ID_NAME);
    enum status status =
        engine_get(ranges_node_engine(node_of(world, 1)), NULL, buf_slice(&key), 0, &value, NULL);
    uint64_t id = status == STATUS_OK ? load_u64le(value.data) : 0;
    buf_deinit(&key);
    buf_deinit(&value);
    return id;
}

PROPERTY_TEST("3", 4, each_split_divides_the_range_of_its_key_and_keeps_the_other_fields, 6) {
    static const char *const keys[] = {"", "10", "20", "30", "40", "50", ""};
    enum { END = ARRAY_LEN(keys) - 1 };
    struct world *world = one_range(2 * draw_u64(1, 100));
    uint64_t ids[END] = {RANGE_ID_FIRST}; /* of the range that starts at each key */
    struct arena arena;
    arena_init(&arena, 0);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 0, true));
    for (size_t i = 0; draw_more(i, 6); i++) {
        size_t key = 1 + draw_below(END - 1), start = key, end = key + 1;
        if (ids[key] != 0) continue;
        while (ids[start] == 0)
            start--;
        while (end < END && ids[end] == 0)
            end++;
        struct range_descriptor left = stored(world, 1, ids[start], &arena), right = left;
        left.start = slice_of_string(keys[start]);
        left.end = right.start = slice_of_string(keys[key]);
        right.end = slice_of_string(keys[end]);
        right.pinned = world->surveyor.pin = draw_bool();
        note("split range %d at \"%s\", with pin = %d", (int)left.id, keys[key], right.pinned);
        ids[key] = split_at(world, 1, 10 * (int)key);
        check_half(left, stored(world, 1, ids[start], &arena));
        check_half(right, stored(world, 1, ids[key], &arena));
        assert_model(0, ids[key], last_id_of(world, ids[key]));
    }
    arena_deinit(&arena);
    world_close(world);
}
