/* sql_locking_query.h - keeps a compatible schema change from failing a query that locks rows.
 *
 * At READ COMMITTED, such a query may lock a row that was written under a newer descriptor than its
 * own. A write would be repeated then, but a query may have sent rows already, or be a cursor.
 *
 *  - A query that runs no other statement replaces no row, so it goes on with its descriptor
 *    (txn_let_locks_pass). The change may have been a REVOKE, so it checks its privileges again
 *    before it returns a row that is newer than its snapshot.
 *  - If its functions run statements, the change's fence would refuse those. So the session counts
 *    the query until it ends, and the change waits for that (sql_writer_wait.h). */
#ifndef CAIRN_SQL_LOCKING_QUERY_H
#define CAIRN_SQL_LOCKING_QUERY_H

#include "sql_prepared.h"

/* Embedded in a run. Zero-filled, it stands for any other statement, and the calls do nothing. */
struct sql_locking_query {
    enum { SQL_LOCKING_NONE, SQL_LOCKING_PASSES, SQL_LOCKING_AWAITED } kind;
    struct sql_context *context;
    const struct bound_statement *bound;
    uint32_t role; /* whose privileges were checked */
};

/* Does a query have a locking clause, at any depth? */
bool sql_query_locks_rows(const struct bound_statement *bound);

/* Call for any statement that starts to run. `prepared` must outlive *query. */
void sql_locking_query_begin(struct sql_locking_query *query, struct sql_context *context,
                             const struct sql_prepared *prepared);
/* These two bracket the computation of each batch. The second returns that computation's `status`,
 * or the error of the privilege check. It may suspend. */
void sql_locking_query_enter(const struct sql_locking_query *query);
enum status sql_locking_query_leave(const struct sql_locking_query *query, enum status status,
                                    struct sql_error *error) MUST_CHECK;
/* Call after its last row, and when it is closed. */
void sql_locking_query_end(struct sql_locking_query *query);

#endif
