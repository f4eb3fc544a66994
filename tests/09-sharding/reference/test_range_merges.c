/* test_range_merges.c - neighbours become one range while clients write and nodes crash, miss it or
 * come back late: every key is what its writers were told, and nothing stays behind or frozen. */
#include <stdio.h>
#include <stdlib.h>

#include "harness.h"
#include "mem.h"
#include "range_commands.h"
#include "ranges_internal.h"
#include "ranges_world.h"
#include "rpc.h"

enum { LEFT = RANGE_ID_FIRST, RIGHT = RANGE_ID_NEXT, BORDER = 30 };

static struct world *open_with_two_ranges(uint64_t seed) {
    struct world *world = open_five(seed, 1);
    assert_status(STATUS_OK, split_and_wait(world, 1, BORDER));
    write_all_keys(world);
    return world;
}

/* One that leads neither range. */
static uint64_t a_follower(const struct world *world) {
    uint64_t node = 1;
    while (node == leader_of(world, LEFT) || node == leader_of(world, RIGHT))
        node++;
    return node;
}

static void let_lead(struct world *world, uint64_t id, uint64_t heir) {
    const struct local_range *range = ranges_find(ranges_of(world, leader_of(world, id)), id);
    assert_status(STATUS_OK, replica_hand_over(range->replica, heir));
    sim_run(world->sim, NS_PER_S);
    assert_int_equal(heir, leader_of(world, id));
}

static enum range_phase phase_on(const struct world *world, uint64_t node, uint64_t id) {
    return ranges_find(ranges_of(world, node), id)->descriptor->phase;
}

static bool is_frozen_everywhere(void *world) {
    for (uint64_t node = 1; node <= NODES; node++)
        if (phase_on(world, node, RIGHT) != RANGE_FROZEN) return false;
    return true;
}

static bool is_absorbed_at_the_leader(void *world) {
    return descriptor_of(world, LEFT)->end.len == 0;
}

static void expect_one_range(struct world *world, uint64_t seed) {
    expect_holders(world, LEFT, 123);
    assert_int_equal(0, holders_of(world, RIGHT));
    assert_int_equal(0, descriptor_of(world, LEFT)->end.len);
    check_histories(world, seed);
}

/* ---- on a healthy cluster -------------------------------------------------------------------- */

TEST("4", 0, the_left_range_has_all_keys_and_the_right_one_is_gone) {
    struct world *world = open_with_two_ranges(1);
    assert_status(STATUS_OK, merge_and_wait(world, LEFT, RIGHT));
    expect_one_range(world, 1);
    write_all_keys(world);
    check_histories(world, 1);
    world_close(world);
}

TEST("4", 0, a_node_that_knows_only_the_right_range_finds_its_keys_in_the_left_one) {
    struct world *world = open_with_two_ranges(2);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 5, BORDER, true));
    assert_status(STATUS_OK, merge_and_wait(world, LEFT, RIGHT));
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 5, BORDER, true));
    expect_one_range(world, 2);
    world_close(world);
}

TEST("4", 0, a_merged_range_is_split_at_the_old_border_and_merged_again) {
    struct world *world = open_with_two_ranges(3);
    uint64_t right = RIGHT;
    for (int round = 0; round < 3; round++) {
        assert_status(STATUS_OK, merge_and_wait(world, LEFT, right));
        assert_status(STATUS_OK, split_and_wait(world, 1, BORDER));
        assert_true(world->surveyor.new_range > right);
        right = world->surveyor.new_range;
    }
    expect_holders(world, right, 123);
    check_histories(world, 3);
    world_close(world);
}

TEST("4", 0, only_neighbours_on_the_same_nodes_are_merged) {
    struct world *world = open_five(4, RANGES_MAX);
    write_all_keys(world);
    assert_status(STATUS_INVALID, merge_and_wait(world, LEFT, RIGHT + 1));
    assert_status(STATUS_INVALID, merge_and_wait(world, RIGHT, LEFT));
    assert_status(STATUS_INVALID, merge_and_wait(world, LEFT, LEFT));
    assert_status(STATUS_INVALID, merge_and_wait(world, LEFT, 999));
    assert_status(STATUS_OK, move_and_wait(world, RIGHT, 4, a_follower(world)));
    assert_status(STATUS_INVALID, merge_and_wait(world, LEFT, RIGHT));
    assert_int_equal(1, descriptor_of(world, LEFT)->epoch);
    world_close(world);
}

