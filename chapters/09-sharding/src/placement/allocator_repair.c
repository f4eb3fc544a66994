/* allocator_repair.c - gives every range the voters that it should have, on nodes that stay.
 *
 * A voter is replaced by one move that adds and removes, so that the range never has an even number
 * of them in between. */
#include <inttypes.h>

#include "allocator_internal.h"
#include "env.h"

/* ---- how many ------------------------------------------------------------------------------- */

static size_t odd_at_most(size_t count) { return count - (count % 2 == 0); }

size_t draft_wanted_voters(const struct draft *draft, const struct draft_range *range) {
    size_t factor = range->given->factor;
    if (draft->staying_count >= factor) return factor;
    if (draft->staying_count >= REPLICATION_FACTOR) return odd_at_most(draft->staying_count);
    /* Too few nodes are left to do better, and the dead may yet come back. */
    size_t enough = factor < REPLICATION_FACTOR ? factor : REPLICATION_FACTOR;
    return range->voter_count < enough ? range->voter_count : enough;
}

static size_t count_ready(const struct draft_range *range) {
    size_t count = 0;
    for (size_t i = 0; i < range->voter_count; i++)
        count += draft_is_ready(range, i);
    return count;
}

static bool has_live_majority(const struct draft_range *range) {
    size_t alive = 0;
    for (size_t i = 0; i < range->voter_count; i++)
        alive += range->voters[i]->given->alive && !range->voters[i]->dead;
    return 2 * alive > range->voter_count;
}

/* ---- where to ------------------------------------------------------------------------------- */

/* A repair may use up a disk's reserve: a range with too few replicas is the greater danger. */
static bool can_take(const struct draft_node *node, const struct draft_range *range) {
    return !draft_votes(range, node) && node->free_bytes / 2 > range->size_bytes;
}

/* Whether `node` is a better place than `best` for a voter that replaces `without`. */
static bool is_better_home(const struct draft_range *range, const struct draft_node *without,
                           const struct draft_node *node, const struct draft_node *best) {
    if (draft_has_room(node, range) != draft_has_room(best, range))
        return draft_has_room(node, range);
    unsigned closeness = draft_closeness(range, node, without);
    unsigned best_closeness = draft_closeness(range, best, without);
    if (closeness != best_closeness) return closeness < best_closeness;
    if (node == range->learner || best == range->learner) return node == range->learner;
    if (node->weight != best->weight) return node->weight < best->weight;
    return node->replica_load < best->replica_load;
}

/* For a new voter in the place of `without`, which may be NULL. NULL: there is none. */
static struct draft_node *find_home(const struct draft *draft, const struct draft_range *range,
                                    const struct draft_node *without) {
    struct draft_node *best = NULL;
    for (size_t i = 0; i < draft->taker_count; i++) {
        struct draft_node *node = draft->takers[i];
        if (can_take(node, range) && (!best || is_better_home(range, without, node, best)))
            best = node;
    }
    return best;
}

/* ---- who goes ------------------------------------------------------------------------------- */

static int urge_to_go(const struct draft_range *range, size_t voter) {
    const struct draft_node *node = range->voters[voter];
    if (node->dead) return 3;
    if (!node->stays) return 2;
    return draft_is_ready(range, voter) ? 0 : 1;
}

static bool goes_sooner(const struct draft_range *range, size_t voter, size_t other) {
    const struct draft_node *node = range->voters[voter], *rival = range->voters[other];
    if (urge_to_go(range, voter) != urge_to_go(range, other))
        return urge_to_go(range, voter) > urge_to_go(range, other);
    unsigned closeness = draft_closeness(range, node, NULL);
    unsigned rival_closeness = draft_closeness(range, rival, NULL);
    if (closeness != rival_closeness) return closeness > rival_closeness;
    if (node == range->leader || rival == range->leader) return rival == range->leader;
    return node->weight > rival->weight;
}

static size_t first_to_go(const struct draft_range *range) {
    size_t first = 0;
    for (size_t i = 1; i < range->voter_count; i++)
        if (goes_sooner(range, i, first)) first = i;
    return first;
}

