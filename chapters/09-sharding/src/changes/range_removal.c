/* range_removal.c - a range leaves this node, because its replica here is no member any more, or
 * because it was merged into another (range_absorption.c).
 *
 *   HELD_MEMBER <--> HELD_DOUBTED                        range_janitor.c
 *   either ------> HELD_REMOVED   it is certain          ranges_remove
 *   HELD_REMOVED -> HELD_ERASING  nobody needs it        begin_erasing
 *   HELD_ERASING -> gone          log and data are       on_erased
 *
 * While it is erased nobody finds it, but it still has its keys: no other range is admitted
 * there. */
#include <inttypes.h>

#include "clock_group.h"
#include "mem.h"
#include "ranges_internal.h"

#define LOOK_INTERVAL_NS (20 * NS_PER_MS)

static void on_erased(void *arg) {
    struct held_range *range = arg;
    struct ranges *ranges = range->ranges;
    struct held_range **at = &ranges->erasing;
    while (*at != range)
        at = &(*at)->next_erasing;
    *at = range->next_erasing;
    log_info(env_log(ranges->options.env), "ranges", "replica removed range=%" PRIu64,
             range->seen.id);
    range_free(range);
}

static void take_out(struct ranges *ranges, size_t at) {
    group_map_remove(&ranges->by_id, ranges->all[at]->seen.id);
    ranges->count--;
    memmove(&ranges->all[at], &ranges->all[at + 1], (ranges->count - at) * sizeof(ranges->all[0]));
}

static void begin_erasing(struct held_range *range) {
    struct ranges *ranges = range->ranges;
    const struct ranges_options *options = &ranges->options;
    range->standing = HELD_ERASING;
    range->next_erasing = ranges->erasing;
    ranges->erasing = range;
    if (options->on_gone) options->on_gone(options->watcher, &range->seen);
    store_close(range->seen.store);
    if (options->machine->stop) options->machine->stop(range->seen.machine);
    if (range->seen.descriptor->phase == RANGE_FROZEN) range_leave_keys_to_heirs(range);
    replica_destroy(range->seen.replica, on_erased, range);
}

/* A store that does not lead, or is frozen, takes no new commands, so the last one ends soon. A
 * range that waits for its parent would lose its data with it. */
static bool is_needed(const struct held_range *range) {
    struct store_status status = store_status(range->seen.store);
    if (status.requests > 0 || range->ranges->some_wait) return true;
    bool frozen = range->seen.descriptor->phase == RANGE_FROZEN;
    return frozen ? range_is_needed_by_heir(range) : status.leads;
}

void ranges_look_for_removed(void *arg) {
    struct ranges *ranges = arg;
    struct env *env = ranges->options.env;
    for (size_t i = ranges->count; i-- > 0;) {
        struct held_range *range = ranges->all[i];
        if (range->standing != HELD_REMOVED) continue;
        if (is_needed(range)) {
            env_timer_start(env, &ranges->removal, env_deadline_ns(env, LOOK_INTERVAL_NS));
        } else {
            take_out(ranges, i);
            begin_erasing(range);
        }
    }
}

void ranges_remove(void *arg, uint64_t group) {
    struct ranges *ranges = arg;
    const struct ranges_options *options = &ranges->options;
    struct held_range *range = group_map_find(&ranges->by_id, group);
    if (range) {
        range->standing = HELD_REMOVED;
        env_timer_start(options->env, &ranges->removal, env_now_ns(options->env));
    } else if (group == RANGE_ID_CLOCK && options->clock) {
        clock_group_remove(options->clock);
    }
}
