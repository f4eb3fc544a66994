/* sql_functions_date_parse.c - to_date and to_timestamp: a text is read by a template.
 *
 * First the fields are collected, then they are combined. As in PostgreSQL, a field that is zero
 * counts as missing, and the text may end before the template does. */
#include <string.h>
#include <strings.h>

#include "scan.h"
#include "sql_datetime.h"
#include "sql_registry.h"
#include "sql_template.h"
#include "sql_text.h"

struct reading {
    struct slice rest;
    struct sql_template template;
    struct sql_date_item item;
    int64_t values[FIELD_COUNT]; /* a name is kept as its number, such as FIELD_MONTH */
    enum sql_date_convention convention;
    bool fixed;        /* after FX: blanks and separators count exactly */
    bool twelve_hours; /* HH12, AM or PM has occurred */
    int64_t surplus;   /* blanks and separators that were skipped beyond those of the template */
    int year_digits, fraction_digits, zone_sign;
    struct sql_error *error;
};

/* ---- fields --------------------------------------------------------------------------------- */

static bool is_separator(uint8_t c) { return c > ' ' && c < 0x7f && !is_letter(c) && !is_digit(c); }

static void skip(struct reading *reading, size_t characters) {
    reading->rest = slice_from(reading->rest, sql_utf8_offset(reading->rest, characters));
}

static void skip_blanks(struct reading *reading) {
    struct slice rest = scan_blanks(reading->rest);
    reading->surplus += (int64_t)(reading->rest.len - rest.len);
    reading->rest = rest;
}

static enum status invalid(const struct reading *reading, struct slice value, const char *detail) {
    (void)sql_error_set(reading->error, SQLSTATE_INVALID_DATETIME_FORMAT,
                        "invalid value \"%.*s\" for \"%.*s\"", sql_shown_bytes(value),
                        (const char *)value.data, (int)reading->item.text.len,
                        (const char *)reading->item.text.data);
    sql_error_detail(reading->error, "%s", detail);
    return STATUS_INVALID;
}

static enum status keep(struct reading *reading, enum sql_date_field field, int64_t value) {
    int64_t *kept = &reading->values[field];
    if (*kept == 0 || *kept == value || field == FIELD_QUARTER) {
        *kept = value;
        return STATUS_OK;
    }
    (void)sql_error_set(reading->error, SQLSTATE_INVALID_DATETIME_FORMAT,
                        "conflicting values for \"%.*s\" field in formatting string",
                        (int)reading->item.text.len, (const char *)reading->item.text.data);
    sql_error_detail(reading->error,
                     "This value contradicts a previous setting for the same field type.");
    return STATUS_INVALID;
}

/* An optional sign and digits. Returns their length, or 0. Large values saturate. */
static size_t scan_integer(struct slice text, int64_t *out) {
    size_t sign = scan_peek(text) == '-' || scan_peek(text) == '+', len = sign;
    for (*out = 0; len < text.len && is_digit(text.data[len]); len++)
        if (*out <= UINT32_MAX) *out = *out * 10 + (text.data[len] - '0');
    if (scan_peek(text) == '-') *out = -*out;
    return len > sign ? len : 0;
}

/* A number has exactly its width only where digits follow at once. */
static bool has_fixed_width(const struct reading *reading) {
    struct sql_template after = reading->template;
    struct sql_date_item next;
    if (reading->item.unpadded || reading->item.ordinal) return false;
    if (!sql_template_next_date_item(&after, &next)) return false;
    return next.pattern ? next.pattern->field <= FIELD_ZONE_MINUTE : is_digit(next.text.data[0]);
}

