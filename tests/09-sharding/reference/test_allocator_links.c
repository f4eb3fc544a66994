/* test_allocator_links.c - leaders and the ends of a broken link. */
#include <stdio.h>

#include "harness.h"
#include "mem.h"
#include "placement_model.h"

static void set_link(struct model *model, uint64_t a, uint64_t b, bool broken) {
    model->nodes[a - 1].has_broken_link = model->nodes[b - 1].has_broken_link = broken;
}

TEST("4", 0, no_rule_puts_a_leader_on_either_end_until_the_link_works) {
    static const char *const regions[] = {"region=a", "region=b", "region=b", "region=a",
                                          "region=c"};
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct model *model = model_new(seed, 0);
        for (size_t i = 0; i < ARRAY_LEN(regions); i++)
            model_add_node(model, seed % 2 == 0 ? regions[i] : "region=a");
        model_add_system(model, "51234");
        for (size_t i = 0; i < 30; i++) {
            struct allocator_range *range = model_add_range(model, "123");
            range->family = i < 8;
            range->commands_per_s = prng_below(&model->prng, 9000);
            if (i >= 25) snprintf(range->leader_region, LOCALITY_NAME_MAX, "c");
        }
        model_settle(model, 1000);

        set_link(model, 4, 5, true);
        model_settle(model, 1000);
        for (size_t i = 0; i < model->range_count; i++)
            assert_in_range(model->ranges[i].leader, 1, 3);

        set_link(model, 4, 5, false);
        model_settle(model, 1000);
        assert_true(model_share_of(model, 4).leaders > 0 && model_share_of(model, 5).leaders > 0);
        mem_free(model);
    }
}

TEST("4", 0, an_end_leads_if_the_only_other_voter_drains) {
    struct model *model = model_new(1, 3);
    const struct allocator_range *range = model_add_range(model, "123");
    set_link(model, 2, 3, true);
    model->nodes[0].standing = NODE_DRAINING;
    assert_int_equal(1, model_settle(model, 10));
    assert_in_range(range->leader, 2, 3);
    mem_free(model);
}

TEST("4", 0, an_end_still_takes_the_replica_of_a_dead_node) {
    struct model *model = model_new(1, 5);
    const struct allocator_range *range = model_add_range(model, "123");
    set_link(model, 4, 5, true);
    model_silence(model, 3, MODEL_DEAD_AFTER_NS);
    model_settle(model, 10);
    assert_true(model_holds(range, 4) || model_holds(range, 5));
    mem_free(model);
}
