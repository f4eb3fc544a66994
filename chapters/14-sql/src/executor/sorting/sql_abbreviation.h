/* sql_abbreviation.h - abbreviated sort keys, as in PostgreSQL's sortsupport.h.
 *
 * An abbreviation is an integer made of a prefix of a value. If two abbreviations differ, the
 * values are in the same order. If they are equal, the values must be compared. Pure. */
#ifndef CAIRN_SQL_ABBREVIATION_H
#define CAIRN_SQL_ABBREVIATION_H

#include "sql_column.h"

/* The value must not be NULL. Strings are abbreviated relative to *pivot, which starts empty and
 * then borrows the first string. Only abbreviations that share a pivot can be compared. */
int64_t sql_abbreviate(const struct sql_column *column, uint32_t row, struct slice *pivot);

#endif
