/* sql_abbreviation.c - abbreviations of numbers and strings. Other types abbreviate to 0. */
#include "sql_abbreviation.h"

#include <math.h>

#include "sql_collated.h"
#include "sql_text.h"

static int64_t abbreviate_float(double value) {
    if (isnan(value)) return INT64_MAX;
    double magnitude = fabs(value);
    int64_t bits;
    memcpy(&bits, &magnitude, sizeof bits);
    return value < 0 ? -bits : bits;
}

/* The weight, biased to be positive, followed by the leading digits. */
static int64_t abbreviate_numeric(const struct numeric *value) {
    enum { DIGITS = 3 };
    if (numeric_is_special(value)) return value->sign == NUMERIC_NEG_INF ? INT64_MIN : INT64_MAX;
    int64_t word = value->weight + NUMERIC_MAX_WEIGHT_DIGITS;
    for (uint32_t i = 0; i < DIGITS; i++)
        word = word * NUMERIC_BASE + (i < value->digit_count ? value->digits[i] : 0);
    return numeric_sign_of(value) * word;
}

static uint8_t byte_at(struct slice key, size_t at) { return at < key.len ? key.data[at] : 0; }

/* Keys often share their first bytes, so those make a poor abbreviation. Instead, the top byte says
 * where the key first differs from the pivot: the earlier it does, the further below or above the
 * pivot it sorts. The other seven bytes are the key's from there on. */
static int64_t abbreviate_string(struct slice key, struct slice *pivot) {
    enum { SHARED_BYTES_MAX = 120 };
    if (key.len == 0) return INT64_MIN;
    if (pivot->len == 0) *pivot = key;
    size_t shared = 0;
    while (shared < SHARED_BYTES_MAX && byte_at(key, shared) == byte_at(*pivot, shared))
        shared++;
    int64_t word = SHARED_BYTES_MAX - (int64_t)shared;
    if (byte_at(key, shared) < byte_at(*pivot, shared)) word = -word;
    for (size_t i = 0; i < sizeof word - 1; i++)
        word = word * 256 + byte_at(key, shared + i);
    return word;
}

int64_t sql_abbreviate(const struct sql_column *column, uint32_t row, struct slice *pivot) {
    uint32_t at = sql_column_at(column, row);
    switch (sql_type_storage(column->type)) {
    case SQL_STORE_INT:
        return column->integers[at];
    case SQL_STORE_FLOAT:
        return abbreviate_float(column->floats[at]);
    case SQL_STORE_NUMERIC:
        return abbreviate_numeric(&column->numerics[at]);
    case SQL_STORE_BYTES:
        if (column->type == SQL_BPCHAR)
            return abbreviate_string(sql_text_without_blanks(column->texts[at]), pivot);
        if (column->type == SQL_COLLATED) return sql_collated_abbreviate(column->texts[at]);
        if (sql_type_sorted_bytes(column->type)) return 0;
        return abbreviate_string(column->texts[at], pivot);
    default:
        return 0;
    }
}
