/* sql_statement.c - one statement from start to end: cancel, time limit and statistics. */
#include "co.h"
#include "sql_conflict.h"
#include "sql_copy.h"
#include "sql_counters.h"
#include "sql_expect.h"
#include "sql_history.h"
#include "sql_modes.h"
#include "sql_normalize.h"
#include "sql_portal.h"
#include "sql_statement_stats.h"
#include "sql_system.h"
#include "sql_trace.h"
#include "sql_transaction.h"
#include "sql_write_limit.h"
#include "txn_snapshot.h"

/* ---- limits ---------------------------------------------------------------------------------- */

/* The pace of a statement (budget.h): others run, and then it goes on if its client still waits.
 * Time spent on work, or in the run queue, does not count against the time to find a leader. */
static enum status give_way(void *arg) {
    struct sql_session *session = arg;
    enum status status = co_self() == NULL ? STATUS_OK : co_yield();
    sql_statement_go_on(&session->context);
    enum status wanted =
        request_check(&session->context.request, env_now_ns(session->context.server->options.env));
    return wanted == STATUS_OK ? status : wanted;
}

void sql_statement_begin(struct sql_session *session) {
    struct sql_context *context = &session->context;
    struct env *env = context->server->options.env;
    uint64_t limit_ns = session->statement_timeout_ns;
    session->user_cancel = false;
    session->timed_out = TIMEOUT_NONE;
    session->outcome = SQL_OUTCOME_NONE;
    buf_clear(&session->conflict_key);
    cancel_token_init(&context->cancel);
    if (session->disconnected) cancel_token_cancel(&context->cancel);
    context->request = request_init(REQUEST_NO_DEADLINE);
    context->request.cancel = &context->cancel;
    context->request.principal = context->user;
    context->pace = (struct pace){.ask = give_way, .arg = session};
    expect_scope_enter(&session->expectations, &context->pace, &context->cancel);
    session->running = true;
    context->epoch++;
    context->catalog.generation++;
    context->clock.statement_us = context->clock.now_us(session);
    if (context->txn == NULL && context->state == TRANSACTION_IDLE)
        context->clock.transaction_us = context->clock.statement_us;
    sql_activity_time_transaction(session);
    if (limit_ns > 0) env_timer_start(env, &session->timeout, env_deadline_ns(env, limit_ns));
    sql_statement_go_on(context);
}

