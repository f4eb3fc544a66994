/* sql_functions_date.c - computing with dates, times and intervals; what time it is, and where.
 *
 * One function serves all types that have an operator in common: what differs is where a moment
 * lies on the line of microseconds. An interval's months and days are of the calendar (and of the
 * zone's clock), only its rest is a fixed time. */
#include <math.h>
#include <stdckdint.h>

#include "sql_datetime.h"
#include "sql_registry.h"

static enum status out_of_range(const char *what, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "%s out of range", what);
}

/* The same with the arguments exchanged: interval + date. */
#define EXCHANGED(name, function)                                                                  \
    SCALAR(name) {                                                                                 \
        const struct sql_datum exchanged[] = {args[1], args[0]};                                   \
        return function(context, exchanged, 2, out, error);                                        \
    }

/* ---- conversion ----------------------------------------------------------------------------- */

/* A date, timestamp or time as a clock shows it, in microseconds. */
static enum status local_us(const struct sql_datum *value, const struct sql_clock *clock,
                            int64_t *out, struct sql_error *error) {
    *out = value->integer;
    if (value->type == SQL_TIMESTAMPTZ) *out = sql_to_local(sql_clock_zone(clock), value->integer);
    if (value->type != SQL_DATE) return STATUS_OK;
    bool overflow = ckd_mul(out, value->integer, US_PER_DAY);
    return overflow || !calendar_holds(*out) ? out_of_range("date", error) : STATUS_OK;
}

enum status sql_date_convert(struct sql_eval_context *context, const struct sql_datum *from,
                             struct sql_datum *out, struct sql_error *error) {
    int64_t us;
    if (sql_is_infinite(from->type, from->integer)) {
        out->is_null = out->type == SQL_TIME;
        out->integer = sql_infinity(out->type, from->integer < 0);
        return STATUS_OK;
    }
    TRY(local_us(from, context->clock, &us, error));
    out->integer = out->type == SQL_DATE   ? floor_divide(us, US_PER_DAY)
                   : out->type == SQL_TIME ? floor_modulo(us, US_PER_DAY)
                   : out->type == SQL_TIMESTAMPTZ
                       ? sql_from_local(sql_clock_zone(context->clock), us)
                       : us;
    return STATUS_OK;
}

enum status sql_time_to_interval(UNUSED struct sql_eval_context *context,
                                 const struct sql_datum *from, struct sql_datum *out,
                                 UNUSED struct sql_error *error) {
    out->interval = (struct sql_interval){.us = from->integer};
    return STATUS_OK;
}

enum status sql_interval_to_time(UNUSED struct sql_eval_context *context,
                                 const struct sql_datum *from, struct sql_datum *out,
                                 UNUSED struct sql_error *error) {
    out->integer = floor_modulo(from->interval.us, US_PER_DAY);
    return STATUS_OK;
}

/* ---- intervals ------------------------------------------------------------------------------ */

enum status sql_interval_add(struct sql_interval a, struct sql_interval b, struct sql_interval *out,
                             struct sql_error *error) {
    bool overflow = ckd_add(&out->us, a.us, b.us);
    overflow |= ckd_add(&out->days, a.days, b.days);
    overflow |= ckd_add(&out->months, a.months, b.months);
    return overflow ? out_of_range("interval", error) : STATUS_OK;
}

SCALAR(interval_plus) {
    return sql_interval_add(args[0].interval, args[1].interval, &out->interval, error);
}

enum status sql_interval_subtract(struct sql_interval a, struct sql_interval b,
                                  struct sql_interval *out, struct sql_error *error) {
    bool overflow = ckd_sub(&out->us, a.us, b.us);
    overflow |= ckd_sub(&out->days, a.days, b.days);
    overflow |= ckd_sub(&out->months, a.months, b.months);
    return overflow ? out_of_range("interval", error) : STATUS_OK;
}

SCALAR(interval_minus) {
    return sql_interval_subtract(args[0].interval, args[1].interval, &out->interval, error);
}

SCALAR(interval_negate) {
    static const struct sql_datum zero = {.type = SQL_INTERVAL};
    const struct sql_datum operands[] = {zero, args[0]};
    return interval_minus(context, operands, 2, out, error);
}