/* *len: the characters read, with blanks before the number. */
static enum status read_integer(struct reading *reading, int64_t *out, size_t *len) {
    struct slice text = scan_blanks(reading->rest);
    size_t width = reading->item.pattern->width;
    struct slice field = slice_of(text.data, sql_utf8_offset(text, width));
    bool fixed = has_fixed_width(reading);
    size_t used = scan_integer(fixed ? field : text, out);
    if (fixed && text.len < width)
        return sql_error_set(reading->error, SQLSTATE_INVALID_DATETIME_FORMAT,
                             "source string too short for \"%.*s\" formatting field",
                             (int)reading->item.text.len, (const char *)reading->item.text.data);
    if (used == 0) return invalid(reading, field, "Value must be an integer.");
    if (fixed && used < width)
        return invalid(reading, field, "The field is not full; try the \"FM\" modifier.");
    if (*out != (int32_t)*out)
        return sql_error_set(reading->error, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                             "value for \"%.*s\" in source string is out of range",
                             (int)reading->item.text.len, (const char *)reading->item.text.data);
    *len = reading->rest.len - text.len + used;
    reading->rest = slice_from(text, used);
    return STATUS_OK;
}

static enum status read_number(struct reading *reading) {
    const struct sql_date_pattern *pattern = reading->item.pattern;
    enum sql_date_field field = pattern->field;
    int64_t value = 0;
    size_t len = 0;
    TRY(read_integer(reading, &value, &len));
    if (reading->item.ordinal && field < FIELD_ZONE_MINUTE) skip(reading, 2);
    if (field == FIELD_HOUR_12) {
        reading->twelve_hours = true;
        field = FIELD_HOUR;
    } else if (field == FIELD_FRACTION) {
        reading->fraction_digits = pattern->width;
        field = FIELD_MICROSECOND;
    } else if (field == FIELD_YEAR) {
        reading->year_digits = pattern->width;
        if (pattern->width < 4 && len < 4) /* the year that is nearest to 2020 */
            value += value < 70 ? 2000 : value < 100 ? 1900 : value < 520 ? 2000 : 1000;
    } else if (field == FIELD_WEEKDAY && pattern->convention == CONVENTION_ISO_WEEK) {
        value = value < 7 ? value + 1 : 1;
    }
    size_t digits = field == FIELD_MILLISECOND ? 3 : field == FIELD_MICROSECOND ? 6 : 0;
    for (; len < digits; len++)
        value *= 10;
    return keep(reading, field, value);
}

static enum status read_year_with_comma(struct reading *reading) {
    int64_t thousands = 0, years = 0;
    struct slice rest = scan_blanks(reading->rest);
    size_t len = scan_integer(rest, &thousands);
    rest = slice_from(rest, len);
    bool valid = len > 0 && scan_take(&rest, ',');
    rest = scan_blanks(rest);
    len = scan_integer(slice_of(rest.data, rest.len < 3 ? rest.len : 3), &years);
    if (!valid || len == 0)
        return sql_error_set(reading->error, SQLSTATE_INVALID_DATETIME_FORMAT,
                             "invalid input string for \"Y,YYY\"");
    reading->rest = slice_from(rest, len);
    reading->year_digits = 4;
    if (reading->item.ordinal) skip(reading, 2);
    return keep(reading, FIELD_YEAR, thousands * 1000 + years);
}

/* The spellings of a field's values, by index; NULL after the last. */
static const char *word_at(enum sql_date_field field, int32_t i) {
    static const char *const meridiems[] = {"am", "pm", "a.m.", "p.m.", NULL};
    static const char *const eras[] = {"ad", "bc", "a.d.", "b.c.", NULL};
    if (field == FIELD_MERIDIEM || field == FIELD_ERA)
        return (field == FIELD_ERA ? eras : meridiems)[i];
    if (field == FIELD_WEEKDAY_NAME) return i < 7 ? sql_weekday_name(i) : NULL;
    return i == 12 ? NULL : field == FIELD_MONTH_NAME ? sql_month_name(i) : sql_roman_month(i + 1);
}

