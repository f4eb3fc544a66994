/* sql_copy.h - COPY: rows of a statement to the client, or rows of the client to a table.
 *
 * COPY TO runs a query whose rows are given out in another format; COPY FROM an INSERT whose rows
 * the client sends. It is atomic. Into an empty table it may have any size (sql_load.h); otherwise
 * sql_write_limit and the session's memory are its limits. */
#ifndef CAIRN_SQL_COPY_H
#define CAIRN_SQL_COPY_H

#include "sql_exec.h"
#include "sql_prepared.h"

/* Reads the options and tells the client to begin. Once: a statement that is repeated goes on with
 * context->frame.copy, or fails with 40001 if it would now send other columns. */
enum status sql_copy_start(struct sql_context *context, const struct sql_execution_request *request,
                           struct sql_error *error) MUST_CHECK;
/* The statement has ended with this status, and perhaps a tag. If it was a COPY, so is its tag. */
enum status sql_copy_finish(struct sql_context *context, enum status status, char *tag,
                            struct sql_error *error) MUST_CHECK;

enum status sql_copy_give(struct sql_context *context, const struct sql_batch *batch,
                          struct sql_error *error) MUST_CHECK;
bool sql_copy_is_binary(const struct sql_context *context);
/* The next rows that the client has sent, with values in the arena; none at the end. */
enum status sql_copy_receive(struct sql_context *context, struct arena *arena,
                             struct sql_batch *batch, struct sql_error *error) MUST_CHECK;
/* For the data of the COPY under way; NULL if it needs no conversion. */
struct sql_converter *sql_copy_converter(const struct sql_context *context);

#endif
