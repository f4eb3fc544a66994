/* sql_dml_with.c - a statement that writes, with those that its WITH has (PostgreSQL 7.8.2).
 *
 * All of them see the tables as they were before: what they know of each other is what RETURNING
 * gives. Each runs once and to its end: before the statement itself if anybody reads what it
 * returns, else behind it. A row that one has written the others leave alone. Foreign keys count
 * when all is done. */
#include "sql_dml_internal.h"
#include "sql_moves.h"
#include "sql_plan_properties.h"
#include "sql_references.h"
#include "sql_sequences.h"
#include "txn_locks.h"

static struct sql_run *new_rows(struct dml_statement *statement, const struct sql_plan *plan,
                                const struct sql_column ***columns) {
    enum sql_type *types =
        ARENA_ARRAY(&statement->arena, enum sql_type, (size_t)plan->column_count + 1);
    *columns = ARENA_ARRAY(&statement->arena, const struct sql_column *, plan->column_count + 1);
    for (uint32_t c = 0; c < plan->column_count; c++)
        types[c] = plan->columns[c].type.type;
    return sql_run_kept(statement->request->memory, types, plan->column_count);
}

/* A query beside writes: its client hears of it when all is written. */
static enum status read_all(struct dml_statement *statement, const struct sql_plan *plan,
                            uint64_t *rows, struct sql_run **returned, struct sql_error *error) {
    const struct sql_column **columns;
    const struct sql_batch *batch;
    *returned = new_rows(statement, plan, &columns);
    for (;;) {
        TRY(sql_run_next(statement->run, 0, &batch, error));
        if (sql_batch_rows(batch) == 0) return STATUS_OK;
        for (uint32_t c = 0; c < batch->column_count; c++)
            columns[c] = &batch->columns[c];
        for (uint32_t i = 0; i < sql_batch_rows(batch); i++)
            sql_run_keep(*returned, columns, sql_selected(batch->selection, i));
        *rows += sql_batch_rows(batch);
        TRY(sql_budget_check(statement->request->memory, 0, error));
    }
}

static bool reads_all_of(const struct sql_plan *plan, const struct sql_shared *write) {
    if (!plan || plan->kind == SQL_PLAN_LIMIT) return false;
    if (plan->kind == SQL_PLAN_SHARED) return plan->shared.query == write;
    return reads_all_of(plan->left, write) || reads_all_of(plan->right, write);
}

/* Does an aggregate or a sort consume all rows of the write before anything volatile runs? */
static bool consumes_first(struct arena *arena, const struct sql_plan *plan,
                           const struct sql_shared *write) {
    for (; plan && !plan->right; plan = plan->left) {
        bool blocks = (plan->kind == SQL_PLAN_AGGREGATE && plan->aggregate.presorted.count == 0) ||
                      (plan->kind == SQL_PLAN_SORT && plan->sort.presorted.count == 0);
        if (blocks && reads_all_of(plan->left, write) &&
            !sql_plan_dependencies(arena, plan).is_volatile)
            return true;
    }
    return false;
}

/* PostgreSQL runs a write as its rows are read. Is that over before currval can be called? */
static bool ends_unobserved(struct dml_statement *statement, uint32_t place) {
    const struct sql_prepared *prepared = statement->request->prepared;
    const struct bound_statement *bound = prepared->bound;
    const struct sql_shared *write = &bound->writes[place]->shared;
    for (uint32_t i = place + 1; i < bound->write_count; i++) {
        const struct sql_plan *next = bound->writes[i]->shared.first;
        if (bound->writes[i]->references > 0) return consumes_first(&statement->arena, next, write);
    }
    return consumes_first(&statement->arena, prepared->plan, write);
}

static enum status run_itself(struct dml_statement *statement, uint64_t *rows,
                              struct sql_run **returned, struct sql_error *error) {
    const struct sql_plan *plan = statement->request->prepared->plan;
    if (statement->several) TRY(sql_run_turn_to(statement->run, plan, error));
    return sql_plan_writes(plan->kind) ? dml_write(statement, plan, rows, returned, error)
                                       : read_all(statement, plan, rows, returned, error);
}

/* Those of WITH that somebody reads, or the others. */
static enum status run_writes(struct dml_statement *statement, bool are_read,
                              struct sql_error *error) {
    const struct bound_statement *bound = statement->request->prepared->bound;
    for (uint32_t i = 0; i < bound->write_count; i++) {
        const struct bound_with *with = bound->writes[i];
        struct sql_run *returned = NULL;
        uint64_t rows;
        if ((with->references > 0) != are_read) continue;
        TRY(sql_run_turn_to(statement->run, with->shared.first, error));
        struct sql_sequence_mark step = sql_sequences_mark(statement->context, &statement->arena);
        enum status status = dml_write(statement, with->shared.first, &rows, &returned, error);
        if (status == STATUS_OK && are_read && rows > 1 && !ends_unobserved(statement, i))
            sql_sequences_end_step(statement->context, step);
        if (status == STATUS_OK && are_read)
            status = sql_run_share(statement->run, &with->shared, returned, error);
        sql_run_free(returned);
        TRY(status);
    }
    return STATUS_OK;
}

/* A commit that follows at once releases them anyway. */
static enum status unlock_unwritten(struct dml_statement *statement, struct txn_lock_mark mark,
                                    struct sql_error *error) {
    struct sql_context *context = statement->context;
    struct error lower = {.status = STATUS_OK};
    if (statement->request->last && context->state == TRANSACTION_IDLE) return STATUS_OK;
    txn_confirm_tentative(context->txn, mark, &statement->skipped);
    enum status status = txn_release_tentative(context->txn, mark, &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

enum status sql_dml_execute(struct sql_context *context,
                            const struct sql_execution_request *request, uint64_t *rows,
                            struct sql_run **returned, struct sql_error *error) {
    struct dml_statement statement = {.context = context,
                                      .request = request,
                                      .writes_begun = ++context->writes_begun,
                                      .several = request->prepared->bound->write_count > 0};
    arena_init_from(&statement.arena, request->memory);
    read_set_init(&statement.skipped);
    if (statement.several) dml_keys_init(&statement.written, &statement.arena);
    struct txn_lock_mark mark = txn_lock_mark(sql_transaction(context));
    struct sql_running running = {context->running, request->prepared->bound,
                                  request->since ? *request->since : txn_savepoint(context->txn)};
    context->running = &running;
    struct sql_trigger_log trigger_log = {0};
    arena_init_from(&trigger_log.arena, request->memory);
    if (!context->frame.runs_inner) context->frame.trigger_log = &trigger_log;
    struct sql_sequence_mark start = {0};
    if (statement.several) start = sql_sequences_mark(context, &statement.arena);
    enum status status = sql_run_start(context, request, &statement.run, error);
    if (status == STATUS_OK) status = run_writes(&statement, true, error);
    if (status == STATUS_OK) status = run_itself(&statement, rows, returned, error);
    if (status == STATUS_OK) status = run_writes(&statement, false, error);
    if (statement.several) sql_sequences_end_steps(context, start);
    if (status == STATUS_OK) status = sql_moves_verdict(context, error);
    if (status == STATUS_OK) status = unlock_unwritten(&statement, mark, error);
    sql_run_free(statement.run);
    read_set_deinit(&statement.skipped);
    arena_deinit(&statement.arena);
    status = sql_references_settle(context, status, error);
    context->frame.trigger_log = NULL;
    arena_deinit(&trigger_log.arena);
    context->running = running.outer;
    return status;
}
