/* sql_interval.c - intervals as text, and their modifiers: INTERVAL DAY TO SECOND(3).
 *
 * An interval is numbers with units; a fraction of a unit goes down to the next smaller ones, a
 * month being 30 days there. A text that PostgreSQL reads differently, such as 1.02:03:04, is
 * marked as ambiguous and refused at the end. */
#include <math.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mem.h"
#include "scan.h"
#include "sql_datetime.h"

#define SQLSTATE_INTERVAL_FIELD_OVERFLOW "22015"

enum outcome { GOOD, BAD_SYNTAX, FIELD_OVERFLOW, TOO_LARGE };

static const struct unit {
    const char *names; /* each between blanks */
    uint32_t field;    /* no two numbers may count the same */
    int32_t months, days;
    int64_t us;
} units[] = {
    {" us usec usecs microsecond microseconds usecond useconds microsecon ", 1 << 20, 0, 0, 1},
    {" ms msec msecs millisecond milliseconds msecond mseconds millisecon ", 1 << 21, 0, 0, 1000},
    {" s sec secs second seconds ", SQL_FIELD_SECOND, 0, 0, US_PER_SECOND},
    {" m min mins minute minutes ", SQL_FIELD_MINUTE, 0, 0, US_PER_MINUTE},
    {" h hr hrs hour hours ", SQL_FIELD_HOUR, 0, 0, US_PER_HOUR},
    {" d day days ", SQL_FIELD_DAY, 0, 1, 0},
    {" w week weeks ", 1 << 16, 0, 7, 0},
    {" mon mons month months ", SQL_FIELD_MONTH, 1, 0, 0},
    {" y yr yrs year years ", SQL_FIELD_YEAR, 12, 0, 0},
    {" dec decs decade decades ", 1 << 17, 120, 0, 0},
    {" c cent century centuries ", 1 << 18, 1200, 0, 0},
    {" mil mils millennium millennia ", 1 << 19, 12000, 0, 0},
};

bool sql_is_among(struct slice word, const char *names) {
    for (const char *at = names; at[1] != 0; at = strchr(at + 1, ' ')) {
        size_t len = strcspn(at + 1, " ");
        if (len == word.len && strncasecmp(at + 1, (const char *)word.data, len) == 0) return true;
    }
    return false;
}

static const struct unit *find_unit(struct slice word) {
    for (size_t i = 0; i < ARRAY_LEN(units); i++) {
        if (sql_is_among(word, units[i].names)) return &units[i];
    }
    return NULL;
}

static const struct unit *unit_of_field(uint32_t field) {
    size_t i = 0;
    while (units[i].field != field)
        i++;
    return &units[i];
}

/* ---- reading -------------------------------------------------------------------------------- */

struct scan {
    struct slice rest;
    uint32_t seen;     /* fields */
    bool all_negative; /* a leading minus applies to every field */
    bool is_stored, is_iso, has_time, ambiguous;
    struct sql_interval *out;
};

struct number {
    bool negative, has_point;
    int64_t whole;   /* without the sign */
    double fraction; /* 0 .. 1 */
};

/* 12, 1.5, .5 */
static enum outcome take_number(struct scan *scan, struct number *out) {
    bool overflow = false, any = false;
    out->whole = 0;
    out->fraction = 0;
    for (; is_digit(scan_peek(scan->rest)); scan->rest = slice_from(scan->rest, 1), any = true) {
        overflow |= ckd_mul(&out->whole, out->whole, (int64_t)10);
        overflow |= ckd_add(&out->whole, out->whole, (int64_t)(scan_peek(scan->rest) - '0'));
    }
    out->has_point = scan_peek(scan->rest) == '.';
    if (out->has_point) {
        any |= is_digit(scan_peek(slice_from(scan->rest, 1)));
        out->fraction = sql_take_fraction(&scan->rest);
        /* PostgreSQL reads an ISO number as one double, which decides how a tie is rounded. */
        if (scan->is_iso) out->fraction = ((double)out->whole + out->fraction) - (double)out->whole;
    }
    return overflow ? FIELD_OVERFLOW : any ? GOOD : BAD_SYNTAX;
}

