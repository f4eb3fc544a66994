/* sql_functions_date_make.c - dates, times and intervals made of numbers: make_date and its kin;
 * intervals in other units. */
#include <math.h>
#include <stdckdint.h>

#include "sql_datetime.h"
#include "sql_registry.h"

/* ---- justify -------------------------------------------------------------------------------- */

enum { DAYS_PER_MONTH = 30 };

/* What is a whole day, and a whole month of 30 days, goes up; all get one sign. */
static enum status justify(struct sql_interval interval, bool hours, bool days,
                           struct sql_datum *out, struct sql_error *error) {
    int64_t us = interval.us, day = interval.days, month = interval.months;
    if (hours) day += us / US_PER_DAY, us %= US_PER_DAY;
    if (days) month += day / DAYS_PER_MONTH, day %= DAYS_PER_MONTH;
    if (days && month > 0 && (day < 0 || (day == 0 && hours && us < 0)))
        day += DAYS_PER_MONTH, month--;
    else if (days && month < 0 && (day > 0 || (day == 0 && hours && us > 0)))
        day -= DAYS_PER_MONTH, month++;
    if (hours && day > 0 && us < 0)
        us += US_PER_DAY, day--;
    else if (hours && day < 0 && us > 0)
        us -= US_PER_DAY, day++;
    out->interval = (struct sql_interval){us, (int32_t)day, (int32_t)month};
    if (day == (int32_t)day && month == (int32_t)month) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
}

SCALAR(justify_hours) { return justify(args[0].interval, true, false, out, error); }
SCALAR(justify_days) { return justify(args[0].interval, false, true, out, error); }
SCALAR(justify_interval) { return justify(args[0].interval, true, true, out, error); }

/* ---- made of parts -------------------------------------------------------------------------- */

static enum status make_day(const struct sql_datum *args, int64_t *out, struct sql_error *error) {
    int64_t year = args[0].integer, month = args[1].integer, day = args[2].integer;
    int64_t counted = year < 0 ? year + 1 : year; /* -44 is 44 BC */
    bool valid = year != 0 && month >= 1 && month <= 12 && day >= 1 &&
                 day <= calendar_month_days(counted, (int32_t)month);
    *out = valid ? calendar_day(counted, month, day) : 0;
    if (valid && *out >= -CALENDAR_JULIAN_DAY && *out <= CALENDAR_DAY_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                         "date %sout of range: %lld-%02lld-%02lld", valid ? "" : "field value ",
                         (long long)year, (long long)month, (long long)day);
}

static enum status make_clock(const struct sql_datum *args, int64_t *out, struct sql_error *error) {
    int64_t hour = args[0].integer, minute = args[1].integer;
    double second = args[2].float8;
    bool valid = hour >= 0 && minute >= 0 && minute < 60 && second >= 0 && second <= 60 &&
                 (hour < 24 || (hour == 24 && minute == 0 && second == 0));
    if (!valid)
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                             "time field value out of range: %lld:%02lld:%02g", (long long)hour,
                             (long long)minute, second);
    *out = hour * US_PER_HOUR + minute * US_PER_MINUTE + (int64_t)rint(second * 1e6);
    return STATUS_OK;
}

SCALAR(make_date) { return make_day(args, &out->integer, error); }
SCALAR(make_time) { return make_clock(args, &out->integer, error); }

/* '+02' is east of Greenwich here, as in a literal; behind AT TIME ZONE it is west. */
static enum status find_zone(struct sql_eval_context *context, struct slice name,
                             struct time_zone *room, const struct time_zone **out,
                             struct sql_error *error) {
    if (name.len == 0 || (name.data[0] != '+' && name.data[0] != '-'))
        return sql_zone_find(context->clock, name, room, out, error);
    struct sql_input input = {context->arena, NULL, SQL_TYPED(SQL_TIME)};
    struct sql_moment moment;
    const char *text =
        arena_printf(context->arena, "00:00%.*s", sql_shown_bytes(name), (const char *)name.data);
    if (sql_moment_read(&input, slice_of_string(text), &moment, error) != STATUS_OK)
        return sql_zone_error(name, error);
    *room = (struct time_zone){.has_rule = true, .east_seconds = {moment.east_seconds}};
    *out = room;
    return STATUS_OK;
}

