/* test_lsm_compaction.c - choosing what to merge and what to drop, without an engine: whatever the
 * choice, no reader may see another value than before. */
#include "lsm_compaction.h"

#include <stdio.h>
#include <stdlib.h>

#include "lsm_edit.h"
#include "lsm_fixture.h"
#include "mem.h"
#include "prng.h"
#include "property.h"

static struct slice text(const char *string) { return slice_of_string(string); }

static struct lsm_table *table_of(uint64_t number, const char *smallest, const char *largest) {
    struct lsm_table *table = lsm_table_new(number);
    internal_key_make(&table->meta.smallest, text(smallest), 9, WRITE_PUT);
    internal_key_make(&table->meta.largest, text(largest), 1, WRITE_PUT);
    table->meta.size_bytes = 100;
    table->meta.clean_sequence = 10;
    return table;
}

/* "0 a-c d-f | 2 b-d": levels with the ranges of their tables, numbered from 1 on. */
static struct lsm_version *version_of(const char *levels) {
    struct lsm_version *empty = lsm_version_new();
    struct lsm_edit edit;
    struct error error;
    unsigned level = 0;
    uint64_t number = 1;
    lsm_edit_init(&edit);
    for (const char *at = levels; *at != '\0'; at += at[0] == '\0' ? 0 : 1) {
        char smallest[2] = {at[0], '\0'}, largest[2] = {'\0', '\0'};
        if (at[0] >= '0' && at[0] <= '9') level = (unsigned)(at[0] - '0');
        if (at[0] < 'a' || at[0] > 'z') continue;
        largest[0] = at[2];
        at += 2;
        lsm_edit_add(&edit, level, table_of(number++, smallest, largest));
    }
    struct lsm_version *version = lsm_version_apply(empty, &edit, &error);
    assert_non_null(version);
    lsm_version_unref(empty, NULL, NULL);
    lsm_edit_deinit(&edit);
    return version;
}

/* ---- choosing ------------------------------------------------------------------------------- */

/* Of level 0 and 1 two tables are a full share, of level 2 twenty: each has 100 bytes. */
static const struct lsm_shape small = {.l0_tables = 2, .level1_bytes = 200, .tombstones = 9};

static void expect_level(unsigned expected, const char *levels, const char *why) {
    struct lsm_version *version = version_of(levels);
    unsigned chosen = lsm_compaction_level(version, &small);
    if (chosen != expected) fail_msg("level %u was chosen, not %u: %s", chosen, expected, why);
    lsm_version_unref(version, NULL, NULL);
}

TEST("compaction", 0, level_0_goes_first_when_it_is_full) {
    expect_level(0, "0 a-b c-d 1 a-b c-d e-f g-h i-j",
                 "level 0 is full, and every read looks into each of its tables");
    expect_level(1, "0 a-b 1 a-b c-d e-f", "level 0 has one table, and its limit is two");
}

TEST("compaction", 0, tree_in_shape_has_no_level_to_merge) {
    struct lsm_version *version = version_of("0 a-z 1 a-b 2 c-d 6 a-b c-d e-f g-h");
    unsigned chosen = lsm_compaction_level(version, &small);
    if (chosen != LSM_LEVELS) fail_msg("level %u was chosen, and none is over its target", chosen);
    lsm_version_unref(version, NULL, NULL);
}

TEST("compaction", 0, level_furthest_beyond_its_share_is_chosen) {
    struct lsm_version *version = version_of("1 a-b c-d e-f");
    struct lsm_table *large = table_of(9, "m", "n");
    large->meta.size_bytes = 3100;
    lsm_version_add_table(version, 2, large);
    if (lsm_compaction_level(version, &small) != 2)
        fail_msg("level 1 has 300 of 200 bytes, level 2 has 3100 of 2000: level 2 is fuller");
    large->meta.size_bytes = 2900;
    if (lsm_compaction_level(version, &small) != 1)
        fail_msg("level 1 has 300 of 200 bytes, level 2 has 2900 of 2000: level 1 is fuller");
    lsm_version_unref(version, NULL, NULL);
}

static bool is_of_level(const struct lsm_version *version, unsigned level,
                        const struct lsm_table *table) {
    for (size_t i = 0; i < version->table_count[level]; i++)
        if (version->tables[level][i] == table) return true;
    return false;
}