/* Takes the longest word that fits. A name may always be written in full or with three letters. */
static enum status read_word(struct reading *reading) {
    enum sql_date_field field = reading->item.pattern->field;
    bool is_name = field == FIELD_MONTH_NAME || field == FIELD_WEEKDAY_NAME;
    struct slice rest = reading->rest;
    size_t longest = 0;
    int32_t found = 0;
    const char *word;
    for (int32_t i = 0; (word = word_at(field, i)) != NULL; i++) {
        size_t len = 0;
        while (len < rest.len && word[len] && !strncasecmp(word + len, (char *)rest.data + len, 1))
            len++;
        bool ends = len == rest.len || !is_letter(rest.data[len]);
        if (word[len] && !(is_name && len >= 3 && ends)) len = is_name && len >= 3 ? 3 : 0;
        if (len > longest) longest = len, found = i;
    }
    if (longest == 0) {
        while (longest < rest.len && !is_blank(rest.data[longest]))
            longest++;
        return invalid(reading, slice_of(rest.data, longest),
                       "The given value did not match any of the allowed values for this field.");
    }
    reading->rest = slice_from(rest, longest);
    reading->twelve_hours |= field == FIELD_MERIDIEM;
    if (field == FIELD_MERIDIEM || field == FIELD_ERA) return keep(reading, field, found % 2);
    return keep(reading, field == FIELD_WEEKDAY_NAME ? FIELD_WEEKDAY : FIELD_MONTH, found + 1);
}

/* A minus may have been taken for a separator, if the template has fewer than the text. */
static enum status read_zone_hour(struct reading *reading) {
    uint8_t next = scan_peek(reading->rest);
    bool has_sign = next == '+' || next == '-' || next == ' ';
    bool west = has_sign ? next == '-' : reading->surplus > 0 && reading->rest.data[-1] == '-';
    reading->zone_sign = west ? -1 : 1;
    skip(reading, has_sign);
    return read_number(reading);
}

static enum status read_field(struct reading *reading) {
    const struct sql_date_pattern *pattern = reading->item.pattern;
    if (pattern->convention != CONVENTION_ANY) {
        if (reading->convention != CONVENTION_ANY && reading->convention != pattern->convention)
            return sql_error_set(reading->error, SQLSTATE_INVALID_DATETIME_FORMAT,
                                 "invalid combination of date conventions");
        reading->convention = pattern->convention;
    }
    switch (pattern->field) {
    case FIELD_FIXED_FORMAT:
        return STATUS_OK;
    case FIELD_ZONE_NAME:
    case FIELD_ZONE_OFFSET:
        return sql_error_set(reading->error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "formatting field \"%.*s\" is only supported in to_char",
                             (int)reading->item.text.len, (const char *)reading->item.text.data);
    case FIELD_YEAR_WITH_COMMA:
        return read_year_with_comma(reading);
    case FIELD_ZONE_HOUR:
        return read_zone_hour(reading);
    case FIELD_ZONE_MINUTE:
        if (reading->zone_sign == 0) reading->zone_sign = 1;
        return read_number(reading);
    default:
        return pattern->field < FIELD_ZONE_MINUTE ? read_number(reading) : read_word(reading);
    }
}

/* Any separator matches any other, and may be missing. Other literals skip one character. */
static void read_literal(struct reading *reading) {
    uint8_t literal = reading->item.text.data[0], next = scan_peek(reading->rest);
    bool separates = !reading->item.quoted && (is_blank(literal) || is_separator(literal));
    bool matches = separates ? is_blank(next) || is_separator(next) : reading->surplus <= 0;
    if (reading->fixed || matches)
        skip(reading, 1);
    else
        reading->surplus--;
}

static enum status read_fields(struct reading *reading) {
    const struct sql_date_item *item = &reading->item;
    for (bool first = true; reading->rest.len > 0; first = false) {
        if (!sql_template_next_date_item(&reading->template, &reading->item)) break;
        reading->fixed |= item->pattern && item->pattern->field == FIELD_FIXED_FORMAT;
        if (!reading->fixed && (first || item->pattern)) skip_blanks(reading);
        if (item->pattern == NULL) {
            read_literal(reading);
            continue;
        }
        TRY(read_field(reading));
        reading->surplus = 0;
        if (!reading->fixed) skip_blanks(reading);
    }
    return STATUS_OK;
}

