/* sql_task.c - see sql_task.h. */
#include "sql_task.h"

void sql_task_begin(struct sql_task *task, const struct sql_server *server, uint64_t timeout_ns,
                    enum request_priority priority) {
    struct request request = request_init(env_deadline_ns(server->options.env, timeout_ns));
    request.priority = priority;
    *task = (struct sql_task){.txn = txn_begin(server->options.txns, &request)};
    arena_init(&task->arena, 0);
    sql_catalog_view_init(&task->catalog, server->catalog);
    sql_catalog_view_begin(&task->catalog, task->txn);
    task->catalog.pins = &task->pins;
}

enum status sql_task_end(struct sql_task *task, enum status status) {
    sql_catalog_view_end(&task->catalog);
    sql_catalog_pins_release(&task->pins);
    txn_free(task->txn);
    arena_deinit(&task->arena);
    return status;
}
