/* sql_statement.h - one statement, with its limits, its retries and what it gives out. */
#ifndef CAIRN_SQL_STATEMENT_H
#define CAIRN_SQL_STATEMENT_H

#include "sql_prepare.h"

/* Every statement stands between these; the end translates a cancel into its error. */
void sql_statement_begin(struct sql_session *session);
/* Its client may have taken its time: what it waits for next has all of the time again that there
 * is to find a leader. */
void sql_statement_go_on(struct sql_session *session);
enum status sql_statement_end(struct sql_session *session, enum status status,
                              struct sql_error *error) MUST_CHECK;
/* A statement's budget, below the session's own or another statement's of it. */
void sql_statement_budget(const struct sql_session *session, struct budget *parent,
                          struct budget *out);
/* CONFLICT if a table that the statement was planned with, and in which it looked for nothing, is
 * not what the plan takes it for. Where it did look, it has been told. */
enum status sql_statement_check(struct sql_session *session, struct sql_error *error) MUST_CHECK;
/* What a failed statement ends with: its own status; or CONFLICT (try again) if it was judged by a
 * catalog that is out of date. */
enum status sql_statement_confirm(struct sql_session *session, enum status status,
                                  struct sql_error *error) MUST_CHECK;
/* 25P02. */
enum status sql_refuse_failed(struct sql_error *error);

struct sql_execution_request {
    struct sql_prepared *prepared;
    const struct sql_datum *values;
    struct budget *memory;       /* of the execution */
    bool describe;               /* tell the sink the columns */
    bool last;                   /* outside a block: commit when it is done */
    struct sql_portal *portal;   /* NULL: all rows at once */
    uint64_t max_rows;           /* 0: all */
    struct sql_profile *profile; /* for EXPLAIN ANALYZE; or NULL */
};
/* From its begin to its end; a failure ends its transaction. */
enum status sql_statement_run(struct sql_session *session,
                              const struct sql_execution_request *request, bool *suspended,
                              char *tag, struct sql_error *error) MUST_CHECK;

/* Give to the sink; a row given out ends the time for retries. */
enum status sql_give_columns(struct sql_session *session, const struct sql_prepared *prepared,
                             struct sql_error *error) MUST_CHECK;
enum status sql_give_rows(struct sql_session *session, const struct sql_batch *batch,
                          struct sql_error *error) MUST_CHECK;

#endif
