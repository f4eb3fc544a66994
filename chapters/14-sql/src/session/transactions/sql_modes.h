/* sql_modes.h - the modes of a transaction: its isolation level, and whether it may write.
 *
 * PostgreSQL has four ways to say them: BEGIN, SET TRANSACTION, SET SESSION CHARACTERISTICS, and
 * settings (transaction_isolation, default_transaction_isolation; ..._read_only). All end here.
 * Nothing suspends. */
#ifndef CAIRN_SQL_MODES_H
#define CAIRN_SQL_MODES_H

#include "sql_ast.h"
#include "sql_context.h"
#include "sql_session.h"

/* ---- of the transaction ---------------------------------------------------------------------- */

/* A transaction has ended. The next one, a block or not, starts with the session's defaults. */
void sql_modes_reset(struct sql_session *session);
/* What `modes` leaves open stays as it is. 25001: a query has run, it is too late. */
enum status sql_modes_set(struct sql_session *session, const struct ast_transaction *modes,
                          struct sql_error *error) MUST_CHECK;
/* The session's transaction is new, or has other modes than before. */
void sql_modes_apply(const struct sql_session *session);
/* A statement is about to run. 25006: it writes, or its WITH does, and may not. READ ONLY admits
 * one that writes only temporary tables. */
enum status sql_modes_check(struct sql_session *session, const struct ast_statement *statement,
                            bool writes_in_with, bool only_temporary,
                            struct sql_error *error) MUST_CHECK;
/* A statement has succeeded. At READ COMMITTED, the transaction's GC hold no longer covers the
 * snapshots so far, unless a portal is still reading. */
void sql_modes_end_statement(struct sql_session *session);
/* Counts as a query: the isolation level and the snapshot can no longer be replaced. */
void sql_modes_note_query(struct sql_session *session);
/* A transaction with these modes has failed. If that is a serialization failure, and the
 * transaction was serializable by default, the hint says how to change the default. */
void sql_modes_advise(const struct sql_context *context, struct sql_modes modes,
                      struct sql_error *error);

/* ---- as settings ----------------------------------------------------------------------------- */

/* For blocks to come. */
enum status sql_modes_set_default(struct sql_session *session, const struct ast_transaction *modes,
                                  struct sql_error *error) MUST_CHECK;
/* Spells a value as PostgreSQL shows it; 22023: there is no such value. Leaves alone what belongs
 * to other settings. */
enum status sql_modes_spell(const char *setting, const char **value,
                            struct sql_error *error) MUST_CHECK;
/* A default, or another setting, has this value now. */
void sql_modes_default_changed(struct sql_session *session, const char *setting, const char *value);
/* transaction_isolation and transaction_read_only are those of the transaction. Values are
 * spelt. */
enum status sql_modes_set_named(struct sql_session *session, const char *setting, const char *value,
                                struct sql_error *error) MUST_CHECK;
const char *sql_modes_show(const struct sql_session *session, const char *setting);

#endif
