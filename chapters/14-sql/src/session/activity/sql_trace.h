/* sql_trace.h - the root span of a statement (trace.h). On the session's coroutine. */
#ifndef CAIRN_SQL_TRACE_H
#define CAIRN_SQL_TRACE_H

#include "sql_session.h"
#include "trace.h"

/* Starts the span; call it after sql_statement_begin. Returns NULL if the statement is not
 * sampled. */
struct trace_span *sql_trace_begin(struct sql_session *session, struct slice text);
/* Ends the span `root`, which may be NULL. Of an error, only the SQLSTATE is recorded. */
void sql_trace_end(struct sql_session *session, struct trace_span *root, enum status status,
                   const struct sql_error *error);

#endif