TEST("compaction", 0, level_always_has_a_next_table) {
    struct lsm_version *version = version_of("1 a-b c-d e-f");
    struct lsm_compaction_cursor cursor = {0};
    for (int turn = 1; turn <= 5; turn++)
        if (!is_of_level(version, 1, lsm_compaction_next_table(version, 1, &cursor)))
            fail_msg("on a level with three tables, call %d returned none of them", turn);
    lsm_compaction_cursor_deinit(&cursor);
    lsm_version_unref(version, NULL, NULL);
}

static bool is_input(const struct lsm_compaction *compaction, int side, uint64_t number) {
    for (size_t i = 0; i < compaction->counts[side]; i++)
        if (compaction->inputs[side][i]->meta.number == number) return true;
    return false;
}

/* "c-e" */
static const char *range_of(const struct lsm_table *table) {
    static char text[4][32];
    static unsigned turn;
    char *out = text[turn++ % 4];
    struct slice first = lsm_table_smallest_user(table), last = lsm_table_largest_user(table);
    snprintf(out, sizeof(text[0]), "%.*s-%.*s", (int)first.len, (const char *)first.data,
             (int)last.len, (const char *)last.data);
    return out;
}

/* All tables of `level` go down together. */
static struct lsm_compaction completed(const struct lsm_version *version, unsigned level) {
    struct lsm_compaction compaction = {.level = level, .output_level = level + 1};
    compaction.counts[0] = compaction.capacities[0] = version->table_count[level];
    compaction.inputs[0] =
        mem_dup(version->tables[level], version->table_count[level] * sizeof(struct lsm_table *));
    lsm_compaction_complete(version, &compaction);
    return compaction;
}

/* `along`: a letter for each table of level 1, y if it has to come along. */
static void expect_along(const char *levels, const char *along) {
    struct lsm_version *version = version_of(levels);
    struct lsm_compaction compaction = completed(version, 0);
    for (size_t i = 0; i < version->table_count[1]; i++) {
        const struct lsm_table *table = version->tables[1][i];
        bool comes = is_input(&compaction, 1, table->meta.number);
        if (comes != (along[i] == 'y'))
            fail_msg("%s: table %s of level 1 %s", levels, range_of(table),
                     comes ? "was included, although it overlaps no input"
                           : "was left out, although it overlaps an input");
    }
    assert_int_equal(strlen(along), version->table_count[1]);
    lsm_compaction_deinit(&compaction);
    lsm_version_unref(version, NULL, NULL);
}

TEST("compaction", 0, tables_that_overlap_below_come_along) {
    expect_along("0 c-g 1 a-b d-e f-i k-l", "nyyn");
}

TEST("compaction", 0, tables_that_meet_in_one_key_overlap) {
    expect_along("0 d-h 1 a-d e-e h-k", "yyy");
}

static void expect_no_move(const char *levels, const char *why) {
    struct lsm_version *version = version_of(levels);
    struct lsm_compaction compaction = completed(version, 0);
    if (compaction.is_move) fail_msg("%s: the tables are moved without a merge, %s", levels, why);
    lsm_compaction_deinit(&compaction);
    lsm_version_unref(version, NULL, NULL);
}

TEST("compaction", 0, tables_that_overlap_are_not_moved) {
    expect_no_move("0 c-g 1 a-d", "so tables of level 1 overlap from c to d");
    expect_no_move("0 a-e c-g", "so tables of level 1 overlap from c to e");
}

/* A random tree of tables over the letters; levels from 1 on do not overlap. */
static struct lsm_version *random_version(struct prng *prng) {
    char levels[400];
    size_t len = 0;
    for (char level = '0'; level <= '3'; level++) {
        levels[len++] = level;
        if (level == '0') {
            for (uint64_t i = prng_below(prng, 5); i > 0; i--) {
                char first = (char)('a' + prng_below(prng, 26));
                char last = (char)(first + (int)prng_below(prng, (uint64_t)('z' - first) + 1));
                levels[len++] = first;
                levels[len++] = '-';
                levels[len++] = last;
            }
            continue;
        }
        for (int first = 'a' + (int)prng_below(prng, 6); first <= 'z';) {
            int last = first + (int)prng_below(prng, 4);
            if (last > 'z') last = 'z';
            levels[len++] = (char)first;
            levels[len++] = '-';
            levels[len++] = (char)last;
            first = last + 1 + (int)prng_below(prng, 8);
        }
    }
    levels[len] = '\0';
    return version_of(levels);
}

