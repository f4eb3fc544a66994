/* test_range_directory_model.c - the directory against an array with an owner for each key, and a
 * scan under any sequence of answers. */
#include <inttypes.h>
#include <string.h>

#include "property.h"
#include "range_directory.h"
#include "range_walk.h"

/* An index of KEYS stands for the empty end. */
enum { KEYS = 7, PUTS = 20 };

#define KEY(text) {(const uint8_t *)(text), sizeof(text) - 1}
static const struct slice keys[KEYS + 1] = {KEY(""),  KEY("a"), KEY("a\0"),  KEY("ab"),
                                            KEY("m"), KEY("t"), KEY("\xff"), KEY("")};

struct interval {
    size_t start, end;
};

static struct interval draw_interval(void) {
    size_t start = draw_below(KEYS);
    return (struct interval){start, KEYS - draw_below(KEYS - start)};
}

EXHAUSTIVE_TEST("range-lookup.1", 0,
                a_range_holds_exactly_the_keys_from_its_start_to_below_its_end) {
    struct interval held = draw_interval();
    struct range_descriptor range = {.id = 1, .start = keys[held.start], .end = keys[held.end]};
    size_t key = draw_below(KEYS);
    note("range_holds([%s, %s), %s)", quoted(range.start), quoted(range.end), quoted(keys[key]));
    assert_model(0, key >= held.start && key < held.end, range_holds(&range, keys[key]));
}

struct owner {
    uint64_t id, epoch, leader; /* id 0: a gap */
    struct interval keys;
};

static void check_find(struct range_directory *directory, size_t key, bool before,
                       const struct owner *expected) {
    const struct range_entry *entry = range_directory_find(directory, keys[key], before);
    uint64_t id = entry ? entry->range->id : 0;
    assert_holds(1, id == expected->id && (!entry || entry->range->epoch == expected->epoch),
                 "range_directory_find(%s, before = %d) should find range %" PRIu64
                 " of epoch %" PRIu64 ", and finds range %" PRIu64 " of epoch %" PRIu64
                 " (0: none)",
                 quoted(keys[key]), before, expected->id, expected->epoch, id,
                 entry ? entry->range->epoch : 0);
    if (entry) assert_model(0, expected->leader, entry->leader);
}

/* Returns whether the descriptor is inserted. */
static bool put(struct range_directory *directory, struct owner owners[KEYS], struct owner news) {
    struct range_descriptor range = {.id = news.id,
                                     .start = keys[news.keys.start],
                                     .end = keys[news.keys.end],
                                     .epoch = news.epoch,
                                     .replicas = {{.node_id = 1, .replica_id = 1}},
                                     .replica_count = 1};
    bool is_newer = true;
    size_t entries = 0;
    for (size_t key = news.keys.start; key < news.keys.end; key++) {
        is_newer &= owners[key].epoch < news.epoch;
        if (owners[key].id == news.id) news.leader = owners[key].leader;
    }
    note("range_directory_put(range %" PRIu64 " [%s, %s), epoch %" PRIu64 ")", range.id,
         quoted(range.start), quoted(range.end), range.epoch);
    assert_model(2, is_newer, range_directory_put(directory, &range));
    for (size_t key = 0; key < KEYS; key++) {
        if (is_newer && owners[key].keys.start < news.keys.end &&
            news.keys.start < owners[key].keys.end)
            owners[key] = (struct owner){0};
        if (is_newer && key >= news.keys.start && key < news.keys.end) owners[key] = news;
        entries += owners[key].id != 0 && owners[key].keys.start == key;
    }
    assert_model(1, entries, range_directory_count(directory));
    for (size_t key = 0; key < KEYS; key++) {
        check_find(directory, key, false, &owners[key]);
        check_find(directory, key + 1, true, &owners[key]);
    }
    return is_newer;
}

RANDOM_TEST("range-lookup.4", 2,
            the_descriptors_of_the_worked_trace_are_inserted_or_rejected_as_shown) {
    enum { M = 4 };
    struct range_directory *directory = range_directory_new();
    struct owner owners[KEYS] = {{0}};
    assert_true(put(directory, owners, (struct owner){1, 2, 0, {0, M}}));
    assert_true(put(directory, owners, (struct owner){16, 2, 0, {M, KEYS}}));
    assert_false(put(directory, owners, (struct owner){1, 1, 0, {0, KEYS}}));
    assert_true(put(directory, owners, (struct owner){1, 4, 0, {0, KEYS}}));
    assert_false(put(directory, owners, (struct owner){16, 2, 0, {M, KEYS}}));
    range_directory_free(directory);
}

/* All entries of an ID have the same leader, so it does not matter which one passes it on. */
static void note_leader(struct range_directory *directory, struct owner owners[KEYS], uint64_t id) {
    uint64_t leader = 100 + id;
    note("the entries of range %" PRIu64 " get the leader %" PRIu64, id, leader);
    for (size_t key = 0; key < KEYS; key++)
        if (owners[key].id == id)
            range_directory_find(directory, keys[key], false)->leader = owners[key].leader = leader;
}