enum status sql_statement_end(struct sql_session *session, enum status status,
                              struct sql_error *error) {
    if (status == STATUS_CONFLICT) sql_conflict_describe(session, error);
    env_timer_stop(&session->timeout);
    sql_plugins_end_statement(&session->context);
    sql_system_forget(&session->context);
    if (session->context.txn) txn_snapshot_set_pinned(session->context.txn, false);
    if (status == STATUS_OK) sql_modes_end_statement(session);
    session->running = false;
    status = sql_expect_leave(&session->expectations, status, error);
    if (status != STATUS_OK && strcmp(error->sqlstate, SQLSTATE_INTERNAL_ERROR) == 0)
        log_error(env_log(session->context.server->options.env), "sql", "a statement failed: %s",
                  error->message);
    /* The detail of a constraint violation quotes a row. */
    if (status != STATUS_OK && session->context.identity.hides_rows &&
        strncmp(error->sqlstate, "23", 2) == 0)
        error->detail[0] = '\0';
    status = sql_outcome_conclude(&session->outcome, status, error);
    bool cancelled = session->timed_out || session->user_cancel || session->disconnected;
    if (!cancelled || !session->context.cancel.cancelled) return status;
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

enum status sql_refuse_failed(struct sql_error *error) {
    return sql_error_set(
        error, SQLSTATE_IN_FAILED_TRANSACTION,
        "current transaction is aborted, commands ignored until end of transaction block");
}

/* ---- running --------------------------------------------------------------------------------- */

static enum status execute(struct sql_session *session, const struct sql_execution_request *request,
                           bool *suspended, char *tag, struct sql_error *error) {
    struct sql_context *context = &session->context;
    *suspended = false;
    if (session->disconnected) return sql_error_from_status(error, STATUS_CANCELLED);
    if (sql_statement_is(request->prepared->statement, SQL_CONTROL)) {
        TRY(sql_history_enter(session, request, error));
        if (context->state == TRANSACTION_FAILED &&
            !sql_statement_is(request->prepared->statement, SQL_ENDS_FAILURE))
            return sql_refuse_failed(error);
        return sql_statement_dispatch(session, request, suspended, tag, error);
    }
    if (context->state == TRANSACTION_FAILED) return sql_refuse_failed(error);
    /* A script of many short statements may never wait. */
    if (co_should_yield() && !pace_step(&context->pace, PACE_STEPS))
        return sql_pace_check(&context->pace, error);
    enum status status = sql_attempts_run(session, request, suspended, tag, error);
    session->escalation.may_interrupt = false; /* a COMMIT may run deferred triggers */
    sql_retry_end_statement(&context->retry, context->txn != NULL);
    return status;
}

/* EXECUTE counts as the statement that it names. Returns a reference to that, or NULL. */
static struct sql_prepared *hold_executed(struct sql_session *session,
                                          const struct ast_statement *statement) {
    if (statement->kind != AST_EXECUTE || statement->named->explain) return NULL;
    struct sql_prepared *executed = sql_session_prepared(session, statement->named->name);
    if (!executed || !executed->statement) return NULL;
    executed->references++;
    return executed;
}

static void begin_cost(struct sql_session *session, const struct sql_execution_request *request,
                       struct sql_prepared *prepared) {
    Cairn__StatementStats *cost = &session->activity.cost;
    if (prepared->query_id == 0) prepared->query_id = sql_normalize_hash(prepared->statement->text);
    cairn__statement_stats__init(cost);
    cost->query_id = prepared->query_id;
    cost->database_id = session->context.catalog.database_id;
    cost->role = session->context.identity.role;
    cost->calls = sql_attempts_count_as_call(request, prepared);
}

static void record_cost(struct sql_session *session, const struct sql_prepared *executed,
                        uint64_t duration_ns, bool failed) {
    struct sql_activity *activity = &session->activity;
    activity->cost.rows = failed ? 0 : session->context.frame.tag_rows;
    activity->cost.failures = failed;
    activity->cost.total_ns = activity->cost.min_ns = activity->cost.max_ns = duration_ns;
    sql_statement_stats_add(&session->context.server->registry.statements, &activity->cost,
                            executed ? executed->statement->text
                                     : slice_of(activity->query, activity->query_len));
}

enum status sql_statement_run(struct sql_session *session,
                              const struct sql_execution_request *request, bool *suspended,
                              char *tag, struct sql_error *error) {
    struct sql_server *server = session->context.server;
    uint64_t start_ns = env_now_ns(server->options.env);
    sql_statement_begin(session);
    sql_activity_begin_statement(session, request->prepared->statement->text);
    struct trace_span *trace = sql_trace_begin(session, request->prepared->statement->text);
    struct sql_modes modes = *sql_modes_current(&session->context); /* COMMIT ends them */
    struct sql_prepared *executed = hold_executed(session, request->prepared->statement);
    begin_cost(session, request, executed ? executed : request->prepared);
    enum status status = execute(session, request, suspended, tag, error);
    status = sql_copy_finish(&session->context, status, tag, error);
    status = sql_statement_end(session, status, error);
    uint64_t duration_ns = env_now_ns(server->options.env) - start_ns;
    sql_activity_end_statement(session, duration_ns);
    record_cost(session, executed, duration_ns, status != STATUS_OK);
    if (executed) sql_prepared_release(executed);
    sql_trace_end(session, trace, status, error);
    counter_add(server->statements, 1);
    histogram_record(server->latency_ns, duration_ns);
    if (status == STATUS_OK) return STATUS_OK;
    counter_add(server->errors, 1);
    if (strcmp(error->sqlstate, SQLSTATE_DEADLOCK_DETECTED) == 0)
        sql_counters_of(server, session->context.catalog.database_id)->deadlocks++;
    sql_write_limit_advise(&session->context, error);
    sql_modes_advise(&session->context, modes, error);
    /* The transaction may go on, but not this portal. */
    if (session->savepoints != NULL && request->portal != NULL)
        request->portal->savepoints = session->context.savepoint_count;
    sql_transaction_fail(session);
    return status;
}
