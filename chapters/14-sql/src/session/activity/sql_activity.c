/* sql_activity.c - the node's session registry, session timeouts and the slow-statement log. */
#include "sql_activity.h"

#include <stdio.h>
#include <stdlib.h>
#include <utlist.h>

#include "mem.h"
#include "sql_datetime.h"
#include "sql_deadlock.h"
#include "sql_lexer.h"
#include "sql_statement.h"
#include "sql_table_locks.h"
#include "sql_write_limit.h"
#include "trace.h"
#include "txn_locks.h"

/* ---- timeouts -------------------------------------------------------------------------------- */

void sql_activity_terminate(struct sql_session *session, const char *sqlstate, const char *cause) {
    struct sql_context *context = &session->context;
    struct sql_error reason;
    if (session->disconnected) return;
    (void)sql_error_set(&reason, sqlstate, "terminating connection due to %s", cause);
    log_info(env_log(context->server->options.env), "sql", "%s pid=%u", reason.message,
             context->pid);
    sql_session_disconnect(session);
    if (context->sink->terminate) context->sink->terminate(context->sink_arg, &reason);
}

static bool in_transaction(const struct sql_session *session) {
    return session->running || session->context.txn || session->context.state == TRANSACTION_OPEN;
}

static void on_transaction_timeout(void *session) {
    if (in_transaction(session)) sql_activity_terminate(session, "25P04", "transaction timeout");
}

static void on_idle_timeout(void *session) {
    if (sql_session_transaction_status(session) == 'I')
        sql_activity_terminate(session, "57P05", "idle-session timeout");
    else
        sql_activity_terminate(session, "25P03", "idle-in-transaction timeout");
}

void sql_activity_time_transaction(struct sql_session *session) {
    struct sql_activity *activity = &session->activity;
    struct env_timer *timer = &activity->transaction_timer;
    struct env *env = session->context.server->options.env;
    if (activity->transaction_timeout_ns == 0 || !in_transaction(session)) {
        env_timer_stop(timer);
    } else if (!env_timer_started(timer) ||
               activity->timed_transaction_us != session->context.clock.transaction_us) {
        activity->timed_transaction_us = session->context.clock.transaction_us;
        env_timer_start(env, timer, env_deadline_ns(env, activity->transaction_timeout_ns));
    }
}

void sql_session_set_idle(struct sql_session *session, bool idle) {
    struct sql_activity *activity = &session->activity;
    struct env *env = session->context.server->options.env;
    env_timer_stop(&activity->idle_timer);
    if (!idle) return;
    sql_write_limit_refund(&session->context);
    sql_session_update_reserve(session);
    session->outcome = SQL_OUTCOME_NONE;
    activity->state = SQL_ACTIVITY_IDLE;
    activity->state_change_us = session->context.clock.now_us(session);
    uint64_t limit_ns = session->context.state == TRANSACTION_IDLE
                            ? activity->idle_timeout_ns
                            : activity->idle_in_transaction_timeout_ns;
    if (limit_ns > 0) env_timer_start(env, &activity->idle_timer, env_deadline_ns(env, limit_ns));
}

/* ---- the registry ---------------------------------------------------------------------------- */

static struct sql_session *find_session(const struct sql_server *server, uint32_t pid) {
    for (const struct sql_activity *at = server->registry.sessions; at; at = at->next)
        if (at->session->context.pid == pid) return at->session;
    return NULL;
}

static uint32_t next_pid(struct sql_server *server) {
    uint64_t node_index = server->options.node_id > 0 ? server->options.node_id - 1 : 0;
    for (;;) {
        uint64_t serial = server->registry.pids_issued++;
        uint32_t pid = (uint32_t)(node_index * SQL_PIDS_PER_NODE + serial % SQL_PIDS_PER_NODE + 1);
        if (serial < SQL_PIDS_PER_NODE || !find_session(server, pid)) return pid;
    }
}

void sql_activity_init(struct sql_session *session) {
    struct sql_context *context = &session->context;
    struct sql_activity *activity = &session->activity;
    context->pid = next_pid(context->server);
    activity->session = session;
    activity->session_start_us = context->clock.now_us(session);
    activity->log_threshold_ns = UINT64_MAX;
    env_timer_init(&activity->idle_timer, on_idle_timeout, session);
    env_timer_init(&activity->transaction_timer, on_transaction_timeout, session);
    DL_APPEND(context->server->registry.sessions, activity);
}

void sql_activity_deinit(struct sql_session *session) {
    env_timer_stop(&session->activity.idle_timer);
    env_timer_stop(&session->activity.transaction_timer);
    DL_DELETE(session->context.server->registry.sessions, &session->activity);
}

void sql_session_set_peer(struct sql_session *session, const char *address) {
    (void)snprintf(session->activity.peer, sizeof session->activity.peer, "%s", address);
}

