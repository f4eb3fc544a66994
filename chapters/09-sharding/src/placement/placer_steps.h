/* placer_steps.h - carries out the steps of a plan, and remembers what became of them.
 *
 * Each step is a call to its range's leader (range_service.h). The memory is all that the placer
 * has beyond the allocator, and it may be lost: then a step is at worst tried again too soon.
 *
 * Invariants
 *  1. A few steps of each kind are under way at a time, and at most one of a range.
 *  2. After a step has failed, its range gets none for a while: twice as long each time. A merge
 *     that has failed holds up no repair.
 *  3. No move leaves a range with fewer voters than the plan meant it to have, whatever has
 *     happened to the range since the census.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_PLACER_STEPS_H
#define CAIRN_PLACER_STEPS_H

#include "placer.h"

struct placer_steps;

/* The options outlive it. */
struct placer_steps *placer_steps_new(const struct placer_options *options);
/* Asserts that no step awaits an answer. */
void placer_steps_free(struct placer_steps *steps);

/* Begins the plan's steps as there is room. Both are borrowed until placer_steps_drop_plan. */
void placer_steps_follow(struct placer_steps *steps, const struct plan *plan,
                         const struct allocator_input *input);
/* No more of them begin. Returns whether any step has succeeded since the last call. */
bool placer_steps_drop_plan(struct placer_steps *steps);
/* None waits, and none is under way. */
bool placer_steps_are_done(const struct placer_steps *steps);
/* One has succeeded in the last few seconds, or is under way. */
bool placer_steps_were_recent(const struct placer_steps *steps);

/* Adds to a range what a census that began at `counted_ns` could not know of its last step. */
void placer_steps_recall(const struct placer_steps *steps, uint64_t counted_ns,
                         struct allocator_range *range);

#endif