/* To the nearest integer; a tie goes towards zero. */
static int64_t round_us(double us) { return (int64_t)copysign(ceil(fabs(us) - 0.5), us); }

static enum outcome add(struct scan *scan, const struct number *number, const struct unit *unit) {
    struct sql_interval *out = scan->out;
    if ((scan->seen & unit->field) != 0) return BAD_SYNTAX;
    scan->seen |= unit->field;
    if (unit->us == 0 && number->whole > (int64_t)INT32_MAX + number->negative)
        return FIELD_OVERFLOW;
    int64_t sign = number->negative ? -1 : 1;
    double fraction = (double)sign * number->fraction;
    double part_days = fraction * (unit->months == 1 ? 30 : unit->days);
    int64_t months = sign * number->whole * unit->months;
    int64_t days = sign * number->whole * unit->days + (int64_t)part_days;
    int64_t us;
    bool overflow = ckd_mul(&us, sign * number->whole, unit->us);
    if (unit->months > 1) months += (int64_t)rint(fraction * unit->months);
    double part_us =
        (part_days - trunc(part_days)) * (double)US_PER_DAY + fraction * (double)unit->us;
    /* PostgreSQL drops the half day of '2:00 1.5 days'. */
    scan->ambiguous |= scan->has_time && part_us != 0;
    overflow |= ckd_add(&us, us, round_us(part_us));
    if (overflow || ckd_add(&out->us, out->us, us)) return FIELD_OVERFLOW;
    overflow |= ckd_add(&out->months, out->months, months);
    overflow |= ckd_add(&out->days, out->days, days);
    return overflow ? TOO_LARGE : GOOD;
}

/* Behind the first colon: hours:minutes[:seconds], or, if there are no hours, minutes:seconds. */
static enum outcome take_time(struct scan *scan, const struct number *first, uint32_t fields) {
    struct number parts[3] = {*first, {.negative = first->negative}, {.negative = first->negative}};
    enum outcome outcome = take_number(scan, &parts[1]);
    bool has_seconds = outcome == GOOD && scan_take(&scan->rest, ':');
    if (has_seconds) outcome = take_number(scan, &parts[2]);
    bool has_fraction = scan->is_stored ? parts[1].fraction > 0 : parts[1].has_point; /* 2:03.0 */
    bool no_hours = fields == (SQL_FIELD_MINUTE | SQL_FIELD_SECOND) || has_fraction;
    scan->ambiguous |= first->has_point || (parts[1].has_point && (has_seconds || scan->is_iso));
    if (!has_seconds && no_hours) {
        parts[2] = parts[1];
        parts[1] = parts[0];
        parts[0].whole = 0;
    }
    if (!scan->is_iso) parts[2].fraction = rint(parts[2].fraction * US_PER_SECOND) / US_PER_SECOND;
    if (outcome != GOOD) return outcome;
    if (parts[1].whole > 59 || parts[2].whole > 59) return FIELD_OVERFLOW;
    static const uint32_t of_parts[] = {SQL_FIELD_HOUR, SQL_FIELD_MINUTE, SQL_FIELD_SECOND};
    for (size_t i = 0; i < ARRAY_LEN(parts) && outcome == GOOD; i++)
        outcome = add(scan, &parts[i], unit_of_field(of_parts[i]));
    scan->has_time = true;
    return outcome;
}

/* What a number without a unit counts: the least of the fields that the type has. */
static const struct unit *default_unit(uint32_t fields) {
    static const uint32_t ascending[] = {SQL_FIELD_SECOND, SQL_FIELD_MINUTE, SQL_FIELD_HOUR,
                                         SQL_FIELD_DAY,    SQL_FIELD_MONTH,  SQL_FIELD_YEAR};
    for (size_t i = 0; i < ARRAY_LEN(ascending); i++) {
        if ((fields & ascending[i]) != 0) return unit_of_field(ascending[i]);
    }
    return unit_of_field(SQL_FIELD_SECOND);
}

/* Days need no unit before a time, or before the hours of a type that has both. */
static bool may_follow_days(struct slice rest, uint32_t fields) {
    if ((fields & SQL_FIELD_DAY) != 0 && (fields & SQL_FIELD_HOUR) != 0) return true;
    if (scan_take(&rest, '-') || scan_take(&rest, '+')) rest = scan_blanks(rest);
    while (is_digit(scan_peek(rest)))
        rest = slice_from(rest, 1);
    return scan_peek(rest) == ':';
}

