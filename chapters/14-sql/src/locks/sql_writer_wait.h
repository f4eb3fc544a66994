/* sql_writer_wait.h - a schema change waits for the writers that its fence would fail.
 *
 * Applications at READ COMMITTED do not expect to retry. A compatible change spares them
 * (SQL_SPARE_WRITERS), and a job then waits only for those that began before it. Any other change
 * waits for the present writers too, and then queues for EXCLUSIVE like any lock.
 *
 * Correctness rests on the fence alone. So a change that cannot make a claim goes on without.
 *
 * Every commit waits. A change that locks the row of a table's sequence waits before that, because
 * the writers may still call nextval.
 *
 * The functions run within a statement, and suspend. They fail as sql_table_locks_request does. */
#ifndef CAIRN_SQL_WRITER_WAIT_H
#define CAIRN_SQL_WRITER_WAIT_H

#include "sql_session_internal.h"

/* Waits until the table's present READ COMMITTED writers have ended. Holds nobody up. */
enum status sql_writer_wait_for_earlier(struct sql_context *context, uint64_t table_id,
                                        struct sql_error *error) MUST_CHECK;
/* Both keep writers out until the transaction ends: of all tables whose fences it raises without
 * sparing them, or of one. A step of a job calls the first before it locks the job's row. */
enum status sql_writer_wait_for_fenced(struct sql_context *context,
                                       struct sql_error *error) MUST_CHECK;
enum status sql_writer_wait_for_table(struct sql_context *context, uint64_t table_id,
                                      struct sql_error *error) MUST_CHECK;

#endif
