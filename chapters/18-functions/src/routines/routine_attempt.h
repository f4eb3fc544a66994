/* routine_attempt.h - running a user's code in a statement that may be run again.
 *
 * The session repeats a statement that lost a conflict, or was planned with an outdated catalog,
 * as long as the client has seen nothing of it. A function is part of that statement, so it is
 * repeated too, and must neither hide the reason nor leave a trace of the failed attempt.
 *
 * Invariants
 *  1. A handler catches only the program's own errors. A conflict, a cancellation, a failure of the
 *     cluster, and any error of an attempt that is void reach the session.
 *  2. The client gets the notices of the last attempt, once and in order, and no others.
 *  3. At most `limit` notices are held. Once one has been sent, the statement is not repeated.
 *
 * On the session's coroutine. */
#ifndef CAIRN_ROUTINE_ATTEMPT_H
#define CAIRN_ROUTINE_ATTEMPT_H

#include "sql_context.h"

/* ---- exception handlers ---------------------------------------------------------------------- */

/* How the body of a block has failed. */
struct routine_failure {
    enum status status;      /* INVALID and UNSUPPORTED blame the program, whatever the SQLSTATE */
    enum status transaction; /* OK while it is alive; otherwise why it is dead */
    bool must_restart;       /* the statement may have missed a row (sql_moves.h) */
    bool cancelled;          /* by the client or a timeout, perhaps after the error */
};

/* May a handler whose condition matches catch it? Pure. */
bool routine_may_catch(const struct routine_failure *failure);

/* Does a handler's condition match? "" is OTHERS, and "23000" stands for its whole class. Pure. */
bool routine_condition_matches(const char *condition, const char *sqlstate);

/* Before and after the body of a block with handlers; `context` is NULL without a session. `status`
 * is the body's, and *caught says whether a handler matches. If the error may be caught, the body's
 * work is undone and the result is OK; otherwise *caught is cleared. May suspend. */
enum status routine_guard_begin(struct sql_context *context, struct sql_error *error) MUST_CHECK;
enum status routine_guard_end(struct sql_context *context, enum status status, bool *caught,
                              struct sql_error *error) MUST_CHECK;

/* ---- notices --------------------------------------------------------------------------------- */

struct routine_notice {
    enum sql_notice_severity severity;
    struct sql_error text;
};

/* The notices of one statement. The owner sets the first three members, and frees `held`. */
struct routine_notices {
    size_t limit;
    void (*send)(void *arg, const struct routine_notice *notice); /* to the client */
    void *arg;
    struct routine_notice *held; /* oldest first; mem_free */
    size_t count, capacity;
    bool sent; /* the client has seen a notice of this statement, which must not be repeated */
};

/* Holds a copy of the notice. If `limit` are held already, all of them are sent, and so are this
 * one and the statement's later ones. */
void routine_notices_add(struct routine_notices *notices, const struct routine_notice *notice);
/* Call before the statement is run again. Drops the held notices; none may have been sent. */
void routine_notices_retry(struct routine_notices *notices);
/* Call when the statement has succeeded or failed. Sends the held notices, and resets `notices` for
 * the next statement. */
void routine_notices_finish(struct routine_notices *notices);

#endif