static bool overlap(const struct lsm_table *a, const struct lsm_table *b) {
    return lsm_table_overlaps(a, lsm_table_smallest_user(b), lsm_table_largest_user(b));
}

/* No version of a key may get below an older one. */
static void check_choice(const struct lsm_version *version, const struct lsm_compaction *c) {
    assert_int_equal(c->level + 1, c->output_level);
    assert_true(c->counts[0] > 0);
    for (size_t i = 0; i < c->counts[0]; i++) {
        const struct lsm_table *input = c->inputs[0][i];
        for (size_t k = 0; k < version->table_count[c->output_level]; k++) {
            const struct lsm_table *table = version->tables[c->output_level][k];
            if (overlap(input, table) && !is_input(c, 1, table->meta.number))
                fail_msg("table %s goes down to level %u beside %s, which shares keys with it",
                         range_of(input), c->output_level, range_of(table));
        }
        for (size_t k = 0; c->level == 0 && k < version->table_count[0]; k++) {
            const struct lsm_table *other = version->tables[0][k];
            if (other == input || !overlap(input, other)) continue;
            if (other->meta.number < input->meta.number && !is_input(c, 0, other->meta.number))
                fail_msg("table %s of level 0 goes down, and the older %s stays above it",
                         range_of(input), range_of(other));
            if (c->is_move && is_input(c, 0, other->meta.number))
                fail_msg("tables %s and %s overlap, and both move to level 1 without a merge",
                         range_of(input), range_of(other));
        }
    }
    if (c->is_move) assert_int_equal(0, c->counts[1]);
}

TEST("compaction", 0, table_of_level_0_does_not_go_down_past_an_older_one) {
    struct lsm_version *version = version_of("0 a-f c-k");
    struct lsm_compaction_cursor cursor = {0};
    struct lsm_compaction compaction;
    assert_true(lsm_compaction_pick(version, &small, &cursor, &compaction));
    check_choice(version, &compaction);
    lsm_compaction_deinit(&compaction);
    lsm_compaction_cursor_deinit(&cursor);
    lsm_version_unref(version, NULL, NULL);
}

RANDOM_TEST("compaction", 0, no_choice_lets_a_version_pass_an_older_one) {
    struct prng prng;
    struct lsm_shape shape = {.l0_tables = 2, .level1_bytes = 300, .tombstones = 9};
    prng_seed(&prng, 5);
    for (int round = 0; round < 2000; round++) {
        struct lsm_version *version = random_version(&prng);
        struct lsm_compaction_cursor cursor = {0};
        struct lsm_compaction compaction;
        for (int turns = 0; turns < 3; turns++) {
            if (!lsm_compaction_pick(version, &shape, &cursor, &compaction)) break;
            check_choice(version, &compaction);
            lsm_compaction_deinit(&compaction);
        }
        lsm_compaction_cursor_deinit(&cursor);
        lsm_version_unref(version, NULL, NULL);
    }
}

/* As the engine does with a choice: what was read leaves, one table of the output comes. */
static struct lsm_version *after(struct lsm_version *version, const struct lsm_compaction *c,
                                 uint64_t number) {
    struct lsm_edit edit;
    struct error error;
    char smallest[2] = "z", largest[2] = "a";
    lsm_edit_init(&edit);
    for (int side = 0; side < 2; side++) {
        for (size_t i = 0; i < c->counts[side]; i++) {
            const struct lsm_table *table = c->inputs[side][i];
            char first = (char)lsm_table_smallest_user(table).data[0];
            char last = (char)lsm_table_largest_user(table).data[0];
            if (first < smallest[0]) smallest[0] = first;
            if (last > largest[0]) largest[0] = last;
            lsm_edit_remove(&edit, table->meta.number);
        }
    }
    lsm_edit_add(&edit, c->output_level, table_of(number, smallest, largest));
    struct lsm_version *next = lsm_version_apply(version, &edit, &error);
    assert_non_null(next); /* or the output overlaps its level */
    lsm_edit_deinit(&edit);
    lsm_version_unref(version, NULL, NULL);
    return next;
}

