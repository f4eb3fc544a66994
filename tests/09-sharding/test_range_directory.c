/* test_range_directory.c - who holds which key, whatever order the news arrives in; against a
 * sorted array. */
#include "range_directory.h"

#include <stdio.h>

#include "harness.h"
#include "prng.h"

static struct range_descriptor range(uint64_t id, uint64_t epoch, const char *start,
                                     const char *end) {
    return (struct range_descriptor){.id = id,
                                     .start = slice_of_string(start),
                                     .end = slice_of_string(end),
                                     .epoch = epoch,
                                     .replicas = {{.node_id = 1, .replica_id = 1}},
                                     .replica_count = 1};
}

/* No two entries share a key. */
static void expect_no_overlap(const struct range_directory *directory) {
    const struct range_entry *entry = range_directory_next(directory, NULL), *next;
    for (; entry && (next = range_directory_next(directory, entry)); entry = next)
        if (entry->range->end.len == 0 || slice_compare(entry->range->end, next->range->start) > 0)
            fail_msg(
                "ranges %d and %d are both in the directory, and share the key \"%.*s\": a scan "
                "would return its row twice",
                (int)entry->range->id, (int)next->range->id, (int)next->range->start.len,
                (const char *)next->range->start.data);
    range_directory_check_invariants(directory);
}

static void tell(struct range_directory *directory, struct range_descriptor news, bool is_news) {
    bool taken = range_directory_put(directory, &news);
    if (taken != is_news)
        fail_msg("range %d [\"%s\", \"%s\") of epoch %d was %s", (int)news.id,
                 (const char *)news.start.data, (const char *)news.end.data, (int)news.epoch,
                 taken ? "inserted, though it overlaps an entry that is not older"
                       : "rejected, though every entry that it overlaps is older");
    expect_no_overlap(directory);
}

static void expect_taken(struct range_directory *directory, struct range_descriptor news) {
    tell(directory, news, true);
}

static void expect_refused(struct range_directory *directory, struct range_descriptor news) {
    tell(directory, news, false);
}

/* The id of the range that holds the key, or the keys just below it; 0: nobody. */
static void expect_holder(const struct range_directory *directory, const char *key, bool before,
                          uint64_t id) {
    const struct range_entry *entry = range_directory_find(directory, slice_of_string(key), before);
    const char *what = before ? "the keys just below" : "the key";
    if (entry && id == 0)
        fail_msg("range %d was found for %s \"%s\", in a gap that no entry covers",
                 (int)entry->range->id, what, key);
    if (!entry && id != 0)
        fail_msg("nothing was found for %s \"%s\", of range %d", what, key, (int)id);
    if (entry && entry->range->id != id)
        fail_msg("range %d was found for %s \"%s\", of range %d", (int)entry->range->id, what, key,
                 (int)id);
}

static struct range_directory *two_halves(uint64_t left_epoch, uint64_t right_epoch) {
    struct range_directory *directory = range_directory_new();
    expect_taken(directory, range(1, left_epoch, "", "m"));
    expect_taken(directory, range(2, right_epoch, "m", ""));
    return directory;
}

/* ---- one range ------------------------------------------------------------------------------ */

static void expect_holds(const char *start, const char *end, const char *key, bool holds) {
    struct range_descriptor one = range(1, 1, start, end);
    if (range_holds(&one, slice_of_string(key)) != holds)
        fail_msg("the range [\"%s\", \"%s\") %s the key \"%s\"%s", start, end,
                 holds ? "denies" : "claims", key,
                 holds && !*end ? ", but an empty end means unbounded" : "");
}

TEST("range-lookup.1", 0, a_range_holds_its_start_and_not_its_end) {
    expect_holds("f", "m", "e", false);
    expect_holds("f", "m", "f", true);
    expect_holds("f", "m", "lzz", true);
    expect_holds("f", "m", "m", false);
    expect_holds("f", "m", "ma", false);
}

TEST("range-lookup.1", 0, the_first_and_the_last_range_are_open_on_one_side) {
    expect_holds("", "m", "", true);
    expect_holds("m", "", "zebra", true);
    expect_holds("m", "", "", false);
}

/* ---- finding -------------------------------------------------------------------------------- */

TEST("range-lookup.2", 0, a_border_belongs_to_the_range_above_it) {
    struct range_directory *directory = two_halves(1, 1);
    expect_holder(directory, "", false, 1);
    expect_holder(directory, "lz", false, 1);
    expect_holder(directory, "m", false, 2);
    range_directory_free(directory);
}

TEST("range-lookup.2", 0, just_below_a_border_is_the_range_below_it) {
    struct range_directory *directory = two_halves(1, 1);
    expect_holder(directory, "m", true, 1);
    expect_holder(directory, "ma", true, 2);
    expect_holder(directory, "", true, 2); /* the end of all keys */
    range_directory_free(directory);
}

TEST("range-lookup.2", 0, a_key_in_a_gap_has_no_range) {
    struct range_directory *directory = range_directory_new();
    expect_taken(directory, range(2, 1, "f", "m"));
    expect_holder(directory, "a", false, 0);
    expect_holder(directory, "m", false, 0);
    expect_holder(directory, "z", true, 0);
    range_directory_free(directory);
}

/* ---- putting -------------------------------------------------------------------------------- */

TEST("range-lookup.3", 2, old_news_changes_nothing) {
    struct range_directory *directory = two_halves(2, 2);
    expect_refused(directory, range(1, 1, "", ""));
    expect_refused(directory, range(2, 2, "m", ""));
    expect_refused(directory, range(3, 1, "p", "t"));
    assert_int_equal(2, range_directory_count(directory));
    range_directory_free(directory);
}

