/* sql_returning.h - the rows that INSERT, UPDATE and DELETE return.
 *
 * They are computed as the rows are written, and kept until all are: a client hears of a write only
 * when it has been done. */
#ifndef CAIRN_SQL_RETURNING_H
#define CAIRN_SQL_RETURNING_H

#include "sql_entry.h"
#include "sql_run.h"

struct sql_returning {
    const struct sql_plan *plan; /* that writes */
    struct sql_expr_state **states;
    struct sql_batch written; /* the rows as written, beside the input's columns */
    uint16_t *selected;
    struct sql_run *rows; /* returned so far; NULL: the statement returns none */
};

/* arena: outlives it. `rows` is the caller's in the end. */
void sql_returning_init(struct sql_returning *returning, struct arena *arena, struct budget *memory,
                        const struct sql_plan *plan);
/* Rows of this batch will be written; `scratch` and the batch stay until sql_returning_end. */
void sql_returning_begin(struct sql_returning *returning, struct arena *scratch,
                         const struct sql_batch *input);
/* Row `at` of the input was written as `row`: one value for each column of the table, borrowed.
 * Rows come in the input's order. */
void sql_returning_add(struct sql_returning *returning, const struct sql_datum *row, uint32_t at);
/* After that, for an INSERT: whether ON CONFLICT has updated the row. */
void sql_returning_set_xmax(struct sql_returning *returning, uint32_t at, bool updated);
/* Computes what the batch returns. `entries` has encoded the rows that were written. */
enum status sql_returning_end(struct sql_returning *returning, struct sql_entry_maker *entries,
                              struct sql_eval_context *context, struct sql_error *error) MUST_CHECK;

#endif
