/* colocation.h - leaders come together at the clock's: whoever leads a group gives it to the node
 * that leads the clock.
 *
 * There a ticket costs nothing, while any other leader waits for an answer before each commit. The
 * price is that one node does the work of all leaders. So it is for small clusters; in larger ones
 * the allocator spreads the leaders (allocator.h).
 *
 * Nobody takes a leadership: its owner gives it, for it alone knows how far each follower is.
 *
 * Invariants
 *  1. A leadership moves only to a node that has led the clock for a while, and that lags behind in
 *     the group by little.
 *  2. One that comes back is given away again later, and each time after twice as long: a node that
 *     cannot carry it does not get it every second.
 *  3. Row locks do not move with a leadership. So it moves when there are none; in a range that
 *     is never free of them, after a while, and only if all belong to short transactions.
 *
 * One task; no function here suspends. */
#ifndef CAIRN_COLOCATION_H
#define CAIRN_COLOCATION_H

#include "ranges.h"

struct colocation;

/* It belongs to `tasks`. On a node that is not in the clock's group it does nothing. */
struct colocation *colocation_new(struct env *env, struct tasks *tasks, const struct ranges *ranges,
                                  uint64_t node_id);

/* From now on leaderships go to the clock's node only while `allows` says so of it. */
void colocation_set_gate(struct colocation *colocation, bool (*allows)(void *arg, uint64_t node_id),
                         void *arg);

/* A range whose leader shall be where the clock's is; until colocation_remove. */
void colocation_add(struct colocation *colocation, const struct local_range *range);
void colocation_remove(struct colocation *colocation, const struct local_range *range);

#endif
