/* sql_outcome_internal.h - whether the current statement has committed (invariant 4 of
 * sql_session.h).
 *
 * Cancellations, timeouts and the end of a session only cancel the statement's token, which a
 * commit that has been sent ignores. This module ensures that a statement which has committed, or
 * may have, is never reported as a plain failure. */
#ifndef CAIRN_SQL_OUTCOME_INTERNAL_H
#define CAIRN_SQL_OUTCOME_INTERNAL_H

#include "sql_error.h"

enum sql_outcome {
    SQL_OUTCOME_NONE,        /* nothing has taken effect, so a failure is certain */
    SQL_OUTCOME_PROVISIONAL, /* a schema change has committed a step, which it undoes if it fails */
    SQL_OUTCOME_COMMITTED,
    SQL_OUTCOME_UNKNOWN /* the client gets 40003 */
};

/* Call at the end of a statement, with its status and error. Updates *outcome, and returns the
 * status to report: a failure after the commit becomes UNKNOWN_OUTCOME, with 40003 in `error`. */
enum status sql_outcome_conclude(enum sql_outcome *outcome, enum status status,
                                 struct sql_error *error) MUST_CHECK;

#endif
