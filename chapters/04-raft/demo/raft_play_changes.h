/* raft_play_changes.h - the configurations of a game (raft_play.h).
 *
 * An index and a term name one entry everywhere, so all disks and messages of a game share one copy
 * of each configuration. */
#ifndef CAIRN_RAFT_PLAY_CHANGES_H
#define CAIRN_RAFT_PLAY_CHANGES_H

#include "raft.h"

/* All zero: empty. */
struct play_changes {
    struct play_change *known;
    size_t count, capacity;
};
void play_changes_deinit(struct play_changes *changes);

/* Keeps the configurations of the entries that the update persists. */
void play_changes_keep(struct play_changes *changes, const struct raft *raft,
                       const struct raft_update *update);
/* Those of the entries from index `first` on, in memory that the caller frees. */
struct raft_change *play_changes_of(const struct play_changes *changes, uint64_t first,
                                    const struct raft_entry *entries, size_t entry_count,
                                    size_t *count);

/* "1,2,3,4l": three voters and a learner. What is no number is node 0, which no core accepts. */
struct raft_configuration play_parse_members(const char *text);

#endif
