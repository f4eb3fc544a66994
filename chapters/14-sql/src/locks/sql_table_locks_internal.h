/* sql_table_locks_internal.h - what sql_table_locks.c shares with sql_writer_wait.c. The invariants
 * are those of sql_table_locks.h. Functions that return a status may suspend. */
#ifndef CAIRN_SQL_TABLE_LOCKS_INTERNAL_H
#define CAIRN_SQL_TABLE_LOCKS_INTERNAL_H

#include "sql_table_locks.h"

struct sql_table_lock {
    uint64_t table_id; /* 0: released; the entry stays, because savepoints count entries */
    enum ast_table_lock mode;
    bool replicated;
    bool escalated;           /* invariant 5 */
    bool watched;             /* invariant 4 */
    hlc_timestamp checked_at; /* when the lock row allowed it; 0: it cannot be broken */
};

struct sql_table_request {
    const struct sql_table *table; /* may be NULL, unless the lock is local or `nowait` is set */
    struct sql_table_lock lock;
    /* If not NULL, replaces the attempt to take the lock. Returns WOULD_BLOCK to go on waiting. */
    enum status (*poll)(struct sql_session *session, const struct sql_table_request *request,
                        struct sql_error *error);
    const void *poll_arg;
    bool nowait, claimed, waited;
    uint64_t give_up_ns; /* the wait ends with WOULD_BLOCK after so long; 0: never */
    bool spares_writers; /* do not break the locks of a node that does not answer */
    bool before_fence;   /* waits only for sessions that sql_locks_delay_fence names */
    /* Set by a caller that will check the descriptor if a lock was announced since the node's last
     * finding. The new finding is then left here, and counts only after that check. */
    struct sql_catalog_unlocked *finding;
    unsigned passes;            /* the modes of claims that wait for this session (invariant 2) */
    hlc_timestamp passes_since; /* the oldest checked_at of its locks on the table */
    int64_t since_us;
    uint32_t awaited_pid; /* with before_fence: it waits for this session only; 0: for all */
};

/* False if the session has such a lock, the table is new, or the node has no room for a claim. */
bool sql_table_locks_should_claim(struct sql_session *session, const struct sql_table_lock *lock);
/* Announces the request to every node. WOULD_BLOCK: a session holds a conflicting lock. */
enum status sql_table_locks_probe(struct sql_session *session,
                                  const struct sql_table_request *request, bool *all_answered,
                                  struct sql_error *error) MUST_CHECK;
/* Repeats the request until it is granted. Fails as sql_table_locks_request does, and keeps any
 * claim that it has made. */
enum status sql_table_locks_acquire(struct sql_session *session, struct sql_table_request *request,
                                    struct sql_error *error) MUST_CHECK;

#endif
