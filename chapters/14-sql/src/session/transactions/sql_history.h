/* sql_history.h - AS OF SYSTEM TIME: gives a statement or a block a historical transaction.
 *
 * Names and descriptors are read at the same timestamp as the rows, so a query sees the schema of
 * that time, dropped tables included. On the session's coroutine; may suspend. */
#ifndef CAIRN_SQL_HISTORY_H
#define CAIRN_SQL_HISTORY_H

#include "sql_statement.h"

/* Infers the types of the parameters in AS OF SYSTEM TIME and in the options of a feed. */
enum status sql_history_bind(struct sql_prepared *prepared, struct sql_error *error) MUST_CHECK;
/* Evaluates such an expression as text, into the arena. SQL's NULL yields NULL. */
enum status sql_history_evaluate(struct sql_context *context,
                                 const struct sql_execution_request *request,
                                 const struct ast_expr *expr, struct arena *arena, const char **out,
                                 struct sql_error *error) MUST_CHECK;
/* Reads a decimal timestamp, a date and time, or a negative interval. 22007 if it is none of these,
 * 22023 if it is in the future or before 1970, 55000 if a step of the cluster's clock makes it
 * uncertain (cluster_time.h). */
enum status sql_history_parse(struct sql_context *context, const char *text, struct arena *arena,
                              hlc_timestamp *out, struct sql_error *error) MUST_CHECK;
/* Parses a date and time, by default in UTC, or an interval relative to `wall_ns`, into Unix
 * nanoseconds. Fails with 22007 if the text is neither. Pure. */
enum status sql_history_parse_utc(const char *text, uint64_t wall_ns, struct arena *arena,
                                  uint64_t *out_ns, struct sql_error *error) MUST_CHECK;
/* Obtains a timestamp that is above all acknowledged commits. */
enum status sql_history_now(struct sql_context *context, hlc_timestamp *out,
                            struct sql_error *error) MUST_CHECK;

/* Called before any statement is bound or run: replaces the session's transaction if the statement
 * needs another timestamp. 25001 if it is too late for that. */
enum status sql_history_enter(struct sql_session *session,
                              const struct sql_execution_request *request,
                              struct sql_error *error) MUST_CHECK;
/* Implements cluster_logical_timestamp(): returns the transaction's read timestamp as a numeric. */
enum status sql_history_snapshot(struct sql_context *context, struct arena *arena,
                                 struct sql_datum *out, struct sql_error *error) MUST_CHECK;

#endif
