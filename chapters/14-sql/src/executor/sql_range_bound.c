/* sql_range_bound.c - adds an offset to a sort key. Unlike + and -, numbers do not overflow. */
#include "sql_range_bound.h"

#include <math.h>
#include <stdckdint.h>

#include "sql_datetime.h"
#include "sql_registry.h"

/* A time of day takes only the hours and smaller fields of an interval. */
static bool is_valid(const struct sql_datum *key, const struct sql_datum *offset) {
    switch (offset->type) {
    case SQL_FLOAT8:
        return offset->float8 >= 0;
    case SQL_NUMERIC:
        return !numeric_is_nan(&offset->numeric) && numeric_sign_of(&offset->numeric) >= 0;
    case SQL_INTERVAL:
        if (key->type == SQL_TIME) return offset->interval.us >= 0;
        return sql_interval_length(offset->interval).days >= 0;
    default:
        return offset->integer >= 0;
    }
}

static void move_integer(int64_t offset, bool minus, struct sql_range_bound *bound) {
    int64_t *value = &bound->value.integer;
    bound->beyond = ckd_add(value, *value, minus ? -offset : offset);
    if (bound->beyond) *value = minus ? INT64_MIN : INT64_MAX;
}

/* Infinity minus infinity is NaN, but such a bound excludes no number. */
static void move_float(double offset, bool minus, bool is_lower, double *value) {
    if (isnan(*value)) return;
    *value += minus ? -offset : offset;
    if (isnan(*value)) *value = is_lower ? -INFINITY : INFINITY;
}

static enum status move_numeric(struct arena *arena, const struct numeric *offset, bool minus,
                                bool is_lower, struct numeric *value, struct sql_error *error) {
    const struct numeric key = *value;
    enum status status = (minus ? numeric_sub : numeric_add)(arena, &key, offset, value);
    if (numeric_is_nan(value) && !numeric_is_nan(&key))
        value->sign = is_lower ? NUMERIC_NEG_INF : NUMERIC_INF;
    return sql_numeric_status(status, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE, "invalid offset", error);
}

enum status sql_range_bound(struct arena *arena, const struct sql_clock *clock,
                            const struct sql_datum *key, const struct sql_datum *offset, bool minus,
                            bool is_lower, struct sql_range_bound *out, struct sql_error *error) {
    *out = (struct sql_range_bound){.value = *key};
    if (key->is_null) return STATUS_OK;
    if (!is_valid(key, offset))
        return sql_error_set(error, "22013",
                             "invalid preceding or following size in window function");
    if (offset->type == SQL_NUMERIC)
        return move_numeric(arena, &offset->numeric, minus, is_lower, &out->value.numeric, error);
    if (offset->type == SQL_FLOAT8) {
        move_float(offset->float8, minus, is_lower, &out->value.float8);
        return STATUS_OK;
    }
    if (offset->type == SQL_INT8 || key->type == SQL_TIME) {
        move_integer(key->type == SQL_TIME ? offset->interval.us : offset->integer, minus, out);
        return STATUS_OK;
    }
    struct sql_interval step = offset->interval;
    if (minus) TRY(sql_interval_subtract((struct sql_interval){0}, step, &step, error));
    if (key->type == SQL_INTERVAL)
        return sql_interval_add(key->interval, step, &out->value.interval, error);
    return sql_add_interval(clock, key, step, &out->value, error);
}
