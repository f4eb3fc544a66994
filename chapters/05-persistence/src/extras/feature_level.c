/* feature_level.c - the checks against a feature level, and their messages. */
#include "feature_level.h"

#include <inttypes.h>

bool feature_enabled(const struct feature_gate *gate, uint32_t level) {
    return !gate || gate->active_level >= level;
}

enum status feature_require(const struct feature_gate *gate, uint32_t level, const char *feature,
                            struct error *error) {
    if (feature_enabled(gate, level)) return STATUS_OK;
    return error_set(error, STATUS_UNSUPPORTED,
                     "%s requires feature level %" PRIu32 ", but the cluster is at level %" PRIu32
                     ": upgrade every node, then run \"cairn cluster upgrade\"",
                     feature, level, gate->active_level);
}

enum status feature_check_node(uint32_t active_level, uint32_t supported_level,
                               struct error *error) {
    if (supported_level >= active_level) return STATUS_OK;
    return error_set(error, STATUS_UNSUPPORTED,
                     "the cluster is at feature level %" PRIu32
                     ", but the node supports only level %" PRIu32
                     ": start it with a newer release",
                     active_level, supported_level);
}

enum status feature_check_peer(uint32_t lowest_level, uint32_t supported_level, const char *address,
                               struct error *error) {
    if (supported_level >= lowest_level) return STATUS_OK;
    return error_set(error, STATUS_UNSUPPORTED,
                     "the node at %s acts as release 0.8 or older (feature level %" PRIu32
                     "): stop all nodes, then start them all with this release; or first do a "
                     "rolling upgrade to 0.11. See final/docs/upgrading.md",
                     address, supported_level);
}

enum status feature_check_format(uint32_t format_level, uint32_t supported_level,
                                 struct error *error) {
    if (supported_level >= format_level) return STATUS_OK;
    return error_set(error, STATUS_UNSUPPORTED,
                     "the data directory has the format of feature level %" PRIu32
                     ", but this node supports only level %" PRIu32
                     ": start it with a newer release",
                     format_level, supported_level);
}
