/* test_allocator_regions.c - leader regions, and placement that survives the loss of a region. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "placement_model.h"

static const char *region_of(const struct model *model, uint64_t node) {
    return model->nodes[node - 1].locality.region;
}

static void expect_no_majority_in_a_region(const struct model *model,
                                           const struct allocator_range *range) {
    for (uint64_t node = 1; node <= model->node_count; node++) {
        size_t count = 0;
        for (size_t i = 0; i < range->replica_count; i++)
            count +=
                strcmp(region_of(model, node), region_of(model, range->replicas[i].node_id)) == 0;
        assert_true(2 * count < range->replica_count);
    }
}

TEST("4", 0, a_region_with_more_zones_than_the_others_gets_no_majority) {
    static const char *const localities[] = {
        "region=eu,zone=a", "region=eu,zone=b", "region=eu,zone=c", "region=us",
        "region=us",        "region=asia",      "region=asia"};
    struct model *model = model_new(1, 0);
    for (size_t i = 0; i < ARRAY_LEN(localities); i++)
        model_add_node(model, localities[i]);
    model_add_system(model, "12346");
    model_settle(model, 10);
    for (size_t i = 0; i < model->range_count; i++)
        expect_no_majority_in_a_region(model, &model->ranges[i]);
    mem_free(model);
}

static struct model *random_cluster(uint64_t seed) {
    struct model *model = model_new(seed, 0);
    unsigned regions = 3 + (unsigned)(seed % 3),
             nodes = regions + (unsigned)prng_below(&model->prng, 9);
    for (unsigned i = 0; i < nodes; i++) {
        char locality[64];
        snprintf(locality, sizeof(locality), "region=r%u,zone=%u,host=%u", i % regions,
                 (unsigned)prng_below(&model->prng, 2), i);
        model_add_node(model, locality);
    }
    for (size_t i = 0; i < 40; i++) {
        struct allocator_range *range = model_add_range(model, "123");
        range->family = i < 8;
        range->size_bytes = prng_below(&model->prng, 60) * MIB;
        range->commands_per_s = prng_below(&model->prng, 9000);
        snprintf(range->leader_region, LOCALITY_NAME_MAX, "r%u", i < 30 ? regions - 1 : 0);
    }
    return model;
}

static void settle_and_expect_preferred_leaders(struct model *model) {
    model_settle(model, 1000);
    for (size_t i = 0; i < model->range_count; i++) {
        assert_string_equal(model->ranges[i].leader_region,
                            region_of(model, model->ranges[i].leader));
        expect_no_majority_in_a_region(model, &model->ranges[i]);
    }
}

static void set_region_state(struct model *model, const char *region, enum node_standing state) {
    for (size_t i = 0; i < model->node_count; i++)
        if (strcmp(region_of(model, i + 1), region) == 0) model->nodes[i].standing = state;
}

TEST("4", 0, leaders_settle_in_their_regions_leave_an_evacuated_one_and_return) {
    for (uint64_t seed = 1; seed <= 60; seed++) {
        struct model *model = random_cluster(seed);
        settle_and_expect_preferred_leaders(model);
        set_region_state(model, "r0", NODE_DRAINING);
        model_settle(model, 1000);
        for (size_t i = 0; i < model->range_count; i++)
            assert_string_not_equal("r0", region_of(model, model->ranges[i].leader));
        set_region_state(model, "r0", NODE_ACTIVE);
        settle_and_expect_preferred_leaders(model);
        mem_free(model);
    }
}
