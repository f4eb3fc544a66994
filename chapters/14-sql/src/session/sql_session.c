/* sql_session.c - sessions: their life and simple queries.
 *
 * What one statement does is sql_statement.c; the states of transactions are sql_transaction.c;
 * prepared statements and portals are sql_prepare.c and sql_portal.c. */
#include "sql_session.h"
#include "sql_dependents.h"

#include <assert.h>

#include "calendar.h"
#include "cluster_time.h"
#include "mem.h"
#include "sql_advisory.h"
#include "sql_analyzer.h"
#include "sql_catalog_store.h"
#include "sql_conflict.h"
#include "sql_counters.h"
#include "sql_modes.h"
#include "sql_parser.h"
#include "sql_path.h"
#include "sql_plan_cache.h"
#include "sql_portal.h"
#include "sql_retention.h"
#include "sql_rights.h"
#include "sql_roles.h"
#include "sql_sequence_usage.h"
#include "sql_sequences.h"
#include "sql_settings.h"
#include "sql_spill.h"
#include "sql_statement.h"
#include "sql_statement_stats.h"
#include "sql_sweep.h"
#include "sql_system.h"
#include "sql_trace.h"
#include "sql_transaction.h"
#include "sql_zones.h"

#define DEFAULT_MEMORY_BYTES (UINT64_C(1) << 30)
/* For all superusers together, and for each of their sessions: an application may be one too. */
enum { SUPERUSERS_RESERVE_BYTES = 32 << 20, SESSION_RESERVE_BYTES = 1 << 20 };

/* ---- the server ------------------------------------------------------------------------------ */

/* As a timestamptz. */
static int64_t wall_us(struct env *env) {
    return (int64_t)(env_wall_ns(env) / NS_PER_US) + CALENDAR_UNIX_EPOCH * US_PER_DAY;
}

struct sql_server *sql_server_new(const struct sql_server_options *options) {
    assert(options->tasks != NULL);
    struct sql_server *server = MEM_NEW(struct sql_server);
    server->options = *options;
    server->upcalls = &sql_session_upcalls;
    server->started_us = wall_us(options->env);
    if (server->options.memory_bytes == 0) server->options.memory_bytes = DEFAULT_MEMORY_BYTES;
    budget_init(&server->memory, "node", server->options.memory_bytes, NULL);
    server->memory.advice = "Try again when other statements have ended, or start the node with "
                            "more memory for SQL.";
    budget_init(&server->superuser_memory, "superusers", 0, &server->memory);
    server->superuser_memory.reserved_bytes =
        server->options.memory_bytes < SUPERUSERS_RESERVE_BYTES ? server->options.memory_bytes
                                                                : SUPERUSERS_RESERVE_BYTES;
    if (options->txns) txn_manager_limit_replies(options->txns, server->options.memory_bytes);
    server->spill = MEM_NEW(struct sql_spill_space);
    sql_spill_space_init(server->spill, options->env, options->spill_dir, options->spill_bytes);
    server->catalog = sql_catalog_cache_new(options->env, options->retention_ns);
    sql_dependents_set_features(server->catalog, options->features);
    server->zones = sql_zones_read(options->env);
    server->system = sql_system_shapes_new(server->upcalls);
    env_random(options->env, "sql", &server->prng);
    server->statements = metrics_counter(options->metrics, "cairn_sql_statements_total",
                                         "SQL statements executed, including failed ones.");
    server->errors =
        metrics_counter(options->metrics, "cairn_sql_errors_total", "SQL statements that failed.");
    server->retries =
        metrics_counter(options->metrics, "cairn_sql_retries_total",
                        "Statements repeated after a conflict, unseen by the client.");
    server->descriptors_read =
        metrics_counter(options->metrics, "cairn_sql_catalog_descriptors_total",
                        "Descriptors read for the system catalogs and schema changes.");
    server->latency_ns = metrics_duration(options->metrics, "cairn_sql_statement_seconds",
                                          "Duration of a SQL statement.");
    (void)sql_plan_cache_hits(server);
    server->leftovers = true; /* of a crash */
    sql_retention_start(server);
    sql_sweep_start(server);
    sql_analyzer_start(server);
    sql_advisory_start(server);
    sql_plugins_start(server);
    return server;
}