TEST("4", 0, a_pinned_border_stays_unless_the_merge_is_forced) {
    struct world *world = open_five(5, RANGES_MAX);
    write_all_keys(world);
    begin_merge(world, LEFT, RIGHT);
    world->joiner.merge.force = false;
    assert_true(sim_run_until(world->sim, is_merged, world, NS_PER_S));
    assert_status(STATUS_INVALID, world->joiner.status);
    assert_status(STATUS_OK, merge_and_wait(world, LEFT, RIGHT));
    world_close(world);
}

static void note_status(struct kv_call *call, enum status status, struct slice reply,
                        const struct error *error) {
    struct client *client = call->arg;
    (void)reply, (void)error;
    client->busy = false;
    client->status = status;
}

static enum status send_command(struct world *world, uint64_t node, int key, uint32_t command,
                                const ProtobufCMessage *message, const char *principal) {
    struct client *client = &world->clients[0];
    ask(client, node, key, false, NS_PER_S);
    buf_clear(&client->payload);
    rpc_pack(&client->payload, message);
    client->call.command = command;
    client->call.payload = buf_slice(&client->payload);
    client->call.request.principal = principal;
    client->call.done = note_status;
    assert_true(sim_run_until(world->sim, is_done, client, 2 * NS_PER_S));
    return client->status;
}

static enum status send_freeze(struct world *world, uint64_t epoch, const char *principal) {
    Cairn__RangeMergeStep step = CAIRN__RANGE_MERGE_STEP__INIT;
    step.step = MERGE_FREEZE;
    step.key = rpc_bytes(descriptor_of(world, RIGHT)->start);
    step.epoch = epoch;
    return send_command(world, leader_of(world, RIGHT), BORDER, RANGE_MERGE_STEP, &step.base,
                        principal);
}

static enum status send_split(struct world *world, int key, uint64_t new_id) {
    char name[8];
    Cairn__RangeSplit split = CAIRN__RANGE_SPLIT__INIT;
    name_key(name, key);
    split.key = rpc_bytes(slice_of_string(name));
    split.new_id = new_id;
    return send_command(world, 1, key, RANGE_SPLIT, &split.base, PRINCIPAL_NODE);
}

/* Its gateway has not heard the answer. The new leader has never had the right range. */
TEST("4", 0, a_split_that_is_repeated_after_the_merge_does_not_bring_the_old_id_back) {
    struct world *world = open_with_two_ranges(6);
    assert_status(STATUS_OK, merge_and_wait(world, LEFT, RIGHT));
    assert_status(STATUS_OK, move_and_wait(world, LEFT, 4, 0));
    let_lead(world, LEFT, 4);
    enum status repeated = send_split(world, BORDER, RIGHT);
    check_histories(world, 6);
    assert_status(STATUS_CONFLICT, repeated);
    world_close(world);
}

TEST("4", 0, no_client_gives_the_id_of_an_absorbed_range_to_a_piece_of_another_one) {
    struct world *world = open_five(6, RANGES_MAX);
    write_all_keys(world);
    assert_status(STATUS_OK, merge_and_wait(world, RIGHT, RIGHT + 1));
    expect_holders(world, RIGHT + 1, 0);
    enum status forged = send_split(world, 1, RIGHT + 1);
    check_histories(world, 6);
    assert_status(STATUS_CONFLICT, forged);
    world_close(world);
}

TEST("4", 0, no_client_freezes_a_range_by_a_command) {
    struct world *world = open_with_two_ranges(6);
    assert_status(STATUS_INVALID, send_freeze(world, descriptor_of(world, RIGHT)->epoch, NULL));
    world_close(world);
}

