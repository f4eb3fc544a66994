/* sql_transaction.c - the session's transaction: its states as PostgreSQL has them, begin, commit,
 * rollback. */
#include "sql_transaction.h"

#include "feature_level.h"
#include "sql_advisory.h"
#include "sql_globals.h"
#include "sql_modes.h"
#include "sql_portal.h"
#include "sql_row_writer.h"
#include "sql_savepoint.h"
#include "sql_settings.h"
#include "sql_statement.h"
#include "sql_sweep.h"
#include "txn_history.h"
#include "txn_locks.h"

void sql_notice(struct sql_session *session, enum sql_notice_severity severity,
                const char *sqlstate, const char *message) {
    struct sql_error notice = {0};
    if (session->sink->notice == NULL || !sql_settings_shows(session, severity)) return;
    (void)sql_error_set(&notice, sqlstate, "%s", message);
    session->sink->notice(session->sink_arg, severity, &notice);
}

/* ---- life ------------------------------------------------------------------------------------ */

struct txn *sql_transaction(struct sql_session *session) {
    if (session->txn != NULL) return session->txn;
    session->txn = txn_begin(session->server->options.txns, &session->request);
    txn_set_lock_alarm(session->txn, &session->lock_timer, session->lock_timeout_ns);
    if (feature_enabled(session->server->options.features, FEATURE_LEVEL_1))
        txn_enable_lock_modes(session->txn);
    sql_modes_apply(session);
    session->statements_done = 0;
    sql_catalog_view_begin(&session->catalog, session->txn);
    return session->txn;
}

static void drop(struct sql_session *session) {
    if (session->txn == NULL) return;
    sql_advisory_end(session, SQL_ADVISORY_TRANSACTION);
    sql_catalog_view_end(&session->catalog);
    if (session->identity.changed_globals) sql_globals_expire(session->server);
    session->identity.changed_globals = false;
    sql_sequences_end_transaction(session);
    sql_references_forget(session);
    txn_free(session->txn);
    session->txn = NULL;
    budget_release(&session->memory, session->written_bytes);
    session->written_bytes = 0;
    session->changes.count = 0;
    session->statements_done = 0;
    session->gave_out = false;
    session->queried = false;
}

void sql_transaction_rollback(struct sql_session *session) {
    sql_portals_close(session, SQL_PORTALS_ROLLBACK);
    sql_savepoints_forget(session);
    drop(session);
}

void sql_transaction_fail(struct sql_session *session) {
    if (session->state == TRANSACTION_OPEN) session->state = TRANSACTION_FAILED;
    if (session->savepoints != NULL) { /* it may go on from there */
        sql_portals_close_since(session, session->savepoint_count);
        session->statements_done++; /* the client has seen something: it is not begun anew */
        return;
    }
    sql_transaction_rollback(session);
    sql_settings_end_transaction(session, false);
}

/* Only the transaction goes: portals stay, one of them is being executed. */
void sql_transaction_restart(struct sql_session *session) {
    drop(session);
    sql_savepoints_restart(session);
    counter_add(session->server->retries, 1);
}

void sql_transaction_replace(struct sql_session *session, hlc_timestamp as_of) {
    sql_portals_close(session, SQL_PORTALS_SUSPENDED);
    drop(session);
    if (as_of == 0) {
        sql_transaction(session);
        return;
    }
    session->txn = txn_begin_at(session->server->options.txns, &session->request, as_of);
    sql_catalog_view_begin(&session->catalog, session->txn);
}

enum status sql_transaction_commit(struct sql_session *session, const struct sql_table *table,
                                   struct sql_error *error) {
    struct error lower = {0};
    sql_portals_close(session, SQL_PORTALS_SUSPENDED);
    enum status status = sql_references_settle_deferred(session, error);
    bool held = status == STATUS_OK;
    if (held && session->txn != NULL) status = txn_commit(session->txn, &lower);
    sql_settings_end_transaction(session, status == STATUS_OK);
    if (session->txn == NULL) return STATUS_OK;
    if (status == STATUS_OK) sql_portals_hold(session);
    if (status == STATUS_OK) sql_analyzer_commit(session);
    if (status == STATUS_OK && session->catalog.changed) sql_sweep_wake(session->server);
    if (status == STATUS_EXISTS && table != NULL) {
        status =
            sql_duplicate_key_error(&session->clock, table, txn_failed_key(session->txn), error);
    } else if (status == STATUS_EXISTS) {
        status = sql_error_set(error, SQLSTATE_UNIQUE_VIOLATION,
                               "duplicate key value violates unique constraint");
    } else if (held && status != STATUS_OK) {
        sql_error_from(error, &lower);
    }
    drop(session);
    sql_advisory_settle(session);
    return status;
}

