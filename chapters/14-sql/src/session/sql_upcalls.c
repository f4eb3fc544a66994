/* sql_upcalls.c - the session layer as the lower folders see it (sql_upcalls.h). */
#include "sql_activity_service.h"
#include "sql_job.h"
#include "sql_locks.h"
#include "sql_portal.h"
#include "sql_savepoint.h"
#include "sql_settings.h"
#include "sql_statement.h"
#include "sql_sweep.h"
#include "sql_table_locks.h"
#include "sql_transaction.h"
#include "sql_writer_wait.h"

static const struct sql_session *const_session_of(const struct sql_context *context) {
    return CONTAINER_OF(context, struct sql_session, context);
}

static struct txn *begin(struct sql_context *context) {
    return sql_transaction_begin(sql_session_of(context));
}

/* In the middle of a statement, whose own result tells whether it has taken effect. */
static enum status commit(struct sql_context *context, struct sql_error *error) {
    struct sql_session *session = sql_session_of(context);
    TRY(sql_transaction_commit(session, NULL, error));
    session->outcome = SQL_OUTCOME_PROVISIONAL;
    return STATUS_OK;
}

/* In the middle of a statement too, whose portal must stay. */
static void rollback(struct sql_context *context) {
    sql_transaction_discard(sql_session_of(context));
}

static txn_savepoint_id latest_savepoint(const struct sql_context *context) {
    return sql_savepoint_latest(const_session_of(context));
}

static const char *show(const struct sql_context *context, const char *name) {
    return sql_session_show(const_session_of(context), name);
}

static enum status set(struct sql_context *context, const char *name, const char *value,
                       struct sql_error *error) {
    return sql_session_set(sql_session_of(context), name, value, error);
}

static void export(const struct sql_context *context, struct buf *out) {
    sql_settings_export(const_session_of(context), out);
}

static void import(struct sql_context *context, struct slice exported) {
    sql_settings_import(sql_session_of(context), exported);
}

static const struct sql_setting_undo *mark(const struct sql_context *context) {
    return const_session_of(context)->setting_undo;
}

static void go_back(struct sql_context *context, const struct sql_setting_undo *to) {
    sql_settings_go_back(sql_session_of(context), to);
}

static enum status leave(struct sql_context *context, const struct sql_setting_undo *since,
                         const char *name, const char *outer, struct sql_error *error) {
    return sql_settings_leave_function(sql_session_of(context), since, name, outer, error);
}

static enum status bind_query(struct sql_context *context, struct sql_prepared *prepared,
                              struct sql_error *error) {
    return sql_prepared_bind(sql_session_of(context), prepared, error);
}

static bool reads_table(const struct sql_context *context, const struct sql_table *table) {
    return sql_portals_read_table(const_session_of(context), table);
}

static enum status refuse_use(const struct sql_context *context, const struct sql_object *object,
                              const char *command, struct arena *arena, struct sql_error *error) {
    return sql_portals_refuse_use(const_session_of(context), object, command, arena, error);
}

static enum status sleep_for(struct sql_context *context, double seconds, struct sql_error *error) {
    return sql_activity_sleep(sql_session_of(context), seconds, error);
}

static struct sql_context *open_context(struct sql_server *server) {
    static const struct sql_sink_ops no_client;
    struct sql_session *session = sql_session_new(server, "", "", &no_client, NULL);
    sql_statement_begin(session);
    return &session->context;
}

static enum status close_context(struct sql_context *context, enum status status,
                                 struct sql_error *error) {
    status = sql_statement_end(sql_session_of(context), status, error);
    sql_session_free(sql_session_of(context));
    return status;
}

const struct sql_upcalls sql_session_upcalls = {
    .transaction = {begin, commit, rollback, latest_savepoint},
    .settings = {show, set, sql_settings_title, export, import, mark, go_back, leave},
    .query = {bind_query, reads_table, refuse_use},
    .activity = {sql_activity_list, sql_activity_signal, sleep_for, sql_activity_statements},
    .node = {open_context, close_context, sql_sweep_wake},
    .lock = {sql_escalation_lock_table, sql_table_locks_for_change, sql_writer_wait_for_table,
             sql_writer_wait_for_fenced, sql_table_locks_enter_job, sql_locks_forget_waits,
             sql_escalation_note_rows, sql_escalation_note_relocation, sql_writer_wait_for_earlier},
    .jobs = {&sql_job_create_index, &sql_job_alter_table, &sql_job_reindex},
    .locks_tables = &system_locks,
    .session_tables = &system_session,
};
