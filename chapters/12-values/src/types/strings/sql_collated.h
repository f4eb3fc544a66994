/* sql_collated.h - the internal type SQL_COLLATED: a value together with a linguistic collation.
 *
 * Strings, their arrays and jsonb always compare by bytes. To order them otherwise, the binder
 * wraps them: `a < b` becomes `COLLATED(a, id) < COLLATED(b, id)`, and `min(a)` becomes
 * `UNCOLLATED(min(COLLATED(a, id)))`. The planner then sees an expression, so it cannot apply the
 * order of an index, its bounds or a histogram. Where the binder chooses byte order it sets a flag
 * `bytewise` instead, and the plan check rejects an ordering that has neither.
 *
 * Two collated values are equal if the values in them are. They are never stored, and never reach a
 * client. Wrappers are not folded, and are not printed. */
#ifndef CAIRN_SQL_COLLATED_H
#define CAIRN_SQL_COLLATED_H

#include "sql_collation.h"
#include "sql_datum.h"

/* The bytes of a collated value, in `arena`. The collation must be loaded (sql_collator.h), and
 * sql_collation_orders must hold for the value's type. */
struct slice sql_collated_wrap(struct arena *arena, const struct sql_datum *value,
                               enum sql_collation collation);
/* The value within, which borrows. A varchar or a name comes back as a text. */
struct sql_datum sql_collated_unwrap(struct slice collated);
enum sql_collation sql_collated_by(struct slice collated);
/* Of two values with the same collation. `pace` may be NULL. */
int sql_collated_compare(struct pace *pace, struct slice a, struct slice b);
/* As sql_collator_abbreviate. */
int64_t sql_collated_abbreviate(struct slice collated);

/* ---- in expressions (sql_functions_compare.c, sql_aggregate.c) ------------------------------ */

struct sql_aggregate;
struct sql_expr;
struct sql_function;

/* The forms for collated values of < <= > >= and width_bucket, and of min and max; also COLLATED
 * and UNCOLLATED. They are in no table, so a statement cannot call them. NULL for other names. */
const struct sql_function *sql_collated_function(const char *name);
const struct sql_aggregate *sql_collated_aggregate(const char *name);
extern const struct sql_function sql_collated_bucket; /* sql_functions_numeric.c */
/* Does the node itself order values whose order depends on a collation? Then returns how many of
 * its first arguments it orders, and otherwise 0. The keys of aggregates and windows do not
 * count. */
uint32_t sql_expr_ordered_args(const struct sql_expr *node);
/* The argument of a call of COLLATED or UNCOLLATED; otherwise `expr`. */
const struct sql_expr *sql_expr_strip_collated(const struct sql_expr *expr);

#endif
