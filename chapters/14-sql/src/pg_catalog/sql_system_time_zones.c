/* sql_system_time_zones.c - the names and abbreviations of time zones, with their offsets at the
 * start of the statement. */
#include "mem.h"
#include "sql_datetime.h"
#include "sql_system_internal.h"

static struct sql_datum utc_offset(struct zone_offset offset) {
    return (struct sql_datum){.type = SQL_INTERVAL,
                              .interval.us = offset.east_seconds * US_PER_SECOND};
}

static void list_names(struct system_rows *rows) {
    const struct sql_clock *clock = &rows->system->context->clock;
    for (size_t i = 0; clock->zones && i < clock->zones->count; i++) {
        const struct time_zone *zone = &clock->zones->items[i];
        struct zone_offset offset = time_zone_at(zone, clock->statement_us);
        ROW(rows, text(zone->name), text(offset.name), utc_offset(offset), truth(offset.daylight));
    }
}

static void list_abbreviations(struct system_rows *rows) {
    const struct sql_clock *clock = &rows->system->context->clock;
    struct zone_offset offset;
    for (size_t i = 0; time_zone_abbreviation_at(clock->zones, i, clock->statement_us, &offset);
         i++)
        if (offset.name) ROW(rows, text(offset.name), utc_offset(offset), truth(offset.daylight));
}

static const struct system_table tables[] = {
    {12118, "pg_timezone_abbrevs", "abbrev text, utc_offset interval, is_dst bool",
     list_abbreviations},
    {12122, "pg_timezone_names", "name text, abbrev, utc_offset interval, is_dst bool", list_names},
};

const struct system_schema system_time_zones = {"pg_catalog", tables, ARRAY_LEN(tables)};
