/* sql_task.h - a transaction that the node runs for itself, outside any session. */
#ifndef CAIRN_SQL_TASK_H
#define CAIRN_SQL_TASK_H

#include "sql_catalog_store.h"
#include "sql_context.h"

struct sql_task {
    struct txn *txn;
    struct sql_catalog_view catalog;
    struct sql_catalog_pins pins; /* of `catalog` */
    struct arena arena;           /* has no budget */
};

/* The task must not move until it ends. Neither function suspends. */
void sql_task_begin(struct sql_task *task, const struct sql_server *server, uint64_t timeout_ns,
                    enum request_priority priority);
/* Rolls back unless the caller has committed, frees the members, and returns `status`. */
enum status sql_task_end(struct sql_task *task, enum status status);

#endif
