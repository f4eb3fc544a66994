/* test_range_move.c - the steps of a move, on five simulated nodes of which three hold a range. */
#include "range_move.h"

#include "harness.h"
#include "property.h"
#include "ranges_world.h"

enum { RANGE = RANGE_ID_FIRST };

static struct world *five_nodes(uint64_t seed) {
    struct world *world = open_five(seed, 1);
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], 1, 7, true));
    return world;
}

/* The first or the second of the two. */
static uint64_t follower(const struct world *world, uint64_t which) {
    return (leader_of(world, RANGE) + which - 1) % NODES + 1;
}

static void expect_end(struct world *world, uint64_t add, uint64_t remove, enum status expected,
                       const char *why) {
    enum status status = move_and_wait(world, RANGE, add, remove);
    if (status != expected)
        fail_msg("a move that adds node %d and removes node %d (0: none) ended with %s and not %s, "
                 "though %s",
                 (int)add, (int)remove, status_name(status), status_name(expected), why);
}

static void expect_moved(struct world *world, uint64_t add, uint64_t remove) {
    expect_end(world, add, remove, STATUS_OK, "nothing prevents it");
    sim_run(world->sim, NS_PER_S);
    const struct range_descriptor *range = descriptor_of(world, RANGE);
    const struct range_replica *added = range_replica_on(range, add);
    if (add != 0 && (!added || added->learner))
        fail_msg("the move returned OK, but node %d is not a voter", (int)add);
    if (range_replica_on(range, remove))
        fail_msg("the move returned OK, but node %d is still a member", (int)remove);
}

TEST("placement.4", 0, the_new_node_only_learns_until_it_has_caught_up) {
    struct world *world = five_nodes(2);
    uint64_t old = follower(world, 1);
    crash(world, 4);
    begin_move(world, (struct range_move){.group = RANGE, .add_node = 4, .remove_node = old});
    sim_run(world->sim, NS_PER_S);
    const struct range_descriptor *range = descriptor_of(world, RANGE);
    if (!range_replica_on(range, old))
        fail_msg(
            "the old replica was removed before the new one has any data: two copies are left");
    if (!range_replica_on(range, 4))
        fail_msg("after a second, node 4 is not a member of the range");
    if (!range_replica_on(range, 4)->learner)
        fail_msg("node 4 is a voter, though it has never responded and has no data");
    world_close(world);
}

TEST("placement.4", 2, a_leader_that_is_to_go_hands_over_first) {
    struct world *world = five_nodes(2);
    uint64_t leader = leader_of(world, RANGE);
    begin_move(world, (struct range_move){.group = RANGE, .add_node = 4, .remove_node = leader});
    sim_run(world->sim, NS_PER_S);
    if (leader_of(world, RANGE) == leader || !range_replica_on(descriptor_of(world, RANGE), leader))
        fail_msg("node %d is the leader and is being removed, but has not transferred leadership",
                 (int)leader);
    world_close(world);
}

TEST("placement.5", 0, a_moved_replica_has_all_keys_and_the_old_node_keeps_none) {
    struct world *world = open_five(1, 1);
    write_all_keys(world);
    expect_moved(world, 4, 2);
    expect_holders(world, RANGE, 134);
    check_histories(world, 1);
    world_close(world);
}

TEST("placement.5", 0, one_change_lets_the_new_node_vote_and_the_old_one_go) {
    struct world *world = five_nodes(4);
    uint64_t epoch = descriptor_of(world, RANGE)->epoch;
    expect_moved(world, 4, follower(world, 1));
    if (descriptor_of(world, RANGE)->epoch != epoch + 2)
        fail_msg("the move took %d membership changes instead of two: in between the range had an "
                 "even number of voters",
                 (int)(descriptor_of(world, RANGE)->epoch - epoch));
    world_close(world);
}

TEST("placement.5", 0, a_move_that_is_asked_for_again_changes_nothing) {
    struct world *world = five_nodes(5);
    expect_moved(world, 4, 2);
    uint64_t epoch = descriptor_of(world, RANGE)->epoch;
    expect_moved(world, 4, 2);
    if (descriptor_of(world, RANGE)->epoch != epoch)
        fail_msg("repeating a completed move changed the membership again");
    world_close(world);
}