void sql_session_set_tls(struct sql_session *session, const char *certificate_name) {
    struct sql_activity *activity = &session->activity;
    activity->tls = true;
    (void)snprintf(activity->certificate_name, sizeof activity->certificate_name, "%s",
                   certificate_name);
}

/* Background jobs have sessions too, but no user. */
static bool has_client(const struct sql_session *session) {
    return session->context.user[0] != '\0';
}

void sql_session_set_cancel_key(struct sql_session *session, uint32_t key) {
    session->activity.has_cancel_key = true;
    session->activity.cancel_key = key;
}

bool sql_activity_signal_local(struct sql_server *server,
                               const Cairn__SessionSignalRequest *request) {
    struct sql_session *session = find_session(server, request->pid);
    Cairn__SessionSignal signal = request->signal;
    if (signal == CAIRN__SESSION_SIGNAL__RELEASE_ESCALATED)
        return session && sql_table_locks_release_escalated(session, request->table_id);
    if (!session || !has_client(session)) return false;
    if (signal == CAIRN__SESSION_SIGNAL__CANCEL_WITH_KEY && session->activity.has_cancel_key &&
        session->activity.cancel_key == request->cancel_key)
        signal = CAIRN__SESSION_SIGNAL__CANCEL;
    if (signal == CAIRN__SESSION_SIGNAL__TERMINATE)
        sql_activity_terminate(session, "57P01", "administrator command");
    if (signal == CAIRN__SESSION_SIGNAL__CANCEL && sql_session_cancel(session) &&
        session->context.sink->interrupt)
        session->context.sink->interrupt(session->context.sink_arg);
    return true;
}

/* ---- statement text -------------------------------------------------------------------------- */

/* Truncation can split a character, and a startup packet can hold any bytes. */
static struct slice valid_prefix(struct slice text, size_t limit_bytes) {
    struct sql_error ignored;
    if (text.len > limit_bytes) text.len = limit_bytes;
    while (sql_text_check(text, &ignored) != STATUS_OK)
        text.len--;
    return text;
}

static bool is_word_among(const struct sql_token *token, const char *words) {
    return token->name && sql_is_among(slice_of_string(token->name), words);
}

char *sql_activity_redact(struct arena *arena, struct slice statement) {
    struct sql_lexer lexer;
    struct sql_token token;
    struct sql_error ignored;
    statement = valid_prefix(statement, SQL_ACTIVITY_QUERY_BYTES);
    sql_lexer_init(&lexer, arena, statement);
    for (size_t i = 0;
         sql_lexer_next(&lexer, &token, &ignored) == STATUS_OK && token.kind != TOKEN_END; i++) {
        if (i < 2 && !is_word_among(&token, i == 0 ? " create alter " : " role user group ")) break;
        if (is_word_among(&token, " password "))
            return arena_printf(arena, "%.*s <redacted>", (int)lexer.at,
                                (const char *)statement.data);
    }
    return arena_string(arena, statement);
}

static char *query_of(const struct sql_activity *activity, struct arena *arena) {
    return sql_activity_redact(arena, slice_of(activity->query, activity->query_len));
}

void sql_activity_begin_statement(struct sql_session *session, struct slice text) {
    struct sql_activity *activity = &session->activity;
    activity->state = SQL_ACTIVITY_ACTIVE;
    activity->query_start_us = activity->state_change_us = session->context.clock.statement_us;
    activity->query_len = text.len < sizeof activity->query ? text.len : sizeof activity->query;
    if (text.len > 0) memcpy(activity->query, text.data, activity->query_len);
}

void sql_activity_end_statement(struct sql_session *session, uint64_t duration_ns) {
    struct sql_context *context = &session->context;
    sql_activity_time_transaction(session);
    if (duration_ns < session->activity.log_threshold_ns) return;
    struct arena arena;
    arena_init(&arena, 0);
    struct log *log = env_log(context->server->options.env);
    double duration_ms = (double)duration_ns / (double)NS_PER_MS;
    const char *query = query_of(&session->activity, &arena);
    if (context->request.trace_id == 0)
        log_info(log, "sql", "slow statement pid=%u duration_ms=%.3f statement=%s", context->pid,
                 duration_ms, query);
    else
        log_info(log, "sql", "slow statement pid=%u duration_ms=%.3f trace_id=%s statement=%s",
                 context->pid, duration_ms, trace_id_format(context->request.trace_id).text, query);
    arena_deinit(&arena);
}

/* ---- listing --------------------------------------------------------------------------------- */

static char *copy_name(struct arena *arena, const char *name) {
    return arena_string(arena, valid_prefix(slice_of_string(name), SQL_NAME_MAX));
}

