/* time_zone.c - reading TZif files and rules, and which offset holds when. */
#include "time_zone.h"

#include <string.h>

#include "calendar.h"
#include "codec.h"
#include "mem.h"
#include "scan.h"

enum { OFFSET_BYTES = 6, CHANGE_BYTES = 8, SECONDS_PER_DAY = 86400, SECONDS_PER_HOUR = 3600 };

/* ---- rules ---------------------------------------------------------------------------------- */

static bool take_number(struct slice *text, int32_t max, int32_t *out) {
    int32_t value = 0;
    size_t len = 0;
    for (; len < text->len && is_digit(text->data[len]) && value <= max; len++)
        value = value * 10 + (text->data[len] - '0');
    *text = slice_from(*text, len);
    *out = value;
    return len > 0 && value <= max;
}

/* [+-]hh[:mm[:ss]] */
static bool take_seconds(struct slice *text, int32_t *out) {
    enum { HOURS_MAX = 167 }; /* RFC 8536, 3.3.1 */
    bool negative = scan_take(text, '-');
    if (!negative) (void)scan_take(text, '+');
    int32_t hours, minutes = 0, seconds = 0;
    if (!take_number(text, HOURS_MAX, &hours)) return false;
    if (scan_take(text, ':') && !take_number(text, 59, &minutes)) return false;
    if (scan_take(text, ':') && !take_number(text, 59, &seconds)) return false;
    *out = hours * SECONDS_PER_HOUR + minutes * 60 + seconds;
    if (negative) *out = -*out;
    return true;
}

/* CET, or <+03> */
static bool take_name(struct slice *text, char *out) {
    bool quoted = scan_take(text, '<');
    size_t len = 0;
    while (len < text->len && len < ZONE_NAME_MAX &&
           (quoted ? text->data[len] != '>' : is_letter(text->data[len])))
        len++;
    if (len == 0 || len >= ZONE_NAME_MAX) return false;
    memcpy(out, text->data, len);
    out[len] = 0;
    *text = slice_from(*text, len);
    return !quoted || scan_take(text, '>');
}

/* Mm.w.d[/time] */
static bool take_change(struct slice *text, struct zone_change *out) {
    out->second = 2 * SECONDS_PER_HOUR;
    return scan_take(text, ',') && scan_take(text, 'M') && take_number(text, 12, &out->month) &&
           scan_take(text, '.') && take_number(text, 5, &out->week) && scan_take(text, '.') &&
           take_number(text, 6, &out->weekday) && out->month > 0 && out->week > 0 &&
           (!scan_take(text, '/') || take_seconds(text, &out->second));
}

static bool read_rule(struct slice text, struct time_zone *zone) {
    int32_t west;
    bool nameless = text.len > 0 && (text.data[0] == '+' || text.data[0] == '-');
    if (!nameless && !take_name(&text, zone->rule_names[0])) return false;
    if (!take_seconds(&text, &west)) return false;
    zone->east_seconds[0] = -west; /* POSIX counts westwards */
    zone->has_rule = true;
    if (text.len == 0) return true;
    if (!take_name(&text, zone->rule_names[1])) return false;
    zone->east_seconds[1] = SECONDS_PER_HOUR - west;
    if (text.len > 0 && text.data[0] != ',') {
        if (!take_seconds(&text, &west)) return false;
        zone->east_seconds[1] = -west;
    }
    if (text.len == 0) text = SLICE_LITERAL(",M3.2.0,M11.1.0"); /* as in the United States */
    zone->changes_by_rule = true;
    return take_change(&text, &zone->to_daylight) && take_change(&text, &zone->to_standard) &&
           text.len == 0;
}

bool time_zone_from_rule(struct slice rule, struct time_zone *out) {
    *out = (struct time_zone){0};
    out->name = out->rule_names[0];
    return read_rule(rule, out);
}

/* In seconds of 1970's count, by a clock that shows standard time. */
static int64_t moment_of(const struct zone_change *change, int64_t year) {
    int64_t first = calendar_day(year, change->month, 1);
    int64_t day = first + floor_modulo(change->weekday - calendar_weekday(first), 7);
    day += 7 * (change->week - 1);
    if (day >= first + calendar_month_days(year, change->month)) day -= 7;
    return (day - CALENDAR_UNIX_EPOCH) * SECONDS_PER_DAY + change->second;
}

