/* sql_calculator.h - this chapter's values in postfix order: "1.10 2 *" is 2.20.
 *
 * No grammar stands between a person and the layer. A literal goes on a stack; an operator or a
 * function takes its arguments from there and leaves its result; the name of a type casts what is
 * on top. What a word means is looked up in the registry and resolved by the types on the stack, as
 * for a statement of SQL. Pure. */
#ifndef CAIRN_SQL_CALCULATOR_H
#define CAIRN_SQL_CALCULATOR_H

#include "arena.h"
#include "buf.h"
#include "row_codec.h"

/* Computes a line, and appends what is left on the stack: a line for each value, with its type. On
 * failure nothing is appended and `error` has the position of the word that failed; arguments live
 * in `arena`. Unless `key` is NULL, a line begins with the value's bytes as a key column of that
 * order. INVALID, or as sql_expr_eval_datum. */
enum status sql_calculate(struct arena *arena, struct slice line, const struct row_order *key,
                          struct buf *out, struct sql_error *error) MUST_CHECK;

/* Appends the signatures of the functions and operators whose name is LIKE the pattern: "power",
 * "%pad". */
enum status sql_calculator_functions(struct arena *arena, struct slice pattern, struct buf *out,
                                     struct sql_error *error) MUST_CHECK;

/* A copy in lower case. As in SQL, case matters only inside quotes. */
struct slice sql_calculator_fold(struct arena *arena, struct slice text);

#endif
