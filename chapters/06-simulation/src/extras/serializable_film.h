/* serializable_film.h - says why a history is not serializable, to somebody who has to mend it.
 *
 * history_check says that there is a cycle. This finds a shortest one, and tells it a sentence at a
 * time: "T4 comes before T7: it read list c, and did not see what T7 wrote there". Where no cycle
 * is to blame (half of a commit is missing, say), it tells what became of one transaction.
 *
 * Transactions are called by their numbers, lists by letters: list 0 is "a". Only for histories
 * that history_check has refused. Pure. */
#ifndef CAIRN_SERIALIZABLE_FILM_H
#define CAIRN_SERIALIZABLE_FILM_H

#include "buf.h"
#include "serializable.h"

/* Appends the story to `text`, a line a sentence, and to `film` in the form that
 * exercises/tool/films/cycle.py describes and draws. `seed` is only written down. Returns how many
 * sentences it took, the headline not counted. */
size_t history_tell(const struct history *history, uint64_t seed, struct buf *text,
                    struct buf *film);

#endif
