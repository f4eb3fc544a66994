/* sql_cursor.h - what SQL itself can do with the session's prepared statements and portals:
 * PREPARE, EXECUTE, DEALLOCATE; DECLARE, FETCH, MOVE, CLOSE.
 *
 * A cursor is a portal. One that may go backwards (SCROLL), or outlives its transaction (WITH
 * HOLD), has all of its rows in memory. */
#ifndef CAIRN_SQL_CURSOR_H
#define CAIRN_SQL_CURSOR_H

#include "sql_statement.h"

sql_run_command sql_command_prepare, sql_command_deallocate, sql_command_declare, sql_command_close;
sql_run_command sql_command_fetch; /* and MOVE */

/* What EXECUTE runs: a request for the prepared statement, with the values in the arena, or in the
 * portal's if a row limit may suspend it. If it has AS OF SYSTEM TIME, the session's transaction is
 * at that time afterwards. */
enum status sql_execute_resolve(struct sql_session *session,
                                const struct sql_execution_request *execute, struct arena *arena,
                                struct sql_execution_request *out,
                                struct sql_error *error) MUST_CHECK;

#endif
