/* store_redirect.c - see the header. */
#include "store_redirect.h"

#include "store_internal.h"

static void discard_result(void *arg, const struct store_result *result) {
    (void)arg, (void)result;
}

void store_redirect_lane_callers(struct store *store) {
    static const struct error moved = {STATUS_NOT_LEADER, true,
                                       "this node waits for its disk, and does not lead the range",
                                       CAUSE_NONE};
    struct store_result result = {.status = moved.status, .error = &moved};
    if (store_leads(store, &result.leader) || result.leader == 0) return;
    /* Backwards, because a callback may append operations. */
    for (struct operation *operation = store->last; operation; operation = operation->prev) {
        /* A command without a payload may read its input from the caller's memory. */
        if (operation->state != OPERATION_LANE || operation->payload_bytes == 0) continue;
        store_callback callback = operation->callback;
        operation_disarm(operation);
        operation->callback = discard_result;
        operation->request = request_init(operation->request.deadline_ns); /* it was borrowed */
        callback(operation->arg, &result);
    }
}