RANDOM_TEST("compaction", 0, choices_bring_any_tree_into_shape) {
    struct prng prng;
    struct lsm_shape shape = {.l0_tables = 2, .level1_bytes = 300, .tombstones = 9};
    prng_seed(&prng, 6);
    for (int round = 0; round < 500; round++) {
        struct lsm_version *version = random_version(&prng);
        struct lsm_compaction_cursor cursor = {0};
        struct lsm_compaction compaction;
        uint64_t number = 1000;
        while (lsm_compaction_pick(version, &shape, &cursor, &compaction)) {
            version = after(version, &compaction, number++);
            lsm_compaction_deinit(&compaction);
            assert_true(number < 1100);
        }
        assert_true(version->table_count[0] < 2);
        assert_true(lsm_version_level_bytes(version, 1) < 300);
        lsm_compaction_cursor_deinit(&cursor);
        lsm_version_unref(version, NULL, NULL);
    }
}

/* ---- reading the inputs --------------------------------------------------------------------- */

/* Versions as "a8": key and sequence number. */
static void expect_merged(const char *expected, const char *met) {
    if (strcmp(expected, met) != 0)
        fail_msg("the merge yields %s, but the sorted order is %s", met, expected);
}

TEST("compaction", 0, inputs_are_merged_in_order_whatever_level_they_come_from) {
    struct lsm_fixture f;
    lsm_setup(&f);
    struct lsm_table *level0[] = {lsm_table_of(&f, "a1=x m2=x z3=x"), lsm_table_of(&f, "b5=x m4-"),
                                  lsm_table_of(&f, "a8=x c7=x")};
    struct lsm_table *level1[] = {lsm_table_of(&f, "d1=x"), lsm_table_of(&f, "e1=x m1=x")};
    struct lsm_compaction compaction = {.level = 0, .output_level = 1, .counts = {3, 2}};
    compaction.inputs[0] = level0;
    compaction.inputs[1] = level1;
    struct lsm_merge merge;
    char met[200] = "";
    lsm_merge_init(&merge);
    lsm_compaction_add_sources(&compaction, &merge);
    for (lsm_merge_seek_first(&merge); lsm_merge_valid(&merge); lsm_merge_next(&merge))
        lsm_note_internal(met, sizeof(met), lsm_merge_key(&merge));
    expect_merged("a8 a1 b5 c7 d1 e1 m4 m2 m1 z3 ", met);
    lsm_merge_deinit(&merge);
    lsm_teardown(&f);
}

TEST("compaction", 0, tables_of_a_level_are_one_run) {
    struct lsm_fixture f;
    lsm_setup(&f);
    struct lsm_table *level1[] = {lsm_table_of(&f, "a4=x b5=x"), lsm_table_of(&f, "m4=x")};
    struct lsm_table *level2[] = {lsm_table_of(&f, "b1=x"), lsm_table_of(&f, "k1=x"),
                                  lsm_table_of(&f, "m1=x")};
    struct lsm_compaction compaction = {.level = 1, .output_level = 2, .counts = {2, 3}};
    compaction.inputs[0] = level1;
    compaction.inputs[1] = level2;
    struct lsm_merge merge;
    char met[200] = "";
    lsm_merge_init(&merge);
    lsm_compaction_add_sources(&compaction, &merge);
    if (merge.count != 2)
        fail_msg("five tables of two levels are %zu runs, not 2: each run keeps a block open",
                 merge.count);
    for (lsm_merge_seek_first(&merge); lsm_merge_valid(&merge); lsm_merge_next(&merge))
        lsm_note_internal(met, sizeof(met), lsm_merge_key(&merge));
    expect_merged("a4 b5 b1 k1 m4 m1 ", met);
    lsm_merge_deinit(&merge);
    lsm_teardown(&f);
}

/* ---- dropping ------------------------------------------------------------------------------- */

struct dropping {
    struct lsm_filter filter;
    struct lsm_version *version;
    unsigned level_below;
};