TEST("placement.5", 0, a_sole_replica_moves_but_is_not_removed) {
    struct world *world = open_five(3, 1);
    write_all_keys(world);
    expect_moved(world, 0, 2);
    expect_moved(world, 0, 3);
    expect_end(world, 0, 1, STATUS_INVALID, "that is the last replica");
    expect_end(world, 5, 1, STATUS_OK,
               "a sole voter can promote node 5 and then transfer leadership");
    expect_holders(world, RANGE, 5);
    check_histories(world, 3);
    world_close(world);
}

TEST("placement.5", 1, a_replica_is_not_removed_if_the_rest_has_no_majority) {
    struct world *world = five_nodes(11);
    uint64_t leader = leader_of(world, RANGE), alive = follower(world, 2);
    crash(world, follower(world, 1));
    sim_run(world->sim, NS_PER_S);
    expect_end(world, 0, alive, STATUS_UNAVAILABLE, "one of the two that would be left is down");
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], leader, 1, true));
    world_close(world);
}

TEST("placement.5", 1, a_new_leader_does_not_count_on_a_voter_that_has_never_answered_it) {
    struct world *world = five_nodes(2);
    uint64_t leader = leader_of(world, RANGE);
    crash(world, follower(world, 1));
    sim_run(world->sim, NS_PER_S);
    begin_move(world, (struct range_move){.group = RANGE, .remove_node = leader});
    sim_run(world->sim, 50 * NS_PER_MS);
    expect_end(
        world, 0, leader, STATUS_UNAVAILABLE,
        "one of the two that would be left has been down since before the leadership transfer");
    assert_status(STATUS_OK, ask_and_wait(&world->clients[0], leader, 1, true));
    world_close(world);
}

static bool a_peer_waits_for_a_snapshot(void *arg) {
    const struct world *world = arg;
    const struct local_range *range = ranges_find(ranges_of(world, leader_of(world, RANGE)), RANGE);
    struct raft_progress_view peers[RAFT_MAX_VOTERS];
    size_t count = replica_progress(range->replica, peers, RAFT_MAX_VOTERS);
    for (size_t i = 0; i < count; i++)
        if (peers[i].snapshot && peers[i].active && peers[i].match > 0) return true;
    return false;
}

TEST("placement.5", 1, a_voter_that_waits_for_a_snapshot_does_not_count_for_the_majority) {
    struct world *world = five_nodes(11);
    uint64_t leader = leader_of(world, RANGE), behind = follower(world, 1);
    crash(world, behind);
    for (int i = 0; i < 2 * KEYS; i++) /* until the leader has compacted its log */
        assert_status(STATUS_OK, ask_and_wait(&world->clients[0], leader, i % KEYS, true));
    sim_run(world->sim, 2 * NS_PER_S);
    start_node(world, behind);
    assert_true(sim_run_until(world->sim, a_peer_waits_for_a_snapshot, world, 10 * NS_PER_S));
    expect_end(world, 0, follower(world, 2), STATUS_UNAVAILABLE,
               "one of the two that would be left waits for a snapshot, and cannot acknowledge "
               "entries until it has it");
    world_close(world);
}

/* Node 4 stays a learner. */
static struct world *with_a_learner(void) {
    struct world *world = five_nodes(6);
    crash(world, 4);
    begin_move(world, (struct range_move){.group = RANGE, .add_node = 4});
    sim_run(world->sim, 100 * NS_PER_MS);
    crash(world, leader_of(world, RANGE)); /* and the move with it: its learner is left behind */
    recover(world);
    sim_run(world->sim, 2 * NS_PER_S);
    return world;
}

TEST("placement.5", 0, a_learner_does_not_enlarge_the_majority) {
    struct world *world = with_a_learner();
    uint64_t last = follower(world, 2);
    expect_end(world, 0, follower(world, 1), STATUS_OK, "both voters that would be left are live");
    expect_end(world, 0, last, STATUS_OK,
               "the only voter that would be left is live, and node 4 is only a learner");
    world_close(world);
}

