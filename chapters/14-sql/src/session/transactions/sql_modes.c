/* sql_modes.c - isolation levels and READ ONLY. */
#include "sql_modes.h"

#include <string.h>
#include <strings.h>

#include "mem.h"
#include "sql_lexer.h"
#include "sql_portal.h"
#include "sql_retention.h"
#include "sql_run.h"
#include "sql_session_internal.h"
#include "sql_settings.h"
#include "sql_statement_table.h"
#include "txn_history.h"

/* As settings spell them. What nobody chose is strict. */
static const char *const levels[] = {[AST_ISOLATION_DEFAULT] = "serializable",
                                     [AST_READ_UNCOMMITTED] = "read uncommitted",
                                     [AST_READ_COMMITTED] = "read committed",
                                     [AST_REPEATABLE_READ] = "repeatable read",
                                     [AST_SERIALIZABLE] = "serializable"};

/* ---- of the transaction ---------------------------------------------------------------------- */

/* Nobody reads what is not committed: the weakest level is PostgreSQL's. */
static enum txn_isolation isolation_of(const struct sql_modes *modes) {
    switch (modes->isolation) {
    case AST_READ_UNCOMMITTED:
    case AST_READ_COMMITTED:
        return TXN_READ_COMMITTED;
    case AST_REPEATABLE_READ:
        return TXN_SNAPSHOT;
    default:
        return TXN_SERIALIZABLE;
    }
}

void sql_modes_note_query(struct sql_session *session) { session->queried = true; }

void sql_modes_reset(struct sql_session *session) {
    session->context.modes = session->context.default_modes;
}

void sql_modes_apply(const struct sql_session *session) {
    if (session->context.txn != NULL && !session->queried)
        txn_isolate(session->context.txn, isolation_of(sql_modes_current(&session->context)));
}

static bool is_level(const struct sql_modes *modes, enum ast_isolation isolation) {
    return strcmp(levels[modes->isolation], levels[isolation]) == 0;
}

enum status sql_modes_set(struct sql_session *session, const struct ast_transaction *modes,
                          struct sql_error *error) {
    struct sql_context *context = &session->context;
    bool other =
        modes->isolation != AST_ISOLATION_DEFAULT && !is_level(&context->modes, modes->isolation);
    if (other && session->queried) {
        return sql_error_set(error, SQLSTATE_ACTIVE_TRANSACTION,
                             "SET TRANSACTION ISOLATION LEVEL must be called before any query");
    }
    if (other && session->savepoints != NULL) {
        return sql_error_set(
            error, SQLSTATE_ACTIVE_TRANSACTION,
            "SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction");
    }
    bool allows_writes = modes->access == AST_READ_WRITE && context->modes.read_only;
    if (allows_writes && session->savepoints != NULL) {
        return sql_error_set(
            error, SQLSTATE_ACTIVE_TRANSACTION,
            "cannot set transaction read-write mode inside a read-only transaction");
    }
    if (allows_writes && session->queried) {
        return sql_error_set(error, SQLSTATE_ACTIVE_TRANSACTION,
                             "transaction read-write mode must be set before any query");
    }
    if (modes->deferrable || modes->not_deferrable) context->modes.deferrable = modes->deferrable;
    if (modes->isolation != AST_ISOLATION_DEFAULT) context->modes.isolation = modes->isolation;
    if (modes->access != AST_ACCESS_DEFAULT)
        context->modes.read_only = modes->access == AST_READ_ONLY;
    sql_modes_apply(session);
    return STATUS_OK;
}

/* Such a statement is allowed in a template database. */
static bool changes_only_globals(const struct ast_statement *statement) {
    if (statement->kind == AST_GRANT)
        return statement->grant->target == AST_ON_ROLE ||
               statement->grant->target == AST_ON_DATABASE;
    return sql_statement_is(statement, SQL_GLOBAL) &&
           statement->global->action != AST_GLOBAL_DROP_OWNED &&
           statement->global->action != AST_GLOBAL_REASSIGN_OWNED;
}

