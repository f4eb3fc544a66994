/* sql_functions_date_part.c - dates taken apart: extract, date_trunc, age.
 *
 * A unit is a row of a table: of which types it is a part, its value, and what is left of a date
 * when all below it is cut off. */
#include <math.h>
#include <stdckdint.h>

#include "sql_datetime.h"
#include "sql_registry.h"

/* ---- parts ---------------------------------------------------------------------------------- */

enum field { US, SECOND, MINUTE, HOUR, DAY, MONTH, YEAR, FIELDS, NO_FIELD };

struct parts {
    int64_t at[FIELDS];
    int64_t first; /* day and month: 1 in dates, 0 in intervals */
    int64_t day;   /* the day's number */
    int32_t east_seconds;
};

static struct parts parts_of(const struct sql_datum *value, const struct time_zone *zone) {
    struct parts parts = {0};
    int64_t us = value->type == SQL_INTERVAL ? value->interval.us
                 : value->type == SQL_DATE   ? 0
                                             : value->integer;
    if (value->type == SQL_INTERVAL) {
        parts.at[YEAR] = value->interval.months / 12;
        parts.at[MONTH] = value->interval.months % 12;
        parts.at[DAY] = value->interval.days;
    } else if (value->type != SQL_TIME) {
        if (value->type == SQL_TIMESTAMPTZ)
            parts.east_seconds = time_zone_at(zone, us).east_seconds;
        us += parts.east_seconds * US_PER_SECOND;
        parts.first = 1;
        parts.day = value->type == SQL_DATE ? value->integer : floor_divide(us, US_PER_DAY);
        struct civil_time civil = calendar_civil(parts.day);
        parts.at[YEAR] = civil.year;
        parts.at[MONTH] = civil.month;
        parts.at[DAY] = civil.day;
        us = floor_modulo(us, US_PER_DAY);
    }
    parts.at[HOUR] = us / US_PER_HOUR;
    parts.at[MINUTE] = us / US_PER_MINUTE % 60;
    parts.at[SECOND] = us / US_PER_SECOND % 60;
    parts.at[US] = us % US_PER_SECOND;
    return parts;
}

/* Microseconds since 1970, or in all; of a date seconds. A year has 365.25 days, a month 30. */
static enum status epoch_of(const struct sql_datum *value, int64_t *out, struct sql_error *error) {
    const struct sql_interval *interval = &value->interval;
    __int128 us = value->integer;
    if (value->type == SQL_DATE) us = (us - CALENDAR_UNIX_EPOCH) * (US_PER_DAY / US_PER_SECOND);
    if (value->type == SQL_TIMESTAMP || value->type == SQL_TIMESTAMPTZ)
        us -= CALENDAR_UNIX_EPOCH * US_PER_DAY;
    if (value->type == SQL_INTERVAL)
        us = interval->us +
             (__int128)US_PER_DAY * ((int64_t)(interval->months % 12) * 30 + interval->days) +
             (__int128)US_PER_DAY * 1461 / 4 * (interval->months / 12);
    *out = (int64_t)us;
    if (us == *out) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "%s out of range",
                         sql_type_info(value->type)->name);
}

/* ---- units ---------------------------------------------------------------------------------- */

#define GET(name, value)                                                                           \
    static int64_t name(const struct parts *p) { return value; }

/* The Monday before, and the Thursday whose year a week belongs to (ISO 8601). */
static int64_t monday(const struct parts *p) { return p->day - floor_modulo(p->day - 2, 7); }
static int64_t week_year(const struct parts *p) { return calendar_civil(monday(p) + 3).year; }
/* There is no year 0: before 1 comes 1 BC, which is -1. */
static int64_t people_count(int64_t from_one) { return from_one > 0 ? from_one : from_one - 1; }
static int64_t age_of(const struct parts *p, int64_t years) {
    if (p->first == 0) return p->at[YEAR] / years;
    return people_count(floor_divide(p->at[YEAR] - 1, years) + 1);
}

GET(get_seconds, p->at[SECOND] * US_PER_SECOND + p->at[US])
GET(get_minute, p->at[MINUTE])
GET(get_hour, p->at[HOUR])
GET(get_day, p->at[DAY])
GET(get_week, (monday(p) + 3 - calendar_day(week_year(p), 1, 1)) / 7 + 1)
GET(get_month, p->at[MONTH])
GET(get_quarter, (p->at[MONTH] - p->first) / 3 + 1)
GET(get_year, p->first == 0 ? p->at[YEAR] : people_count(p->at[YEAR]))
GET(get_decade, p->first == 0 ? p->at[YEAR] / 10 : floor_divide(p->at[YEAR], 10))
GET(get_century, age_of(p, 100))
GET(get_millennium, age_of(p, 1000))
GET(get_weekday, calendar_weekday(p->day))
GET(get_iso_weekday, p->day - monday(p) + 1)
GET(get_day_of_year, p->day - calendar_day(p->at[YEAR], 1, 1) + 1)
GET(get_iso_year, people_count(week_year(p)))
GET(get_julian, p->day + CALENDAR_JULIAN_DAY)
GET(get_offset, p->east_seconds)
GET(get_offset_hour, p->east_seconds / 3600)
GET(get_offset_minute, p->east_seconds / 60 % 60)

