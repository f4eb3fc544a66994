/* sql_job_row.h - the catalog row of a job (sql_job.h), and the lease that it holds. The statuses
 * are those of txn.h. */
#ifndef CAIRN_SQL_JOB_ROW_H
#define CAIRN_SQL_JOB_ROW_H

#include "sql_job.h"

#define SQL_JOB_LEASE_NS (5 * NS_PER_S)

/* Reads the row into the arena, with these flags of txn_get. The commit validates the read unless
 * they include TXN_LOOSE. NOT_FOUND; CORRUPT if it cannot be decoded. Suspends. */
enum status sql_job_read(struct txn *txn, uint64_t id, unsigned flags, struct arena *arena,
                         JobDescriptor **out, struct error *error) MUST_CHECK;
/* Gives this node a new lease in `job`, and writes the row. Never suspends. */
enum status sql_job_write(struct sql_server *server, struct txn *txn, JobDescriptor *job,
                          struct error *error) MUST_CHECK;
/* Whether the lease of the job's node has not expired yet. */
bool sql_job_is_leased(const struct sql_server *server, const JobDescriptor *job);
/* Whether the job is being undone, or has been. */
bool sql_job_has_failed(const JobDescriptor *job);
/* Fails as sql_alter_refuse_busy does if, in the snapshot of `txn`, a job on the table has failed
 * and is not undone yet. `txn` should only read, because its commit would depend on every job. */
enum status sql_job_refuse_undoing(struct txn *txn, uint64_t table_id,
                                   struct sql_error *error) MUST_CHECK;

#endif
