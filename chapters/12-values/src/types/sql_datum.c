/* sql_datum.c - one value: making, comparing, hashing, modifiers. Formats are in sql_format.c. */
#include "sql_datum.h"

#include <math.h>

#include "expect.h"
#include "sql_array.h"
#include "sql_collated.h"
#include "sql_datetime.h"
#include "sql_json.h"
#include "sql_text.h"

/* ---- orders of their own --------------------------------------------------------------------- */

struct slice sql_text_without_blanks(struct slice text) {
    while (text.len > 0 && text.data[text.len - 1] == ' ')
        text.len--;
    return text;
}

static int compare_sorted(sql_sorted_bytes *sorted, const struct sql_datum *a,
                          const struct sql_datum *b) {
    struct buf scratch[2] = {BUF_INIT, BUF_INIT};
    int order = slice_compare(sorted(a, &scratch[0]), sorted(b, &scratch[1]));
    buf_deinit(&scratch[0]);
    buf_deinit(&scratch[1]);
    return order;
}

static uint64_t hash_sorted(sql_sorted_bytes *sorted, const struct sql_datum *datum) {
    struct buf scratch = BUF_INIT;
    uint64_t hash = checksum64(sorted(datum, &scratch), 0);
    buf_deinit(&scratch);
    return hash;
}

/* ---- making --------------------------------------------------------------------------------- */

struct sql_datum sql_datum_null(enum sql_type type) {
    return (struct sql_datum){.type = type, .is_null = true};
}

struct sql_datum sql_datum_int(enum sql_type type, int64_t value) {
    if (!EXPECTED(sql_type_storage(type) == SQL_STORE_INT)) return sql_datum_null(type);
    return (struct sql_datum){.type = type, .integer = value};
}

struct sql_datum sql_datum_float(double value) {
    return (struct sql_datum){.type = SQL_FLOAT8, .float8 = value};
}

struct sql_datum sql_datum_bool(bool value) {
    return (struct sql_datum){.type = SQL_BOOL, .boolean = value};
}

struct sql_datum sql_datum_numeric(struct numeric value) {
    return (struct sql_datum){.type = SQL_NUMERIC, .numeric = value};
}

struct sql_datum sql_datum_text(enum sql_type type, struct slice text) {
    if (!EXPECTED(sql_type_storage(type) == SQL_STORE_BYTES)) return sql_datum_null(type);
    return (struct sql_datum){.type = type, .text = text};
}

/* Others run while a long one is copied. */
static struct slice dup_bytes(struct arena *arena, struct slice bytes) {
    enum { PORTION_BYTES = 1 << 20 };
    if (bytes.len <= PORTION_BYTES) return arena_dup_slice(arena, bytes);
    uint8_t *copy = arena_alloc(arena, bytes.len);
    for (size_t done = 0; done < bytes.len; done += PORTION_BYTES) {
        size_t len = bytes.len - done < PORTION_BYTES ? bytes.len - done : PORTION_BYTES;
        memcpy(copy + done, bytes.data + done, len);
        pace_give_way(arena_pace(arena), len);
    }
    return slice_of(copy, bytes.len);
}

struct sql_datum sql_datum_dup(struct arena *arena, const struct sql_datum *datum) {
    struct sql_datum copy = *datum;
    if (datum->is_null) return copy;
    switch (sql_type_storage(datum->type)) {
    case SQL_STORE_BYTES:
        copy.text = dup_bytes(arena, datum->text);
        break;
    case SQL_STORE_NUMERIC:
        copy.numeric = numeric_dup(arena, &datum->numeric);
        break;
    case SQL_STORE_INT:
    case SQL_STORE_FLOAT:
    case SQL_STORE_BOOL:
    case SQL_STORE_INTERVAL:
        break;
    }
    return copy;
}

int sql_float8_compare(double a, double b) {
    if (isnan(a) || isnan(b)) return (isnan(a) != 0) - (isnan(b) != 0);
    return (a > b) - (a < b);
}

struct sql_length sql_interval_length(struct sql_interval interval) {
    enum { DAYS_PER_MONTH = 30 };
    int64_t days = (int64_t)interval.months * DAYS_PER_MONTH + interval.days;
    return (struct sql_length){days + floor_divide(interval.us, US_PER_DAY),
                               floor_modulo(interval.us, US_PER_DAY)};
}

