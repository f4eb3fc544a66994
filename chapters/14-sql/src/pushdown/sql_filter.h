/* sql_filter.h - the WHERE clause of an UPDATE or DELETE as a filter for txn_filter.h. */
#ifndef CAIRN_SQL_FILTER_H
#define CAIRN_SQL_FILTER_H

#include "kv.pb-c.h"
#include "sql_plan.h"

/* Is it a scan of spans of the primary index, whose whole filter a range could repeat? */
bool sql_filter_is_repeatable(const struct sql_plan *plan);
/* Appends the program of such a scan, with parameters, now() and the like as constants. False if it
 * is too large, needs the session's settings, or has a constant that fails. May suspend. */
bool sql_filter_pack(const struct sql_plan *plan, struct sql_eval_context context,
                     struct budget *memory, struct buf *out);
/* Implements mvcc_digester.filter: moves the rows that pass the program's filter to the front of
 * `rows`, and returns their number. After an error it keeps all rows. */
size_t sql_filter_rows(struct slice program, Cairn__KvRow **rows, size_t count, struct pace *pace);

#endif
