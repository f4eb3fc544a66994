/* test_allocator.c - what the allocator decides in small clusters, one situation at a time. */
#include "harness.h"
#include "mem.h"
#include "placement_model.h"
#include "ranges.h"

static void add_ranges(struct model *model, size_t count, const char *nodes) {
    for (size_t i = 0; i < count; i++)
        model_add_range(model, nodes);
}

static void expect_only(struct model *model, enum step_kind kind, uint64_t from, uint64_t to,
                        const char *reason) {
    assert_int_equal(1, model_round(model));
    assert_int_equal(kind, model->plan.steps[0].kind);
    assert_int_equal(from, model->plan.steps[0].from);
    assert_int_equal(to, model->plan.steps[0].to);
    assert_string_equal(reason, model->plan.steps[0].reason);
}

/* ---- how many replicas ---------------------------------------------------------------------- */

TEST("4", 2, a_lone_replica_gets_company_only_when_there_can_be_three) {
    struct model *model = model_new(1, 2);
    struct allocator_range *range = model_add_range(model, "1");
    assert_int_equal(0, model_plan(model));
    model_silence(model, model_add_node(model, ""), NS_PER_S);
    assert_int_equal(0, model_plan(model));
    model_revive(model, 3);
    expect_only(model, STEP_MOVE, 0, 2, "it has 1 of 3 replicas");
    expect_only(model, STEP_MOVE, 0, 3, "it has 2 of 3 replicas");
    assert_int_equal(0, model_plan(model));
    assert_string_equal("123", model_nodes_of(range));
    mem_free(model);
}

TEST("4", 0, lone_replicas_are_not_spread_over_two_nodes) {
    struct model *model = model_new(1, 2);
    add_ranges(model, 10, "1");
    assert_int_equal(0, model_plan(model));
    mem_free(model);
}

TEST("4", 2, the_first_range_and_the_clock_have_five_replicas_on_five_nodes_and_three_on_four) {
    struct model *model = model_new(1, 4);
    model_add_system(model, "123");
    model_settle(model, 2);
    assert_int_equal(3, model->ranges[0].replica_count);
    model_add_node(model, "");
    model_settle(model, 4);
    assert_string_equal("12345", model_nodes_of(&model->ranges[0]));
    assert_string_equal("12345", model_nodes_of(&model->ranges[1]));
    model_silence(model, 2, MODEL_DEAD_AFTER_NS);
    model_settle(model, 4);
    assert_int_equal(3, model->ranges[1].replica_count);
    assert_false(model_holds(&model->ranges[1], 2));
    mem_free(model);
}

TEST("4", 1, no_good_replica_is_given_up_while_another_is_silent) {
    struct model *model = model_new(1, 4);
    model_add_range(model, "1234");
    model->nodes[3].standing = NODE_LEAVING;
    model_silence(model, 3, NS_PER_S);
    assert_int_equal(0, model_plan(model));
    model_revive(model, 3);
    expect_only(model, STEP_MOVE, 4, 0, "node 4 is leaving");
    mem_free(model);
}

/* ---- silence -------------------------------------------------------------------------------- */

TEST("4", 0, a_silent_replica_is_replaced_after_the_time_allowed_and_not_before) {
    struct model *model = model_new(1, 4);
    model_add_range(model, "123");
    model_silence(model, 3, MODEL_DEAD_AFTER_NS - 1);
    assert_int_equal(0, model_plan(model));
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    expect_only(model, STEP_MOVE, 3, 4, "node 3 has been silent for 300 s");
    mem_free(model);
}

TEST("4", 1, a_range_without_a_live_majority_is_reported_and_left_alone) {
    struct model *model = model_new(1, 5);
    struct allocator_range *range = model_add_range(model, "123");
    model_silence(model, 2, MODEL_DEAD_AFTER_NS);
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    range->leader = 1; /* it has not noticed yet */
    assert_int_equal(0, model_plan(model));
    assert_int_equal(1, model->plan.troubles[TROUBLE_NO_MAJORITY].ranges);
    assert_int_equal(range->id, model->plan.troubles[TROUBLE_NO_MAJORITY].example);
    mem_free(model);
}

