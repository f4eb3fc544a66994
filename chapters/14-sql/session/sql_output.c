/* sql_output.c - hands a statement's columns and rows to the session's sink, or to its COPY. */
#include "sql_client_text.h"
#include "sql_copy.h"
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
        context->gave_out = context->cannot_repeat = true; /* a cursor has moved */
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
        context->gave_out = context->cannot_repeat = true;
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
    context->cannot_repeat = true;
    enum status status =
        context->sink->columns(context->sink_arg, prepared->columns, prepared->column_count);
    if (status != STATUS_OK) sql_error_from_status(error, status);
    return status;
}
