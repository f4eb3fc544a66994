/* allocator_balance.c - moves replicas of sound ranges: apart, off full disks, to emptier nodes.
 *
 * Why it ends (invariant 4): moving apart lowers the closeness of a range, and no other move raises
 * it. Relieving a full disk fills no other. A move for load lowers what nodes have above the limit,
 * and no move for size adds to that. A move for size brings two nodes closer, and so lowers the sum
 * of the squares of all weights. */
#include <inttypes.h>
#include <stdlib.h>

#include "allocator_internal.h"

enum {
    MARGIN_PERCENT = 10,               /* of the mean weight: nodes that differ by less are even */
    CROWDED_PER_S = 6 * OVERLOAD_PER_S /* a node whose replicas have less is left in peace */
};

struct limits {
    uint64_t weight_margin;
    uint64_t load_max;  /* above it busy ranges go */
    uint64_t load_room; /* up to it they may come because of their size */
};

/* Moving the leader of the first range or the clock would disturb everybody. */
static bool may_leave(const struct draft_range *range, const struct draft_node *node) {
    return draft_is_sound(range) && !(draft_is_system(range) && range->leader == node);
}

static bool may_enter(const struct draft_range *range, const struct draft_node *node) {
    return !draft_votes(range, node) && draft_has_room(node, range);
}

/* ---- apart ---------------------------------------------------------------------------------- */

static void move_apart(struct draft *draft, struct draft_range *range) {
    struct draft_node *from = NULL, *to = NULL;
    unsigned best_gain = 0;
    for (size_t v = 0; v < range->voter_count; v++) {
        struct draft_node *voter = range->voters[v];
        unsigned now = draft_closeness(range, voter, NULL);
        for (size_t i = 0; now > 0 && i < draft->taker_count; i++) {
            struct draft_node *node = draft->takers[i];
            unsigned then = draft_closeness(range, node, voter);
            if (then >= now || now - then < best_gain || !may_enter(range, node)) continue;
            if (!region_lets_move(range, voter, node)) continue;
            if (now - then == best_gain &&
                voter->weight + to->weight <= from->weight + node->weight)
                continue;
            best_gain = now - then;
            from = voter;
            to = node;
        }
    }
    if (to)
        draft_move(draft, range, from, to, "its replicas will have less in common that can fail");
}

/* ---- by load -------------------------------------------------------------------------------- */

bool draft_may_go(const struct draft_range *range, const struct draft_node *from,
                  const struct draft_node *to) {
    return may_leave(range, from) && may_enter(range, to) && region_lets_move(range, from, to) &&
           draft_closeness(range, to, from) <= draft_closeness(range, from, NULL);
}

/* A leadership can only go where a replica is. So where the voters of busy ranges crowd on a few
 * nodes, it takes a move to bring in others. The busiest range gains the most for its copying. */
static bool cool(struct draft *draft, struct draft_node *from) {
    struct draft_range *busiest = NULL;
    struct draft_node *coolest = NULL;
    for (size_t r = 0; r < from->range_count; r++) {
        struct draft_range *range = from->ranges[r];
        uint64_t load = draft_busy_load(range);
        if (load <= (busiest ? draft_busy_load(busiest) : 0)) continue;
        for (size_t i = 0; i < draft->taker_count; i++) {
            struct draft_node *to = draft->takers[i];
            if (!load_is_worth_moving(load, from->replica_load, to->replica_load) ||
                !draft_may_go(range, from, to) || !family_lets_move(range, from, to) ||
                (busiest == range && coolest->replica_load <= to->replica_load))
                continue;
            busiest = range;
            coolest = to;
        }
    }
    if (busiest)
        draft_move(draft, busiest, from, coolest, "node %" PRIu64 " holds too many busy ranges",
                   from->id);
    return busiest;
}

static void even_load(struct draft *draft, const struct limits *limits) {
    bool *done = ARENA_ARRAY(&draft->arena, bool, draft->node_count);
    while (draft->moves < PLAN_MOVES_MAX) {
        struct draft_node *hottest = NULL;
        for (size_t i = 0; i < draft->taker_count; i++) {
            struct draft_node *node = draft->takers[i];
            if (!done[node->index] &&
                node->replica_load > (hottest ? hottest->replica_load : limits->load_max))
                hottest = node;
        }
        if (!hottest) break;
        done[hottest->index] = !cool(draft, hottest);
    }
}

/* ---- by size -------------------------------------------------------------------------------- */

/* Neighbours get busy together, so they should not all go the same way (Fibonacci hashing). */
static uint64_t lot(const struct draft_range *range, const struct draft_node *to) {
    return range->given->id * (2 * to->id + 1) * UINT64_C(0x9E3779B97F4A7C15);
}

/* Of two ranges that could move, the one that the node does not lead, for no client notices that;
 * then one whose load should go the same way. */
