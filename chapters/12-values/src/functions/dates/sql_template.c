/* sql_template.c - splits a template into patterns and literal characters. */
#include "sql_template.h"

#include <string.h>

#include "mem.h"
#include "scan.h"
#include "sql_text.h"

enum status sql_template_open(struct slice text, struct sql_template *out,
                              struct sql_error *error) {
    enum { TEMPLATE_BYTES_MAX = 10000 };
    *out = (struct sql_template){.rest = text};
    if (text.len <= TEMPLATE_BYTES_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "a template can have at most %d bytes", TEMPLATE_BYTES_MAX);
}

/* The first `capitals` characters of the word are expected in upper case, the others in lower. */
static bool take_spelled(struct sql_template *template, const char *word, size_t capitals) {
    size_t len = 0;
    for (; word[len] != '\0'; len++) {
        int expected = len >= capitals && is_letter(word[len]) ? word[len] | 0x20 : word[len];
        if (len == template->rest.len || template->rest.data[len] != expected) return false;
    }
    template->rest = slice_from(template->rest, len);
    return true;
}

bool sql_template_take(struct sql_template *template, const char *word) {
    if (template->quoted || (scan_peek(template->rest) | 0x20) != (word[0] | 0x20)) return false;
    return take_spelled(template, word, SIZE_MAX) || take_spelled(template, word, 0);
}

/* Within quotes a backslash escapes any character, outside only a quotation mark. */
struct slice sql_template_take_literal(struct sql_template *template) {
    struct slice *rest = &template->rest;
    if (rest->len == 0) return SLICE_EMPTY;
    if (scan_take(rest, '"')) {
        template->quoted = !template->quoted;
        return SLICE_EMPTY;
    }
    if (rest->len > 1 && (template->quoted || rest->data[1] == '"')) (void)scan_take(rest, '\\');
    struct slice character = slice_of(rest->data, sql_utf8_offset(*rest, 1));
    *rest = slice_from(*rest, character.len);
    return character;
}

void sql_template_put_ordinal(struct slice digits, bool lower_case, struct buf *out) {
    static const char *const endings[][4] = {{"TH", "ST", "ND", "RD"}, {"th", "st", "nd", "rd"}};
    uint8_t last = digits.data[digits.len - 1];
    bool teen = digits.len > 1 && digits.data[digits.len - 2] == '1';
    buf_append_string(out, endings[lower_case][teen || last < '1' || last > '3' ? 0 : last - '0']);
}

/* ---- dates ---------------------------------------------------------------------------------- */

