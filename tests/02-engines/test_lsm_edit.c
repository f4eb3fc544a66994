/* test_lsm_edit.c - what an edit makes of a version: order, references, deleted ranges. */
#include "lsm_edit.h"

#include <stdlib.h>

#include "engine_faulty.h"
#include "mem.h"
#include "property.h"

static struct lsm_table *table_of(uint64_t number, const char *smallest, const char *largest) {
    struct lsm_table *table = lsm_table_new(number);
    internal_key_make(&table->meta.smallest, faulty_text(smallest), 9, WRITE_PUT);
    internal_key_make(&table->meta.largest, faulty_text(largest), 1, WRITE_PUT);
    table->meta.size_bytes = 100;
    table->meta.clean_sequence = 10;
    return table;
}

/* {level, smallest, largest}; the first has number 1. */
static struct lsm_version *version_with(const char *tables[][3], size_t count) {
    struct lsm_version *empty = lsm_version_new();
    struct lsm_edit edit;
    struct error error;
    lsm_edit_init(&edit);
    for (size_t i = 0; i < count; i++)
        lsm_edit_add(&edit, (unsigned)strtoul(tables[i][0], NULL, 10),
                     table_of(i + 1, tables[i][1], tables[i][2]));
    struct lsm_version *version = lsm_version_apply(empty, &edit, &error);
    lsm_version_unref(empty, NULL, NULL);
    lsm_edit_deinit(&edit);
    return version;
}

/* Takes the version's reference; the edit is used up. */
static struct lsm_version *applied(struct lsm_version *version, struct lsm_edit *edit) {
    struct error error;
    struct lsm_version *next = lsm_version_apply(version, edit, &error);
    assert_non_null(next);
    lsm_version_unref(version, NULL, NULL);
    lsm_edit_deinit(edit);
    return next;
}

TEST("manifest", 1, version_before_an_edit_stays_as_it_was) {
    const char *tables[][3] = {{"0", "a", "m"}, {"1", "a", "c"}};
    struct lsm_version *version = version_with(tables, 2);
    struct lsm_edit edit;
    struct error error;
    lsm_edit_init(&edit);
    lsm_edit_remove(&edit, 1);
    lsm_edit_add(&edit, 1, table_of(3, "d", "z"));
    struct lsm_version *next = lsm_version_apply(version, &edit, &error);
    lsm_edit_deinit(&edit);
    if (next == NULL)
        fail_msg("an edit removes table 1, which is there, and adds table 3; it is rejected: %s",
                 error.message);
    assert_int_equal(1, version->table_count[0]);
    assert_int_equal(1, version->table_count[1]);
    if (next->table_count[0] != 0)
        fail_msg("the edit removes table 1, and the next version still has it");
    if (next->table_count[1] != 2 || next->tables[1][0] != version->tables[1][0])
        fail_msg("table 2, which the edit does not name, is not in the next version");
    if (!version->tables[0][0]->obsolete)
        fail_msg(
            "table 1 was removed but is not marked as obsolete: its file would never be deleted");
    if (next->tables[1][0]->obsolete)
        fail_msg("table 2 stays, and is marked as obsolete: its file would be deleted");
    lsm_version_unref(version, NULL, NULL);
    lsm_version_unref(next, NULL, NULL);
}

TEST("manifest", 0, table_that_moves_to_another_level_is_not_obsolete) {
    const char *tables[][3] = {{"0", "a", "m"}, {"1", "p", "z"}};
    struct lsm_version *version = version_with(tables, 2);
    struct lsm_edit edit;
    lsm_edit_init(&edit);
    lsm_edit_remove(&edit, 1);
    lsm_edit_add(&edit, 1, table_of(1, "a", "m"));
    version = applied(version, &edit);
    assert_int_equal(2, version->table_count[1]);
    if (version->tables[1][0]->obsolete)
        fail_msg("table 1 has moved from level 0 to level 1, and is marked as obsolete: a file "
                 "that is in use would be deleted");
    lsm_version_unref(version, NULL, NULL);
}

