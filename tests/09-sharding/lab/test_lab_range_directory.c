/* test_lab_range_directory.c - grades the lab against a sorted array. A test's step is its group.
 *
 * The model's keys are numbers. 0 and END both stand for the empty key. */
#include "range_directory.h"

#include <stdio.h>

#include "lab_meter.h"
#include "mem.h"
#include "property.h"

enum { END = 99999, PUTS_MAX = 120, KEY_BYTES = 12, TEXT_BYTES = 160 };
enum group { DISJOINT = 1, LOOKUPS, EPOCHS };

struct model_range {
    unsigned start, end;
    uint64_t id, epoch, leader;
};

struct model {
    struct range_directory *directory;
    struct model_range ranges[PUTS_MAX];
    size_t count;
};

/* The first keys include prefixes of one another, zero bytes, and bytes with the high bit set. */
static struct slice key_of(unsigned number, char out[KEY_BYTES]) {
    const struct slice first[] = {
        SLICE_EMPTY,         SLICE_LITERAL("a"),    SLICE_LITERAL("b"),    SLICE_LITERAL("c"),
        SLICE_LITERAL("d"),  SLICE_LITERAL("d\0"),  SLICE_LITERAL("d\0x"), SLICE_LITERAL("d\0y"),
        SLICE_LITERAL("dd"), SLICE_LITERAL("d\xff")};
    if (number == END) return SLICE_EMPTY;
    if (number < ARRAY_LEN(first)) return first[number];
    return slice_of(out, (size_t)snprintf(out, KEY_BYTES, "k%05u", number));
}

static struct range_descriptor *descriptor_of(const struct model_range *range) {
    char start[KEY_BYTES], end[KEY_BYTES];
    struct range_descriptor descriptor = {.id = range->id,
                                          .start = key_of(range->start, start),
                                          .end = key_of(range->end, end),
                                          .epoch = range->epoch,
                                          .replicas = {{.node_id = 7}},
                                          .replica_count = 1};
    return range_descriptor_copy(&descriptor);
}

static const char *describe(const struct range_descriptor *range, char out[TEXT_BYTES]) {
    char start[32], end[32];
    if (!range) return "NULL";
    snprintf(out, TEXT_BYTES, "{id %ju, [\"%s\", \"%s\"), epoch %ju}", (uintmax_t)range->id,
             slice_print(range->start, start, sizeof(start)),
             slice_print(range->end, end, sizeof(end)), (uintmax_t)range->epoch);
    return out;
}

static bool matches(const struct model_range *expected, const struct range_entry *entry) {
    char key[KEY_BYTES];
    if (!expected || !entry) return !expected && !entry;
    return entry->range->id == expected->id && entry->range->epoch == expected->epoch &&
           slice_equal(entry->range->start, key_of(expected->start, key)) &&
           slice_equal(entry->range->end, key_of(expected->end, key));
}

static void expect_entry(const char *call, const struct model_range *expected,
                         const struct range_entry *entry) {
    char actual_text[TEXT_BYTES], expected_text[TEXT_BYTES];
    assert_holds(0, matches(expected, entry), "%s\n  is %s, expected %s", call,
                 describe(entry ? entry->range : NULL, actual_text),
                 describe(expected ? descriptor_of(expected) : NULL, expected_text));
    if (!entry) return;
    assert_holds(0, entry->leader == expected->leader, "the leader of %s\n  is %ju, expected %ju",
                 describe(entry->range, actual_text), (uintmax_t)entry->leader,
                 (uintmax_t)expected->leader);
    assert_model(0, 1, entry->range->replica_count);
    assert_model(0, 7, entry->range->replicas[0].node_id);
}

/* Collects the entries first, because all must stay valid until the next put. */
static void check_contents(const struct model *model) {
    const struct range_directory *directory = model->directory;
    const struct range_entry *entries[PUTS_MAX + 1] = {range_directory_next(directory, NULL)};
    for (size_t i = 0; i < model->count && entries[i]; i++)
        entries[i + 1] = range_directory_next(directory, entries[i]);
    for (size_t i = 0; i <= model->count; i++) {
        char call[TEXT_BYTES];
        snprintf(call, sizeof(call), "entry %zu of an iteration with range_directory_next", i + 1);
        expect_entry(call, i < model->count ? &model->ranges[i] : NULL, entries[i]);
    }
    assert_model(0, model->count, range_directory_count(directory));
    range_directory_check_invariants(directory);
}

