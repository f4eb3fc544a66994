/* history_copy.h - a copy of a key space's history, built from a snapshot and intervals of changes.
 *
 * It is the smallest model of both a chain of backups and the consumer of a change feed. Pure.
 *
 * Invariants
 *  1. The copy covers an unbroken period [first, resolved], which only grows.
 *  2. A read within that period returns what the source held then, in whatever order and however
 *     often the versions arrived. A read outside it is refused. */
#ifndef CAIRN_HISTORY_COPY_H
#define CAIRN_HISTORY_COPY_H

#include "arena.h"
#include "hlc.h"

struct history_version {
    struct slice key, value;
    hlc_timestamp timestamp;
    bool deleted;
};

struct history_copy {
    hlc_timestamp first, resolved;
    struct history_version *versions; /* in order of arrival */
    size_t count;
    struct arena arena;
};

/* The caller then adds the rows of the snapshot, with timestamps at or below `snapshot`. */
void history_copy_init(struct history_copy *copy, hlc_timestamp snapshot);
void history_copy_deinit(struct history_copy *copy);
/* Copies the key and the value. */
void history_copy_add(struct history_copy *copy, struct history_version version);

/* Records that all versions in (after, upto] have been added. False, and no effect, if that would
 * leave a gap. */
bool history_copy_extend(struct history_copy *copy, hlc_timestamp after,
                         hlc_timestamp upto) MUST_CHECK;
/* Reads the key as of `timestamp`. The copy owns *value. NOT_FOUND: the key had no value then.
 * INVALID: the timestamp is outside the covered period. */
enum status history_copy_read(const struct history_copy *copy, struct slice key,
                              hlc_timestamp timestamp, struct slice *value) MUST_CHECK;

#endif
