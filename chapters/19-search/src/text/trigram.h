/* trigram.h - the trigrams of a text, as pg_trgm defines them.
 *
 * A word is a run of letters, vowel signs and digits. It is put in lower case, with two blanks
 * before it and one after it, and every three consecutive characters are a trigram: "Cat" has
 * "  c", " ca", "cat" and "at ". Letters are those of Unicode in every locale. The functions that
 * can fail may suspend. */
#ifndef CAIRN_TRIGRAM_H
#define CAIRN_TRIGRAM_H

#include "sql_expr.h"

enum { TRIGRAMS_MAX = 65536, TRIGRAM_MAX_BYTES = 12 };

/* Sorted and distinct. An item holds three code points of 21 bits, the first one highest. */
struct trigrams {
    uint64_t *items;
    uint32_t count;
};

/* The result is in `arena`. 54000 if there are more than TRIGRAMS_MAX, and the errors of
 * sql_arena_check. */
enum status trigrams_of_text(struct arena *arena, struct slice text, struct trigrams *out,
                             struct sql_error *error) MUST_CHECK;
/* As trigrams_of_text, but returns the trigrams that every match of a LIKE or ILIKE pattern must
 * contain. There may be none. The escape character is a backslash. */
enum status trigrams_of_pattern(struct arena *arena, struct slice pattern, struct trigrams *out,
                                struct sql_error *error) MUST_CHECK;
/* Returns the trigram's three characters in UTF-8, in `arena`. */
struct slice trigram_text(struct arena *arena, uint64_t trigram);

/* The fraction of the trigrams in either set that both have; 0 if there are none. */
float trigram_similarity(struct trigrams a, struct trigrams b);

#define TRIGRAM_SETTING "pg_trgm.similarity_threshold"
/* Returns the session's value of TRIGRAM_SETTING. `a % b` holds if the similarity is at least this
 * threshold, so at 0 it holds for all texts. */
enum status trigram_threshold(struct sql_eval_context *context, double *out,
                              struct sql_error *error) MUST_CHECK;

#endif