void sql_server_free(struct sql_server *server) {
    if (server == NULL) return;
    assert(tasks_have_stopped(server->options.tasks));
    sql_plugins_stop(server);
    sql_advisory_stop(server);
    sql_analyzer_stop(server);
    sql_sequence_usage_stop(server);
    sql_catalog_cache_free(server->catalog);
    sql_globals_release(server->globals.snapshot);
    for (size_t i = 0; i < SQL_ENCODING_COUNT; i++)
        sql_converter_free(server->converters[i]);
    sql_zones_free(server->zones);
    sql_system_shapes_free(server->system);
    sql_counters_free(server);
    sql_statement_stats_clear(&server->registry.statements);
    budget_deinit(&server->superuser_memory);
    budget_deinit(&server->memory);
    sql_spill_space_deinit(server->spill);
    mem_free(server->spill);
    mem_free(server);
}

struct budget *sql_server_memory(struct sql_server *server) {
    return &server->memory;
}

struct sql_spill_space *sql_server_spill(struct sql_server *server) {
    return server->spill;
}

/* ---- sessions -------------------------------------------------------------------------------- */

static void on_statement_timeout(void *arg) {
    struct sql_session *session = arg;
    struct sql_context *context = &session->context;
    session->timed_out = TIMEOUT_STATEMENT;
    cancel_token_cancel(&context->cancel);
    if (context->sink->interrupt) context->sink->interrupt(context->sink_arg);
}

static void on_lock_timeout(void *arg) {
    struct sql_session *session = arg;
    session->timed_out = TIMEOUT_LOCK;
    cancel_token_cancel(&session->context.cancel);
}

static int64_t now_us(void *arg) {
    struct sql_session *session = arg;
    const struct sql_server_options *options = &session->context.server->options;
    uint64_t now_ns = cluster_time_now_ns(options->tickets, options->env);
    return (int64_t)(now_ns / NS_PER_US) + CALENDAR_UNIX_EPOCH * US_PER_DAY;
}

struct sql_session *sql_session_new(struct sql_server *server, const char *user,
                                    const char *database, const struct sql_sink_ops *sink,
                                    void *sink_arg) {
    struct sql_session *session = MEM_NEW(struct sql_session);
    struct sql_context *context = &session->context;
    context->server = server;
    context->upcalls = server->upcalls;
    context->sink = sink;
    context->sink_arg = sink_arg;
    context->user = mem_strdup(user);
    context->database = mem_strdup(database);
    context->request = request_init(REQUEST_NO_DEADLINE);
    context->clock = (struct sql_clock){.zones = sql_zones_known(server->zones),
                                        .now_us = now_us,
                                        .pace = &context->pace,
                                        .arg = session};
    budget_init(&context->memory, "session", server->options.memory_bytes / 2, &server->memory);
    context->memory.advice = "Close prepared statements and portals that are no longer needed.";
    context->memory.cause = CAUSE_SESSION_MEMORY;
    context->memory.pace = &context->pace;
    sql_catalog_view_init(&context->catalog, server->catalog);
    context->catalog.features = server->options.features;
    sql_roles_log_in(context, SQL_ROLE_ADMINISTRATOR);
    sql_path_changed(context, sql_session_show(session, "search_path"));
    sql_sequences_init(context);
    context->objects = sql_session_objects(session);
    env_timer_init(&session->timeout, on_statement_timeout, session);
    env_timer_init(&context->lock_timer, on_lock_timeout, session);
    cancel_token_init(&context->cancel);
    sql_activity_init(session);
    server->sessions++;
    return session;
}

