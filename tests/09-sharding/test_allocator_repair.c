/* test_allocator_repair.c - where the allocator puts a replica, and when it adds one. */
#include "allocator.h"

#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "placement_model.h"

/* A node for each word, a range on some of them. "eu/a/x" is host x of zone a in region eu. */
static struct model *cluster(const char *places, const char *holders) {
    struct model *model = model_new(1, 0);
    char region[8], zone[8], host[8], text[64];
    for (int len; sscanf(places, " %7[^/]/%7[^/]/%7s%n", region, zone, host, &len) == 3;
         places += len) {
        snprintf(text, sizeof(text), "region=%s,zone=%s,host=%s", region, zone, host);
        model_add_node(model, text);
    }
    model_add_range(model, holders);
    return model;
}

/* The first step; 0 to 0: none. Frees the model. */
static void expect_move(struct model *model, int from, int to, const char *why) {
    const struct plan_step *step = &model->plan.steps[0];
    bool moves = model_plan(model) > 0 && step->kind == STEP_MOVE;
    if (!moves && to != 0) fail_msg("no replica goes to node %d, though %s", to, why);
    if (moves && to == 0) fail_msg("a replica goes to node %d, though %s", (int)step->to, why);
    if (moves && (int)step->to != to)
        fail_msg("the replica goes to node %d and not to node %d, though %s", (int)step->to, to,
                 why);
    if (moves && from >= 0) assert_int_equal(from, step->from);
    mem_free(model);
}

enum { EITHER = -1 };

/* ---- apart ---------------------------------------------------------------------------------- */

TEST("placement.1", 0, two_replicas_on_one_host_in_one_zone_or_in_one_region_move_apart) {
    expect_move(cluster("eu/a/x eu/a/x eu/a/y eu/a/z", "123"), EITHER, 4,
                "nodes 1 and 2 share a host");
    expect_move(cluster("eu/a/x eu/a/y eu/b/x eu/c/x", "123"), EITHER, 4,
                "nodes 1 and 2 share a zone");
    expect_move(cluster("eu/a/x eu/b/x us/a/x ap/a/x", "123"), EITHER, 4,
                "nodes 1 and 2 share a region");
}

TEST("placement.1", 4, replicas_that_are_as_far_apart_as_they_can_be_stay) {
    expect_move(cluster("eu/a/x eu/b/x eu/c/x eu/a/y", "123"), 0, 0,
                "the replicas are in three zones already");
    expect_move(cluster("eu/a/x eu/a/y eu/b/x eu/b/y", "123"), 0, 0,
                "two replicas would share a zone afterwards, too");
}

TEST("placement.1", 0, a_shared_host_weighs_more_than_shared_zones) {
    struct model *model = cluster("eu/a/x eu/a/y eu/a/z us/a/x us/a/x eu/a/w", "12345");
    model->ranges[0].factor = 5;
    expect_move(model, EITHER, 6,
                "nodes 4 and 5 share a host, and node 6 shares only a zone with others");
}

/* ---- a successor ---------------------------------------------------------------------------- */

static struct model *third_is_dead(const char *places) {
    struct model *model = cluster(places, "123");
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    return model;
}

static struct model *leaving(const char *places, uint64_t node) {
    struct model *model = cluster(places, "123");
    model->nodes[node - 1].standing = NODE_LEAVING;
    return model;
}

TEST("placement.2", 0, a_dead_replica_is_replaced_in_a_zone_that_has_none) {
    expect_move(third_is_dead("eu/a/x eu/b/x eu/c/x eu/a/y eu/c/y eu/b/y"), 3, 5,
                "only node 5 is in a zone without another replica");
}

TEST("placement.2", 0, a_region_of_its_own_matters_more_than_an_empty_disk) {
    struct model *model = third_is_dead("eu/a/x us/a/x ap/a/x eu/b/x ap/b/x");
    model_add_range(model, "125");
    expect_move(model, 3, 5, "node 4, which is emptier, shares a region with node 1");
}

