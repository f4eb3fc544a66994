/* cluster_settings.c - the table of cluster settings, their validation and encoding. */
#include "cluster_settings.h"

#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster_settings.pb-c.h"
#include "mem.h"
#include "rpc.h"

enum { DECODE_MEMORY_BYTES = 4096 };
#define INTERVAL_MAX_MS (UINT64_C(30) * INTERVAL_DEFAULT_MS)

static const struct unit {
    const char *name;
    uint32_t ms;
} units[] = {{"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};

enum setting_kind {
    SETTING_TIME,     /* uint32_t, in milliseconds; the minimum is the default */
    SETTING_INTERVAL, /* uint32_t, in milliseconds, or INTERVAL_OFF; a day by default */
    SETTING_REGION    /* char[LOCALITY_NAME_MAX]; empty by default */
};

/* The field has the same name in struct cluster_settings and in the message. */
#define FIELD(name) offsetof(struct cluster_settings, name), offsetof(Cairn__ClusterSettings, name)

static const struct setting {
    const char *name;
    enum setting_kind kind;
    size_t offset, wire_offset;
    uint32_t min_ms;
    const char *help;
} table[] = {
    {"check_interval", SETTING_INTERVAL, FIELD(check_interval_ms), 1000,
     "1s to 30d, or off; how often all replicas are compared"},
    {"clock_bound", SETTING_TIME, FIELD(clock_bound_ms), CLOCK_BOUND_MIN_MS,
     "200ms to 5s; at least 3 round trips between regions"},
    {"election_timeout", SETTING_TIME, FIELD(election_timeout_ms), ELECTION_TIMEOUT_MIN_MS,
     "250ms to 5s; at least 6 round trips between regions"},
    {"home_region", SETTING_REGION, FIELD(home_region), 0,
     "where the timestamp oracle is led, and tables without a leader_region"},
};

static void *field_at(void *record, size_t offset) { return (char *)record + offset; }

struct cluster_settings cluster_settings_default(void) {
    struct cluster_settings settings = {.check_interval_ms = INTERVAL_DEFAULT_MS};
    for (const struct setting *row = table; row < table + ARRAY_LEN(table); row++) {
        if (row->kind == SETTING_TIME) *(uint32_t *)field_at(&settings, row->offset) = row->min_ms;
    }
    return settings;
}

static bool is_valid_time(uint64_t ms, uint32_t min_ms) {
    return ms >= min_ms && ms <= SETTING_TIME_MAX_MS;
}

static bool is_valid_interval(uint64_t ms, uint32_t min_ms) {
    return ms >= min_ms && ms <= INTERVAL_MAX_MS;
}

bool duration_parse_ms(const char *text, uint64_t *out_ms) {
    char *name;
    errno = 0;
    uint64_t count = strtoull(text, &name, 10);
    if (*text < '0' || *text > '9' || errno != 0) return false;
    for (const struct unit *unit = units; unit < units + ARRAY_LEN(units); unit++)
        if (strcmp(name, unit->name) == 0) return !ckd_mul(out_ms, count, unit->ms);
    return false;
}

bool setting_parse_time(const char *text, uint32_t min_ms, uint32_t *out_ms) {
    uint64_t ms;
    if (!duration_parse_ms(text, &ms) || !is_valid_time(ms, min_ms)) return false;
    *out_ms = (uint32_t)ms;
    return true;
}

static enum status set_time(uint32_t *ms, uint32_t min_ms, const char *name, const char *value,
                            struct error *error) {
    if (strcmp(value, "default") == 0)
        *ms = min_ms;
    else if (!setting_parse_time(value, min_ms, ms))
        return error_set(error, STATUS_INVALID, "%s must be a time from %" PRIu32 "ms to %ds", name,
                         min_ms, SETTING_TIME_MAX_MS / 1000);
    return STATUS_OK;
}

static enum status set_interval(uint32_t *out_ms, uint32_t min_ms, const char *name,
                                const char *value, struct error *error) {
    uint64_t ms = INTERVAL_DEFAULT_MS;
    if (strcmp(value, "off") == 0)
        ms = INTERVAL_OFF;
    else if (strcmp(value, "default") != 0 &&
             (!duration_parse_ms(value, &ms) || !is_valid_interval(ms, min_ms)))
        return error_set(error, STATUS_INVALID, "%s must be a time from 1s to 30d, or off", name);
    *out_ms = (uint32_t)ms;
    return STATUS_OK;
}

static enum status set_region(char *region, const char *name, const char *value,
                              struct error *error) {
    if (!locality_name_is_valid(value))
        return error_set(error, STATUS_INVALID, "%s must be the name of a region, or default",
                         name);
    snprintf(region, LOCALITY_NAME_MAX, "%s", strcmp(value, "default") == 0 ? "" : value);
    return STATUS_OK;
}

enum status cluster_settings_set(struct cluster_settings *settings, const char *name,
                                 const char *value, struct error *error) {
    for (const struct setting *row = table; row < table + ARRAY_LEN(table); row++) {
        if (strcmp(row->name, name) != 0) continue;
        void *field = field_at(settings, row->offset);
        if (row->kind == SETTING_TIME) TRY(set_time(field, row->min_ms, name, value, error));
        if (row->kind == SETTING_INTERVAL)
            TRY(set_interval(field, row->min_ms, name, value, error));
        if (row->kind == SETTING_REGION) TRY(set_region(field, name, value, error));
        settings->version++;
        return STATUS_OK;
    }
    return error_set(error, STATUS_INVALID, "unknown setting: see cairn cluster set --help");
}

static void print_interval(uint32_t ms, struct buf *out) {
    const struct unit *unit = units;
    while (ms % unit->ms != 0)
        unit++;
    if (ms == INTERVAL_OFF)
        buf_printf(out, "off\n");
    else
        buf_printf(out, "%" PRIu32 "%s\n", ms / unit->ms, unit->name);
}

void cluster_settings_print(const struct cluster_settings *settings, struct buf *out) {
    struct cluster_settings copy = *settings;
    for (const struct setting *row = table; row < table + ARRAY_LEN(table); row++) {
        const void *field = field_at(&copy, row->offset);
        const char *region = field;
        buf_printf(out, "%-17s ", row->name);
        if (row->kind == SETTING_TIME)
            buf_printf(out, "%" PRIu32 "ms\n", *(const uint32_t *)field);
        else if (row->kind == SETTING_INTERVAL)
            print_interval(*(const uint32_t *)field, out);
        else
            buf_printf(out, "%s\n", region[0] != '\0' ? region : "(none)");
    }
}

void cluster_settings_help(struct buf *out) {
    for (const struct setting *row = table; row < table + ARRAY_LEN(table); row++)
        buf_printf(out, "  %-17s %s\n", row->name, row->help);
}

void cluster_settings_encode(const struct cluster_settings *settings, struct buf *out) {
    struct cluster_settings copy = *settings;
    Cairn__ClusterSettings wire = CAIRN__CLUSTER_SETTINGS__INIT;
    wire.version = copy.version;
    if (copy.check_interval_ms == INTERVAL_DEFAULT_MS) copy.check_interval_ms = 0; /* omitted */
    for (const struct setting *row = table; row < table + ARRAY_LEN(table); row++) {
        void *from = field_at(&copy, row->offset), *to = field_at(&wire, row->wire_offset);
        if (row->kind != SETTING_REGION)
            *(uint32_t *)to = *(uint32_t *)from;
        else
            *(char **)to = from;
    }
    rpc_pack(out, &wire.base);
}

/* False if the value is invalid. A field that an older release did not write keeps its default. */
static bool decode_field(const struct setting *row, const void *from, void *to) {
    if (row->kind != SETTING_REGION) {
        uint32_t ms = *(const uint32_t *)from;
        if (ms != 0) *(uint32_t *)to = ms;
        if (row->kind == SETTING_TIME) return ms == 0 || is_valid_time(ms, row->min_ms);
        return ms == 0 || ms == INTERVAL_OFF || is_valid_interval(ms, row->min_ms);
    }
    const char *region = *(char *const *)from;
    snprintf(to, LOCALITY_NAME_MAX, "%s", region);
    return region[0] == '\0' || locality_name_is_valid(region);
}

enum status cluster_settings_decode(struct slice bytes, struct cluster_settings *out,
                                    struct error *error) {
    struct cluster_settings read = *out = cluster_settings_default();
    if (bytes.len == 0) return STATUS_OK;
    struct arena arena;
    arena_init(&arena, DECODE_MEMORY_BYTES);
    Cairn__ClusterSettings *wire =
        (Cairn__ClusterSettings *)rpc_unpack(&cairn__cluster_settings__descriptor, bytes, &arena);
    bool valid = wire != NULL;
    for (const struct setting *row = table; valid && row < table + ARRAY_LEN(table); row++)
        valid = decode_field(row, field_at(wire, row->wire_offset), field_at(&read, row->offset));
    if (valid) {
        read.version = wire->version;
        *out = read;
    }
    arena_deinit(&arena);
    return valid ? STATUS_OK : error_set(error, STATUS_CORRUPT, "malformed cluster settings");
}
