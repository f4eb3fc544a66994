/* sql_undo.c - see sql_undo.h. */
#include "sql_undo.h"

#include <assert.h>

#include "sql_advisory.h"
#include "sql_references.h"
#include "sql_sequences.h"
#include "sql_settings.h"
#include "sql_table_locks.h"
#include "sql_transaction.h"

struct sql_savepoint sql_undo_mark(struct sql_session *session) {
    struct sql_context *context = &session->context;
    struct sql_savepoint mark = {.settings = session->setting_undo,
                                 .modes = context->modes,
                                 .deferral = context->deferral,
                                 .advisory_locks = sql_advisory_mark(session),
                                 .table_locks = session->table_locks.count,
                                 .plugins = sql_plugins_mark(context)};
    if (context->txn == NULL) return mark;
    mark.writes = txn_savepoint(context->txn);
    mark.row_locks = txn_lock_mark(context->txn);
    return mark;
}

void sql_undo_session(struct sql_session *session, const struct sql_savepoint *mark) {
    session->context.catalog.generation++;
    struct sql_context *context = &session->context;
    sql_references_go_back(context, mark->deferral);
    sql_plugins_roll_back(context, &mark->plugins);
    sql_settings_go_back(session, mark->settings);
    context->modes = mark->modes;
}

enum status sql_undo_locks(struct sql_session *session, const struct sql_savepoint *mark,
                           struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    sql_table_locks_go_back(session, mark->table_locks);
    sql_advisory_go_back(session, mark->advisory_locks);
    enum status status = txn_release_since(session->context.txn, mark->row_locks, &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

void sql_undo_begin_statement(struct sql_session *session) {
    sql_advisory_begin_statement(session);
    sql_sequences_begin_statement(&session->context);
    sql_settings_begin_statement(session);
}

enum status sql_undo_attempt(struct sql_session *session, const struct sql_savepoint *mark,
                             enum sql_undo_scope scope, struct sql_error *error) {
    struct sql_context *context = &session->context;
    assert(sql_retry_allows(&context->retry, SQL_RETRY_UNDO));
    assert(context->borrowed_roles == 0 && !context->running);
    sql_retry_note(&context->retry, SQL_EVENT_ATTEMPT_UNDONE);
    session->activity.cost.retries++;
    sql_undo_session(session, mark);
    sql_plugins_repeat_statement(context);
    sql_settings_repeat_statement(session);
    sql_sequences_repeat_statement(context);
    sql_advisory_end(session, SQL_ADVISORY_STATEMENT);
    if (scope == SQL_UNDO_TRANSACTION) {
        sql_transaction_restart(session);
        return STATUS_OK;
    }
    txn_rollback_to(context->txn, mark->writes);
    TRY(sql_sequences_go_back(context, mark->writes, error));
    if (scope == SQL_UNDO_STATEMENT) return sql_undo_locks(session, mark, error);
    sql_advisory_go_back(session, mark->advisory_locks);
    return STATUS_OK;
}