/* "1 day", "2:03", "1-2" (years and months), "3 4:05" (the 3 are days). */
static enum outcome take_part(struct scan *scan, uint32_t fields) {
    struct number number = {.negative = scan_peek(scan->rest) == '-'};
    if (number.negative || scan_peek(scan->rest) == '+') scan->rest = slice_from(scan->rest, 1);
    number.negative |= scan->all_negative;
    scan->rest = scan_blanks(scan->rest);
    enum outcome outcome = take_number(scan, &number);
    if (outcome != GOOD) return outcome;
    if (scan_take(&scan->rest, ':')) return take_time(scan, &number, fields);
    if (scan->rest.len > 1 && scan_peek(scan->rest) == '-' && is_digit(scan->rest.data[1])) {
        struct number months = {.negative = number.negative};
        (void)scan_take(&scan->rest, '-');
        outcome = take_number(scan, &months);
        scan->ambiguous |= number.has_point || months.has_point;
        if (outcome == GOOD && months.whole > 11) return FIELD_OVERFLOW;
        if (outcome == GOOD) outcome = add(scan, &number, unit_of_field(SQL_FIELD_YEAR));
        if (scan_peek(scan->rest) == '-') return BAD_SYNTAX; /* a date */
        return outcome == GOOD ? add(scan, &months, unit_of_field(SQL_FIELD_MONTH)) : outcome;
    }
    bool blank_follows = is_blank(scan_peek(scan->rest));
    scan->rest = scan_blanks(scan->rest);
    size_t len = 0;
    while (len < scan->rest.len && (scan->rest.data[len] | 0x20) >= 'a' &&
           (scan->rest.data[len] | 0x20) <= 'z')
        len++;
    const struct unit *unit = find_unit(slice_of(scan->rest.data, len));
    if (unit == NULL && len > 0) return BAD_SYNTAX;
    scan->rest = slice_from(scan->rest, len);
    if (unit == NULL && scan->rest.len > 0) {
        bool time = fields != 0 || memchr(scan->rest.data, ':', scan->rest.len) != NULL;
        scan->ambiguous |= !blank_follows || !may_follow_days(scan->rest, fields);
        return time ? add(scan, &number, unit_of_field(SQL_FIELD_DAY)) : BAD_SYNTAX;
    }
    return add(scan, &number, unit == NULL ? default_unit(fields) : unit);
}

static enum outcome take_parts(struct scan *scan, uint32_t fields) {
    enum outcome outcome = BAD_SYNTAX;
    (void)scan_take(&scan->rest, '@');
    scan->rest = scan_blanks(scan->rest);
    while (scan->rest.len > 0) {
        bool ago = scan->rest.len == 3 && strncasecmp((const char *)scan->rest.data, "ago", 3) == 0;
        if (ago && scan->seen != 0) {
            struct sql_interval *out = scan->out;
            if (out->us == INT64_MIN || out->days == INT32_MIN || out->months == INT32_MIN)
                return TOO_LARGE;
            *out = (struct sql_interval){-out->us, -out->days, -out->months};
            return GOOD;
        }
        outcome = take_part(scan, fields);
        if (outcome != GOOD) return outcome;
        (void)scan_take(&scan->rest, ',');
        scan->rest = scan_blanks(scan->rest);
    }
    return outcome;
}

/* P0001-02-03: behind the first hyphen. */
static enum outcome take_iso_date(struct scan *scan, struct number *number) {
    static const uint32_t fields[] = {SQL_FIELD_YEAR, SQL_FIELD_MONTH, SQL_FIELD_DAY};
    enum outcome outcome = GOOD;
    for (size_t i = 0; i < ARRAY_LEN(fields) && outcome == GOOD; i++) {
        if (i == 2 && !scan_take(&scan->rest, '-')) break;
        if (i > 0) {
            number->negative = scan_take(&scan->rest, '-');
            outcome = take_number(scan, number);
        }
        if (outcome == GOOD) outcome = add(scan, number, unit_of_field(fields[i]));
    }
    return outcome;
}

