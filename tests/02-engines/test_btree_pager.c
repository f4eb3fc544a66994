/* test_btree_pager.c - what the tree stands on, a function at a time: the meta page that counts,
 * chains of pages, numbers that are free, copies. */
#include "btree_pager.h"

#include <stdio.h>

#include "btree_overflow.h"
#include "codec.h"
#include "env_uv.h"
#include "mem.h"
#include "prng.h"
#include "property.h"

struct shelf {
    struct env *env;
    struct btree_pager *pager;
    struct error error;
    struct buf found;
};

static void setup_env(struct shelf *s) {
    struct log log;
    *s = (struct shelf){0};
    log_init_null(&log);
    s->env = env_uv_new(&log);
}

static void setup(struct shelf *s) {
    setup_env(s);
    assert_ok(btree_pager_open(s->env, harness_memory_tmpdir(), 0, &s->pager, &s->error),
              &s->error);
}

static void teardown(struct shelf *s) {
    btree_pager_close(s->pager);
    env_uv_free(s->env);
    buf_deinit(&s->found);
}

/* ---- the two meta pages --------------------------------------------------------------------- */

static void write_turn(struct shelf *s, struct file *file, uint64_t turn) {
    struct btree_meta meta = {.turn = turn, .generation = turn, .page_count = BTREE_FIRST_PAGE};
    assert_ok(btree_meta_write(file, &meta, &s->error), &s->error);
}

static void expect_turn(struct shelf *s, struct file *file, uint64_t expected, const char *why) {
    struct btree_meta meta = {0};
    assert_ok(btree_meta_read(file, &meta, &s->error), &s->error);
    if (meta.turn != expected)
        fail_msg("the meta page of commit %llu was chosen, not that of commit %llu: %s",
                 (unsigned long long)meta.turn, (unsigned long long)expected, why);
}

TEST("copy-on-write", 5, meta_page_of_the_later_turn_counts_if_it_is_whole) {
    struct shelf s;
    struct file *file;
    char path[600];
    setup_env(&s);
    const char *dir = harness_memory_tmpdir();
    snprintf(path, sizeof(path), "%s/meta", dir);
    assert_ok(btree_meta_create(s.env, dir, path, &s.error), &s.error);
    assert_ok(env_file_open(s.env, path, FILE_READ_WRITE, &file, &s.error), &s.error);
    for (uint64_t turn = 2; turn < 8; turn++) {
        write_turn(&s, file, turn);
        expect_turn(&s, file, turn, "both pages are valid");
    }
    /* Turn 8 is cut off: page 0 is damaged, and 7 stands in page 1. */
    assert_ok(file_write_at(file, 100, SLICE_LITERAL("cut off"), &s.error), &s.error);
    expect_turn(&s, file, 7, "the other page is damaged");
    file_close(file);
    teardown(&s);
}

/* ---- chains --------------------------------------------------------------------------------- */

TEST("copy-on-write", 0, long_bytes_come_back_from_their_chain_of_pages) {
    struct shelf s;
    static const size_t lens[] = {1, BTREE_PAGE_CAPACITY, BTREE_PAGE_CAPACITY + 1, 50000};
    struct prng prng;
    prng_seed(&prng, 7);
    setup(&s);
    btree_begin_write(s.pager);
    for (size_t i = 0; i < ARRAY_LEN(lens); i++) {
        uint8_t reference[BTREE_REFERENCE_BYTES];
        struct btree_field field = {.overflow = true,
                                    .bytes = slice_of(reference, sizeof(reference))};
        uint8_t *bytes = mem_alloc(lens[i]);
        for (size_t k = 0; k < lens[i]; k++)
            bytes[k] = (uint8_t)prng_u64(&prng);
        btree_overflow_write(s.pager, slice_of(bytes, lens[i]), reference);
        if (btree_overflow_read(s.pager, s.pager->generation, field, false, &s.found, &s.error) !=
            STATUS_OK)
            fail_msg("%zu bytes on pages of %d cannot be read back: %s", lens[i],
                     BTREE_PAGE_CAPACITY, s.error.message);
        if (!slice_equal(slice_of(bytes, lens[i]), buf_slice(&s.found)))
            fail_msg("%zu bytes on pages of %d are read back as %zu different bytes", lens[i],
                     BTREE_PAGE_CAPACITY, s.found.len);
        mem_free(bytes);
    }
    teardown(&s);
}

/* ---- numbers and copies --------------------------------------------------------------------- */

/* Is the number among those that new pages get? */
static bool is_given_out(struct shelf *s, uint32_t number) {
    bool found = false;
    btree_begin_write(s->pager);
    for (int i = 0; i < 4; i++)
        if (btree_page_number(btree_new_page(s->pager, BTREE_LEAF, 0)) == number) found = true;
    return found;
}

TEST("copy-on-write", 2, freed_number_waits_for_whoever_still_sees_the_page) {
    struct shelf s;
    setup(&s);
    btree_begin_write(s.pager);
    uint8_t *page = btree_new_page(s.pager, BTREE_LEAF, 0);
    uint32_t number = btree_page_number(page);
    struct btree_view *older = btree_view_new(s.pager, true);
    btree_begin_write(s.pager);
    struct btree_view *newer = btree_view_new(s.pager, true);
    btree_begin_write(s.pager);
    btree_free_page(s.pager, page);
    if (is_given_out(&s, number)) fail_msg("two views see a page, but its number was reused");
    btree_view_release(s.pager, newer);
    if (is_given_out(&s, number)) fail_msg("an older view sees a page, but its number was reused");
    btree_view_release(s.pager, older);
    if (!is_given_out(&s, number)) fail_msg("no view sees a page any more, but it is not reusable");
    teardown(&s);
}

