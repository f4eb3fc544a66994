/* sql_savepoint.c - the savepoints of a session's transaction block, the latest first. */
#include "sql_savepoint.h"

#include <stdio.h>
#include <string.h>

#include "mem.h"
#include "sql_advisory.h"
#include "sql_portal.h"
#include "sql_settings.h"
#include "txn_locks.h"

struct sql_savepoint {
    struct sql_savepoint *older;
    char *name;
    txn_savepoint_id writes; /* 0: none was made before */
    const struct sql_setting_undo *settings;
    struct sql_modes modes;
    struct sql_deferral deferral;
    struct txn_lock_mark row_locks;
    uint64_t advisory_locks;
};

enum { SAVEPOINT_BYTES = sizeof(struct sql_savepoint) + SQL_NAME_MAX + 1 };

static void drop_latest(struct sql_session *session) {
    struct sql_savepoint *savepoint = session->savepoints;
    session->savepoints = savepoint->older;
    session->savepoint_count--;
    budget_release(&session->memory, SAVEPOINT_BYTES);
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
        at->row_locks = (struct txn_lock_mark){0};
        at->deferral = (struct sql_deferral){0};
    }
}

txn_savepoint_id sql_savepoint_latest(const struct sql_session *session) {
    return session->savepoints == NULL ? 0 : session->savepoints->writes;
}

static enum status make(struct sql_session *session, const char *name, struct sql_error *error) {
    TRY(sql_budget_check(&session->memory, SAVEPOINT_BYTES, error));
    struct sql_savepoint *savepoint = MEM_NEW(struct sql_savepoint);
    budget_charge(&session->memory, SAVEPOINT_BYTES);
    *savepoint = (struct sql_savepoint){.older = session->savepoints,
                                        .name = mem_strdup(name),
                                        .settings = session->setting_undo,
                                        .modes = session->modes,
                                        .deferral = session->deferral};
    if (session->txn != NULL) savepoint->writes = txn_savepoint(session->txn);
    if (session->txn != NULL) savepoint->row_locks = txn_lock_mark(session->txn);
    savepoint->advisory_locks = sql_advisory_mark(session);
    session->savepoints = savepoint;
    session->savepoint_count++;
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

static enum status release_locks(struct sql_session *session, const struct sql_savepoint *savepoint,
                                 struct sql_error *error) {
    struct error lower = {.status = STATUS_OK};
    if (session->txn == NULL) return STATUS_OK;
    sql_advisory_go_back(session, savepoint->advisory_locks);
    enum status status = txn_release_since(session->txn, savepoint->row_locks, &lower);
    return status == STATUS_OK ? status : sql_error_from(error, &lower);
}

static enum status go_back(struct sql_session *session, unsigned later, struct sql_error *error) {
    if (session->txn != NULL && txn_state(session->txn) != STATUS_OK) {
        (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                            "the transaction cannot go on from a savepoint: it has lost against a "
                            "concurrent one");
        sql_error_hint(error, "The transaction might succeed if retried.");
        return STATUS_CONFLICT;
    }
    for (unsigned i = 0; i < later; i++)
        drop_latest(session);
    const struct sql_savepoint *savepoint = session->savepoints;
    sql_references_go_back(session, savepoint->deferral);
    sql_portals_close_since(session, session->savepoint_count);
    sql_settings_go_back(session, savepoint->settings);
    session->modes = savepoint->modes;
    if (session->txn != NULL) txn_rollback_to(session->txn, savepoint->writes);
    session->state = TRANSACTION_OPEN;
    return release_locks(session, savepoint, error);
}

static void release(struct sql_session *session, unsigned later) {
    for (unsigned i = 0; i <= later; i++)
        drop_latest(session);
    sql_portals_adopt(session, session->savepoint_count);
}

enum status sql_savepoint_command(struct sql_session *session,
                                  const struct ast_statement *statement, char *tag,
                                  struct sql_error *error) {
    const char *name = statement->transaction->savepoint;
    const char *command = statement->kind == AST_SAVEPOINT     ? "SAVEPOINT"
                          : statement->kind == AST_ROLLBACK_TO ? "ROLLBACK TO SAVEPOINT"
                                                               : "RELEASE SAVEPOINT";
    if (session->state == TRANSACTION_IDLE) {
        return sql_error_set(error, SQLSTATE_NO_ACTIVE_TRANSACTION,
                             "%s can only be used in transaction blocks", command);
    }
    unsigned later = 0;
    if (statement->kind != AST_SAVEPOINT) TRY(find(session, name, &later, error));
    snprintf(tag, SQL_TAG_MAX, "%.*s", (int)strcspn(command, " "), command);
    if (statement->kind == AST_SAVEPOINT) return make(session, name, error);
    if (statement->kind == AST_ROLLBACK_TO) return go_back(session, later, error);
    release(session, later);
    return STATUS_OK;
}
