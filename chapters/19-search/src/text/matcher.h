/* matcher.h - evaluates a tsquery on a document, or on a window of one.
 *
 * Results live in `arena`. The functions may yield, through the arena's pace (budget.h). If the
 * statement is cancelled or runs out of memory, results are arbitrary: call sql_arena_check before
 * using them. */
#ifndef CAIRN_MATCHER_H
#define CAIRN_MATCHER_H

#include "sql_tsquery.h"

/* A tsvector, opened for searching. */
struct lexemes {
    struct sql_lexeme *items;
    uint32_t count;
};

struct lexemes lexemes_open(struct arena *arena, struct slice vector);
/* Returns the lexemes that a leaf of a query matches, whatever their weights. */
struct lexemes lexemes_find(struct lexemes all, const struct sql_tsquery_node *leaf);
bool leaf_matches(const struct sql_tsquery_node *leaf, struct slice lexeme);
bool leaf_admits_weight(const struct sql_tsquery_node *leaf, uint32_t weight);

/* Implements the operator `vector @@ query`. */
bool text_matches(struct arena *arena, struct slice vector, struct slice query);

/* ---- covers ---------------------------------------------------------------------------------- */

/* A leaf of the query matches a word of the document. A word may match several leaves. */
struct occurrence {
    uint32_t word; /* the caller's number for it; ascends with the position */
    uint32_t leaf;
    struct sql_position position;
};

struct matcher;

/* `occurrences` are ordered by word, and borrowed. */
struct matcher *matcher_new(struct arena *arena, struct sql_tsquery query,
                            const struct occurrence *occurrences, size_t count);
/* Grows a window word by word from the occurrence `from` towards `to`, which may lie before it,
 * until the query holds within the window. Then *reached is the last occurrence that was added. */
bool matcher_find_cover(struct matcher *matcher, size_t from, size_t to, size_t *reached);

#endif
