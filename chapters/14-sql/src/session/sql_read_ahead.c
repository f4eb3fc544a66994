/* sql_read_ahead.c - see the header. */
#include "sql_read_ahead.h"

#include "sql_binder.h"
#include "sql_locking_query.h"

/* Not if it has side effects: a local setting must last until its rows are printed. */
static bool only_locks(const struct sql_context *context,
                       const struct sql_execution_request *request) {
    const struct bound_statement *bound = request->prepared->bound;
    return bound->kind == AST_SELECT && bound->select->lock_count > 0 &&
           bound->effects == SQL_EFFECTS_NONE && request->max_rows == 0 &&
           sql_is_alone(context, request->last);
}

enum status sql_read_ahead(struct sql_context *context, const struct sql_execution_request *request,
                           struct sql_run *run, bool *commits_first, struct sql_error *error) {
    const struct bound_statement *bound = request->prepared->bound;
    bool interleaved = bound->effects == SQL_EFFECTS_INTERLEAVED;
    bool may_restart = sql_query_locks_rows(bound) && !bound->calls_set_config &&
                       txn_isolation_level(context->txn) == TXN_READ_COMMITTED;
    *commits_first = false;
    if (!may_restart && !interleaved && !only_locks(context, request)) return STATUS_OK;
    uint64_t max_rows = may_restart ? UINT64_MAX : SQL_BATCH_ROWS;
    if (request->max_rows > 0 && request->max_rows < max_rows) max_rows = request->max_rows;
    TRY(sql_run_read_ahead(run, max_rows, error));
    bool may_fail = (interleaved && txn_has_writes(context->txn)) || only_locks(context, request);
    *commits_first = may_fail && sql_run_is_kept(run);
    return STATUS_OK;
}