static void check_lookup(const struct model *model, unsigned number, bool before) {
    char bytes[KEY_BYTES], call[TEXT_BYTES];
    struct slice key = key_of(number, bytes);
    const char *flag = before ? "true" : "false";
    if (before) number = (number == 0 ? END : number) - 1;
    const struct model_range *below = NULL;
    for (size_t i = 0; i < model->count && model->ranges[i].start <= number; i++)
        below = &model->ranges[i];
    snprintf(call, sizeof(call), "range_directory_below(directory, %s, %s)", quoted(key), flag);
    expect_entry(call, below, range_directory_below(model->directory, key, before));
    snprintf(call, sizeof(call), "range_directory_find(directory, %s, %s)", quoted(key), flag);
    expect_entry(call, below && number < below->end ? below : NULL,
                 range_directory_find(model->directory, key, before));
}

static void put(struct model *model, struct model_range added, enum group group) {
    size_t first = 0, same_id = 0;
    while (first < model->count && model->ranges[first].end <= added.start)
        first++;
    size_t end = first;
    bool is_newer = true;
    for (; end < model->count && model->ranges[end].start < added.end; end++) {
        is_newer &= model->ranges[end].epoch < added.epoch;
        if (model->ranges[end].id != added.id) continue;
        added.leader = model->ranges[end].leader;
        same_id++;
    }
    if (same_id > 1 || (end > first && group < EPOCHS)) return;

    char text[TEXT_BYTES];
    struct range_directory *directory = model->directory;
    struct range_descriptor *range = descriptor_of(&added);
    note("range_directory_put(directory, %s)", describe(range, text));
    assert_model(2, is_newer, range_directory_put(directory, range));
    memset(range, 0xee, sizeof(*range));
    mem_free(range);
    if (!is_newer) return;
    memmove(model->ranges + first + 1, model->ranges + end, (model->count - end) * sizeof(added));
    model->ranges[first] = added;
    model->count = model->count + 1 - (end - first);
}

/* Sets an entry's leader, or puts a descriptor that borrows the entry's keys. */
static void use_entry(struct model *model, enum group group) {
    char key[KEY_BYTES], text[TEXT_BYTES];
    struct range_directory *directory = model->directory;
    struct model_range *range = &model->ranges[draw_below(model->count)];
    check_lookup(model, range->start, false);
    struct range_entry *entry = range_directory_find(directory, key_of(range->start, key), false);
    if (group < EPOCHS || !draw_chance(20)) {
        entry->leader = range->leader = draw_chance(10) ? UINT64_MAX : 1 + draw_below(3);
        note("entry->leader = %ju, in %s", (uintmax_t)range->leader, describe(entry->range, text));
        return;
    }
    struct range_descriptor newer = *entry->range;
    newer.epoch = ++range->epoch;
    note("range_directory_put(directory, %s), with the old entry's key slices",
         describe(&newer, text));
    assert_model(2, true, range_directory_put(directory, &newer));
}

static void check_history(enum group group, unsigned keys, size_t puts) {
    lab_allow(LAB_SMALL_CASE_STEPS);
    note("directory = range_directory_new()");
    struct model model = {.directory = range_directory_new()};
    struct model other = {.directory = range_directory_new()};
    for (size_t i = 0; draw_more(i, puts); i++) {
        lab_allow(LAB_SMALL_CASE_STEPS);
        struct model_range range = {.start = (unsigned)draw_below(keys)};
        range.end = range.start + 1 + (unsigned)draw_below(draw_chance(30) ? 12 : 2);
        if (range.end >= keys) range.end = END;
        range.id = 1 + draw_below(4);
        if (draw_chance(10)) range.id += UINT64_C(1) << 32;
        range.epoch = 1 + draw_below(4 + i);
        if (draw_chance(3)) range.epoch <<= 32;
        put(&model, range, group);
        check_contents(&model);
        if (group >= LOOKUPS && draw_bool()) use_entry(&model, group);
    }
    check_contents(&model);
    for (unsigned key = 0; group >= LOOKUPS && key <= keys; key++) {
        check_lookup(&model, key, false);
        check_lookup(&model, key, true);
    }
    note("a second directory is still empty; both are freed");
    check_contents(&other);
    range_directory_free(other.directory);
    range_directory_free(model.directory);
    range_directory_free(NULL);
}

