/* feed_key.c - the inverses of json_put_sorted and sql_array_sorted. Queries do not need them,
 * because they find such values in the row. */
#include "feed_key.h"

#include "sql_array.h"
#include "sql_json.h"

static struct reader get_sorted_bytes(struct reader *key, struct arena *arena) {
    struct sql_datum bytes = row_key_get(key, SQL_BYTEA, arena);
    return reader_of(bytes.is_null ? SLICE_EMPTY : bytes.text);
}

/* ---- jsonb ----------------------------------------------------------------------------------- */

/* An array or object whose end has not been reached. An object's names count as parts. */
struct container {
    struct container *outer;
    bool is_object;
    uint32_t parts, parts_read;
};

static void put_scalar(struct reader *sorted, uint8_t kind, struct arena *arena, struct buf *out) {
    if (kind == JSON_STRING) {
        struct buf text = BUF_INIT;
        get_ordered_bytes(sorted, &text);
        json_put_string(NULL, buf_slice(&text), out);
        buf_deinit(&text);
    } else if (kind == JSON_NUMBER) {
        struct numeric number = get_ordered_numeric(sorted, arena);
        if (reader_ok(sorted)) numeric_print(&number, out);
    } else {
        buf_append_string(out, kind == JSON_NULL ? "null" : kind == JSON_TRUE ? "true" : "false");
        sorted->failed |= kind > JSON_TRUE;
    }
}

/* A loop, because the client chooses the depth. */
static void put_document(struct reader *sorted, struct arena *arena, struct buf *out) {
    struct container *open = NULL;
    do {
        if (open != NULL && open->parts_read++ > 0)
            buf_append_string(out, open->is_object && open->parts_read % 2 == 0 ? ": " : ", ");
        uint8_t kind = get_u8(sorted);
        if (kind == JSON_ARRAY || kind == JSON_OBJECT) {
            struct container *inner = ARENA_NEW(arena, struct container);
            (void)get_u32be(sorted); /* always 0 */
            *inner = (struct container){
                .outer = open, .is_object = kind == JSON_OBJECT, .parts = get_u32be(sorted)};
            open = inner;
            buf_append_byte(out, open->is_object ? '{' : '[');
        } else {
            put_scalar(sorted, kind, arena, out);
        }
        for (; open != NULL && open->parts_read == open->parts; open = open->outer)
            buf_append_byte(out, open->is_object ? '}' : ']');
    } while (open != NULL && reader_ok(sorted));
}

static struct sql_datum get_jsonb(struct reader *key, struct arena *arena) {
    struct reader sorted = get_sorted_bytes(key, arena);
    struct buf text = BUF_INIT;
    if (get_u8(&sorted) == 0)
        buf_append_string(&text, "[]");
    else
        put_document(&sorted, arena, &text);
    key->failed |= !reader_done(&sorted);
    struct sql_datum value = sql_datum_text(SQL_JSONB, arena_dup_slice(arena, buf_slice(&text)));
    buf_deinit(&text);
    return value;
}

/* ---- arrays ---------------------------------------------------------------------------------- */

static struct sql_datum get_scalar(struct reader *key, enum sql_type type, struct arena *arena) {
    struct reader ahead = *key;
    if (type == SQL_JSONB && !row_key_get(&ahead, SQL_BYTEA, arena).is_null)
        return get_jsonb(key, arena);
    return row_key_get(key, type, arena);
}

static struct sql_array get_array(struct reader *key, enum sql_type type, struct arena *arena) {
    struct reader sorted = get_sorted_bytes(key, arena);
    struct sql_array array = {.element = sql_type_element(type)};
    while (reader_ok(&sorted) && sorted.len > 0 && sorted.data[0] != 0) {
        ARENA_GROW(arena, array.elements, array.count);
        array.elements[array.count++] = get_scalar(&sorted, array.element, arena);
    }
    (void)get_u8(&sorted);
    array.dimensions = get_u8(&sorted);
    sorted.failed |= array.dimensions > SQL_ARRAY_DIMENSIONS_MAX;
    uint64_t count = array.dimensions > 0;
    for (uint32_t d = 0; d < array.dimensions && reader_ok(&sorted); d++) {
        array.lengths[d] = get_u32be(&sorted);
        count *= array.lengths[d];
        sorted.failed |= count > array.count;
    }
    for (uint32_t d = 0; d < array.dimensions && reader_ok(&sorted); d++)
        array.first[d] = (int32_t)get_ordered_i64(&sorted);
    key->failed |= !reader_done(&sorted) || count != array.count;
    return array;
}

/* A JSON array has no bounds. With jsonb elements it also confuses NULL with null, and a dimension
 * with an element that is an array. */
static bool is_ambiguous_as_json(const struct sql_array *array) {
    for (uint32_t d = 0; d < array->dimensions; d++)
        if (array->first[d] != 1) return true;
    if (array->element != SQL_JSONB) return false;
    for (uint32_t i = 0; i < array->count; i++)
        if (array->elements[i].is_null) return true;
    return array->dimensions > 1;
}

enum status feed_key_put_column(struct reader *key, enum sql_type type,
                                const struct sql_clock *clock, struct arena *scratch,
                                struct buf *out, struct sql_error *error) {
    struct sql_datum value = {.type = type};
    if (sql_type_sorted_bytes(type) != sql_array_sorted) {
        value = get_scalar(key, type, scratch);
        return sql_put_json(scratch, clock, &value, out, error);
    }
    struct sql_array array = get_array(key, type, scratch);
    if (!reader_ok(key)) return STATUS_OK;
    TRY(sql_array_close(scratch, &array, &value, error));
    value.type = type; /* it may be a vector */
    if (!is_ambiguous_as_json(&array)) return sql_put_json(scratch, clock, &value, out, error);
    struct buf literal = BUF_INIT;
    sql_datum_print(&value, clock, &literal);
    json_put_string(NULL, buf_slice(&literal), out);
    buf_deinit(&literal);
    return STATUS_OK;
}
