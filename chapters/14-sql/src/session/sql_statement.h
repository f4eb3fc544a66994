/* sql_statement.h - one statement, with its limits, its retries and what it gives out. */
#ifndef CAIRN_SQL_STATEMENT_H
#define CAIRN_SQL_STATEMENT_H

#include "sql_prepare.h"
#include "sql_session_internal.h"

/* Every statement stands between these; the end translates a cancel into its error. */
void sql_statement_begin(struct sql_session *session);
enum status sql_statement_end(struct sql_session *session, enum status status,
                              struct sql_error *error) MUST_CHECK;
/* 25P02. */
enum status sql_refuse_failed(struct sql_error *error);

/* From its begin to its end; a failure ends its transaction. */
enum status sql_statement_run(struct sql_session *session,
                              const struct sql_execution_request *request, bool *suspended,
                              char *tag, struct sql_error *error) MUST_CHECK;

/* ---- sql_attempts.c -------------------------------------------------------------------------- */

/* Runs the statement until it succeeds or may not be retried, and commits if that is due. */
enum status sql_attempts_run(struct sql_session *session,
                             const struct sql_execution_request *request, bool *suspended,
                             char *tag, struct sql_error *error) MUST_CHECK;
/* A portal may run in several parts, of which only the first is a call of `prepared`. */
bool sql_attempts_count_as_call(const struct sql_execution_request *request,
                                const struct sql_prepared *prepared);
sql_run_command sql_command_copy, sql_command_execute;

struct sql_run;
/* Fixes what a query that has been started will see, and suspends it before its first row. */
enum status sql_statement_take_snapshot(struct sql_context *context, struct sql_run *run,
                                        struct sql_error *error) MUST_CHECK;

/* ---- sql_output.c ---------------------------------------------------------------------------- */

/* Give to the sink; a row given out ends the time for retries. */
enum status sql_give_columns(struct sql_context *context, const struct sql_prepared *prepared,
                             struct sql_error *error) MUST_CHECK;
enum status sql_give_rows(struct sql_context *context, const struct sql_batch *batch,
                          struct sql_error *error) MUST_CHECK;
/* Takes over the run; a portal keeps it until all rows are given out. */
enum status sql_give_run(struct sql_session *session, const struct sql_execution_request *request,
                         struct sql_run *run, uint64_t *given, bool *suspended,
                         struct sql_error *error) MUST_CHECK;

#endif
