/* sql_selectivity_internal.h - the fraction of a table's rows that meet a condition, for the cost
 * model. */
#ifndef CAIRN_SQL_SELECTIVITY_INTERNAL_H
#define CAIRN_SQL_SELECTIVITY_INTERNAL_H

#include "sql_planner_internal.h"

#define FILTER_FRACTION (1.0 / 3.0) /* of a condition about which nothing is known */
#define PAGE_ROWS 50.0              /* a LIMIT or OFFSET that is not known yet */

static inline double larger(double a, double b) { return a > b ? a : b; }
static inline double smaller(double a, double b) { return a < b ? a : b; }

/* Returns the value of a constant that is not NULL; returns NULL for any other expression. */
static inline const struct sql_datum *known(const struct sql_expr *value) {
    bool constant = value != NULL && value->kind == SQL_EXPR_CONST && !value->constant.is_null;
    return constant ? &value->constant : NULL;
}

/* Estimates the fraction of rows that meet `condition`, which refers to the scan's output, or to
 * the table's columns if the scan has no output yet. A NULL condition is always true. */
double selectivity_of_condition(const struct sql_plan_scan *scan, struct sql_expr *condition);
/* The selectivity of the equalities among the scan's bounds. */
double selectivity_of_equalities(const struct sql_plan_scan *scan);
/* The selectivity of the scan's other bounds: ranges, IS NOT NULL, or the search of an inverted
 * index. */
double selectivity_of_ranges(const struct sql_plan_scan *scan);
/* Combines `bounded`, the selectivity of the bounds, with that of a partial index's predicate. */
double selectivity_with_predicate(const struct sql_plan_scan *scan, double bounded);
/* Is the only bound an upper one that lies above the histogram of a column with many values? */
bool selectivity_ends_beyond_histogram(const struct sql_plan_scan *scan);
/* Does a bound lack statistics, or have a value that is known only at execution? */
bool selectivity_is_guess(const struct sql_plan_scan *scan);

#endif
