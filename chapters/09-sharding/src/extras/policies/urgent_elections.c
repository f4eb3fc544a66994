/* urgent_elections.c - see the header. */
#include "urgent_elections.h"

#include "replica_urgent.h"

enum { RANGES_AHEAD = 32 };

/* The ID of the range next to the one in `route`, which it replaces; 0: there is none. */
static uint64_t step(struct kv_ranges *routes, struct kv_route *route, bool backward) {
    struct slice boundary = backward ? route->range.start : route->range.end;
    if (boundary.len == 0) return 0;
    routes->ops->find(routes, boundary, backward, route);
    return route->range.id;
}

static void elect_ahead(struct ranges *ranges, const struct local_range *from, bool backward) {
    struct kv_ranges *routes = ranges_routes(ranges);
    struct kv_route ahead = {
        .range = {.start = from->descriptor->start, .end = from->descriptor->end}};
    struct kv_route behind = ahead;
    const struct local_range *previous = ranges_find(ranges, step(routes, &behind, !backward));
    if (previous == NULL || !replica_is_urgent(previous->replica)) return;
    for (int i = 0; i < RANGES_AHEAD; i++) {
        const struct local_range *range = ranges_find(ranges, step(routes, &ahead, backward));
        if (range != NULL) (void)replica_urge(range->replica, URGENCY_EXPECTED);
    }
}

static void on_wait(void *arg, uint64_t id) {
    struct ranges *ranges = arg;
    const struct local_range *range = ranges_find(ranges, id);
    if (range == NULL || !replica_urge(range->replica, URGENCY_WAITING)) return;
    elect_ahead(ranges, range, false);
    elect_ahead(ranges, range, true);
}

void urgent_elections_enable(struct ranges *ranges) {
    struct kv_ranges *routes = ranges_routes(ranges);
    routes->on_wait = on_wait;
    routes->on_wait_arg = ranges;
}