static double to_microseconds(double seconds) { return rint(seconds * 1e6) / 1e6; }

/* Fractions of months become days, fractions of days seconds. `divide`: by the factor. */
enum status sql_interval_scale(struct sql_interval value, double factor, bool divide,
                               struct sql_interval *out, struct sql_error *error) {
    enum { DAYS_PER_MONTH = 30 };
    const double day_seconds = 86400;
    double months = divide ? value.months / factor : value.months * factor;
    double days = divide ? value.days / factor : value.days * factor;
    double us = divide ? (double)value.us / factor : (double)value.us * factor;
    double month_days = to_microseconds((months - trunc(months)) * DAYS_PER_MONTH);
    double seconds =
        to_microseconds((days - trunc(days) + month_days - trunc(month_days)) * day_seconds);
    double whole_days = trunc(days) + trunc(month_days) + trunc(seconds / day_seconds);
    us = rint(us + fmod(seconds, day_seconds) * 1e6);
    bool valid = fabs(trunc(months)) <= INT32_MAX && fabs(whole_days) <= INT32_MAX &&
                 fabs(us) < 0x1p63; /* NaN is not, either */
    if (!valid) return out_of_range("interval", error);
    *out = (struct sql_interval){(int64_t)us, (int32_t)whole_days, (int32_t)months};
    return STATUS_OK;
}

SCALAR(interval_times) {
    return sql_interval_scale(args[0].interval, args[1].float8, false, &out->interval, error);
}
EXCHANGED(times_interval, interval_times)

SCALAR(interval_divide) {
    if (args[1].float8 == 0)
        return sql_error_set(error, SQLSTATE_DIVISION_BY_ZERO, "division by zero");
    return sql_interval_scale(args[0].interval, args[1].float8, true, &out->interval, error);
}

/* ---- moments and intervals ------------------------------------------------------------------ */

/* The last day of a month stays within the month that is reached. */
static bool add_months(int64_t *us, int32_t months) {
    struct civil_time civil = calendar_split(*us);
    int64_t month = (int64_t)civil.year * 12 + civil.month - 1 + months;
    civil.year = (int32_t)floor_divide(month, 12);
    civil.month = (int32_t)floor_modulo(month, 12) + 1;
    int32_t days = calendar_month_days(civil.year, civil.month);
    if (civil.day > days) civil.day = days;
    return calendar_join(&civil, us);
}

enum status sql_add_interval(const struct sql_clock *clock, const struct sql_datum *moment,
                             struct sql_interval interval, struct sql_datum *out,
                             struct sql_error *error) {
    const struct time_zone *zone = moment->type == SQL_TIMESTAMPTZ ? sql_clock_zone(clock) : NULL;
    int64_t us = moment->integer;
    bool valid = true;
    if (sql_is_infinite(moment->type, us)) {
        out->integer = sql_infinity(out->type, us < 0);
        return STATUS_OK;
    }
    if (moment->type == SQL_DATE) TRY(local_us(moment, clock, &us, error));
    if (interval.months != 0 || interval.days != 0) {
        us = sql_to_local(zone, us);
        if (interval.months != 0) valid = add_months(&us, interval.months);
        int64_t days_us;
        valid =
            valid && !ckd_mul(&days_us, interval.days, US_PER_DAY) && !ckd_add(&us, us, days_us);
        if (valid) us = sql_from_local(zone, us);
    }
    valid = valid && !ckd_add(&us, us, interval.us) && calendar_holds(us);
    out->integer = us;
    return valid ? STATUS_OK : out_of_range("timestamp", error);
}

SCALAR(moment_plus) {
    return sql_add_interval(context->clock, &args[0], args[1].interval, out, error);
}
EXCHANGED(plus_moment, moment_plus)

SCALAR(moment_minus) {
    struct sql_datum opposite = {.type = SQL_INTERVAL};
    TRY(interval_negate(context, &args[1], 1, &opposite, error));
    return sql_add_interval(context->clock, &args[0], opposite.interval, out, error);
}