static struct zone_offset by_rule(const struct time_zone *zone, int64_t second) {
    bool daylight = false;
    if (zone->changes_by_rule) {
        const int32_t *east = zone->east_seconds;
        int64_t day = floor_divide(second + east[0], SECONDS_PER_DAY) + CALENDAR_UNIX_EPOCH;
        int64_t year = calendar_civil(day).year;
        int64_t begin = moment_of(&zone->to_daylight, year) - east[0];
        int64_t end = moment_of(&zone->to_standard, year) - east[1];
        daylight = begin < end ? second >= begin && second < end : second >= begin || second < end;
    }
    return (struct zone_offset){zone->east_seconds[daylight], daylight, zone->rule_names[daylight]};
}

/* ---- files ---------------------------------------------------------------------------------- */

struct counts {
    uint32_t utc_marks, standard_marks, leap_seconds, changes, offsets, names;
};

/* What stands in the file between this header and the next: `wide` with 8 bytes a moment. */
static size_t body_bytes(const struct counts *n, size_t wide) {
    return n->changes * (wide + 1) + n->offsets * (size_t)OFFSET_BYTES + n->names +
           n->leap_seconds * (wide + 4) + n->standard_marks + n->utc_marks;
}

static struct counts read_header(struct reader *reader) {
    enum { VERSION_AND_UNUSED_BYTES = 16 };
    if (!slice_equal(get_raw(reader, 4), SLICE_LITERAL("TZif"))) reader->failed = true;
    (void)get_raw(reader, VERSION_AND_UNUSED_BYTES);
    uint32_t counts[6];
    for (size_t i = 0; i < ARRAY_LEN(counts); i++)
        counts[i] = get_u32be(reader);
    return (struct counts){counts[0], counts[1], counts[2], counts[3], counts[4], counts[5]};
}

/* Does everything point to where something is? */
static bool is_sound(const struct time_zone *zone, const struct counts *n) {
    if (n->offsets == 0 || n->names == 0 || zone->names[n->names - 1] != 0) return false;
    for (uint32_t i = 0; i < n->offsets; i++) {
        if (zone->offsets[i * OFFSET_BYTES + 5] >= n->names) return false;
    }
    for (uint32_t i = 0; i < n->changes; i++) {
        if (zone->kinds[i] >= n->offsets) return false;
    }
    return true;
}

bool time_zone_read(const char *name, struct slice file, struct time_zone *out) {
    struct reader reader = reader_of(file);
    struct counts counts = read_header(&reader); /* the first part is for readers of 32 bits */
    (void)get_raw(&reader, body_bytes(&counts, 4));
    counts = read_header(&reader);
    struct slice body = get_raw(&reader, body_bytes(&counts, CHANGE_BYTES));
    if (!reader_ok(&reader)) return false;
    *out = (struct time_zone){.name = name, .changes = body.data, .change_count = counts.changes};
    out->kinds = out->changes + (size_t)counts.changes * CHANGE_BYTES;
    out->offsets = out->kinds + counts.changes;
    out->names = (const char *)out->offsets + (size_t)counts.offsets * OFFSET_BYTES;
    if (!is_sound(out, &counts)) return false;
    struct slice footer = slice_of(reader.data, reader.len);
    if (!scan_take(&footer, '\n') || footer.len == 0) return false;
    footer.len--; /* it ends with a newline, too */
    return footer.len == 0 || read_rule(footer, out);
}

static struct zone_offset offset_of(const struct time_zone *zone, uint32_t kind) {
    const uint8_t *offset = zone->offsets + kind * (size_t)OFFSET_BYTES;
    return (struct zone_offset){(int32_t)load_u32be(offset), offset[4] != 0,
                                zone->names + offset[5]};
}

/* ---- looking -------------------------------------------------------------------------------- */

/* The last use of the zone's abbreviation among the first `count` changes, or else its first
 * use. */
static bool find_abbreviated(const struct time_zone *zone, uint32_t count,
                             struct zone_offset *out) {
    for (uint32_t i = 0; i < zone->change_count; i++) {
        *out = offset_of(zone, zone->kinds[i < count ? count - 1 - i : i]);
        if (strcmp(out->name, zone->abbreviation) == 0) return true;
    }
    return false;
}