enum {
    OF_DATE = 1,
    OF_TIME = 2,
    OF_TIMESTAMP = 4,
    OF_TIMESTAMPTZ = 8,
    OF_INTERVAL = 16,
    OF_MOMENTS = OF_TIMESTAMP | OF_TIMESTAMPTZ,
    OF_CLOCKS = OF_TIME | OF_MOMENTS | OF_INTERVAL,
    OF_DAYS = OF_DATE | OF_MOMENTS,
    OF_CALENDARS = OF_DAYS | OF_INTERVAL
};

static const struct unit {
    const char *names; /* each between blanks */
    uint8_t types;
    uint8_t digits; /* of the value, behind the point */
    bool grows;     /* with time, for ever: so it is infinite where that is */
    int64_t (*get)(const struct parts *parts); /* NULL: epoch_of */
    uint8_t field; /* date_trunc cuts all below it, and leaves whole multiples */
    int16_t multiple;
} units[] = {
    {" microseconds us usec usecs microsecond ", OF_CLOCKS, 0, false, get_seconds, US, 1},
    {" milliseconds ms msec msecs millisecond ", OF_CLOCKS, 3, false, get_seconds, US, 1000},
    {" second s sec secs seconds ", OF_CLOCKS, 6, false, get_seconds, SECOND, 1},
    {" minute m min mins minutes ", OF_CLOCKS, 0, false, get_minute, MINUTE, 1},
    {" hour h hr hrs hours ", OF_CLOCKS, 0, false, get_hour, HOUR, 1},
    {" day d days ", OF_CALENDARS, 0, false, get_day, DAY, 1},
    {" week w weeks ", OF_DAYS, 0, false, get_week, DAY, 7},
    {" month mon mons months ", OF_CALENDARS, 0, false, get_month, MONTH, 1},
    {" quarter qtr ", OF_CALENDARS, 0, false, get_quarter, MONTH, 3},
    {" year y yr yrs years ", OF_CALENDARS, 0, true, get_year, YEAR, 1},
    {" decade dec decs decades ", OF_CALENDARS, 0, true, get_decade, YEAR, 10},
    {" century c cent centuries ", OF_CALENDARS, 0, true, get_century, YEAR, 100},
    {" millennium mil mils millennia ", OF_CALENDARS, 0, true, get_millennium, YEAR, 1000},
    {" dow ", OF_DAYS, 0, false, get_weekday, NO_FIELD, 0},
    {" isodow ", OF_DAYS, 0, false, get_iso_weekday, NO_FIELD, 0},
    {" doy ", OF_DAYS, 0, false, get_day_of_year, NO_FIELD, 0},
    {" isoyear ", OF_DAYS, 0, true, get_iso_year, NO_FIELD, 0},
    {" julian jd j ", OF_DATE, 0, true, get_julian, NO_FIELD, 0},
    {" epoch ", OF_DATE | OF_CLOCKS, 6, true, NULL, NO_FIELD, 0},
    {" timezone ", OF_TIMESTAMPTZ, 0, false, get_offset, NO_FIELD, 0},
    {" timezone_hour timezone_h ", OF_TIMESTAMPTZ, 0, false, get_offset_hour, NO_FIELD, 0},
    {" timezone_minute timezone_m ", OF_TIMESTAMPTZ, 0, false, get_offset_minute, NO_FIELD, 0},
};

static uint8_t mask_of(enum sql_type type) {
    return type == SQL_DATE          ? OF_DATE
           : type == SQL_TIME        ? OF_TIME
           : type == SQL_TIMESTAMP   ? OF_TIMESTAMP
           : type == SQL_TIMESTAMPTZ ? OF_TIMESTAMPTZ
                                     : OF_INTERVAL;
}

static enum status find_unit(struct slice name, enum sql_type type, bool truncate,
                             const struct unit **out, struct sql_error *error) {
    bool known = false;
    for (size_t i = 0; i < ARRAY_LEN(units); i++) {
        if (!sql_is_among(name, units[i].names) || (truncate && units[i].field == NO_FIELD))
            continue;
        *out = &units[i];
        known = true;
        if ((units[i].types & mask_of(type)) != 0) return STATUS_OK;
    }
    return sql_error_set(
        error, known ? SQLSTATE_FEATURE_NOT_SUPPORTED : SQLSTATE_INVALID_PARAMETER_VALUE,
        "unit \"%.*s\" not %s for type %s", sql_shown_bytes(name), (const char *)name.data,
        known ? "supported" : "recognized", sql_type_info(type)->format_name);
}

