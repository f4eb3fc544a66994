/* pl_raise.c - RAISE, ASSERT and GET DIAGNOSTICS, and where an error happened. */
#include <stdio.h>

#include "log.h"
#include "mem.h"
#include "pl_frame.h"
#include "sql_record.h"

/* ---- context --------------------------------------------------------------------------------- */

/* A line that does not fit is left out: the innermost calls matter most. */
void pl_add_context(struct sql_error *error, const char *line) {
    size_t used = strlen(error->context);
    if (used + 1 + strlen(line) >= sizeof error->context || !sql_text_valid(slice_of_string(line)))
        return;
    (void)snprintf(error->context + used, sizeof error->context - used, "%s%s", used ? "\n" : "",
                   line);
}

static const char *signature_of(struct pl_frame *frame) {
    const RoutineDescriptor *routine = frame->function->program.routine;
    const struct sql_build build = {.arena = &frame->scratch};
    const char *args = "";
    if (routine->id == 0) return routine->name;
    for (size_t i = 0; i < routine->n_args; i++) {
        enum sql_type type = SQL_UNKNOWN;
        if (sql_type_by_oid(routine->args[i]->type_oid, &type))
            args = arena_printf(&frame->scratch, "%s%s%s", args, i ? "," : "",
                                sql_build_type_name(&build, type));
    }
    return arena_printf(&frame->scratch, "%s(%s)", routine->name, args);
}

void pl_locate_error(struct pl_frame *frame) {
    const RoutineDescriptor *routine = frame->function->program.routine;
    const struct pl_statement *at = frame->failed;
    struct arena *arena = &frame->scratch;
    frame->error->position = 0; /* it is not one in the client's statement */
    frame->error->row = 0;
    if (frame->function->program.result == PL_TRIGGER_CONDITION) return;
    if (at && at->kind == PL_RAISE && !at->code && !at->format && at->arg_count == 0 &&
        frame->error->context[0] != '\0')
        return; /* raised again, with the context that it had */
    const char *where = !at ? ""
                        : routine->plpgsql
                            ? arena_printf(arena, " line %d at %s", at->line, at->title)
                            : arena_printf(arena, " statement %d", at->line);
    pl_add_context(frame->error,
                   routine->plpgsql
                       ? arena_printf(arena, "PL/pgSQL function %s%s", signature_of(frame), where)
                       : arena_printf(arena, "SQL function \"%s\"%s", routine->name, where));
}

/* ---- messages -------------------------------------------------------------------------------- */

static enum status put_datum(struct pl_frame *frame, struct sql_datum value, struct buf *out) {
    if (sql_type_has_names(value.type)) TRY(pl_convert(frame, SQL_TYPED(SQL_TEXT), &value));
    sql_datum_print(&value, frame->eval.clock, out);
    return STATUS_OK;
}

/* *out is NULL for a NULL. */
static enum status text_of(struct pl_frame *frame, const struct pl_query *query, const char **out) {
    const struct pl_value *record = pl_record_of(frame, query);
    struct sql_datum value = sql_datum_null(SQL_TEXT);
    struct buf text = BUF_INIT;
    *out = NULL;
    if (!record) TRY(pl_evaluate_or_print(frame, query, &value));
    if (record ? !record->fields : value.is_null) return STATUS_OK;
    if (record)
        TRY(sql_record_text(&frame->eval, record->fields, record->shape.count, &value,
                            frame->error));
    TRY(put_datum(frame, value, &text));
    *out = arena_string(&frame->scratch, buf_slice(&text));
    buf_deinit(&text);
    return STATUS_OK;
}

static enum status format_message(struct pl_frame *frame, const struct pl_statement *raise,
                                  const char **out) {
    const struct pl_argument *next = raise->args;
    struct buf message = BUF_INIT;
    enum status status = STATUS_OK;
    for (const char *at = raise->format; *at != '\0' && status == STATUS_OK; at++) {
        const char *text = NULL;
        if (*at != '%' || at[1] == '%') {
            buf_append_byte(&message, (uint8_t)*at);
            at += *at == '%';
            continue;
        }
        status = text_of(frame, (next++)->value, &text);
        if (message.len < SQL_MESSAGE_MAX) buf_append_string(&message, text ? text : "<NULL>");
    }
    *out = arena_string(&frame->scratch, buf_slice(&message));
    buf_deinit(&message);
    return status;
}

/* ---- RAISE ----------------------------------------------------------------------------------- */

enum option { ERRCODE, MESSAGE, DETAIL, HINT, TABLE, COLUMN, CONSTRAINT, OPTION_COUNT };
static const char *const option_names[] = {"ERRCODE", "MESSAGE", "DETAIL",    "HINT",
                                           "TABLE",   "COLUMN",  "CONSTRAINT"};

