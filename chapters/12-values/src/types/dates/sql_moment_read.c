/* sql_moment_read.c - dates and times as people write them.
 *
 * A text is numbers, words and signs in nearly any order. Numbers find their place by what was
 * there before them (take_number), the rest says what it is. Each part may come once.
 *
 * A text that PostgreSQL reads differently, or whose parts contradict each other, is marked as
 * ambiguous and refused at the end. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mem.h"
#include "scan.h"
#include "sql_datetime.h"

enum outcome { GOOD, BAD_SYNTAX, OUT_OF_RANGE, WRONG_ORDER, BAD_DISPLACEMENT, NO_SUCH_ZONE };

enum part { YEAR = 1, MONTH = 2, DAY = 4, DATE = YEAR | MONTH | DAY, TIME = 8, ZONE = 16 };

struct scan {
    struct slice text, rest;
    enum sql_type type;
    const struct sql_clock *clock;
    struct sql_moment *out;
    unsigned seen; /* parts */
    bool month_is_word, short_year;
    bool has_era, before_christ;
    bool date_is_computed; /* from a day number, or a word such as "today" */
    bool ambiguous;
    int half;          /* 1: AM, 2: PM */
    uint8_t separator; /* of the date's parts: always the same */
    const struct time_zone *zone;
    struct time_zone room;
    struct slice name; /* of a zone that there is not */
};

/* How many digits there were; more than nine make a number that fits nowhere. */
static size_t take_digits(struct scan *scan, int32_t *value) {
    enum { TOO_LARGE = 999999999 };
    size_t len = 0;
    *value = 0;
    for (; len < scan->rest.len && is_digit(scan->rest.data[len]); len++)
        *value = *value > TOO_LARGE / 10 ? TOO_LARGE : *value * 10 + (scan->rest.data[len] - '0');
    scan->rest = slice_from(scan->rest, len);
    return len;
}

/* The byte before the last `len` bytes that were consumed, or 0. */
static uint8_t byte_before(const struct scan *scan, size_t len) {
    const uint8_t *at = scan->rest.data - len;
    return at > scan->text.data ? at[-1] : 0;
}

static bool is_date_separator(uint8_t c) { return c == '-' || c == '/' || c == '.'; }

/* A date with separators must have all three parts, or the 8 of "03/04 8PM" would be its year.
 * The part has `len` bytes, and was just consumed. */
static void check_date_goes_on(struct scan *scan, size_t len) {
    unsigned seen = scan->seen & DATE;
    bool is_second = seen == YEAR || seen == MONTH || seen == DAY;
    scan->ambiguous |= is_second && is_date_separator(byte_before(scan, len)) &&
                       !is_date_separator(scan_peek(scan->rest));
}

/* ---- names ---------------------------------------------------------------------------------- */

static const char *const months[] = {"January",   "February", "March",    "April",
                                     "May",       "June",     "July",     "August",
                                     "September", "October",  "November", "December"};
static const char *const weekdays[] = {"Sunday",   "Monday", "Tuesday", "Wednesday",
                                       "Thursday", "Friday", "Saturday"};

const char *sql_month_name(int32_t month) { return months[month]; }
const char *sql_weekday_name(int32_t weekday) { return weekdays[weekday]; }

static bool same(struct slice word, const char *name) {
    return word.len == strlen(name) && strncasecmp((const char *)word.data, name, word.len) == 0;
}

/* From 1; 0 if there is none. */
static int32_t find_name(struct slice word, const char *const *names, int32_t count) {
    for (int32_t i = 0; i < count; i++) {
        bool begins =
            word.len >= 3 && strncasecmp((const char *)word.data, names[i], word.len) == 0;
        if (begins && (word.len == 3 || word.len == strlen(names[i]))) return i + 1;
    }
    return 0;
}

int32_t sql_month_by_name(struct slice name) {
    return same(name, "sept") ? 9 : find_name(name, months, ARRAY_LEN(months));
}

