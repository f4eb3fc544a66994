/* load_finder.h - where to cut a busy range, so that each half gets about half of its commands.
 *
 * The middle of the data is no guide: most commands may be about a hundredth of it. So the keys of
 * the first commands become *candidates*, and every later command counts for each of them: as left
 * of it, right of it, or across. (CockroachDB's load-based splitting counts in this way.)
 *
 * Two kinds of load that no cut helps need no rule of their own. If one key gets nearly all
 * commands, each candidate has them on one side. If keys ascend, a candidate is old as soon as it
 * is chosen, and all that follows lies on its right.
 *
 * Invariants
 *  1. A candidate counts each command exactly once: as left, right or across. Its own key belongs
 *     to the right half.
 *  2. A candidate is judged only after it has counted LOAD_COUNT_MIN commands.
 *  3. A range is split only at a key where each half gets a substantial share of the commands, and
 *     few commands need both.
 *  4. Of those keys, the finder chooses the most balanced.
 *
 * Pure. */
#ifndef CAIRN_LOAD_FINDER_H
#define CAIRN_LOAD_FINDER_H

#include "buf.h"
#include "span.h"

enum {
    LOAD_CANDIDATES = 32,
    LOAD_KEY_BYTES_MAX = 1024, /* a longer key is no candidate */
    LOAD_COUNT_MIN = 100,      /* a candidate that has seen fewer commands is not judged */
    LOAD_SIDE_PERCENT_MIN = 30,
    /* A commit across a border costs about a quarter more, and is one command among the several of
     * its transaction. So even a small share of commands is a large one of transactions. */
    LOAD_ACROSS_PERCENT_MAX = 5
};

struct load_candidate {
    struct buf key; /* the right half would begin with it */
    uint64_t left, right, across;
};

/* Zero-filled is empty. */
struct load_finder {
    struct load_candidate candidates[LOAD_CANDIDATES];
    size_t count;
};

/* Each comes nearer to a cut than the one before. */
enum load_verdict {
    LOAD_TOO_LITTLE, /* to tell */
    LOAD_ONE_SIDED,  /* one hot key, or keys that ascend or descend */
    LOAD_ENTANGLED,  /* where it could be halved, too many commands would need both halves */
    LOAD_DIVIDES
};

/* Counts a command by the span that it begins with and the one that it ends with. */
void load_finder_count(struct load_finder *finder, const struct span *first,
                       const struct span *last);
/* What a cut at this one key would be good for. */
enum load_verdict load_candidate_judge(const struct load_candidate *candidate);
/* The verdict that comes nearest to a cut. LOAD_DIVIDES: *best is the place, valid until the finder
 * changes. Else it is NULL. */
enum load_verdict load_finder_judge(const struct load_finder *finder,
                                    const struct load_candidate **best);
/* Frees its keys; it is empty again. */
void load_finder_clear(struct load_finder *finder);

/* Of all commands that the candidate has counted, at least one. */
unsigned load_percent(const struct load_candidate *candidate, uint64_t commands);
/* As a reason, for people. */
const char *load_verdict_text(enum load_verdict verdict);

#endif
