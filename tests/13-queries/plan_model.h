/* plan_model.h - runs a plan over small tables of integers, one row at a time, so that a test can
 * compare what the plan returns with what its query means. */
#ifndef CAIRN_PLAN_MODEL_H
#define CAIRN_PLAN_MODEL_H

#include "sql_fixture.h"
#include "sql_planner.h"

enum { MODEL_NULL = -1, MODEL_COLUMNS = 4, MODEL_ROWS = 64 };

/* Cells are not negative, except for MODEL_NULL. */
struct model_table {
    const char *name;
    int rows[MODEL_ROWS][MODEL_COLUMNS];
    size_t count;
};

/* sql_plan_statement, but OK also for a plan that the planner's own check refuses: the tests
 * explain a fault better. */
enum status model_plan_unchecked(struct sql_fixture *fixture, const struct bound_statement *bound,
                                 struct sql_plan **out);
/* Notes the query, and plans it; that must succeed. */
struct sql_plan *model_plan(struct sql_fixture *fixture, const char *query);
/* Notes the plan as EXPLAIN shows it. */
void model_note_plan(struct arena *arena, const struct sql_plan *plan);
/* "(1, null)" */
const char *model_row_text(struct arena *arena, const int *row, size_t width);
/* Fails unless the plan returns the rows of `expected`, in any order. */
void model_expect_rows(struct arena *arena, const struct sql_plan *plan,
                       const struct model_table *tables, const struct model_table *expected);

#endif
