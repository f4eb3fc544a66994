/* sql_functions_date_format.c - to_char of timestamps and intervals. */
#include <string.h>

#include "scan.h"
#include "sql_datetime.h"
#include "sql_registry.h"
#include "sql_template.h"

/* What the patterns show. The fields of an interval may be zero or negative. */
struct fields {
    bool interval;
    struct civil_time date;
    int64_t day_number, day_of_year;
    int64_t time_us;
    struct zone_offset zone;
};

static struct fields fields_of(const struct sql_datum *value, const struct time_zone *zone) {
    struct fields fields = {.interval = value->type == SQL_INTERVAL, .zone = {0, false, ""}};
    if (fields.interval) {
        struct sql_interval interval = value->interval;
        fields.date = (struct civil_time){
            .year = interval.months / 12, .month = interval.months % 12, .day = interval.days};
        fields.day_number = calendar_day(fields.date.year, fields.date.month, fields.date.day);
        fields.day_of_year = (int64_t)interval.months * 30 + interval.days;
        fields.time_us = interval.us;
        return fields;
    }
    if (value->type == SQL_TIMESTAMPTZ) fields.zone = time_zone_at(zone, value->integer);
    int64_t us = value->integer + fields.zone.east_seconds * US_PER_SECOND;
    fields.day_number = floor_divide(us, US_PER_DAY);
    fields.date = calendar_civil(fields.day_number);
    fields.day_of_year = fields.day_number - calendar_day(fields.date.year, 1, 1) + 1;
    fields.time_us = floor_modulo(us, US_PER_DAY);
    return fields;
}

/* ---- numbers -------------------------------------------------------------------------------- */

static int64_t power_of_ten(int exponent) {
    int64_t power = 1;
    while (exponent-- > 0)
        power *= 10;
    return power;
}

static int64_t date_number(const struct sql_date_pattern *pattern, const struct fields *fields) {
    int64_t year = fields->date.year, day_of_year = fields->day_of_year;
    int64_t weekday = calendar_weekday(fields->day_number) + 1;
    if (pattern->convention == CONVENTION_ISO_WEEK) { /* a week is in the year of its Thursday */
        weekday = (weekday + 5) % 7 + 1;
        int64_t thursday = fields->day_number - weekday + 4;
        year = calendar_civil(thursday).year;
        day_of_year = (thursday - calendar_day(year, 1, 1)) / 7 * 7 + weekday;
    }
    bool before_christ = year <= 0 && !fields->interval;
    switch (pattern->field) {
    case FIELD_CENTURY:
        return fields->interval ? year / 100 : before_christ ? year / 100 - 1 : (year + 99) / 100;
    case FIELD_YEAR:
    case FIELD_YEAR_WITH_COMMA:
        if (before_christ) year = 1 - year;
        return pattern->width < 4 ? year % power_of_ten(pattern->width) : year;
    case FIELD_QUARTER:
        return (fields->date.month - 1) / 3 + 1;
    case FIELD_MONTH:
        return fields->date.month;
    case FIELD_WEEK:
        return (day_of_year - 1) / 7 + 1;
    case FIELD_WEEK_OF_MONTH:
        return ((int64_t)fields->date.day - 1) / 7 + 1;
    case FIELD_JULIAN_DAY:
        return fields->day_number + CALENDAR_JULIAN_DAY;
    case FIELD_DAY_OF_YEAR:
        return day_of_year;
    case FIELD_WEEKDAY:
        return weekday;
    default:
        return fields->date.day;
    }
}

static int64_t number_of(const struct sql_date_pattern *pattern, const struct fields *fields) {
    int64_t us = fields->time_us, hour = us / US_PER_HOUR;
    switch (pattern->field) {
    case FIELD_HOUR_12:
        return hour % 12 == 0 ? 12 : hour % 12;
    case FIELD_HOUR:
        return hour;
    case FIELD_MINUTE:
        return us / US_PER_MINUTE % 60;
    case FIELD_SECOND:
        return us / US_PER_SECOND % 60;
    case FIELD_SECOND_OF_DAY:
        return us / US_PER_SECOND;
    case FIELD_MILLISECOND:
    case FIELD_MICROSECOND:
    case FIELD_FRACTION:
        return us % US_PER_SECOND / power_of_ten(SQL_SECOND_DIGITS - pattern->width);
    default:
        return date_number(pattern, fields);
    }
}

/* In some fields the minus sign does not count towards the width. */
static int width_of(const struct sql_date_item *item, const struct fields *fields, int64_t number) {
    int width = item->pattern->width;
    switch (item->pattern->field) {
    case FIELD_MILLISECOND:
    case FIELD_MICROSECOND:
    case FIELD_FRACTION:
        return width;
    case FIELD_SECOND_OF_DAY:
        return 0;
    case FIELD_YEAR:
        width += fields->interval && fields->date.year < 0 && width > 1;
        break;
    case FIELD_HOUR_12:
        width += fields->time_us <= -US_PER_HOUR;
        break;
    case FIELD_CENTURY:
    case FIELD_MONTH:
    case FIELD_HOUR:
    case FIELD_MINUTE:
    case FIELD_SECOND:
        width += number < 0;
        break;
    default:
        break;
    }
    return item->unpadded ? 0 : width;
}

