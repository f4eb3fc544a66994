/* sql_format_date.c - dates, times and timestamps as text, and their precision. */
#include "sql_datetime.h"

bool sql_is_infinite(enum sql_type type, int64_t value) {
    return type != SQL_TIME &&
           (value == sql_infinity(type, true) || value == sql_infinity(type, false));
}

int64_t sql_infinity(enum sql_type type, bool negative) {
    if (type == SQL_DATE) return negative ? INT32_MIN : INT32_MAX;
    return negative ? INT64_MIN : INT64_MAX;
}

/* Half away from zero. */
int64_t sql_round_us(int64_t us, int32_t digits) {
    int64_t unit = 1;
    for (int32_t i = digits; i < SQL_SECOND_DIGITS; i++)
        unit *= 10;
    int64_t rest = us % unit;
    if (rest >= (unit + 1) / 2) return us - rest + unit;
    return rest <= -((unit + 1) / 2) ? us - rest - unit : us - rest;
}

/* ---- showing -------------------------------------------------------------------------------- */

void sql_fraction_print(int32_t us, struct buf *out) {
    if (us == 0) return;
    buf_printf(out, ".%06d", us);
    while (out->data[out->len - 1] == '0')
        out->len--;
}

static int32_t year_of_era(const struct civil_time *civil) {
    return civil->year > 0 ? civil->year : 1 - civil->year;
}

static void print_date(const struct civil_time *civil, enum sql_date_style style, bool day_first,
                       struct buf *out) {
    static const char separators[] = {
        [SQL_DATE_SQL] = '/', [SQL_DATE_POSTGRES] = '-', [SQL_DATE_GERMAN] = '.'};
    if (style == SQL_DATE_ISO)
        buf_printf(out, "%04d-%02d-%02d", year_of_era(civil), civil->month, civil->day);
    else
        buf_printf(out, "%02d%c%02d%c%04d", day_first ? civil->day : civil->month,
                   separators[style], day_first ? civil->month : civil->day, separators[style],
                   year_of_era(civil));
}

static void print_time(const struct civil_time *civil, struct buf *out) {
    buf_printf(out, "%02d:%02d:%02d", civil->hour, civil->minute, civil->second);
    sql_fraction_print(civil->microsecond, out);
}

static void print_offset(int32_t east_seconds, struct buf *out) {
    int32_t seconds = east_seconds < 0 ? -east_seconds : east_seconds;
    buf_printf(out, "%c%02d", east_seconds < 0 ? '-' : '+', seconds / 3600);
    if (seconds % 3600 != 0) buf_printf(out, ":%02d", seconds / 60 % 60);
    if (seconds % 60 != 0) buf_printf(out, ":%02d", seconds % 60);
}

/* A timestamp in the style Postgres: Wed Dec 17 07:37:16 1997 */
static void print_with_names(const struct civil_time *civil, bool day_first, struct buf *out) {
    int64_t day = calendar_day(civil->year, civil->month, civil->day);
    const char *weekday = sql_weekday_name(calendar_weekday(day));
    const char *month = sql_month_name(civil->month - 1);
    if (day_first)
        buf_printf(out, "%.3s %02d %.3s ", weekday, civil->day, month);
    else
        buf_printf(out, "%.3s %.3s %02d ", weekday, month, civil->day);
    print_time(civil, out);
    buf_printf(out, " %04d", year_of_era(civil));
}

