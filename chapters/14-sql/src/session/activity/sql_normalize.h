/* sql_normalize.h - a statement without its data, for traces and statistics. Nothing suspends. */
#ifndef CAIRN_SQL_NORMALIZE_H
#define CAIRN_SQL_NORMALIZE_H

#include "arena.h"
#include "slice.h"

/* The statement, or a prefix of it, without comments, and with a parameter for each string,
 * number and value of a setting: $1, $2, ... if `numbered`, otherwise ?. Valid UTF-8, in
 * `arena`. */
char *sql_normalize(struct arena *arena, struct slice text, bool numbered);
/* A hash that ignores constants, comments, spacing and the case of words; never 0. It covers the
 * first 2,000 tokens within the first 64 KiB. */
uint64_t sql_normalize_hash(struct slice text);

#endif
