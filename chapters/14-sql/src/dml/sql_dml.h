/* sql_dml.h - INSERT, UPDATE and DELETE, by themselves or in WITH. */
#ifndef CAIRN_SQL_DML_H
#define CAIRN_SQL_DML_H

#include "sql_run.h"

/* Runs one to its end, or a query whose WITH writes. *returned: the rows that it returns, to be
 * freed; NULL: it returns none. If the commit follows at once (request->last, and no block is
 * open), a duplicate key may be found there: txn_put_absent without TXN_IMMEDIATE. */
enum status sql_dml_execute(struct sql_context *context,
                            const struct sql_execution_request *request, uint64_t *rows,
                            struct sql_run **returned, struct sql_error *error) MUST_CHECK;

#endif
