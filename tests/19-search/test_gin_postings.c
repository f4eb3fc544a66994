/* test_gin_postings.c - seeks in posting lists that are kept in memory and count their reads. */
#include <stdio.h>

#include "buf.h"
#include "codec.h"
#include "gin_postings.h"
#include "mem.h"
#include "property.h"

enum { ROWS = 2001, KEY_BYTES = 4, PAGE_ROWS = 4, TERMS_MAX = 4, DONE = -1 };

/* Rows are numbers, and their keys are big-endian. */
struct term {
    struct gin_postings list;
    bool has[ROWS];
    uint8_t *memory; /* of the page; freed by the next read */
    struct slice rows[PAGE_ROWS];
    unsigned reads;
    bool fails;
};

static struct arena arena;
static struct term terms[TERMS_MAX];
static unsigned term_count;

/* As with a real index, a full page is not known to be the last. */
static enum status read_term(struct gin_postings *list, struct slice from,
                             struct sql_error *error) {
    struct term *term = CONTAINER_OF(list, struct term, list);
    if (term->fails) return sql_error_from_status(error, STATUS_UNAVAILABLE);
    if (++term->reads > 2 * ROWS) fail_msg("the same pages are read again and again");
    uint8_t *memory = mem_alloc((size_t)PAGE_ROWS * KEY_BYTES);
    uint32_t count = 0;
    for (uint32_t row = 0; row < ROWS && count < PAGE_ROWS; row++) {
        uint8_t *key = memory + (size_t)count * KEY_BYTES;
        store_u32be(key, row);
        if (term->has[row] && slice_compare(slice_of(key, KEY_BYTES), from) >= 0)
            term->rows[count++] = slice_of(key, KEY_BYTES);
    }
    mem_free(term->memory);
    term->memory = memory;
    list->page = (struct gin_page){.rows = term->rows, .count = count, .last = count < PAGE_ROWS};
    return STATUS_OK;
}

/* The rows first, first + step, ... up to last. */
static struct gin_postings *term(int first, int step, int last) {
    struct term *made = &terms[term_count++];
    if (first > last)
        note("term %u has no rows", term_count);
    else
        note("term %u has the rows from %d to %d in steps of %d", term_count, first, last, step);
    made->list = (struct gin_postings){.arena = &arena, .read = read_term};
    for (int row = first; row <= last; row += step)
        made->has[row] = true;
    return &made->list;
}

/* Of all terms that were made. */
static struct gin_postings *at_least(uint32_t needed) {
    struct gin_postings list = {.arena = &arena, .input_count = term_count, .needed = needed};
    note("the list has the rows that are in at least %u of these %u terms", needed, term_count);
    list.inputs = ARENA_ARRAY(&arena, struct gin_postings *, TERMS_MAX);
    for (unsigned i = 0; i < term_count; i++)
        list.inputs[i] = &terms[i].list;
    return arena_dup(&arena, &list, sizeof(list));
}

static int seek_key(struct gin_postings *list, struct slice target) {
    struct sql_error error = {0};
    uint8_t *copy = mem_alloc(target.len + 1); /* the target does not outlive the seek */
    if (target.len > 0) memcpy(copy, target.data, target.len);
    assert_status(STATUS_OK, gin_seek(list, slice_of(copy, target.len), &error));
    mem_free(copy);
    if (list->done) return DONE;
    assert_int_equal(KEY_BYTES, list->row.len);
    return (int)load_u32be(list->row.data);
}

static int seek(struct gin_postings *list, int row) {
    uint8_t key[KEY_BYTES];
    store_u32be(key, (uint32_t)row);
    return seek_key(list, slice_of(key, KEY_BYTES));
}

static void expect_rows(const char *expected, struct gin_postings *list) {
    struct buf seen = BUF_INIT;
    for (int row = seek_key(list, SLICE_EMPTY); row != DONE; row = seek(list, row + 1)) {
        buf_printf(&seen, "%s%d", seen.len > 0 ? " " : "", row);
        if (seen.len > (size_t)8 * ROWS) fail_msg("the list does not advance past row %d", row);
    }
    buf_append_byte(&seen, 0);
    if (strcmp(expected, (const char *)seen.data) != 0)
        fail_msg("seeking from row to row finds [%s] instead of [%s]", (const char *)seen.data,
                 expected);
    buf_deinit(&seen);
}