PROPERTY_TEST("1", 1, disjoint_ranges_are_listed_in_key_order, 100) {
    check_history(DISJOINT, 12, 10);
}

PROPERTY_TEST("2", 1, lookups_respect_boundaries_and_gaps, 100) { check_history(LOOKUPS, 12, 10); }

/* A boundary is the key of a row, and the rows of one index share a prefix. */
EXHAUSTIVE_TEST("2", 1, long_boundaries_may_differ_only_in_their_last_byte) {
    enum { RANGES = 3, LONGEST = 16 * 1024 };
    static const size_t lengths[] = {20, 300, LONGEST};
    static uint8_t keys[RANGES + 1][LONGEST];
    size_t len = draw_from(lengths);
    memset(keys, 'k', sizeof(keys));
    for (unsigned i = 0; i <= RANGES; i++)
        keys[i][len - 1] = (uint8_t)i;
    note("%d adjacent ranges have boundaries of %zu bytes", RANGES, len);
    lab_allow(10 * (uint64_t)LAB_SMALL_CASE_STEPS);
    struct range_directory *directory = range_directory_new();
    for (unsigned i = 0; i < RANGES; i++) {
        struct range_descriptor range = {.id = i + 1,
                                         .start = slice_of(keys[i], len),
                                         .end = slice_of(keys[i + 1], len),
                                         .epoch = 1};
        assert_model(1, true, range_directory_put(directory, &range));
    }
    for (unsigned i = 0; i < RANGES; i++) {
        struct range_entry *entry = range_directory_find(directory, slice_of(keys[i], len), false);
        assert_holds(1, entry && entry->range->id == i + 1, "range %u is not found by its start",
                     i + 1);
        entry = range_directory_find(directory, slice_of(keys[i + 1], len), true);
        assert_holds(1, entry && entry->range->id == i + 1, "range %u is not found before its end",
                     i + 1);
    }
    range_directory_free(directory);
}

PROPERTY_TEST("3", 2, a_descriptor_evicts_all_that_it_overlaps_or_is_rejected, 400) {
    check_history(EPOCHS, 12, 12);
}

PROPERTY_TEST("3", 2, long_histories_agree_with_the_model, 20) {
    check_history(EPOCHS, 150, PUTS_MAX);
}

/* ---- many ranges, and cost ------------------------------------------------------------------ */

enum { SAMPLES = 200, STRIDE = 7919 /* a prime, for visiting all numbers out of order */ };

static struct model_range numbered(unsigned start, unsigned width, uint64_t epoch) {
    return (struct model_range){
        .start = start, .end = start + width, .id = start + 1, .epoch = epoch};
}

static void put_numbered(struct range_directory *directory, struct model_range added,
                         bool is_newer) {
    struct range_descriptor *range = descriptor_of(&added);
    assert_model(2, is_newer, range_directory_put(directory, range));
    mem_free(range);
}

TEST("3", 2, one_descriptor_may_overlap_many_entries) {
    enum { COUNT = 1100 };
    struct range_directory *directory = range_directory_new();
    lab_allow(100 * (uint64_t)LAB_SMALL_CASE_STEPS);
    note("%d adjacent ranges are put", COUNT);
    for (unsigned i = 0; i < COUNT; i++)
        put_numbered(directory, numbered(i, 1, i + 1), true);
    note("a descriptor overlaps them all, and is newer than all but the last");
    put_numbered(directory, numbered(0, COUNT, COUNT), false);
    assert_model(2, COUNT, range_directory_count(directory));
    note("another is newer than all of them");
    put_numbered(directory, numbered(0, COUNT, COUNT + 1), true);
    assert_model(2, 1, range_directory_count(directory));
    range_directory_check_invariants(directory);
    range_directory_free(directory);
}