TEST("placement.2", 0, the_replica_that_goes_does_not_count_against_its_neighbour) {
    struct model *model = leaving("eu/a/x eu/b/x eu/c/x eu/d/x eu/c/y", 3);
    model_add_range(model, "124");
    expect_move(model, 3, 5, "node 5 is emptier, and shares a zone only with the outgoing replica");
}

TEST("placement.2", 0, a_zone_of_its_own_matters_more_than_an_empty_disk) {
    struct model *model = third_is_dead("eu/a/x eu/b/x eu/c/x eu/a/y eu/c/y");
    model_add_range(model, "125");
    expect_move(model, 3, 5, "node 4, which is emptier, shares a zone with node 1");
}

TEST("placement.2", 0, room_on_the_disk_matters_more_than_a_zone_of_its_own) {
    struct model *model = third_is_dead("eu/a/x eu/b/x eu/c/x eu/c/y eu/a/y");
    model->nodes[3].capacity_bytes = 1000 * MIB;
    model->nodes[3].used_bytes = 920 * MIB;
    expect_move(model, 3, 5, "the disk of node 4 is nearly full");
}

TEST("placement.2", 0, a_learner_that_has_the_data_is_preferred_to_an_emptier_node) {
    struct model *model = third_is_dead("eu/a/x eu/b/x eu/c/x eu/c/y eu/c/z");
    model_add_range(model, "125");
    model_add_replica(model, &model->ranges[0], 5, true);
    expect_move(model, 3, 5, "node 5 is a learner of the range already");
}

TEST("placement.2", 0, a_zone_of_its_own_matters_more_than_having_the_data) {
    struct model *model = third_is_dead("eu/a/x eu/b/x eu/c/x eu/c/y eu/a/y");
    model_add_replica(model, &model->ranges[0], 5, true);
    expect_move(model, 3, 4, "node 5, which is a learner, shares a zone with node 1");
}

TEST("placement.2", 0, of_two_equally_full_places_the_less_busy_is_chosen) {
    for (int idle = 4; idle <= 5; idle++) {
        struct model *model = third_is_dead("eu/a/x eu/b/x eu/c/x eu/c/y eu/c/z");
        model_add_range(model, idle == 4 ? "124" : "125");
        model_add_range(model, idle == 4 ? "125" : "124")->commands_per_s = 1000;
        expect_move(model, 3, idle, "that node holds as much data, and has less load");
    }
}

TEST("placement.2", 0, of_two_equal_places_the_emptier_is_chosen) {
    for (int emptier = 4; emptier <= 5; emptier++) {
        struct model *model = third_is_dead("eu/a/x eu/b/x eu/c/x eu/c/y eu/c/z");
        model_add_range(model, emptier == 4 ? "125" : "124");
        expect_move(model, 3, emptier, "that node holds less data");
    }
}

/* ---- more replicas -------------------------------------------------------------------------- */

TEST("placement.3", 0, a_range_with_too_few_replicas_gets_one_more) {
    expect_move(cluster("eu/a/x eu/b/x eu/c/x", "12"), 0, 3, "the range has two of three replicas");
    expect_move(cluster("eu/a/x eu/a/y eu/b/x", "1"), 0, 3,
                "the range has one of three replicas, and node 3 is in another zone");
}

TEST("placement.3", 2, a_lone_replica_gets_no_second_while_there_can_be_no_third) {
    struct model *model = cluster("eu/a/x eu/b/x eu/c/x", "1");
    model_silence(model, 3, NS_PER_S);
    expect_move(model, 0, 0, "no node can take a third: a write would need both replicas");
}

TEST("placement.3", 3, a_range_waits_while_no_node_can_take_a_replica) {
    struct model *model = cluster("eu/a/x eu/b/x eu/c/x", "12");
    model_silence(model, 3, NS_PER_S);
    expect_move(model, 0, 0, "the only node without one is unreachable");
}

TEST("placement.3", 2, a_range_grows_to_an_even_factor_if_that_is_what_it_wants) {
    struct model *model = cluster("eu/a/x eu/b/x eu/c/x eu/d/x", "123");
    model->ranges[0].factor = 4;
    expect_move(model, 0, 4, "the replication factor is four");
}
