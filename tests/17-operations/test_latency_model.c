/* test_latency_model.c - generated histograms, and generated traces against a look at each
 * instant. */
#include <inttypes.h>
#include <math.h>

#include "buf.h"
#include "latency.h"
#include "property.h"

enum { SPANS_MAX = 8, TICKS = 24 };

static struct latency_histogram draw_buckets(void) {
    struct latency_histogram histogram = {.bucket_count = 2 + draw_below(3)};
    if (draw_chance(5)) histogram.bucket_count = LATENCY_BUCKETS_MAX;
    double unit = draw_bool() ? 0.001 : 10;
    for (size_t i = 0; i < histogram.bucket_count; i++)
        histogram.bounds[i] = unit * (double)((i + 1) * (i + 1));
    histogram.bounds[histogram.bucket_count - 1] = INFINITY;
    return histogram;
}

/* Adds up to `most` requests to each bucket. */
static void draw_requests(struct latency_histogram *histogram, uint64_t most) {
    uint64_t added = 0;
    for (size_t i = 0; i < histogram->bucket_count; i++) {
        added += draw_bool() ? draw_u64(0, most) : 0;
        histogram->at_most[i] += added;
    }
}

static void note_counts(const char *name, const struct latency_histogram *histogram) {
    struct buf text = BUF_INIT;
    for (size_t i = 0; i < histogram->bucket_count; i++)
        buf_printf(&text, " %" PRIu64 " (<= %g)", histogram->at_most[i], histogram->bounds[i]);
    note("%s.at_most:%.*s", name, (int)text.len, (const char *)text.data);
    buf_deinit(&text);
}

PROPERTY_TEST("tracing.1", 1, any_scrapes_add_exactly_the_new_requests, 600) {
    const struct latency_histogram empty = draw_buckets();
    struct latency_histogram window = empty, before = empty;
    uint64_t most = draw_bool() ? UINT64_MAX / 256 : 3;
    draw_requests(&window, most);
    draw_requests(&before, most);
    struct latency_histogram after = draw_bool() ? empty : before, earlier = window;
    draw_requests(&after, most);
    note_counts("window", &window);
    note_counts("before", &before);
    note_counts("after", &after);
    latency_add_increase(&window, &before, &after);
    assert_model(1, empty.bucket_count, window.bucket_count);
    const struct latency_histogram *start = &before;
    for (size_t i = 0; i < empty.bucket_count; i++)
        if (after.at_most[i] < before.at_most[i]) start = &empty;
    for (size_t i = 0; i < empty.bucket_count; i++) {
        uint64_t expected = earlier.at_most[i] + after.at_most[i] - start->at_most[i];
        assert_holds(1, window.at_most[i] == expected,
                     "window.at_most[%zu] is %" PRIu64 " instead of %" PRIu64 "%s", i,
                     window.at_most[i], expected, start == &empty ? "; the node restarted" : "");
        assert_holds(1, window.bounds[i] == empty.bounds[i], "window.bounds[%zu] has changed", i);
    }
}

PROPERTY_TEST("tracing.2", 2, any_quantile_is_interpolated_in_the_bucket_of_its_rank, 1000) {
    struct latency_histogram histogram = draw_buckets();
    draw_requests(&histogram, draw_chance(20) ? UINT64_C(1) << 36 : 4);
    double q = (double)(64 - draw_below(64)) / 64; /* so that the rank is exact */
    size_t last = histogram.bucket_count - 1, bucket = last;
    double rank = q * (double)histogram.at_most[last];
    note_counts("histogram", &histogram);
    note("latency_quantile(&histogram, %g)", q);
    double actual = latency_quantile(&histogram, q);
    if (rank == 0) {
        assert_holds(2, isnan(actual), "the result is %g instead of NAN", actual);
        return;
    }
    while (bucket > 0 && (double)histogram.at_most[bucket - 1] >= rank)
        bucket--;
    double expected = bucket > 0 ? histogram.bounds[bucket - 1] : 0;
    double below = bucket > 0 ? (double)histogram.at_most[bucket - 1] : 0;
    double share = (rank - below) / ((double)histogram.at_most[bucket] - below);
    if (bucket < last) expected += share * (histogram.bounds[bucket] - expected);
    assert_holds(2, fabs(actual - expected) <= 1e-5 * histogram.bounds[last - 1],
                 "the result is %g instead of %g; the rank is %g", actual, expected, rank);
}

/* Times are origin_ns plus a multiple of tick_ns. */
struct tree {
    struct latency_span spans[SPANS_MAX];
    size_t parents[SPANS_MAX], count;
    uint64_t origin_ns, tick_ns;
};

static uint64_t time_of(const struct tree *tree, size_t tick) {
    return tree->origin_ns + tick * tree->tick_ns;
}

