/* sql_context.c - limits, checks and notices that need nothing but the context. */
#include "sql_context.h"

#include <stdio.h>
#include <string.h>

#include "feature_level.h"
#include "mvcc_timestamp.h"
#include "txn_deadlock.h"
#include "txn_history.h"
#include "txn_locks.h"

#define DEFAULT_TIMEOUT_NS (60 * NS_PER_S)

/* ---- the transaction ------------------------------------------------------------------------- */

const struct sql_modes *sql_modes_current(const struct sql_context *context) {
    return &context->modes;
}

bool sql_modes_forbid_writes(const struct sql_context *context) {
    return sql_modes_current(context)->read_only || txn_is_historical(context->txn);
}

enum status sql_modes_check_write(struct sql_context *context, const char *command,
                                  struct sql_error *error) {
    if (sql_modes_forbid_writes(context))
        return sql_error_set(error, SQLSTATE_READ_ONLY_TRANSACTION,
                             "cannot execute %s in a read-only transaction", command);
    if (!sql_database_is_template(context->database)) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "cannot execute %s in template database \"%s\"", command,
                        context->database);
    sql_error_hint(
        error, "A new database inherits nothing. Connect to the database that you want to change.");
    return STATUS_UNSUPPORTED;
}

/* ---- the statement --------------------------------------------------------------------------- */

void sql_statement_budget(const struct sql_context *context, struct budget *parent,
                          struct budget *out) {
    uint64_t limit_bytes = context->statement_memory_bytes;
    if (limit_bytes == 0) limit_bytes = context->server->options.memory_bytes / 4;
    budget_init(out, "statement", limit_bytes, parent);
    out->advice = "Ask for less at once, or raise statement_memory.";
}

enum sql_answers sql_server_answers(const struct sql_server *server) {
    return sql_answers_of(feature_enabled(server->options.features, FEATURE_LEVEL_8),
                          feature_enabled(server->options.features, FEATURE_LEVEL_9));
}

void sql_statement_go_on(struct sql_context *context) {
    uint64_t limit_ns = context->server->options.statement_timeout_ns;
    context->request.deadline_ns = env_deadline_ns(context->server->options.env,
                                                   limit_ns == 0 ? DEFAULT_TIMEOUT_NS : limit_ns);
    if (!context->txn) return;
    txn_set_request(context->txn, &context->request);
    txn_set_lock_alarm(context->txn, &context->lock_timer, context->lock_timeout_ns);
}

static enum status check_tables(struct sql_context *context, bool written,
                                struct sql_error *error) {
    struct error lower;
    if (context->txn == NULL) return STATUS_OK;
    enum status status = txn_check_fences(context->txn, written, &lower);
    return status == STATUS_OK ? STATUS_OK : sql_error_from(error, &lower);
}

/* A blind write would hear of a schema change only in the commit, which READ COMMITTED cannot
 * repeat in a transaction block. And a query that reads only the writes of earlier statements, also
 * in a script without BEGIN, would not hear of a REVOKE. */
enum status sql_statement_check(struct sql_context *context, struct sql_error *error) {
    bool written = context->txn != NULL && !sql_is_alone(context, true) &&
                   txn_isolation_level(context->txn) == TXN_READ_COMMITTED;
    return check_tables(context, written, error);
}

/* An error that only an old catalog made up ("no such column") must not reach the client. */
enum status sql_statement_confirm(struct sql_context *context, enum status status,
                                  struct sql_error *error) {
    if (status == STATUS_CONFLICT && txn_is_historical(context->txn))
        return sql_history_too_old(txn_read_timestamp(context->txn), error);
    if (status != STATUS_OK && txn_is_historical(context->txn) && error->detail[0] == '\0' &&
        strcmp(error->sqlstate, SQLSTATE_UNDEFINED_TABLE) == 0)
        sql_error_detail(error, "A historical read sees the tables that existed at its timestamp.");
    bool judged = status == STATUS_INVALID || status == STATUS_UNSUPPORTED ||
                  status == STATUS_NOT_FOUND; /* what a view was made of */
    if (!judged) return status;
    struct sql_error doubt = {0};
    enum status confirmed = check_tables(context, true, &doubt);
    if (confirmed == STATUS_OK) return status;
    *error = doubt;
    return confirmed;
}

enum status sql_history_too_old(hlc_timestamp timestamp, struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_SNAPSHOT_TOO_OLD, "snapshot too old");
    sql_error_detail(error, "The versions at %s have been garbage collected.",
                     mvcc_timestamp_format(timestamp).text);
    sql_error_hint(error, "Old versions are kept for the period that --retention sets.");
    return STATUS_INVALID;
}

/* ---- the client ------------------------------------------------------------------------------ */

void sql_set_tag(char *tag, const char *text) { (void)snprintf(tag, SQL_TAG_MAX, "%s", text); }

/* By hand: snprintf would be a fiftieth of the work of a point select. */
void sql_set_counted_tag(struct sql_context *context, char *tag, const char *verb, uint64_t rows) {
    context->frame.tag_rows = rows;
    char *at = stpcpy(tag, verb);
    *at++ = ' ';
    for (uint64_t rest = rows; rest >= 10; rest /= 10)
        at++;
    at[1] = '\0';
    do
        *at-- = (char)('0' + rows % 10);
    while ((rows /= 10) > 0);
}

void sql_notice_send(struct sql_context *context, enum sql_notice_severity severity,
                     const struct sql_error *notice) {
    const char *least = sql_setting(context, "client_min_messages");
    if (context->sink->notice == NULL) return;
    if (severity != SQL_INFO && strcmp(least, "error") == 0) return;
    if (severity == SQL_NOTICE && strcmp(least, "warning") == 0) return;
    if (context->hold_notice)
        context->hold_notice(context, severity, notice);
    else
        context->sink->notice(context->sink_arg, severity, notice);
}

void sql_notice(struct sql_context *context, enum sql_notice_severity severity,
                const char *sqlstate, const char *message) {
    struct sql_error notice = {0};
    (void)sql_error_set(&notice, sqlstate, "%s", message);
    sql_notice_send(context, severity, &notice);
}

void sql_notice_skip(struct sql_context *context, const char *sqlstate, const char *what,
                     const char *name, const char *why) {
    char message[SQL_MESSAGE_MAX];
    (void)snprintf(message, sizeof message, "%s \"%s\" %s, skipping", what, name, why);
    sql_notice(context, SQL_NOTICE, sqlstate, message);
}
