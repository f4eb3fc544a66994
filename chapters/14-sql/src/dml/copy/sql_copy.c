/* sql_copy.c - a COPY under way: between the statement that it runs and the client. */
#include "sql_copy.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mem.h"
#include "mvcc.h"
#include "sql_copy_advice.h"

struct sql_copy {
    const struct ast_copy *statement;
    struct arena arena;
    struct sql_copy_format format;
    struct sql_copy_reader reader;
    struct sql_copy_advice advice;
    struct sql_copy_field *fields;
    struct buf row;
    struct buf binary_header; /* not sent yet */
    bool received_all;
    struct sql_converter *converter; /* NULL: the data is in UTF-8 */
    struct buf unconverted;          /* input or output that is not converted yet */
    struct sql_error bad_input;      /* reported when the rows before it have been read */
    uint64_t lines[SQL_BATCH_ROWS];  /* of the rows that were received last */
};

/* ---- encodings ------------------------------------------------------------------------------- */

/* As in PostgreSQL, the binary format always uses the client's encoding. */
static enum status choose_converter(struct sql_context *context, struct sql_error *error) {
    struct sql_copy *copy = context->frame.copy;
    copy->converter = context->client_text.converter;
    if (copy->format.encoding < 0 || copy->format.kind == SQL_COPY_BINARY) return STATUS_OK;
    TRY(sql_server_open_converter(context->server, copy->format.encoding, error));
    copy->converter = context->server->converters[copy->format.encoding];
    return STATUS_OK;
}

/* True of SJIS and EUC_JP. */
static bool folds_to_ascii(struct sql_converter *converter) {
    struct buf yen = BUF_INIT;
    if (converter) sql_convert_lossy(converter, SLICE_LITERAL("\xC2\xA5"), &yen);
    bool folds = slice_equal(buf_slice(&yen), SLICE_LITERAL("\\"));
    buf_deinit(&yen);
    return folds;
}

struct sql_converter *sql_copy_converter(const struct sql_context *context) {
    return context->frame.copy->converter;
}

/* Converts copy->row, which holds `rows`' columns, or the header if `rows` is NULL. */
static enum status encode_row(struct sql_copy *copy, const struct sql_batch *rows,
                              struct sql_error *error) {
    bool binary = copy->format.kind == SQL_COPY_BINARY;
    if (!copy->converter || (binary && !rows)) return STATUS_OK;
    buf_swap(&copy->row, &copy->unconverted);
    buf_clear(&copy->row);
    if (!binary)
        return sql_convert(copy->converter, SQL_FROM_UTF8, buf_slice(&copy->unconverted),
                           &copy->row, error);
    struct reader fields = reader_of(buf_slice(&copy->unconverted));
    put_u16be(&copy->row, get_u16be(&fields));
    for (uint32_t c = 0; c < copy->format.column_count; c++)
        TRY(sql_convert_field(copy->converter, SQL_FROM_UTF8, rows->columns[c].type, &fields,
                              &copy->row, error));
    return STATUS_OK;
}

/* Text is converted before it is split: the second byte of a character may look like a
 * backslash. */
static void feed_reader(struct sql_copy *copy, struct slice data) {
    if (!copy->converter || copy->format.kind == SQL_COPY_BINARY ||
        data.len + copy->unconverted.len == 0) {
        sql_copy_feed(&copy->reader, data);
        return;
    }
    buf_append_slice(&copy->unconverted, data);
    buf_clear(&copy->row);
    struct slice rest = buf_slice(&copy->unconverted);
    enum status status =
        data.len > 0
            ? sql_convert_piece(copy->converter, &rest, &copy->row, &copy->bad_input)
            : sql_convert(copy->converter, SQL_TO_UTF8, rest, &copy->row, &copy->bad_input);
    if (copy->row.len > 0) sql_copy_feed(&copy->reader, buf_slice(&copy->row));
    if (status != STATUS_OK) return;
    memmove(copy->unconverted.data, rest.data, rest.len);
    copy->unconverted.len = rest.len;
}

/* ---- beginning and end ----------------------------------------------------------------------- */

