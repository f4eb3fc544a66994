/* routine_nested.h - a statement that a function runs within its caller's statement.
 *
 * It is bound, authorized and settled like a client's statement, but it never commits, starts no
 * job and is never retried alone: a conflict goes up to the client's statement. On the session's
 * coroutine, or on one that it waits for; everything may suspend. */
#ifndef CAIRN_ROUTINE_NESTED_H
#define CAIRN_ROUTINE_NESTED_H

#include "sql_prepared.h"
#include "txn_snapshot.h"

/* What the statement returns. The caller sets the first three members. */
struct routine_rows {
    struct arena *arena; /* of the results; its budget is the statement's */
    uint64_t keep;       /* the maximum number of rows to copy to `values` */
    uint64_t limit;      /* a query stops after this many rows; 0: no limit */
    bool prints_records; /* a column that is a row may be kept as its text; otherwise 0A000 */
    bool returns_rows;
    const struct sql_result_column *columns;
    uint32_t column_count;
    struct sql_datum *values;  /* row by row */
    uint64_t count;            /* of the rows that were returned or written */
    const uint32_t *positions; /* of CALL: for each column, the number of its argument */
};

/* The statement, and the parts of the context that belong to the one around it. */
struct routine_nested {
    struct sql_context *context;
    struct sql_prepared *prepared;
    bool is_volatile;
    struct txn_snapshot snapshot;
    struct sql_statement_frame outer;
    bool hides_rows;
};

/* Binds and authorizes. routine_nested_end must follow, after a failure too. The statement of a
 * volatile function sees all earlier writes, and at READ COMMITTED takes a new snapshot. That of
 * any other function may only read, and sees what its caller sees. */
enum status routine_nested_begin(struct routine_nested *nested, struct sql_context *context,
                                 struct sql_prepared *prepared, bool is_volatile,
                                 struct sql_error *error) MUST_CHECK;
enum status routine_nested_run(struct routine_nested *nested, const struct sql_datum *values,
                               struct routine_rows *rows, struct sql_error *error) MUST_CHECK;
void routine_nested_end(struct routine_nested *nested);

#endif
