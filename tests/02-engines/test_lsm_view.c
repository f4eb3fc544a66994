/* test_lsm_view.c - what a reader of the LSM tree sees: one key. */
#include "lsm_view.h"

#include <stdio.h>

#include "lsm_fixture.h"
#include "mem.h"

static const struct block_access alone = {0};

static void expect(struct lsm_fixture *f, const char *key, const char *value) {
    lsm_expect_at(f, f->snapshot.sequence, key, value);
}

/* ---- one key -------------------------------------------------------------------------------- */

TEST("lsm-reads", 1, newest_version_is_found_wherever_it_lies) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 2, "a1=level2 b1=level2 c1=level2 d1=level2 e1=level2 x1=level2");
    lsm_add_table(&f, 1, "a2=level1 b2=level1 c2=level1 d2=level1");
    lsm_add_table(&f, 0, "a3=older b3=older c3=older");
    lsm_add_table(&f, 0, "a4=newer b4=newer");
    lsm_add_memtable(&f, "a6=memory a5=old");
    lsm_view_at(&f, 9);
    expect(&f, "a", "memory");
    expect(&f, "b", "newer");
    expect(&f, "c", "older");
    expect(&f, "d", "level1");
    expect(&f, "e", "level2");
    expect(&f, "m", NULL);
    expect(&f, "z", NULL);
    lsm_teardown(&f);
}

TEST("lsm-reads", 1, key_is_found_in_the_table_of_a_level_that_takes_it_in) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "b1=1 d2=2");
    lsm_add_table(&f, 1, "f3=3 h4=4");
    lsm_add_table(&f, 1, "j5=5 l6=6");
    lsm_view_at(&f, 9);
    static const char *const values[] = {NULL, "1",  NULL, "2",  NULL, "3", NULL,
                                         "4",  NULL, "5",  NULL, "6",  NULL};
    for (size_t i = 0; i < ARRAY_LEN(values); i++)
        expect(&f, (char[]){(char)('a' + i), '\0'}, values[i]);
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, deletion_hides_what_lies_below_it) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 2, "a1=v b1=v c1=v d1=v");
    lsm_add_table(&f, 1, "c2-");
    lsm_add_table(&f, 0, "b3-");
    lsm_add_memtable(&f, "a4-");
    lsm_view_at(&f, 9);
    expect(&f, "a", NULL);
    expect(&f, "b", NULL);
    expect(&f, "c", NULL);
    expect(&f, "d", "v");
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, reader_sees_nothing_that_is_newer_than_its_sequence_number) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 0, "a1=first b2=b");
    lsm_add_memtable(&f, "a7=third a5- a4=second c6=c");
    lsm_view_at(&f, 5);
    lsm_expect_at(&f, 3, "a", "first");
    lsm_expect_at(&f, 4, "a", "second");
    lsm_expect_at(&f, 5, "a", NULL);
    lsm_expect_at(&f, 6, "a", NULL);
    lsm_expect_at(&f, 7, "a", "third");
    lsm_expect_at(&f, 5, "c", NULL);
    lsm_expect_at(&f, 6, "c", "c");
    lsm_teardown(&f);
}

TEST("lsm-reads", 2, range_tombstone_hides_what_is_older_in_its_range) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "a1=v b1=v c1=v d1=v e1=v f1=v");
    lsm_add_table(&f, 0, "c6=after d4=before");
    struct lsm_memtable *memtable = lsm_add_memtable(&f, "e9=again");
    struct lsm_tombstone *tombstone =
        lsm_tombstone_new(slice_of_string("b"), slice_of_string("e"), 5);
    lsm_version_add_tombstone(f.version, tombstone);
    assert_ok(memtable_put(memtable->ranges,
                           internal_key_make(&f.key, slice_of_string("e"), 8, WRITE_DELETE_RANGE),
                           slice_of_string("f")),
              NULL);
    lsm_view_at(&f, 9);
    expect(&f, "a", "v");
    expect(&f, "b", NULL);
    expect(&f, "c", "after");
    expect(&f, "d", NULL);
    expect(&f, "e", "again");
    expect(&f, "f", "v");
    lsm_teardown(&f);
}

TEST("lsm-reads", 0, reader_of_what_is_flushed_does_not_see_the_memtables) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 0, "a1=flushed");
    lsm_add_memtable(&f, "a3=new b4=new");
    lsm_view_at(&f, 9);
    const struct lsm_view *view = f.snapshot.view;
    assert_ok(lsm_view_get(view, &alone, slice_of_string("a"), 9, true, &f.value, &f.error),
              &f.error);
    assert_slice_equal(slice_of_string("flushed"), buf_slice(&f.value));
    assert_status(STATUS_NOT_FOUND,
                  lsm_view_get(view, &alone, slice_of_string("b"), 9, true, &f.value, &f.error));
    lsm_teardown(&f);
}

TEST("lsm-reads", 3, damaged_table_ends_the_search_instead_of_showing_what_is_older) {
    struct lsm_fixture f;
    lsm_setup(&f);
    lsm_add_table(&f, 1, "a1=old");
    struct lsm_table *damaged = lsm_add_table(&f, 0, "a2=new");
    lsm_view_at(&f, 9);
    lsm_damage(&f, damaged);
    enum status status =
        lsm_view_get(f.snapshot.view, &alone, slice_of_string("a"), 9, false, &f.value, &f.error);
    if (status == STATUS_OK)
        fail_msg("the newest table is damaged, and get(a) answers with the old value \"%.*s\"",
                 (int)f.value.len, (const char *)f.value.data);
    assert_status(STATUS_CORRUPT, status);
    assert_non_null(strstr(f.error.message, "000002.sst"));
    lsm_teardown(&f);
}
