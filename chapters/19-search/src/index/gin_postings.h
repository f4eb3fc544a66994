/* gin_postings.h - posting lists, and their intersections and unions, as iterators.
 *
 * A posting list holds the keys of the rows that have a term, in ascending order. It is read a page
 * at a time. A search is a tree with such lists as its leaves, and every node has one operation:
 * seek (Zobel and Moffat, "Inverted Files for Text Search Engines", 2006). Row keys are not empty.
 *
 * Invariants, after that of gin_diff.h
 *  2. After a seek, a list is at its first row that is not below any target so far, or it is done.
 *  3. A term is done only when a read has reached the end of its keys. So every key that would add
 *     a row lies in a span that was read, and a concurrent insert there causes a conflict.
 *  4. A seek does not read the rows that it skips: each page begins at the target, and an
 *     intersection seeks to the largest row that it has seen.
 *
 * Does no I/O itself; `read` may suspend. */
#ifndef CAIRN_GIN_POSTINGS_H
#define CAIRN_GIN_POSTINGS_H

#include "arena.h"
#include "sql_error.h"

/* Pages are of any size, but only the last one can be empty. */
struct gin_page {
    const struct slice *rows; /* ascending */
    uint32_t count;
    bool last; /* the read has reached the end of the term's keys */
};

struct gin_postings {
    struct slice row; /* the current one, valid until the next seek; empty before the first */
    bool done;        /* no row is left */
    uint32_t moves;   /* gin_seek counts them, so that `read` can size its pages */
    struct arena *arena;

    /* A term. `read` replaces `page` by the first rows that are not below `from`. */
    enum status (*read)(struct gin_postings *term, struct slice from, struct sql_error *error);
    struct gin_page page; /* zero-filled at first */
    uint32_t at;          /* rows of the page before this one have been passed */

    /* Without `read`: the rows that at least `needed` of the inputs have. `needed` is at least
     * 1. */
    struct gin_postings **inputs;
    uint32_t input_count, needed;

    struct slice candidate; /* a copy of a row key, in `room` */
    uint8_t *room;
    size_t room_bytes;
};

/* Moves to the first row that is not below `target`, and never back. An empty target is below all
 * rows. `target` must not point into the list's own tree. After a failure the list must not be
 * used. */
enum status gin_seek(struct gin_postings *list, struct slice target,
                     struct sql_error *error) MUST_CHECK;

#endif
