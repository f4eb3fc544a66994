/* sim_history.h - what somebody does to a simulated cluster (sim_lab.h), a line a command: typed at
 * the prompt, or drawn by chance.
 *
 * Invariants
 *  1. A seed, a number of nodes and the lines are a history: played again, it is the same.
 *  2. A line that cannot happen, since nobody leads or there is no such node, changes nothing. So
 *     lines may be left out, and what is left is a history, too.
 *  3. A shorter history is taken for the same failure only if its check says the same: a write that
 *     was lost and a cluster that does not answer are two failures. */
#ifndef CAIRN_SIM_HISTORY_H
#define CAIRN_SIM_HISTORY_H

#include "sim_lab.h"

struct sim_history {
    uint64_t seed, nodes;
    bool stale_reads; /* as in sim_lab_options */
    char **lines;
    size_t count, capacity;
    enum sim_lab_verdict verdict; /* what the check says at its end, once it was played */
};

void sim_history_add(struct sim_history *history, const char *line);
/* Frees the lines. */
void sim_history_deinit(struct sim_history *history);

/* Does what the line says; an empty one says nothing. INVALID, and nothing has changed: there is no
 * such command, or it cannot happen now. */
enum status sim_history_do(struct sim_lab *lab, const char *line, struct error *error) MUST_CHECK;
/* What can be typed, a command a line. */
void sim_history_help(struct buf *out);

/* ---- of chance ------------------------------------------------------------------------------ */

/* Appends `count` lines, drawn from the seed, and others that mend what they have broken. */
void sim_history_draw(struct sim_history *history, uint64_t count);

/* ---- again, and shorter --------------------------------------------------------------------- */

/* Plays some of the lines, those that `choices` names (NULL: the first `count`), on a new cluster,
 * and has it checked. `film` may be NULL. */
enum sim_lab_verdict sim_history_play(const struct sim_history *history, const size_t *choices,
                                      size_t count, struct buf *film);
/* Whether these lines alone fail as the whole history does; `history` is a struct sim_history. For
 * shrink.h. */
bool sim_history_fails(void *history, const size_t *choices, size_t count);
/* Fewer lines, fewer nodes, shorter times, as long as it fails in the same way. Returns how many
 * histories were played for that. */
uint64_t sim_history_shrink(struct sim_history *history);

#endif
