/* test_read_set_model.c - read sets against a mask with a bit for each key that was read. */
#include <stdio.h>
#include <string.h>

#include "property.h"
#include "read_set.h"
#include "txn_internal.h"
#include "txn_stage.h"

/* An index of KEYS stands for the empty end. */
enum { KEYS = 10 };

#define KEY(text) {(const uint8_t *)(text), sizeof(text) - 1}
static const struct slice keys[KEYS + 1] = {KEY(""),  KEY("b"), KEY("d"), KEY("e"),
                                            KEY("f"), KEY("h"), KEY("m"), KEY("m\0"),
                                            KEY("t"), KEY("w"), KEY("")};

static unsigned mask_of(size_t start, size_t end) { return (1u << end) - (1u << start); }

static void check_coverage(const struct read_set *set, unsigned expected, int invariant) {
    for (size_t key = 0; key < KEYS; key++) {
        bool is_covered = false;
        for (size_t i = 0; i < set->count; i++)
            is_covered |= span_contains(&set->spans[i], keys[key]);
        assert_holds(invariant, is_covered == (expected >> key & 1), "the read set %s %s",
                     is_covered ? "needlessly covers" : "does not cover", quoted(keys[key]));
    }
    for (size_t i = 0; i < set->count; i++)
        assert_model(0, 0, set->spans[i].space);
}

struct modelled_set {
    struct read_set set;
    unsigned covered;
};

static void add_range(struct modelled_set *model, size_t start, size_t end) {
    const struct read_set *set = &model->set;
    const struct span *last = set->count > 0 ? &set->spans[set->count - 1] : NULL;
    bool adjoins = last && !last->point &&
                   ((start > 0 && slice_equal(last->end, keys[start])) ||
                    (end < KEYS && slice_equal(last->start, keys[end])));
    size_t count = set->count;
    uint8_t bounds[2][2];
    memcpy(bounds[0], keys[start].data, keys[start].len);
    memcpy(bounds[1], keys[end].data, keys[end].len);
    note("read_set_add_range(set, %s, %s), and the bounds' memory is reused", quoted(keys[start]),
         quoted(keys[end]));
    read_set_add_range(&model->set, slice_of(bounds[0], keys[start].len),
                       slice_of(bounds[1], keys[end].len));
    memset(bounds, '?', sizeof(bounds));
    check_coverage(set, model->covered |= mask_of(start, end), 2);
    if (adjoins) assert_model(0, count, set->count);
}

static void add_key(struct modelled_set *model, size_t key) {
    note("read_set_add_key(set, %s)", quoted(keys[key]));
    read_set_add_key(&model->set, keys[key]);
    model->covered |= 1u << key;
}

static void compact(struct modelled_set *model) {
    note("read_set_compact(set), which calls join");
    read_set_compact(&model->set);
    check_coverage(&model->set, model->covered, 2);
}

static void add_and_compact(unsigned compact_percent) {
    struct modelled_set model = {0};
    read_set_init(&model.set);
    for (size_t i = 0; draw_more(i, 6); i++) {
        size_t start = draw_below(KEYS), length = draw_below(4);
        if (length == 0)
            add_key(&model, start);
        else
            add_range(&model, start, start + length < KEYS ? start + length : KEYS);
        if (compact_percent > 0 && draw_chance(compact_percent)) compact(&model);
    }
    read_set_deinit(&model.set);
}

PROPERTY_TEST("phantoms.1", 2, a_read_set_covers_exactly_what_was_added, 1500) {
    add_and_compact(0);
}

PROPERTY_TEST("phantoms.3", 2, joining_spans_that_overlap_changes_no_coverage, 500) {
    add_and_compact(50);
}

RANDOM_TEST("phantoms.3", 2, the_read_set_of_the_worked_trace_has_the_spans_that_the_lesson_shows) {
    enum { B = 1, D, E, F, H, M, T = 8, W };
    struct modelled_set model = {0};
    read_set_init(&model.set);
    add_range(&model, B, D);
    add_range(&model, D, F);
    add_key(&model, M);
    add_key(&model, T);
    add_key(&model, W);
    add_range(&model, E, H);
    assert_int_equal(5, model.set.count);
    compact(&model);
    assert_int_equal(4, model.set.count);
    read_set_deinit(&model.set);
}

