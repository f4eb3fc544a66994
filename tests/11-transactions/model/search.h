/* search.h - every state that a small world can reach, and the shortest way to one that is wrong.
 *
 * A state is plain bytes without padding: equal states are equal memory. The search begins with one
 * state, asks for the next ones of each, nearest first, and keeps all that are new. So it ends with
 * a proof for this world, or with the shortest story that goes wrong. (Lamport's TLC does the same
 * for TLA+.) */
#ifndef CAIRN_MODEL_SEARCH_H
#define CAIRN_MODEL_SEARCH_H

#include <stddef.h>
#include <stdint.h>

#include "buf.h"

struct search;

struct search_options {
    size_t state_bytes;
    const void *first;
    /* The story is replayed from this variant of `first`. Its successors may keep details that only
     * a reader needs; `normalize` removes them. */
    const void *first_of_story;
    void (*normalize)(void *state);
    /* Calls search_add for each state that may come next. */
    void (*next)(struct search *search, const void *state);
    /* Nothing more has to happen. Any other state without a next one is a dead end. */
    bool (*is_over)(const void *state);
    /* Asked where it is over: NULL, or what is wrong. */
    const char *(*verdict)(const void *state);
    size_t states_max; /* gives up beyond it */
};

enum search_end {
    SEARCH_HOLDS,    /* all states were seen, and none is wrong */
    SEARCH_WRONG,    /* see the story */
    SEARCH_DEAD_END, /* the same */
    SEARCH_GAVE_UP   /* no answer */
};

/* Runs the search. `states`: how many it saw. `story`: a line for each step to the wrong one. */
enum search_end search_run(const struct search_options *options, size_t *states, struct buf *story);

/* From `next`: this state may follow, by what the sentence says. */
void search_add(struct search *search, const void *state, const char *sentence, ...)
    __attribute__((format(printf, 3, 4)));

#endif