TEST("range-lookup.3", 2, one_newer_entry_among_older_ones_is_enough_to_refuse_a_descriptor) {
    struct range_directory *directory = two_halves(2, 6);
    expect_refused(directory, range(1, 4, "", ""));
    range_directory_free(directory);
}

TEST("range-lookup.4", 2, a_neighbour_with_a_higher_epoch_does_not_count) {
    struct range_directory *directory = two_halves(2, 6);
    expect_taken(directory, range(1, 3, "", "m"));
    expect_holder(directory, "m", false, 2);
    range_directory_free(directory);
}

TEST("range-lookup.4", 1, a_merged_range_takes_the_place_of_both_halves) {
    struct range_directory *directory = two_halves(2, 2);
    expect_taken(directory, range(1, 4, "", ""));
    expect_holder(directory, "pear", false, 1);
    range_directory_free(directory);
}

TEST("range-lookup.4", 2, halves_of_a_split_take_the_place_of_the_whole_in_either_order) {
    const struct range_descriptor halves[] = {range(1, 2, "", "m"), range(2, 2, "m", "")};
    for (int turn = 0; turn < 2; turn++) {
        struct range_directory *directory = range_directory_new();
        expect_taken(directory, range(1, 1, "", ""));
        expect_taken(directory, halves[turn]);
        expect_holder(directory, turn ? "a" : "z", false, 0); /* not heard of yet */
        expect_taken(directory, halves[1 - turn]);
        expect_holder(directory, "a", false, 1);
        expect_holder(directory, "z", false, 2);
        range_directory_free(directory);
    }
}

static void expect_leader(const struct range_directory *directory, const char *key, int leader) {
    const struct range_entry *entry = range_directory_find(directory, slice_of_string(key), false);
    if ((int)entry->leader != leader)
        fail_msg("the cached leader of range %d is %d, not %d: it is inherited only from an entry "
                 "with the same id",
                 (int)entry->range->id, (int)entry->leader, leader);
}

TEST("range-lookup.4", 0, a_note_of_the_leader_passes_on_to_newer_news_of_the_range) {
    struct range_directory *directory = range_directory_new();
    expect_taken(directory, range(1, 1, "", ""));
    range_directory_find(directory, SLICE_EMPTY, false)->leader = 3;
    expect_taken(directory, range(2, 2, "m", "")); /* the old entry is gone, and its note with it */
    expect_taken(directory, range(1, 2, "", "m"));
    expect_leader(directory, "a", 0);
    expect_leader(directory, "m", 0);
    range_directory_find(directory, SLICE_EMPTY, false)->leader = 3;
    expect_taken(directory, range(1, 3, "", ""));
    expect_leader(directory, "a", 3);
    range_directory_free(directory);
}

/* ---- against a model ------------------------------------------------------------------------ */

enum { KEYS = 4000, NEWS = 20000, LOOKS = 4 };

/* An array over all keys: which piece of news holds each. 0: none. */
struct model {
    uint64_t id[KEYS], epoch[KEYS];
};

/* An entry that shares a key goes as a whole. */
static bool model_put(struct model *model, uint64_t id, uint64_t epoch, int start, int end) {
    for (int key = start; key < end; key++)
        if (model->id[key] != 0 && model->epoch[key] >= epoch) return false;
    for (int key = start; key < end; key++) {
        uint64_t old = model->id[key];
        for (int left = key; old != 0 && left >= 0 && model->id[left] == old; left--)
            model->id[left] = 0;
        for (int right = key + 1; old != 0 && right < KEYS && model->id[right] == old; right++)
            model->id[right] = 0;
    }
    for (int key = start; key < end; key++) {
        model->id[key] = id;
        model->epoch[key] = epoch;
    }
    return true;
}

static char *name_key(char name[8], int key) {
    snprintf(name, 8, "%05u", (unsigned)key % 100000);
    return name;
}

static void compare_at(const struct range_directory *directory, const struct model *model,
                       int key) {
    char name[8];
    expect_holder(directory, name_key(name, key), false, model->id[key]);
    expect_holder(directory, name, true, key > 0 ? model->id[key - 1] : 0);
}

RANDOM_TEST("range-lookup.4", 3, thousands_of_ranges_are_found_as_in_a_sorted_array) {
    static struct model model;
    struct range_directory *directory = range_directory_new();
    struct prng prng;
    size_t taken = 0;
    TEST_LIMIT(60000);
    prng_seed(&prng, 9);
    for (uint64_t id = 1; id <= NEWS; id++) {
        int start = (int)prng_below(&prng, KEYS);
        int width = 1 + (int)prng_below(&prng, prng_below(&prng, 20) == 0 ? 200 : 3);
        int end = start + width < KEYS ? start + width : KEYS;
        uint64_t epoch = 1 + id / 100 + prng_below(&prng, 50); /* roughly in order */
        char first[8], beyond[8];
        struct range_descriptor news =
            range(id, epoch, name_key(first, start), name_key(beyond, end));
        bool expected = model_put(&model, id, epoch, start, end);
        if (range_directory_put(directory, &news) != expected)
            fail_msg("descriptor %d, of epoch %d, was wrongly %s", (int)id, (int)epoch,
                     expected ? "refused" : "taken");
        taken += expected;
        for (int i = 0; i < LOOKS; i++)
            compare_at(directory, &model, (int)prng_below(&prng, KEYS));
    }
    range_directory_check_invariants(directory);
    for (int key = 0; key < KEYS; key++)
        compare_at(directory, &model, key);
    assert_true(taken > 5000 && range_directory_count(directory) > 1000);
    range_directory_free(directory);
}
