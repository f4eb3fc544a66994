/* range_splitter.h - ranges that have grown too large are cut, by whoever leads them.
 *
 * The size of a range is that of its keys and values, old versions included, before compression.
 * Each store counts what is written to it. When that may have brought a range over the limit, it is
 * measured (range_survey.h) and cut into pieces of half the limit. One range at a time.
 *
 * A survey leaves marks (store_marks.h). While nothing is deleted, they replace further surveys, so
 * a load splits its ranges without reading them. The pieces inherit their sizes and marks. Writes
 * during a split are counted for both pieces.
 *
 * A leader also measures what it knows nothing of, for the allocator needs sizes: small ranges at
 * once, large ones with pauses, so that a start does not set off the reading of the whole disk.
 * After deletions a range is measured again, once a minute at most. One that is idle is not.
 *
 * One task; no function here suspends. */
#ifndef CAIRN_RANGE_SPLITTER_H
#define CAIRN_RANGE_SPLITTER_H

#include "kv.h"
#include "metrics.h"
#include "ranges.h"

enum { RANGE_SIZE_DEFAULT = 64 * 1024 * 1024 };

struct range_splitter_options {
    struct env *env;
    struct metrics *metrics;
    struct ranges *ranges;
    struct kv *kv;
    uint64_t range_size_bytes; /* above it a range is split; 0: RANGE_SIZE_DEFAULT */
};

/* The options are copied. Runs on ranges_options.tasks. */
void range_splitter_start(const struct range_splitter_options *options);

/* What the range had when it was measured, and all that was written since: so it may be smaller by
 * now. A size that comes from marks may also be off by a few hundredths of the limit. */
uint64_t range_size_bytes(const struct local_range *range);
/* This node has not measured it. Then range_size_bytes is the engine's estimate, which may be far
 * too low: it counts compressed bytes, and may miss those in memory. */
bool range_size_is_guess(const struct local_range *range);

#endif
