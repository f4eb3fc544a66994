/* test_lsm_iterator.c - scans of the LSM tree: one direction at a time, turns, damage. */
#include "lsm_view.h"

#include <stdio.h>

#include "graded_seed.h"
#include "lsm_fixture.h"
#include "mem.h"
#include "prng.h"
#include "property.h"

enum { NOTES_BYTES = 2048 };

static const struct block_access alone = {0};

/* Chalk was deleted at 4, granite is harder since 5, and slate came at 9. */
static void setup(struct lsm_fixture *f, uint64_t reader) {
    lsm_setup(f);
    lsm_add_table(f, 0, "chalk1=soft granite2=hard marble3=white");
    lsm_add_memtable(f, "chalk4- granite5=harder slate9=grey");
    lsm_view_at(f, reader);
}

/* A scan as a sentence: "granite = harder, marble = white". */
static void expect_scan(struct lsm_fixture *f, bool forwards, const char *lower, const char *upper,
                        const char *expected) {
    struct engine_iterator_options options = {.lower = slice_of_string(lower),
                                              .upper = slice_of_string(upper)};
    struct engine_iterator *it = lsm_iterator_new(&f->snapshot, NULL, &alone, &options);
    char met[200] = "";
    bool valid = forwards ? engine_iterator_seek_first(it) : engine_iterator_seek_last(it);
    for (; valid; valid = forwards ? engine_iterator_next(it) : engine_iterator_prev(it)) {
        struct slice key = engine_iterator_key(it), value = engine_iterator_value(it);
        size_t len = strlen(met);
        if (len + key.len + value.len + 6 > sizeof(met)) fail_msg("a scan does not end: %s", met);
        snprintf(met + len, sizeof(met) - len, "%s%.*s = %.*s", len > 0 ? ", " : "", (int)key.len,
                 (const char *)key.data, (int)value.len, (const char *)value.data);
    }
    engine_iterator_free(it);
    if (strcmp(expected, met) != 0)
        fail_msg("a scan %s by a reader at %d shows \"%s\", not \"%s\"",
                 forwards ? "forwards" : "backwards", (int)f->snapshot.sequence, met, expected);
}

TEST("lsm-reads", 2, scan_forwards_shows_the_newest_version_that_its_reader_may_see) {
    struct lsm_fixture f;
    setup(&f, 5);
    expect_scan(&f, true, "", "", "granite = harder, marble = white");
    expect_scan(&f, true, "", "marble", "granite = harder");
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, older_reader_scans_forwards_over_what_is_too_new_for_it) {
    struct lsm_fixture f;
    setup(&f, 3);
    expect_scan(&f, true, "", "", "chalk = soft, granite = hard, marble = white");
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, scan_backwards_shows_the_newest_version_that_its_reader_may_see) {
    struct lsm_fixture f;
    setup(&f, 5);
    expect_scan(&f, false, "", "", "marble = white, granite = harder");
    expect_scan(&f, false, "h", "", "marble = white");
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, older_reader_scans_backwards_over_what_is_too_new_for_it) {
    struct lsm_fixture f;
    setup(&f, 3);
    expect_scan(&f, false, "", "", "marble = white, granite = hard, chalk = soft");
    lsm_teardown(&f);
}

/* ---- all in order --------------------------------------------------------------------------- */

/* The keys that an iterator meets, forwards and backwards. */
static void expect_keys(struct lsm_fixture *f, const char *lower, const char *upper,
                        const char *forwards, const char *backwards) {
    struct engine_iterator_options options = {.lower = slice_of_string(lower),
                                              .upper = slice_of_string(upper)};
    struct engine_iterator *it = lsm_iterator_new(&f->snapshot, NULL, &alone, &options);
    char met[NOTES_BYTES] = "";
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it))
        lsm_note_user(met, sizeof(met), engine_iterator_key(it));
    assert_ok(engine_iterator_status(it, &f->error), &f->error);
    if (strcmp(forwards, met) != 0)
        fail_msg("a scan forwards returns the keys \"%s\", not \"%s\"", met, forwards);
    met[0] = '\0';
    for (bool valid = engine_iterator_seek_last(it); valid; valid = engine_iterator_prev(it))
        lsm_note_user(met, sizeof(met), engine_iterator_key(it));
    assert_ok(engine_iterator_status(it, &f->error), &f->error);
    if (strcmp(backwards, met) != 0)
        fail_msg("a scan backwards returns the keys \"%s\", not \"%s\"", met, backwards);
    engine_iterator_free(it);
}