static void expect_failure(struct gin_postings *list) {
    struct sql_error error = {0};
    terms[term_count - 1].fails = true;
    assert_status(STATUS_UNAVAILABLE, gin_seek(list, SLICE_EMPTY, &error));
}

/* ---- a term ---------------------------------------------------------------------------------- */

TEST("inverted-index.2", 2, a_term_stops_at_the_target_or_the_next_row) {
    struct gin_postings *list = term(10, 10, 30);
    assert_int_equal(10, seek(list, 3));
    assert_int_equal(20, seek(list, 20));
    assert_int_equal(30, seek(list, 21));
    assert_int_equal(DONE, seek(list, 31));
}

TEST("inverted-index.2", 3, the_end_of_a_page_is_not_the_end_of_the_term) {
    expect_rows("1 2 3 4 5 6 7 8", term(1, 1, 8));
}

TEST("inverted-index.2", 3, a_term_without_rows_is_read_before_it_is_done) {
    expect_rows("", term(1, 1, 0));
    assert_int_equal(1, terms[0].reads);
}

TEST("inverted-index.2", 4, a_term_reads_one_page_to_skip_many) {
    struct gin_postings *list = term(0, 1, 999);
    assert_int_equal(0, seek(list, 0));
    assert_int_equal(900, seek(list, 900));
    assert_int_equal(2, terms[0].reads);
}

TEST("inverted-index.2", 0, a_term_reads_nothing_that_its_page_already_answers) {
    expect_rows("1 2 3", term(1, 1, 3));
    assert_int_equal(1, terms[0].reads);
}

TEST("inverted-index.2", 3, a_failed_read_is_not_the_end_of_the_term) {
    expect_failure(term(1, 1, 3));
}

/* ---- an intersection ------------------------------------------------------------------------- */

TEST("inverted-index.3", 2, an_intersection_has_the_rows_that_all_inputs_have) {
    term(0, 2, 99), term(0, 3, 99), term(5, 5, 99);
    expect_rows("30 60 90", at_least(3));
}

TEST("inverted-index.3", 2, an_intersection_of_one_input_has_its_rows) {
    term(3, 3, 9);
    expect_rows("3 6 9", at_least(1));
}

TEST("inverted-index.3", 2, inputs_without_a_common_row_give_nothing) {
    term(0, 2, 40), term(1, 2, 41);
    expect_rows("", at_least(2));
}

TEST("inverted-index.3", 4, a_rare_term_lets_the_intersection_skip_a_common_one) {
    term(0, 1, 999), term(300, 300, 900);
    expect_rows("300 600 900", at_least(2));
    if (terms[0].reads > 6) fail_msg("the common term was read %u times", terms[0].reads);
}

TEST("inverted-index.3", 4, the_worked_trace_of_the_lesson_holds) {
    term(1, 1, 1000), term(40, 660, 700);
    note("term 2 also has the row 2000");
    terms[1].has[2000] = true;
    struct gin_postings *list = at_least(2);
    assert_int_equal(40, seek_key(list, SLICE_EMPTY));
    assert_int_equal(700, seek(list, 41));
    if (terms[0].reads > 3 || terms[1].reads > 1)
        fail_msg("the terms were read %u and %u times, where 3 and 1 are enough", terms[0].reads,
                 terms[1].reads);
}

TEST("inverted-index.3", 0, an_intersection_reports_a_failed_read) {
    term(1, 1, 3), term(1, 1, 3);
    expect_failure(at_least(2));
}

/* ---- a union --------------------------------------------------------------------------------- */

TEST("inverted-index.4", 2, a_union_has_each_row_of_any_input_once) {
    term(2, 2, 6), term(3, 3, 12);
    expect_rows("2 3 4 6 9 12", at_least(1));
}

TEST("inverted-index.4", 2, a_row_needs_as_many_inputs_as_were_asked_for) {
    term(2, 2, 20), term(3, 3, 20), term(5, 5, 20);
    expect_rows("6 10 12 15 18 20", at_least(2));
}

TEST("inverted-index.4", 2, a_union_without_enough_inputs_is_empty) {
    expect_rows("", at_least(1));
    term(1, 1, 9);
    expect_rows("", at_least(2));
}

TEST("inverted-index.4", 0, a_union_reports_a_failed_read) {
    term(1, 1, 3), term(1, 1, 3);
    expect_failure(at_least(1));
}