static void print_number(const struct sql_date_item *item, const struct fields *fields,
                         struct buf *out) {
    if (item->pattern->field == FIELD_QUARTER && fields->date.month == 0) return;
    long long number = number_of(item->pattern, fields);
    size_t start = out->len;
    if (item->pattern->field == FIELD_YEAR_WITH_COMMA)
        buf_printf(out, "%lld,%03lld", number / 1000, number % 1000);
    else
        buf_printf(out, "%0*lld", width_of(item, fields, number), number);
    if (item->ordinal)
        sql_template_put_ordinal(slice_from(buf_slice(out), start), item->ordinal == 't', out);
}

/* ---- words ---------------------------------------------------------------------------------- */

/* In the case in which the pattern is written. */
static void print_word(const char *word, const struct sql_date_item *item, struct buf *out) {
    size_t len = strlen(word), width = item->pattern->width;
    if (width == 3) len = width;
    for (size_t i = 0; i < len; i++) {
        bool lower = item->text.data[i > 0 && is_letter(item->text.data[1])] >= 'a';
        int letter = lower ? word[i] | 0x20 : word[i] & ~0x20;
        buf_append_byte(out, (uint8_t)(is_letter(word[i]) ? letter : word[i]));
    }
    bool translated = item->translated && item->pattern->field != FIELD_ROMAN_MONTH;
    for (size_t i = len; i < width && !item->unpadded && !translated; i++)
        buf_append_byte(out, ' ');
}

/* The months of a negative interval count back from December. */
static int32_t roman_month_of(struct civil_time date) {
    if (date.month != 0) return date.month > 0 ? date.month : 13 + date.month;
    return date.year > 0 ? 12 : 1;
}

static void print_other(const struct sql_date_item *item, const struct fields *fields,
                        struct buf *out) {
    const struct civil_time date = fields->date;
    bool dotted = item->pattern->width == 4, afternoon = fields->time_us / US_PER_HOUR % 24 >= 12;
    int32_t east = fields->zone.east_seconds, seconds = east < 0 ? -east : east;
    switch (item->pattern->field) {
    case FIELD_MONTH_NAME:
        print_word(sql_month_name(date.month - 1), item, out);
        break;
    case FIELD_WEEKDAY_NAME:
        print_word(sql_weekday_name(calendar_weekday(fields->day_number)), item, out);
        break;
    case FIELD_ROMAN_MONTH:
        if (date.month != 0 || date.year != 0)
            print_word(sql_roman_month(roman_month_of(date)), item, out);
        break;
    case FIELD_MERIDIEM:
        print_word(afternoon ? (dotted ? "P.M." : "PM") : dotted ? "A.M." : "AM", item, out);
        break;
    case FIELD_ERA:
        print_word(date.year > 0 ? (dotted ? "A.D." : "AD") : dotted ? "B.C." : "BC", item, out);
        break;
    case FIELD_ZONE_NAME:
        print_word(fields->zone.name, item, out);
        break;
    case FIELD_ZONE_HOUR:
        buf_printf(out, "%c%02d", east < 0 ? '-' : '+', seconds / 3600);
        break;
    case FIELD_ZONE_MINUTE:
        buf_printf(out, "%02d", seconds / 60 % 60);
        break;
    case FIELD_ZONE_OFFSET:
        buf_printf(out, "%c%0*d", east < 0 ? '-' : '+', item->unpadded ? 0 : 2, seconds / 3600);
        if (seconds % 3600 != 0) buf_printf(out, ":%02d", seconds / 60 % 60);
        break;
    default:
        break;
    }
}

/* ---- the function --------------------------------------------------------------------------- */

static enum status print_item(const struct sql_date_item *item, const struct fields *fields,
                              struct buf *out, struct sql_error *error) {
    if (item->pattern == NULL) {
        buf_append_slice(out, item->text);
        return STATUS_OK;
    }
    enum sql_date_field field = item->pattern->field;
    if (fields->interval && field >= FIELD_WEEKDAY && field <= FIELD_WEEKDAY_NAME) {
        (void)sql_error_set(error, SQLSTATE_INVALID_DATETIME_FORMAT,
                            "invalid format specification for an interval value");
        sql_error_hint(error, "Intervals are not tied to specific calendar dates.");
        return STATUS_INVALID;
    }
    (field < FIELD_ZONE_MINUTE ? print_number : print_other)(item, fields, out);
    return STATUS_OK;
}

SCALAR(to_char) {
    struct sql_template template;
    TRY(sql_template_open(args[1].text, &template, error));
    out->is_null = template.rest.len == 0 ||
                   (args[0].type != SQL_INTERVAL && sql_is_infinite(args[0].type, args[0].integer));
    if (out->is_null) return STATUS_OK;
    const struct fields fields = fields_of(&args[0], sql_clock_zone(context->clock));
    struct buf text = BUF_INIT;
    struct sql_date_item item;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && sql_template_next_date_item(&template, &item))
        status = print_item(&item, &fields, &text, error);
    if (status == STATUS_OK) status = sql_text_result(context, buf_slice(&text), out, error);
    buf_deinit(&text);
    return status;
}

static const struct sql_function functions[] = {
    TEMPLATE_ROW("to_char", SQL_TEXT, to_char, SQL_IMMUTABLE, SQL_TIMESTAMP),
    TEMPLATE_ROW("to_char", SQL_TEXT, to_char, SQL_STABLE, SQL_TIMESTAMPTZ),
    TEMPLATE_ROW("to_char", SQL_TEXT, to_char, SQL_IMMUTABLE, SQL_INTERVAL),
};

const struct sql_function_table sql_functions_date_format = {functions, ARRAY_LEN(functions)};