TEST("4", 0, a_freeze_that_arrives_after_its_merge_was_given_up_does_nothing) {
    struct world *world = open_with_two_ranges(7);
    uint64_t epoch = descriptor_of(world, RIGHT)->epoch;
    assert_status(STATUS_OK, command_and_wait(&world->clients[0], 1, BORDER, NODE_HOLD));
    assert_status(STATUS_BUSY, merge_and_wait(world, LEFT, RIGHT));
    assert_status(STATUS_OK, command_and_wait(&world->clients[0], 1, BORDER, NODE_LET_GO));
    assert_status(STATUS_CONFLICT, send_freeze(world, epoch, PRINCIPAL_NODE));
    world_close(world);
}

TEST("4", 0, a_range_with_an_undecided_transaction_is_not_merged_and_goes_on_serving) {
    struct world *world = open_with_two_ranges(7);
    assert_status(STATUS_OK, command_and_wait(&world->clients[0], 1, BORDER, NODE_HOLD));
    assert_status(STATUS_BUSY, merge_and_wait(world, LEFT, RIGHT));
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, BORDER + 1, true));
    assert_status(STATUS_OK, command_and_wait(&world->clients[0], 1, BORDER, NODE_LET_GO));
    assert_status(STATUS_OK, merge_and_wait(world, LEFT, RIGHT));
    world_close(world);
}

/* ---- with nodes that are down ---------------------------------------------------------------- */

TEST("4", 0, no_range_is_frozen_while_one_of_its_nodes_is_known_to_be_down) {
    struct world *world = open_with_two_ranges(8);
    uint64_t epoch = descriptor_of(world, RIGHT)->epoch;
    crash(world, a_follower(world));
    sim_run(world->sim, 2 * NS_PER_S);
    assert_status(STATUS_UNAVAILABLE, merge_and_wait(world, LEFT, RIGHT));
    assert_int_equal(epoch, descriptor_of(world, RIGHT)->epoch);
    world_close(world);
}

TEST("4", 0, a_merge_that_a_node_has_not_promised_is_given_up_and_the_right_range_thaws) {
    struct world *world = open_with_two_ranges(9);
    uint64_t gateway = leader_of(world, LEFT);
    begin_merge(world, LEFT, RIGHT);
    crash(world, a_follower(world));
    sim_run(world->sim, NS_PER_S);
    assert_int_equal(RANGE_FROZEN, descriptor_of(world, RIGHT)->phase);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], gateway, BORDER - 1, true));
    assert_false(is_merged(world));
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], gateway, BORDER, true));
    recover(world);
    expect_holders(world, RIGHT, 123);
    assert_status(STATUS_UNAVAILABLE, world->joiner.status);
    world_close(world);
}

TEST("4", 0, a_merge_is_done_or_undone_whenever_any_node_dies) {
    int done = 0, undone = 0;
    for (uint64_t round = 0; round < 30; round++) {
        struct world *world = open_five(10, 1);
        assert_status(STATUS_OK, split_and_wait(world, 1, BORDER));
        assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, BORDER, true));
        begin_merge(world, LEFT, RIGHT);
        sim_run(world->sim, round / NODES * 8 * NS_PER_MS);
        crash(world, 1 + round % NODES);
        sim_run(world->sim, NS_PER_S);
        recover(world);
        expect_holders(world, LEFT, 123);
        ++*(holders_of(world, RIGHT) == 0 ? &done : &undone);
        assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 4, BORDER, false));
        assert_int_equal(world->history[BORDER][0].value, world->clients[0].value);
        world_close(world);
    }
    assert_true(done > 0 && undone > 0);
}

/* It has promised, and is gone before it hears of the commit. */
static uint64_t merge_without_a_follower(struct world *world) {
    uint64_t away = a_follower(world);
    begin_merge(world, LEFT, RIGHT);
    assert_true(sim_run_until(world->sim, is_frozen_everywhere, world, NS_PER_S));
    assert_true(sim_run_until(world->sim, is_absorbed_at_the_leader, world, NS_PER_S));
    assert_int_equal(RANGE_ABSORBING, phase_on(world, away, LEFT));
    crash(world, away);
    return away;
}

static void outrun_the_log(struct world *world) {
    for (int round = 0; round < 2; round++)
        for (int key = 0; key < KEYS; key += 2)
            assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 4, key, true));
    sim_run(world->sim, 2 * NS_PER_S);
}

