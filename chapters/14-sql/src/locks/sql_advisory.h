/* sql_advisory.h - advisory locks: who has agreed to ask for them keeps out of the others' way,
 * anywhere in the cluster.
 *
 * A lock is a row of the catalog's range that names who has it, and until when:
 *
 *   table 0 | 11 | class | key     {session, moment, shared}...
 *
 * Each node moves the moments of its sessions' locks on as long as it lives, so those of a node
 * that has died are free after SQL_ADVISORY_LEASE_NS, and no sooner. (Row locks would not do: a
 * leader keeps them in memory.) Who waits looks again and again. A cycle of advisory waits on
 * one node is found at once (40P01), any other by a search of the cluster (sql_locks.h).
 *
 * The claims of table locks (sql_table_locks.h) are such rows too, with a lock mode for `shared`.
 *
 * A node that could not renew a lock for as long has lost it. The holder cannot commit any more,
 * though a commit that it has already sent is not fenced. The holder of an advisory lock is also
 * disconnected (57P01), at the latest when it begins a statement. */
#ifndef CAIRN_SQL_ADVISORY_H
#define CAIRN_SQL_ADVISORY_H

#include "sql_session_internal.h"

#define SQL_ADVISORY_LEASE_NS (15 * NS_PER_S)
/* Of a node. More: 53200. */
enum { SQL_ADVISORY_LOCKS_MAX = 1000 };
/* The same for claims. */
enum { SQL_TABLE_CLAIMS_MAX = 10000 };

/* Classes that no database has. Their key is a table's id. */
#define SQL_ADVISORY_TABLE_CLAIMS UINT64_MAX
#define SQL_ADVISORY_TABLE_BROKEN (UINT64_MAX - 1) /* the value is a timestamp */

enum { SQL_ADVISORY_KEY_BYTES = 32 };
/* The result borrows `out`. */
struct slice sql_advisory_key(uint8_t out[SQL_ADVISORY_KEY_BYTES], uint64_t class, uint64_t key);

/* The keeper of a node's locks: renews them and lets them go. */
void sql_advisory_start(struct sql_server *server);
void sql_advisory_stop(struct sql_server *server);
/* Whether the node has a lock or claim whose release has not committed yet. A node that stops
 * should wait for that, or they stay taken until their leases run out. Never suspends. */
bool sql_advisory_any_held(const struct sql_server *server);

/* SQL_ASK_TO_LOCK (sql_object.h). Suspends. */
enum status sql_advisory_ask(struct sql_session *session, const struct sql_datum *args,
                             uint32_t arg_count, struct sql_datum *out,
                             struct sql_error *error) MUST_CHECK;
/* Marks the state that SQL_ADVISORY_STATEMENT returns to. Ends a session that has lost a lock. */
void sql_advisory_begin_statement(struct sql_session *session);
enum sql_advisory_end {
    SQL_ADVISORY_STATEMENT,   /* the session-level locks that the running statement took */
    SQL_ADVISORY_TRANSACTION, /* those of the session's transaction end */
    SQL_ADVISORY_UNLOCK_ALL,  /* all others */
    SQL_ADVISORY_SESSION      /* both */
};
/* Never suspends: it is the keeper who lets them go. */
void sql_advisory_end(struct sql_session *session, enum sql_advisory_end end);
/* For savepoints: releases the transaction-level locks first taken since the mark. Suspends. */
uint64_t sql_advisory_mark(const struct sql_session *session);
void sql_advisory_go_back(struct sql_session *session, uint64_t mark);
/* Fills in what the session holds and wants, in the arena. */
void sql_advisory_describe(const struct sql_session *session, struct arena *arena,
                           Cairn__SessionLocks *out);
/* Waits until those of the session that have ended are free. */
void sql_advisory_settle(struct sql_session *session);

/* ---- claims of table locks ------------------------------------------------------------------- */

/* Sets of modes have bit n for mode n. */
struct sql_table_claims {
    unsigned own, others;
    hlc_timestamp at; /* when they were read */
};
enum status sql_advisory_read_claims(struct sql_session *session, uint64_t table_id,
                                     struct sql_table_claims *out,
                                     struct sql_error *error) MUST_CHECK;
/* Claims the mode, unless another session has claimed one of `blockers`. The claim is released like
 * a transaction-level advisory lock. */
enum status sql_advisory_claim(struct sql_session *session, uint64_t table_id,
                               enum ast_table_lock mode, unsigned blockers, bool *got,
                               struct sql_error *error) MUST_CHECK;
/* Releases a claim before its transaction ends. Never suspends. */
void sql_advisory_release_claim(struct sql_session *session, uint64_t table_id,
                                enum ast_table_lock mode);
/* Does the node keep claims, and fewer than its limit? Never suspends. */
bool sql_advisory_has_room_for_claim(const struct sql_server *server);
/* May the lease of one of the session's locks or claims have run out? Never suspends. */
bool sql_advisory_has_lost_lock(const struct sql_session *session);

#endif
