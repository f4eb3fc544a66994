/* sql_undo.h - marks a point in a transaction, and undoes what came after it.
 *
 * ROLLBACK TO, an exception handler and every kind of retry use this mark. Whatever else a
 * statement changes must be harmless to repeat, or be reported as SQL_EVENT_SIDE_EFFECT. */
#ifndef CAIRN_SQL_UNDO_H
#define CAIRN_SQL_UNDO_H

#include "sql_session_internal.h"
#include "txn_locks.h"

struct sql_savepoint {
    struct sql_savepoint *older;
    char *name;
    txn_savepoint_id writes;                 /* 0: none was made before */
    const struct sql_setting_undo *settings; /* the role is one of them */
    struct sql_modes modes;
    struct sql_deferral deferral;
    struct txn_lock_mark row_locks;
    uint64_t advisory_locks;
    size_t table_locks;
    struct sql_plugin_marks plugins;
};

/* The present point, as a savepoint without a name. Never suspends. */
struct sql_savepoint sql_undo_mark(struct sql_session *session);
/* Restores settings, transaction modes, deferred checks and the plug-ins' state. Never suspends. */
void sql_undo_session(struct sql_session *session, const struct sql_savepoint *mark);
/* Releases the table, advisory and row locks taken since. The writes must have been undone. */
enum status sql_undo_locks(struct sql_session *session, const struct sql_savepoint *mark,
                           struct sql_error *error) MUST_CHECK;

/* How much a retry undoes. */
enum sql_undo_scope {
    SQL_UNDO_KEEP_LOCKS, /* the attempt, except for its row and table locks */
    SQL_UNDO_STATEMENT,
    SQL_UNDO_TRANSACTION /* of which this is the first statement */
};

/* Before the first attempt of a client's statement. */
void sql_undo_begin_statement(struct sql_session *session);
/* Undoes an attempt that began at `mark`. Unlike a rollback, this also restores currval, lastval
 * and the session's advisory locks, and forgets the names of new settings. May suspend. */
enum status sql_undo_attempt(struct sql_session *session, const struct sql_savepoint *mark,
                             enum sql_undo_scope scope, struct sql_error *error) MUST_CHECK;

#endif
