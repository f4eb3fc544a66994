/* sharding_play.h - three games, in which this chapter's pure parts do what a person tells them to.
 *
 * Nothing happens by itself, and the same words always get the same answers. Each reads lines until
 * `quit` or the end of the input; `help` lists its commands. */
#ifndef CAIRN_SHARDING_PLAY_H
#define CAIRN_SHARDING_PLAY_H

#include <stddef.h>

void play_clock(void);     /* three cores of the clock (clock_core.h) */
void play_load(void);      /* a busy range and its finder (load_finder.h) */
void play_placement(void); /* nodes in zones, and the allocator (allocator.h) */

/* ---- for the games --------------------------------------------------------------------------- */

struct play_verb {
    const char *name;
    size_t arguments_min;
    const char *usage;
    /* `arguments` ends with NULL. False: they make no sense, and the usage is shown. */
    bool (*run)(void *game, char **arguments);
};

void play_run(const char *prompt, const struct play_verb *verbs, size_t verb_count, void *game);
/* False unless the word is a number from `min` to `max`. */
bool play_number(const char *word, long min, long max, long *out);

#endif
