/* latency.c - windows and quantiles of histograms, and the critical path of a trace. */
#include "latency.h"

#include <math.h>

static uint64_t earlier(uint64_t a, uint64_t b) { return a < b ? a : b; }

static uint64_t later(uint64_t a, uint64_t b) { return a > b ? a : b; }

void latency_add_increase(struct latency_histogram *window, const struct latency_histogram *before,
                          const struct latency_histogram *after) {
    bool restarted = false;
    for (size_t i = 0; i < window->bucket_count; i++)
        if (after->at_most[i] < before->at_most[i]) restarted = true;
    for (size_t i = 0; i < window->bucket_count; i++)
        window->at_most[i] += after->at_most[i] - (restarted ? 0 : before->at_most[i]);
}

double latency_quantile(const struct latency_histogram *histogram, double q) {
    size_t last = histogram->bucket_count - 1;
    if (histogram->at_most[last] == 0) return NAN;
    double rank = q * (double)histogram->at_most[last];
    double low = 0, below = 0;
    for (size_t i = 0; i < last; i++) {
        double high = histogram->bounds[i], count = (double)histogram->at_most[i];
        if (count >= rank) return low + (high - low) * (rank - below) / (count - below);
        low = high;
        below = count;
    }
    return low;
}

struct latency_span *latency_last_child(const struct latency_span *span, uint64_t time_ns) {
    struct latency_span *last = NULL;
    for (struct latency_span *child = span->first_child; child; child = child->next_sibling)
        if (child->start_ns < time_ns && (!last || child->end_ns > last->end_ns)) last = child;
    return last;
}

void latency_charge(struct latency_span *span, uint64_t from_ns, uint64_t until_ns) {
    while (until_ns > from_ns) {
        struct latency_span *child = latency_last_child(span, until_ns);
        if (child == NULL || child->end_ns <= from_ns) break;
        uint64_t start_ns = later(child->start_ns, from_ns);
        uint64_t end_ns = earlier(child->end_ns, until_ns);
        span->charged_ns += until_ns - end_ns;
        latency_charge(child, start_ns, end_ns);
        until_ns = start_ns;
    }
    span->charged_ns += until_ns - from_ns;
}
