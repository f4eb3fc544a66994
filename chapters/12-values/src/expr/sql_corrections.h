/* sql_corrections.h - answers that feature levels corrected, and how old indexes stay right.
 *
 * Older releases gave other answers than PostgreSQL, and their index entries and generated values
 * have those answers. So an expression is bound with the answers of one release (sql_build):
 *
 *   a statement                              those of the cluster's feature level
 *   an index, a check, a generated column    those with which it was created; REINDEX corrects an
 *                                            index
 *
 * Invariant: two bound expressions are equal only if they give the same answers. So a query skips
 * an index that was computed otherwise, and still uses those that no correction touches. */
#ifndef CAIRN_SQL_CORRECTIONS_H
#define CAIRN_SQL_CORRECTIONS_H

struct sql_expr;

/* Each has the faults of those before it in this list, too. */
enum sql_answers {
    SQL_ANSWERS_LATEST,
    /* Below level 9: a group that the last repetition skips keeps an earlier match, and the text of
     * an array of regclass has numbers. */
    SQL_ANSWERS_0_12,
    /* Below level 8: letter classes and case in regular expressions, a repeated group that can be
     * empty, COLLATE in an expression, and the patterns after ANY in an IMMUTABLE body. */
    SQL_ANSWERS_0_11,
    SQL_ANSWERS_COUNT
};

/* From the flags of a message: whether it was made at level 8, and at level 9. */
static inline enum sql_answers sql_answers_of(bool corrected, bool corrected_again) {
    return corrected_again ? SQL_ANSWERS_LATEST : corrected ? SQL_ANSWERS_0_12 : SQL_ANSWERS_0_11;
}

/* Does the result of this built-in call depend on which characters are letters? */
bool sql_call_reads_letters(const struct sql_expr *call);
/* Of two calls of one built-in function with equal arguments: do they give the same answers?
 * False if in doubt. */
bool sql_calls_agree(const struct sql_expr *a, const struct sql_expr *b);

#endif
