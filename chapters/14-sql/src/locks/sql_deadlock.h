/* sql_deadlock.h - deadlocks that involve advisory locks. sql_locks.h collects the graph. */
#ifndef CAIRN_SQL_DEADLOCK_H
#define CAIRN_SQL_DEADLOCK_H

#include "sql_session_internal.h"

#define SQL_DEADLOCK_SEARCH_NS NS_PER_S /* PostgreSQL's default deadlock_timeout */

/* The transaction in which the session awaits a row lock, or NULL. That of nextval or setval is not
 * the session's own. */
const struct txn *sql_locks_row_waiter(const struct sql_context *context);
/* Describes the locks that the session holds and awaits, for the session list, in `arena`. Never
 * suspends. */
Cairn__SessionLocks *sql_locks_describe(const struct sql_session *session, struct arena *arena);
/* Whether the session is changing the schema, so that a deadlock should fail another waiter. Always
 * false below feature level 10. Never suspends. */
bool sql_locks_is_migration(const struct sql_session *session);
/* Call while the session waits for an advisory lock. Fails with 40P01 if the session is chosen as
 * the victim of a deadlock. Suspends. */
enum status sql_locks_check_deadlock(struct sql_session *session,
                                     struct sql_error *error) MUST_CHECK;

#endif
