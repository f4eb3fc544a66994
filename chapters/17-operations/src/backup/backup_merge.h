/* backup_merge.h - the state that a chain had at one time: a k-way merge of its sorted files.
 *
 * Each key gets its newest version at or below the chain's time, unless that is a tombstone. The
 * merge holds one block of each file. Calls block, and fail as backup_reader_next does. */
#ifndef CAIRN_BACKUP_MERGE_H
#define CAIRN_BACKUP_MERGE_H

#include "backup_series.h"

struct backup_merge {
    struct buf key, value; /* the current row, unless `done` */
    bool done;
    uint64_t read_bytes; /* of the files */

    hlc_timestamp at;
    struct backup_reader *heap; /* the unfinished readers; the smallest version is first */
    size_t count;
};

/* Moves to the first row. Close the merge even if this fails. */
enum status backup_merge_open(struct env *env, const struct backup_chain *chain,
                              struct backup_merge *out, struct error *error) MUST_CHECK;
enum status backup_merge_next(struct backup_merge *merge, struct error *error) MUST_CHECK;
void backup_merge_close(struct backup_merge *merge);

#endif
