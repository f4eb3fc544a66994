/* sql_cursor.h - what SQL itself can do with the session's prepared statements and portals:
 * PREPARE, EXECUTE, DEALLOCATE; DECLARE, FETCH, MOVE, CLOSE.
 *
 * A cursor is a portal. One that may go backwards (SCROLL), or outlives its transaction (WITH
 * HOLD), has all of its rows in memory. */
#ifndef CAIRN_SQL_CURSOR_H
#define CAIRN_SQL_CURSOR_H

#include "sql_statement.h"

bool sql_is_named(enum ast_statement_kind kind);
/* All but EXECUTE. */
enum status sql_named_command(struct sql_session *session,
                              const struct sql_execution_request *request, char *tag,
                              struct sql_error *error) MUST_CHECK;
/* What EXECUTE runs: a request for the prepared statement, with the values in the arena. */
enum status sql_execute_resolve(struct sql_session *session,
                                const struct sql_execution_request *execute, struct arena *arena,
                                struct sql_execution_request *out,
                                struct sql_error *error) MUST_CHECK;
/* The prepared statement whose columns FETCH and EXECUTE return; NULL: no such name, or none. */
const struct sql_prepared *sql_named_result(struct sql_session *session,
                                            const struct ast_statement *statement);

#endif
