/* sql_savepoint.h - SAVEPOINT, ROLLBACK TO and RELEASE: places in a transaction block to go back
 * to.
 *
 * A savepoint remembers where the block's writes, settings and portals stood. Going back undoes
 * what came later, and a failed transaction goes on; what was read stays read, and locks stay held.
 * A transaction that has lost against another one (40001, 40P01) cannot go on from anywhere. */
#ifndef CAIRN_SQL_SAVEPOINT_H
#define CAIRN_SQL_SAVEPOINT_H

#include "sql_statement_table.h"

sql_run_command sql_command_savepoint, sql_command_rollback_to, sql_command_release;

/* A savepoint within a statement, for an exception block; there need be no transaction block. `end`
 * must follow a successful `begin`, and with `undo` it first rolls back. The transaction must then
 * be alive. */
enum status sql_savepoint_begin(struct sql_session *session, struct sql_error *error) MUST_CHECK;
enum status sql_savepoint_end(struct sql_session *session, bool undo,
                              struct sql_error *error) MUST_CHECK;

/* The transaction block is over, however it ended. */
void sql_savepoints_forget(struct sql_session *session);
/* The block's transaction is begun anew: nothing had been written. */
void sql_savepoints_restart(struct sql_session *session);

/* When the latest was made; 0: there is none, or nothing had been written before. */
txn_savepoint_id sql_savepoint_latest(const struct sql_session *session);

#endif
