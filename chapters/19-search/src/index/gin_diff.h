/* gin_diff.h - which entries of an inverted index a change of one row has to write.
 *
 * Invariant
 *  1. A change deletes the keys that only the old row has, and puts those that only the new row
 *     has. It writes no other key.
 *
 * Pure. */
#ifndef CAIRN_GIN_DIFF_H
#define CAIRN_GIN_DIFF_H

#include "slice.h"

/* Strictly ascending. `items` may be NULL if `count` is 0. */
struct gin_keys {
    struct slice *items;
    uint32_t count;
};

/* Fills `removed` and `added`, which are empty and have room for all keys of `before` and of
 * `after`. An insert has no keys before, and a delete none after. Takes linear time. */
void gin_diff(struct gin_keys before, struct gin_keys after, struct gin_keys *removed,
              struct gin_keys *added);

#endif
