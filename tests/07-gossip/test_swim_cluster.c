/* Small clusters of gossip cores. reference/test_swim_crowd.c has large ones, and random days. */
#include "swim.h"

#include "swim_fixture.h"
#include "swim_world.h"

static struct swim_world *world;
static unsigned suspicions, deaths;

static void count_change(void *arg, uint64_t observer, const struct swim_change *change) {
    (void)arg;
    (void)observer;
    suspicions += change->change == NODE_SUSPECTED;
    deaths += change->change == NODE_DIED;
}

static void run_s(uint64_t seconds) { swim_world_run(world, seconds * NS_PER_S); }

static void expect_agreement_within(int seconds, const char *of) {
    expect(swim_world_settle(world, (uint64_t)seconds * NS_PER_S),
           "%d s after %s, some node still has a wrong view of a member's health or address",
           seconds, of);
}

static void begin_cluster(uint64_t nodes, bool plain) {
    world = swim_world_new(1, &(struct swim_watcher){.on_change = count_change});
    if (plain) swim_world_make_plain(world);
    swim_world_populate(world, nodes);
    run_s(60);
    expect_agreement_within(60, "the cluster's first minute");
}

TEST("suspicion", 1, every_node_finds_a_dead_one_by_its_own_pings) {
    begin_cluster(5, true);
    swim_world_stop(world, 3);
    expect_agreement_within(15, "node 3 has stopped");
    expect(suspicions == 4, "one node of five has stopped, and there were %u suspicions, not 4",
           suspicions);
    swim_world_free(world);
}

TEST("suspicion", 2, nobody_is_suspected_because_one_link_is_cut) {
    begin_cluster(3, true);
    swim_world_cut(world, 1, 2);
    run_s(100);
    expect(suspicions == 0, "node 3 reaches both others, and yet there were %u suspicions",
           suspicions);
    swim_world_free(world);
}

TEST("suspicion", 2, a_node_that_gets_slower_and_slower_is_not_suspected) {
    begin_cluster(3, true);
    swim_world_set_delay(world, 3, 300 * NS_PER_MS);
    run_s(30);
    swim_world_set_delay(world, 3, 700 * NS_PER_MS);
    run_s(100);
    expect(suspicions == 0, "node 3 has acknowledged every ping, and yet there were %u suspicions",
           suspicions);
    swim_world_free(world);
}

TEST("gossip", 6, a_node_that_is_suddenly_slow_is_suspected_and_objects_in_time) {
    begin_cluster(5, false);
    swim_world_set_delay(world, 5, 700 * NS_PER_MS);
    run_s(60);
    expect(suspicions > 0 && deaths == 0,
           "node 5 is slow but running: there were %u suspicions and %u deaths; expected some "
           "suspicions and no deaths",
           suspicions, deaths);
    expect_agreement_within(10, "the slow minute");
    swim_world_free(world);
}

TEST("gossip", 6, the_halves_of_a_partition_take_each_other_for_dead_and_find_each_other_again) {
    begin_cluster(6, false);
    for (uint64_t pair = 0; pair < 9; pair++)
        swim_world_cut(world, 1 + pair / 3, 4 + pair % 3);
    run_s(30);
    expect(deaths == 6 * 3, "each of six nodes has lost three, and %u deaths were declared",
           deaths);
    swim_world_heal(world);
    expect_agreement_within(20, "the partition has healed");
    expect(deaths == 6 * 3, "the partition has healed, and %u more deaths were declared",
           deaths - 6 * 3);
    swim_world_free(world);
}

TEST("gossip", 6, a_node_that_restarts_at_another_address_is_found_there) {
    begin_cluster(6, false);
    swim_world_stop(world, 4);
    swim_world_move(world, 4);
    swim_world_start(world, 4, 6);
    expect_agreement_within(10, "node 4 has moved");
    swim_world_free(world);
}
