/* history_copy.c - an unsorted list of versions. */
#include "history_copy.h"

void history_copy_init(struct history_copy *copy, hlc_timestamp snapshot) {
    *copy = (struct history_copy){.first = snapshot, .resolved = snapshot};
    arena_init(&copy->arena, 0);
}

void history_copy_deinit(struct history_copy *copy) { arena_deinit(&copy->arena); }

void history_copy_add(struct history_copy *copy, struct history_version version) {
    version.key = arena_dup_slice(&copy->arena, version.key);
    version.value = arena_dup_slice(&copy->arena, version.value);
    ARENA_GROW(&copy->arena, copy->versions, copy->count);
    copy->versions[copy->count++] = version;
}

bool history_copy_extend(struct history_copy *copy, hlc_timestamp after, hlc_timestamp upto) {
    if (after > copy->resolved) return false;
    if (upto > copy->resolved) copy->resolved = upto;
    return true;
}

enum status history_copy_read(const struct history_copy *copy, struct slice key,
                              hlc_timestamp timestamp, struct slice *value) {
    if (timestamp < copy->first || timestamp > copy->resolved) return STATUS_INVALID;
    const struct history_version *newest = NULL;
    for (size_t i = 0; i < copy->count; i++) {
        const struct history_version *version = &copy->versions[i];
        if (!slice_equal(version->key, key) || version->timestamp > timestamp) continue;
        if (newest == NULL || version->timestamp > newest->timestamp) newest = version;
    }
    if (newest == NULL || newest->deleted) return STATUS_NOT_FOUND;
    *value = newest->value;
    return STATUS_OK;
}
