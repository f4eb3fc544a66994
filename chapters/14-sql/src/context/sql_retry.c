/* sql_retry.c - see the header. */
#include "sql_retry.h"

enum { ATTEMPTS_MAX = 30, REPLANS_MAX = 8, RESTARTS_MAX = 30, QUEUED_ATTEMPTS_MAX = 1000 };

enum sql_retry_way sql_retry_way_here(const struct sql_retry *retry) {
    return retry->has_statement ? SQL_RETRY_REPLAN : SQL_RETRY_REPEAT;
}

/* The place is fixed here, because a failed commit ends the transaction before the decision. */
void sql_retry_begin_statement(struct sql_retry *retry, unsigned ways, bool has_transaction) {
    unsigned here = has_transaction ? sql_retry_way_here(retry) : SQL_RETRY_REPEAT;
    if (!retry->is_exposed) ways |= SQL_RETRY_REPEAT;
    retry->ways = ways & (SQL_RETRY_RESTART | here);
    retry->is_irreversible = retry->is_retry = false;
    retry->conflicts = retry->queued = retry->consecutive_restarts = 0;
}

void sql_retry_end_statement(struct sql_retry *retry, bool has_transaction) {
    retry->is_exposed = has_transaction;
    retry->has_statement |= has_transaction;
}

void sql_retry_note(struct sql_retry *retry, enum sql_retry_event event) {
    switch (event) {
    case SQL_EVENT_TRANSACTION_BEGAN:
        retry->has_statement = false;
        break;
    case SQL_EVENT_TRANSACTION_ENDED:
        retry->has_statement = retry->is_exposed = false;
        break;
    case SQL_EVENT_ERROR_SENT:
        retry->has_statement = true;
        break;
    case SQL_EVENT_OUTPUT_SENT:
        retry->is_exposed = retry->is_irreversible = true;
        break;
    case SQL_EVENT_SIDE_EFFECT:
        retry->is_irreversible = true;
        break;
    case SQL_EVENT_FEED_STARTED:
    case SQL_EVENT_READ_AFTER_COMMIT:
        retry->is_exposed = true;
        break;
    case SQL_EVENT_COPY_IN_STARTED: /* the client will not send its rows again */
        retry->ways &= SQL_RETRY_RESTART;
        break;
    case SQL_EVENT_COPY_OUT_STARTED:
        retry->ways &= SQL_RETRY_RESTART | SQL_RETRY_REPEAT;
        break;
    case SQL_EVENT_ROW_MISSED:
        retry->may_have_missed_row = true;
        break;
    case SQL_EVENT_RESTARTED:
    case SQL_EVENT_NOT_RESTARTED:
        retry->may_have_missed_row = false;
        retry->consecutive_restarts =
            event == SQL_EVENT_RESTARTED ? retry->consecutive_restarts + 1 : 0;
        break;
    case SQL_EVENT_CONFLICT:
    case SQL_EVENT_QUEUED:
        if (event == SQL_EVENT_CONFLICT || ++retry->queued > QUEUED_ATTEMPTS_MAX)
            retry->conflicts++;
        break;
    case SQL_EVENT_ATTEMPT_UNDONE:
        retry->is_retry = true;
        break;
    }
}

bool sql_retry_allows(const struct sql_retry *retry, unsigned ways) {
    if (retry->is_irreversible) return false;
    unsigned open = 0;
    if (retry->may_have_missed_row && retry->consecutive_restarts < RESTARTS_MAX)
        open |= SQL_RETRY_RESTART;
    if (retry->conflicts <= REPLANS_MAX) open |= SQL_RETRY_REPLAN;
    if (retry->conflicts < ATTEMPTS_MAX && !retry->is_exposed) open |= SQL_RETRY_REPEAT;
    return (ways & (SQL_RETRY_UNDO | (open & retry->ways))) != 0;
}

bool sql_retry_is_unseen(const struct sql_retry *retry, bool is_read_committed) {
    return !retry->is_exposed || (is_read_committed && !retry->is_irreversible);
}
