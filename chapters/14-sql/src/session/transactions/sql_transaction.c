/* sql_transaction.c - the session's transaction: its states as PostgreSQL has them, begin, commit,
 * rollback. */
#include "sql_transaction.h"

#include "sql_advisory.h"
#include "sql_catalog_shadow.h"
#include "sql_catalog_store.h"
#include "sql_changes.h"
#include "sql_conflict.h"
#include "sql_counters.h"
#include "sql_ddl_on_commit.h"
#include "sql_globals.h"
#include "sql_modes.h"
#include "sql_portal.h"
#include "sql_references.h"
#include "sql_revocation.h"
#include "sql_row_writer.h"
#include "sql_savepoint.h"
#include "sql_sequences.h"
#include "sql_settings.h"
#include "sql_statement.h"
#include "sql_sweep.h"
#include "sql_table_locks.h"
#include "sql_write_limit.h"
#include "sql_writer_wait.h"
#include "txn_buffer.h"
#include "txn_deadlock.h"
#include "txn_fence.h"
#include "txn_history.h"
#include "txn_locks.h"
#include "txn_own.h"
#include "txn_snapshot.h"

/* ---- life ------------------------------------------------------------------------------------ */

struct txn *sql_transaction_begin(struct sql_session *session) {
    struct sql_context *context = &session->context;
    context->txn = txn_begin(context->server->options.txns, &context->request);
    txn_buffer_set_limit(context->txn, sql_write_limit(context));
    txn_set_lock_alarm(context->txn, &context->lock_timer, context->lock_timeout_ns);
    txn_enable_lock_modes(context->txn);
    sql_modes_apply(session);
    sql_retry_note(&context->retry, SQL_EVENT_TRANSACTION_BEGAN);
    sql_catalog_view_begin(&context->catalog, context->txn);
    return context->txn;
}

static void drop(struct sql_session *session, bool committed) {
    struct sql_context *context = &session->context;
    if (context->txn == NULL) return;
    sql_conflict_remember(session);
    sql_plugins_end_transaction(context, committed);
    sql_table_locks_go_back(session, 0);
    session->table_locks.is_job_step = false;
    sql_advisory_end(session, SQL_ADVISORY_TRANSACTION);
    sql_on_commit_end(context, txn_commit_timestamp(context->txn) != 0);
    sql_catalog_view_end(&context->catalog);
    if (context->identity.changed_globals) sql_globals_expire(context->server);
    context->identity.changed_globals = context->identity.defers_globals_lock = false;
    context->identity.uses_new_grant = context->identity.may_revoke = false;
    sql_sequences_end_transaction(context);
    sql_references_forget(context);
    struct txn *txn = context->txn;
    context->txn = NULL;
    budget_release(&context->memory, context->written_bytes);
    context->written_bytes = 0;
    context->changes.count = 0;
    sql_retry_note(&context->retry, SQL_EVENT_TRANSACTION_ENDED);
    session->queried = false;
    txn_free_and_await_release(txn);
}

void sql_transaction_rollback(struct sql_session *session) {
    sql_portals_close(session, SQL_PORTALS_ROLLBACK);
    sql_savepoints_forget(session);
    drop(session, false);
}

void sql_transaction_discard(struct sql_session *session) { drop(session, false); }

void sql_transaction_fail(struct sql_session *session) {
    struct sql_context *context = &session->context;
    if (context->state == TRANSACTION_OPEN) context->state = TRANSACTION_FAILED;
    if (session->savepoints != NULL) { /* it may go on from there */
        sql_portals_close_since(session, context->savepoint_count);
        sql_retry_note(&context->retry, SQL_EVENT_ERROR_SENT);
        return;
    }
    sql_counters_end_transaction(context, false);
    sql_transaction_rollback(session);
    sql_settings_end_transaction(session, false);
}

/* Only the transaction goes: portals stay, one of them is being executed. */
void sql_transaction_restart(struct sql_session *session) {
    drop(session, false);
    sql_savepoints_restart(session);
    counter_add(session->context.server->retries, 1);
}

void sql_transaction_replace(struct sql_session *session, hlc_timestamp as_of) {
    struct sql_context *context = &session->context;
    sql_portals_close(session, SQL_PORTALS_SUSPENDED);
    drop(session, false);
    if (as_of == 0) {
        sql_transaction(context);
        return;
    }
    context->txn = txn_begin_at(context->server->options.txns, &context->request, as_of);
    sql_catalog_view_begin(&context->catalog, context->txn);
}

static enum status check_deferred(struct sql_context *context, struct sql_error *error) {
    if (context->txn != NULL) txn_let_reads_pass(context->txn, true);
    enum status status = sql_references_settle_deferred(context, error);
    if (context->txn != NULL) txn_let_reads_pass(context->txn, false);
    return status;
}