static const char *state_name(const struct sql_session *session) {
    if (session->activity.state != SQL_ACTIVITY_IDLE) return "active";
    if (session->context.state == TRANSACTION_IDLE) return "idle";
    return session->context.state == TRANSACTION_OPEN ? "idle in transaction"
                                                      : "idle in transaction (aborted)";
}

struct wait_event {
    const char *type, *name;
};

static struct wait_event wait_event_of(const struct sql_session *session) {
    if (session->activity.state == SQL_ACTIVITY_IDLE)
        return (struct wait_event){"Client", "ClientRead"};
    if (session->activity.state == SQL_ACTIVITY_SLEEPING)
        return (struct wait_event){"Timeout", "PgSleep"};
    if (session->table_locks.wanted) return (struct wait_event){"Lock", "relation"};
    if (session->advisory_wanted) return (struct wait_event){"Lock", "advisory"};
    if (sql_locks_row_waiter(&session->context))
        return (struct wait_event){"Lock", "transactionid"};
    return (struct wait_event){"", ""};
}

static void describe_peer(const char *peer, struct arena *arena, Cairn__SessionActivity *row) {
    const char *colon = strrchr(peer, ':');
    if (!colon) return;
    size_t bracket = peer[0] == '['; /* around an IPv6 address */
    row->client_host =
        arena_string(arena, slice_of(peer + bracket, (size_t)(colon - peer) - 2 * bracket));
    row->client_port = (uint32_t)strtoul(colon + 1, NULL, 10);
}

static Cairn__SessionActivity *sql_activity_describe(const struct sql_session *session, bool locks,
                                                     struct arena *arena) {
    const struct sql_context *context = &session->context;
    const struct sql_activity *activity = &session->activity;
    struct wait_event wait = wait_event_of(session);
    Cairn__SessionActivity *row = ARENA_NEW(arena, Cairn__SessionActivity);
    cairn__session_activity__init(row);
    row->pid = context->pid;
    if (locks) row->locks = sql_locks_describe(session, arena);
    row->database_id = context->catalog.database_id;
    row->database = copy_name(arena, context->database);
    row->user = copy_name(arena, context->user);
    row->role = context->identity.login_role;
    row->tls = activity->tls;
    row->certificate_name = copy_name(arena, activity->certificate_name);
    row->application = copy_name(arena, sql_session_show(session, "application_name"));
    describe_peer(activity->peer, arena, row);
    row->session_start_us = activity->session_start_us;
    row->transaction_start_us = in_transaction(session) ? context->clock.transaction_us : 0;
    row->query_start_us = activity->query_start_us;
    row->state_change_us = activity->state_change_us;
    row->wait_event_type = arena_strdup(arena, wait.type);
    row->wait_event = arena_strdup(arena, wait.name);
    row->state = arena_strdup(arena, state_name(session));
    row->query = query_of(activity, arena);
    return row;
}

void sql_activity_list_local(const struct sql_server *server, bool locks, struct arena *arena,
                             Cairn__SessionList *list) {
    for (const struct sql_activity *at = server->registry.sessions; at; at = at->next) {
        if (!has_client(at->session)) continue;
        ARENA_GROW(arena, list->sessions, list->n_sessions);
        list->sessions[list->n_sessions++] = sql_activity_describe(at->session, locks, arena);
    }
}

/* ---- pg_sleep -------------------------------------------------------------------------------- */

struct sleeper {
    struct cancel_waiter waiter;
    struct co *co;
};

static void on_sleep_end(void *co) { co_wake(co); }

static void on_sleep_cancel(struct cancel_waiter *waiter) {
    co_wake(CONTAINER_OF(waiter, struct sleeper, waiter)->co);
}

enum status sql_activity_sleep(struct sql_session *session, double seconds,
                               struct sql_error *error) {
    struct sql_context *context = &session->context;
    const double longest_seconds = 1e9;
    struct env *env = context->server->options.env;
    struct sleeper sleeper = {.waiter.on_cancel = on_sleep_cancel, .co = co_self()};
    struct env_timer timer;
    if (!(seconds > 0)) return STATUS_OK;
    if (seconds > longest_seconds) seconds = longest_seconds;
    env_timer_init(&timer, on_sleep_end, sleeper.co);
    env_timer_start(env, &timer, env_deadline_ns(env, (uint64_t)(seconds * (double)NS_PER_S)));
    cancel_token_wait(&context->cancel, &sleeper.waiter);
    session->activity.state = SQL_ACTIVITY_SLEEPING;
    enum status status = STATUS_OK;
    while (status == STATUS_OK && env_timer_started(&timer))
        status = context->cancel.cancelled ? STATUS_CANCELLED : co_await();
    session->activity.state = SQL_ACTIVITY_ACTIVE;
    cancel_token_unwait(&context->cancel, &sleeper.waiter);
    env_timer_stop(&timer);
    sql_statement_go_on(context);
    return status == STATUS_OK ? STATUS_OK : sql_error_from_status(error, status);
}
