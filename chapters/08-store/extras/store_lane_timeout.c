/* store_lane_timeout.c - redirects the callers of commands that wait for a stalled disk.
 *
 * An evaluation on a lane cannot be interrupted, but it has no effect. So once another node leads,
 * its caller is told to retry there, and the operation finishes without a caller. */
#include "store_internal.h"

#define CHECK_INTERVAL_NS NS_PER_S

static void discard_result(void *arg, const struct store_result *result) {
    (void)arg, (void)result;
}

static void check_operation(void *arg) {
    static const struct error moved = {STATUS_NOT_LEADER, true,
                                       "this node waits for its disk, and does not lead the range"};
    struct operation *operation = arg;
    struct store_result result = {.status = moved.status, .error = &moved};
    if (store_leads(operation->store, &result.leader) || result.leader == 0) {
        operation_start_lane_timer(operation);
        return;
    }
    store_callback callback = operation->callback;
    operation_disarm(operation);
    operation->callback = discard_result;
    operation->request.cancel = NULL; /* both end with the call */
    operation->request.is_congested = NULL;
    callback(operation->arg, &result);
}

void operation_start_lane_timer(struct operation *operation) {
    struct env *env = operation->store->env;
    /* A command without a payload may read its input from the caller's memory. */
    if (operation->payload_bytes == 0) return;
    env_timer_init(&operation->lane_timer, check_operation, operation);
    env_timer_start(env, &operation->lane_timer, env_deadline_ns(env, CHECK_INTERVAL_NS));
}
