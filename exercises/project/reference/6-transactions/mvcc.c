/* mvcc.c - a version is stored under its key and its inverted timestamp, so the newest comes
 * first. */
#include "mvcc.h"

#include "mem.h"

static char *version_key(const char *key, int64_t timestamp) {
    return mem_printf("%s" KEY_END "%019" PRId64, key, INT64_MAX - timestamp);
}

/* Includes KEY_END. */
static size_t key_length(const char *version) { return strcspn(version, KEY_END) + 1; }

static bool same_key(const char *version, const char *other) {
    return strncmp(version, other, key_length(version)) == 0;
}

static int64_t timestamp_of(const char *version) {
    return INT64_MAX - strtoll(version + key_length(version), NULL, 10);
}

static bool in_span(const struct map *versions, size_t at, const char *span) {
    return at < versions->count && text_after(versions->entries[at].key, span);
}

void mvcc_write(struct map *versions, const char *key, int64_t timestamp, const char *value) {
    char *version = version_key(key, timestamp);
    map_put(versions, version, value);
    mem_free(version);
}

const char *mvcc_read(const struct map *versions, const char *key, int64_t timestamp) {
    char *version = version_key(key, timestamp);
    size_t at = map_seek(versions, version);
    bool found = at < versions->count && same_key(version, versions->entries[at].key);
    mem_free(version);
    return found ? versions->entries[at].value : "";
}

void mvcc_scan(const struct map *versions, const char *span, int64_t timestamp, struct buf *out) {
    const char *previous = "";
    for (size_t at = map_seek(versions, span); in_span(versions, at, span); at++) {
        const struct map_entry *entry = &versions->entries[at];
        if (timestamp_of(entry->key) > timestamp || same_key(entry->key, previous)) continue;
        previous = entry->key;
        if (*entry->value)
            buf_printf(out, "%.*s%s\n", (int)key_length(entry->key), entry->key, entry->value);
    }
}

bool mvcc_changed_since(const struct map *versions, const char *span, int64_t timestamp) {
    for (size_t at = map_seek(versions, span); in_span(versions, at, span); at++)
        if (timestamp_of(versions->entries[at].key) > timestamp) return true;
    return false;
}
