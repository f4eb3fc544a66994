/* sql_analyze.h - ANALYZE: statistics for the planner (sql_statistics.h). */
#ifndef CAIRN_SQL_ANALYZE_H
#define CAIRN_SQL_ANALYZE_H

#include "sql_context.h"

/* The tables are read in transactions of their own, beside all others; what they say becomes part
 * of the tables' descriptors. For a VACUUM without ANALYZE, it only checks the names. */
enum status sql_analyze(struct sql_context *context, const struct ast_tables *tables,
                        struct arena *arena, struct sql_error *error) MUST_CHECK;
/* The reading alone: sets the rows and the columns' statistics of `table`, the caller's copy. Works
 * at the arena's pace. */
enum status sql_analyze_rows(const struct sql_server *server, const struct request *request,
                             struct sql_table *table, struct arena *arena,
                             struct sql_error *error) MUST_CHECK;

#endif
