/* sql_runs.h - divides a sorted input into runs: rows that are equal in the sorted columns.
 *
 * A grouping operator treats each run as a whole input. It holds the groups of one run at a time,
 * and a LIMIT above it can stop the scan. */
#ifndef CAIRN_SQL_RUNS_H
#define CAIRN_SQL_RUNS_H

#include "sql_exec_internal.h"

struct sql_runs;

/* Over the node's left input, in the execution's arena. NULL if the input is not presorted. */
struct sql_runs *sql_runs_new(struct sql_node *node, struct sql_presorted presorted);
/* As sql_exec_pull, but *out is NULL at the end of the run. The run's key is kept in node->memory,
 * which must not be reset before then. */
enum status sql_runs_pull(struct sql_runs *runs, struct sql_batch **out,
                          struct sql_error *error) MUST_CHECK;
/* After the end of a run, begins the next. False: the input has ended. */
bool sql_runs_next(struct sql_runs *runs);
/* Forgets the position, when the input is rescanned. */
void sql_runs_reset(struct sql_runs *runs);

#endif
