/* sql_explain_json.h - EXPLAIN (FORMAT JSON), from which tools draw a plan. Pure. */
#ifndef CAIRN_SQL_EXPLAIN_JSON_H
#define CAIRN_SQL_EXPLAIN_JSON_H

#include "sql_planner.h"

/* Returns the output of sql_explain as one JSON text in `arena`. `execution_ms` may be NULL. */
struct slice sql_explain_json(struct arena *arena, const struct sql_plan *plan,
                              struct sql_explain_options options, const double *execution_ms);

#endif
