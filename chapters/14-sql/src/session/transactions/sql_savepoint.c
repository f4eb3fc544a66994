/* sql_savepoint.c - the savepoints of a session's transaction block, the latest first. */
#include "sql_savepoint.h"

#include <string.h>

#include "mem.h"
#include "sql_portal.h"
#include "sql_run.h"
#include "sql_sequences.h"
#include "sql_undo.h"

enum { SAVEPOINT_BYTES = sizeof(struct sql_savepoint) + SQL_NAME_MAX + 1 };

static void drop_latest(struct sql_session *session) {
    struct sql_savepoint *savepoint = session->savepoints;
    session->savepoints = savepoint->older;
    session->context.savepoint_count--;
    budget_release(&session->context.memory, SAVEPOINT_BYTES);
    mem_free(savepoint->name);
    mem_free(savepoint);
}

void sql_savepoints_forget(struct sql_session *session) {
    while (session->savepoints != NULL)
        drop_latest(session);
}

void sql_savepoints_restart(struct sql_session *session) {
    for (struct sql_savepoint *at = session->savepoints; at != NULL; at = at->older) {
        at->writes = 0;
        at->table_locks = 0;
        at->plugins = (struct sql_plugin_marks){0};
        at->row_locks = (struct txn_lock_mark){0};
        at->deferral = (struct sql_deferral){0};
    }
}

txn_savepoint_id sql_savepoint_latest(const struct sql_session *session) {
    return session->savepoints == NULL ? 0 : session->savepoints->writes;
}

static enum status make(struct sql_session *session, const char *name, struct sql_error *error) {
    struct sql_context *context = &session->context;
    TRY(sql_budget_check(&context->memory, SAVEPOINT_BYTES, error));
    struct sql_savepoint *savepoint = MEM_NEW(struct sql_savepoint);
    budget_charge(&context->memory, SAVEPOINT_BYTES);
    *savepoint = sql_undo_mark(session);
    savepoint->older = session->savepoints;
    savepoint->name = mem_strdup(name);
    session->savepoints = savepoint;
    context->savepoint_count++;
    return STATUS_OK;
}

/* The latest of that name. `later`: how many were made after it. */
static enum status find(struct sql_session *session, const char *name, unsigned *later,
                        struct sql_error *error) {
    *later = 0;
    for (const struct sql_savepoint *at = session->savepoints; at != NULL; at = at->older) {
        if (strcmp(at->name, name) == 0) return STATUS_OK;
        (*later)++;
    }
    return sql_error_set(error, "3B001", "savepoint \"%s\" does not exist", name);
}

/* Table locks, advisory locks and row locks. The writes since the savepoint must be undone.
 * An older cursor locks rows in batches, and may still return some, so it keeps its row locks. */
static enum status release_locks(struct sql_session *session, const struct sql_savepoint *savepoint,
                                 struct sql_error *error) {
    struct sql_savepoint mark = *savepoint;
    for (const struct sql_portal *portal = session->portals; portal; portal = portal->next) {
        if (!portal->run || portal->savepoints >= session->context.savepoint_count) continue;
        struct txn_lock_mark locked = sql_run_locked_until(portal->run);
        if (locked.requests > mark.row_locks.requests) mark.row_locks = locked;
    }
    return sql_undo_locks(session, &mark, error);
}

/* Deferred checks, cursors, settings and transaction modes, as of the latest savepoint. */
static void restore_session(struct sql_session *session) {
    sql_portals_close_since(session, session->context.savepoint_count);
    sql_undo_session(session, session->savepoints);
}

/* ROLLBACK TO a savepoint after which `later` others were made. */
static enum status go_back(struct sql_session *session, unsigned later, struct sql_error *error) {
    struct sql_context *context = &session->context;
    for (unsigned i = 0; i < later; i++)
        drop_latest(session);
    restore_session(session);
    context->state = TRANSACTION_OPEN;
    if (context->txn == NULL) return STATUS_OK;
    txn_rollback_to(context->txn, session->savepoints->writes);
    return release_locks(session, session->savepoints, error);
}

enum status sql_savepoint_begin(struct sql_session *session, struct sql_error *error) {
    return make(session, "", error);
}

enum status sql_savepoint_end(struct sql_session *session, bool undo, struct sql_error *error) {
    struct sql_context *context = &session->context;
    enum transaction_state state = context->state;
    enum status status = undo ? go_back(session, 0, error) : STATUS_OK;
    context->state = state;
    if (undo && status == STATUS_OK)
        status = sql_sequences_go_back(context, sql_savepoint_latest(session), error);
    drop_latest(session);
    return status;
}

static enum status require_live_transaction(const struct txn *txn, struct sql_error *error) {
    if (txn == NULL || txn_state(txn) == STATUS_OK) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "the transaction cannot go on from a savepoint: it has lost against a "
                        "concurrent one");
    sql_error_hint(error, "The transaction might succeed if retried.");
    return STATUS_CONFLICT;
}

static enum status require_block(const struct sql_command *command, const char *name) {
    if (command->session->context.state != TRANSACTION_IDLE) return STATUS_OK;
    return sql_error_set(command->error, SQLSTATE_NO_ACTIVE_TRANSACTION,
                         "%s can only be used in transaction blocks", name);
}

enum status sql_command_savepoint(struct sql_command *command) {
    TRY(require_block(command, "SAVEPOINT"));
    return make(command->session, command->statement->transaction->savepoint, command->error);
}

enum status sql_command_rollback_to(struct sql_command *command) {
    unsigned later;
    TRY(require_block(command, "ROLLBACK TO SAVEPOINT"));
    TRY(find(command->session, command->statement->transaction->savepoint, &later, command->error));
    TRY(require_live_transaction(command->session->context.txn, command->error));
    TRY(go_back(command->session, later, command->error));
    return sql_sequences_go_back(&command->session->context, sql_savepoint_latest(command->session),
                                 command->error);
}

enum status sql_command_release(struct sql_command *command) {
    struct sql_session *session = command->session;
    unsigned later;
    TRY(require_block(command, "RELEASE SAVEPOINT"));
    TRY(find(session, command->statement->transaction->savepoint, &later, command->error));
    for (unsigned i = 0; i <= later; i++) {
        /* Unlike other settings, READ ONLY ends with the savepoint under which it was set. */
        session->context.modes.read_only = session->savepoints->modes.read_only;
        drop_latest(session);
    }
    sql_portals_adopt(session, session->context.savepoint_count);
    return STATUS_OK;
}