TEST("lsm-reads", 2, scan_knows_deleted_keys_and_deleted_ranges) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "a1=v b1=v c1=v d1=v e1=v f1=v");
    lsm_add_table(&f, 0, "c6=after d4=before");
    lsm_add_memtable(&f, "a7-");
    lsm_version_add_tombstone(f.version,
                              lsm_tombstone_new(slice_of_string("b"), slice_of_string("e"), 5));
    lsm_view_at(&f, 9);
    expect_keys(&f, "", "", "c e f ", "f e c ");
    lsm_teardown(&f);
}

TEST("lsm-reads", 1, iterator_shows_each_key_once_in_both_directions) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "a1=v b1=v c1=v");
    lsm_add_table(&f, 1, "d1=v e1=v");
    lsm_add_table(&f, 0, "b2=v d2=v");
    lsm_add_memtable(&f, "b5=v b4- b3=v c6=v");
    lsm_view_at(&f, 9);
    expect_keys(&f, "", "", "a b c d e ", "e d c b a ");
    expect_keys(&f, "b", "d", "b c ", "c b ");
    expect_keys(&f, "aa", "dd", "b c d ", "d c b ");
    expect_keys(&f, "x", "", "", "");
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, iterator_steps_over_a_deleted_key_and_shows_the_one_behind_it) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "a1=v b1=v c1=v d1=v");
    lsm_add_memtable(&f, "b5- b4=v c6-");
    lsm_view_at(&f, 9);
    expect_keys(&f, "", "", "a d ", "d a ");
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, iterator_turned_round_shows_the_values_that_it_shows_when_it_comes_straight) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "a1=old b1=old c1=old");
    lsm_add_memtable(&f, "b7=hidden b5=new c4-");
    lsm_view_at(&f, 6);
    struct engine_iterator *it =
        lsm_iterator_new(&f.snapshot, NULL, &alone, &(struct engine_iterator_options){0});
    assert_true(engine_iterator_seek_last(it));
    assert_slice_equal(slice_of_string("new"), engine_iterator_value(it));
    assert_true(engine_iterator_prev(it));
    assert_slice_equal(slice_of_string("a"), engine_iterator_key(it));
    assert_true(engine_iterator_next(it));
    assert_slice_equal(slice_of_string("b"), engine_iterator_key(it));
    assert_slice_equal(slice_of_string("new"), engine_iterator_value(it));
    assert_true(engine_iterator_prev(it));
    assert_slice_equal(slice_of_string("old"), engine_iterator_value(it));
    assert_false(engine_iterator_prev(it));
    engine_iterator_free(it);
    lsm_teardown(&f);
}

TEST("lsm-reads", 3, iterator_that_meets_damage_stops_and_says_where) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "a1=v b1=v");
    struct lsm_table *damaged = lsm_add_table(&f, 1, "c1=v d1=v");
    lsm_view_at(&f, 9);
    lsm_damage(&f, damaged);
    struct engine_iterator *it =
        lsm_iterator_new(&f.snapshot, NULL, &alone, &(struct engine_iterator_options){0});
    assert_true(engine_iterator_seek_first(it));
    while (engine_iterator_valid(it))
        engine_iterator_next(it);
    assert_status(STATUS_CORRUPT, engine_iterator_status(it, &f.error));
    assert_non_null(strstr(f.error.message, "000002.sst"));
    assert_false(engine_iterator_seek_for_prev(it, slice_of_string("c")));
    assert_status(STATUS_CORRUPT, engine_iterator_status(it, &f.error));
    engine_iterator_free(it);
    lsm_teardown(&f);
}

/* Backward the oldest version of a key comes first: when the table that held it cannot go on, the
 * newer one that waits elsewhere was not seen. */