/* ---- commands -------------------------------------------------------------------------------- */

bool sql_is_transaction_command(const struct ast_statement *statement) {
    switch (statement->kind) {
    case AST_BEGIN:
    case AST_COMMIT:
    case AST_ROLLBACK:
    case AST_SAVEPOINT:
    case AST_ROLLBACK_TO:
    case AST_RELEASE:
    case AST_SET_TRANSACTION:
    case AST_SET_SESSION_CHARACTERISTICS:
        return true;
    default:
        return false;
    }
}

bool sql_ends_failure(const struct ast_statement *statement) {
    return statement->kind == AST_COMMIT || statement->kind == AST_ROLLBACK ||
           statement->kind == AST_ROLLBACK_TO;
}

static enum status begin(struct sql_session *session, const struct ast_transaction *begin,
                         char *tag, struct sql_error *error) {
    if (session->state == TRANSACTION_OPEN) {
        sql_notice(session, SQL_WARNING, SQLSTATE_ACTIVE_TRANSACTION,
                   "there is already a transaction in progress");
    } else {
        sql_modes_begin(session);
    }
    TRY(sql_modes_set(session, begin, error));
    session->state = TRANSACTION_OPEN;
    sql_modes_apply(session); /* the script may have begun the transaction before */
    sql_set_tag(tag, begin->start ? "START TRANSACTION" : "BEGIN");
    return STATUS_OK;
}

/* COMMIT or ROLLBACK. COMMIT of a failed transaction is its ROLLBACK. */
static enum status end(struct sql_session *session, const struct ast_statement *statement,
                       char *tag, struct sql_error *error) {
    bool commits = statement->kind == AST_COMMIT && session->state != TRANSACTION_FAILED;
    bool chain = statement->transaction->chain;
    sql_set_tag(tag, commits ? "COMMIT" : "ROLLBACK");
    if (session->state == TRANSACTION_IDLE && chain) {
        return sql_error_set(error, SQLSTATE_NO_ACTIVE_TRANSACTION,
                             "%s AND CHAIN can only be used in transaction blocks", tag);
    }
    if (session->state == TRANSACTION_IDLE) {
        sql_notice(session, SQL_WARNING, SQLSTATE_NO_ACTIVE_TRANSACTION,
                   "there is no transaction in progress");
    }
    session->state = TRANSACTION_IDLE;
    if (commits) {
        sql_portals_close(session, SQL_PORTALS_COMMIT);
        sql_savepoints_forget(session);
        TRY(sql_transaction_commit(session, NULL, error));
    } else {
        sql_transaction_rollback(session);
        sql_settings_end_transaction(session, false);
    }
    if (!chain) return STATUS_OK;
    session->state = TRANSACTION_OPEN; /* with the modes of the block before */
    session->clock.transaction_us = session->clock.statement_us;
    return STATUS_OK;
}

static enum status set_transaction(struct sql_session *session, const struct ast_transaction *modes,
                                   struct sql_error *error) {
    if (session->state == TRANSACTION_OPEN) return sql_modes_set(session, modes, error);
    sql_notice(session, SQL_WARNING, SQLSTATE_NO_ACTIVE_TRANSACTION,
               "SET TRANSACTION can only be used in transaction blocks");
    return STATUS_OK;
}

enum status sql_transaction_command(struct sql_session *session,
                                    const struct ast_statement *statement, char *tag,
                                    struct sql_error *error) {
    const struct ast_transaction *settings = statement->transaction;
    if (session->state == TRANSACTION_FAILED && !sql_ends_failure(statement))
        return sql_refuse_failed(error);
    switch (statement->kind) {
    case AST_BEGIN:
        return begin(session, settings, tag, error);
    case AST_COMMIT:
    case AST_ROLLBACK:
        return end(session, statement, tag, error);
    case AST_SAVEPOINT:
    case AST_ROLLBACK_TO:
    case AST_RELEASE:
        return sql_savepoint_command(session, statement, tag, error);
    case AST_SET_TRANSACTION:
        sql_set_tag(tag, "SET");
        return set_transaction(session, settings, error);
    default:
        sql_set_tag(tag, "SET");
        return sql_modes_set_default(session, settings, error);
    }
}
