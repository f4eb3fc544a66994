/* sql_corrections.h - answers that feature level 8 corrected, and how old indexes stay right.
 *
 * Release 0.11 gave other answers than PostgreSQL for letter classes and case in regular
 * expressions, for what a repeated group captures, for COLLATE in an expression, and for the
 * patterns after ANY in an IMMUTABLE body. Its index entries and generated values have those
 * answers. So an expression is bound either corrected or *uncorrected* (sql_build.uncorrected):
 *
 *   a statement                              uncorrected until the cluster is at level 8
 *   an index, a check, a generated column    as it was when it was created; REINDEX corrects an
 *                                            index
 *
 * Invariant: two bound expressions are equal only if they give the same answers. So a query skips
 * an index that was computed otherwise, and still uses those that no correction touches. */
#ifndef CAIRN_SQL_CORRECTIONS_H
#define CAIRN_SQL_CORRECTIONS_H

#include "sql_expr.h"

/* Does the result of this built-in call depend on which characters are letters? */
bool sql_call_reads_letters(const struct sql_expr *call);
/* Of two calls of one built-in function with equal arguments: do they give the same answers?
 * False if in doubt. */
bool sql_calls_agree(const struct sql_expr *a, const struct sql_expr *b);

#endif