TEST("manifest", 1, level_0_is_in_order_of_age_and_the_others_in_order_of_keys) {
    const char *tables[][3] = {{"0", "m", "z"}, {"0", "a", "c"}, {"1", "p", "q"}, {"1", "a", "b"}};
    struct lsm_version *version = version_with(tables, 4);
    assert_non_null(version);
    assert_int_equal(1, version->tables[0][0]->meta.number);
    assert_int_equal(2, version->tables[0][1]->meta.number);
    assert_int_equal(4, version->tables[1][0]->meta.number);
    assert_int_equal(3, version->tables[1][1]->meta.number);
    lsm_version_check_invariants(version);
    lsm_version_unref(version, NULL, NULL);
}

TEST("manifest", 0, edit_that_makes_tables_of_a_level_overlap_is_refused) {
    const char *good[][3] = {{"0", "a", "m"}, {"0", "c", "z"}, {"1", "a", "c"}, {"1", "d", "f"}};
    const char *bad[][3] = {{"1", "a", "d"}, {"1", "d", "f"}};
    struct lsm_version *version = version_with(good, 4);
    assert_non_null(version);
    lsm_version_unref(version, NULL, NULL);
    assert_null(version_with(bad, 2));
}

TEST("manifest", 0, edit_that_removes_a_table_that_is_not_there_is_refused) {
    const char *tables[][3] = {{"1", "a", "c"}};
    struct lsm_version *version = version_with(tables, 1);
    struct lsm_edit edit;
    struct error error;
    lsm_edit_init(&edit);
    lsm_edit_remove(&edit, 1);
    lsm_edit_remove(&edit, 2);
    assert_null(lsm_version_apply(version, &edit, &error));
    assert_int_equal(STATUS_CORRUPT, error.status);
    lsm_edit_deinit(&edit);
    lsm_version_unref(version, NULL, NULL);
}

TEST("manifest", 2, numbers_of_a_version_never_go_back) {
    const char *tables[][3] = {{"1", "a", "c"}};
    struct lsm_version *version = version_with(tables, 1);
    struct lsm_edit edit;
    lsm_edit_init(&edit);
    edit.flushed_sequence = 30;
    edit.log_position = 4000;
    version = applied(version, &edit);
    lsm_edit_init(&edit);
    edit.flushed_sequence = 20;
    version = applied(version, &edit);
    assert_int_equal(30, version->flushed_sequence);
    assert_int_equal(4000, version->log_position);
    lsm_version_unref(version, NULL, NULL);
}

TEST("manifest", 3, range_tombstone_is_kept_until_no_table_in_its_range_needs_it) {
    const char *tables[][3] = {{"1", "a", "c"}, {"1", "x", "z"}};
    struct lsm_version *version = version_with(tables, 2);
    struct lsm_edit edit;
    lsm_edit_init(&edit);
    edit.flushed_sequence = 30;
    lsm_edit_add_tombstone(&edit, faulty_text("b"), faulty_text("d"), 20);
    lsm_edit_add_tombstone(&edit, faulty_text("m"), faulty_text("n"), 21); /* hides nothing */
    version = applied(version, &edit);
    assert_int_equal(1, version->tombstone_count);
    assert_int_equal(20, lsm_version_hidden_at(version, faulty_text("b"), UINT64_MAX));
    assert_int_equal(0, lsm_version_hidden_at(version, faulty_text("b"), 19));
    assert_int_equal(0, lsm_version_hidden_at(version, faulty_text("d"), UINT64_MAX));
    lsm_edit_remove(&edit, 1); /* rewritten with the tombstone applied */
    lsm_edit_add(&edit, 2, table_of(9, "a", "c"));
    edit.added[0].table->meta.clean_sequence = 30;
    version = applied(version, &edit);
    assert_int_equal(0, version->tombstone_count);
    lsm_version_unref(version, NULL, NULL);
}

/* ---- files ---------------------------------------------------------------------------------- */