static bool is_weekday(struct slice word) {
    return find_name(word, weekdays, ARRAY_LEN(weekdays)) > 0 || same(word, "tues") ||
           same(word, "weds") || same(word, "thur") || same(word, "thurs");
}

/* ---- numbers -------------------------------------------------------------------------------- */

static enum outcome set(struct scan *scan, enum part part, int32_t value, size_t digits) {
    struct civil_time *civil = &scan->out->civil;
    if ((scan->seen & part) != 0) return BAD_SYNTAX;
    scan->seen |= part;
    if (part == YEAR) scan->short_year = digits <= 2;
    *(part == YEAR ? &civil->year : part == MONTH ? &civil->month : &civil->day) = value;
    return GOOD;
}

static enum outcome set_date(struct scan *scan, int64_t day) {
    struct civil_time *civil = &scan->out->civil, date = calendar_civil(day);
    scan->seen |= DATE;
    scan->date_is_computed = true;
    civil->year = date.year;
    civil->month = date.month;
    civil->day = date.day;
    return GOOD;
}

double sql_take_fraction(struct slice *rest) {
    char text[64];
    size_t len = 1;
    while (len < rest->len && is_digit(rest->data[len]))
        len++;
    snprintf(text, sizeof(text), "0%.*s", (int)len, (const char *)rest->data);
    *rest = slice_from(*rest, len);
    return strtod(text, NULL);
}

static enum outcome set_time(struct scan *scan, int32_t hour, int32_t minute, int32_t second) {
    struct civil_time *civil = &scan->out->civil;
    if ((scan->seen & TIME) != 0) return BAD_SYNTAX;
    scan->seen |= TIME;
    civil->hour = hour;
    civil->minute = minute;
    civil->second = second;
    if (scan_peek(scan->rest) == '.') /* rounding may make a whole second */
        civil->microsecond = (int32_t)rint(sql_take_fraction(&scan->rest) * US_PER_SECOND);
    return GOOD;
}

/* Behind the first colon: 4:05, 4:05:06.789; 10:20.5 has no hours. */
static enum outcome clock_time(struct scan *scan, int32_t hour) {
    int32_t minute, second = 0;
    if (take_digits(scan, &minute) == 0) return BAD_SYNTAX;
    if (scan_take(&scan->rest, ':')) {
        if (take_digits(scan, &second) == 0) return BAD_SYNTAX;
    } else if (scan_peek(scan->rest) == '.') {
        return set_time(scan, 0, hour, minute);
    }
    return scan_peek(scan->rest) == ':' ? BAD_SYNTAX : set_time(scan, hour, minute, second);
}

/* 19990108, 990108; behind the date 040506 and 0405. */
static enum outcome joined_number(struct scan *scan, int32_t value, size_t len) {
    if ((scan->seen & DATE) == DATE || scan->type == SQL_TIME || scan_peek(scan->rest) == '.') {
        if (len == 4) return set_time(scan, value / 100, value % 100, 0);
        if (len == 6) return set_time(scan, value / 10000, value / 100 % 100, value % 100);
        return BAD_SYNTAX;
    }
    if ((scan->seen & DATE) != 0 || len < 6) return BAD_SYNTAX;
    (void)set(scan, YEAR, value / 10000, len - 4);
    (void)set(scan, MONTH, value / 100 % 100, 2);
    return set(scan, DAY, value % 100, 2);
}

