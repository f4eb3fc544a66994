/* sql_outcome.c - a failure is reported only if it is certain. */
#include "sql_outcome_internal.h"
#include "sql_session_internal.h"

enum status sql_outcome_conclude(enum sql_outcome *outcome, enum status status,
                                 struct sql_error *error) {
    if (status == STATUS_OK) return STATUS_OK;
    if (*outcome == SQL_OUTCOME_COMMITTED) {
        const struct sql_error cause = *error;
        (void)sql_error_set(error, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN,
                            "the transaction has committed, but its result is incomplete");
        sql_error_detail(error, "Sending the result failed: %s.", cause.message);
        status = STATUS_UNKNOWN_OUTCOME;
    }
    *outcome = status == STATUS_UNKNOWN_OUTCOME ? SQL_OUTCOME_UNKNOWN : SQL_OUTCOME_NONE;
    return status;
}

bool sql_session_owes_outcome(const struct sql_session *session) {
    return session->outcome != SQL_OUTCOME_NONE;
}