/* A READ WRITE block that has only read places no GC hold, because drivers leave such blocks open
 * while they are idle. */
static bool needs_hold(const struct sql_context *context, bool statement_writes) {
    return context->state == TRANSACTION_IDLE || sql_modes_forbid_writes(context) ||
           statement_writes || txn_has_writes(context->txn);
}

enum status sql_modes_check(struct sql_session *session, const struct ast_statement *statement,
                            bool writes_in_with, bool only_temporary, struct sql_error *error) {
    struct sql_context *context = &session->context;
    const char *command = sql_statement_writes_as(statement);
    if (command == NULL && writes_in_with) command = "SELECT";
    if (!sql_statement_is(statement, SQL_NO_SNAPSHOT)) session->queried = true;
    if (needs_hold(context, command != NULL) && !sql_statement_is(statement, SQL_OWN_SNAPSHOTS))
        sql_retention_keep(context->server, context->txn);
    if (only_temporary && !txn_is_historical(context->txn)) return STATUS_OK;
    if (changes_only_globals(statement) && !sql_modes_forbid_writes(context)) return STATUS_OK;
    return command == NULL ? STATUS_OK : sql_modes_check_write(context, command, error);
}

void sql_modes_end_statement(struct sql_session *session) {
    for (const struct sql_portal *portal = session->portals; portal; portal = portal->next)
        if (portal->run && !sql_run_is_kept(portal->run)) return;
    if (session->context.txn) txn_release_snapshots(session->context.txn);
}

void sql_modes_advise(const struct sql_context *context, struct sql_modes modes,
                      struct sql_error *error) {
    if (strcmp(error->sqlstate, SQLSTATE_SERIALIZATION_FAILURE) != 0) return;
    /* These remedies are for conflicts on rows, not for a concurrent schema change. */
    if (error->cause != CAUSE_NONE) return;
    if (sql_escalation_is_large(context)) {
        sql_error_hint(error,
                       "The transaction might succeed if retried, but a large write can lose to "
                       "concurrent ones every time. Begin the transaction with LOCK TABLE ... IN "
                       "EXCLUSIVE MODE, or use smaller transactions.");
        return;
    }
    /* The default may have been set since `modes` were copied. */
    if (modes.isolation != AST_ISOLATION_DEFAULT ||
        context->default_modes.isolation == AST_SERIALIZABLE)
        return;
    sql_error_hint(error, "The transaction might succeed if retried. PostgreSQL's default, READ "
                          "COMMITTED, avoids most such errors but permits lost updates and write "
                          "skew. If the application expects that level, run ALTER ROLE ALL SET "
                          "default_transaction_isolation = 'read committed' and reconnect.");
}

/* ---- as settings ----------------------------------------------------------------------------- */

static bool is_isolation(const char *setting) {
    return strstr(setting, "transaction_isolation") != NULL;
}

static bool is_read_only(const char *setting) {
    return strstr(setting, "transaction_read_only") != NULL;
}

static bool is_deferrable(const char *setting) {
    return strstr(setting, "transaction_deferrable") != NULL;
}

static enum ast_isolation find_level(const char *value) {
    for (size_t i = AST_READ_UNCOMMITTED; i < ARRAY_LEN(levels); i++)
        if (strcasecmp(levels[i], value) == 0) return (enum ast_isolation)i;
    return AST_ISOLATION_DEFAULT;
}

static enum ast_access find_access(const char *value) {
    static const char *const only[] = {"on", "true", "yes", "1"};
    static const char *const not_only[] = {"off", "false", "no", "0"};
    for (size_t i = 0; i < ARRAY_LEN(only); i++) {
        if (strcasecmp(only[i], value) == 0) return AST_READ_ONLY;
        if (strcasecmp(not_only[i], value) == 0) return AST_READ_WRITE;
    }
    return AST_ACCESS_DEFAULT;
}

