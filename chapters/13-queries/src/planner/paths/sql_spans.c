/* sql_spans.c - evaluates a scan's bounds: lists of values become points, points become spans.
 *
 * Each list is sorted and rid of doubles by itself; their product, taken in order, is then in the
 * order of the key. */
#include "sql_spans.h"

#include <math.h>
#include <stdlib.h>

#include "expect.h"
#include "pace_sort.h"
#include "sql_array.h"
#include "sql_guards.h"
#include "sql_index_method.h"
#include "sql_statistics.h"

enum { STEPS_A_VALUE = 50 };
enum { WIDEN_ABOVE_SPANS = 100000 }; /* see sql_spans_may_widen */

/* The values that one key column may have. */
struct value_list {
    struct sql_datum *values;
    uint32_t count;
};

enum fit { FIT_OK, FIT_TOO_SMALL, FIT_TOO_LARGE };

/* As a value of the key column's type: only integers can be out of its range. */
static enum fit fit_type(struct sql_datum *value, enum sql_type type) {
    if (!EXPECTED(sql_type_storage(value->type) == sql_type_storage(type))) return FIT_TOO_LARGE;
    if (type == SQL_INT2 && value->integer > INT16_MAX) return FIT_TOO_LARGE;
    if (type == SQL_INT2 && value->integer < INT16_MIN) return FIT_TOO_SMALL;
    if (type == SQL_INT4 && value->integer > INT32_MAX) return FIT_TOO_LARGE;
    if (type == SQL_INT4 && value->integer < INT32_MIN) return FIT_TOO_SMALL;
    value->type = type;
    return FIT_OK;
}

static int compare_values(const void *a, const void *b) { return sql_datum_compare(a, b); }

static int compare_descending(const void *a, const void *b) { return sql_datum_compare(b, a); }

static enum status compute_list(struct arena *arena, const struct sql_key_values *list,
                                const struct sql_index_column *column,
                                struct sql_eval_context *context, struct value_list *out,
                                struct sql_error *error) {
    struct pace *pace = arena_pace(arena);
    bool hashed = sql_hash_unwrap(column->bound) != column->bound;
    enum sql_type type = sql_index_declared(column).type.type;
    *out = (struct value_list){0};
    for (uint32_t i = 0; i < list->count; i++) {
        struct sql_datum item;
        struct sql_array members;
        TRY(sql_expr_eval_datum(list->values[i], context, &item, error));
        TRY(sql_array_members(arena, &item, type, &members, error));
        for (uint32_t j = 0; j < members.count; j++) {
            struct sql_datum value = members.elements[j];
            if (!pace_step(pace, STEPS_A_VALUE)) return sql_pace_check(pace, error);
            if (value.is_null ? !list->is_null : fit_type(&value, type) != FIT_OK) continue;
            if (hashed) TRY(sql_hash_datum(context, &value, error));
            ARENA_GROW(arena, out->values, out->count);
            out->values[out->count++] = value;
        }
    }
    pace_sort(pace, out->values, out->count, sizeof(*out->values),
              column->descending ? compare_descending : compare_values);
    uint32_t kept = 0;
    for (uint32_t i = 0; i < out->count && pace_step(pace, STEPS_A_VALUE); i++) {
        if (i > 0 && sql_datum_compare(&out->values[kept - 1], &out->values[i]) == 0) continue;
        out->values[kept++] = out->values[i];
    }
    out->count = kept;
    return sql_pace_check(pace, error);
}

/* The bounds of the column behind the prefix, into `span`. *empty: nothing lies between them. */
static enum status compute_range(struct arena *arena, const struct sql_scan_bounds *bounds,
                                 enum sql_type type, struct sql_eval_context *context,
                                 struct sql_span *span, bool *empty, struct sql_error *error) {
    span->low_inclusive = bounds->low_inclusive;
    span->high_inclusive = bounds->high_inclusive;
    if (bounds->low != NULL) {
        struct sql_datum value;
        TRY(sql_expr_eval_datum(bounds->low, context, &value, error));
        enum fit fit = value.is_null ? FIT_TOO_LARGE : fit_type(&value, type);
        if (fit == FIT_TOO_LARGE) *empty = true;
        if (fit == FIT_OK) span->low = arena_dup(arena, &value, sizeof(value));
    }
    if (bounds->high != NULL) {
        struct sql_datum value;
        TRY(sql_expr_eval_datum(bounds->high, context, &value, error));
        enum fit fit = value.is_null ? FIT_TOO_SMALL : fit_type(&value, type);
        if (fit == FIT_TOO_SMALL) *empty = true;
        if (fit == FIT_OK) span->high = arena_dup(arena, &value, sizeof(value));
    }
    if (*empty || span->low == NULL || span->high == NULL) return STATUS_OK;
    int order = sql_datum_compare(span->low, span->high);
    *empty = order > 0 || (order == 0 && !(span->low_inclusive && span->high_inclusive));
    return STATUS_OK;
}