SCALAR(make_timestamp) {
    struct time_zone room;
    const struct time_zone *zone = sql_clock_zone(context->clock);
    int64_t day, time;
    TRY(make_day(args, &day, error));
    TRY(make_clock(args + 3, &time, error));
    if (arg_count == 7) TRY(find_zone(context, args[6].text, &room, &zone, error));
    bool overflow = ckd_mul(&out->integer, day, US_PER_DAY);
    overflow |= ckd_add(&out->integer, out->integer, time);
    if (overflow || !calendar_holds(out->integer))
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range");
    if (out->type == SQL_TIMESTAMPTZ) out->integer = sql_from_local(zone, out->integer);
    return STATUS_OK;
}

SCALAR(make_interval) {
    int64_t months = args[0].integer * 12 + args[1].integer;
    int64_t days = args[2].integer * 7 + args[3].integer;
    double us = rint(args[6].float8 * 1e6);
    out->interval =
        (struct sql_interval){args[4].integer * US_PER_HOUR + args[5].integer * US_PER_MINUTE,
                              (int32_t)days, (int32_t)months};
    bool valid = months == (int32_t)months && days == (int32_t)days && fabs(us) < 0x1p62;
    if (valid && !ckd_add(&out->interval.us, out->interval.us, (int64_t)us)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
}

/* Seconds since 1970. */
SCALAR(to_timestamp) {
    double seconds = args[0].float8;
    if (isnan(seconds))
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp cannot be NaN");
    if (isinf(seconds)) {
        out->integer = sql_infinity(SQL_TIMESTAMPTZ, seconds < 0);
        return STATUS_OK;
    }
    int64_t epoch_s = CALENDAR_UNIX_EPOCH * (US_PER_DAY / US_PER_SECOND);
    double us = rint((seconds + (double)epoch_s) * 1e6);
    out->integer = fabs(us) < 0x1p63 ? (int64_t)us : INT64_MAX;
    if (calendar_holds(out->integer)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range: \"%g\"",
                         seconds);
}

SCALAR(is_finite) {
    out->boolean = args[0].type == SQL_INTERVAL || !sql_is_infinite(args[0].type, args[0].integer);
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------ */

#define SIX SQL_INT4, SQL_INT4, SQL_INT4, SQL_INT4, SQL_INT4, SQL_FLOAT8

static const struct sql_function functions[] = {
    SCALAR_ROW("justify_hours", SQL_INTERVAL, justify_hours, SQL_INTERVAL),
    SCALAR_ROW("justify_days", SQL_INTERVAL, justify_days, SQL_INTERVAL),
    SCALAR_ROW("justify_interval", SQL_INTERVAL, justify_interval, SQL_INTERVAL),
    SCALAR_ROW("make_date", SQL_DATE, make_date, SQL_INT4, SQL_INT4, SQL_INT4),
    SCALAR_ROW("make_time", SQL_TIME, make_time, SQL_INT4, SQL_INT4, SQL_FLOAT8),
    SCALAR_ROW("make_timestamp", SQL_TIMESTAMP, make_timestamp, SIX),
    STABLE_ROW("make_timestamptz", SQL_TIMESTAMPTZ, make_timestamp, SIX),
    STABLE_ROW("make_timestamptz", SQL_TIMESTAMPTZ, make_timestamp, SIX, SQL_TEXT),
    SCALAR_ROW("make_interval", SQL_INTERVAL, make_interval, SQL_INT4, SIX),
    SCALAR_ROW("to_timestamp", SQL_TIMESTAMPTZ, to_timestamp, SQL_FLOAT8),
    SCALAR_ROW("isfinite", SQL_BOOL, is_finite, SQL_DATE),
    SCALAR_ROW("isfinite", SQL_BOOL, is_finite, SQL_TIMESTAMP),
    SCALAR_ROW("isfinite", SQL_BOOL, is_finite, SQL_TIMESTAMPTZ),
    SCALAR_ROW("isfinite", SQL_BOOL, is_finite, SQL_INTERVAL),
};

const struct sql_function_table sql_functions_date_make = {functions, ARRAY_LEN(functions)};
