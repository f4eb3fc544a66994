/* sql_transaction.h - the session's transaction, and the statements that begin and end it. */
#ifndef CAIRN_SQL_TRANSACTION_H
#define CAIRN_SQL_TRANSACTION_H

#include <stdio.h>

#include "sql_ast.h"
#include "sql_session_internal.h"

/* The session's transaction; begins one if there is none. */
struct txn *sql_transaction(struct sql_session *session);
/* table: the one written by the statement that commits at once; NULL: unknown. For the error when a
 * key exists. */
enum status sql_transaction_commit(struct sql_session *session, const struct sql_table *table,
                                   struct sql_error *error) MUST_CHECK;
void sql_transaction_rollback(struct sql_session *session);
/* Drops the transaction: to be begun again. */
void sql_transaction_restart(struct sql_session *session);
/* Drops the transaction, which has written nothing, and begins one that reads at `as_of`; 0: at the
 * present. */
void sql_transaction_replace(struct sql_session *session, hlc_timestamp as_of);
/* A statement failed: the implicit transaction is gone, an open block is failed. */
void sql_transaction_fail(struct sql_session *session);

/* Is the statement a transaction by itself? `last`: no other follows before the commit. */
static inline bool sql_is_alone(const struct sql_session *session, bool last) {
    return session->state == TRANSACTION_IDLE && last && session->statements_done == 0;
}

/* BEGIN, COMMIT, ROLLBACK, SAVEPOINT, SET TRANSACTION. */
bool sql_is_transaction_command(const struct ast_statement *statement);
/* Those that a failed transaction takes. */
bool sql_ends_failure(const struct ast_statement *statement);
enum status sql_transaction_command(struct sql_session *session,
                                    const struct ast_statement *statement, char *tag,
                                    struct sql_error *error) MUST_CHECK;
static inline void sql_set_tag(char *tag, const char *text) {
    snprintf(tag, SQL_TAG_MAX, "%s", text);
}
void sql_notice(struct sql_session *session, enum sql_notice_severity severity,
                const char *sqlstate, const char *message);

#endif
