/* sql_examples.h - a few whole values of a text, array or document column.
 *
 * A histogram cannot tell how many values contain a term or match a pattern. The planner evaluates
 * such a condition on the examples instead. There are enough of them to recognize a common term,
 * but not to tell rare ones apart. Nothing here fails. */
#ifndef CAIRN_SQL_EXAMPLES_H
#define CAIRN_SQL_EXAMPLES_H

#include "sql_expr.h"
#include "sql_statistics.h"

/* Makes an empty sample keep examples. */
void sql_examples_enable(struct sql_sample *sample);
/* Called when a row takes position `place` in the sample. */
void sql_examples_keep(struct sql_sample *sample, uint64_t place, const struct sql_batch *rows,
                       uint32_t row);
/* Returns a column's examples for sql_column_statistics.examples, in the sample's arena. */
struct slice sql_examples_of(struct sql_sample *sample, uint32_t column);

/* The one column of a condition that is cheap to evaluate on examples; otherwise NULL. */
const struct sql_expr *sql_examples_column(const struct sql_expr *condition);
/* Sets *fraction to the fraction of the examples that meet a condition which sql_examples_column
 * accepts; a single match counts as none. Returns false if there are too few examples, or if the
 * condition raises an error or needs more than a millisecond or a megabyte. The work is charged to
 * `pace`, which may be NULL, and may suspend the coroutine. */
bool sql_examples_match(struct slice examples, const struct sql_expr *condition, struct pace *pace,
                        double *fraction);

#endif
