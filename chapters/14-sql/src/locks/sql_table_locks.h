/* sql_table_locks.h - table locks, in PostgreSQL's eight modes (manual, 13.3.1).
 *
 * Every statement locks its tables, so that must cost no message. As with PostgreSQL's fast path
 * (storage/lmgr/README), the rare strong request does the work:
 *
 *  - A *local* lock is an entry in the session's list. Statements take these, and so does LOCK
 *    TABLE up to ROW EXCLUSIVE. They never wait for each other.
 *  - A *replicated* lock is LOCK TABLE in a stronger mode, or the lock of a schema change within a
 *    longer transaction or at its commit (sql_writer_wait.h). The session first *claims* it in the
 *    table's lock row, which has a lease (sql_advisory.h). Then it *announces* it to every node,
 *    again and again, until none reports a conflicting lock.
 *
 * Invariants
 *  1. A node grants a local lock only if it has read the lock row since the last announcement. So
 *     either the request sees the claim, or the announcement sees the lock. The node remembers an
 *     empty row with the cached descriptor.
 *  2. A request does not wait for a claim that conflicts with a lock that the session holds: the
 *     claim is waiting for this session.
 *  3. If a node does not answer, its locks are *broken*: the table's fence is raised, which makes
 *     the node read the descriptor and the lock row again, and the time is stored. No transaction
 *     commits with a local lock for writing that is older than that.
 *  4. A schema change within a longer transaction commits only if nobody else has written a row of
 *    the table since its snapshot caught up. The commit validates that. So the lock only decides
 *    who waits, and no write is lost if its lease runs out, or if it cannot be had.
 *  5. An *escalated* lock (sql_escalation.h) holds back only later requests, and may be released at
 *     any time. So it never stands in for another lock.
 *
 * Waiters poll. Functions that return a status run within a statement, and may suspend. */
#ifndef CAIRN_SQL_TABLE_LOCKS_H
#define CAIRN_SQL_TABLE_LOCKS_H

#include "sql_session_internal.h"

/* Takes a local lock. This implements sql_lock_table (sql_context.h), which lists the errors. */
enum status sql_table_locks_take(struct sql_context *context, const struct sql_table *table,
                                 enum ast_table_lock mode, struct sql_error *error) MUST_CHECK;
/* For sql_lock_for_change. SHARE and all stronger modes become EXCLUSIVE, so readers never wait.
 * Beyond the node's limit on claims, the lock is local and only invariant 4 holds. */
enum status sql_table_locks_for_change(struct sql_context *context, const struct sql_table *table,
                                       enum ast_table_lock mode,
                                       struct sql_error *error) MUST_CHECK;
/* Claims an escalated lock without waiting. The caller holds ROW EXCLUSIVE, and must announce the
 * lock if *taken is set. *taken is false if the lock is unnecessary, or if no claim can be made
 * now. */
enum status sql_table_locks_escalate(struct sql_context *context, const struct sql_table *table,
                                     enum ast_table_lock mode, bool *taken,
                                     struct sql_error *error) MUST_CHECK;
/* Breaks a deadlock: releases the session's escalated locks on the table. Returns whether it had
 * any. The session may be suspended at the time. Never suspends. */
bool sql_table_locks_release_escalated(struct sql_session *session, uint64_t table_id);
/* A job holds no lock between its steps, so others wait for it by polling the descriptor. Each step
 * only registers as a holder, for deadlock detection and pg_blocking_pids. */
void sql_table_locks_enter_job(struct sql_context *context, uint64_t table_id);
/* Waits for the table's schema change job, until sql_alter_refuse_busy accepts the table. Fails
 * with 55P03 after lock_timeout, 40P01 in a deadlock, CANCELLED if the statement is cancelled, and
 * CONFLICT if the job cannot end before this transaction does. */
enum status sql_table_locks_await_job(struct sql_session *session, uint64_t table_id,
                                      struct sql_error *error) MUST_CHECK;
/* Takes the lock of LOCK TABLE. Sets *excluded if the request waited or made a claim: another
 * transaction may then have ended, so what the caller has read of the catalog may be out of date.
 * Fails with 55P03 under `nowait` or after lock_timeout, 40P01 in a deadlock, 40001 after a
 * conflict, 53200 if the node has too many locks, and CANCELLED if the statement is cancelled. */
enum status sql_table_locks_request(struct sql_session *session, const struct sql_table *table,
                                    enum ast_table_lock mode, bool nowait, bool *excluded,
                                    struct sql_error *error) MUST_CHECK;
/* Moves the transaction's snapshot, if it has one, to the present. Returns CONFLICT if what the
 * transaction has read has changed since. At READ COMMITTED, a pinned snapshot stays. */
enum status sql_table_locks_catch_up(struct sql_context *context,
                                     struct sql_error *error) MUST_CHECK;
/* Before the commit. CONFLICT if a lock has been broken, or its lease has run out. */
enum status sql_table_locks_confirm(struct sql_session *session,
                                    struct sql_error *error) MUST_CHECK;

/* `repeatable`: after a CONFLICT with `outdated` set, the session will repeat the statement. */
static inline void sql_table_locks_begin_statement(struct sql_table_locks *locks, bool repeatable) {
    enum { REORDERS_MAX = 20 };
    locks->reorders_left = repeatable ? REORDERS_MAX : 0;
    locks->count_before = locks->count;
    locks->first_id = 0;
}

/* Keeps only the oldest `count` locks. The caller releases the claims of the others, with the
 * transaction's advisory locks. */
static inline void sql_table_locks_go_back(struct sql_session *session, size_t count) {
    session->table_locks.count = count;
}

/* Receives an announcement, and appends the sessions of this node that hold locks on the table. */
void sql_table_locks_announce(struct sql_server *server, uint64_t table_id, struct arena *arena,
                              Cairn__SessionList *list);
/* Fills in what the session holds and wants, in the arena. `table_id` 0: on all tables. */
void sql_table_locks_describe(const struct sql_session *session, uint64_t table_id,
                              struct arena *arena, Cairn__SessionLocks *out);

#endif