/* Without `ties`, no two siblings end together, so that the charges are determined. */
static void draw_tree(struct tree *tree, bool ties) {
    *tree = (struct tree){.count = 1, .tick_ns = draw_chance(20) ? UINT64_C(1) << 33 : 1};
    tree->origin_ns = draw_u64(0, UINT64_MAX - TICKS * tree->tick_ns);
    tree->spans[0] =
        (struct latency_span){.start_ns = time_of(tree, 0), .end_ns = time_of(tree, TICKS)};
    note("span 0: %" PRIu64 " to %" PRIu64, tree->spans[0].start_ns, tree->spans[0].end_ns);
    for (size_t i = 1; draw_more(i - 1, SPANS_MAX - 1); i++) {
        size_t parent = draw_bool() ? draw_below(tree->count) : 0, start = draw_below(TICKS + 1);
        struct latency_span span = {.start_ns = time_of(tree, start),
                                    .end_ns = time_of(tree, start + draw_below(TICKS + 1 - start)),
                                    .next_sibling = tree->spans[parent].first_child};
        const struct latency_span *tied = span.next_sibling;
        while (tied && tied->end_ns != span.end_ns)
            tied = tied->next_sibling;
        if (tied && !ties) continue;
        note("span %zu, now the first child of span %zu: %" PRIu64 " to %" PRIu64, tree->count,
             parent, span.start_ns, span.end_ns);
        tree->parents[tree->count] = parent;
        tree->spans[tree->count] = span;
        tree->spans[parent].first_child = &tree->spans[tree->count++];
    }
}

/* Of the children that start before `time_ns`, one that ends last; 0 if there is none. */
static size_t last_child(const struct tree *tree, size_t parent, uint64_t time_ns) {
    size_t last = 0;
    for (size_t i = 1; i < tree->count; i++)
        if (tree->parents[i] == parent && tree->spans[i].start_ns < time_ns &&
            (last == 0 || tree->spans[i].end_ns > tree->spans[last].end_ns))
            last = i;
    return last;
}

PROPERTY_TEST("tracing.3", 4, of_any_children_that_have_started_one_that_ends_last_is_found, 800) {
    struct tree tree;
    draw_tree(&tree, true);
    uint64_t time_ns = time_of(&tree, draw_below(TICKS + 1));
    note("latency_last_child(span 0, %" PRIu64 ")", time_ns);
    const struct latency_span *child = latency_last_child(&tree.spans[0], time_ns);
    size_t expected = last_child(&tree, 0, time_ns);
    size_t actual = child ? (size_t)(child - tree.spans) : 0;
    if (!child) {
        assert_holds(4, expected == 0, "the result is NULL instead of span %zu", expected);
        return;
    }
    assert_holds(4, expected != 0, "the result is span %zu instead of NULL", actual);
    assert_holds(4,
                 actual != 0 && tree.parents[actual] == 0 && child->start_ns < time_ns &&
                     child->end_ns == tree.spans[expected].end_ns,
                 "the result is span %zu instead of span %zu", actual, expected);
}

/* The span that the request waited for during the tick that ends at `time_ns`. */
static size_t waited_for(const struct tree *tree, size_t span, uint64_t time_ns) {
    size_t child = last_child(tree, span, time_ns);
    bool runs = child != 0 && tree->spans[child].end_ns >= time_ns;
    return runs ? waited_for(tree, child, time_ns) : span;
}

PROPERTY_TEST("tracing.4", 3, in_any_trace_each_instant_is_charged_to_the_span_it_waited_for,
              1500) {
    struct tree tree;
    uint64_t expected_ns[SPANS_MAX] = {0}, sum_ns = 0;
    bool ties = draw_chance(20);
    draw_tree(&tree, ties);
    size_t from = draw_below(TICKS / 2), until = TICKS - draw_below(TICKS + 1 - from);
    note("latency_charge(span 0, %" PRIu64 ", %" PRIu64 ")", time_of(&tree, from),
         time_of(&tree, until));
    latency_charge(&tree.spans[0], time_of(&tree, from), time_of(&tree, until));
    for (size_t tick = from + 1; tick <= until; tick++)
        expected_ns[waited_for(&tree, 0, time_of(&tree, tick))] += tree.tick_ns;
    for (size_t i = 0; i < tree.count; i++) {
        sum_ns += tree.spans[i].charged_ns;
        assert_holds(4, ties || tree.spans[i].charged_ns == expected_ns[i],
                     "span %zu is charged %" PRIu64 " instead of %" PRIu64, i,
                     tree.spans[i].charged_ns, expected_ns[i]);
    }
    assert_holds(3, sum_ns == (until - from) * tree.tick_ns,
                 "the charges add up to %" PRIu64 " instead of %" PRIu64, sum_ns,
                 (until - from) * tree.tick_ns);
}
