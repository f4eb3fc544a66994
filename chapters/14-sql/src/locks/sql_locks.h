/* sql_locks.h - who holds and awaits locks in the cluster: for pg_locks, pg_blocking_pids, and
 * deadlocks that involve advisory or table locks.
 *
 * Gateways report their sessions' advisory and table locks, and name the ranges whose leaders are
 * then asked about row locks. The result is not an atomic snapshot. */
#ifndef CAIRN_SQL_LOCKS_H
#define CAIRN_SQL_LOCKS_H

#include "sql_context.h"
#include "txn_locks.h"

struct sql_locks {
    Cairn__SessionActivity **sessions; /* each with `locks`; sorted by transaction id */
    size_t session_count;
    struct lock_info *rows;
    size_t row_count;
};

/* Collects the cluster's locks into `arena`. Call it within a statement of `context`; it suspends.
 * With `waits_only`, it omits granted row locks, and does not warn about nodes that do not
 * answer. */
enum status sql_locks_collect(struct sql_context *context, bool waits_only, struct arena *arena,
                              struct sql_locks *out, struct sql_error *error) MUST_CHECK;
/* The same with `waits_only`, for sessions that are already listed with their locks. It takes over
 * their array. If a range fails to answer within the request of `txn`, row locks are missing. */
void sql_locks_collect_waits(const Cairn__SessionList *list, struct txn *txn, struct arena *arena,
                             struct sql_locks *out);
/* Returns the session that runs `txn`; NULL if that is not the transaction of a client session. */
const Cairn__SessionActivity *sql_locks_owner(const struct sql_locks *locks, struct txn_id txn);
/* The session's index; session_count if there is none. */
size_t sql_locks_find(const struct sql_locks *locks, uint32_t pid);
/* Stores the indexes of the sessions that `waiter` waits for, and returns how many there are. `out`
 * has room for session_count. */
size_t sql_locks_blockers(const struct sql_locks *locks, size_t waiter, size_t *out);

/* The modes that conflict with this one (enum ast_table_lock): bit n stands for mode n. */
unsigned sql_lock_conflicts(uint32_t mode);
/* The nearest of PostgreSQL's eight modes. */
enum ast_table_lock sql_lock_standard_mode(uint32_t mode);
/* Does the session hold a table lock that keeps out such a request (sql_table_locks.h)? */
bool sql_locks_hold_against(const Cairn__SessionLocks *locks, uint64_t table_id, uint32_t mode,
                            bool replicated);
/* Does a schema change wait for the session before it raises the table's fence? It waits for READ
 * COMMITTED writers and locking readers, and for replicated locks other than SHARE. */
bool sql_locks_delay_fence(const Cairn__SessionLocks *locks, uint64_t table_id);
/* Does `other` hold a lock that keeps out the waiter's table_wanted, which must be set? */
bool sql_locks_hold_up(const Cairn__SessionLocks *other, const Cairn__SessionLocks *waiter);

/* In sql_system_locks.c: the table pg_locks, and pg_blocking_pids, whose data is cached for the
 * statement. sql_locks_forget_waits frees that cache. */
extern const struct system_schema system_locks;
enum status system_blocking_pids(struct sql_context *context, uint32_t pid, struct arena *arena,
                                 struct sql_datum *out, struct sql_error *error) MUST_CHECK;
void sql_locks_forget_waits(struct sql_context *context);

#endif