TEST("4", 0, a_node_that_has_missed_the_merge_gets_both_ranges_keys_in_one_snapshot) {
    struct world *world = open_with_two_ranges(11);
    uint64_t away = merge_without_a_follower(world);
    outrun_the_log(world);
    recover(world);
    expect_one_range(world, 11);
    assert_true(ranges_node_snapshots(node_of(world, away)) > 0);
    world_close(world);
}

struct watched_node {
    struct world *world;
    uint64_t id;
};

static bool has_absorbed(void *arg) {
    const struct watched_node *node = arg;
    return ranges_find(ranges_of(node->world, node->id), LEFT)->descriptor->end.len == 0;
}

static bool erases_a_range(void *arg) {
    const struct watched_node *node = arg;
    return ranges_of(node->world, node->id)->erasing != NULL;
}

TEST("4", 0, the_right_range_is_erased_only_after_the_merge_is_flushed) {
    struct world *world = open_with_two_ranges(11);
    struct watched_node node = {world, a_follower(world)};
    begin_merge(world, LEFT, RIGHT);
    assert_true(sim_run_until(world->sim, has_absorbed, &node, 5 * NS_PER_S));
    struct replica *left = ranges_find(ranges_of(world, node.id), LEFT)->replica;
    uint64_t merge_index = replica_raft_status(left).applied;
    assert_true(sim_run_until(world->sim, erases_a_range, &node, 5 * NS_PER_S));
    assert_true(replica_has_flushed(left, merge_index));
    crash(world, node.id);
    recover(world);
    expect_one_range(world, 11);
    world_close(world);
}

static bool lacks_descriptor(void *arg) {
    const struct watched_node *node = arg;
    struct range_descriptor descriptor;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status =
        range_read_descriptor(ranges_of(node->world, node->id), LEFT, &arena, &descriptor, NULL);
    arena_deinit(&arena);
    return status != STATUS_OK;
}

/* A crash may take the engine back to any of these moments. Without a descriptor the start would go
 * by the log's, which may be from after a merge, and delete the right range's keys with the left
 * one's. */
TEST("4", 0, the_engine_knows_the_borders_of_a_range_at_every_moment_of_a_snapshot) {
    struct world *world = open_with_two_ranges(11);
    struct watched_node node = {world, a_follower(world)};
    crash(world, node.id);
    outrun_the_log(world);
    recover(world);
    assert_false(sim_run_until(world->sim, lacks_descriptor, &node, 5 * NS_PER_S));
    assert_true(ranges_node_snapshots(node_of(world, node.id)) > 0);
    world_close(world);
}

TEST("4", 0, a_node_that_has_missed_a_merge_and_a_split_catches_up_wherever_the_new_border_is) {
    for (int border = BORDER - 10; border <= BORDER + 10; border += 10) {
        struct world *world = open_with_two_ranges(12);
        merge_without_a_follower(world);
        assert_status(STATUS_OK, split_and_wait(world, 4, border));
        outrun_the_log(world);
        recover(world);
        expect_holders(world, world->surveyor.new_range, 123);
        check_histories(world, 12);
        world_close(world);
    }
}

/* The new range has no leader who could say that the frozen one is gone, and gets none until that
 * has made room. */
TEST("4", 0, a_node_that_has_missed_a_merge_and_a_split_still_helps_the_new_range_to_a_majority) {
    struct world *world = open_with_two_ranges(12);
    uint64_t away = merge_without_a_follower(world);
    assert_status(STATUS_OK, split_and_wait(world, 4, BORDER));
    outrun_the_log(world);
    crash(world, leader_of(world, world->surveyor.new_range));
    start_node(world, away);
    sim_run(world->sim, 10 * NS_PER_S);
    assert_int_not_equal(0, leader_of(world, world->surveyor.new_range));
    recover(world);
    check_histories(world, 12);
    world_close(world);
}

TEST("4", 0, a_node_that_has_missed_the_merge_and_lost_the_left_range_gives_up_both) {
    struct world *world = open_with_two_ranges(13);
    uint64_t away = merge_without_a_follower(world);
    assert_status(STATUS_OK, move_and_wait(world, LEFT, 4, away));
    recover(world);
    sim_run(world->sim, 40 * NS_PER_S);
    assert_int_equal(0, ranges_count(ranges_of(world, away)));
    check_placement(world);
    world_close(world);
}