struct zone_offset time_zone_at(const struct time_zone *zone, int64_t us) {
    if (zone == NULL) return (struct zone_offset){0, false, "UTC"};
    int64_t second =
        floor_divide(us, US_PER_SECOND) - (int64_t)CALENDAR_UNIX_EPOCH * SECONDS_PER_DAY;
    uint32_t low = 0, high = zone->change_count; /* changes before `low` have happened */
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if ((int64_t)load_u64be(zone->changes + (size_t)middle * CHANGE_BYTES) <= second)
            low = middle + 1;
        else
            high = middle;
    }
    struct zone_offset named;
    if (zone->abbreviation && find_abbreviated(zone, low, &named)) return named;
    if (low == zone->change_count && zone->has_rule) return by_rule(zone, second);
    return offset_of(zone, low == 0 ? 0 : zone->kinds[low - 1]);
}

struct zone_offset time_zone_at_local(const struct time_zone *zone, int64_t local_us) {
    if (zone != NULL && zone->abbreviation != NULL) { /* its meaning when the clocks showed this */
        struct time_zone clocks = *zone;
        clocks.abbreviation = NULL;
        int32_t east_seconds = time_zone_at_local(&clocks, local_us).east_seconds;
        return time_zone_at(zone, local_us - east_seconds * US_PER_SECOND);
    }
    struct zone_offset before = time_zone_at(zone, local_us - US_PER_DAY);
    struct zone_offset after = time_zone_at(zone, local_us + US_PER_DAY);
    int64_t us = local_us - after.east_seconds * US_PER_SECOND;
    return time_zone_at(zone, us).east_seconds == after.east_seconds ? after : before;
}

static int compare_names(const char *name, struct slice wanted) {
    for (size_t i = 0; i < wanted.len; i++) {
        int a = is_letter((uint8_t)name[i]) ? name[i] | 0x20 : name[i];
        int b = is_letter(wanted.data[i]) ? wanted.data[i] | 0x20 : wanted.data[i];
        if (a != b) return a - b;
    }
    return name[wanted.len] != 0;
}

