/* sql_moves.h - rows whose primary key changes while a READ COMMITTED statement runs.
 *
 * Such a row is deleted under its old key and inserted under the new one. A statement that locks
 * the old key finds nothing there, or another row, and must not conclude that its row is gone. So
 * the writer leaves a marker (txn_marker.h) under the table's index ID 0, which no index has. A
 * statement that finds a marker newer than its snapshot is restarted. */
#ifndef CAIRN_SQL_MOVES_H
#define CAIRN_SQL_MOVES_H

#include "sql_context.h"

/* Call for each updated row; the arrays have all columns. Writes a marker if the primary key has
 * changed. Returns TOO_LARGE if that exceeds the transaction's write limit. Never suspends. */
enum status sql_moves_note(struct sql_context *context, const struct sql_table *table,
                           const struct sql_datum *old_row, const struct sql_datum *new_row,
                           struct sql_error *error) MUST_CHECK;

/* The state of one statement's checks. */
struct sql_moves {
    uint64_t table_id; /* whose markers were checked, up to `until` */
    hlc_timestamp until;
};

/* Call after locking rows of the table. Reports SQL_EVENT_ROW_MISSED if the statement may have
 * missed a row. May suspend, but only if a locked row has changed. */
enum status sql_moves_check(struct sql_moves *moves, struct sql_context *context,
                            const struct sql_table *table, struct sql_error *error) MUST_CHECK;

/* CONFLICT if it may have missed a row. A query calls it before it returns rows. A write calls
 * it at its end, so that one attempt locks all rows. */
enum status sql_moves_verdict(const struct sql_context *context,
                              struct sql_error *error) MUST_CHECK;

#endif