/* An end of the column behind the range. One that cannot be a key is none. */
static enum status compute_next(struct arena *arena, const struct sql_plan_scan *scan,
                                const struct sql_expr *end, struct sql_eval_context *context,
                                const struct sql_datum **out, struct sql_error *error) {
    struct sql_datum value;
    if (!end) return STATUS_OK;
    enum sql_type type = scan->index->columns[scan->bounds.equal_count + 1].type.type;
    TRY(sql_expr_eval_datum(end, context, &value, error));
    if (!value.is_null && fit_type(&value, type) == FIT_OK)
        *out = arena_dup(arena, &value, sizeof(value));
    return STATUS_OK;
}

static int compare_low_ends(const void *a, const void *b) {
    const struct sql_span *x = a, *y = b;
    if (!x->low || !y->low) return !y->low - !x->low;
    int order = sql_datum_compare(x->low, y->low);
    return order != 0 ? order : y->low_inclusive - x->low_inclusive;
}

/* Extends `range` over `next`, which starts no earlier, unless there is a gap between them. */
static bool absorb_range(struct sql_span *range, const struct sql_span *next) {
    if (!range->high) return true;
    int gap = next->low ? sql_datum_compare(next->low, range->high) : -1;
    if (gap > 0 || (gap == 0 && !next->low_inclusive && !range->high_inclusive)) return false;
    int beyond = next->high ? sql_datum_compare(next->high, range->high) : 1;
    if (beyond > 0 || (beyond == 0 && next->high_inclusive)) {
        range->high = next->high;
        range->high_inclusive = next->high_inclusive;
    }
    return true;
}

/* The disjoint ranges of the column behind the prefix, by ascending value. */
struct range_list {
    struct sql_span *ranges;
    size_t count;
    bool descending; /* the index has them in the opposite order */
};

static enum status compute_ranges(struct arena *arena, const struct sql_plan_scan *scan,
                                  struct sql_eval_context *context, struct range_list *out,
                                  struct sql_error *error) {
    const struct sql_index_column *column = &scan->index->columns[scan->bounds.equal_count];
    struct sql_span *ranges = NULL;
    size_t count = 0, kept = 0;
    for (const struct sql_scan_bounds *bounds = &scan->bounds; bounds; bounds = bounds->or_range) {
        struct sql_span range = {0};
        bool empty = false;
        TRY(compute_range(arena, bounds, column->type.type, context, &range, &empty, error));
        TRY(compute_next(arena, scan, bounds->low_next, context, &range.low_next, error));
        TRY(compute_next(arena, scan, bounds->high_next, context, &range.high_next, error));
        if (empty) continue;
        ARENA_GROW(arena, ranges, count);
        ranges[count++] = range;
    }
    pace_sort(arena_pace(arena), ranges, count, sizeof(*ranges), compare_low_ends);
    for (size_t i = 0; i < count; i++)
        if (i == 0 || !absorb_range(&ranges[kept - 1], &ranges[i])) ranges[kept++] = ranges[i];
    *out = (struct range_list){ranges, kept, column->descending};
    return STATUS_OK;
}

static enum status check_span_count(const struct sql_plan_scan *scan, size_t count,
                                    struct sql_error *error) {
    if (count <= SQL_SPANS_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "the conditions on table \"%s\" name more than %d keys",
                         scan->table->object.name, SQL_SPANS_MAX);
}

/* The product of the lists and the ranges. */
static void expand(struct arena *arena, const struct value_list *lists, uint32_t list_count,
                   const struct range_list *last, size_t total, struct sql_span **out) {
    struct sql_span *spans = arena_alloc(arena, total * sizeof(*spans));
    struct sql_datum *values = arena_alloc(arena, (total * list_count + 1) * sizeof(*values));
    uint64_t steps = (uint64_t)STEPS_A_VALUE * (1 + list_count);
    for (size_t i = 0; i < total && pace_step(arena_pace(arena), steps); i++) {
        size_t range = i % last->count, rest = i / last->count;
        for (uint32_t j = list_count; j > 0; j--) {
            values[i * list_count + j - 1] = lists[j - 1].values[rest % lists[j - 1].count];
            rest /= lists[j - 1].count;
        }
        spans[i] = last->ranges[last->descending ? last->count - 1 - range : range];
        spans[i].prefix = values + i * list_count;
        spans[i].prefix_count = list_count;
    }
    *out = spans;
}

bool sql_spans_may_widen(const struct sql_index *index, const struct sql_scan_bounds *bounds) {
    bool any_array = false, is_list = false;
    uint32_t lists = 0;
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        const struct sql_key_values *equal = &bounds->equal[i];
        bool array = false;
        for (uint32_t j = 0; j < equal->count; j++)
            array |= sql_type_is_array(equal->values[j]->type);
        array &= !sql_type_is_array(index->columns[i].type.type);
        any_array |= array;
        is_list = array || equal->count > 1;
        lists += is_list;
    }
    return is_list && lists > 1 && any_array;
}