/* ---- extract, date_part --------------------------------------------------------------------- */

/* With 0, 3 or 6 digits behind the point. */
static struct numeric shifted(struct arena *arena, int64_t value, uint8_t digits) {
    static const uint16_t milli[] = {10}, micro[] = {100}; /* ten-thousandths, and their like */
    struct numeric unit = {digits == 3 ? milli : micro, 1, digits == 3 ? -1 : -2, digits, 0};
    struct numeric whole = numeric_from_int64(arena, value), result;
    if (digits == 0) return whole;
    return numeric_mul(arena, &whole, &unit, &result) == STATUS_OK ? result : numeric_nan;
}

SCALAR(extract) {
    const struct unit *unit;
    const struct sql_datum *value = &args[1];
    TRY(find_unit(args[0].text, value->type, false, &unit, error));
    double number;
    uint8_t digits = value->type == SQL_DATE ? 0 : unit->digits;
    if (value->type != SQL_INTERVAL && sql_is_infinite(value->type, value->integer)) {
        out->is_null = !unit->grows;
        number = value->integer < 0 ? -INFINITY : INFINITY;
        if (out->type == SQL_NUMERIC) out->numeric = numeric_from_double(context->arena, number);
    } else {
        struct parts parts = parts_of(value, sql_clock_zone(context->clock));
        int64_t whole = unit->get == NULL ? 0 : unit->get(&parts);
        if (unit->get == NULL) TRY(epoch_of(value, &whole, error));
        number = (double)whole / (digits == 6 ? 1e6 : digits == 3 ? 1e3 : 1);
        if (out->type == SQL_NUMERIC) out->numeric = shifted(context->arena, whole, digits);
    }
    if (out->type == SQL_FLOAT8) out->float8 = number;
    return STATUS_OK;
}

/* ---- date_trunc ----------------------------------------------------------------------------- */

static void cut(struct parts *parts, const struct unit *unit) {
    int64_t *value = &parts->at[unit->field];
    /* centuries begin with the year 1, decades with the year 0 */
    bool from_first = unit->field == MONTH || (unit->field == YEAR && unit->multiple >= 100);
    int64_t begin = from_first ? parts->first : 0;
    for (int field = US; field < unit->field; field++)
        parts->at[field] = field >= DAY ? parts->first : 0;
    if (unit->field == DAY && unit->multiple == 7) {
        *value -= parts->day - monday(parts);
    } else {
        int64_t rest = parts->first == 0 ? *value % unit->multiple
                                         : floor_modulo(*value - begin, unit->multiple);
        *value -= rest;
    }
}

static int64_t time_of(const struct parts *parts) {
    return parts->at[HOUR] * US_PER_HOUR + parts->at[MINUTE] * US_PER_MINUTE +
           parts->at[SECOND] * US_PER_SECOND + parts->at[US];
}

static enum status truncate_in(const struct time_zone *zone, const struct sql_datum *args,
                               struct sql_datum *out, struct sql_error *error) {
    const struct unit *unit;
    const struct sql_datum *value = &args[1];
    TRY(find_unit(args[0].text, value->type, true, &unit, error));
    if (value->type != SQL_INTERVAL && sql_is_infinite(value->type, value->integer)) {
        out->integer = value->integer;
        return STATUS_OK;
    }
    struct parts parts = parts_of(value, zone);
    int64_t time = time_of(&parts);
    cut(&parts, unit);
    if (value->type == SQL_INTERVAL) {
        out->interval = (struct sql_interval){time_of(&parts), (int32_t)parts.at[DAY],
                                              (int32_t)(parts.at[YEAR] * 12 + parts.at[MONTH])};
        return STATUS_OK;
    }
    int64_t local = calendar_day(parts.at[YEAR], parts.at[MONTH], parts.at[DAY]) * US_PER_DAY;
    /* Within a day the offset stays, also in the hour that a clock shows twice. */
    out->integer = unit->field < DAY                ? value->integer - time + time_of(&parts)
                   : value->type == SQL_TIMESTAMPTZ ? sql_from_local(zone, local)
                                                    : local;
    if (calendar_holds(out->integer)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range");
}

SCALAR(date_trunc) { return truncate_in(sql_clock_zone(context->clock), args, out, error); }

SCALAR(date_trunc_in) {
    struct time_zone room;
    const struct time_zone *zone;
    TRY(sql_zone_find(context->clock, args[2].text, &room, &zone, error));
    return truncate_in(zone, args, out, error);
}

/* Begins of spans of one length, counted from an origin. */
SCALAR(date_bin) {
    const struct sql_interval *stride = &args[0].interval;
    int64_t length, since;
    if (sql_is_infinite(args[1].type, args[1].integer)) {
        out->integer = args[1].integer;
        return STATUS_OK;
    }
    if (stride->months != 0)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "timestamps cannot be binned into intervals containing months or "
                             "years");
    if (sql_is_infinite(args[2].type, args[2].integer))
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "origin out of range");
    bool overflow = ckd_mul(&length, stride->days, US_PER_DAY);
    overflow |= ckd_add(&length, length, stride->us);
    overflow |= ckd_sub(&since, args[1].integer, args[2].integer);
    if (overflow)
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
    if (length <= 0)
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                             "stride must be greater than zero");
    overflow = ckd_sub(&out->integer, args[1].integer, floor_modulo(since, length));
    if (!overflow && calendar_holds(out->integer)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp out of range");
}

