/* sql_read_ahead.h - decides which queries read their rows before they send any.
 *
 * A statement cannot be repeated once a row has reached the client. So these queries read ahead:
 *
 * - At READ COMMITTED, one that locks rows, because any of them may make it restart (sql_moves.h).
 * - One whose commit may fail: a STABLE function may call one that writes, and a row lock may be
 *   lost.
 *
 * A result beyond the limit of sql_run_read_ahead is streamed, and a conflict in its remainder
 * reaches the client. */
#ifndef CAIRN_SQL_READ_AHEAD_H
#define CAIRN_SQL_READ_AHEAD_H

#include "sql_run.h"

/* Call before the run's first row is fetched; may suspend, and fails as the query does. Sets
 * *commits_first if all rows are kept, and a commit that is due should precede them. */
enum status sql_read_ahead(struct sql_context *context, const struct sql_execution_request *request,
                           struct sql_run *run, bool *commits_first,
                           struct sql_error *error) MUST_CHECK;

#endif
