/* expect.h - assertions whose failure ends one client's request, and not the node.
 *
 * `assert` guards stored and replicated state: after it fails, nothing can be trusted. EXPECTED
 * guards what belongs to one request, such as a statement's tree and values. Its failure cancels
 * the request. Nothing is unwound: the function returns a harmless value, and the request releases
 * its locks and memory as after any cancellation.
 *
 * Invariants
 *  1. A scope belongs to the coroutine, or else the thread, that entered it. Scopes nest.
 *  2. After a failure the scope's pace is stopped and its token is cancelled, so that the request
 *     uses no further result (budget.h) and commits nothing (request.h).
 *  3. Outside any scope, a failure aborts like an assertion. */
#ifndef CAIRN_EXPECT_H
#define CAIRN_EXPECT_H

struct cancel_token;
struct pace;

struct expect_scope {
    struct pace *pace;
    struct cancel_token *cancel;
    const char *failure; /* the first one, as static text: "file:line: condition"; or NULL */
    struct expect_scope *outer;
};

/* `cancel` is NULL if the work sends no requests. */
void expect_scope_enter(struct expect_scope *scope, struct pace *pace, struct cancel_token *cancel);
/* Returns scope->failure. */
const char *expect_scope_leave(struct expect_scope *scope);

/* For EXPECTED alone. */
__attribute__((cold)) void expect_fail(const char *failure);
#define EXPECT_TEXT_(line) #line
#define EXPECT_PLACE_(line) __FILE__ ":" EXPECT_TEXT_(line) ": "

/* The value of the condition: `if (!EXPECTED(row < column->capacity)) return;` */
#define EXPECTED(condition)                                                                        \
    ((condition) ? true : (expect_fail(EXPECT_PLACE_(__LINE__) #condition), false))

#endif