static void take_columns(struct sql_copy *copy, const struct bound_column *columns,
                         uint32_t count) {
    copy->format.column_count = count;
    copy->format.columns = ARENA_ARRAY(&copy->arena, struct sql_copy_column, (size_t)count + 1);
    copy->fields = ARENA_ARRAY(&copy->arena, struct sql_copy_field, (size_t)count + 1);
    for (uint32_t c = 0; c < count; c++) {
        copy->format.columns[c].name = arena_strdup(&copy->arena, columns[c].name);
        copy->format.columns[c].type = columns[c].type;
    }
}

static void take_enums(struct sql_copy *copy, const struct sql_table *table) {
    for (uint32_t c = 0; c < copy->format.column_count; c++) {
        struct sql_copy_column *column = &copy->format.columns[c];
        struct sql_enum_key key = {.type = sql_type_enum(column->type.type)};
        column->enumeration = sql_copies_find_type(&table->object.copies, key);
    }
}

static void free_copy(struct sql_context *context) {
    struct sql_copy *copy = context->frame.copy;
    sql_copy_reader_deinit(&copy->reader);
    buf_deinit(&copy->row);
    buf_deinit(&copy->binary_header);
    buf_deinit(&copy->unconverted);
    arena_deinit(&copy->arena);
    mem_free(copy);
    context->frame.copy = NULL;
    context->frame.load_kind = SQL_LOAD_INSERT;
}

/* Drivers expect the binary header in the same message as the first row, or as the trailer. */
static enum status write_row(struct sql_context *context, struct sql_error *error) {
    struct buf *row = &context->frame.copy->row;
    struct buf *header = &context->frame.copy->binary_header;
    if (header->len > 0) {
        buf_append_slice(header, buf_slice(row));
        buf_swap(header, row);
        buf_clear(header);
    }
    enum status status = STATUS_OK;
    if (row->len > 0) status = context->sink->copy_write(context->sink_arg, buf_slice(row));
    buf_clear(row);
    return status == STATUS_OK ? status : sql_error_from_status(error, status);
}

/* Tells the client that it has all rows. */
static enum status write_end(struct sql_context *context, struct sql_error *error) {
    struct sql_copy *copy = context->frame.copy;
    sql_copy_put_end(&copy->format, &copy->row);
    TRY(write_row(context, error));
    enum status status = context->sink->copy_write(context->sink_arg, SLICE_EMPTY);
    return status == STATUS_OK ? status : sql_error_from_status(error, status);
}

static bool has_columns(const struct sql_copy_format *format, const struct bound_column *columns,
                        uint32_t count) {
    if (count != format->column_count) return false;
    for (uint32_t c = 0; c < count; c++) {
        const struct sql_copy_column *known = &format->columns[c];
        if (strcmp(known->name, columns[c].name) != 0 || known->type.type != columns[c].type.type)
            return false;
    }
    return true;
}

/* A repeated COPY TO is bound anew, but the client has been told the first attempt's columns. */
static enum status check_same_columns(struct sql_context *context,
                                      const struct bound_statement *bound,
                                      struct sql_error *error) {
    struct sql_copy *copy = context->frame.copy;
    uint32_t count;
    const struct bound_column *columns = bound_statement_columns(&copy->arena, bound, &count);
    if (has_columns(&copy->format, columns, count)) return STATUS_OK;
    sql_retry_note(&context->retry, SQL_EVENT_SIDE_EFFECT);
    (void)sql_error_set(error, SQLSTATE_SERIALIZATION_FAILURE,
                        "could not serialize access due to a concurrent schema change");
    sql_error_detail(error, "The columns of the COPY have changed since it began.");
    sql_error_hint(error, "The transaction might succeed if retried.");
    return STATUS_CONFLICT;
}

