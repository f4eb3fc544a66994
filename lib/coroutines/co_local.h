/* co_local.h - variables of which each coroutine has its own, as each thread has its thread-locals.
 */
#ifndef CAIRN_CO_LOCAL_H
#define CAIRN_CO_LOCAL_H

/* The innermost scope (expect.h) of the running coroutine, or of the thread outside coroutines. */
struct expect_scope **co_expect_scope(void);

#endif
