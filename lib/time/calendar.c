/* calendar.c - the arithmetic of days. */
#include "calendar.h"

#include <stdckdint.h>

/* Years begin in March here, so that the day that comes and goes is the last one. Four hundred of
 * them are a whole number of days (Hinnant, "chrono-compatible low-level date algorithms"). */
enum { ERA_YEARS = 400, ERA_DAYS = 146097, ERA_TO_2000 = 730425 };

int64_t calendar_day(int64_t year, int64_t month, int64_t day) {
    year += floor_divide(month - 3, 12);
    month = floor_modulo(month - 3, 12); /* March is 0 */
    int64_t era = floor_divide(year, ERA_YEARS);
    int64_t of_era = floor_modulo(year, ERA_YEARS);
    int64_t of_year = (153 * month + 2) / 5 + day - 1;
    return era * ERA_DAYS + of_era * 365 + of_era / 4 - of_era / 100 + of_year - ERA_TO_2000;
}

struct civil_time calendar_civil(int64_t day) {
    day += ERA_TO_2000;
    int64_t era = floor_divide(day, ERA_DAYS);
    int64_t of_era = floor_modulo(day, ERA_DAYS);
    int64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    int64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    int64_t month = (5 * of_year + 2) / 153;
    return (struct civil_time){.year = (int32_t)(era * ERA_YEARS + year + (month >= 10)),
                               .month = (int32_t)(month < 10 ? month + 3 : month - 9),
                               .day = (int32_t)(of_year - (153 * month + 2) / 5 + 1)};
}

int32_t calendar_month_days(int64_t year, int32_t month) {
    return (int32_t)(calendar_day(year, month + 1, 1) - calendar_day(year, month, 1));
}

int32_t calendar_weekday(int64_t day) {
    enum { WEEKDAY_OF_DAY_0 = 6 }; /* a Saturday */
    return (int32_t)floor_modulo(day + WEEKDAY_OF_DAY_0, 7);
}

struct civil_time calendar_split(int64_t us) {
    struct civil_time civil = calendar_civil(floor_divide(us, US_PER_DAY));
    int64_t rest = floor_modulo(us, US_PER_DAY);
    civil.hour = (int32_t)(rest / US_PER_HOUR);
    civil.minute = (int32_t)(rest / US_PER_MINUTE % 60);
    civil.second = (int32_t)(rest / US_PER_SECOND % 60);
    civil.microsecond = (int32_t)(rest % US_PER_SECOND);
    return civil;
}

bool calendar_holds(int64_t us) {
    const int64_t first_day = -CALENDAR_JULIAN_DAY, end_day = 106751983;
    return us >= first_day * US_PER_DAY && us < end_day * US_PER_DAY;
}

bool calendar_join(const struct civil_time *civil, int64_t *us) {
    int64_t day = calendar_day(civil->year, civil->month, civil->day);
    int64_t time = civil->hour * US_PER_HOUR + civil->minute * US_PER_MINUTE +
                   civil->second * US_PER_SECOND + civil->microsecond;
    bool overflow = ckd_mul(us, day, US_PER_DAY);
    overflow |= ckd_add(us, *us, time);
    return !overflow && calendar_holds(*us);
}