static enum status read_options(struct pl_frame *frame, const struct pl_statement *raise,
                                const char *options[OPTION_COUNT]) {
    options[ERRCODE] = raise->label;
    if (raise->format) TRY(format_message(frame, raise, &options[MESSAGE]));
    for (const struct pl_argument *arg = raise->args; arg < raise->args + raise->arg_count; arg++) {
        for (size_t i = 0; arg->name && i < OPTION_COUNT; i++) {
            if (strcasecmp(arg->name, option_names[i]) != 0) continue;
            if (options[i])
                return sql_error_set(frame->error, SQLSTATE_SYNTAX_ERROR,
                                     "RAISE option already specified: %s", option_names[i]);
            TRY(text_of(frame, arg->value, &options[i]));
            if (!options[i])
                return sql_error_set(frame->error, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                                     "RAISE statement option cannot be null");
        }
    }
    return STATUS_OK;
}

static enum status describe(struct pl_frame *frame, const char *const options[OPTION_COUNT],
                            const char *default_code) {
    const char *condition = options[ERRCODE] ? options[ERRCODE] : default_code;
    const char *code =
        pl_is_sqlstate(condition) ? condition : pl_condition_code(&frame->scratch, condition);
    struct sql_error *error = frame->error;
    if (!code)
        return sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                             "unrecognized exception condition \"%s\"", condition);
    if (strcmp(code, "00000") == 0) code = default_code;
    (void)sql_error_set(error, code, "%s", options[MESSAGE] ? options[MESSAGE] : condition);
    if (options[DETAIL]) sql_error_detail(error, "%s", options[DETAIL]);
    if (options[HINT]) sql_error_hint(error, "%s", options[HINT]);
    sql_error_blame(error, options[TABLE] ? options[TABLE] : "",
                    options[COLUMN] ? options[COLUMN] : "",
                    options[CONSTRAINT] ? options[CONSTRAINT] : "");
    return STATUS_OK;
}

static enum status require_handler(struct pl_frame *frame, const char *what) {
    if (frame->caught) return STATUS_OK;
    return sql_error_set(frame->error, "0Z002", "%s cannot be used outside an exception handler",
                         what);
}

/* The log replaces control characters, so the text cannot begin another line. */
static void log_message(const struct sql_context *context, const struct sql_error *message) {
    struct log *log = env_log(context->server->options.env);
    if (message->detail[0] == '\0' && message->hint[0] == '\0')
        log_info(log, "sql", "RAISE LOG pid=%u message=%s", context->pid, message->message);
    else
        log_info(log, "sql", "RAISE LOG pid=%u message=%s detail=%s hint=%s", context->pid,
                 message->message, message->detail, message->hint);
}

/* Whatever its SQLSTATE, a raised error is INVALID: it is the program's, and nobody retries it. */
enum status pl_raise(struct pl_frame *frame, const struct pl_statement *raise) {
    const char *options[OPTION_COUNT] = {0}, *level = raise->level;
    if (!raise->code && !raise->format && raise->arg_count == 0) {
        TRY(require_handler(frame, "RAISE without parameters"));
        *frame->error = *frame->caught;
        return STATUS_INVALID;
    }
    bool fails = strcmp(level, "exception") == 0, warns = strcmp(level, "warning") == 0;
    TRY(read_options(frame, raise, options));
    TRY(describe(frame, options, fails ? "P0001" : warns ? "01000" : "00000"));
    if (fails) return STATUS_INVALID;
    if (frame->context && strcmp(level, "log") == 0)
        log_message(frame->context, frame->error);
    else if (frame->context && strcmp(level, "debug") != 0)
        sql_notice_send(frame->context,
                        warns                        ? SQL_WARNING
                        : strcmp(level, "info") == 0 ? SQL_INFO
                                                     : SQL_NOTICE,
                        frame->error);
    sql_error_clear(frame->error);
    return STATUS_OK;
}

enum status pl_assert(struct pl_frame *frame, const struct pl_statement *statement) {
    const char *message = NULL;
    bool holds = false;
    TRY(pl_test(frame, statement->query, &holds));
    if (holds) return STATUS_OK;
    if (statement->arg_count > 0) TRY(text_of(frame, statement->args[0].value, &message));
    return sql_error_set(frame->error, "P0004", "%s", message ? message : "assertion failed");
}

/* ---- GET DIAGNOSTICS ------------------------------------------------------------------------- */

static const char *item_of(const struct sql_error *error, const char *item) {
    const struct {
        const char *name, *value;
    } items[] = {{"returned_sqlstate", error->sqlstate},   {"message_text", error->message},
                 {"pg_exception_detail", error->detail},   {"pg_exception_hint", error->hint},
                 {"pg_exception_context", error->context}, {"table_name", error->table},
                 {"column_name", error->column},           {"constraint_name", error->constraint}};
    for (size_t i = 0; i < ARRAY_LEN(items); i++)
        if (strcmp(items[i].name, item) == 0) return items[i].value;
    return "";
}

enum status pl_get_diagnostics(struct pl_frame *frame, const struct pl_statement *statement) {
    for (size_t i = 0; i < statement->target_count; i++) {
        const struct pl_target *target = &statement->targets[i];
        struct sql_datum value = sql_datum_int(SQL_INT8, (int64_t)frame->row_count);
        if (strcmp(target->item, "row_count") != 0) {
            TRY(require_handler(frame, "GET STACKED DIAGNOSTICS"));
            value = sql_datum_text(SQL_TEXT, slice_of_string(item_of(frame->caught, target->item)));
        }
        TRY(pl_assign(frame, target, value));
    }
    return STATUS_OK;
}