enum status sql_copy_start(struct sql_context *context, const struct sql_execution_request *request,
                           struct sql_error *error) {
    const struct bound_statement *bound = request->prepared->bound;
    const struct ast_copy *statement = request->prepared->statement->copy;
    if (context->frame.copy && statement->from)
        take_enums(context->frame.copy, bound->insert->table);
    if (context->frame.copy != NULL)
        return statement->from ? STATUS_OK : check_same_columns(context, bound, error);
    if (context->sink->copy_begin == NULL) {
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "COPY is not supported at this prompt");
    }
    struct sql_copy *copy = context->frame.copy = MEM_NEW(struct sql_copy);
    if (statement->from) context->frame.load_kind = SQL_LOAD_COPY;
    copy->statement = statement;
    arena_init_from(&copy->arena, request->memory);
    uint32_t count;
    const struct bound_column *columns = bound_statement_columns(&copy->arena, bound, &count);
    if (statement->from) {
        const struct bound_relation *received = &bound->insert->source->relations[0];
        take_columns(copy, received->columns, received->column_count);
        take_enums(copy, bound->insert->table);
    } else {
        take_columns(copy, columns, count);
    }
    enum status status = sql_copy_format_init(&copy->format, statement, error);
    if (status == STATUS_OK) status = choose_converter(context, error);
    if (status == STATUS_OK) status = sql_statement_check(context, error);
    if (status != STATUS_OK) {
        free_copy(context);
        return status;
    }
    sql_retry_note(&context->retry,
                   statement->from ? SQL_EVENT_COPY_IN_STARTED : SQL_EVENT_COPY_OUT_STARTED);
    copy->format.folds_to_ascii = folds_to_ascii(copy->converter);
    sql_copy_reader_init(&copy->reader, &copy->format);
    status =
        context->sink->copy_begin(context->sink_arg, statement->from,
                                  copy->format.kind == SQL_COPY_BINARY, copy->format.column_count);
    if (status != STATUS_OK) return sql_error_from_status(error, status);
    if (statement->from) return STATUS_OK;
    bool binary = sql_copy_is_binary(context);
    sql_copy_put_begin(&copy->format, binary ? &copy->binary_header : &copy->row);
    if (binary) return STATUS_OK;
    TRY(encode_row(copy, NULL, error));
    return write_row(context, error);
}

/* What follows the last row is not looked at. */
static enum status read_rest(struct sql_context *context, struct sql_error *error) {
    struct slice data;
    while (!context->frame.copy->received_all) {
        TRY(context->sink->copy_read(context->sink_arg, &data, error));
        context->frame.copy->received_all = data.len == 0;
    }
    return STATUS_OK;
}

/* "COPY t, line 3", and what is known besides. */
static enum status locate(const struct sql_copy *copy, uint64_t line, enum status status,
                          struct sql_error *error) {
    struct sql_error more = *error;
    sql_error_context(error, "COPY %s, line %" PRIu64 "%s", copy->statement->relation.name, line,
                      more.context);
    return status;
}

enum status sql_copy_finish(struct sql_context *context, enum status status, char *tag,
                            struct sql_error *error) {
    struct sql_copy *copy = context->frame.copy;
    if (copy == NULL) return status;
    if (status == STATUS_OK) sql_set_counted_tag(context, tag, "COPY", context->frame.tag_rows);
    if (status == STATUS_OK && !copy->statement->from) status = write_end(context, error);
    if (status != STATUS_OK && copy->statement->from && error->row > 0)
        status = locate(copy, copy->lines[error->row - 1], status, error);
    context->sink->copy_end(context->sink_arg);
    free_copy(context);
    return status;
}

/* ---- rows ------------------------------------------------------------------------------------ */

bool sql_copy_is_binary(const struct sql_context *context) {
    return context->frame.copy->format.kind == SQL_COPY_BINARY;
}

enum status sql_copy_give(struct sql_context *context, const struct sql_batch *batch,
                          struct sql_error *error) {
    struct sql_copy *copy = context->frame.copy;
    for (uint32_t i = 0; i < sql_batch_rows(batch); i++) {
        sql_copy_put_row(&copy->format, batch, sql_selected(batch->selection, i), &context->clock,
                         &copy->row);
        TRY(encode_row(copy, batch, error));
        TRY(write_row(context, error));
    }
    return STATUS_OK;
}

static enum status take_value(struct sql_context *context, uint32_t column, struct arena *arena,
                              struct sql_datum *out, struct sql_error *error) {
    const struct sql_copy *copy = context->frame.copy;
    struct sql_copy_field *field = &copy->fields[column];
    const struct sql_copy_column *meaning = &copy->format.columns[column];
    struct sql_typed type =
        meaning->enumeration ? sql_enum_input_type(meaning->type) : meaning->type;
    enum status status = STATUS_OK;
    if (copy->format.kind == SQL_COPY_BINARY)
        TRY(sql_convert_input(copy->converter, arena, meaning->type.type, &field->bytes, error));
    if (field->is_null)
        *out = sql_datum_null(meaning->type.type);
    else if (copy->format.kind == SQL_COPY_BINARY)
        status = sql_datum_recv(arena, type, field->bytes, out, error);
    else
        status = sql_datum_parse(arena, &context->clock, type, field->bytes, out, error);
    if (status == STATUS_OK && meaning->enumeration)
        status = sql_enum_convert(arena, meaning->enumeration, out, error);
    /* Bytes that are no UTF-8 cannot stand in a message. */
    if (status == STATUS_OK || strcmp(error->sqlstate, "22021") == 0) return status;
    if (copy->format.kind != SQL_COPY_BINARY)
        sql_copy_advise_on_value(type, field->bytes, &context->clock, arena, error);
    sql_error_context(error, ", column %s: \"%.*s\"", meaning->name,
                      (int)(field->bytes.len < 100 ? field->bytes.len : 100),
                      (const char *)field->bytes.data);
    return status;
}