static enum status before_commit(struct sql_session *session, struct sql_error *error) {
    struct sql_context *context = &session->context;
    TRY(check_deferred(context, error));
    if (context->txn == NULL) return STATUS_OK;
    txn_snapshot_set_pinned(context->txn, false); /* its statements have read their last rows */
    if (!session->table_locks.is_job_step) TRY(sql_writer_wait_for_fenced(context, error));
    TRY(sql_plugins_before_commit(context, error));
    TRY(sql_on_commit_run(context, error));
    TRY(sql_globals_before_commit(context, error));
    TRY(sql_table_locks_confirm(session, error));
    struct error lower;
    enum status status = txn_confirm_adopted(context->txn, &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

enum status sql_transaction_commit(struct sql_session *session, const struct sql_table *table,
                                   struct sql_error *error) {
    struct sql_context *context = &session->context;
    struct error lower = {0};
    sql_portals_close(session, SQL_PORTALS_SUSPENDED);
    enum status status = before_commit(session, error);
    bool held = status == STATUS_OK;
    if (held && context->txn != NULL) {
        status = txn_commit(context->txn, &lower);
        if (txn_commit_timestamp(context->txn) != 0) session->outcome = SQL_OUTCOME_COMMITTED;
    }
    if (status == STATUS_OK) sql_settings_end_transaction(session, true);
    if (context->txn == NULL) return STATUS_OK;
    sql_counters_end_transaction(context, status == STATUS_OK);
    if (status == STATUS_OK) sql_portals_hold(session);
    if (status == STATUS_OK) sql_changes_commit(context);
    if (status == STATUS_OK && context->catalog.changed) sql_sweep_wake(context->server);
    if (status == STATUS_EXISTS && table != NULL) {
        status = sql_duplicate_key_error(&context->clock, table, txn_failed_key(context->txn),
                                         txn_failed_value(context->txn), error);
    } else if (status == STATUS_EXISTS) {
        status = sql_error_set(error, SQLSTATE_UNIQUE_VIOLATION,
                               "duplicate key value violates unique constraint");
    } else if (held && status != STATUS_OK) {
        sql_error_from(error, &lower);
    }
    bool revokes = sql_revocation_is_due(context);
    bool ends_leases = sql_revocation_ends_leases(context);
    struct sql_new_name *new_names = sql_new_names_take(&context->catalog);
    drop(session, status == STATUS_OK);
    sql_advisory_settle(session);
    if (status == STATUS_OK)
        sql_revocation_after_commit(context->server, revokes, ends_leases, new_names);
    sql_new_names_free(new_names);
    return status;
}

/* ---- commands -------------------------------------------------------------------------------- */

bool sql_command_is_in_block(const struct sql_command *command) {
    const struct sql_context *context = &command->session->context;
    const struct sql_execution_request *request = command->request;
    return context->state != TRANSACTION_IDLE ||
           (request->prepared->simple && !sql_is_alone(context, request->last));
}

enum status sql_command_begin(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_transaction *begin = command->statement->transaction;
    if (session->context.state == TRANSACTION_OPEN) {
        sql_notice(&session->context, SQL_WARNING, SQLSTATE_ACTIVE_TRANSACTION,
                   "there is already a transaction in progress");
    }
    TRY(sql_modes_set(session, begin, command->error));
    session->context.state = TRANSACTION_OPEN;
    sql_modes_apply(session); /* the script may have begun the transaction before */
    if (begin->start) sql_set_tag(command->tag, "START TRANSACTION");
    return STATUS_OK;
}

/* COMMIT or ROLLBACK. COMMIT of a failed transaction is its ROLLBACK. */
enum status sql_command_end(struct sql_command *command) {
    struct sql_session *session = command->session;
    struct sql_context *context = &session->context;
    const struct ast_statement *statement = command->statement;
    bool commits = statement->kind == AST_COMMIT && context->state != TRANSACTION_FAILED;
    bool chain = statement->transaction->chain;
    struct sql_modes modes = context->modes;
    sql_set_tag(command->tag, commits ? "COMMIT" : "ROLLBACK");
    if (context->state == TRANSACTION_IDLE && chain) {
        return sql_error_set(command->error, SQLSTATE_NO_ACTIVE_TRANSACTION,
                             "%s AND CHAIN can only be used in transaction blocks", command->tag);
    }
    if (context->state == TRANSACTION_IDLE) {
        sql_notice(context, SQL_WARNING, SQLSTATE_NO_ACTIVE_TRANSACTION,
                   "there is no transaction in progress");
    }
    context->state = TRANSACTION_IDLE;
    if (commits) {
        sql_portals_close(session, SQL_PORTALS_COMMIT);
        sql_savepoints_forget(session);
        TRY(sql_transaction_commit(session, NULL, command->error));
    } else {
        sql_counters_end_transaction(context, false);
        sql_transaction_rollback(session);
        sql_settings_end_transaction(session, false);
        sql_advisory_settle(session);
    }
    if (!chain) return STATUS_OK;
    context->state = TRANSACTION_OPEN;
    context->modes = modes;
    context->clock.transaction_us = context->clock.statement_us;
    return STATUS_OK;
}

enum status sql_command_set_transaction(struct sql_command *command) {
    struct sql_session *session = command->session;
    const struct ast_transaction *modes = command->statement->transaction;
    /* In a pipeline the modes still hold until the Sync. AS OF SYSTEM TIME needs a real block. */
    if (command->statement->as_of ? session->context.state == TRANSACTION_IDLE
                                  : !sql_command_is_in_block(command)) {
        sql_notice(&session->context, SQL_WARNING, SQLSTATE_NO_ACTIVE_TRANSACTION,
                   "SET TRANSACTION can only be used in transaction blocks");
    }
    return sql_modes_set(session, modes, command->error);
}

enum status sql_command_set_defaults(struct sql_command *command) {
    return sql_modes_set_default(command->session, command->statement->transaction, command->error);
}
