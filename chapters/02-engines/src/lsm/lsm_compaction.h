/* lsm_compaction.h - what to merge next, and what a merge may drop. Pure: no I/O, no time.
 *
 * A level that has outgrown its share is merged into the next one, a table at a time, together with
 * the tables there that it overlaps (levelled compaction: LevelDB's "Compactions"; the idea of
 * rolling merges between ever larger components is O'Neil's, 1996, section 2).
 *
 * What may be dropped
 *  1. A version, when the merge meets a newer one of the same key. Snapshots do not matter: each
 *     pins the memtables and the version of the store that it was made on, and never reads others.
 *  2. A version that a range tombstone of the store hides.
 *  3. A deletion mark, when no level below the output can hold the key: nothing is left to hide.
 *     Above the output there are only newer versions, which hide it themselves. */
#ifndef CAIRN_LSM_COMPACTION_H
#define CAIRN_LSM_COMPACTION_H

#include "lsm_merge.h"

struct lsm_shape {
    size_t l0_tables;      /* so many flushed tables start a compaction */
    uint64_t level1_bytes; /* the share of level 1; each further level has ten times as much */
    uint64_t table_bytes;  /* a table is ended when it is as large */
    size_t tombstones;     /* more range tombstones than this start a compaction */
};

/* A merge of `inputs[0]`, tables of `level`, and `inputs[1]`, tables of `output_level`. */
struct lsm_compaction {
    unsigned level;
    unsigned output_level;
    struct lsm_table **inputs[2];
    size_t counts[2], capacities[2];
    bool is_move; /* nothing overlaps: the tables may change levels as they are */
};

/* For each level the largest user key of the table that was merged last; empty: none was. */
struct lsm_compaction_cursor {
    struct buf largest[LSM_LEVELS];
};

/* Is there a level beyond its share, or are there too many range tombstones? */
bool lsm_compaction_is_due(const struct lsm_version *version, const struct lsm_shape *shape);
/* What to merge next: a level, one of its tables (all of level 0), and the rest of the merge.
 * False: nothing to do. The tables belong to the version. */
bool lsm_compaction_pick(const struct lsm_version *version, const struct lsm_shape *shape,
                         struct lsm_compaction_cursor *cursor, struct lsm_compaction *out);
/* The level that is furthest beyond its share, or LSM_LEVELS if none is. Level 0 goes first when it
 * is full, for every read looks into each of its tables. The last level has no share. */
unsigned lsm_compaction_level(const struct lsm_version *version, const struct lsm_shape *shape);
/* Of a level from 1 on, which has tables: the one behind the cursor, or the first when there is
 * none behind it, so that all keys get their turn. Moves the cursor to its end. */
struct lsm_table *lsm_compaction_next_table(const struct lsm_version *version, unsigned level,
                                            struct lsm_compaction_cursor *cursor);
/* Has level, output_level and inputs[0], one table or more. Adds the tables of the output level
 * that these overlap, and finds out whether they can move as they are. */
void lsm_compaction_complete(const struct lsm_version *version, struct lsm_compaction *compaction);
void lsm_compaction_deinit(struct lsm_compaction *compaction);
void lsm_compaction_cursor_deinit(struct lsm_compaction_cursor *cursor);
/* The sources of the merge, for `merge`, with blocks read by the caller alone. */
void lsm_compaction_add_sources(const struct lsm_compaction *compaction, struct lsm_merge *merge);

/* True: the version goes into the output of a merge of tables of `version`. Asked once for each, in
 * the order of the merge. `level_below`: from there on, older versions of a key may be outside of
 * the merge. Any thread. */
bool lsm_compaction_keeps(struct lsm_filter *filter, const struct lsm_version *version,
                          unsigned level_below, struct slice internal_key);

#endif