/* ---- steps ---------------------------------------------------------------------------------- */

static void retire(struct draft *draft, struct draft_range *range, struct draft_node *node,
                   struct draft_node *successor) {
    if (node->given->standing == NODE_REMOVED)
        draft_move(draft, range, node, successor, "node %" PRIu64 " was removed", node->id);
    else if (node->dead)
        draft_move(draft, range, node, successor,
                   "node %" PRIu64 " has been silent for %" PRIu64 " s", node->id,
                   node->given->silent_ns / NS_PER_S);
    else if (!node->stays)
        draft_move(draft, range, node, successor, "node %" PRIu64 " is leaving", node->id);
    else
        draft_move(draft, range, node, successor, "it has %zu replicas and needs %zu",
                   range->voter_count, draft_wanted_voters(draft, range));
}

static void shrink(struct draft *draft, struct draft_range *range) {
    size_t voter = first_to_go(range), ready = count_ready(range);
    /* Invariant 1. While another voter is in doubt, no good one is given up. */
    if (draft_is_ready(range, voter) && ready < range->voter_count) return;
    retire(draft, range, range->voters[voter], NULL);
}

/* The range has fewer voters than `wanted`. */
static void grow(struct draft *draft, struct draft_range *range, size_t wanted) {
    size_t homes = 0;
    for (size_t i = 0; i < draft->taker_count; i++)
        homes += can_take(draft->takers[i], range);
    /* Invariant 2. */
    size_t needed = range->voter_count % 2 == 1 && range->voter_count + 1 < wanted ? 2 : 1;
    if (homes < needed) return;
    draft_move(draft, range, NULL, find_home(draft, range, NULL), "it has %zu of %zu replicas",
               range->voter_count, wanted);
}

static void repair(struct draft *draft, struct draft_range *range) {
    size_t wanted = draft_wanted_voters(draft, range);
    struct draft_node *worst = range->voters[first_to_go(range)];
    struct draft_node *successor = worst->stays ? NULL : find_home(draft, range, worst);
    if (range->voter_count > wanted)
        shrink(draft, range);
    else if (successor)
        retire(draft, range, worst, successor);
    else if (range->voter_count < wanted)
        grow(draft, range, wanted);
    if (range->open && range->learner)
        draft_move(draft, range, range->learner, NULL, "a move has left a learner behind");
}

/* ---- in the order of danger ----------------------------------------------------------------- */

static void report(struct draft *draft, const struct draft_range *range) {
    const struct draft_node *worst = range->voters[first_to_go(range)];
    if (!has_live_majority(range))
        draft_trouble(draft, range, TROUBLE_NO_MAJORITY);
    else if (!worst->stays && range->voter_count <= draft_wanted_voters(draft, range) &&
             !find_home(draft, range, worst))
        draft_trouble(draft, range, worst->dead ? TROUBLE_NO_SUCCESSOR : TROUBLE_CANNOT_LEAVE);
    else if (range->given->factor > REPLICATION_FACTOR && !draft_is_system(range) &&
             range->given->factor > draft->staying_count)
        draft_trouble(draft, range, TROUBLE_TOO_FEW_NODES);
}

static bool is_in_danger(const struct draft *draft, const struct draft_range *range) {
    for (size_t i = 0; i < range->voter_count; i++)
        if (range->voters[i]->dead) return true;
    return range->voter_count < draft_wanted_voters(draft, range);
}

static void repair_all(struct draft *draft, bool in_danger) {
    for (size_t i = 0; i < draft->range_count && draft->moves < PLAN_MOVES_MAX; i++) {
        struct draft_range *range = &draft->ranges[i];
        if (range->open && is_in_danger(draft, range) == in_danger) repair(draft, range);
    }
}

void allocator_repair(struct draft *draft) {
    for (size_t i = 0; i < draft->range_count; i++) {
        struct draft_range *range = &draft->ranges[i];
        if (range->voter_count > 0) report(draft, range);
        if (2 * range->live_count <= range->voter_count) range->open = false; /* invariant 1 */
    }
    repair_all(draft, true);
    repair_all(draft, false);
}
