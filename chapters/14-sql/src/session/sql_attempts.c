/* sql_attempts.c - binds, runs and commits a statement, as often as sql_retry.h allows. */
#include <stdio.h>

#include "co.h"
#include "retry.h"
#include "sql_access.h"
#include "sql_catalog_store.h"
#include "sql_client_text.h"
#include "sql_copy.h"
#include "sql_cursor.h"
#include "sql_custom_plan.h"
#include "sql_database.h"
#include "sql_dml.h"
#include "sql_history.h"
#include "sql_modes.h"
#include "sql_path.h"
#include "sql_plan_cache.h"
#include "sql_portal.h"
#include "sql_read_ahead.h"
#include "sql_references.h"
#include "sql_run.h"
#include "sql_stored_result.h"
#include "sql_system.h"
#include "sql_table_locks.h"
#include "sql_transaction.h"
#include "sql_undo.h"
#include "sql_write_limit.h"
#include "txn_fence.h"

#define PAUSE_MIN_NS (1 * NS_PER_MS)
#define PAUSE_MAX_NS (64 * NS_PER_MS)

/* ---- one attempt ----------------------------------------------------------------------------- */

/* Its writes are committed: nothing but the loss of its client ends it early. */
static void settle(struct sql_session *session) {
    env_timer_stop(&session->timeout);
    session->running = false;
    session->context.request.cancel = NULL; /* it may have been cancelled during the commit */
}

static bool is_resumed(const struct sql_execution_request *request) {
    const struct sql_portal *portal = request->portal;
    return portal != NULL && (portal->run != NULL || portal->stored != NULL);
}

/* EXPLAIN ANALYZE runs the statement that it explains. */
static const struct ast_statement *what_runs(const struct sql_prepared *prepared) {
    const struct ast_statement *statement = prepared->statement;
    bool analyzes = statement->kind == AST_EXPLAIN && statement->explain->analyze;
    return analyzes ? statement->explain->statement : statement;
}

static const struct sql_table *written_table(const struct sql_prepared *prepared) {
    const struct sql_plan *plan = prepared->plan;
    if (plan == NULL || what_runs(prepared)->kind == AST_EXPLAIN) return NULL;
    return sql_plan_writes(plan->kind) ? plan->write.table : NULL;
}

static bool writes(const struct sql_prepared *prepared) {
    bool runs = prepared->plan != NULL && what_runs(prepared)->kind != AST_EXPLAIN;
    return runs && (written_table(prepared) != NULL || prepared->bound->write_count > 0);
}

/* A volatile function may write. */
static bool may_write(const struct sql_prepared *prepared) {
    return writes(prepared) || (prepared->plan != NULL && prepared->bound->calls_volatile_routine);
}

bool sql_attempts_count_as_call(const struct sql_execution_request *request,
                                const struct sql_prepared *prepared) {
    return !is_resumed(request) && !(request->only_starts && may_write(prepared));
}

static bool writes_only_temporary(const struct sql_prepared *prepared) {
    if (!writes(prepared)) return false;
    for (uint32_t i = 0; i < prepared->bound->access_count; i++) {
        const struct bound_access *access = &prepared->bound->accesses[i];
        bool only_reads = (access->privileges & ~(uint32_t)SQL_PRIVILEGE_SELECT) == 0;
        if (!only_reads && sql_path_temporary_node(access->object->schema) == 0) return false;
    }
    return true;
}

static enum status commit_last(struct sql_session *session,
                               const struct sql_execution_request *request,
                               struct sql_error *error) {
    if (session->context.state != TRANSACTION_IDLE || !request->last) return STATUS_OK;
    return sql_transaction_commit(session, written_table(request->prepared), error);
}