static bool moves_sooner(const struct draft_range *range, const struct draft_range *best,
                         const struct draft_node *from, const struct draft_node *to) {
    if ((range->leader == from) != (best->leader == from)) return best->leader == from;
    uint64_t load = draft_busy_load(range), best_load = draft_busy_load(best);
    bool helps = load > 0 && to->replica_load + load < from->replica_load;
    bool best_helps = best_load > 0 && to->replica_load + best_load < from->replica_load;
    if (helps != best_helps) return helps;
    if (load != best_load) return helps ? load > best_load : load < best_load;
    return lot(range, to) < lot(best, to);
}

static bool evens_weight(const struct draft_range *range, const struct draft_node *from,
                         const struct draft_node *to, const struct limits *limits) {
    uint64_t load = draft_busy_load(range);
    /* A range as heavy as the whole difference would only turn it around. */
    return family_lets_move(range, from, to) &&
           draft_weight(range) <= (from->weight - to->weight) / 3 * 2 &&
           (load == 0 || to->replica_load + load <= limits->load_room);
}

/* NULL: none can go that way. */
static struct draft_range *pick_range(const struct draft_node *from, const struct draft_node *to,
                                      const struct limits *limits) {
    struct draft_range *best = NULL;
    bool full = draft_is_full(from);
    for (size_t i = 0; i < from->range_count; i++) {
        struct draft_range *range = from->ranges[i];
        bool is_of_use = full ? range->size_bytes > 0 : evens_weight(range, from, to, limits);
        if (is_of_use && draft_may_go(range, from, to) &&
            (!best || moves_sooner(range, best, from, to)))
            best = range;
    }
    return best;
}

static int by_weight(const void *a, const void *b) {
    const struct draft_node *first = *(struct draft_node *const *)a;
    const struct draft_node *second = *(struct draft_node *const *)b;
    if (first->weight != second->weight) return first->weight < second->weight ? -1 : 1;
    return (first->id > second->id) - (first->id < second->id);
}

/* One move to the lightest node that can take something; false if there is none to make. */
static bool unburden(struct draft *draft, struct draft_node *from, const struct limits *limits) {
    qsort(draft->takers, draft->taker_count, sizeof(draft->takers[0]), by_weight);
    bool full = draft_is_full(from);
    for (size_t i = 0; i < draft->taker_count; i++) {
        struct draft_node *to = draft->takers[i];
        if (!full && from->weight <= to->weight + limits->weight_margin) break;
        struct draft_range *range = pick_range(from, to, limits);
        if (!range) continue;
        if (full)
            draft_move(draft, range, from, to, "the disk of node %" PRIu64 " is full", from->id);
        else
            draft_move(draft, range, from, to, "node %" PRIu64 " holds more than node %" PRIu64,
                       from->id, to->id);
        return true;
    }
    return false;
}

/* Full disks first, then by weight. NULL: all are done. */
static struct draft_node *most_burdened(const struct draft *draft, const bool *done) {
    struct draft_node *most = NULL;
    for (size_t i = 0; i < draft->taker_count; i++) {
        struct draft_node *node = draft->takers[i];
        if (done[node->index]) continue;
        if (!most || (draft_is_full(node) != draft_is_full(most) ? draft_is_full(node)
                                                                 : node->weight > most->weight))
            most = node;
    }
    return most;
}

static void even_size(struct draft *draft, const struct limits *limits) {
    bool *done = ARENA_ARRAY(&draft->arena, bool, draft->node_count);
    /* A node that lacks space takes nothing, but must still give. */
    for (size_t i = 0; i < draft->node_count; i++)
        while (draft->nodes[i].given->lacks_space && !done[i] && draft->moves < PLAN_MOVES_MAX)
            done[i] = !unburden(draft, &draft->nodes[i], limits);
    while (draft->moves < PLAN_MOVES_MAX) {
        struct draft_node *from = most_burdened(draft, done);
        if (!from) break;
        done[from->index] = !unburden(draft, from, limits);
    }
}

/* ---- all of it ------------------------------------------------------------------------------ */

static struct limits set_limits(const struct draft *draft) {
    uint64_t weight = 0, load = 0;
    for (size_t i = 0; i < draft->taker_count; i++) {
        weight += draft->takers[i]->weight;
        load += draft->takers[i]->replica_load;
    }
    uint64_t margin = weight / draft->taker_count / 100 * MARGIN_PERCENT;
    uint64_t mean_load = load / draft->taker_count;
    return (struct limits){.weight_margin = draft->settling ? margin / 2 : margin,
                           .load_max = load_limit(mean_load, CROWDED_PER_S, draft->settling),
                           .load_room = load_limit(mean_load, CROWDED_PER_S, true)};
}

void allocator_balance(struct draft *draft) {
    for (size_t i = 0; i < draft->range_count && draft->moves < PLAN_MOVES_MAX; i++)
        if (draft_is_sound(&draft->ranges[i])) move_apart(draft, &draft->ranges[i]);
    allocator_spread_replicas(draft);
    struct limits limits = set_limits(draft);
    even_size(draft, &limits);
    even_load(draft, &limits);
}