/* Of "b7=" or "b7-": is the value, or the deletion, kept? */
static void expect_kept(struct dropping *d, bool expected, const char *version, const char *why) {
    struct buf internal = BUF_INIT;
    enum write_kind kind = strchr(version, '-') != NULL ? WRITE_DELETE : WRITE_PUT;
    uint64_t sequence = strtoull(version + 1, NULL, 10);
    internal_key_make(&internal, slice_of(version, 1), sequence, kind);
    bool kept = lsm_compaction_keeps(&d->filter, d->version, d->level_below, buf_slice(&internal));
    if (kept != expected)
        fail_msg("the %s of %c at %llu was %s: %s", kind == WRITE_PUT ? "value" : "deletion",
                 version[0], (unsigned long long)sequence, kept ? "kept" : "dropped", why);
    buf_deinit(&internal);
}

static void dropping_end(struct dropping *d) {
    lsm_filter_deinit(&d->filter);
    lsm_version_unref(d->version, NULL, NULL);
}

TEST("compaction", 1, of_each_key_the_newest_version_is_kept) {
    struct dropping d = {.version = version_of("1 a-c"), .level_below = 2};
    expect_kept(&d, true, "a20=", "it is the newest");
    expect_kept(&d, false, "a19=", "the merge has already seen a newer version");
    expect_kept(&d, false, "a18-", "the merge has already seen a newer version");
    expect_kept(&d, true, "b1=", "it is the newest version of its key");
    dropping_end(&d);
}

TEST("compaction", 1, what_a_dropped_deletion_shadows_is_dropped_with_it) {
    struct dropping d = {.version = version_of("1 a-c"), .level_below = 2};
    expect_kept(&d, false, "a20-", "no level below holds an a for it to hide");
    expect_kept(&d, false, "a19=", "it was deleted at 20");
    dropping_end(&d);
}

TEST("compaction", 2, version_that_a_deleted_range_hides_is_dropped) {
    struct dropping d = {.version = version_of("1 a-z"), .level_below = 2};
    lsm_version_add_tombstone(d.version, lsm_tombstone_new(text("f"), text("m"), 50));
    expect_kept(&d, true, "e20=", "the range f to m was deleted, and e is outside");
    expect_kept(&d, false, "f49=", "the range f to m was deleted at 50");
    expect_kept(&d, true, "g51=", "it was written after the range was deleted at 50");
    expect_kept(&d, true, "m20=", "a range deletion excludes its end key");
    dropping_end(&d);
}

TEST("compaction", 3, deletion_is_dropped_only_where_nothing_older_can_lie_below) {
    struct dropping d = {.version = version_of("1 a-c 2 b-h 4 e-g"), .level_below = 3};
    expect_kept(&d, false, "b20-", "all versions of b on levels 1 and 2 are in the merge");
    expect_kept(&d, true, "e20-",
                "a table of level 4 holds e, so the deleted value would reappear");
    expect_kept(&d, true, "f20-",
                "a table of level 4 may hold f, so the deleted value would reappear");
    expect_kept(&d, true, "g20-",
                "a table of level 4 holds g, so the deleted value would reappear");
    expect_kept(&d, false, "h19-", "no level below holds an h for it to hide");
    dropping_end(&d);
}

TEST("compaction", 3, deletion_stays_while_the_next_level_may_hold_its_key) {
    struct dropping d = {.version = version_of("3 e-g"), .level_below = 3};
    expect_kept(&d, true, "f20-",
                "a table of level 3 may hold f, so the deleted value would reappear");
    dropping_end(&d);
}

TEST("compaction", 3, last_level_keeps_no_deletion) {
    struct dropping d = {.version = version_of("5 a-z 6 a-z"), .level_below = LSM_LEVELS};
    expect_kept(&d, false, "b20-", "there is nothing below the last level for it to hide");
    expect_kept(&d, true, "c20=", "it is the newest version of its key");
    dropping_end(&d);
}

/* ---- the lesson's example, and models ------------------------------------------------------- */