SCALAR(moment_difference) {
    int64_t us;
    if (sql_is_infinite(args[0].type, args[0].integer) ||
        sql_is_infinite(args[1].type, args[1].integer))
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                             "cannot subtract infinite timestamps");
    if (ckd_sub(&us, args[0].integer, args[1].integer)) return out_of_range("interval", error);
    out->interval = (struct sql_interval){us % US_PER_DAY, (int32_t)(us / US_PER_DAY), 0};
    return STATUS_OK;
}

/* ---- dates and times of day ----------------------------------------------------------------- */

static enum status move_date(int64_t date, int64_t days, struct sql_datum *out,
                             struct sql_error *error) {
    out->integer = sql_is_infinite(SQL_DATE, date) ? date : date + days;
    bool valid = out->integer == date ||
                 (out->integer >= -CALENDAR_JULIAN_DAY && out->integer <= CALENDAR_DAY_MAX);
    return valid ? STATUS_OK : out_of_range("date", error);
}

SCALAR(date_plus) { return move_date(args[0].integer, args[1].integer, out, error); }
EXCHANGED(plus_date, date_plus)

SCALAR(date_minus) { return move_date(args[0].integer, -args[1].integer, out, error); }

SCALAR(date_difference) {
    out->integer = args[0].integer - args[1].integer;
    bool infinite =
        sql_is_infinite(SQL_DATE, args[0].integer) || sql_is_infinite(SQL_DATE, args[1].integer);
    if (!infinite) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "cannot subtract infinite dates");
}

SCALAR(date_and_time) {
    return sql_add_interval(NULL, &args[0], (struct sql_interval){.us = args[1].integer}, out,
                            error);
}
EXCHANGED(time_and_date, date_and_time)

SCALAR(time_plus) {
    out->integer = floor_modulo(args[0].integer + args[1].interval.us % US_PER_DAY, US_PER_DAY);
    return STATUS_OK;
}
EXCHANGED(plus_time, time_plus)

SCALAR(time_minus) {
    out->integer = floor_modulo(args[0].integer - args[1].interval.us % US_PER_DAY, US_PER_DAY);
    return STATUS_OK;
}
SCALAR(time_difference) {
    out->interval = (struct sql_interval){.us = args[0].integer - args[1].integer};
    return STATUS_OK;
}

/* ---- overlaps ------------------------------------------------------------------------------- */

/* Begin and end, in order; a span whose end is not known (NULL) may still be known to begin. */
static enum status read_span(struct sql_eval_context *context, const struct sql_datum *args,
                             struct sql_datum span[2], struct sql_error *error) {
    span[0] = args[0];
    span[1] = args[1];
    if (args[1].type == SQL_INTERVAL && args[0].is_null) span[1] = args[0];
    if (args[1].type == SQL_INTERVAL && !args[0].is_null && !args[1].is_null) {
        span[1] = args[0];
        if (args[0].type == SQL_TIME)
            TRY(time_plus(context, args, 2, &span[1], error));
        else
            TRY(sql_add_interval(context->clock, &args[0], args[1].interval, &span[1], error));
    }
    bool swap = span[0].is_null || (!span[1].is_null && span[0].integer > span[1].integer);
    if (!swap) return STATUS_OK;
    struct sql_datum first = span[1];
    span[1] = span[0];
    span[0] = first;
    return STATUS_OK;
}

/* As in standard SQL, a begin counts as within, an end does not. */
SCALAR(overlaps) {
    struct sql_datum a[2], b[2];
    TRY(read_span(context, args, a, error));
    TRY(read_span(context, args + 2, b, error));
    out->is_null = a[0].is_null || b[0].is_null;
    if (out->is_null) return STATUS_OK;
    if (a[0].integer == b[0].integer) {
        out->boolean = true;
        out->is_null = a[1].is_null || b[1].is_null;
        return STATUS_OK;
    }
    bool a_first = a[0].integer < b[0].integer;
    const struct sql_datum *first = a_first ? a : b, *second = a_first ? b : a;
    out->boolean = !first[1].is_null && second[0].integer < first[1].integer;
    out->is_null = !out->boolean && (first[1].is_null || second[1].is_null);
    return STATUS_OK;
}

/* ---- what time it is, and where ------------------------------------------------------------- */