void sql_session_free(struct sql_session *session) {
    if (session == NULL) return;
    struct sql_context *context = &session->context;
    if (context->state != TRANSACTION_IDLE) sql_counters_end_transaction(context, false);
    sql_transaction_rollback(session);
    sql_portals_close(session, SQL_PORTALS_ALL);
    sql_advisory_end(session, SQL_ADVISORY_SESSION);
    sql_prepared_close_all(session);
    sql_plan_cache_free(session);
    sql_plugins_end_session(context);
    sql_sequences_forget(context);
    sql_sweep_note_temporary(context);
    sql_path_deinit(context);
    env_timer_stop(&session->timeout);
    sql_activity_deinit(session);
    sql_settings_deinit(session);
    budget_deinit(&context->memory);
    context->server->sessions--;
    mem_free(context->changes.tables);
    mem_free(context->on_commit.items);
    mem_free(session->table_locks.items);
    buf_deinit(&session->conflict_key);
    mem_free(context->user);
    mem_free(context->database);
    sql_globals_release(context->identity.globals);
    arena_deinit(&context->identity.current.arena);
    sql_rights_forget(context);
    mem_free(session);
}

void sql_session_reserve_memory(struct sql_session *session) {
    struct budget *memory = &session->context.memory;
    budget_release(memory->parent, memory->used_bytes);
    memory->parent = &session->context.server->superuser_memory;
    budget_charge(memory->parent, memory->used_bytes);
    sql_session_update_reserve(session);
}

void sql_session_update_reserve(struct sql_session *session) {
    struct sql_context *context = &session->context;
    struct budget *memory = &context->memory;
    if (context->state == TRANSACTION_FAILED)
        memory->reserved_bytes = memory->used_bytes + SESSION_RESERVE_BYTES;
    else if (memory->parent == &context->server->superuser_memory)
        memory->reserved_bytes = SESSION_RESERVE_BYTES;
    else
        memory->reserved_bytes = 0;
}

uint32_t sql_session_pid(const struct sql_session *session) { return session->context.pid; }

char sql_session_transaction_status(const struct sql_session *session) {
    return session->context.state == TRANSACTION_OPEN     ? 'T'
           : session->context.state == TRANSACTION_FAILED ? 'E'
                                                          : 'I';
}

bool sql_session_cancel(struct sql_session *session) {
    if (!session->running) return false;
    session->user_cancel = true;
    cancel_token_cancel(&session->context.cancel);
    return true;
}

bool sql_session_cancel_pending(const struct sql_session *session) {
    return session->running && session->context.cancel.cancelled;
}

void sql_session_disconnect(struct sql_session *session) {
    session->disconnected = true;
    cancel_token_cancel(&session->context.cancel);
}

void sql_session_fail(struct sql_session *session) { sql_transaction_fail(session); }

const struct sql_clock *sql_session_clock(const struct sql_session *session) {
    return &session->context.clock;
}

struct sql_converter *sql_session_converter(const struct sql_session *session) {
    return session->context.client_text.converter;
}

struct budget *sql_session_memory(struct sql_session *session) {
    return &session->context.memory;
}

/* ---- simple queries -------------------------------------------------------------------------- */

static enum status give_tag(struct sql_session *session, const char *tag, struct sql_error *error) {
    enum status status = session->context.sink->tag(session->context.sink_arg, tag);
    if (status != STATUS_OK) sql_error_from_status(error, status);
    return status;
}

/* A cancel that came too late to fail one statement of a script fails the next. */
static enum status check_late_cancel(struct sql_session *session, struct sql_error *error) {
    if (!session->user_cancel) return STATUS_OK;
    sql_transaction_fail(session);
    (void)sql_error_set(error, SQLSTATE_QUERY_CANCELED, "canceling statement due to user request");
    return STATUS_CANCELLED;
}