/* ---- age ------------------------------------------------------------------------------------ */

/* Years, months and days as people count them, from the earlier to the later. */
SCALAR(age) {
    const struct time_zone *zone = sql_clock_zone(context->clock);
    struct sql_datum today = {.type = args[0].type};
    if (arg_count == 1) {
        int64_t now = context->clock == NULL ? 0 : context->clock->transaction_us;
        today.integer = sql_to_local(zone, now);
        today.integer -= floor_modulo(today.integer, US_PER_DAY);
        if (today.type == SQL_TIMESTAMPTZ) today.integer = sql_from_local(zone, today.integer);
    }
    const struct sql_datum *from = &args[arg_count - 1], *to = arg_count == 1 ? &today : &args[0];
    if (sql_is_infinite(from->type, from->integer) || sql_is_infinite(to->type, to->integer))
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
    bool backwards = to->integer < from->integer;
    struct parts late = parts_of(backwards ? from : to, zone);
    struct parts early = parts_of(backwards ? to : from, zone);
    int64_t us = time_of(&late) - time_of(&early);
    int64_t days = late.at[DAY] - early.at[DAY];
    int64_t months = (late.at[YEAR] - early.at[YEAR]) * 12 + late.at[MONTH] - early.at[MONTH];
    if (us < 0) us += US_PER_DAY, days--;
    if (days < 0) {
        days += calendar_month_days(early.at[YEAR], (int32_t)early.at[MONTH]);
        months--;
    }
    int sign = backwards ? -1 : 1;
    out->interval = (struct sql_interval){sign * us, sign * (int32_t)days, sign * (int32_t)months};
    return STATUS_OK;
}

/* ---- the table ------------------------------------------------------------------------------ */

#define PARTS(ROW, type)                                                                           \
    ROW("extract", SQL_NUMERIC, extract, SQL_TEXT, type),                                          \
        ROW("date_part", SQL_FLOAT8, extract, SQL_TEXT, type)

static const struct sql_function functions[] = {
    PARTS(SCALAR_ROW, SQL_DATE),
    PARTS(SCALAR_ROW, SQL_TIME),
    PARTS(SCALAR_ROW, SQL_TIMESTAMP),
    PARTS(STABLE_ROW, SQL_TIMESTAMPTZ),
    PARTS(SCALAR_ROW, SQL_INTERVAL),
    SCALAR_ROW("date_trunc", SQL_TIMESTAMP, date_trunc, SQL_TEXT, SQL_TIMESTAMP),
    STABLE_ROW("date_trunc", SQL_TIMESTAMPTZ, date_trunc, SQL_TEXT, SQL_TIMESTAMPTZ),
    STABLE_ROW("date_trunc", SQL_TIMESTAMPTZ, date_trunc_in, SQL_TEXT, SQL_TIMESTAMPTZ, SQL_TEXT),
    SCALAR_ROW("date_trunc", SQL_INTERVAL, date_trunc, SQL_TEXT, SQL_INTERVAL),
    SCALAR_ROW("date_bin", SQL_TIMESTAMP, date_bin, SQL_INTERVAL, SQL_TIMESTAMP, SQL_TIMESTAMP),
    SCALAR_ROW("date_bin", SQL_TIMESTAMPTZ, date_bin, SQL_INTERVAL, SQL_TIMESTAMPTZ,
               SQL_TIMESTAMPTZ),
    SCALAR_ROW("age", SQL_INTERVAL, age, SQL_TIMESTAMP, SQL_TIMESTAMP),
    STABLE_ROW("age", SQL_INTERVAL, age, SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ),
    STABLE_ROW("age", SQL_INTERVAL, age, SQL_TIMESTAMP),
    STABLE_ROW("age", SQL_INTERVAL, age, SQL_TIMESTAMPTZ),
};

const struct sql_function_table sql_functions_date_part = {functions, ARRAY_LEN(functions)};
