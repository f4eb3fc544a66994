/* executor.h - runs a SQL statement on the gateway. */
#ifndef PROJECT_EXECUTOR_H
#define PROJECT_EXECUTOR_H

#include "txn.h"

/* Returns the reply, valid as long as `arena`; it means nothing if txn->failure is set. A statement
 * that replies ERROR has written nothing. May suspend the coroutine. */
const char *executor_run(struct txn *txn, struct arena *arena, const char *text);

#endif
