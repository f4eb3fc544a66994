/* sql_writer_wait.h - a schema change waits for a table's writers before it raises the fence.
 *
 * A fence fails every open transaction that has written the table, and applications at READ
 * COMMITTED do not expect to retry. A plain lock would prevent that, but would queue all new
 * writers behind the longest open one. So the change works in rounds:
 *
 *  1. It waits for the present READ COMMITTED writers. It claims nothing, so later writers pass.
 *  2. It takes EXCLUSIVE (sql_table_locks.h), and holds it until the commit.
 *  3. If that is not granted soon, it withdraws, and allows twice the time in the next round.
 *
 * Correctness rests on the fence alone. So the change goes on without the lock after 30 rounds, in
 * a deadlock, or if it cannot make a claim.
 *
 * Every commit waits. A change that locks the row of a table's sequence waits before that, because
 * the writers may still call nextval.
 *
 * Both functions run within a statement, and suspend. They fail with 55P03 if one wait exceeds
 * lock_timeout, and with CANCELLED. */
#ifndef CAIRN_SQL_WRITER_WAIT_H
#define CAIRN_SQL_WRITER_WAIT_H

#include "sql_session_internal.h"

/* Waits for the writers of all tables whose fences the transaction raises. Does nothing in a step
 * of a job, which must wait before it locks the job's row, with the next function. */
enum status sql_writer_wait_for_fenced(struct sql_context *context,
                                       struct sql_error *error) MUST_CHECK;
enum status sql_writer_wait_for_table(struct sql_context *context, uint64_t table_id,
                                      struct sql_error *error) MUST_CHECK;

#endif
