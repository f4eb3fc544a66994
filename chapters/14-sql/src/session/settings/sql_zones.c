/* sql_zones.c - reading the tz database, and SET TIME ZONE. */
#include "sql_zones.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mem.h"

#ifndef ZONES_DIRECTORY
#define ZONES_DIRECTORY "/usr/share/zoneinfo"
#endif

struct sql_zones {
    struct time_zones known;
    struct time_zone *items;
    size_t capacity;
    struct arena memory; /* names and files */
    struct env *env;
    const char *prefix; /* of the directory that is being read: "America/" */
};

/* ---- reading -------------------------------------------------------------------------------- */

static bool read_file(struct sql_zones *zones, const char *path, struct slice *out) {
    enum { FILE_BYTES_MAX = 64 << 10 };
    struct file *file;
    struct error error;
    uint64_t size = 0;
    size_t len = 0;
    if (env_file_open(zones->env, path, FILE_READ, &file, &error) != STATUS_OK) return false;
    bool read = file_size(file, &size, &error) == STATUS_OK && size < FILE_BYTES_MAX;
    uint8_t *bytes = arena_alloc(&zones->memory, read ? size : 0);
    read = read && file_read_at(file, 0, bytes, size, &len, &error) == STATUS_OK;
    file_close(file);
    *out = slice_of(bytes, len);
    return read;
}

static void visit(void *arg, const char *name) {
    struct sql_zones *zones = arg;
    const char *prefix = zones->prefix;
    struct slice file;
    struct error error;
    /* copies of all, and a count that has leap seconds */
    if (strcmp(name, "posix") == 0 || strcmp(name, "right") == 0) return;
    const char *full = arena_printf(&zones->memory, "%s%s", prefix, name);
    const char *path = arena_printf(&zones->memory, "%s/%s", ZONES_DIRECTORY, full);
    zones->prefix = arena_printf(&zones->memory, "%s/", full);
    bool directory = env_dir_list(zones->env, path, visit, zones, &error) == STATUS_OK;
    zones->prefix = prefix;
    if (directory || !read_file(zones, path, &file)) return;
    MEM_GROW(zones->items, zones->known.count, zones->capacity);
    if (time_zone_read(full, file, &zones->items[zones->known.count])) zones->known.count++;
}

static int by_name(const void *a, const void *b) {
    return strcasecmp(((const struct time_zone *)a)->name, ((const struct time_zone *)b)->name);
}

struct sql_zones *sql_zones_read(struct env *env) {
    struct sql_zones *zones = MEM_NEW(struct sql_zones);
    struct error error;
    arena_init(&zones->memory, 0);
    zones->env = env;
    zones->prefix = "";
    if (env_dir_list(env, ZONES_DIRECTORY, visit, zones, &error) != STATUS_OK)
        log_info(env_log(env), "sql", "only the time zone UTC is available: %s", error.message);
    if (zones->known.count > 0)
        qsort(zones->items, zones->known.count, sizeof(*zones->items), by_name);
    zones->known.items = zones->items;
    return zones;
}

void sql_zones_free(struct sql_zones *zones) {
    arena_deinit(&zones->memory);
    mem_free(zones->items);
    mem_free(zones);
}

const struct time_zones *sql_zones_known(const struct sql_zones *zones) { return &zones->known; }

/* ---- SET TIME ZONE -------------------------------------------------------------------------- */

/* A number counts hours eastwards; a rule counts them westwards. */
static bool spell_hours(const char *value, char *spelled) {
    enum { HOURS_MAX = 167 };
    char *end;
    double hours = strtod(value, &end);
    if (end == value || *end != 0 || !(fabs(hours) <= HOURS_MAX)) return false;
    int minutes = (int)lround(fabs(hours) * 60);
    char shown[16];
    snprintf(shown, sizeof shown, minutes % 60 == 0 ? "%02d" : "%02d:%02d", minutes / 60,
             minutes % 60);
    snprintf(spelled, SQL_ZONE_SPELLED_MAX, "<%c%s>%c%s", hours < 0 ? '-' : '+', shown,
             hours < 0 ? '+' : '-', shown);
    return true;
}

enum status sql_zone_spell(const struct sql_session *session, const char **value,
                           char spelled[SQL_ZONE_SPELLED_MAX], struct sql_error *error) {
    struct time_zone room;
    const char *given = *value;
    if (spell_hours(given, spelled)) *value = spelled;
    const struct time_zone *zone =
        time_zone_find(session->context.clock.zones, slice_of_string(*value), &room);
    bool utc = strcasecmp(given, "UTC") == 0;
    if (zone == NULL && !utc)
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "invalid value for parameter \"TimeZone\": \"%s\"", given);
    if (zone != &room) *value = utc ? "UTC" : zone->name;
    return STATUS_OK;
}

void sql_zone_changed(struct sql_session *session, const char *value) {
    session->context.clock.zone =
        time_zone_find(session->context.clock.zones, slice_of_string(value), &session->zone_room);
}
