/* locality.c - the text of a locality, and the distance between two. */
#include "locality.h"

#include <stdio.h>
#include <string.h>

#include "slice.h"

static const char name_characters[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";

/* NULL: there is no such tier. */
static char *tier_named(struct locality *locality, struct slice tier) {
    if (slice_equal(tier, slice_of_string("region"))) return locality->region;
    if (slice_equal(tier, slice_of_string("zone"))) return locality->zone;
    if (slice_equal(tier, slice_of_string("host"))) return locality->host;
    return NULL;
}

/* "zone=a", in the first `len` bytes of `text`. */
static enum status parse_tier(const char *text, size_t len, struct locality *out,
                              struct error *error) {
    size_t tier_len = strcspn(text, "=,");
    if (tier_len == len)
        return error_set(error, STATUS_INVALID,
                         "\"%.*s\" is not of the form tier=name, as zone=a is", (int)len, text);
    char *slot = tier_named(out, slice_of(text, tier_len));
    if (!slot)
        return error_set(error, STATUS_INVALID,
                         "there is no tier \"%.*s\": there are region, zone and host",
                         (int)tier_len, text);
    if (slot[0] != '\0')
        return error_set(error, STATUS_INVALID, "the %.*s is named twice", (int)tier_len, text);

    const char *name = text + tier_len + 1;
    size_t name_len = len - tier_len - 1;
    if (name_len == 0 || name_len >= LOCALITY_NAME_MAX || strspn(name, name_characters) != name_len)
        return error_set(error, STATUS_INVALID,
                         "the name of a %.*s has 1 to %d letters, digits, '.', '-' or '_'",
                         (int)tier_len, text, LOCALITY_NAME_MAX - 1);
    memcpy(slot, name, name_len);
    return STATUS_OK;
}

enum status locality_parse(const char *text, struct locality *out, struct error *error) {
    struct locality locality = {0};
    for (bool more = text[0] != '\0'; more;) {
        size_t len = strcspn(text, ",");
        TRY(parse_tier(text, len, &locality, error));
        more = text[len] == ',';
        text += len + 1;
    }
    *out = locality;
    return STATUS_OK;
}

static void append_tier(char out[LOCALITY_TEXT_MAX], const char *tier, const char *name) {
    size_t len = strlen(out);
    if (name[0] != '\0')
        snprintf(out + len, LOCALITY_TEXT_MAX - len, "%s%s=%s", len > 0 ? "," : "", tier, name);
}

char *locality_format(const struct locality *locality, char out[LOCALITY_TEXT_MAX]) {
    out[0] = '\0';
    append_tier(out, "region", locality->region);
    append_tier(out, "zone", locality->zone);
    append_tier(out, "host", locality->host);
    return out;
}

enum locality_distance locality_distance(const struct locality *a, const struct locality *b) {
    if (strcmp(a->region, b->region) != 0) return LOCALITY_OTHER_REGION;
    if (strcmp(a->zone, b->zone) != 0) return LOCALITY_OTHER_ZONE;
    if (strcmp(a->host, b->host) != 0) return LOCALITY_OTHER_HOST;
    return LOCALITY_SAME_HOST;
}

bool locality_name_is_valid(const char *name) {
    size_t len = strlen(name);
    return len > 0 && len < LOCALITY_NAME_MAX && strspn(name, name_characters) == len;
}
