/* fault_tolerance.h - how many nodes may fail, according to a census.
 *
 * `cairn status`, the dashboard, the metrics and the commands that take a node away all count here.
 * A voter counts only if the group could commit with its vote now: its node answers, is ready, has
 * healthy storage and reaches the other voters that count, and its leader finds it caught up or
 * catching up. One whose data the majority contradicts does not count. Pure. */
#ifndef CAIRN_FAULT_TOLERANCE_H
#define CAIRN_FAULT_TOLERANCE_H

#include "range_census.h"

/* A group's margin of voters, with one node assumed to be down. */
struct group_margin {
    long spare;          /* voters that count, less the quorum; negative: it has no quorum */
    uint64_t weak_voter; /* the node of some voter that does not count; 0: all do */
};

/* Computes the margin as if node `without` were down; 0 leaves no node out. */
struct group_margin census_group_margin(const struct census *census,
                                        const struct census_range *group, uint64_t without);
/* Returns group `i` of the census: first the ranges, then the clock's group. NULL if `i` is past
 * the end. */
const struct census_range *census_group_at(const struct census *census, size_t i);
/* Whether some keys, or the clock, are only on nodes that have not answered. */
bool census_misses_groups(const struct census *census);
/* How many more nodes, whichever they are, may fail before some group cannot commit. 0 also if one
 * cannot commit already. */
size_t census_may_fail(const struct census *census);

#endif