SCALAR(transaction_time) {
    struct sql_datum now = {.type = SQL_TIMESTAMPTZ};
    if (context->clock != NULL) now.integer = context->clock->transaction_us;
    if (out->type != SQL_TIMESTAMPTZ) return sql_date_convert(context, &now, out, error);
    out->integer = now.integer;
    return STATUS_OK;
}

SCALAR(statement_time) {
    out->integer = context->clock == NULL ? 0 : context->clock->statement_us;
    return STATUS_OK;
}

/* Old enough to be closed on every healthy replica. The lag is CockroachDB's default. */
SCALAR(follower_read_time) {
    enum { LAG_US = 4200 * 1000 };
    out->integer = context->clock == NULL ? 0 : context->clock->statement_us - LAG_US;
    return STATUS_OK;
}

SCALAR(clock_time) {
    const struct sql_clock *clock = context->clock;
    out->integer = clock == NULL || clock->now_us == NULL ? 0 : clock->now_us(clock->arg);
    return STATUS_OK;
}

enum status sql_zone_find(const struct sql_clock *clock, struct slice name, struct time_zone *room,
                          const struct time_zone **out, struct sql_error *error) {
    int32_t east_seconds;
    *out = room;
    if (clock && time_zone_from_abbreviation(clock->zones, name, room)) return STATUS_OK;
    if (time_zone_abbreviation(name, &east_seconds)) {
        *room = (struct time_zone){.has_rule = true, .east_seconds = {east_seconds}};
        return STATUS_OK;
    }
    *out = time_zone_find(clock == NULL ? NULL : clock->zones, name, room);
    return *out != NULL ? STATUS_OK : sql_zone_error(name, error);
}

/* Moment AT TIME ZONE zone: what a clock there shows; or, of such a clock, the moment. */
SCALAR(at_named_zone) {
    struct time_zone room;
    const struct time_zone *zone;
    TRY(sql_zone_find(context->clock, args[0].text, &room, &zone, error));
    int64_t us = out->integer = args[1].integer;
    if (sql_is_infinite(args[1].type, us)) return STATUS_OK;
    if (!calendar_holds(us)) return out_of_range("timestamp", error); /* a cast may leave it */
    out->integer =
        args[1].type == SQL_TIMESTAMPTZ ? sql_to_local(zone, us) : sql_from_local(zone, us);
    return calendar_holds(out->integer) ? STATUS_OK : out_of_range("timestamp", error);
}

SCALAR(at_interval) {
    struct sql_interval east = args[0].interval;
    if (east.months != 0 || east.days != 0) {
        struct buf text = BUF_INIT;
        sql_datum_print(&args[0], NULL, &text);
        (void)sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "interval time zone \"%.*s\" must not include months or days",
                            (int)text.len, (const char *)text.data);
        buf_deinit(&text);
        return STATUS_INVALID;
    }
    east.us = east.us / US_PER_SECOND *
              (args[1].type == SQL_TIMESTAMPTZ ? US_PER_SECOND : -US_PER_SECOND);
    return sql_add_interval(NULL, &args[1], east, out, error);
}

/* ---- the table ------------------------------------------------------------------------------ */

#define NOW(spelled, to, when, function)                                                           \
    { .name = (spelled), .result = (to), .volatility = (when), .scalar = (function) }
/* With an interval; where a clock has a zone, it depends on the session's. */
#define MOVES(ROW, type, to)                                                                       \
    ROW("+", to, moment_plus, type, SQL_INTERVAL), ROW("+", to, plus_moment, SQL_INTERVAL, type),  \
        ROW("-", to, moment_minus, type, SQL_INTERVAL)

#define OVERLAPS(type)                                                                             \
    LAX_ROW("overlaps", SQL_BOOL, overlaps, type, type, type, type),                               \
        LAX_ROW("overlaps", SQL_BOOL, overlaps, type, SQL_INTERVAL, type, type),                   \
        LAX_ROW("overlaps", SQL_BOOL, overlaps, type, type, type, SQL_INTERVAL),                   \
        LAX_ROW("overlaps", SQL_BOOL, overlaps, type, SQL_INTERVAL, type, SQL_INTERVAL)

