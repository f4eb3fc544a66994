/* routine_attempt.c - what a handler may catch, and when a notice may be sent. */
#include "routine_attempt.h"

#include "mem.h"
#include "sql_plugin_api.h"

/* ---- exception handlers ---------------------------------------------------------------------- */

bool routine_may_catch(const struct routine_failure *failure) {
    if (failure->status != STATUS_INVALID && failure->status != STATUS_UNSUPPORTED) return false;
    if (failure->transaction != STATUS_OK) return false;
    return !failure->must_restart && !failure->cancelled;
}

bool routine_condition_matches(const char *condition, const char *sqlstate) {
    if (condition[0] == '\0')
        return strcmp(sqlstate, SQLSTATE_QUERY_CANCELED) != 0 && strcmp(sqlstate, "P0004") != 0;
    return strncmp(condition, sqlstate, strcmp(condition + 2, "000") == 0 ? 2 : 5) == 0;
}

enum status routine_guard_begin(struct sql_context *context, struct sql_error *error) {
    if (!context) return STATUS_OK;
    sql_transaction(context);
    return sql_savepoint_begin(sql_session_of(context), error);
}

enum status routine_guard_end(struct sql_context *context, enum status status, bool *caught,
                              struct sql_error *error) {
    struct routine_failure failure = {.status = status};
    if (context && *caught) {
        /* "No such column" becomes a conflict if only an outdated descriptor lacked it. */
        failure.status = sql_statement_confirm(context, status, error);
        failure.transaction = txn_state(context->txn);
        failure.must_restart = context->retry.may_have_missed_row;
        failure.cancelled = context->cancel.cancelled;
        if (context->identity.hides_rows && strncmp(error->sqlstate, "23", 2) == 0)
            error->detail[0] = '\0'; /* it quotes a row that the user may not read */
    }
    *caught = *caught && routine_may_catch(&failure);
    if (context) TRY(sql_savepoint_end(sql_session_of(context), *caught, error));
    return *caught ? STATUS_OK : failure.status;
}

/* ---- notices --------------------------------------------------------------------------------- */

/* Sends the notices that are held, oldest first, and empties the list. */
static void send_held(struct routine_notices *notices) {
    for (size_t i = 0; i < notices->count; i++)
        notices->send(notices->arg, &notices->held[i]);
    notices->count = 0;
}

void routine_notices_add(struct routine_notices *notices, const struct routine_notice *notice) {
    if (!notices->sent && notices->count < notices->limit) {
        MEM_GROW(notices->held, notices->count, notices->capacity);
        notices->held[notices->count++] = *notice;
        return;
    }
    notices->sent = true;
    send_held(notices);
    notices->send(notices->arg, notice);
}

void routine_notices_retry(struct routine_notices *notices) { notices->count = 0; }

void routine_notices_finish(struct routine_notices *notices) {
    send_held(notices);
    notices->sent = false;
}
