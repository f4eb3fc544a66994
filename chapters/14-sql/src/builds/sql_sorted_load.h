/* sql_sorted_load.h - an index build inside a transaction, in key order if there is room to sort.
 *
 * The transaction reads all rows and validates them at its commit, so concurrent writers need no
 * further care. Sorting makes each portion of the load (sql_load.h) a narrow span of the index. */
#ifndef CAIRN_SQL_SORTED_LOAD_H
#define CAIRN_SQL_SORTED_LOAD_H

#include "sql_load.h"

/* Builds the table's last index in the session's own transaction. The table may have new storage
 * afterwards (sql_load.h), so read its descriptor again. Fails with 23505 if a unique index would
 * have a duplicate. */
enum status sql_index_fill(struct sql_context *context, const struct sql_table *table,
                           struct budget *memory, struct sql_error *error) MUST_CHECK;

/* The first attempt of sql_index_fill: sorts and writes all entries of indexes[index] of the load's
 * table. The load must have just begun. Returns OK with *done false, and writes nothing, if memory
 * or temporary space is short. Fails with 23505 for a duplicate key, 40001 for a conflict, and
 * 54000 if a size limit is exceeded. Suspends. */
enum status sql_sorted_load(struct sql_load *load, uint32_t index, struct budget *memory,
                            bool *done, struct sql_error *error) MUST_CHECK;

#endif
