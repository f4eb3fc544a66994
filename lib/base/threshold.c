/* threshold.c - see the header. */
#include "threshold.h"

#include "env_impl.h"

void thresholds_install(struct env *env, struct thresholds *thresholds) {
    env->core->thresholds = thresholds;
}

uint64_t threshold_value(const struct env *env, enum threshold which, uint64_t default_value) {
    const struct thresholds *thresholds = env->core->thresholds;
    if (thresholds == NULL || thresholds->values[which] == 0) return default_value;
    return thresholds->values[which];
}

void threshold_note(const struct env *env, enum threshold which) {
    if (env->core->thresholds != NULL) env->core->thresholds->reached[which]++;
}