/* All operators of a search are strict. */
static enum status compute_search(struct arena *arena, const struct sql_scan_bounds *bounds,
                                  struct sql_eval_context *context, struct sql_span **out,
                                  size_t *count, struct sql_error *error) {
    struct sql_datum *operands = ARENA_ARRAY(arena, struct sql_datum, bounds->search_count);
    struct sql_span span = {.prefix = operands, .prefix_count = bounds->search_count};
    *out = arena_dup(arena, &span, sizeof(span));
    *count = 1;
    for (uint32_t i = 0; i < bounds->search_count; i++) {
        TRY(sql_expr_eval_datum(bounds->search[i].operand, context, &operands[i], error));
        if (operands[i].is_null) *count = 0;
    }
    return STATUS_OK;
}

enum status sql_spans_compute(struct arena *arena, const struct sql_plan_scan *scan,
                              struct sql_eval_context *context, struct sql_span **out,
                              size_t *count, struct sql_error *error) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    bool passes = true;
    *out = NULL;
    *count = 0;
    if (!scan->lookup) TRY(sql_scan_test_guards(scan, context, &passes, error));
    if (!passes) return STATUS_OK;
    if (bounds->search_count > 0) return compute_search(arena, bounds, context, out, count, error);
    struct value_list *lists = ARENA_ARRAY(arena, struct value_list, bounds->equal_count + 1);
    struct sql_span unbounded = {0};
    struct range_list last = {.ranges = &unbounded, .count = 1};
    size_t total = 1;
    uint32_t list_count = bounds->equal_count;
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        TRY(compute_list(arena, &bounds->equal[i], &scan->index->columns[i], context, &lists[i],
                         error));
        /* The spans of a lookup are merged, so they must all have the same length. */
        bool omits = scan->lookup || total * lists[i].count > WIDEN_ABOVE_SPANS;
        if (omits && i + 1 == list_count && sql_spans_may_widen(scan->index, bounds)) {
            list_count--;
            break;
        }
        total *= lists[i].count;
        TRY(check_span_count(scan, total, error));
    }
    if (bounds->low != NULL || bounds->high != NULL)
        TRY(compute_ranges(arena, scan, context, &last, error));
    TRY(check_span_count(scan, total * last.count, error));
    *count = total * last.count;
    if (*count > 0) expand(arena, lists, list_count, &last, *count, out);
    return sql_pace_check(arena_pace(arena), error);
}

double sql_span_rows(const struct sql_plan_scan *scan, const struct sql_span *span) {
    const struct sql_table *table = scan->table;
    bool last_column = span->prefix_count + 1 == table->key_count;
    if (last_column && span->low && span->high && sql_type_is_integer(span->low->type))
        return (double)span->high->integer - (double)span->low->integer + 1;
    /* Only the most selective column counts: those of a key are seldom independent. */
    double rows = INFINITY;
    for (uint32_t i = 0; i < span->prefix_count && table->rows > 0; i++) {
        const struct sql_column_statistics *column = table->columns[table->key[i]].statistics;
        if (column && !span->prefix[i].is_null)
            rows = fmin(rows, table->rows * sql_statistics_equal(column, &span->prefix[i]));
    }
    return rows;
}

/* ---- lookups --------------------------------------------------------------------------------- */

static int compare_places(const void *a, const void *b) {
    const struct sql_span *x = a;
    const struct sql_span *y = b;
    int order = 0;
    for (uint32_t i = 0; i < x->prefix_count && order == 0; i++) {
        order = x->prefix[i].is_null - y->prefix[i].is_null;
        if (order == 0 && !x->prefix[i].is_null)
            order = sql_datum_compare(&x->prefix[i], &y->prefix[i]);
    }
    return order;
}

size_t sql_spans_merge(struct sql_span *spans, size_t count) {
    return sql_spans_merge_at(NULL, spans, count);
}

size_t sql_spans_merge_at(struct pace *pace, struct sql_span *spans, size_t count) {
    size_t kept = 0;
    pace_sort(pace, spans, count, sizeof(*spans), compare_places);
    for (size_t i = 0; i < count && pace_step(pace, STEPS_A_VALUE); i++) {
        if (i == 0 || compare_places(&spans[kept - 1], &spans[i]) != 0) spans[kept++] = spans[i];
    }
    return kept;
}

const struct sql_span *sql_spans_find(const struct sql_span *spans, size_t count,
                                      const struct sql_span *wanted) {
    return count > 0 ? bsearch(wanted, spans, count, sizeof(*spans), compare_places) : NULL;
}