static enum status run_statement(struct sql_session *session, const struct ast_statement *statement,
                                 bool last, struct sql_error *error) {
    char tag[SQL_TAG_MAX] = "";
    bool suspended;
    struct budget memory;
    TRY(check_late_cancel(session, error));
    sql_statement_budget(&session->context, &session->context.memory, &memory);
    struct sql_prepared *prepared = sql_prepared_new(&session->context, &memory, "");
    prepared->statement = statement;
    prepared->simple = true;
    struct sql_execution_request request = {
        .prepared = prepared, .memory = &memory, .describe = true, .last = last};
    enum status status = sql_statement_run(session, &request, &suspended, tag, error);
    sql_prepared_release(prepared);
    budget_deinit(&memory);
    TRY(status);
    return give_tag(session, tag, error);
}

static enum status parse(struct sql_session *session, struct slice text, struct arena *arena,
                         struct ast_script *script, struct sql_error *error) {
    sql_statement_begin(session);
    enum status status = sql_session_parse(session, arena, text, script, error);
    status = sql_statement_end(session, status, error);
    if (status != STATUS_OK) sql_transaction_fail(session);
    return status;
}

static enum status run_cached(struct sql_session *session,
                              const struct sql_execution_request *request,
                              struct sql_error *error) {
    char tag[SQL_TAG_MAX] = "";
    bool suspended;
    enum status status = sql_statement_run(session, request, &suspended, tag, error);
    sql_plan_cache_finish(session);
    return status == STATUS_OK ? give_tag(session, tag, error) : status;
}

static enum status run_script(struct sql_session *session, struct slice text, struct arena *arena,
                              struct sql_error *error) {
    struct ast_script script;
    TRY(parse(session, text, arena, &script, error));
    if (script.count == 0) return give_tag(session, "", error);
    for (size_t i = 0; i < script.count; i++)
        TRY(run_statement(session, script.statements[i], i + 1 == script.count, error));
    return STATUS_OK;
}

enum status sql_session_run(struct sql_session *session, struct slice text,
                            struct sql_error *error) {
    struct budget memory;
    struct arena arena;
    sql_statement_budget(&session->context, &session->context.memory, &memory);
    arena_init_from(&arena, &memory);
    struct sql_execution_request request = {.memory = &memory, .describe = true, .last = true};
    enum status status = sql_plan_cache_find(session, text, &arena, &request)
                             ? run_cached(session, &request, error)
                             : run_script(session, text, &arena, error);
    /* A block that ended in the middle of the script may have left an implicit transaction
     * behind. */
    if (status == STATUS_OK && session->context.state == TRANSACTION_IDLE)
        status = sql_session_sync(session, error);
    arena_deinit(&arena);
    budget_deinit(&memory);
    return status;
}

static enum status commit_implicit(struct sql_session *session, struct sql_error *error) {
    sql_statement_begin(session);
    struct trace_span *trace = sql_trace_begin(session, SLICE_LITERAL("COMMIT"));
    struct sql_modes modes = session->context.modes; /* the commit ends them */
    enum status status = sql_transaction_commit(session, NULL, error);
    status = sql_statement_end(session, status, error);
    sql_trace_end(session, trace, status, error);
    if (status == STATUS_OK) return STATUS_OK;
    sql_settings_end_transaction(session, false);
    sql_modes_advise(&session->context, modes, error);
    return status;
}

enum status sql_session_sync(struct sql_session *session, struct sql_error *error) {
    if (session->context.state != TRANSACTION_IDLE) return STATUS_OK;
    sql_portals_close(session, SQL_PORTALS_ROLLBACK);
    /* After its commit, a statement may have read the catalog to print its result. */
    if (session->outcome == SQL_OUTCOME_COMMITTED) sql_transaction_discard(session);
    if (session->context.txn != NULL)
        TRY(commit_implicit(session, error));
    else
        sql_settings_end_transaction(session, true);
    (void)sql_session_deliver(session);
    return STATUS_OK;
}

bool sql_session_deliver(struct sql_session *session) {
    struct sql_context *context = &session->context;
    if (session->running || session->disconnected) return false;
    return context->state == TRANSACTION_IDLE && !context->txn && sql_plugins_deliver(context);
}
