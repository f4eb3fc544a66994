/* clock_steps.c - period i lies between the steps i - 1 and i. */
#include "clock_steps.h"

#include <stdckdint.h>
#include <string.h>

#include "codec.h"

enum { SLOWDOWN = 16 }; /* timestamps that are ahead lose one part in this many */

static struct clock_step start_of(const struct clock_steps *steps, size_t period) {
    return period > 0 ? steps->items[period - 1] : (struct clock_step){0};
}

static uint64_t timestamp_in(struct clock_step start, uint64_t time_ns) {
    uint64_t passed_ns = time_ns > start.after_ns ? time_ns - start.after_ns : 0;
    uint64_t slowed_ns = 0;
    if (ckd_add(&slowed_ns, start.timestamp_ns, passed_ns - passed_ns / SLOWDOWN))
        return UINT64_MAX;
    return slowed_ns > time_ns ? slowed_ns : time_ns;
}

static bool contains(const struct clock_steps *steps, size_t period, uint64_t time_ns) {
    return time_ns >= start_of(steps, period).after_ns &&
           (period == steps->count || time_ns <= steps->items[period].before_ns);
}

static bool is_trusted(const struct clock_steps *steps, size_t period) {
    if (period == 0 && steps->count == CLOCK_STEPS_MAX) return false;
    uint64_t sum_ns = 0; /* modulo 2^64 */
    for (size_t i = period; i < steps->count; i++)
        sum_ns += steps->items[i].after_ns - steps->items[i].before_ns;
    return sum_ns < CLOCK_STEP_MIN_NS || -sum_ns < CLOCK_STEP_MIN_NS;
}

struct clock_step clock_steps_last(const struct clock_steps *steps) {
    return start_of(steps, steps->count);
}

void clock_steps_add(struct clock_steps *steps, uint64_t before_ns, uint64_t after_ns) {
    struct clock_step last = clock_steps_last(steps);
    struct clock_step step = {before_ns, after_ns, timestamp_in(last, before_ns)};
    if (step.timestamp_ns == last.timestamp_ns) step.timestamp_ns++;
    if (steps->count == CLOCK_STEPS_MAX)
        memmove(steps->items, steps->items + 1, --steps->count * sizeof step);
    steps->items[steps->count++] = step;
}

bool clock_steps_cancel_out(const struct clock_steps *steps) {
    for (size_t period = 0; period < steps->count; period++)
        if (is_trusted(steps, period)) return true;
    return false;
}

uint64_t clock_steps_timestamp_ns(const struct clock_steps *steps, uint64_t time_ns) {
    return timestamp_in(clock_steps_last(steps), time_ns);
}

bool clock_steps_convert(const struct clock_steps *steps, uint64_t time_ns, hlc_timestamp *out) {
    *out = hlc_from_wall(time_ns);
    bool trusted = false;
    for (size_t period = 0; period <= steps->count; period++) {
        if (!contains(steps, period, time_ns) || (trusted && !is_trusted(steps, period))) continue;
        *out = hlc_from_wall(timestamp_in(start_of(steps, period), time_ns));
        trusted = is_trusted(steps, period);
    }
    return trusted;
}

uint64_t clock_steps_time_ns(const struct clock_steps *steps, hlc_timestamp timestamp) {
    uint64_t timestamp_ns = hlc_to_wall_ns(timestamp);
    size_t period = steps->count;
    while (timestamp_ns < start_of(steps, period).timestamp_ns)
        period--;
    struct clock_step start = start_of(steps, period);
    uint64_t passed_ns = timestamp_ns - start.timestamp_ns;
    uint64_t time_ns = start.after_ns + passed_ns + passed_ns / (SLOWDOWN - 1);
    return time_ns < timestamp_ns ? time_ns : timestamp_ns;
}

uint64_t clock_steps_elapsed_ns(const struct clock_steps *steps, hlc_timestamp from,
                                hlc_timestamp to) {
    uint64_t from_ns = hlc_to_wall_ns(from), to_ns = hlc_to_wall_ns(to);
    uint64_t elapsed_ns = to_ns > from_ns ? to_ns - from_ns : 0;
    for (size_t i = 0; i < steps->count; i++) {
        const struct clock_step *step = &steps->items[i];
        uint64_t start_ns = step->timestamp_ns > from_ns ? step->timestamp_ns : from_ns;
        uint64_t end_ns = step->after_ns < to_ns ? step->after_ns : to_ns;
        if (start_ns < end_ns) elapsed_ns -= end_ns - start_ns;
    }
    return elapsed_ns;
}

void clock_steps_encode(const struct clock_steps *steps, struct buf *out) {
    for (size_t i = 0; i < steps->count; i++) {
        put_u64le(out, steps->items[i].before_ns);
        put_u64le(out, steps->items[i].after_ns);
        put_u64le(out, steps->items[i].timestamp_ns);
    }
}

bool clock_steps_decode(struct slice bytes, struct clock_steps *out) {
    struct reader input = reader_of(bytes);
    for (out->count = 0; input.len > 0 && out->count < CLOCK_STEPS_MAX; out->count++) {
        struct clock_step *step = &out->items[out->count];
        step->before_ns = get_u64le(&input);
        step->after_ns = get_u64le(&input);
        step->timestamp_ns = get_u64le(&input);
        if (step->timestamp_ns <= clock_steps_last(out).timestamp_ns) return false;
    }
    return reader_done(&input);
}