TEST("compaction", 0, tree_is_compacted_as_in_the_example_of_the_lesson) {
    const struct lsm_shape shape = {.l0_tables = 2, .level1_bytes = 300, .tombstones = 9};
    static const struct {
        const char *levels;
        unsigned level;
    } rows[] = {{"0 a-f c-k 1 a-c d-h 2 b-e", 0},
                {"1 a-d e-h i-k 2 b-e", 1},
                {"1 e-h i-k 2 a-e", LSM_LEVELS}};
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct lsm_version *version = version_of(rows[i].levels);
        assert_int_equal(rows[i].level, lsm_compaction_level(version, &shape));
        lsm_version_unref(version, NULL, NULL);
    }
    expect_along("0 a-f c-k 1 a-c d-h 2 b-e", "yy");
    expect_along("0 a-d 1 b-e", "y");
}

/* Up to three tables on each level, in the notation of version_of. */
static struct lsm_version *draw_version(void) {
    char levels[120], *at = levels;
    for (int level = 0; level < LSM_LEVELS; level++) {
        char *start = at;
        int first = 'a';
        for (size_t i = 0; draw_more(i, 3); i++) {
            if (at == start) at += snprintf(at, 3, "%d ", level);
            first = (level == 0 ? 'a' : first) + (int)draw_below(level == 0 ? 8 : 3);
            int last = first + (int)draw_below(3);
            at += snprintf(at, 5, "%c-%c ", first, last);
            first = last + 1;
        }
    }
    *at = '\0';
    note("levels and the key ranges of their tables: %s", levels);
    return version_of(levels);
}

static bool covers(const struct lsm_table *table, int first, int last) {
    return lsm_table_smallest_user(table).data[0] <= last &&
           lsm_table_largest_user(table).data[0] >= first;
}

PROPERTY_TEST("compaction", 0, level_0_has_priority_and_otherwise_the_highest_score_wins, 1000) {
    struct lsm_version *version = lsm_version_new();
    size_t percents[LSM_LEVELS + 1] = {0}, best = 0;
    uint64_t percent_bytes = small.level1_bytes / 100;
    for (size_t i = 0; draw_more(i, 3); i++, percents[0] += 50)
        lsm_version_add_table(version, 0, table_of(10 + i, "a", "b"));
    for (unsigned level = 1; level < LSM_LEVELS; level++, percent_bytes *= 10) {
        static const size_t fills[] = {0, 0, 0, 99, 100, 101, 150, 199, 300};
        struct lsm_table *table = table_of(level, "a", "b");
        table->meta.size_bytes = (percents[level] = draw_from(fills)) * percent_bytes;
        lsm_version_add_table(version, level, table);
        if (level + 1 < LSM_LEVELS && percents[level] > best) best = percents[level];
    }
    for (unsigned level = 0; level < LSM_LEVELS; level++)
        if (percents[level] > 0)
            note("level %u has the score %.2f", level, (double)percents[level] / 100);
    note("chosen = lsm_compaction_level(version, shape); LSM_LEVELS is %d", LSM_LEVELS);
    unsigned chosen = lsm_compaction_level(version, &small);
    if (percents[0] >= 100 || best < 100)
        assert_model(0, percents[0] >= 100 ? 0 : LSM_LEVELS, chosen);
    else
        assert_holds(
            0, chosen > 0 && chosen + 1 < LSM_LEVELS && percents[chosen] == best,
            "lsm_compaction_level returns %u, expected a level above the last with the score %.2f",
            chosen, (double)best / 100);
    lsm_version_unref(version, NULL, NULL);
}

/* The next level is empty, so no table is a cheaper choice than another. */
EXHAUSTIVE_TEST("compaction", 0, tables_of_a_level_are_chosen_round_robin) {
    unsigned level = 1 + (unsigned)draw_below(LSM_LEVELS - 2);
    char levels[] = "1 b-c d-d f-g", stands = "\0abcdefgh"[draw_below(9)];
    levels[0] = (char)('0' + level);
    struct lsm_version *version = version_of(levels);
    struct lsm_compaction_cursor cursor = {0};
    buf_append(&cursor.largest[level], &stands, stands != 0);
    note("level %s; cursor->largest[%u] = %s", levels, level,
         quoted(buf_slice(&cursor.largest[level])));
    const struct lsm_table *expected = version->tables[level][stands < 'b' || stands >= 'f' ? 0
                                                              : stands < 'd'                ? 1
                                                                                            : 2];
    const struct lsm_table *chosen = lsm_compaction_next_table(version, level, &cursor);
    assert_holds(0, chosen == expected, "lsm_compaction_next_table returns %s, expected %s",
                 chosen ? range_of(chosen) : "NULL", range_of(expected));
    assert_slice_equal(lsm_table_largest_user(expected), buf_slice(&cursor.largest[level]));
    lsm_compaction_cursor_deinit(&cursor);
    lsm_version_unref(version, NULL, NULL);
}

