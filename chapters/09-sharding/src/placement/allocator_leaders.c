/* allocator_leaders.c - hands leaderships to other voters.
 *
 * In this order, and none undoes what one before it has achieved (invariant 4):
 *  - a range is led from its leader region (allocator_regions.c);
 *  - a node that drains or leaves leads nothing;
 *  - nor does either end of a broken link, while another voter can lead;
 *  - the shards of a table have different leaders (allocator_families.c);
 *  - the number that a node leads lies in a band around the mean;
 *  - a node with too much load gives some to one with less;
 *  - busy ranges go to the clock's node, where a ticket costs nothing, while it has load to spare.
 * Where the band is too narrow for one of the last two, a quieter range goes the other way.
 *
 * Requests for timestamps count as load. A node that they keep busy is exempt from the band, so in
 * a large cluster it may come to lead nothing but the clock. */
#include <inttypes.h>

#include "allocator_internal.h"
#include "ranges.h"

enum {
    BAND_PERCENT = 15,
    SPARE_PERCENT = 60 /* of the limit to its load: up to here the clock's node attracts ranges */
};

struct goals {
    size_t fewest, most; /* leaderships of a node */
    uint64_t load_max, load_spare;
};

static uint64_t load_of(const struct draft_range *range) { return range->given->commands_per_s; }

static bool suits(const struct draft_range *range, const struct draft_node *node) {
    if (range->leader->given->standing != NODE_ACTIVE) return node->takes;
    return draft_takes_leaders(node) &&
           (range->leader->given->has_broken_link ||
            (family_lets_lead(range, node) && region_lets_lead(range, node)));
}

static bool can_lead(const struct draft_range *range, const struct draft_node *node) {
    for (size_t i = 0; i < range->voter_count; i++)
        if (range->voters[i] == node)
            return node != range->leader && !node->has_busy_clock && draft_is_ready(range, i) &&
                   suits(range, node);
    return false;
}

/* The first range has the placer with it, and the clock stops all commits while it is handed over:
 * they stay where they are. So does one that is about to be merged away. */
static bool may_give(const struct draft_range *range, const struct draft_node *from) {
    return range->leader == from && range->open && range->given->leave == RANGE_IS_FREE &&
           !draft_is_system(range) && !draft_joins(range);
}

static bool is_better_heir(const struct draft_node *node, const struct draft_node *other) {
    if (node->given->has_broken_link != other->given->has_broken_link)
        return other->given->has_broken_link;
    return node->leaders < other->leaders;
}

/* The voter that leads the fewest; NULL: none can take over. */
static struct draft_node *idlest_heir(const struct draft_range *range) {
    struct draft_node *best = NULL;
    for (size_t i = 0; i < range->voter_count; i++) {
        struct draft_node *node = range->voters[i];
        if (can_lead(range, node) && (!best || is_better_heir(node, best))) best = node;
    }
    return best;
}

static struct draft_range *find_clock(const struct draft *draft) {
    for (size_t i = 0; i < draft->range_count; i++)
        if (draft->ranges[i].given->id == RANGE_ID_CLOCK) return &draft->ranges[i];
    return NULL;
}

/* ---- draining ------------------------------------------------------------------------------- */

/* `home` gets it if it can; it may be NULL. */
static void drain_range(struct draft *draft, struct draft_range *range, struct draft_node *home) {
    allocator_lead_from_region(draft, range);
    if (!range->open) return;
    const struct allocator_node *from = range->leader->given;
    if (from->standing == NODE_ACTIVE && !from->has_broken_link) return;
    struct draft_node *heir = home && can_lead(range, home) ? home : idlest_heir(range);
    if (heir && from->standing == NODE_ACTIVE) {
        draft_transfer(draft, range, heir, "node %" PRIu64 " has a broken link", from->id);
        draft->plan->steps[draft->plan->step_count - 1].is_required = true;
    } else if (heir) {
        draft_transfer(draft, range, heir, "node %" PRIu64 " is %s", from->id,
                       range->leader->stays ? "draining" : "leaving");
    }
}

static void drain(struct draft *draft, struct draft_range *clock, bool colocated) {
    if (clock) drain_range(draft, clock, NULL);
    struct draft_node *home = clock && colocated ? clock->leader : NULL;
    /* Backwards, because the plan ends for the placer once the first range has gone. */
    for (size_t i = draft->range_count; i-- > 0 && draft->transfers < PLAN_TRANSFERS_MAX;)
        drain_range(draft, &draft->ranges[i], home);
}

/* ---- by number ------------------------------------------------------------------------------ */

/* Gives away the quietest range that has the idlest heir. */
static bool even_number(struct draft *draft, const struct goals *goals, struct draft_node *from) {
    struct draft_range *best = NULL;
    struct draft_node *to = NULL;
    for (size_t i = 0; i < from->range_count; i++) {
        struct draft_range *range = from->ranges[i];
        struct draft_node *heir = may_give(range, from) ? idlest_heir(range) : NULL;
        if (!heir || heir->leaders + 2 > from->leaders) continue;
        if (from->leaders <= goals->most && heir->leaders >= goals->fewest) continue;
        if (best && (heir->leaders != to->leaders ? heir->leaders > to->leaders
                                                  : load_of(range) >= load_of(best)))
            continue;
        best = range;
        to = heir;
    }
    if (best)
        draft_transfer(draft, best, to,
                       "node %" PRIu64 " leads %zu ranges and node %" PRIu64 " %zu", from->id,
                       from->leaders, to->id, to->leaders);
    return best;
}