static enum status read_ahead(struct sql_session *session,
                              const struct sql_execution_request *request, struct sql_run *run,
                              struct sql_error *error) {
    bool commits_first;
    TRY(sql_read_ahead(&session->context, request, run, &commits_first, error));
    if (!commits_first) return STATUS_OK;
    TRY(sql_statement_check(&session->context, error));
    TRY(sql_client_text_check_returned(&session->context, run, error));
    TRY(commit_last(session, request, error));
    if (session->context.txn == NULL) settle(session);
    return STATUS_OK;
}

static enum status select_rows(struct sql_session *session,
                               const struct sql_execution_request *request, bool *suspended,
                               char *tag, struct sql_error *error) {
    struct sql_run *run = request->portal == NULL ? NULL : request->portal->run;
    enum status status = STATUS_OK;
    uint64_t given;
    if (run == NULL)
        TRY(sql_run_start(&session->context, request, &run, error));
    else
        sql_run_resume(run);
    if (!is_resumed(request)) status = read_ahead(session, request, run, error);
    if (status != STATUS_OK) {
        sql_run_free(run);
        return status;
    }
    TRY(sql_give_run(session, request, run, &given, suspended, error));
    /* The rows of this Execute, as PostgreSQL counts. */
    sql_set_counted_tag(&session->context, tag, "SELECT", given);
    return STATUS_OK;
}

