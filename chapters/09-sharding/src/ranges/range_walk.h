/* range_walk.h - a span of keys, cut into pieces that each lie in one range.
 *
 * A command works on one range, so whoever wants the keys of several makes a call for each. The
 * borders come from a cache (range_directory.h), and the ranges may be split or merged while the
 * walk is under way. (The scans of transactions, in txn_scan.c, walk in the same way.)
 *
 * Invariant, after those of range_directory.h
 *  4. The pieces that were accepted follow each other without a gap and without an overlap,
 *     whatever the cache says.
 *
 * May suspend, if `visit` does. */
#ifndef CAIRN_RANGE_WALK_H
#define CAIRN_RANGE_WALK_H

#include "arena.h"
#include "kv.h"

enum { RANGE_WALK_REFUSALS_MAX = 16 };

struct range_walk {
    struct kv *kv;           /* knows the borders, more or less: kv_locate */
    struct slice start, end; /* end exclusive; empty: no bound. At least one key lies between */
    /* Does something with a piece. WRONG_RANGE: no range holds all of it, and nothing was done.
     * The cache may have changed when it returns, whatever it answers. */
    enum status (*visit)(void *arg, struct slice from, struct slice to, struct error *error);
    void *arg;
    struct arena *arena; /* for copies of borders */
};

/* Visits the pieces in the order of their keys. OK; WRONG_RANGE after RANGE_WALK_REFUSALS_MAX
 * refusals in a row; or the first other failure of `visit`. */
enum status range_walk(const struct range_walk *walk, struct error *error) MUST_CHECK;

#endif
