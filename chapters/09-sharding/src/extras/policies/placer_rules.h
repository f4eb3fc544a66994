/* placer_rules.h - the placer's copy of the rules for spans (span_rules.h): kept up to date,
 * applied to ranges, and the borders that they need cut.
 *
 * Invariants
 *  1. Rules are read only when their source has made progress, and ever more seldom while it never
 *     stops. So they cost an idle cluster nothing.
 *  2. Until a new placer has read them, ranges are repaired, but none is given fewer replicas or
 *     loses a border.
 *  3. A rule holds for a range only when the range lies within it: a table that wants more replicas
 *     does not have its neighbours copied.
 *
 * On the loop; nothing suspends. */
#ifndef CAIRN_PLACER_RULES_H
#define CAIRN_PLACER_RULES_H

#include "placer.h"

struct placer_rules;

/* The options outlive it. */
struct placer_rules *placer_rules_new(const struct placer_options *options);
/* Asserts that no read and no cut is under way; the source of the rules and the kv end them. */
void placer_rules_free(struct placer_rules *rules);

/* A few times a second. A placer that is not in charge forgets the rules. */
void placer_rules_look(struct placer_rules *rules, bool in_charge);
/* Changes when the rules have, or when borders were cut: then a round is due. */
uint64_t placer_rules_version(const struct placer_rules *rules);
/* They are known, and neither a read nor a cut is under way. */
bool placer_rules_are_settled(const struct placer_rules *rules);

/* Tells `range`, which was made of `seen`, what the rules say of it. */
void placer_rules_apply(const struct placer_rules *rules, const struct census_range *seen,
                        struct allocator_range *range);
/* Begins to cut borders that the census lacks, one after the other, unless that is under way. */
void placer_rules_cut(struct placer_rules *rules, const struct census *census);

#endif
