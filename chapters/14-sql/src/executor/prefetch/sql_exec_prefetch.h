/* sql_exec_prefetch.h - reads the rows of a correlated query for many outer rows at a time.
 *
 *   SELECT ... FROM customer c, LATERAL (SELECT ... FROM orders o, LATERAL (SELECT ... FROM item i
 *       WHERE i.order_id = o.id) x WHERE o.customer_id = c.id ORDER BY o.day LIMIT 5) y
 *
 * By itself, a LATERAL query or a subquery makes a round trip in each scan for each outer row.
 * Instead, its caller shows this module the outer rows that come next, a window of them at a time.
 * A second executor, the rehearsal, finds the spans that each scan will ask for, and they are read
 * together. It then runs the part that drives a nested query over those rows (here the sort and the
 * limit), which yields that query's outer rows, and so on, level by level.
 *
 * Invariants
 *  1. The query still runs once for each outer row, on the same rows in the same order. A scan only
 *     finds its first page in memory. A wrong guess costs time, and nothing else.
 *  2. The rehearsal evaluates nothing that has side effects, and its errors are ignored.
 *  3. Prefetching takes no locks, and a page counts as read only once its scan has used it.
 *  4. A scan whose pages go unused, or are too large, is no longer prefetched. */
#ifndef CAIRN_SQL_EXEC_PREFETCH_H
#define CAIRN_SQL_EXEC_PREFETCH_H

#include "sql_exec_internal.h"

struct sql_prefetch; /* of one correlated query; it ends with the execution */

/* The outer row for which the query is about to run, and those after it. */
struct sql_outer_rows {
    const struct sql_column *const *values; /* by slot; NULL: the same for all rows */
    struct sql_selection rows;
    uint32_t current; /* position in `rows` */
    uint64_t demand;  /* rows for which it will probably run, with the current one */
    /* Will the query not run for this row, because its answer is known? May be NULL. */
    bool (*is_answered)(void *arg, uint32_t row);
    void *arg;
};

/* `plan` reads the outer values of these slots. NULL if the execution cannot prefetch. */
struct sql_prefetch *sql_prefetch_new(struct sql_exec *exec, const struct sql_plan *plan,
                                      const uint32_t *slots, uint32_t slot_count);
/* Call it before each run, once the slots have their values. `prefetch` may be NULL. May suspend,
 * and fails only if the statement cannot go on. */
enum status sql_prefetch_before_run(struct sql_prefetch *prefetch,
                                    const struct sql_outer_rows *outer,
                                    struct sql_error *error) MUST_CHECK;
/* After the execution's cursors are closed. */
void sql_prefetch_end_all(struct sql_exec *exec);

#endif
