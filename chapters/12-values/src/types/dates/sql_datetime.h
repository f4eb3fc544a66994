/* sql_datetime.h - dates, times and intervals, for those who write their formats and functions.
 *
 * A date is a day's number, a time of day microseconds, a timestamp both in one: microseconds since
 * 2000-01-01, of UTC where it has a time zone, else of a clock that nobody knows the place of. The
 * least and the greatest integer stand for -infinity and infinity. */
#ifndef CAIRN_SQL_DATETIME_H
#define CAIRN_SQL_DATETIME_H

#include "calendar.h"
#include "sql_format.h"
#include "time_zone.h"

#define SQLSTATE_INVALID_DATETIME_FORMAT "22007"
#define SQLSTATE_DATETIME_FIELD_OVERFLOW "22008"
#define SQLSTATE_INVALID_TIME_ZONE_DISPLACEMENT "22009"

enum { SQL_DATE_TEXT_MAX = 1000 }; /* bytes: a longer text is no date, and no interval */

/* DATE, TIMESTAMP, TIMESTAMPTZ. */
bool sql_is_infinite(enum sql_type type, int64_t value);
int64_t sql_infinity(enum sql_type type, bool negative);

/* ---- reading -------------------------------------------------------------------------------- */

/* What a text says of a moment. */
struct sql_moment {
    int infinite;            /* -1, 0, 1; then nothing else counts */
    struct civil_time civil; /* valid; hour 24 and second 60 may occur */
    bool has_offset;         /* a zone's, or UTC's of 'epoch' */
    int32_t east_seconds;
};

/* ISO 8601 and all else that people write: "Jan 8, 1999 4:05 PM PST", "19990108", 'tomorrow'. The
 * clock's date_order resolves ambiguous dates. The type says what must be there: a date,
 * or for TIME a time of day. 22007, 22008, 22009 or 22023. */
enum status sql_moment_read(const struct sql_input *input, struct slice text,
                            struct sql_moment *out, struct sql_error *error) MUST_CHECK;
/* From 1; 0 if it is neither a month's name nor the first three letters of one. */
int32_t sql_month_by_name(struct slice name);
/* "January", "Sunday": from 0. */
const char *sql_month_name(int32_t month);
const char *sql_weekday_name(int32_t weekday);

static inline bool sql_reads_stored_literal(const struct sql_input *input) {
    return input->clock != NULL && input->clock->reads_stored_literal;
}

/* Consumes the period that `rest` begins with and the digits after it. Returns 0 to 1. */
double sql_take_fraction(struct slice *rest);

/* Is it one of the names, each of which stands between blanks? Case does not matter. */
bool sql_is_among(struct slice word, const char *names);

/* ---- showing and rounding ------------------------------------------------------------------- */

/* ".5": without zeros at the end; nothing for 0. */
void sql_fraction_print(int32_t us, struct buf *out);
/* To so many digits of a second. */
int64_t sql_round_us(int64_t us, int32_t digits);
/* As a type modifier says: INTERVAL DAY has no hours. */
void sql_interval_limit(int32_t typmod, struct sql_interval *interval);

/* ---- zones ---------------------------------------------------------------------------------- */

/* The clock's own; NULL is UTC. */
const struct time_zone *sql_clock_zone(const struct sql_clock *clock);
int64_t sql_to_local(const struct time_zone *zone, int64_t us);
int64_t sql_from_local(const struct time_zone *zone, int64_t local_us);

/* By an abbreviation, a name or a rule; it may lie in *room. 22023. */
enum status sql_zone_find(const struct sql_clock *clock, struct slice name, struct time_zone *room,
                          const struct time_zone **out, struct sql_error *error) MUST_CHECK;
/* 22023 "time zone "x" not recognized". */
enum status sql_zone_error(struct slice name, struct sql_error *error);

/* ---- computing (sql_functions_date.c) ------------------------------------------------------- */

struct sql_eval_context;

/* Casts (sql_function.h) among DATE, TIME and TIMESTAMPs, and between TIME and INTERVAL. */
enum status sql_date_convert(struct sql_eval_context *context, const struct sql_datum *from,
                             struct sql_datum *out, struct sql_error *error) MUST_CHECK;
enum status sql_time_to_interval(struct sql_eval_context *context, const struct sql_datum *from,
                                 struct sql_datum *out, struct sql_error *error) MUST_CHECK;
enum status sql_interval_to_time(struct sql_eval_context *context, const struct sql_datum *from,
                                 struct sql_datum *out, struct sql_error *error) MUST_CHECK;

/* To a DATE or a TIMESTAMP; out->type is a TIMESTAMP. 22008 if that is out of range. */
enum status sql_add_interval(const struct sql_clock *clock, const struct sql_datum *moment,
                             struct sql_interval interval, struct sql_datum *out,
                             struct sql_error *error) MUST_CHECK;
enum status sql_interval_add(struct sql_interval a, struct sql_interval b, struct sql_interval *out,
                             struct sql_error *error) MUST_CHECK;
enum status sql_interval_subtract(struct sql_interval a, struct sql_interval b,
                                  struct sql_interval *out, struct sql_error *error) MUST_CHECK;
/* Times the factor, or (`divide`) by it. */
enum status sql_interval_scale(struct sql_interval value, double factor, bool divide,
                               struct sql_interval *out, struct sql_error *error) MUST_CHECK;

#endif
