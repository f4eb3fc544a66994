/* sql_column_walk.h - a walk (sql_walk.h) that reads only the columns of some indexes.
 *
 * It is a pushed-down scan, so the leaders' scan threads read and decode the rows, and not the
 * gateway's loop. It has low priority, which keeps its rows out of the row cache. */
#ifndef CAIRN_SQL_COLUMN_WALK_H
#define CAIRN_SQL_COLUMN_WALK_H

#include "sql_context.h"
#include "sql_walk.h"

/* Visits at most `max_rows` further rows of a walk that has an end (sql_walk_bound), without
 * validating them. The context's transaction must have no writes. `indexes` are positions in the
 * table's list; a column that neither they nor the primary key use is NULL.
 *
 * It stops early if a range refuses the program, or if a result does not fit into memory. It never
 * sets walk->done, so the caller continues with sql_walk_rows. After a failure, the walk's position
 * is meaningless. Suspends. */
enum status sql_column_walk(struct sql_walk *walk, struct sql_context *context,
                            const uint32_t *indexes, uint32_t index_count, uint64_t max_rows,
                            sql_visit_rows visit, void *arg, struct sql_error *error) MUST_CHECK;

#endif
