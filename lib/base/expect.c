/* expect.c - finds the scope of a failed expectation, and cancels its work. */
#include "expect.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "budget.h"
#include "co_local.h"
#include "request.h"

void expect_scope_enter(struct expect_scope *scope, struct pace *pace,
                        struct cancel_token *cancel) {
    *scope = (struct expect_scope){.pace = pace, .cancel = cancel, .outer = *co_expect_scope()};
    *co_expect_scope() = scope;
}

const char *expect_scope_leave(struct expect_scope *scope) {
    assert(*co_expect_scope() == scope);
    *co_expect_scope() = scope->outer;
    return scope->failure;
}

void expect_fail(const char *failure) {
    struct expect_scope *scope = *co_expect_scope();
    if (scope == NULL) {
        (void)fprintf(stderr, "Assertion failed: %s\n", failure);
        abort();
    }
    if (scope->failure == NULL) scope->failure = failure;
    scope->pace->status = STATUS_CANCELLED;
    scope->pace->steps = PACE_STEPS;
    if (scope->cancel != NULL) cancel_token_cancel(scope->cancel);
}
