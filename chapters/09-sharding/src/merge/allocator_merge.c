/* allocator_merge.c - small, quiet neighbours become one range.
 *
 * From left to right the ranges are gathered into *runs* that would be small and quiet even as one.
 * The first of a run is its *head*, and the others *join* it: they move to its nodes, and any two
 * of them that lie side by side on the same nodes are merged. So hundreds go in a few rounds, for
 * each round halves a run, and no replica moves twice.
 *
 * Why it ends (invariant 4): a merge leaves one range fewer, far from being split again. A move
 * brings a range nearer to its head. The balancer takes no member of a run away, and counts a run
 * as the one range that it will be: so it does not make room for ranges that are about to go. */
#include <inttypes.h>

#include "allocator_internal.h"

/* Of what would be split. A piece that was cut for its size has that much by itself. */
enum { MERGE_SHARE = 4 };

/* ---- runs ----------------------------------------------------------------------------------- */

static uint64_t merge_limit(uint64_t split_limit, bool settling) {
    uint64_t limit = split_limit / MERGE_SHARE;
    return settling ? limit + limit / 4 : limit;
}

static uint64_t recent_load(const struct allocator_range *range) {
    return range->peak_per_s > range->commands_per_s ? range->peak_per_s : range->commands_per_s;
}

/* It is measured, needs no repair, and all of its nodes answer. */
static bool is_fit(const struct draft *draft, const struct draft_range *range) {
    const struct allocator_range *given = range->given;
    if (given->leave != RANGE_IS_FREE || given->leader == 0 || given->size_is_guess) return false;
    for (size_t i = 0; i < range->voter_count; i++)
        if (!draft_is_ready(range, i) || !range->voters[i]->stays) return false;
    return range->voter_count == given->replica_count &&
           range->voter_count == draft_wanted_voters(draft, range);
}

static bool can_move_to(const struct draft_range *range, const struct draft_range *head) {
    for (size_t i = 0; i < head->voter_count; i++) {
        const struct draft_node *node = head->voters[i];
        if (!draft_votes(range, node) && !(node->takes && draft_has_room(node, range)))
            return false;
    }
    return range->voter_count == head->voter_count;
}

/* During a step and just after it a range has a learner, or a leader that has not measured it. It
 * keeps its place in the run all the same: or those behind it would set out for another head. */
static bool is_in_step(const struct draft_range *range) {
    return range->given->leave != RANGE_IS_FREE;
}

static bool may_be_in_run(const struct draft *draft, const struct draft_range *range) {
    return !draft_is_system(range) && (is_in_step(range) || is_fit(draft, range));
}

static bool border_may_go(const struct allocator_range *left, const struct allocator_range *right) {
    return right->touches_previous && !right->pinned && !right->border_is_ruled &&
           right->factor == left->factor;
}

void allocator_join_run(struct draft *draft, struct draft_range *range) {
    range->run_bytes = range->given->size_bytes;
    range->run_load = recent_load(range->given);
    if (range == draft->ranges) return;
    struct draft_range *left = range - 1, *head = left->head ? left->head : left;
    uint64_t bytes = head->run_bytes + range->run_bytes, load = head->run_load + range->run_load;
    if (bytes >= merge_limit(draft->split_bytes, draft->settling) ||
        load > merge_limit(draft->split_per_s, draft->settling) ||
        !border_may_go(left->given, range->given) || !may_be_in_run(draft, left) ||
        !may_be_in_run(draft, range) || !(is_in_step(range) || can_move_to(range, head)))
        return;
    range->head = head->head = head;
    head->run_bytes = bytes;
    head->run_load = load;
}

/* ---- steps ---------------------------------------------------------------------------------- */

static bool on_same_nodes(const struct draft_range *range, const struct draft_range *other) {
    for (size_t i = 0; i < range->voter_count; i++)
        if (!draft_votes(other, range->voters[i])) return false;
    return range->voter_count == other->voter_count;
}

/* One replica: that which leaves the others farthest apart meanwhile, and the leader's last. */
static void move_to_head(struct draft *draft, struct draft_range *range) {
    const struct draft_range *head = range->head;
    struct draft_node *from = NULL, *to = NULL;
    unsigned least_harm = 0;
    for (size_t v = 0; v < range->voter_count; v++) {
        struct draft_node *voter = range->voters[v];
        for (size_t h = 0; h < head->voter_count; h++) {
            struct draft_node *node = head->voters[h];
            if (draft_votes(head, voter) || draft_votes(range, node)) continue;
            unsigned harm = 2 * draft_closeness(range, node, voter) + (voter == range->leader);
            if (to && harm >= least_harm) continue;
            least_harm = harm;
            from = voter;
            to = node;
        }
    }
    if (to)
        draft_move(draft, range, from, to, "it is to be merged with range %" PRIu64,
                   head->given->id);
}

static void advance(struct draft *draft, struct draft_range *range) {
    struct draft_range *left = range - 1, *head = range->head;
    if (on_same_nodes(range, left) && left->open && is_fit(draft, left)) {
        if (draft->merges == PLAN_MERGES_MAX) return;
        draft_merge(draft, left, range,
                    "together they have %" PRIu64 " bytes and %" PRIu64 " commands a second",
                    left->size_bytes + range->size_bytes,
                    left->given->commands_per_s + range->given->commands_per_s);
    } else if (head->open && !head->learner && draft->moves < PLAN_MOVES_MAX &&
               can_move_to(range, head)) {
        move_to_head(draft, range);
    }
}

/* From right to left, so that a head's own merge does not keep the others from setting out. */
void allocator_merge(struct draft *draft) {
    for (size_t i = draft->range_count; i-- > 0;) {
        struct draft_range *range = &draft->ranges[i];
        if (draft_joins(range) && range->open && is_fit(draft, range)) advance(draft, range);
    }
}
