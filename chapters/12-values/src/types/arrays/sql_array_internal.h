/* sql_array_internal.h - operations on an array's bytes, which leave its elements encoded. */
#ifndef CAIRN_SQL_ARRAY_INTERNAL_H
#define CAIRN_SQL_ARRAY_INTERNAL_H

#include "sql_array.h"

/* Advances a reader from sql_array_read by `count` elements. The reader enters its failed state if
 * fewer remain. */
void sql_array_skip(struct reader *reader, enum sql_type element, uint64_t count);
/* The elements of `left` and then of `right`, with the dimensions of `shape`. Neither is NULL.
 * Result and errors are those of sql_array_close. */
enum status sql_array_join(struct arena *arena, const struct sql_array *shape,
                           const struct sql_datum *left, const struct sql_datum *right,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;
/* About how many digits a numeric[] has when it is printed. */
uint64_t sql_array_digits(const struct sql_datum *datum);

#endif
