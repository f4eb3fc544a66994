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

sql_run_command sql_command_copy, sql_command_execute;

/* Give to the sink; a row given out ends the time for retries. */
enum status sql_give_columns(struct sql_context *context, const struct sql_prepared *prepared,
                             struct sql_error *error) MUST_CHECK;
enum status sql_give_rows(struct sql_context *context, const struct sql_batch *batch,
                          struct sql_error *error) MUST_CHECK;

struct sql_run;
/* Fixes what a query that has been started will see, and suspends it before its first row. */
enum status sql_statement_take_snapshot(struct sql_context *context, struct sql_run *run,
                                        struct sql_error *error) MUST_CHECK;

#endif