TEST("placement.5", 1, a_learner_does_not_count_for_the_majority) {
    struct world *world = with_a_learner();
    uint64_t alive = follower(world, 2);
    crash(world, follower(world, 1));
    sim_run(world->sim, NS_PER_S);
    expect_end(world, 0, alive, STATUS_UNAVAILABLE,
               "one of the two voters that would be left is down, and node 4 is only a learner");
    world_close(world);
}

TEST("placement.5", 1, a_replica_that_is_down_can_be_replaced) {
    struct world *world = five_nodes(12);
    uint64_t dead = follower(world, 1);
    crash(world, dead);
    expect_moved(world, 5, dead);
    world_close(world);
}

TEST("placement.5", 0, a_range_with_a_learner_is_not_split_until_the_move_is_over) {
    struct world *world = open_five(14, 1);
    write_all_keys(world);
    crash(world, 4);
    begin_move(world, (struct range_move){.group = RANGE, .add_node = 4});
    sim_run(world->sim, NS_PER_S);
    begin_split(world, 1, 30, 60 * NS_PER_S);
    sim_run(world->sim, NS_PER_S);
    if (is_split(world))
        fail_msg("the range was split while node 4 was still waiting for its data");
    start_node(world, 4);
    if (!sim_run_until(world->sim, is_split, world, 20 * NS_PER_S))
        fail_msg("node 4 is back, but after 20 s the move still blocks the split");
    expect_holders(world, world->surveyor.new_range, 1234);
    world_close(world);
}

/* ---- random moves, against a set of voters: a bit for each node ------------------------------ */

/* `down` is a node that has crashed, or 0. Returns the voters afterwards. */
static unsigned check_move(struct world *world, unsigned voters, uint64_t add, uint64_t remove,
                           uint64_t down) {
    unsigned wanted = (voters | 1u << add) & ~(1u << remove) & ~1u;
    int live = __builtin_popcount(wanted & ~(1u << down));
    bool is_possible = 2 * live > __builtin_popcount(wanted), adds = (wanted & ~voters) != 0;
    uint64_t epoch = descriptor_of(world, RANGE)->epoch;
    note("the voters are %d, and node %d leads: add node %d, remove node %d (0: none)",
         holders_of(world, RANGE), (int)leader_of(world, RANGE), (int)add, (int)remove);
    enum status status = move_and_wait(world, RANGE, add, remove);
    assert_status(wanted == 0   ? STATUS_INVALID
                  : is_possible ? STATUS_OK
                                : STATUS_UNAVAILABLE,
                  status);
    sim_run(world->sim, 500 * NS_PER_MS);
    if (!is_possible) wanted = voters;
    const struct range_descriptor *range = descriptor_of(world, RANGE);
    for (uint64_t node = 1; node <= NODES_MAX; node++) {
        const struct range_replica *replica = range_replica_on(range, node);
        assert_holds(0, wanted >> node & 1 ? replica && !replica->learner : !replica,
                     "afterwards node %d should be %s", (int)node,
                     wanted >> node & 1 ? "a voter" : "no member");
    }
    uint64_t membership_changes = range->epoch - epoch;
    if (voters != 1u << remove) assert_model(0, adds + (wanted != voters), membership_changes);
    return wanted;
}

TEST("placement.5", 0, the_move_of_the_worked_trace_replaces_the_leader_in_two_changes) {
    struct world *world = five_nodes(2);
    check_move(world, 0xe, 4, leader_of(world, RANGE), 0);
    world_close(world);
}

PROPERTY_TEST("placement.5", 1, a_move_ends_with_the_wanted_voters_if_most_of_them_are_live, 12) {
    struct world *world = five_nodes(2 * draw_u64(1, 100));
    unsigned voters = 0xe;
    uint64_t down = draw_bool() ? follower(world, 1) : 0;
    if (down != 0) {
        note("node %d is down", (int)down);
        crash(world, down);
        sim_run(world->sim, NS_PER_S);
    }
    for (size_t i = 0; draw_more(i, 6); i++) {
        uint64_t add = draw_bool() ? 1 + draw_below(NODES_MAX) : 0,
                 remove = draw_below(NODES_MAX + 1);
        bool both_vote = (voters >> add & 1) && (voters >> remove & 1);
        if (add != remove && (add == 0 || add != down) && !both_vote)
            voters = check_move(world, voters, add, remove, down);
    }
    world_close(world);
}