/* A page with "old" on it, whatever else it holds. */
static char *words_on(uint8_t *page) { return (char *)page + BTREE_PAGE_HEADER; }

TEST("copy-on-write", 1, page_that_somebody_sees_is_copied_before_it_changes) {
    struct shelf s;
    struct btree_ref seen;
    uint8_t *copy;
    setup(&s);
    btree_begin_write(s.pager);
    uint8_t *page = btree_new_page(s.pager, BTREE_LEAF, 0);
    uint32_t number = btree_page_number(page);
    memcpy(words_on(page), "old", sizeof("old"));
    struct btree_view *view = btree_view_new(s.pager, true);
    btree_begin_write(s.pager);
    assert_ok(btree_edit(s.pager, number, &copy, &s.error), &s.error);
    if (strcmp("old", words_on(copy)) != 0) fail_msg("the copy does not hold what the page held");
    if (btree_page_number(copy) == number)
        fail_msg("page and copy have the same number, %u", number);
    if (btree_page_generation(copy) != s.pager->generation)
        fail_msg("the copy does not have the current generation, so it would be copied again");
    memcpy(words_on(copy), "new", sizeof("new"));
    assert_ok(btree_read(s.pager, view->generation, number, false, &seen, &s.error), &s.error);
    if (strcmp("old", (const char *)seen.page + BTREE_PAGE_HEADER) != 0)
        fail_msg("a view sees what was written after it was made");
    btree_release(&seen);
    btree_view_release(s.pager, view);
    if (!is_given_out(&s, number))
        fail_msg("the page was copied, but the original was never freed");
    teardown(&s);
}

TEST("copy-on-write", 1, page_that_nobody_sees_any_more_is_copied_whole) {
    struct shelf s;
    uint8_t *copy;
    setup(&s);
    btree_begin_write(s.pager);
    uint8_t *page = btree_new_page(s.pager, BTREE_LEAF, 0);
    memcpy(words_on(page), "old", sizeof("old"));
    struct btree_view *view = btree_view_new(s.pager, true);
    btree_begin_write(s.pager);
    btree_view_release(s.pager, view);
    assert_ok(btree_edit(s.pager, btree_page_number(page), &copy, &s.error), &s.error);
    if (strcmp("old", words_on(copy)) != 0)
        fail_msg("the old page was freed before its bytes were copied");
    teardown(&s);
}

/* ---- against models ------------------------------------------------------------------------- */

PROPERTY_TEST("copy-on-write", 5, valid_meta_page_with_the_higher_commit_number_is_returned_whole,
              100) {
    struct shelf s;
    struct file *file;
    char path[600];
    setup_env(&s);
    snprintf(path, sizeof(path), "%s/meta", harness_memory_tmpdir());
    assert_ok(env_file_open(s.env, path, FILE_READ_WRITE, &file, &s.error), &s.error);
    uint64_t older = draw_u64(0, UINT64_C(1) << 40), expected = UINT64_MAX;
    for (uint64_t turn = older; turn <= older + 1; turn++) {
        struct btree_meta written = {
            .turn = turn, .generation = 7, .page_count = BTREE_FIRST_PAGE, .log_position = ~turn};
        assert_ok(btree_meta_write(file, &written, &s.error), &s.error);
        bool torn = draw_chance(35);
        note("page %ju holds commit %ju%s", (uintmax_t)turn % 2, (uintmax_t)turn,
             torn ? ", and is torn" : "");
        if (torn)
            assert_ok(file_write_at(file, turn % 2 * BTREE_PAGE_BYTES + 100, SLICE_LITERAL("torn"),
                                    &s.error),
                      &s.error);
        if (!torn) expected = turn;
    }
    struct btree_meta meta;
    memset(&meta, 0xff, sizeof(meta)); /* it is only an output */
    assert_status(expected == UINT64_MAX ? STATUS_CORRUPT : STATUS_OK,
                  btree_meta_read(file, &meta, &s.error));
    if (expected != UINT64_MAX) {
        assert_model(5, expected, meta.turn);
        assert_model(5, ~expected, meta.log_position);
    }
    file_close(file);
    teardown(&s);
}

EXHAUSTIVE_TEST("copy-on-write", 0, chain_has_as_many_pages_as_its_bytes_need) {
    static uint8_t bytes[17 * BTREE_PAGE_BYTES + 1];
    static const size_t pages[] = {1, 2, 3, 17}, sizes[] = {BTREE_PAGE_CAPACITY, BTREE_PAGE_BYTES};
    size_t len = draw_from(pages);
    len = len * draw_from(sizes) - 1;
    len += draw_below(3);
    for (size_t i = 0; i < len; i++)
        bytes[i] = (uint8_t)(i % 251);
    struct shelf s;
    setup(&s);
    btree_begin_write(s.pager);
    uint8_t reference[BTREE_REFERENCE_BYTES];
    note("btree_overflow_write(pager, %zu bytes, reference); a page holds %d", len,
         BTREE_PAGE_CAPACITY);
    btree_overflow_write(s.pager, slice_of(bytes, len), reference);
    size_t new_pages = s.pager->page_count - BTREE_FIRST_PAGE;
    assert_model(0, (len + BTREE_PAGE_CAPACITY - 1) / BTREE_PAGE_CAPACITY, new_pages);
    assert_model(0, len, load_u32le(reference));
    struct btree_field field = {.overflow = true, .bytes = slice_of(reference, sizeof(reference))};
    assert_ok(btree_overflow_read(s.pager, s.pager->generation, field, false, &s.found, &s.error),
              &s.error);
    assert_slice_equal(slice_of(bytes, len), buf_slice(&s.found));
    teardown(&s);
}
