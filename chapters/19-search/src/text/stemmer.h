/* stemmer.h - English stems: Martin Porter's second algorithm ("Porter2"), in the version of
 * Snowball 2 and PostgreSQL 15.
 *
 * Stems are stored in rows and indexes, so the stem of a word must never change: searches would
 * miss rows. That is why no library computes them; Snowball 3 changed some. Pure. */
#ifndef CAIRN_STEMMER_H
#define CAIRN_STEMMER_H

#include <stddef.h>
#include <stdint.h>

/* Overwrites a word with its stem and returns the stem's length, which is at most `len`. The word
 * is UTF-8 in lower case. Apostrophes get no special treatment, since a token has none. */
size_t stemmer_stem(uint8_t *text, size_t len);

#endif
