/* sql_array.c - arrays as bytes: taken apart, put together. */
#include "sql_array.h"

#include "mem.h"
#include "row_codec.h"
#include "sql_array_internal.h"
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

/* An integer has two bytes below 0x80: its marker, and the last of its varint. NULL is a zero byte.
 * So eight bytes without a zero can be counted at once. */
static void skip_integers(struct reader *reader, uint64_t count) {
    const uint64_t ones = UINT64_MAX / 0xFF, high_bits = ones << 7;
    uint64_t wanted = 2 * count;
    size_t at = 0;
    while (wanted > 0 && at < reader->len) {
        uint64_t word = 0;
        if (wanted > 8 && at + 8 <= reader->len) memcpy(&word, reader->data + at, 8);
        uint64_t low_bytes = ~word & high_bits;
        bool has_zero = ((word - ones) & low_bytes) != 0;
        if (has_zero) {
            uint8_t byte = reader->data[at++];
            wanted -= byte == 0 && wanted % 2 == 0 ? 2 : byte < 0x80;
        } else {
            wanted -= (low_bytes >> 7) * ones >> 56; /* the product's top byte is their number */
            at += 8;
        }
    }
    (void)get_raw(reader, at);
    reader->failed |= wanted > 0;
}

/* Skips elements while they have a length of one byte. Returns their number. */
static uint64_t skip_short_strings(struct reader *reader, uint64_t count) {
    const uint8_t *bytes = reader->data;
    uint64_t done = 0;
    size_t at = 0;
    for (; done < count && at + 1 < reader->len && bytes[at] != 0 && bytes[at + 1] < 0x80; done++)
        at += 2U + bytes[at + 1];
    (void)get_raw(reader, at);
    return done;
}

void sql_array_skip(struct reader *reader, enum sql_type element, uint64_t count) {
    enum sql_storage storage = sql_type_storage(element);
    bool has_length = storage == SQL_STORE_BYTES || storage == SQL_STORE_NUMERIC;
    if (storage == SQL_STORE_INT) {
        skip_integers(reader, count);
        return;
    }
    for (; count > 0; count--) {
        if (has_length) count -= skip_short_strings(reader, count - 1);
        if (get_u8(reader) == 0) continue;
        if (has_length) (void)get_bytes(reader);
        if (storage == SQL_STORE_FLOAT) (void)get_u64le(reader);
        for (int field = 0; storage == SQL_STORE_INTERVAL && field < 3; field++)
            (void)get_varint(reader);
    }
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
static uint64_t count_digits(const struct sql_array *array) {
    uint64_t digits = 0;
    for (uint32_t i = 0; i < array->count; i++) {
        const struct numeric *value = &array->elements[i].numeric;
        if (array->elements[i].is_null) continue;
        digits += value->scale;
        if (value->weight > 0) digits += (uint64_t)value->weight * NUMERIC_BASE_DIGITS;
    }
    return digits;
}

uint64_t sql_array_digits(const struct sql_datum *datum) {
    struct sql_array array;
    struct reader reader = sql_array_read(datum, &array);
    struct arena arena;
    uint64_t digits = 0;
    arena_init(&arena, 0);
    for (uint32_t i = 0; i < array.count; i++) {
        struct sql_datum element = row_element_get(&reader, SQL_NUMERIC, &arena);
        struct sql_array one = sql_array_of(SQL_NUMERIC, &element, 1);
        digits += count_digits(&one);
        arena_reset(&arena);
    }
    arena_deinit(&arena);
    return digits;
}

static enum status put_dimensions(const struct sql_array *array, struct buf *out,
                                  struct sql_error *error) {
    put_u8(out, (uint8_t)array->dimensions);
    for (uint32_t d = 0; d < array->dimensions; d++) {
        if ((int64_t)array->first[d] + array->lengths[d] > INT32_MAX)
            return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                                 "array lower bound is too large: %d", array->first[d]);
        put_u32le(out, array->lengths[d]);
        put_u32le(out, (uint32_t)array->first[d]);
    }
    return STATUS_OK;
}

enum status sql_array_close(struct arena *arena, const struct sql_array *array,
                            struct sql_datum *out, struct sql_error *error) {
    struct buf bytes = BUF_INIT;
    if (array->element == SQL_NUMERIC)
        TRY(sql_budget_check(arena->budget, count_digits(array), error));
    enum status status = put_dimensions(array, &bytes, error);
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

/* The longer array has passed this check before. It is decoded only if the shorter one prints much
 * larger than it is stored. */
static enum status check_joined_digits(struct arena *arena, const struct sql_datum *a,
                                       const struct sql_datum *b, struct sql_error *error) {
    enum { DIGITS_PER_BYTE_MAX = 4 };
    const struct sql_datum *shorter = a->text.len < b->text.len ? a : b;
    struct sql_array array;
    TRY(sql_array_open(arena, shorter, &array, error));
    uint64_t digits = count_digits(&array);
    if (digits <= DIGITS_PER_BYTE_MAX * shorter->text.len) return STATUS_OK;
    TRY(sql_array_open(arena, shorter == a ? b : a, &array, error));
    return sql_budget_check(arena->budget, digits + count_digits(&array), error);
}

enum status sql_array_join(struct arena *arena, const struct sql_array *shape,
                           const struct sql_datum *left, const struct sql_datum *right,
                           struct sql_datum *out, struct sql_error *error) {
    struct sql_eval_context context = {.arena = arena};
    struct sql_array ignored;
    struct reader a = sql_array_read(left, &ignored), b = sql_array_read(right, &ignored);
    if (a.failed || b.failed)
        return sql_error_set(error, SQLSTATE_DATA_CORRUPTED, "malformed array");
    if (shape->element == SQL_NUMERIC) TRY(check_joined_digits(arena, left, right, error));
    struct buf header = BUF_INIT;
    uint8_t *room = NULL;
    enum status status = put_dimensions(shape, &header, error);
    size_t len = header.len + a.len + b.len;
    if (status == STATUS_OK) status = sql_text_room(&context, len, &room, error);
    if (status == STATUS_OK) {
        *out = (struct sql_datum){.type = SQL_ARRAY(shape->element), .text = slice_of(room, len)};
        room = sql_text_put(&context, room, buf_slice(&header));
        room = sql_text_put(&context, room, slice_of(a.data, a.len));
        (void)sql_text_put(&context, room, slice_of(b.data, b.len));
    }
    buf_deinit(&header);
    return status == STATUS_OK ? sql_arena_check(arena, error) : status;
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