/* Which part of the date a number is follows from those before it. */
static enum outcome take_number(struct scan *scan) {
    int32_t value;
    size_t len = take_digits(scan, &value);
    unsigned seen = scan->seen & DATE;
    /* In 04/Mar/2024:08:05:00, the first colon separates the date from the time. */
    bool ends_date = (seen == (DATE & ~DAY) || seen == (DATE & ~YEAR)) && scan->separator != 0 &&
                     byte_before(scan, len) == scan->separator;
    if (!ends_date && scan_take(&scan->rest, ':')) return clock_time(scan, value);
    bool hyphen = scan_peek(scan->rest) == '-' || scan_peek(scan->rest) == '/';
    bool is_time = scan->type == SQL_TIME && len == 4;
    if (seen == DATE || (seen == 0 && !hyphen && (len >= 6 || is_time)))
        return joined_number(scan, value, len);
    if (seen != YEAR || len != 3) check_date_goes_on(scan, len);
    bool separated = hyphen || scan_peek(scan->rest) == '.';
    if (separated && seen != (DATE & ~DAY) && seen != (DATE & ~YEAR)) {
        if (scan->separator != 0 && scan->separator != scan_peek(scan->rest)) return BAD_SYNTAX;
        /* To PostgreSQL, the 1.5 of "2024 1.5" is a number with a fraction. */
        scan->ambiguous |= !hyphen && seen != 0 && scan->separator == 0 && !scan->month_is_word;
        scan->separator = scan_peek(scan->rest);
        (void)scan_take(&scan->rest, scan->separator);
    }
    if (seen == YEAR && len == 3) { /* 1999-008 */
        if (value < 1 || value > 366) return BAD_SYNTAX;
        return set_date(scan, calendar_day(scan->out->civil.year, 1, value));
    }
    enum sql_date_order order = scan->clock ? scan->clock->date_order : SQL_DATE_MDY;
    bool is_year = len >= 3 || order == SQL_DATE_YMD;
    if (seen == 0)
        return set(scan, is_year ? YEAR : order == SQL_DATE_DMY ? DAY : MONTH, value, len);
    if (seen == (YEAR | MONTH) && scan->month_is_word && scan->short_year && len >= 3) {
        /* 8 Jan 1999 in the order YMD: the first number was the day. */
        scan->seen &= ~(unsigned)YEAR;
        (void)set(scan, DAY, scan->out->civil.year, 2);
        return set(scan, YEAR, value, len);
    }
    if (seen == YEAR || seen == DAY || seen == (YEAR | DAY)) return set(scan, MONTH, value, len);
    if (seen == MONTH) {
        return set(scan, scan->month_is_word && is_year ? YEAR : DAY, value, len);
    }
    return set(scan, seen == (MONTH | DAY) ? YEAR : DAY, value, len);
}

/* +02, -07:30, +0730 */
static enum outcome take_displacement(struct scan *scan, bool west) {
    enum { HOURS_MAX = 15 };
    int32_t hour, minute = 0, second = 0;
    size_t len = take_digits(scan, &hour);
    if (len == 0 || (scan->seen & ZONE) != 0) return BAD_SYNTAX;
    if (scan_take(&scan->rest, ':')) {
        if (take_digits(scan, &minute) == 0) return BAD_SYNTAX;
        if (scan_take(&scan->rest, ':') && take_digits(scan, &second) == 0) return BAD_SYNTAX;
    } else if (len > 2) {
        minute = hour % 100;
        hour /= 100;
    }
    if (hour > HOURS_MAX || minute > 59 || second > 59) return BAD_DISPLACEMENT;
    int32_t east_seconds = hour * 3600 + minute * 60 + second;
    scan->seen |= ZONE;
    scan->out->has_offset = true;
    scan->out->east_seconds = west ? -east_seconds : east_seconds;
    return GOOD;
}

/* ---- words ---------------------------------------------------------------------------------- */

/* Whether the text has only blanks and meaningless punctuation beside this word, as in "now()". */
static bool stands_alone(const struct scan *scan, struct slice word) {
    for (const uint8_t *at = scan->text.data; at < scan->text.data + scan->text.len; at++) {
        if (at >= word.data && at < word.data + word.len) continue;
        if (is_letter(*at) || is_digit(*at) || is_date_separator(*at) || *at == '+') return false;
    }
    return true;
}