TEST("lsm-reads", 3,
     iterator_that_fails_before_the_newest_version_of_a_key_does_not_show_an_older_one) {
    struct lsm_fixture f;
    lsm_setup(&f);
    char run[2 * 4200 + 32];
    size_t used = (size_t)snprintf(run, sizeof(run), "a1=");
    memset(run + used, 'v', 4200); /* a block of its own */
    snprintf(run + used + 4200, sizeof(run) - used - 4200, " b1=old");
    struct lsm_table *table = lsm_add_table(&f, 1, run);
    lsm_add_memtable(&f, "b5=new");
    lsm_view_at(&f, 9);
    lsm_damage(&f, table);
    struct engine_iterator *it =
        lsm_iterator_new(&f.snapshot, NULL, &alone, &(struct engine_iterator_options){0});
    if (engine_iterator_seek_last(it))
        fail_msg("a table cannot be read any further, and a scan backwards shows b = \"%.*s\" from "
                 "it, although a newer version of b may have been missed",
                 (int)engine_iterator_value(it).len, (const char *)engine_iterator_value(it).data);
    assert_status(STATUS_CORRUPT, engine_iterator_status(it, &f.error));
    engine_iterator_free(it);
    lsm_teardown(&f);
}

/* ---- many ----------------------------------------------------------------------------------- */

enum { KEYS = 150, RUNS = 7, NEVER = -1 };

/* Newest first: one memtable, three tables of level 0, levels 1 to 3 in tables of a few keys. */
static void add_run(struct lsm_fixture *f, unsigned run, char *text) {
    static const unsigned levels[RUNS] = {0, 0, 0, 0, 1, 2, 3};
    if (run == 0) {
        lsm_add_memtable(f, text);
    } else if (levels[run] == 0) {
        lsm_add_table(f, 0, text);
    } else { /* cut between two versions */
        for (char *at = text; *at != '\0';) {
            char *cut = at;
            for (int i = 0; i < 9 && *cut != '\0'; i++)
                cut += strcspn(cut, " ") + 1;
            char kept = *cut;
            *cut = '\0';
            lsm_add_table(f, levels[run], at);
            *cut = kept;
            at = cut;
        }
    }
}

/* Runs from old to new; what the last of them leaves is the model: sequence number, or NEVER. */
static void build(struct lsm_fixture *f, struct prng *prng, long model[KEYS]) {
    for (size_t i = 0; i < KEYS; i++)
        model[i] = NEVER;
    for (unsigned run = RUNS; run-- > 0;) {
        char text[KEYS * 24] = "";
        size_t used = 0;
        for (size_t i = 0; i < KEYS; i++) {
            uint64_t what = prng_below(prng, 10);
            unsigned sequence = RUNS - run;
            if (what > 4) continue;
            model[i] = what == 0 ? NEVER : (long)sequence;
            int len = what == 0 ? snprintf(text + used, sizeof(text) - used, "%c%c%u- ",
                                           (char)('a' + i / 26), (char)('a' + i % 26), sequence)
                                : snprintf(text + used, sizeof(text) - used, "%c%c%u=%u ",
                                           (char)('a' + i / 26), (char)('a' + i % 26), sequence,
                                           sequence);
            used += (size_t)len;
        }
        add_run(f, run, text);
    }
}

static void expect_position(const struct engine_iterator *it, const long model[KEYS], long at) {
    assert_int_equal(at >= 0 && at < KEYS, engine_iterator_valid(it));
    if (!engine_iterator_valid(it)) return;
    char name[] = {(char)('a' + at / 26), (char)('a' + at % 26), '\0'};
    assert_slice_equal(slice_of_string(name), engine_iterator_key(it));
    char value[24];
    snprintf(value, sizeof(value), "%ld", model[at]);
    assert_slice_equal(slice_of_string(value), engine_iterator_value(it));
}

static long step(const long model[KEYS], long at, long direction) {
    do
        at += direction;
    while (at >= 0 && at < KEYS && model[at] == NEVER);
    return at;
}