static void even_numbers(struct draft *draft, const struct goals *goals) {
    bool *done = ARENA_ARRAY(&draft->arena, bool, draft->node_count);
    while (draft->transfers < PLAN_TRANSFERS_MAX) {
        struct draft_node *most = NULL;
        for (size_t i = 0; i < draft->taker_count; i++) {
            struct draft_node *node = draft->takers[i];
            if (!done[node->index] && (!most || node->leaders > most->leaders)) most = node;
        }
        if (!most) break;
        done[most->index] = !even_number(draft, goals, most);
    }
}

/* ---- by load -------------------------------------------------------------------------------- */

/* The quietest range that can go the other way, if it has at most half the load. */
static struct draft_range *find_counterweight(const struct draft_range *busy,
                                              const struct draft_node *to) {
    struct draft_range *best = NULL;
    for (size_t i = 0; i < to->range_count && !(best && load_of(best) == 0); i++) {
        struct draft_range *range = to->ranges[i];
        if (may_give(range, to) && 2 * load_of(range) <= load_of(busy) &&
            can_lead(range, busy->leader) && (!best || load_of(range) < load_of(best)))
            best = range;
    }
    return best;
}

/* Keeps the numbers in their band; false if that cannot be done. */
static bool give_load(struct draft *draft, const struct goals *goals, struct draft_range *range,
                      struct draft_node *to, const char *why) {
    struct draft_node *from = range->leader;
    bool alone =
        from->has_busy_clock || (from->leaders > goals->fewest && to->leaders < goals->most);
    struct draft_range *counterweight = alone ? NULL : find_counterweight(range, to);
    if (!alone && !counterweight) return false;
    draft_transfer(draft, range, to, "it has %" PRIu64 " commands a second, and %s", load_of(range),
                   why);
    if (counterweight)
        draft_transfer(draft, counterweight, from, "it makes way for range %" PRIu64,
                       range->given->id);
    return true;
}

static bool has_room_for_two(const struct draft *draft) {
    return draft->transfers + 2 <= PLAN_TRANSFERS_MAX;
}

static void relieve_of(struct draft *draft, const struct goals *goals, struct draft_range *range) {
    struct draft_node *to = NULL;
    for (size_t i = 0; i < range->voter_count; i++) {
        struct draft_node *node = range->voters[i];
        if (can_lead(range, node) && (!to || node->leader_load < to->leader_load)) to = node;
    }
    if (to && load_is_worth_moving(load_of(range), range->leader->leader_load, to->leader_load))
        give_load(draft, goals, range, to, "its leader has too much to do");
}

static void relieve(struct draft *draft, const struct goals *goals) {
    for (size_t i = 0; i < draft->range_count && has_room_for_two(draft); i++) {
        struct draft_range *range = &draft->ranges[i];
        if (load_of(range) >= BUSY_PER_S && may_give(range, range->leader) &&
            range->leader->leader_load > goals->load_max)
            relieve_of(draft, goals, range);
    }
}

static void attract(struct draft *draft, const struct goals *goals, struct draft_node *home) {
    bool *tried = ARENA_ARRAY(&draft->arena, bool, home->range_count);
    for (size_t tries = 0; tries < PLAN_TRANSFERS_MAX && has_room_for_two(draft); tries++) {
        struct draft_range *busiest = NULL;
        size_t at = 0;
        for (size_t i = 0; i < home->range_count; i++) {
            struct draft_range *range = home->ranges[i];
            if (tried[i] || load_of(range) < (busiest ? load_of(busiest) + 1 : BUSY_PER_S) ||
                home->leader_load + load_of(range) > goals->load_spare ||
                !may_give(range, range->leader) || !can_lead(range, home))
                continue;
            busiest = range;
            at = i;
        }
        if (!busiest) break;
        tried[at] = true;
        give_load(draft, goals, busiest, home, "the timestamp oracle's node has capacity");
    }
}

/* ---- all of it ------------------------------------------------------------------------------ */

static struct goals set_goals(const struct draft *draft) {
    size_t nodes = draft->taker_count, leaders = 0;
    uint64_t load = 0;
    for (size_t i = 0; i < nodes; i++) {
        leaders += draft->takers[i]->leaders;
        load += draft->takers[i]->leader_load;
    }
    struct goals goals = {.fewest =
                              (leaders * (100 - BAND_PERCENT) + 100 * nodes - 1) / (100 * nodes),
                          .most = leaders * (100 + BAND_PERCENT) / (100 * nodes),
                          .load_max = load_limit(load / nodes, OVERLOAD_PER_S, draft->settling),
                          .load_spare = load_limit(load / nodes, OVERLOAD_PER_S, !draft->settling) *
                                        SPARE_PERCENT / 100};
    /* The whole numbers next to the mean are always good enough. */
    if (goals.fewest > leaders / nodes) goals.fewest = leaders / nodes;
    if (goals.most * nodes < leaders) goals.most++;
    return goals;
}

void allocator_place_leaders(struct draft *draft) {
    struct draft_range *clock = find_clock(draft);
    bool colocated = draft->staying_count <= COLOCATED_NODES_MAX && !draft->saturated;
    drain(draft, clock, colocated);
    if (colocated || draft->leaders_stay) return;
    allocator_spread_leaders(draft);
    struct goals goals = set_goals(draft);
    struct draft_node *home = clock ? clock->leader : NULL;
    if (home)
        home->has_busy_clock = load_of(clock) >= BUSY_PER_S && home->leader_load > goals.load_spare;
    even_numbers(draft, &goals);
    relieve(draft, &goals);
    if (home) attract(draft, &goals, home);
}
