/* sql_system_activity.c - pg_stat_activity, pg_cancel_backend and pg_terminate_backend. */
#include <inttypes.h>
#include <stdio.h>

#include "mem.h"
#include "sql_activity_service.h"
#include "sql_system_internal.h"
#include "sql_transaction.h"

static struct sql_datum text_or_null(const char *value) { return text(value[0] ? value : NULL); }

static struct sql_datum number_or_null(int64_t value) {
    return value != 0 ? number(value) : sql_datum_null(SQL_INT8);
}

static void list_activity(struct system_rows *rows) {
    Cairn__SessionList list;
    rows->status =
        sql_activity_list(rows->system->session, false, &rows->system->arena, &list, rows->error);
    for (size_t i = 0; i < list.n_sessions && rows->status == STATUS_OK; i++) {
        const Cairn__SessionActivity *row = list.sessions[i];
        ROW(rows, number(OID_DATABASE), text(row->database), number(row->pid), number(OID_OWNER),
            text(row->user), text(row->application), text_or_null(row->client_host),
            number_or_null(row->client_port), number(row->session_start_us),
            number_or_null(row->transaction_start_us), number_or_null(row->query_start_us),
            number_or_null(row->state_change_us), text_or_null(row->wait_event_type),
            text_or_null(row->wait_event), text(row->state), text(row->query));
    }
}

static const struct system_table tables[] = {
    {12222, "pg_stat_activity",
     "datid oid, datname name, pid int4, leader_pid=NULL, usesysid oid, usename name, "
     "application_name text, client_addr inet, client_hostname text=NULL, client_port int4, "
     "backend_start timestamptz, xact_start, query_start, state_change, wait_event_type text, "
     "wait_event, state, backend_xid xid=NULL, backend_xmin=NULL, query_id int8=NULL, query text, "
     "backend_type=client backend",
     list_activity},
};

const struct system_schema system_activity = {"pg_catalog", tables, ARRAY_LEN(tables)};

static enum status await_termination(struct sql_session *session, uint32_t pid, int64_t timeout_ms,
                                     bool *ended, struct sql_error *error) {
    enum { POLL_MS = 10 };
    struct env *env = session->server->options.env;
    uint64_t start_ns = env_now_ns(env);
    bool found = true;
    while (found && (env_now_ns(env) - start_ns) / NS_PER_MS < (uint64_t)timeout_ms) {
        TRY(sql_activity_sleep(session, POLL_MS / 1000.0, error));
        TRY(sql_activity_signal(session, pid, CAIRN__SESSION_SIGNAL__PROBE, &found, error));
    }
    *ended = !found;
    return STATUS_OK;
}

enum status system_signal_backend(struct sql_session *session, enum sql_question asked,
                                  const struct sql_datum *args, uint32_t arg_count, bool *done,
                                  struct sql_error *error) {
    int64_t pid = args[0].integer, timeout_ms = arg_count > 1 ? args[1].integer : 0;
    Cairn__SessionSignal signal = asked == SQL_ASK_TO_CANCEL ? CAIRN__SESSION_SIGNAL__CANCEL
                                                             : CAIRN__SESSION_SIGNAL__TERMINATE;
    char warning[SQL_MESSAGE_MAX];
    if (timeout_ms < 0)
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                             "\"timeout\" must not be negative");
    TRY(sql_activity_signal(session, (uint32_t)pid, signal, done, error));
    if (*done && timeout_ms > 0) {
        TRY(await_termination(session, (uint32_t)pid, timeout_ms, done, error));
        (void)snprintf(warning, sizeof warning,
                       "backend with PID %" PRId64 " did not terminate within %" PRId64
                       " milliseconds",
                       pid, timeout_ms);
    } else {
        (void)snprintf(warning, sizeof warning,
                       "PID %" PRId64 " is not a PostgreSQL backend process", pid);
    }
    if (!*done) sql_notice(session, SQL_WARNING, "01000", warning);
    return STATUS_OK;
}
