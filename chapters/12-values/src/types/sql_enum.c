/* sql_enum.c - see sql_enum.h. */
#include "sql_enum.h"

#include <stdlib.h>

#include "sql_array.h"
#include "sql_format.h"

const struct sql_enum *sql_enum_search(const struct sql_enum *enums, uint32_t count,
                                       struct sql_enum_key key) {
    for (uint32_t i = 0; i < count; i++) {
        bool named = key.name && key.schema && strcmp(enums[i].name, key.name) == 0 &&
                     strcmp(enums[i].schema, key.schema) == 0;
        if (named || enums[i].type == key.type) return &enums[i];
    }
    return NULL;
}

static struct slice sort_key(struct slice value) {
    size_t len = 0;
    while (len < value.len && value.data[len] != 0)
        len++;
    return slice_of(value.data, len);
}

struct slice sql_enum_label(struct slice value) {
    size_t len = sort_key(value).len;
    return len < value.len ? slice_from(value, len + 1) : SLICE_LITERAL("");
}

int sql_enum_find(const struct sql_enum *enumeration, struct slice label) {
    for (uint32_t i = 0; i < enumeration->count; i++) {
        if (slice_equal(sql_enum_label(enumeration->values[i]), label)) return (int)i;
    }
    return -1;
}

struct slice sql_enum_relabel(struct arena *arena, struct slice value, struct slice label) {
    struct buf bytes = BUF_INIT;
    buf_append_slice(&bytes, sort_key(value));
    buf_append_byte(&bytes, 0);
    buf_append_slice(&bytes, label);
    struct slice result = arena_dup_slice(arena, buf_slice(&bytes));
    buf_deinit(&bytes);
    return result;
}

/* A sort key is a fraction with the digits 1 to 255. It never ends with the lowest digit, which
 * leaves room below it. Appending is the common case, so it takes the smallest step. */
struct slice sql_enum_between(struct arena *arena, struct slice low, struct slice high,
                              struct slice label) {
    enum { LOWEST = 1, LIMIT = 256 };
    low = sort_key(low);
    high = sort_key(high);
    uint8_t *key = arena_alloc(arena, low.len + high.len + 1);
    for (size_t i = 0;; i++) {
        int below = i < low.len ? low.data[i] : LOWEST;
        int above = i < high.len ? high.data[i] : LIMIT;
        if (above - below > 1) {
            key[i] = (uint8_t)(above == LIMIT && i < low.len ? below + 1 : (below + above) / 2);
            return sql_enum_relabel(arena, slice_of(key, i + 1), label);
        }
        key[i] = (uint8_t)below;
        if (above > below) high.len = 0;
    }
}

struct sql_typed sql_enum_input_type(struct sql_typed type) {
    if (sql_type_enum(type.type) == SQL_UNKNOWN) return type;
    return SQL_TYPED(sql_type_is_enum(type.type) ? SQL_TEXT : SQL_ARRAY(SQL_TEXT));
}

static enum status refuse_label(const struct sql_enum *enumeration, struct slice label,
                                struct sql_error *error) {
    const char *name = enumeration->name;
    const char *quote = name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")] ? "\"" : "";
    return sql_error_set(error, SQLSTATE_INVALID_TEXT_REPRESENTATION,
                         "invalid input value for enum %s%s%s: \"%.*s\"", quote, name, quote,
                         sql_shown_bytes(label), (const char *)label.data);
}

static int compare_sort_keys(const void *a, const void *b) {
    return slice_compare(sort_key(*(const struct slice *)a), sort_key(*(const struct slice *)b));
}

enum status sql_enum_renew(struct arena *arena, const struct sql_enum *enumeration,
                           struct sql_datum *value, struct sql_error *error) {
    struct sql_array array;
    if (value->is_null) return STATUS_OK;
    if (sql_type_is_array(value->type)) {
        TRY(sql_array_open(arena, value, &array, error));
        for (uint32_t i = 0; i < array.count; i++)
            TRY(sql_enum_renew(arena, enumeration, &array.elements[i], error));
        return sql_array_close(arena, &array, value, error);
    }
    const struct slice *current = bsearch(&value->text, enumeration->values, enumeration->count,
                                          sizeof(*current), compare_sort_keys);
    if (!current) return refuse_label(enumeration, sql_enum_label(value->text), error);
    value->text = *current;
    return STATUS_OK;
}

static enum status convert_label(const struct sql_enum *enumeration, struct sql_datum *value,
                                 struct sql_error *error) {
    value->type = enumeration->type;
    if (value->is_null) return STATUS_OK;
    int index = sql_enum_find(enumeration, value->text);
    if (index < 0) return refuse_label(enumeration, value->text, error);
    value->text = enumeration->values[index];
    return STATUS_OK;
}

enum status sql_enum_convert(struct arena *arena, const struct sql_enum *enumeration,
                             struct sql_datum *value, struct sql_error *error) {
    struct sql_array array;
    if (!sql_type_is_array(value->type)) return convert_label(enumeration, value, error);
    value->type = SQL_ARRAY(enumeration->type);
    if (value->is_null) return STATUS_OK;
    TRY(sql_array_open(arena, value, &array, error));
    for (uint32_t i = 0; i < array.count; i++) {
        if (!pace_step(arena_pace(arena), enumeration->count))
            return sql_pace_check(arena_pace(arena), error);
        TRY(convert_label(enumeration, &array.elements[i], error));
    }
    return sql_array_close(arena, &array, value, error);
}
