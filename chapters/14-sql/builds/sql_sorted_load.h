/* sql_sorted_load.h - an index build inside a transaction, in key order if there is room to sort.
 *
 * The transaction reads all rows and validates them at its commit, so concurrent writers need no
 * further care. Sorting makes each portion of the load (sql_load.h) a narrow span of the index. */
#ifndef CAIRN_SQL_SORTED_LOAD_H
#define CAIRN_SQL_SORTED_LOAD_H

#include "sql_load.h"

/* The entries of the table's last index, in the session's own transaction. The table may have
 * new storage afterwards (sql_load.h): read its descriptor again. 23505. */
enum status sql_index_fill(struct sql_context *context, const struct sql_table *table,
                           struct budget *memory, struct sql_error *error) MUST_CHECK;

/* Its first attempt.
 * Writes all entries of indexes[index] of the load's table. The load has just begun.
 * OK with *done false: they could not be sorted, for lack of memory or temporary space or below
 * feature level 1, and the load is as it was. Suspends. 23505, 40001, 54000. */
enum status sql_sorted_load(struct sql_load *load, uint32_t index, struct budget *memory,
                            bool *done, struct sql_error *error) MUST_CHECK;

#endif