static void examine_header(struct sql_context *context, struct arena *arena) {
    struct sql_copy *copy = context->frame.copy;
    struct sql_error warning = {0};
    if (sql_copy_advise_on_header(&copy->advice, &copy->format, copy->reader.header, arena,
                                  &warning))
        sql_notice_send(context, SQL_WARNING, &warning);
}

static enum status take_row(struct sql_context *context, struct arena *arena,
                            struct sql_batch *batch, uint32_t row, struct sql_error *error) {
    struct sql_copy *copy = context->frame.copy;
    enum status status = sql_copy_next(&copy->reader, arena, copy->fields, error);
    if (copy->reader.header.data != NULL) examine_header(context, arena);
    TRY(status);
    for (uint32_t c = 0; c < copy->format.column_count; c++) {
        struct sql_datum value;
        TRY(take_value(context, c, arena, &value, error));
        sql_column_set(&batch->columns[c], row, &value);
    }
    return STATUS_OK;
}

/* May `more_bytes` of input join the unfinished line? A row of 16 MiB may take five times as much
 * as text, so the limit is far above that. The session's memory may run out sooner. */
static enum status check_room(struct sql_context *context, size_t more_bytes,
                              struct sql_error *error) {
    enum { LINE_MIB_MAX = 128 };
    const struct sql_copy_reader *reader = &context->frame.copy->reader;
    size_t line_bytes = reader->input.len - reader->at;
    enum status status =
        line_bytes > (size_t)LINE_MIB_MAX << 20
            ? sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                            "a line of COPY data is longer than %d MiB", LINE_MIB_MAX)
            : sql_budget_check(&context->memory, reader->input.len + more_bytes, error);
    if (status == STATUS_OK) return STATUS_OK;
    if (line_bytes > MVCC_MAX_VALUE_BYTES || line_bytes > context->memory.limit_bytes / 4) {
        sql_error_set_cause(error, CAUSE_NONE, 0); /* so that no other advice replaces this */
        sql_error_hint(error, "The line has not ended after %zu bytes. %s", line_bytes,
                       reader->quoted ? "It probably has a quote that is never closed."
                                      : "Check that the data has the format that COPY names.");
    }
    return locate(context->frame.copy, reader->line + 1, status, error);
}

/* A batch is full with 1,024 rows, or with a megabyte. */
enum status sql_copy_receive(struct sql_context *context, struct arena *arena,
                             struct sql_batch *batch, struct sql_error *error) {
    enum { BATCH_BYTES = 1 << 20 };
    struct sql_copy *copy = context->frame.copy;
    struct slice data;
    uint32_t rows = 0;
    while (rows < SQL_BATCH_ROWS && arena->used_bytes < BATCH_BYTES) {
        enum status status = take_row(context, arena, batch, rows, error);
        if (status == STATUS_OK) {
            copy->lines[rows++] = copy->reader.line;
            continue;
        }
        if (status == STATUS_NOT_FOUND) {
            TRY(read_rest(context, error));
            break;
        }
        if (status != STATUS_WOULD_BLOCK) {
            sql_copy_advise_on_line(&copy->advice, &copy->reader, arena, error);
            return locate(copy, copy->reader.line, status, error);
        }
        if (copy->bad_input.sqlstate[0]) {
            *error = copy->bad_input;
            return locate(copy, copy->reader.line + 1, STATUS_INVALID, error);
        }
        TRY(context->sink->copy_read(context->sink_arg, &data, error));
        sql_statement_go_on(context);
        TRY(check_room(context, data.len, error));
        copy->received_all = data.len == 0;
        feed_reader(copy, data);
    }
    sql_batch_set_rows(batch, rows);
    return sql_arena_check(arena, error);
}