static void make_file(struct faulty *f, uint64_t number) {
    struct file *file;
    char *path = lsm_table_path(f->dir, number);
    assert_ok(env_file_open(f->env, path, FILE_CREATE, &file, &f->error), &f->error);
    file_close(file);
    mem_free(path);
}

static bool has_file(struct faulty *f, uint64_t number) {
    char *path = lsm_table_path(f->dir, number);
    bool has = env_file_exists(f->env, path);
    mem_free(path);
    return has;
}

TEST("manifest", 0, file_of_a_table_goes_with_the_last_version_that_has_it) {
    struct faulty f;
    faulty_setup_in(&f, "lsm", harness_memory_tmpdir(), 1);
    assert_ok(env_dir_create(f.env, f.dir, &f.error), &f.error);
    const char *tables[][3] = {{"0", "a", "c"}, {"0", "d", "f"}};
    struct lsm_version *read = version_with(tables, 2);
    struct lsm_edit edit;
    make_file(&f, 1);
    make_file(&f, 2);
    lsm_edit_init(&edit);
    lsm_edit_remove(&edit, 1);
    lsm_edit_remove(&edit, 2); /* 2 only moves to another level */
    lsm_edit_add(&edit, 1, table_of(2, "d", "f"));
    struct lsm_version *newest = lsm_version_apply(read, &edit, &f.error);
    lsm_edit_deinit(&edit);
    assert_non_null(newest);
    assert_true(has_file(&f, 1));
    lsm_version_ref(newest);
    lsm_version_unref(newest, f.env, f.dir);
    assert_true(has_file(&f, 1));
    lsm_version_unref(read, f.env, f.dir); /* its last reader */
    assert_false(has_file(&f, 1));
    assert_true(has_file(&f, 2));
    lsm_version_unref(newest, f.env, f.dir); /* the store closes: files of the newest stay */
    assert_true(has_file(&f, 2));
    faulty_teardown(&f);
}

enum fate { STAYS, GOES, MOVES, FATES };

PROPERTY_TEST("manifest", 0, edit_keeps_removes_and_moves_tables_of_every_level, 300) {
    static const char *const fates[] = {"keeps it", "removes it", "moves it to the next level"};
    struct lsm_version *version = lsm_version_new();
    struct lsm_table *tables[8];
    unsigned levels[8];
    size_t count = 0, fate[8], counts[LSM_LEVELS] = {0};
    struct lsm_edit edit;
    lsm_edit_init(&edit);
    for (; draw_more(count, 8); count++) {
        char key[] = {(char)('a' + count), 0};
        unsigned level = levels[count] = (unsigned)draw_below(LSM_LEVELS);
        fate[count] = draw_below(level + 1 < LSM_LEVELS ? FATES : MOVES);
        note("table %zu is on level %u; the edit %s", count + 1, level, fates[fate[count]]);
        lsm_version_add_table(version, level, tables[count] = table_of(count + 1, key, key));
        if (fate[count] != STAYS) lsm_edit_remove(&edit, count + 1);
        if (fate[count] == MOVES) lsm_edit_add(&edit, level + 1, table_of(count + 1, key, key));
        if (fate[count] != GOES) counts[level + (fate[count] == MOVES)]++;
    }
    struct error error;
    struct lsm_version *next = lsm_version_apply(version, &edit, &error);
    assert_holds(0, next, "the edit is rejected: %s", error.message);
    for (unsigned level = 0; level < LSM_LEVELS; level++)
        assert_holds(0, next->table_count[level] == counts[level],
                     "level %u has %zu tables, expected %zu", level, next->table_count[level],
                     counts[level]);
    for (size_t i = 0; i < count; i++)
        assert_holds(0, tables[i]->obsolete == (fate[i] == GOES),
                     "table %zu of level %u is %smarked as obsolete", i + 1, levels[i],
                     tables[i]->obsolete ? "" : "not ");
    lsm_version_unref(version, NULL, NULL);
    lsm_version_unref(next, NULL, NULL);
    lsm_edit_deinit(&edit);
}