/* A name stands before the shorter ones that it begins with. */
static const struct sql_date_pattern patterns[] = {
    {"A.D.", FIELD_ERA, 4, CONVENTION_ANY},
    {"A.M.", FIELD_MERIDIEM, 4, CONVENTION_ANY},
    {"AD", FIELD_ERA, 2, CONVENTION_ANY},
    {"AM", FIELD_MERIDIEM, 2, CONVENTION_ANY},
    {"B.C.", FIELD_ERA, 4, CONVENTION_ANY},
    {"BC", FIELD_ERA, 2, CONVENTION_ANY},
    {"CC", FIELD_CENTURY, 2, CONVENTION_ANY},
    {"DAY", FIELD_WEEKDAY_NAME, 9, CONVENTION_ANY},
    {"DY", FIELD_WEEKDAY_NAME, 3, CONVENTION_ANY},
    {"DDD", FIELD_DAY_OF_YEAR, 3, CONVENTION_GREGORIAN},
    {"DD", FIELD_DAY, 2, CONVENTION_GREGORIAN},
    {"D", FIELD_WEEKDAY, 1, CONVENTION_GREGORIAN},
    {"FF1", FIELD_FRACTION, 1, CONVENTION_ANY},
    {"FF2", FIELD_FRACTION, 2, CONVENTION_ANY},
    {"FF3", FIELD_FRACTION, 3, CONVENTION_ANY},
    {"FF4", FIELD_FRACTION, 4, CONVENTION_ANY},
    {"FF5", FIELD_FRACTION, 5, CONVENTION_ANY},
    {"FF6", FIELD_FRACTION, 6, CONVENTION_ANY},
    {"FX", FIELD_FIXED_FORMAT, 0, CONVENTION_ANY},
    {"HH24", FIELD_HOUR, 2, CONVENTION_ANY},
    {"HH12", FIELD_HOUR_12, 2, CONVENTION_ANY},
    {"HH", FIELD_HOUR_12, 2, CONVENTION_ANY},
    {"IDDD", FIELD_DAY_OF_YEAR, 3, CONVENTION_ISO_WEEK},
    {"ID", FIELD_WEEKDAY, 1, CONVENTION_ISO_WEEK},
    {"IW", FIELD_WEEK, 2, CONVENTION_ISO_WEEK},
    {"IYYY", FIELD_YEAR, 4, CONVENTION_ISO_WEEK},
    {"IYY", FIELD_YEAR, 3, CONVENTION_ISO_WEEK},
    {"IY", FIELD_YEAR, 2, CONVENTION_ISO_WEEK},
    {"I", FIELD_YEAR, 1, CONVENTION_ISO_WEEK},
    {"J", FIELD_JULIAN_DAY, 1, CONVENTION_ANY},
    {"MI", FIELD_MINUTE, 2, CONVENTION_ANY},
    {"MM", FIELD_MONTH, 2, CONVENTION_GREGORIAN},
    {"MONTH", FIELD_MONTH_NAME, 9, CONVENTION_GREGORIAN},
    {"MON", FIELD_MONTH_NAME, 3, CONVENTION_GREGORIAN},
    {"MS", FIELD_MILLISECOND, 3, CONVENTION_ANY},
    {"OF", FIELD_ZONE_OFFSET, 2, CONVENTION_ANY},
    {"P.M.", FIELD_MERIDIEM, 4, CONVENTION_ANY},
    {"PM", FIELD_MERIDIEM, 2, CONVENTION_ANY},
    {"Q", FIELD_QUARTER, 1, CONVENTION_ANY},
    {"RM", FIELD_ROMAN_MONTH, 4, CONVENTION_GREGORIAN},
    {"SSSSS", FIELD_SECOND_OF_DAY, 5, CONVENTION_ANY},
    {"SSSS", FIELD_SECOND_OF_DAY, 4, CONVENTION_ANY},
    {"SS", FIELD_SECOND, 2, CONVENTION_ANY},
    {"TZH", FIELD_ZONE_HOUR, 2, CONVENTION_ANY},
    {"TZM", FIELD_ZONE_MINUTE, 2, CONVENTION_ANY},
    {"TZ", FIELD_ZONE_NAME, 0, CONVENTION_ANY},
    {"US", FIELD_MICROSECOND, 6, CONVENTION_ANY},
    {"WW", FIELD_WEEK, 2, CONVENTION_GREGORIAN},
    {"W", FIELD_WEEK_OF_MONTH, 1, CONVENTION_GREGORIAN},
    {"Y,YYY", FIELD_YEAR_WITH_COMMA, 5, CONVENTION_GREGORIAN},
    {"YYYY", FIELD_YEAR, 4, CONVENTION_GREGORIAN},
    {"YYY", FIELD_YEAR, 3, CONVENTION_GREGORIAN},
    {"YY", FIELD_YEAR, 2, CONVENTION_GREGORIAN},
    {"Y", FIELD_YEAR, 1, CONVENTION_GREGORIAN},
};

static const struct sql_date_pattern *take_pattern(struct sql_template *template) {
    if (template->quoted || !is_letter(scan_peek(template->rest))) return NULL;
    for (size_t i = 0; i < ARRAY_LEN(patterns); i++) {
        const struct sql_date_pattern *pattern = &patterns[i];
        bool is_name = pattern->field == FIELD_MONTH_NAME || pattern->field == FIELD_WEEKDAY_NAME;
        if (sql_template_take(template, pattern->name) ||
            (is_name && take_spelled(template, pattern->name, 1)))
            return pattern;
    }
    return NULL;
}

bool sql_template_next_date_item(struct sql_template *template, struct sql_date_item *out) {
    while (template->rest.len > 0) {
        *out = (struct sql_date_item){.quoted = template->quoted};
        out->unpadded = sql_template_take(template, "FM");
        out->translated = !out->unpadded && sql_template_take(template, "TM");
        const uint8_t *start = template->rest.data;
        out->pattern = take_pattern(template);
        if (out->pattern == NULL) {
            out->text = sql_template_take_literal(template);
            if (out->text.len == 0) continue;
            return true;
        }
        out->text = slice_of(start, strlen(out->pattern->name));
        char next = (char)scan_peek(template->rest);
        if (sql_template_take(template, "TH"))
            out->ordinal = next;
        else
            (void)take_spelled(template, "SP", SIZE_MAX); /* reserved, and without effect */
        return true;
    }
    return false;
}

const char *sql_roman_month(int32_t month) {
    static const char *const numerals[] = {"I",   "II",   "III", "IV", "V",  "VI",
                                           "VII", "VIII", "IX",  "X",  "XI", "XII"};
    return numerals[month - 1];
}
