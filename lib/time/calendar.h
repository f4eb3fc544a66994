/* calendar.h - days, and the parts that people give them: year, month, day, time of day.
 *
 * The Gregorian calendar, continued into times before it was made; the year before 1 is 0 (people
 * write 1 BC). Days and microseconds count from 2000-01-01, as PostgreSQL's do. Pure. */
#ifndef CAIRN_CALENDAR_H
#define CAIRN_CALENDAR_H

#include <stdint.h>

#define US_PER_SECOND INT64_C(1000000)
#define US_PER_MINUTE (60 * US_PER_SECOND)
#define US_PER_HOUR (60 * US_PER_MINUTE)
#define US_PER_DAY (24 * US_PER_HOUR)

enum {
    CALENDAR_UNIX_EPOCH = -10957,  /* 1970-01-01 */
    CALENDAR_JULIAN_DAY = 2451545, /* the number that astronomers give to day 0 */
    CALENDAR_DAY_MAX = 2145031948  /* 5874897-12-31, the last that a date can be */
};

struct civil_time {
    int32_t year;
    int32_t month, day; /* from 1 */
    int32_t hour, minute, second, microsecond;
};

/* The day's number; any month and day: months beyond 12 are of later years. */
int64_t calendar_day(int64_t year, int64_t month, int64_t day);
/* The parts of a day: year, month and day; the time is 0. */
struct civil_time calendar_civil(int64_t day);
int32_t calendar_month_days(int64_t year, int32_t month);
/* 0 is Sunday. */
int32_t calendar_weekday(int64_t day);

/* Microseconds to parts and back. From civil time any parts will do: hour 25 is of the next day.
 * False if the moment is not one that a timestamp can have. */
struct civil_time calendar_split(int64_t us);
bool calendar_join(const struct civil_time *civil, int64_t *us);
/* Between 4714-11-24 BC and the end of the year 294276. */
bool calendar_holds(int64_t us);

/* The quotient rounded down, and what is left, which is never negative. */
static inline int64_t floor_divide(int64_t value, int64_t by) {
    return value / by - (value % by < 0);
}
static inline int64_t floor_modulo(int64_t value, int64_t by) {
    return value % by + (value % by < 0 ? by : 0);
}

#endif