int sql_interval_compare(struct sql_interval a, struct sql_interval b) {
    struct sql_length x = sql_interval_length(a);
    struct sql_length y = sql_interval_length(b);
    if (x.days != y.days) return x.days < y.days ? -1 : 1;
    return (x.us > y.us) - (x.us < y.us);
}

int sql_datum_compare(const struct sql_datum *a, const struct sql_datum *b) {
    if (!EXPECTED(!a->is_null && !b->is_null)) return 0;
    switch (sql_type_storage(a->type)) {
    case SQL_STORE_INT:
        return (a->integer > b->integer) - (a->integer < b->integer);
    case SQL_STORE_FLOAT:
        return sql_float8_compare(a->float8, b->float8);
    case SQL_STORE_BOOL:
        return a->boolean - b->boolean;
    case SQL_STORE_NUMERIC:
        return numeric_compare(&a->numeric, &b->numeric);
    case SQL_STORE_INTERVAL:
        return sql_interval_compare(a->interval, b->interval);
    case SQL_STORE_BYTES:
        break;
    }
    if (sql_type_is_array(a->type)) return sql_array_compare(NULL, a, b);
    if (a->type == SQL_COLLATED) return sql_collated_compare(NULL, a->text, b->text);
    sql_sorted_bytes *sorted = sql_type_sorted_bytes(a->type);
    return sorted != NULL ? compare_sorted(sorted, a, b) : slice_compare(a->text, b->text);
}

int sql_datum_compare_at(struct pace *pace, const struct sql_datum *a, const struct sql_datum *b) {
    if (a->type == SQL_COLLATED) return sql_collated_compare(pace, a->text, b->text);
    return sql_type_is_array(a->type) ? sql_array_compare(pace, a, b) : sql_datum_compare(a, b);
}

/* Finalizer of splitmix64 (Steele et al. 2014). */
static uint64_t mix(uint64_t x) {
    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return x ^ (x >> 31);
}

uint64_t sql_integer_hash(int64_t value) { return mix((uint64_t)value); }

uint64_t sql_float8_hash(double value) {
    if (value == 0) value = 0; /* -0 equals 0 */
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    return mix(isnan(value) ? UINT64_C(0x7ff8000000000000) : bits);
}

uint64_t sql_datum_hash(const struct sql_datum *datum) {
    enum { NULL_SEED = 0x6e756c6c };
    struct sql_length length;
    if (datum->is_null) return mix(NULL_SEED);
    switch (sql_type_storage(datum->type)) {
    case SQL_STORE_INT:
        return sql_integer_hash(datum->integer);
    case SQL_STORE_FLOAT:
        return sql_float8_hash(datum->float8);
    case SQL_STORE_BOOL:
        return mix(datum->boolean);
    case SQL_STORE_NUMERIC:
        return numeric_hash(&datum->numeric);
    case SQL_STORE_INTERVAL:
        length = sql_interval_length(datum->interval);
        return mix(mix((uint64_t)length.days) ^ (uint64_t)length.us);
    case SQL_STORE_BYTES:
        break;
    }
    if (sql_type_is_array(datum->type)) return sql_array_hash(NULL, datum);
    sql_sorted_bytes *sorted = sql_type_sorted_bytes(datum->type);
    return sorted != NULL ? hash_sorted(sorted, datum) : checksum64(datum->text, 0);
}

uint64_t sql_datum_steps(const struct sql_datum *datum) {
    enum sql_storage storage = sql_type_storage(datum->type);
    if (datum->is_null) return 0;
    if (storage == SQL_STORE_BYTES) return datum->text.len;
    return storage == SQL_STORE_NUMERIC ? datum->numeric.digit_count : 0;
}

struct slice sql_text_fit(enum sql_type type, struct slice text) {
    size_t room = (size_t)sql_type_info(SQL_NAME)->length_bytes - 1;
    if (type == SQL_CHAR) text.len = sql_utf8_offset(text, 1);
    if (type != SQL_NAME || text.len <= room) return text;
    while ((text.data[room] & 0xc0) == 0x80)
        room--;
    return slice_of(text.data, room);
}

