/* sql_client_text.c - normalizes statements, and checks results against the client's encoding. */
#include "sql_client_text.h"

#include "sql_copy.h"
#include "sql_lexer.h"
#include "sql_run.h"

enum status sql_client_text_normalize(const struct sql_context *context, struct arena *arena,
                                      struct slice *text, struct sql_error *error) {
    TRY(sql_convert_input(context->client_text.converter, arena, SQL_TEXT, text, error));
    if (!context->client_text.backslash_escapes) return STATUS_OK;
    *text = sql_mark_escape_strings(arena, *text);
    return sql_arena_check(arena, error);
}

static struct sql_converter *result_converter(const struct sql_context *context) {
    return context->frame.copy ? sql_copy_converter(context) : context->client_text.converter;
}

enum status sql_client_text_check(struct sql_context *context, const struct sql_batch *rows,
                                  struct sql_error *error) {
    struct sql_converter *converter = result_converter(context);
    if (!converter) return STATUS_OK;
    struct buf text = BUF_INIT, converted = BUF_INIT;
    enum status status = STATUS_OK;
    for (uint32_t i = 0; i < sql_batch_rows(rows) && status == STATUS_OK; i++) {
        buf_clear(&text);
        buf_clear(&converted);
        for (uint32_t c = 0; c < rows->column_count; c++) {
            struct sql_datum value =
                sql_column_get(&rows->columns[c], sql_selected(rows->selection, i));
            if (!value.is_null) sql_datum_print(&value, &context->clock, &text);
        }
        status = sql_convert(converter, SQL_FROM_UTF8, buf_slice(&text), &converted, error);
    }
    buf_deinit(&text);
    buf_deinit(&converted);
    return status;
}

enum status sql_client_text_check_returned(struct sql_context *context, struct sql_run *returned,
                                           struct sql_error *error) {
    if (!returned || !result_converter(context)) return STATUS_OK;
    const struct sql_batch *rows;
    do {
        TRY(sql_run_next(returned, 0, &rows, error));
        TRY(sql_client_text_check(context, rows, error));
    } while (sql_batch_rows(rows) > 0);
    sql_run_seek(returned, 0);
    return STATUS_OK;
}