PROPERTY_TEST("phantoms.2", 1, a_scan_adds_to_the_read_set_exactly_what_its_level_requires, 80) {
    static const char *const levels[] = {"TXN_SERIALIZABLE", "TXN_SNAPSHOT", "TXN_READ_COMMITTED"};
    size_t start = draw_below(KEYS), end = KEYS - draw_below(KEYS - start), level = draw_below(3);
    unsigned rows = 0;
    stage_open((struct node_options){0});
    for (size_t key = 1; key < KEYS; key++) {
        if (keys[key].len > 1 || !draw_bool()) continue;
        note("the row %s exists", quoted(keys[key]));
        somebody_writes((const char *)keys[key].data, "v");
        rows |= 1u << key;
    }
    struct txn_scan what = {.start = keys[start], .end = keys[end], .reverse = draw_bool()};
    what.page_rows = (uint32_t)draw_below(3);
    what.flags = draw_bool() ? TXN_FOR_UPDATE : 0;
    struct txn *txn = begins();
    txn_isolate(txn, (enum txn_isolation)level);
    note("a scan of [%s, %s) at %s, with reverse %d, page_rows %u and locked %d",
         quoted(what.start), quoted(what.end), levels[level], what.reverse, what.page_rows,
         what.flags != 0);
    scans(txn, what);
    unsigned kept = level == TXN_SERIALIZABLE ? ~0u : what.flags != 0 ? rows : 0;
    check_coverage(&txn->reads, mask_of(start, end) & kept, level == TXN_SERIALIZABLE ? 1 : 3);
    stage_close();
}

/* ---- a full set. Span n is the key n, or the keys from n to below n with "~" appended -------- */

static struct span numbered_span(size_t n, unsigned ranges, char text[8]) {
    snprintf(text, 8, "%05zu~", n);
    struct span span = span_range(0, slice_of(text, 5), slice_of(text, 6));
    span.point = !(ranges >> n % 8 & 1);
    return span;
}

/* Returns the number of the first span that `joined` does not cover. */
static size_t check_joined(const struct span *joined, size_t first, size_t count, unsigned ranges) {
    char text[8];
    size_t n = first;
    assert_holds(2, slice_equal(numbered_span(n, ranges, text).start, joined->start),
                 "the next span should start at \"%.5s\", and starts at %s", text,
                 quoted(joined->start));
    while (n + 1 < count && !joined->point &&
           slice_compare(numbered_span(n + 1, ranges, text).start, joined->end) <= 0)
        n++;
    struct span last = numbered_span(n, ranges, text);
    if (last.point) text[5] = '\0';
    assert_holds(2, joined->point ? last.point && n == first : slice_equal(last.end, joined->end),
                 "the span from %s should end at %s, and ends at %s", quoted(joined->start),
                 quoted(last.end), joined->point ? "its start" : quoted(joined->end));
    return n + 1;
}

PROPERTY_TEST("phantoms.4", 2,
              joined_neighbours_cover_all_that_was_read_and_end_with_the_last_of_them, 6) {
    struct read_set set;
    unsigned ranges = (unsigned)draw_below(256);
    size_t count = READ_SET_MAX - draw_below(4), next = 0;
    char text[8];
    note("%zu spans are read; span n is an interval if bit n %% 8 of 0x%x is set, and else a key",
         count, ranges);
    read_set_init(&set);
    for (size_t i = 0; i <= READ_SET_MAX; i++) {
        struct span span = numbered_span(i % count, ranges, text);
        if (span.point)
            read_set_add_key(&set, span.start);
        else
            read_set_add_range(&set, span.start, span.end);
    }
    assert_holds(0, set.count <= READ_SET_MAX / 2 + 1, "the full set still has %zu spans",
                 set.count);
    for (size_t i = 0; i + 1 < set.count; i++) /* the last one came after the join */
        next = check_joined(&set.spans[i], next, count, ranges);
    assert_holds(2, next == count, "the spans from number %zu on are no longer covered", next);
    read_set_deinit(&set);
}