/* ---- combining them ------------------------------------------------------------------------- */

/* The year before 1 is 0, which is also the default. */
static int64_t year_of(const struct reading *reading) {
    int64_t sign = reading->values[FIELD_ERA] ? -1 : 1;
    int64_t year = reading->values[FIELD_YEAR], century = sign * reading->values[FIELD_CENTURY];
    if (century == 0 || (year != 0 && reading->year_digits > 2))
        return sign * year + (sign * year < 0);
    int64_t within = year == 0 ? (century > 0 ? 1 : 100) : year % 100 == 0 ? 100 : year % 100;
    return century > 0 ? (century - 1) * 100 + within : (century + 1) * 100 - within + 1;
}

static int64_t first_iso_monday(int64_t year) {
    int64_t fourth = calendar_day(year, 1, 4);
    return fourth - (calendar_weekday(fourth) + 6) % 7;
}

/* A wrong date is one without a month. */
static struct civil_time civil_of(int64_t day) {
    bool valid = day >= -CALENDAR_JULIAN_DAY - 366 && day <= CALENDAR_DAY_MAX;
    return valid ? calendar_civil(day) : (struct civil_time){0};
}

/* A day of the year supplies the month and the day, unless they are known. */
static void apply_day_of_year(int64_t day_of_year, struct civil_time *date) {
    int64_t first = calendar_day(date->year, 1, 1);
    struct civil_time implied = civil_of(first + day_of_year - 1);
    if (implied.year != date->year) implied = (struct civil_time){0};
    if (date->month <= 1) date->month = implied.month;
    if (date->day <= 1) date->day = implied.day;
}

static enum status combine_date(const struct reading *reading, struct civil_time *date) {
    const int64_t *values = reading->values;
    bool iso = reading->convention == CONVENTION_ISO_WEEK;
    int64_t year = year_of(reading), week = values[FIELD_WEEK], day = values[FIELD_DAY];
    int64_t day_of_year = week != 0 && !iso ? week * 7 - 6 : values[FIELD_DAY_OF_YEAR];
    *date = (struct civil_time){.year = (int32_t)year, .month = year == (int32_t)year, .day = 1};
    if (values[FIELD_JULIAN_DAY]) *date = civil_of(values[FIELD_JULIAN_DAY] - CALENDAR_JULIAN_DAY);
    if (week != 0 && iso) {
        int64_t weekday = values[FIELD_WEEKDAY], offset = weekday > 1 ? weekday - 2 : 6;
        *date = civil_of(first_iso_monday(date->year) + (week - 1) * 7 + (weekday ? offset : 0));
    }
    if (date->month == 0) return STATUS_OK;
    if (values[FIELD_WEEK_OF_MONTH]) day = values[FIELD_WEEK_OF_MONTH] * 7 - 6;
    if (day != 0) date->day = day == (int32_t)day ? (int32_t)day : INT32_MAX;
    if (values[FIELD_MONTH]) date->month = (int32_t)values[FIELD_MONTH];
    if (day_of_year == 0 || (date->month > 1 && date->day > 1)) return STATUS_OK;
    if (date->year == 0 && !values[FIELD_ERA])
        return sql_error_set(reading->error, SQLSTATE_INVALID_DATETIME_FORMAT,
                             "cannot calculate day of year without year information");
    if (iso)
        *date = civil_of(first_iso_monday(date->year) + day_of_year - 1);
    else
        apply_day_of_year(day_of_year, date);
    return STATUS_OK;
}

