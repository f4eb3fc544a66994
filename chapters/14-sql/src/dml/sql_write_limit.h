/* sql_write_limit.h - how much a session's transaction may write. Nothing here suspends. */
#ifndef CAIRN_SQL_WRITE_LIMIT_H
#define CAIRN_SQL_WRITE_LIMIT_H

#include "sql_context.h"

/* For txn_buffer_set_limit: most of the session's memory, but from 64 MiB to 1 GiB. */
size_t sql_write_limit(const struct sql_context *context);
/* Before a statement: stops charging the session for writes that were undone or replaced. */
void sql_write_limit_refund(struct sql_context *context);
/* Adds a hint to an error that the size of the transaction has caused. */
void sql_write_limit_advise(const struct sql_context *context, struct sql_error *error);

#endif
