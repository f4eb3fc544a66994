/* sql_locking_query.c - see sql_locking_query.h. */
#include "sql_locking_query.h"

#include "sql_access.h"
#include "sql_ast_access.h"
#include "sql_globals.h"
#include "txn_locks.h"
#include "txn_marker.h"
#include "txn_snapshot.h"

/* A query needs UPDATE on a table only to lock its rows. */
bool sql_query_locks_rows(const struct bound_statement *bound) {
    for (uint32_t i = 0; i < bound->access_count; i++)
        if (bound->accesses[i].privileges & SQL_PRIVILEGE_UPDATE) return true;
    return false;
}

void sql_locking_query_begin(struct sql_locking_query *query, struct sql_context *context,
                             const struct sql_prepared *prepared) {
    const struct bound_statement *bound = prepared->bound;
    if (txn_isolation_level(context->txn) != TXN_READ_COMMITTED || context->frame.outer ||
        sql_plan_writes(prepared->plan->kind) || bound->write_count > 0 ||
        !sql_query_locks_rows(bound))
        return;
    bool runs_statements = bound->effects == SQL_EFFECTS_INTERLEAVED;
    *query = (struct sql_locking_query){.kind = runs_statements ? SQL_LOCKING_AWAITED
                                                                : SQL_LOCKING_PASSES,
                                        .context = context,
                                        .bound = bound,
                                        .role = context->identity.role};
    if (runs_statements) context->locking_queries++;
}

/* After SET ROLE, the privileges of an open cursor cannot be checked again. */
static bool passes(const struct sql_locking_query *query) {
    return query->kind == SQL_LOCKING_PASSES && query->role == query->context->identity.role;
}

void sql_locking_query_enter(const struct sql_locking_query *query) {
    if (passes(query)) txn_let_locks_pass(query->context->txn, true);
}

enum status sql_locking_query_leave(const struct sql_locking_query *query, enum status status,
                                    struct sql_error *error) {
    struct sql_context *context = query->context;
    if (query->kind != SQL_LOCKING_PASSES) return status;
    txn_let_locks_pass(context->txn, false);
    /* A data exception, such as that of a failed cast, may quote a value of the row. */
    bool reveals_rows = status == STATUS_OK || strncmp(error->sqlstate, "22", 2) == 0;
    if (!reveals_rows || !passes(query) || !txn_has_locked_newer(context->txn) ||
        query->role == SQL_ROLE_ADMINISTRATOR)
        return status;
    struct sql_error refusal = {0};
    enum status checked = sql_globals_refresh(context, SQL_GLOBALS_MAX_AGE_NS, &refusal);
    if (checked == STATUS_OK)
        checked = sql_access_check_query(context, query->bound, true, &refusal);
    if (checked == STATUS_OK) return status;
    *error = refusal;
    return checked;
}

void sql_locking_query_end(struct sql_locking_query *query) {
    if (query->kind == SQL_LOCKING_AWAITED) query->context->locking_queries--;
    query->kind = SQL_LOCKING_NONE;
}