/* YYYYMMDD or hhmmss, read as one number. */
static enum outcome add_iso_basic(struct scan *scan, struct number number, bool time) {
    static const uint32_t fields[2][3] = {{SQL_FIELD_YEAR, SQL_FIELD_MONTH, SQL_FIELD_DAY},
                                          {SQL_FIELD_HOUR, SQL_FIELD_MINUTE, SQL_FIELD_SECOND}};
    const int64_t parts[] = {number.whole / 10000, number.whole / 100 % 100, number.whole % 100};
    enum outcome outcome = number.fraction > 0 ? BAD_SYNTAX : GOOD;
    scan->ambiguous |= number.has_point;
    for (size_t i = 0; i < ARRAY_LEN(parts) && outcome == GOOD; i++) {
        number.whole = parts[i];
        outcome = add(scan, &number, unit_of_field(fields[time][i]));
    }
    return outcome;
}

/* ISO 8601: P1Y2M3DT4H5M6S, P0001-02-03T04:05:06, P00010203T040506 */
static enum outcome take_iso(struct scan *scan) {
    static const char date_letters[] = "YMWD", time_letters[] = "HMS";
    static const char *const date_units[] = {"y", "mon", "w", "d"}, *const time_units[] = {"h", "m",
                                                                                           "s"};
    enum outcome outcome = scan->rest.len == 0 ? BAD_SYNTAX : GOOD;
    bool time = false;
    scan->is_iso = true;
    while (outcome == GOOD && scan->rest.len > 0) {
        if (!time && scan_take(&scan->rest, 'T')) {
            time = true;
            continue;
        }
        struct number number = {.negative = scan_take(&scan->rest, '-')};
        size_t before = scan->rest.len;
        outcome = take_number(scan, &number);
        if (outcome != GOOD) return outcome;
        if (time && scan_take(&scan->rest, ':')) {
            scan->ambiguous |= number.negative; /* PostgreSQL negates only the hours */
            outcome = take_time(scan, &number, 0);
            return scan->rest.len > 0 ? BAD_SYNTAX : outcome;
        }
        bool ends_part = scan->rest.len == 0 || scan_peek(scan->rest) == 'T';
        if (ends_part && before - scan->rest.len == (time ? 6 : 8)) {
            outcome = add_iso_basic(scan, number, time);
            continue;
        }
        if (!time && scan_take(&scan->rest, '-')) {
            outcome = take_iso_date(scan, &number);
            continue;
        }
        const char *letters = time ? time_letters : date_letters;
        const char *letter = scan->rest.len == 0 ? NULL : strchr(letters, scan_peek(scan->rest));
        if (letter == NULL || *letter == 0) return BAD_SYNTAX;
        scan->rest = slice_from(scan->rest, 1);
        const char *unit = (time ? time_units : date_units)[letter - letters];
        outcome = add(scan, &number, find_unit(slice_of_string(unit)));
    }
    return outcome;
}

/* In the style sql_standard, '-1 2:03' is negative as a whole, unless another field has a sign. The
 * hyphen in '1-2' is not a sign. */
static bool has_only_leading_minus(struct slice text) {
    if (scan_take(&text, '@')) text = scan_blanks(text);
    if (scan_peek(text) != '-' || text.len > SQL_DATE_TEXT_MAX) return false;
    for (size_t i = 1; i < text.len; i++)
        if (text.data[i] == '+' || (text.data[i] == '-' && !is_digit(text.data[i - 1])))
            return false;
    return true;
}