/* ---- modifiers ------------------------------------------------------------------------------ */

static enum status limit_varchar(int32_t limit, bool explicit_cast, struct sql_datum *datum,
                                 struct sql_error *error) {
    size_t keep = sql_utf8_offset(datum->text, (size_t)limit);
    for (size_t i = keep; i < datum->text.len && !explicit_cast; i++) {
        if (datum->text.data[i] != ' ') {
            return sql_error_set(error, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                                 "value too long for type %s(%d)",
                                 sql_type_info(datum->type)->format_name, limit);
        }
    }
    datum->text.len = keep;
    return STATUS_OK;
}

static void pad_blanks(struct arena *arena, int32_t limit, struct sql_datum *datum) {
    size_t missing = (size_t)limit - sql_utf8_length(datum->text);
    uint8_t *room = arena_alloc(arena, datum->text.len + missing);
    if (datum->text.len > 0) memcpy(room, datum->text.data, datum->text.len);
    memset(room + datum->text.len, ' ', missing);
    datum->text = slice_of(room, datum->text.len + missing);
}

static enum status limit_numeric(struct arena *arena, int32_t precision, int32_t scale,
                                 struct sql_datum *datum, struct sql_error *error) {
    struct numeric limited;
    if (numeric_limit(arena, &datum->numeric, precision, scale, &limited) == STATUS_OK) {
        datum->numeric = limited;
        return STATUS_OK;
    }
    enum status status =
        sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "numeric field overflow");
    if (numeric_is_special(&datum->numeric)) {
        sql_error_detail(error,
                         "A field with precision %d, scale %d cannot hold an infinite value.",
                         precision, scale);
    } else {
        int32_t digits = precision - scale;
        sql_error_detail(error,
                         "A field with precision %d, scale %d must round to an absolute value "
                         "less than %s%d.",
                         precision, scale, digits != 0 ? "10^" : "", digits != 0 ? digits : 1);
    }
    return status;
}

enum status sql_datum_apply_typmod(struct arena *arena, int32_t typmod, bool explicit_cast,
                                   struct sql_datum *datum, struct sql_error *error) {
    if (datum->is_null || typmod < 0) return STATUS_OK;
    if (sql_type_is_array(datum->type))
        return sql_array_apply_typmod(arena, typmod, explicit_cast, datum, error);
    if (sql_type_is_bits(datum->type))
        return sql_bits_apply_typmod(arena, typmod, explicit_cast, datum, error);
    int32_t precision, scale;
    bool has_length = datum->type == SQL_VARCHAR || datum->type == SQL_BPCHAR;
    if (has_length && sql_varchar_limit(typmod) >= 0) {
        TRY(limit_varchar(sql_varchar_limit(typmod), explicit_cast, datum, error));
        if (datum->type != SQL_BPCHAR) return STATUS_OK;
        TRY(sql_budget_check(arena->budget, (uint64_t)sql_varchar_limit(typmod), error));
        pad_blanks(arena, sql_varchar_limit(typmod), datum);
        return STATUS_OK;
    }
    if (datum->type == SQL_NUMERIC && sql_numeric_limits(typmod, &precision, &scale)) {
        return limit_numeric(arena, precision, scale, datum, error);
    }
    if (datum->type == SQL_INTERVAL) sql_interval_limit(typmod, &datum->interval);
    if (sql_type_info(datum->type)->category == 'D' &&
        !sql_is_infinite(datum->type, datum->integer))
        datum->integer = sql_round_us(datum->integer, typmod);
    return STATUS_OK;
}

bool sql_datum_identical(const struct sql_datum *a, const struct sql_datum *b) {
    if (a->is_null || b->is_null) return a->is_null && b->is_null;
    if (sql_type_storage(a->type) == SQL_STORE_BYTES) return slice_equal(a->text, b->text);
    if (sql_datum_compare(a, b) != 0) return false;
    if (a->type == SQL_INTERVAL)
        return a->interval.months == b->interval.months && a->interval.days == b->interval.days;
    return a->type != SQL_NUMERIC || a->numeric.scale == b->numeric.scale;
}
