/* feed_delivery.c - polls for changes, less often while there are none. */
#include "feed_delivery.h"

#include <inttypes.h>
#include <stdio.h>

#include "feed_origin.h"
#include "feed_reader.h"
#include "retry.h"
#include "sql_activity.h"
#include "sql_history.h"

#define POLL_MIN_NS (25 * NS_PER_MS)
#define POLL_MAX_NS NS_PER_S
enum { RESULT_BYTES_MAX = 16 * 1024 * 1024 };

static enum status check(enum status status, struct sql_error *error) {
    return status == STATUS_OK ? status : sql_error_from_status(error, status);
}

enum status feed_give_row(struct sql_context *context, const struct sql_datum *values,
                          uint32_t count, struct sql_error *error) {
    struct arena arena;
    struct sql_batch batch;
    arena_init_from(&arena, &context->memory);
    enum sql_type *types = ARENA_ARRAY(&arena, enum sql_type, count);
    for (uint32_t i = 0; i < count; i++)
        types[i] = values[i].type;
    sql_batch_init(&batch, &arena, types, count, 1);
    for (uint32_t i = 0; i < count; i++)
        sql_column_set(&batch.columns[i], 0, &values[i]);
    sql_batch_set_rows(&batch, 1);
    enum status status = sql_give_rows(context, &batch, error);
    arena_deinit(&arena);
    return status;
}

static enum status emit_row(struct sql_context *context, struct buf *message,
                            struct sql_error *error) {
    struct sql_datum text = sql_datum_text(SQL_TEXT, buf_slice(message));
    return feed_give_row(context, &text, 1, error);
}

/* The escapes of COPY's text format would make the line invalid JSON, so none are applied. */
static enum status emit_line(struct sql_context *context, struct buf *message,
                             struct sql_error *error) {
    buf_append_byte(message, '\n');
    return check(context->sink->copy_write(context->sink_arg, buf_slice(message)), error);
}

static enum status pause_for(struct sql_context *context, uint64_t pause_ns,
                             struct sql_error *error) {
    return context->upcalls->activity.sleep(context, (double)pause_ns / (double)NS_PER_S, error);
}

/* *caught_up: no schema change or limit ended the interval early. */
static enum status poll_once(struct feed_reader *reader, hlc_timestamp until, bool *caught_up,
                             struct sql_error *error) {
    hlc_timestamp target = until;
    sql_statement_go_on(reader->context);
    if (until == HLC_MAX) TRY(sql_history_now(reader->context, &target, error));
    TRY(feed_check_access(reader->context, reader->feed, error));
    TRY(feed_reader_advance(reader, target, error));
    *caught_up = reader->cursor.after >= target;
    return STATUS_OK;
}

static enum status stream_lines(struct feed_reader *reader, hlc_timestamp until,
                                struct sql_error *error) {
    struct sql_context *context = reader->context;
    /* A client that loses the connection at once must know where to resume. */
    if (reader->cursor.upto == 0) TRY(feed_reader_checkpoint(reader, error));
    for (unsigned idle_polls = 0; reader->cursor.after < until;) {
        uint64_t earlier = reader->messages;
        bool caught_up = false;
        TRY(poll_once(reader, until, &caught_up, error));
        TRY(feed_reader_checkpoint(reader, error));
        TRY(check(context->sink->flush(context->sink_arg), error));
        idle_polls = reader->messages > earlier ? 0 : idle_polls + 1;
        uint64_t pause_ns = backoff_ceiling_ns(POLL_MIN_NS, POLL_MAX_NS, idle_polls);
        if (caught_up && until == HLC_MAX) TRY(pause_for(context, pause_ns, error));
    }
    return STATUS_OK;
}

