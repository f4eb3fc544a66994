/* Quantiles of histograms, and the critical path of a trace (latency.h). */
#include <math.h>

#include "harness.h"
#include "latency.h"

#define COUNTS(...) (&(struct latency_histogram){4, {10, 20, 40, INFINITY}, {__VA_ARGS__}})
#define SPAN(start, end) ((struct latency_span){.start_ns = (start), .end_ns = (end)})

static void expect_counts(const struct latency_histogram *expected,
                          const struct latency_histogram *window, const char *when) {
    for (size_t i = 0; i < expected->bucket_count; i++)
        if (window->at_most[i] != expected->at_most[i])
            fail_msg("%s, the window has %lld requests of at most %g, not %lld", when,
                     (long long)window->at_most[i], expected->bounds[i],
                     (long long)expected->at_most[i]);
}

TEST("tracing.1", 1, a_window_sums_the_increases_of_all_nodes) {
    struct latency_histogram *window = COUNTS(0);
    latency_add_increase(window, COUNTS(5, 6, 7, 8), COUNTS(5, 8, 10, 12));
    expect_counts(COUNTS(0, 2, 3, 4), window, "after the first node");
    latency_add_increase(window, COUNTS(1, 1, 1, 1), COUNTS(2, 2, 2, 2));
    expect_counts(COUNTS(1, 3, 4, 5), window, "after the second node");
}

TEST("tracing.1", 1, a_restart_resets_every_bucket) {
    struct latency_histogram *window = COUNTS(0);
    latency_add_increase(window, COUNTS(1, 8, 8, 8), COUNTS(2, 3, 9, 9));
    expect_counts(COUNTS(2, 3, 9, 9), window, "after a restart that lowered only one count");
    latency_add_increase(window, COUNTS(0, 0, 0, 8), COUNTS(1, 1, 1, 1));
    expect_counts(COUNTS(3, 4, 10, 10), window, "after a restart that lowered only the total");
}

static void expect_quantile(double expected, const struct latency_histogram *histogram, double q,
                            const char *rank) {
    double quantile = latency_quantile(histogram, q);
    if (!(fabs(quantile - expected) < 1e-6))
        fail_msg("the rank is %s, so the %g-quantile is %g, not %g", rank, q, expected, quantile);
}

TEST("tracing.2", 2, a_quantile_is_interpolated_within_its_bucket) {
    expect_quantile(5, COUNTS(50, 80, 100, 100), 0.25, "halfway through the first bucket");
    expect_quantile(30, COUNTS(50, 80, 100, 100), 0.9, "halfway through the bucket from 20 to 40");
    expect_quantile(15, COUNTS(0, 1, 1, 1), 0.5, "half of the only request");
    expect_quantile(10, COUNTS(4, 4, 8, 8), 0.5, "at the very end of the first bucket");
    expect_quantile(20, COUNTS(4, 8, 8, 8), 1, "that of the last request");
}

TEST("tracing.2", 2, a_quantile_claims_no_more_than_the_buckets_show) {
    expect_quantile(40, COUNTS(50, 50, 50, 100), 0.99, "in the bucket without a bound");
    if (!isnan(latency_quantile(COUNTS(0), 0.5)))
        fail_msg("a window without requests has a median");
}

static void adopt(struct latency_span *parent, struct latency_span *child) {
    child->next_sibling = parent->first_child;
    parent->first_child = child;
}

TEST("tracing.3", 4, the_last_child_is_the_one_that_ends_last) {
    struct latency_span root = SPAN(0, 100), early = SPAN(5, 20), slow = SPAN(10, 90),
                        late = SPAN(30, 40);
    adopt(&root, &early);
    adopt(&root, &slow);
    adopt(&root, &late);
    if (latency_last_child(&root, 100) != &slow)
        fail_msg("of children 5-20, 10-90 and 30-40, the parent waited longest for 10-90");
    if (latency_last_child(&root, 50) != &slow)
        fail_msg("a child that still runs at 50 is ignored");
    if (latency_last_child(&root, 10) != &early) fail_msg("only the child 5-20 starts before 10");
    if (latency_last_child(&root, 5) != NULL) fail_msg("no child starts before 5");
}

static void expect_charge(uint64_t expected_ns, const struct latency_span *span, const char *what) {
    if (span->charged_ns != expected_ns)
        fail_msg("%s (%d-%d) is charged %lld, not %d", what, (int)span->start_ns, (int)span->end_ns,
                 (long long)span->charged_ns, (int)expected_ns);
}

TEST("tracing.4", 4, parallel_calls_are_charged_to_the_slower_one) {
    struct latency_span root = SPAN(0, 100), read = SPAN(5, 20), fast = SPAN(30, 60),
                        slow = SPAN(35, 90), fsync = SPAN(40, 80);
    adopt(&root, &fast);
    adopt(&root, &slow);
    adopt(&root, &read);
    adopt(&slow, &fsync);
    latency_charge(&root, 0, 100);
    expect_charge(40, &fsync, "the fsync in the lesson's table");
    expect_charge(15, &slow, "the slower call");
    expect_charge(5, &fast, "the faster of two parallel calls");
    expect_charge(15, &read, "the read");
    expect_charge(25, &root, "the statement");
}

TEST("tracing.4", 3, a_child_is_charged_only_within_its_parent) {
    struct latency_span root = SPAN(50, 100), skewed = SPAN(40, 60), fsync = SPAN(90, 500);
    adopt(&root, &skewed);
    adopt(&root, &fsync);
    latency_charge(&root, 50, 100);
    expect_charge(10, &fsync, "a child that outlives its parent");
    expect_charge(10, &skewed, "a child that seems to start before its parent");
    expect_charge(30, &root, "the parent");
}