/* False if the word is none of these. */
static bool take_special(struct scan *scan, struct slice word) {
    int64_t us = scan->clock == NULL ? 0 : scan->clock->transaction_us;
    struct sql_moment *out = scan->out;
    static const char *const days[] = {"yesterday", "today", "tomorrow"};
    for (int32_t i = 0; i < 3; i++) {
        if (!same(word, days[i])) continue;
        scan->ambiguous |= (scan->seen & DATE) != 0;
        int64_t local = sql_to_local(sql_clock_zone(scan->clock), us);
        (void)set_date(scan, floor_divide(local, US_PER_DAY) + i - 1);
        return true;
    }
    if (same(word, "now")) {
        out->east_seconds = time_zone_at(sql_clock_zone(scan->clock), us).east_seconds;
        out->civil = calendar_split(us + out->east_seconds * US_PER_SECOND);
    } else if (same(word, "epoch")) {
        out->civil = (struct civil_time){.year = 1970, .month = 1, .day = 1};
        scan->ambiguous |= scan->type == SQL_TIME;
    } else if (same(word, "infinity") || same(word, "-infinity")) {
        out->infinite = scan_peek(word) == '-' ? -1 : 1;
    } else {
        return false;
    }
    /* As in PostgreSQL, "infinity" overrides what precedes it. */
    scan->ambiguous |= out->infinite != 1 && !stands_alone(scan, word);
    scan->seen |= DATE | TIME | ZONE;
    out->has_offset = true;
    return true;
}

static enum outcome take_month(struct scan *scan, int32_t month) {
    struct civil_time *civil = &scan->out->civil;
    if (!scan->month_is_word && (scan->seen & (MONTH | DAY)) == MONTH) { /* 8 January */
        scan->seen = (scan->seen | DAY) & ~(unsigned)MONTH;
        civil->day = civil->month;
    }
    scan->month_is_word = true;
    uint8_t next = scan_peek(scan->rest);
    if (is_date_separator(next) && (scan->seen & DATE) != (YEAR | DAY))
        (void)scan_take(&scan->rest, next);
    return set(scan, MONTH, month, 2);
}

/* An abbreviation, or a name that goes on: America/New_York, EST5EDT. */
static enum outcome take_zone(struct scan *scan, struct slice word) {
    struct sql_moment *out = scan->out;
    if (same(word, "dst") && out->has_offset) {
        out->east_seconds += 3600;
        scan->zone = NULL;
        return GOOD;
    }
    /* To PostgreSQL, the h of 8h05 is a unit, and the Z of 2024-Mar-04Z is part of the date. */
    scan->ambiguous |= word.len == 1 && is_digit(scan_peek(scan->rest));
    scan->ambiguous |= scan->month_is_word && scan->separator != 0 && (scan->seen & TIME) == 0 &&
                       is_digit(byte_before(scan, word.len));
    bool compound = false;
    while (scan->rest.len > 0 &&
           (is_letter(scan_peek(scan->rest)) || is_digit(scan_peek(scan->rest)) ||
            memchr("/_+-:", scan_peek(scan->rest), 5) != NULL)) {
        compound |= scan_peek(scan->rest) == '/' || scan_peek(scan->rest) == '_';
        scan->rest = slice_from(scan->rest, 1);
        word.len++;
    }
    if ((scan->seen & ZONE) != 0) return BAD_SYNTAX;
    scan->seen |= ZONE;
    out->has_offset = time_zone_abbreviation(word, &out->east_seconds);
    const struct time_zones *zones = scan->clock == NULL ? NULL : scan->clock->zones;
    bool varies = time_zone_from_abbreviation(zones, word, &scan->room);
    if (varies && scan->type != SQL_TIME) scan->zone = &scan->room;
    if (varies || out->has_offset) return GOOD;
    scan->zone = time_zone_find(zones, word, &scan->room);
    scan->name = word;
    return scan->zone != NULL ? GOOD : compound ? NO_SUCH_ZONE : BAD_SYNTAX;
}

