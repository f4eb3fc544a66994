/* sql_system_activity.c - pg_stat_activity, pg_stat_ssl, pg_stat_statements, and signals. */
#include <inttypes.h>
#include <stdio.h>

#include "mem.h"
#include "sql_access.h"
#include "sql_system_internal.h"

static struct sql_datum text_or_null(const char *value) { return text(value[0] ? value : NULL); }

static struct sql_datum number_or_null(int64_t value) {
    return value != 0 ? number(value) : sql_datum_null(SQL_INT8);
}

static bool is_visible(struct sql_context *context, const Cairn__SessionActivity *row) {
    return row->pid == context->pid || sql_access_may_observe(context, row->role);
}

static void list_tls(struct system_rows *rows) {
    struct arena *arena = &rows->system->arena;
    Cairn__SessionList list;
    rows->status = rows->system->context->upcalls->activity.list(rows->system->context, false, true,
                                                                 arena, &list, rows->error);
    for (size_t i = 0; rows->status == STATUS_OK && i < list.n_sessions; i++) {
        const Cairn__SessionActivity *row = list.sessions[i];
        const char *name = row->certificate_name;
        if (is_visible(rows->system->context, row))
            ROW(rows, number(row->pid), truth(row->tls), text(row->tls ? "TLSv1.3" : NULL),
                text(name[0] != '\0' ? arena_printf(arena, "/CN=%s", name) : NULL));
    }
}

static void list_activity(struct system_rows *rows) {
    static const Cairn__SessionActivity hidden = CAIRN__SESSION_ACTIVITY__INIT;
    Cairn__SessionList list;
    rows->status = rows->system->context->upcalls->activity.list(
        rows->system->context, false, true, &rows->system->arena, &list, rows->error);
    for (size_t i = 0; i < list.n_sessions && rows->status == STATUS_OK; i++) {
        const Cairn__SessionActivity *row = list.sessions[i];
        struct sql_context *context = rows->system->context;
        const RoleDescriptor *role = sql_role_by_oid(context->identity.globals, row->role);
        /* The name at login stays for a dropped role, and for a stand-in of the administrator. */
        const char *user = role && role->oid != SQL_ROLE_ADMINISTRATOR ? role->name : row->user;
        const Cairn__SessionActivity *shown = is_visible(context, row) ? row : &hidden;
        ROW(rows, number(sql_database_oid(row->database_id)), text(row->database), number(row->pid),
            number(row->role), text(user), text(row->application), text_or_null(shown->client_host),
            number_or_null(shown->client_port), number_or_null(shown->session_start_us),
            number_or_null(shown->transaction_start_us), number_or_null(shown->query_start_us),
            number_or_null(shown->state_change_us), text_or_null(shown->wait_event_type),
            text_or_null(shown->wait_event), text_or_null(shown->state),
            text(shown == row ? row->query : "<insufficient privilege>"));
    }
}

static struct sql_datum milliseconds(uint64_t ns) {
    return (struct sql_datum){.type = SQL_FLOAT8, .float8 = (double)ns / (double)NS_PER_MS};
}

static void list_statements(struct system_rows *rows) {
    struct sql_context *context = rows->system->context;
    Cairn__SessionList list;
    rows->status = context->upcalls->activity.statements(context, false, &rows->system->arena,
                                                         &list, rows->error);
    for (size_t i = 0; i < list.n_statements && rows->status == STATUS_OK; i++) {
        const Cairn__StatementStats *row = list.statements[i];
        bool visible = row->role == context->identity.role || sql_access_may_observe_all(context);
        if (row->calls == 0) continue; /* the rest of a portal whose entry was dropped */
        ROW(rows, number(row->role), number(sql_database_oid(row->database_id)),
            number_or_null(visible ? (int64_t)row->query_id : 0),
            text(visible ? row->query : "<insufficient privilege>"), number((int64_t)row->calls),
            milliseconds(row->total_ns), milliseconds(row->min_ns), milliseconds(row->max_ns),
            milliseconds(row->total_ns / row->calls), number((int64_t)row->rows),
            number((int64_t)row->retries), number((int64_t)row->failures));
    }
}

