/* sql_planner.h - from a bound statement to a physical plan.
 *
 * By rules: conditions sink to the relation they speak of; equalities and ranges on a prefix of the
 * primary key become the scan's bounds; equalities between relations become hash joins; the key's
 * order replaces sorts; LIMIT reaches down to what can stop early. By cost: sql_planner_order.c
 * compares several join orders, and sql_planner_cost.c makes the other choices. No I/O. */
#ifndef CAIRN_SQL_PLANNER_H
#define CAIRN_SQL_PLANNER_H

#include "sql_binder.h"
#include "sql_plan.h"
#include "sql_profile.h"
#include "sql_switches.h"

/* Plans SELECT, INSERT, UPDATE, DELETE. The plan lives in `arena` and borrows from the bound
 * statement and the catalog; the bound statement's expressions are rewritten and must not be used
 * again.
 *
 * May suspend the coroutine at the pace of the arena, and fails if that is stopped. Other sessions
 * run meanwhile, so the caller keeps the tables' descriptors and statistics pinned. XX000 if the
 * plan fails its check (sql_plan_properties.h). */
enum status sql_plan_statement(struct arena *arena, const struct bound_statement *statement,
                               struct sql_plan **out, struct sql_error *error) MUST_CHECK;

/* The cost, as in sql_plan.cost, of seeking to `spans` and reading `rows` with this scan. */
double sql_plan_read_cost(const struct sql_plan_scan *scan, size_t spans, size_t rows);
/* What one more key costs the side of a join that is looked up in batches; 0 without statistics. */
double sql_plan_key_cost(const struct sql_plan *lookup);
/* The estimated share of its rows that a scan's filter keeps; too low for a secondary index. */
double sql_plan_kept_share(const struct sql_plan *scan);
/* Does only an estimate tell how many entries lie within the scan's bounds? */
bool sql_plan_size_is_unknown(const struct sql_plan_scan *scan);

/* ---- EXPLAIN -------------------------------------------------------------------------------- */

struct sql_explain_options {
    bool costs, verbose, timing;
    const struct bound_statement *statement; /* has the subplans; NULL: they are not shown */
    struct sql_profile *profile;             /* of a run, for ANALYZE; or NULL */
};

/* The tree as PostgreSQL's EXPLAIN prints it: `*lines` are `*count` texts in `arena`. */
void sql_explain(struct arena *arena, const struct sql_plan *plan,
                 struct sql_explain_options options, struct slice **lines, size_t *count);

/* An expression over the columns of one table as pg_get_expr prints it. pretty: without parentheses
 * around the whole, or around what AND joins. */
void sql_print_expr(const struct sql_expr *expr, bool pretty, struct buf *out);
/* What an index goes by, as pg_get_indexdef prints it: a, lower(b), (a + 1). */
void sql_explain_index_column(const struct sql_table *table, const struct sql_index_column *column,
                              bool pretty, struct buf *out);
/* As pg_get_expr shows it; NULL for NULL. */
const char *sql_expr_text(struct arena *arena, const struct sql_expr *expr);
/* The same for a descriptor: calls of stored functions have their marks (sql_overload.h). */
const char *sql_expr_stored_text(struct arena *arena, const struct sql_expr *expr);

#endif
