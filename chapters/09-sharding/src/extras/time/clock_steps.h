/* clock_steps.h - the steps of the cluster's time, and how they map times of day to timestamps.
 *
 * The cluster's time (cluster_time.h) steps when a majority of wall clocks does. Timestamps cannot
 * go back, so after a backward step they are ahead of it. They then advance at 15/16 of its rate
 * until it has caught up.
 *
 * The steps divide history into periods. A period is *trusted* if the steps after it add up to
 * nothing, so that its clock agrees with today's. The current period always is. Of any other,
 * nobody can tell whether its clock was wrong or the step was, so its times of day are refused.
 *
 * All times are nanoseconds since 1970. Pure. */
#ifndef CAIRN_CLOCK_STEPS_H
#define CAIRN_CLOCK_STEPS_H

#include "buf.h"
#include "hlc.h"

/* A smaller change of the time is not a step. */
#define CLOCK_STEP_MIN_NS UINT64_C(1000000000)
/* Timestamps may be this far ahead without a step: a new leader starts at the old bound, which
 * clock_bound and slow disks can push 15 seconds ahead. */
#define CLOCK_LEAD_MAX_NS (16 * CLOCK_STEP_MIN_NS)

enum { CLOCK_STEPS_MAX = 16 };

struct clock_step {
    uint64_t before_ns, after_ns; /* the cluster's time */
    uint64_t timestamp_ns;        /* where timestamps stood; increases from step to step */
};

/* Oldest first. Zero-filled: timestamps have always been the time of day. */
struct clock_steps {
    struct clock_step items[CLOCK_STEPS_MAX];
    size_t count;
};

/* Appends a step. A full list drops its oldest step; the time before the first remaining step is
 * then no longer trusted. */
void clock_steps_add(struct clock_steps *steps, uint64_t before_ns, uint64_t after_ns);
/* Returns the newest step, or a zero-filled one if there is none. */
struct clock_step clock_steps_last(const struct clock_steps *steps);
/* Whether a period before the current one is trusted: the last step undid earlier ones. */
bool clock_steps_cancel_out(const struct clock_steps *steps);

/* The value that timestamps have at `time_ns`, which lies in the current period. */
uint64_t clock_steps_timestamp_ns(const struct clock_steps *steps, uint64_t time_ns);
/* The timestamp of a time in any period. False unless a trusted period contains the time; *out is
 * then the timestamp at which the cluster's clock last showed it, or passed over it. */
bool clock_steps_convert(const struct clock_steps *steps, uint64_t time_ns, hlc_timestamp *out);
/* What the cluster's clock showed at a timestamp. */
uint64_t clock_steps_time_ns(const struct clock_steps *steps, hlc_timestamp timestamp);
/* The time between two timestamps, less what timestamps skipped at forward steps. */
uint64_t clock_steps_elapsed_ns(const struct clock_steps *steps, hlc_timestamp from,
                                hlc_timestamp to);

/* Appends the three fields of each step, as u64le. */
void clock_steps_encode(const struct clock_steps *steps, struct buf *out);
/* False if the bytes are malformed. */
bool clock_steps_decode(struct slice bytes, struct clock_steps *out) MUST_CHECK;

#endif
