/* sql_spans.h - from a scan's bounds to what is to be read, at the start of an execution.
 *
 * Pure: evaluates runtime constants, then sorts. Knows nothing of how keys are encoded: a span is
 * said in values of the key columns, and the reader encodes them. */
#ifndef CAIRN_SQL_SPANS_H
#define CAIRN_SQL_SPANS_H

#include "sql_plan.h"

enum { SQL_SPANS_MAX = 1000000 }; /* of one scan: the product of its lists; above: 54000 */

/* Entries that start with `prefix` (values of the index's first columns, of these columns' types)
 * and whose next column lies between low and high. A NULL bound is none; if the scan has bounds
 * there, the column is not NULL either. */
struct sql_span {
    const struct sql_datum *prefix;
    uint32_t prefix_count;
    const struct sql_datum *low;
    const struct sql_datum *high;
    bool low_inclusive, high_inclusive;
    const struct sql_datum *low_next, *high_next; /* as in the bounds: only spare work */
};

/* Whether the last of bounds->equal multiplies other lists by an unknown factor, because an array
 * is involved. If the product is too large, the spans omit that list. So its condition must remain
 * a filter, and no bound may follow it. */
bool sql_spans_may_widen(const struct sql_index *index, const struct sql_scan_bounds *bounds);

/* In the order of the index, disjoint; count 0: nothing can match. Values of text live
 * as long as context->arena or the plan. Fails as evaluation does. The search of an inverted index
 * has one span, whose prefix holds its operands. It first tests the guards (sql_guards.h), unless
 * the scan is a lookup, whose caller does that once for many rows. */
enum status sql_spans_compute(struct arena *arena, const struct sql_plan_scan *scan,
                              struct sql_eval_context *context, struct sql_span **out,
                              size_t *count, struct sql_error *error) MUST_CHECK;

/* A generous estimate of the rows in a span of the primary key; infinite if there is none. */
double sql_span_rows(const struct sql_plan_scan *scan, const struct sql_span *span);

/* Of a lookup: the spans of several rows, which differ in their prefixes alone. Sorts them and
 * leaves each place once; returns how many that are. */
size_t sql_spans_merge(struct sql_span *spans, size_t count);
/* The same, letting others run. If the pace is stopped, spans may be missing. */
size_t sql_spans_merge_at(struct pace *pace, struct sql_span *spans, size_t count);
/* The one of the merged spans that has the prefix of `wanted`; or NULL. */
const struct sql_span *sql_spans_find(const struct sql_span *spans, size_t count,
                                      const struct sql_span *wanted);

#endif
