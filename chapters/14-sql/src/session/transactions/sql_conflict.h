/* sql_conflict.h - names the table and key of a serialization failure.
 *
 * The range that refuses a transaction reports one key that another transaction has written. That
 * key may belong to a table which the client cannot read, but which a view, a foreign key or a
 * SECURITY DEFINER function has used. So it is shown only to a role that has SELECT on the table.
 * Only the error that ends a client's statement is described: no function can catch it, and the
 * current role is then the session's own. */
#ifndef CAIRN_SQL_CONFLICT_H
#define CAIRN_SQL_CONFLICT_H

#include "sql_error.h"

struct sql_session;

/* Keeps the key on which the session's transaction has failed, if any. Call it before that
 * transaction is freed. Never suspends. */
void sql_conflict_remember(struct sql_session *session);
/* Adds the DETAIL if `error` is a conflict on a row. Call it before the settings of the failed
 * transaction are undone, because SET LOCAL ROLE still applies. May suspend. */
void sql_conflict_describe(struct sql_session *session, struct sql_error *error);

#endif
