/* latency.h - what a monitoring system computes from histograms and traces. Pure.
 *
 * Invariants
 *  1. A window counts only the requests that ended in it, even if a node restarted.
 *  2. A quantile lies in the bucket that holds its rank.
 *  3. Every instant of a request is charged to exactly one span.
 *  4. Of concurrent spans, the one that ends last is charged. */
#ifndef CAIRN_LATENCY_H
#define CAIRN_LATENCY_H

#include <stddef.h>
#include <stdint.h>

enum { LATENCY_BUCKETS_MAX = 40 };

/* A histogram as /metrics shows it. It has at least two buckets. */
struct latency_histogram {
    size_t bucket_count;
    double bounds[LATENCY_BUCKETS_MAX];    /* positive and ascending; the last is INFINITY */
    uint64_t at_most[LATENCY_BUCKETS_MAX]; /* requests that took at most bounds[i] */
};

/* Adds to `window` the requests that one node counted between two scrapes. All three have the same
 * bounds. If any count has fallen, the node has restarted and counted from zero. */
void latency_add_increase(struct latency_histogram *window, const struct latency_histogram *before,
                          const struct latency_histogram *after);
/* Estimates the q-quantile, 0 < q <= 1, by linear interpolation; the first bucket begins at 0.
 * Returns the highest finite bound for a rank in the last bucket, and NAN without requests. */
double latency_quantile(const struct latency_histogram *histogram, double q);

/* A span in the tree of its trace. Children are in any order, and may overlap each other or extend
 * beyond their parent. */
struct latency_span {
    uint64_t start_ns, end_ns; /* start_ns <= end_ns */
    struct latency_span *first_child, *next_sibling;
    uint64_t charged_ns; /* its own time on the critical path; initially 0 */
};

/* Of the children that start before `time_ns`, one that ends last. NULL if there is none. */
struct latency_span *latency_last_child(const struct latency_span *span, uint64_t time_ns);
/* Distributes the interval from `from_ns` to `until_ns`, which lies within the span, over the
 * `charged_ns` of the span and its descendants. */
void latency_charge(struct latency_span *span, uint64_t from_ns, uint64_t until_ns);

#endif