static const struct sql_function functions[] = {
    MOVES(SCALAR_ROW, SQL_TIMESTAMP, SQL_TIMESTAMP),
    MOVES(STABLE_ROW, SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ),
    MOVES(SCALAR_ROW, SQL_DATE, SQL_TIMESTAMP),
    SCALAR_ROW("-", SQL_INTERVAL, moment_difference, SQL_TIMESTAMP, SQL_TIMESTAMP),
    SCALAR_ROW("-", SQL_INTERVAL, moment_difference, SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ),
    SCALAR_ROW("+", SQL_DATE, date_plus, SQL_DATE, SQL_INT4),
    SCALAR_ROW("+", SQL_DATE, plus_date, SQL_INT4, SQL_DATE),
    SCALAR_ROW("-", SQL_DATE, date_minus, SQL_DATE, SQL_INT4),
    SCALAR_ROW("-", SQL_INT4, date_difference, SQL_DATE, SQL_DATE),
    SCALAR_ROW("+", SQL_TIMESTAMP, date_and_time, SQL_DATE, SQL_TIME),
    SCALAR_ROW("+", SQL_TIMESTAMP, time_and_date, SQL_TIME, SQL_DATE),
    SCALAR_ROW("+", SQL_TIME, time_plus, SQL_TIME, SQL_INTERVAL),
    SCALAR_ROW("+", SQL_TIME, plus_time, SQL_INTERVAL, SQL_TIME),
    SCALAR_ROW("-", SQL_TIME, time_minus, SQL_TIME, SQL_INTERVAL),
    SCALAR_ROW("-", SQL_INTERVAL, time_difference, SQL_TIME, SQL_TIME),
    SCALAR_ROW("+", SQL_INTERVAL, interval_plus, SQL_INTERVAL, SQL_INTERVAL),
    SCALAR_ROW("-", SQL_INTERVAL, interval_minus, SQL_INTERVAL, SQL_INTERVAL),
    SCALAR_ROW("-", SQL_INTERVAL, interval_negate, SQL_INTERVAL),
    SCALAR_ROW("*", SQL_INTERVAL, interval_times, SQL_INTERVAL, SQL_FLOAT8),
    SCALAR_ROW("*", SQL_INTERVAL, times_interval, SQL_FLOAT8, SQL_INTERVAL),
    SCALAR_ROW("/", SQL_INTERVAL, interval_divide, SQL_INTERVAL, SQL_FLOAT8),
    NOW("now", SQL_TIMESTAMPTZ, SQL_STABLE, transaction_time),
    NOW("transaction_timestamp", SQL_TIMESTAMPTZ, SQL_STABLE, transaction_time),
    NOW("current_timestamp", SQL_TIMESTAMPTZ, SQL_STABLE, transaction_time),
    NOW("localtimestamp", SQL_TIMESTAMP, SQL_STABLE, transaction_time),
    NOW("localtime", SQL_TIME, SQL_STABLE, transaction_time),
    NOW("current_date", SQL_DATE, SQL_STABLE, transaction_time),
    {.name = "follower_read_timestamp",
     .result = SQL_TIMESTAMPTZ,
     .volatility = SQL_STABLE,
     .scalar = follower_read_time},
    NOW("statement_timestamp", SQL_TIMESTAMPTZ, SQL_STABLE, statement_time),
    NOW("clock_timestamp", SQL_TIMESTAMPTZ, SQL_VOLATILE, clock_time),
    STABLE_ROW("timezone", SQL_TIMESTAMP, at_named_zone, SQL_TEXT, SQL_TIMESTAMPTZ),
    STABLE_ROW("timezone", SQL_TIMESTAMPTZ, at_named_zone, SQL_TEXT, SQL_TIMESTAMP),
    SCALAR_ROW("timezone", SQL_TIMESTAMP, at_interval, SQL_INTERVAL, SQL_TIMESTAMPTZ),
    SCALAR_ROW("timezone", SQL_TIMESTAMPTZ, at_interval, SQL_INTERVAL, SQL_TIMESTAMP),
    OVERLAPS(SQL_TIME),
    OVERLAPS(SQL_TIMESTAMP),
    OVERLAPS(SQL_TIMESTAMPTZ),
};

const struct sql_function_table sql_functions_date = {functions, ARRAY_LEN(functions)};
