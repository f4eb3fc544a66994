/* range_directory.h - who holds which key, as far as this node has heard: an ordered map from keys
 * to descriptors.
 *
 * It is a cache. Ranges are split, merged and moved without asking it, and news arrives late, twice
 * and in any order. The epochs put them in order.
 *
 * Invariants
 *  1. No two entries share a key.
 *  2. The higher epoch wins: what is put in replaces every older entry that shares a key with it,
 *     and is refused if one of them is not older. So the order in which news arrives matters only
 *     as long as some of it is missing.
 *  3. Finding and putting take O(log n) steps, and as many for each entry replaced.
 *
 * There may be gaps: an old entry goes as a whole, and what follows it may cover less. Pure. */
#ifndef CAIRN_RANGE_DIRECTORY_H
#define CAIRN_RANGE_DIRECTORY_H

#include "range_descriptor.h"

struct range_directory;

struct range_entry {
    const struct range_descriptor *range;
    /* A note of whoever calls the range: which node led it last; 0: not known. It passes on to
     * newer descriptors of the same id. */
    uint64_t leader;
};

struct range_directory *range_directory_new(void);
void range_directory_free(struct range_directory *directory); /* NULL is fine */

/* Copies it. False, and nothing changed, if it is no news. */
bool range_directory_put(struct range_directory *directory, const struct range_descriptor *range);

/* Each answers with an entry, or NULL if there is none; valid until the next put. */

/* The one that holds `key`, or with `before` the keys just below it; then an empty key stands for
 * the end of all. */
struct range_entry *range_directory_find(const struct range_directory *directory, struct slice key,
                                         bool before);
/* The last one that starts at or below the key, or with `before` below it. It need not reach the
 * key. */
struct range_entry *range_directory_below(const struct range_directory *directory, struct slice key,
                                          bool before);
/* In the order of keys; after NULL comes the first. */
struct range_entry *range_directory_next(const struct range_directory *directory,
                                         const struct range_entry *entry);

size_t range_directory_count(const struct range_directory *directory);
/* Walks all of it and asserts invariant 1. For tests. */
void range_directory_check_invariants(const struct range_directory *directory);

#endif
