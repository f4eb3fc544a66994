/* sql_template.h - the templates of to_char, to_date and to_timestamp (PostgreSQL's manual, 9.8).
 *
 * A template is a sequence of patterns, such as YYYY, and of literal characters. */
#ifndef CAIRN_SQL_TEMPLATE_H
#define CAIRN_SQL_TEMPLATE_H

#include "sql_error.h"

/* The part of a template that has not been read. */
struct sql_template {
    struct slice rest;
    bool quoted; /* within double quotes */
};

/* Starts to read `text` as a template. Fails with 54000 if the text is too long. */
enum status sql_template_open(struct slice text, struct sql_template *out,
                              struct sql_error *error) MUST_CHECK;
/* Consumes `word` and returns true if the template continues with it, in upper or in lower case.
 * Pass `word` in upper case. */
bool sql_template_take(struct sql_template *template, const char *word);
/* Consumes and returns one literal character, with its escape. The result is empty if only a
 * quotation mark was consumed. */
struct slice sql_template_take_literal(struct sql_template *template);
/* Appends to `out` the ordinal suffix (ST, ND, RD or TH) of the number `digits`, which must not be
 * empty. */
void sql_template_put_ordinal(struct slice digits, bool lower_case, struct buf *out);

/* ---- dates ---------------------------------------------------------------------------------- */

enum sql_date_field {
    /* numbers */
    FIELD_CENTURY,
    FIELD_YEAR,
    FIELD_YEAR_WITH_COMMA,
    FIELD_QUARTER,
    FIELD_MONTH,
    FIELD_WEEK,
    FIELD_WEEK_OF_MONTH,
    FIELD_JULIAN_DAY,
    FIELD_DAY_OF_YEAR,
    FIELD_DAY,
    FIELD_HOUR_12,
    FIELD_HOUR,
    FIELD_MINUTE,
    FIELD_SECOND,
    FIELD_SECOND_OF_DAY,
    FIELD_MILLISECOND,
    FIELD_MICROSECOND,
    FIELD_FRACTION,
    FIELD_WEEKDAY,
    FIELD_ZONE_MINUTE,
    /* all others */
    FIELD_ZONE_HOUR,
    FIELD_ZONE_NAME,
    FIELD_ZONE_OFFSET,
    FIELD_ERA,
    FIELD_MONTH_NAME,
    FIELD_WEEKDAY_NAME,
    FIELD_ROMAN_MONTH,
    FIELD_MERIDIEM,
    FIELD_FIXED_FORMAT,
    FIELD_COUNT
};

enum sql_date_convention { CONVENTION_ANY, CONVENTION_GREGORIAN, CONVENTION_ISO_WEEK };

struct sql_date_pattern {
    const char *name;
    enum sql_date_field field;
    uint8_t width; /* in characters, unless FM precedes it */
    enum sql_date_convention convention;
};

/* A pattern with its modifiers, or a literal character. */
struct sql_date_item {
    const struct sql_date_pattern *pattern; /* NULL: a literal */
    struct slice text;                      /* the pattern as written, or the character */
    bool quoted;
    bool unpadded, translated; /* FM, TM */
    char ordinal;              /* 'T' after TH, 't' after th, or 0 */
};

/* Reads the next pattern or literal into *out. Returns false at the end of the template. */
bool sql_template_next_date_item(struct sql_template *template, struct sql_date_item *out);
/* "IV" for 4. */
const char *sql_roman_month(int32_t month);

#endif
