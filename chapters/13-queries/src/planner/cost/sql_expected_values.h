/* sql_expected_values.h - the likely values of date and time expressions that cannot be folded.
 *
 * `now() - interval '1 day'` depends on the time, and `$1::date` compared with a timestamptz on the
 * time zone, so a plan must compute them at each execution. Their present values still tell far
 * better than a guess how many rows a condition keeps. Only estimates may use them. */
#ifndef CAIRN_SQL_EXPECTED_VALUES_H
#define CAIRN_SQL_EXPECTED_VALUES_H

#include "sql_expr.h"

/* Sets `expected` in those parts of a folded expression. A part that fails gets none. `expr` may be
 * NULL; so may `clock`, and then nothing is set. */
void sql_predict_values(struct arena *arena, const struct sql_clock *clock, struct sql_expr *expr);

#endif
