/* sql_trace.c - describes a statement in OpenTelemetry's attributes, without its data. */
#include "sql_trace.h"

#include <ctype.h>
#include <stdio.h>

#include "sql_lexer.h"
#include "sql_normalize.h"
#include "sql_statement.h"
#include "sql_transaction.h"

static void name_by_first_word(struct trace_span *root, const char *query) {
    query += strspn(query, "( ");
    size_t len = 0;
    for (; len + 1 < sizeof root->name && isalpha((unsigned char)query[len]); len++)
        root->name[len] = (char)toupper((unsigned char)query[len]);
    if (len > 0) root->name[len] = '\0';
}

static void describe_statement(const struct sql_session *session, struct trace_span *root,
                               struct slice text) {
    struct arena arena;
    struct sql_error ignored;
    struct slice database = slice_of_string(session->context.database);
    arena_init(&arena, 0);
    const char *query = sql_normalize(&arena, text, false);
    name_by_first_word(root, query);
    trace_set_text(root, "db.system.name", "cairn");
    trace_set_text(root, "db.query.text", query);
    /* A startup packet can hold any bytes, and a collector refuses a batch that is not UTF-8. */
    if (database.len <= SQL_NAME_MAX && sql_text_check(database, &ignored) == STATUS_OK)
        trace_set_text(root, "db.namespace", session->context.database);
    trace_set_number(root, "cairn.pid", session->context.pid);
    arena_deinit(&arena);
}

static void notify_client(struct sql_session *session, const struct trace_span *root) {
    char message[64];
    if (root == NULL) {
        sql_notice(&session->context, SQL_WARNING, "01000",
                   tracer_of(session->context.server->options.env) == NULL
                       ? "statement is not traced: the node has no --otlp-endpoint"
                       : "statement is not traced: the collector is not keeping up");
        return;
    }
    (void)snprintf(message, sizeof message, "trace ID %s", trace_id_format(root->id).text);
    sql_notice(&session->context, SQL_NOTICE, "00000", message);
}

struct trace_span *sql_trace_begin(struct sql_session *session, struct slice text) {
    struct sql_context *context = &session->context;
    bool forced = session->activity.traces_statements;
    struct trace_span *root = trace_begin_root(context->server->options.env, "SQL", forced);
    if (forced) notify_client(session, root);
    if (root == NULL) return NULL;
    describe_statement(session, root, text);
    context->request.trace_id = root->id;
    if (context->txn != NULL) txn_set_request(context->txn, &context->request);
    return root;
}

void sql_trace_end(struct sql_session *session, struct trace_span *root, enum status status,
                   const struct sql_error *error) {
    if (root == NULL) return;
    session->context.request.trace_id = 0;
    if (status != STATUS_OK) trace_set_error(root, error->sqlstate);
    trace_end(root, STATUS_OK);
}