static enum status combine_time(const struct reading *reading, struct civil_time *time) {
    const int64_t *values = reading->values;
    int64_t seconds = values[FIELD_SECOND_OF_DAY];
    int64_t us = values[FIELD_MILLISECOND] * 1000 + values[FIELD_MICROSECOND];
    time->hour = (int32_t)(values[FIELD_HOUR] ? values[FIELD_HOUR] : seconds / 3600);
    time->minute = (int32_t)(values[FIELD_MINUTE] ? values[FIELD_MINUTE] : seconds / 60 % 60);
    time->second = (int32_t)(values[FIELD_SECOND] ? values[FIELD_SECOND] : seconds % 60);
    time->microsecond = us == (int32_t)us ? (int32_t)us : -1;
    if (!reading->twelve_hours) return STATUS_OK;
    if (time->hour >= 1 && time->hour <= 12) {
        time->hour = time->hour % 12 + (values[FIELD_MERIDIEM] ? 12 : 0);
        return STATUS_OK;
    }
    (void)sql_error_set(reading->error, SQLSTATE_INVALID_DATETIME_FORMAT,
                        "hour \"%d\" is invalid for the 12-hour clock", time->hour);
    sql_error_hint(reading->error, "Use the 24-hour clock, or give an hour between 1 and 12.");
    return STATUS_INVALID;
}

static bool is_below(int64_t value, int64_t limit) { return value >= 0 && value < limit; }

static bool is_valid(const struct civil_time *civil) {
    return civil->month >= 1 && civil->month <= 12 && civil->day >= 1 &&
           civil->day <= calendar_month_days(civil->year, civil->month) &&
           is_below(civil->hour, 24) && is_below(civil->minute, 60) &&
           is_below(civil->second, 60) && is_below(civil->microsecond, US_PER_SECOND);
}

static enum status out_of_range(const char *sqlstate, const char *what, struct slice text,
                                struct sql_error *error) {
    return sql_error_set(error, sqlstate, "%s out of range: \"%.*s\"", what, sql_shown_bytes(text),
                         (const char *)text.data);
}

/* to_date, or to_timestamp if that is the type of the result. */
SCALAR(to_moment) {
    struct slice text = args[0].text;
    struct reading reading = {.rest = text, .error = error};
    struct civil_time civil = {0};
    TRY(sql_template_open(args[1].text, &reading.template, error));
    TRY(read_fields(&reading));
    TRY(combine_date(&reading, &civil));
    TRY(combine_time(&reading, &civil));
    if (!is_valid(&civil))
        return out_of_range(SQLSTATE_DATETIME_FIELD_OVERFLOW, "date/time field value", text, error);
    int64_t hours = reading.values[FIELD_ZONE_HOUR], minutes = reading.values[FIELD_ZONE_MINUTE];
    if (!is_below(hours, 16) || !is_below(minutes, 60))
        return out_of_range(SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT, "time zone displacement", text,
                            error);
    if (out->type == SQL_DATE) {
        out->integer = calendar_day(civil.year, civil.month, civil.day);
        if (out->integer >= -CALENDAR_JULIAN_DAY && out->integer <= CALENDAR_DAY_MAX)
            return STATUS_OK;
        return out_of_range(SQLSTATE_DATETIME_FIELD_OVERFLOW, "date", text, error);
    }
    int64_t us = 0;
    if (calendar_join(&civil, &us)) {
        us = reading.zone_sign == 0
                 ? sql_from_local(sql_clock_zone(context->clock), us)
                 : us - reading.zone_sign * (hours * US_PER_HOUR + minutes * US_PER_MINUTE);
        out->integer = reading.fraction_digits ? sql_round_us(us, reading.fraction_digits) : us;
        if (calendar_holds(out->integer)) return STATUS_OK;
    }
    return out_of_range(SQLSTATE_DATETIME_FIELD_OVERFLOW, "timestamp", text, error);
}

static const struct sql_function functions[] = {
    TEMPLATE_ROW("to_date", SQL_DATE, to_moment, SQL_STABLE, SQL_TEXT),
    TEMPLATE_ROW("to_timestamp", SQL_TIMESTAMPTZ, to_moment, SQL_STABLE, SQL_TEXT),
};

const struct sql_function_table sql_functions_date_parse = {functions, ARRAY_LEN(functions)};