TEST("4", 2, a_dead_replica_stays_until_there_is_a_node_to_replace_it) {
    struct model *model = model_new(1, 3);
    model_add_range(model, "123");
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    assert_int_equal(0, model_plan(model));
    assert_int_equal(1, model->plan.troubles[TROUBLE_NO_SUCCESSOR].ranges);
    model_add_node(model, "");
    expect_only(model, STEP_MOVE, 3, 4, "node 3 has been silent for 300 s");
    mem_free(model);
}

TEST("4", 0, ranges_that_have_lost_a_replica_come_before_all_others) {
    struct model *model = model_new(1, 6);
    add_ranges(model, 100, "124");
    struct allocator_range *last = model_add_range(model, "123");
    model->nodes[3].standing = NODE_LEAVING;
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    model_plan(model);
    assert_int_equal(last->id, model->plan.steps[0].range);
    mem_free(model);
}

/* ---- moves under way, and half done --------------------------------------------------------- */

TEST("4", 0, a_learner_that_was_left_behind_is_put_to_use_or_removed) {
    struct model *model = model_new(1, 5);
    struct allocator_range *range = model_add_range(model, "123");
    model_add_replica(model, range, 5, true);
    expect_only(model, STEP_MOVE, 5, 0, "a move has left a learner behind");
    model_add_replica(model, range, 5, true);
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    expect_only(model, STEP_MOVE, 3, 5, "node 3 has been silent for 300 s");
    mem_free(model);
}

TEST("4", 0, a_learner_on_a_node_that_nobody_knows_is_removed_and_holds_up_no_repair) {
    struct model *model = model_new(1, 4);
    struct allocator_range *range = model_add_range(model, "123");
    model_add_replica(model, range, 9, true);
    assert_int_equal(1, model_plan(model));
    assert_int_equal(9, model->plan.steps[0].from);
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    assert_int_equal(1, model_plan(model));
    assert_int_equal(3, model->plan.steps[0].from);
    mem_free(model);
}

TEST("4", 4, a_move_that_is_under_way_is_not_made_up_for_a_second_time) {
    struct model *model = model_new(1, 4);
    add_ranges(model, 4, "123");
    for (size_t i = 0; i < 3; i++) {
        model->ranges[i].leave = RANGE_IS_BUSY;
        model->ranges[i].adding = 4;
        model->ranges[i].removing = i + 1;
    }
    model_round(model);
    assert_int_equal(0, model->moves);
    mem_free(model);
}

/* ---- draining and leaving ------------------------------------------------------------------- */

TEST("4", 3, a_draining_node_keeps_its_replicas_and_its_leaderships_follow_the_clock) {
    struct model *model = model_new(1, 3);
    model_add_system(model, "123");
    add_ranges(model, 10, "123");
    model->nodes[0].standing = NODE_DRAINING;
    assert_int_equal(12, model_settle(model, 12));
    assert_int_equal(0, model->moves);
    assert_int_equal(11, model_share_of(model, model->ranges[1].leader).leaders);
    mem_free(model);
}

TEST("4", 0, a_leaving_node_loses_all_replicas_if_three_nodes_remain) {
    struct model *model = model_new(1, 3);
    add_ranges(model, 10, "123");
    model->nodes[0].standing = NODE_LEAVING;
    model_settle(model, 10);
    assert_int_equal(10, model_share_of(model, 1).replicas);
    assert_int_equal(10, model->plan.troubles[TROUBLE_CANNOT_LEAVE].ranges);
    model_add_node(model, "");
    model_settle(model, 10);
    assert_int_equal(0, model_share_of(model, 1).replicas);
    mem_free(model);
}

/* ---- where ---------------------------------------------------------------------------------- */

TEST("4", 0, replicas_go_to_other_hosts_zones_and_regions_as_these_appear) {
    struct model *model = model_new(1, 0);
    for (int i = 0; i < 3; i++)
        model_add_node(model, "region=eu,zone=a,host=x");
    struct allocator_range *range = model_add_range(model, "123");
    model_add_node(model, "region=eu,zone=a,host=y");
    model_add_node(model, "region=eu,zone=a,host=z");
    model_settle(model, 2);
    assert_true(model_holds(range, 4) && model_holds(range, 5));
    model_add_node(model, "region=eu,zone=b,host=x");
    model_add_node(model, "region=eu,zone=c,host=x");
    model_settle(model, 2);
    assert_true(model_holds(range, 6) && model_holds(range, 7));
    model_add_node(model, "region=us,zone=a,host=x");
    model_settle(model, 1);
    assert_true(model_holds(range, 8));
    mem_free(model);
}