PROPERTY_TEST("range-lookup.4", 2, the_directory_agrees_with_an_owner_for_each_key, 400) {
    static const uint64_t bases[] = {0, UINT32_MAX - 2, (uint64_t)INT64_MAX - 2};
    struct range_directory *directory = range_directory_new();
    struct owner owners[KEYS] = {{0}};
    uint64_t base = draw_from(bases);
    for (size_t i = 0; draw_more(i, PUTS); i++) {
        struct owner news = {.keys = draw_interval()};
        if (draw_bool()) news.keys.end = news.keys.start + 1;
        news.id = 1 + draw_below(4);
        news.epoch = base + 1 + draw_below(2 + i);
        if (put(directory, owners, news)) note_leader(directory, owners, news.id);
    }
    range_directory_free(directory);
}

/* ---- scans ---------------------------------------------------------------------------------- */

struct scan {
    struct kv kv;
    struct interval left;         /* to be visited */
    uint8_t cached[KEYS + 1][2];  /* the boundaries that are lent out; a visit overwrites them */
    unsigned boundaries;          /* a bit for each key at which a cached range starts */
    unsigned refusals, to_refuse; /* in a row */
    enum status result;           /* WOULD_BLOCK: it has not ended */
};

static size_t cached_end(const struct scan *scan, size_t key) {
    do
        key++;
    while (key < KEYS && !(scan->boundaries >> key & 1));
    return key;
}

static void locate(struct kv *kv, struct slice key, bool before, struct kv_range *out) {
    struct scan *scan = (struct scan *)kv;
    assert_holds(4, !before && slice_equal(keys[scan->left.start], key),
                 "kv_locate is asked for %s, but the first unvisited key is %s", quoted(key),
                 quoted(keys[scan->left.start]));
    size_t end = cached_end(scan, scan->left.start);
    memcpy(scan->cached[end], keys[end].data, keys[end].len);
    *out = (struct kv_range){.end = slice_of(scan->cached[end], keys[end].len)};
}

static void draw_cache(struct scan *scan) {
    memset(scan->cached, '?', sizeof(scan->cached));
    scan->boundaries = (unsigned)draw_below(1 << KEYS);
    note("the cache says that the range of %s ends at %s", quoted(keys[scan->left.start]),
         quoted(keys[cached_end(scan, scan->left.start)]));
}

static enum status visit(void *arg, struct slice from, struct slice to, struct error *error) {
    static const unsigned runs[] = {
        0, 0, 1, 2, RANGE_WALK_REFUSALS_MAX - 1, RANGE_WALK_REFUSALS_MAX};
    struct scan *scan = arg;
    size_t end = cached_end(scan, scan->left.start);
    /* It does no harm to try all that is left first. */
    if (end > scan->left.end || (scan->refusals == 0 && slice_equal(to, keys[scan->left.end])))
        end = scan->left.end;
    if (scan->refusals == 0) scan->to_refuse = draw_from(runs);
    enum status status = scan->refusals < scan->to_refuse ? STATUS_WRONG_RANGE
                         : draw_chance(10)                ? STATUS_DEADLINE
                                                          : STATUS_OK;
    note("visit(%s, %s) returns %s", quoted(from), quoted(to), status_name(status));
    assert_holds(4, scan->result == STATUS_WOULD_BLOCK, "the scan should have ended with %s before",
                 status_name(scan->result));
    memset(scan->cached, '?', sizeof(scan->cached));
    assert_holds(4, slice_equal(keys[scan->left.start], from) && slice_equal(keys[end], to),
                 "the piece should be [%s, %s), also after the visit has freed the cache's entries",
                 quoted(keys[scan->left.start]), quoted(keys[end]));
    scan->refusals = status == STATUS_WRONG_RANGE ? scan->refusals + 1 : 0;
    if (status == STATUS_OK) scan->left.start = end;
    if (status == STATUS_DEADLINE || scan->left.start == scan->left.end ||
        scan->refusals == RANGE_WALK_REFUSALS_MAX)
        scan->result = status;
    else if (scan->refusals < 3)
        draw_cache(scan);
    return status == STATUS_OK ? STATUS_OK : error_set(error, status, "injected by the test");
}

PROPERTY_TEST("range-lookup.5", 4, a_scan_resumes_at_its_first_unvisited_key_whatever_the_answers,
              400) {
    static const struct kv_ops ops = {.locate = locate};
    struct scan scan = {.kv.ops = &ops, .left = draw_interval(), .result = STATUS_WOULD_BLOCK};
    struct arena arena;
    struct error error;
    struct range_walk walk = {&scan.kv, keys[scan.left.start], keys[scan.left.end], visit, &scan,
                              &arena};
    arena_init(&arena, 0);
    note("range_walk from %s to %s", quoted(walk.start), quoted(walk.end));
    draw_cache(&scan);
    enum status status = range_walk(&walk, &error);
    assert_holds(4, scan.result != STATUS_WOULD_BLOCK, "the scan ends with %s, but should visit %s",
                 status_name(status), quoted(keys[scan.left.start]));
    assert_status(scan.result, status);
    arena_deinit(&arena);
}
