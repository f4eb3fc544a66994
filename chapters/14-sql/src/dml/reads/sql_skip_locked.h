/* sql_skip_locked.h - what one execution reads for its clauses with SKIP LOCKED (txn_candidates.h).
 *
 * A worker that takes the first free job has read a page of candidates, but its answer depends only
 * on those before that job. So if a scan feeds the lock directly, and is closed before its end, the
 * rest of the index is exempt from validation too. Nothing here suspends. */
#ifndef CAIRN_SQL_SKIP_LOCKED_H
#define CAIRN_SQL_SKIP_LOCKED_H

#include "sql_plan.h"
#include "txn_candidates.h"

/* Embedded in the source; zero-filled, it is empty. */
struct sql_skip_locked {
    struct txn_candidates *set;         /* NULL: no such scan, or its level validates none */
    uint64_t scans;                     /* that have contributed to the set */
    const struct sql_plan_scan *direct; /* whose rows the last lock tried, in the scan's order */
};

/* Both take a scan with `skips_locked`. `is_exhausted`: it has returned all of its rows. */
void sql_skip_locked_open_scan(struct sql_skip_locked *skip, struct txn *txn);
void sql_skip_locked_close_scan(struct sql_skip_locked *skip, const struct sql_plan_scan *scan,
                                bool is_exhausted);
/* Call it when a LOCK node with SKIP LOCKED tries rows. */
void sql_skip_locked_note_lock(struct sql_skip_locked *skip, const struct sql_plan_lock *lock);
/* Leaves the validation to the transaction's read set, and empties the struct. */
void sql_skip_locked_end(struct sql_skip_locked *skip);

#endif
