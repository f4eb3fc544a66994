/* sql_output.c - hands a statement's columns and rows to the session's sink, or to its COPY. */
#include "sql_client_text.h"
#include "sql_copy.h"
#include "sql_portal.h"
#include "sql_run.h"
#include "sql_statement.h"
#include "sql_stored_result.h"
#include "sql_system.h"

static bool is_binary(const struct sql_context *context, size_t column) {
    if (context->frame.copy != NULL) return sql_copy_is_binary(context);
    return context->sink->is_binary && context->sink->is_binary(context->sink_arg, column);
}

enum status sql_give_rows(struct sql_context *context, const struct sql_batch *batch,
                          struct sql_error *error) {
    struct sql_stored_result *storing = sql_session_of(context)->storing;
    if (storing != NULL) {
        sql_retry_note(&context->retry, SQL_EVENT_OUTPUT_SENT); /* a cursor has moved */
        return sql_stored_result_add(storing, batch, error);
    }
    struct arena names;
    struct sql_batch shown = *batch;
    arena_init_from(&names, &context->memory);
    enum status status = sql_system_show(context, &names, is_binary, &shown, error);
    if (status == STATUS_OK) status = sql_batch_check_width(&shown, &context->memory, error);
    if (status == STATUS_OK && !context->frame.copy)
        status = sql_client_text_check(context, &shown, error);
    if (status == STATUS_OK) {
        sql_retry_note(&context->retry, SQL_EVENT_OUTPUT_SENT);
        status = context->frame.copy != NULL ? sql_copy_give(context, &shown, error)
                                             : context->sink->rows(context->sink_arg, &shown);
        if (status != STATUS_OK && context->frame.copy == NULL)
            sql_error_from_status(error, status);
        sql_statement_go_on(context);
    }
    arena_deinit(&names);
    return status;
}

enum status sql_give_columns(struct sql_context *context, const struct sql_prepared *prepared,
                             struct sql_error *error) {
    if (context->sink->columns == NULL || context->frame.copy != NULL) return STATUS_OK;
    sql_retry_note(&context->retry, SQL_EVENT_SIDE_EFFECT);
    enum status status =
        context->sink->columns(context->sink_arg, prepared->columns, prepared->column_count);
    if (status != STATUS_OK) sql_error_from_status(error, status);
    return status;
}

/* The selection of a batch, cut to what a portal may still give. */
static void cut(struct sql_batch *batch, uint64_t left) {
    if (left > 0 && batch->selection.count > left) batch->selection.count = (uint32_t)left;
}

/* The next page, and before the first one the columns. A conflict describes nothing: the statement
 * may be repeated, and then with other columns (its table was made anew), but is described once. */
static enum status fetch(struct sql_session *session, const struct sql_execution_request *request,
                         struct sql_run *run, uint64_t max_rows, bool *told,
                         const struct sql_batch **rows, struct sql_error *error) {
    struct sql_context *context = &session->context;
    enum status status = sql_run_next(run, max_rows, rows, error);
    bool is_unseen = sql_retry_is_unseen(
        &context->retry, context->txn && txn_isolation_level(context->txn) == TXN_READ_COMMITTED);
    /* Some tables may not have been looked at; while nothing is given out, all can be repeated. */
    if (status == STATUS_OK && ((*rows)->selection.count == 0 || is_unseen))
        status = sql_statement_check(context, error);
    if (!*told) status = sql_statement_confirm(context, status, error);
    if (*told || status == STATUS_CONFLICT) return status;
    struct sql_error lost;
    *told = true;
    enum status gave =
        sql_give_columns(context, request->prepared, status == STATUS_OK ? error : &lost);
    return status == STATUS_OK ? gave : status;
}

/* Rows of a page that a portal's limit has cut wait in the portal's run. */
static enum status give_until(struct sql_session *session,
                              const struct sql_execution_request *request, struct sql_run *run,
                              bool told, uint64_t *given, bool *more, struct sql_error *error) {
    uint64_t max_rows = request->max_rows;
    *more = true;
    while (max_rows == 0 || *given < max_rows) {
        const struct sql_batch *rows;
        uint64_t left = max_rows == 0 ? 0 : max_rows - *given;
        TRY(fetch(session, request, run, left, &told, &rows, error));
        struct sql_batch batch = *rows;
        if (batch.selection.count == 0) {
            *more = false;
            return STATUS_OK;
        }
        cut(&batch, left);
        *given += batch.selection.count;
        TRY(sql_give_rows(&session->context, &batch, error));
    }
    return STATUS_OK;
}

enum status sql_give_run(struct sql_session *session, const struct sql_execution_request *request,
                         struct sql_run *run, uint64_t *given, bool *suspended,
                         struct sql_error *error) {
    struct sql_portal *portal = request->portal;
    bool more = false;
    bool told = !request->describe || (portal != NULL && portal->run != NULL);
    *given = 0;
    if (portal != NULL) portal->run = run;
    enum status status = give_until(session, request, run, told, given, &more, error);
    *suspended = status == STATUS_OK && more;
    if (*suspended) sql_run_suspend(run);
    if (*suspended) return STATUS_OK;
    if (portal != NULL) portal->run = NULL;
    sql_run_free(run);
    return status;
}
