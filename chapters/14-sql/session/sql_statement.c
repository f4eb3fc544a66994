/* sql_statement.c - one statement from its start to its tag: cancel and time limit, retries,
 * commit.
 *
 * A statement that fails for a conflict is repeated from the beginning of its transaction as long
 * as the client has seen nothing of it: that is, when it is the transaction's first. At READ
 * COMMITTED a later statement is repeated alone if it was planned with outdated descriptors. */
#include <stdio.h>

#include "co.h"
#include "retry.h"
#include "sql_access.h"
#include "sql_advisory.h"
#include "sql_copy.h"
#include "sql_cursor.h"
#include "sql_database.h"
#include "sql_ddl.h"
#include "sql_dml.h"
#include "sql_history.h"
#include "sql_load.h"
#include "sql_modes.h"
#include "sql_portal.h"
#include "sql_run.h"
#include "sql_trace.h"
#include "sql_transaction.h"
#include "sql_utility.h"
#include "txn_history.h"
#include "txn_locks.h"

enum { ATTEMPTS_MAX = 30, REPLANS_MAX = 8 };
#define PAUSE_MIN_NS (1 * NS_PER_MS)
#define PAUSE_MAX_NS (64 * NS_PER_MS)
#define DEFAULT_TIMEOUT_NS (60 * NS_PER_S)

/* ---- limits ---------------------------------------------------------------------------------- */

/* The pace of a statement (budget.h): others run, and then it goes on if its client still waits.
 * Time spent on work does not count against the time to find a leader. */
static enum status give_way(void *arg) {
    struct sql_session *session = arg;
    sql_statement_go_on(session);
    enum status status = co_self() == NULL ? STATUS_OK : co_yield();
    enum status wanted = request_check(&session->request, env_now_ns(session->server->options.env));
    return wanted == STATUS_OK ? status : wanted;
}

void sql_statement_budget(const struct sql_session *session, struct budget *parent,
                          struct budget *out) {
    uint64_t limit_bytes = session->statement_memory_bytes;
    if (limit_bytes == 0) limit_bytes = session->server->options.memory_bytes / 4;
    budget_init(out, "statement", limit_bytes, parent);
    out->advice = "Ask for less at once, or raise statement_memory.";
}

void sql_statement_go_on(struct sql_session *session) {
    uint64_t limit_ns = session->server->options.statement_timeout_ns;
    session->request.deadline_ns = env_deadline_ns(session->server->options.env,
                                                   limit_ns == 0 ? DEFAULT_TIMEOUT_NS : limit_ns);
    if (!session->txn) return;
    txn_set_request(session->txn, &session->request);
    txn_set_lock_alarm(session->txn, &session->lock_timer, session->lock_timeout_ns);
}

void sql_statement_begin(struct sql_session *session) {
    struct env *env = session->server->options.env;
    uint64_t limit_ns = session->statement_timeout_ns;
    session->user_cancel = false;
    session->timed_out = TIMEOUT_NONE;
    cancel_token_init(&session->cancel);
    if (session->disconnected) cancel_token_cancel(&session->cancel);
    session->request = request_init(REQUEST_NO_DEADLINE);
    session->request.cancel = &session->cancel;
    session->request.principal = session->user;
    session->pace = (struct pace){.ask = give_way, .arg = session};
    session->running = true;
    session->clock.statement_us = session->clock.now_us(session);
    if (session->txn == NULL && session->state == TRANSACTION_IDLE)
        session->clock.transaction_us = session->clock.statement_us;
    sql_activity_time_transaction(session);
    if (limit_ns > 0) env_timer_start(env, &session->timeout, env_deadline_ns(env, limit_ns));
    sql_statement_go_on(session);
}

/* Its writes are committed: nothing but the loss of its client ends it early. */
static void settle(struct sql_session *session) {
    env_timer_stop(&session->timeout);
    session->running = false;
}

