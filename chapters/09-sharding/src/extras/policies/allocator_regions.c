/* allocator_regions.c - placement across regions.
 *
 * With three regions or more, no region may hold a majority of a range's voters. Diversity alone
 * does not ensure that: it prefers a third zone in one region to sharing a zone in another. A range
 * with a leader region also needs a voter there, which then gets the leadership.
 *
 * Why it ends (invariant 4): each move lowers a range's count of violations, and no move for
 * diversity or balance raises it. No transfer for balance leaves the leader region. */
#include <string.h>

#include "allocator_internal.h"
#include "ranges.h"

enum { REGIONS_TO_SURVIVE = 3 };

/* NULL unless the region has a node that can lead. */
static const struct draft_node *find_region(const struct draft *draft, const char *name) {
    for (size_t i = 0; name[0] != '\0' && i < draft->taker_count; i++)
        if (strcmp(draft->takers[i]->given->locality.region, name) == 0)
            return draft->takers[i]->region;
    return NULL;
}

static size_t count_regions(const struct draft *draft) {
    size_t count = 0;
    for (size_t i = 0; i < draft->node_count; i++)
        count += !draft->nodes[i].dead && draft->nodes[i].region == &draft->nodes[i];
    return count;
}

static const struct draft_node *region_of_clock(const struct draft *draft) {
    for (size_t i = 0; i < draft->range_count; i++) {
        const struct draft_node *leader = draft->ranges[i].leader;
        if (draft->ranges[i].given->id == RANGE_ID_CLOCK && leader && leader->takes)
            return leader->region;
    }
    return NULL;
}

void allocator_resolve_regions(struct draft *draft, const char *home_region) {
    size_t regions = count_regions(draft);
    if (regions < 2) return;
    const struct draft_node *home = find_region(draft, home_region);
    /* Leaders follow the clock while the home region is unavailable. They also do in a small
     * cluster, since colocation.h does not cross regions. */
    bool colocated = draft->staying_count <= COLOCATED_NODES_MAX && !draft->leaders_stay;
    if (!home && (colocated || home_region[0] != '\0')) home = region_of_clock(draft);
    for (size_t i = 0; i < draft->range_count; i++) {
        struct draft_range *range = &draft->ranges[i];
        const struct draft_node *own = find_region(draft, range->given->leader_region);
        range->leader_region = own ? own : home;
        range->spans_regions =
            regions >= REGIONS_TO_SURVIVE && range->voter_count >= REGIONS_TO_SURVIVE;
    }
}

/* ---- replicas ------------------------------------------------------------------------------- */

/* Voters in the region once `to` has replaced `from`. Both may be NULL. */
static size_t voters_in(const struct draft_range *range, const struct draft_node *region,
                        const struct draft_node *from, const struct draft_node *to) {
    size_t count = to && to->region == region;
    for (size_t i = 0; i < range->voter_count; i++)
        count += range->voters[i] != from && range->voters[i]->region == region;
    return count;
}

/* Likewise. Each voter beyond a minority in one region counts, and so does an empty leader
 * region. */
static size_t count_violations(const struct draft_range *range, const struct draft_node *from,
                               const struct draft_node *to) {
    size_t minority = range->voter_count / 2, largest = minority;
    for (size_t i = 0; range->spans_regions && i < range->voter_count; i++) {
        size_t count = voters_in(range, range->voters[i]->region, from, to);
        if (count > largest) largest = count;
    }
    return largest - minority +
           (range->leader_region && voters_in(range, range->leader_region, from, to) == 0);
}

bool region_lets_move(const struct draft_range *range, const struct draft_node *from,
                      const struct draft_node *to) {
    return from->region == to->region ||
           count_violations(range, from, to) <= count_violations(range, NULL, NULL);
}

/* Of the moves that remove a violation, takes the best for diversity, then the emptiest target. */
static void remove_violation(struct draft *draft, struct draft_range *range) {
    size_t violations = count_violations(range, NULL, NULL);
    struct draft_node *from = NULL, *to = NULL;
    int best_gain = 0;
    for (size_t v = 0; violations > 0 && v < range->voter_count; v++) {
        struct draft_node *voter = range->voters[v];
        for (size_t i = 0; i < draft->taker_count; i++) {
            struct draft_node *node = draft->takers[i];
            if (draft_votes(range, node) || !draft_has_room(node, range) ||
                count_violations(range, voter, node) >= violations)
                continue;
            int gain =
                (int)draft_closeness(range, voter, NULL) - (int)draft_closeness(range, node, voter);
            gain = 2 * gain + (voter != range->leader);
            if (to && (gain != best_gain ? gain < best_gain : node->weight >= to->weight)) continue;
            best_gain = gain;
            from = voter;
            to = node;
        }
    }
    if (to)
        draft_move(draft, range, from, to, "it needs a voter in region %s",
                   to->given->locality.region);
}

void allocator_move_between_regions(struct draft *draft) {
    for (size_t i = 0; i < draft->range_count && draft->moves < PLAN_MOVES_MAX; i++)
        if (draft_is_sound(&draft->ranges[i])) remove_violation(draft, &draft->ranges[i]);
}

/* ---- leaders -------------------------------------------------------------------------------- */

bool region_lets_lead(const struct draft_range *range, const struct draft_node *to) {
    return !range->leader_region || to->region == range->leader_region;
}

void allocator_lead_from_region(struct draft *draft, struct draft_range *range) {
    if (!range->leader_region || !range->open || range->given->leave != RANGE_IS_FREE) return;
    if (range->leader->region == range->leader_region &&
        range->leader->given->standing == NODE_ACTIVE && !range->leader->given->has_broken_link)
        return;
    struct draft_node *best = NULL;
    for (size_t i = 0; i < range->voter_count; i++) {
        struct draft_node *node = range->voters[i];
        if (node->region == range->leader_region && draft_takes_leaders(node) &&
            draft_is_ready(range, i) && (!best || node->leaders < best->leaders))
            best = node;
    }
    if (!best) return;
    draft_transfer(draft, range, best, "its leader region is %s", best->given->locality.region);
    draft->plan->steps[draft->plan->step_count - 1].is_required = true;
}
