/* sql_array.c - arrays as bytes: taken apart, put together. */
#include "sql_array.h"

#include "mem.h"
#include "row_codec.h"
#include "sql_text.h"

struct reader sql_array_read(const struct sql_datum *datum, struct sql_array *out) {
    struct reader reader = reader_of(datum->text);
    *out = (struct sql_array){.element = sql_type_element(datum->type)};
    out->dimensions = get_u8(&reader);
    reader.failed |= out->dimensions > SQL_ARRAY_DIMENSIONS_MAX;
    uint64_t count = out->dimensions > 0;
    for (uint32_t d = 0; d < out->dimensions && reader_ok(&reader); d++) {
        out->lengths[d] = get_u32le(&reader);
        out->first[d] = (int32_t)get_u32le(&reader);
        count *= out->lengths[d];
        reader.failed |= count == 0 || count > reader.len; /* an element has a byte at least */
    }
    if (reader_ok(&reader)) out->count = (uint32_t)count;
    if (!reader_ok(&reader)) out->dimensions = 0;
    return reader;
}

enum status sql_array_open(struct arena *arena, const struct sql_datum *datum,
                           struct sql_array *out, struct sql_error *error) {
    struct reader reader = sql_array_read(datum, out);
    TRY(sql_budget_check(arena->budget, out->count * sizeof(struct sql_datum), error));
    out->elements = arena_alloc(arena, (out->count + 1) * sizeof(struct sql_datum));
    out->elements[out->count] = (struct sql_datum){0};
    for (uint32_t i = 0; i < out->count && pace_step(arena_pace(arena), 40); i++)
        out->elements[i] = row_element_get(&reader, out->element, arena);
    if (reader_ok(&reader)) return sql_arena_check(arena, error);
    return sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "malformed array");
}

struct sql_array sql_array_of(enum sql_type element, struct sql_datum *elements, uint32_t count) {
    return (struct sql_array){.element = element,
                              .dimensions = count > 0,
                              .lengths = {count},
                              .first = {1},
                              .count = count,
                              .elements = elements};
}

/* 1e131071 is a few bytes until it is printed, and printing cannot fail. */
static enum status check_digits(const struct arena *arena, const struct sql_array *array,
                                struct sql_error *error) {
    uint64_t digits = 0;
    for (uint32_t i = 0; i < array->count; i++) {
        const struct numeric *value = &array->elements[i].numeric;
        if (array->elements[i].is_null) continue;
        digits += value->scale;
        if (value->weight > 0) digits += (uint64_t)value->weight * NUMERIC_BASE_DIGITS;
    }
    return sql_budget_check(arena->budget, digits, error);
}

enum status sql_array_close(struct arena *arena, const struct sql_array *array,
                            struct sql_datum *out, struct sql_error *error) {
    struct buf bytes = BUF_INIT;
    enum status status = STATUS_OK;
    if (array->element == SQL_NUMERIC) TRY(check_digits(arena, array, error));
    for (uint32_t d = 0; d < array->dimensions; d++) {
        if ((int64_t)array->first[d] + array->lengths[d] > INT32_MAX)
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "array lower bound is too large: %d", array->first[d]);
    }
    put_u8(&bytes, (uint8_t)array->dimensions);
    for (uint32_t d = 0; d < array->dimensions; d++) {
        put_u32le(&bytes, array->lengths[d]);
        put_u32le(&bytes, (uint32_t)array->first[d]);
    }
    for (uint32_t i = 0; i < array->count && status == STATUS_OK; i++) {
        row_element_put(&bytes, &array->elements[i]);
        status = sql_text_may_grow(arena, &bytes, error);
    }
    out->type = SQL_ARRAY(array->element);
    out->is_null = false;
    if (status == STATUS_OK) out->text = arena_dup_slice(arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return status;
}

enum status sql_array_members(struct arena *arena, struct sql_datum *item, enum sql_type type,
                              struct sql_array *out, struct sql_error *error) {
    if (!item->is_null && sql_type_is_array(item->type) && !sql_type_is_array(type))
        return sql_array_open(arena, item, out, error);
    *out = sql_array_of(type, item, 1);
    return STATUS_OK;
}

static bool same_shape(const struct sql_array *a, const struct sql_array *b) {
    return a->dimensions == b->dimensions && memcmp(a->lengths, b->lengths, sizeof a->lengths) == 0;
}

enum status sql_array_nest(struct arena *arena, const struct sql_datum *args, uint32_t count,
                           const char *message, struct sql_datum *out, struct sql_error *error) {
    struct sql_array whole = {.element = sql_type_element(out->type)};
    struct sql_array first, part;
    for (uint32_t i = 0; i < count; i++) {
        if (args[i].is_null)
            return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "%s", message);
        TRY(sql_array_open(arena, &args[i], &part, error));
        if (i == 0) {
            first = part;
            TRY(sql_budget_check(arena->budget,
                                 (uint64_t)count * part.count * sizeof(struct sql_datum), error));
            whole.elements = ARENA_ARRAY(arena, struct sql_datum, (size_t)count * part.count + 1);
        }
        if (!same_shape(&first, &part))
            return sql_error_set(error, SQLSTATE_ARRAY_SUBSCRIPT_ERROR, "%s", message);
        for (uint32_t j = 0; j < part.count; j++)
            whole.elements[whole.count++] = part.elements[j];
    }
    if (whole.count == 0) return sql_array_close(arena, &whole, out, error);
    if (part.dimensions == SQL_ARRAY_DIMENSIONS_MAX)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "number of array dimensions (%d) exceeds the maximum allowed (%d)",
                             SQL_ARRAY_DIMENSIONS_MAX + 1, SQL_ARRAY_DIMENSIONS_MAX);
    whole.dimensions = part.dimensions + 1;
    whole.lengths[0] = count;
    memcpy(whole.lengths + 1, part.lengths, part.dimensions * sizeof *part.lengths);
    for (uint32_t d = 0; d < whole.dimensions; d++)
        whole.first[d] = 1;
    return sql_array_close(arena, &whole, out, error);
}

enum status sql_array_apply_typmod(struct arena *arena, int32_t typmod, bool explicit_cast,
                                   struct sql_datum *datum, struct sql_error *error) {
    struct sql_array array;
    TRY(sql_array_open(arena, datum, &array, error));
    for (uint32_t i = 0; i < array.count; i++)
        TRY(sql_datum_apply_typmod(arena, typmod, explicit_cast, &array.elements[i], error));
    return sql_array_close(arena, &array, datum, error);
}
