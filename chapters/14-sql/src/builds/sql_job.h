/* sql_job.h - changes of a table that go over all of its rows while others write them.
 *
 * A job is a row of the catalog, added by the transaction that begins the change. Its work is done
 * in slices: each is a transaction that treats some rows and notes how far it has come. The
 * statement that began the job does this itself. If nothing was heard of it for a while (its node
 * is gone), another node goes on from there; should two be at it, each slice of one is a conflict
 * for the other, and a node that has adopted the job gives way. So the lease saves work, and no
 * clock has to be right.
 *
 * The change spares open writers (SQL_SPARE_WRITERS). So the job first waits for those, and raises
 * a fence that fails any that it has missed. Its last step and its undo may spare writers again.
 *
 * A row that conforms to the change stays so, because every writer maintains what is write-only
 * (sql_catalog.h). So a job skips rows that are appended after its start, and a slice that only
 * reads conflicts with nobody. Such slices save their progress about once a second.
 *
 * A slice that only builds indexes may be a sorted run of many transactions (sql_sorted_build.h).
 * One that fills a column locks its rows (sql_locked_rows.h).
 *
 * What there is to do is a row in a table of kinds. A job that finds that it cannot be done takes
 * the change back. So does one for which the disk stays full; the undo may use the disk's reserve.
 *
 * The undo may have to wait for table locks. A client that has a lock_timeout, or whose statement
 * was cancelled, is not kept waiting for those: the failure is recorded in the job's row, and the
 * node that adopts the job undoes it. A job with a recorded failure never completes.
 *
 * Runs on a coroutine. */
#ifndef CAIRN_SQL_JOB_H
#define CAIRN_SQL_JOB_H

#include "sql_catalog.pb-c.h"
#include "sql_context.h"
#include "sql_walk.h"

/* One transaction of a job, for its kind. */
struct sql_job_slice {
    struct sql_context *context; /* the client's, or else one of its own */
    const struct sql_table *table;
    uint32_t object_id;
    struct arena *arena; /* of the slice */
};

struct sql_job_kind {
    const char *name;
    /* What treats a page of rows in this walk over the table, from 0; NULL: no walk is left. Its
     * `arg` is the slice. It returns NOT_FOUND if somebody has dropped what the job is about, and
     * INVALID if the job cannot be done. */
    sql_visit_rows (*pass)(const struct sql_table *table, uint32_t number);
    /* All rows are done: makes the change public. */
    enum status (*finish)(struct sql_job_slice *slice, struct sql_error *error);
    enum status (*undo)(struct sql_job_slice *slice, struct sql_error *error);
};

/* Each in the file of what it builds. This folder knows them only through sql_upcalls.h. */
extern const struct sql_job_kind sql_job_create_index, sql_job_alter_table, sql_job_reindex;

/* Whether adding this column may give the existing rows a value other than NULL. */
static inline bool sql_column_has_default(const struct sql_table_column *column) {
    return column->default_text || column->domain || column->generation != AST_DEFAULTED ||
           column->sequence_id != 0;
}

/* Is this one of the indexes that the job fills? */
bool sql_job_builds(const struct sql_job_slice *slice, const struct sql_job_kind *kind,
                    const struct sql_index *index);

/* Commits the session's transaction together with a new job, and does the job. CANCELLED, INVALID:
 * the change was taken back, or is certain to be. UNKNOWN_OUTCOME: other nodes will go on with it.
 */
enum status sql_job_run(struct sql_context *context, const struct sql_job_kind *kind,
                        uint64_t table_id, uint32_t object_id, const char *what,
                        struct sql_error *error) MUST_CHECK;
/* Undoes a job, whichever node runs it, independently of the session's transaction. Its worker
 * stops after the current slice. 42704, 42501, 55000: it has completed. UNKNOWN_OUTCOME. */
enum status sql_job_cancel(struct sql_context *context, uint64_t id,
                           struct sql_error *error) MUST_CHECK;
/* Takes over one of which nothing was heard, and runs it. NOT_FOUND: all are finished. BUSY:
 * those that are not are in good hands. Also forgets old ones. */
enum status sql_job_adopt(struct sql_server *server) MUST_CHECK;
/* All, oldest first, in the arena. */
enum status sql_job_list(struct txn *txn, struct arena *arena, JobDescriptor ***jobs, size_t *count,
                         struct error *error) MUST_CHECK;

#endif