/* Valid until the next call. */
static const char *label(const char *operation, const char *order) {
    static char text[TEXT_BYTES];
    snprintf(text, sizeof(text), "steps per %s, built %s", operation, order);
    return text;
}

static void measure_reads(const char *order, const struct range_directory *directory, unsigned size,
                          uint64_t epoch) {
    char key[KEY_BYTES];
    lab_measure_begin(label("lookup", order), 4 * SAMPLES);
    for (unsigned i = 0; i < SAMPLES; i++) {
        struct model_range range = numbered(i * STRIDE % size, 1, epoch);
        struct model_range last = numbered(size - 1, 1, epoch);
        expect_entry("range_directory_find", &range,
                     range_directory_find(directory, key_of(range.start, key), false));
        expect_entry("range_directory_find", &range,
                     range_directory_find(directory, key_of(range.end, key), true));
        expect_entry("range_directory_below", &range,
                     range_directory_below(directory, key_of(range.start, key), false));
        expect_entry("range_directory_below", &last,
                     range_directory_below(directory, SLICE_EMPTY, true));
    }
    lab_measure_end();
    lab_measure_begin(label("next", order), size);
    const struct range_entry *entry = NULL;
    for (unsigned i = 0; i < size; i++) {
        struct model_range range = numbered(i, 1, epoch);
        entry = range_directory_next(directory, entry);
        expect_entry("range_directory_next", &range, entry);
    }
    lab_measure_end();
}

static struct range_directory *measure_puts(const char *order, unsigned size, unsigned stride) {
    struct range_directory *directory = range_directory_new();
    lab_measure_begin(label("put", order), size);
    for (unsigned i = 0; i < size; i++)
        put_numbered(directory, numbered(i * stride % size, 1, 1), true);
    lab_measure_end();
    measure_reads(order, directory, size, 1);
    return directory;
}

/* A table that grows at its end splits its last range again and again. */
static void measure_splits(unsigned size) {
    struct range_directory *directory = range_directory_new();
    lab_measure_begin(label("put", "by splits"), 2 * size);
    for (unsigned i = 0; i < size; i++) {
        put_numbered(directory, numbered(i, END - i, 1), true);
        put_numbered(directory, numbered(i, 1, 2), true);
    }
    lab_measure_end();
    measure_reads("by splits", directory, size, 2);
    range_directory_free(directory);
}

static void workload(unsigned size) {
    note("%u adjacent ranges are put, looked up, and merged in fours", size);
    range_directory_free(measure_puts("in ascending order", size, 1));
    range_directory_free(measure_puts("in descending order", size, size - 1));
    measure_splits(size);
    struct range_directory *directory = measure_puts("in scattered order", size, STRIDE);
    lab_measure_begin("steps per rejected put", SAMPLES);
    for (unsigned i = 0; i < SAMPLES; i++)
        put_numbered(directory, numbered(i * STRIDE % size, 1, 1), false);
    lab_measure_end();
    lab_measure_begin("steps per evicted entry", size);
    for (unsigned i = 0; i < size / 4; i++)
        put_numbered(directory, numbered(4 * i * STRIDE % size, 4, 2), true);
    lab_measure_end();
    assert_model(1, size / 4, range_directory_count(directory));
    range_directory_check_invariants(directory);
    range_directory_free(directory);
}

TEST("4", 3, operations_take_logarithmic_time) { lab_at_two_sizes(workload, 256, 10000, "ranges"); }

TEST("4", 0, evicted_entries_do_not_accumulate) {
    enum { PUTS = 2000, GROWTH_BYTES_MAX = 32 << 10 };
    struct range_directory *directory = range_directory_new();
    put_numbered(directory, numbered(1, 1, 1), true);
    size_t before = lab_heap_bytes();
    note("one range is put %d times, with rising epochs", PUTS);
    for (uint64_t epoch = 2; epoch <= PUTS; epoch++)
        put_numbered(directory, numbered(1, 1, epoch), true);
    assert_holds(0, lab_heap_bytes() <= before + GROWTH_BYTES_MAX,
                 "the directory has one entry, but has grown by %zu bytes",
                 lab_heap_bytes() - before);
    range_directory_free(directory);
}
