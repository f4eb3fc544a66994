/* allocator_internal.h - the allocator's working copy of the cluster, on which each step that it
 * plans is carried out at once, so that the next one sees its effect. */
#ifndef CAIRN_ALLOCATOR_INTERNAL_H
#define CAIRN_ALLOCATOR_INTERNAL_H

#include "allocator.h"
#include "arena.h"

/* Loads, in commands a second. */
enum {
    BUSY_PER_S = 50,      /* a range with less is not moved because of its load */
    OVERLOAD_PER_S = 2000 /* a node that leads less has time to spare */
};

struct draft_range;

struct draft_node {
    const struct allocator_node *given;
    uint64_t id;
    size_t index; /* among the draft's nodes */
    bool dead;    /* silent for too long, or removed */
    bool stays;   /* allocator_node_stays */
    bool takes;   /* invariant 3 */
    /* The first node with the same name at each tier: cheaper to compare than the names. */
    const struct draft_node *region, *zone, *host;

    uint64_t free_bytes;
    uint64_t weight;       /* of its replicas (draft_weight) */
    uint64_t replica_load; /* of the ranges that it holds (draft_busy_load) */
    uint64_t leader_load;  /* of all that it leads */
    size_t leaders;        /* without the clock */
    bool has_busy_clock;   /* and so little time that it leads no share by number */

    struct draft_range **ranges; /* in which it voted before this plan */
    size_t range_count;
};

/* What a node has of one family. */
struct family_share {
    int replicas, leaders;
};

struct draft_range {
    const struct allocator_range *given;
    uint64_t size_bytes;         /* as given, unless that is a guess */
    struct family_share *family; /* by the nodes' indexes, shared with its kin; NULL: it has none */
    struct draft_node **voters;
    size_t voter_count;
    size_t live_count;          /* voters that are alive and ready */
    uint32_t ready;             /* a bit for each of those that is not quarantined */
    struct draft_node *learner; /* one of them; NULL: none */
    struct draft_node *leader;  /* NULL: none */
    bool open;                  /* may get a step, and has none yet */

    /* of its run (allocator_merge.c), perhaps itself; NULL: it is in none */
    struct draft_range *head;
    uint64_t run_bytes, run_load;           /* of a head: the sums of the run */
    const struct draft_node *leader_region; /* as draft_node.region; NULL: any */
    bool spans_regions; /* there are enough regions for it to survive the loss of one */
};

struct draft {
    struct arena arena;
    struct draft_node *nodes;
    size_t node_count, staying_count;
    struct draft_node **takers; /* the nodes that take */
    size_t taker_count;
    struct draft_range *ranges;
    size_t range_count;
    uint64_t usual_size_bytes;              /* the mean of the sizes that are no guess */
    bool settling, saturated, leaders_stay; /* as in the input */
    uint64_t split_bytes, split_per_s;      /* likewise */
    struct plan *plan;
    size_t moves, transfers, merges; /* in the plan */
};

/* Whether a leadership may go to it for balance, or for its region. */
static inline bool draft_takes_leaders(const struct draft_node *node) {
    return node->takes && !node->given->has_broken_link;
}

/* ---- allocator.c ---------------------------------------------------------------------------- */

/* What a replica counts for: its size, and something for being there at all. */
uint64_t draft_weight(const struct draft_range *range);
/* Its load if it is busy, else 0. */
uint64_t draft_busy_load(const struct draft_range *range);
bool draft_votes(const struct draft_range *range, const struct draft_node *node);
bool draft_is_ready(const struct draft_range *range, size_t voter);
/* Nothing is wrong with it, no merge awaits it, and it is free for steps that only improve
 * things. */
bool draft_is_sound(const struct draft_range *range);
/* It is about to be merged into a range on its left. */
bool draft_joins(const struct draft_range *range);
/* The first range or the clock. */
bool draft_is_system(const struct draft_range *range);
/* Whether its disk keeps a reserve with a replica of the range on it. */
bool draft_has_room(const struct draft_node *node, const struct draft_range *range);
bool draft_is_full(const struct draft_node *node);
/* How much `node` has in common with the range's voters other than itself and `without`, which may
 * be NULL. One shared host weighs more than any number of shared zones, and so on. */
unsigned draft_closeness(const struct draft_range *range, const struct draft_node *node,
                         const struct draft_node *without);

/* Whether two nodes would be so much closer in load that it is not the error of a measurement. */
bool load_is_worth_moving(uint64_t load, uint64_t from_load, uint64_t to_load);

/* Above it a node has too much load; `floor` at least. */
uint64_t load_limit(uint64_t mean, uint64_t floor, bool settling);

/* These add a step. The range is open, and the plan has room for the kind. */
void draft_move(struct draft *draft, struct draft_range *range, struct draft_node *from,
                struct draft_node *to, const char *reason, ...) PRINTF_LIKE(5, 6);
void draft_transfer(struct draft *draft, struct draft_range *range, struct draft_node *to,
                    const char *reason, ...) PRINTF_LIKE(4, 5);
void draft_merge(struct draft *draft, struct draft_range *left, struct draft_range *right,
                 const char *reason, ...) PRINTF_LIKE(4, 5);
void draft_trouble(struct draft *draft, const struct draft_range *range, enum trouble trouble);

/* ---- allocator_balance.c -------------------------------------------------------------------- */

/* The range is sound, and the move neither fills a disk nor brings its replicas closer. */
bool draft_may_go(const struct draft_range *range, const struct draft_node *from,
                  const struct draft_node *to);

/* ---- allocator_regions.c -------------------------------------------------------------------- */

/* Sets leader_region and spans_regions of all ranges. */
void allocator_resolve_regions(struct draft *draft, const char *home_region);
/* Whether the step preserves what the next two functions achieve. */
bool region_lets_move(const struct draft_range *range, const struct draft_node *from,
                      const struct draft_node *to);
bool region_lets_lead(const struct draft_range *range, const struct draft_node *to);
void allocator_move_between_regions(struct draft *draft);
/* Transfers the leadership to the range's leader region, if that is needed and possible. */
void allocator_lead_from_region(struct draft *draft, struct draft_range *range);

/* ---- allocator_families.c ------------------------------------------------------------------- */

/* Whether the step leaves the range's family, if it has one, as even as it is. */
bool family_lets_move(const struct draft_range *range, const struct draft_node *from,
                      const struct draft_node *to);
bool family_lets_lead(const struct draft_range *range, const struct draft_node *to);
void allocator_spread_replicas(struct draft *draft);
void allocator_spread_leaders(struct draft *draft);

/* ---- allocator_repair.c, allocator_merge.c -------------------------------------------------- */

/* How many voters it should have with the nodes that there are. */
size_t draft_wanted_voters(const struct draft *draft, const struct draft_range *range);
/* For each range in turn, when it has its voters and before it counts for their nodes. */
void allocator_join_run(struct draft *draft, struct draft_range *range);

/* ---- the kinds of steps, in the order in which they are planned ----------------------------- */

void allocator_repair(struct draft *draft);
void allocator_merge(struct draft *draft);
void allocator_balance(struct draft *draft);
void allocator_place_leaders(struct draft *draft);

#endif