/* AM, PM, BC, AD, or "allballs", which is midnight in UTC. */
static enum outcome take_keyword(struct scan *scan, struct slice word) {
    /* PostgreSQL takes the PM-05 of "8:05 PM-05" for the name of a zone. */
    scan->ambiguous |= scan->rest.len > 1 && is_date_separator(scan_peek(scan->rest));
    if (same(word, "allballs")) {
        scan->out->has_offset = true;
        return set_time(scan, 0, 0, 0);
    }
    if (sql_is_among(word, " am pm ")) {
        scan->ambiguous |= scan->half != 0;
        scan->half = same(word, "am") ? 1 : 2;
    } else {
        scan->ambiguous |= scan->has_era;
        scan->has_era = true;
        scan->before_christ = same(word, "bc");
    }
    return GOOD;
}

static enum outcome take_word(struct scan *scan) {
    size_t len = 0;
    while (len < scan->rest.len && is_letter(scan->rest.data[len]))
        len++;
    struct slice word = slice_of(scan->rest.data, len);
    int32_t month = sql_month_by_name(word), value;
    scan->rest = slice_from(scan->rest, len);
    if (month > 0) {
        check_date_goes_on(scan, len);
        return take_month(scan, month);
    }
    if (is_weekday(word) || same(word, "at") || same(word, "on")) return GOOD;
    if (same(word, "t") && is_digit(scan_peek(scan->rest))) return GOOD; /* 1999-01-08T04:05 */
    if (same(word, "j") && is_digit(scan_peek(scan->rest)) && (scan->seen & DATE) == 0) {
        scan->ambiguous |= take_digits(scan, &value) > 9; /* the value is not exact */
        return set_date(scan, (int64_t)value - CALENDAR_JULIAN_DAY);
    }
    if (sql_is_among(word, " am pm bc ad allballs ")) return take_keyword(scan, word);
    return take_special(scan, word) ? GOOD : take_zone(scan, word);
}

/* ---- all of it ------------------------------------------------------------------------------ */

static enum outcome take_parts(struct scan *scan) {
    enum outcome outcome = GOOD;
    while (outcome == GOOD && scan->rest.len > 0) {
        uint8_t c = scan_peek(scan->rest);
        bool sign = c == '+' || c == '-';
        if (is_digit(c)) {
            outcome = take_number(scan);
        } else if (is_letter(c)) {
            outcome = take_word(scan);
        } else if (sign && take_special(scan, scan_trim(scan->rest))) { /* -infinity */
            return GOOD;
        } else if (c < 0x20 || c >= 0x7f) {
            outcome = c >= '\t' && c <= '\r' ? GOOD : BAD_SYNTAX;
            scan->rest = slice_from(scan->rest, 1);
        } else {
            bool attached = byte_before(scan, 0) != 0 && byte_before(scan, 0) != ' ';
            scan->rest = slice_from(scan->rest, 1);
            scan->ambiguous |= c == '.' && is_digit(scan_peek(scan->rest)); /* 08.05.06.123456 */
            if (c == '-' && attached && (scan->seen & TIME) == 0) return BAD_SYNTAX;
            if (sign) outcome = take_displacement(scan, c == '-');
        }
    }
    return outcome;
}

static enum outcome check_date(struct scan *scan) {
    enum { CENTURY_TURNS = 70 }; /* 69 is 2069, 70 is 1970 */
    struct civil_time *civil = &scan->out->civil;
    if (scan->before_christ) {
        if (civil->year < 1) return OUT_OF_RANGE;
        scan->ambiguous |= scan->date_is_computed;
        civil->year = 1 - civil->year;
    } else if (scan->short_year) {
        civil->year += civil->year < CENTURY_TURNS ? 2000 : 1900;
    } else if (civil->year == 0) {
        return OUT_OF_RANGE;
    }
    if (civil->month < 1 || civil->month > 12 || civil->day < 1 || civil->day > 31)
        return WRONG_ORDER;
    return civil->day <= calendar_month_days(civil->year, civil->month) ? GOOD : OUT_OF_RANGE;
}

