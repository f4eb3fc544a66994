/* sql_spans.c - evaluates a scan's bounds: lists of values become points, points become spans.
 *
 * Each list is sorted and rid of doubles by itself; their product, taken in order, is then in the
 * order of the key. */
#include "sql_spans.h"

#include <assert.h>
#include <stdlib.h>

#include "sql_array.h"

/* The values that one key column may have. */
struct value_list {
    struct sql_datum *values;
    uint32_t count;
};

enum fit { FIT_OK, FIT_TOO_SMALL, FIT_TOO_LARGE };

/* As a value of the key column's type: only integers can be out of its range. */
static enum fit fit_type(struct sql_datum *value, enum sql_type type) {
    assert(sql_type_storage(value->type) == sql_type_storage(type));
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
    *out = (struct value_list){0};
    for (uint32_t i = 0; i < list->count; i++) {
        struct sql_datum item;
        struct sql_array members;
        TRY(sql_expr_eval_datum(list->values[i], context, &item, error));
        TRY(sql_array_members(arena, &item, column->type.type, &members, error));
        for (uint32_t j = 0; j < members.count; j++) {
            struct sql_datum value = members.elements[j];
            if (value.is_null ? !list->is_null : fit_type(&value, column->type.type) != FIT_OK)
                continue;
            ARENA_GROW(arena, out->values, out->count);
            out->values[out->count++] = value;
        }
    }
    if (out->count > 1) {
        qsort(out->values, out->count, sizeof(*out->values),
              column->descending ? compare_descending : compare_values);
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < out->count; i++) {
        if (i > 0 && sql_datum_compare(&out->values[kept - 1], &out->values[i]) == 0) continue;
        out->values[kept++] = out->values[i];
    }
    out->count = kept;
    return STATUS_OK;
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

/* The product of the lists, each with the same range behind it. */
static void expand(struct arena *arena, const struct value_list *lists, uint32_t list_count,
                   const struct sql_span *pattern, size_t total, struct sql_span **out) {
    struct sql_span *spans = ARENA_ARRAY(arena, struct sql_span, total);
    struct sql_datum *values = ARENA_ARRAY(arena, struct sql_datum, total * list_count + 1);
    for (size_t i = 0; i < total; i++) {
        size_t rest = i;
        for (uint32_t j = list_count; j > 0; j--) {
            values[i * list_count + j - 1] = lists[j - 1].values[rest % lists[j - 1].count];
            rest /= lists[j - 1].count;
        }
        spans[i] = *pattern;
        spans[i].prefix = values + i * list_count;
        spans[i].prefix_count = list_count;
    }
    *out = spans;
}

enum status sql_spans_compute(struct arena *arena, const struct sql_plan_scan *scan,
                              struct sql_eval_context *context, struct sql_span **out,
                              size_t *count, struct sql_error *error) {
    const struct sql_scan_bounds *bounds = &scan->bounds;
    struct value_list *lists = ARENA_ARRAY(arena, struct value_list, bounds->equal_count + 1);
    struct sql_span pattern = {0};
    size_t total = 1;
    bool empty = false;
    for (uint32_t i = 0; i < bounds->equal_count; i++) {
        TRY(compute_list(arena, &bounds->equal[i], &scan->index->columns[i], context, &lists[i],
                         error));
        total *= lists[i].count;
        if (total > SQL_SPANS_MAX) {
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "the conditions on table \"%s\" name more than %d keys",
                                 scan->table->name, SQL_SPANS_MAX);
        }
    }
    if (bounds->low != NULL || bounds->high != NULL) {
        TRY(compute_range(arena, bounds, scan->index->columns[bounds->equal_count].type.type,
                          context, &pattern, &empty, error));
        TRY(compute_next(arena, scan, bounds->low_next, context, &pattern.low_next, error));
        TRY(compute_next(arena, scan, bounds->high_next, context, &pattern.high_next, error));
    }
    *count = empty ? 0 : total;
    *out = NULL;
    if (*count > 0) expand(arena, lists, bounds->equal_count, &pattern, total, out);
    return STATUS_OK;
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
    size_t kept = 0;
    if (count > 1) qsort(spans, count, sizeof(*spans), compare_places);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || compare_places(&spans[kept - 1], &spans[i]) != 0) spans[kept++] = spans[i];
    }
    return kept;
}