enum status sql_interval_parse(const struct sql_input *input, struct slice text,
                               struct sql_datum *out, struct sql_error *error) {
    uint32_t fields = input->type.typmod < 0 ? 0 : (uint32_t)input->type.typmod >> 16;
    struct scan scan = {.rest = scan_trim(text), .out = &out->interval};
    if (fields == SQL_FIELDS_ALL) fields = 0;
    scan.is_stored = sql_reads_stored_literal(input);
    if (input->clock && input->clock->interval_style == SQL_INTERVAL_STANDARD)
        scan.all_negative = has_only_leading_minus(scan.rest);
    enum outcome outcome = text.len > SQL_DATE_TEXT_MAX ? BAD_SYNTAX
                           : scan_take(&scan.rest, 'P') ? take_iso(&scan)
                                                        : take_parts(&scan, fields);
    if (outcome == GOOD && scan.ambiguous && !scan.is_stored) outcome = BAD_SYNTAX;
    switch (outcome) {
    case GOOD:
        return STATUS_OK;
    case FIELD_OVERFLOW:
        return sql_error_set(error, SQLSTATE_INTERVAL_FIELD_OVERFLOW,
                             "interval field value out of range: \"%.*s\"", sql_shown_bytes(text),
                             (const char *)text.data);
    case TOO_LARGE:
        return sql_error_set(error, SQLSTATE_DATETIME_FIELD_OVERFLOW, "interval out of range");
    case BAD_SYNTAX:
        break;
    }
    return sql_error_set(error, SQLSTATE_INVALID_DATETIME_FORMAT,
                         "invalid input syntax for type interval: \"%.*s\"", sql_shown_bytes(text),
                         (const char *)text.data);
}

/* ---- showing -------------------------------------------------------------------------------- */

/* A part that is not negative behind one that is has a plus: "-1 days +02:00:00". */
static void print_part(int32_t value, const char *unit, bool *negative, struct buf *out,
                       size_t start) {
    if (value == 0) return;
    buf_printf(out, "%s%s%d %s%s", out->len > start ? " " : "", *negative && value > 0 ? "+" : "",
               value, unit, value == 1 ? "" : "s");
    *negative = value < 0;
}

static void print_iso_part(int64_t value, char designator, struct buf *out) {
    if (value != 0) buf_printf(out, "%lld%c", (long long)value, designator);
}

/* ISO 8601, with a sign on each negative part: P1Y2M-3DT4H5M6.5S */
static void print_iso(struct sql_interval interval, struct buf *out) {
    buf_append_byte(out, 'P');
    print_iso_part(interval.months / 12, 'Y', out);
    print_iso_part(interval.months % 12, 'M', out);
    print_iso_part(interval.days, 'D', out);
    if (interval.us == 0 && (interval.months != 0 || interval.days != 0)) return;
    buf_append_byte(out, 'T');
    print_iso_part(interval.us / US_PER_HOUR, 'H', out);
    print_iso_part(interval.us / US_PER_MINUTE % 60, 'M', out);
    int64_t us = interval.us % US_PER_MINUTE, magnitude = us < 0 ? -us : us;
    if (us == 0 && interval.us != 0) return;
    buf_printf(out, "%s%d", us < 0 ? "-" : "", (int)(magnitude / US_PER_SECOND));
    sql_fraction_print((int32_t)(magnitude % US_PER_SECOND), out);
    buf_append_byte(out, 'S');
}

/* Without the sign. */
static void print_time(int64_t signed_us, int hour_digits, struct buf *out) {
    uint64_t us = signed_us < 0 ? 0 - (uint64_t)signed_us : (uint64_t)signed_us;
    buf_printf(out, "%0*llu:%02d:%02d", hour_digits, (unsigned long long)(us / US_PER_HOUR),
               (int)(us / US_PER_MINUTE % 60), (int)(us / US_PER_SECOND % 60));
    sql_fraction_print((int32_t)(us % US_PER_SECOND), out);
}

static char sign_of(int64_t value) { return value < 0 ? '-' : '+'; }

/* "1-2" or "-3 4:05:06". What the standard cannot express has three signs: "+1-2 -3 +4:05:06". */
static void print_standard(struct sql_interval interval, struct buf *out) {
    long long months = llabs(interval.months), days = llabs(interval.days);
    bool negative = interval.months < 0 || interval.days < 0 || interval.us < 0;
    bool positive = interval.months > 0 || interval.days > 0 || interval.us > 0;
    bool has_time = days != 0 || interval.us != 0;
    if ((negative && positive) || (months != 0 && has_time)) {
        buf_printf(out, "%c%lld-%lld %c%lld %c", sign_of(interval.months), months / 12, months % 12,
                   sign_of(interval.days), days, sign_of(interval.us));
    } else {
        if (!positive) buf_append_byte(out, negative ? '-' : '0');
        if (months != 0) buf_printf(out, "%lld-%lld", months / 12, months % 12);
        if (days != 0) buf_printf(out, "%lld ", days);
    }
    if (has_time) print_time(interval.us, 1, out);
}