static enum outcome check_time(struct scan *scan) {
    struct civil_time *civil = &scan->out->civil;
    if (scan->half != 0) {
        if (civil->hour > 12) return OUT_OF_RANGE;
        civil->hour = civil->hour % 12 + (scan->half == 2 ? 12 : 0);
    }
    if (civil->hour > 24 || civil->minute >= 60 || civil->second > 60) return OUT_OF_RANGE;
    /* Unlike PostgreSQL, we carry a moment within a leap second into the next day. */
    if (civil->hour < 24 && scan->type != SQL_TIME) return GOOD;
    int64_t us = civil->hour * US_PER_HOUR + civil->minute * US_PER_MINUTE +
                 civil->second * US_PER_SECOND + civil->microsecond;
    return us <= US_PER_DAY ? GOOD : OUT_OF_RANGE;
}

static enum outcome check(struct scan *scan) {
    struct sql_moment *out = scan->out;
    if (out->infinite != 0) return scan->type == SQL_TIME ? BAD_SYNTAX : GOOD;
    bool has_date = (scan->seen & DATE) == DATE;
    if (!has_date && (scan->seen & DATE) != 0) return BAD_SYNTAX;
    if (!has_date && (scan->type != SQL_TIME || scan->zone != NULL)) return BAD_SYNTAX;
    if (scan->type == SQL_TIME && (scan->seen & TIME) == 0) return BAD_SYNTAX;
    enum outcome outcome = has_date ? check_date(scan) : GOOD;
    if (outcome == GOOD) outcome = check_time(scan);
    int64_t local;
    if (outcome == GOOD && scan->zone != NULL && calendar_join(&out->civil, &local)) {
        out->has_offset = true;
        out->east_seconds = time_zone_at_local(scan->zone, local).east_seconds;
    }
    return outcome;
}

/* PostgreSQL's messages have short names for these types. */
static const char *shown_name(enum sql_type type) {
    const struct sql_type_info *info = sql_type_info(type);
    return type == SQL_TIMESTAMPTZ ? info->format_name : info->name;
}

static enum status report(enum outcome outcome, const struct scan *scan, struct slice text,
                          struct sql_error *error) {
    static const struct {
        const char *sqlstate, *message;
    } reports[] = {
        [OUT_OF_RANGE] = {SQLSTATE_DATETIME_FIELD_OVERFLOW, "date/time field value out of range"},
        [WRONG_ORDER] = {SQLSTATE_DATETIME_FIELD_OVERFLOW, "date/time field value out of range"},
        [BAD_DISPLACEMENT] = {SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT,
                              "time zone displacement out of range"},
    };
    if (outcome == GOOD) return STATUS_OK;
    if (outcome == BAD_SYNTAX)
        return sql_error_set(error, SQLSTATE_INVALID_DATETIME_FORMAT,
                             "invalid input syntax for type %s: \"%.*s\"", shown_name(scan->type),
                             sql_shown_bytes(text), (const char *)text.data);
    if (outcome == NO_SUCH_ZONE) return sql_zone_error(scan->name, error);
    (void)sql_error_set(error, reports[outcome].sqlstate, "%s: \"%.*s\"", reports[outcome].message,
                        sql_shown_bytes(text), (const char *)text.data);
    if (outcome == WRONG_ORDER)
        sql_error_hint(error, "Perhaps you need a different \"datestyle\" setting.");
    return STATUS_INVALID;
}

enum status sql_moment_read(const struct sql_input *input, struct slice text,
                            struct sql_moment *out, struct sql_error *error) {
    *out = (struct sql_moment){0};
    struct scan scan = {
        .rest = text, .text = text, .type = input->type.type, .clock = input->clock, .out = out};
    enum outcome outcome = text.len > SQL_DATE_TEXT_MAX ? BAD_SYNTAX : take_parts(&scan);
    if (outcome == GOOD) outcome = check(&scan);
    if (outcome == GOOD && scan.ambiguous && !sql_reads_stored_literal(input)) outcome = BAD_SYNTAX;
    return report(outcome, &scan, text, error);
}