TEST("4", 0, a_node_that_hears_that_the_right_range_is_gone_keeps_its_keys_for_the_left_one) {
    struct world *world = open_with_two_ranges(13);
    uint64_t away = merge_without_a_follower(world);
    for (uint64_t node = 1; node <= NODES; node++)
        if (node != away) sim_cut(world->sim, node, away, true);
    start_node(world, away);
    sim_run(world->sim, NS_PER_S);
    ranges_remove(ranges_node_ranges(node_of(world, away)), RIGHT);
    sim_run(world->sim, NS_PER_S);
    recover(world);
    expect_one_range(world, 13);
    world_close(world);
}

TEST("4", 0, a_frozen_range_that_has_missed_the_merge_answers_no_read) {
    struct world *world = open_with_two_ranges(14);
    uint64_t away = a_follower(world);
    let_lead(world, RIGHT, away);
    begin_merge(world, LEFT, RIGHT);
    assert_true(sim_run_until(world->sim, is_absorbed_at_the_leader, world, NS_PER_S));
    sim_cut(world->sim, leader_of(world, LEFT), away, true);
    assert_status(STATUS_OK,
                  ask_and_wait(&world->clients[0], leader_of(world, LEFT), BORDER, true));
    assert_int_equal(away, leader_of(world, RIGHT));
    ask(&world->clients[1], away, BORDER, false, 5 * NS_PER_S);
    sim_run(world->sim, NS_PER_S);
    recover(world);
    expect_one_range(world, 14);
    world_close(world);
}

/* A deposed leader hears of the merge from somebody's answer. WRONG_RANGE would make a gateway look
 * the key up and ask the same store again, for ever and without a pause. */
TEST("4", 0, a_node_that_knows_of_a_merge_before_it_has_applied_it_does_not_refuse_the_keys) {
    struct world *world = open_with_two_ranges(15);
    uint64_t node = leader_of(world, LEFT);
    struct range_descriptor merged = *descriptor_of(world, LEFT);
    struct kv_ranges *routes = ranges_routes(ranges_node_ranges(node_of(world, node)));
    merged.end = SLICE_EMPTY;
    merged.epoch += 2;
    range_directory_put(CONTAINER_OF(routes, struct range_routes, ranges)->directory, &merged);
    ask(&world->clients[0], node, BORDER, false, 30 * NS_PER_S);
    sim_run(world->sim, 100 * NS_PER_MS);
    assert_false(is_done(&world->clients[0]));
    world_close(world);
}

/* ---- on bad days ----------------------------------------------------------------------------- */

/* Moves are rare, or no two ranges would be on the same nodes. */
static uint64_t live_through_bad_days(uint64_t seed) {
    struct world *world = open_five(seed, 1);
    for (int step = 0; step < 600; step++) {
        disturb(world);
        keep_busy(world);
        if (prng_below(world->prng, 30) == 0) move_at_random(world);
        for (int tries = 0; tries < 4; tries++)
            split_at_random(world);
        merge_at_random(world);
        sim_run(world->sim, prng_between(world->prng, NS_PER_MS, 30 * NS_PER_MS));
        check_invariants(world);
    }
    recover(world);
    sim_run(world->sim, 70 * NS_PER_S);
    check_histories(world, seed);
    check_placement(world);
    uint64_t merges = world->joiner.completed;
    world_close(world);
    return merges;
}

TEST("4", 0, merges_splits_moves_crashes_and_cuts_lose_nothing_and_leave_nothing_behind) {
    const char *only = getenv("CAIRN_SEED"), *many = getenv("CAIRN_SEEDS");
    uint64_t first = only ? strtoull(only, NULL, 10) : 1;
    uint64_t count = many ? strtoull(many, NULL, 10) : only ? 1 : 6, merges = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        printf("seed %llu\n", (unsigned long long)seed);
        fflush(stdout);
        merges += live_through_bad_days(seed);
    }
    printf("%llu merges\n", (unsigned long long)merges);
    assert_true(merges > 0);
}
