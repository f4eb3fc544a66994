/* placement_model.h - a cluster that consists of nothing but what the allocator is told, and on
 * which its steps succeed at once. Every step is checked against the allocator's invariants. */
#ifndef CAIRN_PLACEMENT_MODEL_H
#define CAIRN_PLACEMENT_MODEL_H

#include "allocator.h"
#include "env.h"

enum { MODEL_NODES_MAX = 40, MODEL_RANGES_MAX = 5002, MODEL_REPLICAS_MAX = 8 };
#define MODEL_DEAD_AFTER_NS (300 * NS_PER_S)
#define MIB (UINT64_C(1) << 20)
#define MODEL_SPLIT_BYTES (64 * MIB)
enum { MODEL_SPLIT_PER_S = 10000 };

/* Node n is nodes[n - 1]. */
struct model {
    struct prng prng;
    struct allocator_node nodes[MODEL_NODES_MAX];
    size_t node_count;
    struct allocator_range ranges[MODEL_RANGES_MAX];
    struct allocator_replica replicas[MODEL_RANGES_MAX][MODEL_REPLICAS_MAX];
    size_t range_count, ranges_made;
    struct plan plan;                /* the last one */
    size_t moves, transfers, merges; /* so far */
};

/* With so many nodes that stand nowhere in particular; mem_free. */
struct model *model_new(uint64_t seed, size_t nodes);
/* Returns its id. */
uint64_t model_add_node(struct model *model, const char *locality);
/* `nodes` has a digit for each voter; the first leads. Ids begin at RANGE_ID_NEXT. It does
 * not touch the range before it, so they are not merged. */
struct allocator_range *model_add_range(struct model *model, const char *nodes);
/* The first range and the clock, likewise. */
void model_add_system(struct model *model, const char *nodes);
void model_add_replica(struct model *model, struct allocator_range *range, uint64_t node,
                       bool learner);

/* Into halves; the right one is returned. Like a merge, it shifts the ranges behind. */
struct allocator_range *model_split(struct model *model, struct allocator_range *range);

/* Others take over what it led, where they are a majority. */
void model_silence(struct model *model, uint64_t node, uint64_t silent_ns);
void model_revive(struct model *model, uint64_t node);

/* Only plans. Returns the number of steps. */
size_t model_plan(struct model *model);
/* Carries out a step of the last plan. */
void model_apply(struct model *model, const struct plan_step *step);
/* Plans, and carries out all of it. Returns the number of steps. */
size_t model_round(struct model *model);
/* Rounds until there is nothing to do; fails the test after `steps_max`. Returns their number. */
size_t model_settle(struct model *model, size_t steps_max);

bool model_holds(const struct allocator_range *range, uint64_t node);
/* Its replicas as digits, in ascending order; valid until the next call. */
const char *model_nodes_of(const struct allocator_range *range);

struct model_share {
    uint64_t replicas, bytes;
    uint64_t leaders, load; /* without the clock */
};
struct model_share model_share_of(const struct model *model, uint64_t node);
/* How far the active, living node that is farthest from their mean is from it, in percent; in load,
 * how far the busiest is above it. */
struct model_share model_imbalance(const struct model *model);

#endif
