/* test_saturation.c - when the leaders' node of a small cluster asks for help, and when it
 * stops. */
#include "harness.h"
#include "saturation.h"

static const struct saturation_sample overloaded = {.cpu_percent = 95,
                                                    .others_cpu_percent = 45,
                                                    .led_per_s = 30000,
                                                    .cluster_per_s = 30000,
                                                    .sent_per_s = 10000};

static bool after_many(struct saturation state, struct saturation_sample sample) {
    for (int i = 0; i < 20; i++)
        saturation_update(&state, &sample);
    return state.saturated;
}

TEST("4", 0, a_short_peak_is_no_saturation) {
    struct saturation state = {0};
    for (int i = 0; i < 20; i++) {
        saturation_update(&state, i % 4 == 0 ? &(struct saturation_sample){0} : &overloaded);
        assert_false(state.saturated);
    }
    assert_true(after_many(state, overloaded));
}

TEST("4", 0, a_busy_node_asks_for_no_help_that_would_not_relieve_it) {
    struct saturation_sample own_clients = overloaded, others_busy = overloaded,
                             compacting = overloaded, spare_time = overloaded;
    own_clients.sent_per_s = 30000;
    others_busy.others_cpu_percent = 90;
    compacting.led_per_s = compacting.cluster_per_s = 100;
    compacting.sent_per_s = 0;
    spare_time.cpu_percent = 70;
    assert_false(after_many((struct saturation){0}, own_clients));
    assert_false(after_many((struct saturation){0}, others_busy));
    assert_false(after_many((struct saturation){0}, compacting));
    assert_false(after_many((struct saturation){0}, spare_time));
}

TEST("4", 0, relief_does_not_end_the_saturation_but_another_workload_does) {
    struct saturation state = {.saturated = true, .onset_per_s = 30000};
    struct saturation_sample sample = {
        .cpu_percent = 30, .led_per_s = 10000, .cluster_per_s = 30000};
    assert_true(after_many(state, sample));
    sample.sent_per_s = 29000;
    assert_false(after_many(state, sample));
    assert_false(after_many(state, (struct saturation_sample){.cluster_per_s = 14000}));
}
