/* raft_disk.h - keeps a raft_log in the write-ahead log. Every change is durable on return, so Raft
 * only has to save before it sends. */
#ifndef PROJECT_RAFT_DISK_H
#define PROJECT_RAFT_DISK_H

#include "node.h"
#include "raft_log.h"
#include "wal.h"

struct raft_disk {
    struct wal wal;
    struct raft_log *log;
};

/* Recovers into `log`, which must be empty and outlive `disk`. */
enum status raft_disk_open(struct raft_disk *disk, struct node *node, struct raft_log *log,
                           struct error *error) MUST_CHECK;
/* Saves the term, the vote, and any entries from index `first` on. */
void raft_disk_save(struct raft_disk *disk, uint64_t first);
bool raft_disk_needs_compaction(const struct raft_disk *disk);
/* Performs raft_log_compact, in memory and on disk. */
void raft_disk_compact(struct raft_disk *disk, uint64_t index, uint64_t term,
                       struct slice snapshot);

#endif