TEST("4", 0, no_range_gives_up_a_zone_for_the_sake_of_even_disks) {
    static const char *const zones[] = {"zone=a", "zone=b", "zone=c", "zone=c", "zone=c"};
    struct model *model = model_new(1, 0);
    for (size_t i = 0; i < ARRAY_LEN(zones); i++)
        model_add_node(model, zones[i]);
    add_ranges(model, 30, "123");
    model_settle(model, 100);
    for (uint64_t node = 1; node <= 5; node++)
        assert_in_range(model_share_of(model, node).replicas, node <= 2 ? 30 : 9,
                        node <= 2 ? 30 : 11);
    mem_free(model);
}

TEST("4", 0, nodes_do_not_look_empty_because_their_ranges_were_not_measured) {
    struct model *model = model_new(1, 6);
    for (size_t i = 0; i < 20; i++) {
        model_add_range(model, i % 2 ? "123" : "231")->size_bytes = 50 * MIB;
        model_add_range(model, "456")->size_is_guess = true;
    }
    model_settle(model, 100);
    assert_int_equal(0, model->moves);
    mem_free(model);
}

TEST("4", 0, a_full_disk_is_relieved_and_gets_nothing_back) {
    struct model *model = model_new(1, 4);
    for (int i = 0; i < 40; i++)
        model_add_range(model, "123")->size_bytes = 50 * MIB;
    model_settle(model, 100);
    struct allocator_node *node = &model->nodes[3];
    node->capacity_bytes = node->used_bytes;
    model_settle(model, 10);
    assert_in_range(100 * node->used_bytes / node->capacity_bytes, 85, 95);
    mem_free(model);
}

/* ---- leaders -------------------------------------------------------------------------------- */

TEST("4", 0, leaders_are_left_together_on_three_nodes_and_spread_on_five) {
    struct model *model = model_new(1, 3);
    model_add_system(model, "123");
    add_ranges(model, 40, "123");
    assert_int_equal(0, model_plan(model));
    model_add_node(model, "");
    model_add_node(model, "");
    model_settle(model, 120);
    assert_in_range(model->moves, 45, 55); /* two fifths of the replicas, and no more */
    assert_in_range(model_imbalance(model).replicas, 0, 10);
    assert_in_range(model_imbalance(model).leaders, 0, 20);
    mem_free(model);
}

TEST("4", 0, the_busiest_leaders_stay_with_the_clock_until_its_node_has_too_much_to_do) {
    struct model *model = model_new(1, 5);
    model_add_system(model, "12345");
    for (int i = 0; i < 40; i++)
        model_add_range(model, "23451")->factor = 5;
    model_settle(model, 100);
    struct allocator_range *busy = &model->ranges[30];
    for (int i = 0; i < 5; i++)
        busy[i].commands_per_s = 200;
    model_settle(model, 10);
    assert_int_equal(1000, model_share_of(model, 1).load);
    assert_in_range(model_imbalance(model).leaders, 0, 20);
    for (int i = 0; i < 5; i++)
        busy[i].commands_per_s = 3000;
    model_settle(model, 10);
    for (uint64_t node = 1; node <= 5; node++)
        assert_int_equal(3000, model_share_of(model, node).load);
    assert_in_range(model_imbalance(model).leaders, 0, 20);
    mem_free(model);
}

TEST("4", 0, a_node_that_is_busy_with_timestamps_gives_its_ranges_away_until_that_ends) {
    struct model *model = model_new(1, 9);
    model_add_system(model, "12345");
    add_ranges(model, 45, "123");
    model_settle(model, 400);
    for (size_t i = 0; i < model->range_count; i++)
        model->ranges[i].commands_per_s = model->ranges[i].id < RANGE_ID_NEXT ? 0 : 500;
    model->ranges[1].commands_per_s = 3500;
    assert_int_equal(RANGE_ID_CLOCK, model->ranges[1].id);
    model_settle(model, 30);
    assert_in_range(model_share_of(model, model->ranges[1].leader).load, 0, 500); /* of 2,500 */
    model->ranges[1].commands_per_s = 0;
    model_settle(model, 30);
    assert_in_range(model_imbalance(model).leaders, 0, 25);
    mem_free(model);
}
