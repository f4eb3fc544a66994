/* sql_transaction.h - the session's transaction, and the statements that begin and end it. */
#ifndef CAIRN_SQL_TRANSACTION_H
#define CAIRN_SQL_TRANSACTION_H

#include "sql_session_internal.h"
#include "sql_statement_table.h"

/* Begins the session's transaction; it has none. Most callers want sql_transaction. */
struct txn *sql_transaction_begin(struct sql_session *session);
/* table: the one written by the statement that commits at once; NULL: unknown. For the error when a
 * key exists. After a failure, the caller undoes the settings. */
enum status sql_transaction_commit(struct sql_session *session, const struct sql_table *table,
                                   struct sql_error *error) MUST_CHECK;
void sql_transaction_rollback(struct sql_session *session);
/* Ends one that has only bound a statement. Portals that were bound before it stay. */
void sql_transaction_discard(struct sql_session *session);
/* Drops the transaction: to be begun again. */
void sql_transaction_restart(struct sql_session *session);
/* Drops the transaction, which has written nothing, and begins one that reads at `as_of`; 0: at the
 * present. */
void sql_transaction_replace(struct sql_session *session, hlc_timestamp as_of);
/* A statement failed: the implicit transaction is gone, an open block is failed. */
void sql_transaction_fail(struct sql_session *session);

/* After BEGIN, or among several statements of one simple query. */
bool sql_command_is_in_block(const struct sql_command *command);
/* BEGIN; COMMIT and ROLLBACK; SET TRANSACTION; SET SESSION CHARACTERISTICS. */
sql_run_command sql_command_begin, sql_command_end, sql_command_set_transaction,
    sql_command_set_defaults;

#endif
