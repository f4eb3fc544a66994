/* time_zone.h - what clocks showed, and show, and where: the zones of the system's tz database.
 *
 * A zone is read from the bytes of a TZif file (RFC 8536): moments at which its offset from UTC
 * changed, and a rule for all later ones. A rule alone ("CET-1CEST,M3.5.0,M10.5.0/3", POSIX 8.3)
 * makes a zone, too. Offsets count seconds east of Greenwich; moments are microseconds since
 * 2000-01-01 UTC.
 *
 * Pure: who reads the files is another layer's business. */
#ifndef CAIRN_TIME_ZONE_H
#define CAIRN_TIME_ZONE_H

#include "slice.h"
#include "status.h"

struct zone_offset {
    int32_t east_seconds;
    bool daylight;
    const char *name; /* "CEST" */
};

/* The n-th given weekday of a month, at a time; week 5: the last one. */
struct zone_change {
    int32_t month, week, weekday, second;
};

enum { ZONE_NAME_MAX = 32 };

/* Plain data that borrows the file's bytes. */
struct time_zone {
    const char *name;       /* "Europe/Berlin" */
    const uint8_t *changes; /* seconds since 1970, ascending, 8 bytes each, big-endian */
    const uint8_t *kinds;   /* which of the offsets holds from then on */
    const uint8_t *offsets; /* 6 bytes each: seconds, daylight, where its name starts */
    const char *names;      /* all of them, each ended by a NUL */
    uint32_t change_count;
    bool has_rule;
    bool changes_by_rule;
    int32_t east_seconds[2]; /* by the rule: standard, daylight saving */
    char rule_names[2][ZONE_NAME_MAX];
    struct zone_change to_daylight, to_standard;
    const char *abbreviation; /* if set, only offsets of this name count, provided there are any */
};

/* All that are known by a name, ascending without regard to case. */
struct time_zones {
    const struct time_zone *items;
    size_t count;
};

/* `name` and `file` are borrowed. False if the file is malformed. */
bool time_zone_read(const char *name, struct slice file, struct time_zone *out) MUST_CHECK;
/* False if `rule` is none. */
bool time_zone_from_rule(struct slice rule, struct time_zone *out) MUST_CHECK;
/* By its name, or by a rule, which is then made in *room. Neither: NULL. */
const struct time_zone *time_zone_find(const struct time_zones *zones, struct slice name,
                                       struct time_zone *room);
/* "EST": of the abbreviations in wide use, and "UTC", "Z". False if it is not known. */
bool time_zone_abbreviation(struct slice name, int32_t *east_seconds) MUST_CHECK;
/* Has the abbreviation stood for different offsets over the years, as "MSK" has? */
bool time_zone_abbreviation_varies(struct slice name);
/* For such an abbreviation, a zone that gives its meaning at each moment. False for other names,
 * and if `zones`, which may be NULL, lacks its history. */
bool time_zone_from_abbreviation(const struct time_zones *zones, struct slice name,
                                 struct time_zone *out) MUST_CHECK;
/* Lists the abbreviations with their meaning at a moment. False after the last. Skip an `i` that
 * leaves out->name NULL. */
bool time_zone_abbreviation_at(const struct time_zones *zones, size_t i, int64_t us,
                               struct zone_offset *out) MUST_CHECK;

/* zone NULL: UTC. */
struct zone_offset time_zone_at(const struct time_zone *zone, int64_t us);
/* When a clock of the zone shows `local_us`. An hour that is left out is taken as if it were not,
 * one that comes twice is the second one. */
struct zone_offset time_zone_at_local(const struct time_zone *zone, int64_t local_us);

#endif
