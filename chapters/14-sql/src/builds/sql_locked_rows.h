/* sql_locked_rows.h - the row locks of a job that writes rows, or their entries in a unique index.
 *
 * A READ COMMITTED transaction fails if a row changes while it holds the row's lock. So such a
 * slice locks its rows. It skips those that others have locked, and lists their keys in the job's
 * row. Later slices return to them.
 *
 * Invariants
 *  1. A slice waits for a row only while it holds none, so it is never part of a cycle of row
 *     locks.
 *  2. A key leaves the list only in the transaction that visits its row, or finds it deleted. The
 *     job goes on to its next pass only when the list is empty, whichever node runs it.
 *
 * Functions that return a status suspend. */
#ifndef CAIRN_SQL_LOCKED_ROWS_H
#define CAIRN_SQL_LOCKED_ROWS_H

#include "sql_job.h"

/* Of one slice. */
struct sql_locked_rows {
    const struct sql_job_slice *slice;
    JobDescriptor *job; /* its list of skipped keys is changed, in the slice's arena */
    unsigned flags;     /* from sql_locked_rows_flags */
};

/* The flags with which the job's first pass locks rows, or 0 if it needs no locks. */
unsigned sql_locked_rows_flags(const struct sql_job_slice *slice, const struct sql_job_kind *kind);

/* For sql_walk.select; `arg` is a struct sql_locked_rows. Replaces the page by the latest versions
 * of the rows that it can lock without waiting, and lists the others. Below feature level 9 there
 * is no list, and a locked row is a CONFLICT. */
enum status sql_locked_rows_select(void *arg, const struct txn_row **rows, size_t *count,
                                   struct sql_error *error) MUST_CHECK;

/* Whether the next slice must return to skipped rows: the pass has ended, or the list is long. */
bool sql_locked_rows_are_due(const JobDescriptor *job);
/* Waits for the lock of the first skipped row. Visits it, and those of the next `max_rows` - 1 that
 * are free. */
enum status sql_locked_rows_revisit(struct sql_locked_rows *locked, uint64_t max_rows,
                                    sql_visit_rows visit, void *arg,
                                    struct sql_error *error) MUST_CHECK;

#endif
