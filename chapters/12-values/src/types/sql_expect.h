/* sql_expect.h - turns a failed internal check (expect.h) into error XX000, which ends only the
 * current statement. */
#ifndef CAIRN_SQL_EXPECT_H
#define CAIRN_SQL_EXPECT_H

#include "expect.h"
#include "sql_error.h"

/* In a function that returns enum status: returns early unless the condition holds. */
#define SQL_EXPECT(condition, error)                                                               \
    do {                                                                                           \
        if (!EXPECTED(condition)) return sql_error_from_status((error), STATUS_CANCELLED);         \
    } while (0)

/* Leaves the scope. Returns `status`, or INVALID with XX000 if an expectation has failed in it. */
static inline enum status sql_expect_leave(struct expect_scope *scope, enum status status,
                                           struct sql_error *error) {
    const char *failure = expect_scope_leave(scope);
    if (failure == NULL) return status;
    (void)sql_error_set(error, SQLSTATE_INTERNAL_ERROR, "internal error at %s", failure);
    sql_error_hint(error, "This is a bug in Cairn. Please report it with the statement.");
    return STATUS_INVALID;
}

#endif