PROPERTY_TEST("compaction", 0, exactly_the_overlapping_tables_of_the_output_level_are_added, 1000) {
    struct lsm_version *version = draw_version();
    unsigned level = draw_bool() ? (unsigned)draw_below(LSM_LEVELS) : 0;
    size_t count = version->table_count[level];
    if (count > 0) {
        size_t from = level > 0 ? draw_below(count) : 0;
        struct lsm_compaction c = {.level = level,
                                   .output_level = level + 1 == LSM_LEVELS ? level : level + 1};
        c.counts[0] = c.capacities[0] = level > 0 ? 1 : count;
        c.inputs[0] =
            mem_dup(version->tables[level] + from, c.counts[0] * sizeof(struct lsm_table *));
        int first = 'z', last = 'a';
        bool must_merge = false;
        for (size_t i = 0; i < c.counts[0]; i++) {
            const struct lsm_table *input = c.inputs[0][i];
            note("input: %s of level %u, to level %u", range_of(input), level, c.output_level);
            if (lsm_table_smallest_user(input).data[0] < first)
                first = lsm_table_smallest_user(input).data[0];
            if (lsm_table_largest_user(input).data[0] > last)
                last = lsm_table_largest_user(input).data[0];
            for (size_t k = 0; k < i; k++)
                must_merge |= overlap(input, c.inputs[0][k]);
        }
        lsm_compaction_complete(version, &c);
        size_t added = 0;
        for (size_t i = 0; i < version->table_count[c.output_level] && c.output_level != level;
             i++) {
            const struct lsm_table *table = version->tables[c.output_level][i];
            if (!covers(table, first, last)) continue;
            assert_holds(0, added < c.counts[1] && c.inputs[1][added] == table,
                         "inputs[1][%zu] should be %s", added, range_of(table));
            added++;
        }
        assert_model(0, added, c.counts[1]);
        assert_holds(0, !c.is_move || (!must_merge && added == 0 && c.output_level != level),
                     "is_move is set, but these tables must be merged");
        lsm_compaction_deinit(&c);
    }
    lsm_version_unref(version, NULL, NULL);
}

PROPERTY_TEST("compaction", 0, compaction_drops_exactly_what_the_three_rules_allow, 500) {
    struct dropping d = {.version = draw_version()};
    d.level_below = 1 + (unsigned)draw_below(LSM_LEVELS);
    lsm_version_add_tombstone(d.version, lsm_tombstone_new(text("c"), text("e"), 5));
    note("the range from c to e was deleted at 5; level_below = %u", d.level_below);
    for (char key = 'a'; key <= 'g'; key++) {
        bool below = false;
        for (unsigned level = d.level_below; level < LSM_LEVELS; level++)
            for (size_t i = 0; i < d.version->table_count[level]; i++)
                below |= covers(d.version->tables[level][i], key, key);
        size_t sequence = 4 + draw_below(3);
        for (size_t older = 0; draw_more(older, 3); older++, sequence--) {
            bool deleted = draw_bool(), hidden = key >= 'c' && key < 'e' && sequence < 5;
            char version[] = {key, (char)('0' + sequence), deleted ? '-' : '=', 0};
            note("lsm_compaction_keeps(%c %zu%s)", key, sequence, deleted ? " deleted" : "");
            harness_blame(older ? 1 : hidden || !deleted ? 2 : 3);
            expect_kept(&d, !older && !hidden && (!deleted || below), version,
                        older    ? "a newer version came before it"
                        : hidden ? "the range deletion hides it"
                        : !deleted
                            ? "it is the newest version, and no later range deletion covers it"
                        : below ? "a table from level_below down may hold the key"
                                : "no table from level_below down can hold the key");
        }
    }
    dropping_end(&d);
}