/* "@ 1 year 2 mons -3 days ago": signs are relative to that of the first part. */
static void print_verbose(struct sql_interval interval, struct buf *out) {
    static const char *const names[] = {"year", "mon", "day", "hour", "min"};
    const int64_t parts[] = {interval.months / 12, interval.months % 12, interval.days,
                             interval.us / US_PER_HOUR, interval.us / US_PER_MINUTE % 60};
    int64_t first = interval.months ? interval.months : interval.days ? interval.days : interval.us;
    long long sign = first < 0 ? -1 : 1, us = sign * (interval.us % US_PER_MINUTE);
    buf_append_string(out, first == 0 ? "@ 0" : "@");
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        if (parts[i] != 0)
            buf_printf(out, " %lld %s%s", sign * parts[i], names[i], parts[i] == sign ? "" : "s");
    if (us != 0) {
        buf_printf(out, " %s%lld", us < 0 ? "-" : "", llabs(us) / US_PER_SECOND);
        sql_fraction_print((int32_t)(llabs(us) % US_PER_SECOND), out);
        buf_append_string(out, llabs(us) == US_PER_SECOND ? " sec" : " secs");
    }
    if (first < 0) buf_append_string(out, " ago");
}

/* "1 year 2 mons -3 days +04:05:06" */
static void print_postgres(struct sql_interval interval, struct buf *out) {
    size_t start = out->len;
    bool negative = false;
    print_part(interval.months / 12, "year", &negative, out, start);
    print_part(interval.months % 12, "mon", &negative, out, start);
    print_part(interval.days, "day", &negative, out, start);
    if (out->len > start && interval.us == 0) return;
    if (out->len > start) buf_append_byte(out, ' ');
    if (interval.us < 0 || negative) buf_append_byte(out, (uint8_t)sign_of(interval.us));
    print_time(interval.us, 2, out);
}

void sql_interval_print(const struct sql_datum *value, const struct sql_clock *clock,
                        struct buf *out) {
    static void (*const styles[])(struct sql_interval,
                                  struct buf *) = {[SQL_INTERVAL_POSTGRES] = print_postgres,
                                                   [SQL_INTERVAL_ISO_8601] = print_iso,
                                                   [SQL_INTERVAL_STANDARD] = print_standard,
                                                   [SQL_INTERVAL_VERBOSE] = print_verbose};
    styles[clock ? clock->interval_style : SQL_INTERVAL_POSTGRES](value->interval, out);
}

void sql_interval_send(const struct sql_datum *value, struct buf *out) {
    put_u64be(out, (uint64_t)value->interval.us);
    put_u32be(out, (uint32_t)value->interval.days);
    put_u32be(out, (uint32_t)value->interval.months);
}

enum status sql_interval_recv(const struct sql_input *input, struct slice bytes,
                              struct sql_datum *out, struct sql_error *error) {
    struct reader reader = reader_of(bytes);
    out->interval.us = (int64_t)get_u64be(&reader);
    out->interval.days = (int32_t)get_u32be(&reader);
    out->interval.months = (int32_t)get_u32be(&reader);
    return reader_done(&reader) ? STATUS_OK : sql_binary_error(input->type.type, error);
}

/* ---- modifiers ------------------------------------------------------------------------------ */

/* What is smaller than the least field goes: INTERVAL DAY has no hours. */
void sql_interval_limit(int32_t typmod, struct sql_interval *interval) {
    uint32_t fields = (uint32_t)typmod >> 16;
    int32_t precision = typmod & SQL_PRECISION_ANY;
    const struct unit *least = default_unit(fields);
    if (least->months > 0) {
        *interval =
            (struct sql_interval){.months = interval->months - interval->months % least->months};
    } else if (least->days > 0) {
        interval->us = 0;
    } else if (least->us > US_PER_SECOND) {
        interval->us -= interval->us % least->us;
    } else if (precision != SQL_PRECISION_ANY) {
        interval->us = sql_round_us(interval->us, precision);
    }
}