static const struct system_table tables[] = {
    {12222, "pg_stat_activity",
     "datid oid, datname name, pid int4, leader_pid=NULL, usesysid oid, usename name, "
     "application_name text, client_addr, client_hostname=NULL, client_port int4, "
     "backend_start timestamptz, xact_start, query_start, state_change, wait_event_type text, "
     "wait_event, state, backend_xid xid=NULL, backend_xmin=NULL, query_id int8=NULL, query text, "
     "backend_type=client backend",
     list_activity},
    {12250, "pg_stat_ssl",
     "pid int4, ssl bool, version text, cipher=NULL, bits int4=NULL, client_dn text, "
     "client_serial numeric=NULL, issuer_dn text=NULL",
     list_tls},
    {12254, "pg_stat_gssapi",
     "SELECT pid, false AS gss_authenticated, NULL::text AS principal, false AS encrypted "
     "FROM pg_stat_ssl",
     NULL},
    {12251, "pg_stat_statements",
     "userid oid, dbid, toplevel bool=t, queryid int8, query text, plans int8=0, "
     "total_plan_time float8=0, min_plan_time=0, max_plan_time=0, mean_plan_time=0, "
     "stddev_plan_time=0, calls int8, total_exec_time float8, min_exec_time, max_exec_time, "
     "mean_exec_time, stddev_exec_time=0, rows int8, shared_blks_hit=0, shared_blks_read=0, "
     "shared_blks_dirtied=0, shared_blks_written=0, local_blks_hit=0, local_blks_read=0, "
     "local_blks_dirtied=0, local_blks_written=0, temp_blks_read=0, temp_blks_written=0, "
     "blk_read_time float8=0, blk_write_time=0, temp_blk_read_time=0, temp_blk_write_time=0, "
     "wal_records int8=0, wal_fpi=0, wal_bytes numeric=0, jit_functions int8=0, "
     "jit_generation_time float8=0, jit_inlining_count int8=0, jit_inlining_time float8=0, "
     "jit_optimization_count int8=0, jit_optimization_time float8=0, jit_emission_count int8=0, "
     "jit_emission_time float8=0, retries int8, failures",
     list_statements},
};

const struct system_schema system_activity = {"pg_catalog", tables, ARRAY_LEN(tables)};

static enum status await_termination(struct sql_context *context, uint32_t pid, int64_t timeout_ms,
                                     bool *ended, struct sql_error *error) {
    enum { POLL_MS = 10 };
    struct env *env = context->server->options.env;
    uint64_t start_ns = env_now_ns(env);
    bool found = true;
    while (found && (env_now_ns(env) - start_ns) / NS_PER_MS < (uint64_t)timeout_ms) {
        TRY(context->upcalls->activity.sleep(context, POLL_MS / 1000.0, error));
        TRY(context->upcalls->activity.signal(context, pid, CAIRN__SESSION_SIGNAL__PROBE, &found,
                                              error));
    }
    *ended = !found;
    return STATUS_OK;
}

/* A session that is not listed is not signaled, because its user is unknown. */
static enum status check_target(struct sql_context *context, int64_t pid, bool *listed,
                                struct sql_error *error) {
    Cairn__SessionList list;
    struct arena arena;
    *listed = sql_role_has(context, SQL_SUPERUSER);
    if (*listed) return STATUS_OK;
    arena_init_from(&arena, &context->memory);
    enum status status =
        context->upcalls->activity.list(context, false, true, &arena, &list, error);
    for (size_t i = 0; status == STATUS_OK && i < list.n_sessions; i++) {
        if (list.sessions[i]->pid != pid) continue;
        *listed = true;
        status = sql_access_check_signal(context, list.sessions[i]->role, error);
    }
    arena_deinit(&arena);
    return status;
}

enum status system_signal_backend(struct sql_context *context, enum sql_question asked,
                                  const struct sql_datum *args, uint32_t arg_count, bool *done,
                                  struct sql_error *error) {
    int64_t pid = args[0].integer, timeout_ms = arg_count > 1 ? args[1].integer : 0;
    Cairn__SessionSignal signal = asked == SQL_ASK_TO_CANCEL ? CAIRN__SESSION_SIGNAL__CANCEL
                                                             : CAIRN__SESSION_SIGNAL__TERMINATE;
    char warning[SQL_MESSAGE_MAX];
    if (timeout_ms < 0)
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                             "\"timeout\" must not be negative");
    TRY(check_target(context, pid, done, error));
    if (*done) sql_retry_note(&context->retry, SQL_EVENT_SIDE_EFFECT);
    if (*done) TRY(context->upcalls->activity.signal(context, (uint32_t)pid, signal, done, error));
    if (*done && timeout_ms > 0) {
        TRY(await_termination(context, (uint32_t)pid, timeout_ms, done, error));
        (void)snprintf(warning, sizeof warning,
                       "backend with PID %" PRId64 " did not terminate within %" PRId64
                       " milliseconds",
                       pid, timeout_ms);
    } else {
        (void)snprintf(warning, sizeof warning,
                       "PID %" PRId64 " is not a PostgreSQL backend process", pid);
    }
    if (!*done) sql_notice(context, SQL_WARNING, "01000", warning);
    return STATUS_OK;
}