static enum status send_copy(struct feed_reader *reader, const struct feed_options *options,
                             char *tag, struct sql_error *error) {
    struct sql_context *context = reader->context;
    if (context->sink->copy_begin == NULL || context->sink->flush == NULL)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "COPY is not supported at this prompt");
    reader->emit = emit_line;
    reader->max_messages = reader->max_bytes = UINT64_MAX;
    enum status status =
        check(context->sink->copy_begin(context->sink_arg, false, false, 1), error);
    if (status == STATUS_OK) status = stream_lines(reader, options->until, error);
    if (status == STATUS_OK)
        status = check(context->sink->copy_write(context->sink_arg, SLICE_EMPTY), error);
    context->sink->copy_end(context->sink_arg);
    sql_set_counted_tag(context, tag, "COPY", reader->messages);
    return status;
}

/* Ends after the first interval with changes: drivers discard the rows of a statement that fails,
 * and the next interval may be that of a DROP TABLE. */
static enum status send_result(struct feed_reader *reader, const struct feed_options *options,
                               char *tag, struct sql_error *error) {
    struct env *env = reader->context->server->options.env;
    uint64_t deadline_ns = env_deadline_ns(env, options->until == HLC_MAX ? options->wait_ns : 0);
    bool continues = reader->cursor.upto != 0;
    reader->emit = emit_row;
    reader->max_messages = options->max_rows;
    reader->max_bytes = RESULT_BYTES_MAX;
    for (unsigned polls = 0;; polls++) {
        bool caught_up = false;
        TRY(poll_once(reader, options->until, &caught_up, error));
        if (reader->messages > 0 || continues) break;
        if (!caught_up) continue;
        uint64_t now_ns = env_now_ns(env);
        if (now_ns >= deadline_ns) break;
        uint64_t pause_ns = backoff_ceiling_ns(POLL_MIN_NS, POLL_MAX_NS, polls);
        if (pause_ns > deadline_ns - now_ns) pause_ns = deadline_ns - now_ns;
        TRY(pause_for(reader->context, pause_ns, error));
    }
    sql_set_counted_tag(reader->context, tag, "SELECT", reader->messages + 1);
    return feed_reader_checkpoint(reader, error);
}

static enum status set_cursor(struct feed_reader *reader, const struct feed_options *options,
                              struct arena *arena, struct sql_error *error) {
    const struct feed_definition *feed = reader->feed;
    struct feed_cursor *cursor = &reader->cursor;
    if (options->cursor == NULL) {
        *(feed->progress.scan_pending ? &cursor->upto : &cursor->after) = feed->progress.held;
        return STATUS_OK;
    }
    struct slice text = slice_of_string(options->cursor);
    if (!feed_cursor_is_token(text))
        return sql_history_parse(reader->context, options->cursor, arena, &cursor->after, error);
    bool intact = feed_cursor_parse(text, cursor);
    for (size_t i = 0; intact && i < feed->table_count; i++)
        if (feed->tables[i].id == cursor->table_id) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "the cursor %s",
                         intact ? "belongs to another feed" : "is malformed");
}

enum status feed_deliver(struct sql_context *context, const struct sql_execution_request *request,
                         const struct feed_definition *feed, const struct feed_options *options,
                         struct arena *arena, char *tag, struct sql_error *error) {
    struct feed_reader reader = {.context = context, .memory = request->memory, .feed = feed};
    bool is_copy = request->prepared->statement->feed->action == AST_FEED_COPY;
    enum status status = set_cursor(&reader, options, arena, error);
    if (status == STATUS_OK)
        status = feed_origin_check(context, &reader.cursor, options->until, arena, error);
    if (status == STATUS_OK && reader.cursor.after > options->until)
        sql_notice(context, SQL_WARNING, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "the feed's position is later than until, so no changes are read");
    sql_retry_note(&context->retry, SQL_EVENT_FEED_STARTED);
    if (status == STATUS_OK && !is_copy && request->describe)
        status = sql_give_columns(context, request->prepared, error);
    if (status == STATUS_OK)
        status = (is_copy ? send_copy : send_result)(&reader, options, tag, error);
    feed_reader_deinit(&reader);
    return status;
}
