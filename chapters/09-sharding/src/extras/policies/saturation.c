/* saturation.c - see the header. */
#include "saturation.h"

enum {
    CPU_PERCENT_MIN = 85,
    COMMANDS_PER_S_MIN = 2000, /* with fewer, something else uses the CPU, such as compactions */
    SAMPLES = 5
};

static bool needs_help(const struct saturation_sample *sample) {
    return sample->cpu_percent >= CPU_PERCENT_MIN &&
           3 * sample->others_cpu_percent <= 2 * sample->cpu_percent &&
           sample->led_per_s >= COMMANDS_PER_S_MIN &&
           10 * sample->led_per_s >= 9 * sample->cluster_per_s &&
           2 * sample->sent_per_s <= sample->cluster_per_s;
}

/* Its CPU time says nothing now, because spreading the leaders has lowered it. */
static bool can_do_without(const struct saturation *state, const struct saturation_sample *sample) {
    return 2 * sample->cluster_per_s < state->onset_per_s ||
           4 * sample->sent_per_s > 3 * sample->cluster_per_s;
}

void saturation_update(struct saturation *state, const struct saturation_sample *sample) {
    bool contrary = state->saturated ? can_do_without(state, sample) : needs_help(sample);
    state->contrary = contrary ? state->contrary + 1 : 0;
    if (state->contrary == SAMPLES)
        *state = (struct saturation){!state->saturated, sample->cluster_per_s, 0};
}