RANDOM_TEST("lsm-reads", 1, random_trees_agree_with_a_sorted_array_through_walks_and_turns) {
    struct prng prng;
    prng_seed(&prng, graded_seed(9));
    for (int round = 0; round < 12; round++) {
        struct lsm_fixture f;
        long model[KEYS];
        lsm_setup(&f);
        build(&f, &prng, model);
        lsm_view_at(&f, 100);
        for (long i = 0; i < KEYS; i++) {
            char name[] = {(char)('a' + i / 26), (char)('a' + i % 26), '\0'}, value[24];
            snprintf(value, sizeof(value), "%ld", model[i]);
            lsm_expect_at(&f, 100, name, model[i] == NEVER ? NULL : value);
        }
        struct engine_iterator *it =
            lsm_iterator_new(&f.snapshot, NULL, &alone, &(struct engine_iterator_options){0});
        for (int walk = 0; walk < 40; walk++) {
            long at = (long)prng_below(&prng, KEYS);
            char name[] = {(char)('a' + at / 26), (char)('a' + at % 26), '\0'};
            long direction = prng_below(&prng, 2) == 0 ? 1 : -1;
            if (direction > 0)
                engine_iterator_seek(it, slice_of_string(name));
            else
                engine_iterator_seek_for_prev(it, slice_of_string(name));
            if (model[at] == NEVER) at = step(model, at, direction);
            expect_position(it, model, at);
            for (int i = 0; i < 25 && engine_iterator_valid(it); i++) {
                if (prng_below(&prng, 4) == 0) direction = -direction;
                if (direction > 0)
                    engine_iterator_next(it);
                else
                    engine_iterator_prev(it);
                at = step(model, at, direction);
                expect_position(it, model, at);
            }
        }
        engine_iterator_free(it);
        lsm_teardown(&f);
    }
}

TEST("lsm-reads", 2, scans_go_as_in_the_example_of_the_lesson) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 0, "chalk1=soft granite2=hard marble3=white");
    lsm_add_table(&f, 0, "chalk4- granite5=harder");
    lsm_view_at(&f, 5);
    expect_scan(&f, true, "", "", "granite = harder, marble = white");
    expect_scan(&f, false, "", "", "marble = white, granite = harder");
    f.snapshot.sequence = 3;
    expect_scan(&f, true, "", "", "chalk = soft, granite = hard, marble = white");
    lsm_teardown(&f);
}

/* ---- small trees against a model ------------------------------------------------------------ */

enum { NAMES = 5 };
static const char *const names[NAMES] = {"a", "ab", "b", "c", "d"};

/* The value of a version is its sequence number. */
struct tree_model {
    unsigned reader, sequence;
    unsigned values[NAMES]; /* that the reader sees; 0: none */
};

/* Appends up to `versions` versions of each key to `run`, in order. */
static void draw_run(struct tree_model *model, size_t from, size_t to, size_t versions, char *run) {
    for (size_t key = from; key < to; key++) {
        size_t count = draw_below(versions + 1);
        bool seen = false;
        for (unsigned sequence = model->sequence + (unsigned)count; sequence > model->sequence;
             sequence--) {
            bool deleted = draw_chance(30);
            run +=
                snprintf(run, 16, deleted ? "%s%u- " : "%s%u=%u ", names[key], sequence, sequence);
            if (sequence <= model->reader && !seen) model->values[key] = deleted ? 0 : sequence;
            seen |= sequence <= model->reader;
        }
        model->sequence += (unsigned)count;
    }
}

static void draw_table(struct lsm_fixture *f, struct tree_model *model, unsigned level, size_t from,
                       size_t to) {
    char run[100] = "";
    draw_run(model, from, to, 1, run);
    if (run[0] == '\0') return;
    note("table %zu, level %u: %s", f->table_count + 1, level, run);
    lsm_add_table(f, level, run);
}