const struct time_zone *time_zone_find(const struct time_zones *zones, struct slice name,
                                       struct time_zone *room) {
    size_t low = 0, high = zones == NULL ? 0 : zones->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = compare_names(zones->items[middle].name, name);
        if (order == 0) return &zones->items[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return time_zone_from_rule(name, room) ? room : NULL;
}

enum { QUARTER_HOUR_SECONDS = 900 };
static const struct {
    const char *name;
    int quarters;
    bool daylight;
} known[] = {
    /* clang-format off */
    {"UTC", 0, false}, {"UT", 0, false}, {"GMT", 0, false}, {"Z", 0, false}, {"ZULU", 0, false},
    {"WET", 0, false}, {"WETDST", 4, true}, {"CET", 4, false}, {"CEST", 8, true}, {"MET", 4, false},
    {"MEST", 8, true}, {"MEZ", 4, false}, {"MESZ", 8, true}, {"BST", 4, true}, {"EET", 8, false},
    {"EEST", 12, true}, {"MSK", 12, false}, {"MSD", 16, true}, {"IST", 8, false}, {"IDT", 12, true},
    {"SAST", 8, false}, {"EAT", 12, false}, {"WAT", 4, false}, {"PKT", 20, false},
    {"NPT", 23, false}, {"BDT", 24, false}, {"ICT", 28, false}, {"HKT", 32, false},
    {"SGT", 32, false}, {"PHT", 32, false}, {"MYT", 32, false}, {"JST", 36, false},
    {"KST", 36, false}, {"AWST", 32, false}, {"ACST", 38, false}, {"ACDT", 42, true},
    {"AEST", 40, false}, {"AEDT", 44, true}, {"NZST", 48, false}, {"NZDT", 52, true},
    {"HST", -40, false}, {"AKST", -36, false}, {"AKDT", -32, true}, {"PST", -32, false},
    {"PDT", -28, true}, {"MST", -28, false}, {"MDT", -24, true}, {"CST", -24, false},
    {"CDT", -20, true}, {"EST", -20, false}, {"EDT", -16, true}, {"AST", -16, false},
    {"ADT", -12, true}, {"NST", -14, false}, {"NDT", -10, true}, {"ART", -12, false},
    {"BRT", -12, false}, {"BRST", -8, true}, {"COT", -20, false}, {"PET", -20, false},
    /* clang-format on */
};

bool time_zone_abbreviation(struct slice name, int32_t *east_seconds) {
    for (size_t i = 0; i < ARRAY_LEN(known); i++) {
        if (compare_names(known[i].name, name) != 0) continue;
        *east_seconds = known[i].quarters * QUARTER_HOUR_SECONDS;
        return true;
    }
    return false;
}

static const struct varying_abbreviation {
    const char *name, *zone;
} varying[] = {
    /* clang-format off */
    {"AMST", "Asia/Yerevan"}, {"ANAST", "Asia/Anadyr"}, {"ANAT", "Asia/Anadyr"},
    {"ARST", "America/Argentina/Buenos_Aires"}, {"ART", "America/Argentina/Buenos_Aires"},
    {"AZST", "Asia/Baku"}, {"AZT", "Asia/Baku"}, {"CKT", "Pacific/Rarotonga"},
    {"CLT", "America/Santiago"}, {"DAVT", "Antarctica/Davis"}, {"EASST", "Pacific/Easter"},
    {"EAST", "Pacific/Easter"}, {"FKST", "Atlantic/Stanley"}, {"FKT", "Atlantic/Stanley"},
    {"GEST", "Asia/Tbilisi"}, {"GET", "Asia/Tbilisi"}, {"GYT", "America/Guyana"},
    {"IOT", "Indian/Chagos"}, {"IRKST", "Asia/Irkutsk"}, {"IRKT", "Asia/Irkutsk"},
    {"KGT", "Asia/Bishkek"}, {"KOST", "Pacific/Kosrae"}, {"KRAST", "Asia/Krasnoyarsk"},
    {"KRAT", "Asia/Krasnoyarsk"}, {"LHDT", "Australia/Lord_Howe"}, {"LINT", "Pacific/Kiritimati"},
    {"LKT", "Asia/Colombo"}, {"MAGST", "Asia/Magadan"}, {"MAGT", "Asia/Magadan"},
    {"MAWT", "Antarctica/Mawson"}, {"MSK", "Europe/Moscow"}, {"NOVST", "Asia/Novosibirsk"},
    {"NOVT", "Asia/Novosibirsk"}, {"NUT", "Pacific/Niue"}, {"OMSST", "Asia/Omsk"},
    {"OMST", "Asia/Omsk"}, {"PETST", "Asia/Kamchatka"}, {"PETT", "Asia/Kamchatka"},
    {"PYT", "America/Asuncion"}, {"SGT", "Asia/Singapore"}, {"TKT", "Pacific/Fakaofo"},
    {"TMT", "Asia/Ashgabat"}, {"ULAT", "Asia/Ulaanbaatar"}, {"VET", "America/Caracas"},
    {"VLAST", "Asia/Vladivostok"}, {"VLAT", "Asia/Vladivostok"}, {"VOLT", "Europe/Volgograd"},
    {"YAKST", "Asia/Yakutsk"}, {"YAKT", "Asia/Yakutsk"}, {"YEKT", "Asia/Yekaterinburg"},
    /* clang-format on */
};

static const struct varying_abbreviation *find_varying(struct slice name) {
    for (size_t i = 0; i < ARRAY_LEN(varying); i++)
        if (compare_names(varying[i].name, name) == 0) return &varying[i];
    return NULL;
}

bool time_zone_abbreviation_varies(struct slice name) { return find_varying(name) != NULL; }

bool time_zone_from_abbreviation(const struct time_zones *zones, struct slice name,
                                 struct time_zone *out) {
    const struct varying_abbreviation *found = find_varying(name);
    const struct time_zone *zone =
        found ? time_zone_find(zones, slice_of_string(found->zone), out) : NULL;
    if (!zone) return false;
    *out = *zone;
    out->abbreviation = found->name;
    return true;
}

bool time_zone_abbreviation_at(const struct time_zones *zones, size_t i, int64_t us,
                               struct zone_offset *out) {
    struct time_zone zone;
    int32_t east_seconds;
    if (i >= ARRAY_LEN(known) + ARRAY_LEN(varying)) return false;
    *out = (struct zone_offset){0};
    if (i < ARRAY_LEN(known)) {
        *out = (struct zone_offset){known[i].quarters * QUARTER_HOUR_SECONDS, known[i].daylight,
                                    known[i].name};
        return true;
    }
    struct slice name = slice_of_string(varying[i - ARRAY_LEN(known)].name);
    if (time_zone_abbreviation(name, &east_seconds) ||
        !time_zone_from_abbreviation(zones, name, &zone))
        return true;
    *out = time_zone_at(&zone, us);
    out->name = zone.abbreviation;
    return true;
}
