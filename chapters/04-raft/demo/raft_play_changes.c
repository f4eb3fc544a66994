/* raft_play_changes.c - the configurations of a game, in a list that only grows. */
#include "raft_play_changes.h"

#include <stdlib.h>

#include "mem.h"

struct play_change {
    uint64_t term;
    struct raft_change change;
};

void play_changes_deinit(struct play_changes *changes) {
    mem_free(changes->known);
    *changes = (struct play_changes){0};
}

static const struct raft_change *find_change(const struct play_changes *changes, uint64_t index,
                                             uint64_t term) {
    for (size_t i = 0; i < changes->count; i++)
        if (changes->known[i].term == term && changes->known[i].change.index == index)
            return &changes->known[i].change;
    return NULL;
}

void play_changes_keep(struct play_changes *changes, const struct raft *raft,
                       const struct raft_update *update) {
    struct raft_entry entry;
    for (uint64_t i = update->persist_first; i <= update->persist_last; i++) {
        if (!raft_entry_at(raft, i, &entry) || entry.type != RAFT_ENTRY_CONFIGURATION ||
            find_change(changes, i, entry.term))
            continue;
        MEM_GROW(changes->known, changes->count, changes->capacity);
        changes->known[changes->count++] =
            (struct play_change){entry.term, {i, *raft_configuration_at(raft, i)}};
    }
}

struct raft_change *play_changes_of(const struct play_changes *changes, uint64_t first,
                                    const struct raft_entry *entries, size_t entry_count,
                                    size_t *count) {
    struct raft_change *found = mem_alloc(entry_count * sizeof(*found));
    *count = 0;
    for (size_t i = 0; i < entry_count; i++) {
        const struct raft_change *change = find_change(changes, first + i, entries[i].term);
        if (change) found[(*count)++] = *change;
    }
    return found;
}

struct raft_configuration play_parse_members(const char *text) {
    struct raft_configuration wanted = {0};
    for (char *end; wanted.count < RAFT_MAX_VOTERS; text = end + 1) {
        struct raft_member *member = &wanted.members[wanted.count++];
        member->node = strtoul(text, &end, 10);
        if (*end == 'l') {
            member->suffrage = RAFT_LEARNER;
            end++;
        }
        if (*end != ',') break;
    }
    return wanted;
}