static void draw_tree(struct lsm_fixture *f, struct tree_model *model) {
    for (unsigned level = LSM_LEVELS - 1; level > 0; level--) {
        if (!draw_chance(35)) continue;
        size_t cut = draw_below(NAMES);
        draw_table(f, model, level, 0, cut);
        draw_table(f, model, level, cut, NAMES);
    }
    for (size_t i = 0; draw_more(i, 3); i++)
        draw_table(f, model, 0, 0, NAMES);
    char run[200] = "";
    draw_run(model, 0, NAMES, 2, run);
    note("memtable: %s", run);
    struct lsm_memtable *memtable = lsm_add_memtable(f, run);
    if (draw_chance(30)) {
        size_t start = draw_below(NAMES - 1), end = start + 1 + draw_below(NAMES - 1 - start);
        snprintf(run, sizeof(run), "%s%u=%s", names[start], ++model->sequence, names[end]);
        note("the range from %s to %s is deleted at %u", names[start], names[end], model->sequence);
        lsm_fill(f, memtable->ranges, run);
        while (model->sequence <= model->reader && start < end)
            model->values[start++] = 0;
    }
}

/* With a damaged table, any read may fail instead of answering. */
static void expect_gets(struct lsm_fixture *f, const struct tree_model *model, bool damaged) {
    for (size_t key = 0; key < NAMES; key++) {
        char value[16];
        snprintf(value, sizeof(value), "%u", model->values[key]);
        if (damaged && lsm_view_get(f->snapshot.view, &alone, slice_of_string(names[key]),
                                    model->reader, false, &f->value, &f->error) == STATUS_CORRUPT)
            continue;
        lsm_expect_at(f, model->reader, names[key], model->values[key] ? value : NULL);
    }
}

static void walk_drawn(struct lsm_fixture *f, const struct tree_model *model, bool damaged) {
    int low = (int)draw_below(NAMES), high = NAMES - (int)draw_below((size_t)(NAMES - low));
    const char *lower = low > 0 ? names[low] : "", *upper = high < NAMES ? names[high] : "";
    note("an iterator with lower = \"%s\", upper = \"%s\"", lower, upper);
    struct engine_iterator *it =
        lsm_iterator_new(&f->snapshot, NULL, &alone,
                         &(struct engine_iterator_options){.lower = slice_of_string(lower),
                                                           .upper = slice_of_string(upper)});
    int at = 0;
    for (size_t i = 0; draw_more(i, 15); i++) {
        bool back = draw_bool();
        if (engine_iterator_valid(it)) {
            note(back ? "prev" : "next");
            (back ? engine_iterator_prev : engine_iterator_next)(it);
            at += back ? -1 : 1;
        } else {
            at = (int)draw_below(NAMES);
            note(back ? "seek_for_prev(%s)" : "seek(%s)", names[at]);
            (back ? engine_iterator_seek_for_prev
                  : engine_iterator_seek)(it, slice_of_string(names[at]));
        }
        while (at >= 0 && at < NAMES && (at < low || at >= high || !model->values[at]))
            at += back ? -1 : 1;
        char found[40] = "no key", expected[40] = "no key";
        if (at >= 0 && at < NAMES)
            snprintf(expected, sizeof(expected), "%s = \"%u\"", names[at], model->values[at]);
        if (engine_iterator_valid(it))
            snprintf(found, sizeof(found), "%.*s = %s", (int)engine_iterator_key(it).len,
                     engine_iterator_key(it).data, quoted(engine_iterator_value(it)));
        else if (damaged && engine_iterator_status(it, &f->error) == STATUS_CORRUPT)
            break;
        assert_holds(damaged ? 3 : 2, strcmp(expected, found) == 0,
                     "the iterator shows %s, expected %s%s", found, expected,
                     damaged ? " or an error" : "");
    }
    engine_iterator_free(it);
}

PROPERTY_TEST("lsm-reads", 2, any_reader_of_a_random_tree_sees_its_own_versions_within_its_bounds,
              400) {
    struct lsm_fixture f;
    lsm_setup(&f);
    struct tree_model model = {.reader = draw_bool() ? 1 + (unsigned)draw_below(20) : 99};
    draw_tree(&f, &model);
    bool damaged = draw_chance(25) && f.table_count > 0;
    if (damaged) {
        size_t table = draw_below(f.table_count);
        note("table %zu is corrupt", table + 1);
        lsm_damage(&f, f.tables[table]);
    }
    note("a reader at %u", model.reader);
    lsm_view_at(&f, model.reader);
    expect_gets(&f, &model, damaged);
    walk_drawn(&f, &model, damaged);
    lsm_teardown(&f);
}
