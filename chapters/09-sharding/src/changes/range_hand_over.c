/* range_hand_over.c - see the header. */
#include "range_hand_over.h"

#include "ranges_internal.h"
#include "replica_hand_over.h"
#include "store_quiesce.h"
#include "task.h"

#define POLL_NS (2 * NS_PER_MS)

/* Like any transfer, it may fail; whoever wants it sees that the leader stays, and asks again. */
static void transfer(void *arg, uint64_t heir) {
    const struct local_range *range = arg;
    (void)!replica_hand_over(range->replica, heir);
}

static void transfer_if_unlocked(void *arg, uint64_t heir) {
    const struct local_range *range = arg;
    if (!store_has_lock_holders(range->store)) transfer(arg, heir);
}

static enum status begin(const struct ranges *ranges, uint64_t group, uint64_t heir,
                         void (*on_quiesced)(void *range, uint64_t heir)) {
    struct replica *replica = ranges_find_replica(ranges, group);
    const struct local_range *range = ranges_find(ranges, group);
    if (range && store_is_quiescing(range->store)) return STATUS_BUSY;
    if (!range || !store_has_lock_holders(range->store)) return replica_hand_over(replica, heir);
    TRY(replica_check_heir(replica, heir));
    store_quiesce(range->store, on_quiesced, (void *)(uintptr_t)range, heir);
    return STATUS_OK;
}

enum status range_hand_over(const struct ranges *ranges, uint64_t group, uint64_t heir) {
    return begin(ranges, group, heir, transfer);
}

enum status range_offer(const struct ranges *ranges, uint64_t group, uint64_t heir) {
    return begin(ranges, group, heir, transfer_if_unlocked);
}

/* ---- before a shutdown ----------------------------------------------------------------------- */

static bool any_range(const struct ranges *ranges, bool (*test)(const struct store *store)) {
    for (size_t i = 0; i < ranges_count(ranges); i++)
        if (test(ranges_at(ranges, i)->store)) return true;
    return false;
}

/* If this fails, replica_set_finish_hand_over tries again. */
static void hand_over_group(const struct ranges *ranges, uint64_t group) {
    const struct replica *replica = ranges_find_replica(ranges, group);
    if (replica != NULL) (void)!range_hand_over(ranges, group, replica_choose_heir(replica));
}

/* The clock's group goes first, or the ranges would return to its leader (colocation.h). */
static void quiesce_all(void *arg) {
    const struct ranges *ranges = arg;
    struct env *env = ranges->options.env;
    uint64_t deadline_ns = env_deadline_ns(env, 2 * STORE_QUIESCE_LIMIT_NS);
    hand_over_group(ranges, RANGE_ID_CLOCK);
    for (size_t i = 0; i < ranges_count(ranges); i++)
        hand_over_group(ranges, ranges_at(ranges, i)->id);
    while (any_range(ranges, store_is_quiescing) && env_now_ns(env) < deadline_ns)
        if (!task_sleep(env, POLL_NS)) return;
    replica_set_finish_hand_over(ranges->options.replicas);
}

void ranges_hand_over_all(void *arg) {
    const struct ranges *ranges = arg;
    if (!any_range(ranges, store_has_lock_holders) ||
        !task_start(ranges->options.tasks, quiesce_all, arg, NULL))
        replica_set_finish_hand_over(ranges->options.replicas);
}
