/* allocator_families.c - spreads the shards of a table over the nodes.
 *
 * They get busy together, and before they do, nothing tells them from any other empty range. Even
 * sums over all ranges could still leave them all with one leader. So each family is evened out by
 * itself, replicas first and then leaders.
 *
 * Why it ends (invariant 4): a step goes from a node to one that has at least two fewer of the
 * family. Steps for size, number and load may only go to one that has fewer, so they undo none. */
#include <inttypes.h>

#include "allocator_internal.h"

bool family_lets_move(const struct draft_range *range, const struct draft_node *from,
                      const struct draft_node *to) {
    return !range->family ||
           range->family[to->index].replicas < range->family[from->index].replicas;
}

bool family_lets_lead(const struct draft_range *range, const struct draft_node *to) {
    return !range->family ||
           range->family[to->index].leaders < range->family[range->leader->index].leaders;
}

/* The move that gains the most; of equal ones, one that leaves the leader where it is. */
static void spread_replicas_of(struct draft *draft, struct draft_range *range) {
    struct draft_node *from = NULL, *to = NULL;
    int best_gain = 0;
    for (size_t v = 0; v < range->voter_count; v++) {
        struct draft_node *voter = range->voters[v];
        for (size_t i = 0; i < draft->taker_count; i++) {
            struct draft_node *node = draft->takers[i];
            int gap = range->family[voter->index].replicas - range->family[node->index].replicas;
            int gain = 2 * gap + (voter != range->leader);
            if (gap < 2 || gain < best_gain || (gain == best_gain && node->weight >= to->weight) ||
                !draft_may_go(range, voter, node))
                continue;
            best_gain = gain;
            from = voter;
            to = node;
        }
    }
    if (to)
        draft_move(draft, range, from, to, "node %" PRIu64 " holds too many shards of its table",
                   from->id);
}

void allocator_spread_replicas(struct draft *draft) {
    for (size_t i = 0; i < draft->range_count && draft->moves < PLAN_MOVES_MAX; i++) {
        struct draft_range *range = &draft->ranges[i];
        if (range->family && draft_is_sound(range)) spread_replicas_of(draft, range);
    }
}

static void spread_leader_of(struct draft *draft, struct draft_range *range) {
    struct draft_node *to = NULL;
    int fewest = range->family[range->leader->index].leaders - 1;
    for (size_t v = 0; v < range->voter_count; v++) {
        struct draft_node *node = range->voters[v];
        if (!draft_takes_leaders(node) || range->family[node->index].leaders >= fewest) continue;
        if (!region_lets_lead(range, node)) continue;
        fewest = range->family[node->index].leaders;
        to = node;
    }
    if (to)
        draft_transfer(draft, range, to, "node %" PRIu64 " leads too many shards of its table",
                       range->leader->id);
}

void allocator_spread_leaders(struct draft *draft) {
    for (size_t i = 0; i < draft->range_count && draft->transfers < PLAN_TRANSFERS_MAX; i++) {
        struct draft_range *range = &draft->ranges[i];
        if (range->family && draft_is_sound(range)) spread_leader_of(draft, range);
    }
}
