/* sql_source.h - tables as the executor reads them: through a transaction.
 *
 * Spans of key values become keys (row_codec.h). Points are read many at a time, one round trip a
 * page; ranges likewise, many to a cursor, in the scan's direction. Runs on a coroutine; pages
 * are valid until the next call for the same cursor, whatever else is awaited meanwhile. */
#ifndef CAIRN_SQL_SOURCE_H
#define CAIRN_SQL_SOURCE_H

#include "sql_context.h"
#include "sql_exec.h"
#include "sql_moves.h"
#include "sql_skip_locked.h"
#include "txn_locks.h"

/* Embedded in its owner, which keeps both alive as long as cursors are open. */
struct sql_source {
    struct sql_context *context; /* for tables that are computed (sql_system.h) */
    struct txn *txn;
    struct budget *memory;
    /* Of what its transaction has written it sees only what is older; NULL: all that was written
     * before a scan was opened, and by their keys the newest rows. */
    const txn_savepoint_id *since;
    /* The target of the running UPDATE or DELETE: */
    unsigned write_flags;            /* of its locking reads */
    bool locks_late;                 /* a LOCK node locks its rows, and the scan does not */
    const struct sql_plan *filtered; /* its scan, if validated by its filter (txn_filter.h) */
    unsigned filter_flags;
    /* The only scan so far looks up one primary key, or has locked a row under each of several. A
     * row that has moved is then either among these, or no longer wanted. */
    bool by_keys;
    bool has_scanned;
    bool validates_reads; /* a change of a row that was read, used or not, may be a conflict */
    bool may_pause;       /* the client may stop fetching after any row */
    bool never_queues;    /* the statement has NOWAIT or SKIP LOCKED (txn_queue_rescan) */
    struct sql_moves moves;
    struct sql_skip_locked skip_locked; /* the owner ends it after it has closed the cursors */
};

/* The seam for sql_exec_open; its context is `source`. */
struct sql_row_source sql_source_rows(struct sql_source *source);

#endif