/* What a setting says. */
static struct ast_transaction parse(const char *setting, const char *value) {
    struct ast_transaction modes = {0};
    if (is_isolation(setting)) modes.isolation = find_level(value);
    if (is_read_only(setting)) modes.access = find_access(value);
    modes.deferrable = is_deferrable(setting) && strcmp(value, "on") == 0;
    modes.not_deferrable = is_deferrable(setting) && !modes.deferrable;
    return modes;
}

enum status sql_modes_spell(const char *setting, const char **value, struct sql_error *error) {
    struct ast_transaction modes = parse(setting, *value);
    if (is_isolation(setting) && modes.isolation == AST_ISOLATION_DEFAULT) {
        (void)sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                            "invalid value for parameter \"%s\": \"%s\"", setting, *value);
        sql_error_hint(error, "Available values: serializable, repeatable read, read committed, "
                              "read uncommitted.");
        return STATUS_INVALID;
    }
    if (is_read_only(setting) && modes.access == AST_ACCESS_DEFAULT) {
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "parameter \"%s\" requires a Boolean value", setting);
    }
    if (is_isolation(setting)) *value = levels[modes.isolation];
    if (is_read_only(setting)) *value = modes.access == AST_READ_ONLY ? "on" : "off";
    return STATUS_OK;
}

enum status sql_modes_set_named(struct sql_session *session, const char *setting, const char *value,
                                struct sql_error *error) {
    if (session->context.state == TRANSACTION_IDLE && !session->running) return STATUS_OK;
    struct ast_transaction modes = parse(setting, value);
    return sql_modes_set(session, &modes, error);
}

const char *sql_modes_show(const struct sql_session *session, const char *setting) {
    const struct sql_modes *modes = sql_modes_current(&session->context);
    if (is_isolation(setting)) return levels[modes->isolation];
    if (is_deferrable(setting)) return modes->deferrable ? "on" : "off";
    return sql_modes_forbid_writes(&session->context) ? "on" : "off";
}

void sql_modes_default_changed(struct sql_session *session, const char *setting,
                               const char *value) {
    struct sql_context *context = &session->context;
    struct sql_modes old = context->default_modes;
    struct ast_transaction modes = parse(setting, value);
    if (strncmp(setting, "default_", strlen("default_")) != 0) return;
    if (modes.isolation != AST_ISOLATION_DEFAULT)
        context->default_modes.isolation =
            sql_settings_is_set(session, setting) ? modes.isolation : AST_ISOLATION_DEFAULT;
    if (modes.access != AST_ACCESS_DEFAULT)
        context->default_modes.read_only = modes.access == AST_READ_ONLY;
    if (is_deferrable(setting)) context->default_modes.deferrable = modes.deferrable;
    /* Outside a block and before any query, the modes that nobody has set follow the defaults. */
    if (context->state != TRANSACTION_IDLE || session->queried) return;
    if (context->modes.isolation == old.isolation)
        context->modes.isolation = context->default_modes.isolation;
    if (context->modes.deferrable == old.deferrable)
        context->modes.deferrable = context->default_modes.deferrable;
    if (context->modes.read_only == old.read_only)
        context->modes.read_only = context->default_modes.read_only;
    sql_modes_apply(session);
}

/* As SET does it: it comes back when the transaction is rolled back. */
static enum status set_default(struct sql_session *session, const char *setting, const char *value,
                               struct sql_error *error) {
    if (session->context.txn != NULL || session->context.state != TRANSACTION_IDLE)
        sql_settings_remember(session, setting, false);
    return sql_session_set(session, setting, value, error);
}

enum status sql_modes_set_default(struct sql_session *session, const struct ast_transaction *modes,
                                  struct sql_error *error) {
    if (modes->isolation != AST_ISOLATION_DEFAULT)
        TRY(set_default(session, "default_transaction_isolation", levels[modes->isolation], error));
    if (modes->deferrable || modes->not_deferrable)
        TRY(set_default(session, "default_transaction_deferrable", modes->deferrable ? "on" : "off",
                        error));
    if (modes->access == AST_ACCESS_DEFAULT) return STATUS_OK;
    return set_default(session, "default_transaction_read_only",
                       modes->access == AST_READ_ONLY ? "on" : "off", error);
}