/* Like sql_statement_check, but it treats a script of several statements as a block. */
static enum status check_written(struct sql_context *context, bool last, struct sql_error *error) {
    struct error lower;
    if (context->txn == NULL || txn_isolation_level(context->txn) != TXN_READ_COMMITTED ||
        sql_is_alone(context, last))
        return sql_statement_check(context, error);
    enum status status = txn_check_fences(context->txn, true, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

static enum status write_rows(struct sql_session *session,
                              const struct sql_execution_request *request,
                              struct sql_run **returned, char *tag, struct sql_error *error) {
    struct sql_context *context = &session->context;
    uint64_t rows = 0;
    bool explains = request->prepared->statement->kind == AST_EXPLAIN;
    TRY(explains ? sql_run_explain(context, request, returned, error)
                 : sql_dml_execute(context, request, &rows, returned, error));
    sql_catalog_view_keep(&context->catalog, &request->prepared->pins);
    TRY(check_written(context, request->last, error));
    TRY(sql_client_text_check_returned(context, *returned, error));
    const char *verb = request->prepared->plan->kind == SQL_PLAN_INSERT   ? "INSERT 0"
                       : request->prepared->plan->kind == SQL_PLAN_UPDATE ? "UPDATE"
                       : request->prepared->plan->kind == SQL_PLAN_DELETE ? "DELETE"
                                                                          : "SELECT";
    sql_set_counted_tag(context, tag, verb, rows);
    if (explains) snprintf(tag, SQL_TAG_MAX, "EXPLAIN");
    return commit_last(session, request, error);
}

/* What it returns is given out when it is done, and committed if that is due: from then on neither
 * a cancel nor a time limit may call it failed. */
static enum status write_and_return(struct sql_session *session,
                                    const struct sql_execution_request *request, bool *suspended,
                                    char *tag, struct sql_error *error) {
    struct sql_run *returned = NULL;
    uint64_t given;
    enum status status = write_rows(session, request, &returned, tag, error);
    if (status != STATUS_OK || returned == NULL) {
        sql_run_free(returned);
        return status;
    }
    if (session->context.txn == NULL) settle(session);
    if (request->portal != NULL) snprintf(request->portal->tag, SQL_TAG_MAX, "%s", tag);
    return sql_give_run(session, request, returned, &given, suspended, error);
}

/* The rest of what a write returned. It repeats the tag, whose rows have been counted. */
static enum status return_more(struct sql_session *session,
                               const struct sql_execution_request *request, bool *suspended,
                               char *tag, struct sql_error *error) {
    uint64_t given;
    snprintf(tag, SQL_TAG_MAX, "%s", request->portal->tag);
    return sql_give_run(session, request, request->portal->run, &given, suspended, error);
}

static enum status begin_attempt(struct sql_session *session, struct sql_prepared *prepared,
                                 struct sql_error *error) {
    struct sql_context *context = &session->context;
    if (context->txn != NULL) txn_read_at(context->txn, 0);
    sql_system_forget(context);
    sql_write_limit_refund(context);
    TRY(sql_access_find_user_schema(context, error));
    TRY(sql_plan_cache_bind(session, prepared, error));
    bool writes_in_with = writes(prepared) && prepared->bound->write_count > 0;
    TRY(sql_modes_check(session, what_runs(prepared), writes_in_with,
                        writes_only_temporary(prepared), error));
    TRY(sql_statement_authorize(session, prepared, error));
    bool is_ddl = sql_statement_is(prepared->statement, SQL_DDL);
    if (!is_ddl && !writes(prepared)) return STATUS_OK;
    return sql_database_prepare_write(context, is_ddl,
                                      sql_statement_is(prepared->statement, SQL_GLOBAL), error);
}

static enum status bind_and_run(struct sql_session *session,
                                const struct sql_execution_request *request, bool *suspended,
                                char *tag, struct sql_error *error) {
    struct sql_execution_request custom = {0};
    if (!is_resumed(request)) {
        TRY(begin_attempt(session, request->prepared, error));
        if (request->portal) TRY(sql_portal_resolve(request->portal, error));
        TRY(sql_custom_plan(session, request, &custom, error));
    }
    bool commits_itself = sql_statement_is(request->prepared->statement, SQL_PLANNED);
    auto run =
        sql_stored_result_is_needed(request) ? sql_stored_result_run : sql_statement_dispatch;
    enum status status = run(session, custom.prepared ? &custom : request, suspended, tag, error);
    if (custom.prepared) sql_prepared_release(custom.prepared);
    TRY(status);
    return commits_itself || *suspended ? STATUS_OK : commit_last(session, request, error);
}

static enum status attempt(struct sql_session *session, const struct sql_execution_request *request,
                           bool *suspended, char *tag, struct sql_error *error) {
    if (!is_resumed(request)) TRY(sql_history_enter(session, request, error));
    return bind_and_run(session, request, suspended, tag, error);
}

enum status sql_statement_take_snapshot(struct sql_context *context, struct sql_run *run,
                                        struct sql_error *error) {
    TRY(sql_statement_check(context, error));
    if (txn_read_timestamp(context->txn) == 0) TRY(sql_catalog_catch_up_now(context->txn, error));
    sql_run_suspend(run);
    return STATUS_OK;
}

static enum status start_query(struct sql_command *command) {
    struct sql_context *context = &command->session->context;
    struct sql_portal *portal = command->request->portal;
    TRY(sql_run_start(context, command->request, &portal->run, command->error));
    return sql_statement_take_snapshot(context, portal->run, command->error);
}

enum status sql_command_plan(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct sql_execution_request *request = command->request;
    if (request->only_starts)
        return may_write(request->prepared) ? STATUS_OK : start_query(command);
    if (may_write(request->prepared) || command->statement->kind == AST_EXPLAIN) {
        return (is_resumed(request) ? return_more : write_and_return)(
            session, request, command->suspended, command->tag, command->error);
    }
    TRY(select_rows(session, request, command->suspended, command->tag, command->error));
    return *command->suspended ? STATUS_OK : commit_last(session, request, command->error);
}

enum status sql_command_copy(struct sql_command *command) {
    struct sql_context *context = &command->session->context;
    /* A lock's holder may alter the table, and a COPY that has started cannot be repeated. */
    TRY(sql_run_lock_tables(context, command->request->prepared, command->error));
    const struct sql_table *table = written_table(command->request->prepared);
    if (table != NULL) TRY(sql_references_prepare(context, table, command->error));
    TRY(sql_copy_start(context, command->request, command->error));
    return sql_command_plan(command);
}

/* EXPLAIN EXECUTE: an EXPLAIN that borrows the tree and the parameters of the named statement. */
static enum status explain_prepared(struct sql_command *command,
                                    struct sql_execution_request request) {
    struct sql_prepared *named = request.prepared;
    struct ast_explain explain = *command->statement->named->explain;
    struct ast_statement statement = *named->statement;
    explain.statement = named->statement;
    statement.kind = AST_EXPLAIN;
    statement.explain = &explain;
    named->references++;
    request.prepared = sql_prepared_new(&command->session->context, request.memory, "");
    request.prepared->statement = &statement;
    request.prepared->type_oids = named->type_oids;
    request.prepared->type_count = named->type_count;
    request.prepared->choices = named->choices;
    enum status status =
        bind_and_run(command->session, &request, command->suspended, command->tag, command->error);
    sql_prepared_release(request.prepared);
    sql_prepared_release(named);
    return status;
}

/* EXECUTE is the statement that it names. */
enum status sql_command_execute(struct sql_command *command) {
    struct sql_session *session = command->session;
    struct arena arena;
    struct sql_execution_request request;
    arena_init_from(&arena, command->request->memory);
    enum status status =
        sql_execute_resolve(session, command->request, &arena, &request, command->error);
    if (status == STATUS_OK && command->statement->named->explain)
        status = explain_prepared(command, request);
    else if (status == STATUS_OK)
        status = bind_and_run(session, &request, command->suspended, command->tag, command->error);
    if (status == STATUS_OK && *command->suspended)
        sql_portal_become(request.portal, request.prepared);
    arena_deinit(&arena);
    return status;
}

/* ---- all attempts ---------------------------------------------------------------------------- */

static enum status undo_attempt(struct sql_session *session,
                                const struct sql_execution_request *request,
                                const struct sql_savepoint *start, enum sql_undo_scope scope,
                                struct sql_error *error) {
    if (request->portal != NULL && request->portal->run != NULL) {
        sql_run_free(request->portal->run);
        request->portal->run = NULL;
    }
    const struct ast_statement *statement = request->prepared->statement;
    if (statement->kind == AST_DECLARE && scope == SQL_UNDO_TRANSACTION) { /* its commit failed */
        const struct sql_portal *cursor = sql_session_portal(session, statement->named->name);
        if (cursor && cursor->hold && !cursor->held)
            sql_session_close_portal(session, cursor->name);
    }
    if (request->describe) request->prepared->told = NULL; /* nothing was given out yet */
    return sql_undo_attempt(session, start, scope, error);
}

/* A node learns of another node's schema change only when a range refuses a statement, however long
 * ago the change was, or when it has waited for that change's lock. Applications at READ COMMITTED
 * do not expect to retry for that. */
static unsigned ways_of(const struct sql_context *context, const struct ast_statement *statement) {
    bool is_query = sql_statement_is(statement, SQL_REPLANS) || statement->kind == AST_DECLARE;
    bool is_copy = statement->kind == AST_COPY;
    bool replans = is_query || is_copy || sql_statement_is(statement, SQL_DDL) ||
                   statement->kind == AST_EXPLAIN;
    unsigned ways = is_query || (is_copy && !statement->copy->from) ? SQL_RETRY_RESTART : 0;
    if (replans && context->txn && txn_isolation_level(context->txn) == TXN_READ_COMMITTED)
        ways |= SQL_RETRY_REPLAN;
    return ways;
}

static bool was_queued(const struct sql_error *error) {
    return error->cause == CAUSE_TABLE_BUSY || error->cause == CAUSE_LOCK_QUEUE;
}

/* Finds an allowed way that can cure the attempt's failure. It may replace the status and error. */
static enum sql_retry_way choose_way(struct sql_context *context, enum status *status,
                                     struct sql_error *error) {
    struct sql_retry *retry = &context->retry;
    bool restarts = (*status == STATUS_CONFLICT || *status == STATUS_INVALID) && context->txn &&
                    !context->catalog.changed && sql_retry_allows(retry, SQL_RETRY_RESTART);
    sql_retry_note(retry, restarts ? SQL_EVENT_RESTARTED : SQL_EVENT_NOT_RESTARTED);
    if (restarts) return SQL_RETRY_RESTART;
    *status = sql_statement_confirm(context, *status, error);
    if (*status != STATUS_CONFLICT) return SQL_RETRY_NONE;
    sql_retry_note(retry, was_queued(error) ? SQL_EVENT_QUEUED : SQL_EVENT_CONFLICT);
    if (sql_retry_allows(retry, SQL_RETRY_REPEAT)) return SQL_RETRY_REPEAT;
    bool replans = sql_retry_allows(retry, SQL_RETRY_REPLAN) &&
                   (was_queued(error) || sql_catalog_view_resume(&context->catalog));
    return replans ? SQL_RETRY_REPLAN : SQL_RETRY_NONE;
}

/* Waits for the job that was in the way, or backs off after a lost conflict. */
static enum status wait_before(struct sql_session *session, enum sql_retry_way way,
                               struct sql_error *error) {
    struct sql_context *context = &session->context;
    if (way != SQL_RETRY_RESTART && error->cause == CAUSE_TABLE_BUSY)
        return sql_table_locks_await_job(session, error->object_id, error);
    bool backs_off = way == SQL_RETRY_REPEAT && !was_queued(error);
    sql_error_clear(error);
    if (!backs_off) return STATUS_OK;
    uint64_t pause_ns = backoff_pause_ns(&context->server->prng, PAUSE_MIN_NS, PAUSE_MAX_NS,
                                         context->retry.conflicts - 1);
    if (co_sleep(context->server->options.env, pause_ns) != STATUS_OK || context->cancel.cancelled)
        return sql_error_from_status(error, STATUS_CANCELLED);
    return STATUS_OK;
}

enum status sql_attempts_run(struct sql_session *session,
                             const struct sql_execution_request *request, bool *suspended,
                             char *tag, struct sql_error *error) {
    static const enum sql_undo_scope undoes[] = {[SQL_RETRY_RESTART] = SQL_UNDO_KEEP_LOCKS,
                                                 [SQL_RETRY_REPLAN] = SQL_UNDO_STATEMENT,
                                                 [SQL_RETRY_REPEAT] = SQL_UNDO_TRANSACTION};
    struct sql_context *context = &session->context;
    struct sql_retry *retry = &context->retry;
    const struct ast_statement *statement = request->prepared->statement;
    sql_retry_begin_statement(retry, ways_of(context, statement), context->txn != NULL);
    if (is_resumed(request)) sql_retry_note(retry, SQL_EVENT_SIDE_EFFECT); /* its portal has run */
    sql_table_locks_begin_statement(&session->table_locks,
                                    sql_retry_allows(retry, SQL_RETRY_ON_CONFLICT));
    sql_undo_begin_statement(session);
    bool commits = context->state == TRANSACTION_IDLE && request->last;
    sql_escalation_begin_statement(context, !commits && !sql_statement_is(statement, SQL_DDL) &&
                                                statement->kind != AST_COPY);
    for (struct sql_savepoint start = sql_undo_mark(session);;) {
        enum status status = attempt(session, request, suspended, tag, error);
        if (session->outcome == SQL_OUTCOME_COMMITTED) return status; /* never write twice */
        enum sql_retry_way way = choose_way(context, &status, error);
        if (way == SQL_RETRY_NONE) return status;
        if (sql_escalation_begin_attempt(context, retry->conflicts + retry->consecutive_restarts) &&
            way == SQL_RETRY_RESTART)
            /* writers that wait for its rows would keep the table lock from it */
            way = SQL_RETRY_REPLAN;
        TRY(undo_attempt(session, request, &start, undoes[way], error));
        TRY(wait_before(session, way, error));
        if (way == SQL_RETRY_REPEAT) start = sql_undo_mark(session);
    }
}
