/* shrink.h - makes a list that fails short, and a number that fails small.
 *
 * A history that goes wrong is a list of choices: a node crashes, a value is written, a second
 * passes. Who has such a history numbers its choices from 0, and says of any shorter list of these
 * numbers whether it still fails. What the choices are, nobody here needs to know.
 *
 * This is delta debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing
 * Input", 2002): large pieces first, since most of a history has nothing to do with its end.
 *
 * Invariants
 *  1. The list has failed, as it stands: no shorter one is taken on trust.
 *  2. What is left stands in its old order.
 *  3. When shrink_list returns, no choice can be left out, and no two of a short list can, without
 *     the failure going away.
 *
 * Pure, but for the question. */
#ifndef CAIRN_SHRINK_H
#define CAIRN_SHRINK_H

#include <stddef.h>
#include <stdint.h>

/* Of longer lists no two choices are tried together: there are too many pairs. */
enum { SHRINK_PAIRS_MAX = 40 };

struct shrink {
    size_t *choices; /* the shortest list so far that fails */
    size_t count;
    size_t *shorter; /* room for the next attempt */
    /* Does the list fail, and in the same way as the first one? The same list has the same
     * answer. */
    bool (*fails)(void *arg, const size_t *choices, size_t count);
    void *arg;
    uint64_t attempts; /* how often that was asked */
};

/* All of the choices 0 to count - 1, which fail together. */
void shrink_init(struct shrink *shrink, size_t count,
                 bool (*fails)(void *arg, const size_t *choices, size_t count), void *arg);
void shrink_deinit(struct shrink *shrink);

/* Asks whether the first `count` choices of `shorter` fail. If so, they are the list from now
 * on. */
bool shrink_try(struct shrink *shrink, size_t count);
/* Tries to do without the `length` choices from `first` on. True: they are gone. */
bool shrink_without(struct shrink *shrink, size_t first, size_t length);
/* The same for one piece of `length` choices after the other, from the end to the beginning. True
 * if any of them is gone. */
bool shrink_pieces(struct shrink *shrink, size_t length);
/* Tries to do without two choices that need each other. True if it found two. */
bool shrink_pairs(struct shrink *shrink);
/* All of this, until nothing more can go. */
void shrink_list(struct shrink *shrink);

/* `number` fails and 0 does not: looks for the smallest one that fails, by halving. Exact if all
 * larger ones fail, too. */
uint64_t shrink_number(uint64_t number, bool (*fails)(void *arg, uint64_t number), void *arg);

#endif
