/* allocator.h - where replicas and leaders should be: from nodes and ranges to a list of steps.
 *
 * One pure function. It keeps no state, so whoever takes over the placer's job (placer.h) goes
 * on where the last one stopped. What matters more comes first:
 *
 *   allocator_repair.c    every range has as many replicas as it should, on nodes that stay
 *   allocator_merge.c     small, quiet neighbours come to the same nodes, and become one range
 *   allocator_regions.c   no region holds a majority, and the leader region has a voter
 *   allocator_balance.c   replicas are far apart, no disk runs full, and size and load are even
 *   allocator_leaders.c   all nodes lead about as many, and none has too much to do
 *
 * The last two begin with the shards of each table (allocator_families.c).
 *
 * Invariants
 *  1. No step takes a range's live majority away, and a range without one gets no step: that a node
 *     is silent is a reason to place elsewhere, never a proof that it is safe to take over.
 *  2. A range grows only if it can reach an odd number of voters, or its factor. Two voters fail
 *     more often than one, and four more often than three.
 *  3. Only a node that is active and alive gets anything.
 *  4. Every step lowers a measure that no step of a later kind raises, and those for balance must
 *     gain more than a margin. So after any change the steps come to an end, and noise in sizes and
 *     loads does not set them off again.
 *  5. A plan has at most one step for each range. The same input gives the same plan.
 *  6. Ranges are merged only if they are known to be far from a split together, in size and in the
 *     load that they have had lately, and nobody wants the border between them. */
#ifndef CAIRN_ALLOCATOR_H
#define CAIRN_ALLOCATOR_H

#include "locality.h"
#include "node_registry.h"

enum {
    REPLICATION_FACTOR = 3,
    REPLICATION_FACTOR_SYSTEM = 5, /* of the first range and the clock: everybody needs them */
    /* In a cluster of at most so many, every node holds everything and has to apply every write.
     * There leaders gather at the clock's (colocation.h) instead of being spread, unless that
     * node is saturated (saturation.h). */
    COLOCATED_NODES_MAX = 3,
    PLAN_MOVES_MAX = 32,
    PLAN_TRANSFERS_MAX = 32,
    PLAN_MERGES_MAX = 32,
    PLAN_REASON_MAX = 96
};

struct allocator_node {
    uint64_t id;
    struct locality locality;
    enum node_standing standing;
    bool alive;
    uint64_t silent_ns;                  /* for how long it has not been alive */
    uint64_t capacity_bytes, used_bytes; /* of its disk; capacity 0: not known */
    bool has_broken_link;                /* the clients of some node could not use what it leads */
    bool lacks_space;                    /* it is draining only because its disk refuses writes */
};

struct allocator_replica {
    uint64_t node_id;
    bool learner;
    bool ready;       /* its leader hears from it, and it needs no snapshot */
    bool quarantined; /* it counts towards a live majority, and otherwise as not ready */
};

enum allocator_leave {
    RANGE_IS_FREE,
    RANGE_RESTS,  /* it has just had a step: only repairs may follow so soon */
    RANGE_IS_BUSY /* a step is under way, or has failed a moment ago: it gets none */
};

/* The clock's group counts as a range, with the id RANGE_ID_CLOCK. */
struct allocator_range {
    uint64_t id;
    const struct allocator_replica *replicas;
    size_t replica_count; /* at most RAFT_MAX_VOTERS */
    uint64_t leader;      /* 0: none has spoken, and the range gets no step */
    uint64_t size_bytes, commands_per_s;
    uint64_t peak_per_s; /* its load in the last minutes (store.h) */
    bool size_is_guess;  /* it counts as no smaller than the mean of those that were measured */
    /* How many voters it should have. With fewer nodes than that, the largest odd number that
     * fits; but no voter is given up to get below three. */
    unsigned factor;
    bool touches_previous; /* it begins where the range before it in the input ends */
    bool pinned;           /* range_descriptor.h */
    bool border_is_ruled; /* a rule needs a border where it starts (span_rules.h): no merge there */
    /* not 0: it is one of the shards of a table, which follow each other and all have this
     * number */
    uint64_t family;
    char leader_region[LOCALITY_NAME_MAX]; /* where it should be led; "": in the home region */
    enum allocator_leave leave;
    uint64_t adding, removing; /* the nodes of a move under way, which counts as done; or 0 */
};

struct allocator_input {
    const struct allocator_node *nodes; /* ascending by id */
    size_t node_count;
    const struct allocator_range *ranges; /* in the order of their keys */
    size_t range_count;
    uint64_t dead_after_ns; /* the replicas of a node that is silent for so long are replaced */
    uint64_t split_bytes, split_per_s; /* the size and the load at which a range is split */
    /* The last plan had steps, so the margins are narrower. A cluster that came to rest right at
     * the edge of a margin would be pushed over it by every error of a measurement. */
    bool settling;
    bool saturated;                      /* even a small cluster spreads its leaders */
    bool leaders_stay;                   /* no leadership is moved for balance */
    char home_region[LOCALITY_NAME_MAX]; /* cluster_settings.h */
};

enum step_kind {
    STEP_MOVE,     /* a replica comes to `to` and one goes from `from`; either may be 0 */
    STEP_TRANSFER, /* the leadership goes from `from` to `to` */
    STEP_MERGE,    /* the range absorbs `right`, which counts as the step of both */
    STEP_KINDS
};

struct plan_step {
    enum step_kind kind;
    uint64_t range, from, to, right;
    bool is_required;             /* a transfer that row locks may delay, but not prevent */
    char reason[PLAN_REASON_MAX]; /* "node 3 has been silent for 312 s" */
};

/* What no step can mend. */
enum trouble {
    TROUBLE_NO_MAJORITY,   /* half of its voters or more are silent */
    TROUBLE_NO_SUCCESSOR,  /* a voter is dead, and no node can take its place */
    TROUBLE_CANNOT_LEAVE,  /* likewise for a voter on a node that is leaving */
    TROUBLE_TOO_FEW_NODES, /* a rule asks for more replicas than there are nodes */
    TROUBLE_COUNT
};

struct plan {
    /* The most urgent first. */
    struct plan_step steps[PLAN_MOVES_MAX + PLAN_TRANSFERS_MAX + PLAN_MERGES_MAX];
    size_t step_count;
    struct {
        size_t ranges;
        uint64_t example; /* the id of one of them */
    } troubles[TROUBLE_COUNT];
};

/* Any thread. A range with a replica on a node that is not in the input is left alone. */
void allocator_plan(const struct allocator_input *input, struct plan *plan);

/* Whether the node counts for the size of the cluster: it is not on its way out, nor dead. */
bool allocator_node_stays(const struct allocator_node *node, uint64_t dead_after_ns);
/* Whether its disk is so full that replicas have to go. */
bool allocator_node_is_full(const struct allocator_node *node);
/* What follows "3 ranges" in a sentence. */
const char *trouble_text(enum trouble trouble);

#endif