enum status sql_statement_end(struct sql_session *session, enum status status,
                              struct sql_error *error) {
    env_timer_stop(&session->timeout);
    sql_system_forget(session);
    session->running = false;
    /* The detail of a constraint violation quotes a row. */
    if (status != STATUS_OK && session->identity.hides_rows &&
        strncmp(error->sqlstate, "23", 2) == 0)
        error->detail[0] = '\0';
    bool cancelled = session->timed_out || session->user_cancel || session->disconnected;
    if (!cancelled || !session->cancel.cancelled) return status;
    if (status != STATUS_CANCELLED && status != STATUS_DEADLINE) return status;
    bool by_lock = session->timed_out == TIMEOUT_LOCK;
    (void)sql_error_set(error, by_lock ? "55P03" : SQLSTATE_QUERY_CANCELED,
                        "canceling statement due to %s",
                        by_lock                ? "lock timeout"
                        : session->timed_out   ? "statement timeout"
                        : session->user_cancel ? "user request"
                                               : "lost connection");
    return STATUS_CANCELLED;
}

static enum status check_tables(struct sql_session *session, bool written,
                                struct sql_error *error) {
    struct error lower;
    if (session->txn == NULL) return STATUS_OK;
    enum status status = txn_check_fences(session->txn, written, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

enum status sql_statement_check(struct sql_session *session, struct sql_error *error) {
    return check_tables(session, false, error);
}

/* An error that only an old catalog made up ("no such column") must not reach the client. */
enum status sql_statement_confirm(struct sql_session *session, enum status status,
                                  struct sql_error *error) {
    if (status == STATUS_CONFLICT && txn_is_historical(session->txn))
        return sql_history_too_old(txn_read_timestamp(session->txn), error);
    if (status != STATUS_OK && txn_is_historical(session->txn) && error->detail[0] == '\0' &&
        strcmp(error->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0)
        sql_error_detail(error, "A historical read sees the tables that existed at its timestamp.");
    bool judged = status == STATUS_INVALID || status == STATUS_UNSUPPORTED ||
                  status == STATUS_NOT_FOUND; /* what a view was made of */
    if (!judged) return status;
    struct sql_error doubt = {0};
    enum status confirmed = check_tables(session, true, &doubt);
    if (confirmed == STATUS_OK) return status;
    *error = doubt;
    return confirmed;
}

enum status sql_refuse_failed(struct sql_error *error) {
    return sql_error_set(
        error, SQLSTATE_IN_FAILED_TRANSACTION,
        "current transaction is aborted, commands ignored until end of transaction block");
}

/* ---- giving out ------------------------------------------------------------------------------ */

enum status sql_give_rows(struct sql_session *session, const struct sql_batch *batch,
                          struct sql_error *error) {
    struct arena names;
    struct sql_batch shown = *batch;
    arena_init_from(&names, &session->memory);
    enum status status = sql_system_show(session, &names, &shown, error);
    if (status == STATUS_OK) status = sql_batch_check_width(&shown, &session->memory, error);
    if (status == STATUS_OK && !session->copy)
        status = sql_client_text_check(session, &shown, error);
    if (status == STATUS_OK) {
        session->gave_out = session->statement_gave_out = true;
        status = session->copy != NULL ? sql_copy_give(session, &shown, error)
                                       : session->sink->rows(session->sink_arg, &shown);
        if (status != STATUS_OK && session->copy == NULL) sql_error_from_status(error, status);
        sql_statement_go_on(session);
    }
    arena_deinit(&names);
    return status;
}

enum status sql_give_columns(struct sql_session *session, const struct sql_prepared *prepared,
                             struct sql_error *error) {
    if (session->sink->columns == NULL || session->copy != NULL) return STATUS_OK;
    session->statement_gave_out = true;
    enum status status =
        session->sink->columns(session->sink_arg, prepared->columns, prepared->column_count);
    if (status != STATUS_OK) sql_error_from_status(error, status);
    return status;
}

/* ---- plans that return rows ------------------------------------------------------------------ */

/* The selection of a batch, cut to what a portal may still give. */
static void cut(struct sql_batch *batch, uint64_t left) {
    if (left > 0 && batch->selection.count > left) batch->selection.count = (uint32_t)left;
}

/* The next page, and before the first one the columns. A conflict describes nothing: the statement
 * may be repeated, and then with other columns (its table was made anew), but is described once. */
static enum status fetch(struct sql_session *session, const struct sql_execution_request *request,
                         struct sql_run *run, uint64_t max_rows, bool *told,
                         const struct sql_batch **rows, struct sql_error *error) {
    enum status status = sql_run_next(run, max_rows, rows, error);
    /* Some tables may not have been looked at; while nothing is given out, all can be repeated. */
    if (status == STATUS_OK && ((*rows)->selection.count == 0 || !session->gave_out))
        status = sql_statement_check(session, error);
    if (!*told) status = sql_statement_confirm(session, status, error);
    if (*told || status == STATUS_CONFLICT) return status;
    struct sql_error lost;
    *told = true;
    enum status gave =
        sql_give_columns(session, request->prepared, status == STATUS_OK ? error : &lost);
    return status == STATUS_OK ? gave : status;
}

/* Rows of a page that a portal's limit has cut wait in the portal's run. */
static enum status give_until(struct sql_session *session,
                              const struct sql_execution_request *request, struct sql_run *run,
                              bool told, uint64_t *given, bool *more, struct sql_error *error) {
    uint64_t max_rows = request->max_rows;
    *more = true;
    while (max_rows == 0 || *given < max_rows) {
        const struct sql_batch *rows;
        uint64_t left = max_rows == 0 ? 0 : max_rows - *given;
        TRY(fetch(session, request, run, left, &told, &rows, error));
        struct sql_batch batch = *rows;
        if (batch.selection.count == 0) {
            *more = false;
            return STATUS_OK;
        }
        cut(&batch, left);
        *given += batch.selection.count;
        TRY(sql_give_rows(session, &batch, error));
    }
    return STATUS_OK;
}

/* Takes over the run; a portal keeps it until all rows are given out. */
static enum status give_run(struct sql_session *session,
                            const struct sql_execution_request *request, struct sql_run *run,
                            uint64_t *given, bool *suspended, struct sql_error *error) {
    struct sql_portal *portal = request->portal;
    bool more = false;
    bool told = !request->describe || (portal != NULL && portal->run != NULL);
    *given = 0;
    if (portal != NULL) portal->run = run;
    enum status status = give_until(session, request, run, told, given, &more, error);
    *suspended = status == STATUS_OK && more;
    if (*suspended) sql_run_suspend(run);
    if (*suspended) return STATUS_OK;
    if (portal != NULL) portal->run = NULL;
    sql_run_free(run);
    return status;
}

/* "SELECT 12". By hand: snprintf would be a fiftieth of the work of a point select. */
static void set_tag(char *tag, const char *verb, uint64_t rows) {
    char *at = stpcpy(tag, verb);
    *at++ = ' ';
    for (uint64_t rest = rows; rest >= 10; rest /= 10)
        at++;
    at[1] = '\0';
    do
        *at-- = (char)('0' + rows % 10);
    while ((rows /= 10) > 0);
}

static enum status select_rows(struct sql_session *session,
                               const struct sql_execution_request *request, bool *suspended,
                               char *tag, struct sql_error *error) {
    struct sql_run *run = request->portal == NULL ? NULL : request->portal->run;
    uint64_t given;
    if (run == NULL)
        TRY(sql_run_start(session, request, &run, error));
    else
        sql_run_resume(run);
    TRY(give_run(session, request, run, &given, suspended, error));
    set_tag(tag, "SELECT", given); /* of this Execute, as PostgreSQL counts */
    return STATUS_OK;
}

/* ---- one attempt ----------------------------------------------------------------------------- */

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

static enum status commit_last(struct sql_session *session,
                               const struct sql_execution_request *request,
                               struct sql_error *error) {
    if (session->state != TRANSACTION_IDLE || !request->last) return STATUS_OK;
    return sql_transaction_commit(session, written_table(request->prepared), error);
}

static enum status write_rows(struct sql_session *session,
                              const struct sql_execution_request *request,
                              struct sql_run **returned, char *tag, struct sql_error *error) {
    uint64_t rows = 0;
    bool explains = request->prepared->statement->kind == AST_EXPLAIN;
    TRY(explains ? sql_run_explain(session, request, returned, error)
                 : sql_dml_execute(session, request, &rows, returned, error));
    sql_catalog_view_keep(&session->catalog, &request->prepared->pins);
    TRY(sql_statement_check(session, error));
    TRY(sql_client_text_check_returned(session, *returned, error));
    const char *verb = request->prepared->plan->kind == SQL_PLAN_INSERT   ? "INSERT 0"
                       : request->prepared->plan->kind == SQL_PLAN_UPDATE ? "UPDATE"
                       : request->prepared->plan->kind == SQL_PLAN_DELETE ? "DELETE"
                                                                          : "SELECT";
    set_tag(tag, verb, rows);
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
    if (session->txn == NULL) settle(session);
    if (request->portal != NULL) snprintf(request->portal->tag, SQL_TAG_MAX, "%s", tag);
    return give_run(session, request, returned, &given, suspended, error);
}

/* The rest of what a write returned. */
static enum status return_more(struct sql_session *session,
                               const struct sql_execution_request *request, bool *suspended,
                               char *tag, struct sql_error *error) {
    uint64_t given;
    snprintf(tag, SQL_TAG_MAX, "%s", request->portal->tag);
    return give_run(session, request, request->portal->run, &given, suspended, error);
}

static enum status begin_attempt(struct sql_session *session, struct sql_prepared *prepared,
                                 struct sql_error *error) {
    if (session->txn != NULL) txn_read_at(session->txn, 0);
    sql_system_forget(session);
    TRY(sql_access_find_user_schema(session, error));
    TRY(sql_prepared_bind(session, prepared, error));
    bool writes_in_with = writes(prepared) && prepared->bound->write_count > 0;
    TRY(sql_modes_check(session, what_runs(prepared), writes_in_with, error));
    TRY(sql_access_check_statement(session, prepared, error));
    bool is_ddl = sql_is_ddl(prepared->statement);
    if (!is_ddl && !writes(prepared)) return STATUS_OK;
    return sql_database_prepare_write(session, prepared->statement, is_ddl, error);
}

static bool is_query(const struct sql_prepared *prepared) {
    const struct ast_statement *statement = prepared->statement;
    return statement->kind == AST_SELECT ||
           (statement->kind == AST_COPY && prepared->bound->kind == AST_SELECT);
}

static enum status run_prepared(struct sql_session *session,
                                const struct sql_execution_request *execute, bool *suspended,
                                char *tag, struct sql_error *error);

static enum status attempt(struct sql_session *session, const struct sql_execution_request *request,
                           bool *suspended, char *tag, struct sql_error *error) {
    struct sql_prepared *prepared = request->prepared;
    bool resumed = request->portal != NULL && request->portal->run != NULL;
    if (!resumed) TRY(sql_history_enter(session, request, error));
    if (!resumed) TRY(begin_attempt(session, prepared, error));
    if (!resumed && request->portal) TRY(sql_portal_resolve(request->portal, error));
    if (prepared->statement->kind == AST_COPY) TRY(sql_copy_start(session, request, error));
    if (writes(prepared) || prepared->statement->kind == AST_EXPLAIN) {
        return resumed ? return_more(session, request, suspended, tag, error)
                       : write_and_return(session, request, suspended, tag, error);
    } else if (is_query(prepared)) {
        TRY(select_rows(session, request, suspended, tag, error));
    } else if (prepared->statement->kind == AST_EXECUTE) {
        return run_prepared(session, request, suspended, tag, error);
    } else if (sql_is_named(prepared->statement->kind)) {
        TRY(sql_named_command(session, request, tag, error));
    } else {
        TRY(sql_utility_execute(session, request, tag, error));
    }
    return *suspended ? STATUS_OK : commit_last(session, request, error);
}

/* EXECUTE is the statement that it names. */
static enum status run_prepared(struct sql_session *session,
                                const struct sql_execution_request *execute, bool *suspended,
                                char *tag, struct sql_error *error) {
    struct arena arena;
    struct sql_execution_request request;
    arena_init_from(&arena, execute->memory);
    enum status status = sql_execute_resolve(session, execute, &arena, &request, error);
    if (status == STATUS_OK) status = attempt(session, &request, suspended, tag, error);
    arena_deinit(&arena);
    return status;
}

/* ---- all attempts ---------------------------------------------------------------------------- */

static void discard_attempt(const struct sql_execution_request *request) {
    if (request->portal != NULL && request->portal->run != NULL) {
        sql_run_free(request->portal->run);
        request->portal->run = NULL;
    }
    if (request->describe) request->prepared->told = NULL; /* nothing was given out yet */
}

static bool may_replan(const struct sql_session *session, const struct ast_statement *statement) {
    return txn_isolation_level(session->txn) == TXN_READ_COMMITTED &&
           (statement->kind == AST_SELECT || statement->kind == AST_INSERT ||
            statement->kind == AST_UPDATE || statement->kind == AST_DELETE ||
            statement->kind == AST_EXECUTE);
}

/* A node learns of another node's schema change only when a range refuses a statement, however long
 * ago the change was. Applications at READ COMMITTED do not expect to retry for that. */
static enum status attempt_and_replan(struct sql_session *session,
                                      const struct sql_execution_request *request, bool *suspended,
                                      char *tag, struct sql_error *error) {
    txn_savepoint_id writes_before = txn_savepoint(session->txn);
    struct txn_lock_mark locks = txn_lock_mark(session->txn);
    struct sql_deferral deferral = session->deferral;
    uint64_t advisory_locks = sql_advisory_mark(session);
    session->statement_gave_out = false;
    for (unsigned replans = 0;; replans++) {
        struct error lower;
        enum status status = attempt(session, request, suspended, tag, error);
        status = sql_statement_confirm(session, status, error);
        if (status != STATUS_CONFLICT || replans == REPLANS_MAX || session->statement_gave_out ||
            !sql_catalog_view_resume(&session->catalog))
            return status;
        discard_attempt(request);
        sql_advisory_end(session, SQL_ADVISORY_STATEMENT);
        sql_advisory_go_back(session, advisory_locks);
        sql_references_go_back(session, deferral);
        txn_rollback_to(session->txn, writes_before);
        if (txn_release_since(session->txn, locks, &lower) != STATUS_OK)
            return sql_error_from(error, &lower);
    }
}

static enum status execute(struct sql_session *session, const struct sql_execution_request *request,
                           bool *suspended, char *tag, struct sql_error *error) {
    enum status status = STATUS_OK;
    *suspended = false;
    if (sql_is_transaction_command(request->prepared->statement)) {
        TRY(sql_history_enter(session, request, error));
        return sql_transaction_command(session, request->prepared->statement, tag, error);
    }
    if (session->state == TRANSACTION_FAILED) return sql_refuse_failed(error);
    bool resumed = request->portal != NULL && request->portal->run != NULL;
    bool first = (session->txn == NULL || session->statements_done == 0) && !resumed;
    sql_advisory_begin_statement(session);
    for (unsigned attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
        session->retried = attempts > 0;
        if (!first && !resumed && may_replan(session, request->prepared->statement)) {
            status = attempt_and_replan(session, request, suspended, tag, error);
            break;
        }
        status = attempt(session, request, suspended, tag, error);
        status = sql_statement_confirm(session, status, error);
        if (status != STATUS_CONFLICT || !first || session->gave_out) break;
        if (sql_copy_has_received(session)) break;
        discard_attempt(request);
        sql_advisory_end(session, SQL_ADVISORY_ATTEMPT);
        sql_transaction_restart(session);
        struct env *env = session->server->options.env;
        uint64_t pause_ns =
            backoff_pause_ns(&session->server->prng, PAUSE_MIN_NS, PAUSE_MAX_NS, attempts);
        if (co_sleep(env, pause_ns) != STATUS_OK || session->cancel.cancelled) {
            return sql_error_from_status(error, STATUS_CANCELLED);
        }
    }
    session->gave_out = session->txn != NULL;
    if (status == STATUS_OK && session->txn != NULL) session->statements_done++;
    return status;
}

enum status sql_statement_run(struct sql_session *session,
                              const struct sql_execution_request *request, bool *suspended,
                              char *tag, struct sql_error *error) {
    struct sql_server *server = session->server;
    uint64_t start_ns = env_now_ns(server->options.env);
    sql_statement_begin(session);
    sql_activity_begin_statement(session, request->prepared->statement->text);
    struct trace_span *trace = sql_trace_begin(session, request->prepared->statement->text);
    enum status status = execute(session, request, suspended, tag, error);
    status = sql_copy_finish(session, status, tag, error);
    status = sql_statement_end(session, status, error);
    sql_activity_end_statement(session, env_now_ns(server->options.env) - start_ns);
    sql_trace_end(session, trace, status, error);
    counter_add(server->statements, 1);
    histogram_record(server->latency_ns, env_now_ns(server->options.env) - start_ns);
    if (status == STATUS_OK) return STATUS_OK;
    counter_add(server->errors, 1);
    sql_load_advise(error);
    /* The transaction may go on, but not this portal. */
    if (session->savepoints != NULL && request->portal != NULL)
        request->portal->savepoints = session->savepoint_count;
    sql_transaction_fail(session);
    return status;
}
