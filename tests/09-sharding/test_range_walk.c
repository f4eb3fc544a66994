/* test_range_walk.c - a walk over the keys a to z, by a cache that may be wrong, while the ranges
 * change. */
#include "range_walk.h"

#include "harness.h"
#include "mem.h"
#include "range_routes.h"

enum { VISITS_MAX = 200 };

/* A cluster that consists of borders. Every answer teaches the cache, as a real one may. */
struct land {
    struct kv kv;
    struct range_routes routes;
    const char *borders; /* the truth, a letter each */
    const char *later;   /* becomes the truth after the first piece; NULL: nothing does */
    uint64_t epoch;
    bool is_mute;           /* it teaches nothing */
    bool fails, has_failed; /* a piece that a range holds */
    int seen[26], visits;
};

static void locate(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    struct kv_ranges *ranges = &CONTAINER_OF(kv, struct land, kv)->routes.ranges;
    struct kv_route route;
    ranges->ops->find(ranges, key, before, &route);
    *out = route.range;
}

/* Of the range that truly holds the key. */
static struct range_descriptor truth_at(struct land *land, struct slice key) {
    struct range_descriptor range = range_guess((uint64_t[]){1}, 1);
    range.epoch = ++land->epoch;
    for (const char *border = land->borders; *border && range.end.len == 0; border++) {
        bool is_below = slice_compare(slice_of(border, 1), key) <= 0;
        *(is_below ? &range.start : &range.end) = slice_of(border, 1);
    }
    return range;
}

static void learn_all(struct land *land) {
    struct range_descriptor range = {0};
    do {
        range = truth_at(land, range.end);
        range_directory_put(land->routes.directory, &range);
    } while (range.end.len > 0);
}

static enum status visit(void *arg, struct slice from, struct slice to, struct error *error) {
    struct land *land = arg;
    struct range_descriptor holder = truth_at(land, from), piece = {.start = from, .end = to};
    if (++land->visits > VISITS_MAX)
        fail_msg("the scan has requested %d pieces and does not terminate", VISITS_MAX);
    if (!land->is_mute) range_directory_put(land->routes.directory, &holder);
    /* A router reads both keys again when it repeats a call: they must have outlived the news. */
    if (to.len > 0 && slice_compare(from, to) >= 0) fail_msg("the scan requested an empty piece");
    if (range_reaches_further(&piece, &holder))
        return error_set(error, STATUS_WRONG_RANGE, "no range holds all of it");
    if (land->has_failed) fail_msg("the scan continued after a piece had failed with DEADLINE");
    land->has_failed = land->fails;
    if (land->fails) return error_set(error, STATUS_DEADLINE, "injected by the test");
    for (char key = 'a'; key <= 'z'; key++)
        land->seen[key - 'a'] += range_holds(&piece, slice_of(&key, 1));
    if (land->later) land->borders = land->later;
    return STATUS_OK;
}

/* The cache knows the borders `cached`. */
static enum status walk(struct land *land, const char *cached, const char *start, const char *end) {
    static const struct kv_ops ops = {.locate = locate};
    const char *borders = land->borders;
    struct arena arena;
    struct error error;
    land->kv.ops = &ops;
    range_routes_init(&land->routes, NULL, NULL, NULL);
    land->borders = cached;
    learn_all(land);
    land->borders = borders;
    arena_init(&arena, 0);
    struct range_walk asked = {&land->kv, slice_of_string(start), slice_of_string(end), visit, land,
                               &arena};
    enum status status = range_walk(&asked, &error);
    arena_deinit(&arena);
    range_routes_deinit(&land->routes);
    return status;
}

static void expect_each_once(struct land land, const char *cached, const char *start,
                             const char *end) {
    enum status status = walk(&land, cached, start, end);
    if (status != STATUS_OK)
        fail_msg(
            "the scan ended with %s after %d pieces, though every rejection corrects the cache",
            status_name(status), land.visits);
    for (char key = 'a'; key <= 'z'; key++) {
        int seen = land.seen[key - 'a'], wanted = key >= *start && (!*end || key < *end);
        if (seen > 0 && !wanted)
            fail_msg("the row %c was returned, and lies outside [\"%s\", \"%s\")", key, start, end);
        if (seen != wanted)
            fail_msg("the row %c was returned %d times in a scan of [\"%s\", \"%s\"), with "
                     "boundaries at \"%s\" and at \"%s\" in the cache",
                     key, seen, start, end, land.borders, cached);
    }
}

TEST("range-lookup.5", 4, a_walk_over_borders_returns_every_row_once) {
    expect_each_once((struct land){.borders = ""}, "", "", "");
    expect_each_once((struct land){.borders = "fmt"}, "fmt", "", "");
}

TEST("range-lookup.5", 4, a_walk_begins_and_ends_where_it_was_asked_to) {
    expect_each_once((struct land){.borders = "fmt"}, "fmt", "c", "p");
    expect_each_once((struct land){.borders = "fmt"}, "fmt", "f", "m");
    expect_each_once((struct land){.borders = "fmt"}, "fmt", "u", "x");
}

TEST("range-lookup.5", 4, a_piece_that_is_refused_is_asked_for_again_with_the_new_border) {
    expect_each_once((struct land){.borders = "fmt"}, "m", "", "");
}

TEST("range-lookup.5", 4, a_split_during_a_walk_repeats_no_row) {
    expect_each_once((struct land){.borders = "f", .later = "fmt"}, "f", "", "");
}

TEST("range-lookup.5", 4, a_merge_during_a_walk_repeats_no_row) {
    expect_each_once((struct land){.borders = "fm", .later = "t"}, "f", "", "");
}

TEST("range-lookup.5", 0, only_refusals_in_a_row_count_against_a_walk) {
    expect_each_once((struct land){.borders = "bcdefghijklmnopqrstuvwxyz"}, "", "", "");
}

TEST("range-lookup.5", 0, a_walk_that_learns_nothing_from_refusals_gives_up) {
    struct land land = {.borders = "m", .is_mute = true};
    assert_status(STATUS_WRONG_RANGE, walk(&land, "", "", ""));
}

TEST("range-lookup.5", 0, a_piece_that_fails_ends_the_walk) {
    struct land land = {.borders = "m", .fails = true};
    assert_status(STATUS_DEADLINE, walk(&land, "m", "", ""));
}
