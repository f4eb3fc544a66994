/* gin_postings.c - seek in a term, in an intersection and in a union. */
#include "gin_postings.h"

enum { STEPS_A_SEEK = 50 };

/* Copies the key, because a seek ends the life of an input's row. `row` may be the candidate. */
static void set_candidate(struct gin_postings *list, struct slice row) {
    if (row.len >= list->room_bytes) {
        list->room_bytes = 2 * (row.len + 1);
        list->room = arena_alloc(list->arena, list->room_bytes);
    }
    if (row.len > 0) memmove(list->room, row.data, row.len);
    list->candidate = slice_of(list->room, row.len);
}

/* The smallest key above `row` becomes the candidate. */
static void set_candidate_after(struct gin_postings *list, struct slice row) {
    set_candidate(list, row);
    list->room[list->candidate.len++] = 0;
}

/* Frees the current page, and reads the one that begins at `from`. */
static enum status read_page(struct gin_postings *term, struct slice from,
                             struct sql_error *error) {
    term->at = 0;
    return term->read(term, from, error);
}

/* Each of the next three sets `row` or `done`. The list is not done, and is below the target or
 * has not begun. */

static enum status seek_term(struct gin_postings *term, struct slice target,
                             struct sql_error *error) {
    const struct gin_page *page = &term->page;
    for (;;) {
        while (term->at < page->count && slice_compare(page->rows[term->at], target) < 0)
            term->at++;
        if (term->at < page->count || page->last) break;
        TRY(read_page(term, target, error));
    }
    term->done = term->at == page->count;
    if (!term->done) term->row = page->rows[term->at];
    return STATUS_OK;
}

/* The rows that all inputs have. There is at least one input. */
static enum status seek_all(struct gin_postings *list, struct slice target,
                            struct sql_error *error) {
    set_candidate(list, target);
    for (uint32_t i = 0, agreed = 0; agreed < list->input_count; i = (i + 1) % list->input_count) {
        struct gin_postings *input = list->inputs[i];
        TRY(gin_seek(input, list->candidate, error));
        list->done = input->done;
        if (list->done) return STATUS_OK;
        agreed = slice_equal(input->row, list->candidate) ? agreed + 1 : 1;
        set_candidate(list, input->row);
    }
    list->row = list->candidate;
    return STATUS_OK;
}

/* The rows that at least `needed` inputs have. There may be fewer inputs than that, or none. */
static enum status seek_some(struct gin_postings *list, struct slice target,
                             struct sql_error *error) {
    for (set_candidate(list, target);; set_candidate_after(list, list->row)) {
        uint32_t votes = 0; /* for the smallest row of any input */
        for (uint32_t i = 0; i < list->input_count; i++) {
            struct gin_postings *input = list->inputs[i];
            TRY(gin_seek(input, list->candidate, error));
            if (input->done) continue;
            int order = votes == 0 ? -1 : slice_compare(input->row, list->row);
            if (order < 0) list->row = input->row;
            if (order <= 0) votes = order < 0 ? 1 : votes + 1;
        }
        list->done = votes == 0;
        if (list->done || votes >= list->needed) return STATUS_OK;
    }
}

enum status gin_seek(struct gin_postings *list, struct slice target, struct sql_error *error) {
    struct pace *pace = arena_pace(list->arena);
    if (!pace_step(pace, STEPS_A_SEEK)) return sql_pace_check(pace, error);
    if (list->done || (list->row.len > 0 && slice_compare(list->row, target) >= 0))
        return STATUS_OK;
    list->moves++;
    if (list->read != NULL) return seek_term(list, target, error);
    if (list->needed == list->input_count) return seek_all(list, target, error);
    return seek_some(list, target, error);
}