void sql_date_print(const struct sql_datum *value, const struct sql_clock *clock, struct buf *out) {
    enum sql_type type = value->type;
    int64_t us = value->integer;
    if (sql_is_infinite(type, us)) {
        buf_append_string(out, us < 0 ? "-infinity" : "infinity");
        return;
    }
    struct zone_offset offset = {0};
    if (type == SQL_TIMESTAMPTZ) offset = time_zone_at(sql_clock_zone(clock), us);
    us += offset.east_seconds * US_PER_SECOND;
    struct civil_time civil = type == SQL_DATE ? calendar_civil(us) : calendar_split(us);
    if (type == SQL_TIME && us == US_PER_DAY) civil.hour = 24;
    enum sql_date_style style = clock ? clock->date_style : SQL_DATE_ISO;
    bool day_first = style == SQL_DATE_GERMAN || (clock && clock->date_order == SQL_DATE_DMY);
    bool is_timestamp = type == SQL_TIMESTAMP || type == SQL_TIMESTAMPTZ;
    if (is_timestamp && style == SQL_DATE_POSTGRES) {
        print_with_names(&civil, day_first, out);
    } else {
        if (type != SQL_TIME) print_date(&civil, style, day_first, out);
        if (is_timestamp) buf_append_byte(out, ' ');
        if (type != SQL_DATE) print_time(&civil, out);
    }
    if (type == SQL_TIMESTAMPTZ && style == SQL_DATE_ISO) print_offset(offset.east_seconds, out);
    if (type == SQL_TIMESTAMPTZ && style != SQL_DATE_ISO) buf_printf(out, " %s", offset.name);
    if (type != SQL_TIME && civil.year <= 0) buf_append_string(out, " BC");
}

/* ---- reading -------------------------------------------------------------------------------- */

static enum status out_of_range(enum sql_type type, struct slice text, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "%s out of range: \"%.*s\"",
                         type == SQL_DATE ? "date" : "timestamp", sql_shown_bytes(text),
                         (const char *)text.data);
}

enum status sql_date_parse(const struct sql_input *input, struct slice text, struct sql_datum *out,
                           struct sql_error *error) {
    enum sql_type type = input->type.type;
    struct sql_moment moment;
    TRY(sql_moment_read(input, text, &moment, error));
    if (moment.infinite != 0) {
        out->integer = sql_infinity(type, moment.infinite < 0);
        return STATUS_OK;
    }
    const struct civil_time *civil = &moment.civil;
    if (type == SQL_TIME) {
        out->integer = civil->hour * US_PER_HOUR + civil->minute * US_PER_MINUTE +
                       civil->second * US_PER_SECOND + civil->microsecond;
        return STATUS_OK;
    }
    if (type == SQL_DATE) {
        out->integer = calendar_day(civil->year, civil->month, civil->day);
        bool valid = out->integer >= -CALENDAR_JULIAN_DAY && out->integer <= CALENDAR_DAY_MAX;
        return valid ? STATUS_OK : out_of_range(type, text, error);
    }
    bool valid = calendar_join(civil, &out->integer);
    if (valid && type == SQL_TIMESTAMPTZ) {
        out->integer = moment.has_offset
                           ? out->integer - moment.east_seconds * US_PER_SECOND
                           : sql_from_local(sql_clock_zone(input->clock), out->integer);
        valid = calendar_holds(out->integer);
    }
    return valid ? STATUS_OK : out_of_range(type, text, error);
}

/* Dates have four bytes, all else eight: only what they can hold is taken. */
enum status sql_date_recv(const struct sql_input *input, struct slice bytes, struct sql_datum *out,
                          struct sql_error *error) {
    enum sql_type type = input->type.type;
    TRY(sql_recv_integer(input, bytes, out, error));
    int64_t value = out->integer;
    if (sql_is_infinite(type, value)) return STATUS_OK;
    bool valid = type == SQL_TIME   ? value >= 0 && value <= US_PER_DAY
                 : type == SQL_DATE ? value >= -CALENDAR_JULIAN_DAY && value <= CALENDAR_DAY_MAX
                                    : calendar_holds(value);
    if (valid) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "%s out of range",
                         type == SQL_TIME || type == SQL_DATE ? sql_type_info(type)->name
                                                              : "timestamp");
}

/* ---- zones ---------------------------------------------------------------------------------- */

const struct time_zone *sql_clock_zone(const struct sql_clock *clock) {
    return clock == NULL ? NULL : clock->zone;
}

int64_t sql_to_local(const struct time_zone *zone, int64_t us) {
    return us + time_zone_at(zone, us).east_seconds * US_PER_SECOND;
}

int64_t sql_from_local(const struct time_zone *zone, int64_t local_us) {
    return local_us - time_zone_at_local(zone, local_us).east_seconds * US_PER_SECOND;
}

enum status sql_zone_error(struct slice name, struct sql_error *error) {
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "time zone \"%.*s\" not recognized", sql_shown_bytes(name),
                         (const char *)name.data);
}
