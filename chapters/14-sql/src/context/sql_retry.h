/* sql_retry.h - decides whether a statement may run again.
 *
 * The client must not notice a failed attempt. Callers report what happens, and sql_retry_allows
 * answers; sql_attempts.c runs the attempts. Only this module writes the fields. It does no I/O. */
#ifndef CAIRN_SQL_RETRY_H
#define CAIRN_SQL_RETRY_H

/* The ways to run a statement again, as bits. */
enum sql_retry_way {
    SQL_RETRY_NONE = 0,
    SQL_RETRY_UNDO = 1,    /* its attempt can be undone; each of the others implies this */
    SQL_RETRY_RESTART = 2, /* after a missed row: with a new snapshot, and the locks that it has */
    SQL_RETRY_REPLAN = 4,  /* after a conflict: alone, with current descriptors */
    SQL_RETRY_REPEAT = 8,  /* after a conflict: with its transaction, of which it is the first */
    SQL_RETRY_ON_CONFLICT = SQL_RETRY_REPLAN | SQL_RETRY_REPEAT
};

enum sql_retry_event {
    SQL_EVENT_TRANSACTION_BEGAN,
    SQL_EVENT_TRANSACTION_ENDED,
    SQL_EVENT_ERROR_SENT,        /* and the transaction may go on from a savepoint */
    SQL_EVENT_OUTPUT_SENT,       /* rows or notices */
    SQL_EVENT_SIDE_EFFECT,       /* anything else that sql_undo.h cannot undo */
    SQL_EVENT_FEED_STARTED,      /* a change feed has chosen its position */
    SQL_EVENT_READ_AFTER_COMMIT, /* a transaction has begun only to show a statement's rows */
    SQL_EVENT_COPY_IN_STARTED,
    SQL_EVENT_COPY_OUT_STARTED,
    SQL_EVENT_ROW_MISSED, /* possibly; see sql_moves.h */
    SQL_EVENT_RESTARTED,  /* every attempt ends with this event or the next */
    SQL_EVENT_NOT_RESTARTED,
    SQL_EVENT_CONFLICT,
    SQL_EVENT_QUEUED, /* a conflict that only found another schema change ahead of it */
    SQL_EVENT_ATTEMPT_UNDONE
};

/* Zero-filled at first. */
struct sql_retry {
    bool has_statement;       /* the client has the result of a statement of this transaction */
    bool is_exposed;          /* the client may depend on this transaction's reads */
    bool is_irreversible;     /* the statement cannot be undone */
    bool is_retry;            /* an earlier attempt of the statement was undone */
    bool may_have_missed_row; /* so any error of this attempt may be false */
    unsigned ways;            /* that the statement's kind and place permit */
    unsigned conflicts, queued, consecutive_restarts;
};

/* `ways`: those of RESTART and REPLAN that the statement's kind and isolation level permit. */
void sql_retry_begin_statement(struct sql_retry *retry, unsigned ways, bool has_transaction);
void sql_retry_end_statement(struct sql_retry *retry, bool has_transaction);
void sql_retry_note(struct sql_retry *retry, enum sql_retry_event event);

/* May the statement run again in one of these ways, if it fails now? */
bool sql_retry_allows(const struct sql_retry *retry, unsigned ways);
/* REPEAT or REPLAN: the way that fits this place in the transaction. */
enum sql_retry_way sql_retry_way_here(const struct sql_retry *retry);
/* Has the client seen nothing that a retry would retract? READ COMMITTED retries a statement alone,
 * so there the results of earlier ones do not matter. */
bool sql_retry_is_unseen(const struct sql_retry *retry, bool is_read_committed);

#endif
