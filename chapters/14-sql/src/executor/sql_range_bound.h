/* sql_range_bound.h - where a window frame with RANGE ... PRECEDING or FOLLOWING ends. */
#ifndef CAIRN_SQL_RANGE_BOUND_H
#define CAIRN_SQL_RANGE_BOUND_H

#include "sql_datum.h"
#include "sql_format.h"

struct sql_range_bound {
    struct sql_datum value; /* comparable with the keys */
    bool beyond;            /* the true bound is outside the range of the key's type */
};

/* Computes the current row's sort key plus or minus `offset`. The offset is not NULL, and is a
 * bigint, a double, a numeric or an interval, to suit the key. A NULL key is its own bound.
 * `is_lower` says that the frame has the values from the bound upwards. The digits of a numeric are
 * allocated in `arena`. Fails with 22013 if the offset is negative or NaN, and with 22008 if a
 * timestamp overflows. */
enum status sql_range_bound(struct arena *arena, const struct sql_clock *clock,
                            const struct sql_datum *key, const struct sql_datum *offset, bool minus,
                            bool is_lower, struct sql_range_bound *out,
                            struct sql_error *error) MUST_CHECK;

#endif
